#include "apply/policy_risk.h"

#include "apply/defined_policies.h"
#include "base/text.h"
#include "graph/graph.h"
#include "live/planned.h"
#include "model/arguments.h"
#include "policy/pcre.h"
#include "policy/settings.h"

#include <math.h>

/* State 0 is the broker as it is; in state n, the first n policies are set. */
#define NEVER SIZE_MAX

/* A policy, or the absence of any, in the states in which it exists. */
struct policy_span {
    const struct lq_live_policy *policy; /* NULL: none is in force */
    double priority;
    size_t from;
    size_t until;  /* the first state without it */
    void *pattern; /* the matcher's; NULL: it cannot be matched */
    enum lq_match on_streams;
    bool certain; /* it matches the current queue beyond doubt */
};

struct risk_search {
    const struct lq_live *live;
    struct lq_arena *arena;
    struct lq_matcher matcher;
    struct lq_policies present;
    /* Policies precede declarations: both have the objects that exist now. */
    struct lq_queue_graph now;
    struct lq_queue_graph then; /* once all policies are set */
    size_t rerouting_state;     /* the first in which an exchange has lost its
                                   alternate exchange; or NEVER */
    struct policy_span *spans;
    size_t span_count;
    struct lq_array *risks;
    /* About the current queue. */
    const struct lq_live_queue *queue;
    bool is_stream;
    struct lq_queue_facts facts;
    struct policy_span *matches;
    size_t match_count;
    size_t first_risk;
    size_t state;
    bool dropped_head; /* the overflow may be drop-head just before `state` */
};

/* A stream ignores a policy that has a key of other queue types. */
static enum lq_match applies_to_streams(const struct lq_live_policy *policy,
                                        struct lq_arena *arena)
{
    const struct lq_version any = lq_version_of(NULL);

    if (policy->scope != LQ_LIVE_ALL && policy->scope != LQ_LIVE_QUEUES &&
        policy->scope != LQ_LIVE_STREAMS) {
        return LQ_MATCH_NO;
    }
    for (size_t i = 0; i < policy->definition.count; ++i) {
        if (!lq_queue_knows(
                any, "stream",
                lq_format(arena, "x-%s", policy->definition.items[i].key))) {
            return LQ_MATCH_UNKNOWN; /* which keys, depends on the version */
        }
    }
    return LQ_MATCH_YES;
}

static struct policy_span *add_span(struct risk_search *search,
                                    const struct lq_live_policy *policy,
                                    size_t from)
{
    struct policy_span *const span = &search->spans[search->span_count++];

    *span = (struct policy_span){.policy = policy,
                                 .priority = policy->priority,
                                 .from = from,
                                 .until = NEVER,
                                 .on_streams =
                                     applies_to_streams(policy, search->arena)};
    lq_arena_note(search->arena,
                  search->matcher.compile(search->matcher.context,
                                          policy->pattern, &span->pattern));
    return span;
}

static void add_spans(struct risk_search *search,
                      const struct lq_policy_job *job)
{
    const struct lq_array *const present = &search->live->policies;
    struct lq_map by_name;

    lq_map_init(&by_name, search->arena);
    for (size_t i = 0; i < present->count; ++i) {
        const struct lq_live_policy *const policy =
            lq_live_policy_at(present, i);

        (void)lq_map_keep(&by_name, policy->name, add_span(search, policy, 0));
    }
    for (size_t i = 0; i < job->defined_count; ++i) {
        struct policy_span *const replaced =
            lq_map_get(&by_name, job->policies->list[i].name);
        const struct lq_live_policy *const policy =
            job->steps[i].need == LQ_POLICY_KEEP
                ? NULL
                : lq_live_policy_of(&job->policies->list[i], search->arena);

        if (policy) {
            add_span(search, policy, i + 1);
        }
        if (policy && replaced) {
            replaced->until = i + 1;
        }
    }
}

static void match(struct risk_search *search, struct policy_span span)
{
    const enum lq_match applies =
        search->is_stream ? span.on_streams
                          : lq_policy_applies(search->live, span.policy,
                                              search->facts.target);
    enum lq_match found = LQ_MATCH_UNKNOWN;

    if (applies == LQ_MATCH_NO) {
        return;
    }
    if (span.pattern) {
        lq_arena_note(search->arena, search->matcher.match(
                                         search->matcher.context, span.pattern,
                                         search->queue->name, &found));
    }
    if (found != LQ_MATCH_NO) {
        span.certain = applies == LQ_MATCH_YES && found == LQ_MATCH_YES;
        search->matches[search->match_count++] = span;
    }
}

