/* Table cells for what messages say about themselves. */
#ifndef LQ_RENDER_DLQ_CELL_H
#define LQ_RENDER_DLQ_CELL_H

#include "core/json/write.h"
#include "messages/format/letter.h"

#define LQ_SCREEN_COLUMNS ((size_t)80)

/*
 * Any bytes as printable text of at most `columns`, which is more than 3. Text
 * that is cut ends in "...", and empty text is LQ_CELL_UNKNOWN.
 */
const char *lq_cell_text(struct lq_bytes text, size_t columns,
                         struct lq_arena *arena);

/* "3 h"; "~3 h" if the time is not that of the failure; or "unknown". */
const char *lq_cell_age(enum lq_age_source source, int64_t age_millis,
                        struct lq_arena *arena);

/*
 * Writes a time in millis since 1970; null if its source is unknown. Adds
 * KEY_or_later if the time is only a bound.
 */
void lq_json_time(struct lq_json *json, const char *key,
                  enum lq_age_source source, int64_t millis);

/* The queue that a message failed in, else "EXCHANGE/KEY", else empty. */
struct lq_bytes lq_origin_label(const struct lq_letter *letter,
                                struct lq_arena *arena);

#endif
