#include "core/policy/native_retry.h"

#include "core/base/map.h"
#include "core/base/pattern.h"
#include "core/base/quantity.h"
#include "core/model/entry.h"

#include <string.h>

#define NAME_MAX_BYTES 100

#define KEY_COUNT 11

uint64_t lq_native_delay(const struct lq_logical *logical, size_t attempt)
{
    const struct lq_entry *const entry = logical->entry;
    const uint64_t delay = entry->retry_backoff_millis * attempt;

    return lq_min(delay, entry->max_retry_backoff_millis);
}

uint64_t lq_native_wait(const struct lq_logical *logical)
{
    uint64_t total = 0;

    for (size_t i = 1; i <= logical->attempt_count; ++i) {
        total += lq_native_delay(logical, i);
    }
    return total;
}

static struct lq_argument text_key(const char *key, const char *text)
{
    return (struct lq_argument){.key = key, .type = LQ_LONGSTR, .text = text};
}

static struct lq_argument number_key(const char *key, uint64_t number)
{
    return (struct lq_argument){
        .key = key, .type = LQ_INT64, .number = (int64_t)number};
}

/*
 * The policy sets everything that v2 sets by arguments, so that the queue is
 * declared with its type alone. "all" also delays messages returned with
 * basic.nack; "failed" delivers them again at once.
 */
static void find_keys(struct lq_native_retry *retry, struct lq_arena *arena)
{
    const struct lq_logical *const logical = retry->logical;
    const struct lq_entry *const entry = logical->entry;
    const struct lq_argument keys[KEY_COUNT] = {
        text_key("delayed-retry-type", "all"),
        number_key("delayed-retry-min", entry->retry_backoff_millis),
        number_key("delayed-retry-max", entry->max_retry_backoff_millis),
        number_key("delivery-limit", entry->retry_attempts),
        text_key("dead-letter-exchange", logical->dead_letter_exchange),
        text_key("dead-letter-routing-key", logical->dead_letter_routing_key),
        text_key("dead-letter-strategy", "at-least-once"),
        text_key("overflow", "reject-publish"),
        number_key("max-length", entry->main_max_messages),
        number_key("max-length-bytes", entry->main_max_bytes),
        number_key("message-ttl", entry->message_ttl_ms),
    };

    retry->policy.keys = lq_clone(arena, keys, sizeof(keys));
    retry->policy.key_count =
        retry->policy.keys ? KEY_COUNT - (entry->message_ttl_ms == 0) : 0;
}

/* LQ_OK, LQ_NOMEM, or LQ_INVALID with an error: the name is not allowed. */
static enum lq_status check_name(const char *name, struct lq_diags *diags)
{
    static const char allowed[] = "abcdefghijklmnopqrstuvwxyz"
                                  "ABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789._-";

    if (!name) {
        return LQ_OK;
    }
    const size_t length = strspn(name, allowed);

    if (length > 0 && length <= NAME_MAX_BYTES && !name[length]) {
        return LQ_OK;
    }
    return lq_error(diags, NULL,
                    "the name of policies must be 1 to %d letters, "
                    "digits, '.', '_' and '-', not '%s'",
                    NAME_MAX_BYTES, name);
}

enum lq_status lq_native_retries_build(const struct lq_topology *topology,
                                       const struct lq_policy_wants *wants,
                                       struct lq_diags *diags,
                                       struct lq_native_retries *out)
{
    struct lq_arena *const arena = diags->arena;
    struct lq_array list = {.item_size = sizeof(struct lq_native_retry)};
    struct lq_map queues = {.arena = arena};
    enum lq_status status =
        lq_broker_may(wants->broker, LQ_DOES_DELAYED_RETRY)
            ? check_name(wants->name, diags)
            : lq_error(diags, NULL,
                       "native retry needs RabbitMQ 4.3 or later, not %u.%u",
                       wants->broker.major, wants->broker.minor);

    for (size_t i = 0; i < topology->queue_count; ++i) {
        (void)lq_map_keep(&queues, topology->queues[i].name, &queues);
    }
    for (size_t i = 0; i < topology->logical_count && status == LQ_OK; ++i) {
        const struct lq_entry *const entry = topology->logicals[i].entry;
        struct lq_native_retry retry = {
            .logical = &topology->logicals[i],
            .queue = lq_format(arena, "%s" LQ_NATIVE_SUFFIX, entry->name)};

        if (entry->topology_ownership != LQ_FRAMEWORK_MANAGED ||
            retry.logical->attempt_count == 0) {
            continue;
        }
        if (lq_map_get(&queues, retry.queue)) {
            status =
                lq_entry_error(diags, entry, LQ_NAME,
                               "native retry needs the name '%s', which a v2 "
                               "queue has",
                               retry.queue);
            break;
        }
        retry.policy = (struct lq_policy){
            .name = lq_format(arena, LQ_OWN_POLICY_PREFIX "%s%snative-%s",
                              wants->name ? wants->name : "",
                              wants->name ? "-" : "", entry->name),
            .pattern = lq_pattern_of((const char *[]){retry.queue}, 1,
                                     LQ_PATTERN_PLAIN, arena)
                           .text,
            .apply_to = "queues",
            .priority = wants->priority,
            .kind = LQ_POLICY_NATIVE_RETRY};
        find_keys(&retry, arena);
        lq_array_add(&list, &retry, arena);
    }
    *out = (struct lq_native_retries){list.items, list.count};
    return lq_arena_status(arena, status);
}
