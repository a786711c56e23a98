/* Finds the lines of keys and values, which jansson does not keep. */

#ifndef LQ_JSON_SCAN_H
#define LQ_JSON_SCAN_H

#include <stdbool.h>
#include <stddef.h>

/* A position in JSON text. The text is neither decoded nor validated. */
struct lq_json_scan {
    const char *token; /* a key, a scalar or an opening bracket */
    const char *rest;  /* what follows it */
    const char *end;
    unsigned line;       /* of the token, from 1 */
    int depth;           /* how many arrays and objects contain the token */
    int open;            /* the same for `rest` */
    bool in_outer_array; /* the member of the document is an array */
};

/* Begins before the first token. The text is borrowed. */
struct lq_json_scan lq_json_scan_of(const char *text, size_t length);

/* Advances to the next token; false at the end. */
bool lq_json_scan_next(struct lq_json_scan *scan);

/* Advances to the next element that json/stream.h passes on for an object. */
void lq_json_scan_element(struct lq_json_scan *scan);

/* Whether the token is that key, spelled without escapes; NULL: any key. */
bool lq_json_scan_is_key(const struct lq_json_scan *scan, const char *key);

/* The line of the first such key within the current value, else the value's. */
unsigned lq_json_scan_line(struct lq_json_scan scan, const char *key);

/* The first escape of U+0000 in JSON text, or NULL. */
const char *lq_json_find_nul(const char *at, const char *end);

#endif
