#include "api/session.h"

#include "base/clock.h"
#include "base/text.h"
#include "broker/route.h"
#include "compare/unfinished.h"
#include "dlq/stock.h"
#include "render/dlq.h"

#include <string.h>

/* A list under way. */
struct listing {
    struct lilyq *run;
    const struct lilyq_connection *connection;
    const struct lilyq_dlq_list_options *options;
    const struct lilyq_hooks *hooks;
    struct lq_route route;
    struct lq_management_settings management;
};

/* One attempt to read all from the management API. */
static enum lq_status read_managed(void *data)
{
    struct listing *const listing = data;
    struct lilyq *const run = listing->run;
    struct lq_management *management = NULL;
    enum lq_status status = LQ_OK;

    listing->management.peer.deadline = lq_route_deadline(&listing->route);
    status = lq_management_open(&listing->management, &run->diags, &management);
    if (status == LQ_OK) {
        status = lq_stock_manage(management, run->stocks.vhost, run->topology,
                                 &run->diags, run->stocks.rows);
    }
    lq_management_close(management);
    return status;
}

static enum lq_status list_managed(struct listing *listing)
{
    struct lilyq *const run = listing->run;
    enum lq_status status =
        lq_resolve_management(listing->connection, &listing->route, &run->diags,
                              &listing->management);

    if (status != LQ_OK) {
        return status;
    }
    listing->management.stop = listing->hooks->stop;
    listing->management.data = listing->hooks->data;
    run->stocks.source =
        lq_management_address(&run->arena, &listing->management);
    return lq_persist(&listing->route, listing->hooks, &run->diags,
                      read_managed, listing);
}

static enum lq_status list_asked(struct listing *listing)
{
    struct lilyq *const run = listing->run;
    const struct lq_connection *used = NULL;
    struct lq_stages stages = {
        .diags = &run->diags,
        .hooks = *listing->hooks,
    };
    enum lq_status status = lq_route_open(&listing->route, listing->hooks,
                                          &run->diags, &used, &stages.broker);

    if (status == LQ_OK) {
        run->stocks.source = lq_connection_address(&run->arena, used);
        status = lq_stock_ask(&stages, run->topology, run->stocks.rows);
    }
    if (status == LQ_OK) {
        lq_probe_unfinished(run->topology, stages.broker, listing->hooks,
                            &run->diags);
    }
    lq_amqp_close(stages.broker);
    return status;
}

/* Looks at letters of one queue. */
static enum lq_status scan(struct lilyq *run, struct lq_look *look,
                           struct lq_stock *row)
{
    struct lq_scan *const found = lq_alloc(&run->arena, sizeof(*found));

    look->logical = row->logical;
    row->scan = found;
    return found ? lq_scan_run(look, found) : LQ_NOMEM;
}

/* Looks at letters of each queue that has some, by the same connections. */
static enum lq_status scan_all(const struct listing *listing, bool *declined)
{
    struct lilyq *const run = listing->run;
    struct lq_look look = {
        .session = {.settings = listing->connection,
                    .hooks = listing->hooks,
                    .diags = &run->diags,
                    .spend_delivery = listing->options->spend_delivery},
        .limit = listing->options->scan,
    };
    enum lq_status status = LQ_OK;

    for (size_t i = 0; i < run->stocks.count && status == LQ_OK; ++i) {
        if (run->stocks.rows[i].ready.value > 0) {
            status =
                look.session.consumer ? LQ_OK : lq_session_open(&look.session);
            if (status == LQ_OK) {
                status = scan(run, &look, &run->stocks.rows[i]);
            }
        }
    }
    lq_session_close(&look.session);
    *declined = look.session.refused > 0;
    return status;
}

static void add_scan(const struct lq_scan *scan, struct lilyq_dlq_stock *out)
{
    const int64_t age = scan->source == LQ_AGE_UNKNOWN
                            ? 0
                            : lq_unix_millis() - scan->oldest_millis;

    out->scanned += scan->looked;
    if (age > 0 && (uint64_t)age > out->oldest_millis) {
        out->oldest_millis = (uint64_t)age;
    }
}

