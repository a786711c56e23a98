#include "apply/over_http.h"

#include "base/buffer.h"

/* Objects in one request: it stays well within the API's size and time. */
#define IMPORT_MAX 100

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

enum lq_status lq_http_broker_run(struct lq_broker *broker,
                                  const struct lq_batch *batch)
{
    enum lq_status status = LQ_OK;
    size_t done = 0;

    for (size_t i = 0; i < batch->count; ++i) {
        batch->answers[i] = (struct lq_answer){.kind = LQ_UNSENT};
    }
    while (status == LQ_OK && done < batch->count &&
           !(batch->tick && batch->tick(batch->data, done))) {
        const size_t left = batch->count - done;
        const size_t end = done + (left < IMPORT_MAX ? left : IMPORT_MAX);

        status = import((const struct lq_http_broker *)broker,
                        batch->requests + done, end - done);
        for (; done < end; ++done) {
            batch->answers[done].kind = status == LQ_OK ? LQ_DONE : LQ_UNKNOWN;
        }
    }
    return status;
}
