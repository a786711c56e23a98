/* The comments and JSON members of the input that accept findings of lint. */
#ifndef LQ_MODEL_REMARK_H
#define LQ_MODEL_REMARK_H

#include "core/model/entry.h"

/* The member of a JSON document that accepts findings. */
#define LQ_IGNORE_MEMBER "lilyq_ignore"

/* One key of that member. */
struct lq_json_ignore {
    const char *findings; /* "CODE[,CODE...][:QUEUE]", as for '--ignore' */
    const char *reason;
    struct lq_place place; /* of the member */
};

/*
 * Splits the text of a comment "lilyq:ignore LQ001,LQ002 reason". Returns the
 * words that stand for codes, as const char *; blanks around their commas do
 * not matter. `reason` is "" if there is none, and the comment has no effect.
 */
struct lq_array lq_remark_codes(const struct lq_remark *remark,
                                struct lq_arena *arena, const char **reason);

#endif
