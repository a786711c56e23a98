#include "change/loss/empty_keys.h"

#include "core/base/text.h"
#include "core/routing/router.h"
#include "core/state/planned.h"

/* The set of lq_binding_ends_id() of the bindings with a key, or without. */
static struct lq_map ends_of(const struct lq_live *live, bool with_key,
                             struct lq_arena *arena)
{
    struct lq_map ends = {.arena = arena};

    for (size_t i = 0; i < live->bindings.count; ++i) {
        const struct lq_live_binding *const at = lq_live_binding_at(live, i);
        const struct lq_binding binding = {.source = at->source,
                                           .destination = at->destination,
                                           .to_exchange = at->to_exchange};

        if ((*at->routing_key != '\0') == with_key) {
            lq_map_keep(&ends, lq_binding_ends_id(&binding, arena), at);
        }
    }
    return ends;
}

bool lq_refuse_empty_keys(const struct lq_topology *plan,
                          const struct lq_live *before,
                          const struct lq_live *after, struct lq_diags *diags)
{
    struct lq_arena *const arena = diags->arena;
    struct lq_map had_empty_key = {0};
    struct lq_map has_key = {0};
    bool refuses = false;

    for (size_t i = 0; i < plan->binding_count; ++i) {
        const struct lq_binding *const at = &plan->bindings[i];

        if (*at->routing_key ||
            !lq_routes_as(before, at->source, "fanout, headers") ||
            !lq_routes_as(after, at->source, "direct, topic")) {
            continue;
        }
        if (!has_key.arena) {
            had_empty_key = ends_of(before, false, arena);
            has_key = ends_of(after, true, arena);
        }
        const struct lq_live_queue *const queue =
            at->to_exchange ? NULL : lq_live_queue(after, at->destination);
        struct lq_binding former = *at;

        former.destination = queue ? lq_present_name(queue) : at->destination;
        if (lq_map_get(&had_empty_key, lq_binding_ends_id(&former, arena)) &&
            !lq_map_get(&has_key, lq_binding_ends_id(at, arena))) {
            lq_error(diags, at->place,
                     "the %s would match only messages without a key under the "
                     "new type",
                     lq_binding_subject(at, arena));
            lq_way_out(diags, "write %s",
                       lq_routes_as(after, at->source, "topic")
                           ? "the key '#' for all messages"
                           : "each key that publishers use");
            lq_way_out(diags, "if publishers send no key, first delete that "
                              "binding on the broker");
            refuses = true;
        }
    }
    return refuses;
}
