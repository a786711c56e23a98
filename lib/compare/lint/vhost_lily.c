/*
 * Finds routes on which a message reaches a Lily consumer with an empty
 * exchange or routing key. Lily dead-letters such a delivery unhandled.
 *
 * A delivery has the exchange and key of its last publish or dead-lettering,
 * whichever exchanges it has passed since. No file shows the keys that
 * publishers send to a fanout or headers exchange, so these get no finding.
 */
#include "compare/lint/vhost.h"

#include "compare/records/records.h"
#include "core/base/text.h"
#include "core/model/arguments.h"
#include "core/state/shovel.h"

/* What is empty in a delivery with this exchange and key; or NULL. */
static const char *empty_part(const char *exchange, struct lq_routing_key key)
{
    if (key.is_pattern) {
        return NULL;
    }
    if (!*exchange) {
        return "through the default exchange";
    }
    return *key.text ? NULL : "with an empty routing key";
}

/* Says that Lily refuses what a queue gets in this way; NULL if it does not. */
static const char *refusal(const struct lq_vhost_lint *lint, const char *queue,
                           const char *way)
{
    const struct lq_queue_node *const node =
        way ? lq_graph_node(lint->graph, queue) : NULL;
    const struct lq_logical *const logical =
        node ? lq_vhost_entry(lint, node) : NULL;

    if (!logical || !logical->entry->in_lily_file ||
        !lq_str_equal(logical->entry->name, queue)) {
        return NULL;
    }
    return lq_format(lint->graph->arena,
                     "reach queue '%s' %s, so Lily dead-letters them unhandled",
                     queue, way);
}

void lq_vhost_check_lily_edges(struct lq_vhost_lint *lint,
                               const struct lq_queue_node *node)
{
    for (const struct lq_queue_edge *edge = node->out; edge;
         edge = edge->next_out) {
        const char *const text = refusal(lint, edge->to->queue->name,
                                         empty_part(node->exchange, edge->key));

        if (text) {
            lq_vhost_report(lint, node, LQ_LINT_ROUTE_REFUSED,
                            "its dead letters %s", text);
        }
    }
}

/* A binding or shovel, and the empty_part() of its messages. */
struct lily_route {
    const struct lq_place *place;
    const char *subject;
    const char *way;
};

/* Reports each queue of Lily that a route reaches from an exchange. */
static void follow(struct lq_vhost_lint *lint, struct lily_route route,
                   const char *exchange, const char *key)
{
    struct lq_arena *const arena = lint->graph->arena;
    const struct lq_routing routing =
        lq_router_route(lint->graph->router, exchange, LQ_EXACT_KEY(key));

    for (size_t i = 0; i < routing.count; ++i) {
        const char *const text =
            refusal(lint, routing.items[i].queue->name, route.way);

        if (text) {
            lq_vhost_report_at(
                lint, route.place, LQ_LINT_ROUTE_REFUSED,
                LILYQ_SEVERITY_WARNING,
                lq_format(arena, "%s: its messages %s", route.subject, text));
        }
    }
}

static void check_binding(struct lq_vhost_lint *lint,
                          const struct lq_binding *binding)
{
    const struct lq_live_binding bound = {.source = binding->source,
                                          .routing_key = binding->routing_key};
    const char *const way =
        empty_part(bound.source, lq_binding_keys(lint->graph->router, &bound));

    if (!way) {
        return;
    }
    const struct lily_route route = {
        binding->place, lq_binding_subject(binding, lint->graph->arena), way};
    if (binding->to_exchange) {
        follow(lint, route, binding->destination, "");
    } else {
        follow(lint, route, "", binding->destination);
    }
}

static void check_shovel(struct lq_vhost_lint *lint,
                         const struct lq_record *shovel)
{
    const char *const vhost = lint->input->vhost;
    struct lq_arena *const arena = lint->graph->arena;
    struct lq_live live;

    lq_live_init(&live, vhost ? vhost : shovel->vhost, arena);
    lq_live_add_shovel(&live, shovel->fields);
    for (size_t i = 0; i < live.shovels.count; ++i) {
        const struct lq_live_shovel *const end = lq_array_at(&live.shovels, i);
        /* a shovel publishes to a queue through the default exchange */
        const char *const exchange = end->exchange ? end->exchange : "";
        const char *const key = end->exchange ? end->key : end->queue;

        if (!end->is_source && key) {
            const struct lily_route route = {
                &shovel->place, lq_format(arena, "shovel '%s'", end->name),
                empty_part(exchange, LQ_EXACT_KEY(key))};

            follow(lint, route, exchange, key);
        }
    }
}

/* Reads the records itself, since only '--whole-file' plans them. */
static void check_shovels(struct lq_vhost_lint *lint)
{
    const struct lq_wanted *const wanted = lint->wanted;
    const struct lq_records_input files = {
        wanted->definitions.files, wanted->definitions.count, LQ_RECORDS_EXPORT,
        wanted->home_vhost};
    struct lq_records records;
    struct lq_diags unseen;

    lq_diags_init(&unseen, lint->graph->arena);
    if (lq_records_read(&files, &unseen, &records) != LQ_OK) {
        return;
    }
    for (size_t i = 0; i < records.items.count; ++i) {
        const struct lq_record *const record = lq_record_at(&records, i);

        if (lq_json_text_is(record->fields, "component", "shovel")) {
            check_shovel(lint, record);
        }
    }
}

void lq_vhost_check_lily_routes(struct lq_vhost_lint *lint)
{
    if (!lint->input || !lq_has_lily_entries(lint->input->entries)) {
        return;
    }
    for (size_t i = 0; i < lint->chosen->binding_count; ++i) {
        check_binding(lint, &lint->chosen->bindings[i]);
    }
    if (lint->input->has_parameters) {
        check_shovels(lint);
    }
}
