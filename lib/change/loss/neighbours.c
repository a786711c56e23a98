#include "change/loss/neighbours.h"

#include "compare/findings/neighbours.h"
#include "compare/findings/unfinished.h"
#include "core/base/text.h"
#include "core/model/names.h"
#include "core/policy/settings.h"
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

/* Fills in `policies`, which the router borrows. NULL when out of memory. */
static struct lq_router *router_of(const struct lq_live *live,
                                   struct lq_policies *policies)
{
    return lq_policies_init(policies, live, live->arena) == LQ_OK
               ? lq_router_new(live, policies, live->arena)
               : NULL;
}

/* One call of lq_refuse_lost_routes(). */
struct route_check {
    const struct lq_topology *plan;
    const struct lq_topology *earlier;
    const struct lq_live *before;
    const struct lq_live *after;
    const struct lq_policies *former_policies;
    const struct lq_policies *later_policies;
    struct lq_router *former; /* of `before` */
    struct lq_router *later;  /* of `after` */
    struct lq_router *kept;   /* of kept_router(); NULL until needed */
    struct lq_map others;     /* of lq_neighbour_queues() */
};

/*
 * Routes as after the run, but without the bindings that the run adds. NULL
 * when out of memory.
 */
static struct lq_router *kept_router(const struct route_check *check)
{
    struct lq_arena *const arena = check->after->arena;
    struct lq_live *const live = lq_clone(arena, check->after, sizeof(*live));
    struct lq_map former = {.arena = arena}; /* set of binding ids */

    if (!live) {
        return NULL;
    }
    for (size_t i = 0; i < check->before->bindings.count; ++i) {
        const struct lq_live_binding *const at =
            lq_live_binding_at(check->before, i);

        lq_map_keep(&former, lq_live_binding_id(at, arena), at);
    }
    lq_array_init(&live->bindings, live->bindings.item_size);
    for (size_t i = 0; i < check->after->bindings.count; ++i) {
        const struct lq_live_binding *const at =
            lq_live_binding_at(check->after, i);

        if (lq_map_get(&former, lq_live_binding_id(at, arena))) {
            lq_array_add(&live->bindings, &at, arena);
        }
    }
    return lq_router_new(live, check->later_policies, arena);
}

/* What may bring a neighbour its messages in place of a route that ends. */
struct substitutes {
    struct lq_router *router;
    const char *exchanges[3]; /* NULL ends them */
};

/* Adds "queue 'NAME'", if the queue is another team's. */
static void add_queue(const struct route_check *check, const char *queue,
                      struct lq_line_set *out)
{
    if (lq_map_get(&check->others, queue) &&
        !lq_managed_queue(check->earlier, queue)) {
        lq_line_set_add(out,
                        lq_format(check->after->arena, "queue '%s'", queue));
    }
}

/* Whether the router's last route may pass an exchange. */
static bool is_passed(const struct lq_router *router, const char *exchange)
{
    for (size_t i = 0; lq_router_passed(router, i); ++i) {
        if (lq_str_equal(lq_router_passed(router, i), exchange)) {
            return true;
        }
    }
    return false;
}

/*
 * Whether one of the `substitutes` later brings a queue each key that the last
 * route of `check->former` may bring it.
 */
static bool is_served(const struct route_check *check,
                      const struct lq_destination *end,
                      const struct substitutes *substitutes)
{
    for (const struct lq_live_binding *at =
             lq_live_bindings_to(check->before, end->queue->name);
         at; at = at->next) {
        bool is_lost = is_passed(check->former, at->source);

        for (size_t i = 0; is_lost && substitutes->exchanges[i]; ++i) {
            is_lost = lq_routing_reaches(
                          lq_router_route(substitutes->router,
                                          substitutes->exchanges[i],
                                          lq_binding_keys(check->former, at)),
                          end->queue->name) != LQ_MATCH_YES;
        }
        if (is_lost) {
            return false;
        }
    }
    return end->binding != NULL;
}

/*
 * Adds each neighbour that such keys could reach from `exchange`, unless the
 * `substitutes` serve the neighbour afterwards.
 */
static void add_reached(const struct route_check *check, const char *exchange,
                        struct lq_routing_key keys,
                        const struct substitutes *substitutes,
                        struct lq_line_set *out)
{
    const struct lq_routing routing =
        lq_router_route_fully(check->former, exchange, keys);

    for (size_t i = 0; i < routing.count; ++i) {
        if (!is_served(check, &routing.items[i], substitutes)) {
            add_queue(check, routing.items[i].queue->name, out);
        }
    }
}

/*
 * Whether another exchange later sends messages to an exchange, which may then
 * be internal. Dead letters do not count: retries return to an exchange that
 * applications publish to.
 */
static bool is_fed(const struct route_check *check, const char *exchange)
{
    const struct lq_live *const live = check->after;

    for (size_t i = 0; i < live->exchanges.count; ++i) {
        const char *const source = lq_live_exchange_at(live, i)->name;

        if (lq_str_equal_or_null(lq_router_alternate(check->later, source),
                                 exchange)) {
            return true;
        }
    }
    for (size_t i = 0; i < live->bindings.count; ++i) {
        const struct lq_live_binding *const at = lq_live_binding_at(live, i);

        if (at->to_exchange && lq_str_equal(at->destination, exchange)) {
            return true;
        }
    }
    return false;
}

/*
 * Adds the neighbours behind each binding of an exchange that matches less
 * under the new `type`. With `ends_all`, every binding counts.
 */
