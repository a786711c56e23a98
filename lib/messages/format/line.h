/* A letter as one line of JSON, and back to the same bytes. */
#ifndef LQ_LETTER_LINE_H
#define LQ_LETTER_LINE_H

#include "core/base/diag.h"
#include "core/json/dump.h"
#include "messages/format/letter.h"

#include <stdbool.h>

/* What is written down about a letter wherever it is named. */
struct lq_brief {
    const char *event_id;    /* "": it has none */
    const char *reason;      /* why it died; "": not known */
    const char *digest;      /* of lq_digest() */
    const char *destination; /* the queue, in a run without an entry; or NULL */
};

/*
 * Both texts are cut after 128 bytes, since others than the framework may have
 * written them, and are printable. LQ_OK or LQ_NOMEM.
 */
enum lq_status lq_brief_of(const struct lq_letter *letter,
                           struct lq_arena *arena,
                           struct lq_brief *out) LQ_CHECK;

/*
 * Sets "event_id", "reason" and "digest", as lq_json_with() sets one member.
 * What is not known is null. Sets "destination" if there is one.
 */
json_t *lq_line_with_brief(json_t *object, const struct lq_brief *brief);

/*
 * Returns a message as a new object: exchange, routing key, properties by their
 * names, headers in their order with their types, and the body. What should be
 * a text and is not UTF-8, or has a value that JSON does not have, is
 * {"base64": "..."}. NULL when out of memory.
 */
json_t *lq_line_message(const struct lq_message *message);

/* The same without the body. */
json_t *lq_line_envelope(const struct lq_message *message);

/*
 * Returns the line of an export, with its newline; "" when out of memory. It
 * names the `entry`, or if that is "" the dead-letter queue.
 */
const char *lq_line_exported(const char *entry, const char *dlq,
                             const struct lq_brief *brief,
                             const struct lq_message *message,
                             struct lq_arena *arena);

/* What a line says. */
struct lq_letter_line {
    const char *queue;             /* the entry; "": not known */
    const char *dead_letter_queue; /* if it has no entry; else "" */
    struct lq_brief brief;
    bool has_message; /* the line has a letter; otherwise the rest is not set */
    struct lq_message message;
};

/*
 * Reads a line with the members "message" and, if the message is to be as it
 * was, "digest"; it may have others. The result is in the arena of `diags`.
 * LQ_OK; LQ_INVALID, with an error at `place`, when the line is no JSON object,
 * or its message not as it was written; or LQ_NOMEM.
 */
enum lq_status lq_line_read(struct lq_bytes text, const struct lq_place *place,
                            struct lq_diags *diags,
                            struct lq_letter_line *out) LQ_CHECK;

#endif
