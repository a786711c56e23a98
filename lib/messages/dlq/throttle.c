#include "messages/dlq/throttle.h"

#include "core/base/hooks.h"
#include "core/base/quantity.h"
#include "core/base/text.h"
#include "messages/dlq/targets.h"
#include "messages/transfer/poll.h"
#include "messages/transfer/room.h"

#include <inttypes.h>

/* A run pauses for a new count when the last count is so old. */
#define OLD_COUNT_MILLIS 3000
/* A backlog that consumers do not reduce in this time may never get smaller. */
#define STEADY_MILLIS 15000

static bool is_within(uint64_t value, uint64_t limit, unsigned quarters)
{
    return value <= limit / 4 * quarters + limit % 4 * quarters / 4;
}

bool lq_fits_quarters(struct lq_amount amount,
                      const struct lq_queue_limits *limits, unsigned quarters)
{
    return is_within(amount.messages, limits->messages, quarters) &&
           is_within(amount.bytes, limits->bytes, quarters);
}

bool lq_throttle_has_room(struct lq_target_queue *target, uint64_t bytes,
                          uint64_t now)
{
    struct lq_throttle *const throttle = &target->throttle;
    const struct lq_queue_limits *const limits = &target->info.limits;
    const struct lq_amount ready = {throttle->used.messages + 1,
                                    throttle->used.bytes + bytes};
    const struct lq_amount all = {ready.messages + throttle->due.messages,
                                  ready.bytes + throttle->due.bytes};
    /* a queue that rejects publishes says by itself when it is full */
    const bool fits = (throttle->due.messages == 0 && !limits->drops_head) ||
                      lq_fits_quarters(all, limits, 4);

    /* publishers can fill a queue that had room for the whole run */
    if (throttle->may_wait && target->inflow.own.consumers > 0 &&
        !lq_fits_quarters(all, limits, LQ_USABLE_QUARTERS)) {
        throttle->waits = true;
    }
    if (!throttle->waits) {
        return throttle->due.messages == 0
                   ? fits
                   : lq_fits_quarters(all, limits, LQ_USABLE_QUARTERS);
    }
    if (lq_fits_quarters(ready, limits, 2) &&
        lq_fits_quarters(all, limits, LQ_USABLE_QUARTERS)) {
        throttle->waits_since = 0;
        /* more retries than now may be the run's own failures */
        throttle->other_due =
            lq_min(throttle->other_due, throttle->due.messages);
        return true;
    }
    if (throttle->waits_since == 0) {
        throttle->waits_since = now;
    }
    const uint64_t waited =
        target->inflow.own.consumers > 0 ? now - throttle->waits_since : 0;

    if (waited > STEADY_MILLIS &&
        lq_fits_quarters(all, limits,
                         throttle->may_fill ? 4 : LQ_USABLE_QUARTERS)) {
        return true;
    }
    /* Retries that outlast the delays are steady traffic, which never ends. */
    return throttle->used.messages == 0 &&
           throttle->due.messages <= throttle->other_due &&
           (fits || waited > throttle->retry_millis);
}

/* Estimates the bytes of `ready` messages, which AMQP does not report. */
static uint64_t ready_bytes(const struct lq_target_queue *target,
                            uint64_t ready)
{
    const struct lq_throttle *const throttle = &target->throttle;
    const struct lq_inflow *const inflow = &target->inflow;
    const struct lq_counted_queue *const sources = inflow->sources.items;
    const uint64_t sent = lq_min(ready, throttle->sent.messages);
    uint64_t bytes = (ready - sent) * inflow->own.size.value +
                     lq_min(throttle->sent.bytes, sent * throttle->largest);

    if (!throttle->waits) {
        return bytes;
    }
    /* where too high an estimate only slows the run, take the highest */
    for (size_t i = 0; i < inflow->sources.count; ++i) {
        if (sources[i].size.known) {
            bytes = lq_max(bytes, ready * sources[i].size.value);
        }
    }
    return lq_max(bytes, ready * inflow->own.size.value);
}

static enum lq_status recount(struct lq_session *session,
                              struct lq_target_queue *target, uint64_t now)
{
    struct lq_throttle *const throttle = &target->throttle;
    struct lq_inflow *const inflow = &target->inflow;
    enum lq_status status = LQ_OK;

