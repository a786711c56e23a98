/* The tree of definitions files: each object, and where it sends messages. */

#include "render/graph.h"
#include "render/plan.h"
#include "render/text.h"

static void write_node(struct lq_writer *writer,
                       const struct lq_graph_node *node, const char *name)
{
    lq_write_text(writer, node->is_queue ? "queue " : "exchange ");
    lq_write_shown(writer, name);
}

static void write_edge(struct lq_writer *writer, const struct lq_edge *edge)
{
    lq_write_text(writer, "  -> ");
    write_node(writer, edge->to, edge->to->name);
    lq_write_text(writer, ": ");
    lq_write_shown(writer, edge->key ? edge->key : "(dead letters)");
    lq_write_text(writer, "\n");
}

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
            write_node(writer, node, node->label ? node->label : node->name);
            lq_write_text(writer, node->external ? " (external)\n" : "\n");
        }
        for (size_t at = first[i]; at; at = next[at]) {
            write_edge(writer, &graph->edges[at - 1]);
        }
    }
}

static enum lq_status write_vhost(const struct lq_topology *topology,
                                  struct lq_arena *arena,
                                  const struct lilyq_sink *sink)
{
    struct lq_graph graph;
    struct lq_writer writer;
    enum lq_status status = lq_graph_build(topology, arena, &graph);

    if (status == LQ_OK) {
        status = lq_tree_render(topology->entries, sink);
    }
    if (status != LQ_OK) {
        return status;
    }
    lq_writer_init(&writer, sink);
    write_graph(&writer, &graph, arena);
    for (size_t i = 0; i < topology->policy_count; ++i) {
        lq_write_text(&writer, "policy ");
        lq_write_shown(&writer, topology->policies[i].name);
        lq_write_texts(&writer, " (", topology->policies[i].apply_to,
                       "): ", NULL);
        lq_write_shown(&writer, topology->policies[i].pattern);
        lq_write_text(&writer, "\n");
    }
    return lq_arena_status(arena, lq_writer_end(&writer));
}

enum lq_status lq_defined_tree_render(const struct lq_topology *topology,
                                      struct lq_arena *arena,
                                      const struct lilyq_sink *sink)
{
    enum lq_status status = LQ_OK;

    for (const struct lq_topology *at = topology; at && status == LQ_OK;
         at = at->next) {
        struct lq_writer writer;

        lq_writer_init(&writer, sink);
        if (at->listed) {
            lq_write_text(&writer, at == topology ? "vhost " : "\nvhost ");
            lq_write_shown(&writer, at->vhost);
            lq_write_text(&writer, "\n");
        }
        status = lq_writer_end(&writer);
        status = status == LQ_OK ? write_vhost(at, arena, sink) : status;
    }
    return status;
}
