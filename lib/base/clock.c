/* NOLINTNEXTLINE(bugprone-reserved-identifier,cert-dcl*): for timegm() */
#define _DEFAULT_SOURCE 1

#include "base/clock.h"

#include <stdio.h>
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

/* Reads exactly `digits` decimal digits; -1 when there are others. */
static int take_number(const char **text, int digits)
{
    int value = 0;

    for (; digits > 0; --digits, ++*text) {
        if (**text < '0' || **text > '9') {
            return -1;
        }
        value = value * 10 + (**text - '0');
    }
    return value;
}

static bool take_mark(const char **text, char mark)
{
    const bool there = **text == mark;

    *text += there;
    return there;
}

/* Reads a date as the seconds from 1970 to its midnight in UTC. */
static bool take_date(const char **text, int64_t *midnight)
{
    const int year = take_number(text, 4);
    const bool first = year >= 0 && take_mark(text, '-');
    const int month = first ? take_number(text, 2) : -1;
    const bool second = month >= 1 && month <= 12 && take_mark(text, '-');
    const int number = second ? take_number(text, 2) : -1;
    struct tm date = {
        .tm_year = year - TM_YEAR_BASE, .tm_mon = month - 1, .tm_mday = number};

    *midnight = number < 1 ? -1 : timegm(&date);
    /* timegm() moves a day that the month lacks into a later month */
    return *midnight != -1 && date.tm_mon == month - 1;
}

/* "hh:mm" in minutes, or -1. */
static int take_minutes(const char **text)
{
    const int hours = take_number(text, 2);
    const bool more = hours >= 0 && hours < 24 && take_mark(text, ':');
    const int minutes = more ? take_number(text, 2) : -1;

    return minutes >= 0 && minutes < 60 ? hours * 60 + minutes : -1;
}

/* A fraction of a second in milliseconds, further digits cut; or -1. */
static int take_fraction(const char **text)
{
    int millis = 0;
    int unit = 100;

    if (!take_mark(text, '.')) {
        return 0;
    }
    if (**text < '0' || **text > '9') {
        return -1;
    }
    for (; **text >= '0' && **text <= '9'; ++*text, unit /= 10) {
        millis += (**text - '0') * unit;
    }
    return millis;
}

/* "Z", or "+hh:mm" or "-hh:mm": minutes ahead of UTC. */
static bool take_offset(const char **text, int *minutes)
{
    const bool minus = **text == '-';

    *minutes = 0;
    if (take_mark(text, 'Z') || take_mark(text, 'z')) {
        return true;
    }
    if (!take_mark(text, '+') && !take_mark(text, '-')) {
        return false;
    }
    *minutes = take_minutes(text);
    if (*minutes < 0) {
        return false;
    }
    *minutes = minus ? -*minutes : *minutes;
    return true;
}

/* What follows the date: milliseconds from its midnight in UTC. */
static bool take_clock(const char **text, int64_t *millis)
{
    const int minutes = take_minutes(text);
    const bool more = minutes >= 0 && take_mark(text, ':');
    const int seconds = more ? take_number(text, 2) : -1;
    const int fraction = seconds >= 0 ? take_fraction(text) : -1;
    int offset = 0;

    /* a leap second is the first one of the next minute */
    if (seconds > 60 || fraction < 0 || !take_offset(text, &offset)) {
        return false;
    }
    *millis = ((int64_t)(minutes - offset) * 60 + seconds) * 1000 + fraction;
    return true;
}

bool lq_time_parse(const char *text, int64_t *unix_millis)
{
    int64_t midnight = 0;
    int64_t millis = 0;

    if (!take_date(&text, &midnight)) {
        return false;
    }
    if (*text) {
        if (!take_mark(&text, 'T') && !take_mark(&text, 't') &&
            !take_mark(&text, ' ')) {
            return false;
        }
        if (!take_clock(&text, &millis)) {
            return false;
        }
    }
    *unix_millis = midnight * 1000 + millis;
    return !*text;
}
