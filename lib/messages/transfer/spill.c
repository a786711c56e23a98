#include "messages/transfer/spill.h"

#include "core/base/buffer.h"
#include "core/base/quantity.h"
#include "messages/transfer/rescue_file.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define FRESH_MOST ((size_t)16 * 1024 * 1024) /* then it goes to the file */
#define READ_LEAST ((size_t)256 * 1024)

/* What is in front of the bytes of a message: the length of each part. */
struct head {
    uint64_t exchange;
    uint64_t routing_key;
    uint64_t properties;
    uint64_t body;
};

static uint64_t size_of(const struct head *head)
{
    return sizeof(*head) + head->exchange + head->routing_key +
           head->properties + head->body;
}

static enum lq_status make_room(struct lq_heap *heap, uint64_t size)
{
    return lq_grow(&heap->at, &heap->room, (size_t)size) ? LQ_OK : LQ_NOMEM;
}

static void add(struct lq_heap *heap, const void *bytes, size_t length)
{
    if (length > 0) {
        memcpy(heap->at + heap->length, bytes, length);
        heap->length += length;
    }
}

static enum lq_status fail(const struct lq_spill *spill)
{
    lq_error(spill->diags, NULL, "cannot keep messages in a temporary file: %s",
             strerror(errno));
    return LQ_IO;
}

/* Moves all that is in memory to the end of the file. */
static enum lq_status file(struct lq_spill *spill)
{
    if (!spill->file) {
        struct lq_rescue_file made = {.arena = spill->diags->arena,
                                      .directory = spill->directory};

        lq_rescue_file_create(&made);
        spill->file = made.stream;
        if (made.stream) {
            (void)unlink(made.path);
        }
    }
    if (!spill->file ||
        fwrite(spill->fresh.at, 1, spill->fresh.length, spill->file) !=
            spill->fresh.length ||
        fflush(spill->file) != 0) {
        return fail(spill);
    }
    spill->filed += spill->fresh.length;
    spill->fresh.length = 0;
    return LQ_OK;
}

enum lq_status lq_spill_add(struct lq_spill *spill,
                            const struct lq_message *message, uint64_t *at)
{
    const struct head head = {message->exchange.length,
                              message->routing_key.length,
                              message->properties.length, message->body.length};
    struct lq_heap *const fresh = &spill->fresh;
    enum lq_status status = LQ_OK;

    if (fresh->length > 0 && fresh->length + size_of(&head) > FRESH_MOST) {
        status = file(spill);
    }
    if (status == LQ_OK) {
        status = make_room(fresh, fresh->length + size_of(&head));
    }
    if (status != LQ_OK) {
        return status;
    }
    *at = spill->filed + fresh->length;
    add(fresh, &head, sizeof(head));
    add(fresh, message->exchange.at, message->exchange.length);
    add(fresh, message->routing_key.at, message->routing_key.length);
    add(fresh, message->properties.at, message->properties.length);
    add(fresh, message->body.at, message->body.length);
    return LQ_OK;
}

/* Reads `size` bytes of the file at least, and what follows them. */
static enum lq_status load(struct lq_spill *spill, uint64_t at, uint64_t size)
{
    struct lq_heap *const read = &spill->read;
    const uint64_t end = spill->read_at + read->length;
    const uint64_t least = lq_max(size, READ_LEAST);
    const uint64_t left = spill->filed - at;

    if (at >= spill->read_at && at + size <= end) {
        return LQ_OK;
    }
    const enum lq_status status = make_room(read, least);
    read->length = 0;
    spill->read_at = at;
    while (status == LQ_OK && read->length < lq_min(least, left)) {
        const ssize_t got =
            pread(fileno(spill->file), read->at + read->length,
                  (size_t)(least - read->length), (off_t)(at + read->length));

        if (got <= 0) {
            return fail(spill);
        }
        read->length += (size_t)got;
    }
    return status;
}

/* Where `size` bytes are, in memory. */
static enum lq_status find(struct lq_spill *spill, uint64_t at, uint64_t size,
                           const uint8_t **out)
{
    if (at >= spill->filed) {
        *out = spill->fresh.at + (at - spill->filed);
        return LQ_OK;
    }
    const enum lq_status status = load(spill, at, size);
    *out = spill->read.at + (at - spill->read_at);
    return status;
}

static struct lq_bytes cut(const uint8_t **from, uint64_t length)
{
    const struct lq_bytes part = {*from, (size_t)length};

    *from += length;
    return part;
}

enum lq_status lq_spill_read(struct lq_spill *spill, uint64_t at,
                             struct lq_message *out)
{
    const uint8_t *from = NULL;
    struct head head;
    enum lq_status status = find(spill, at, sizeof(head), &from);

    if (status == LQ_OK) {
        memcpy(&head, from, sizeof(head));
        status = find(spill, at, size_of(&head), &from);
    }
    if (status != LQ_OK) {
        return status;
    }
    spill->next = at + size_of(&head);
    from += sizeof(head);
    out->exchange = cut(&from, head.exchange);
    out->routing_key = cut(&from, head.routing_key);
    out->properties = cut(&from, head.properties);
    out->body = cut(&from, head.body);
    return LQ_OK;
}

void lq_spill_free(struct lq_spill *spill)
{
    free(spill->fresh.at);
    free(spill->read.at);
    if (spill->file) {
        (void)fclose(spill->file);
    }
    *spill =
        (struct lq_spill){.diags = spill->diags, .directory = spill->directory};
}
