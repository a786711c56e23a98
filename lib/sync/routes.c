/* What a plan does to the routes of messages, seen as a whole. */
#include "sync/run.h"

#include "apply/policy_guard.h"
#include "base/text.h"
#include "graph/change.h"
#include "live/planned.h"
#include "migrate/routes.h"
#include "prune/retire.h"
#include "steps/deployed.h"

/* Equal for bindings that take the same messages, wherever they lead. */
static const char *key_id(const char *vhost, struct lq_binding binding,
                          struct lq_arena *arena)
{
    binding.destination = vhost ? vhost : "";
    binding.to_exchange = false;
    return lq_planned_binding_id(&binding, arena);
}

/* Takes the missing bindings with an `unbound` key out of a vhost's plan. */
static void hold_bindings(struct lq_steps_run *run, struct lq_vhost *vhost,
                          const struct lq_map *unbound)
{
    struct lq_arena *const arena = run->diags->arena;
    struct lq_topology *const plan =
        lq_clone(arena, vhost->plan, sizeof(*plan));
    struct lq_binding_index bound = {lq_run_reading(run, vhost),
                                     {.arena = arena}};
    struct lq_array rest = {.item_size = sizeof(struct lq_binding)};

    for (size_t i = 0; plan && i < plan->binding_count; ++i) {
        const struct lq_binding *const at = &plan->bindings[i];

        if (lq_map_get(unbound, key_id(vhost->name, *at, arena)) &&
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
            lq_array_add(&rest, at, arena);
        }
    }
    if (plan) {
        plan->bindings = rest.items;
        plan->binding_count = rest.count;
        vhost->plan = plan;
    }
}

