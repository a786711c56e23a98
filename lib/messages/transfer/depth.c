#include "messages/transfer/depth.h"

#include "broker/amqp/library.h"
#include "broker/url.h"
#include "core/base/clock.h"
#include "core/base/quantity.h"
#include "core/base/text.h"
#include "core/json/value.h"
#include "messages/transfer/count.h"
#include "messages/transfer/poll.h"
#include "messages/transfer/quorum_timing.h"

#include <inttypes.h>

#define TOTALS_QUERY                                                           \
    "?disable_stats=true&enable_queue_totals=true&columns=name,type,state,"    \
    "messages,messages_ready,messages_unacknowledged"

/* For messages that were routed just before, and for a new leader's totals. */
#define SETTLE_MILLIS 1000
/* For acknowledgements to reach a queue on another node. */
#define ACKS_MILLIS 2000
/* Passive declares that share a channel. A slow leader delays those behind. */
#define COUNTS_PER_CHANNEL 16
#define DEPTHS_PER_CHANNEL 2

static uint64_t excess(uint64_t a, uint64_t b)
{
    return a > b ? a - b : 0;
}

bool lq_is_missing_queue(const struct lq_answer *answer)
{
    return answer->code == AMQP_NOT_FOUND && answer->text &&
           strstr(answer->text, "- no queue ");
}

static enum lq_status stats_of(struct lq_session *session, const char *queue,
                               const struct lq_answer *answer,
                               struct lq_queue_stats *out)
{
    const char *const reason = answer->shown ? answer->shown : answer->text;

    *out = (struct lq_queue_stats){.exists = answer->kind == LQ_DONE,
                                   .ready = answer->messages,
                                   .consumers = answer->consumers};
    return out->exists || lq_is_missing_queue(answer)
               ? LQ_OK
               : lq_session_refuse(session,
                                   "the broker does not show queue '%s': %s",
                                   queue, reason ? reason : "");
}

/* What the last survey says of a queue that AMQP is not asked about. */
static struct lq_queue_stats surveyed_stats(const struct lq_session *session,
                                            const char *queue)
{
    const struct lq_live_queue *const live =
        lq_live_queue(&session->live, queue);

    return live ? (struct lq_queue_stats){true, live->messages, live->consumers}
                : (struct lq_queue_stats){.exists = !session->surveyed};
}

enum lq_status lq_declare_passively(struct lq_session *session,
                                    const char *const *names, size_t count,
                                    size_t per_channel,
                                    struct lq_arena *scratch,
                                    struct lq_answer **out)
{
    struct lq_queue *const queues =
        lq_alloc_array(scratch, count, sizeof(*queues));
    struct lq_request *const requests =
        lq_alloc_array(scratch, count, sizeof(*requests));
    struct lq_batch batch = {
        .requests = requests,
        .per_channel = per_channel,
        .answers = lq_alloc_array(scratch, count, sizeof(struct lq_answer))};

    if (!queues || !requests || !batch.answers ||
        session->diags->arena->failed) {
        return LQ_NOMEM;
    }
    for (size_t i = 0; i < count; ++i) {
        queues[i].name = names[i];
        if (names[i]) {
            requests[batch.count++] =
                (struct lq_request){LQ_CHECK_QUEUE, {.queue = &queues[i]}};
        }
    }
    *out = batch.answers;
    return batch.count > 0 ? lq_count_queues(session->control, &batch) : LQ_OK;
}

static enum lq_status refuse_uncounted(struct lq_session *session,
                                       const char *queue)
{
    return lq_session_refuse(
        session,
        "cannot count the messages of queue '%s': its leader has not "
        "answered in time for %d s; check it with 'rabbitmq-queues "
        "quorum_status'",
        queue, LQ_COUNT_PATIENCE_MILLIS / 1000);
}

enum lq_status lq_refuse_leaderless(struct lq_session *session,
                                    const char *queue)
{
    return lq_session_refuse(
        session,
        "queue '%s' has no leader, so nobody knows what it holds: start all "
        "nodes that it is on ('rabbitmq-queues quorum_status' shows them); if "
        "they are all running, see lilyq-diff(7)",
        queue);
}

enum lq_status lq_queue_stats_read_all(struct lq_session *session,
                                       const char *const *queues, size_t count,
                                       struct lq_queue_stats *out)
{
    const bool asks = session->control && !session->assumes_idle;
    struct lq_answer *answers = NULL;
    struct lq_arena scratch;

    for (size_t i = 0; i < count; ++i) {
        out[i] = queues[i] && !asks ? surveyed_stats(session, queues[i])
                                    : (struct lq_queue_stats){.exists = false};
    }
    if (!asks || count == 0) {
        return LQ_OK;
    }
    lq_arena_init(&scratch);
    enum lq_status status = lq_declare_passively(
        session, queues, count, COUNTS_PER_CHANNEL, &scratch, &answers);

