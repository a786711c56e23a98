/* Which letters match: the conditions that a user gives. */
#ifndef LQ_LETTER_SELECT_H
#define LQ_LETTER_SELECT_H

#include "core/base/diag.h"
#include "core/base/map.h"
#include "messages/format/body.h"
#include "messages/format/header_filter.h"
#include "messages/format/letter.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/* The conditions of a struct lilyq_letters, but for its limit. */
struct lq_select {
    struct lq_map event_ids; /* what they map to means nothing */
    struct lq_map message_ids;
    struct lq_map digests; /* in lower case */
    struct lq_map from_queues;
    struct lq_header_filter headers;
    struct lq_body_tally bodies; /* searched so far */
    /* const char *: a message must have one of each list that has any */
    struct lq_array codes;
    struct lq_array reasons;
    struct lq_array kinds;
    struct lq_array schema_versions;
    bool has_before;
    bool has_after;
    bool include_undated;
    bool needs_proof;      /* for `has_before`, a bound counts as no age */
    int64_t before_millis; /* since 1970 */
    int64_t after_millis;
    uint64_t min_attempt;
    const char *pointer; /* a JSON pointer; NULL: the body does not matter */
    const char *value;
    size_t undated; /* letters so far that only lack an age */
    /* Letters so far whose time is only a bound. */
    size_t maybe_missed; /* left out, but may have failed in time */
    size_t maybe_extra;  /* taken, but may have failed too late */
};

/* The conditions that are options of the run; NULL: not given. */
struct lq_filters {
    const char *from_queues; /* separated by commas, like the next */
    const char *message_ids;
    const char *headers; /* lines of NAME or NAME=VALUE */
    const char *digests; /* separated by commas */
};

/*
 * Reads the conditions into the arena of `diags`; `now_millis`, since 1970, is
 * what times ago are counted from. Their texts must live as long as
 * `out`. LQ_OK; LQ_INVALID, with an error for each text that is not what it
 * must be; or LQ_NOMEM.
 */
enum lq_status lq_select_read(const struct lilyq_letters *asked,
                              const struct lq_filters *filters,
                              int64_t now_millis, struct lq_diags *diags,
                              struct lq_select *out) LQ_CHECK;

/*
 * Whether a letter meets all conditions. A missing value meets no condition,
 * and a malformed letter has no values. The arena provides memory for a body
 * that must be read, and gets it back; once it is out of memory, no letter
 * matches.
 */
bool lq_select_takes(struct lq_select *select, const struct lq_letter *letter,
                     struct lq_arena *arena);

/* Warns of the letters on which a time that is only a bound has decided. */
void lq_select_warn(const struct lq_select *select, struct lq_diags *diags);

#endif
