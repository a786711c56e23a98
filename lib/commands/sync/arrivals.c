#include "commands/sync/arrivals.h"

#include "change/steps/publishers.h"
#include "compare/findings/unplanned.h"
#include "core/base/hooks.h"
#include "core/base/text.h"
#include "core/state/planned.h"

/* More than two rounds of the broker's statistics. */
#define WATCH_MILLIS 12000

/* A queue that gets a new binding, and what becomes of its present ones. */
struct rekeyed {
    const char *name;      /* on the broker now */
    struct lq_array lost;  /* const struct lq_live_binding * */
    struct lq_map staying; /* set of the sources of the other bindings */
};

/* Whether keys come to reach a queue that they did not reach before. */
static bool reach_another(struct lq_routing was, struct lq_routing will)
{
    for (size_t i = 0; i < will.count; ++i) {
        if (will.items[i].certain &&
            lq_routing_reaches(was, lq_present_name(will.items[i].queue)) !=
                LQ_MATCH_YES) {
            return true;
        }
    }
    return false;
}

/*
 * Sorts the present bindings of a queue, whose name after the run is `name`. A
 * binding counts as staying if its keys still arrive, and not at all if they
 * move to another queue.
 */
static struct rekeyed sort_bindings(const struct lq_vhost_change *change,
                                    const char *name,
                                    const struct lq_map *new_routes,
                                    struct lq_binding_index *after)
{
    struct lq_arena *const arena = change->arena;
    const struct lq_queue_graph *const states = change->states.items;
    const struct lq_live_queue *const queue = lq_live_queue(after->live, name);
    struct rekeyed out = {queue ? lq_present_name(queue) : "",
                          .lost.item_size = sizeof(void *),
                          .staying.arena = arena};

    for (const struct lq_live_binding *at =
             lq_live_bindings_to(states->live, out.name);
         at; at = at->next) {
        struct lq_binding *const same = lq_planned_binding_of(at, arena);

        if (!same || !*at->source || lq_name_is_road(at->source)) {
            continue;
        }
        const struct lq_routing_key keys = lq_binding_keys(states->router, at);
        const struct lq_routing will = lq_router_route_fully(
            states[change->states.count - 1].router, at->source, keys);

        same->destination = name;
        if (lq_binding_index_has(after, same) != LQ_LIVE_NO ||
            lq_routing_reaches(will, name) == LQ_MATCH_YES) {
            lq_map_keep(&out.staying, at->source, at);
        } else if (!lq_map_get(new_routes, lq_route_id(*same, NULL, arena)) &&
                   !reach_another(
                       lq_router_route_fully(states->router, at->source, keys),
                       will)) {
            lq_array_add(&out.lost, &at, arena);
        }
    }
    return out;
}

/* Lists the struct rekeyed that lose all their bindings from some exchange. */
static struct lq_array list_rekeyed(const struct lq_vhost_change *change,
                                    const struct lq_new_bindings *added)
{
    struct lq_arena *const arena = change->arena;
    const struct lq_queue_graph *const states = change->states.items;
    struct lq_binding_index after = {states[change->states.count - 1].live,
                                     {.arena = arena}};
    struct lq_array queues = {.item_size = sizeof(struct rekeyed)};

    for (size_t i = 0; i < added->queues.count; ++i) {
        const struct rekeyed queue =
            sort_bindings(change, lq_array_pointer(&added->queues, i),
                          &added->routes, &after);

        for (size_t k = 0; k < queue.lost.count; ++k) {
            const struct lq_live_binding *const lost =
                lq_array_pointer(&queue.lost, k);

            if (!lq_map_get(&queue.staying, lost->source)) {
                lq_array_add(&queues, &queue, arena);
                break;
            }
        }
    }
    return queues;
}

static bool has_grown(const struct rekeyed *queue,
                      const struct lq_publishes_seen *first,
                      const struct lq_publishes_seen *last)
{
    return lq_queue_publishes(first, queue->name) !=
           lq_queue_publishes(last, queue->name);
}

/*
 * A rate would still show publishers who have just stopped, and is 0 whenever a
 * channel reports late. So this watches the totals, if a queue was used lately.
 * Their first growth may be older than the run, and only starts another watch.
 */