    for (size_t i = 0; i < count && status == LQ_OK; ++i) {
        if (queues[i]) {
            status = answers->uncounted
                         ? refuse_uncounted(session, queues[i])
                         : stats_of(session, queues[i], answers, &out[i]);
            ++answers;
        }
    }
    lq_arena_free(&scratch);
    return status;
}

enum lq_status lq_queue_stats_read(struct lq_session *session,
                                   const char *queue,
                                   struct lq_queue_stats *out)
{
    return lq_queue_stats_read_all(session, &queue, 1, out);
}

struct lq_count lq_count_in(const json_t *object, const char *key)
{
    uint64_t value = 0;
    const bool known = lq_json_as_count(json_object_get(object, key), &value);

    return (struct lq_count){known, known ? value : 0};
}

uint64_t lq_message_total(const json_t *object, const char *counter)
{
    return lq_count_in(json_object_get(object, "message_stats"), counter).value;
}

/* A queue that is not available reports zeros, or its last counts. */
struct lq_queue_totals lq_totals_in(const json_t *queue)
{
    const char *const state = lq_json_get_text(queue, "state", "");
    struct lq_queue_totals totals = {
        .listed = true, .classic = lq_json_text_is(queue, "type", "classic")};

    if (!*state || lq_str_equal(state, "running") ||
        lq_str_equal(state, "idle") || lq_str_equal(state, "flow")) {
        totals.messages = lq_count_in(queue, "messages");
        totals.ready = lq_count_in(queue, "messages_ready");
        totals.unacked = lq_count_in(queue, "messages_unacknowledged");
    }
    return totals;
}

struct lq_count lq_totals_held(const struct lq_queue_totals *totals)
{
    if (!totals->ready.known || !totals->unacked.known) {
        return (struct lq_count){.known = false};
    }
    return (struct lq_count){
        totals->messages.known,
        excess(totals->messages.value,
               totals->ready.value + totals->unacked.value)};
}

void lq_totals_add(struct lq_map *totals, const json_t *queues)
{
    for (size_t i = 0; i < json_array_size(queues); ++i) {
        const json_t *const queue = json_array_get(queues, i);
        struct lq_queue_totals *const item =
            lq_alloc(totals->arena, sizeof(*item));

        if (item) {
            *item = lq_totals_in(queue);
            lq_map_keep(totals, lq_json_get_text(queue, "name", ""), item);
        }
    }
}

const char *lq_totals_path(const char *vhost, const char *queue,
                           struct lq_arena *arena)
{
    return lq_format(arena, "queues/%s%s%s" TOTALS_QUERY,
                     lq_url_encode(arena, vhost), queue ? "/" : "",
                     queue ? lq_url_encode(arena, queue) : "");
}

void lq_acks_await(struct lq_session *session, const char *queue)
{
    struct lq_diags *const diags = session->diags;
    const struct lq_diags before = *diags;
    struct lq_poll poll =
        lq_poll_of(session, ACKS_MILLIS, LQ_QUICK_POLL_MILLIS);
    enum lq_status status = LQ_OK;

    while (session->management && lq_poll_next(&poll, &status)) {
        json_t *answer = NULL;

        status = lq_management_json(
            session->management,
            lq_totals_path(session->connection.vhost, queue, diags->arena),
            LQ_JSON_IF_ANY, &answer);
        poll.is_done = lq_totals_in(answer).unacked.value == 0;
    }
    if (status != LQ_OK) {
        lq_diags_rewind(diags, &before);
    }
}

enum lq_status lq_totals_read(struct lq_management *management,
                              const char *vhost, struct lq_diags *diags,
                              struct lq_map *out)
{
    struct lq_arena *const arena = diags->arena;
    const char *const path = lq_totals_path(vhost, NULL, arena);
    json_t *list = NULL;
    enum lq_status status =
        lq_management_json(management, path, LQ_JSON_REQUIRED, &list);

    lq_map_init(out, arena);
    if (status == LQ_OK && !json_is_array(list)) {
        lq_error(diags, NULL, "%s: not a list of queues",
                 lq_management_url(management, path));
        status = LQ_REFUSED;
    }
    lq_totals_add(out, list);
    return lq_arena_status(arena, status);
}

struct lq_queue_totals lq_totals_of(const struct lq_map *totals,
                                    const char *queue)
{
    const struct lq_queue_totals *const found = lq_map_get(totals, queue);

    return found ? *found : (struct lq_queue_totals){.listed = false};
}