/* A state, and the priority that a policy needs to be in force in it. */
struct policy_state {
    size_t number;
    double priority;
};

static bool may_win(const struct policy_span *span, struct policy_state state)
{
    return span->from <= state.number && state.number < span->until &&
           span->priority >= state.priority;
}

static struct policy_state state_of(const struct risk_search *search,
                                    size_t number)
{
    struct policy_state state = {number, -HUGE_VAL};

    for (size_t i = 0; i < search->match_count; ++i) {
        if (search->matches[i].certain && may_win(&search->matches[i], state)) {
            state.priority = search->matches[i].priority;
        }
    }
    return state;
}

/* Keeps the strictest risk of each measure for a queue. */
static void add_risk(struct risk_search *search, const char *key,
                     enum lq_risk_measure measure, uint64_t most)
{
    struct lq_policy_risk *const risks = search->risks->items;
    struct lq_policy_risk *risk = NULL;

    for (size_t i = search->first_risk; i < search->risks->count; ++i) {
        risk = risks[i].measure == measure ? &risks[i] : risk;
    }
    if (risk && risk->most <= most) {
        return;
    }
    risk = risk ? risk : lq_array_push(search->risks, search->arena);
    if (risk) {
        *risk = (struct lq_policy_risk){search->queue, search->state - 1, key,
                                        measure, most};
    }
}

/* Where a queue sends its dead letters. */
struct dead_letter_route {
    const char *exchange; /* NULL: it drops them */
    const char *key;      /* NULL: that of each message */
};

static struct dead_letter_route route_of(const struct lq_queue_facts *facts)
{
    return (struct dead_letter_route){
        lq_setting_of(facts, "x-dead-letter-exchange").text,
        lq_setting_of(facts, "x-dead-letter-routing-key").text};
}

static bool is_same(const char *a, const char *b)
{
    return a && b ? lq_str_equal(a, b) : a == b;
}

static struct lq_routing follow(const struct risk_search *search,
                                struct dead_letter_route route)
{
    return route.exchange ? lq_router_route(search->then.router, route.exchange,
                                            route.key ? LQ_EXACT_KEY(route.key)
                                                      : LQ_ANY_KEY)
                          : (struct lq_routing){.routed = LQ_MATCH_NO};
}

/* The most dead letters that a queue can keep, or make their sender hold. */
static uint64_t room_in(const struct risk_search *search,
                        const struct lq_live_queue *target, bool at_least_once)
{
    const struct lq_queue_limits limits =
        lq_limits_of(&lq_graph_node(&search->then, target->name)->facts);

    return at_least_once && !limits.drops_head ? LQ_UNLIMITED : limits.messages;
}

/*
 * How many waiting messages a new dead-letter route is sure to keep. Even
 * without a TTL of the queue, each message may have its own.
 */
static uint64_t kept_by(const struct risk_search *search,
                        struct dead_letter_route route,
                        const struct lq_queue_limits *limits)
{
    const struct lq_routing routing = follow(search, route);
    const bool all_expire = limits->ttl_millis != LQ_UNLIMITED;
    uint64_t most = 0;

    for (size_t i = 0; routing.routed == LQ_MATCH_YES && i < routing.count;
         ++i) {
        const struct lq_live_queue *const target = routing.items[i].queue;
        const uint64_t room =
            all_expire ? room_in(search, target, limits->at_least_once)
                       : LQ_UNLIMITED;

        /* the broker drops a message that expires into its own queue */
        if (target != search->queue && room > most) {
            most = room;
        }
    }
    return most;
}

static void compare_limits(struct risk_search *search,
                           const struct lq_queue_limits *old,
                           const struct lq_queue_limits *new)
{
    if (new->ttl_millis < old->ttl_millis) {
        add_risk(search, "message-ttl", LQ_RISK_MESSAGES, 0);
    }
    if (new->expires_millis < old->expires_millis) {
        add_risk(search, "expires", LQ_RISK_MESSAGES, 0);
    }
    /* a classic queue applies a new limit before a new overflow */
    if (!new->drops_head && (new->quorum || !search->dropped_head)) {
        return;
    }
    if (new->messages < (old->drops_head ? old->messages : LQ_UNLIMITED)) {
        add_risk(search, "max-length", LQ_RISK_MESSAGES, new->messages);
    }
    if (new->bytes < (old->drops_head ? old->bytes : LQ_UNLIMITED)) {
        add_risk(search, "max-length-bytes", LQ_RISK_BYTES, new->bytes);
    }
}

