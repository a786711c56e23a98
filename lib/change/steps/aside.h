/*
 * Messages that a switch sets aside on its way back. An alarm blocks lilyq's
 * publishing, so the last messages of a new queue can leave it only for a
 * rescue file. The rollback publishes them to the temporary queue once the hold
 * has ended, and deletes the file. Statuses are those of transfer/session.h.
 */
#ifndef LQ_STEPS_ASIDE_H
#define LQ_STEPS_ASIDE_H

#include "messages/transfer/rescue_file.h"
#include "messages/transfer/session.h"
#include "messages/transfer/spill.h"

/* The messages of one queue. The session's `copy` lists it. */
struct lq_aside_queue {
    struct lq_rescue_file file; /* as they were delivered; for a kill */
    struct lq_spill spill;      /* as they are to be published */
    struct lq_array positions;  /* uint64_t: of each message in the spill */
    /* Names the file on the broker, for the run after a kill. */
    struct lq_binding mark;
    bool
        is_inherited; /* a killed run has left it, and only its path is known */
    bool is_returned; /* all are confirmed, and the file is deleted */
};

/* Returns NULL if out of memory. The queue's name is borrowed. */
struct lq_aside_queue *lq_aside_open(struct lq_session *session,
                                     const char *queue);

/*
 * Adds a message, as it was `delivered` and as it is to be published. Only
 * after LQ_OK may it be acknowledged.
 */
enum lq_status lq_aside_add(struct lq_aside_queue *aside,
                            struct lq_session *session,
                            const struct lq_message *delivered,
                            const struct lq_message *published) LQ_CHECK;

/* Publishes all that the run has set aside. Adds to `*duplicates`. */
enum lq_status lq_asides_return(struct lq_session *session,
                                uint64_t *duplicates) LQ_CHECK;

/* Warns of each file in which a killed run has left messages of a queue. */
void lq_warn_of_asides(const struct lq_live *live, const char *queue,
                       struct lq_diags *diags);

/*
 * Lists each such file for lq_aside_end(), since the steps delete the temporary
 * queue that names it.
 */
void lq_asides_inherit(struct lq_session *session, const char *queue);

/* Frees the spill. If the file stays, an error says how to restore it. */
void lq_aside_end(struct lq_aside_queue *aside, const char *vhost,
                  struct lq_diags *diags);

#endif
