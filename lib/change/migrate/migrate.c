#include "change/migrate/migrate.h"

#include "broker/read/defaults.h"
#include "broker/read/status.h"
#include "change/apply/policy_guard.h"
#include "change/migrate/check.h"
#include "change/migrate/handovers.h"
#include "change/migrate/lapses.h"
#include "change/migrate/preflight.h"
#include "change/steps/replicas.h"
#include "core/base/text.h"
#include "core/policy/unprotected.h"

/* Reads what decides whether the new queues can be declared. */
static enum lq_status read_limits(struct lq_migrate_job *job)
{
    struct lq_session *const session = job->session;
    const enum lq_status status =
        lq_live_ask_limits(session->management, &session->live);

    job->input.limited = session->live.has_max_queues;
    job->input.free_queues = (size_t)lq_live_queue_room(&session->live);
    return status == LQ_OK ? lq_live_ask_types(session->management,
                                               job->vhost->plan, &session->live)
                           : status;
}

/* Finds out whether the user may outrank the policies that there will be. */
static enum lq_status read_tags(struct lq_migrate_job *job)
{
    const char *lack = "";
    const enum lq_status status =
        job->future.policies.count > 0
            ? lq_management_find_tag(job->session->management, "policymaker",
                                     &lack)
            : LQ_OK;

    job->input.lacks_tag = lack != NULL;
    job->input.tag_advice = lack && *lack ? lack : NULL;
    return status;
}

/*
 * Compares and orders the policies as apply does. Those that need no new route
 * are the first steps, so that no queue is declared without them.
 */
static enum lq_status plan_policies(struct lq_migrate_job *job)
{
    const struct lq_topology *const plan = job->vhost->plan;
    const struct lq_write_order *const order = &job->policies.order;
    const struct lq_live *const live = &job->session->live;
    struct lq_arena *const arena = live->arena;
    struct lq_array written = {.item_size = sizeof(struct lq_policy)};
    const struct lq_policy_wants *wants = job->request->policies;

    job->future = *live;
    /* in a sync, the checks of apply give this warning */
    if (!wants && !job->request->syncs) {
        lq_warn_unprotected(plan, live, job->session->diags);
    } else if (!wants) {
        wants = lq_classic_policy_wants(job->wanted, job->vhost, live);
    }
    if (!wants && plan->policy_count == 0) {
        return LQ_OK;
    }
    job->policies =
        (struct lq_policy_job){.deletes_unplanned = job->request->owns_vhost,
                               .earlier = job->request->earlier,
                               .is_sync = job->request->syncs,
                               .diags = job->session->diags,
                               .client = job->session->client};
    enum lq_status status =
        lq_policy_job_compare(&job->policies, plan, wants, live);
    if (status == LQ_OK) {
        status = lq_policy_job_plan(&job->policies, plan, live);
    }
    if (status == LQ_OK && order->count > 0) {
        status = lq_policy_require_tag(job->session->client, "set");
    }
    if (status != LQ_OK) {
        return status;
    }
    lq_array_init(&job->late_policies.items, sizeof(struct lq_step));
    for (size_t i = 0; i < order->count; ++i) {
        const struct lq_policy *const policy = order->writes[i]->wanted;
        const char *const change =
            job->policies.steps[policy - job->policies.policies->list].change;
        const struct lq_step step = {.kind = LQ_STEP_SET_POLICY,
                                     .why = *change ? change : NULL,
                                     .name = policy->name,
                                     .policy = policy,
                                     .late = i >= order->early_count};

        lq_array_add(&written, policy, arena);
        lq_steps_add(step.late ? &job->late_policies : job->steps, &step,
                     arena);
    }
    job->input.late_policies = &job->late_policies;
    job->input.order = order;
    job->future =
        lq_live_with_policies(live, written.items, written.count, arena);
    return lq_arena_status(arena, LQ_OK);
}

/*
 * What a former plan left, which stays, but nothing that may be another plan's.
 */
