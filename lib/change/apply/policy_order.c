#include "change/apply/policy_order.h"

#include "core/base/text.h"
#include "core/policy/risk.h"
#include "core/state/planned.h"

#include <stdlib.h>

/* Delay queues in a row that has_delay_queue() follows. */
#define MOST_DELAYS 32

/* Why a write is early or late. A route must exist before it is used. */
enum write_rank {
    RANK_OWN,
    RANK_MATCHES_NOTHING,
    RANK_SETS_ALTERNATE,
    RANK_KEEPS_ROUTES,
    RANK_SETS_DEAD_LETTER_ROUTE,
    RANK_REMOVES_ALTERNATE
};

struct ranked_write {
    struct lq_policy_write *write;
    enum write_rank rank;
    bool is_visited; /* by sort_after_ttls() */
};

/* The exchange that gets the dead letters, or the unroutable messages. */
static const char *next_exchange(const struct lq_queue_facts *facts)
{
    return lq_setting_of(facts, facts->target == LQ_TARGET_EXCHANGE
                                    ? "alternate-exchange"
                                    : "x-dead-letter-exchange")
        .text;
}

/* Whether an object may end up with a policy, or none, that it has not now. */
static bool takes_over(const struct lq_affected *object,
                       const struct lq_candidate *candidate)
{
    return lq_may_be_in_force(object, candidate, LQ_FINAL_STATE) &&
           !lq_may_be_in_force(object, candidate, 0);
}

static enum write_rank rank_for(const struct lq_affected *object,
                                const struct lq_candidate *candidate)
{
    const struct lq_queue_facts facts = lq_facts_under(object, candidate);
    const char *const next = next_exchange(&facts);

    if (!takes_over(object, candidate)) {
        return RANK_KEEPS_ROUTES;
    }
    if (facts.target != LQ_TARGET_EXCHANGE) {
        return next && lq_rerouted_by(&object->facts, &facts)
                   ? RANK_SETS_DEAD_LETTER_ROUTE
                   : RANK_KEEPS_ROUTES;
    }
    if (next) {
        return RANK_SETS_ALTERNATE;
    }
    return next_exchange(&object->facts) ? RANK_REMOVES_ALTERNATE
                                         : RANK_KEEPS_ROUTES;
}

static enum write_rank rank_of(const struct lq_policy_write *write)
{
    enum write_rank rank = RANK_KEEPS_ROUTES;

    if (write->wanted->kind != LQ_POLICY_DEFINED) {
        return RANK_OWN;
    }
    for (size_t i = 0; i < write->objects.count; ++i) {
        const struct lq_affected *const object =
            lq_affected_at(&write->objects, i);

        for (size_t j = 0; j < object->candidate_count; ++j) {
            const enum write_rank found =
                rank_for(object, &object->candidates[j]);

            if (found == RANK_SETS_ALTERNATE) {
                return found;
            }
            rank = found > rank ? found : rank;
        }
    }
    return write->objects.count > 0 ? rank : RANK_MATCHES_NOTHING;
}

static int compare_ranks(const void *left, const void *right)
{
    const struct ranked_write *const a = left;
    const struct ranked_write *const b = right;

    if (a->rank != b->rank) {
        return a->rank < b->rank ? -1 : 1;
    }
    return a->write < b->write ? -1 : a->write > b->write;
}

/* Whether an object has its present or its final policy in a state. */
static bool is_direct(const struct lq_affected *object, size_t state)
{
    for (size_t i = 0; i < object->candidate_count; ++i) {
        const struct lq_candidate *const candidate = &object->candidates[i];

        if (lq_may_be_in_force(object, candidate, state) &&
            !lq_may_be_in_force(object, candidate, 0) &&
            !lq_may_be_in_force(object, candidate, LQ_FINAL_STATE)) {
            return false;
        }
    }
    return true;
}

