/*
 * Three questions find the risks:
 *
 * 1. Do a queue's own settings get stricter, or its dead-letter route worse?
 * 2. Do messages that leave a queue by themselves expire into nothing sooner?
 * 3. Do they now run into a queue that has a length limit?
 *
 * A cause is a risk that has no parts yet; without `policy`, there is none.
 */

#include "apply/policy_risk.h"

#include "base/text.h"
#include "graph/graph.h"
#include "policy/pcre.h"
#include "policy/risk.h"

/* How many queues one search for a lifetime visits, and so its depth. */
#define VISITS_MAX 256

/* What the search keeps about a queue of the final state. */
struct final_queue {
    struct lq_policy_risk change; /* of when and where its messages leave */
    size_t seen_in;               /* the last list of sources that has it */
    bool on_path;                 /* of the current search for a lifetime */
};

struct risk_search {
    struct lq_arena *arena;
    struct lq_queue_graph before;
    struct lq_queue_graph after;
    struct final_queue *states; /* parallel to the nodes of `after` */
    struct lq_policy_risk
        alternate;     /* the first change of an alternate exchange */
    bool flow_changes; /* there is that, or the `change` of a queue */
    size_t list_number;
    struct lq_array sources; /* struct risk_source: the last list */
    size_t visits;           /* that are left */
    struct lq_array *risks;
};

/* A queue from which messages get to another without a consumer's doing. */
struct risk_source {
    const struct lq_queue_node *node;
    struct lq_policy_risk cause; /* the first change on the way */
};

static struct final_queue *state_of(const struct risk_search *search,
                                    const struct lq_queue_node *node)
{
    const struct lq_queue_node *const after =
        lq_graph_node(&search->after, node->queue->name);

    return &search->states[after - search->after.nodes];
}

/* In a delay queue without a TTL, each message has its own. */
static bool expires_messages(const struct lq_queue_node *node)
{
    return node->ttl >= 0 || node->purpose == LQ_PURPOSE_WAITING;
}

/*
 * Finds which of the messages that a queue has now will leave by themselves.
 * False if none will.
 */
static bool find_leaving(const struct risk_search *search, const char *queue,
                         struct lq_risk_part *out)
{
    const struct lq_queue_node *const node =
        lq_graph_node(&search->before, queue);

    if (!node || lq_queue_is(node, "stream")) {
        return false;
    }
    *out = (struct lq_risk_part){node->queue, !expires_messages(node), true};
    return !out->held_only || lq_limits_of(&node->facts).at_least_once;
}

static void add_source(struct risk_search *search,
                       const struct lq_queue_node *node,
                       struct lq_policy_risk cause)
{
    struct final_queue *const state = state_of(search, node);

    if (state->seen_in != search->list_number) {
        state->seen_in = search->list_number;
        lq_array_add(&search->sources,
                     &(struct risk_source){
                         node, state->change.policy ? state->change : cause},
                     search->arena);
    }
}

static const struct risk_source *source_at(const struct risk_search *search,
                                           size_t index)
{
    return (const struct risk_source *)search->sources.items + index;
}

/*
 * Lists in `sources` the queues that lead to a target, directly or through
 * queues with a TTL. With `full`, the limits of the target, it leaves out the
 * ways on which nothing is lost when that is full.
 */
static void list_sources(struct risk_search *search,
                         const struct lq_queue_node *target,
                         const struct lq_queue_limits *full)
{
    search->sources.count = 0;
    state_of(search, target)->seen_in = ++search->list_number;
    for (const struct lq_queue_edge *edge = target->in; edge;
         edge = edge->next_in) {
        if (!full ||
            lq_loses_when_full(
                full, lq_limits_of(&edge->from->facts).at_least_once)) {
            add_source(search, edge->from, search->alternate);
        }
    }
    for (size_t i = 0; i < search->sources.count; ++i) {
        const struct risk_source source = *source_at(search, i);

        for (const struct lq_queue_edge *edge = source.node->in;
             edge && expires_messages(source.node); edge = edge->next_in) {
            add_source(search, edge->from, source.cause);
        }
    }
}

/*
 * Adds a risk of a queue and, with `arrivals`, of the last list of sources.
 * Returns its parts, which end with one without a queue; NULL if none is added.
 */
static struct lq_risk_part *add_risk(struct risk_search *search,
                                     struct lq_policy_risk risk,
                                     struct lq_risk_part own, bool arrivals)
{
    const size_t count = arrivals ? search->sources.count : 0;
    struct lq_risk_part *const parts =
        lq_alloc_array(search->arena, count + 2, sizeof(*parts));

