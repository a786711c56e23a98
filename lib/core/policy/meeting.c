#include "core/policy/meeting.h"

#include "core/base/text.h"
#include "core/model/arguments.h"
#include "core/policy/during.h"
#include "core/policy/own_names.h"
#include "core/state/planned.h"

struct lq_meeting *lq_meet(struct lq_array *meetings,
                           const struct lq_meeting *met, struct lq_arena *arena)
{
    struct lq_meeting *const items = meetings->items;
    struct lq_meeting first = *met;

    for (size_t i = 0; i < meetings->count; ++i) {
        if (items[i].other == met->other && items[i].own == met->own &&
            items[i].kind == met->kind &&
            items[i].of_exchanges == met->of_exchanges) {
            ++items[i].count;
            return &items[i];
        }
    }
    first.count = 1;
    return lq_array_add(meetings, &first, arena);
}

/* The name under which lq_setting_of() knows a policy key. */
static const char *argument_of(const char *key, enum lq_target target,
                               struct lq_arena *arena)
{
    return target == LQ_TARGET_EXCHANGE ? key : lq_format(arena, "x-%s", key);
}

/* Whether an object loses the value of a key that its policy gave it before. */
static bool loses_key(const struct lq_queue_facts *before,
                      const struct lq_queue_facts *after, const char *key,
                      struct lq_arena *arena)
{
    const char *const argument = argument_of(key, before->target, arena);
    const struct lq_setting old_value = lq_setting_of(before, argument);
    const struct lq_setting new_value = lq_setting_of(after, argument);

    if (!lq_policy_key_is_for(key, before->target) ||
        old_value.source != LQ_SET_BY_POLICY) {
        return false;
    }
    /* without an exchange, the other keys of dead-lettering have no effect */
    if (lq_has_prefix(key, "dead-letter-") &&
        !lq_setting_of(before, "x-dead-letter-exchange").text) {
        return false;
    }
    if (new_value.value) {
        return !lq_str_equal(old_value.value->text, new_value.value->text);
    }
    return new_value.source == LQ_SET_BY_NOTHING ||
           old_value.number != new_value.number ||
           !lq_str_equal_or_null(old_value.text, new_value.text);
}

