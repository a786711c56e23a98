/* The forms of what dead-letter commands found and did. */
#ifndef LQ_RENDER_DLQ_H
#define LQ_RENDER_DLQ_H

#include "core/json/write.h"
#include "lilyq.h"
#include "messages/dlq/look.h"
#include "messages/dlq/result.h"
#include "messages/dlq/stock.h"

/*
 * All return LQ_OK, LQ_IO (the sink refused) or LQ_NOMEM; those with diags also
 * LQ_INVALID, with an error, for a format that does not exist.
 */

/*
 * A table of at most `width` columns (0: any), with what does not fit below its
 * row; lilyq-dlq-list.schema.json; or metrics in Prometheus' text format.
 */
enum lq_status lq_stock_render(const struct lq_stock_list *list,
                               enum lilyq_dlq_list_format format, size_t width,
                               struct lq_diags *diags,
                               const struct lilyq_sink *sink) LQ_CHECK;

/* Letters that were chosen. */
struct lq_letters {
    struct lq_look *look;
    int64_t now_millis;   /* since 1970; ages are counted up to it */
    bool bodies;          /* are shown; lines always have them */
    size_t max_body;      /* bytes shown of each; 0: the format's default */
    const char *group_by; /* "reason" or "origin"; NULL: no groups */
    size_t columns;       /* the width that the table may have; 0: any */
};

/* Begins a document with the members that describe the queue. */
void lq_letters_json_begin(struct lq_json *json, const char *format,
                           const struct lq_letters *letters,
                           const struct lilyq_sink *sink);

/* The largest groups as a table, or all (lilyq-dlq-groups.schema.json). */
enum lq_status lq_groups_render(const struct lq_letters *letters, bool as_json,
                                struct lq_arena *arena,
                                const struct lilyq_sink *sink) LQ_CHECK;

/*
 * A table with each body below its row, or lilyq-dlq-show.schema.json; with
 * `group_by`, as lq_groups_render(). It uses the diags of the look.
 */
enum lq_status lq_letters_render(const struct lq_letters *letters,
                                 enum lilyq_letters_format format,
                                 const struct lilyq_sink *sink) LQ_CHECK;

/* A line for each flaw and the last hash, or lilyq-dlq-verify.schema.json. */
enum lq_status lq_verdict_render(const struct lq_verdict *verdict,
                                 enum lilyq_dlq_verify_format format,
                                 const struct lilyq_sink *sink) LQ_CHECK;

/* The document of lilyq-dlq-report.schema.json. */
enum lq_status lq_dlq_report_render(const struct lq_dlq_result *result,
                                    const struct lilyq_sink *sink) LQ_CHECK;

#endif
