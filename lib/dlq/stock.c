#include "dlq/stock.h"

#include "base/map.h"
#include "base/text.h"
#include "broker/url.h"
#include "compare/unfinished.h"
#include "dlq/discover.h"
#include "model/names.h"
#include "json/check.h"

#include <inttypes.h>

/* A reading of the management API under way. */
struct reading {
    struct lq_management *management;
    struct lq_diags *diags;
    const char *vhost;  /* percent-encoded */
    const char *filter; /* a part of all their names */
    struct lq_map rows; /* struct lq_stock by the name of its queue */
};

static bool take_integer(const json_t *object, const char *key, int64_t *out)
{
    const json_t *const value = json_object_get(object, key);

    if (json_is_integer(value)) {
        *out = json_integer_value(value);
    }
    return json_is_integer(value);
}

/*
 * Brokers from 4.0 on say which limit is in force. An older one has none of its
 * own, and says which policies apply once it has statistics.
 */
static void take_limit(const json_t *queue, struct lq_stock *out)
{
    const json_t *const policies =
        json_object_get(queue, "effective_policy_definition");
    const json_t *const arguments = json_object_get(queue, "arguments");
    int64_t given = 0;

    if (take_integer(queue, "delivery_limit", &out->delivery_limit)) {
        out->limit_known = true;
        return;
    }
    out->limit_known = policies != NULL;
    out->delivery_limit = -1;
    if (policies) {
        (void)take_integer(policies, "delivery-limit", &out->delivery_limit);
    }
    if (arguments && take_integer(arguments, "x-delivery-limit", &given) &&
        (out->delivery_limit < 0 || given < out->delivery_limit)) {
        out->delivery_limit = given;
    }
}

static void take_queue(const struct reading *reading, const json_t *queue)
{
    struct lq_stock *const row =
        lq_map_get(&reading->rows, lq_json_get_text(queue, "name", ""));

    if (!row) {
        return;
    }
    row->missing = false;
    row->type = lq_json_get_text(queue, "type", NULL);
    row->bytes = lq_count_in(queue, "message_bytes");
    row->consumers = lq_count_in(queue, "consumers");
    take_limit(queue, row);
}

/* Reads a page of statistics; `*pages` becomes how many pages there are. */
static enum lq_status read_page(const struct reading *reading, uint64_t number,
                                uint64_t *pages)
{
    const char *const path = lq_format(
        reading->diags->arena,
        "queues/%s?page=%" PRIu64 "&page_size=500&name=%s&columns=name,type,"
        "arguments,effective_policy_definition,delivery_limit,message_bytes,"
        "consumers",
        reading->vhost, number, reading->filter);
    struct lq_response response;
    struct lq_json_check check = {.diags = reading->diags};
    const json_t *items = NULL;
    enum lq_status status =
        lq_management_get(reading->management, path, &response);

    if (status == LQ_OK) {
        status = lq_management_expect(reading->management, &response);
    }
    if (status != LQ_OK) {
        return status;
    }
    check.file = response.url;
    check.status = lq_response_json(&response, reading->diags, &check.document);
    items = lq_check_typed(&check, check.document, "items", JSON_ARRAY);
    (void)lq_check_expect(
        &check,
        lq_json_as_count(json_object_get(check.document, "page_count"), pages),
        check.document, "page_count", "a count");
    status = lq_check_status(&check);
    for (size_t i = 0; status == LQ_OK && i < json_array_size(items); ++i) {
        take_queue(reading, json_array_get(items, i));
    }
    return status == LQ_INVALID ? LQ_REFUSED : status;
}

static void take_totals(const struct lq_map *all, struct lq_stock *row)
{
    const char *const name = lq_stock_queue(row);
    const struct lq_queue_totals totals = lq_totals_of(all, name);

    row->ready = totals.ready;
    row->unacked = totals.unacked;
    row->temporary =
        lq_totals_of(all, lq_name_join(all->arena, name, LQ_TEMPORARY_SUFFIX))
            .messages.value;
    row->total = totals.messages.value + row->temporary;
    if (row->bytes.value == 0 && totals.messages.value > 0) {
        row->bytes.known = false; /* the statistics are older than these */
    }
}