static size_t count_extras(const struct lq_diff *extras)
{
    size_t count = 0;

    for (size_t i = 0; i < extras->findings.count; ++i) {
        const struct lq_finding *const finding = lq_diff_at(extras, i);
        const enum lq_finding_code code = finding->code;

        count += !lq_finding_is_of_gone(finding) &&
                 (code == LQ_QUEUE_ORPHANED || code == LQ_EXCHANGE_ORPHANED ||
                  code == LQ_BINDING_ORPHANED || code == LQ_BINDING_LEFT ||
                  code == LQ_BINDING_EXTRA);
    }
    return count;
}

/* A refusal leaves an earlier run's messages where they are. */
static void warn_if_unfinished(const struct lq_migration *migration,
                               bool members_online, struct lq_diags *diags)
{
    struct lq_replaced *const *const items = migration->replaced.items;
    bool unfinished = false;
    bool can_revert = false;

    for (size_t i = 0; i < migration->replaced.count; ++i) {
        if (items[i]->live[LQ_TEMPORARY] && !items[i]->renames) {
            unfinished = true;
            can_revert |= members_online && items[i]->why;
        }
    }
    if (unfinished) {
        lq_warning(diags, NULL,
                   "an earlier migration is unfinished, and messages may be in "
                   "queues named '*" LQ_TEMPORARY_SUFFIX "'%s",
                   can_revert
                       ? ": 'lilyq sync' with the former file moves them back"
                       : "");
    }
}

void lq_migrate_advise_apply(const struct lq_migrate_job *job)
{
    const struct lq_array *const items = &job->migration.replaced;
    bool is_starved = false;
    bool differs = false;

    for (size_t i = 0; i < items->count; ++i) {
        const struct lq_replaced *const item = lq_array_pointer(items, i);
        const struct lq_live_queue *const queue = item->live[LQ_ORIGINAL];

        /* apply would declare it, although a former member is offline */
        if (!queue || item->renames) {
            return;
        }
        differs |= item->why != NULL;
        is_starved |= item->is_starved && !queue->down;
    }
    if (is_starved && !lq_is_partitioned(&job->cluster.partition)) {
        lq_warning(job->session->diags, NULL,
                   "to give the consumers new messages until the node is back, "
                   "run 'lilyq apply' with %s; the temporary queues get these "
                   "messages too, so the run that finishes the migration "
                   "delivers them again",
                   differs ? "the file that fits the present queues, usually "
                             "the former file"
                           : "this file");
    }
}

/* Adds an error for each reason not to migrate, and updates the counts. */
static enum lq_status check(struct lq_migrate_job *job)
{
    struct lq_diags *const diags = job->session->diags;
    const size_t errors = diags->error_count;
    struct lq_flows *const flows = &job->flows;
    /* first, since a queue without a majority answers nothing else */
    enum lq_status status =
        lq_replicas_check(job->session, &job->migration.steps, &job->cluster);
    const bool members_online = status == LQ_OK;

    if (status == LQ_OK) {
        status = job->request->is_live ? lq_handovers_find(job)
                                       : lq_handovers_check_cancelled(job);
    }
    if (status == LQ_OK) {
        status =
            lq_flows_find(&job->input, &job->migration, diags->arena, flows);
        flows->diags = diags;
        flows->drain_millis = job->request->drain_millis;
    }
    if (status == LQ_OK) {
        status = lq_preflight_broker(job->session, &job->migration);
    }
    if (status == LQ_OK) {
        status = lq_preflight_count(job->session, flows);
    }
    if (status == LQ_OK) {
        lq_migration_check(&job->input, &job->migration, diags);
        status = lq_warn_of_quorum(job);
    }
    if (status == LQ_OK) {
        status = lq_preflight_messages(
            job->session, flows, job->request->dry_run,
            diags->error_count == errors && job->session->control);
    }
    if (status == LQ_OK) {
        lq_capacity_check(flows, diags);
        status = lq_disk_check(job->session, flows, &job->cluster, &job->disk);
    }
    if (diags->error_count > errors) {
        warn_if_unfinished(&job->migration, members_online, diags);
    }
    if (status == LQ_REFUSED && !members_online) {
        lq_migrate_advise_apply(job);
    }
    return status;
}

/* Whether the queues to replace have their leaders on several nodes. */
static bool is_spread(const struct lq_migrate_job *job)
{
    const char *first = NULL;

    for (size_t i = 0; i < job->migration.plan.queue_count; ++i) {
        const char *const node =
            lq_cluster_members(&job->cluster,
                               job->migration.plan.queues[i].name)
                .home;

        if (first && node && !lq_str_equal(node, first)) {
            return true;
        }
        first = first ? first : node;
    }
    return false;
}

