/*
 * Waits until consumers have emptied the old queues of a handover. If some are
 * idle for too long meanwhile, the waiting messages are fed to the old queues
 * for a while. The bindings stay, so that costs no duplicate and no order.
 */
#include "steps/stage.h"

#include "base/clock.h"
#include "base/hooks.h"
#include "base/text.h"
#include "steps/consumers.h"

#include <inttypes.h>
#include <stdlib.h>

#define POLL_MILLIS 100
#define LONGEST_POLL_MILLIS 1000 /* each asks the API about every queue */
#define STALL_MILLIS 30000       /* in which a backlog must shrink */
#define REVIEW_MILLIS 5000 /* between two reports, and two repeated unbinds */
/* For which a consumer may be idle; proving a quorum queue empty takes 7 s. */
#define IDLE_MILLIS 8000
#define FIRST_IDLE_MILLIS 3000
/* Before a closing, which takes time too; a quorum queue's totals are then new.
 */
#define BUSY_IDLE_MILLIS 6000
#define FEEDING_MILLIS 5000
#define FEEDING_POLL_MILLIS 500 /* each move opens a connection */
#define MAX_FEEDINGS 4          /* without a timeout of the user's */

/* A held message may have used up a lower delivery limit. */
#define SAFE_DELIVERIES 20
#define LARGEST_MESSAGE_BYTES (16 << 20) /* the default since RabbitMQ 4.0 */

/* What the unbound old queues of a handover hold. */
struct unconsumed {
    uint64_t left;               /* messages in any state */
    const struct lq_depth *busy; /* a queue that is not proven empty, or NULL */
    bool has_ready;              /* a queue that was never fed */
    bool has_quorum;
    bool resumes;        /* messages have waited since an earlier run */
    uint64_t idle_since; /* the earliest of the queues, or now */
};

enum lq_status lq_count_waiting(struct lq_execution *execution,
                                const struct lq_step *step)
{
    struct lq_queue_run *const run = lq_queue_run_of(execution, step->name);
    struct lq_queue_stats stats;

    if (!step->replaced->handover) {
        return LQ_OK;
    }
    const enum lq_status status =
        lq_queue_stats_read(execution->session, step->partner, &stats);
    if (status == LQ_OK && stats.ready < run->waiting) {
        lq_warn_of_expiry(execution, step->name);
    }
    if (stats.ready == 0 ||
        (run->waiting_since == 0 && !step->replaced->live[LQ_TEMPORARY])) {
        run->waiting_since = lq_now_millis();
    }
    run->waiting = stats.ready;
    return status;
}

enum lq_status lq_read_depths(const struct lq_stage *stage)
{
    struct lq_depth *const depths = malloc(stage->count * sizeof(*depths));

    if (!depths) {
        return LQ_NOMEM;
    }
    for (size_t i = 0; i < stage->count; ++i) {
        if (!lq_run_at(stage, i)->observed) {
            lq_observe_again(stage->execution, stage->steps[i].name);
        }
        depths[i] = lq_run_at(stage, i)->depth;
    }
    const enum lq_status status =
        lq_depth_read(stage->execution->session, depths, stage->count);
    for (size_t i = 0; i < stage->count; ++i) {
        struct lq_queue_run *const run = lq_run_at(stage, i);

        if (depths[i].total.value < run->depth.total.value) {
            run->shrank_at = lq_now_millis();
        }
        run->depth = depths[i];
    }
    free(depths);
    return status;
}

/* A client may have bound the queue again since it was emptied. */
static enum lq_status empty_companion(struct lq_execution *execution,
                                      const struct lq_step *step)
{
    const enum lq_status status =
        lq_unbind_again(&(struct lq_stage){execution, step, 1});

    return status == LQ_OK ? lq_move_late(execution, step) : status;
}

