/* What a plan does to the routes of messages, seen as a whole. */
#include "sync/run.h"

#include "apply/policy_guard.h"
#include "apply/policy_risk.h"
#include "base/quantity.h"
#include "base/text.h"
#include "live/planned.h"
#include "migrate/routes.h"
#include "prune/renamed.h"
#include "prune/retire.h"
#include "steps/deployed.h"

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
            lq_map_keep(&unbound,
                        lq_route_id(*step->binding, step->vhost, arena), step);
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

bool lq_run_needs_keys(const struct lq_steps_run *run,
                       const struct lq_vhost *vhost)
{
    const struct lq_topology *const plan = vhost->plan;
    const struct lq_own_policies policies = {NULL, plan->policies,
                                             plan->policy_count};
    struct lq_array risks = {.count = 0};
    bool needs = false;

    if (policies.count > 0 && lq_diff_drift(&run->drift->diff) > 0 &&
        lq_policy_list_risks(&policies, false, plan, lq_run_reading(run, vhost),
                             run->diags->arena, &risks) == LQ_OK) {
        for (size_t i = 0; i < risks.count; ++i) {
            needs |= ((struct lq_policy_risk *)risks.items)[i].by_key;
        }
    }
    return needs;
}

const struct lq_run_part *lq_run_part_in(const struct lq_steps_run *run,
                                         const char *vhost, bool migration)
{
    for (size_t i = 0; i < run->parts.count; ++i) {
        const struct lq_run_part *const part = lq_part_at(run, i);

        if (part->vhost.all && lq_str_equal_or_null(part->vhost.name, vhost) &&
            (part->migration != NULL) == migration) {
            return part;
        }
    }
    return NULL;
}

struct route_check {
    struct lq_steps_run *run;
    struct lq_drop_consent consent;
    /* Messages that lose their way out by a queue's new arguments; and the
       others, which the guard of the policies may have counted too. */
    uint64_t by_arguments;
    uint64_t others;
    /* The vhost at hand. */
    const char *vhost;
    const struct lq_run_part *migration; /* or NULL */
    const struct lq_run_part *deletions; /* or NULL */
    struct lq_map retained;              /* set of their retained queues */
    struct lq_graph_change routes;
};

static void add_risk(const struct route_check *check, const char *code,
                     const char *text)
{
    struct lq_arena *const arena = check->run->diags->arena;

    text = lq_text_in_vhost(lq_shown(arena, text), check->vhost, arena);
    lq_array_add(&check->run->plan.risks,
                 &(struct lq_risk){code, text, text, true}, arena);
}

/* The deletions keep the routes that the messages of such a queue need. */
static bool is_retired(const struct route_check *check,
                       const struct lq_queue_node *node)
{
    const char *const name = node->queue->name;

    return check->deletions && (lq_is_retired(&check->deletions->about, name) ||
                                lq_map_get(&check->retained, name));
}

/*
 * Judges the messages that a queue gets later. If the file leaves its
 * dead-letter settings alone, and a migration takes away what they lead to, the
 * loss is not meant.
 */
static void check_later_messages(const struct route_check *check,
                                 const struct lq_queue_node *old,
                                 const struct lq_queue_node *new)
{
    struct lq_diags *const diags = check->run->diags;
    const struct lq_array keys = lq_queue_keys(&check->routes.after, new);
    const char *const key = lq_stranded_key(&check->routes, old, new, &keys);
    const bool is_cut =
        old->routed != LQ_MATCH_NO && new->routed == LQ_MATCH_NO;

    /* no message had a new key, so none had a route with that key */
    if (!key && !(is_cut && old->out)) {
        return;
    }
    const char *const text = lq_stranded_text(
        old, new, key ? key : new->worst_key.text, diags->arena);
    if (key && is_cut && check->migration && !is_retired(check, old) &&
        !lq_rerouted_by(&old->facts, &new->facts)) {
        lq_error(diags, NULL,
                 "%s: add a binding for it to the file, or change the "
                 "queue's dead-letter settings",
                 text);
    }
    add_risk(
        check, "dead-letters-dropped",
        lq_format(diags->arena,
                  "from now on, a rejected or expired message is dropped: %s",
                  text));
}

static enum lq_status count_queue(const struct lq_steps_run *run,
                                  const char *queue, uint64_t *out)
{
    struct lq_session session = {.client = NULL};
    struct lq_depth depth = lq_depth_of(queue);

    lq_session_use(&session, run->survey.client);
    enum lq_status status = lq_session_connect(&session);
    status = status == LQ_OK ? lq_depth_read(&session, &depth, 1) : status;
    lq_session_close(&session);
    *out = depth.total.value;
    return status;
}

/*
 * Judges the messages that a queue has now. Unless a migration has counted or
 * drains them, the queue's bindings stand for their keys.
 */
