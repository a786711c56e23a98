#include "change/steps/seen.h"

#include <stdlib.h>
#include <string.h>

#define SLOTS ((size_t)2 * LQ_SEEN_LEAST) /* of each half: a power of two */

enum lq_status lq_seen_begin(struct lq_seen *seen, struct lq_arena *arena)
{
    const size_t size = SLOTS * sizeof(struct lq_trace);

    seen->count = 0;
    for (size_t i = 0; i < 2; ++i) {
        if (seen->halves[i]) {
            memset(seen->halves[i], 0, size);
        } else {
            seen->halves[i] = lq_alloc(arena, size);
        }
    }
    return lq_arena_status(arena, LQ_OK);
}

/* Where a message is in a half, or would be. */
static struct lq_trace *find(struct lq_trace *half, const char *digest)
{
    char start[9] = "";
    size_t at = 0;

    memcpy(start, digest, 8);
    at = (size_t)strtoul(start, NULL, 16) % SLOTS;
    while (half[at].digits[0] != '\0' &&
           memcmp(half[at].digits, digest, sizeof(half[at].digits)) != 0) {
        at = (at + 1) % SLOTS;
    }
    return &half[at];
}

static void forget_older(struct lq_seen *seen)
{
    struct lq_trace *const older = seen->halves[1];

    memset(older, 0, SLOTS * sizeof(*older));
    seen->halves[1] = seen->halves[0];
    seen->halves[0] = older;
    seen->count = 0;
}

bool lq_seen_before(struct lq_seen *seen, const char digest[LQ_SHA256_TEXT])
{
    struct lq_trace *place = find(seen->halves[0], digest);

    if (place->digits[0] != '\0' ||
        find(seen->halves[1], digest)->digits[0] != '\0') {
        return true;
    }
    if (seen->count == LQ_SEEN_LEAST) {
        forget_older(seen);
        place = find(seen->halves[0], digest);
    }
    memcpy(place->digits, digest, sizeof(place->digits));
    ++seen->count;
    return false;
}