/* Adds up what the queues hold, and moves what has reached a companion. */
static enum lq_status read_backlog(const struct lq_stage *all,
                                   struct unconsumed *out)
{
    const struct lq_handover *const handover = all->steps->handover;
    enum lq_status status = lq_read_depths(all);

    for (size_t i = 0; i < all->count && status == LQ_OK; ++i) {
        const struct lq_step *const step = &all->steps[i];
        struct lq_queue_run *const run = lq_run_at(all, i);
        const struct lq_depth *const depth = &run->depth;

        if (!run->is_awaited || run->is_replaced) {
            run->idle_since = 0;
            continue;
        }
        status = lq_count_waiting(all->execution, step);
        if (status == LQ_OK && step->replaced->companion_of &&
            depth->ready > 0 && depth->consumers == 0) {
            status = empty_companion(all->execution, step);
        }
        if (depth->ready > 0 || depth->consumers == 0 || run->waiting == 0) {
            run->idle_since = 0;
        } else if (run->idle_since == 0) {
            run->idle_since = lq_now_millis();
        }
        if (run->idle_since > 0) {
            out->idle_since = lq_min(out->idle_since, run->idle_since);
        }
        /* lilyq moves what a queue gets once its idle consumers were closed */
        if (!depth->empty && (depth->consumers > 0 || handover->closings == 0 ||
                              handover->was_busy)) {
            out->busy = !out->busy || depth->total.value >= out->left
                            ? depth
                            : out->busy;
            out->left += depth->total.value;
            out->has_ready |= depth->ready > 0 && !run->was_fed;
            out->has_quorum |= !depth->classic;
            out->resumes |= step->replaced->live[LQ_TEMPORARY] != NULL;
        }
    }
    return status;
}

/* How long `left` messages take at the rate so far; LQ_UNLIMITED: no rate. */
static uint64_t millis_for(const struct lq_consumption *wait, uint64_t left)
{
    const uint64_t taken = wait->highest - lq_min(wait->highest, left);

    return taken > 0 ? left * (lq_now_millis() - wait->began) / taken
                     : LQ_UNLIMITED;
}

/* Says what is left, and how long that takes. */
static void report_backlog(const struct lq_stage *stage, uint64_t left,
                           const char *queue)
{
    struct lq_session *const session = stage->execution->session;
    struct lq_arena *const arena = session->diags->arena;
    const uint64_t millis =
        millis_for(&stage->steps->handover->consumption, left);

    lq_hooks_notice(
        session->hooks,
        lq_format(
            arena, "waiting for the consumers of queue '%s': %s left%s",
            lq_shown(arena, queue), lq_counted(arena, left, "message"),
            millis != LQ_UNLIMITED
                ? lq_format(arena, ", about %" PRIu64 " s", millis / 1000 + 1)
                : ""));
}

/*
 * The first feeding comes early, unless it would only restart a proof; and at
 * once if consumers may have been idle since an earlier run.
 */
static uint64_t idle_limit(const struct lq_stage *stage,
                           const struct unconsumed *backlog)
{
    const bool is_first = stage->steps->handover->consumption.feedings == 0;

    if (is_first && backlog->resumes &&
        (backlog->has_quorum || backlog->left > 0)) {
        return 0;
    }
    if (backlog->left == 0) {
        return IDLE_MILLIS;
    }
    if (is_first && !backlog->has_quorum) {
        return FIRST_IDLE_MILLIS;
    }
    return stage->execution->closes_busy ? BUSY_IDLE_MILLIS : IDLE_MILLIS;
}

