#include "messages/transfer/delayed.h"

#include "broker/url.h"
#include "core/base/clock.h"
#include "core/base/quantity.h"
#include "core/base/text.h"
#include "messages/format/properties.h"
#include "messages/transfer/quorum_timing.h"

#include <inttypes.h>

/* A publisher chooses a delivery time freely, so only a near one is awaited. */
#define DEFAULT_WAIT_MILLIS 30000
/* For the statistics to show what the totals have shown. */
#define STATISTICS_MILLIS 15000
#define DAY_MILLIS UINT64_C(86400000)

int64_t lq_delivery_time(const struct lq_message *message)
{
    struct lq_field field;
    int64_t time = 0;

    if (!lq_header_find(message, "x-opt-delivery-time", &field)) {
        return 0;
    }
    if (field.type != LQ_FIELD_TIMESTAMP) {
        return lq_field_integer(&field, &time) && time > 0 ? time : 0;
    }
    field.type = LQ_FIELD_UINT64; /* of seconds */
    if (!lq_field_integer(&field, &time) || time > INT64_MAX / 1000) {
        return INT64_MAX;
    }
    return time * 1000;
}

static uint64_t due_in(uint64_t due_at)
{
    return due_at - lq_min(due_at, (uint64_t)lq_unix_millis());
}

/* How long a run waits for delayed messages in a queue with these limits. */
static uint64_t longest_wait(const struct lq_queue_limits *limits,
                             uint64_t drain_millis)
{
    if (drain_millis > 0) {
        return drain_millis;
    }
    return limits->has_delayed_retry ? LQ_HELD_LETTER_MILLIS
                                     : DEFAULT_WAIT_MILLIS;
}

enum lq_delayed_verdict lq_delayed_judge(const struct lq_delayed_query *query,
                                         const struct lq_held_stats *stats,
                                         struct lq_version broker)
{
    const struct lq_depth *const depth = query->depth;
    const struct lq_queue_limits *const limits = query->limits;
    const bool has_times = lq_broker_does(broker, LQ_DOES_DELIVERY_TIME);

    if (depth->classic || !depth->total.known ||
        !lq_broker_does(broker, LQ_DOES_DELAYED_RETRY)) {
        return LQ_DELAYED_PASS; /* no deletion accepts an unknown count */
    }
    /* any publisher may have sent such a message since the last totals */
    if (!depth->fresh && (has_times || depth->held.value > 0)) {
        return LQ_DELAYED_OPEN;
    }
    if (depth->held.value == 0) {
        return LQ_DELAYED_PASS;
    }
    const bool is_explained =
        stats->dead_letters + stats->delayed >= depth->held.value;

    if (!is_explained && depth->read_at < depth->held_at + STATISTICS_MILLIS) {
        return LQ_DELAYED_OPEN;
    }
    if (stats->delayed > 0 &&
        stats->due_in_millis > longest_wait(limits, query->drain_millis)) {
        return LQ_DELAYED_TOO_LATE;
    }
    /* the counts of a busy queue never agree, but its statistics are there */
    if (stats->dead_letters + stats->delayed > 0 || !has_times ||
        query->drain_millis > 0) {
        return LQ_DELAYED_PASS;
    }
    const bool may_be_others =
        !limits->known || limits->at_least_once || limits->has_delayed_retry;

    return query->is_lenient && may_be_others ? LQ_DELAYED_PASS
                                              : LQ_DELAYED_UNKNOWN;
}

enum lq_status lq_delayed_read(struct lq_session *session,
                               const struct lq_delayed_query *query,
                               struct lq_delayed_result *out)
{
    struct lq_arena *const arena = session->diags->arena;
    const struct lq_depth *const depth = query->depth;
    const bool can_delay =
        lq_broker_does(session->version, LQ_DOES_DELAYED_RETRY);
    const bool holds_no_dead_letters =
        query->limits->known && !query->limits->at_least_once;
    json_t *queue = NULL;
    enum lq_status status = LQ_OK;

    if (depth->fresh && depth->held.value > 0 && session->management &&
        can_delay) {
        status = lq_management_json(
            session->management,
            lq_format(arena,
                      "queues/%s/%s?columns=messages_dlx,messages_delayed,"
                      "last_delayed_at",
                      lq_url_encode(arena, session->connection.vhost),
                      lq_url_encode(arena, depth->queue)),
            LQ_JSON_IF_ANY, &queue);
    }
    const struct lq_held_stats stats = {
        .dead_letters = lq_count_in(queue, "messages_dlx").value,
        .delayed = lq_count_in(queue, "messages_delayed").value,
        .due_in_millis = due_in(lq_count_in(queue, "last_delayed_at").value)};

    *out = (struct lq_delayed_result){
        .verdict = lq_delayed_judge(query, &stats, session->version),
        .messages = lq_min(depth->held.value, stats.delayed),
        .due_in_millis = stats.due_in_millis};
    if (out->verdict == LQ_DELAYED_UNKNOWN ||
        (can_delay && holds_no_dead_letters)) {
        out->messages = depth->held.value;
    }
    return status;
}

/* Says when the last message is due, and how to go on. */
static const char *due_text(uint64_t millis, struct lq_arena *arena)
{
    const uint64_t minutes = millis / 60000 + 1;

    /* nobody keeps consumers stopped for so long */
    if (millis >= DAY_MILLIS) {
        return lq_format(arena,
                         "the last is due within %" PRIu64 " days; run again "
                         "after that, or declare a queue of another name and "
                         "retire this one",
                         millis / DAY_MILLIS + 1);
    }
    return lq_format(arena,
                     "the last is due within %" PRIu64 " min; run again after "
                     "that, or let the run wait with '--drain-timeout %" PRIu64
                     "m'",
                     minutes, minutes + 1);
}

enum lq_status lq_delayed_refuse(struct lq_session *session, const char *queue,
                                 const struct lq_delayed_result *result)
{
    struct lq_arena *const arena = session->diags->arena;

    if (result->verdict == LQ_DELAYED_TOO_LATE) {
        return lq_session_refuse(
            session,
            "queue '%s' holds %s, which no client can get or move yet: %s",
            queue, lq_counted(arena, result->messages, "delayed message"),
            due_text(result->due_in_millis, arena));
    }
    if (result->verdict == LQ_DELAYED_UNKNOWN) {
        return lq_session_refuse(
            session,
            "queue '%s' holds %s that no client can get or move yet, as for a "
            "future x-opt-delivery-time, and no statistics say until when: "
            "run again later, or let the run wait with '--drain-timeout'",
            queue, lq_counted(arena, result->messages, "message"));
    }
    return LQ_OK;
}

enum lq_status lq_delayed_check_move(struct lq_session *session,
                                     const char *queue, struct lq_count count,
                                     int64_t due_at,
                                     const struct lq_queue_limits *limits,
                                     uint64_t drain_millis)
{
    struct lq_arena *const arena = session->diags->arena;

    if (due_at == 0 || !limits->quorum ||
        !lq_broker_does(session->version, LQ_DOES_DELIVERY_TIME) ||
        due_in((uint64_t)due_at) <= longest_wait(limits, drain_millis)) {
        return LQ_OK;
    }
    return lq_session_refuse(
        session,
        "queue '%s' has %s%s with a future x-opt-delivery-time, which its "
        "temporary quorum queue would hold: %s, or consume %s first",
        queue, count.known ? "" : "at least ",
        lq_counted(arena, count.value, "message"),
        due_text(due_in((uint64_t)due_at), arena), lq_it_or_them(count.value));
}
