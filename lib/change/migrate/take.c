/* What a migration does before and after its steps. */
#include "change/migrate/migrate.h"

#include "broker/read/defaults.h"
#include "broker/read/source.h"
#include "change/migrate/outcome.h"
#include "change/migrate/preflight.h"
#include "change/migrate/redeclare.h"
#include "change/migrate/rollback.h"
#include "change/steps/aside.h"
#include "change/steps/leader.h"
#include "change/steps/private_copy.h"
#include "core/base/clock.h"
#include "core/base/hooks.h"
#include "messages/transfer/members.h"
#include "messages/transfer/poll.h"

/* For the waits of a replacement and its rollback, beyond the least time. */
#define TOKEN_MARGIN_SECONDS 30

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

/* Ends a hold that has outlasted all attempts to declare what is missing. */
static void end_hold(const struct lq_migrate_job *job, struct lq_hold *hold)
{
    if (hold->state == LQ_HOLD_ON) {
        (void)lq_hold_give_up(hold, job->session);
        lq_arena_note(job->session->diags->arena,
                      lq_hold_end(hold, job->session));
    }
}

/* An earlier run may have ended before it saw a replacement's members. */
static enum lq_status renew_replacements(const struct lq_migrate_job *job,
                                         struct lq_hold *hold)
{
    struct lq_replaced *const *const items = job->migration.replaced.items;
    struct lq_arena *const arena = job->session->diags->arena;
    struct lq_array queues;
    bool is_polled = false;

    lq_array_init(&queues, sizeof(const struct lq_queue *));
    for (size_t i = 0; i < job->migration.replaced.count; ++i) {
        const struct lq_queue *const queue = items[i]->planned[LQ_ORIGINAL];

        if (!items[i]->why && !items[i]->renames &&
            lq_cluster_members(&job->cluster, queue->name).quorum) {
            lq_array_add(&queues, &queue, arena);
            is_polled |= items[i]->is_polled;
        }
    }
    uint64_t *const saved_at =
        lq_alloc_array(arena, queues.count + 1, sizeof(*saved_at));
    const struct lq_renewal renewal = {queues.items, queues.count, hold,
                                       is_polled, saved_at};
    enum lq_status status =
        arena->failed ? LQ_NOMEM : lq_leader_renew(job->session, &renewal);

    /* no rollback follows a failure here */
    if (status == LQ_REFUSED) {
        status = lq_worse(status, lq_hold_find_declared(hold, job->session));
    }
    end_hold(job, hold);
    /* the consumers of other queues need not wait for the new queues */
    for (size_t i = 0; i < queues.count && status == LQ_OK; ++i) {
        const struct lq_queue *const queue = lq_array_pointer(&queues, i);
        struct lq_replaced *const item =
            lq_map_get(&job->migration.replaced_index, queue->name);

        item->saved_at = saved_at[i];
    }
    return status;
}

/* Once an access token has expired, not even a rollback can log in. */
static enum lq_status check_token(const struct lq_migrate_job *job)
{
    struct lq_session *const session = job->session;
    const double left =
        lq_token_expiry(session->connection.password, session->diags->arena) -
        (double)lq_unix_millis() / 1000;
    const double needed =
        TOKEN_MARGIN_SECONDS + (double)lq_steps_least_millis(job->steps) / 1000;

    return job->migration.replaced.count > 0 && left > 0 && left < needed
               ? lq_session_refuse(session,
                                   "the access token expires in %.0f s: give "
                                   "one that lasts well over %.0f s",
                                   left, needed)
               : LQ_OK;
}

enum lq_status lq_migrate_try(struct lq_migrate_job *job)
{
    const struct lq_migration *const migration = &job->migration;
    const char *const holder = job->holder;
    const struct lq_locks locks = {migration->locks.items,
                                   migration->locks.count, holder};
    size_t taken = 0;
    struct lq_session *const session = job->session;
    enum lq_status status = check_token(job);

