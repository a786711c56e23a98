#include "migrate/limits.h"

#include "base/text.h"

/* A queue's own arguments: exactly one of the two is set. */
struct declaration {
    const struct lq_queue *planned;
    const struct lq_live_queue *live;
};

static struct lq_argument from_live(const struct lq_live_argument *value)
{
    return (struct lq_argument){
        value->key, value->type == LQ_LIVE_INTEGER ? LQ_INT64 : LQ_LONGSTR,
        value->text, value->number};
}

/* The value in force for an x-argument; its `key` is NULL if there is none. */
static struct lq_argument value_of(struct declaration queue,
                                   const struct lq_queue_limits *limits,
                                   const char *name)
{
    const char *const policy_key = name + sizeof("x-") - 1;
    const struct lq_argument *const planned =
        queue.planned ? lq_argument_of_key(queue.planned, policy_key) : NULL;
    const struct lq_live_argument *const live =
        queue.live ? lq_live_argument(&queue.live->arguments, name) : NULL;
    struct lq_argument own = {.key = NULL};
    struct lq_effective effective;

    if (planned) {
        own = *planned;
    } else if (live) {
        own = from_live(live);
    }
    effective =
        lq_effective(&limits->in_force,
                     limits->quorum ? LQ_TARGET_QUORUM : LQ_TARGET_CLASSIC,
                     policy_key, own.key ? &own : NULL);
    return effective.value ? from_live(effective.value) : own;
}

static uint64_t to_limit(struct lq_argument value)
{
    return value.key && value.type != LQ_LONGSTR && value.number >= 0
               ? (uint64_t)value.number
               : LQ_UNLIMITED;
}

static bool is_text(struct lq_argument value, const char *text)
{
    return value.text && lq_str_equal(value.text, text);
}

static struct lq_queue_limits resolve(struct declaration queue,
                                      const char *name, bool quorum,
                                      const struct lq_policies *policies,
                                      struct lq_arena *arena)
{
    struct lq_queue_limits out = {.quorum = quorum};
    struct lq_argument overflow;
    struct lq_argument retry;

    if (policies) {
        lq_arena_note(arena, lq_policies_find(policies,
                                              quorum ? LQ_TARGET_QUORUM
                                                     : LQ_TARGET_CLASSIC,
                                              name, &out.in_force));
    }
    overflow = value_of(queue, &out, "x-overflow");
    out.drops_head = !is_text(overflow, "reject-publish") &&
                     (quorum || !is_text(overflow, "reject-publish-dlx"));
    out.at_least_once = quorum && !out.drops_head &&
                        is_text(value_of(queue, &out, "x-dead-letter-strategy"),
                                "at-least-once");
    retry = value_of(queue, &out, "x-delayed-retry-type");
    out.delays_requeues = is_text(retry, "all") || is_text(retry, "returned");
    out.messages = to_limit(value_of(queue, &out, "x-max-length"));
    out.bytes = to_limit(value_of(queue, &out, "x-max-length-bytes"));
    out.ttl_millis = to_limit(value_of(queue, &out, "x-message-ttl"));
    out.expires_millis = to_limit(value_of(queue, &out, "x-expires"));
    out.deliveries = quorum
                         ? to_limit(value_of(queue, &out, "x-delivery-limit"))
                         : LQ_UNLIMITED;
    return out;
}

struct lq_queue_limits lq_limits_of_planned(const struct lq_queue *queue,
                                            const struct lq_policies *policies,
                                            struct lq_arena *arena)
{
    return resolve((struct declaration){.planned = queue}, queue->name,
                   queue->logical->entry->queue_type == LQ_QUORUM, policies,
                   arena);
}

struct lq_queue_limits lq_limits_of_live(const struct lq_live_queue *queue,
                                         const struct lq_policies *policies,
                                         struct lq_arena *arena)
{
    return resolve((struct declaration){.live = queue}, queue->name,
                   queue->type && lq_str_equal(queue->type, "quorum"), policies,
                   arena);
}