void lq_totals_apply(const struct lq_queue_totals *totals,
                     struct lq_live_queue *queue)
{
    queue->messages = totals->messages.value;
    queue->is_mostly_held = lq_totals_held(totals).value > queue->messages / 2;
}

enum lq_status lq_totals_update_live(struct lq_management *management,
                                     struct lq_diags *diags,
                                     struct lq_live *live)
{
    struct lq_live_queue *const *const queues = live->queues.items;
    struct lq_map all;
    const enum lq_status status =
        lq_totals_read(management, live->vhost, diags, &all);

    for (size_t i = 0; i < live->queues.count && status == LQ_OK; ++i) {
        const struct lq_queue_totals totals =
            lq_totals_of(&all, queues[i]->name);

        lq_totals_apply(&totals, queues[i]);
        queues[i]->counted &= totals.messages.known;
    }
    return status;
}

struct lq_depth lq_depth_of(const char *queue)
{
    const uint64_t now = lq_now_millis();

    return (struct lq_depth){.queue = queue, .since = now, .active_at = now};
}

uint64_t lq_depth_empty_at(const struct lq_depth *depth, bool classic)
{
    const uint64_t lag =
        classic || depth->only_ready ? 0 : LQ_QUORUM_LAG_MILLIS;

    return lq_max(depth->active_at + lag, depth->occupied_at) + SETTLE_MILLIS;
}

/* The earliest time at which the broker can have taken these totals. */
static uint64_t sample_time(const struct lq_depth *depth,
                            const struct lq_queue_totals *totals, uint64_t now)
{
    const struct lq_count *const before = &depth->totals.messages;
    const bool changed = before->known && totals->messages.known &&
                         before->value != totals->messages.value;

    return totals->classic || depth->only_ready
               ? now
               : lq_max(excess(now, LQ_QUORUM_LAG_MILLIS),
                        changed ? depth->read_at : depth->sampled_at);
}

void lq_depth_update(struct lq_depth *depth,
                     const struct lq_queue_totals *totals,
                     const struct lq_queue_stats *stats, uint64_t now)
{
    const uint64_t visible = totals->ready.value + totals->unacked.value;

    depth->doubted_at = depth->is_doubted ? depth->doubted_at : now;
    depth->is_doubted = stats->ready > 0 && totals->messages.known &&
                        totals->messages.value + visible == 0 &&
                        !totals->classic && !depth->only_ready;
    const bool known =
        totals->messages.known &&
        (!depth->is_doubted ||
         now < depth->doubted_at + LQ_QUORUM_LAG_MILLIS + SETTLE_MILLIS);

    if (!stats->exists) {
        *depth = (struct lq_depth){.queue = depth->queue,
                                   .api_only = depth->api_only,
                                   .unacked.known = true,
                                   .held.known = true,
                                   .total.known = true,
                                   .fresh = true,
                                   .empty = true,
                                   .since = now,
                                   .active_at = now,
                                   .read_at = now};
        return;
    }
    depth->sampled_at = sample_time(depth, totals, now);
    depth->totals = *totals;
    depth->read_at = now;
    depth->exists = true;
    depth->classic = totals->classic;
    depth->ready = stats->ready;
    depth->consumers = stats->consumers;
    depth->unacked = totals->unacked;
    depth->held_at = depth->held.value > 0 ? depth->held_at : now;
    depth->held = (struct lq_count){known && totals->unacked.known,
                                    excess(totals->messages.value, visible)};
    depth->total = (struct lq_count){
        known, lq_max(lq_max(totals->messages.value, visible), stats->ready)};
    if (stats->ready > 0 || !known) {
        depth->active_at = now;
    }
    if (depth->total.value > 0) {
        depth->occupied_at = now;
    }
    depth->fresh = known && depth->sampled_at >= depth->since;
    depth->empty = depth->sampled_at >= depth->active_at + SETTLE_MILLIS &&
                   now >= depth->occupied_at + SETTLE_MILLIS;
}

/* Declares all queues passively but for the `api_only`. */
static enum lq_status declare_observed(struct lq_session *session,
                                       struct lq_depth *depths, size_t count,
                                       struct lq_answer **out)
{
    struct lq_arena *const scratch = session->diags->arena;
    const char **const names = lq_alloc_array(scratch, count, sizeof(*names));

    for (size_t i = 0; names && i < count; ++i) {
        depths[i].api_only |= !session->control;
        names[i] = depths[i].api_only ? NULL : depths[i].queue;
    }
    return names ? lq_declare_passively(session, names, count,
                                        DEPTHS_PER_CHANNEL, scratch, out)
                 : LQ_NOMEM;
}

