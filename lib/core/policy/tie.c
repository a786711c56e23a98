#include "core/policy/tie.h"

#include "core/base/text.h"
#include "core/policy/settings.h"

/* A queue or an exchange of a broker; zeroed if the broker lacks it. */
struct tied_object {
    const struct lq_live_arguments *arguments;
    const char *policy; /* that it reports; or NULL */
};

static struct tied_object object_of(const struct lq_live *live,
                                    enum lq_target target, const char *name)
{
    const struct lq_live_exchange *const exchange =
        lq_live_exchange(live, name);
    const struct lq_live_queue *const queue = lq_live_queue(live, name);

    if (target == LQ_TARGET_EXCHANGE && exchange) {
        return (struct tied_object){&exchange->arguments, exchange->policy};
    }
    if (target != LQ_TARGET_EXCHANGE && queue) {
        return (struct tied_object){&queue->arguments, queue->policy};
    }
    return (struct tied_object){NULL, NULL};
}

struct lq_in_force lq_policies_find_reported(const struct lq_policies *policies,
                                             enum lq_target target,
                                             const char *name)
{
    struct lq_in_force found = lq_policies_find(policies, target, name);
    const struct lq_live_policy *const first = found.policy.policy;

    if (!first || !found.policy.rival) {
        return found;
    }
    const char *const reported = object_of(policies->live, target, name).policy;
    const struct lq_live_policy *const winner =
        reported ? lq_policy_named(policies, reported) : NULL;

    if (winner && winner != first && winner->priority == first->priority) {
        found.policy = (struct lq_winner){.policy = winner, .rival = first};
    }
    return found;
}

/* Whether `wanted` would put a value in force that the object does not have. */
static bool lacks_setting(const struct lq_queue_facts *actual,
                          const struct lq_live_policy *wanted,
                          struct lq_arena *arena)
{
    struct lq_queue_facts expected = *actual;

    expected.in_force.policy.policy = wanted;
    for (size_t i = 0; i < wanted->definition.count; ++i) {
        const char *const key = wanted->definition.items[i].key;
        const char *const argument = actual->target == LQ_TARGET_EXCHANGE
                                         ? key
                                         : lq_format(arena, "x-%s", key);
        const struct lq_setting meant = lq_setting_of(&expected, argument);
        const struct lq_setting found = lq_setting_of(actual, argument);

        if (!lq_policy_key_is_for(key, actual->target) ||
            meant.policy != wanted ||
            (meant.number >= 0 && meant.number == found.number)) {
            continue;
        }
        if (!found.value ||
            !lq_str_equal(found.value->text, meant.value->text)) {
            return true;
        }
    }
    return false;
}

const struct lq_live_policy *lq_tie_lost_to(const struct lq_policies *policies,
                                            const struct lq_live_policy *wanted,
                                            enum lq_target target,
                                            const char *name)
{
    const struct lq_live *const live = policies->live;
    const struct tied_object object = object_of(live, target, name);
    const struct lq_queue_facts facts = {
        .broker = lq_version_of(live->version),
        .target = target,
        .arguments = object.arguments,
        .in_force = lq_policies_find_reported(policies, target, name)};
    const struct lq_live_policy *const winner = facts.in_force.policy.policy;
    const struct lq_live_policy *const present =
        lq_policy_named(policies, wanted->name);

    if (!object.arguments || (live->sorts_policies && !object.policy)) {
        return NULL;
    }
    if (!winner || !facts.in_force.policy.rival || !present ||
        present == winner || present->priority != wanted->priority) {
        return NULL;
    }
    return lacks_setting(&facts, wanted, live->arena) ? winner : NULL;
}
