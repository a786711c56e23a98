#include "dlq/replay.h"

#include "letter/properties.h"

#define FEW 100 /* letters that go at once */
/* With more to confirm, a channel of RabbitMQ 3.10 takes a third more of the
   processor's time for each letter, and none is faster. */
#define FLIGHT 256

static bool is_own(const struct lq_properties *properties, const char *user)
{
    return user && lq_bytes_equal(lq_property_text(properties, LQ_USER_ID),
                                  lq_bytes_of(user));
}

/*
 * The letter as it was, but for what would keep it from its queue: an
 * expiration, since it would vanish there, and the name of another user.
 */
static bool restore(const struct lq_replay *replay,
                    const struct lq_message *letter, struct lq_arena *arena,
                    struct lq_message *out)
{
    const struct lq_logical *const logical = replay->restores;
    struct lq_properties properties;

    if (!lq_properties_read(letter->properties, &properties)) {
        return false;
    }
    properties.parts[LQ_EXPIRATION] = (struct lq_bytes){NULL, 0};
    if (!is_own(&properties, replay->how->user)) {
        properties.parts[LQ_USER_ID] = (struct lq_bytes){NULL, 0};
    }
    *out = (struct lq_message){
        lq_bytes_of(logical->dead_letter_exchange),
        lq_bytes_of(logical->dead_letter_routing_key),
        lq_properties_write(&properties, arena),
        letter->body,
    };
    return !arena->failed;
}

static enum lq_status make(void *data, size_t letter, struct lq_arena *scratch,
                           struct lq_message *out)
{
    const struct lq_replay *const replay = data;
    struct lq_message held;
    const enum lq_status status = lq_task_read(replay->tasks, letter, &held);

    if (status != LQ_OK) {
        return status;
    }
    /* the letter lives until the next is read */
    held.body.at = (const uint8_t *)lq_copy(scratch, (const char *)held.body.at,
                                            held.body.length);
    if (!held.body.at) {
        return LQ_NOMEM;
    }
    /* what is malformed was refused before */
    return (replay->restores
                ? restore(replay, &held, scratch, out)
                : lq_replay_message(replay->how, &held, scratch, out))
               ? LQ_OK
               : LQ_NOMEM;
}

static enum lq_status note(void *data, enum lq_outcome outcome, size_t first,
                           size_t count)
{
    static const enum lq_fate fates[] = {
        [LQ_OUTCOME_PENDING] = LQ_FATE_INTENDED,
        [LQ_OUTCOME_CONFIRMED] = LQ_FATE_CONFIRMED,
        [LQ_OUTCOME_RETURNED] = LQ_FATE_RETURNED,
        [LQ_OUTCOME_NACKED] = LQ_FATE_NACKED,
        [LQ_OUTCOME_DOUBTFUL] = LQ_FATE_DOUBTFUL,
        [LQ_OUTCOME_UNPUBLISHED] = LQ_FATE_LEFT,
    };
    const struct lq_replay *const replay = data;

    return lq_task_note(replay->tasks, fates[outcome], first, count);
}

static enum lq_status sync(void *data)
{
    const struct lq_replay *const replay = data;

    return lq_ledger_sync(replay->tasks->ledger);
}

static enum lq_status acknowledge(void *data, size_t first, size_t count)
{
    const struct lq_replay *const replay = data;

    return lq_task_ack(replay->tasks, first, count);
}

/* Takes new dead letters, and counts those of this run. */
static enum lq_status watch(void *data, size_t *bounces)
{
    const struct lq_replay *const replay = data;
    struct lq_delivery delivery;
    enum lq_status status = lq_browse_keepalive(replay->tasks->browse);

    if (status != LQ_OK || !replay->watcher) {
        return status;
    }
    do {
        status = lq_consumer_next(replay->watcher, 0, &delivery);
        if (status == LQ_OK && delivery.kind == LQ_DELIVERY) {
            *bounces +=
                lq_replay_is_of_run(&delivery.message, replay->how->run_id);
        }
    } while (status == LQ_OK && delivery.kind == LQ_DELIVERY);
    return status == LQ_OK && delivery.kind != LQ_NO_DELIVERY
               ? lq_browse_revoked(replay->tasks->browse, &delivery)
               : status;
}

/* Has what arrives from now on delivered to a link of its own. */
static enum lq_status begin_watch(struct lq_replay *replay)
{
    struct lq_session *const session = replay->session;
    struct lq_answer answer = {.kind = LQ_UNSENT};
    enum lq_status status = lq_consumer_open(&session->connection,
                                             session->diags, &replay->watcher);

    if (status == LQ_OK) {
        status = lq_consumer_start(replay->watcher,
                                   replay->tasks->browse->queue->name,
                                   LQ_PREFETCH_MAX, &answer);
    }
    return status == LQ_OK && answer.kind != LQ_DONE
               ? lq_session_refuse(session, "cannot watch queue '%s': %s",
                                   replay->tasks->browse->queue->name,
                                   answer.shown ? answer.shown : "")
               : status;
}

/* Puts back what arrived, to where it was. */
static enum lq_status end_watch(struct lq_replay *replay)
{
    struct lq_surplus surplus;
    struct lq_answer answer;
    enum lq_status status = LQ_OK;

    if (!replay->tasks->browse->queue->cost.by_closing) {
        status = lq_consumer_stop(replay->watcher, &surplus, &answer);
        if (status == LQ_OK && answer.kind == LQ_DONE) {
            status = lq_consumer_put_back(replay->watcher, 0, true);
        }
        if (status == LQ_OK) {
            status = lq_consumer_sync(replay->watcher, &answer);
        }
    }
    lq_consumer_close(replay->watcher);
    /* the broker puts them back whatever happened to the link */
    return status == LQ_NOMEM ? LQ_NOMEM : LQ_OK;
}

/* Whether letters can be back before the last one has gone. */
static bool takes_time(const struct lq_replay *replay)
{
    const struct lq_pace *const pace = &replay->move.pace;

    return !replay->restores &&
           (pace->per_second > 0 || pace->canary > 0 || pace->wait_for_room ||
            replay->tasks->count > FEW);
}

enum lq_status lq_replay_run(struct lq_replay *replay)
{
    static const struct lq_mover_callbacks replays = {make, note, sync,
                                                      acknowledge, watch};
    static const struct lq_mover_callbacks restores = {make, note, sync, NULL,
                                                       watch};
    enum lq_status status = takes_time(replay) ? begin_watch(replay) : LQ_OK;

    replay->move.pace.flight = FLIGHT;
    replay->move.callbacks = replay->restores ? &restores : &replays;
    replay->move.data = replay;
    replay->move.hooks = replay->session->hooks;
    replay->move.arena = replay->session->diags->arena;
    replay->move.count = replay->tasks->count;
    if (status == LQ_OK) {
        status =
            lq_publisher_open(&replay->session->connection,
                              replay->session->diags, &replay->move.publisher);
    }
    if (status == LQ_OK) {
        status = lq_mover_run(&replay->move);
    }
    lq_publisher_close(replay->move.publisher);
    return replay->watcher ? lq_worse(status, end_watch(replay)) : status;
}
