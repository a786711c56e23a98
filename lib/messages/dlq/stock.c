#include "messages/dlq/stock.h"

#include "broker/read/source.h"
#include "broker/read/status.h"
#include "broker/url.h"
#include "compare/findings/answer.h"
#include "compare/findings/unfinished.h"
#include "core/base/map.h"
#include "core/base/quantity.h"
#include "core/base/text.h"
#include "core/json/check.h"
#include "core/model/names.h"
#include "core/policy/settings.h"
#include "messages/dlq/discover.h"
#include "messages/transfer/count.h"

#include <inttypes.h>
#include <string.h>

#define PAGE_SIZE 500 /* the most that the API allows */
#define FILTER_MAX_BYTES 2000

/* A reading of the management API under way. */
struct reading {
    struct lq_client *client;
    const struct lq_topology *plan; /* or NULL */
    struct lq_array *rows;          /* struct lq_stock */
    const char
        *filter; /* a regex that all their names match, percent-encoded */
};

/* Reads the queues on a page; `*pages` becomes how many pages there are. */
static enum lq_status read_page(const struct reading *reading,
                                const char *query, uint64_t number,
                                uint64_t *pages, const json_t **items)
{
    struct lq_client *const client = reading->client;
    const char *const path = lq_format(
        client->diags->arena,
        "queues/%s?page=%" PRIu64 "&page_size=%d&use_regex=true&name=%s&%s",
        lq_url_encode(client->diags->arena, client->vhost), number, PAGE_SIZE,
        reading->filter, query);
    struct lq_json_check check = {
        .diags = client->diags,
        .file = lq_management_url(client->management, path)};
    enum lq_status status = lq_management_json(
        client->management, path, LQ_JSON_REQUIRED, &check.document);

    if (status != LQ_OK) {
        return status;
    }
    *items = lq_check_typed(&check, check.document, "items", JSON_ARRAY);
    (void)lq_check_expect(
        &check,
        lq_json_as_count(json_object_get(check.document, "page_count"), pages),
        check.document, "page_count", "a count");
    status = lq_check_status(&check);
    return status == LQ_INVALID ? LQ_REFUSED : status;
}

static void take_statistics(const json_t *queue, struct lq_stock *row)
{
    /* A queue with statistics that reports no limit is on a broker from before
       such reports, which saves asking for the version. */
    const struct lq_queue_facts facts = {
        .broker = lq_behaviour_range(LQ_DOES_TESTED).since,
        .target = LQ_TARGET_QUORUM,
        .report = queue};
    const struct lq_setting limit = lq_setting_of(&facts, "x-delivery-limit");

    row->missing = false;
    row->type = lq_json_get_text(queue, "type", NULL);
    row->bytes = lq_count_in(queue, "message_bytes");
    row->consumers = lq_count_in(queue, "consumers");
    row->limit_known = limit.known && row->bytes.known;
    row->delivery_limit = limit.number;
    if (lq_stock_is(row, "stream")) {
        row->ready = lq_count_in(queue, "messages");
    }
}

/* `rows` has each struct lq_stock by the name of its queue. */
static enum lq_status read_statistics(const struct reading *reading,
                                      const struct lq_map *rows)
{
    static const char query[] =
        "columns=name,type,arguments,effective_policy_definition,delivery_"
        "limit,messages,message_bytes,consumers,vhost";
    const char *const vhost = reading->client->vhost;
    size_t own = 0;
    size_t foreign = 0;
    enum lq_status status = LQ_OK;
    uint64_t pages = rows->count > 0;

    for (uint64_t page = 1; page <= pages && status == LQ_OK; ++page) {
        const json_t *items = NULL;

        status = read_page(reading, query, page, &pages, &items);
        for (size_t i = 0; status == LQ_OK && i < json_array_size(items); ++i) {
            const json_t *const queue = json_array_get(items, i);
            struct lq_stock *const row =
                lq_map_get(rows, lq_json_get_text(queue, "name", ""));

            if (lq_str_equal(lq_json_get_text(queue, "vhost", vhost), vhost)) {
                ++own;
            } else {
                ++foreign;
            }
            if (row) {
                take_statistics(queue, row);
            }
        }
    }
    /* either may mean that a proxy has let another vhost answer */
    return status == LQ_OK && reading->plan && (own == 0 || foreign > 0)
               ? lq_live_check_path(reading->client)
               : status;
}

/* For each page the broker asks every queue, so two pages cost more than all.
 */
static enum lq_status read_totals(const struct reading *reading,
                                  struct lq_map *out)
{
    struct lq_client *const client = reading->client;
    const struct lq_stock *const rows = reading->rows->items;
    bool has_holders = false; /* which the filter leaves out */

    for (size_t i = 0; i < reading->rows->count; ++i) {
        has_holders |= rows[i].holders.count > 0;
    }
    if (reading->rows->count <= PAGE_SIZE && *reading->filter && !has_holders) {
        const json_t *items = NULL;
        uint64_t pages = 0;
        const enum lq_status status =
            read_page(reading, "disable_stats=true&enable_queue_totals=true", 1,
                      &pages, &items);

        if (status != LQ_OK || pages <= 1) {
            lq_map_init(out, client->diags->arena);
            lq_totals_add(out, items);
            return status;
        }
    }
    return lq_totals_read(client->management, client->vhost, client->diags,
                          out);
}

/*
 * Returns a regex for the rows, for what lq_discover_former() may add and for
 * temporary queues; "" for all. It may match more: a '.' is not escaped.
 */
static const char *filter_for(const struct lq_array *rows,
                              struct lq_arena *arena)
{
    static const char plain[] =
        "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789._-";
    const char *filter = "dlq|dead|_error|_skipped|" LQ_TEMPORARY_SUFFIX;

