#include "change/apply/policy_guard.h"

#include "change/loss/neighbour_limits.h"
#include "change/loss/neighbours.h"
#include "core/base/text.h"
#include "core/policy/risk.h"
#include "core/state/planned.h"

/* Judges the links of the exchange that a loss names. */
static void judge_links(const struct lq_backlogs *backlogs,
                        const struct lq_vhost_change *change,
                        struct lq_message_loss *loss,
                        struct lq_drop_consent *consent)
{
    const struct lq_queue_graph *const last =
        lq_array_at(&change->states, change->states.count - 1);
    const char *const policy = loss->cause.policy;

    for (size_t i = 0; i < backlogs->links.count; ++i) {
        struct lq_link_backlog *const link = lq_array_at(&backlogs->links, i);

        if (link->reported || !lq_str_equal(link->exchange, loss->queue) ||
            !lq_str_equal(link->vhost, backlogs->client->vhost)) {
            continue;
        }
        const char *const text =
            lq_format(change->arena, "the change %s", link->text);

        link->reported = true;
        /* nobody can agree to an unknown number, but a deletion can wait */
        if (link->messages.value > 0 ||
            (!link->messages.known &&
             !lq_policy_named(&last->policies, policy))) {
            lq_loss_report(change, loss, text,
                           link->messages.known &&
                               lq_drop_count(consent, link->vhost, link->id,
                                             link->messages.value),
                           backlogs->client->diags);
        } else {
            lq_warning(backlogs->client->diags, NULL, "policy '%s': %s", policy,
                       text);
        }
    }
}

enum lq_status lq_change_guard(struct lq_session *session,
                               const struct lq_vhost_change *change,
                               bool may_spend, struct lq_drop_consent *consent,
                               struct lq_array *out)
{
    struct lq_backlogs backlogs = {.client = session->client};
    enum lq_status status = lq_losses_count(session, change, may_spend, out);

    if (status == LQ_OK) {
        lq_losses_judge(change, out, consent, session->diags);
    }
    for (size_t i = 0; status == LQ_OK && i < out->count; ++i) {
        struct lq_message_loss *const loss = lq_array_at(out, i);

        /* a later check may see only a part of the run */
        if (loss->remedy && !change->is_rechecked) {
            loss->refusal = lq_with_cause(loss, loss->text, change->arena);
            lq_error(session->diags, NULL, "%s; %s", loss->refusal,
                     loss->remedy);
        }
        if (loss->kind == LQ_LOSS_LINK) {
            status = lq_backlogs_read(&backlogs);
            judge_links(&backlogs, change, loss, consent);
        }
    }
    return lq_arena_status(change->arena, status);
}

void lq_live_take_operator_policy(struct lq_live *live,
                                  const struct lq_record *record, bool deletes)
{
    const struct lq_array old = live->operator_policies;
    struct lq_policy wanted;
    const struct lq_live_policy *policy =
        !deletes && lq_record_policy(record, live->arena, &wanted)
            ? lq_live_policy_of(&wanted, live->arena)
            : NULL;

    lq_array_init(&live->operator_policies, old.item_size);
    if (policy) {
        lq_array_add(&live->operator_policies, &policy, live->arena);
    }
    for (size_t i = 0; i < old.count; ++i) {
        policy = lq_live_policy_at(&old, i);
        if (!lq_json_text_is(record->fields, "name", policy->name)) {
            lq_array_add(&live->operator_policies, &policy, live->arena);
        }
    }
}

/*
 * Whether the operator policies of `then` may drop messages of a queue before
 * the run has set its other policies. Only a TTL is safe: on a queue that has a
 * route, or that nothing leads to until `last`.
 */
static bool needs_policies_first(const struct lq_queue_graph *now,
                                 const struct lq_policies *then,
                                 const struct lq_queue_graph *last)
{
    for (size_t i = 0; i < now->count; ++i) {
        const struct lq_queue_node *const node = &now->nodes[i];
        const struct lq_queue_node *const will =
            lq_graph_node(last, node->queue->name);
        const struct lq_queue_facts facts = lq_facts_of_live(node->queue, then);
        const unsigned risks = lq_risks_of(&node->facts, &facts);
        const bool has_route = node->exchange && node->routed == LQ_MATCH_YES;
        /* a queue that gets no route to it may have publishers by name */
        const bool is_unused = !node->bindings && !node->in &&
                               !lq_node_is_consumed(node) && will &&
                               (will->bindings || will->in);

        if (facts.in_force.operator_policy.rival ||
            (risks && !(risks == LQ_RISK_TTL && (has_route || is_unused)))) {
            return true;
        }
    }
    return false;
}