    if (!parts) {
        return NULL;
    }
    parts[0] = own;
    risk.parts = parts;
    risk.part_count = 1;
    for (size_t i = 0; i < count; ++i) {
        risk.part_count +=
            find_leaving(search, source_at(search, i)->node->queue->name,
                         &parts[risk.part_count]);
    }
    parts[risk.part_count].queue = NULL;
    return (own.at_risk || risk.part_count > 1) &&
                   lq_array_add(search->risks, &risk, search->arena)
               ? parts
               : NULL;
}

/* 1. A queue's own settings. */

/* A queue that goes from one policy to another. */
struct queue_change {
    const struct lq_queue_node *node; /* in the final state */
    const struct lq_policy *policy;
    const char *tie;                /* as in struct lq_policy_risk */
    struct lq_queue_facts facts[2]; /* before and after */
    struct lq_queue_limits before;
    struct lq_queue_limits after;
};

static struct lq_policy_risk cause_of(const struct queue_change *change,
                                      const char *key)
{
    return (struct lq_policy_risk){
        .policy = change->policy, .key = key, .tie = change->tie};
}

static const char *exchange_of(const struct lq_queue_facts *facts)
{
    return lq_setting_of(facts, "x-dead-letter-exchange").text;
}

static const char *key_of(const struct lq_queue_facts *facts)
{
    return lq_setting_of(facts, "x-dead-letter-routing-key").text;
}

/* Adds a risk of every message that a queue has, or with `arrivals` gets. */
static void add_whole(struct risk_search *search,
                      const struct queue_change *change, const char *key,
                      bool arrivals)
{
    struct lq_policy_risk risk = cause_of(change, key);

    risk.by_key = lq_has_prefix(key, "dead-letter-") && !change->tie &&
                  exchange_of(&change->facts[1]) && !key_of(&change->facts[1]);
    if (arrivals) {
        list_sources(search, change->node, NULL);
    }
    add_risk(search, risk,
             (struct lq_risk_part){change->node->queue, false, true}, arrivals);
}

static void add_limit(struct risk_search *search,
                      const struct queue_change *change, bool in_bytes,
                      bool drops)
{
    struct lq_policy_risk risk =
        cause_of(change, in_bytes ? "max-length-bytes" : "max-length");

    risk.most = in_bytes ? change->after.bytes : change->after.messages;
    risk.in_bytes = in_bytes;
    list_sources(search, change->node, &change->after);
    add_risk(search, risk,
             (struct lq_risk_part){change->node->queue, false, drops}, true);
}

/* Without a dead-letter routing key, a waiting message may have any. */
static struct lq_routing follow(const struct lq_queue_graph *graph,
                                const struct lq_queue_facts *facts)
{
    const char *const exchange = exchange_of(facts);
    const char *const key = key_of(facts);

    return exchange ? lq_router_route(graph->router, exchange,
                                      key ? LQ_EXACT_KEY(key) : LQ_ANY_KEY)
                    : (struct lq_routing){.routed = LQ_MATCH_NO};
}

/* Whether dead letters that were kept may now reach no other queue. */
static bool loses_route(const struct risk_search *search,
                        const struct queue_change *change)
{
    const bool was_kept =
        exchange_of(&change->facts[0]) &&
        (change->before.at_least_once ||
         follow(&search->before, &change->facts[0]).routed != LQ_MATCH_NO);
    const struct lq_routing routing = follow(&search->after, &change->facts[1]);

    for (size_t i = 0; routing.routed == LQ_MATCH_YES && i < routing.count;
         ++i) {
        /* the broker drops a message that expires into its own queue */
        if (routing.items[i].queue != change->node->queue) {
            return false;
        }
    }
    return was_kept;
}

const char *lq_rerouted_by(const struct lq_queue_facts *before,
                           const struct lq_queue_facts *after)
{
    const char *const exchange = exchange_of(before);

    if (!lq_str_equal_or_null(exchange, exchange_of(after))) {
        return "dead-letter-exchange";
    }
    return exchange && !lq_str_equal_or_null(key_of(before), key_of(after))
               ? "dead-letter-routing-key"
               : NULL;
}

/* A limit for the reads of a DLQ is no threat while it is above the default. */
static bool is_read_limit(const struct queue_change *change)
{
    const int64_t usual = lq_broker_default(change->facts[1].broker,
                                            LQ_DEFAULT_OF_DELIVERY_LIMIT);

    return change->policy->kind == LQ_POLICY_DLQ && usual >= 0 &&
           change->after.deliveries >= (uint64_t)usual;
}

