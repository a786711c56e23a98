#include "core/state/system.h"

#include "core/base/text.h"
#include "core/model/names.h"

#include <string.h>

/*
 * The names of federation's objects count beside LQ_PURPOSE_ARGUMENT, since an
 * export may have a binding without the internal exchange at its end.
 */
#define FEDERATION_PREFIX "federation: "

/* A system exchange that applications do not bind. */
static bool is_private_exchange(const struct lq_live *live, const char *name)
{
    const struct lq_live_exchange *const exchange =
        lq_live_exchange(live, name);

    return !*name || lq_name_is_road(name) ||
           lq_has_prefix(name, LQ_BACKUP_PREFIX) ||
           lq_has_prefix(name, FEDERATION_PREFIX) ||
           (exchange &&
            lq_live_argument(&exchange->arguments, LQ_PURPOSE_ARGUMENT));
}

bool lq_is_system_exchange(const struct lq_live *live, const char *name)
{
    return lq_name_is_reserved(name) || is_private_exchange(live, name);
}

bool lq_is_system_queue(const struct lq_live *live, const char *name)
{
    static const char *const prefixes[] = {LQ_LOCK_PREFIX, FEDERATION_PREFIX,
                                           "mqtt-subscription-", "mqtt-will-",
                                           "stomp-subscription-"};

    for (size_t i = 0; i < LQ_COUNT_OF(prefixes); ++i) {
        if (lq_has_prefix(name, prefixes[i])) {
            return true;
        }
    }
    return lq_str_equal(name, "aliveness-test") ||
           lq_live_text(lq_live_queue(live, name), LQ_PURPOSE_ARGUMENT);
}

bool lq_is_connection_queue(const struct lq_live *live, const char *name)
{
    const struct lq_live_queue *const queue = lq_live_queue(live, name);

    return !queue || queue->exclusive == LQ_LIVE_YES ||
           lq_name_is_reserved(name);
}

bool lq_is_system_binding(const struct lq_live *live,
                          const struct lq_live_binding *binding)
{
    return is_private_exchange(live, binding->source) ||
           (binding->to_exchange
                ? is_private_exchange(live, binding->destination)
                : lq_is_system_queue(live, binding->destination));
}
