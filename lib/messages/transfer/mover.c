#include "messages/transfer/mover.h"

#include "core/base/clock.h"
#include "core/base/hooks.h"
#include "core/base/quantity.h"
#include "core/base/text.h"

#include <inttypes.h>
#include <string.h>

#define SLICE_MILLIS 200   /* between checks for cancellation */
#define RETRY_MILLIS 1000  /* before nacked messages are published again */
#define GRACE_MILLIS 10000 /* for outstanding confirms after a stop */
#define BATCH_BYTES ((size_t)8 << 20)  /* exceeded by one message at most */
#define SMALL_BYTES ((size_t)64 << 10) /* assumed within max_message_size */

/* A message is in one of these states, or in that of an enum lq_outcome. */
enum { IN_FLIGHT = LQ_OUTCOME_UNPUBLISHED + 1, SETTLED };

struct lq_mover_state {
    struct lq_arena memory; /* of the arrays */
    struct lq_array states; /* a byte for each message prepared so far */
    size_t base;            /* all messages before it are settled */
    size_t *order;          /* ring: messages by publish sequence number */
    size_t *retries;        /* nacked messages to publish again */
    size_t retry_count;
    struct lq_arena scratch;     /* of the batch */
    struct lq_message *messages; /* the batch */
    size_t *batch;               /* its messages' numbers */
    size_t batch_count;
    size_t batch_sent;
    size_t open;       /* prepared, and not settled */
    size_t unrecorded; /* of those, with an outcome */
    size_t in_flight;
    size_t largest; /* body published so far, in bytes */
    bool alone;     /* that message is in flight, and no other */
    struct lq_meter meter;
    uint64_t stopped_at;
    bool canary_done;
    bool canary_awaited; /* and what the wait showed is not reported yet */
    bool closed;         /* the publisher's channel */
};

/* Consecutive messages with the same outcome. */
struct outcome_range {
    enum lq_outcome outcome;
    size_t first;
    size_t end;
};

static unsigned char *states_of(const struct lq_mover *mover)
{
    return mover->state->states.items;
}

static bool is_stopping(const struct lq_mover *mover)
{
    return mover->stop != LILYQ_DLQ_NO_STOP;
}

void lq_mover_stop(struct lq_mover *mover, enum lilyq_dlq_stop why,
                   const char *reason)
{
    if (!is_stopping(mover)) {
        mover->state->stopped_at = lq_now_millis();
        mover->stop = why;
        mover->reason = reason;
    }
}

static size_t half_window(const struct lq_mover *mover)
{
    return (mover->pace.window + 1) / 2;
}

/*
 * How many messages to prepare now: half a window if there are that many, since
 * a sync takes as long as hundreds of publishes.
 */
static size_t batch_size(const struct lq_mover *mover)
{
    struct lq_mover_state *const state = mover->state;
    const size_t end = state->canary_done
                           ? mover->count
                           : lq_min_size(mover->count, mover->pace.canary);
    const size_t room = mover->pace.window - (state->open - state->unrecorded);
    const size_t wanted = state->retry_count + end - state->states.count;
    const size_t size =
        lq_min_size(lq_min_size(wanted, half_window(mover)),
                    lq_meter_read(&state->meter, lq_now_millis()));

    if (is_stopping(mover) || mover->alarm ||
        state->batch_sent < state->batch_count) {
        return 0;
    }
    return size <= room ? size : 0;
}

static enum lq_status add_to_batch(struct lq_mover *mover, size_t index,
                                   size_t *bytes)
{
    struct lq_mover_state *const state = mover->state;
    struct lq_message *const message = &state->messages[state->batch_count];
    const enum lq_status status =
        mover->callbacks->prepare(mover->data, index, &state->scratch, message);

    if (status != LQ_OK) {
        return status;
    }
    if (index == state->states.count &&
        !lq_array_push(&state->states, &state->memory)) {
        return LQ_NOMEM;
    }
    states_of(mover)[index] = LQ_OUTCOME_PENDING;
    state->batch[state->batch_count++] = index;
    ++state->open;
    *bytes += message->properties.length + message->body.length;
    return LQ_OK;
}

static enum lq_status record(const struct lq_mover *mover,
                             enum lq_outcome outcome, size_t first,
                             size_t count)
{
    return mover->callbacks->record
               ? mover->callbacks->record(mover->data, outcome, first, count)
               : LQ_OK;
}

static enum lq_status record_batch(const struct lq_mover *mover)
{
    const struct lq_mover_state *const state = mover->state;
    enum lq_status status = LQ_OK;

