/* NOLINTNEXTLINE(bugprone-reserved-identifier,cert-dcl*): for timegm() */
#define _DEFAULT_SOURCE 1

#include "core/base/clock.h"

#include <ctype.h>
#include <stdio.h>
#include <string.h>
#include <time.h>

uint64_t lq_now_millis(void)
{
    struct timespec now = {0};

    (void)clock_gettime(CLOCK_MONOTONIC, &now);
    return (uint64_t)now.tv_sec * 1000 + (uint64_t)now.tv_nsec / 1000000;
}

uint64_t lq_millis_until(uint64_t moment)
{
    const uint64_t now = lq_now_millis();

    if (moment == LQ_NEVER) {
        return LQ_NEVER;
    }
    return moment > now ? moment - now : 0;
}

void lq_sleep(uint64_t millis)
{
    const struct timespec pause = {(time_t)(millis / 1000),
                                   (long)(millis % 1000) * 1000000};

    (void)nanosleep(&pause, NULL);
}

int64_t lq_unix_millis(void)
{
    struct timespec now = {0};

    (void)clock_gettime(CLOCK_REALTIME, &now);
    return (int64_t)now.tv_sec * 1000 + now.tv_nsec / 1000000;
}

#define TM_YEAR_BASE 1900

bool lq_time_text(int64_t unix_millis, char out[LQ_TIME_TEXT])
{
    const int millis = (int)((unix_millis % 1000 + 1000) % 1000);
    const int64_t seconds = unix_millis / 1000 - (unix_millis % 1000 < 0);
    const time_t moment = (time_t)seconds;
    struct tm utc;
    int length = 0;

    if (moment != seconds || !gmtime_r(&moment, &utc) ||
        utc.tm_year < -TM_YEAR_BASE || utc.tm_year > 9999 - TM_YEAR_BASE) {
        return false;
    }
    length = snprintf(out, LQ_TIME_TEXT, "%04d-%02d-%02dT%02d:%02d:%02d",
                      utc.tm_year + TM_YEAR_BASE, utc.tm_mon + 1, utc.tm_mday,
                      utc.tm_hour, utc.tm_min, utc.tm_sec);
    if (millis != 0) {
        length += snprintf(out + length, LQ_TIME_TEXT - (size_t)length, ".%03d",
                           millis);
    }
    (void)snprintf(out + length, LQ_TIME_TEXT - (size_t)length, "Z");
    return true;
}

/*
 * Reads a text of a shape such as "00:00", in which '0' is any digit, into one
 * of the zeroed `numbers` for each run of digits.
 */
static bool take_numbers(const char **text, const char *shape, int *numbers)
{
    for (; *shape; ++shape, ++*text) {
        if (*shape == '0' && isdigit((unsigned char)**text)) {
            *numbers = *numbers * 10 + (**text - '0');
        } else if (*shape == **text) {
            ++numbers;
        } else {
            return false;
        }
    }
    return true;
}

/* Reads a date as the seconds from 1970 to its midnight in UTC. */
static bool take_date(const char **text, int64_t *midnight)
{
    int numbers[3] = {0};
    const bool has_shape = take_numbers(text, "0000-00-00", numbers);
    struct tm date = {.tm_year = numbers[0] - TM_YEAR_BASE,
                      .tm_mon = numbers[1] - 1,
                      .tm_mday = numbers[2]};

    *midnight = timegm(&date);
    /* timegm() moves a month or day that does not exist into another month */
    return has_shape && *midnight != -1 && date.tm_mon == numbers[1] - 1;
}

/* A fraction of a second in milliseconds, further digits cut. */
static int take_fraction(const char **text)
{
    int millis = 0;
    int unit = 100;

    if (**text == '.' && isdigit((unsigned char)(*text)[1])) {
        for (++*text; isdigit((unsigned char)**text); ++*text, unit /= 10) {
            millis += (**text - '0') * unit;
        }
    }
    return millis;
}

/* Reads what follows the date as milliseconds from its midnight in UTC. */
static bool read_clock(const char *text, int64_t *millis)
{
    int clock[3] = {0};  /* hours, minutes, seconds */
    int offset[2] = {0}; /* hours, minutes */
    int64_t minutes = 0;
    char zone = 0;

    /* a leap second is the first one of the next minute */
    if (!strchr("Tt ", *text++) || !take_numbers(&text, "00:00:00", clock) ||
        clock[0] > 23 || clock[1] > 59 || clock[2] > 60) {
        return false;
    }
    *millis = clock[2] * 1000 + take_fraction(&text);
    zone = *text++;
    if (zone != 'Z' && zone != 'z' &&
        !((zone == '+' || zone == '-') &&
          take_numbers(&text, "00:00", offset) && offset[0] <= 23 &&
          offset[1] <= 59)) {
        return false;
    }
    minutes = offset[0] * 60 + offset[1];
    *millis +=
        (clock[0] * 60 + clock[1] + (zone == '-' ? minutes : -minutes)) * 60000;
    return !*text;
}

bool lq_time_parse(const char *text, int64_t *unix_millis)
{
    int64_t midnight = 0;
    int64_t millis = 0;

    if (!take_date(&text, &midnight) || (*text && !read_clock(text, &millis))) {
        return false;
    }
    *unix_millis = midnight * 1000 + millis;
    return true;
}
