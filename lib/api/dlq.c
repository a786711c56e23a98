#include "api/session.h"

#include "api/option.h"
#include "base/clock.h"
#include "base/text.h"
#include "broker/check.h"
#include "compare/unfinished.h"
#include "dlq/discover.h"
#include "dlq/queue.h"
#include "live/source.h"
#include "policy/pcre.h"
#include "render/dlq.h"

#include <string.h>

/* A list under way. */
struct listing {
    struct lilyq *run;
    const struct lilyq_connection *connection;
    const struct lilyq_dlq_list_options *options;
    const struct lilyq_hooks *hooks;
    struct lq_client *client;
    bool all_queues;
    struct lq_array rows; /* struct lq_stock */
};

/* One attempt to read all from the management API. */
static enum lq_status read_managed(void *data)
{
    struct listing *const listing = data;
    struct lilyq *const run = listing->run;

    return lq_stock_manage(listing->client->management, run->stocks.vhost,
                           listing->all_queues ? NULL : lq_session_chosen(run),
                           &run->diags, &listing->rows);
}

/* Adds a row for each dead-letter queue of the virtual host. */
static enum lq_status discover(struct listing *listing)
{
    static const struct lq_live_wants wants = {.policies = true};
    struct lilyq *const run = listing->run;
    struct lq_live live;
    struct lq_queue_graph graph;
    enum lq_status status = lq_live_fetch(listing->client, &wants, &live);

    if (status == LQ_OK) {
        status = lq_queue_graph_build(&live, lq_pcre_matcher(&run->arena),
                                      &run->arena, &graph);
    }
    if (status != LQ_OK) {
        return status;
    }
    if (!lq_live_has(&live, LQ_LIVE_HAS_POLICIES)) {
        lq_warning(&run->diags, NULL,
                   "%s shows this user no policies: the list may be incomplete",
                   live.source);
    }
    lq_discover_all(&graph, &listing->rows);
    return lq_arena_status(&run->arena, LQ_OK);
}

static enum lq_status list_managed(struct listing *listing)
{
    struct lq_client *const client = listing->client;
    enum lq_status status = listing->all_queues ? discover(listing) : LQ_OK;

    if (status != LQ_OK) {
        return status;
    }
    status = lq_persist(&client->route, client->hooks, client->diags,
                        read_managed, listing);
    listing->run->stocks.source = lq_client_api_address(client);
    return status == LQ_OK ? lq_check_broker(client) : status;
}

static enum lq_status list_asked(struct listing *listing)
{
    struct lilyq *const run = listing->run;
    const struct lq_connection *used = NULL;
    struct lq_stages stages = {
        .diags = &run->diags,
        .hooks = *listing->hooks,
    };
    enum lq_status status =
        lq_route_open(&listing->client->route, listing->hooks, &run->diags,
                      &used, &stages.broker);

    if (status == LQ_OK) {
        run->stocks.source = lq_connection_address(&run->arena, used);
        status =
            lq_stock_ask(&stages, listing->rows.items, listing->rows.count);
    }
    if (status == LQ_OK) {
        lq_probe_unfinished(lq_session_chosen(run), stages.broker,
                            listing->hooks, &run->diags);
    }
    lq_amqp_close(stages.broker);
    return status;
}

/* Looks at letters of each queue that has some, by the same connections. */
static enum lq_status scan_all(const struct listing *listing, bool *declined)
{
    struct lilyq *const run = listing->run;
    struct lq_look look = {
        .session = {.rescue_directory =
                        lq_option_text(run, LILYQ_OPTION_RESCUE_DIRECTORY),
                    .spend_delivery = listing->options->spend_delivery},
        .limit = listing->options->scan,
    };
    enum lq_status status = LQ_OK;

    lq_session_use(&look.session, listing->client);
    status = lq_scan_all(&look, &run->stocks,
                         lq_option_number(run, LILYQ_OPTION_PARTIAL_SCAN));

