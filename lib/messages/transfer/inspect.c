#include "messages/transfer/inspect.h"

#include "broker/amqp/library.h"
#include "broker/redelivered.h"
#include "core/base/clock.h"
#include "core/base/quantity.h"
#include "core/base/text.h"
#include "core/model/table.h"
#include "core/routing/purpose.h"
#include "messages/format/properties.h"
#include "messages/transfer/browse.h"
#include "messages/transfer/copy_marks.h"
#include "messages/transfer/delayed.h"
#include "messages/transfer/republish.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#define SLICE_MILLIS 200
#define SMALL_BYTES 4096 /* assumed within max_message_size */
/* No client can declare a queue of this name. */
#define NO_QUEUE "amq.lilyq-size-probe"

bool lq_is_amqp10(const struct lq_message *message)
{
    struct lq_properties properties;
    struct lq_field field;

    return lq_properties_read(message->properties, &properties) &&
           (lq_bytes_are(lq_property_text(&properties, LQ_TYPE), "amqp-1.0") ||
            lq_fields_find(properties.parts[LQ_HEADERS], "x-opt-jms-msg-type",
                           &field));
}

static void note_key(struct lq_array *keys, struct lq_bytes key,
                     struct lq_arena *arena)
{
    const char *const *const known = keys->items;

    if (keys->count == LQ_MOST_KEYS) {
        return;
    }
    for (size_t i = 0; i < keys->count; ++i) {
        if (lq_bytes_are(key, known[i])) {
            return;
        }
    }
    const char *text = lq_strndup(arena, (const char *)key.at, key.length);
    keys->item_size = sizeof(text);
    lq_array_add(keys, &text, arena);
}

void lq_inspect_message(const struct lq_session *session,
                        const struct lq_message *message,
                        struct lq_inspection *inspection)
{
    const uint64_t ttl = lq_message_ttl(message, UINT64_MAX);
    const uint64_t bytes = message->body.length + message->properties.length;
    const int64_t due_at = lq_delivery_time(message);
    struct lq_properties properties;

    ++inspection->messages;
    note_key(&inspection->keys, message->routing_key, session->diags->arena);
    inspection->body_bytes += message->body.length;
    inspection->property_bytes += message->properties.length;
    inspection->largest_body =
        lq_max(inspection->largest_body, message->body.length);
    inspection->largest_message = lq_max(inspection->largest_message, bytes);
    inspection->empty_tables +=
        lq_properties_read(message->properties, &properties) &&
        properties.parts[LQ_HEADERS].length == LQ_EMPTY_TABLE_BYTES;
    inspection->oversized += !lq_consumer_fits(session->consumer, message);
    inspection->expiring += ttl <= LQ_EXPIRY_HORIZON_MILLIS;
    inspection->with_ttl += ttl != UINT64_MAX;
    inspection->amqp10 += lq_is_amqp10(message);
    if (due_at > 0) {
        ++inspection->timed;
        inspection->delayed += due_at > lq_unix_millis();
        inspection->due_at =
            (int64_t)lq_max((uint64_t)inspection->due_at, (uint64_t)due_at);
    }
}

struct queue_inspection {
    const struct lq_session *session;
    struct lq_inspection *out;
};

/* A dead letter is routed with the keys in its CC header too. */
static void note_cc_keys(const struct queue_inspection *inspection,
                         const struct lq_message *message)
{
    struct lq_properties properties;
    struct lq_field field;

    if (lq_properties_read(message->properties, &properties) &&
        lq_fields_find(properties.parts[LQ_HEADERS], "CC", &field) &&
        field.type == LQ_FIELD_ARRAY) {
        struct lq_fields keys = lq_fields_of(field.value, false);

        while (lq_fields_next(&keys, &field)) {
            const struct lq_bytes key = lq_field_text(&field);

            if (key.at) {
                note_key(&inspection->out->keys, key,
                         inspection->session->diags->arena);
            }
        }
    }
}

static enum lq_status inspect_delivery(void *data,
                                       const struct lq_message *message,
                                       enum lq_choice *out)
{
    const struct queue_inspection *const inspection = data;
    const struct lq_republish how = {
        .user = inspection->session->connection.username};
    struct lq_message moved = *message;
    struct lq_properties properties;
    struct lq_arena scratch;

