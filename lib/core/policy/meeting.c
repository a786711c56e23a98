#include "core/policy/meeting.h"

#include "core/base/text.h"
#include "core/policy/during.h"
#include "core/policy/own_policies.h"
#include "core/policy/tie.h"
#include "core/state/planned.h"

void lq_meet(struct lq_array *meetings, const struct lq_meeting *met,
             struct lq_arena *arena)
{
    struct lq_meeting *const items = meetings->items;
    struct lq_meeting first = *met;

    for (size_t i = 0; i < meetings->count; ++i) {
        if (items[i].other == met->other && items[i].own == met->own &&
            items[i].kind == met->kind &&
            items[i].of_exchanges == met->of_exchanges) {
            ++items[i].count;
            return;
        }
    }
    first.count = 1;
    lq_array_add(meetings, &first, arena);
}

const char *lq_meeting_objects(const struct lq_meeting *met,
                               struct lq_arena *arena)
{
    const char *const first =
        lq_format(arena, "%s '%s'", met->of_exchanges ? "exchange" : "queue",
                  lq_shown(arena, met->queue));

    return met->count == 1
               ? first
               : lq_format(arena, "%s and %s", first,
                           lq_counted(arena, met->count - 1, "other"));
}

void lq_warn_displaced(const struct lq_policy *wanted,
                       const struct lq_meeting *met, struct lq_diags *diags)
{
    struct lq_arena *const arena = diags->arena;
    const char *keys = "";

    for (size_t i = 0; i < met->other->definition.count; ++i) {
        keys = lq_format(arena, "%s%s%s", keys, i > 0 ? ", " : "",
                         met->other->definition.items[i].key);
    }
    lq_warning(diags, wanted->place,
               "policy '%s' %s '%s' for %s, where these keys of the "
               "latter are %sno longer in force: %s",
               wanted->name,
               met->kind == LQ_POLICY_MAYBE ? "may replace" : "replaces",
               met->other->name, lq_meeting_objects(met, arena),
               met->kind == LQ_POLICY_MAYBE ? "then " : "", keys);
}

bool lq_policy_is_same(const struct lq_live_policy *a,
                       const struct lq_live_policy *b)
{
    return a->definition.known && b->definition.known &&
           lq_live_arguments_equal(&a->definition, &b->definition);
}

bool lq_policy_changes(const struct lq_queue_facts *before,
                       const struct lq_queue_facts *after)
{
    const struct lq_live_policy *const now = before->in_force.policy.policy;
    const struct lq_live_policy *const then = after->in_force.policy.policy;

    return now && then ? !lq_policy_is_same(now, then) : now != then;
}

static bool is_in_the_way(const struct lq_live_policy *other,
                          const struct lq_live_policy *wanted)
{
    return other && (other->priority > wanted->priority ||
                     (other->priority == wanted->priority &&
                      !lq_policy_is_same(other, wanted)));
}

const struct lq_live_policy *lq_rival_of(const struct lq_winner *others,
                                         const struct lq_live_policy *wanted,
                                         enum lq_meeting_kind *kind)
{
    *kind = LQ_POLICY_MAYBE;
    /* it ends when the policies of the returning queue are set */
    if (lq_is_retirement_policy(others->policy)) {
        return NULL;
    }
    if (is_in_the_way(others->doubtful, wanted)) {
        return others->doubtful;
    }
    if (is_in_the_way(others->policy, wanted)) {
        if (others->policy->priority > wanted->priority) {
            *kind = LQ_POLICY_RIVAL;
        }
        return others->policy;
    }
    return is_in_the_way(others->rival, wanted) ? others->rival : NULL;
}

enum lq_target lq_target_on(const struct lq_live *live,
                            const struct lq_queue *queue)
{
    const struct lq_live_queue *const actual = lq_live_queue(live, queue->name);
    const char *const type =
        actual && actual->type ? actual->type : lq_queue_type_name(queue);

    return lq_target_of_type(type ? type : live->default_queue_type);
}