static void compare_queue(struct risk_search *search,
                          const struct lq_queue_facts *before,
                          const struct lq_queue_facts *after)
{
    const struct lq_queue_limits old = lq_limits_of(before);
    const struct lq_queue_limits new = lq_limits_of(after);
    const struct dead_letter_route from = route_of(before);
    const struct dead_letter_route to = route_of(after);
    const bool rerouted =
        from.exchange &&
        !(is_same(from.exchange, to.exchange) && is_same(from.key, to.key));
    const uint64_t kept = rerouted ? kept_by(search, to, &new) : LQ_UNLIMITED;

    compare_limits(search, &old, &new);
    if (kept != LQ_UNLIMITED) {
        add_risk(search,
                 is_same(from.exchange, to.exchange) ? "dead-letter-routing-key"
                                                     : "dead-letter-exchange",
                 LQ_RISK_MESSAGES, kept);
    }
    if (new.deliveries < old.deliveries &&
        follow(search, to).routed == LQ_MATCH_NO) {
        add_risk(search, "delivery-limit", LQ_RISK_MESSAGES, 0);
    }
    if (old.at_least_once && !new.at_least_once) {
        add_risk(search, "dead-letter-strategy", LQ_RISK_HELD, 0);
    }
}

/* A stream's retention by an argument such as "x-max-age": its policy wins. */
static uint64_t retention(const struct lq_queue_facts *facts,
                          const char *argument)
{
    const struct lq_live_policy *const policy = facts->in_force.policy.policy;
    const struct lq_live_argument *value =
        policy ? lq_live_argument(&policy->definition, argument + 2) : NULL;

    value = value ? value : lq_live_argument(facts->arguments, argument);
    if (!value) {
        return LQ_UNLIMITED;
    }
    return value->type == LQ_LIVE_STRING ? lq_max_age_seconds(value->text)
                                         : (uint64_t)value->number;
}

static void compare(struct risk_search *search, const struct policy_span *old,
                    const struct policy_span *new)
{
    static const char *const retentions[] = {"x-max-age", "x-max-length-bytes",
                                             NULL};
    struct lq_queue_facts before = search->facts;
    struct lq_queue_facts after = search->facts;

    before.in_force.policy.policy = old->policy;
    after.in_force.policy.policy = new->policy;
    if (!search->is_stream) {
        compare_queue(search, &before, &after);
        return;
    }
    /* a stream reports neither its size nor the age of its messages */
    for (const char *const *key = retentions; *key; ++key) {
        if (retention(&after, *key) < retention(&before, *key)) {
            add_risk(search, *key + 2, LQ_RISK_MESSAGES, 0);
        }
    }
}

static bool may_drop_head(const struct risk_search *search, size_t number)
{
    const struct policy_state state = state_of(search, number);
    struct lq_queue_facts facts = search->facts;

    for (size_t i = 0; i < search->match_count; ++i) {
        facts.in_force.policy.policy = search->matches[i].policy;
        if (may_win(&search->matches[i], state) &&
            lq_limits_of(&facts).drops_head) {
            return true;
        }
    }
    return false;
}

/* Compares whatever may be in force now with whatever may be in a state. */
static void check_state(struct risk_search *search, size_t number)
{
    const struct policy_state now = state_of(search, 0);
    const struct policy_state then = state_of(search, number);

    search->state = number;
    search->dropped_head = may_drop_head(search, number - 1);
    for (size_t i = 0; i < search->match_count; ++i) {
        const struct policy_span *const old = &search->matches[i];

        for (size_t j = 0; may_win(old, now) && j < search->match_count; ++j) {
            const struct policy_span *const new = &search->matches[j];
            const bool same_tie = may_win(new, now) && may_win(old, then);

            if (may_win(new, then) && !same_tie) {
                compare(search, old, new);
            }
        }
    }
}

static const char *alternate_of(const struct lq_live_exchange *exchange,
                                const struct lq_live_policy *policy)
{
    const struct lq_queue_facts facts = {.arguments = &exchange->arguments,
                                         .in_force.policy.policy = policy};

    return lq_setting_of(&facts, "alternate-exchange").text;
}

static const struct lq_live_policy *
policy_of(const struct lq_live_exchange *exchange,
          const struct lq_policies *policies, struct lq_arena *arena)
{
    struct lq_in_force found = {0};

    lq_arena_note(arena, lq_policies_find(policies, LQ_TARGET_EXCHANGE,
                                          exchange->name, &found));
    return found.policy.policy;
}

/* The state in which a policy of that name is set; NEVER for none. */
static size_t state_of_policy(const struct risk_search *search,
                              const struct lq_live_policy *policy)
{
    for (size_t i = search->live->policies.count;
         policy && i < search->span_count; ++i) {
        if (lq_str_equal(search->spans[i].policy->name, policy->name)) {
            return search->spans[i].from;
        }
    }
    return NEVER;
}

