#include "api/steps.h"

#include "api/policy_guard.h"
#include "apply/apply.h"
#include "apply/defined_policies.h"
#include "apply/policy_risk.h"
#include "live/defaults.h"
#include "live/source.h"
#include "live/status.h"
#include "migrate/check.h"
#include "migrate/leader.h"
#include "migrate/preflight.h"
#include "migrate/replicas.h"
#include "migrate/rollback.h"
#include "policy/pcre.h"

/* The `data` of the job. */
struct migrate_job {
    struct lq_migration_input input;
    struct lq_map chosen; /* of `input` */
    struct lq_migration migration;
    struct lq_policy_job policies;
    struct lq_steps late_policies; /* of `input` */
    struct lq_cluster cluster;
    struct lq_map amqp10; /* set of the queues that have such messages */
};

/* Notes the entries that the caller names. */
static enum lq_status choose(struct lq_steps_job *job)
{
    struct migrate_job *const own = job->data;
    const char *const *name = job->run->wanted ? NULL : job->options->queues;
    enum lq_status status = LQ_OK;

    lq_map_init(&own->chosen, &job->run->arena);
    own->input.chosen = name ? &own->chosen : NULL;
    for (; name && *name && status == LQ_OK; ++name) {
        const struct lq_logical *logical = NULL;

        status = lq_session_entry(job->run, *name, &logical);
        (void)lq_map_keep(&own->chosen, *name, own);
    }
    return status;
}

static void init_policy_job(struct lq_steps_job *job)
{
    struct migrate_job *const own = job->data;

    own->policies = (struct lq_policy_job){.topology = job->run->topology,
                                           .diags = &job->run->diags,
                                           .client = job->client};
    job->policies = &own->policies;
}

/* Finds out which of the entries' policies a broker with `live` needs. */
static enum lq_status compare_policies(struct lq_steps_job *job,
                                       const struct lq_live *live)
{
    init_policy_job(job);
    return lq_policy_job_compare(job->policies, job->run->migrate_policies,
                                 live);
}

static void add_policy_step(struct lq_steps_job *job,
                            const struct lq_policy *policy, bool late)
{
    struct migrate_job *const own = job->data;
    const struct lq_step step = {.kind = LQ_STEP_SET_POLICY,
                                 .name = policy->name,
                                 .policy = policy,
                                 .late = late};

    lq_steps_add(late ? &own->late_policies : &job->steps, &step,
                 &job->run->arena);
}

/* Policies are set first, so that no queue is declared without them. */
static enum lq_status plan_own_policies(struct lq_steps_job *job,
                                        struct lq_live *future)
{
    const enum lq_status status = compare_policies(job, &job->session.live);
    const struct lq_own_policies *const policies = job->policies->policies;

    if (status != LQ_OK) {
        return status;
    }
    for (size_t i = 0; i < policies->count; ++i) {
        if (job->policies->steps[i].need != LQ_POLICY_KEEP) {
            add_policy_step(job, &policies->list[i], false);
        }
    }
    return lq_policy_future_live(&job->session.live, policies, &job->run->arena,
                                 future);
}

/* With a definitions file, all policies are judged and ordered as by apply. */
static enum lq_status plan_all_policies(struct lq_steps_job *job,
                                        struct lq_live *future)
{
    struct migrate_job *const own = job->data;
    const struct lq_policy_order *const order = &own->policies.order;
    const struct lq_live *const live = &job->session.live;
    struct lq_arena *const arena = &job->run->arena;
    struct lq_policy *written = NULL;
    enum lq_status status = LQ_OK;

    init_policy_job(job);
    status = lq_session_consent(job->run, &own->policies.consent);
    if (status == LQ_OK) {
        status = lq_policy_job_compare_defined(
            job->policies, own->input.plan, job->run->migrate_policies, live);
    }
    if (status == LQ_OK) {
        status = lq_policy_job_plan(job->policies, own->input.plan, live);
    }
    written = lq_alloc_array(arena, order->count, sizeof(*written));
    if (status != LQ_OK || !written) {
        return lq_arena_status(arena, status);
    }
    lq_array_init(&own->late_policies.items, sizeof(struct lq_step));
    for (size_t i = 0; i < order->count; ++i) {
        written[i] = *order->writes[i]->wanted;
        add_policy_step(job, order->writes[i]->wanted, i >= order->early_count);
    }
    own->input.late_policies = &own->late_policies;
    own->input.policy_routes = &order->routes.exchanges;
    *future = lq_live_with_policies(live, written, order->count, arena);
    return lq_arena_status(arena, LQ_OK);
}

