/* What a link writes. Nothing here waits for the peer. */
#include "broker/amqp/amqp.h"
#include "broker/amqp/link.h"
#include "core/base/buffer.h"
#include "core/base/clock.h"
#include "core/model/table.h"

#include <string.h>

#define METHOD_SIZE 4 /* class and method */
/* The longest silence, well below the idle timeouts of load balancers. */
#define SILENCE_MILLIS 5000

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

int lq_amqp_put(struct lq_link *link, amqp_channel_t channel,
                amqp_method_number_t id, void *method)
{
    uint8_t *const frame = lq_output_reserve(&link->output, LQ_AMQP_FRAME_MAX);
    amqp_bytes_t room = {.len = LQ_AMQP_FRAME_MAX - LQ_FRAME_OVERHEAD -
                                METHOD_SIZE};

    if (!frame) {
        return AMQP_STATUS_NO_MEMORY;
    }
    room.bytes = lq_put_u32(frame + LQ_FRAME_OVERHEAD - 1, id);
    const int length = amqp_encode_method(id, method, room);
    if (length < 0) {
        return length;
    }
    lq_frame_put(frame, LQ_FRAME_METHOD, channel, (size_t)length + METHOD_SIZE);
    link->output.end += (size_t)length + METHOD_SIZE + LQ_FRAME_OVERHEAD;
    return AMQP_STATUS_OK;
}

short lq_amqp_flush(struct lq_link *link)
{
    struct lq_output *const output = &link->output;

    while (output->error == AMQP_STATUS_OK && output->start < output->end) {
        const struct lq_bytes bytes = {output->bytes + output->start,
                                       output->end - output->start};
        size_t count = 0;
        short events = 0;
        const int result = lq_amqp_write(link, bytes, &count, &events);

        if (result == AMQP_STATUS_TIMEOUT) {
            return events;
        }
        output->error = result;
        output->start += count;
        output->wrote = lq_now_millis();
    }
    if (output->error == AMQP_STATUS_OK) {
        output->start = 0;
        output->end = 0;
    }
    return 0;
}

int lq_amqp_send(struct lq_link *link, amqp_channel_t channel,
                 amqp_method_number_t id, void *method)
{
    const int result = lq_amqp_put(link, channel, id, method);

    (void)lq_amqp_flush(link);
    return result;
}

/*
 * A link for requests agrees on no heartbeat, so the broker does not end it
 * while the process is busy. It still sends heartbeats, which AMQP tells such a
 * peer to discard.
 */
void lq_amqp_keep_alive(struct lq_link *const *links)
{
    for (struct lq_link *link = links ? *links : NULL; link;
         link = link->next) {
        struct lq_output *const output = &link->output;
        const uint64_t half = link->heartbeat_millis / 2;

        if (!link->open ||
            lq_now_millis() - output->wrote <
                (half > 0 && half < SILENCE_MILLIS ? half : SILENCE_MILLIS)) {
            continue;
        }
        if (output->end == 0) { /* the login has left room for a frame */
            lq_frame_put(output->bytes, LQ_FRAME_HEARTBEAT, 0, 0);
            output->end = LQ_FRAME_OVERHEAD;
        }
        (void)lq_amqp_flush(link);
    }
}
