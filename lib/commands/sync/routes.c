/* Holds back the binding of a key that moves until its former binding goes. */
#include "commands/sync/run.h"

#include "change/prune/renamed.h"
#include "core/base/text.h"
#include "core/state/planned.h"

/* Takes the missing bindings with an `unbound` key out of a vhost's plan. */
static void hold_bindings(struct lq_steps_run *run, struct lq_vhost *vhost,
                          const struct lq_map *unbound)
{
    struct lq_arena *const arena = run->diags->arena;
    struct lq_topology *const plan =
        lq_clone(arena, vhost->plan, sizeof(*plan));
    struct lq_binding_index bound = {lq_run_reading(run, vhost),
                                     {.arena = arena}};
    struct lq_binding *const rest =
        lq_alloc_array(arena, vhost->plan->binding_count, sizeof(*rest));
    size_t count = 0;

    if (!plan || !rest) {
        return;
    }
    for (size_t i = 0; i < plan->binding_count; ++i) {
        const struct lq_binding *const at = &plan->bindings[i];

        if (lq_map_get(unbound, lq_route_id(*at, vhost->name, arena)) &&
            at->ownership != LQ_EXTERNAL &&
            lq_binding_index_has(&bound, at) == LQ_LIVE_NO) {
            lq_steps_add(&run->held,
                         &(struct lq_step){.kind = LQ_STEP_BIND,
                                           .name = at->destination,
                                           .binding = at,
                                           .vhost = vhost->name,
                                           .logical = at->logical,
                                           .takes_key = true},
                         arena);
        } else {
            rest[count++] = *at;
        }
    }
    plan->bindings = rest;
    plan->binding_count = count;
    vhost->plan = plan;
}

/*
 * Adds to the set `unbound` the lq_route_id() of each binding that the steps
 * delete in a vhost, and of each new binding that takes its keys over.
 */
static void note_unbound(const struct lq_steps_run *run,
                         const struct lq_vhost *vhost, struct lq_map *unbound)
{
    struct lq_arena *const arena = run->diags->arena;
    const struct lq_live *const live = lq_run_reading(run, vhost);
    struct lq_new_routes routes = {.plan = NULL}; /* made on first use */

    for (size_t i = 0; i < run->plan.steps.items.count; ++i) {
        const struct lq_step *const step = lq_step_at(&run->plan.steps, i);

        if (!step->prunes || !step->binding ||
            !lq_str_equal_or_null(step->vhost, vhost->name)) {
            continue;
        }
        if (!routes.plan) {
            routes = lq_new_routes(vhost->plan, live);
        }
        const struct lq_array taking = lq_routes_taking(&routes, step->binding);

        lq_map_keep(unbound, lq_route_id(*step->binding, step->vhost, arena),
                    step);
        for (size_t k = 0; k < taking.count; ++k) {
            const struct lq_binding *const at = lq_array_pointer(&taking, k);

            lq_map_keep(unbound, lq_route_id(*at, step->vhost, arena), step);
        }
    }
}

bool lq_run_hold_moved_keys(struct lq_steps_run *run)
{
    struct lq_arena *const arena = run->diags->arena;
    struct lq_map unbound = {.arena = arena};

    for (const struct lq_vhost *at = &run->wanted.first; at; at = at->next) {
        note_unbound(run, at, &unbound);
    }
    for (struct lq_vhost *at = &run->early.first; at && unbound.count > 0;) {
        struct lq_vhost *const next =
            at->next ? lq_clone(arena, at->next, sizeof(*next)) : NULL;

        hold_bindings(run, at, &unbound);
        at->next = next;
        at = next;
    }
    return run->held.items.count > 0 && !arena->failed;
}

struct lq_run_part *lq_run_part_in(const struct lq_steps_run *run,
                                   const char *vhost, bool migration)
{
    for (size_t i = 0; i < run->parts.count; ++i) {
        struct lq_run_part *const part = lq_part_at(run, i);

        if (part->vhost.all && lq_str_equal_or_null(part->vhost.name, vhost) &&
            (part->migration != NULL) == migration) {
            return part;
        }
    }
    return NULL;
}