void lq_advance_operator_ttls(const struct lq_records_job *records,
                              const struct lq_topology *plan,
                              const struct lq_live *live,
                              const struct lq_live *future)
{
    struct lq_arena *const arena = live->arena;
    struct lq_queue_graph now = {.live = NULL};
    struct lq_queue_graph last;
    struct lq_live early = *live; /* with the policies that are advanced */
    struct lq_live deployed;

    for (struct lq_record_step *step =
             lq_map_get(&records->pending, live->vhost);
         step; step = step->next) {
        const json_t *const definition =
            json_object_get(step->record->fields, "definition");
        struct lq_live after = early;
        struct lq_policies then;

        if (step->record->kind != LQ_RECORD_OPERATOR_POLICY ||
            !json_object_get(definition, "message-ttl")) {
            continue;
        }
        if (!now.live) {
            if (lq_live_as_planned(plan, live, arena, &deployed) != LQ_OK) {
                return;
            }
            deployed.policies = future->policies;
            if (lq_queue_graph_build(&deployed, arena, &last) != LQ_OK ||
                lq_queue_graph_build(live, arena, &now) != LQ_OK) {
                return;
            }
        }
        lq_live_take_operator_policy(&after, step->record, false);
        if (lq_policies_init(&then, &after, arena) != LQ_OK) {
            return;
        }
        then.operator_policies.reports = NULL; /* a tie is decided anew */
        if (!needs_policies_first(&now, &then, &last)) {
            step->phase = LQ_RECORDS_EARLY;
            early = after;
        }
    }
}

/* Whether a queue has got its first binding, or its first source of dead
 * letters. */
static bool has_new_feed(const struct lq_queue_node *node,
                         const struct lq_queue_node *first)
{
    if (!first) {
        return node->bindings || node->in;
    }
    return (node->bindings && !first->bindings) || (node->in && !first->in);
}

void lq_warn_late_ttls(const struct lq_vhost_change *change,
                       struct lq_diags *diags)
{
    const struct lq_queue_graph *const states = change->states.items;

    for (size_t k = 1; k < change->states.count; ++k) {
        for (size_t i = 0; i < states[k].count; ++i) {
            const struct lq_queue_node *const node = &states[k].nodes[i];
            const char *const name = node->queue->name;
            const struct lq_queue_node *const was =
                lq_graph_node(&states[k - 1], name);

            if (node->ttl < 0 || !was || was->ttl >= 0 ||
                !lq_relies_on_ttl(node)) {
                continue;
            }
            const struct lq_live_policy *const ttl =
                lq_setting_of(&node->facts, "x-message-ttl").policy;
            const struct lq_live_policy *const former =
                was->facts.in_force.policy.policy;
            /* the order of deletions depends on their priorities alone */
            const bool is_deleted =
                former && !lq_policy_named(&states[k].policies, former->name);

            if (ttl && has_new_feed(is_deleted ? node : was,
                                    lq_graph_node(states, name))) {
                lq_warning(diags, NULL,
                           "queue '%s' may get messages before it gets the TTL "
                           "of policy '%s'; these never expire, and block "
                           "later messages: deploy the TTL first, and the "
                           "routes to the queue in a second run",
                           name, ttl->name);
            }
        }
    }
}

enum lq_status lq_policy_require_tag(const struct lq_client *client,
                                     const char *verb)
{
    const char *lack = NULL;
    const enum lq_status status =
        lq_management_find_tag(client->management, "policymaker", &lack);

    if (status != LQ_OK || !lack || !*lack) {
        return status;
    }
    lq_error(client->diags, NULL, "cannot %s policies; %s", verb, lack);
    return LQ_REFUSED;
}

/* Makes a conflict of the write that a refused loss names. */
static void mark_conflict(struct lq_policy_job *job,
                          struct lq_records_job *records,
                          const struct lq_array *operators,
                          const struct lq_message_loss *loss)
{
    job->conflict = true;
    for (size_t i = 0; i < job->order.count; ++i) {
        const struct lq_policy *const policy = job->order.writes[i]->wanted;

        if (lq_str_equal_or_null(policy->name, loss->cause.policy)) {
            lq_policy_job_mark_conflict(
                job, (size_t)(policy - job->policies->list), loss->refusal);
        }
    }
    for (size_t i = 0; loss->cause.policy && i < operators->count; ++i) {
        struct lq_record_step *const step = lq_array_pointer(operators, i);

        if (lq_json_text_is(step->record->fields, "name", loss->cause.policy)) {
            lq_records_mark_conflict(records, step, loss->refusal);
        }
    }
}

