#include "output/dlq_cell.h"

#include "core/base/clock.h"
#include "core/base/quantity.h"
#include "core/base/text.h"
#include "output/grid.h"
#include "plan/explain/figure.h"

#include <stdio.h>

const char *lq_cell_text(struct lq_bytes text, size_t columns,
                         struct lq_arena *arena)
{
    const size_t enough = 4 * (columns + 1); /* bytes of UTF-8 */
    int end = 0;

    if (text.length == 0) {
        return LQ_CELL_UNKNOWN;
    }
    const char *const shown = lq_printable(arena, (const char *)text.at,
                                           lq_min_size(text.length, enough));
    if (lq_columns(shown, strlen(shown)) <= columns) {
        return shown;
    }
    for (size_t used = strlen("..."); used < columns;) {
        used += ((unsigned char)shown[++end] & 0xc0) != 0x80;
    }
    return lq_format(arena, "%.*s...", end, shown);
}

const char *lq_cell_age(enum lq_age_source source, int64_t age_millis,
                        struct lq_arena *arena)
{
    return source == LQ_AGE_UNKNOWN
               ? "unknown"
               : lq_format(arena, "%s%s", lq_age_is_bound(source) ? "~" : "",
                           lq_duration_about(
                               age_millis > 0 ? (uint64_t)age_millis : 0)
                               .text);
}

void lq_json_time(struct lq_json *json, const char *key,
                  enum lq_age_source source, int64_t millis)
{
    char text[LQ_TIME_TEXT];

    lq_json_text(json, key,
                 source != LQ_AGE_UNKNOWN && lq_time_text(millis, text) ? text
                                                                        : NULL);
    if (lq_age_is_bound(source)) {
        char flag[64];

        (void)snprintf(flag, sizeof(flag), "%s_or_later", key);
        lq_json_bool(json, flag, true);
    }
}

struct lq_bytes lq_origin_label(const struct lq_letter *letter,
                                struct lq_arena *arena)
{
    const struct lq_origin *const origin = &letter->origin;

    if (origin->queue.length > 0 || !origin->has_route) {
        return origin->queue;
    }
    return lq_bytes_of(lq_format(
        arena, "%.*s/%.*s", (int)origin->exchange.length,
        (const char *)origin->exchange.at, (int)origin->routing_key.length,
        (const char *)origin->routing_key.at));
}
