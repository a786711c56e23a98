#include "apply/over_http.h"

#include "base/buffer.h"
#include "base/map.h"
#include "base/text.h"
#include "broker/url.h"

#include <poll.h>

/* Objects in one request: it stays well within the API's size and time. */
#define IMPORT_MAX 100
#define REPEATS_MOST 2   /* further imports of a queue that did not appear */
#define PAUSE_MILLIS 500 /* before the second: another node may lag */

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

/* Whether a queue may be a quorum queue, and does not expire by itself. */
static bool needs_check(const struct lq_request *request)
{
    const struct lq_queue *const queue = request->of.queue;

    return request->kind == LQ_DECLARE_QUEUE && queue->durable &&
           (!lq_queue_type_name(queue) || lq_queue_is_quorum(queue)) &&
           !lq_argument_find(queue->arguments, queue->argument_count,
                             "x-expires");
}

/* Reads the names of all queues of the virtual host, or one queue's name. */
static enum lq_status read_queues(const struct lq_client *client,
                                  const char *name, json_t **out)
{
    struct lq_arena *const arena = client->diags->arena;

    return lq_management_json(
        client->management,
        lq_format(arena, "queues/%s%s%s?disable_stats=true&columns=name",
                  lq_url_encode(arena, client->vhost), name ? "/" : "",
                  name ? lq_url_encode(arena, name) : ""),
        name ? LQ_JSON_IF_OK : LQ_JSON_REQUIRED, out);
}

/* Imports a missing queue until it appears, and answers its request. */
static enum lq_status import_again(const struct lq_http_broker *api,
                                   const struct lq_request *request,
                                   struct lq_answer *answer)
{
    enum lq_status status = LQ_OK;
    json_t *found = NULL;

    for (int i = 0; status == LQ_OK && !found && i < REPEATS_MOST; ++i) {
        (void)poll(NULL, 0, i * PAUSE_MILLIS);
        status = import(api, request, 1);
        if (status == LQ_OK) {
            status = read_queues(api->client, request->of.queue->name, &found);
        }
    }
    if (status == LQ_OK) {
        answer->kind = found ? LQ_DONE : LQ_DENIED;
        answer->text = found ? NULL
                             : "its import did not create the queue; the "
                               "broker's log has the cause";
    }
    return status;
}

/*
 * An import succeeds even if the broker gives up a quorum queue that does not
 * start, so such a request stays LQ_UNKNOWN until the API shows the queue.
 */
static enum lq_status check_queues(const struct lq_http_broker *api,
                                   const struct lq_batch *batch)
{
    struct lq_map names = {.arena = api->client->diags->arena};
    json_t *rows = NULL;
    enum lq_status status = read_queues(api->client, NULL, &rows);

    for (size_t i = 0; i < json_array_size(rows); ++i) {
        json_t *const row = json_array_get(rows, i);

        (void)lq_map_keep(&names, lq_json_get_text(row, "name", ""), row);
    }
    status = lq_arena_status(names.arena, status);
    for (size_t i = 0; status == LQ_OK && i < batch->count; ++i) {
        struct lq_answer *const answer = &batch->answers[i];

        if (answer->kind != LQ_UNKNOWN) {
            continue;
        }
        if (lq_map_get(&names, batch->requests[i].of.queue->name)) {
            answer->kind = LQ_DONE;
        } else {
            status = import_again(api, &batch->requests[i], answer);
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
    bool checks = false;

    for (size_t i = 0; i < batch->count; ++i) {
        batch->answers[i] = (struct lq_answer){.kind = LQ_UNSENT};
    }
    while (status == LQ_OK && done < batch->count &&
           !(batch->tick && batch->tick(batch->data, done))) {
        const size_t left = batch->count - done;
        const size_t end = done + (left < IMPORT_MAX ? left : IMPORT_MAX);

        status = import(api, batch->requests + done, end - done);
        for (; done < end; ++done) {
            const bool is_sure =
                status == LQ_OK && !needs_check(&batch->requests[done]);

            batch->answers[done].kind = is_sure ? LQ_DONE : LQ_UNKNOWN;
            checks |= !is_sure;
        }
    }
    return status == LQ_OK && checks ? check_queues(api, batch) : status;
}
