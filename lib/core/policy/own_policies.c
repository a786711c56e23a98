#include "core/policy/own_policies.h"

#include "core/base/buffer.h"
#include "core/base/pattern.h"
#include "core/base/text.h"

#include <stdlib.h>
#include <string.h>

#define NAME_MAX_BYTES 100

/* The kinds of policies that entries may have, by their word in a name. */
static const char *const words[] = {[LQ_POLICY_AT_LEAST_ONCE] = "at-least-once",
                                    [LQ_POLICY_DLQ] = "dlq",
                                    [LQ_POLICY_DLQ_CLASSIC] = "dlq-classic"};

enum lq_status lq_policy_name_check(const char *name, struct lq_diags *diags)
{
    static const char allowed[] = "abcdefghijklmnopqrstuvwxyz"
                                  "ABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789._-";

    if (!name || (*name && strlen(name) <= NAME_MAX_BYTES &&
                  !name[strspn(name, allowed)])) {
        return LQ_OK;
    }
    return lq_error(diags, NULL,
                    "the name of policies must be 1 to %d letters, "
                    "digits, '.', '_' and '-', not '%s'",
                    NAME_MAX_BYTES, name);
}

const char *lq_policy_name(struct lq_arena *arena, const char *name,
                           enum lq_policy_kind kind, size_t index)
{
    const char *const base =
        lq_format(arena, LQ_OWN_POLICY_PREFIX "%s%s%s", name ? name : "",
                  name ? "-" : "", words[kind]);

    return index > 0 ? lq_format(arena, "%s-%zu", base, index + 1) : base;
}

struct lq_version lq_own_policy_version(const char *known)
{
    struct lq_version version;

    return known && lq_version_read(known, &version)
               ? version
               : lq_behaviour_range(LQ_DOES_NEGATIVE_LIMIT_GROWS_LOG).before;
}

/* The rest of a text that begins with `start`, or NULL. */
static const char *after(const char *start, const char *text)
{
    return lq_has_prefix(text, start) ? text + strlen(start) : NULL;
}

bool lq_own_policies_had(const struct lq_own_policies *policies,
                         const char *name)
{
    const char *rest = after(LQ_OWN_POLICY_PREFIX, name);

    if (policies->name) {
        rest = after("-", after(policies->name, rest));
    }
    for (size_t kind = LQ_POLICY_AT_LEAST_ONCE; kind <= LQ_POLICY_DLQ_CLASSIC;
         ++kind) {
        const char *const number = after(words[kind], rest);

        if (number &&
            (!*number || (*number == '-' && number[1] &&
                          !number[1 + strspn(number + 1, "0123456789")]))) {
            return true;
        }
    }
    return false;
}

struct lq_policy_slot lq_policy_slot_of(const char *name)
{
    if (!lq_has_prefix(name, LQ_OWN_POLICY_PREFIX)) {
        return (struct lq_policy_slot){LQ_POLICY_DEFINED, 0};
    }
    const char *const dash = strrchr(name, '-');
    char *rest = NULL;
    const size_t number = strtoul(dash + 1, &rest, 10);
    const bool is_numbered = number > 1 && !*rest;
    const size_t end = is_numbered ? (size_t)(dash - name) : strlen(name);

    for (enum lq_policy_kind kind = LQ_POLICY_AT_LEAST_ONCE;
         kind <= LQ_POLICY_DLQ_CLASSIC; ++kind) {
        const size_t length = strlen(words[kind]);

        if (end > length &&
            after(words[kind], after("-", name + end - length - 1))) {
            return (struct lq_policy_slot){kind, is_numbered ? number - 1 : 0};
        }
    }
    return (struct lq_policy_slot){LQ_POLICY_DEFINED, 0};
}

/*
 * The pattern of the first `count` queues, if every broker takes it; NULL
 * otherwise. A single name always fits: it has at most 200 bytes, each of which
 * becomes at most four.
 */
static const char *fit(const struct lq_queue *const *queues, size_t count,
                       struct lq_arena *arena)
{
    const char *text = NULL;
    struct lq_arena scratch;
    struct lq_pattern pattern = {.text = ""};
    const char **names = NULL;

