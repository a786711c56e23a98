#include "migrate/migrate.h"

#include "apply/policy_guard.h"
#include "apply/policy_risk.h"
#include "base/clock.h"
#include "base/text.h"
#include "live/defaults.h"
#include "live/source.h"
#include "live/status.h"
#include "migrate/check.h"
#include "migrate/exchange_change.h"
#include "migrate/preflight.h"
#include "migrate/rollback.h"
#include "policy/pcre.h"
#include "steps/leader.h"
#include "steps/replicas.h"
#include "vhosts/choose.h"
#include "json/dump.h"

#include <string.h>

#define POLL_MILLIS 250

struct migrate_job {
    struct lq_steps_job *job;
    const struct lq_migrate_request *request;
    const struct lq_vhost *vhost;
    struct lq_migration_input input;
    struct lq_exchange_changes exchanges;
    struct lq_steps late_policies; /* of `input` */
    struct lq_live future;         /* what is live once the policies are set */
    struct lq_policies in_force;   /* there */
    struct lq_migration migration;
    struct lq_policy_job policies; /* has `policies` if there are any */
    struct lq_cluster cluster;
    struct lq_flows flows;
};

/* Finds the plan, and what the caller has chosen of it for this call alone. */
static enum lq_status choose(struct migrate_job *own)
{
    const struct lq_vhost *const vhost = own->vhost;
    const char *const *const names = own->job->options->queues;
    struct lq_diags *const diags = own->job->diags;

    own->input.plan =
        vhost->all->entries || own->job->vhost ? vhost->plan : vhost->all;
    /* an empty list of entries is no error here */
    if (names && !*names && !vhost->all->entries) {
        own->input.plan = lq_part_of(vhost->all, names, diags->arena);
        return lq_arena_status(diags->arena, LQ_OK);
    }
    return names ? lq_choose(vhost->all, names, diags, &own->input.plan)
                 : LQ_OK;
}

/* Reads what decides whether the new queues can be declared. */
static enum lq_status read_limits(struct migrate_job *own)
{
    struct lq_session *const session = &own->job->session;
    const enum lq_status status =
        lq_live_ask_limits(session->management, &session->live);

    own->input.limited = session->live.has_max_queues;
    own->input.free_queues = (size_t)lq_live_queue_room(&session->live);
    return status == LQ_OK ? lq_live_ask_types(session->management,
                                               own->input.plan, &session->live)
                           : status;
}

/* Finds out whether the user may outrank the policies that there will be. */
static enum lq_status read_tags(struct migrate_job *own)
{
    const char *lack = "";
    const enum lq_status status =
        own->future.policies.count > 0
            ? lq_management_find_tag(own->job->session.management,
                                     "policymaker", &lack)
            : LQ_OK;

    own->input.lacks_tag = lack != NULL;
    own->input.tag_advice = lack && *lack ? lack : NULL;
    return status;
}

/* Compares the policies of a plan with those of `live`. */
static enum lq_status compare_policies(struct migrate_job *own,
                                       const struct lq_topology *plan,
                                       const struct lq_live *live)
{
    const struct lq_steps_job *const job = own->job;
    enum lq_status status = LQ_OK;

    own->policies =
        (struct lq_policy_job){.topology = own->vhost->entries,
                               .updates = own->request->updates_policies,
                               .diags = job->diags,
                               .client = job->session.client};
    status = lq_drop_consent_read(own->request->expect_dropped, job->diags,
                                  &own->policies.consent);
    own->policies.consent.counted = own->request->dropped;
    return status == LQ_OK ? lq_policy_job_compare(&own->policies, plan,
                                                   own->request->policies, live)
                           : status;
}

/*
 * Judges and orders the policies as apply does. Those that need no new route
 * are the first steps, so that no queue is declared without them.
 */
static enum lq_status plan_policies(struct migrate_job *own)
{
    const struct lq_topology *const plan = own->input.plan;
    const struct lq_policy_order *const order = &own->policies.order;
    const struct lq_live *const live = &own->job->session.live;
    struct lq_arena *const arena = live->arena;
    struct lq_array written = {.item_size = sizeof(struct lq_policy)};
    enum lq_status status = LQ_OK;

