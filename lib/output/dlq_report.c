#include "output/dlq.h"

#include "core/json/write.h"
#include "messages/dlq/targets.h"
#include "messages/format/reason.h"
#include "output/dlq_cell.h"

static const char *const endings[] = {
    [LILYQ_DLQ_DONE] = "done",           [LILYQ_DLQ_DRY] = "dry",
    [LILYQ_DLQ_REFUSED] = "refused",     [LILYQ_DLQ_DECLINED] = "declined",
    [LILYQ_DLQ_UNTOUCHED] = "untouched", [LILYQ_DLQ_PARTLY] = "partly"};

static const char *const stops[] = {[LILYQ_DLQ_NO_STOP] = NULL,
                                    [LILYQ_DLQ_STOPPED] = "stopped",
                                    [LILYQ_DLQ_BOUNCED] = "bounced",
                                    [LILYQ_DLQ_UNROUTED] = "unrouted",
                                    [LILYQ_DLQ_FULL] = "full",
                                    [LILYQ_DLQ_CLOSED] = "closed",
                                    [LILYQ_DLQ_UNFIT] = "unfit",
                                    [LILYQ_DLQ_LATE] = "late",
                                    [LILYQ_DLQ_LOST] = "connection-lost",
                                    [LILYQ_DLQ_RECORD] = "record",
                                    [LILYQ_DLQ_UNTRIED] = "untried"};

static void write_targets(struct lq_json *json,
                          const struct lq_targets *targets)
{
    lq_json_array_begin(json, "destinations");
    for (const struct lq_target_queue *at = targets->first; at; at = at->next) {
        if (lq_target_is_used(at)) {
            lq_json_object_begin(json, NULL);
            lq_json_text(json, "queue", at->queue);
            lq_json_count(json, "messages", at->messages);
            lq_json_count(json, "consumers", at->info.stats.consumers);
            lq_json_count(json, "origin_inferred", at->inferred);
            lq_json_count(json, "routing_key_changed", at->rekeyed);
            lq_json_text(json, "replay_exchange", lq_target_exchange(at));
            lq_json_object_end(json);
        }
    }
    lq_json_array_end(json);
}

static void write_obstacle(struct lq_json *json,
                           const struct lq_target_queue *target)
{
    lq_json_text(json, "reason", lq_obstacle_code(target->obstacle));
    if (target->conflict) {
        lq_json_array_begin(json, "candidates");
        lq_json_text(json, NULL, target->candidates[0]);
        lq_json_text(json, NULL, target->candidates[1]);
        lq_json_array_end(json);
    }
}

static void write_not_returned(struct lq_json *json,
                               const struct lq_targets *targets)
{
    const struct lq_left_message *const left = targets->left.items;

    lq_json_array_begin(json, "not_returned");
    for (const struct lq_target_queue *at = targets->first; at; at = at->next) {
        if (at->obstacle != LQ_OBSTACLE_NONE && at->messages > 0) {
            lq_json_object_begin(json, NULL);
            lq_json_text(json, "queue", at->queue);
            lq_json_count(json, "messages", at->messages);
            write_obstacle(json, at);
            lq_json_object_end(json);
        }
    }
    lq_json_array_end(json);
    lq_json_array_begin(json, "not_returned_messages");
    for (size_t i = 0; i < targets->left.count; ++i) {
        lq_json_object_begin(json, NULL);
        lq_json_text(json, "digest", left[i].digest);
        lq_json_text(json, "id", left[i].id);
        lq_json_text(json, "queue", left[i].target->queue);
        write_obstacle(json, left[i].target);
        lq_json_object_end(json);
    }
    lq_json_array_end(json);
}

static void write_problems(struct lq_json *json, const char *key,
                           const struct lq_dlq_result *result,
                           enum lq_severity severity)
{
    lq_json_array_begin(json, key);
    for (size_t i = result->first_diag; i < result->end_diag; ++i) {
        const struct lq_diag *const diag = lq_diags_at(result->diags, i);

        if (diag->severity == severity) {
            lq_json_text(json, NULL, diag->text);
        }
    }
    lq_json_array_end(json);
}

enum lq_status lq_dlq_report_render(const struct lq_dlq_result *result,
                                    const struct lilyq_sink *sink)
{
    const struct lilyq_dlq_report *const report = &result->report;
    const struct lq_targets *const targets = result->targets;
    struct lq_json json;

    lq_json_begin_format(&json, sink, "lilyq-dlq-report");
    lq_json_text(&json, "verb", report->verb);
    lq_json_text(&json, "run", report->run);
    lq_json_text(&json, "broker", report->broker);
    lq_json_text(&json, "vhost", report->vhost);
    lq_json_text(&json, "from", report->from);
    lq_json_text(&json, "to", report->to);
    lq_json_text(&json, "ending", endings[report->ending]);
    lq_json_text(&json, "stop", stops[report->stop]);
    lq_json_text(&json, "words", report->words);
    lq_json_object_begin(&json, "letters");
    lq_json_count(&json, "waiting", report->waiting);
    lq_json_count(&json, "chosen", report->chosen);
    lq_json_count(&json, "refused", report->refused);
    lq_json_count(&json, "done", report->done);
    lq_json_count(&json, "doubtful", report->doubtful);
    lq_json_count(&json, "doubled", report->doubled);
    lq_json_count(&json, "bounces", report->bounces);
    lq_json_object_end(&json);
    lq_json_count(&json, "left", report->chosen - report->done);
    lq_json_count(&json, "replaced", result->replaced);
    if (result->reasons.rows.count > 0) {
        lq_json_array_begin(&json, "reasons");
        for (size_t i = 0; i < result->reasons.rows.count; ++i) {
            const struct lq_histogram_row *const row =
                lq_histogram_at(&result->reasons, i);

            lq_json_object_begin(&json, NULL);
            lq_json_text(&json, "reason",
                         *row->text ? lq_cell_text(lq_bytes_of(row->text),
                                                   LQ_GROUP_KEY_COLUMNS,
                                                   result->diags->arena)
                                    : NULL);
            lq_json_count(&json, "messages", row->count);
            lq_json_object_end(&json);
        }
        lq_json_array_end(&json);
    }
    if (targets) {
        write_targets(&json, targets);
        write_not_returned(&json, targets);
    }
    if (result->selection) {
        lq_json_object_begin(&json, "selection");
        lq_json_text(&json, "file", result->selection);
        lq_json_count(&json, "messages", result->selected);
        lq_json_count(&json, "done_before", result->done_before);
        lq_json_count(&json, "missing", result->missing);
        lq_json_object_end(&json);
    }
    lq_json_count(&json, "millis", report->millis);
    lq_json_count(&json, "retry_millis", report->retry_millis);
    lq_json_text(&json, "journal", report->journal);
    lq_json_text(&json, "audit", report->audit);
    lq_json_text(&json, "copy", result->copy);
    write_problems(&json, "errors", result, LQ_ERROR);
    write_problems(&json, "warnings", result, LQ_WARNING);
    return lq_json_end(&json);
}
