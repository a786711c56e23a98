#include "compare/worker.h"

#include "base/text.h"
#include "live/system.h"
#include "policy/pcre.h"

bool lq_is_worker_queue(const struct lq_live *live, const char *name)
{
    static const char generated[] =
        "(?i)[0-9a-f]{8}(-?[0-9a-f]{4}){3}|_(bus|endpoint)_[a-z0-9]{26}";
    const struct lq_live_queue *const queue = lq_live_queue(live, name);
    const bool expires =
        queue && lq_live_argument(&queue->arguments, "x-expires");

    if (!queue || lq_is_connection_queue(live, name)) {
        return true;
    }
    return expires == (queue->auto_delete == LQ_LIVE_YES)
               ? expires
               : lq_regex_match(lq_regex_compile(generated, live->arena),
                                name) == LQ_MATCH_YES;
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
