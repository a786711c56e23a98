/*
 * Holds letters and puts them back, for hold.t.
 *
 *     hold [-q] [-s] [-m URL] URL QUEUE MOST [FIRST COUNT]...
 *
 * Takes up to MOST numbered messages (0: all) out of QUEUE, which is a quorum
 * queue with -q, says so, and waits for a line on stdin; then acknowledges
 * COUNT of them from FIRST on, and puts the rest back. -m is a management API,
 * -s accepts the cost of looking. The exit status is the enum lq_status.
 */
#include "messages/dlq/queue.h"
#include "messages/transfer/browse.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

static size_t number(const char *text)
{
    return strtoul(text, NULL, 10);
}

static enum lq_status choose(void *data, const struct lq_message *message,
                             enum lq_choice *out)
{
    size_t *const left = data;

    (void)message;
    *out = --*left == 0 ? LQ_CHOICE_ENOUGH : LQ_CHOICE_TAKE;
    return LQ_OK;
}

static void tell_price(const struct lq_requeue_cost *cost)
{
    static const char *const words[] = {[LQ_COST_FREE] = "free",
                                        [LQ_COST_COUNTED] = "counted",
                                        [LQ_COST_SPENT] = "spent"};

    printf("%s%s\n", words[cost->kind], cost->by_closing ? ", closes" : "");
}

/* Reads all of them again: their bodies begin with their numbers. */
static enum lq_status tell_order(struct lq_browse *browse)
{
    enum lq_status status = LQ_OK;
    size_t ascending = 0;
    size_t first = 0;
    size_t before = 0;

    for (size_t i = 0; i < browse->chosen.count && status == LQ_OK; ++i) {
        char text[24] = {0};
        struct lq_message message = {.body = {0}};

        status = lq_browse_read(browse, i, &message);
        if (status == LQ_OK) {
            memcpy(text, message.body.at,
                   message.body.length < 20 ? message.body.length : 20);
            ascending += i == 0 || number(text) == before + 1;
            before = number(text);
            first = i == 0 ? before : first;
        }
    }
    printf("held %zu, %zu of them chosen, %zu in order from %zu\n",
           browse->looked, browse->chosen.count, ascending, first);
    (void)fflush(stdout);
    return status;
}

/* How many letters the next one to look finds. */
static enum lq_status tell_ready(const struct lq_browse *browse)
{
    struct lq_queue_stats stats;
    const enum lq_status status =
        lq_queue_stats_read(browse->session, browse->queue->name, &stats);

    printf("%" PRIu64 " are ready\n", stats.ready);
    return status;
}

static enum lq_status work(struct lq_browse *browse, char **arguments,
                           int count)
{
    enum lq_status status = lq_browse_collect(browse);

    if (status == LQ_OK) {
        status = tell_order(browse);
        (void)getchar();
    }
    for (int i = 0; i + 1 < count && status == LQ_OK; i += 2) {
        status = lq_browse_ack(browse, number(arguments[i]),
                               number(arguments[i + 1]));
    }
    status = lq_worse(status, lq_browse_requeue(browse));
    return status == LQ_OK ? tell_ready(browse) : status;
}

static enum lq_status run(struct lq_session *session, enum lq_queue_type type,
                          char **arguments, int count)
{
    const struct lq_logical *const logical =
        lq_dlq_describe(arguments[0], type == LQ_QUORUM ? "quorum" : "classic",
                        session->diags->arena);
    struct lq_queue_info queue;
    size_t most = number(arguments[1]);
    struct lq_browse browse = {.session = session,
                               .queue = &queue,
                               .choose = choose,
                               .data = &most,
                               .first = most};
    enum lq_status status = lq_session_open(session);

    if (status == LQ_OK) {
        status = lq_dlq_open(session, logical, &queue);
        tell_price(&queue.cost);
    }
    if (status == LQ_OK) {
        status = work(&browse, arguments + 2, count - 2);
    }
    lq_browse_close(&browse);
    lq_session_close(session);
    return status;
}

int main(int argc, char **argv)
{
    const struct lilyq_hooks hooks = {.stop = NULL};
    struct lilyq_connection connection = {.password = getenv("LILYQ_PASSWORD")};
    enum lq_queue_type type = LQ_CLASSIC;
    struct lq_arena arena;
    struct lq_diags diags;
    struct lq_client *client = NULL;
    struct lq_session session = {.client = NULL};
    enum lq_status status = LQ_INVALID;
    int option = 0;

    lq_arena_init(&arena);
    lq_diags_init(&diags, &arena);
    while ((option = getopt(argc, argv, "qsm:")) != -1) {
        type = option == 'q' ? LQ_QUORUM : type;
        session.spend_delivery |= option == 's';
        connection.management_url =
            option == 'm' ? optarg : connection.management_url;
    }
    if (argc - optind >= 3) {
        connection.url = argv[optind];
        status = lq_client_open(&connection, &hooks, &diags, &client);
    }
    if (status == LQ_OK) {
        lq_session_use(&session, client);
        status = run(&session, type, argv + optind + 1, argc - optind - 1);
    }
    for (size_t i = 0; i < diags.items.count; ++i) {
        fprintf(stderr, "%s\n", lq_diags_at(&diags, i)->text);
    }
    lq_client_close(client);
    lq_arena_free(&arena);
    return (int)status;
}