static void check_settings(struct risk_search *search,
                           const struct queue_change *change)
{
    const unsigned risks = lq_risks_between(&change->before, &change->after);
    const char *const rerouted =
        lq_rerouted_by(&change->facts[0], &change->facts[1]);
    const char *flow = rerouted;

    if (!flow && (risks & (LQ_RISK_TTL | LQ_RISK_HELD))) {
        flow = risks & LQ_RISK_TTL ? "message-ttl" : "dead-letter-strategy";
    }
    if (flow) {
        state_of(search, change->node)->change = cause_of(change, flow);
        search->flow_changes = true;
    }
    if (risks & LQ_RISK_EXPIRES) {
        add_whole(search, change, "expires", true);
    }
    if (risks & (LQ_RISK_DROPS_OVER_LENGTH | LQ_RISK_REJECTS_OVER_LENGTH)) {
        add_limit(search, change, false, risks & LQ_RISK_DROPS_OVER_LENGTH);
    }
    if (risks & (LQ_RISK_DROPS_OVER_BYTES | LQ_RISK_REJECTS_OVER_BYTES)) {
        add_limit(search, change, true, risks & LQ_RISK_DROPS_OVER_BYTES);
    }
    /* a stream reports neither its size nor the age of its messages */
    if (risks & (LQ_RISK_STREAM_AGE | LQ_RISK_STREAM_BYTES)) {
        add_whole(search, change,
                  risks & LQ_RISK_STREAM_AGE ? "max-age" : "max-length-bytes",
                  false);
    }
    if (rerouted && loses_route(search, change)) {
        add_whole(search, change, rerouted, true);
    }
    if ((risks & LQ_RISK_DELIVERIES) && !is_read_limit(change) &&
        follow(&search->after, &change->facts[1]).routed == LQ_MATCH_NO) {
        add_whole(search, change, "delivery-limit", false);
    }
    if (risks & LQ_RISK_HELD) {
        add_risk(search, cause_of(change, "dead-letter-strategy"),
                 (struct lq_risk_part){change->node->queue, true, true}, false);
    }
}

/* The write that makes a change; if it is neither's, a third has made way. */
static const struct lq_policy_write *write_of(const struct lq_affected *object,
                                              const struct lq_candidate *old,
                                              const struct lq_candidate *new)
{
    if (new->is_new) {
        return new->write;
    }
    return old->write ? old->write : object->candidates->write;
}

/*
 * Describes the tie if `new` may take over from `old` only because a policy of
 * the name of `old` has the same priority in the end; otherwise NULL.
 */
static const char *tie_text(const struct lq_affected *object,
                            const struct lq_live_policy *old,
                            const struct lq_live_policy *new,
                            struct lq_arena *arena)
{
    if (!old || !new || lq_str_equal(old->name, new->name)) {
        return NULL;
    }
    for (const struct lq_candidate *at = object->candidates; at->policy; ++at) {
        if (lq_str_equal(at->policy->name, old->name) &&
            at->policy->priority == new->priority &&
            lq_may_be_in_force(object, at, LQ_FINAL_STATE)) {
            return lq_format(arena,
                             "policies '%s' and '%s' match '%s' with the same "
                             "priority, so the broker may put '%s' in force",
                             old->name, new->name, object->name, new->name);
        }
    }
    return NULL;
}

static void compare_pair(struct risk_search *search,
                         const struct lq_affected *object,
                         const struct lq_candidate *old,
                         const struct lq_candidate *new)
{
    static const char alternate[] = "alternate-exchange";
    const struct lq_policy_write *const write = write_of(object, old, new);
    struct queue_change change = {
        .node = lq_graph_node(&search->after, object->name),
        .facts = {lq_facts_under(object, old), lq_facts_under(object, new)}};

    if (!write) {
        return; /* no write concerns this pair, so nothing changes */
    }
    change.policy = write->wanted;
    change.tie = tie_text(object, old->policy, new->policy, search->arena);
    if (object->facts.target != LQ_TARGET_EXCHANGE) {
        change.before = lq_limits_of(&change.facts[0]);
        change.after = lq_limits_of(&change.facts[1]);
        check_settings(search, &change);
    } else if (!search->alternate.policy &&
               !lq_str_equal_or_null(
                   lq_setting_of(&change.facts[0], alternate).text,
                   lq_setting_of(&change.facts[1], alternate).text)) {
        search->alternate = cause_of(&change, alternate);
        search->flow_changes = true;
    }
}

