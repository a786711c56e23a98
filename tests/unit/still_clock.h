/*
 * Time that passes only for those who sleep, in place of the system's: what
 * waits is done at once, and always after the same number of tries.
 */
#ifndef STILL_CLOCK_H
#define STILL_CLOCK_H

#include <time.h>

static struct timespec still_time = {.tv_sec = 1000};

/* NOLINTBEGIN(readability-inconsistent-declaration-parameter-name) */
int clock_gettime(clockid_t clock, struct timespec *out)
{
    (void)clock;
    *out = still_time;
    return 0;
}

int nanosleep(const struct timespec *nap, struct timespec *rest)
{
    const long nanos = still_time.tv_nsec + nap->tv_nsec;

    (void)rest;
    still_time.tv_sec += nap->tv_sec + nanos / 1000000000;
    still_time.tv_nsec = nanos % 1000000000;
    return 0;
}
/* NOLINTEND(readability-inconsistent-declaration-parameter-name) */

#endif
