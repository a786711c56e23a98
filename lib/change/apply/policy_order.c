#include "change/apply/policy_order.h"

#include "core/base/text.h"
#include "core/policy/risk.h"

#include <stdlib.h>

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

/* An exchange that changes its alternate may have new bindings instead. */
static void add_starts(struct needed_route_search *search,
                       const struct lq_affected *object)
{
    const char *const now = next_exchange(&object->facts);

    for (size_t i = 0; i < object->candidate_count; ++i) {
        const struct lq_queue_facts facts =
            lq_facts_under(object, &object->candidates[i]);
        const char *const next = next_exchange(&facts);

        if (!takes_over(object, &object->candidates[i])) {
            continue;
        }
        reach_next(search, &facts);
        if (facts.target == LQ_TARGET_EXCHANGE && now &&
            !lq_str_equal_or_null(now, next)) {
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
    if (!ranked || !out->writes) {
        return LQ_NOMEM;
    }
    for (size_t i = 0; i < count; ++i) {
        ranked[i] = (struct ranked_write){&transition->writes[i],
                                          rank_of(&transition->writes[i])};
        out->early_count += ranked[i].rank <= RANK_MATCHES_NOTHING;
    }
    qsort(ranked, count, sizeof(*ranked), compare_ranks);
    for (size_t i = 0; i < count; ++i) {
        out->writes[i] = choose_next(ranked, count, i + 1);
    }
    if (out->early_count < count) {
        find_routes(transition, &out->routes);
    }
    return lq_arena_status(arena, LQ_OK);
}