static size_t find_rerouting_state(const struct risk_search *search)
{
    const struct lq_live_exchange *const *const exchanges =
        search->live->exchanges.items;
    struct lq_policies future;
    size_t state = NEVER;

    lq_arena_note(search->arena,
                  lq_policies_init(&future, search->then.live, &search->matcher,
                                   search->arena));
    for (size_t i = 0; i < search->live->exchanges.count && state == NEVER &&
                       !search->arena->failed;
         ++i) {
        const struct lq_live_policy *const old =
            policy_of(exchanges[i], &search->present, search->arena);
        const struct lq_live_policy *const new =
            policy_of(exchanges[i], &future, search->arena);
        const char *const alternate = alternate_of(exchanges[i], old);

        if (alternate && !is_same(alternate, alternate_of(exchanges[i], new))) {
            state = state_of_policy(search, new);
            state = state == NEVER ? state_of_policy(search, old) : state;
        }
    }
    return state;
}

static size_t count_edges(const struct lq_queue_node *node)
{
    size_t count = 0;

    for (const struct lq_queue_edge *edge = node->out; edge;
         edge = edge->next_out) {
        ++count;
    }
    return count;
}

/* Dead letters may reach their queue only through an alternate exchange. */
static void check_alternate(struct risk_search *search)
{
    const struct lq_queue_node *const old =
        lq_graph_node(&search->now, search->queue->name);
    const struct lq_queue_node *const new =
        lq_graph_node(&search->then, search->queue->name);

    if (new->routed != LQ_MATCH_YES && count_edges(new) < count_edges(old)) {
        search->state = search->rerouting_state;
        add_risk(search, "alternate-exchange", LQ_RISK_MESSAGES, 0);
    }
}

static void check_queue(struct risk_search *search,
                        const struct lq_live_queue *queue)
{
    search->queue = queue;
    search->is_stream = queue->type && lq_str_equal(queue->type, "stream");
    search->facts = lq_facts_of_live(queue, &search->present, search->arena);
    search->first_risk = search->risks->count;
    search->matches[0] =
        (struct policy_span){.priority = -HUGE_VAL, .until = NEVER};
    search->match_count = 1;
    for (size_t i = 0; i < search->span_count; ++i) {
        match(search, search->spans[i]);
    }
    for (size_t i = 0; i < search->match_count; ++i) {
        const struct policy_span *const span = &search->matches[i];

        if (span->from > 0 || span->until != NEVER) {
            check_state(search, span->from > 0 ? span->from : span->until);
        }
    }
    if (search->rerouting_state != NEVER) {
        check_alternate(search);
    }
}

static void check_queues(struct risk_search *search,
                         const struct lq_live *future)
{
    const struct lq_live *const live = search->live;
    struct lq_arena *const arena = search->arena;

    lq_arena_note(arena, lq_queue_graph_build(future, &search->matcher, arena,
                                              &search->then));
    search->rerouting_state = find_rerouting_state(search);
    if (search->rerouting_state != NEVER) {
        lq_arena_note(arena, lq_queue_graph_build(live, &search->matcher, arena,
                                                  &search->now));
    }
    for (size_t i = 0; i < live->queues.count && !arena->failed; ++i) {
        check_queue(search, lq_live_queue_at(live, i));
    }
}

enum lq_status lq_policy_risks(const struct lq_policy_job *job,
                               const struct lq_live *live, struct lq_array *out)
{
    struct lq_arena *const arena = job->diags->arena;
    const size_t room = live->policies.count + job->defined_count + 1;
    struct risk_search search = {
        .live = live,
        .arena = arena,
        .spans = lq_alloc_array(arena, room, sizeof(struct policy_span)),
        .matches = lq_alloc_array(arena, room, sizeof(struct policy_span)),
        .risks = out};
    struct lq_pcre *pcre = NULL;

    lq_array_init(out, sizeof(struct lq_policy_risk));
    if (arena->failed || lq_pcre_open(arena, &pcre) != LQ_OK) {
        return LQ_NOMEM;
    }
    search.matcher = lq_pcre_matcher(pcre);
    lq_arena_note(
        arena, lq_policies_init(&search.present, live, &search.matcher, arena));
    add_spans(&search, job);
    if (!arena->failed && search.span_count > live->policies.count) {
        const struct lq_live future = lq_live_with_policies(
            live, job->policies->list, job->defined_count, arena);

        check_queues(&search, &future);
    }
    lq_pcre_close(pcre);
    return lq_arena_status(arena, LQ_OK);
}