    lq_arena_init(&scratch);
    (void)lq_republish(&how, &moved, &scratch);
    /* a requeue may add a delivery count, whose empty table then stays */
    if (lq_properties_read(moved.properties, &properties) &&
        properties.parts[LQ_HEADERS].length == 0) {
        inspection->out->property_bytes += LQ_EMPTY_TABLE_BYTES;
        ++inspection->out->empty_tables;
    }
    lq_inspect_message(inspection->session, &moved, inspection->out);
    note_cc_keys(inspection, message);
    lq_arena_free(&scratch);
    *out = LQ_CHOICE_PASS;
    return lq_arena_status(&scratch, LQ_OK);
}

bool lq_may_inspect(const struct lq_live_queue *queue,
                    const struct lq_queue_facts *facts, bool may_spend)
{
    const struct lq_queue_limits limits = lq_limits_of(facts);

    return queue->auto_delete == LQ_LIVE_NO && !limits.delays_requeues &&
           (!limits.quorum || limits.deliveries == LQ_UNLIMITED ||
            lq_broker_does(facts->broker, LQ_DOES_NACK_IS_FREE)) &&
           limits.deliveries >= (may_spend ? 1 : LQ_HIGH_LIMIT);
}

enum lq_status lq_inspect_queue(struct lq_session *session,
                                const struct lq_queue_node *node, bool optional,
                                struct lq_inspection *out)
{
    const char *const queue = node->queue->name;
    struct queue_inspection inspection = {session, out};
    struct lq_queue_info info;
    struct lq_browse browse = {.session = session,
                               .queue = &info,
                               .choose = inspect_delivery,
                               .data = &inspection,
                               .optional = optional};
    enum lq_status status =
        lq_queue_info_read(session, queue, LQ_QUORUM, &info);

    *out = (struct lq_inspection){0};
    if (status != LQ_OK || info.cost.kind == LQ_COST_SPENT ||
        info.stats.consumers > 0) {
        return status;
    }
    if (info.stats.ready == 0) {
        out->is_whole =
            info.rules.type == LQ_CLASSIC || lq_stats_are_proven(&info.stats);
        return LQ_OK;
    }
    status = lq_browse_collect(&browse);
    out->is_whole = status == LQ_OK;
    if (browse.looked > 0 && lq_may_be_consumed(node)) {
        /* a read that ends early has deliveries on their way */
        const uint64_t taken =
            lq_max(browse.looked, lq_min(browse.requested, browse.ready));

        lq_redelivered_note(session->client, queue, taken, taken);
    }
    status =
        lq_worse(browse.denied ? LQ_OK : status, lq_browse_requeue(&browse));
    lq_browse_close(&browse);
    /* the next queue of this name may be of another type */
    return status == LQ_OK ? lq_consumer_leave(session->consumer) : status;
}

static enum lq_status await_event(struct lq_session *session,
                                  struct lq_publisher *publisher,
                                  struct lq_publisher_event *out)
{
    enum lq_status status = LQ_OK;

    while (status == LQ_OK && out->kind == LQ_NO_EVENT) {
        if (lq_session_is_cancelled(session)) {
            return LQ_REFUSED;
        }
        if (lq_now_millis() - lq_publisher_active_at(publisher) >
            session->connection.answer_timeout_millis) {
            return lq_session_refuse(session, "the broker confirms no message");
        }
        status =
            lq_publisher_next(publisher, lq_now_millis() + SLICE_MILLIS, out);
    }
    return status;
}

/* Publishes on a new connection, and awaits the outcome in a zeroed `out`. */
static enum lq_status publish_probe(struct lq_session *session,
                                    const struct lq_message *probe,
                                    struct lq_publisher_event *out)
{
    const bool shares = session->shares_publisher;
    struct lq_publisher *publisher = NULL;
    size_t taken = 0;

    /* a limit of connections may leave room for one publisher only */
    lq_session_share_publisher(session, false);
    lq_session_share_publisher(session, shares);
    enum lq_status status =
        lq_publisher_open(&session->connection, session->diags, &publisher);

    if (status == LQ_OK) {
        status = lq_publisher_send(publisher, probe, 1, &taken);
    }
    if (status == LQ_OK) {
        status = await_event(session, publisher, out);
    }
    lq_publisher_close(publisher);
    return status;
}