/* `future` is what is live once the policies are set. */
static enum lq_status plan_policies(struct lq_steps_job *job,
                                    struct lq_live *future)
{
    const struct lq_topology *const files = job->run->wanted;

    *future = job->session.live;
    if (!job->run->migrate_policies && !(files && files->policy_count > 0)) {
        return LQ_OK;
    }
    return files ? plan_all_policies(job, future)
                 : plan_own_policies(job, future);
}

/* Drops the risks of the queues that are gone before the policies are set. */
static void drop_risks_of_old_queues(const struct lq_migration *migration,
                                     struct lq_array *risks,
                                     struct lq_arena *arena)
{
    struct lq_replaced *const *const items = migration->replaced.items;
    struct lq_policy_risk *const list = risks->items;
    struct lq_map old;
    size_t kept = 0;

    lq_map_init(&old, arena);
    for (size_t i = 0; i < migration->replaced.count; ++i) {
        if (items[i]->why) {
            (void)lq_map_keep(&old, items[i]->planned[LQ_ORIGINAL]->name, &old);
        }
    }
    for (size_t i = 0; i < risks->count; ++i) {
        if (!lq_map_get(&old, list[i].parts->queue->name)) {
            list[kept++] = list[i];
        }
    }
    risks->count = kept;
}

static enum lq_status guard_policies(struct lq_steps_job *job)
{
    struct migrate_job *const own = job->data;

    if (own->migration.policies_wait) {
        drop_risks_of_old_queues(&own->migration, &own->policies.risks,
                                 &job->run->arena);
    }
    return lq_policy_guard(&own->policies, &job->session);
}

static enum lq_status read_limits(struct lq_session *session,
                                  struct lq_migration_input *input)
{
    enum lq_status status =
        lq_live_ask_limits(session->management, &session->live);

    input->limited = session->live.has_max_queues;
    input->free_queues = (size_t)lq_live_queue_room(&session->live);
    return status;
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
        if (items[i]->live[LQ_TEMPORARY]) {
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

static void note_amqp10(const struct lq_flows *flows, struct lq_map *queues)
{
    struct lq_backlog *const *const backlogs = flows->backlogs.items;

    for (size_t i = 0; i < flows->backlogs.count; ++i) {
        if (backlogs[i]->has_amqp10) {
            (void)lq_map_keep(queues, backlogs[i]->queue->name, backlogs[i]);
        }
    }
}

/* Adds an error for each reason not to migrate, and updates the counts. */
static enum lq_status check(struct lq_steps_job *job)
{
    struct migrate_job *const own = job->data;
    struct lq_diags *const diags = &job->run->diags;
    const size_t errors = diags->error_count;
    struct lq_flows flows;
    bool members_online = false;
    enum lq_status status =
        lq_flows_find(&own->input, &own->migration, diags->arena, &flows);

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
        status = lq_preflight_count(&job->session, &flows);
    }
    if (status == LQ_OK) {
        lq_migration_check(&own->input, &own->migration, diags);
    }
    if (status == LQ_OK && diags->error_count == errors) {
        status = lq_preflight_messages(&job->session, &flows);
    }
    if (status == LQ_OK) {
        lq_capacity_check(&flows, diags);
        note_amqp10(&flows, &own->amqp10);
        status =
            lq_disk_check(&job->session, &flows, &own->cluster, &job->disk);
    }
    if (diags->error_count > errors) {
        warn_if_unfinished(&own->migration, members_online, diags);
    }
    return status;
}

/* Plans once to know which queues matter, and once more with their counts. */
static enum lq_status plan_queues(struct lq_steps_job *job,
                                  const struct lq_live *future)
{
    struct migrate_job *const own = job->data;
    struct lq_arena *const arena = &job->run->arena;
    struct lq_policies policies;
    enum lq_status status =
        lq_policies_init(&policies, future, lq_pcre_matcher(arena), arena);

    own->input.policies = &policies;
    lq_map_init(&own->amqp10, arena);
    if (status == LQ_OK) {
        status = lq_migration_plan(&own->input, arena, &own->migration);
    }
    if (status == LQ_OK) {
        status = check(job);
    }
    if (status == LQ_OK && job->policies) {
        status = guard_policies(job);
    }
    if (status == LQ_OK) {
        status = lq_migration_plan(&own->input, arena, &own->migration);
    }
    own->input.policies = NULL;
    for (size_t i = 0; i < own->migration.steps.items.count; ++i) {
        struct lq_step step = *lq_step_at(&own->migration.steps, i);

        if (status == LQ_OK) {
            step.amqp10 = step.to && (lq_map_get(&own->amqp10, step.name) ||
                                      lq_map_get(&own->amqp10, step.to));
            step.fewer_replicas =
                lq_replicas_are_fewer(&step, &own->cluster, &policies, arena);
        }
        lq_steps_add(&job->steps, &step, arena);
    }
    job->report->extras = count_extras(&own->migration.extras);
    return lq_arena_status(arena, status);
}

static enum lq_status derive(struct lq_steps_job *job)
{
    struct migrate_job *const own = job->data;
    const size_t errors = job->run->diags.error_count;
    struct lq_live future;
    enum lq_status status = choose(job);