    run->remedy = lq_session_remedy(&look.session);
    *declined = status != LQ_OK && look.session.refused > 0;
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

/* A queue without an entry is not missed once it has been deleted. */
static void keep_rows(const struct lq_array *rows, struct lq_stock_list *out)
{
    out->rows = rows->items;
    for (size_t i = 0; i < rows->count; ++i) {
        if (out->rows[i].logical || !out->rows[i].missing) {
            out->rows[out->count++] = out->rows[i];
        }
    }
}

/* The recorded ones, except those named after an entry that is left out. */
static struct lq_array former_dlqs(struct lilyq *run)
{
    const char *const *const names = run->config.former_dlqs.items;
    const struct lq_topology *const chosen = lq_session_chosen(run);
    struct lq_map left_out;
    struct lq_array kept;

    lq_map_init(&left_out, &run->arena);
    lq_array_init(&kept, sizeof(*names));
    for (size_t i = chosen->logical_count; i < lq_whole(chosen)->logical_count;
         ++i) {
        (void)lq_map_keep(&left_out, lq_whole(chosen)->logicals[i].entry->name,
                          run);
    }
    for (size_t i = 0; i < run->config.former_dlqs.count; ++i) {
        const char **const slot = lq_name_origin(&left_out, names[i])
                                      ? NULL
                                      : lq_array_push(&kept, &run->arena);

        if (slot) {
            *slot = names[i];
        }
    }
    return kept;
}

static enum lq_status list(struct listing *listing, struct lilyq_dlq_stock *out)
{
    struct lilyq *const run = listing->run;
    const bool managed = lq_has_management(listing->connection);
    enum lq_status status = LQ_OK;

    run->listed = false;
    if (listing->all_queues && !managed) {
        return lq_error(&run->diags, NULL,
                        "AMQP cannot list queues: give the URL of the "
                        "management API with '--management-url'");
    }
    if (!listing->all_queues && !lq_session_entries(run)) {
        return lq_error(&run->diags, NULL, "there is no plan to list");
    }
    status = lq_client_open(listing->connection, listing->hooks, &run->diags,
                            &listing->client);
    if (status != LQ_OK) {
        return status;
    }
    run->stocks = (struct lq_stock_list){
        .vhost = listing->client->vhost,
        .now_millis = lq_unix_millis(),
    };
    lq_array_init(&listing->rows, sizeof(struct lq_stock));
    if (!listing->all_queues) {
        const struct lq_array former = former_dlqs(run);

        lq_discover_planned(lq_session_chosen(run), &former, &run->arena,
                            &listing->rows);
    }
    if (run->arena.failed) {
        return LQ_NOMEM;
    }
    status = managed ? list_managed(listing) : list_asked(listing);
    keep_rows(&listing->rows, &run->stocks);
    if (status == LQ_OK && listing->options->scan > 0) {
        status = scan_all(listing, &out->declined);
    }
    run->listed = status == LQ_OK;
    if (status == LQ_OK) {
        sum_up(run, !managed, out);
    }
    if (status != LQ_OK || lq_option_number(run, LILYQ_OPTION_PARTIAL_SCAN)) {
        return status;
    }
    if (run->stocks.incomplete > 0) {
        (void)lq_error(&run->diags, NULL,
                       "the scan could not see all messages of %s",
                       lq_counted(&run->arena, run->stocks.incomplete,
                                  "dead-letter queue"));
    }
    out->declined = run->stocks.unscanned > 0;
    return run->stocks.incomplete > 0 || out->declined ? LQ_REFUSED : LQ_OK;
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
    struct listing listing = {
        .run = run,
        .all_queues = lq_option_number(run, LILYQ_OPTION_ALL_QUEUES) != 0,
        .connection = connection,
        .options = options ? options : &no_options,
        .hooks = hooks ? hooks : &no_hooks};

    enum lq_status status = LQ_OK;

    *out = (struct lilyq_dlq_stock){.queues = 0};
    status = list(&listing, out);
    lq_client_close(listing.client);
    return lq_session_end(run, first, status);
}

static enum lq_status render_list(struct lilyq *run,
                                  enum lilyq_dlq_list_format format,
                                  const struct lilyq_sink *sink)
{
    switch (format) {
    case LILYQ_DLQ_LIST_TEXT:
        run->stocks.columns =
            (size_t)lq_option_number(run, LILYQ_OPTION_COLUMNS);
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
