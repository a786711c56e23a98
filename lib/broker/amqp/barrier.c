#include "broker/amqp/barrier.h"

#include "broker/amqp/link.h"

const struct lq_binding *lq_barrier_new(const char *exchange, const char *queue,
                                        struct lq_arena *arena)
{
    const struct lq_binding barrier = {
        .source = exchange, .destination = queue, .routing_key = LQ_UNUSED_KEY};

    return lq_clone(arena, &barrier, sizeof(barrier));
}

enum lq_status lq_barrier_run(struct lq_broker *broker,
                              const struct lq_binding *barrier,
                              struct lq_batch waiting)
{
    const struct lq_request request = {LQ_UNBIND_QUEUE, {.binding = barrier}};
    struct lq_answer answer = {.kind = LQ_UNSENT};

    waiting.requests = &request;
    waiting.count = 1;
    waiting.answers = &answer;
    return broker->run(broker, &waiting);
}

amqp_queue_unbind_t lq_unbind_method(const struct lq_binding *binding)
{
    return (amqp_queue_unbind_t){
        .queue = amqp_cstring_bytes(binding->destination),
        .exchange = amqp_cstring_bytes(binding->source),
        .routing_key = amqp_cstring_bytes(binding->routing_key)};
}