    for (size_t at = 0; at < state->batch_count && status == LQ_OK;) {
        size_t end = at + 1;

        while (end < state->batch_count &&
               state->batch[end] == state->batch[end - 1] + 1) {
            ++end;
        }
        status = record(mover, LQ_OUTCOME_PENDING, state->batch[at], end - at);
        at = end;
    }
    return status;
}

/* Prepares the retries first, then new messages. */
static enum lq_status prepare_batch(struct lq_mover *mover, size_t size)
{
    struct lq_mover_state *const state = mover->state;
    size_t retried = 0;
    size_t bytes = 0;
    enum lq_status status = LQ_OK;

    lq_arena_free(&state->scratch);
    state->batch_count = 0;
    state->batch_sent = 0;
    while (status == LQ_OK && state->batch_count < size &&
           bytes < BATCH_BYTES) {
        const size_t index = retried < state->retry_count
                                 ? state->retries[retried]
                                 : state->states.count;

        if (mover->callbacks->admit &&
            !mover->callbacks->admit(mover->data, index,
                                     state->open == state->unrecorded)) {
            break;
        }
        retried += retried < state->retry_count;
        status = add_to_batch(mover, index, &bytes);
    }
    state->retry_count -= retried;
    memmove(state->retries, state->retries + retried,
            state->retry_count * sizeof(*state->retries));
    lq_meter_spend(&state->meter, state->batch_count);
    return status == LQ_OK ? record_batch(mover) : status;
}

/* Finds the next range of unsettled outcomes, from `range->end` on. */
static bool next_range(const struct lq_mover *mover,
                       struct outcome_range *range)
{
    const unsigned char *const states = states_of(mover);
    const size_t count = mover->state->states.count;
    size_t at = range->end;

    while (at < count &&
           (states[at] <= LQ_OUTCOME_PENDING || states[at] >= IN_FLIGHT)) {
        ++at;
    }
    if (at == count) {
        return false;
    }
    range->first = at;
    range->outcome = (enum lq_outcome)states[at];
    while (at < count && states[at] == states[range->first]) {
        ++at;
    }
    range->end = at;
    return true;
}

static void schedule_retry(struct lq_mover *mover,
                           const struct outcome_range *range)
{
    struct lq_mover_state *const state = mover->state;

    for (size_t i = range->first; i < range->end; ++i) {
        states_of(mover)[i] = LQ_OUTCOME_NONE;
        state->retries[state->retry_count++] = i;
    }
    mover->counts.nacked -= range->end - range->first;
    state->meter.rests_until = lq_now_millis() + RETRY_MILLIS;
}

static enum lq_status ack(struct lq_mover *mover, size_t first, size_t count)
{
    const enum lq_status status =
        mover->callbacks->ack ? mover->callbacks->ack(mover->data, first, count)
                              : LQ_OK;

    mover->counts.acked += status == LQ_OK ? count : 0;
    return status;
}

/* Acts on the outcomes, which have been recorded. */
static enum lq_status settle(struct lq_mover *mover)
{
    struct lq_mover_state *const state = mover->state;
    struct outcome_range range = {.end = state->base};
    enum lq_status status = LQ_OK;

    while (next_range(mover, &range)) {
        const size_t count = range.end - range.first;

        state->open -= count;
        state->unrecorded -= count;
        memset(states_of(mover) + range.first, SETTLED, count);
        if (range.outcome == LQ_OUTCOME_CONFIRMED && status == LQ_OK) {
            status = ack(mover, range.first, count);
        } else if (range.outcome == LQ_OUTCOME_NACKED &&
                   mover->pace.wait_for_room && !is_stopping(mover)) {
            schedule_retry(mover, &range);
        }
    }
    while (state->base < state->states.count &&
           states_of(mover)[state->base] == SETTLED) {
        ++state->base;
    }
    return status;
}

/* Records the outcomes and a new batch of `size` with one sync, and settles. */
static enum lq_status commit(struct lq_mover *mover, size_t size)
{
    struct outcome_range range = {.end = mover->state->base};
    enum lq_status status = LQ_OK;

    while (status == LQ_OK && next_range(mover, &range)) {
        status =
            record(mover, range.outcome, range.first, range.end - range.first);
    }
    if (status == LQ_OK && size > 0) {
        status = prepare_batch(mover, size);
    }
    if (status == LQ_OK && mover->callbacks->sync) {
        status = mover->callbacks->sync(mover->data);
    }
    return status == LQ_OK ? settle(mover) : status;
}