    own->future = *live;
    if (!own->request->policies && plan->policy_count == 0) {
        return LQ_OK;
    }
    status = compare_policies(own, plan, live);
    if (status == LQ_OK) {
        status = lq_policy_job_plan(&own->policies, plan, live);
    }
    if (status == LQ_OK && order->count > 0) {
        status = lq_policy_require_tag(&own->policies);
    }
    if (status != LQ_OK) {
        return status;
    }
    lq_array_init(&own->late_policies.items, sizeof(struct lq_step));
    for (size_t i = 0; i < order->count; ++i) {
        const struct lq_policy *const policy = order->writes[i]->wanted;
        const char *const change =
            own->policies.steps[policy - own->policies.policies->list].change;
        const struct lq_step step = {.kind = LQ_STEP_SET_POLICY,
                                     .why = *change ? change : NULL,
                                     .updates = *change != '\0',
                                     .name = policy->name,
                                     .policy = policy,
                                     .late = i >= order->early_count};

        lq_array_add(&written, policy, arena);
        lq_steps_add(step.late ? &own->late_policies
                               : &own->job->document.steps,
                     &step, arena);
    }
    own->input.late_policies = &own->late_policies;
    own->input.policy_routes = &order->routes.exchanges;
    own->future =
        lq_live_with_policies(live, written.items, written.count, arena);
    return lq_arena_status(arena, LQ_OK);
}

/*
 * Whether a risk is only that of an old queue, which keeps its former policy:
 * the new queue gets another value for that key.
 */
static bool is_averted(const struct migrate_job *own,
                       const struct lq_policy_risk *risk)
{
    const struct lq_migration *const migration = &own->migration;
    struct lq_arena *const arena = own->job->diags->arena;
    const struct lq_live_queue *const old = risk->parts->queue;
    const struct lq_replaced *const item =
        lq_map_get(&migration->replaced_index, old->name);
    const char *const argument = lq_format(arena, "x-%s", risk->key);
    struct lq_queue_facts facts[2];
    struct lq_setting values[2];

    if (!lq_map_get(&migration->policy_of, old->name)) {
        return false;
    }
    if (!item) {
        return true;
    }
    facts[0] = lq_facts_of_live(old, &migration->future, arena);
    facts[1] = lq_facts_of_planned(item->planned[LQ_ORIGINAL],
                                   &migration->future, arena);
    values[0] = lq_setting_of(&facts[0], argument);
    values[1] = lq_setting_of(&facts[1], argument);
    return values[0].number != values[1].number ||
           !lq_str_equal_or_null(values[0].text, values[1].text);
}

static void drop_averted_risks(struct migrate_job *own)
{
    struct lq_array *const risks = &own->policies.risks;
    struct lq_policy_risk *const list = risks->items;
    size_t kept = 0;

    for (size_t i = 0; i < risks->count; ++i) {
        if (list[i].exchange || !is_averted(own, &list[i])) {
            list[kept++] = list[i];
        }
    }
    risks->count = kept;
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
        lq_warning(
            diags, NULL,
            "an earlier migration is unfinished, and messages may be in "
            "queues named '*" LQ_TEMPORARY_SUFFIX "'%s",
            can_revert
                ? ": 'lilyq migrate' with the former file moves them back"
                : "");
    }
}

/* Adds an error for each reason not to migrate, and updates the counts. */
static enum lq_status check(struct migrate_job *own)
{
    struct lq_steps_job *const job = own->job;
    struct lq_diags *const diags = job->diags;
    const size_t errors = diags->error_count;
    struct lq_flows *const flows = &own->flows;
    bool members_online = false;
    enum lq_status status =
        lq_flows_find(&own->input, &own->migration, diags->arena, flows);

    /* first, since a queue without a majority answers nothing else */
    if (status == LQ_OK) {
        status = lq_replicas_check(&job->session, &own->migration.steps,
                                   &own->cluster);
        members_online = status == LQ_OK;
    }
    if (status == LQ_OK) {
        status = lq_preflight_broker(&job->session, &own->migration);
    }
    if (status == LQ_OK) {
        status = lq_preflight_count(&job->session, flows);
    }
    if (status == LQ_OK) {
        lq_migration_check(&own->input, &own->migration, diags);
    }
    if (status == LQ_OK && diags->error_count == errors) {
        status =
            lq_preflight_messages(&job->session, flows, job->options->dry_run);
    }
    if (status == LQ_OK) {
        lq_capacity_check(flows, diags);
        status = lq_disk_check(&job->session, flows, &own->cluster,
                               &job->document.disk);
    }
    if (diags->error_count > errors) {
        warn_if_unfinished(&own->migration, members_online, diags);
    }
    return status;
}