    lq_arena_init(&scratch); /* a pattern takes much memory to make */
    names = lq_alloc_array(&scratch, count, sizeof(*names));
    for (size_t i = 0; names && i < count; ++i) {
        names[i] = queues[i]->name;
    }
    if (names) {
        pattern = lq_pattern_of(names, count, LQ_PATTERN_PLAIN, &scratch);
    }
    if (pattern.length <= LQ_PATTERN_MAX_LENGTH) {
        text = lq_strndup(arena, pattern.text, pattern.length);
    }
    lq_arena_note(arena, lq_arena_status(&scratch, LQ_OK));
    lq_arena_free(&scratch);
    return text;
}

/*
 * Gives a policy the first of these queues, as many as every broker takes in
 * one pattern; there is at least one. A search by halves finds their number:
 * the longest pattern tried has twice as many as fit.
 */
static void fit_policy(const struct lq_queue *const *queues, size_t count,
                       struct lq_arena *arena, struct lq_policy *policy)
{
    size_t fits = 0;
    size_t too_many = count + 1;
    size_t next = 1;

    while (fits + 1 < too_many) {
        const char *const pattern = fit(queues, next, arena);

        if (pattern) {
            fits = next;
            policy->pattern = pattern;
            policy->queue_count = fits;
            next = too_many > count ? 2 * fits : fits + (too_many - fits) / 2;
            next = next > count ? count : next;
        } else {
            too_many = next;
            next = fits + (too_many - fits) / 2;
        }
    }
}

/* Whether a queue is for policies of this kind. */
static bool is_of(const struct lq_queue *queue, enum lq_policy_kind kind)
{
    const bool quorum = lq_queue_is_quorum(queue);

    if (queue->ownership != LQ_FRAMEWORK_MANAGED) {
        return false;
    }
    if (queue->role == LQ_ROLE_DEAD_LETTER) {
        return kind == (quorum ? LQ_POLICY_DLQ : LQ_POLICY_DLQ_CLASSIC);
    }
    return quorum && kind == LQ_POLICY_AT_LEAST_ONCE;
}

bool lq_has_quorum_dlq(const struct lq_topology *topology)
{
    for (size_t i = 0; i < topology->queue_count; ++i) {
        if (is_of(&topology->queues[i], LQ_POLICY_DLQ)) {
            return true;
        }
    }
    return false;
}

/*
 * From RabbitMQ 4.0 on, a quorum queue without a dead-letter target drops a
 * message that is put back more than 20 times; a limit of -1 means "never".
 * 3.10 refuses -1, and on some releases it makes the log of an idle queue grow.
 * Unless the version rules out both, a high limit stands in.
 */
int64_t lq_dlq_limit_of(const struct lq_policy_wants *wants)
{
    if (wants->dlq_delivery_limit) {
        return wants->dlq_delivery_limit;
    }
    return lq_broker_may(wants->broker, LQ_DOES_NEGATIVE_LIMIT_GROWS_LOG)
               ? UINT16_MAX
               : -1;
}

/* The keys of the policies of a kind, as struct lq_argument. */
static struct lq_array keys_of(enum lq_policy_kind kind,
                               const struct lq_policy_wants *wants,
                               struct lq_arena *arena)
{
    struct lq_array keys = {.item_size = sizeof(struct lq_argument)};

    if (kind == LQ_POLICY_AT_LEAST_ONCE) {
        /* each queue has the overflow that this needs as an argument */
        lq_array_add(&keys,
                     &(struct lq_argument){"dead-letter-strategy", LQ_LONGSTR,
                                           "at-least-once", 0},
                     arena);
        return keys;
    }
    /* before 4.0, there is no limit unless somebody sets one */
    if (kind == LQ_POLICY_DLQ &&
        lq_broker_may(wants->broker, LQ_DOES_NEGATIVE_LIMIT_IS_NONE)) {
        lq_array_add(&keys,
                     &(struct lq_argument){"delivery-limit", LQ_INT64, NULL,
                                           lq_dlq_limit_of(wants)},
                     arena);
    }
    if (wants->dlq_retention_millis > 0) {
        lq_array_add(
            &keys,
            &(struct lq_argument){"message-ttl", LQ_INT64, NULL,
                                  (int64_t)wants->dlq_retention_millis},
            arena);
    }
    return keys;
}