enum lq_status lq_depth_read(struct lq_session *session,
                             struct lq_depth *depths, size_t count)
{
    const uint64_t began = lq_now_millis();
    struct lq_answer *answers = NULL;
    struct lq_scratch_arena scratch;
    enum lq_status status = LQ_OK;

    for (size_t i = 0; session->assumes_idle && i < count; ++i) {
        /* the counts of a missing queue, which is proven empty */
        lq_depth_update(&depths[i], &depths[i].totals,
                        &(struct lq_queue_stats){.exists = false}, began);
    }
    if (count == 0 || session->assumes_idle) {
        return LQ_OK;
    }
    lq_scratch_enter(&scratch, session);
    struct lq_map all = {.arena = &scratch.arena};
    if (session->management) {
        status = lq_totals_read(session->management, session->connection.vhost,
                                session->diags, &all);
    }
    if (status == LQ_OK) {
        status = declare_observed(session, depths, count, &answers);
    }
    for (size_t i = 0; i < count && status == LQ_OK; ++i) {
        struct lq_queue_totals totals = lq_totals_of(&all, depths[i].queue);
        struct lq_queue_stats stats = {
            totals.listed, 0,
            surveyed_stats(session, depths[i].queue).consumers};

        if (depths[i].only_ready && !totals.classic) {
            totals.messages = totals.ready = totals.unacked =
                (struct lq_count){totals.listed, 0};
        }
        if (!depths[i].api_only) {
            /* a leader that does not answer does not update its totals either
             */
            totals.messages.known &= totals.classic || !answers->uncounted;
            status = stats_of(session, depths[i].queue, answers++, &stats);
        }
        if (status == LQ_OK) {
            lq_depth_update(&depths[i], &totals, &stats, began);
        }
        if (stats.ready > 0) {
            depths[i].active_at = lq_now_millis(); /* the API may be slow */
        }
    }
    return lq_scratch_leave(&scratch, status);
}

static bool meets(const struct lq_depth *depth, enum lq_depth_goal goal,
                  uint64_t began)
{
    const bool occupied = depth->ready > 0 || (depth->total.value > 0 &&
                                               depth->sampled_at >= began);

    if (goal == LQ_DEPTH_DECIDED) {
        return depth->empty || occupied;
    }
    return !depth->is_doubted &&
           (goal == LQ_DEPTH_LED || depth->empty || depth->fresh);
}

enum lq_status lq_depth_wait(struct lq_session *session,
                             struct lq_depth *depths, size_t count,
                             enum lq_depth_goal goal)
{
    const uint64_t began = lq_now_millis();
    struct lq_poll poll =
        lq_poll_of(session, LQ_DEPTH_TIMEOUT_MILLIS, LQ_DEPTH_POLL_MILLIS);
    uint64_t lowest = UINT64_MAX;
    enum lq_status status = LQ_OK;

    while (lq_poll_next(&poll, &status)) {
        uint64_t sum = 0;
        size_t met = 0;

        status = lq_depth_read(session, depths, count);
        for (size_t i = 0; i < count; ++i) {
            sum += depths[i].total.value;
            met += meets(&depths[i], goal, began);
        }
        if (sum < lowest) {
            lowest = sum;
            poll.until = lq_now_millis() + LQ_DEPTH_TIMEOUT_MILLIS;
        }
        poll.is_done = met == count || !session->management;
    }
    return status;
}

enum lq_status lq_depth_count(struct lq_session *session,
                              struct lq_depth *depths, size_t count,
                              bool proves)
{
    enum lq_status status = lq_depth_read(session, depths, count);
    bool waits = false;

    for (size_t i = 0; i < count; ++i) {
        const struct lq_depth *const at = &depths[i];

        waits |= !at->fresh && (proves || at->api_only || !at->total.known ||
                                at->is_doubted || at->total.value > at->ready);
    }
    if (status == LQ_OK && waits) {
        status = lq_depth_wait(session, depths, count, LQ_DEPTH_FRESH);
    }
    return status == LQ_OK && proves
               ? lq_depth_wait(session, depths, count, LQ_DEPTH_DECIDED)
               : status;
}

const char *lq_depth_text(const struct lq_depth *depth, struct lq_arena *arena)
{
    const char *const total = lq_counted(arena, depth->total.value, "message");

    if ((depth->total.value == 0 && !depth->empty) ||
        (depth->is_doubted && !depth->total.known)) {
        return "an unknown number of messages";
    }
    if (!depth->total.known) {
        return lq_format(arena, "at least %s", total);
    }
    return depth->unacked.value + depth->held.value == 0
               ? total
               : lq_format(arena,
                           "%s (%" PRIu64 " unacknowledged, %" PRIu64 " held)",
                           total, depth->unacked.value, depth->held.value);
}