/* Whether a consumer has had nothing to do for `millis` while messages wait. */
static enum lq_status find_starved(const struct lq_stage *all, uint64_t millis,
                                   bool *out)
{
    const uint64_t now = lq_now_millis();
    enum lq_status status = LQ_OK;

    for (size_t i = 0; i < all->count && status == LQ_OK && !*out; ++i) {
        struct lq_queue_run *const run = lq_run_at(all, i);
        bool have_work = false;

        if (run->idle_since == 0 || now < run->idle_since + millis) {
            continue;
        }
        /* a large prefetch lasts long after the last ready message */
        if (run->depth.unacked.value >= run->depth.consumers) {
            status = lq_consumers_have_work(
                all->execution->session, all->steps[i].name,
                now < run->shrank_at + millis, &have_work);
        }
        run->idle_since =
            have_work ? now - millis + FIRST_IDLE_MILLIS : run->idle_since;
        *out = !have_work;
    }
    return status;
}

/* Moves the waiting messages to each old queue that has no ready message. */
static enum lq_status feed(const struct lq_stage *all)
{
    enum lq_status status = LQ_OK;

    for (size_t i = 0; i < all->count && status == LQ_OK; ++i) {
        struct lq_queue_run *const run = lq_run_at(all, i);
        struct lq_step move = all->steps[i];
        struct lq_replaced old = *move.replaced;

        if (run->idle_since == 0) {
            continue;
        }
        old.limits[LQ_ORIGINAL] = old.former;
        move.replaced = &old;
        move.name = move.partner;
        move.to = move.partner = all->steps[i].name;
        move.is_fed = run->was_fed = true;
        status = lq_move_step(all->execution, &move);
        lq_observe_again(all->execution, move.to);
        run->idle_since = run->waiting = run->checked = 0;
        run->waiting_since = lq_now_millis();
    }
    return status;
}

/* Whether an old queue may drop the messages that a closing gives back. */
static bool drops_requeued(const struct lq_stage *all)
{
    bool drops = false;

    for (size_t i = 0; i < all->count; ++i) {
        const struct lq_replaced *const item = all->steps[i].replaced;
        const struct lq_queue_limits *const limits = &item->former;
        const struct lq_queue_facts facts = {.planned = item->restored,
                                             .in_force = limits->in_force};
        const struct lq_depth *const depth = &lq_run_at(all, i)->depth;

        if (depth->consumers == 0 || depth->empty) {
            continue;
        }
        drops |= item->restored && item->restored->auto_delete;
        drops |=
            limits->drops_head &&
            depth->total.value >
                lq_min(limits->messages, limits->bytes / LARGEST_MESSAGE_BYTES);
        drops |= !lq_setting_of(&facts, "x-dead-letter-exchange").text &&
                 (limits->ttl_millis != LQ_UNLIMITED ||
                  limits->deliveries < SAFE_DELIVERIES);
    }
    return drops;
}

/* Notes the progress, and returns whether the wait has lasted too long. */
static bool is_overdue(const struct lq_stage *stage,
                       const struct unconsumed *backlog)
{
    struct lq_consumption *const wait = &stage->steps->handover->consumption;
    const uint64_t timeout = stage->execution->wait_millis;
    const uint64_t now = lq_now_millis();

    if (wait->began == 0) {
        wait->began = wait->progressed = wait->reviewed = now;
        wait->highest = wait->lowest = backlog->left;
    }
    wait->progressed = backlog->left < wait->lowest ? now : wait->progressed;
    wait->lowest = lq_min(wait->lowest, backlog->left);
    if (!backlog->busy) {
        return false;
    }
    /* the user's timeout is for consumers at work, and may be longer */
    if (timeout > 0 &&
        now > wait->began + timeout + (backlog->left > 0 ? 0 : STALL_MILLIS)) {
        return true;
    }
    return (timeout == 0 || backlog->busy->consumers == 0) &&
           (now > wait->progressed + STALL_MILLIS ||
            wait->feedings > MAX_FEEDINGS);
}