/*
 * How many messages of the batch to publish now. One over max_message_size
 * closes the channel, and the confirms of its predecessors are lost with it.
 * So a message that is larger than any before it is published alone.
 */
static size_t publishable(const struct lq_mover *mover)
{
    const struct lq_mover_state *const state = mover->state;
    const struct lq_message *const next = state->messages + state->batch_sent;
    const size_t most = lq_min_size(state->batch_count - state->batch_sent,
                                    mover->pace.flight - state->in_flight);
    size_t count = 0;

    if (most == 0 || state->alone || is_stopping(mover)) {
        return 0;
    }
    while (count < most && next[count].body.length <= state->largest) {
        ++count;
    }
    return count == 0 && state->in_flight == 0 ? 1 : count;
}

static enum lq_status publish(struct lq_mover *mover)
{
    struct lq_mover_state *const state = mover->state;
    const struct lq_message *const next = state->messages + state->batch_sent;
    const size_t count = publishable(mover);
    size_t taken = 0;
    const enum lq_status status =
        count > 0 ? lq_publisher_send(mover->publisher, next, count, &taken)
                  : LQ_OK;

    for (size_t i = 0; i < taken; ++i) {
        const size_t index = state->batch[state->batch_sent++];

        state->order[mover->counts.published++ % mover->pace.window] = index;
        states_of(mover)[index] = IN_FLIGHT;
    }
    state->in_flight += taken;
    if (taken > 0 && next->body.length > state->largest) {
        state->largest = next->body.length;
        state->alone = true;
    }
    if (status == LQ_INVALID) {
        lq_mover_stop(mover, LILYQ_DLQ_UNFIT, NULL);
    }
    /* an event will say why the channel is closed */
    return status == LQ_INVALID || status == LQ_REFUSED ? LQ_OK : status;
}

/* Sets the outcome of the event's messages, and returns their number. */
static size_t set_outcome(struct lq_mover *mover,
                          const struct lq_publisher_event *event,
                          enum lq_outcome outcome)
{
    struct lq_mover_state *const state = mover->state;
    const size_t count = (size_t)(event->last - event->first) + 1;

    for (uint64_t number = event->first; number <= event->last; ++number) {
        states_of(mover)[state->order[(number - 1) % mover->pace.window]] =
            (unsigned char)outcome;
    }
    state->in_flight -= count;
    state->unrecorded += count;
    state->alone = false;
    return count;
}

static void handle_close(struct lq_mover *mover,
                         const struct lq_publisher_event *event)
{
    const struct lq_publisher_event last = {.first = mover->counts.published,
                                            .last = mover->counts.published};

    if (mover->state->alone && lq_size_limit_in(event->text) != UINT64_MAX) {
        set_outcome(mover, &last, LQ_OUTCOME_UNPUBLISHED);
    }
    mover->state->closed = true;
    if (!is_stopping(mover)) {
        mover->close_code = event->code;
    }
    lq_mover_stop(mover, LILYQ_DLQ_CLOSED, event->shown);
}

static void handle_refusal(struct lq_mover *mover,
                           const struct lq_publisher_event *event)
{
    if (mover->keep_going) {
        return;
    }
    if (event->kind != LQ_NACKED) {
        lq_mover_stop(mover, LILYQ_DLQ_UNROUTED, event->shown);
    } else if (!mover->pace.wait_for_room) {
        lq_mover_stop(mover, LILYQ_DLQ_FULL, NULL);
    }
}

static void handle_event(struct lq_mover *mover,
                         const struct lq_publisher_event *event)
{
    struct lq_mover_counts *const counts = &mover->counts;

    switch (event->kind) {
    case LQ_NO_EVENT:
        break;
    case LQ_CONFIRMED:
        counts->confirmed += set_outcome(mover, event, LQ_OUTCOME_CONFIRMED);
        break;
    case LQ_NACKED:
        counts->nacked += set_outcome(mover, event, LQ_OUTCOME_NACKED);
        handle_refusal(mover, event);
        break;
    case LQ_RETURNED:
        counts->returned += set_outcome(mover, event, LQ_OUTCOME_RETURNED);
        handle_refusal(mover, event);
        break;
    case LQ_DOUBTFUL:
        counts->doubtful += set_outcome(mover, event, LQ_OUTCOME_DOUBTFUL);
        handle_refusal(mover, event);
        break;
    case LQ_BLOCKED:
        mover->alarm = event->shown ? event->shown : "";
        lq_hooks_notice(mover->hooks,
                        lq_format(mover->arena,
                                  "the broker accepts no messages: %s; waiting",
                                  mover->alarm));
        break;
    case LQ_UNBLOCKED:
        mover->alarm = NULL;
        lq_hooks_notice(mover->hooks, "the broker accepts messages again");
        break;
    case LQ_PUBLISHER_CLOSED:
        handle_close(mover, event);
        break;
    }
}

