/* Finds the changed setting to name in a report. */
#include "change/loss/search.h"

#include "core/base/text.h"

struct lq_loss_cause lq_cause_of(const struct loss_search *search,
                                 const struct lq_queue_facts *was,
                                 const struct lq_queue_facts *will,
                                 const char *key)
{
    const struct lq_live_policy *old = was->in_force.policy.policy;
    const struct lq_live_policy *next = will->in_force.policy.policy;

    if (old == next) {
        old = was->in_force.operator_policy.policy;
        next = will->in_force.operator_policy.policy;
    }
    const char *text = NULL;

    if (old == next || was->arguments != will->arguments) {
        next = NULL;
        text = lq_format(search->arena, "'%s' changes", key);
    } else if (!next ||
               (old && next == lq_policy_named(&search->before->policies,
                                               next->name))) {
        next = old; /* it has made way */
        text = lq_format(search->arena, "policy '%s' no longer applies",
                         old->name);
    } else if (old && !lq_str_equal(old->name, next->name)) {
        text = lq_format(search->arena, "policy '%s' displaces policy '%s'",
                         next->name, old->name);
    } else {
        text = lq_format(search->arena, "policy '%s' changes '%s'", next->name,
                         key);
    }
    return (struct lq_loss_cause){key, next ? next->name : NULL, search->tie,
                                  text};
}

struct lq_loss_cause lq_cause_on(const struct loss_search *search,
                                 const struct lq_route_change *route)
{
    for (size_t i = 0; i < route->new_walk.count; ++i) {
        const struct lq_hop *const hop = &route->new_walk.hops[i];
        const struct lq_queue_node *const will = hop->node;
        const struct lq_queue_node *const was =
            i == 0 ? route->was : lq_later_queue(search, will)->was;

        if (!was) {
            continue;
        }
        const unsigned risks = lq_risks_of(&was->facts, &will->facts);
        const char *key = lq_rerouted_by(&was->facts, &will->facts);

        if (!key && (risks & (LQ_RISK_TTL | LQ_RISK_EXPIRES | LQ_RISK_HELD))) {
            key = risks & LQ_RISK_TTL       ? "message-ttl"
                  : risks & LQ_RISK_EXPIRES ? "expires"
                                            : "dead-letter-strategy";
        }
        if (key) {
            return lq_cause_of(search, &was->facts, &will->facts, key);
        }
    }
    return search->alternate;
}
