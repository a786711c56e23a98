/*
 * Finds exchanges and bindings that do not route published messages as they
 * seem to. A missing route is a note, since applications may bind their own
 * queues.
 */
#include "compare/lint/vhost.h"

#include "compare/lint/binding_keys.h"
#include "compare/lint/identity.h"
#include "core/base/text.h"
#include "core/model/arguments.h"
#include "core/state/planned.h"

/* Why a binding does not route what its key says; or NULL. */
static const char *why_misrouted(const struct lq_queue_graph *graph,
                                 const struct lq_binding *binding)
{
    const struct lq_routing_key key = lq_binding_keys(
        graph->router,
        &(struct lq_live_binding){.source = binding->source,
                                  .routing_key = binding->routing_key});

    if (lq_key_is_ignored(graph->live, binding)) {
        return "an exchange of that type ignores keys, so every message "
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

/* Reports a binding whose key is an lq_key_misfit(), unless LQ047 has. */
static void report_misfit(struct lq_vhost_lint *lint,
                          const struct lq_binding *binding, const char *why)
{
    struct lq_arena *const arena = lint->graph->arena;

    if (!binding ||
        lq_map_get(&lint->named_keys, lq_joined(arena, binding->source, "\n",
                                                binding->routing_key))) {
        return;
    }
    const bool has_node = !binding->to_exchange &&
                          lq_graph_node(lint->graph, binding->destination);

    lq_vhost_add(
        lint,
        (struct lq_lint_finding){
            .code = LQ_LINT_NAME_AS_WRITTEN,
            .severity = lq_lint_rule(LQ_LINT_NAME_AS_WRITTEN)->severity,
            .place = binding->place ? *binding->place
                                    : (struct lq_place){.file = lint->file},
            .queue = has_node ? binding->destination : NULL,
            .external = has_node ? NULL : binding->destination,
            .identity = {.queue = binding->destination,
                         .cause = lq_route_cause(binding->source,
                                                 binding->routing_key, arena)},
            .text = lq_format(arena, "%s: %s",
                              lq_binding_subject(binding, arena), why),
            .advice = LQ_MISFIT_ADVICE});
}

void lq_vhost_check_keys(struct lq_vhost_lint *lint)
{
    const struct lq_live *const live = lint->graph->live;
    const struct lq_topology *const plan = lint->chosen;
    struct lq_key_judge judge = {.live = live};

    /* lint/sections.c has the keys of sections */
    for (size_t i = 0; plan && i < plan->binding_count; ++i) {
        const struct lq_binding *const at = &plan->bindings[i];
        const char *const why =
            at->logical || at->in_section
                ? NULL
                : lq_key_misfit(&judge, at->source, at->routing_key);

        if (why) {
            report_misfit(lint, at, why);
        }
    }
    for (size_t i = 0; !plan && i < live->bindings.count; ++i) {
        const struct lq_live_binding *const at = lq_live_binding_at(live, i);
        const char *const why =
            lq_key_misfit(&judge, at->source, at->routing_key);

        if (why) {
            report_misfit(lint, lq_planned_binding_of(at, live->arena), why);
        }
    }
}