/* Compares whatever may be in force now with whatever may be in the end. */
static void check_object(struct risk_search *search,
                         const struct lq_affected *object)
{
    for (size_t i = 0; i < object->candidate_count; ++i) {
        const struct lq_candidate *const old = &object->candidates[i];
        const bool was = lq_may_be_in_force(object, old, 0);
        const bool stays =
            was && lq_may_be_in_force(object, old, LQ_FINAL_STATE);

        for (size_t j = 0; was && j < object->candidate_count; ++j) {
            const struct lq_candidate *const new = &object->candidates[j];

            if (lq_may_be_in_force(object, new, LQ_FINAL_STATE) &&
                !(stays && lq_may_be_in_force(object, new, 0))) {
                compare_pair(search, object, old, new);
            }
        }
    }
}

/* Any change of the policies in force restarts the links of an exchange. */
static void check_links(struct risk_search *search,
                        const struct lq_affected *object)
{
    if (object->facts.target != LQ_TARGET_EXCHANGE ||
        !lq_policy_federates(object->facts.in_force.policy.policy)) {
        return;
    }
    for (const struct lq_candidate *at = object->candidates; at->write; ++at) {
        if (lq_may_be_in_force(object, at, at->is_new ? LQ_FINAL_STATE : 0)) {
            lq_array_add(search->risks,
                         &(struct lq_policy_risk){.policy = at->write->wanted,
                                                  .exchange = object->name},
                         search->arena);
        }
    }
}

/* 2. Where messages end that leave a queue. */

static bool ends_key(const struct lq_queue_edge *edge)
{
    return !edge->next_out || edge->next_out->key.text != edge->key.text;
}

/*
 * How long the messages that leave a queue are kept, in milliseconds up to
 * LQ_HARMLESS_MILLIS: by the best queue of the worst routing key. The broker
 * drops a message that expires into a queue that it has expired from. Notes the
 * first change on the way in `cause`.
 */
/* NOLINTNEXTLINE(misc-no-recursion): no deeper than VISITS_MAX */
static uint64_t lifetime_after(struct risk_search *search,
                               const struct lq_queue_node *node,
                               struct lq_policy_risk *cause)
{
    struct final_queue *const state = state_of(search, node);
    uint64_t worst = node->out ? LQ_HARMLESS_MILLIS : 0;
    uint64_t best = 0;

    *cause = cause->policy ? *cause : state->change;
    state->on_path = true;
    for (const struct lq_queue_edge *edge = node->out; edge;
         edge = edge->next_out) {
        const struct lq_queue_node *const next = edge->to;
        uint64_t kept =
            next->ttl < 0 ? LQ_HARMLESS_MILLIS : (uint64_t)next->ttl;

        if (state_of(search, next)->on_path) {
            kept = 0;
        } else if (kept < LQ_HARMLESS_MILLIS && search->visits > 0) {
            --search->visits;
            kept += lifetime_after(search, next, cause);
        }
        best = kept > best ? kept : best;
        if (ends_key(edge)) {
            worst = best < worst ? best : worst;
            best = 0;
        }
    }
    state->on_path = false;
    return worst;
}

