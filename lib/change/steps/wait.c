#include "change/steps/stage.h"

#include "core/base/clock.h"
#include "core/base/hooks.h"
#include "core/base/long_wait.h"
#include "core/base/text.h"
#include "messages/transfer/delayed.h"
#include "messages/transfer/poll.h"
#include "messages/transfer/quorum_timing.h"

#include <inttypes.h>

#define GUARD_MILLIS 5000    /* between two checks of the bindings */
#define CONSUMER_MILLIS 3000 /* a consumer that has left is counted so long */
#define SETTLE_MILLIS 20000  /* for a queue that should be empty to prove it */
/* How long to watch a queue that had messages from the default exchange. */
#define BY_NAME_MILLIS 10000
/* For a delay queue to return its last message, once that has expired. */
#define EXPIRY_MILLIS 2000
#define MAX_LATE_MOVES 3

struct drain_wait {
    const struct lq_stage *stage;
    struct lq_session *session;
    struct lq_depth *depths; /* by step */
    bool drains;
    bool has_held;
    uint64_t delay_millis; /* the longest of the buckets */
    uint64_t watch_millis; /* the least to wait */
    uint64_t lowest;       /* number of messages so far */
    struct lq_long_wait long_wait;
    /* Times of lq_now_millis(). */
    uint64_t began;
    uint64_t progressed;
    uint64_t guarded;
};

/* Whether a hold follows, before which the ready messages are moved. */
static bool precedes_hold(const struct drain_wait *wait,
                          const struct lq_step *step)
{
    return wait->stage->execution->hold.command && step->replacement &&
           step->role != LQ_ROLE_RETRY;
}

static void begin(struct drain_wait *wait)
{
    const struct lq_stage *const stage = wait->stage;
    struct lq_arena *const arena = wait->session->diags->arena;
    uint64_t messages = 0;

    for (size_t i = 0; i < stage->count; ++i) {
        const struct lq_step *const step = &stage->steps[i];
        const struct lq_queue_run *const run =
            lq_queue_run_of(stage->execution, step->name);

        wait->depths[i] = run->observed ? run->depth : lq_depth_of(step->name);
        wait->delay_millis = lq_max(
            wait->delay_millis, lq_max(step->delay_millis, step->least_millis));
        messages += step->messages;
        if ((step->replacement || lq_step_renames(step)) && run->by_name > 0 &&
            !precedes_hold(wait, step)) {
            wait->watch_millis = BY_NAME_MILLIS;
        }
    }
    if (wait->drains && messages > 0) {
        lq_hooks_notice(
            wait->session->hooks,
            lq_format(arena,
                      "waiting for %s to return %s, which takes up to %" PRIu64
                      " s",
                      lq_counted(arena, stage->count, "bucket"),
                      lq_counted(arena, messages, "message"),
                      (wait->delay_millis + 999) / 1000));
    }
}

/* Moves what reached a queue after it was unbound, and finds out why. */
static enum lq_status move_late(const struct drain_wait *wait, size_t index)
{
    struct lq_execution *const execution = wait->stage->execution;
    const struct lq_step *const step = &wait->stage->steps[index];
    struct lq_queue_run *const run = lq_queue_run_of(execution, step->name);
    /* delayed retries become ready one by one */
    const bool expected = wait->depths[index].held.value > 0;
    enum lq_status status = lq_guard_bindings(wait->stage);

    if (status == LQ_OK) {
        status = lq_move_late(execution, step);
        wait->depths[index] = run->depth;
    }
    if (status == LQ_OK && !expected && ++run->late_moves > MAX_LATE_MOVES) {
        return lq_session_refuse(
            wait->session,
            "queue '%s' keeps getting messages although it is unbound: stop "
            "the clients that requeue or publish them",
            step->name);
    }
    return status;
}

/* Whether a message in the queue of a step has outlasted a wait for its delay.
 */
static bool is_overdue(const struct drain_wait *wait,
                       const struct lq_step *step)
{
    const struct lq_execution *const execution = wait->stage->execution;

    if (wait->drains) {
        /* a long backlog takes a while to expire */
        return lq_now_millis() >
               lq_max(wait->began + wait->delay_millis, wait->progressed) +
                   EXPIRY_MILLIS;
    }
    for (const struct lq_step *at = lq_step_at(execution->steps, 0); at < step;
         ++at) {
        if (at->kind == LQ_STEP_DRAIN && lq_str_equal(at->name, step->name)) {
            return true;
        }
    }
    return false;
}

