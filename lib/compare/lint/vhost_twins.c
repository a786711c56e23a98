/* Finds waiting queues that get the same retries, through any exchange. */
#include "compare/lint/vhost.h"

#include "core/base/text.h"
#include "core/state/planned.h"

/* Whether two bindings differ only in their destinations. */
static bool select_alike(const struct lq_live_binding *first,
                         struct lq_live_binding second, struct lq_arena *arena)
{
    second.destination = first->destination;
    /* a headers exchange ignores keys */
    second.routing_key = first->routing_key;
    return lq_str_equal(lq_live_binding_id(first, arena),
                        lq_live_binding_id(&second, arena));
}

/* Reports a second waiting queue that gets all that a binding brings. */
static void check_binding(struct lq_vhost_lint *lint,
                          const struct lq_queue_node *node,
                          const struct lq_live_binding *binding)
{
    const struct lq_queue_graph *const graph = lint->graph;
    const bool is_by_headers =
        lq_routes_as(graph->live, binding->source, "headers");
    const struct lq_routing routing =
        lq_router_route(graph->router, binding->source,
                        lq_binding_keys(graph->router, binding));

    for (size_t i = 0; i < routing.count; ++i) {
        const struct lq_destination *const end = &routing.items[i];
        const struct lq_queue_node *const other =
            lq_graph_node(graph, end->queue->name);

        /* lint/routes.c has the pairs of entries */
        if (other != node && end->binding &&
            other->purpose == LQ_PURPOSE_WAITING &&
            !(lq_vhost_entry(lint, node) && lq_vhost_entry(lint, other)) &&
            (end->certain ||
             (is_by_headers &&
              select_alike(binding, *end->binding, graph->arena)))) {
            lq_vhost_report(lint, node, LQ_LINT_DELAY_FANS_OUT,
                            "'%s' is also bound to '%s' with key '%s': each "
                            "retry waits in both queues",
                            end->queue->name, end->binding->source,
                            end->binding->routing_key);
            return;
        }
    }
}

/* Whether a finding says already that a waiting queue copies retries. */
static bool has_finding(const struct lq_vhost_lint *lint,
                        const struct lq_queue_node *node)
{
    return lq_vhost_reported(lint, node, LQ_LINT_DELAY_FANS_OUT) ||
           lq_vhost_reported(lint, node, LQ_LINT_SHARED_ROUTING_KEY);
}

/* Reports the waiting queues that get the same dead letters of a queue. */
static void check_dead_letters(struct lq_vhost_lint *lint,
                               const struct lq_queue_node *node)
{
    const struct lq_queue_edge *first = NULL; /* to a waiting queue */

    for (const struct lq_queue_edge *edge = node->out; edge;
         edge = edge->next_out) {
        if (!edge->certain || edge->to->purpose != LQ_PURPOSE_WAITING) {
            continue;
        }
        if (!first || first->key.text != edge->key.text) {
            first = edge;
        } else if (!has_finding(lint, first->to) &&
                   !has_finding(lint, edge->to)) {
            lq_vhost_report(lint, edge->to, LQ_LINT_DELAY_FANS_OUT,
                            "'%s' gets the same dead letters of '%s': each "
                            "retry waits in both queues",
                            first->to->queue->name, node->queue->name);
        }
    }
}

void lq_vhost_check_twins(struct lq_vhost_lint *lint)
{
    const struct lq_queue_graph *const graph = lint->graph;

    /* consumers may publish their retries, which no route shows */
    for (size_t i = 0; i < graph->count; ++i) {
        const struct lq_queue_node *const node = &graph->nodes[i];
        const bool has_retries = node->purpose == LQ_PURPOSE_WAITING &&
                                 (node->hints & LQ_HINT_RETRY);

        for (const struct lq_live_binding *at = node->bindings;
             at && has_retries; at = at->next) {
            check_binding(lint, node, at);
        }
    }
    for (size_t i = 0; i < graph->count; ++i) {
        if (lq_vhost_is_known(&graph->nodes[i])) {
            check_dead_letters(lint, &graph->nodes[i]);
        }
    }
}
