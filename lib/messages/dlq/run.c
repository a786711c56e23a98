/* NOLINTNEXTLINE(bugprone-reserved-identifier,cert-dcl*): for getentropy() */
#define _DEFAULT_SOURCE 1

#include "messages/dlq/run.h"

#include "core/base/clock.h"
#include "messages/dlq/queue.h"

#include <inttypes.h>
#include <sys/random.h>
#include <unistd.h>

/* Returns a UUID of version 7. */
static const char *new_id(struct lq_arena *arena)
{
    const uint64_t now = (uint64_t)lq_unix_millis();
    uint64_t bits[2];

    if (getentropy(bits, sizeof(bits))) {
        /* a sandbox may forbid the call; the id need not be secret */
        bits[0] = (uint64_t)getpid();
        bits[1] = lq_now_millis();
    }
    return lq_format(
        arena,
        "%08" PRIx64 "-%04" PRIx64 "-7%03" PRIx64 "-8%03" PRIx64 "-%012" PRIx64,
        now >> 16 & 0xffffffff, now & 0xffff, bits[0] >> 12 & 0xfff,
        bits[0] & 0xfff, bits[1] & 0xffffffffffff);
}

struct lq_run lq_run_new(enum lq_verb verb, const struct lq_logical *logical,
                         struct lq_arena *arena)
{
    static const char *const verbs[] = {[LQ_VERB_REPLAY] = "replay",
                                        [LQ_VERB_DISCARD] = "discard",
                                        [LQ_VERB_RESTORE] = "restore"};
    struct lq_run run = {.id = new_id(arena),
                         .verb = verbs[verb],
                         .dead_letter_queue = logical->dead_letter_queue};

    if (!lq_dlq_has_entry(logical)) {
        return run;
    }
    run.queue = logical->entry->name;
    if (verb == LQ_VERB_REPLAY) {
        run.exchange = logical->entry->exchange_name;
        run.routing_key = logical->entry->routing_key;
    } else if (verb == LQ_VERB_RESTORE) {
        run.exchange = logical->dead_letter_exchange;
        run.routing_key = logical->dead_letter_routing_key;
    }
    return run;
}
