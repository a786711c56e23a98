#include "core/policy/in_force.h"

#include "core/base/pattern_index.h"
#include "core/base/quantity.h"
#include "core/base/text.h"
#include "core/base/version.h"
#include "core/model/arguments.h"

#include <stdlib.h>

/* Policy keys that a type of queue does not support, from RabbitMQ's lists. */
static const struct {
    const char *key;
    bool classic; /* supports it, on brokers that do `needs` */
    bool quorum;
    enum lq_behaviour needs;
} restricted[] = {
    {"dead-letter-strategy", false, true, LQ_DOES_ALWAYS},
    {"delivery-limit", false, true, LQ_DOES_ALWAYS},
    {"ha-mode", true, false, LQ_DOES_ALWAYS},
    {"ha-params", true, false, LQ_DOES_ALWAYS},
    {"ha-promote-on-failure", true, false, LQ_DOES_ALWAYS},
    {"ha-promote-on-shutdown", true, false, LQ_DOES_ALWAYS},
    {"ha-sync-mode", true, false, LQ_DOES_ALWAYS},
    {"initial-cluster-size", false, false, LQ_DOES_ALWAYS},
    {"max-age", false, false, LQ_DOES_ALWAYS},
    {"max-in-memory-bytes", true, true, LQ_DOES_CLASSIC_IN_MEMORY_POLICY},
    {"max-in-memory-length", true, true, LQ_DOES_CLASSIC_IN_MEMORY_POLICY},
    {"queue-leader-locator", true, true, LQ_DOES_CLASSIC_LEADER_LOCATOR},
    {"queue-master-locator", true, false, LQ_DOES_ALWAYS},
    {"queue-mode", true, false, LQ_DOES_ALWAYS},
    {"stream-max-segment-size-bytes", false, false, LQ_DOES_ALWAYS},
    {"target-group-size", false, true, LQ_DOES_ALWAYS},
};

enum lq_target lq_target_of_type(const char *type)
{
    if (lq_str_equal_or_null(type, "stream")) {
        return LQ_TARGET_STREAM;
    }
    return lq_str_equal_or_null(type, "quorum") ? LQ_TARGET_QUORUM
                                                : LQ_TARGET_CLASSIC;
}

/* The versions agree on these keys of a stream's policy. */
static enum lq_match is_supported_by_streams(const char *key)
{
    if (lq_is_listed("initial-cluster-size, max-age, max-length-bytes, "
                     "member-placement-tag, queue-leader-locator, "
                     "stream-filter-size-bytes, stream-max-segment-size-bytes",
                     key)) {
        return LQ_MATCH_YES;
    }
    return lq_is_listed("dead-letter-exchange, dead-letter-routing-key, "
                        "delivery-limit, expires, ha-mode, max-length, "
                        "message-ttl, overflow, queue-mode",
                        key)
               ? LQ_MATCH_NO
               : LQ_MATCH_UNKNOWN;
}

static enum lq_match is_supported(const char *key, enum lq_target target,
                                  struct lq_version broker)
{
    if (target == LQ_TARGET_STREAM) {
        return is_supported_by_streams(key);
    }
    for (size_t i = 0; i < LQ_COUNT_OF(restricted); ++i) {
        const enum lq_behaviour needs = restricted[i].needs;

        if (!lq_str_equal(restricted[i].key, key)) {
            continue;
        }
        if (target == LQ_TARGET_QUORUM) {
            return restricted[i].quorum ? LQ_MATCH_YES : LQ_MATCH_NO;
        }
        if (!restricted[i].classic || !lq_broker_may(broker, needs)) {
            return LQ_MATCH_NO;
        }
        return broker.known || needs == LQ_DOES_ALWAYS ? LQ_MATCH_YES
                                                       : LQ_MATCH_UNKNOWN;
    }
    return LQ_MATCH_YES;
}