static enum lq_status check_backlog(struct route_check *check,
                                    const struct lq_queue_node *old,
                                    const struct lq_queue_node *new)
{
    const char *const name = old->queue->name;
    const struct lq_flows *const flows =
        check->migration ? &check->migration->migration->flows : NULL;
    const struct lq_backlog *const backlog =
        flows ? lq_map_get(&flows->backlog_index, name) : NULL;
    const char *const setting = lq_rerouted_by(&old->facts, &new->facts);
    uint64_t *const sum = setting &&
                                  !lq_setting_of(&old->facts, setting).policy &&
                                  !lq_setting_of(&new->facts, setting).policy
                              ? &check->by_arguments
                              : &check->others;
    struct lq_waiting waiting = {.messages = 0};
    enum lq_status status = LQ_OK;

    if (old->queue->exclusive == LQ_LIVE_YES || is_retired(check, old)) {
        return LQ_OK;
    }
    if (backlog) {
        waiting = lq_waiting_in(flows, backlog);
    }
    if (waiting.messages == 0 && !(backlog && backlog->is_own)) {
        waiting.keys = lq_queue_keys(&check->routes.before, old);
        if (lq_stranded_key(&check->routes, old, new, &waiting.keys)) {
            status = count_queue(check->run, name, &waiting.messages);
        }
    }
    *sum += lq_waiting_check(&check->routes, old, new, &waiting,
                             check->consent.most, check->run->diags);
    return status;
}

static enum lq_status check_vhost(struct route_check *check, const char *vhost,
                                  const struct lq_live *before)
{
    struct lq_steps_run *const run = check->run;
    struct lq_arena *const arena = run->diags->arena;
    const struct lq_steps *const steps = &run->plan.steps;
    struct lq_graph_change *const routes = &check->routes;
    struct lq_live after = *before;
    enum lq_status status = LQ_OK;

    if (steps->items.count == 0 || before->queues.count == 0 ||
        lq_live_take_steps(&after, steps) != LQ_OK ||
        lq_graph_change_build(before, &after, arena, routes) != LQ_OK) {
        return lq_arena_status(arena, LQ_OK);
    }
    check->vhost = vhost;
    check->migration = lq_run_part_in(run, vhost, true);
    check->deletions = lq_run_part_in(run, vhost, false);
    lq_map_init(&check->retained, arena);
    for (size_t i = 0;
         check->deletions && i < check->deletions->retained.items.count; ++i) {
        const struct lq_step *const step =
            lq_step_at(&check->deletions->retained, i);

        if (step->kind == LQ_STEP_DELETE_QUEUE) {
            lq_map_keep(&check->retained, step->name, step);
        }
    }
    lq_survey_enter(&run->survey, vhost);
    for (size_t i = 0; i < routes->after.count && status == LQ_OK; ++i) {
        const struct lq_queue_node *const new = &routes->after.nodes[i];
        const struct lq_queue_node *const old =
            lq_graph_node(&routes->before, lq_present_name(new->queue));

        if (old) {
            check_later_messages(check, old, new);
            /* prune alone keeps the routes that messages need */
            status = run->migrate ? check_backlog(check, old, new) : LQ_OK;
        }
    }
    lq_survey_enter(&run->survey, NULL);
    for (size_t i = 0; i < steps->items.count; ++i) {
        const struct lq_step *const step = lq_step_at(steps, i);

        /* the deletion of an exchange, or of a bucket, has a risk of its own;
           and nobody publishes to the DLQ of a removed entry */
        if (step->kind == LQ_STEP_UNBIND && step->role != LQ_ROLE_RETRY &&
            !(run->wanted.owner &&
              !lq_str_equal(lq_name_entry(step->name, arena), step->name)) &&
            lq_str_equal_or_null(step->vhost, vhost) &&
            lq_live_exchange(&after, step->binding->source) &&
            lq_loses_publishers(routes, step->binding)) {
            add_risk(
                check, "unbound",
                lq_format(arena,
                          "what is still published with key '%s' is dropped, "
                          "since no queue gets it from exchange '%s'",
                          step->binding->routing_key, step->binding->source));
        }
    }
    return status;
}

enum lq_status lq_run_check_routes(struct lq_steps_run *run)
{
    struct lq_diags *const diags = run->diags;
    const size_t errors = diags->error_count;
    struct route_check check = {.run = run};
    enum lq_status status =
        lq_drop_consent_read(run->migrate ? run->migrate->expect_dropped : NULL,
                             diags, &check.consent);

    lq_array_init(&run->plan.risks, sizeof(struct lq_risk));
    /* only a sync has read the vhosts without a part */
    for (const struct lq_vhost *at = &run->wanted.first;
         run->apply && at && status == LQ_OK; at = at->next) {
        status = check_vhost(&check, at->name, lq_run_reading(run, at));
    }
    for (size_t i = 0; !run->apply && i < run->parts.count && status == LQ_OK;
         ++i) {
        const struct lq_run_part *const part = lq_part_at(run, i);

        status =
            check_vhost(&check, part->vhost.name,
                        part->migration ? &part->migration->exchanges.before
                                        : &part->session.live);
    }
    const uint64_t total =
        check.by_arguments + lq_max(run->dropped, check.others);
    const char *const advice =
        total > 0 ? lq_drop_advice(&check.consent, total, diags->arena) : NULL;
    if (advice) {
        lq_error(diags, NULL, "%s", advice);
    }
    run->refused |= diags->error_count > errors;
    return status;
}
