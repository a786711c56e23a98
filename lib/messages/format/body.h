/* The body of a message as its consumer reads it. */
#ifndef LQ_LETTER_BODY_H
#define LQ_LETTER_BODY_H

#include "messages/format/letter.h"

enum lq_body_state {
    LQ_BODY_PLAIN,
    LQ_BODY_INFLATED,
    LQ_BODY_CORRUPT, /* from here on, the body could not be read */
    LQ_BODY_TOO_LARGE,
    LQ_BODY_UNSUPPORTED,
    LQ_BODY_NOT_JSON, /* set by callers that need JSON */
    LQ_BODY_STATES
};

/* How many bodies were found in each state. */
struct lq_body_tally {
    size_t counts[LQ_BODY_STATES];
};

/*
 * Decompresses a gzip or deflate body into the arena. In every state but
 * LQ_BODY_INFLATED, `out` is the body as it is in the queue. Deflate without a
 * zlib header is recognised only if the message declares its encoding.
 */
enum lq_body_state lq_body_read(const struct lq_letter *letter,
                                struct lq_arena *arena, struct lq_bytes *out);

/* A few words for users; a constant. */
const char *lq_body_state_text(enum lq_body_state state);

size_t lq_body_total(const struct lq_body_tally *tally);

/* "3 of 9 bodies (2 not JSON, 1 ...)"; NULL if all could be read. */
const char *lq_body_failures(const struct lq_body_tally *tally,
                             struct lq_arena *arena);

#endif
