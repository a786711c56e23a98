#include "output/policies.h"

#include "core/base/buffer.h"
#include "core/base/text.h"
#include "core/json/write.h"
#include "output/plan.h"
#include "output/text.h"

#include <inttypes.h>
#include <stdio.h>

static size_t count_of(const struct lq_policy_set *set)
{
    return set->is_native ? set->native.count : set->own.count;
}

static const struct lq_policy *policy_at(const struct lq_policy_set *set,
                                         size_t index)
{
    return set->is_native ? &set->native.list[index].policy
                          : &set->own.list[index];
}

void lq_json_policies(struct lq_json *json, const struct lq_policy_set *set)
{
    lq_json_lines_begin(json, "policies");
    for (size_t i = 0; i < count_of(set); ++i) {
        lq_json_object_begin(json, NULL);
        lq_json_text(json, "vhost", set->vhost);
        lq_json_text(json, "name", policy_at(set, i)->name);
        lq_json_own_policy(json, policy_at(set, i));
        lq_json_object_end(json);
    }
    lq_json_lines_end(json);
}

static void write_retry(struct lq_json *json,
                        const struct lq_native_retry *retry)
{
    const struct lq_logical *const logical = retry->logical;

    lq_json_object_begin(json, NULL);
    lq_json_text(json, "logical_queue", logical->entry->name);
    lq_json_text(json, "queue", retry->queue);
    /* to declare the queue with: no policy can set them */
    lq_json_object_begin(json, "arguments");
    lq_json_text(json, "x-queue-type", "quorum");
    if (logical->entry->single_active_consumer) {
        lq_json_bool(json, "x-single-active-consumer", true);
    }
    lq_json_object_end(json);
    lq_json_text(json, "exchange", logical->entry->exchange_name);
    lq_json_text(json, "routing_key", logical->entry->routing_key);
    lq_json_text(json, "policy", retry->policy.name);
    lq_json_array_begin(json, "attempts");
    for (size_t i = 1; i <= logical->attempt_count; ++i) {
        const struct lq_attempt *const attempt = &logical->attempts[i - 1];

        lq_json_object_begin(json, NULL);
        lq_json_count(json, "attempt", i);
        lq_json_array_begin(json, "v2_millis");
        for (size_t k = 0; k < attempt->count; ++k) {
            lq_json_count(json, NULL, attempt->delays_millis[k]);
        }
        lq_json_array_end(json);
        lq_json_count(json, "native_millis", lq_native_delay(logical, i));
        lq_json_object_end(json);
    }
    lq_json_array_end(json);
    lq_json_count(json, "v2_min_wait_millis", logical->min_wait_millis);
    lq_json_count(json, "v2_max_wait_millis", logical->max_wait_millis);
    lq_json_count(json, "native_wait_millis", lq_native_wait(logical));
    lq_json_object_end(json);
}

enum lq_status lq_policies_json_render(const struct lq_policy_set *set,
                                       const struct lilyq_sink *sink)
{
    struct lq_json json;

    lq_json_begin_format(&json, sink, "lilyq-policies");
    lq_json_text(&json, "topology_version", "v2");
    lq_json_policies(&json, set);
    if (set->is_native) {
        lq_json_lines_begin(&json, "native_retry");
        for (size_t i = 0; i < set->native.count; ++i) {
            write_retry(&json, &set->native.list[i]);
        }
        lq_json_lines_end(&json);
    }
    return lq_json_end(&json);
}

/* What the policies of a kind do, in a few words. */
static const char *const purposes[] = {
    [LQ_POLICY_AT_LEAST_ONCE] =
        "keeps a message until its dead-letter target has it",
    [LQ_POLICY_DLQ] = "says when quorum DLQs drop a message, if ever",
    [LQ_POLICY_DLQ_CLASSIC] = "says when classic DLQs drop a message",
    [LQ_POLICY_MAIN] = "keeps a message until its dead-letter queue has it",
    [LQ_POLICY_NATIVE_RETRY] = "retries by the broker itself"};

/* A row of delays: those of v2 as "800 to 1200" or one number, and the
 * broker's. */
static void write_row(struct lq_writer *writer, const char *margin,
                      const char *label, uint64_t least, uint64_t most,
                      uint64_t native)
{
    char range[2 * LQ_DIGITS_BYTES + 4];

    (void)snprintf(range, sizeof(range),
                   least == most ? "%" PRIu64 : "%" PRIu64 " to %" PRIu64,
                   least, most);
    lq_write_format(writer, "%s%-9s %-20s %" PRIu64 "\n", margin, label, range,
                    native);
}

/*
 * The queue that takes the place of the main queue, and the retries of both
 * ways, attempt by attempt. Each line begins with `margin`.
 */
