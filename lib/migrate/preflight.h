/* What only the broker itself can say before anything is changed. */
#ifndef LQ_MIGRATE_PREFLIGHT_H
#define LQ_MIGRATE_PREFLIGHT_H

#include "migrate/renew.h"
#include "transfer/depth.h"

/*
 * Asks about the queues that are replaced, and adds an error to the session for
 * each that has consumers, each right that is missing, and an alarm that keeps
 * the broker from taking messages. It changes nothing. LQ_OK, even if there
 * are errors; LQ_REFUSED when the hooks say stop; LQ_LOST; LQ_NOMEM.
 */
enum lq_status lq_renewal_ask(struct lq_session *session,
                              const struct lq_renewal *renewal) LQ_CHECK;

/*
 * Takes the lock of a dead-letter queue; `holder` tells others who has it. The
 * same, and an error if somebody else has it.
 */
enum lq_status lq_letters_lock(struct lq_session *session, const char *queue,
                               const char *holder) LQ_CHECK;

/*
 * Takes the lock of each entry whose queues are replaced, so that nobody works
 * on its dead letters; `holder` tells others who has it. The same, and an error
 * for each that somebody else has.
 */
enum lq_status lq_renewal_lock(struct lq_session *session,
                               const struct lq_renewal *renewal,
                               const char *holder) LQ_CHECK;

#endif
