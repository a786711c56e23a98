#include "broker/amqp/carrier.h"

#include "core/base/buffer.h"

#include <stdlib.h>
#include <string.h>

/* bytes of a buffer */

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