/* Makes a write the one that leads to `state`, if no object takes a detour. */
static bool try_write(struct lq_policy_write *write, size_t state)
{
    write->set_in = write->replaced_in = state;
    for (size_t i = 0;
         write->wanted->kind == LQ_POLICY_DEFINED && i < write->objects.count;
         ++i) {
        if (!is_direct(lq_affected_at(&write->objects, i), state)) {
            write->set_in = write->replaced_in = LQ_FINAL_STATE;
            return false;
        }
    }
    return true;
}

/*
 * Chooses the next write. If each would take a policy from some object too
 * soon, the one of the greatest priority goes, and what it replaces stays.
 */
static struct lq_policy_write *choose_next(const struct ranked_write *ranked,
                                           size_t count, size_t state)
{
    struct lq_policy_write *greatest = NULL;

    for (size_t i = 0; i < count; ++i) {
        struct lq_policy_write *const write = ranked[i].write;

        if (write->set_in != LQ_FINAL_STATE) {
            continue;
        }
        if (try_write(write, ranked[i].rank == RANK_OWN ? 1 : state)) {
            return write;
        }
        if (!greatest || write->wanted->priority > greatest->wanted->priority) {
            greatest = write;
        }
    }
    if (greatest) {
        greatest->set_in = state;
    }
    return greatest;
}

/* Whether a queue with a TTL is retried through queues with shorter TTLs. */
static bool has_delay_queue(const struct lq_queue_node *node)
{
    for (const struct lq_queue_edge *edge = node->out; edge;
         edge = edge->next_out) {
        const struct lq_queue_node *at = edge->to;

        for (int i = 0;
             i < MOST_DELAYS && at->out && at->ttl >= 0 && at->ttl < node->ttl;
             ++i) {
            at = at->out->to;
        }
        if (at == node || edge->to->purpose == LQ_PURPOSE_WAITING) {
            return true;
        }
    }
    return false;
}

bool lq_relies_on_ttl(const struct lq_queue_node *node)
{
    if (lq_node_is_consumed(node)) {
        return false;
    }
    /* a work queue may have a TTL too, and form a cycle with its delay queue */
    return node->purpose == LQ_PURPOSE_WAITING ||
           (node->ttl >= 0 && !has_delay_queue(node));
}

/* Follows the messages that writes reroute, to the queues that need a TTL. */
struct ttl_search {
    struct lq_queue_graph graph; /* of the final state */
    struct lq_map late;          /* struct ranked_write, by policy */
    struct lq_map ttl_writes;    /* the same by queue: see find_ttl_writes() */
    struct lq_map followed;      /* the set of exchanges with a routing key */
    struct ranked_write *sorted; /* where the next write goes */
    size_t state; /* once the order is final: that of the current write */
    struct lq_map fed_early; /* the queues that get messages before a TTL */
};

static struct ranked_write *late_write_of(const struct ttl_search *search,
                                          const struct lq_live_policy *policy)
{
    return policy ? lq_map_get(&search->late, policy->name) : NULL;
}

/* Finds the last write before each queue has its TTL and its route. */
static void find_ttl_writes(struct ttl_search *search,
                            const struct lq_policies *present)
{
    for (size_t i = 0; i < search->graph.count; ++i) {
        const struct lq_queue_node *const node = &search->graph.nodes[i];
        const struct lq_queue_facts now =
            lq_facts_of_live(node->queue, present);
        const struct lq_live_policy *const former = now.in_force.policy.policy;
        const struct lq_live_policy *const next =
            node->facts.in_force.policy.policy;
        struct ranked_write *write = late_write_of(search, former);

        if (!write || (next && next->priority > former->priority)) {
            write = late_write_of(search, next);
        }
        if (write && lq_relies_on_ttl(node) &&
            (lq_setting_of(&now, "x-message-ttl").number != node->ttl ||
             lq_rerouted_by(&now, &node->facts))) {
            lq_map_keep(&search->ttl_writes, node->queue->name, write);
        }
    }
}

static void sort_after_ttls(struct ttl_search *search,
                            struct ranked_write *ranked);

/* Visits the queues with a TTL behind an exchange. Without `key`, any counts.
 */
