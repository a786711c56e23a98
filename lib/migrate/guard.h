/* Makes sure that nobody has come back to what is about to go. */
#ifndef LQ_MIGRATE_GUARD_H
#define LQ_MIGRATE_GUARD_H

#include "migrate/step.h"
#include "transfer/depth.h"

struct lq_guard {
    struct lq_session *session; /* `live` is what the steps were derived from */
    const struct lq_management_settings *settings;
    const struct lq_steps *steps;
    size_t first; /* the steps that are about to be taken */
    size_t end;
};

/*
 * Reads what is live once more. LQ_OK; LQ_REFUSED, with an error, when a queue
 * that was unbound is bound again, or when an exchange has a new binding; or as
 * lq_live_ask().
 */
enum lq_status lq_guard_check(const struct lq_guard *guard) LQ_CHECK;

#endif
