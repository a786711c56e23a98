/* The tree of definitions files: each object, and where it sends messages. */

#include "output/graph.h"
#include "output/plan.h"
#include "output/text.h"

static void write_graph(struct lq_writer *writer, const struct lq_graph *graph,
                        struct lq_arena *arena)
{
    /* the edges of each node as a list; positions count from 1, and 0 ends it
     */
    size_t *const first =
        lq_alloc_array(arena, graph->node_count, sizeof(*first));
    size_t *const next =
        lq_alloc_array(arena, graph->edge_count + 1, sizeof(*next));

    if (!first || !next) {
        return;
    }
    for (size_t at = graph->edge_count; at > graph->entry_edge_count; --at) {
        size_t *const head = &first[graph->edges[at - 1].from - graph->nodes];

        next[at] = *head;
        *head = at;
    }
    for (size_t i = 0; i < graph->node_count; ++i) {
        const struct lq_graph_node *const node = &graph->nodes[i];

        if (node->label || first[i]) {
            lq_write_between(writer, node->is_queue ? "queue " : "exchange ",
                             node->label ? node->label : node->name,
                             node->external ? " (external)\n" : "\n");
        }
        for (size_t at = first[i]; at; at = next[at]) {
            const struct lq_edge *const edge = &graph->edges[at - 1];

            lq_write_between(
                writer, edge->to->is_queue ? "  -> queue " : "  -> exchange ",
                edge->to->name, "");
            lq_write_between(writer, ": ",
                             edge->key ? edge->key : "(dead letters)", "\n");
        }
    }
}

void lq_write_defined_trees(struct lq_writer *writer,
                            const struct lq_topology *topology,
                            struct lq_arena *arena)
{
    for (const struct lq_topology *at = topology; at; at = at->next) {
        struct lq_graph graph;

        if (lq_graph_build(at, arena, &graph) != LQ_OK) {
            break;
        }
        if (at->listed) {
            lq_write_between(writer, at == topology ? "vhost " : "\nvhost ",
                             at->vhost, "\n");
        }
        lq_write_trees(writer, at->entries);
        write_graph(writer, &graph, arena);
        for (size_t i = 0; i < at->policy_count; ++i) {
            lq_write_between(writer, "policy ", at->policies[i].name, " (");
            lq_write_text(writer, at->policies[i].apply_to);
            lq_write_between(writer, "): ", at->policies[i].pattern, "\n");
        }
    }
    lq_writer_fail(writer, lq_arena_status(arena, LQ_OK));
}
