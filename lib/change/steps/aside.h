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
    bool is_returned;           /* all are confirmed, and the file is deleted */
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

/*
 * Declares the mark of transfer/rescue_mark.h. `is_copy`: the file is a private
 * copy, and so has other messages too.
 */
enum lq_status lq_rescue_mark(struct lq_session *session, const char *queue,
                              const char *path, bool is_copy) LQ_CHECK;

/*
 * Does so for each lq_former_rescue_mark() of a queue, since the steps delete
 * its temporary queue.
 */
enum lq_status lq_asides_inherit(struct lq_session *session,
                                 const char *queue) LQ_CHECK;

/* Frees the spill. If the file stays, an error says how to restore it. */
void lq_aside_end(struct lq_aside_queue *aside, const char *vhost,
                  struct lq_diags *diags);

#endif