/* Does what is due between two readings, and sets the time of the next. */
static enum lq_status keep_waiting(const struct lq_stage *stage,
                                   const struct unconsumed *backlog,
                                   bool starved)
{
    struct lq_handover *const handover = stage->steps->handover;
    struct lq_consumption *const wait = &handover->consumption;
    const struct lq_stage all = lq_handover_queues(stage);
    const uint64_t now = lq_now_millis();
    const bool reviews =
        backlog->left > 0 && now >= wait->reviewed + REVIEW_MILLIS;
    enum lq_status status = LQ_OK;

    /* consumers are idle from the backlog's end until a reading shows it */
    const uint64_t extra =
        lq_min(backlog->left, millis_for(wait, backlog->left) / 2);

    handover->due = now + lq_min(POLL_MILLIS + extra, LONGEST_POLL_MILLIS);
    if (reviews) {
        wait->reviewed = now;
        report_backlog(stage, backlog->left, backlog->busy->queue);
    }
    if (reviews || backlog->left > wait->lowest) {
        status = lq_unbind_again(stage);
    }
    if (starved && wait->feeds_until == 0) {
        wait->feeds_until = now + FEEDING_MILLIS;
        ++wait->feedings;
    } else if (wait->feeds_until > 0 && !backlog->has_ready &&
               (backlog->left == 0 || now > wait->feeds_until)) {
        wait->feeds_until = 0;
        wait->lowest = backlog->left;
    }
    if (status == LQ_OK && wait->feeds_until > 0) {
        status = feed(&all);
        handover->due = lq_now_millis() + FEEDING_POLL_MILLIS;
    }
    return status;
}

enum lq_status lq_await_consumption(const struct lq_stage *stage)
{
    struct lq_execution *const execution = stage->execution;
    struct lq_arena *const arena = execution->session->diags->arena;
    struct lq_handover *const handover = stage->steps->handover;
    struct lq_consumption *const wait = &handover->consumption;
    const struct lq_stage all = lq_handover_queues(stage);
    const uint64_t now = lq_now_millis();
    struct unconsumed backlog = {.idle_since = now};
    bool starved = false;

    if (handover->watcher) {
        handover->due = now + POLL_MILLIS;
        return lq_watch_by_name(stage, 0);
    }
    for (size_t i = 0; i < stage->count; ++i) {
        lq_run_at(stage, i)->is_awaited = true;
        lq_run_at(stage, i)->accepts_by_name =
            stage->steps[i].replaced->gets_rejects_by_name;
    }
    enum lq_status status = read_backlog(&all, &backlog);
    const uint64_t limit = idle_limit(stage, &backlog);
    /* an attempt that keeps failing starves consumers too */
    if (status == LQ_OK && (backlog.busy || handover->failed_at > 0)) {
        status = find_starved(&all, limit, &starved);
    }
    if (status != LQ_OK) {
        return status;
    }
    const bool overdue = is_overdue(stage, &backlog);
    const bool drains = stage->steps->kind == LQ_STEP_DRAIN;
    handover->is_busy |=
        execution->closes_busy && !drops_requeued(&all) && backlog.left > 0 &&
        (overdue || (starved && limit > 0 && !backlog.has_ready));
    if (!drains && handover->watch_ends == 0 &&
        ((backlog.left == 0 && !starved) || handover->is_busy)) {
        handover->due = now + POLL_MILLIS;
        return lq_watch_by_name(stage, backlog.idle_since + IDLE_MILLIS);
    }
    if (handover->is_busy ||
        (drains ? !backlog.has_ready : !backlog.busy && !starved)) {
        wait->began = 0;
        return LQ_OK;
    }
    return overdue
               ? lq_session_refuse(
                     execution->session,
                     "queue '%s' still has %s and %s: check its consumers, "
                     "stop what is published to it by name, or try for longer "
                     "with '--drain-timeout'; '--close-busy' %s",
                     backlog.busy->queue, lq_depth_text(backlog.busy, arena),
                     lq_counted(arena, backlog.busy->consumers, "consumer"),
                     drops_requeued(&all) ? "cannot help, as the queue could "
                                            "drop the held messages"
                                          : "has held messages delivered again")
               : keep_waiting(stage, &backlog, starved);
}
