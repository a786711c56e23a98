#include "dlq/replay.h"

#include "transfer/republish.h"

#define FEW 100 /* letters that go at once */
/* With more to confirm, a channel of RabbitMQ 3.10 takes a third more of the
   processor's time for each letter, and none is faster. */
#define FLIGHT 256

static bool rewrite(const struct lq_replay *replay,
                    const struct lq_message *message, struct lq_arena *arena,
                    struct lq_message *out)
{
    const struct lq_republish how = {.user = replay->how->user,
                                     .drop_expiration = true};

    if (!replay->restores) {
        return lq_replay_message(replay->how, message, arena, out);
    }
    *out = *message;
    out->exchange = lq_bytes_of(replay->restores->dead_letter_exchange);
    out->routing_key = lq_bytes_of(replay->restores->dead_letter_routing_key);
    return lq_republish(&how, out, arena);
}

bool lq_replay_build(const struct lq_replay *replay, size_t held,
                     const struct lq_message *message, struct lq_arena *arena,
                     struct lq_message *out)
{
    const bool built = rewrite(replay, message, arena, out);
    const struct lq_target_route *const route =
        lq_targets_route(replay->targets, held);

    if (route) {
        out->exchange = lq_bytes_of(route->exchange);
        out->routing_key = lq_bytes_of(route->key);
    }
    return built;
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
    return lq_replay_build(replay, replay->tasks->items[letter].held, &held,
                           scratch, out)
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

static enum lq_status count_bounce(void *data, const struct lq_message *message,
                                   enum lq_choice *out)
{
    struct lq_replay *const replay = data;

    if (replay->earlier > 0) {
        --replay->earlier;
    } else {
        replay->bounces += lq_replay_is_of_run(message, replay->how->run_id);
    }
    *out = LQ_CHOICE_PASS;
    return LQ_OK;
}

/* Reads new dead letters, and counts those of this run. */
static enum lq_status watch(void *data, size_t *bounces)
{
    struct lq_replay *const replay = data;
    enum lq_status status = lq_browse_keepalive(replay->tasks->browse);

    if (status == LQ_OK && replay->watcher.consumer) {
        status = lq_browse_keepalive(&replay->watcher);
    }
    *bounces = replay->bounces;
    return status;
}

/* Follows the dead-letter queue on a connection of its own. */
static enum lq_status begin_watch(struct lq_replay *replay)
{
    struct lq_session *const session = replay->session;
    struct lq_queue_stats unread = {.ready = 0};
    enum lq_status status =
        replay->resumes
            ? lq_queue_stats_read(session, replay->tasks->browse->queue->name,
                                  &unread)
            : LQ_OK;

    if (status != LQ_OK) {
        return status;
    }
    replay->earlier = unread.ready;
    replay->watcher = (struct lq_browse){.session = session,
                                         .queue = replay->tasks->browse->queue,
                                         .choose = count_bounce,
                                         .data = replay};
    status = lq_consumer_open(&session->connection, session->diags,
                              &replay->watcher.consumer);
    return status == LQ_OK ? lq_browse_follow(&replay->watcher) : status;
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
    return replay->watcher.consumer
               ? lq_worse(status, lq_browse_adopt(replay->tasks->browse,
                                                  &replay->watcher))
               : status;
}
