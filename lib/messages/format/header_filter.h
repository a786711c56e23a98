/* Selects messages by their headers. */
#ifndef LQ_LETTER_HEADER_FILTER_H
#define LQ_LETTER_HEADER_FILTER_H

#include "core/base/bytes.h"
#include "core/base/diag.h"

/* Zeroed, it matches every message. */
struct lq_header_filter {
    struct lq_array conditions;
};

/*
 * Reads lines of "NAME" or "NAME=VALUE", which must outlive `out`; NULL is no
 * line. LQ_OK, LQ_INVALID with an error, or LQ_NOMEM.
 */
enum lq_status lq_header_filter_read(const char *lines, struct lq_diags *diags,
                                     struct lq_header_filter *out) LQ_CHECK;

/*
 * Whether a header table meets one condition of each name. A dot in a name may
 * lead into a table, and an array matches if one of its elements does.
 */
bool lq_header_filter_matches(const struct lq_header_filter *filter,
                              struct lq_bytes headers);

#endif
