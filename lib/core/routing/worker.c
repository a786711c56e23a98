#include "core/routing/worker.h"

#include "core/base/text.h"
#include "core/policy/pcre.h"
#include "core/state/owners.h"
#include "core/state/system.h"

/* No deployment can keep a queue in place that expires as soon as this. */
#define ON_DEMAND_MILLIS 300000

/* For a delay queue, the time counts from the end of its delay. */
static bool expires_soon(const struct lq_live_queue *queue, int64_t expires)
{
    const struct lq_live_argument *const ttl =
        lq_live_argument(&queue->arguments, "x-message-ttl");

    return expires <= ON_DEMAND_MILLIS ||
           (ttl && lq_live_text(queue, "x-dead-letter-exchange") &&
            ttl->number < expires && ttl->number >= expires - ON_DEMAND_MILLIS);
}

bool lq_is_worker_queue(const struct lq_live *live, const char *name)
{
    static const char generated[] =
        "(?i)[0-9a-f]{8}(-?[0-9a-f]{4}){3}|_(bus|endpoint)_[a-z0-9]{26}";
    const struct lq_live_queue *const queue = lq_live_queue(live, name);

    if (!queue || lq_is_connection_queue(live, name)) {
        return true;
    }
    const struct lq_live_argument *const expires =
        lq_live_argument(&queue->arguments, "x-expires");
    const bool auto_delete = queue->auto_delete == LQ_LIVE_YES;

    if (expires &&
        (auto_delete ||
         (expires_soon(queue, expires->number) &&
          !lq_other_owner(live, NULL,
                          lq_line_of(LQ_LINE_QUEUE, name, live->arena))))) {
        return true;
    }
    return (expires || auto_delete) &&
           lq_regex_match(lq_regex_compile(generated, live->arena), name) ==
               LQ_MATCH_YES;
}

bool lq_is_worker_exchange(const struct lq_live *live, const char *name)
{
    const struct lq_live_exchange *const exchange =
        lq_live_exchange(live, name);
    bool is_bound = false;

    if (!exchange || exchange->auto_delete != LQ_LIVE_YES) {
        return false;
    }
    for (size_t i = 0; i < live->bindings.count; ++i) {
        const struct lq_live_binding *const at = lq_live_binding_at(live, i);

        if (lq_str_equal(at->source, name)) {
            if (at->to_exchange || !lq_is_worker_queue(live, at->destination)) {
                return false;
            }
            is_bound = true;
        }
    }
    return is_bound;
}