static bool is_in_scope(enum lq_live_scope scope, enum lq_target target)
{
    switch (scope) {
    case LQ_LIVE_ALL:
        return true;
    case LQ_LIVE_EXCHANGES:
        return target == LQ_TARGET_EXCHANGE;
    case LQ_LIVE_QUEUES:
        return target != LQ_TARGET_EXCHANGE;
    case LQ_LIVE_CLASSIC_QUEUES:
        return target == LQ_TARGET_CLASSIC;
    case LQ_LIVE_QUORUM_QUEUES:
        return target == LQ_TARGET_QUORUM;
    case LQ_LIVE_STREAMS:
        return target == LQ_TARGET_STREAM;
    case LQ_LIVE_OTHERS:
        break;
    }
    return false;
}

enum lq_match lq_policy_applies(const struct lq_live *live,
                                const struct lq_live_policy *policy,
                                enum lq_target target)
{
    const struct lq_version broker = lq_version_of(live->version);
    enum lq_match answer = LQ_MATCH_YES;

    if (!is_in_scope(policy->scope, target)) {
        return LQ_MATCH_NO;
    }
    if (target == LQ_TARGET_EXCHANGE) {
        return LQ_MATCH_YES;
    }
    for (size_t i = 0; i < policy->definition.count; ++i) {
        const enum lq_match supported =
            is_supported(policy->definition.items[i].key, target, broker);

        if (supported == LQ_MATCH_NO) {
            return LQ_MATCH_NO;
        }
        if (supported == LQ_MATCH_UNKNOWN) {
            answer = LQ_MATCH_UNKNOWN;
        }
    }
    return answer;
}

static int compare(const void *left, const void *right)
{
    const struct lq_ready_policy *const a = left;
    const struct lq_ready_policy *const b = right;

    if (a->policy->priority != b->policy->priority) {
        return a->policy->priority > b->policy->priority ? -1 : 1;
    }
    return a->index < b->index ? -1 : a->index > b->index;
}

/*
 * Shares all of `known` but its order within each priority. False if it has
 * other policies, or a pattern that took too many steps and matches no more.
 */
static bool share(const struct lq_array *policies,
                  const struct lq_ready_policies *known, struct lq_arena *arena,
                  struct lq_ready_policies *out)
{
    const size_t count = known->count;
    const struct lq_ready_policy *const items = known->items;

    if (count != policies->count || count != known->by_name.count) {
        return false;
    }
    size_t *const numbers = lq_alloc_array(arena, count, sizeof(*numbers));
    /* by item: where its priority begins, and the ranks given from there */
    struct {
        size_t first, given;
    } *const ranks = lq_alloc_array(arena, count, sizeof(*ranks));

    if (!numbers || !ranks) {
        return false;
    }
    for (size_t i = 0; i < count; ++i) {
        if (lq_regex_is_spent(items[i].pattern)) {
            return false;
        }
        ranks[i].first =
            i > 0 && items[i - 1].policy->priority == items[i].policy->priority
                ? ranks[i - 1].first
                : i;
    }
    for (size_t i = 0; i < count; ++i) {
        const struct lq_live_policy *const policy =
            lq_live_policy_at(policies, i);
        const struct lq_ready_policy *const item =
            lq_map_get(&known->by_name, policy->name);

        if (!item || item->policy != policy) {
            return false;
        }
        const size_t first = ranks[item - items].first;
        numbers[first + ranks[first].given++] = (size_t)(item - items);
    }
    out->items = known->items;
    out->count = count;
    out->by_name = known->by_name;
    out->index = lq_pattern_index_reordered(known->index, numbers, arena);
    return true;
}

static void make_ready(const struct lq_live *live,
                       const struct lq_array *policies,
                       const struct lq_ready_policies *known,
                       struct lq_arena *arena, struct lq_ready_policies *out)
{
    if (policies->count == 0 || share(policies, known, arena, out)) {
        return;
    }
    out->items = lq_alloc_array(arena, policies->count, sizeof(*out->items));
    out->index = lq_pattern_index_new(policies->count, arena);
    if (!out->items || !out->index) {
        return;
    }
    for (size_t i = 0; i < policies->count; ++i) {
        struct lq_ready_policy *const item = &out->items[out->count++];

        item->policy = lq_live_policy_at(policies, i);
        item->index = i;
        for (int target = 0; target < LQ_TARGET_COUNT; ++target) {
            item->applies[target] =
                lq_policy_applies(live, item->policy, (enum lq_target)target);
        }
        item->pattern = lq_regex_compile(item->policy->pattern, arena);
    }
    qsort(out->items, out->count, sizeof(*out->items), compare);
    lq_map_init(&out->by_name, arena);
    lq_arena_note(arena, lq_map_reserve(&out->by_name, out->count));
    for (size_t i = 0; i < out->count; ++i) {
        const struct lq_ready_policy *const item = &out->items[i];

        lq_map_keep(&out->by_name, item->policy->name, item);
        lq_pattern_index_add(out->index,
                             item->pattern ? item->policy->pattern : NULL);
    }
}