bool lq_run_hold_moved_keys(struct lq_steps_run *run)
{
    struct lq_arena *const arena = run->diags->arena;
    struct lq_map unbound = {.arena = arena};

    for (size_t i = 0; i < run->plan.steps.items.count; ++i) {
        const struct lq_step *const step = lq_step_at(&run->plan.steps, i);

        if (step->prunes && step->binding) {
            (void)lq_map_keep(&unbound,
                              key_id(step->vhost, *step->binding, arena), step);
        }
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

static void add_risk(struct lq_change_plan *plan, const char *code,
                     const char *vhost, const char *text,
                     struct lq_arena *arena)
{
    text = lq_text_in_vhost(lq_shown(arena, text), vhost, arena);
    lq_array_add(&plan->risks, &(struct lq_risk){code, text, text, true},
                 arena);
}

/*
 * Whether the backlog of a queue is no obstacle: the queue is exclusive or
 * retired, or its migration knows better than its bindings.
 */
static bool is_settled(const struct lq_steps_run *run, const char *vhost,
                       const struct lq_graph_change *routes,
                       const struct lq_queue_node *old,
                       const struct lq_queue_node *new)
{
    const char *const name = old->queue->name;
    bool settled = old->queue->exclusive == LQ_LIVE_YES;

    for (size_t i = 0; i < run->parts.count; ++i) {
        const struct lq_run_part *const part = lq_part_at(run, i);

        if (part->vhost.all && lq_str_equal_or_null(part->vhost.name, vhost)) {
            settled |= part->migration
                           ? lq_routes_are_kept(&part->migration->flows, routes,
                                                old, new)
                           : lq_is_retired(&part->about, name);
        }
    }
    return settled;
}

/*
 * Refuses if a queue has messages, which `text` says to lose their way out. No
 * planner sees that if it takes the steps of several, or a second queue.
 */
static enum lq_status refuse_backlog(struct lq_steps_run *run,
                                     const char *vhost, const char *queue,
                                     const char *text)
{
    struct lq_session session = {.client = NULL};
    struct lq_depth depth = lq_depth_of(queue);
    struct lq_drop_consent consent = {.given = false};
    enum lq_status status = lq_drop_consent_read(run->migrate->expect_dropped,
                                                 run->diags, &consent);

    lq_survey_enter(&run->survey, vhost);
    lq_session_use(&session, run->survey.client);
    status = status == LQ_OK ? lq_session_connect(&session) : status;
    status = status == LQ_OK ? lq_depth_read(&session, &depth, 1) : status;
    if (status == LQ_OK && depth.total.value > consent.most) {
        run->refused = true;
        (void)lq_error(
            run->diags, NULL, "%s: keep that route in the file, %s", text,
            lq_drop_advice(&consent, depth.total.value, run->diags->arena));
    }
    lq_session_close(&session);
    lq_survey_enter(&run->survey, NULL);
    return status;
}

/* Judges the messages that a queue has now, and those that it gets later. */
static enum lq_status check_queue(struct lq_steps_run *run, const char *vhost,
                                  const struct lq_graph_change *routes,
                                  const struct lq_queue_node *old,
                                  const struct lq_queue_node *new)
{
    struct lq_arena *const arena = run->diags->arena;
    struct lq_array keys = lq_queue_keys(&routes->after, new);
    const char *key = lq_stranded_key(routes, old, new, &keys);

    /* no message had a new key, so none had a route with that key */
    if (!key && old->out && old->routed != LQ_MATCH_NO &&
        new->routed == LQ_MATCH_NO) {
        key = new->worst_key.text;
    }
    if (key) {
        add_risk(
            &run->plan, "dead-letters-dropped", vhost,
            lq_format(
                arena,
                "from now on, a rejected or expired message is dropped: %s",
                lq_stranded_text(old, new, key, arena)),
            arena);
    }
    keys = lq_queue_keys(&routes->before, old);
    key = lq_stranded_key(routes, old, new, &keys);
    return key && run->migrate && !run->refused &&
                   !is_settled(run, vhost, routes, old, new)
               ? refuse_backlog(run, vhost, old->queue->name,
                                lq_stranded_text(old, new, key, arena))
               : LQ_OK;
}

enum lq_status lq_run_check_routes(struct lq_steps_run *run, const char *vhost,
                                   const struct lq_live *before)
{
    struct lq_arena *const arena = run->diags->arena;
    struct lq_change_plan *const plan = &run->plan;
    struct lq_steps steps = {.items.item_size = sizeof(struct lq_step)};
    struct lq_live after = *before;
    struct lq_graph_change routes;
    enum lq_status status = LQ_OK;

    for (size_t i = 0; i < plan->steps.items.count; ++i) {
        if (lq_str_equal_or_null(lq_step_at(&plan->steps, i)->vhost, vhost)) {
            lq_steps_add(&steps, lq_step_at(&plan->steps, i), arena);
        }
    }
    if (steps.items.count == 0 || before->queues.count == 0 ||
        lq_live_take_steps(&after, &steps) != LQ_OK ||
        lq_graph_change_build(before, &after, arena, &routes) != LQ_OK) {
        return lq_arena_status(arena, LQ_OK);
    }
    for (size_t i = 0; i < routes.after.count && status == LQ_OK; ++i) {
        const struct lq_queue_node *const new = &routes.after.nodes[i];
        const struct lq_queue_node *const old =
            lq_graph_node(&routes.before, lq_present_name(new->queue));

        status = old ? check_queue(run, vhost, &routes, old, new) : LQ_OK;
    }
    for (size_t i = 0; i < steps.items.count; ++i) {
        const struct lq_step *const step = lq_step_at(&steps, i);

        /* the deletion of an exchange, or of a bucket, has a risk of its own */
        if (step->kind == LQ_STEP_UNBIND && step->role != LQ_ROLE_RETRY &&
            lq_live_exchange(&after, step->binding->source) &&
            lq_loses_publishers(&routes, step->binding)) {
            add_risk(
                plan, "unbound", vhost,
                lq_format(arena,
                          "what is still published with key '%s' is dropped, "
                          "since no queue gets it from exchange '%s'",
                          step->binding->routing_key, step->binding->source),
                arena);
        }
    }
    return status;
}