/* Plans once to know which queues matter, and once more with their counts. */
static enum lq_status plan_queues(struct migrate_job *own)
{
    struct lq_steps_job *const job = own->job;
    struct lq_arena *const arena = job->diags->arena;
    struct lq_exchange_change *const *const changes =
        own->exchanges.items.items;
    enum lq_status status = lq_policies_init(&own->in_force, &own->future,
                                             lq_pcre_matcher(arena), arena);

    own->input.policies = &own->in_force;
    lq_renames_find(&own->request->renames, &own->input, job->diags);
    if (status == LQ_OK) {
        status = lq_migration_plan(&own->input, arena, &own->migration);
    }
    if (status == LQ_OK) {
        status = check(own);
    }
    if (status == LQ_OK && own->policies.policies) {
        drop_averted_risks(own);
        status = lq_policy_guard(&own->policies, &job->session);
    }
    if (status == LQ_OK) {
        status = lq_migration_plan(&own->input, arena, &own->migration);
    }
    if (status == LQ_OK) {
        lq_flows_mark(&own->flows, &own->migration);
    }
    for (size_t i = 0; i < own->migration.steps.items.count; ++i) {
        struct lq_step step = *lq_step_at(&own->migration.steps, i);

        if (status == LQ_OK) {
            step.fewer_replicas = lq_replicas_are_fewer(
                &step, &own->cluster, &own->migration.future, arena);
        }
        lq_steps_add(&job->document.steps, &step, arena);
    }
    for (size_t i = 0; i < own->exchanges.items.count; ++i) {
        lq_array_add(&own->migration.locks, &changes[i]->backup_name, arena);
    }
    job->document.report.extras = count_extras(&own->migration.extras);
    return lq_arena_status(arena, status);
}

/*
 * The queue that was declared last, so that nothing can have moved to it yet:
 * the temporary one while its queue still has to go, and that queue once it is
 * right.
 */
static const struct lq_queue *last_declared(const struct lq_replaced *item)
{
    return item->planned[item->why ? LQ_TEMPORARY : LQ_ORIGINAL];
}

/* Declares once more what a broker that was killed has forgotten. */
static enum lq_status restore(struct lq_session *session,
                              const struct lq_migration *migration)
{
    struct lq_replaced *const *const items = migration->replaced.items;
    const struct lq_queue *const *const unbound = migration->unbound.items;
    enum lq_status status = LQ_OK;
    bool renewed = false;

    for (size_t i = 0; i < migration->replaced.count && status == LQ_OK; ++i) {
        /* a queue that is fed by name holds messages without any binding */
        if (items[i]->why || items[i]->routes.count > 0) {
            status =
                lq_leader_restore(session, last_declared(items[i]), &renewed);
        }
    }
    for (size_t i = 0; i < migration->unbound.count && status == LQ_OK; ++i) {
        status = lq_leader_restore(session, unbound[i], &renewed);
    }
    return status == LQ_OK && renewed ? lq_leader_settle(session) : status;
}

/* An earlier run may have ended before it saw a replacement's members. */
static enum lq_status renew_replacements(const struct migrate_job *own)
{
    struct lq_replaced *const *const items = own->migration.replaced.items;
    struct lq_arena *const arena = own->job->diags->arena;
    struct lq_array queues;

    lq_array_init(&queues, sizeof(const struct lq_queue *));
    for (size_t i = 0; i < own->migration.replaced.count; ++i) {
        const struct lq_queue *const queue = items[i]->planned[LQ_ORIGINAL];

        if (!items[i]->why && !items[i]->renames &&
            lq_cluster_members(&own->cluster, queue->name).quorum) {
            lq_array_add(&queues, &queue, arena);
        }
    }
    return arena->failed ? LQ_NOMEM
                         : lq_leader_renew(&own->job->session, queues.items,
                                           queues.count);
}