    own->input.plan = job->run->wanted ? job->run->wanted : job->run->topology;
    own->input.live = &job->session.live;
    own->input.no_lock = job->options->no_lock;
    own->input.publishers_stopped =
        lq_option_number(job->run, LILYQ_OPTION_PUBLISHERS_STOPPED) != 0;
    if (status == LQ_OK) {
        status = read_limits(&job->session, &own->input);
    }
    if (status == LQ_OK && job->run->wanted) {
        status = lq_live_ask_types(job->session.management, job->run->wanted,
                                   &job->session.live);
    }
    if (status == LQ_OK) {
        status = plan_policies(job, &future);
    }
    if (status == LQ_OK) {
        status = plan_queues(job, &future);
    }
    return status == LQ_OK && job->run->diags.error_count > errors ? LQ_REFUSED
                                                                   : status;
}

/* NULL: no locks are taken. */
static const char *lock_holder(const struct lilyq_steps_options *options)
{
    if (options->no_lock) {
        return NULL;
    }
    return options->actor ? options->actor : "lilyq";
}

static enum lq_status lock(struct lq_steps_job *job,
                           const struct lq_migration *migration)
{
    const struct lq_group *const groups = migration->groups.items;
    const char *const holder = lock_holder(job->options);
    enum lq_status status = LQ_OK;

    for (size_t i = 0; holder && i < migration->groups.count && status == LQ_OK;
         ++i) {
        status = lq_session_lock(&job->session, groups[i].locked, holder);
    }
    return status;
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
static enum lq_status renew_replacements(struct lq_steps_job *job)
{
    const struct migrate_job *const own = job->data;
    struct lq_replaced *const *const items = own->migration.replaced.items;
    struct lq_array queues;

    lq_array_init(&queues, sizeof(const struct lq_queue *));
    for (size_t i = 0; i < own->migration.replaced.count; ++i) {
        const struct lq_queue *const queue = items[i]->planned[LQ_ORIGINAL];
        const struct lq_queue **const place =
            !items[i]->why &&
                    lq_cluster_members(&own->cluster, queue->name).quorum
                ? (const struct lq_queue **)lq_array_push(&queues,
                                                          &job->run->arena)
                : NULL;

        if (place) {
            *place = queue;
        }
    }
    return job->run->arena.failed
               ? LQ_NOMEM
               : lq_leader_renew(&job->session,
                                 (const struct lq_queue *const *)queues.items,
                                 queues.count);
}

static enum lq_status begin(struct lq_steps_job *job)
{
    const struct migrate_job *const own = job->data;
    enum lq_status status = lock(job, &own->migration);

    /* a node that has lost its peers notices at this first write */
    if (status == LQ_OK && own->migration.replaced.count > 0) {
        status = lq_members_require(
            &job->session,
            &(struct lq_members_check){.need = LQ_NEED_WHOLE,
                                       .wait_millis = LQ_MEMBERS_WAIT_MILLIS});
    }
    if (status == LQ_OK) {
        status = lq_preflight_transient(&job->session, &own->migration);
    }
    if (status == LQ_OK) {
        status = restore(&job->session, &own->migration);
    }
    if (status == LQ_OK) {
        status = renew_replacements(job);
    }
    /* with no early policy to set, this has the broker validate the others */
    if (status == LQ_OK && own->policies.order.count > 0 &&
        own->policies.order.early_count == 0) {
        status = lq_policy_job_set(job->policies);
    }
    if (status == LQ_OK && !job->options->steps) {
        lq_steps_announce(&job->run->steps, job->hooks, &job->run->arena);
    }
    return status;
}

/* A quorum queue that became classic has kept its policy until now. */
static enum lq_status update_policies(struct lq_steps_job *job)
{
    static const struct lq_live_wants wants = {.policies = true};
    struct lq_live live;
    enum lq_status status =
        lq_live_ask(job->session.management, job->client->vhost, &wants,
                    &job->run->diags, &live);

    if (status == LQ_OK) {
        status = compare_policies(job, &live);
    }
    return status == LQ_OK ? lq_policy_job_set(job->policies) : status;
}

static void roll_back(struct lq_steps_job *job,
                      const struct lq_migration *migration)
{
    struct lq_rollback rollback = {.failed = &job->session,
                                   .migration = migration,
                                   .unverified = job->unverified,
                                   .steps = &job->steps,
                                   .done = job->report->done,
                                   .lock_holder = lock_holder(job->options)};

    lq_roll_back(&rollback);
    job->report->moved += rollback.moved;
    job->report->doubled += rollback.duplicates;
    job->run->steps.rollback = rollback.complete     ? "complete"
                               : rollback.in_service ? "in-service"
                                                     : "failed";
}

static enum lq_status end(struct lq_steps_job *job, enum lq_status status)
{
    const struct migrate_job *const own = job->data;

    if (own->migration.replaced.count == 0 || status == LQ_NOMEM) {
        return status;
    }
    if (status == LQ_OK) {
        return job->run->migrate_policies && lq_has_v2_part(own->input.plan)
                   ? update_policies(job)
                   : LQ_OK;
    }
    roll_back(job, &own->migration);
    /* LQ_INVALID would say that nothing was changed */
    return status == LQ_INVALID ? LQ_REFUSED : status;
}

static enum lq_status keep_policies(struct lilyq *run,
                                    struct lilyq_policy_options options)
{
    struct lq_policy_wants *const wants = lq_alloc(&run->arena, sizeof(*wants));
    enum lq_status status = LQ_NOMEM;

    if (options.native_retry) {
        return lq_error(&run->diags, NULL,
                        "migrate does not set policies for native retries");
    }
    options.name = options.name ? lq_strdup(&run->arena, options.name) : NULL;
    options.broker_version = NULL;
    if (wants) {
        status = lq_session_policy_wants(&options, &run->diags, wants);
    }
    run->migrate_policies = status == LQ_OK ? wants : NULL;
    return status;
}

enum lilyq_status
lilyq_set_migrate_policies(struct lilyq *run,
                           const struct lilyq_policy_options *options)
{
    const size_t first = run->diags.items.count;

    run->migrate_policies = NULL;
    return lq_session_end(run, first,
                          options ? keep_policies(run, *options) : LQ_OK);
}

/* The names choose a part of the definitions for this call alone. */
static enum lilyq_status migrate_part(struct lq_steps_job *job)
{
    struct lilyq *const run = job->run;
    const struct lilyq before = *run;
    enum lilyq_status status = lilyq_choose(run, job->options->queues);

    *job->report = (struct lilyq_steps_report){.ending = LILYQ_STEPS_UNTOUCHED};
    if (status == LILYQ_OK) {
        status = lq_session_end(run, before.diags.items.count,
                                lq_steps_job_run(job));
    }
    run->wanted = before.wanted;
    run->ranked = before.ranked;
    run->chosen = before.chosen;
    run->marks = before.marks;
    return status;
}

enum lilyq_status lilyq_migrate(struct lilyq *run,
                                const struct lilyq_connection *connection,
                                const struct lilyq_steps_options *options,
                                const struct lilyq_hooks *hooks,
                                struct lilyq_steps_report *out)
{
    const size_t first = run->diags.items.count;
    struct migrate_job own = {.input.plan = NULL};
    struct lq_steps_job job = {.run = run,
                               .command = "migrate",
                               .connection = connection,
                               .options = options,
                               .hooks = hooks,
                               .report = out,
                               .derive = derive,
                               .begin = begin,
                               .end = end,
                               .data = &own};

    return run->wanted && options && options->queues
               ? migrate_part(&job)
               : lq_session_end(run, first, lq_steps_job_run(&job));
}

static enum lq_status render(struct lilyq *run, enum lilyq_steps_format format,
                             const struct lilyq_sink *sink)
{
    switch (format) {
    case LILYQ_STEPS_TEXT:
    case LILYQ_STEPS_WHOLE:
        return lq_steps_text_render(&run->steps, format == LILYQ_STEPS_WHOLE,
                                    &run->arena, sink);
    case LILYQ_STEPS_SUMMARY:
        return lq_steps_summary_render(&run->steps, &run->arena, sink);
    case LILYQ_STEPS_JSON:
        return lq_steps_json_render(&run->steps, &run->arena, sink);
    }
    return lq_error(&run->diags, NULL, "no format of steps has number %d",
                    (int)format);
}

enum lilyq_status lilyq_render_steps(struct lilyq *run,
                                     enum lilyq_steps_format format,
                                     const struct lilyq_sink *sink)
{
    const size_t first = run->diags.items.count;
    const enum lq_status status =
        run->steps.command
            ? render(run, format, lq_session_sink(run, sink))
            : lq_error(&run->diags, NULL, "no steps were found yet");

    return lq_session_end(run, first, status);
}