static void add_bound(const struct route_check *check,
                      const struct lq_live_exchange *old, const char *type,
                      bool ends_all, struct lq_line_set *out)
{
    struct lq_arena *const arena = check->after->arena;
    struct lq_binding_index kept = {check->after, {.arena = arena}};
    const struct substitutes substitutes = {check->kept,
                                            {ends_all ? NULL : old->name}};

    for (size_t i = 0; i < check->before->bindings.count; ++i) {
        const struct lq_live_binding *const at =
            lq_live_binding_at(check->before, i);

        if (!lq_str_equal(at->source, old->name) ||
            (!ends_all && still_matches(at, old->type, type))) {
            continue;
        }
        const struct lq_binding *const binding =
            lq_planned_binding_of(at, arena);
        const bool stays =
            binding && lq_binding_index_has(&kept, binding) != LQ_LIVE_NO;

        /* prune judges a binding under the new type, and may miss this loss */
        if (at->to_exchange) {
            add_reached(check, at->destination,
                        lq_binding_keys(check->former, at), &substitutes, out);
        } else if (stays) {
            add_queue(check, at->destination, out);
        }
        /* another team's subscribers may bind their queues later */
        if (at->to_exchange && stays && !lq_name_is_road(at->destination) &&
            !lq_managed_exchange(check->plan, at->destination)) {
            lq_line_set_add(out,
                            lq_format(arena, "exchange '%s'", at->destination));
        }
    }
}

/* Whether a policy of equal priority may take an exchange's alternate away. */
static bool has_tied_alternate(const struct lq_live_exchange *exchange,
                               const struct lq_policies *policies)
{
    static const char key[] = "alternate-exchange";
    struct lq_queue_facts facts = {
        .arguments = &exchange->arguments,
        .in_force =
            lq_policies_find(policies, LQ_TARGET_EXCHANGE, exchange->name)};
    struct lq_winner *const winner = &facts.in_force.policy;
    const char *const alternate = lq_setting_of(&facts, key).text;

    winner->policy = winner->rival;
    return winner->rival &&
           !lq_str_equal_or_null(lq_setting_of(&facts, key).text, alternate);
}

/* The neighbours that get less from an exchange afterwards: const char *, in
 * order. */
static struct lq_array find_losing(struct route_check *check,
                                   const struct lq_live_exchange *old,
                                   const struct lq_live_exchange *next)
{
    const char *const had = lq_router_alternate(check->former, old->name);
    const char *const has =
        had && has_tied_alternate(next, check->later_policies) &&
                !has_tied_alternate(old, check->former_policies)
            ? NULL
            : lq_router_alternate(check->later, old->name);
    /* a transient exchange loses its bindings when the broker restarts */
    const bool ends_all =
        (old->durable == LQ_LIVE_YES && next->durable == LQ_LIVE_NO) ||
        (old->internal == LQ_LIVE_NO && next->internal == LQ_LIVE_YES &&
         !is_fed(check, old->name));
    struct lq_line_set losing = lq_line_set_new(check->after->arena);

    /* a replaced exchange is in service before it gets its new bindings */
    if (old != next && !check->kept && !(check->kept = kept_router(check))) {
        return losing.items;
    }
    if (ends_all || !lq_str_equal(old->type, next->type)) {
        add_bound(check, old, next->type, ends_all, &losing);
    }
    if (had && (ends_all || !lq_str_equal_or_null(had, has))) {
        const struct substitutes substitutes = {
            old == next ? check->later : check->kept,
            {ends_all ? NULL : old->name, has}};

        add_reached(check, had, LQ_ANY_KEY, &substitutes, &losing);
    }
    lq_array_sort(&losing.items, lq_compare_names);
    return losing.items;
}

bool lq_refuse_lost_routes(const struct lq_topology *plan,
                           const struct lq_topology *earlier,
                           const struct lq_live *before,
                           const struct lq_live *after, struct lq_diags *diags)
{
    struct lq_policies former;
    struct lq_policies later;
    struct route_check check = {.plan = plan,
                                .earlier = earlier,
                                .before = before,
                                .after = after,
                                .former_policies = &former,
                                .later_policies = &later,
                                .former = router_of(before, &former),
                                .later = router_of(after, &later),
                                .others = lq_neighbour_queues(plan, after)};
    bool refuses = false;

    for (size_t i = 0;
         check.former && check.later && i < before->exchanges.count; ++i) {
        const struct lq_live_exchange *const old =
            lq_live_exchange_at(before, i);
        const struct lq_live_exchange *const next =
            lq_live_exchange(after, old->name);
        const struct lq_array losing =
            next && *old->name && !lq_name_is_road(old->name)
                ? find_losing(&check, old, next)
                : (struct lq_array){0};
        struct lq_few names = {.count = 0};

        for (size_t k = 0; k < losing.count; ++k) {
            lq_few_add(&names, lq_array_pointer(&losing, k));
        }
        if (names.count == 0) {
            continue;
        }
        const struct lq_exchange *const planned =
            lq_managed_exchange(plan, old->name);
        lq_error(diags, planned ? planned->place : NULL,
                 "%s, which the files do not have, would stop getting "
                 "messages from exchange '%s'; keep that exchange and its "
                 "policy as they are, and bind an exchange of your own to it "
                 "in a definitions file: " LQ_SEE_SAME_EVENT,
                 lq_few_text(&names, diags->arena), old->name);
        refuses = true;
    }
    return refuses;
}