static void warn_of_migration(const struct lq_topology *plan,
                              const struct lq_map *totals,
                              struct lq_diags *diags)
{
    const char *first = NULL;
    size_t count = 0;

    for (size_t i = 0; i < plan->queue_count; ++i) {
        const char *const name = lq_name_join(
            diags->arena, plan->queues[i].name, LQ_TEMPORARY_SUFFIX);

        if (lq_totals_of(totals, name).listed && count++ == 0) {
            first = name;
        }
    }
    lq_warn_temporary(first, count, diags);
}

static void index_rows(struct reading *reading, const struct lq_map *totals,
                       const struct lq_array *rows)
{
    lq_map_init(&reading->rows, reading->diags->arena);
    for (size_t i = 0; i < rows->count; ++i) {
        struct lq_stock *const row = (struct lq_stock *)rows->items + i;

        row->missing = !lq_totals_of(totals, lq_stock_queue(row)).listed;
        if (!row->logical && !row->missing) {
            reading->filter = "";
        }
        (void)lq_map_keep(&reading->rows, lq_stock_queue(row), row);
    }
}

enum lq_status lq_stock_manage(struct lq_management *management,
                               const char *vhost,
                               const struct lq_topology *plan,
                               struct lq_diags *diags, struct lq_array *rows)
{
    struct reading reading = {.management = management,
                              .diags = diags,
                              .vhost = lq_url_encode(diags->arena, vhost),
                              .filter = LQ_DEAD_LETTER_QUEUE_SUFFIX};
    struct lq_map totals;
    enum lq_status status = lq_totals_read(management, vhost, diags, &totals);
    uint64_t pages = 1;

    if (status != LQ_OK) {
        return status;
    }
    if (plan) {
        lq_discover_former(plan, &totals, rows);
        warn_of_migration(plan, &totals, diags);
    }
    index_rows(&reading, &totals, rows);
    for (uint64_t page = 1; page <= pages && status == LQ_OK; ++page) {
        status = read_page(&reading, page, &pages);
    }
    for (size_t i = 0; i < rows->count; ++i) {
        take_totals(&totals, (struct lq_stock *)rows->items + i);
    }
    return lq_arena_status(diags->arena, status);
}

static void take_answer(const struct lq_answer *answer, struct lq_stock *out)
{
    switch (answer->kind) {
    case LQ_DONE:
        out->ready = (struct lq_count){true, answer->messages};
        out->total = answer->messages;
        out->consumers = (struct lq_count){true, answer->consumers};
        break;
    case LQ_DENIED:
        out->missing = lq_is_missing_queue(answer);
        out->refusal = out->missing    ? NULL
                       : answer->shown ? answer->shown
                                       : answer->text;
        break;
    case LQ_UNSENT:
    case LQ_UNKNOWN:
        break;
    }
}

enum lq_status lq_stock_ask(struct lq_stages *stages, struct lq_stock *rows,
                            size_t count)
{
    struct lq_arena *const arena = stages->diags->arena;
    struct lq_queue *const queues =
        lq_alloc_array(arena, count, sizeof(*queues));
    struct lq_answer *const answers =
        lq_alloc_array(arena, count, sizeof(*answers));
    enum lq_status status =
        queues && answers ? lq_stages_reserve(stages, count) : LQ_NOMEM;

    if (status != LQ_OK) {
        return status;
    }
    for (size_t i = 0; i < count; ++i) {
        queues[i].name = lq_stock_queue(&rows[i]);
        lq_stages_add(
            stages, (struct lq_request){LQ_CHECK_QUEUE, {.queue = &queues[i]}},
            &answers[i]);
    }
    status = lq_stages_run(stages, false);
    for (size_t i = 0; i < count; ++i) {
        take_answer(&answers[i], &rows[i]);
    }
    return status;
}