    if (throttle->waits && target->info.limits.bytes != LQ_UNLIMITED &&
        now - throttle->measured_at >= OLD_COUNT_MILLIS) {
        throttle->measured_at = now;
        status = lq_inflow_measure(session, inflow);
    }
    if (status == LQ_OK) {
        status = lq_inflow_count(session, inflow, false);
    }
    throttle->counted_at = lq_now_millis();
    throttle->has_sent = false;
    throttle->due = lq_inflow_due(inflow);
    if (inflow->own.ready.known) {
        uint64_t used = inflow->own.ready.value + target->held;

        /* no count has the delayed messages among those sent so far */
        if (target->info.limits.quorum && target->info.limits.drops_head &&
            lq_broker_does(session->version, LQ_DOES_DELIVERY_TIME)) {
            used += lq_min(target->delayed, throttle->taken);
        }
        throttle->used = (struct lq_amount){used, ready_bytes(target, used)};
    }
    /* the messages have left, or the statistics include them by now */
    if (throttle->used.messages == 0 ||
        (inflow->own.size.known && inflow->acked.known &&
         throttle->measured_at > throttle->sent_at + LQ_STATISTICS_MILLIS)) {
        throttle->sent = (struct lq_amount){0};
        throttle->largest = 0;
    }
    return status;
}

/* Says, once, why the run waits or stops. */
static void tell(const struct lq_session *session,
                 struct lq_target_queue *target)
{
    struct lq_throttle *const throttle = &target->throttle;
    struct lq_arena *const arena = session->diags->arena;

    if (throttle->has_told) {
        return;
    }
    throttle->has_told = true;
    lq_hooks_notice(
        session->hooks,
        lq_format(arena, "queue '%s' holds %s%s; %s to leave room for retries",
                  lq_shown(arena, target->queue),
                  lq_counted(arena, throttle->used.messages, "message"),
                  throttle->due.messages > 0
                      ? lq_format(arena,
                                  " and gets %" PRIu64
                                  " more by dead-lettering",
                                  throttle->due.messages)
                      : "",
                  throttle->waits ? "waiting" : "stopping"));
}

void lq_throttle_warn(const struct lq_session *session,
                      struct lq_target_queue *target, struct lq_amount amount,
                      const char *advice)
{
    if (target->throttle.has_warned ||
        lq_fits_quarters(amount, &target->info.limits, LQ_USABLE_QUARTERS) ||
        !lq_inflow_risks_retries(&target->inflow)) {
        return;
    }
    target->throttle.has_warned = true;
    lq_warning(session->diags, NULL,
               "queue '%s' and its waiting retries may take more than three "
               "quarters of its limit, and %s are lost if publishers then "
               "fill it; %s",
               target->queue,
               target->info.limits.drops_head ? "its oldest messages"
                                              : "retries",
               advice);
}

enum lq_status lq_throttle_ask(struct lq_session *session,
                               struct lq_target_queue *target, uint64_t bytes,
                               bool is_confirmed, enum lq_room_answer *out)
{
    struct lq_throttle *const throttle = &target->throttle;
    const uint64_t now = lq_now_millis();
    const uint64_t age = now - throttle->counted_at;
    bool has_room =
        age < OLD_COUNT_MILLIS && lq_throttle_has_room(target, bytes, now);

    *out = LQ_ROOM_LATER;
    if (is_confirmed &&
        (age >= LQ_QUICK_POLL_MILLIS || (!has_room && throttle->has_sent))) {
        const enum lq_status status = recount(session, target, now);

        if (status != LQ_OK) {
            return status;
        }
        has_room = lq_throttle_has_room(target, bytes, now);
        if (!has_room) {
            throttle->waits = throttle->may_wait;
            tell(session, target);
            *out = throttle->waits ? LQ_ROOM_LATER : LQ_ROOM_NONE;
        }
    }
    if (has_room) {
        ++throttle->taken;
        ++throttle->used.messages;
        ++throttle->sent.messages;
        throttle->used.bytes += bytes;
        throttle->sent.bytes += bytes;
        throttle->largest = lq_max(throttle->largest, bytes);
        throttle->sent_at = now;
        throttle->has_sent = true;
        *out = LQ_ROOM_TAKEN;
        lq_throttle_warn(
            session, target,
            (struct lq_amount){throttle->used.messages + throttle->due.messages,
                               throttle->used.bytes + throttle->due.bytes},
            "make sure that its consumers keep up");
    }
    return LQ_OK;
}
