#include "change/rehearse/pulse.h"

#include "core/base/quantity.h"

#define PULSE_MILLIS 250 /* between two messages */

struct pulse_wait {
    uint64_t millis;
    uint64_t ended;
};

struct lq_pulse lq_pulse_make(struct lq_arena *arena)
{
    return (struct lq_pulse){.arena = arena,
                             .waits.item_size = sizeof(struct pulse_wait)};
}

/* The time since `began`, which is 0 for what has not begun. */
static uint64_t elapsed(uint64_t began, uint64_t now)
{
    return began > 0 ? now - began : 0;
}

/* Adds a wait in place of the earlier waits that were shorter or as long. */
static void note_wait(struct lq_pulse *pulse, uint64_t began, uint64_t now)
{
    const struct pulse_wait wait = {elapsed(began, now), now};
    const struct pulse_wait *const all = pulse->waits.items;

    while (pulse->waits.count > 0 &&
           all[pulse->waits.count - 1].millis <= wait.millis) {
        --pulse->waits.count;
    }
    lq_array_add(&pulse->waits, &wait, pulse->arena);
}

bool lq_pulse_send(struct lq_pulse *pulse, uint64_t now)
{
    if (pulse->sent > 0 || now < pulse->next) {
        return false;
    }
    pulse->sent = now;
    pulse->next = now + PULSE_MILLIS;
    return true;
}

void lq_pulse_take(struct lq_pulse *pulse, uint64_t now)
{
    note_wait(pulse, pulse->sent, now);
    pulse->sent = 0;
}

void lq_pulse_look(struct lq_pulse *pulse, uint64_t now)
{
    note_wait(pulse, pulse->looked, now);
    pulse->looked = now;
}

uint64_t lq_pulse_longest(const struct lq_pulse *pulse, uint64_t since,
                          uint64_t now)
{
    const struct pulse_wait *const all = pulse->waits.items;
    uint64_t longest =
        lq_max(elapsed(pulse->looked, now), elapsed(pulse->sent, now));

    for (size_t i = 0; i < pulse->waits.count; ++i) {
        if (all[i].ended >= since &&
            now - all[i].ended <= LQ_PULSE_MEMORY_MILLIS) {
            longest = lq_max(longest, all[i].millis);
        }
    }
    return longest;
}