void lq_meet_displaced(struct lq_array *meetings, struct lq_meeting met,
                       struct lq_queue_facts facts,
                       const struct lq_policy *wanted, struct lq_arena *arena)
{
    struct lq_queue_facts after = facts;
    struct lq_meeting *found = NULL;

    facts.in_force.policy.policy = met.other;
    after.in_force.policy.policy = lq_live_policy_of(wanted, arena);
    met.lost_keys = "";
    for (size_t i = 0; i < met.other->definition.count; ++i) {
        const char *const key = met.other->definition.items[i].key;

        if (!loses_key(&facts, &after, key, arena)) {
            continue;
        }
        if (!found) {
            found = lq_meet(meetings, &met, arena);
        }
        if (found && !lq_is_listed(found->lost_keys, key)) {
            found->lost_keys = lq_joined(arena, found->lost_keys, ", ", key);
        }
    }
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

void lq_warn_displaced(const char *subject, const struct lq_place *place,
                       const struct lq_meeting *met, struct lq_diags *diags)
{
    const bool is_certain = met->kind != LQ_POLICY_MAYBE;

    lq_warning(diags, place,
               "%s %s '%s' for %s, where these keys of the latter are %sno "
               "longer in force: %s",
               subject, is_certain ? "replaces" : "may replace",
               met->other->name, lq_meeting_objects(met, diags->arena),
               is_certain ? "" : "then ", met->lost_keys);
}

bool lq_policy_has_value(const struct lq_live_policy *policy,
                         const struct lq_live_argument *value)
{
    const struct lq_live_argument *const found =
        lq_live_argument(&policy->definition, value->key);

    return found && found->type == value->type &&
           lq_str_equal(found->text, value->text);
}

const struct lq_live_policy *
lq_policy_origin(const struct lq_policies *policies, enum lq_target target,
                 const char *queue, const struct lq_live_policy *policy,
                 const char *key)
{
    const struct lq_live_argument *const value =
        policy ? lq_live_argument(&policy->definition, key) : NULL;

    if (!value || !lq_policy_name_read(policy->name).entry) {
        return policy;
    }
    const struct lq_array matching = lq_policies_matching(
        &policies->policies, target, queue, policies->live->arena);

    for (size_t i = 0; i < matching.count; ++i) {
        const struct lq_live_policy *const other =
            lq_array_pointer(&matching, i);

        if (!lq_is_own_policy(other) && lq_policy_has_value(other, value)) {
            return other;
        }
    }
    return policy;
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

enum lq_target lq_target_on(const struct lq_live *live,
                            const struct lq_queue *queue)
{
    const struct lq_live_queue *const actual = lq_live_queue(live, queue->name);

    if (actual && actual->type) {
        return lq_target_of_type(actual->type);
    }
    return lq_target_of_type(
        lq_queue_type_under(queue, live->default_queue_type));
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

/* The facts of a queue or exchange; without arguments if the state lacks it. */
static struct lq_queue_facts facts_of_name(const struct lq_policies *policies,
                                           enum lq_target target,
                                           const char *name)
{
    const struct lq_live *const live = policies->live;
    const struct lq_live_exchange *const exchange =
        lq_live_exchange(live, name);
    const struct lq_live_queue *const queue = lq_live_queue(live, name);
    struct lq_queue_facts facts = {
        .broker = lq_version_of(live->version),
        .target = target,
        .in_force = lq_policies_find(policies, target, name)};

    if (target == LQ_TARGET_EXCHANGE && exchange) {
        facts.arguments = &exchange->arguments;
    } else if (target != LQ_TARGET_EXCHANGE && queue) {
        facts.arguments = &queue->arguments;
    }
    return facts;
}

/* Whether `wanted` would put a value in force that an object does not have. */
static bool lacks_setting(const struct lq_queue_facts *actual,
                          const struct lq_live_policy *wanted,
                          struct lq_arena *arena)
{
    struct lq_queue_facts expected = *actual;

    expected.in_force.policy.policy = wanted;
    for (size_t i = 0; i < wanted->definition.count; ++i) {
        const char *const key = wanted->definition.items[i].key;
        const char *const argument = argument_of(key, actual->target, arena);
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

/* Whether `wanted` would give an object an argument's setting that it lacks. */
static bool is_lost(struct lq_queue_facts facts,
                    const struct lq_live_policy *wanted, const char *argument)
{
    const bool is_set = lq_setting_of(&facts, argument).value;

    facts.in_force.policy.policy = wanted;
    return !is_set && lq_setting_of(&facts, argument).value;
}

/* Whether messages lose the way out of an object that `wanted` gives them. */
static bool loses_route(const struct lq_live *live, const char *name,
                        const struct lq_queue_facts *facts,
                        const struct lq_live_policy *wanted)
{
    const bool is_exchange = facts->target == LQ_TARGET_EXCHANGE;
    const struct lq_live_argument *const route = lq_live_argument(
        &wanted->definition,
        is_exchange ? "alternate-exchange" : "dead-letter-exchange");
    const bool has_key =
        lq_live_argument(&wanted->definition, "dead-letter-routing-key") ||
        lq_setting_of(facts, "x-dead-letter-routing-key").value;

    /* a policy for everything also matches the end of its own route */
    if (is_exchange) {
        return route && !lq_str_equal(route->text, name) &&
               is_lost(*facts, wanted, route->key);
    }
    for (const struct lq_live_binding *at = lq_live_bindings_to(live, name);
         route && !has_key && at; at = at->next) {
        if (lq_str_equal(at->source, route->text)) {
            return false;
        }
    }
    return is_lost(*facts, wanted, "x-dead-letter-exchange") ||
           is_lost(*facts, wanted, "x-dead-letter-routing-key") ||
           (route && is_lost(*facts, wanted, "x-message-ttl"));
}

/* So many policies of one tie are compared, to keep the work linear. */
#define MOST_TIED 8

struct rival_search {
    struct lq_arena *arena;
    struct lq_policies defined;
    struct lq_policies future; /* those of the broker, once `defined` are set */
    struct lq_array meetings;
    bool is_undeclared; /* the files lack the queue at hand */
};

/* Adds a meeting if it matters that `met.other` takes the place of `own`. */
static void judge(struct rival_search *search, struct lq_meeting met,
                  struct lq_queue_facts facts, const struct lq_live_policy *own)
{
    const bool is_defined = lq_policy_named(&search->defined, met.other->name);
    const bool is_tie = met.other->priority <= own->priority;
    const bool is_open = facts.in_force.policy.doubtful ||
                         (is_tie && facts.in_force.policy.rival);
    const struct lq_ready_policy *const ready =
        lq_map_get(&search->defined.policies.by_name, own->name);

    facts.in_force.policy.policy = met.other;
    if (is_tie && !lacks_setting(&facts, own, search->arena)) {
        return;
    }
    const bool is_cut =
        loses_route(search->future.live, met.queue, &facts, own);

    if (search->is_undeclared &&
        (!is_cut || lq_is_migration_policy(met.other) ||
         lq_has_prefix(met.other->name, LQ_OWN_POLICY_PREFIX))) {
        return;
    }
    /* of two tied policies of the files, one always loses its settings */
    if (search->is_undeclared || (is_defined && !is_cut)) {
        met.kind = is_open ? LQ_POLICY_UNDECIDED : LQ_POLICY_OUTRANKED;
    } else {
        met.kind = is_open ? LQ_POLICY_MAYBE : LQ_POLICY_RIVAL;
    }
    met.own = ready->index;
    /* an open tie on a declared object has a finding of its own */
    if (search->is_undeclared || met.kind != LQ_POLICY_UNDECIDED) {
        lq_meet(&search->meetings, &met, search->arena);
    }
}

static void check_object(struct rival_search *search, enum lq_target target,
                         const char *name, const struct lq_logical *logical)
{
    const struct lq_queue_facts facts =
        facts_of_name(&search->future, target, name);
    const struct lq_winner *const found = &facts.in_force.policy;
    struct lq_meeting met = {.queue = name,
                             .of_exchanges = target == LQ_TARGET_EXCHANGE};

    if (!found->doubtful && !found->rival && !found->has_won_tie &&
        (!found->policy ||
         lq_policy_named(&search->defined, found->policy->name))) {
        return;
    }
    if (!lq_policies_find(&search->defined, target, name).policy.policy) {
        return;
    }
    const struct lq_array wanted = lq_policies_first_possible(
        &search->defined.policies, target, name, MOST_TIED, search->arena);
    const struct lq_array winners = lq_policies_first_possible(
        &search->future.policies, target, name, MOST_TIED, search->arena);

    for (size_t i = 0; i < winners.count; ++i) {
        met.other = lq_array_pointer(&winners, i);
        if (!met.other || lq_is_retirement_policy(met.other) ||
            lq_is_policy_of_entry(met.other, logical)) {
            continue;
        }
        for (size_t k = 0; k < wanted.count; ++k) {
            judge(search, met, facts, lq_array_pointer(&wanted, k));
        }
    }
}

struct lq_array lq_meetings_outranked(const struct lq_topology *plan,
                                      const struct lq_live *live,
                                      struct lq_arena *arena)
{
    const struct lq_live defined = lq_live_as_defined(live, plan, arena);
    const struct lq_live future =
        lq_live_with_policies(live, plan->policies, plan->policy_count, arena);
    struct rival_search search = {.arena = arena};
    struct lq_map declared = {.arena = arena};

    lq_array_init(&search.meetings, sizeof(struct lq_meeting));
    if (plan->policy_count == 0 || future.policies.count < 2) {
        return search.meetings;
    }
    lq_arena_note(arena, lq_policies_init(&search.defined, &defined, arena));
    lq_arena_note(arena, lq_policies_init(&search.future, &future, arena));
    for (size_t i = 0; i < plan->queue_count && !arena->failed; ++i) {
        const struct lq_queue *const queue = &plan->queues[i];

        if (queue->ownership != LQ_EXTERNAL) {
            lq_map_keep(&declared, queue->name, queue);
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
    search.is_undeclared = true;
    for (size_t i = 0; !plan->whole && i < live->queues.count && !arena->failed;
         ++i) {
        const struct lq_live_queue *const queue = lq_live_queue_at(live, i);

        if (!lq_map_get(&declared, queue->name)) {
            check_object(&search, lq_target_of_type(queue->type), queue->name,
                         NULL);
        }
    }
    return search.meetings;
}