    if (status == LQ_OK && holder) {
        status = lq_session_lock_all(session, &locks, &taken);
    }
    if (status == LQ_OK && !job->is_tried) {
        status = lq_exchanges_try(&job->exchanges);
    }
    /* a node that has lost its peers notices at this first write */
    if (status == LQ_OK && migration->replaced.count > 0) {
        status = lq_members_require(
            session,
            &(struct lq_members_check){.need = LQ_NEED_WHOLE,
                                       .wait_millis = LQ_MEMBERS_WAIT_MILLIS});
    }
    /* if an earlier run's temporary queues take all room, that run has asked */
    if (status == LQ_OK && !job->is_tried &&
        (!job->input.limited ||
         job->input.free_queues > (holder ? migration->locks.count : 0))) {
        status = lq_preflight_successors(session, migration);
        status = status == LQ_OK ? lq_redeclarations_probe(job) : status;
    }
    /* with no early policy to set, this has the broker validate the others */
    if (status == LQ_OK && !job->is_tried && job->policies.order.count > 0 &&
        job->policies.order.early_count == 0) {
        status = lq_policy_job_set(&job->policies);
    }
    job->is_tried = true;
    return status;
}

enum lq_status lq_migrate_prepare(struct lq_migrate_job *job,
                                  struct lq_execution *execution)
{
    enum lq_status status = restore(job->session, &job->migration);

    job->session->copy->owner = job->vhost->all->owner;
    for (size_t i = 0; i < job->migration.replaced.count && status == LQ_OK;
         ++i) {
        const struct lq_replaced *const item =
            lq_array_pointer(&job->migration.replaced, i);

        status =
            lq_asides_inherit(job->session, item->planned[LQ_ORIGINAL]->name);
    }
    execution->policies = job->policies.policies ? &job->policies : NULL;
    execution->check_backlog = lq_capacity_measured;
    execution->flows = &job->flows;
    execution->closes_busy = job->request->closes_busy;
    execution->publishers_stopped = job->request->publishers_stopped;
    execution->hold.command = job->request->hold_command;
    execution->logs_transitions = job->request->logs_transitions;
    return status == LQ_OK ? renew_replacements(job, &execution->hold) : status;
}

/* The first step of a replacement that a fresh reading asks for, or NULL. */
static enum lq_status find_undone(const struct lq_migrate_job *job,
                                  const struct lq_step **out)
{
    struct lq_session *const session = job->session;
    const struct lq_migration_input input = {.plan = job->vhost->plan,
                                             .live = &session->live,
                                             .renames = job->input.renames};
    struct lq_migration rest = {.needed_queues = 0};
    struct lq_steps exchanges = {.items.item_size = sizeof(struct lq_step)};
    enum lq_status status = lq_session_survey(session);

    if (status == LQ_OK) {
        status =
            lq_live_ask_types(session->management, input.plan, &session->live);
    }
    if (status == LQ_OK) {
        lq_exchanges_plan_rest(&job->exchanges, &session->live, false,
                               &exchanges);
        status = lq_migration_plan(&input, session->diags->arena, &rest);
    }
    *out = exchanges.items.items;
    for (size_t i = 0; i < rest.steps.items.count && !*out; ++i) {
        const struct lq_step *const step = lq_step_at(&rest.steps, i);

        if (step->planned &&
            lq_map_get(&job->migration.replaced_index, step->planned->name)) {
            *out = step;
        }
    }
    return status;
}

/* Refuses unless the broker shows what was replaced as it is planned. */
static enum lq_status read_result(const struct lq_migrate_job *job)
{
    struct lq_session *const session = job->session;
    struct lq_poll poll =
        lq_poll_of(session, LQ_STEP_LAG_MILLIS, LQ_POLL_MILLIS);
    const struct lq_step *undone = NULL;
    enum lq_status status = LQ_OK;

    session->figures = false;
    poll.keeps_memory = true; /* each round adds to the session's survey */
    while (lq_poll_next(&poll, &status)) {
        status = find_undone(job, &undone);
        poll.is_done = !undone;
    }
    return status == LQ_OK && undone
               ? lq_session_refuse(
                     session,
                     "all steps were taken, but the broker shows that one is "
                     "still to do: %s",
                     lq_step_text(undone, session->diags->arena))
               : status;
}

