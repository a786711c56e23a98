/*
 * A copy of the messages that steps move. It is in a file without a name, and
 * becomes a rescue file for each queue that lacks messages, or cannot be
 * counted. A run that cannot prove that all nodes know its queues writes rescue
 * files at once, which stay: the loss would show only when a node restarts.
 */
#ifndef LQ_STEPS_PRIVATE_COPY_H
#define LQ_STEPS_PRIVATE_COPY_H

#include "broker/read/partition.h"
#include "change/steps/step.h"
#include "core/base/map.h"
#include "messages/transfer/rescue_file.h"
#include "messages/transfer/session.h"
#include "messages/transfer/spill.h"

/* The copy of one queue's messages. */
struct lq_queue_copy {
    struct lq_rescue_file file;
    struct lq_array runs; /* uint64_t[2]: where, and how many in the spill */
    bool
        covers_temporary; /* it has all that was moved to the temporary queue */
    bool has_gap;         /* the spill had no room for a message */
    bool is_needed;       /* the queue lacks messages, or may */
    bool has_loss;        /* a count has shown that it does */
    bool needs_mark; /* a count has shown a loss, which no mark tells yet */
};

/* Shared by a run and its rollback, as the `copy` of their sessions. */
struct lq_private_copy {
    bool wanted;           /* as rescue files from the start */
    const char *owner;     /* of the files, for the marks; or NULL */
    bool single;           /* the broker is known to be no cluster */
    struct lq_array list;  /* struct lq_queue_copy *; some have no file */
    struct lq_map by_name; /* the same */
    struct lq_spill spill; /* of all queues */
    struct lq_diags spill_errors;
    uint64_t room; /* bytes that the spill may take; 0 once it has failed */
    struct lq_array asides;           /* struct lq_aside_queue * */
    const struct lq_queue_copy *last; /* whose message the spill got last */
};

void lq_private_copy_init(struct lq_private_copy *copy, struct lq_arena *arena);

/*
 * Decides, before the steps, where the spill goes, and whether a copy is
 * wanted, and then warns. Refuses if there is no directory to write it in.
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
 * Returns the copy for a move, or NULL if out of memory. `resumes`: the
 * temporary queue is older than this session.
 */
struct lq_queue_copy *lq_queue_copy_open(struct lq_session *session,
                                         const struct lq_step *move,
                                         bool resumes);

/* Adds a message. False if a rescue file is wanted, and lacks it. */
bool lq_queue_copy_add(struct lq_private_copy *all, struct lq_queue_copy *copy,
                       const struct lq_message *message);

/* Writes the rescue file of a queue that lacks messages; false: not in full. */
bool lq_queue_copy_save(struct lq_session *session, const char *queue);

/*
 * Makes what was added durable, and names a new rescue file in a notice. False
 * if the copy lacks a message.
 */
bool lq_queue_copy_close(const struct lq_session *session,
                         struct lq_queue_copy *copy);

/*
 * Declares the mark of each rescue file that `needs_mark`. A refusal adds its
 * error, but returns LQ_OK: the steps must go on, and a later call tries again.
 */
enum lq_status lq_private_copy_mark(struct lq_session *session) LQ_CHECK;

/* Frees the spill, names each rescue file, and says how to restore it. */
void lq_private_copy_end(struct lq_private_copy *copy, const char *vhost,
                         struct lq_diags *diags);

#endif
