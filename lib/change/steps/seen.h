/* Messages that were seen lately, to find those that come twice. */
#ifndef LQ_STEPS_SEEN_H
#define LQ_STEPS_SEEN_H

#include "core/base/arena.h"
#include "core/base/sha256.h"

#include <stdbool.h>
#include <stdint.h>

/* At least as many of the last messages are remembered. */
#define LQ_SEEN_LEAST 32768

/* What is remembered of a message: half of its digest. */
struct lq_trace {
    char digits[32];
};

/* Two halves: once the newer one is full, the older one is forgotten. */
struct lq_seen {
    struct lq_trace *halves[2]; /* hash tables in the arena */
    uint64_t count;             /* in the newer one, halves[0] */
};

/* Begins with none; the struct is zeroed at first. LQ_OK or LQ_NOMEM. */
enum lq_status lq_seen_begin(struct lq_seen *seen,
                             struct lq_arena *arena) LQ_CHECK;

/* Whether a message of that digest came before; remembers it if not. */
bool lq_seen_before(struct lq_seen *seen, const char digest[LQ_SHA256_TEXT]);

#endif
