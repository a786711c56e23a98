/*
 * A copy on disk of the messages that steps move, for a run that cannot prove
 * that all nodes know their target. Each queue gets a rescue file, which stays:
 * the loss would show only when a node restarts.
 */
#ifndef LQ_MIGRATE_PRIVATE_COPY_H
#define LQ_MIGRATE_PRIVATE_COPY_H

#include "base/map.h"
#include "live/partition.h"
#include "migrate/step.h"
#include "transfer/rescue_file.h"
#include "transfer/session.h"

/* The copy of one queue's messages. */
struct lq_queue_copy {
    struct lq_rescue_file file;
    bool
        covers_temporary; /* it has all that was moved to the temporary queue */
};

/* Shared by a run and its rollback, as the `copy` of their sessions. */
struct lq_private_copy {
    bool wanted;
    bool single;           /* the broker is known to be no cluster */
    struct lq_array list;  /* struct lq_queue_copy *; some have no file */
    struct lq_map by_name; /* the same */
};

void lq_private_copy_init(struct lq_private_copy *copy, struct lq_arena *arena);

/*
 * Decides, before the steps, whether a copy is wanted, and then warns. Refuses
 * if there is no directory to write it in.
 */
enum lq_status
lq_private_copy_decide(struct lq_session *session, const struct lq_steps *steps,
                       const struct lq_partition *partition) LQ_CHECK;

/*
 * Looks at the cluster before a move of a rollback, which goes on while nodes
 * are away, but then with a copy. LQ_LOST, with an error, if the node that
 * answers is in a minority.
 */
enum lq_status lq_private_copy_reconsider(struct lq_session *session) LQ_CHECK;

/*
 * Returns the copy for a move, or NULL if none is wanted. `resumes`: the
 * temporary queue is older than this session.
 */
struct lq_queue_copy *lq_queue_copy_open(struct lq_session *session,
                                         const struct lq_step *move,
                                         bool resumes);

/* Makes what was added durable. False if the copy lacks a message. */
bool lq_queue_copy_close(struct lq_queue_copy *copy);

/* Warns of each file that was written, and says how to restore it. */
void lq_private_copy_report(const struct lq_private_copy *copy,
                            struct lq_diags *diags);

#endif
