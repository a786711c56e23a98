/*
 * Finds exchanges and bindings of the files that do not route published
 * messages as they seem to. These are notes, since applications may bind their
 * own queues.
 */
#include "compare/lint/vhost.h"

#include "core/base/text.h"
#include "core/model/arguments.h"

/* Why a binding does not route what its key says; or NULL. */
static const char *why_misrouted(const struct lq_queue_graph *graph,
                                 const struct lq_binding *binding)
{
    const struct lq_live_exchange *const source =
        lq_live_exchange(graph->live, binding->source);
    const struct lq_routing_key written = lq_topic_keys(binding->routing_key);
    const struct lq_routing_key key = lq_binding_keys(
        graph->router,
        &(struct lq_live_binding){.source = binding->source,
                                  .routing_key = binding->routing_key});

    /* some clients bind with the queue's name if they are given no key */
    if (lq_key_is_any(key) && !lq_key_is_any(written) && *written.text &&
        !lq_str_equal(written.text, binding->destination) &&
        binding->argument_count == 0 && source &&
        lq_is_listed("fanout, headers", source->type)) {
        return "an exchange of that type ignores keys, so every message "
               "matches";
    }
    /* in a section, this is LQ044 */
    if (written.is_pattern && !key.is_pattern && !binding->in_section) {
        return "a direct exchange has no wildcards, so only this very key "
               "matches";
    }
    if (binding->to_exchange &&
        lq_live_is_source(graph->live, binding->destination) &&
        lq_router_route(graph->router, binding->destination, key).routed ==
            LQ_MATCH_NO) {
        return "its destination routes no such message to a queue of these "
               "files";
    }
    return NULL;
}

void lq_vhost_check_published(struct lq_vhost_lint *lint)
{
    const struct lq_queue_graph *const graph = lint->graph;
    const struct lq_topology *const plan = lint->chosen;
    struct lq_arena *const arena = graph->arena;

    if (!plan || lint->lacks_routes || graph->count == 0) {
        return;
    }
    for (size_t i = 0; i < plan->exchange_count; ++i) {
        const struct lq_exchange *const exchange = &plan->exchanges[i];

        if (plan->binding_count > lint->input->entries->binding_count &&
            lq_is_defined_exchange(exchange) &&
            !lq_live_is_source(graph->live, exchange->name) &&
            !lq_map_get(&lint->faulty_exchanges, exchange->name)) {
            lq_vhost_report_at(
                lint, exchange->place, LQ_LINT_PUBLISH_MISROUTED,
                LILYQ_SEVERITY_NOTE,
                lq_format(
                    arena,
                    "exchange '%s': nothing is bound to it in these files",
                    exchange->name));
        }
    }
    for (size_t i = 0; i < plan->binding_count; ++i) {
        const struct lq_binding *const binding = &plan->bindings[i];
        const char *const why =
            binding->logical ? NULL : why_misrouted(graph, binding);

        if (why && !lq_map_get(&lint->faulty_exchanges, binding->source)) {
            lq_vhost_report_at(lint, binding->place, LQ_LINT_PUBLISH_MISROUTED,
                               LILYQ_SEVERITY_NOTE,
                               lq_format(arena, "%s: %s",
                                         lq_binding_subject(binding, arena),
                                         why));
        }
    }
}