/* NOLINTNEXTLINE(misc-no-recursion): once for each exchange and key */
static void follow_route(struct ttl_search *search, const char *exchange,
                         const char *key)
{
    struct lq_arena *const arena = search->graph.arena;
    const char *const id =
        exchange ? lq_format(arena, "%s\n%s", exchange, key ? key : "\n")
                 : NULL;

    if (!id || lq_map_keep(&search->followed, id, id) != id) {
        return;
    }
    const struct lq_routing routing = lq_router_route_fully(
        search->graph.router, exchange, key ? LQ_EXACT_KEY(key) : LQ_ANY_KEY);
    const struct lq_destination *const items =
        lq_clone(arena, routing.items, routing.count * sizeof(*items));

    for (size_t i = 0; i < routing.count && !arena->failed; ++i) {
        const char *const name = items[i].queue->name;
        const struct lq_queue_node *const node =
            lq_graph_node(&search->graph, name);
        struct ranked_write *const needed =
            lq_map_get(&search->ttl_writes, name);

        if (lq_relies_on_ttl(node)) {
            follow_route(search, node->exchange, node->key);
        }
        if (search->state == 0) {
            sort_after_ttls(search, needed);
        } else if (needed && needed->write->set_in >= search->state) {
            lq_map_keep(&search->fed_early, name, node);
        }
    }
}

/* An exchange that changes its alternate may have new bindings instead. */
static bool changes_alternate(const struct lq_affected *object,
                              const struct lq_queue_facts *facts)
{
    const char *const now = next_exchange(&object->facts);

    return facts->target == LQ_TARGET_EXCHANGE && now &&
           !lq_str_equal_or_null(now, next_exchange(facts));
}

/* Follows the final route of each object whose policy a write changes. */
/* NOLINTNEXTLINE(misc-no-recursion): see follow_route() */
static void follow_write(struct ttl_search *search,
                         const struct lq_policy_write *write)
{
    if (search->ttl_writes.count == 0) {
        return;
    }
    for (size_t i = 0; i < write->objects.count; ++i) {
        const struct lq_affected *const object =
            lq_affected_at(&write->objects, i);

        for (size_t j = 0; j < object->candidate_count; ++j) {
            const struct lq_candidate *const at = &object->candidates[j];
            const struct lq_queue_facts facts = lq_facts_under(object, at);

            if (!takes_over(object, at)) {
                continue;
            }
            if (facts.target == LQ_TARGET_EXCHANGE) {
                follow_route(search, next_exchange(&facts), NULL);
            } else {
                follow_route(
                    search, next_exchange(&facts),
                    lq_setting_of(&facts, "x-dead-letter-routing-key").text);
            }
            if (changes_alternate(object, &facts)) {
                follow_route(search, object->name, NULL);
            }
            /* or else choose_next() might put this write off */
            if (search->state == 0 && at->is_new) {
                sort_after_ttls(search, late_write_of(search, at->policy));
            }
        }
    }
}

/* Lists a write, which may be NULL, after those whose TTLs it needs. */
/* NOLINTNEXTLINE(misc-no-recursion): once for each write */
static void sort_after_ttls(struct ttl_search *search,
                            struct ranked_write *ranked)
{
    if (ranked && !ranked->is_visited) {
        ranked->is_visited = true;
        follow_write(search, ranked->write);
        *search->sorted++ = *ranked;
    }
}

/*
 * A new binding to an exchange takes messages from the alternate exchange of
 * its source, even if they then reach no queue. So no binding behind it waits.
 */
static void follow_exchange_bindings(struct ttl_search *search,
                                     const struct lq_policies *present)
{
    const struct lq_live *const after = search->graph.live;
    struct lq_arena *const arena = search->graph.arena;
    struct lq_binding_index existing = {present->live, {.arena = arena}};

    for (size_t i = 0; i < after->bindings.count; ++i) {
        const struct lq_live_binding *const at = lq_live_binding_at(after, i);
        const struct lq_live_exchange *const source =
            at->to_exchange ? lq_live_exchange(present->live, at->source)
                            : NULL;

        if (!source) {
            continue;
        }
        const struct lq_queue_facts facts = {
            .target = LQ_TARGET_EXCHANGE,
            .arguments = &source->arguments,
            .in_force =
                lq_policies_find(present, LQ_TARGET_EXCHANGE, at->source)};

        if (next_exchange(&facts) &&
            !lq_binding_index_find(&existing, lq_live_binding_id(at, arena))) {
            follow_route(search, at->destination, NULL);
        }
    }
}