static enum lq_status watch(struct lq_session *session,
                            const struct lq_array *queues,
                            struct lq_publishes_seen *first,
                            struct lq_publishes_seen *last)
{
    enum lq_status status = lq_publishes_read(session, first);
    bool is_used = false;

    for (size_t i = 0; status == LQ_OK && !is_used && i < queues->count; ++i) {
        const struct rekeyed *const at = lq_array_at(queues, i);

        status = lq_queue_got_publishes(session, first, at->name, &is_used);
    }
    *last = *first;
    if (status == LQ_OK && is_used) {
        lq_hooks_notice(session->hooks,
                        "watching whether publishers still use a former key");
    }
    for (int round = 0; status == LQ_OK && is_used && round < 2; ++round) {
        *first = *last;
        status = lq_session_sleep(session, WATCH_MILLIS);
        status = status == LQ_OK ? lq_publishes_read(session, last) : status;
        is_used = false;
        for (size_t i = 0; i < queues->count; ++i) {
            is_used |= has_grown(lq_array_at(queues, i), first, last);
        }
    }
    return status;
}

/* The set of the exchanges that the messages between two readings may pass. */
static struct lq_map busy_exchanges(const struct lq_queue_graph *graph,
                                    const struct lq_publishes_seen *first,
                                    const struct lq_publishes_seen *last)
{
    struct lq_map busy = {.arena = graph->live->arena};

    for (size_t i = 0; i < graph->live->exchanges.count; ++i) {
        const char *name = lq_live_exchange_at(graph->live, i)->name;

        if (lq_exchange_publishes(first, name) !=
            lq_exchange_publishes(last, name)) {
            (void)lq_router_route_fully(graph->router, name, LQ_ANY_KEY);
            for (size_t k = 0; name;
                 name = lq_router_passed(graph->router, k++)) {
                lq_map_keep(&busy, name, graph);
            }
        }
    }
    return busy;
}

/*
 * A lost binding by which the messages of a queue come, if no binding that
 * stays can bring them. `busy` is the set of the exchanges that messages pass;
 * NULL: any may be busy.
 */
static const struct lq_live_binding *only_way(const struct rekeyed *queue,
                                              const struct lq_live *live,
                                              const struct lq_map *busy)
{
    const struct lq_live_binding *way = NULL;

    for (const struct lq_live_binding *at =
             lq_live_bindings_to(live, queue->name);
         at; at = at->next) {
        if (lq_map_get(&queue->staying, at->source) &&
            (!busy || lq_map_get(busy, at->source))) {
            return NULL;
        }
    }
    for (size_t i = 0; !way && i < queue->lost.count; ++i) {
        way = lq_array_pointer(&queue->lost, i);
        way = !busy || lq_map_get(busy, way->source) ? way : NULL;
    }
    return way;
}

enum lq_status lq_refuse_keys_in_use(struct lq_session *session,
                                     const struct lq_vhost_change *change,
                                     const struct lq_new_bindings *added,
                                     struct lq_map *refused)
{
    const struct lq_queue_graph *const before = change->states.items;
    const struct lq_array queues = list_rekeyed(change, added);
    struct lq_publishes_seen first;
    struct lq_publishes_seen last;

    if (queues.count == 0) {
        return LQ_OK;
    }
    const enum lq_status status = watch(session, &queues, &first, &last);
    if (status != LQ_OK) {
        return status;
    }
    const bool is_known = first.is_known && last.is_known;
    const struct lq_map busy = busy_exchanges(before, &first, &last);

    for (size_t i = 0; i < queues.count; ++i) {
        const struct rekeyed *const at = lq_array_at(&queues, i);
        const struct lq_live_binding *const way =
            only_way(at, before->live, is_known ? &busy : NULL);

        if (way && (!is_known || has_grown(at, &first, &last))) {
            lq_map_keep(refused, at->name, way);
            lq_error(session->diags, NULL,
                     "%s queue '%s', which would lose key '%s' of exchange "
                     "'%s': run 'lilyq migrate', which keeps both keys, and "
                     "sync once all publishers use the new key; or stop the "
                     "publishers, and add '--publishers-stopped'",
                     is_known ? "messages arrive in"
                              : "the broker has no message rates to show "
                                "whether messages arrive in",
                     at->name, way->routing_key, way->source);
        }
    }
    return LQ_OK;
}
