#include "output/plan.h"

#include "core/base/ascii.h"
#include "core/base/text.h"
#include "core/base/writer.h"
#include "output/graph.h"
#include "output/text.h"
#include "plan/explain/figure.h"

#include <string.h>

/* Whether a node stands for all buckets of its logical queue. */
static bool is_buckets(const struct lq_graph_node *node)
{
    return node->is_queue && node->role == LQ_ROLE_RETRY;
}

/* A language that drawings are written in. */
struct language {
    const char *head;
    const char *end_group;
    const char *legend;
    const char *end;
    const char *begin_shared;
    /* begins the group with that number */
    void (*begin_group)(struct lq_writer *writer, const char *name,
                        size_t number);
    void (*write_node)(struct lq_writer *writer, const struct lq_graph *graph,
                       const struct lq_graph_node *node);
    void (*write_edge)(struct lq_writer *writer, const struct lq_graph *graph,
                       const struct lq_edge *edge);
};

/* `title` is that of the files' nodes; `*groups` counts the groups so far. */
static void write_nodes(struct lq_writer *writer, const struct lq_graph *graph,
                        const struct language *language, const char *title,
                        size_t *groups)
{
    const struct lq_logical *group = NULL;
    bool defined = false;

    for (size_t i = 0; i < graph->node_count; ++i) {
        const struct lq_graph_node *const node =
            &graph->nodes[graph->drawing[i]];

        if (i == 0 || node->logical != group || (node->label && !defined)) {
            lq_write_text(writer, i > 0 ? language->end_group : "");
            if (node->logical) {
                language->begin_group(writer, node->logical->entry->name,
                                      (*groups)++);
            } else if (node->label) {
                language->begin_group(writer, title, (*groups)++);
                defined = true;
            } else {
                lq_write_text(writer, language->begin_shared);
            }
            group = node->logical;
        }
        language->write_node(writer, graph, node);
    }
    lq_write_text(writer, graph->node_count > 0 ? language->end_group : "");
}

static enum lq_status render(const struct lq_topology *topology,
                             const struct language *language,
                             struct lq_arena *arena,
                             const struct lilyq_sink *sink)
{
    struct lq_writer writer;
    size_t groups = 0;

    lq_writer_init(&writer, sink);
    lq_write_text(&writer, language->head);
    for (const struct lq_topology *at = topology; at; at = at->next) {
        struct lq_graph graph;

        if (lq_graph_build(at, arena, &graph) != LQ_OK) {
            return LQ_NOMEM;
        }
        graph.prefix = at->listed ? lq_format(arena, "v%zu_", groups) : "";
        const char *const others =
            at->only_sections ? "further exchanges" : "definitions";
        write_nodes(&writer, &graph, language,
                    at->listed ? lq_format(arena, "vhost %s", at->vhost)
                               : others,
                    &groups);
        for (size_t i = 0; i < graph.edge_count; ++i) {
            language->write_edge(&writer, &graph, &graph.edges[i]);
        }
    }
    lq_write_text(&writer, topology->logical_count > 0 ? language->legend : "");
    lq_write_text(&writer, language->end);
    return lq_writer_end(&writer);
}

/* How each kind of edge is drawn. */
static const struct {
    const char *label;
    const char *dot_style;
    const char *mermaid_arrow;
} edge_styles[] = {
    [LQ_EDGE_BINDING] = {"by key", "", " -->|"},
    [LQ_EDGE_RETRY] = {"retry", ", style=bold", " ==>|"},
    [LQ_EDGE_RETURN] = {"after the delay", "", " -->|"},
    [LQ_EDGE_DEAD_LETTER] = {"rejected", ", style=dashed", " -.->|"}};

/* Of an edge without a key, in quotes: "retry", "rejected or after 15 min". */
static void write_edge_label(struct lq_writer *writer,
                             const struct lq_edge *edge)
{
    lq_write_texts(writer, "\"", edge_styles[edge->kind].label,
                   edge->millis ? " or after " : "",
                   edge->millis ? lq_duration_of(edge->millis).text : "", "\"",
                   NULL);
}

