/*
 * Runs one operation of lib/messages/transfer, for transfer.t.
 *
 *     transfer URL API depth QUEUE...   prints what each holds
 *     transfer URL API delete QUEUE...  prints those that were deleted
 *     transfer URL API drain FROM TO    prints how it ended, and the counts
 *     transfer URL API inspect QUEUE    checks whether its messages can move
 *
 * An empty API is none. The exit status is the enum lq_status.
 */
#include "core/base/text.h"
#include "messages/transfer/delete.h"
#include "messages/transfer/drain.h"
#include "messages/transfer/inspect.h"
#include "messages/transfer/republish.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

#define QUEUES_MAX 16

static enum lq_status run_depth(struct lq_session *session,
                                struct lq_depth *depths, size_t count)
{
    const enum lq_status status =
        lq_depth_wait(session, depths, count, LQ_DEPTH_DECIDED);

    for (size_t i = 0; i < count; ++i) {
        printf("%s: %s\n", depths[i].queue,
               lq_depth_text(&depths[i], session->diags->arena));
    }
    return status;
}

static enum lq_status run_delete(struct lq_session *session,
                                 struct lq_depth *depths, size_t count)
{
    struct lq_deletion deletions[QUEUES_MAX] = {{.depth = NULL}};
    enum lq_status status = LQ_OK;

    for (size_t i = 0; i < count; ++i) {
        deletions[i].depth = &depths[i];
    }
    status = lq_delete_queues(session, deletions, count);
    for (size_t i = 0; i < count; ++i) {
        if (deletions[i].deleted) {
            puts(depths[i].queue);
        }
    }
    return status;
}

static enum lq_status route(void *data, struct lq_message *message,
                            struct lq_arena *scratch, bool *drop)
{
    const struct lq_republish how = {.user = NULL};

    *drop = lq_bytes_equal(message->body, lq_bytes_of("drop"));
    message->exchange = lq_bytes_of("");
    message->routing_key = lq_bytes_of(data);
    return lq_republish(&how, message, scratch) ? LQ_OK : LQ_INVALID;
}

static enum lq_status run_drain(struct lq_session *session, char **queues)
{
    static const char *const ends[] = {[LQ_DRAIN_DONE] = "done",
                                       [LQ_DRAIN_FULL] = "full",
                                       [LQ_DRAIN_UNROUTABLE] = "unroutable",
                                       [LQ_DRAIN_TOO_LARGE] = "too large",
                                       [LQ_DRAIN_BLOCKED] = "blocked",
                                       [LQ_DRAIN_IN_USE] = "in use",
                                       [LQ_DRAIN_CANCELLED] = "cancelled",
                                       [LQ_DRAIN_FAILED] = "failed"};
    struct lq_drain drain = {.session = session,
                             .from = queues[0],
                             .to = queues[1],
                             .prepare = route,
                             .data = queues[1]};
    const enum lq_status status = lq_drain_run(&drain);

    printf("%s: %" PRIu64 " moved, %" PRIu64 " dropped, %" PRIu64 " doubtful\n",
           ends[drain.end], drain.moved, drain.dropped, drain.doubtful);
    return status;
}

static enum lq_status run_inspect(struct lq_session *session, const char *queue)
{
    struct lq_inspection inspection;
    const enum lq_status status =
        lq_inspect_queue(session,
                         &(struct lq_queue_node){
                             .queue = &(struct lq_live_queue){.name = queue}},
                         false, &inspection);

    return status == LQ_OK ? lq_inspection_check(session, queue, &inspection)
                           : status;
}

static enum lq_status run(struct lq_session *session, const char *verb,
                          char **queues, size_t count)
{
    struct lq_depth depths[QUEUES_MAX];

    if (lq_str_equal(verb, "drain")) {
        return run_drain(session, queues);
    }
    if (lq_str_equal(verb, "inspect")) {
        return run_inspect(session, queues[0]);
    }
    for (size_t i = 0; i < count; ++i) {
        depths[i] = lq_depth_of(queues[i]);
    }
    return lq_str_equal(verb, "delete") ? run_delete(session, depths, count)
                                        : run_depth(session, depths, count);
}

int main(int argc, char **argv)
{
    const struct lilyq_hooks hooks = {.stop = NULL};
    struct lilyq_connection connection = {.password = getenv("LILYQ_PASSWORD")};
    struct lq_arena arena;
    struct lq_diags diags;
    struct lq_client *client = NULL;
    struct lq_session session = {.client = NULL};
    enum lq_status status = LQ_OK;

    if (argc < 5 || argc > 4 + QUEUES_MAX) {
        return LQ_INVALID;
    }
    connection.url = argv[1];
    connection.management_url = *argv[2] ? argv[2] : NULL;
    lq_arena_init(&arena);
    lq_diags_init(&diags, &arena);
    status = lq_client_open(&connection, &hooks, &diags, &client);
    if (status == LQ_OK) {
        lq_session_use(&session, client);
        status = lq_session_open(&session);
    }
    if (status == LQ_OK) {
        status = run(&session, argv[3], argv + 4, (size_t)argc - 4);
    }
    lq_session_close(&session);
    for (size_t i = 0; i < diags.items.count; ++i) {
        fprintf(stderr, "%s\n", lq_diags_at(&diags, i)->text);
    }
    lq_client_close(client);
    lq_arena_free(&arena);
    return (int)status;
}