    for (size_t i = 0; i < rows->count; ++i) {
        const char *const name = lq_stock_queue(lq_array_at(rows, i));
        const char *const part = name + strcspn(name, plain);

        if (strstr(name, "dlq") || strstr(name, "dead") ||
            strstr(name, "_error") || strstr(name, "_skipped")) {
            continue;
        }
        filter =
            lq_format(arena, "%s|%.*s", filter, (int)strspn(part, plain), part);
        if (!*part || strlen(filter) > FILTER_MAX_BYTES) {
            return "";
        }
    }
    return lq_url_encode(arena, filter);
}

static void take_totals(const struct lq_map *all, struct lq_stock *row)
{
    const char *const name = lq_stock_queue(row);
    struct lq_queue_totals totals = lq_totals_of(all, name);

    /* only the statistics count a stream */
    if (lq_stock_is(row, "stream") && !totals.ready.known) {
        totals.messages = totals.ready = row->ready;
    }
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

/*
 * Adds up the dead letters that wait in the holders of a row. The totals count
 * delayed messages with them, and only the statistics tell the two apart.
 */
static enum lq_status count_held(const struct lq_client *client,
                                 const struct lq_map *all, struct lq_stock *row)
{
    const struct lq_live vhost = {.arena = all->arena, .vhost = client->vhost};
    enum lq_status status = LQ_OK;

    row->held = (struct lq_count){.known = true};
    for (size_t i = 0; i < row->holders.count && status == LQ_OK; ++i) {
        const char *const name = lq_array_pointer(&row->holders, i);
        const struct lq_queue_totals totals = lq_totals_of(all, name);
        struct lq_count held = lq_totals_held(&totals);
        const json_t *report = NULL;

        if (held.value > 0) {
            status =
                lq_live_ask_report(client->management, &vhost, name, &report);
        }
        if (lq_count_in(report, "messages_delayed").known) {
            held.value =
                lq_min(held.value, lq_count_in(report, "messages_dlx").value);
        }
        row->held.known &= held.known || !totals.listed;
        row->held.value += held.value;
    }
    return status;
}

static void warn_of_migration(const struct lq_topology *plan,
                              const struct lq_map *totals,
                              struct lq_diags *diags)
{
    for (size_t i = 0; i < plan->queue_count; ++i) {
        const char *const name = lq_name_join(
            diags->arena, plan->queues[i].name, LQ_TEMPORARY_SUFFIX);

        if (lq_totals_of(totals, name).listed) {
            lq_warn_temporary(plan->queues[i].name, diags);
        }
    }
}

/* One attempt of lq_stock_manage(). */
static enum lq_status read_rows(void *data)
{
    struct reading *const reading = data;
    struct lq_diags *const diags = reading->client->diags;
    struct lq_stock *rows = NULL;
    struct lq_map totals;
    struct lq_map by_name;
    enum lq_status status = read_totals(reading, &totals);

    if (status != LQ_OK) {
        return status;
    }
    if (reading->plan) {
        lq_discover_former(reading->plan, &totals, reading->rows);
        warn_of_migration(reading->plan, &totals, diags);
    }
    rows = reading->rows->items;
    lq_map_init(&by_name, diags->arena);
    for (size_t i = 0; i < reading->rows->count; ++i) {
        rows[i].missing =
            !lq_totals_of(&totals, lq_stock_queue(&rows[i])).listed;
        (void)lq_map_keep(&by_name, lq_stock_queue(&rows[i]), &rows[i]);
    }
    status = read_statistics(reading, &by_name);
    for (size_t i = 0; i < reading->rows->count && status == LQ_OK; ++i) {
        take_totals(&totals, &rows[i]);
        status = count_held(reading->client, &totals, &rows[i]);
    }
    return lq_arena_status(diags->arena, status);
}

enum lq_status lq_stock_manage(struct lq_client *client,
                               const struct lq_topology *plan,
                               struct lq_array *rows)
{
    struct reading reading = {client, plan, rows,
                              filter_for(rows, client->diags->arena)};

    return lq_persist(&client->route, client->hooks, client->diags, read_rows,
                      &reading);
}

static void take_answer(const struct lq_answer *answer, struct lq_stock *out)
{
    switch (answer->kind) {
    case LQ_DONE:
        out->ready = (struct lq_count){!answer->uncounted, answer->messages};
        out->total = answer->messages;
        out->consumers =
            (struct lq_count){!answer->uncounted, answer->consumers};
        break;
    case LQ_DENIED:
        out->missing = lq_is_missing_queue(answer);
        out->refusal = out->missing ? NULL : lq_answer_words(answer);
        break;
    case LQ_UNSENT:
    case LQ_UNKNOWN:
        break;
    }
}

/* A broker that asks again when a leader's count came too late. */
struct counting_broker {
    struct lq_broker broker;
    struct lq_broker *inner;
};

static enum lq_status run_counting(struct lq_broker *broker,
                                   const struct lq_batch *batch)
{
    return lq_count_queues(((struct counting_broker *)broker)->inner, batch);
}

enum lq_status lq_stock_ask(struct lq_stages *stages, struct lq_stock *rows,
                            size_t count)
{
    struct lq_arena *const arena = stages->diags->arena;
    struct counting_broker counting = {{.run = run_counting}, stages->broker};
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
    stages->broker = &counting.broker;
    status = lq_stages_run(stages, false);
    stages->broker = counting.inner;
    for (size_t i = 0; i < count; ++i) {
        take_answer(&answers[i], &rows[i]);
    }
    return status;
}