/* The limits of the queue that a step empties. */
static struct lq_queue_limits limits_of(const struct lq_execution *execution,
                                        const struct lq_step *step)
{
    const struct lq_live_queue *const live =
        lq_live_queue(&execution->session->live, step->name);

    if (step->replaced) {
        return lq_is_temporary(step->name)
                   ? step->replaced->limits[LQ_TEMPORARY]
                   : step->replaced->former;
    }
    return live ? lq_limits_of_live(live, NULL)
                : (struct lq_queue_limits){.known = false};
}

enum lq_status lq_check_delayed(const struct lq_execution *execution,
                                const struct lq_step *step,
                                const struct lq_depth *depth)
{
    struct lq_queue_run *const run = lq_queue_run_of(execution, step->name);
    struct lq_delayed_result result;

    run->awaits_held &= depth->held.value > 0;
    /* a rollback waits for no held message */
    if (depth->held.value == 0 || run->awaits_held || execution->rollback) {
        return LQ_OK;
    }
    const struct lq_queue_limits limits = limits_of(execution, step);
    const struct lq_delayed_query query = {.depth = depth,
                                           .limits = &limits,
                                           .drain_millis =
                                               execution->wait_millis,
                                           .is_lenient = true};
    const enum lq_status status =
        lq_delayed_read(execution->session, &query, &result);

    run->awaits_held = result.verdict == LQ_DELAYED_PASS;
    return status == LQ_OK
               ? lq_delayed_refuse(execution->session, step->name, &result)
               : status;
}

static enum lq_status check_queue(struct drain_wait *wait, size_t index)
{
    const struct lq_step *const step = &wait->stage->steps[index];
    const struct lq_depth *const depth = &wait->depths[index];
    struct lq_execution *const execution = wait->stage->execution;

    if (depth->fresh && depth->held.value > 0 && !wait->has_held &&
        !execution->rollback) {
        wait->has_held = true;
        lq_hooks_notice(
            wait->session->hooks,
            "waiting for the broker to deliver held dead "
            "letters, which takes up to 6 min, or delayed messages");
    }
    if (step->may_retire && depth->ready > 0 && execution->may_stop) {
        const bool is_fed = is_overdue(wait, step);

        if (is_fed) {
            lq_map_keep(execution->fed, step->name, step);
            lq_hooks_notice(
                wait->session->hooks,
                lq_format(execution->fed->arena,
                          "queue '%s' still gets messages after its delay, so "
                          "it is retired: it stays with its route, and a later "
                          "run deletes it",
                          lq_shown(execution->fed->arena, step->name)));
        }
        execution->has_filled |= is_fed || !wait->drains;
    }
    if (wait->drains || execution->has_filled) {
        return LQ_OK;
    }
    if (depth->consumers > 0) {
        return lq_now_millis() - wait->began > CONSUMER_MILLIS
                   ? lq_session_refuse(
                         wait->session,
                         "queue '%s' has a consumer: stop it first", step->name)
                   : LQ_OK;
    }
    return depth->ready > 0 && step->partner && step->role != LQ_ROLE_RETRY &&
                   !precedes_hold(wait, step)
               ? move_late(wait, index)
               : LQ_OK;
}

/* `*busy` is the first queue that cannot be deleted yet, or NULL. */
static enum lq_status poll_queues(struct drain_wait *wait,
                                  const struct lq_depth **busy)
{
    enum lq_status status =
        lq_depth_read(wait->session, wait->depths, wait->stage->count);
    uint64_t messages = 0;

    *busy = NULL;
    for (size_t i = 0; i < wait->stage->count && status == LQ_OK; ++i) {
        const struct lq_depth *const depth = &wait->depths[i];
        const uint64_t before = lq_now_millis();

        status = lq_check_delayed(wait->stage->execution,
                                  &wait->stage->steps[i], depth);
        if (status == LQ_OK) {
            status = check_queue(wait, i);
        }
        wait->progressed += lq_now_millis() - before; /* a move is no wait */
        messages += depth->total.value;
        const bool is_settled =
            precedes_hold(wait, &wait->stage->steps[i])
                ? depth->fresh && depth->held.value + depth->unacked.value == 0
                : depth->empty;
        if (!*busy &&
            (!is_settled || (!wait->drains && depth->consumers > 0))) {
            *busy = depth;
        }
    }
    if (messages < wait->lowest) {
        wait->lowest = messages;
        wait->progressed = lq_now_millis();
    }
    return status == LQ_OK && wait->stage->execution->has_filled ? LQ_REFUSED
                                                                 : status;
}

/* The user's timeout is for messages to leave, not for the proof of it. */
static uint64_t deadline(const struct drain_wait *wait,
                         const struct lq_depth *busy)
{
    const uint64_t timeout = wait->stage->execution->wait_millis;

    if (!wait->drains && !wait->has_held) {
        return wait->progressed + SETTLE_MILLIS;
    }
    if (timeout > 0) {
        return wait->began + timeout +
               (busy->ready + busy->held.value > 0 ? 0 : SETTLE_MILLIS);
    }
    return wait->progressed + wait->delay_millis + LQ_HELD_LETTER_MILLIS;
}