enum lq_status lq_policies_init(struct lq_policies *policies,
                                const struct lq_live *live,
                                struct lq_arena *arena)
{
    return lq_policies_init_like(policies, live, &(struct lq_policies){0},
                                 arena);
}

enum lq_status lq_policies_init_like(struct lq_policies *policies,
                                     const struct lq_live *live,
                                     const struct lq_policies *known,
                                     struct lq_arena *arena)
{
    *policies = (struct lq_policies){
        .live = live,
        .policies.reports = live,
        .operator_policies = {.reports = live, .of_operator = true}};
    make_ready(live, &live->policies, &known->policies, arena,
               &policies->policies);
    make_ready(live, &live->operator_policies, &known->operator_policies, arena,
               &policies->operator_policies);
    return lq_arena_status(arena, LQ_OK);
}

const struct lq_live_policy *lq_policy_named(const struct lq_policies *policies,
                                             const char *name)
{
    const struct lq_ready_policy *const item =
        policies ? lq_map_get(&policies->policies.by_name, name) : NULL;

    return item ? item->policy : NULL;
}

bool lq_policy_federates(const struct lq_live_policy *policy)
{
    for (size_t i = 0; policy && i < policy->definition.count; ++i) {
        if (lq_has_prefix(policy->definition.items[i].key,
                          "federation-upstream")) {
            return true;
        }
    }
    return false;
}

bool lq_policy_key_is_for(const char *key, enum lq_target target)
{
    return lq_has_prefix(key, "federation-upstream") ||
           lq_str_equal(key, "alternate-exchange") ==
               (target == LQ_TARGET_EXCHANGE);
}

bool lq_policy_has_key_for(const struct lq_live_policy *policy,
                           enum lq_target target)
{
    for (size_t i = 0; i < policy->definition.count; ++i) {
        if (lq_policy_key_is_for(policy->definition.items[i].key, target)) {
            return true;
        }
    }
    return false;
}

const char *lq_unsupported_keys(const struct lq_live_policy *policy,
                                enum lq_target target, struct lq_version broker,
                                struct lq_arena *arena)
{
    const char *keys = "";

    for (size_t i = 0; i < policy->definition.count; ++i) {
        const char *const key = policy->definition.items[i].key;

        if (is_supported(key, target, broker) == LQ_MATCH_NO) {
            keys = lq_format(arena, "%s%s%s", keys, *keys ? ", " : "", key);
        }
    }
    return keys;
}

/* Whether a policy would be in force if it were the only one. */
static enum lq_match match(const struct lq_ready_policy *item,
                           enum lq_target target, const char *name)
{
    const enum lq_match applies = item->applies[target];
    const enum lq_match found = applies == LQ_MATCH_NO
                                    ? LQ_MATCH_NO
                                    : lq_regex_match(item->pattern, name);

    return found == LQ_MATCH_YES ? applies : found;
}

/* The policy that a queue or exchange reports, or NULL. */
static const struct lq_ready_policy *
reported_by(const struct lq_ready_policies *all, enum lq_target target,
            const char *name)
{
    const bool is_exchange = target == LQ_TARGET_EXCHANGE;
    const struct lq_live_exchange *const exchange =
        is_exchange ? lq_live_exchange(all->reports, name) : NULL;
    const struct lq_live_queue *const queue =
        is_exchange ? NULL : lq_live_queue(all->reports, name);
    const char *policy = NULL;

    if (queue) {
        policy = all->of_operator ? queue->operator_policy : queue->policy;
    } else if (exchange && !all->of_operator) {
        policy = exchange->policy;
    }
    return policy ? lq_map_get(&all->by_name, policy) : NULL;
}

