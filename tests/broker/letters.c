/*
 * Puts messages into queues, and takes them out, as lines of JSON: those that
 * lib/messages/format/line.h describes.
 *
 *     letters URL put EXCHANGE KEY   publishes the messages on stdin
 *     letters URL take QUEUE [LEAST] takes all there are, for good; waits until
 *                                    it has so many, or all that were ready
 *
 * The exit status is the enum lq_status.
 */
#include "broker/amqp/amqp.h"
#include "broker/amqp/consumer.h"
#include "broker/amqp/publisher.h"
#include "broker/url.h"
#include "core/base/clock.h"
#include "messages/format/line.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define PATIENCE 60000 /* ms */
#define SILENCE 1000   /* ms; then there are no more */
#define WINDOW 500

struct job {
    struct lq_arena arena;
    struct lq_diags diags;
    struct lq_connection connection;
    struct lq_publisher *publisher;
    struct lq_consumer *consumer;
};

/* Waits until no more than `most` messages lack a confirm. */
static enum lq_status settle(struct job *job, size_t most)
{
    enum lq_status status = LQ_OK;

    while (status == LQ_OK && lq_publisher_in_flight(job->publisher) > most) {
        struct lq_publisher_event event;

        status = lq_publisher_next(job->publisher, lq_now_millis() + PATIENCE,
                                   &event);
        if (status == LQ_OK && event.kind != LQ_CONFIRMED) {
            fprintf(stderr, "not confirmed: %s\n",
                    event.shown ? event.shown : "no answer");
            status = LQ_REFUSED;
        }
    }
    return status;
}

static enum lq_status publish(struct job *job, const char *text, char **to)
{
    const struct lq_place place = {.file = "<stdin>"};
    struct lq_letter_line line;
    size_t taken = 0;
    enum lq_status status =
        lq_line_read(lq_bytes_of(text), &place, &job->diags, &line);

    line.message.exchange = lq_bytes_of(to[0]);
    line.message.routing_key = lq_bytes_of(to[1]);
    while (status == LQ_OK && taken == 0) {
        status = lq_publisher_send(job->publisher, &line.message, 1, &taken);
        if (status == LQ_OK) {
            status = settle(job, WINDOW);
        }
    }
    return status;
}

static enum lq_status put(struct job *job, char **to)
{
    char *text = NULL;
    size_t room = 0;
    enum lq_status status =
        lq_publisher_open(&job->connection, &job->diags, &job->publisher);
    const struct lq_arena_mark ready = lq_arena_mark(&job->arena);

    while (status == LQ_OK && getline(&text, &room, stdin) > 0) {
        text[strcspn(text, "\n")] = '\0';
        status = publish(job, text, to);
        if (status == LQ_OK) {
            lq_arena_release(&job->arena, &ready);
        }
    }
    free(text);
    return status == LQ_OK ? settle(job, 0) : status;
}

static enum lq_status print(struct job *job, const struct lq_delivery *delivery)
{
    const struct lq_arena_mark mark = lq_arena_mark(&job->arena);

    puts(lq_json_print(lq_line_message(&delivery->message), JSON_COMPACT,
                       &job->arena));
    lq_arena_release(&job->arena, &mark);
    return lq_consumer_ack(job->consumer, delivery->tag, false);
}

/* How many messages a queue has for whoever consumes them. */
static enum lq_status count_ready(struct job *job, const char *name,
                                  uint64_t *out)
{
    const struct lq_queue queue = {.name = name};
    const struct lq_request request = {LQ_CHECK_QUEUE, {.queue = &queue}};
    struct lq_answer answer = {.messages = 0};
    const struct lq_batch batch = {
        .requests = &request, .count = 1, .answers = &answer};
    struct lq_broker *broker = NULL;
    enum lq_status status =
        lq_amqp_open(&job->connection, &job->diags, &broker);

    if (status == LQ_OK) {
        status = broker->run(broker, &batch);
        lq_amqp_close(broker);
    }
    *out = answer.messages;
    return status;
}

static enum lq_status take(struct job *job, const char *queue, uint64_t least)
{
    struct lq_delivery delivery = {.kind = LQ_DELIVERY};
    struct lq_answer answer;
    enum lq_status status =
        lq_consumer_open(&job->connection, &job->diags, &job->consumer);

    if (status == LQ_OK) {
        status = lq_consumer_start(job->consumer, queue, WINDOW, &answer);
    }
    for (uint64_t taken = 0; status == LQ_OK && delivery.kind == LQ_DELIVERY;
         ++taken) {
        status = lq_consumer_next(
            job->consumer,
            lq_now_millis() + (taken < least ? PATIENCE : SILENCE), &delivery);
        if (status == LQ_OK && delivery.kind == LQ_DELIVERY) {
            status = print(job, &delivery);
        }
    }
    return status == LQ_OK ? lq_consumer_sync(job->consumer, &answer) : status;
}

static enum lq_status take_from(struct job *job, int count, char **from)
{
    uint64_t least = count > 1 ? strtoull(from[1], NULL, 10) : 0;
    const enum lq_status status =
        count > 1 ? LQ_OK : count_ready(job, from[0], &least);

    return status == LQ_OK ? take(job, from[0], least) : status;
}

int main(int argc, char **argv)
{
    struct job job = {.publisher = NULL};
    enum lq_status status = LQ_INVALID;

    lq_arena_init(&job.arena);
    lq_diags_init(&job.diags, &job.arena);
    if (argc >= 4) {
        status = lq_url_parse(argv[1], &job.diags, &job.connection);
        job.connection.password = getenv("LILYQ_PASSWORD");
    }
    if (status == LQ_OK) {
        status = argc == 5 && strcmp(argv[2], "put") == 0 ? put(&job, argv + 3)
                 : strcmp(argv[2], "take") == 0
                     ? take_from(&job, argc - 3, argv + 3)
                     : LQ_INVALID;
    }
    lq_consumer_close(job.consumer);
    lq_publisher_close(job.publisher);
    for (size_t i = 0; i < job.diags.items.count; ++i) {
        fprintf(stderr, "%s\n", lq_diags_at(&job.diags, i)->text);
    }
    lq_arena_free(&job.arena);
    return (int)status;
}