static enum lq_status give_up(const struct drain_wait *wait,
                              const struct lq_depth *busy)
{
    struct lq_diags *const diags = wait->session->diags;
    const char *advice = "";

    if (busy->held.value == 0 && busy->unacked.value > 0) {
        advice = "; stop the client that has not acknowledged them";
    }
    lq_session_refuse(wait->session,
                      "queue '%s' does not get empty: it still has %s%s",
                      busy->queue, lq_depth_text(busy, diags->arena), advice);
    if (busy->held.value > 0) {
        lq_way_out(diags, "make room in the queue that it dead-letters to");
        lq_way_out(diags, "wait for delayed messages with '--drain-timeout'");
    }
    return LQ_REFUSED;
}

/* Gives the notice of a long wait for `busy`, which lasts until `until`. */
static void tell_wait(const struct drain_wait *wait,
                      const struct lq_depth *busy, uint64_t until)
{
    struct lq_arena *const arena = wait->session->diags->arena;
    const uint64_t expired_at = wait->began + wait->delay_millis;
    struct lq_wait_advice advice = {
        .subject = lq_format(arena, "queue '%s' to get empty",
                             lq_shown(arena, busy->queue)),
        .millis = lq_millis_until(until),
        .way_out = "interrupt the run, and repeat it later; '--drain-timeout' "
                   "does that after a set time",
        .cost =
            "no message is lost, but the change stays unfinished, and clients "
            "that declare replaced queues may be refused until then"};

    if (busy->held.value == 0 && expired_at > lq_now_millis()) {
        advice.millis = lq_millis_until(lq_min(until, expired_at));
    }
    lq_hooks_notice(wait->session->hooks, lq_long_wait_text(&advice, arena));
}

/* The pause before the next poll, which asks about every queue. */
static uint64_t pause_millis(const struct drain_wait *wait)
{
    const uint64_t usual = LQ_POLL_MILLIS + wait->stage->count;
    uint64_t proven_at = 0;

    for (size_t i = 0; i < wait->stage->count; ++i) {
        proven_at =
            lq_max(proven_at, lq_depth_empty_at(&wait->depths[i],
                                                wait->depths[i].classic));
    }
    return proven_at > wait->depths->read_at
               ? lq_min(usual, proven_at - wait->depths->read_at)
               : usual;
}

static enum lq_status run_wait(struct drain_wait *wait)
{
    struct lq_poll poll = lq_poll_of(wait->session, LQ_NEVER, 0);
    const struct lq_depth *busy = NULL;
    enum lq_status status = LQ_OK;

    poll.keeps_memory = !wait->drains; /* see move_late() */
    while (lq_poll_next(&poll, &status)) {
        if (lq_now_millis() - wait->guarded >= GUARD_MILLIS) {
            wait->guarded = lq_now_millis();
            status = lq_guard_bindings(wait->stage);
        }
        status = status == LQ_OK ? poll_queues(wait, &busy) : status;
        poll.until =
            busy ? deadline(wait, busy) : wait->began + wait->watch_millis;
        poll.pause_millis = pause_millis(wait);
        if (status == LQ_OK && busy && (wait->drains || wait->has_held) &&
            !wait->stage->execution->rollback &&
            lq_long_wait_is_due(&wait->long_wait, lq_now_millis())) {
            tell_wait(wait, busy, poll.until);
        }
    }
    /* a rollback deletes what it can, and the deletion names the rest */
    return status == LQ_OK && busy && !wait->stage->execution->rollback
               ? give_up(wait, busy)
               : status;
}

enum lq_status lq_wait_until_empty(const struct lq_stage *stage)
{
    struct lq_session *const session = stage->execution->session;
    const uint64_t now = lq_now_millis();
    struct drain_wait wait = {.stage = stage,
                              .session = session,
                              .depths = lq_alloc_array(session->diags->arena,
                                                       stage->count,
                                                       sizeof(*wait.depths)),
                              .drains = stage->steps->kind == LQ_STEP_DRAIN,
                              .lowest = UINT64_MAX,
                              .long_wait.began = now,
                              .began = now,
                              .progressed = now,
                              .guarded = now};

    if (!wait.depths) {
        return LQ_NOMEM;
    }
    begin(&wait);
    const enum lq_status status = run_wait(&wait);
    for (size_t i = 0; i < stage->count; ++i) {
        struct lq_queue_run *const run =
            lq_queue_run_of(stage->execution, stage->steps[i].name);

        run->depth = wait.depths[i];
        run->observed = true;
    }
    return status;
}