/*
 * The same among `count` candidates. NULL also if the reported policy has not
 * won against each that matches: a candidate may be only planned, have a higher
 * priority by now, or apply only to the queue's next type.
 */
static const struct lq_live_policy *
reported_winner(const struct lq_ready_policies *all, enum lq_target target,
                const char *name, const size_t *candidates, size_t count)
{
    const struct lq_ready_policy *const winner =
        count > 1 && all->reports ? reported_by(all, target, name) : NULL;

    if (!winner || match(winner, target, name) != LQ_MATCH_YES) {
        return NULL;
    }
    const char *const type = target == LQ_TARGET_EXCHANGE
                                 ? NULL
                                 : lq_live_queue(all->reports, name)->type;
    const enum lq_target present = type ? lq_target_of_type(type) : target;

    for (size_t i = 0; i < count; ++i) {
        const struct lq_ready_policy *const item = &all->items[candidates[i]];

        if (item->policy->priority < winner->policy->priority) {
            break;
        }
        if ((item->policy->is_planned ||
             item->applies[present] == LQ_MATCH_NO ||
             item->policy->priority > winner->policy->priority) &&
            match(item, target, name) != LQ_MATCH_NO) {
            return NULL;
        }
    }
    return winner->policy;
}

static bool first_wins(const struct lq_ready_policies *all)
{
    return all->reports && all->reports->first_wins_ties;
}

static void find(const struct lq_ready_policies *policies,
                 enum lq_target target, const char *name, struct lq_winner *out)
{
    const size_t *candidates = NULL;
    const size_t count =
        policies->index
            ? lq_pattern_index_find(policies->index, name, &candidates)
            : 0;

    for (size_t i = 0; i < count && !out->rival; ++i) {
        const struct lq_ready_policy *const item =
            &policies->items[candidates[i]];
        const struct lq_live_policy *const first =
            out->policy ? out->policy : out->doubtful;
        enum lq_match found = LQ_MATCH_NO;

        if (first && item->policy->priority < first->priority) {
            break;
        }
        if (first && lq_live_arguments_equal(&first->definition,
                                             &item->policy->definition)) {
            continue; /* no rival, whether it matches or not */
        }
        found = match(item, target, name);
        if (found != LQ_MATCH_NO && first) {
            out->rival = item->policy;
        } else if (found == LQ_MATCH_UNKNOWN) {
            out->doubtful = item->policy;
        } else if (found == LQ_MATCH_YES) {
            out->policy = item->policy;
        }
    }
    const struct lq_live_policy *const winner =
        out->rival ? reported_winner(policies, target, name, candidates, count)
                   : NULL;

    if (winner) {
        *out = (struct lq_winner){.policy = winner, .has_won_tie = true};
    } else if (out->rival && first_wins(policies)) {
        out->rival = NULL;
    }
}

struct lq_in_force lq_policies_find(const struct lq_policies *policies,
                                    enum lq_target target, const char *name)
{
    struct lq_in_force found = {0};

    find(&policies->policies, target, name, &found.policy);
    find(&policies->operator_policies, target, name, &found.operator_policy);
    return found;
}

const struct lq_argument *lq_argument_of_key(const struct lq_queue *queue,
                                             const char *key)
{
    for (size_t i = 0; i < queue->argument_count; ++i) {
        const struct lq_argument *const argument = &queue->arguments[i];

        if (argument->key[0] == 'x' && argument->key[1] == '-' &&
            argument->key[2] == *key && lq_str_equal(argument->key + 2, key)) {
            return argument;
        }
    }
    return NULL;
}

struct lq_array lq_policies_possible(const struct lq_policies *policies,
                                     bool of_operator,
                                     const struct lq_live_queue *queue,
                                     struct lq_arena *arena)
{
    return lq_policies_first_possible(
        of_operator ? &policies->operator_policies : &policies->policies,
        lq_target_of_type(queue->type), queue->name, SIZE_MAX, arena);
}

