#include "messages/dlq/scan.h"

#include "broker/amqp/library.h"
#include "core/base/text.h"
#include "messages/dlq/access.h"
#include "messages/dlq/queue.h"
#include "messages/dlq/routing.h"
#include "messages/dlq/stock.h"

static enum lq_status sum_up(struct lq_look *look, struct lq_scan *out)
{
    struct lq_arena *const arena = look->session.diags->arena;

    lq_histogram_init(&out->reasons, arena);
    for (; out->looked < lq_look_count(look); ++out->looked) {
        struct lq_letter letter;
        const enum lq_status status = lq_look_read(look, out->looked, &letter);

        if (status != LQ_OK) {
            return status;
        }
        (void)lq_histogram_add(
            &out->reasons,
            !letter.malformed && letter.reason.length > 0
                ? lq_printable(arena, (const char *)letter.reason.at,
                               letter.reason.length)
                : "unknown",
            sizeof(struct lq_histogram_row));
        if (letter.malformed || letter.age_source == LQ_AGE_UNKNOWN) {
            ++out->undated;
        } else if (out->source == LQ_AGE_UNKNOWN ||
                   letter.died_millis < out->oldest_millis) {
            out->source = letter.age_source;
            out->oldest_millis = letter.died_millis;
        }
    }
    lq_histogram_sort(&out->reasons);
    return lq_arena_status(arena, LQ_OK);
}

/* Whether a look was refused as a precaution, and has cost no message. */
static bool was_declined(const struct lq_look *look, size_t refused_before)
{
    const struct lq_browse *const browse = &look->browse;

    return look->session.refused > refused_before && look->queue.stats.exists &&
           (browse->batches == 0 || browse->halted) &&
           browse->rescue.deleted == 0;
}

/* Lists the errors since `before`, and returns the first. */
static const char *keep_errors(const struct lq_diags *diags,
                               const struct lq_diags *before,
                               struct lq_array *errors)
{
    const char *first = NULL;

    for (size_t i = before->items.count; i < diags->items.count; ++i) {
        const struct lq_diag *const diag = lq_diags_at(diags, i);

        if (diag->severity == LQ_ERROR) {
            (void)lq_array_add(errors, &diag->text, diags->arena);
            first = first ? first : diag->text;
        }
    }
    return first ? first : "";
}

static enum lq_status read_queue(struct lq_look *look, struct lq_array *errors,
                                 struct lq_scan *out)
{
    struct lq_session *const session = &look->session;
    const struct lq_diags before = *session->diags;
    const size_t refused = session->refused;
    const char *const policies = session->remedy.policy;
    enum lq_status status = lq_look_at(look);

    /* keep the commands that lift the limits of earlier queues, too */
    if (policies && session->remedy.policy != policies) {
        session->remedy.policy = lq_format(session->diags->arena, "%s\n  %s",
                                           policies, session->remedy.policy);
    }
    out->incomplete = look->incomplete;
    if (status == LQ_OK) {
        status = sum_up(look, out);
    } else if (status == LQ_REFUSED && !lq_session_is_cancelled(session)) {
        const char *const error = keep_errors(session->diags, &before, errors);

        status = LQ_OK;
        if (was_declined(look, refused)) {
            out->refusal = error;
        } else { /* the next queue gets new connections */
            out->incomplete = true;
            lq_session_close(session);
            session->graph = NULL;
        }
    }
    lq_browse_close(&look->browse);
    return status == LQ_OK ? lq_session_unlock(session) : status;
}

static enum lq_status scan_queue(struct lq_look *look, struct lq_stock *row,
                                 struct lq_array *errors)
{
    struct lq_arena *const arena = look->session.diags->arena;
    struct lq_scan *const scan = lq_alloc(arena, sizeof(*scan));
    const bool classic = lq_str_equal_or_null(row->type, "classic");
    enum lq_status status = LQ_OK;

    look->logical = row->logical
                        ? row->logical
                        : lq_dlq_describe(row->queue, row->type, arena);
    if (!scan || !look->logical) {
        return LQ_NOMEM;
    }
    if (row->ready.value == 0 && !row->unacked.known) {
        struct lq_answer answer;

        /* over AMQP, only the lock shows a run that holds messages */
        status = lq_access_check_queue(
            &look->session,
            lq_session_lock_name(&look->session, lq_stock_queue(row)), &answer);
        scan->incomplete = answer.code == AMQP_RESOURCE_LOCKED;
        if (!scan->incomplete && row->consumers.value > 0) {
            lq_warn_of_consumers(&look->session, lq_stock_queue(row));
        }
        row->scan = scan->incomplete ? scan : NULL;
        return status;
    }
    row->scan = scan;
    look->unacked = classic ? row->unacked : (struct lq_count){false, 0};
    /* copies keep their route, from which a replay may need the origin */
    if (!row->logical) {
        status = lq_routing_open(&look->session);
    }
    return status == LQ_OK ? read_queue(look, errors, scan) : status;
}

static bool may_have_messages(const struct lq_stock *row)
{
    return !row->missing && row->ready.known &&
           !lq_str_equal_or_null(row->type, "stream") &&
           (row->ready.value > 0 || row->unacked.value > 0 ||
            !row->unacked.known);
}

enum lq_status lq_scan_all(struct lq_look *look, struct lq_stock_list *list,
                           bool partial)
{
    enum lq_status status = LQ_OK;

    look->scans = true;
    lq_array_init(&list->errors, sizeof(const char *));
    for (size_t i = 0; i < list->count && status == LQ_OK; ++i) {
        struct lq_stock *const row = &list->rows[i];
        const struct lq_diags before = *look->session.diags;

        if (!may_have_messages(row)) {
            continue;
        }
        if (!look->session.consumer) {
            status = lq_session_open(&look->session);
        }
        if (status == LQ_OK) {
            status = scan_queue(look, row, &list->errors);
        }
        if (status == LQ_OK && row->scan) {
            list->unscanned += row->scan->refusal != NULL;
            list->incomplete += row->scan->incomplete;
            list->undated += row->scan->undated;
            if (partial && row->scan->refusal) {
                lq_diags_excuse(look->session.diags, &before);
            }
        }
    }
    lq_session_close(&look->session);
    return status;
}
