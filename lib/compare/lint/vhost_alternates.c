/* Checks that each alternate exchange keeps the messages that it gets. */
#include "compare/lint/vhost.h"

#include "core/base/text.h"
#include "core/model/names.h"

/* So many bindings of an alternate exchange are compared. */
#define TRIED_MAX 16

/* Whether an exchange routes all of these keys without its alternate exchange.
 */
static bool routes_itself(struct lq_router *router, const char *exchange,
                          struct lq_routing_key key)
{
    const struct lq_routing routing = lq_router_route(router, exchange, key);
    const char *const alternate = lq_router_alternate(router, exchange);
    bool passes_alternate = false;

    for (size_t i = 0; alternate && lq_router_passed(router, i); ++i) {
        passes_alternate |=
            lq_str_equal(lq_router_passed(router, i), alternate);
    }
    for (size_t i = 0; i < routing.count; ++i) {
        if (routing.items[i].certain && routing.items[i].binding &&
            (!passes_alternate ||
             lq_str_equal(routing.items[i].binding->source, exchange))) {
            return true;
        }
    }
    return false;
}

bool lq_vhost_needs_alternate(const struct lq_queue_graph *graph,
                              const char *exchange)
{
    if (!lq_live_is_source(graph->live, exchange)) {
        return *exchange && !lq_name_is_reserved(exchange);
    }
    return *exchange && !routes_itself(graph->router, exchange, LQ_ANY_KEY);
}

/*
 * Whether a binding on the `routing` of an alternate exchange may get a message
 * of `exchange`. An empty key was meant for a fanout exchange. Ends `routing`.
 */
static bool may_catch_some(const struct lq_queue_graph *graph,
                           const char *exchange, struct lq_routing routing)
{
    struct lq_routing_key keys[TRIED_MAX];
    size_t count = 0;
    size_t tried = 0;

    for (size_t i = 0; i < routing.count; ++i) {
        for (const struct lq_live_binding *binding =
                 lq_live_bindings_to(graph->live, routing.items[i].queue->name);
             binding; binding = binding->next) {
            if (tried++ == TRIED_MAX) {
                return true;
            }
            keys[count] = lq_binding_keys(graph->router, binding);
            count +=
                lq_str_equal(binding->source, routing.items[i].binding->source);
        }
    }
    for (size_t i = 0; i < count; ++i) {
        if (*keys[i].text && !routes_itself(graph->router, exchange, keys[i])) {
            return true;
        }
    }
    return false;
}

/* Reports an alternate exchange that drops messages. False: it has no warning.
 */
static bool check_alternate(struct lq_vhost_lint *lint, const char *exchange,
                            struct lq_setting alternate)
{
    const struct lq_queue_graph *const graph = lint->graph;
    const struct lq_routing routing =
        lq_router_route(graph->router, alternate.text, LQ_ANY_KEY);
    bool may_be_meant = false;
    const char *why = "has no binding that takes such a message to a queue";

    if (!*alternate.text) {
        why = "is the default exchange, which routes nothing in that role";
    } else if (routing.routed == LQ_MATCH_YES || routing.partial) {
        return false;
    } else if (!lq_live_exchange(graph->live, alternate.text)) {
        why = lint->input ? "does not exist in these files" : "does not exist";
    } else if (may_catch_some(graph, exchange, routing)) {
        why = "takes only some routing keys or headers";
        may_be_meant = true;
    }
    if (!lq_vhost_needs_alternate(graph, exchange)) {
        return false;
    }
    may_be_meant |= lq_vhost_is_left_open(lint, alternate.text);
    if (may_be_meant && lq_map_get(&lint->faulty_exchanges, alternate.text)) {
        return false;
    }
    lq_map_keep(&lint->faulty_exchanges, alternate.text, exchange);

    const struct lq_exchange *const planned =
        lq_vhost_planned_exchange(lint, exchange);
    lq_vhost_report_at(
        lint, planned ? planned->place : NULL, LQ_LINT_ALTERNATE_UNROUTABLE,
        may_be_meant ? LILYQ_SEVERITY_NOTE : LILYQ_SEVERITY_WARNING,
        lq_format(graph->arena,
                  "exchange '%s': its alternate exchange '%s'%s %s, so a "
                  "message that no binding matches %s dropped",
                  exchange, alternate.text,
                  alternate.policy ? lq_format(graph->arena, " (policy '%s')",
                                               alternate.policy->name)
                                   : "",
                  why, may_be_meant ? "may be" : "is"));
    return !may_be_meant;
}

void lq_vhost_check_alternates(struct lq_vhost_lint *lint)
{
    const struct lq_queue_graph *const graph = lint->graph;
    /* a policy gives many exchanges the same alternate exchange */
    struct lq_map reported = {.arena = graph->arena};

    for (size_t i = 0; i < graph->live->exchanges.count; ++i) {
        const struct lq_live_exchange *const exchange =
            lq_live_exchange_at(graph->live, i);
        const struct lq_queue_facts facts = {
            .arguments = &exchange->arguments,
            .in_force = lq_policies_find(&graph->policies, LQ_TARGET_EXCHANGE,
                                         exchange->name)};
        const struct lq_setting alternate =
            lq_setting_of(&facts, "alternate-exchange");

        if (alternate.text && !lq_map_get(&reported, alternate.text) &&
            !(alternate.policy &&
              lq_str_equal(alternate.text, exchange->name)) &&
            check_alternate(lint, exchange->name, alternate)) {
            lq_map_keep(&reported, alternate.text, exchange);
        }
    }
}
