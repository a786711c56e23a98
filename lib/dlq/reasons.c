#include "dlq/reasons.h"

#include "base/text.h"
#include "dlq/record.h"
#include "letter/reason.h"

#include <stdlib.h>
#include <string.h>

/* More of a reason than its key shows, in any characters. */
#define KEPT_BYTES (4 * (LQ_GROUP_KEY_COLUMNS + 1))

static int largest_first(const void *a, const void *b)
{
    const struct lq_reason_count *const one =
        *(const struct lq_reason_count *const *)a;
    const struct lq_reason_count *const other =
        *(const struct lq_reason_count *const *)b;

    if (one->messages == other->messages) {
        return strcmp(one->pattern, other->pattern);
    }
    return one->messages < other->messages ? 1 : -1;
}

static enum lq_status count_reason(struct lq_dlq_job *job, struct lq_map *known,
                                   const struct lq_letter *letter)
{
    const struct lq_bytes pattern = lq_reason_pattern(letter, &job->scratch);
    const char *const text =
        pattern.length == 0
            ? ""
            : lq_printable(&job->scratch, (const char *)pattern.at,
                           pattern.length < KEPT_BYTES ? pattern.length
                                                       : KEPT_BYTES);
    struct lq_reason_count *reason = lq_map_get(known, text);

    if (!reason) {
        struct lq_reason_count **const slot =
            lq_array_push(&job->result->reasons, known->arena);

        reason = lq_alloc(known->arena, sizeof(*reason));
        if (!slot || !reason) {
            return LQ_NOMEM;
        }
        reason->pattern = lq_strdup(known->arena, text);
        *slot = reason;
        (void)lq_map_keep(known, reason->pattern, reason);
    }
    ++reason->messages;
    return lq_arena_status(&job->scratch, lq_arena_status(known->arena, LQ_OK));
}

enum lq_status lq_reasons_count(struct lq_dlq_job *job)
{
    const struct lq_arena_mark mark = lq_arena_mark(&job->scratch);
    struct lq_array *const reasons = &job->result->reasons;
    enum lq_status status = LQ_OK;
    struct lq_map known;

    lq_map_init(&known, job->session.diags->arena);
    lq_array_init(reasons, sizeof(struct lq_reason_count *));
    for (size_t i = 0; i < job->browse.chosen.count && status == LQ_OK; ++i) {
        struct lq_letter letter;

        status = lq_record_read(job, i, &letter);
        if (status == LQ_OK) {
            status = count_reason(job, &known, &letter);
        }
        lq_arena_release(&job->scratch, &mark);
    }
    if (status != LQ_OK) {
        reasons->count = 0;
    } else if (reasons->count > 0) {
        qsort(reasons->items, reasons->count, reasons->item_size,
              largest_first);
    }
    return status;
}
