/* The pace of letters, and a meter that keeps to it. */
#ifndef LQ_TRANSFER_METER_H
#define LQ_TRANSFER_METER_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/* How fast letters go, and what slows them down. */
struct lq_pace {
    double per_second; /* letters; 0: as fast as it goes */
    size_t window;     /* most letters in doubt if the run died now; from 1 */
    size_t flight; /* most letters published and not yet confirmed; from 1 */
    size_t canary; /* letters to publish first, and wait; 0: no such pause */
    uint64_t canary_millis; /* how long */
    size_t max_bounces;     /* stop once so many letters came back; 0: never */
    bool wait_for_room;     /* publish again what the broker did not take */
    uint64_t until;         /* nothing is published later: lq_now_millis() */
};

/* How long so many letters take, as far as the rate and the canary say. */
uint64_t lq_pace_millis(const struct lq_pace *pace, size_t letters);

/*
 * How many of them go before the first that fails again can be back, so that
 * nothing stops them; 0: a canary goes first.
 */
size_t lq_pace_unproven(const struct lq_pace *pace, size_t letters);

/* Says how many letters may go now. */
struct lq_meter {
    double per_second; /* letters; 0: as many as there are */
    double due;        /* those that may go now */
    uint64_t at;       /* when that was so; moments are those of
                          lq_now_millis() */
    uint64_t rests_until;
};

/* A meter that lets one letter go at once. */
struct lq_meter lq_meter_start(double per_second, uint64_t now);

/*
 * How many letters may go now. Time earns them, but no more than a second's: a
 * pause is not made up for.
 */
size_t lq_meter_read(struct lq_meter *meter, uint64_t now);

/* Notes that letters went. */
void lq_meter_spend(struct lq_meter *meter, size_t letters);

#endif
