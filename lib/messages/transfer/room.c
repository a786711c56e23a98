#include "messages/transfer/room.h"

#include "broker/read/status.h"
#include "core/base/clock.h"
#include "core/base/quantity.h"
#include "core/model/table.h"
#include "messages/format/origin.h"
#include "messages/format/properties.h"
#include "messages/transfer/poll.h"

struct lq_count lq_room_used(uint64_t ready, uint64_t messages, uint64_t bytes)
{
    if (ready > 0 && messages >= ready && bytes > 0) {
        return (struct lq_count){true, bytes};
    }
    return (struct lq_count){ready == 0, 0};
}

enum lq_status lq_room_confirm(struct lq_session *session, const char *queue,
                               uint64_t reported_at, uint64_t *bytes)
{
    const json_t *report = NULL;

    /* not lq_session_sleep(), which would take the consumer's deliveries */
    while (lq_now_millis() < reported_at + LQ_SIZE_LAG_MILLIS) {
        if (lq_session_is_cancelled(session)) {
            return LQ_REFUSED;
        }
        lq_sleep(LQ_SLOW_POLL_MILLIS);
        lq_consumer_heartbeat(session->consumer);
    }
    const enum lq_status status =
        lq_live_ask_report(session->management, &session->live, queue, &report);

    *bytes = lq_max(*bytes, lq_count_in(report, "message_bytes").value);
    return status;
}

uint64_t lq_copy_growth(const struct lq_message *message)
{
    struct lq_properties properties;
    struct lq_field header;
    uint64_t bytes = sizeof(uint32_t); /* the original may have no table */

    if (!lq_properties_read(message->properties, &properties)) {
        return 0;
    }
    struct lq_fields headers = lq_fields_of(properties.parts[LQ_HEADERS], true);
    while (lq_fields_next(&headers, &header)) {
        if (lq_is_death_header(header.name)) {
            bytes += header.whole.length;
        }
    }
    return bytes;
}

bool lq_copies_may_displace(const struct lq_queue_info *queue)
{
    const struct lq_queue_limits *const limits = &queue->limits;

    return lq_is_limited(&queue->rules) && limits->drops_head &&
           (limits->bytes != LQ_UNLIMITED || !limits->known) &&
           lq_broker_may(queue->rules.broker, LQ_DOES_QUORUM_COUNTS_HEADERS);
}

static enum lq_status read_used(struct lq_session *session,
                                const struct lq_queue_info *queue,
                                struct lq_count *out)
{
    struct lq_poll poll =
        lq_poll_of(session, LQ_STATISTICS_MILLIS, LQ_SLOW_POLL_MILLIS);
    const json_t *report = NULL;
    enum lq_status status = LQ_OK;

    while (lq_poll_next(&poll, &status)) {
        status = lq_live_ask_report(session->management, &session->live,
                                    queue->name, &report);
        *out = lq_room_used(queue->stats.ready,
                            lq_count_in(report, "messages").value,
                            lq_count_in(report, "message_bytes").value);
        poll.is_done = out->known;
    }
    return status;
}

enum lq_status lq_room_read(struct lq_session *session,
                            const struct lq_queue_info *queue,
                            struct lq_count *out)
{
    const uint64_t limit = queue->limits.bytes;
    struct lq_count used = {.known = false};
    enum lq_status status = LQ_OK;

    if (!lq_copies_may_displace(queue) || queue->stats.ready == 0) {
        *out = (struct lq_count){true, LQ_UNLIMITED};
        return LQ_OK;
    }
    if (session->surveyed && limit != LQ_UNLIMITED) {
        status = read_used(session, queue, &used);
    }
    *out = (struct lq_count){
        used.known, used.known && used.value < limit ? limit - used.value : 0};
    return status;
}
