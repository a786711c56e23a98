#include "migrate/temporary.h"

#include "base/text.h"
#include "model/names.h"
#include "policy/settings.h"

/* In effect no limit. RabbitMQ 3.10 takes -1 for 0. */
#define DELIVERY_LIMIT 1000000

/* Two length limits, the delivery limit and the dead-letter strategy. */
#define ADDED_ARGUMENTS 4

bool lq_is_temporary(const char *queue)
{
    size_t length = 0;

    return lq_name_ends(queue, LQ_TEMPORARY_SUFFIX, &length);
}

/* Only a bucket's TTL is copied: other messages wait until they move back. */
static bool is_copied(const struct lq_queue *queue, const char *key)
{
    return lq_str_equal(key, "x-queue-type") ||
           lq_str_equal(key, "x-overflow") ||
           lq_str_equal(key, "x-dead-letter-exchange") ||
           lq_str_equal(key, "x-dead-letter-routing-key") ||
           (lq_str_equal(key, "x-message-ttl") && queue->role == LQ_ROLE_RETRY);
}

static struct lq_argument number(const char *key, uint64_t value)
{
    return (struct lq_argument){key, LQ_INT64, NULL, (int64_t)value};
}

const struct lq_queue *lq_temporary_queue(const struct lq_queue *planned,
                                          const struct lq_live_queue *live,
                                          const struct lq_policies *policies,
                                          struct lq_arena *arena)
{
    const struct lq_queue_limits limits =
        lq_limits_of_planned(planned, policies, arena);
    const bool at_least_once =
        limits.at_least_once ||
        (live && lq_limits_of_live(live, policies, arena).at_least_once);
    struct lq_queue *const queue = lq_alloc(arena, sizeof(*queue));
    struct lq_argument *const arguments = lq_alloc_array(
        arena, planned->argument_count + ADDED_ARGUMENTS, sizeof(*arguments));
    size_t count = 0;

    if (!queue || !arguments) {
        return NULL;
    }
    for (size_t i = 0; i < planned->argument_count; ++i) {
        if (is_copied(planned, planned->arguments[i].key)) {
            arguments[count++] = planned->arguments[i];
        }
    }
    arguments[count++] = number("x-max-length", limits.messages);
    arguments[count++] = number("x-max-length-bytes", limits.bytes);
    if (limits.quorum) {
        arguments[count++] = number("x-delivery-limit", DELIVERY_LIMIT);
    }
    if (limits.quorum && at_least_once &&
        planned->role != LQ_ROLE_DEAD_LETTER) {
        arguments[count++] = (struct lq_argument){
            "x-dead-letter-strategy", LQ_LONGSTR, "at-least-once", 0};
    }
    *queue = (struct lq_queue){
        .name = lq_name_join(arena, planned->name, LQ_TEMPORARY_SUFFIX),
        .role = planned->role,
        .durable = true,
        .arguments = arguments,
        .argument_count = count,
        .logical = planned->logical};
    return queue;
}
