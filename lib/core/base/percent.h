/* Percent-encoding, as URLs and the lines of an owner's list have it. */
#ifndef LQ_BASE_PERCENT_H
#define LQ_BASE_PERCENT_H

#include "core/base/diag.h"

#include <stddef.h>

/* A URL while it is read. */
struct lq_url {
    const char *what; /* begins messages: "broker URL" */
    struct lq_diags *diags;
};

/* A part of a URL, still percent-encoded. `at` is NULL when it is absent. */
struct lq_url_part {
    const char *at;
    size_t length;
};

/* Reports "WHAT TEXT": LQ_INVALID or LQ_NOMEM. */
enum lq_status lq_url_fail(const struct lq_url *url, const char *text) LQ_CHECK;

/* Undoes percent-encoding. An absent part leaves `out` alone. */
enum lq_status lq_url_decode(const struct lq_url *url, struct lq_url_part part,
                             const char **out) LQ_CHECK;

/* Percent-encodes all but letters, digits, '-', '_' and '~'. */
const char *lq_url_encode(struct lq_arena *arena, const char *text);

/* A text without percent-encoding; itself if that is malformed. */
const char *lq_percent_decoded(const char *text, struct lq_arena *arena);

#endif