enum lq_status lq_migrate_check(struct lq_migrate_job *job)
{
    struct lq_arena *const arena = job->session->diags->arena;
    struct lq_exchange_change *const *const changes =
        job->exchanges.items.items;
    const struct lq_diags *const diags = job->session->diags;
    enum lq_status status =
        lq_check_exchange_deletions(job->session, job->steps);

    if (status == LQ_OK) {
        status = lq_exchanges_count(&job->exchanges);
    }
    if (status == LQ_OK && job->exchanges.items.count > 0 &&
        job->session->control && diags->error_count == job->errors) {
        status = lq_preflight_exchanges(job->session, job->steps);
    }
    if (status == LQ_OK) {
        status = check(job);
    }
    if (status == LQ_OK) {
        status = lq_migration_plan(&job->input, arena, &job->migration);
    }
    if (status == LQ_OK) {
        lq_flows_mark(&job->flows, &job->migration.steps, NULL);
    }
    for (size_t i = 0; i < job->migration.steps.items.count; ++i) {
        struct lq_step step = *lq_step_at(&job->migration.steps, i);

        if (status == LQ_OK) {
            step.fewer_replicas = lq_replicas_are_fewer(&step, &job->cluster,
                                                        &job->migration.future);
        }
        if (step.replacement && lq_queue_is_quorum(step.replacement) &&
            is_spread(job)) {
            step.node = lq_cluster_members(&job->cluster, step.name).home;
        }
        lq_steps_add(job->steps, &step, arena);
    }
    for (size_t i = 0; i < job->exchanges.items.count; ++i) {
        lq_array_add(&job->migration.locks, &changes[i]->backup_name, arena);
    }
    job->extras = count_extras(&job->migration.extras);
    return lq_arena_status(
        arena, status == LQ_OK && diags->error_count > job->errors ? LQ_REFUSED
                                                                   : status);
}

enum lq_status lq_migrate_read(struct lq_migrate_job *job)
{
    struct lq_diags *const diags = job->session->diags;
    enum lq_status status = lq_preflight_backlogs(job->session, &job->flows);
    const struct lq_diags before = *diags;

    if (status != LQ_OK) {
        return status;
    }
    lq_capacity_check(&job->flows, diags);
    if (diags->error_count == before.error_count) {
        lq_diags_rewind(diags, &before); /* the plan has these warnings */
        status =
            lq_disk_check(job->session, &job->flows, &job->cluster, &job->disk);
    }
    if (status == LQ_OK && diags->error_count > before.error_count) {
        warn_if_unfinished(&job->migration, true, diags);
        status = LQ_REFUSED;
    }
    return lq_arena_status(diags->arena, status);
}

enum lq_status lq_migrate_plan(struct lq_migrate_job *job)
{
    const struct lq_migrate_request *const request = job->request;
    struct lq_diags *const diags = job->session->diags;

    job->errors = diags->error_count;
    job->input = (struct lq_migration_input){
        .plan = job->vhost->plan,
        .live = &job->session->live,
        .no_lock = !job->holder,
        .is_preview = job->session->client->is_preview,
        .publishers_stopped = request->publishers_stopped,
        .holds_publishers = request->hold_command != NULL};
    job->exchanges = (struct lq_exchange_changes){
        .session = job->session,
        .input = &job->input,
        .forces_owner = request->forces_owner,
        .removes_extras = request->syncs && (request->publishers_stopped ||
                                             request->hold_command)};
    enum lq_status status = read_limits(job);

    if (status == LQ_OK) {
        status = lq_exchanges_plan(&job->exchanges, job->steps);
    }
    if (status == LQ_OK) {
        status = plan_policies(job);
    }
    if (status == LQ_OK) {
        status = read_tags(job);
    }
    if (status == LQ_OK) {
        job->input.policies = &job->in_force;
        lq_renames_find(&request->renames, &job->input, diags);
        status = lq_policies_init(&job->in_force, &job->future, diags->arena);
    }
    return status == LQ_OK
               ? lq_migration_plan(&job->input, diags->arena, &job->migration)
               : status;
}