/*
 * Orders the late writes, and fills in `ttl_writes`. In a cycle, a queue must
 * get its bindings before its TTL, since messages would be lost otherwise.
 */
static void order_late_writes(const struct lq_transition *transition,
                              struct ranked_write *late,
                              struct lq_policy_order *out)
{
    struct lq_arena *const arena = transition->arena;
    const size_t count = out->count - out->early_count;
    struct ranked_write *const sorted =
        lq_clone(arena, late, count * sizeof(*late));
    struct ttl_search search = {.late.arena = arena,
                                .ttl_writes.arena = arena,
                                .followed.arena = arena,
                                .sorted = sorted,
                                .fed_early.arena = arena};
    struct lq_policies present;

    if (!sorted ||
        lq_queue_graph_build(&transition->after, arena, &search.graph) !=
            LQ_OK ||
        lq_policies_init(&present, transition->before, arena) != LQ_OK) {
        lq_arena_note(arena, LQ_NOMEM);
        return;
    }
    for (size_t i = 0; i < count; ++i) {
        lq_map_keep(&search.late, late[i].write->wanted->name, &late[i]);
    }
    find_ttl_writes(&search, &present);
    for (size_t i = 0; i < count; ++i) {
        sort_after_ttls(&search, &late[i]);
    }
    lq_map_init(&search.followed, arena);
    search.state = out->early_count + 1;
    follow_exchange_bindings(&search, &present);
    for (size_t i = out->early_count; i < out->count; ++i) {
        search.state = i + 1;
        out->writes[i] = choose_next(sorted, count, search.state);
        follow_write(&search, out->writes[i]);
    }
    for (size_t i = 0; i < search.graph.count; ++i) {
        const char *const name = search.graph.nodes[i].queue->name;
        const struct ranked_write *const ranked =
            lq_map_get(&search.ttl_writes, name);

        if (ranked && !lq_map_get(&search.fed_early, name)) {
            lq_map_keep(&out->routes.ttl_writes, name, ranked->write);
        }
    }
}

/* A binding in the list of those from one exchange. */
struct outgoing_binding {
    const struct lq_live_binding *binding;
    const struct outgoing_binding *next;
};

/* An exchange or queue that messages reach, and that is yet to be followed. */
struct route_hop {
    const char *name;
    bool is_exchange;
};

struct needed_route_search {
    const struct lq_live *live; /* in the final state */
    struct lq_arena *arena;
    struct lq_policies policies;
    struct lq_map bindings; /* struct outgoing_binding, by source */
    struct lq_array hops;   /* struct route_hop */
    struct lq_policy_routes *routes;
};

static void index_bindings(struct needed_route_search *search)
{
    const size_t count = search->live->bindings.count;
    struct outgoing_binding *const items =
        lq_alloc_array(search->arena, count, sizeof(*items));

    for (size_t i = 0; items && i < count; ++i) {
        items[i].binding = lq_live_binding_at(search->live, i);
        struct outgoing_binding *const first =
            lq_map_keep(&search->bindings, items[i].binding->source, &items[i]);
        if (first && first != &items[i]) {
            items[i].next = first->next;
            first->next = &items[i];
        }
    }
}

static void reach(struct needed_route_search *search, const char *name,
                  bool is_exchange)
{
    struct lq_map *const reached =
        is_exchange ? &search->routes->exchanges : &search->routes->queues;

    if (name && *name && !lq_map_get(reached, name)) {
        lq_array_add(&search->hops, &(struct route_hop){name, is_exchange},
                     search->arena);
        lq_map_keep(reached, name, search->routes);
    }
}

