#include "migrate/routes.h"

#include "apply/policy_guard.h"
#include "apply/policy_risk.h"
#include "base/text.h"
#include "compare/unfinished.h"

/*
 * The queue that will dead-letter the messages of a queue. NULL if a policy of
 * the migration keeps the present route.
 */
static const struct lq_queue_node *
successor_of(const struct lq_migration *migration, const char *queue)
{
    const struct lq_replaced *const item =
        lq_map_get(&migration->replaced_index, queue);

    return item || !lq_map_get(&migration->policy_of, queue)
               ? lq_graph_node(&migration->routes.after,
                               item ? item->planned[LQ_ORIGINAL]->name : queue)
               : NULL;
}

/* Whether the messages that a queue has now leave before its route changes. */
static bool drains(const struct lq_flows *flows, const char *queue)
{
    const struct lq_replaced *const item =
        lq_map_get(&flows->migration->replaced_index, queue);

    return item && item->planned[LQ_ORIGINAL]->role == LQ_ROLE_RETRY;
}

void lq_routes_add_backlogs(struct lq_flows *flows)
{
    const struct lq_graph_change *const routes = &flows->migration->routes;

    for (size_t i = 0; i < routes->before.count; ++i) {
        const struct lq_queue_node *const old = &routes->before.nodes[i];
        const char *const name = old->queue->name;
        const struct lq_queue_node *const new =
            successor_of(flows->migration, name);
        const struct lq_array keys = lq_queue_keys(&routes->before, old);
        struct lq_backlog *backlog = NULL;

        if (new && old->exchange && !drains(flows, name) &&
            (lq_rerouted_by(&old->facts, &new->facts) ||
             lq_stranded_key(routes, old, new, &keys))) {
            backlog = lq_flows_backlog(
                flows, name, lq_managed_queue(flows->input->plan, name));
        }
        if (backlog) {
            backlog->needs_size = true;
        }
    }
}

/*
 * Lists the keys of the messages that a queue keeps, or that a delay queue
 * holds for it, and returns the number of those messages. Where not all keys
 * were read, the bindings stand for them.
 */
static uint64_t find_keys(const struct lq_flows *flows,
                          const struct lq_queue_graph *graph,
                          const struct lq_backlog *backlog,
                          struct lq_array *out)
{
    const struct lq_queue_node *const node =
        lq_graph_node(graph, backlog->queue->name);
    const char *const *const read = backlog->keys.items;
    uint64_t messages =
        drains(flows, node->queue->name) ? 0 : backlog->queue->messages;
    const struct lq_queue_node *last = NULL;

    lq_array_init(out, sizeof(struct lq_routing_key));
    if (messages > 0 && (!read || backlog->keys.count == LQ_MOST_KEYS)) {
        *out = lq_queue_keys(graph, node);
    }
    for (size_t i = 0; read && messages > 0 && i < backlog->keys.count; ++i) {
        lq_array_add(out, &LQ_EXACT_KEY(read[i]), graph->arena);
    }
    for (const struct lq_queue_edge *at = node->in; at; at = at->next_in) {
        if (at->from->purpose == LQ_PURPOSE_WAITING &&
            at->from->queue->messages > 0) {
            lq_array_add(out, &at->key, graph->arena);
            messages += at->from == last ? 0 : at->from->queue->messages;
            last = at->from;
        }
    }
    return messages;
}

bool lq_routes_are_read(const struct lq_flows *flows, const char *queue)
{
    const struct lq_backlog *const backlog =
        lq_map_get(&flows->backlog_index, queue);

    return backlog && backlog->keys.count > 0 &&
           backlog->keys.count < LQ_MOST_KEYS && backlog->held == 0 &&
           successor_of(flows->migration, queue);
}

bool lq_routes_are_kept(const struct lq_flows *flows,
                        const struct lq_graph_change *routes,
                        const struct lq_queue_node *old,
                        const struct lq_queue_node *new)
{
    const char *const name = old->queue->name;
    struct lq_array keys;

    if (!lq_routes_are_read(flows, name)) {
        return drains(flows, name) || !successor_of(flows->migration, name);
    }
    (void)find_keys(flows, &routes->before,
                    lq_map_get(&flows->backlog_index, name), &keys);
    return !lq_stranded_key(routes, old, new, &keys);
}

void lq_routes_check(const struct lq_flows *flows,
                     const struct lq_backlog *only, struct lq_diags *diags)
{
    const struct lq_graph_change *const routes = &flows->migration->routes;
    const struct lq_backlog *const *const all =
        only ? &only : flows->backlogs.items;
    const struct lq_drop_consent *const consent = &flows->input->consent;
    uint64_t total = 0;
    const char *advice = NULL;

    for (size_t i = 0; i < (only ? 1 : flows->backlogs.count); ++i) {
        const char *const name = all[i]->queue->name;
        const struct lq_queue_node *const old =
            lq_graph_node(&routes->before, name);
        const struct lq_queue_node *const new =
            successor_of(flows->migration, name);
        struct lq_array keys;
        const uint64_t messages =
            find_keys(flows, &routes->before, all[i], &keys);
        const char *const key =
            new ? lq_stranded_key(routes, old, new, &keys) : NULL;

        if (key) {
            const char *const text =
                lq_format(flows->arena, "%s wait%s, and %s",
                          lq_counted(flows->arena, messages, "message"),
                          messages == 1 ? "s" : "",
                          lq_stranded_text(old, new, key, flows->arena));

            total += messages;
            if (consent->given) {
                lq_warning(diags, NULL, "%s; '--expect' agrees to that", text);
            } else {
                (void)lq_error(
                    diags, NULL,
                    "%s: keep that route in the file until no message needs it",
                    text);
            }
        }
    }
    advice = total > (only ? consent->most : 0)
                 ? lq_drop_advice(consent, total, flows->arena)
                 : NULL;
    if (advice) {
        (void)lq_error(diags, NULL, "%s", advice);
    }
}