static void sum_up(struct lilyq *run, bool ready_only,
                   struct lilyq_dlq_stock *out)
{
    *out = (struct lilyq_dlq_stock){
        .queues = run->stocks.count,
        .source = run->stocks.source,
        .vhost = lq_printable(&run->arena, run->stocks.vhost,
                              strlen(run->stocks.vhost)),
        .ready_only = ready_only,
    };
    for (size_t i = 0; i < run->stocks.count; ++i) {
        const struct lq_stock *const row = &run->stocks.rows[i];
        const uint64_t letters = row->total;

        out->missing += row->missing;
        out->uncounted += !row->missing && !row->ready.known;
        out->letters += letters;
        out->most = letters > out->most ? letters : out->most;
        if (row->scan) {
            add_scan(row->scan, out);
        }
    }
}

static enum lq_status list(struct listing *listing, struct lilyq_dlq_stock *out)
{
    struct lilyq *const run = listing->run;
    const bool managed = lq_has_management(listing->connection);
    enum lq_status status = LQ_OK;

    run->listed = false;
    if (!run->topology) {
        return lq_error(&run->diags, NULL, "there is no plan to list");
    }
    status = lq_resolve(listing->connection, &run->diags, &listing->route);
    if (status != LQ_OK) {
        return status;
    }
    run->stocks = (struct lq_stock_list){
        .rows = lq_alloc_array(&run->arena, run->topology->logical_count + 1,
                               sizeof(struct lq_stock)),
        .count = run->topology->logical_count,
        .vhost = listing->route.ways[0].vhost,
        .now_millis = lq_unix_millis(),
    };
    if (!run->stocks.rows) {
        return LQ_NOMEM;
    }
    status = managed ? list_managed(listing) : list_asked(listing);
    if (status == LQ_OK && listing->options->scan > 0) {
        status = scan_all(listing, &out->declined);
    }
    run->listed = status == LQ_OK;
    if (status == LQ_OK) {
        sum_up(run, !managed, out);
    }
    return status;
}

enum lilyq_status lilyq_dlq_list(struct lilyq *run,
                                 const struct lilyq_connection *connection,
                                 const struct lilyq_dlq_list_options *options,
                                 const struct lilyq_hooks *hooks,
                                 struct lilyq_dlq_stock *out)
{
    static const struct lilyq_dlq_list_options no_options;
    static const struct lilyq_hooks no_hooks;
    const size_t first = run->diags.items.count;
    struct listing listing = {.run = run,
                              .connection = connection,
                              .options = options ? options : &no_options,
                              .hooks = hooks ? hooks : &no_hooks};

    *out = (struct lilyq_dlq_stock){.queues = 0};
    return lq_session_end(run, first, list(&listing, out));
}

static enum lq_status render_list(struct lilyq *run,
                                  enum lilyq_dlq_list_format format,
                                  const struct lilyq_sink *sink)
{
    switch (format) {
    case LILYQ_DLQ_LIST_TEXT:
        return lq_stock_text_render(&run->stocks, &run->arena, sink);
    case LILYQ_DLQ_LIST_JSON:
        return lq_stock_json_render(&run->stocks, sink);
    case LILYQ_DLQ_LIST_PROMETHEUS:
        return lq_stock_prometheus_render(&run->stocks, sink);
    }
    return lq_error(&run->diags, NULL, "no format of a list has number %d",
                    (int)format);
}

enum lilyq_status lilyq_render_dlq_list(struct lilyq *run,
                                        enum lilyq_dlq_list_format format,
                                        const struct lilyq_sink *sink)
{
    const size_t first = run->diags.items.count;
    const enum lq_status status =
        run->listed ? render_list(run, format, lq_session_sink(run, sink))
                    : lq_error(&run->diags, NULL, "there is no list to render");

    return lq_session_end(run, first, status);
}
