#include "broker/amqp/carrier.h"

#include "base/clock.h"
#include "model/table.h"

#include <stdlib.h>
#include <string.h>

#define ROOM_LEAST 65536 /* bytes of a buffer */

bool lq_grow(uint8_t **bytes, size_t *room, size_t size)
{
    size_t larger = *room > ROOM_LEAST / 2 ? *room * 2 : ROOM_LEAST;
    uint8_t *moved = NULL;

    if (size <= *room) {
        return true;
    }
    larger = larger < size ? size : larger;
    moved = realloc(*bytes, larger);
    if (!moved) {
        return false;
    }
    *bytes = moved;
    *room = larger;
    return true;
}

static int add(struct lq_parcel *parcel, struct lq_bytes bytes)
{
    if (!lq_grow(&parcel->bytes, &parcel->room,
                 parcel->length + bytes.length)) {
        return AMQP_STATUS_NO_MEMORY;
    }
    if (bytes.length > 0) {
        memcpy(parcel->bytes + parcel->length, bytes.at, bytes.length);
        parcel->length += bytes.length;
    }
    return AMQP_STATUS_OK;
}

int lq_parcel_begin(struct lq_parcel *parcel, const struct lq_frame *frame)
{
    parcel->state = LQ_PARCEL_BEGUN;
    parcel->method = frame->method;
    parcel->length = 0;
    parcel->arguments_length = frame->arguments.length;
    return add(parcel, frame->arguments);
}

static size_t missing(const struct lq_parcel *parcel)
{
    return parcel->arguments_length + parcel->properties_length +
           parcel->body_length - parcel->length;
}

int lq_parcel_add(struct lq_parcel *parcel, const struct lq_frame *frame)
{
    const bool is_header = frame->type == LQ_FRAME_HEADER;
    struct lq_content content;
    int result = AMQP_STATUS_BAD_AMQP_DATA;

    if (parcel->state != (is_header ? LQ_PARCEL_BEGUN : LQ_PARCEL_HEADED)) {
        return AMQP_STATUS_BAD_AMQP_DATA;
    }
    if (is_header && lq_content_read(frame->arguments, &content)) {
        parcel->state = LQ_PARCEL_HEADED;
        parcel->properties_length = content.properties.length;
        parcel->body_length = (size_t)content.body_length;
        result = add(parcel, content.properties);
    } else if (!is_header && frame->arguments.length > 0 &&
               frame->arguments.length <= missing(parcel)) {
        result = add(parcel, frame->arguments);
    }
    if (result == AMQP_STATUS_OK && missing(parcel) == 0) {
        parcel->state = LQ_PARCEL_WHOLE;
    }
    return result;
}

struct lq_message lq_parcel_message(const struct lq_parcel *parcel)
{
    const uint8_t *const properties = parcel->bytes + parcel->arguments_length;

    return (struct lq_message){
        .properties = {properties, parcel->properties_length},
        .body = {properties + parcel->properties_length, parcel->body_length}};
}

#define METHOD_SIZE 4 /* class and method */
#define CLASS_CONNECTION 10

uint8_t *lq_output_reserve(struct lq_output *output, size_t size)
{
    const size_t length = output->end - output->start;

    if (output->room - output->end < size && output->start > 0) {
        memmove(output->bytes, output->bytes + output->start, length);
        output->start = 0;
        output->end = length;
    }
    return lq_grow(&output->bytes, &output->room, output->end + size)
               ? output->bytes + output->end
               : NULL;
}

int lq_output_method(struct lq_output *output, const struct lq_link *link,
                     amqp_method_number_t id, void *method)
{
    uint8_t *const frame = lq_output_reserve(output, link->frame_max);
    amqp_bytes_t room = {.len =
                             link->frame_max - LQ_FRAME_OVERHEAD - METHOD_SIZE};
    int length = 0;

    if (!frame) {
        return AMQP_STATUS_NO_MEMORY;
    }
    room.bytes = lq_put_u32(frame + LQ_FRAME_OVERHEAD - 1, id);
    length = amqp_encode_method(id, method, room);
    if (length < 0) {
        return length;
    }
    (void)lq_frame_put(frame, LQ_FRAME_METHOD,
                       id >> 16 == CLASS_CONNECTION ? 0 : LQ_CARRIER_CHANNEL,
                       (size_t)length + METHOD_SIZE);
    output->end += (size_t)length + METHOD_SIZE + LQ_FRAME_OVERHEAD;
    return AMQP_STATUS_OK;
}

bool lq_output_heartbeat(struct lq_output *output)
{
    uint8_t *const frame = lq_output_reserve(output, LQ_FRAME_OVERHEAD);

    if (frame) {
        (void)lq_frame_put(frame, LQ_FRAME_HEARTBEAT, 0, 0);
        output->end += LQ_FRAME_OVERHEAD;
    }
    return frame;
}

int lq_output_write(struct lq_output *output, struct lq_link *link,
                    short *events)
{
    *events = 0;
    while (output->start < output->end) {
        const struct lq_bytes bytes = {output->bytes + output->start,
                                       output->end - output->start};
        size_t count = 0;
        const int result = lq_amqp_write(link, bytes, &count, events);

        if (result != AMQP_STATUS_OK) {
            return result == AMQP_STATUS_TIMEOUT ? AMQP_STATUS_OK : result;
        }
        *events = 0;
        output->start += count;
        output->wrote = lq_now_millis();
    }
    output->start = 0;
    output->end = 0;
    return AMQP_STATUS_OK;
}