/* Waits for the first event, and handles all that have arrived. */
static enum lq_status receive(struct lq_mover *mover, uint64_t until)
{
    struct lq_publisher_event event;
    enum lq_status status = LQ_OK;

    do {
        status = lq_publisher_next(mover->publisher, until, &event);
        if (status == LQ_OK) {
            handle_event(mover, &event);
            until = 0;
        }
    } while (status == LQ_OK && event.kind != LQ_NO_EVENT &&
             !mover->state->closed);
    return status;
}

/* Too many bounces stop the run. Fewer are reported at each power of two. */
static enum lq_status poll_caller(struct lq_mover *mover)
{
    size_t *const bounces = &mover->counts.bounces;
    const size_t before = *bounces;
    const enum lq_status status = mover->callbacks->poll(mover->data, bounces);

    if (mover->pace.max_bounces > 0 && *bounces >= mover->pace.max_bounces) {
        lq_mover_stop(mover, LILYQ_DLQ_BOUNCED, NULL);
    } else if ((before ^ *bounces) > before) {
        lq_hooks_notice(mover->hooks,
                        lq_format(mover->arena,
                                  "messages that came back so far: %zu",
                                  *bounces));
    }
    if (status == LQ_REFUSED) {
        lq_mover_stop(mover, LILYQ_DLQ_CLOSED, NULL);
    }
    return status == LQ_REFUSED ? LQ_OK : status;
}

/* Once the canary is published, waits until failures would have bounced. */
static void pause_after_canary(struct lq_mover *mover)
{
    struct lq_mover_state *const state = mover->state;

    if (state->canary_done || state->base < mover->pace.canary) {
        return;
    }
    state->canary_done = true;
    if (state->base == mover->count) {
        return;
    }
    state->meter.rests_until = lq_now_millis() + mover->pace.canary_millis;
    state->canary_awaited = true;
    lq_hooks_notice(mover->hooks,
                    lq_format(mover->arena,
                              "replayed %s; waiting %" PRIu64
                              " s to see whether any come back",
                              lq_counted(mover->arena, state->base, "message"),
                              (mover->pace.canary_millis + 999) / 1000));
}

/* Silence proves nothing: a consumer may hold or drop what fails. */
static void report_canary(struct lq_mover *mover)
{
    struct lq_mover_state *const state = mover->state;

    if (state->canary_awaited && state->states.count > mover->pace.canary) {
        state->canary_awaited = false;
        lq_hooks_notice(mover->hooks,
                        lq_format(mover->arena,
                                  "%zu of %s came back; lilyq cannot see what "
                                  "the consumer did with the rest; continuing",
                                  mover->counts.bounces,
                                  lq_counted(mover->arena, mover->pace.canary,
                                             "canary message")));
    }
}

/* Unless the user cancels, confirms are awaited while data still flows. */
static bool is_grace_over(const struct lq_mover *mover)
{
    const uint64_t now = lq_now_millis();

    return now - mover->state->stopped_at >
               GRACE_MILLIS + mover->extra_grace_millis &&
           (lq_hooks_stop(mover->hooks) ||
            now - lq_publisher_active_at(mover->publisher) > GRACE_MILLIS);
}

bool lq_mover_is_idle(const struct lq_mover *mover)
{
    const struct lq_mover_state *const state = mover->state;

    return is_stopping(mover)
               ? state->in_flight == 0 || state->closed || is_grace_over(mover)
               : state->base == mover->count;
}

static enum lq_status advance(struct lq_mover *mover)
{
    const struct lq_mover_state *const state = mover->state;
    const size_t size = batch_size(mover);
    const size_t enough = state->in_flight > 0 ? half_window(mover) : 1;
    const enum lq_status status =
        size > 0 || state->unrecorded >= enough ? commit(mover, size) : LQ_OK;

    return status == LQ_OK ? publish(mover) : status;
}

enum lq_status lq_mover_step(struct lq_mover *mover, uint64_t until)
{
    const bool was_idle = lq_mover_is_idle(mover);