static uint64_t lifetime_of(struct risk_search *search,
                            const struct lq_queue_node *node,
                            struct lq_policy_risk *cause)
{
    *cause = (struct lq_policy_risk){.policy = NULL};
    search->visits = VISITS_MAX;
    return lifetime_after(search, node, cause);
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
static bool loses_alternate(const struct lq_queue_node *old,
                            const struct lq_queue_node *new)
{
    return lq_str_equal_or_null(old->exchange, new->exchange) &&
           new->routed != LQ_MATCH_YES &&
           (count_edges(new) < count_edges(old) ||
            (old->out && old->routed == LQ_MATCH_YES));
}

static void check_destinations(struct risk_search *search,
                               const struct lq_queue_node *new)
{
    const struct lq_queue_node *const old =
        lq_graph_node(&search->before, new->queue->name);
    struct lq_risk_part own = {new->queue, false, true};
    struct lq_policy_risk cause = search->alternate;

    if (!old) {
        return;
    }
    if (!cause.policy || !loses_alternate(old, new)) {
        const uint64_t before = lifetime_of(search, old, &cause);

        if (!find_leaving(search, new->queue->name, &own) ||
            lifetime_of(search, new, &cause) >= before) {
            return;
        }
        cause = cause.policy ? cause : search->alternate;
    }
    if (cause.policy) {
        add_risk(search, cause, own, false);
    }
}

/* 3. What runs into a length limit. */

/* The change by which a queue gets messages that it did not get before. */
static struct lq_policy_risk
find_new_source(struct risk_search *search, const struct lq_queue_node *node,
                const struct lq_queue_limits *limits)
{
    const struct lq_queue_node *const old =
        lq_graph_node(&search->before, node->queue->name);
    struct lq_array sources;
    struct lq_risk_part part;

    list_sources(search, node, limits);
    sources = search->sources;
    lq_array_init(&search->sources, sizeof(struct risk_source));
    ++search->list_number;
    if (old && sources.count > 0) {
        const struct lq_queue_limits former = lq_limits_of(&old->facts);

        list_sources(search, old, &former);
    }
    search->sources = sources;
    for (size_t i = 0; i < sources.count; ++i) {
        const struct risk_source *const source = source_at(search, i);

        if (source->cause.policy &&
            state_of(search, source->node)->seen_in != search->list_number &&
            find_leaving(search, source->node->queue->name, &part)) {
            return source->cause;
        }
    }
    return (struct lq_policy_risk){.policy = NULL};
}

static bool is_limited(const struct lq_queue_limits *limits)
{
    return limits->messages != LQ_UNLIMITED || limits->bytes != LQ_UNLIMITED;
}

/* Whether a queue also dead-letters to one that keeps all that it gets. */
static bool has_safe_copy(const struct lq_queue_node *node)
{
    for (const struct lq_queue_edge *edge = node->out; edge;
         edge = edge->next_out) {
        const struct lq_queue_limits limits = lq_limits_of(&edge->to->facts);

        if (edge->certain && edge->to != node && edge->to->ttl < 0 &&
            !is_limited(&limits) && edge->key.text == node->out->key.text) {
            return true;
        }
    }
    return false;
}

static void check_room(struct risk_search *search,
                       const struct lq_queue_node *node)
{
    const struct lq_queue_limits limits = lq_limits_of(&node->facts);
    const uint64_t bounds[] = {limits.messages, limits.bytes};
    struct lq_policy_risk cause = {.policy = NULL};

    if (is_limited(&limits) && !lq_queue_is(node, "stream")) {
        cause = find_new_source(search, node, &limits);
    }
    for (size_t i = 0; cause.policy && i < 2; ++i) {
        const struct lq_risk_part own = {node->queue, false, limits.drops_head};
        struct lq_risk_part *parts = NULL;

        cause.most = bounds[i];
        cause.in_bytes = i == 1;
        if (bounds[i] != LQ_UNLIMITED) {
            parts = add_risk(search, cause, own, true);
        }
        for (size_t at = 1; parts && parts[at].queue; ++at) {
            parts[at].at_risk = !has_safe_copy(
                lq_graph_node(&search->after, parts[at].queue->name));
        }
    }
}

enum lq_status lq_policy_risks(const struct lq_transition *transition,
                               struct lq_array *out)
{
    struct lq_arena *const arena = transition->arena;
    struct risk_search search = {.arena = arena, .risks = out};

    lq_array_init(out, sizeof(struct lq_policy_risk));
    lq_array_init(&search.sources, sizeof(struct risk_source));
    if (transition->objects.count == 0) {
        return LQ_OK;
    }
    if (lq_queue_graph_build(transition->before, arena, &search.before) !=
            LQ_OK ||
        lq_queue_graph_build(&transition->after, arena, &search.after) !=
            LQ_OK) {
        return LQ_NOMEM;
    }
    search.states =
        lq_alloc_array(arena, search.after.count, sizeof(*search.states));
    for (size_t i = 0; i < transition->objects.count && !arena->failed; ++i) {
        check_object(&search, lq_affected_at(&transition->objects, i));
        check_links(&search, lq_affected_at(&transition->objects, i));
    }
    for (size_t i = 0;
         search.flow_changes && i < search.after.count && !arena->failed; ++i) {
        check_destinations(&search, &search.after.nodes[i]);
        check_room(&search, &search.after.nodes[i]);
    }
    return lq_arena_status(arena, LQ_OK);
}

enum lq_status
lq_policy_list_risks(const struct lq_own_policies *list, bool of_operator,
                     const struct lq_topology *plan, const struct lq_live *live,
                     struct lq_arena *arena, struct lq_array *out)
{
    struct lq_transition transition = {
        .before = live,
        .arena = arena,
        .writes =
            lq_alloc_array(arena, list->count, sizeof(*transition.writes)),
        .write_count = list->count,
        .of_operator = of_operator};

    for (size_t i = 0; transition.writes && i < list->count; ++i) {
        transition.writes[i].wanted = &list->list[i];
    }
    return transition.writes && lq_transition_init(&transition, plan) == LQ_OK
               ? lq_policy_risks(&transition, out)
               : LQ_NOMEM;
}