static struct lq_array as_live(const struct lq_policy *list, size_t count,
                               struct lq_arena *arena)
{
    struct lq_live none;

    lq_live_init(&none, NULL, arena);
    return lq_live_with_policies(&none, list, count, arena).policies;
}

struct lq_live lq_live_as_defined(const struct lq_live *live,
                                  const struct lq_topology *plan,
                                  struct lq_arena *arena)
{
    struct lq_live defined = *live;

    defined.policies = as_live(plan->policies, plan->policy_count, arena);
    defined.operator_policies =
        as_live(plan->operator_policies, plan->operator_policy_count, arena);
    return defined;
}

bool lq_is_policy_of_entry(const struct lq_live_policy *policy,
                           const struct lq_logical *logical)
{
    return policy && logical &&
           lq_has_prefix(policy->name, LQ_OWN_POLICY_PREFIX);
}

struct rival_search {
    struct lq_arena *arena;
    struct lq_policies defined;
    struct lq_policies others;
    struct lq_policies all; /* of the broker */
    struct lq_array meetings;
};

static void check_object(struct rival_search *search, enum lq_target target,
                         const char *name, const struct lq_logical *logical)
{
    struct lq_meeting met = {.queue = name,
                             .of_exchanges = target == LQ_TARGET_EXCHANGE};
    struct lq_in_force defined = {0};
    const struct lq_in_force others =
        lq_policies_find(&search->others, target, name);

    if (others.policy.policy || others.policy.doubtful) {
        defined = lq_policies_find(&search->defined, target, name);
    }
    if (defined.policy.policy) {
        met.other =
            lq_rival_of(&others.policy, defined.policy.policy, &met.kind);
    }
    if (met.other && met.kind == LQ_POLICY_MAYBE) {
        const struct lq_live_policy *const winner =
            lq_tie_lost_to(&search->all, defined.policy.policy, target, name);

        if (winner && !lq_policy_named(&search->defined, winner->name)) {
            met.other = winner;
            met.kind = LQ_POLICY_RIVAL;
        }
    }
    if (!met.other || lq_is_policy_of_entry(met.other, logical)) {
        return;
    }
    while (lq_live_policy_at(&search->defined.live->policies, met.own) !=
           defined.policy.policy) {
        ++met.own;
    }
    lq_meet(&search->meetings, &met, search->arena);
}

struct lq_array lq_meetings_outranked(const struct lq_topology *plan,
                                      const struct lq_live *live,
                                      struct lq_arena *arena)
{
    const struct lq_live defined = lq_live_as_defined(live, plan, arena);
    const struct lq_map names = lq_policy_index(&defined, arena);
    const struct lq_live others = lq_live_without_policies(live, &names, arena);
    struct rival_search search = {.arena = arena};

    lq_array_init(&search.meetings, sizeof(struct lq_meeting));
    if (plan->policy_count == 0 || others.policies.count == 0) {
        return search.meetings;
    }
    lq_arena_note(arena, lq_policies_init(&search.defined, &defined, arena));
    lq_arena_note(arena, lq_policies_init(&search.others, &others, arena));
    lq_arena_note(arena, lq_policies_init(&search.all, live, arena));
    for (size_t i = 0; i < plan->queue_count && !arena->failed; ++i) {
        const struct lq_queue *const queue = &plan->queues[i];

        if (queue->ownership != LQ_EXTERNAL) {
            check_object(&search, lq_target_on(live, queue), queue->name,
                         queue->logical);
        }
    }
    for (size_t i = 0; i < plan->exchange_count && !arena->failed; ++i) {
        const struct lq_exchange *const exchange = &plan->exchanges[i];

        if (exchange->ownership != LQ_EXTERNAL) {
            check_object(&search, LQ_TARGET_EXCHANGE, exchange->name,
                         exchange->logical);
        }
    }
    return search.meetings;
}