    if (lq_hooks_stop(mover->hooks)) {
        lq_mover_stop(mover, LILYQ_DLQ_STOPPED, NULL);
    } else if (lq_now_millis() > mover->pace.until) {
        lq_mover_stop(mover, LILYQ_DLQ_LATE, NULL);
    }
    pause_after_canary(mover);
    enum lq_status status = advance(mover);
    report_canary(mover);
    /* an idle publisher must still exchange heartbeats */
    if (status == LQ_OK && (was_idle || !lq_mover_is_idle(mover))) {
        status = receive(mover, until);
    }
    if (status == LQ_OK && !mover->callbacks->sync &&
        mover->state->unrecorded > 0) {
        status = commit(mover, 0);
    }
    return status == LQ_OK && mover->callbacks->poll ? poll_caller(mover)
                                                     : status;
}

enum lq_status lq_mover_start(struct lq_mover *mover)
{
    struct lq_mover_state *const state = lq_alloc(mover->arena, sizeof(*state));
    const size_t window = mover->pace.window;

    mover->stop = LILYQ_DLQ_NO_STOP;
    mover->counts = (struct lq_mover_counts){0};
    mover->state = state;
    if (!state) {
        return LQ_NOMEM;
    }
    lq_arena_init(&state->memory);
    lq_arena_init(&state->scratch);
    lq_array_init(&state->states, 1);
    state->meter = lq_meter_start(mover->pace.per_second, lq_now_millis());
    state->canary_done = mover->pace.canary == 0;
    state->largest = SMALL_BYTES;
    state->order = lq_alloc_array(&state->memory, window, sizeof(size_t));
    /* a batch is prepared before the nacks that made room for it are settled */
    state->retries = lq_alloc_array(&state->memory, window, 2 * sizeof(size_t));
    state->batch = lq_alloc_array(&state->memory, window, sizeof(size_t));
    state->messages =
        lq_alloc_array(&state->memory, window, sizeof(*state->messages));
    return lq_arena_status(&state->memory, LQ_OK);
}

/* Gives every open message its final outcome. */
static enum lq_status settle_rest(struct lq_mover *mover)
{
    struct lq_mover_state *const state = mover->state;
    unsigned char *const states = states_of(mover);

    for (size_t i = state->base; i < state->states.count; ++i) {
        if (states[i] == IN_FLIGHT) {
            states[i] = LQ_OUTCOME_DOUBTFUL;
            ++mover->counts.doubtful;
        } else if (states[i] == LQ_OUTCOME_PENDING) {
            states[i] = LQ_OUTCOME_UNPUBLISHED;
        }
    }
    state->unrecorded = state->open;
    return state->open > 0 ? commit(mover, 0) : LQ_OK;
}

static void note_failure(struct lq_mover *mover, enum lq_status status)
{
    if (status == LQ_IO) {
        mover->stop = LILYQ_DLQ_RECORD;
    } else if (status == LQ_LOST) {
        lq_mover_stop(mover, LILYQ_DLQ_LOST, NULL);
    } else if (status == LQ_REFUSED) {
        lq_mover_stop(mover, LILYQ_DLQ_CLOSED, NULL);
    }
}

enum lq_status lq_mover_finish(struct lq_mover *mover, enum lq_status status)
{
    if (!mover->state) {
        return status;
    }
    note_failure(mover, status);
    /* what cannot be recorded must not be acknowledged */
    if (status != LQ_IO && status != LQ_NOMEM) {
        const enum lq_status settled = settle_rest(mover);

        note_failure(mover, settled);
        status = settled == LQ_OK ? status : settled;
    }
    lq_arena_free(&mover->state->scratch);
    lq_arena_free(&mover->state->memory);
    mover->state = NULL;
    return status == LQ_OK && is_stopping(mover) ? LQ_REFUSED : status;
}

/* How long a step may wait without falling behind the rate. */
static uint64_t step_millis(const struct lq_pace *pace)
{
    if (pace->per_second > 1000) {
        return 1;
    }
    return pace->per_second > 1000.0 / SLICE_MILLIS
               ? (uint64_t)(1000 / pace->per_second)
               : SLICE_MILLIS;
}

enum lq_status lq_mover_run(struct lq_mover *mover)
{
    const struct lilyq_hooks *const hooks = mover->hooks;
    enum lq_status status = lq_mover_start(mover);

    while (status == LQ_OK && !lq_mover_is_idle(mover)) {
        status =
            lq_mover_step(mover, lq_now_millis() + step_millis(&mover->pace));
        lq_hooks_progress(hooks, mover->counts.acked, mover->count);
    }
    return lq_mover_finish(mover, status);
}