struct lq_array lq_policies_first_possible(const struct lq_ready_policies *all,
                                           enum lq_target target,
                                           const char *name, size_t most,
                                           struct lq_arena *arena)
{
    const size_t *numbers = NULL;
    const size_t count =
        all->index ? lq_pattern_index_find(all->index, name, &numbers) : 0;
    struct lq_array found = {.item_size = sizeof(void *)};
    const struct lq_live_policy *sure =
        reported_winner(all, target, name, numbers, count);

    if (sure) {
        lq_array_add(&found, &sure, arena);
        return found;
    }
    for (size_t i = 0; i < count && found.count < most; ++i) {
        const struct lq_ready_policy *const item = &all->items[numbers[i]];
        const enum lq_match matches =
            sure && (first_wins(all) || item->policy->priority < sure->priority)
                ? LQ_MATCH_NO
                : match(item, target, name);

        if (matches != LQ_MATCH_NO) {
            lq_array_add(&found, &item->policy, arena);
        }
        sure = matches == LQ_MATCH_YES ? item->policy : sure;
    }
    if (!sure && found.count < most) {
        lq_array_add(&found, &sure, arena);
    }
    return found;
}

struct lq_array lq_policies_matching(const struct lq_ready_policies *all,
                                     enum lq_target target, const char *name,
                                     struct lq_arena *arena)
{
    const size_t *numbers = NULL;
    const size_t count =
        all->index ? lq_pattern_index_find(all->index, name, &numbers) : 0;
    struct lq_array found = {.item_size = sizeof(void *)};

    for (size_t i = 0; i < count; ++i) {
        const struct lq_ready_policy *const item = &all->items[numbers[i]];

        if (match(item, target, name) != LQ_MATCH_NO) {
            lq_array_add(&found, &item->policy, arena);
        }
    }
    return found;
}

bool lq_is_possible(const struct lq_array *possible,
                    const struct lq_live_policy *policy)
{
    for (size_t i = 0; i < possible->count; ++i) {
        if (lq_array_pointer(possible, i) == policy) {
            return true;
        }
    }
    return false;
}

const struct lq_live_policy *
lq_policy_if_possible(const struct lq_ready_policies *all,
                      enum lq_target target, const char *name,
                      const struct lq_live_policy *former,
                      struct lq_arena *arena)
{
    const struct lq_ready_policy *const item =
        former ? lq_map_get(&all->by_name, former->name) : NULL;

    if (!item) {
        return NULL;
    }
    const struct lq_array possible =
        lq_policies_first_possible(all, target, name, SIZE_MAX, arena);

    return lq_is_possible(&possible, item->policy) ? item->policy : NULL;
}

struct lq_policies lq_policies_unreported(struct lq_policies policies)
{
    policies.policies.reports = policies.operator_policies.reports = NULL;
    return policies;
}

struct lq_winners lq_winners_of(const struct lq_policies *policies,
                                enum lq_target target, const char *name,
                                struct lq_arena *arena)
{
    const size_t most = LQ_MOST_WINNERS + 1;

    /* no key of an operator policy is for exchanges, so any of them will do */
    return (struct lq_winners){
        lq_policies_first_possible(&policies->policies, target, name, most,
                                   arena),
        lq_policies_first_possible(&policies->operator_policies, target, name,
                                   target == LQ_TARGET_EXCHANGE ? 1 : most,
                                   arena),
        0};
}

bool lq_winners_next(struct lq_winners *winners, struct lq_in_force *in_force)
{
    const size_t policies = winners->policies.count;
    const size_t operators = winners->operator_policies.count;
    const size_t pair = winners->next++;
    const bool skips = lq_winners_are_too_many(winners);

    if (pair >= lq_min_size(policies * operators, LQ_MOST_WINNERS) ||
        (skips && pair >= policies && pair >= operators)) {
        winners->next = 0;
        return false;
    }
    in_force->policy.policy = lq_array_pointer(
        &winners->policies, skips ? pair % policies : pair / operators);
    in_force->operator_policy.policy =
        lq_array_pointer(&winners->operator_policies, pair % operators);
    return true;
}