static const char dot_head[] =
    "digraph lilyq {\n"
    "  graph [rankdir=LR, ranksep=1.2, nodesep=0.2, style=rounded,"
    " color=\"#aaaaaa\", fontname=\"Helvetica\", fontsize=12]\n"
    "  node [style=filled, color=\"#555555\", fontname=\"Helvetica\","
    " fontsize=10]\n"
    "  edge [color=\"#555555\", fontcolor=\"#333333\","
    " fontname=\"Helvetica\", fontsize=8]\n";

/* The label of the whole graph, which no group inherits from here. */
static const char dot_legend[] =
    "  label=<<table border=\"0\" cellborder=\"1\" cellspacing=\"4\""
    " color=\"#555555\"><tr>"
    "<td bgcolor=\"#d5e8d4\">main</td>"
    "<td bgcolor=\"#fff2cc\">retry: queue, key, delay</td>"
    "<td bgcolor=\"#f8cecc\">dead letters</td>"
    "<td style=\"rounded\">exchange</td><td>queue</td>"
    "<td style=\"dashed\">external</td></tr></table>>\n";

/*
 * A label may have escapes such as \n, and entities such as &amp;; that of a
 * table has tags too. A character that does not show as itself gets no entity,
 * which would be drawn as that character.
 */
static const char *dot_entity(uint32_t code)
{
    switch (code) {
    case '"':
        return "&quot;";
    case '\\':
        return "\\\\";
    default:
        return lq_xml_entity(code);
    }
}

/*
 * An exchange and a queue may share a name. The backslash of \xNN is an entity
 * here, so that no other name gives the same ID; where the ID is shown, as in
 * the titles of an SVG, it still looks like a backslash.
 */
static void write_dot_id(struct lq_writer *writer, const struct lq_graph *graph,
                         const struct lq_graph_node *node)
{
    const char *const kind = node->is_queue ? "queue " : "exchange ";

    lq_write_texts(writer, "\"", graph->prefix,
                   is_buckets(node) ? "buckets " : kind, NULL);
    lq_write_escaped_with(writer, node->name, dot_entity, "&#92;");
    lq_write_text(writer, "\"");
}

static void write_dot_label(struct lq_writer *writer, const char *text)
{
    lq_write_text(writer, "label=\"");
    lq_write_escaped_with(writer, text, dot_entity, "\\\\");
    lq_write_text(writer, "\"");
}

/* How each role is drawn. Edges have colours so that those that cross differ.
 */
static const struct {
    const char *fill;
    const char *edge;
    const char *mermaid_class;
} styles[] = {[LQ_ROLE_MAIN] = {"#d5e8d4", "#3f7a3a", "main"},
              [LQ_ROLE_RETRY] = {"#fff2cc", "#b07d00", "retry"},
              [LQ_ROLE_DEAD_LETTER] = {"#f8cecc", "#b5433c", "deadLetter"}};

static void write_dot_cell(struct lq_writer *writer,
                           const struct lq_graph_node *node, const char *text)
{
    lq_write_texts(writer, "<td align=\"left\"",
                   node->external ? " style=\"dashed\"" : "", ">", NULL);
    lq_write_escaped_with(writer, text, dot_entity, "\\\\");
    lq_write_text(writer, "</td>");
}

/* A table with a line for each bucket: it keeps them in order. */
static void write_dot_buckets(struct lq_writer *writer,
                              const struct lq_graph_node *node)
{
    const struct lq_logical *const logical = node->logical;

    lq_write_text(writer, " [shape=plain, style=\"\", label=<"
                          "<table border=\"0\" cellborder=\"1\""
                          " cellspacing=\"0\" cellpadding=\"4\""
                          " color=\"#555555\" bgcolor=\"#fff2cc\">\n");
    for (size_t i = 0; i < logical->bucket_count; ++i) {
        const struct lq_bucket *const bucket = &logical->buckets[i];

        lq_write_text(writer, "      <tr>");
        write_dot_cell(writer, node, bucket->queue_name);
        write_dot_cell(writer, node, bucket->routing_key);
        write_dot_cell(writer, node, lq_duration_of(bucket->delay_millis).text);
        lq_write_text(writer, "</tr>\n");
    }
    lq_write_text(writer, "    </table>>]\n");
}

