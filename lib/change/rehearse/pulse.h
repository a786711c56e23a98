/*
 * How long messages take that have no reason to wait. That tells a retry which
 * its bucket kept too long from a retry which was held up on its way. Times are
 * those of lq_now_millis().
 */
#ifndef LQ_REHEARSE_PULSE_H
#define LQ_REHEARSE_PULSE_H

#include "core/base/arena.h"

#include <stdbool.h>
#include <stdint.h>

/* How long a wait still explains a late message, after it has ended. */
#define LQ_PULSE_MEMORY_MILLIS 15000

struct lq_pulse {
    struct lq_arena *arena;
    uint64_t sent;         /* when the message under way was sent; 0: none is */
    uint64_t next;         /* when the next message is to be sent */
    uint64_t looked;       /* when lilyq last looked for messages; 0: never */
    struct lq_array waits; /* that have ended, each shorter than the former */
};

/* A pulse that has measured nothing. A failed allocation marks the arena. */
struct lq_pulse lq_pulse_make(struct lq_arena *arena);

/* Whether a message is due. If so, the caller must send it. */
bool lq_pulse_send(struct lq_pulse *pulse, uint64_t now);

/* Notes that the message has arrived. */
void lq_pulse_take(struct lq_pulse *pulse, uint64_t now);

/*
 * Notes that lilyq looks for messages. While it does not, as when its process
 * is stopped, every message waits.
 */
void lq_pulse_look(struct lq_pulse *pulse, uint64_t now);

/* The longest wait that has ended at or after `since`, or still lasts. */
uint64_t lq_pulse_longest(const struct lq_pulse *pulse, uint64_t since,
                          uint64_t now);

#endif