/* Takes the locks, and does the checks and repairs that need to write. */
static enum lq_status prepare(struct migrate_job *own)
{
    const struct lq_migration *const migration = &own->migration;
    const char *const *const locks = migration->locks.items;
    const char *const holder = lq_steps_job_holder(own->job);
    struct lq_session *const session = &own->job->session;
    enum lq_status status = LQ_OK;

    for (size_t i = 0; holder && i < migration->locks.count && status == LQ_OK;
         ++i) {
        status = lq_session_lock(session, locks[i], holder);
    }
    if (status == LQ_OK) {
        status = lq_exchanges_try(&own->exchanges);
    }
    /* a node that has lost its peers notices at this first write */
    if (status == LQ_OK && migration->replaced.count > 0) {
        status = lq_members_require(
            session,
            &(struct lq_members_check){.need = LQ_NEED_WHOLE,
                                       .wait_millis = LQ_MEMBERS_WAIT_MILLIS});
    }
    /* if an earlier run's temporary queues take all room, that run has asked */
    if (status == LQ_OK &&
        (!own->input.limited ||
         own->input.free_queues > (holder ? migration->locks.count : 0))) {
        status = lq_preflight_successors(session, migration);
    }
    if (status == LQ_OK) {
        status = restore(session, migration);
    }
    if (status == LQ_OK) {
        status = renew_replacements(own);
    }
    /* with no early policy to set, this has the broker validate the others */
    if (status == LQ_OK && own->policies.order.count > 0 &&
        own->policies.order.early_count == 0) {
        status = lq_policy_job_set(&own->policies);
    }
    return status;
}

/* A quorum queue that became classic has kept its policy until now. */
static enum lq_status update_policies(struct migrate_job *own)
{
    static const struct lq_live_wants wants = {.policies = true};
    const struct lq_client *const client = own->job->session.client;
    struct lq_live live;
    enum lq_status status = lq_live_ask(client->management, client->vhost,
                                        &wants, client->diags, &live);

    if (status == LQ_OK) {
        status = compare_policies(own, own->vhost->entries, &live);
    }
    return status == LQ_OK ? lq_policy_job_set(&own->policies) : status;
}

/* The first step of a replacement that a fresh reading asks for, or NULL. */
static enum lq_status find_undone(const struct migrate_job *own,
                                  const struct lq_step **out)
{
    struct lq_session *const session = &own->job->session;
    const struct lq_migration_input input = {.plan = own->input.plan,
                                             .live = &session->live,
                                             .renames = own->input.renames};
    struct lq_migration rest = {.needed_queues = 0};
    struct lq_steps exchanges = {.items.item_size = sizeof(struct lq_step)};
    enum lq_status status = lq_session_survey(session);

    if (status == LQ_OK) {
        status =
            lq_live_ask_types(session->management, input.plan, &session->live);
    }
    if (status == LQ_OK) {
        lq_exchanges_plan_rest(&own->exchanges, &session->live, false,
                               &exchanges);
        status = lq_migration_plan(&input, session->diags->arena, &rest);
    }
    *out = exchanges.items.items;
    for (size_t i = 0; i < rest.steps.items.count && !*out; ++i) {
        const struct lq_step *const step = lq_step_at(&rest.steps, i);

        if (step->planned &&
            lq_map_get(&own->migration.replaced_index, step->planned->name)) {
            *out = step;
        }
    }
    return status;
}

/* Refuses unless the broker shows what was replaced as it is planned. */
static enum lq_status read_result(const struct migrate_job *own)
{
    struct lq_session *const session = &own->job->session;
    const uint64_t until = lq_now_millis() + LQ_STEP_LAG_MILLIS;
    const struct lq_step *undone = NULL;
    enum lq_status status = LQ_OK;

    session->figures = false;
    status = find_undone(own, &undone);
    while (status == LQ_OK && undone && lq_now_millis() < until) {
        status = lq_session_sleep(session, POLL_MILLIS);
        status = status == LQ_OK ? find_undone(own, &undone) : status;
    }
    return status == LQ_OK && undone
               ? lq_session_refuse(
                     session,
                     "all steps were taken, but the broker shows that one is "
                     "still to do: %s",
                     lq_step_text(undone, session->diags->arena))
               : status;
}

