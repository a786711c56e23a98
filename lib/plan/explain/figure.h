#ifndef LQ_EXPLAIN_FIGURE_H
#define LQ_EXPLAIN_FIGURE_H

#include <stdint.h>

/* holds the text of any duration */
struct lq_duration {
    char text[64];
};

/* As people write it, exactly: "250 ms", "1.2 s", "15 min", "1 h 0.5 s". */
struct lq_duration lq_duration_of(uint64_t millis);

/* The same to about three digits: "1.2 s", "15 min 3 s", "2 d 3 h". */
struct lq_duration lq_duration_about(uint64_t millis);

/* A unit that makes an amount easy to read. */
struct lq_scale {
    double size;
    const char *name;
};

/* "bytes", "KiB", ... "PiB" */
struct lq_scale lq_scale_of_bytes(double bytes);

struct lq_size {
    char text[48];
};

/* Bytes to about three digits: "120 MiB", "1.5 GiB", "12 bytes". */
struct lq_size lq_size_about(double bytes);

struct lq_decimal {
    char text[40];
};

/*
 * A number of 0 or more with at most `decimals` decimals, up to 6, and no more
 * than it needs: "0.25", "12", "0". Whatever the locale.
 */
struct lq_decimal lq_decimal_of(double number, unsigned decimals);

/* For people: whole from 100 on, else with at most two decimals. */
struct lq_decimal lq_decimal_about(double number);

/*
 * The marks of an axis are a round step apart: the smallest step that needs at
 * most `most` of them.
 */

/* 1, 2 or 5 times a power of ten; 1 for a span of 0. */
double lq_scale_step(double span, unsigned most);

/* The same for a time in millis: of seconds, minutes, hours or days. */
uint64_t lq_scale_millis(uint64_t span, unsigned most);

#endif
