/* The forms of what dead-letter commands found and did. */
#ifndef LQ_RENDER_DLQ_H
#define LQ_RENDER_DLQ_H

#include "dlq/export.h"
#include "dlq/look.h"
#include "dlq/result.h"
#include "dlq/stock.h"
#include "dlq/verify.h"
#include "lilyq.h"
#include "json/write.h"

/* All return LQ_OK, LQ_IO (the sink refused) or LQ_NOMEM. */

/* A table, a row for each queue. What does not fit is below the row. */
enum lq_status lq_stock_text_render(const struct lq_stock_list *list,
                                    struct lq_arena *arena,
                                    const struct lilyq_sink *sink) LQ_CHECK;

/* The lilyq-dlq-list document (lilyq-dlq-list.schema.json). */
enum lq_status lq_stock_json_render(const struct lq_stock_list *list,
                                    const struct lilyq_sink *sink) LQ_CHECK;

/* Metrics in Prometheus' text format. */
enum lq_status
lq_stock_prometheus_render(const struct lq_stock_list *list,
                           const struct lilyq_sink *sink) LQ_CHECK;

/* Letters that were chosen. */
struct lq_letters {
    struct lq_look *look;
    int64_t now_millis;   /* since 1970; ages are counted up to it */
    bool bodies;          /* are shown; lines always have them */
    size_t max_body;      /* bytes shown of each; 0: the format's default */
    const char *group_by; /* "reason" or "origin", for lq_groups_render() */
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

/* A table, a row for each letter, with its body below it. */
enum lq_status lq_letters_text_render(const struct lq_letters *letters,
                                      struct lq_arena *arena,
                                      const struct lilyq_sink *sink) LQ_CHECK;

/* The lilyq-dlq-show document (lilyq-dlq-show.schema.json). */
enum lq_status lq_letters_json_render(const struct lq_letters *letters,
                                      struct lq_arena *arena,
                                      const struct lilyq_sink *sink) LQ_CHECK;

/*
 * A line of JSON for each letter, from which it can be restored, but for those
 * that are `known`, if there is such a file: `*skipped` is how many.
 */
enum lq_status lq_letters_lines_render(const struct lq_letters *letters,
                                       struct lq_export *known, size_t *skipped,
                                       const struct lilyq_sink *sink) LQ_CHECK;

/* A line for each flaw of an audit, and the hash of its last line. */
enum lq_status lq_verdict_text_render(const struct lq_verdict *verdict,
                                      const struct lilyq_sink *sink) LQ_CHECK;

/* The lilyq-dlq-verify document (lilyq-dlq-verify.schema.json). */
enum lq_status lq_verdict_json_render(const struct lq_verdict *verdict,
                                      const struct lilyq_sink *sink) LQ_CHECK;

struct lq_targets;

/* The document of lilyq-dlq-report.schema.json. `targets` may be NULL. */
enum lq_status lq_dlq_report_render(const struct lilyq_dlq_report *report,
                                    const struct lq_dlq_result *result,
                                    const struct lq_targets *targets,
                                    const struct lilyq_sink *sink) LQ_CHECK;

#endif