/* Whether a DLQ still has the other type, and keeps the policy for that. */
static bool is_retained(const struct lq_policy_wants *wants,
                        const struct lq_queue *queue)
{
    const struct lq_queue *others = wants->retained;
    size_t count = wants->retained_count;

    if (lq_queue_is_quorum(queue)) {
        others = wants->retained_classic.items;
        count = wants->retained_classic.count;
    }
    for (size_t i = 0; queue->role == LQ_ROLE_DEAD_LETTER && i < count; ++i) {
        if (lq_str_equal(others[i].name, queue->name)) {
            return true;
        }
    }
    return false;
}

/* The queues for the policies of a kind, as const struct lq_queue *. */
static struct lq_array queues_of(enum lq_policy_kind kind,
                                 const struct lq_topology *topology,
                                 const struct lq_policy_wants *wants,
                                 struct lq_arena *arena)
{
    const bool classic = kind == LQ_POLICY_DLQ_CLASSIC;
    struct lq_array queues = {.item_size = sizeof(const struct lq_queue *)};

    for (size_t i = 0; i < topology->queue_count; ++i) {
        const struct lq_queue *const queue = &topology->queues[i];

        if (is_of(queue, kind) && !is_retained(wants, queue)) {
            lq_array_add(&queues, &queue, arena);
        }
    }
    for (size_t i = 0; i < wants->retained_count && !classic; ++i) {
        const struct lq_queue *const queue = &wants->retained[i];

        if ((queue->role == LQ_ROLE_DEAD_LETTER) == (kind == LQ_POLICY_DLQ)) {
            lq_array_add(&queues, &queue, arena);
        }
    }
    for (size_t i = 0; i < wants->retained_classic.count && classic; ++i) {
        const struct lq_queue *const queue =
            lq_array_at(&wants->retained_classic, i);

        lq_array_add(&queues, &queue, arena);
    }
    return queues;
}

enum lq_status lq_own_policies_build(const struct lq_topology *topology,
                                     const struct lq_policy_wants *wants,
                                     struct lq_diags *diags,
                                     struct lq_own_policies *out)
{
    struct lq_arena *const arena = diags->arena;
    const enum lq_status status = lq_policy_name_check(wants->name, diags);
    struct lq_array policies = {.item_size = sizeof(struct lq_policy)};

    for (enum lq_policy_kind kind = LQ_POLICY_AT_LEAST_ONCE;
         kind <= LQ_POLICY_DLQ_CLASSIC && status == LQ_OK; ++kind) {
        const struct lq_array keys = keys_of(kind, wants, arena);
        const struct lq_array queues = queues_of(kind, topology, wants, arena);
        size_t done = 0;

        for (size_t index = 0;
             keys.count > 0 && done < queues.count && !arena->failed; ++index) {
            struct lq_policy policy = {
                .name = lq_policy_name(arena, wants->name, kind, index),
                .apply_to = "queues",
                .priority = wants->priority,
                .keys = keys.items,
                .key_count = keys.count,
                .kind = kind,
                .queues = (const struct lq_queue *const *)queues.items + done};

            fit_policy(policy.queues, queues.count - done, arena, &policy);
            lq_array_add(&policies, &policy, arena);
            done += policy.queue_count;
        }
    }
    *out =
        (struct lq_own_policies){wants->name, policies.items, policies.count};
    return lq_arena_status(arena, status);
}

void lq_json_own_policy(struct lq_json *json, const struct lq_policy *policy)
{
    lq_json_text(json, "pattern", policy->pattern);
    lq_json_text(json, "apply-to", policy->apply_to);
    lq_json_integer(json, "priority", policy->priority);
    lq_json_arguments(json, "definition", policy->keys, policy->key_count);
}

const char *lq_policy_body(const struct lq_policy *policy,
                           struct lq_arena *arena)
{
    struct lq_buffer buffer;
    const struct lilyq_sink sink = {lq_buffer_write, &buffer};
    struct lq_json json;

    lq_buffer_init(&buffer, arena);
    lq_json_begin(&json, &sink);
    lq_json_own_policy(&json, policy);
    lq_arena_note(arena, lq_json_end(&json));
    return lq_buffer_text(&buffer);
}
