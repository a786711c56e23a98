#include "change/steps/routing.h"

#include "compare/findings/neighbours.h"
#include "core/base/text.h"
#include "core/model/arguments.h"
#include "core/routing/router.h"
#include "core/state/owners.h"
#include "core/state/planned.h"

/* Whether a binding matches under `type` whatever it matched under `former`. */
static bool still_matches(const struct lq_live_binding *binding,
                          const char *former, const char *type)
{
    if (lq_str_equal(type, former) || lq_str_equal(type, "fanout")) {
        return true;
    }
    if (lq_str_equal(type, "topic")) {
        return lq_str_equal(former, "direct") ||
               lq_str_equal(binding->routing_key, "#");
    }
    if (lq_str_equal(type, "direct")) {
        return lq_str_equal(former, "topic") &&
               !lq_topic_keys(binding->routing_key).is_pattern;
    }
    return lq_str_equal(type, "headers") && binding->arguments.count == 0;
}

/* NULL when out of memory. */
static struct lq_router *router_of(const struct lq_live *live)
{
    struct lq_policies *const policies =
        lq_alloc(live->arena, sizeof(*policies));

    return policies && lq_policies_init(policies, live, live->arena) == LQ_OK
               ? lq_router_new(live, policies, live->arena)
               : NULL;
}

/* Adds the queues that messages may reach from an exchange, which may be NULL.
 */
static void add_reached(struct lq_router *router, const char *exchange,
                        struct lq_routing_key keys, struct lq_line_set *queues)
{
    if (exchange) {
        const struct lq_routing routing =
            lq_router_route(router, exchange, keys);

        for (size_t i = 0; i < routing.count; ++i) {
            lq_line_set_add(queues, routing.items[i].queue->name);
        }
    }
}

/* Whether a binding leads to an exchange. */
static bool is_destination(const struct lq_live *live, const char *exchange)
{
    for (size_t i = 0; i < live->bindings.count; ++i) {
        const struct lq_live_binding *const at = lq_live_binding_at(live, i);

        if (at->to_exchange && lq_str_equal(at->destination, exchange)) {
            return true;
        }
    }
    return false;
}

bool lq_refuse_lost_routes(const struct lq_topology *plan,
                           const struct lq_exchange *replaced,
                           const struct lq_live *before,
                           const struct lq_live *after, struct lq_diags *diags)
{
    struct lq_arena *const arena = diags->arena;
    const char *const name = replaced->name;
    const struct lq_live_exchange *const old = lq_live_exchange(before, name);
    struct lq_router *const former = router_of(before);
    struct lq_router *const later = router_of(after);
    const struct lq_map others = lq_neighbour_queues(plan, after);
    struct lq_line_set losing = lq_line_set_new(arena); /* queues */
    struct lq_line_set had_unrouted = losing;
    struct lq_line_set has_unrouted = losing;
    struct lq_few names = {.count = 0};

    if (!old || !former || !later) {
        return false;
    }
    const bool is_unreachable = replaced->internal &&
                                old->internal == LQ_LIVE_NO &&
                                !is_destination(after, name);
    for (size_t i = 0; i < after->bindings.count; ++i) {
        const struct lq_live_binding *const at = lq_live_binding_at(after, i);

        if (!lq_str_equal(at->source, name) ||
            (!is_unreachable &&
             still_matches(at, old->type, lq_exchange_type(replaced)))) {
            continue;
        }
        if (at->to_exchange) {
            add_reached(former, at->destination, lq_binding_keys(former, at),
                        &losing);
        } else {
            lq_line_set_add(&losing, at->destination);
        }
    }
    add_reached(former, lq_router_alternate(former, name), LQ_ANY_KEY,
                &had_unrouted);
    if (!is_unreachable) {
        add_reached(later, lq_router_alternate(later, name), LQ_ANY_KEY,
                    &has_unrouted);
    }
    for (size_t i = 0; i < had_unrouted.items.count; ++i) {
        if (!lq_line_set_has(&has_unrouted, lq_line_at(&had_unrouted, i))) {
            lq_line_set_add(&losing, lq_line_at(&had_unrouted, i));
        }
    }
    /* a broker lists in any order */
    lq_array_sort(&losing.items, lq_compare_names);
    for (size_t i = 0; i < losing.items.count; ++i) {
        if (lq_map_get(&others, lq_line_at(&losing, i))) {
            lq_few_add(&names,
                       lq_format(arena, "queue '%s'", lq_line_at(&losing, i)));
        }
    }
    if (names.count > 0) {
        lq_error(diags, replaced->place,
                 "exchange '%s' cannot be replaced: %s, which the files do "
                 "not have, would stop getting messages from it; use an "
                 "exchange of your own, and bind that to '%s' in a "
                 "definitions file: " LQ_SEE_SAME_EVENT,
                 name, lq_few_text(&names, arena), name);
    }
    return names.count > 0;
}

struct lq_steps lq_unbinds_of_kept_keys(const struct lq_steps *deletions,
                                        const struct lq_live *after)
{
    struct lq_arena *const arena = after->arena;
    struct lq_steps found = {.items.item_size = sizeof(struct lq_step)};
    struct lq_map kept = {.arena = arena}; /* set of ids without arguments */

    for (size_t i = 0; i < after->bindings.count; ++i) {
        struct lq_live_binding plain = *lq_live_binding_at(after, i);
        const struct lq_live_exchange *const source =
            lq_live_exchange(after, plain.source);

        plain.arguments.count = 0;
        if (source && !lq_is_listed("topic, headers", source->type)) {
            lq_map_keep(&kept, lq_live_binding_id(&plain, arena), after);
        }
    }
    for (size_t i = 0; i < deletions->items.count; ++i) {
        const struct lq_step *const step = lq_step_at(deletions, i);

        if (step->kind == LQ_STEP_UNBIND) {
            struct lq_binding plain = *step->binding;

            plain.argument_count = 0;
            if (lq_map_get(&kept, lq_planned_binding_id(&plain, arena))) {
                lq_steps_add(&found, step, arena);
            }
        }
    }
    return found;
}