static void write_dot_node(struct lq_writer *writer,
                           const struct lq_graph *graph,
                           const struct lq_graph_node *node)
{
    lq_write_text(writer, "    ");
    write_dot_id(writer, graph, node);
    if (is_buckets(node)) {
        write_dot_buckets(writer, node);
        return;
    }
    lq_write_text(writer, " [");
    write_dot_label(writer, node->label ? node->label : node->name);
    lq_write_texts(writer, ", shape=", node->is_queue ? "box" : "ellipse",
                   ", fillcolor=\"", styles[node->role].fill, "\"",
                   node->external ? ", style=\"filled,dashed\"" : "", "]\n",
                   NULL);
}

static void write_dot_edge(struct lq_writer *writer,
                           const struct lq_graph *graph,
                           const struct lq_edge *edge)
{
    /* what the edge is for */
    const enum lq_role role = edge->kind == LQ_EDGE_RETURN ? LQ_ROLE_RETRY
                              : edge->kind == LQ_EDGE_DEAD_LETTER
                                  ? LQ_ROLE_DEAD_LETTER
                                  : edge->to->role;

    lq_write_text(writer, "  ");
    write_dot_id(writer, graph, edge->from);
    lq_write_text(writer, " -> ");
    write_dot_id(writer, graph, edge->to);
    lq_write_text(writer, " [");
    if (edge->key) {
        write_dot_label(writer, edge->key);
    } else {
        lq_write_text(writer, "label=");
        write_edge_label(writer, edge);
    }
    lq_write_texts(writer, edge_styles[edge->kind].dot_style, ", color=\"",
                   styles[role].edge, "\"]\n", NULL);
}

static void begin_dot_group(struct lq_writer *writer, const char *name,
                            size_t number)
{
    lq_write_format(writer, "  subgraph cluster_%zu {\n    ", number);
    write_dot_label(writer, name);
    lq_write_text(writer, "\n");
}

enum lq_status lq_dot_render(const struct lq_topology *topology,
                             struct lq_arena *arena,
                             const struct lilyq_sink *sink)
{
    static const struct language dot = {.head = dot_head,
                                        .end_group = "  }\n",
                                        .legend = dot_legend,
                                        .end = "}\n",
                                        .begin_shared =
                                            "  subgraph cluster_shared {\n"
                                            "    label=\"shared exchanges\"\n",
                                        .begin_group = begin_dot_group,
                                        .write_node = write_dot_node,
                                        .write_edge = write_dot_edge};

    return render(topology, &dot, arena, sink);
}

static const char mermaid_head[] =
    "flowchart LR\n"
    "  classDef main fill:#d5e8d4,stroke:#555,color:#000\n"
    "  classDef retry fill:#fff2cc,stroke:#555,color:#000\n"
    "  classDef deadLetter fill:#f8cecc,stroke:#555,color:#000\n"
    "  classDef external stroke-dasharray:4 3\n";

static const char mermaid_legend[] = "  subgraph legend\n"
                                     "    l0([\"exchange\"])\n"
                                     "    l1[\"main queue\"]:::main\n"
                                     "    l2[\"retry queue, key, delay\"]"
                                     ":::retry\n"
                                     "    l3[\"dead letters\"]:::deadLetter\n"
                                     "    l4[\"external\"]:::external\n"
                                     "  end\n";

/*
 * Mermaid reads labels as its own entities, HTML and Markdown, so little ASCII
 * is safe, and some of it only inside a word: Markdown takes "1. " for a list,
 * _a_ for emphasis and "www." for a link.
 */
static bool is_plain(uint32_t code, uint32_t before)
{
    switch (code) {
    case '.':
        return before != 'w';
    case '-':
    case '_':
        return lq_ascii_is_alnum((int)before);
    default:
        return code >= 0x80 || lq_ascii_is_alnum((int)code);
    }
}

/*
 * Writes a text of a label. A character that is not plain becomes an entity
 * like #34;, or \xNN if it does not show as itself.
 */
static void write_mermaid_text(struct lq_writer *writer, const char *text)
{
    size_t left = strlen(text);
    uint32_t before = '\0';

    while (left > 0) {
        uint32_t code = 0;
        const size_t length = lq_utf8_decode(text, left, &code);

        if (lq_is_shown(code) && is_plain(code, before)) {
            lq_write_bytes(writer, text, length);
        } else if (!lq_is_shown(code)) {
            lq_write_hex(writer, text, length, "#92;");
        } else {
            lq_write_format(writer, "#%u;", (unsigned)code);
        }
        before = lq_is_shown(code) ? code : '\0';
        text += length;
        left -= length;
    }
}

