/*
 * Closes the connections of a handover. A client that returns while a queue is
 * missing may stay without its consumers, so it is closed once more. All
 * functions return as lq_management_remove().
 */
#ifndef LQ_STEPS_CLOSING_H
#define LQ_STEPS_CLOSING_H

#include "change/steps/consumers.h"
#include "core/base/long_wait.h"

/* A held message may have used up a lower delivery limit. */
#define LQ_SAFE_DELIVERIES 20

/* Whether a queue counts only its single active consumer; it may be NULL. */
static inline bool lq_hides_standby(const struct lq_queue *queue)
{
    return queue && lq_queue_is_quorum(queue) && lq_is_single_active(queue);
}

/*
 * Closes each struct lq_closing *, and notes it in `closed`, after
 * lq_note_connections(). One that the API does not find counts as early.
 */
enum lq_status lq_close_connections(struct lq_session *session,
                                    struct lq_closed *closed,
                                    const struct lq_array *closings) LQ_CHECK;

/*
 * Closes the connections of lq_cancelled_find(), and warns of each that cannot
 * be closed without loss.
 */
enum lq_status lq_close_cancelled(struct lq_session *session,
                                  const char *temporary) LQ_CHECK;

/*
 * Notes the vhost's connections: before the first attempt, and after each.
 * Those that the first call has not seen are early; after an earlier run's
 * closing, all are. `closings` has the attempt's struct lq_closing *, or is
 * NULL outside an attempt.
 */
enum lq_status lq_note_connections(struct lq_session *session,
                                   struct lq_closed *closed,
                                   const struct lq_array *closings) LQ_CHECK;

/*
 * Adds to `out` the API's json_t * of each connection that a client has opened
 * since an earlier run closed it: see lq_clients_read(). It waits some seconds
 * if the API does not yet show the details of a connection.
 */
enum lq_status lq_returned_find(struct lq_session *session,
                                struct lq_closed *closed,
                                struct lq_array *out) LQ_CHECK;

/*
 * Sets `*out` if an alarm blocks a connection that a closed client has opened
 * since. The API shows that seconds late.
 */
enum lq_status lq_is_client_blocked(struct lq_session *session,
                                    const struct lq_closed *closed,
                                    bool *out) LQ_CHECK;

/*
 * To be called while consumers are missing. Closes each early connection of a
 * client that was closed before, once, even if the API lists it late, and lets
 * the trial begin again. If the awaited queue `is_consumed`, it spares a
 * connection that `may_be_at_work` and has a consumer.
 */
enum lq_status lq_close_early(struct lq_session *session,
                              struct lq_closed *closed,
                              bool is_consumed) LQ_CHECK;

/*
 * To be called while consumers of `queue` are missing, up to `until` of
 * lq_now_millis(). Gives the notice of a long wait once that is due.
 */
void lq_tell_missing_consumers(const struct lq_session *session,
                               struct lq_long_wait *wait, const char *queue,
                               uint64_t until);

#endif