static void roll_back(struct migrate_job *own,
                      const struct lq_execution *execution)
{
    struct lq_steps_document *const document = &own->job->document;
    struct lq_rollback rollback = {.failed = &own->job->session,
                                   .migration = &own->migration,
                                   .exchanges = &own->exchanges,
                                   .unverified = execution->unverified,
                                   .lock_holder =
                                       lq_steps_job_holder(own->job)};

    /* a rename that has begun goes on, since its new queue may be in use */
    lq_map_init(&rollback.renames, own->job->diags->arena);
    for (size_t i = 0; i <= execution->done && i < document->steps.items.count;
         ++i) {
        const struct lq_step *const step = lq_step_at(&document->steps, i);

        if (lq_step_renames(step) && !step->queue &&
            execution->done < document->steps.items.count &&
            !lq_map_get(&rollback.renames, step->planned->name)) {
            const char *const old_name = lq_old_queue(step->replaced)->name;

            (void)lq_map_keep(&rollback.renames, step->planned->name, old_name);
            lq_warning(own->job->diags, NULL,
                       "queue '%s' takes over from queue '%s', which the "
                       "rollback does not delete: repeat the command to finish",
                       step->planned->name, old_name);
        }
    }
    lq_roll_back(&rollback);
    if (!lq_exchanges_are_bound(&own->exchanges)) {
        (void)lq_error(own->job->diags, NULL,
                       "a replaced exchange may be missing or lack bindings: "
                       "keep its publishers stopped until the next run has "
                       "restored them");
    }
    document->report.moved += rollback.moved;
    document->report.doubled += rollback.duplicates;
    document->rollback = rollback.complete     ? "complete"
                         : rollback.in_service ? "in-service"
                                               : "failed";
}

enum lq_status lq_migrate(struct lq_steps_job *job,
                          const struct lq_migrate_request *request)
{
    struct lq_arena *const arena = job->diags->arena;
    const size_t errors = job->diags->error_count;
    struct migrate_job own = {
        .job = job,
        .request = request,
        .vhost = job->vhost ? job->vhost : &job->wanted->first,
        .exchanges = {.session = &job->session,
                      .input = &own.input,
                      .removes_extras = request->removes_extras},
        .input = {.live = &job->session.live,
                  .no_lock = job->options->no_lock,
                  .publishers_stopped = request->publishers_stopped}};
    struct lq_execution execution = {.check_backlog = lq_capacity_measured,
                                     .flows = &own.flows};
    enum lq_status status = choose(&own);
    bool take = false;
    bool replaces = false;

    /* Read the broker, plan the steps, and check that they are safe. */
    if (status == LQ_OK) {
        status = lq_steps_job_open(job, own.input.plan);
    }
    if (status == LQ_OK) {
        status = read_limits(&own);
    }
    if (status == LQ_OK) {
        status = lq_exchanges_plan(&own.exchanges, &job->document.steps);
    }
    if (status == LQ_OK) {
        status = plan_policies(&own);
    }
    if (status == LQ_OK) {
        status = read_tags(&own);
    }
    if (status == LQ_OK) {
        status = plan_queues(&own);
    }
    if (status == LQ_OK && job->diags->error_count > errors) {
        status = LQ_REFUSED;
    }
    status = lq_steps_job_review(job, status, &take);
    /* Lock, and take the steps. */
    if (take) {
        status = prepare(&own);
    }
    if (!take || status != LQ_OK) {
        return lq_steps_job_close(job, status);
    }
    if (!job->options->steps) {
        request->announce(&job->document, job->session.hooks, arena);
    }
    execution.policies = own.policies.policies ? &own.policies : NULL;
    lq_steps_job_publish(job);
    status = lq_steps_job_execute(job, &execution);
    replaces = own.migration.replaced.count + own.exchanges.items.count > 0;
    if (replaces && status == LQ_OK) {
        status = read_result(&own);
    }
    /* Finish, or put the queues back in service. */
    if (own.migration.replaced.count > 0 && status == LQ_OK &&
        request->policies && lq_has_v2_part(own.input.plan)) {
        status = update_policies(&own);
    } else if (replaces && status != LQ_OK && status != LQ_NOMEM) {
        roll_back(&own, &execution);
        /* LQ_INVALID would say that nothing was changed */
        status = status == LQ_INVALID ? LQ_REFUSED : status;
    }
    return lq_steps_job_close(job, status);
}