/* The broker checks the size before the permission, so any user can ask. */
enum lq_status lq_probe_message_size(struct lq_session *session, uint64_t size,
                                     uint64_t *limit)
{
    uint8_t *const body = calloc((size_t)size + 1, 1);
    const struct lq_message probe = {.routing_key = lq_bytes_of(NO_QUEUE),
                                     .body = {body, (size_t)size}};
    struct lq_publisher_event event = {.kind = LQ_NO_EVENT};
    const enum lq_status status =
        body ? publish_probe(session, &probe, &event) : LQ_NOMEM;

    free(body);
    *limit = lq_size_limit_in(event.text);
    if (status == LQ_OK && *limit == UINT64_MAX) {
        session->accepted_bytes = lq_max(session->accepted_bytes, size);
    }
    return status;
}

/*
 * RabbitMQ checks the permission, and then rejects an expiration that is not a
 * number, before it routes the message.
 */
enum lq_status lq_probe_permission(struct lq_session *session,
                                   const char *exchange, const char *key,
                                   struct lq_publisher_event *out)
{
    /* the property flag of `expiration`, and a short string */
    static const uint8_t properties[] = "\x01\x00\x16lilyq-permission-check";
    const struct lq_message probe = {
        .exchange = lq_bytes_of(exchange),
        .routing_key = lq_bytes_of(key),
        .properties = {properties, sizeof(properties) - 1}};

    *out = (struct lq_publisher_event){.kind = LQ_NO_EVENT};
    return publish_probe(session, &probe, out);
}

/* The broker checks the permission before it looks the exchange up. */
enum lq_status lq_probe_write(struct lq_session *session, const char *exchange)
{
    struct lq_publisher_event event;
    const enum lq_status status =
        lq_probe_permission(session, exchange, NO_QUEUE, &event);

    if (status != LQ_OK || event.code != AMQP_ACCESS_REFUSED) {
        return status;
    }
    (void)lq_session_refuse(
        session, "exchange '%s': the user needs permission to write to it",
        exchange);
    lq_diags_classify(session->diags, LILYQ_PROBLEM_NO_PERMISSION, NULL);
    return LQ_REFUSED;
}

static void report(struct lq_session *session, const char *source, bool refuses,
                   const char *what)
{
    if (refuses) {
        lq_session_refuse(session, "'%s' has %s", source, what);
    } else {
        lq_warning(session->diags, NULL, "'%s' has %s", source, what);
    }
}

static enum lq_status check(struct lq_session *session, const char *source,
                            const struct lq_inspection *inspection,
                            bool refuses)
{
    struct lq_arena *const arena = session->diags->arena;
    const size_t refused = session->refused;
    uint64_t limit = UINT64_MAX;
    const enum lq_status status =
        inspection->largest_body > lq_max(SMALL_BYTES, session->accepted_bytes)
            ? lq_probe_message_size(session, inspection->largest_body, &limit)
            : LQ_OK;

    if (limit != UINT64_MAX) {
        report(session, source, refuses,
               lq_format(arena,
                         "a message of %" PRIu64
                         " bytes that cannot be published again until the "
                         "broker's max_message_size, now %" PRIu64
                         ", is raised",
                         inspection->largest_body, limit));
    }
    if (inspection->oversized > 0) {
        report(session, source, refuses,
               lq_format(arena,
                         "%s with headers too large to be published again "
                         "until the broker's frame_max is raised",
                         lq_counted(arena, inspection->oversized, "message")));
    }
    if (inspection->amqp10 > 0) {
        report(session, source, false,
               lq_format(arena, "%s published over AMQP 1.0: " LQ_AMQP10_LOSS,
                         lq_counted(arena, inspection->amqp10, "message")));
    }
    return status == LQ_OK && session->refused > refused ? LQ_REFUSED : status;
}

enum lq_status lq_inspection_check(struct lq_session *session,
                                   const char *source,
                                   const struct lq_inspection *inspection)
{
    return check(session, source, inspection, true);
}

enum lq_status lq_inspection_warn(struct lq_session *session,
                                  const char *source,
                                  const struct lq_inspection *inspection)
{
    return check(session, source, inspection, false);
}