enum lq_status lq_policy_guard(struct lq_policy_job *job,
                               struct lq_records_job *records,
                               const struct lq_topology *plan,
                               const struct lq_live *live,
                               struct lq_drop_consent *consent)
{
    struct lq_arena *const arena = job->diags->arena;
    struct lq_array operators = {.item_size = sizeof(void *)};
    struct lq_live after = job->after.arena ? job->after : *live;
    struct lq_live between = after; /* before the late operator policies */
    struct lq_session session = {.client = NULL};
    struct lq_array losses;

    for (struct lq_record_step *step =
             lq_map_get(&records->pending, job->client->vhost);
         step; step = step->next) {
        if (step->record->kind == LQ_RECORD_OPERATOR_POLICY &&
            step->outcome.result == LQ_PENDING) {
            lq_live_take_operator_policy(&after, step->record, false);
            lq_array_add(&operators, &step, arena);
            if (step->phase == LQ_RECORDS_EARLY) {
                lq_live_take_operator_policy(&between, step->record, false);
            }
        }
    }
    if (!job->after.arena && operators.count == 0) {
        return LQ_OK;
    }
    struct lq_vhost_change change =
        lq_vhost_change_of(live, lq_whole(plan), arena);

    if (job->after.arena && operators.count > 0) {
        lq_vhost_change_add(&change, &between);
    }
    lq_vhost_change_add(&change, &after);
    lq_session_use(&session, job->client);
    const enum lq_status status =
        lq_change_guard(&session, &change, false, consent, &losses);

    lq_session_close(&session);
    for (size_t i = 0; i < losses.count; ++i) {
        const struct lq_message_loss *const loss = lq_array_at(&losses, i);

        if (loss->refusal) {
            mark_conflict(job, records, &operators, loss);
        }
    }
    if (status == LQ_OK) {
        job->conflict |= lq_refuse_lost_routes(lq_whole(plan), NULL, live,
                                               &after, job->diags);
    }
    if (!job->conflict) {
        lq_losses_warn(&losses, job->diags);
        lq_warn_neighbour_limits(&change, job->diags);
        lq_warn_late_ttls(&change, job->diags);
    }
    return status;
}

/* Refuses the step for each loss, or warns of it. */
static void judge_record(struct lq_records_job *records,
                         struct lq_record_step *step,
                         struct lq_drop_consent *consent,
                         const struct lq_array *losses)
{
    struct lq_arena *const arena = records->diags->arena;
    const struct lq_record *const record = step->record;

    for (size_t i = 0; i < losses->count; ++i) {
        struct lq_link_backlog *const loss = lq_array_pointer(losses, i);
        const char *const id =
            loss->id ? loss->id : lq_format(arena, "%zu %s", i, record->id);

        if (!loss->reported &&
            !lq_drop_count(consent, loss->id ? loss->vhost : "", id,
                           loss->messages.value)) {
            lq_records_refuse(records, step,
                              lq_format(arena,
                                        "writing it %s; that needs '--expect'",
                                        loss->text));
        } else if (!loss->reported) {
            lq_warning(records->diags, &record->place, "%s: writing it %s",
                       lq_record_label(record, arena), loss->text);
        }
        loss->reported = true;
    }
}

enum lq_status lq_parameter_guard(struct lq_records_job *records,
                                  struct lq_drop_consent *consent,
                                  struct lq_backlogs *backlogs,
                                  const struct lq_topology *plan,
                                  const struct lq_live *live)
{
    struct lq_arena *const arena = records->diags->arena;
    struct lq_live after = {.arena = NULL};
    enum lq_status status = LQ_OK;

    for (struct lq_record_step *step = lq_map_get(&records->pending, "");
         step && status == LQ_OK; step = step->next) {
        const struct lq_record *const record = step->record;
        const json_t *const value = json_object_get(step->body, "value");
        struct lq_array losses = {.item_size =
                                      sizeof(struct lq_link_backlog *)};

        /* a new shovel has no queue yet */
        if (lq_str_equal(record->vhost, live->vhost) &&
            (step->actual || !json_object_get(value, "src-uri"))) {
            status = lq_record_backlogs(
                backlogs, step->actual ? step->actual : record, &losses);
        }
        if (status == LQ_OK && json_object_get(value, "dest-exchange")) {
            if (!after.arena) {
                status = lq_live_as_planned(plan, live, arena, &after);
            }
            status = lq_worse(
                status, lq_shovel_discards(backlogs, value, &after, &losses));
        }
        judge_record(records, step, consent, &losses);
    }
    return lq_arena_status(arena, status);
}