static void write_native(struct lq_writer *writer,
                         const struct lq_native_retry *retry,
                         const char *margin)
{
    const struct lq_logical *const logical = retry->logical;
    const struct lq_entry *const entry = logical->entry;
    char digits[LQ_DIGITS_BYTES];

    lq_write_text(writer, margin);
    lq_write_between(writer, "the queue '", retry->queue, "'");
    lq_write_between(writer, " in place of '", entry->name, "':\n");
    lq_write_text(writer, margin);
    lq_write_between(writer, "  bind it to '", entry->exchange_name, "'");
    lq_write_between(writer, " with key '", entry->routing_key, "'\n");
    lq_write_texts(writer, margin,
                   "  declare it as durable, with these arguments and no "
                   "other:\n",
                   margin, "    x-queue-type = quorum\n", NULL);
    if (entry->single_active_consumer) {
        lq_write_texts(writer, margin, "    x-single-active-consumer = true\n",
                       NULL);
    }
    if (entry->max_priority > 0) {
        lq_write_texts(writer, margin,
                       "  max_priority is lost: no argument or policy of a "
                       "quorum queue has it\n",
                       NULL);
    }
    lq_write_texts(writer, margin,
                   "attempt   v2, ms               broker, ms\n", NULL);
    for (size_t i = 0; i < logical->attempt_count; ++i) {
        const struct lq_attempt *const attempt = &logical->attempts[i];

        write_row(writer, margin, lq_digits(i + 1, digits),
                  attempt->delays_millis[0],
                  attempt->delays_millis[attempt->count - 1],
                  lq_native_delay(logical, i + 1));
    }
    write_row(writer, margin, "all", logical->min_wait_millis,
              logical->max_wait_millis, lq_native_wait(logical));
}

/* What the broker's way lacks, and what it adds. */
static void write_terms(struct lq_writer *writer,
                        const struct lq_policy_set *set, const char *margin)
{
    static const char *const lines[] = {
        "lost: delays grow by the same step instead of doubling, and have no",
        "  jitter; there is no bucket for each delay, to look into and to "
        "bound;",
        "  no x-retry-count or other header of the framework: the broker's",
        "  x-delivery-count counts, and messages that wait fill the queue "
        "itself",
        "gained: one queue, without retry exchange and buckets; nothing is",
        "  republished for a retry, so no crash can duplicate a message there",
        "how: basic.reject with requeue, or a connection that ends, is an "
        "attempt;",
        "  basic.nack with requeue waits for the first delay and is not "
        "counted,",
        "  so it can repeat for ever",
    };

    if (!set->is_native || set->native.count == 0) {
        return;
    }
    lq_write_text(writer, "\n");
    for (size_t i = 0; i < LQ_COUNT_OF(lines); ++i) {
        lq_write_texts(writer, margin, lines[i], "\n", NULL);
    }
}

/* Writes the definition as JSON, in a single-quoted word. */
static void write_definition(struct lq_writer *writer,
                             const struct lq_policy *policy)
{
    json_t *const definition =
        lq_arguments_json(policy->keys, policy->key_count);
    struct lq_arena arena;

    lq_arena_init(&arena);
    lq_write_text(writer, "'");
    lq_shell_inner(writer, lq_json_print(definition, 0, &arena));
    lq_write_text(writer, "'\n");
    if (arena.failed) {
        lq_writer_fail(writer, LQ_NOMEM);
    }
    lq_arena_free(&arena);
}

static void shell_policy(struct lq_writer *writer,
                         const struct lq_policy *policy, const char *vhost)
{
    lq_write_text(writer, "rabbitmqctl set_policy ");
    lq_shell_vhost(writer, vhost);
    lq_write_format(writer, " --apply-to %s --priority %" PRIu64 " \\\n    ",
                    policy->apply_to, (uint64_t)policy->priority);
    lq_shell_word(writer, policy->name);
    lq_write_text(writer, " \\\n    ");
    lq_shell_word(writer, policy->pattern);
    lq_write_text(writer, " \\\n    ");
    write_definition(writer, policy);
}

enum lq_status lq_policies_shell_render(const struct lq_policy_set *set,
                                        const struct lilyq_sink *sink)
{
    struct lq_writer writer;

    lq_writer_init(&writer, sink);
    for (size_t i = 0; i < count_of(set); ++i) {
        lq_write_text(&writer, i > 0 ? "\n" : "");
        /* comments are lines of their own: names have no line breaks */
        if (set->is_native) {
            write_native(&writer, &set->native.list[i], "# ");
        } else {
            lq_write_texts(&writer, "# ", purposes[policy_at(set, i)->kind],
                           "\n", NULL);
        }
        shell_policy(&writer, policy_at(set, i), set->vhost);
    }
    write_terms(&writer, set, "# ");
    return lq_writer_end(&writer);
}

enum lq_status lq_policies_text_render(const struct lq_policy_set *set,
                                       const struct lilyq_sink *sink)
{
    struct lq_writer writer;

    lq_writer_init(&writer, sink);
    for (size_t i = 0; i < count_of(set); ++i) {
        const struct lq_policy *const policy = policy_at(set, i);

        lq_write_text(&writer, i > 0 ? "\n" : "");
        lq_write_shown(&writer, policy->name);
        lq_write_format(&writer, " (priority %" PRIu64 "): %s\n",
                        (uint64_t)policy->priority, purposes[policy->kind]);
        for (size_t k = 0; k < policy->key_count; ++k) {
            const struct lq_argument *const key = &policy->keys[k];

            lq_write_between(&writer, "  ", key->key, "");
            if (key->type == LQ_LONGSTR || key->type == LQ_JSON) {
                lq_write_between(&writer, " = ", key->text, "\n");
            } else {
                lq_write_format(&writer, " = %" PRId64 "\n", key->number);
            }
        }
        lq_write_between(&writer, "  pattern ", policy->pattern, "\n");
        if (set->is_native) {
            write_native(&writer, &set->native.list[i], "  ");
            continue;
        }
        lq_write_format(&writer, "  for %zu queue%s:\n", policy->queue_count,
                        policy->queue_count == 1 ? "" : "s");
        for (size_t k = 0; k < policy->queue_count; ++k) {
            lq_write_between(&writer, "    ", policy->queues[k]->name, "\n");
        }
    }
    write_terms(&writer, set, "");
    return lq_writer_end(&writer);
}