static void write_mermaid_label(struct lq_writer *writer, const char *text)
{
    lq_write_text(writer, "\"");
    write_mermaid_text(writer, text);
    lq_write_text(writer, "\"");
}

static void write_mermaid_id(struct lq_writer *writer,
                             const struct lq_graph *graph,
                             const struct lq_graph_node *node)
{
    const size_t index = (size_t)(node - graph->nodes);

    lq_write_texts(writer, graph->prefix, node->is_queue ? "q" : "x", NULL);
    lq_write_number(writer,
                    node->is_queue ? index - graph->exchange_count : index);
}

/* The buckets are a group in that of their logical queue. */
static void write_mermaid_buckets(struct lq_writer *writer,
                                  const struct lq_graph *graph,
                                  const struct lq_graph_node *node)
{
    const struct lq_logical *const logical = node->logical;

    lq_write_text(writer, "subgraph ");
    write_mermaid_id(writer, graph, node);
    lq_write_text(writer, "[\"retry\"]\n");
    for (size_t i = 0; i < logical->bucket_count; ++i) {
        const struct lq_bucket *const bucket = &logical->buckets[i];

        lq_write_text(writer, "      ");
        write_mermaid_id(writer, graph, node);
        lq_write_format(writer, "b%zu[\"", i);
        write_mermaid_text(writer, bucket->queue_name);
        lq_write_text(writer, ", ");
        write_mermaid_text(writer, bucket->routing_key);
        lq_write_texts(writer, ", ", lq_duration_of(bucket->delay_millis).text,
                       "\"]:::retry\n", NULL);
        if (node->external) {
            lq_write_text(writer, "      class ");
            write_mermaid_id(writer, graph, node);
            lq_write_format(writer, "b%zu external\n", i);
        }
    }
    lq_write_text(writer, "    end\n");
}

static void write_mermaid_node(struct lq_writer *writer,
                               const struct lq_graph *graph,
                               const struct lq_graph_node *node)
{
    lq_write_text(writer, "    ");
    if (is_buckets(node)) {
        write_mermaid_buckets(writer, graph, node);
        return;
    }
    write_mermaid_id(writer, graph, node);
    lq_write_text(writer, node->is_queue ? "[" : "([");
    write_mermaid_label(writer, node->label ? node->label : node->name);
    lq_write_texts(writer, node->is_queue ? "]" : "])",
                   ":::", styles[node->role].mermaid_class, "\n", NULL);
    if (node->external) {
        lq_write_text(writer, "    class ");
        write_mermaid_id(writer, graph, node);
        lq_write_text(writer, " external\n");
    }
}

static void write_mermaid_edge(struct lq_writer *writer,
                               const struct lq_graph *graph,
                               const struct lq_edge *edge)
{
    lq_write_text(writer, "  ");
    write_mermaid_id(writer, graph, edge->from);
    lq_write_text(writer, edge_styles[edge->kind].mermaid_arrow);
    if (edge->key) {
        write_mermaid_label(writer, edge->key);
    } else {
        write_edge_label(writer, edge);
    }
    lq_write_text(writer, "| ");
    write_mermaid_id(writer, graph, edge->to);
    lq_write_text(writer, "\n");
}

static void begin_mermaid_group(struct lq_writer *writer, const char *name,
                                size_t number)
{
    lq_write_format(writer, "  subgraph g%zu[", number);
    write_mermaid_label(writer, name);
    lq_write_text(writer, "]\n");
}

enum lq_status lq_mermaid_render(const struct lq_topology *topology,
                                 struct lq_arena *arena,
                                 const struct lilyq_sink *sink)
{
    static const struct language mermaid = {
        .head = mermaid_head,
        .end_group = "  end\n",
        .legend = mermaid_legend,
        .end = "",
        .begin_shared = "  subgraph shared[\"shared exchanges\"]\n",
        .begin_group = begin_mermaid_group,
        .write_node = write_mermaid_node,
        .write_edge = write_mermaid_edge};

    return render(topology, &mermaid, arena, sink);
}
