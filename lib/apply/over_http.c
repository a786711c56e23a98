#include "apply/over_http.h"

#include "base/buffer.h"
#include "base/map.h"
#include "base/text.h"
#include "broker/url.h"

#include <poll.h>

/* Objects in one request: it stays well within the API's size and time. */
#define IMPORT_MAX 100
#define REPEATS_MOST 2   /* further imports of a queue that did not appear */
#define PAUSE_MILLIS 500 /* before the next listing: another node may lag */

/* Imports the declarations among the requests. The others only wait. */
static enum lq_status import(const struct lq_http_broker *api,
                             const struct lq_request *requests, size_t count)
{
    struct lq_exchange exchanges[IMPORT_MAX];
    struct lq_queue queues[IMPORT_MAX];
    struct lq_binding bindings[IMPORT_MAX];
    struct lq_topology part = {
        .exchanges = exchanges, .queues = queues, .bindings = bindings};
    struct lq_arena arena;
    struct lq_buffer body;
    const struct lilyq_sink sink = {lq_buffer_write, &body};
    struct lq_response response;
    enum lq_status status = LQ_OK;

    for (size_t i = 0; i < count; ++i) {
        if (requests[i].kind == LQ_DECLARE_EXCHANGE) {
            exchanges[part.exchange_count++] = *requests[i].of.exchange;
        } else if (requests[i].kind == LQ_DECLARE_QUEUE) {
            queues[part.queue_count++] = *requests[i].of.queue;
        } else if (requests[i].kind == LQ_BIND_QUEUE) {
            bindings[part.binding_count++] = *requests[i].of.binding;
        }
    }
    lq_arena_init(&arena);
    lq_buffer_init(&body, &arena);
    status = api->render(&part, api->client->vhost, &sink);
    if (lq_arena_status(&arena, status) == LQ_OK) {
        status = lq_management_post(api->client->management, "definitions",
                                    lq_buffer_text(&body), &response);
        if (status == LQ_OK) {
            status = lq_management_accept(api->client->management, &response);
        }
    }
    status = lq_arena_status(&arena, status);
    lq_arena_free(&arena);
    return status;
}

/* Sets `names` to the queues that the virtual host has. */
static enum lq_status list_queues(const struct lq_client *client,
                                  struct lq_map *names)
{
    struct lq_arena *const arena = client->diags->arena;
    json_t *rows = NULL;
    const enum lq_status status = lq_management_json(
        client->management,
        lq_format(arena, "queues/%s?disable_stats=true&columns=name",
                  lq_url_encode(arena, client->vhost)),
        LQ_JSON_REQUIRED, &rows);

    lq_map_init(names, arena);
    for (size_t i = 0; i < json_array_size(rows); ++i) {
        json_t *const row = json_array_get(rows, i);

        (void)lq_map_keep(names, lq_json_get_text(row, "name", ""), row);
    }
    return lq_arena_status(arena, status);
}

/*
 * An import succeeds even if the broker gives up a quorum queue that does not
 * start. Imports each missing queue again, and denies a queue that stays away.
 */
static enum lq_status confirm_queues(const struct lq_http_broker *api,
                                     const struct lq_batch *batch, size_t count)
{
    enum lq_status status = LQ_OK;
    bool repeats = true;

    for (unsigned round = 0; status == LQ_OK && repeats; ++round) {
        struct lq_map names;

        (void)poll(NULL, 0, round > 0 ? PAUSE_MILLIS : 0);
        status = list_queues(api->client, &names);
        repeats = false;
        for (size_t i = 0; status == LQ_OK && i < count; ++i) {
            if (lq_map_get(&names, batch->requests[i].of.queue->name)) {
                continue;
            }
            if (round < REPEATS_MOST) {
                repeats = true;
                status = import(api, &batch->requests[i], 1);
            } else {
                batch->answers[i] = (struct lq_answer){
                    .kind = LQ_DENIED,
                    .text = "its import did not create the queue; the broker's "
                            "log has the cause"};
            }
        }
    }
    return status;
}

enum lq_status lq_http_broker_run(struct lq_broker *broker,
                                  const struct lq_batch *batch)
{
    const struct lq_http_broker *const api = (struct lq_http_broker *)broker;
    enum lq_status status = LQ_OK;
    size_t done = 0;

    for (size_t i = 0; i < batch->count; ++i) {
        batch->answers[i] = (struct lq_answer){.kind = LQ_UNSENT};
    }
    while (status == LQ_OK && done < batch->count &&
           !(batch->tick && batch->tick(batch->data, done))) {
        const size_t left = batch->count - done;
        const size_t end = done + (left < IMPORT_MAX ? left : IMPORT_MAX);

        status = import(api, batch->requests + done, end - done);
        for (; done < end; ++done) {
            batch->answers[done].kind = status == LQ_OK ? LQ_DONE : LQ_UNKNOWN;
        }
    }
    if (status == LQ_OK && done > 0 &&
        batch->requests[0].kind == LQ_DECLARE_QUEUE) {
        status = confirm_queues(api, batch, done);
    }
    return status;
}