/*
 * Whether a rollback undoes anything, by the outcomes as they are known now.
 * Once an object is deleted, the rollback finishes its replacement instead.
 */
static bool undoes_steps(const struct lq_migrate_job *job,
                         const struct lq_execution *execution)
{
    bool has_former = false;

    for (size_t i = 0; i < job->migration.replaced.count; ++i) {
        const struct lq_replaced *const item =
            lq_array_pointer(&job->migration.replaced, i);

        has_former |= item->outcome == LQ_STILL_FORMER;
    }
    for (size_t i = 0; i < job->exchanges.items.count; ++i) {
        const struct lq_exchange_change *const change =
            lq_array_pointer(&job->exchanges.items, i);

        has_former |= change->outcome == LQ_STILL_FORMER;
    }
    return has_former && execution->done > 0;
}

static void roll_back(struct lq_migrate_job *job,
                      const struct lq_execution *execution,
                      struct lq_change_plan *plan)
{
    struct lq_rollback rollback = {.failed = job->session,
                                   .migration = &job->migration,
                                   .exchanges = &job->exchanges,
                                   .execution = execution,
                                   .unverified = execution->unverified,
                                   .hold = execution->hold,
                                   .lock_holder = job->holder};

    /* a rename that has begun goes on, since its new queue may be in use */
    lq_map_init(&rollback.renames, job->session->diags->arena);
    for (size_t i = 0; i <= execution->done && i < job->steps->items.count;
         ++i) {
        const struct lq_step *const step = lq_step_at(job->steps, i);

        if (lq_step_renames(step) && !step->queue &&
            execution->done < job->steps->items.count &&
            !lq_map_get(&rollback.renames, step->planned->name)) {
            const char *const old_name = lq_old_queue(step->replaced)->name;

            lq_map_keep(&rollback.renames, step->planned->name, old_name);
            lq_warning(job->session->diags, NULL,
                       "queue '%s' takes over from queue '%s', which the "
                       "rollback does not delete: repeat the command to finish",
                       step->planned->name, old_name);
        }
    }
    /* the rollback plans anew, and would not know of a renewed queue */
    for (size_t i = 0; i < job->migration.replaced.count; ++i) {
        const struct lq_replaced *const item =
            lq_array_pointer(&job->migration.replaced, i);

        while (lq_now_millis() < item->saved_at) {
            lq_sleep(lq_millis_until(item->saved_at));
        }
    }
    lq_hooks_notice(job->session->hooks,
                    undoes_steps(job, execution)
                        ? "cannot finish; rolling back"
                        : "checking the queues after the failure");
    lq_roll_back(&rollback);
    end_hold(job, &rollback.hold);
    if (!lq_exchanges_are_bound(&job->exchanges)) {
        lq_error(job->session->diags, NULL,
                 "a replaced exchange may be missing or lack bindings: "
                 "keep its publishers stopped until the next run has "
                 "restored them");
    }
    plan->rolled_back = undoes_steps(job, execution);
    plan->deserted = rollback.deserted;
    plan->locked_out = rollback.locked_out;
    plan->report.moved += rollback.moved;
    plan->report.doubled += rollback.duplicates;
    plan->rollback = rollback.complete     ? "complete"
                     : rollback.in_service ? "in-service"
                                           : "failed";
}

enum lq_status lq_migrate_finish(struct lq_migrate_job *job,
                                 const struct lq_execution *execution,
                                 enum lq_status status,
                                 struct lq_change_plan *plan)
{
    if (job->migration.replaced.count + job->exchanges.items.count == 0) {
        return status;
    }
    lq_outcomes_note(job, execution);
    status = status == LQ_OK ? read_result(job) : status;
    if (status != LQ_OK && status != LQ_NOMEM) {
        roll_back(job, execution, plan);
    } else {
        end_hold(job, (struct lq_hold[]){execution->hold});
    }
    return status;
}
