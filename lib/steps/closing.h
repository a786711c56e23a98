/*
 * Closes the connections of a handover. A client that returns while a queue is
 * missing may stay without its consumers, so it is closed once more. All
 * functions return as lq_management_remove().
 */
#ifndef LQ_STEPS_CLOSING_H
#define LQ_STEPS_CLOSING_H

#include "steps/consumers.h"

/* Closes each struct lq_closing *, and notes it in the handover. */
enum lq_status lq_close_connections(struct lq_session *session,
                                    struct lq_handover *handover,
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
 * closing, all are.
 */
enum lq_status lq_note_connections(struct lq_session *session,
                                   struct lq_handover *handover) LQ_CHECK;

/*
 * To be called while consumers are missing. Closes each early connection of a
 * client that was closed before, once, and lets the trial begin again.
 */
enum lq_status lq_close_early(struct lq_session *session,
                              struct lq_handover *handover) LQ_CHECK;

#endif