static void reach_next(struct needed_route_search *search,
                       const struct lq_queue_facts *facts)
{
    const char *const next = next_exchange(facts);

    reach(search, next, true);
    if (next && !*next) {
        reach(search, lq_setting_of(facts, "x-dead-letter-routing-key").text,
              false);
    }
}

static void follow(struct needed_route_search *search, struct route_hop hop)
{
    const struct lq_live_exchange *const exchange =
        hop.is_exchange ? lq_live_exchange(search->live, hop.name) : NULL;
    const struct lq_live_queue *const queue =
        hop.is_exchange ? NULL : lq_live_queue(search->live, hop.name);
    struct lq_queue_facts facts = {.target = LQ_TARGET_EXCHANGE};

    if (queue) {
        facts = lq_facts_of_live(queue, &search->policies);
    } else if (exchange) {
        facts.arguments = &exchange->arguments;
        for (const struct outgoing_binding *at =
                 lq_map_get(&search->bindings, hop.name);
             at; at = at->next) {
            reach(search, at->binding->destination, at->binding->to_exchange);
        }
    } else {
        return;
    }
    struct lq_winners winners =
        lq_winners_of(&search->policies, facts.target, hop.name, search->arena);

    while (lq_winners_next(&winners, &facts.in_force)) {
        reach_next(search, &facts);
    }
}

static void add_starts(struct needed_route_search *search,
                       const struct lq_affected *object)
{
    for (size_t i = 0; i < object->candidate_count; ++i) {
        const struct lq_queue_facts facts =
            lq_facts_under(object, &object->candidates[i]);

        if (!takes_over(object, &object->candidates[i])) {
            continue;
        }
        reach_next(search, &facts);
        if (changes_alternate(object, &facts)) {
            reach(search, object->name, true);
        }
    }
}

static void find_routes(const struct lq_transition *transition,
                        struct lq_policy_routes *routes)
{
    struct needed_route_search search = {.live = &transition->after,
                                         .arena = transition->arena,
                                         .routes = routes};

    lq_map_init(&search.bindings, search.arena);
    lq_array_init(&search.hops, sizeof(struct route_hop));
    for (size_t i = 0; i < transition->objects.count; ++i) {
        add_starts(&search, lq_affected_at(&transition->objects, i));
    }
    if (search.hops.count > 0) {
        index_bindings(&search);
        lq_arena_note(
            search.arena,
            lq_policies_init(&search.policies, search.live, search.arena));
    }
    for (size_t i = 0; i < search.hops.count && !search.arena->failed; ++i) {
        follow(&search, ((const struct route_hop *)search.hops.items)[i]);
    }
}

enum lq_status lq_policy_order_find(struct lq_transition *transition,
                                    struct lq_policy_order *out)
{
    struct lq_arena *const arena = transition->arena;
    const size_t count = transition->write_count;
    struct ranked_write *const ranked =
        lq_alloc_array(arena, count, sizeof(*ranked));

    *out = (struct lq_policy_order){
        .count = count,
        .writes =
            lq_alloc_array(arena, count, sizeof(struct lq_policy_write *))};
    lq_map_init(&out->routes.exchanges, arena);
    lq_map_init(&out->routes.queues, arena);
    lq_map_init(&out->routes.ttl_writes, arena);
    if (!ranked || !out->writes) {
        return LQ_NOMEM;
    }
    for (size_t i = 0; i < count; ++i) {
        ranked[i] = (struct ranked_write){
            &transition->writes[i], rank_of(&transition->writes[i]), false};
        out->early_count += ranked[i].rank <= RANK_MATCHES_NOTHING;
    }
    qsort(ranked, count, sizeof(*ranked), compare_ranks);
    for (size_t i = 0; i < out->early_count; ++i) {
        out->writes[i] = choose_next(ranked, count, i + 1);
    }
    out->routes.written = out->early_count;
    if (out->early_count < count) {
        order_late_writes(transition, ranked + out->early_count, out);
        find_routes(transition, &out->routes);
    }
    return lq_arena_status(arena, LQ_OK);
}
