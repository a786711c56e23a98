#include "core/model/remark.h"

#include <string.h>

struct lq_array lq_remark_codes(const struct lq_remark *remark,
                                struct lq_arena *arena, const char **reason)
{
    struct lq_array words = {.item_size = sizeof(const char *)};
    const char *rest = remark->text;

    for (bool more = true; more; rest += more) {
        const char *const start = rest + strspn(rest, " ");
        const size_t length = strcspn(start, ", ");
        const char *const word = lq_strndup(arena, start, length);

        if (length > 0) {
            lq_array_add(&words, &word, arena);
        }
        rest = start + length + strspn(start + length, " ");
        more = *rest == ',';
    }
    *reason = rest;
    return words;
}
