#include "migrate/routes.h"

#include "apply/policy_risk.h"
#include "base/text.h"
#include "compare/unfinished.h"

/* The queue that will dead-letter the messages of a queue. */
static const struct lq_queue_node *
successor_of(const struct lq_migration *migration, const char *queue)
{
    const struct lq_replaced *const item =
        lq_map_get(&migration->replaced_index, queue);

    return lq_graph_node(&migration->routes.after,
                         item ? item->planned[LQ_ORIGINAL]->name : queue);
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

bool lq_has_all_keys(const struct lq_backlog *backlog)
{
    return backlog && backlog->keys.count > 0 &&
           backlog->keys.count < LQ_MOST_KEYS &&
           backlog->held + backlog->queue->consumers == 0;
}

struct lq_waiting lq_waiting_in(const struct lq_flows *flows,
                                const struct lq_backlog *backlog)
{
    const struct lq_queue_graph *const graph = &flows->migration->routes.before;
    const struct lq_queue_node *const node =
        lq_graph_node(graph, backlog->queue->name);
    const struct lq_queue_node *last = NULL;
    struct lq_waiting out = {
        drains(flows, node->queue->name) ? 0 : node->queue->messages,
        {.item_size = sizeof(struct lq_routing_key)}};

    if (out.messages > 0 && !lq_has_all_keys(backlog)) {
        out.keys = lq_queue_keys(graph, node);
    }
    for (size_t i = 0; out.messages > 0 && i < backlog->keys.count; ++i) {
        lq_array_add(&out.keys,
                     &LQ_EXACT_KEY(lq_array_pointer(&backlog->keys, i)),
                     graph->arena);
    }
    for (const struct lq_queue_edge *at = node->in; at; at = at->next_in) {
        if (at->from->purpose == LQ_PURPOSE_WAITING &&
            at->from->queue->messages > 0) {
            lq_array_add(&out.keys, &at->key, graph->arena);
            out.messages += at->from == last ? 0 : at->from->queue->messages;
            last = at->from;
        }
    }
    return out;
}

uint64_t lq_waiting_check(const struct lq_graph_change *routes,
                          const struct lq_queue_node *old,
                          const struct lq_queue_node *new,
                          const struct lq_waiting *waiting, uint64_t agreed,
                          struct lq_diags *diags)
{
    const uint64_t messages = waiting->messages;
    const char *const key = lq_stranded_key(routes, old, new, &waiting->keys);

    if (!key || messages == 0 || !diags) {
        return key ? messages : 0;
    }
    const char *const text = lq_format(
        diags->arena, "%s wait%s, and %s",
        lq_counted(diags->arena, messages, "message"), messages == 1 ? "s" : "",
        lq_stranded_text(old, new, key, diags->arena));
    if (messages <= agreed) {
        lq_warning(diags, NULL, "%s; '--expect' agrees to that", text);
    } else {
        lq_error(diags, NULL,
                 "%s: keep that route in the file until no message needs it",
                 text);
    }
    return messages;
}

uint64_t lq_routes_check(const struct lq_flows *flows,
                         const struct lq_backlog *backlog,
                         struct lq_diags *diags)
{
    const struct lq_graph_change *const routes = &flows->migration->routes;
    const char *const name = backlog->queue->name;
    const struct lq_waiting waiting = lq_waiting_in(flows, backlog);

    return lq_waiting_check(routes, lq_graph_node(&routes->before, name),
                            successor_of(flows->migration, name), &waiting,
                            flows->input->consent.most, diags);
}
