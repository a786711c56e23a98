#include "render/policies.h"

#include "base/buffer.h"
#include "render/plan.h"
#include "render/text.h"
#include "json/write.h"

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

/* The members that a policy has in a definitions file. */
static void write_policy(struct lq_json *json,
                         const struct lq_policy *policy, const char *vhost)
{
    lq_json_object_begin(json, NULL);
    lq_json_text(json, "vhost", vhost);
    lq_json_text(json, "name", policy->name);
    lq_json_own_policy(json, policy);
    lq_json_object_end(json);
}

void lq_json_policies(struct lq_json *json, const struct lq_policy_set *set)
{
    lq_json_lines_begin(json, "policies");
    for (size_t i = 0; i < count_of(set); ++i) {
        write_policy(json, policy_at(set, i), set->vhost);
    }
    lq_json_lines_end(json);
}

static void write_attempt(struct lq_json *json,
                          const struct lq_native_retry *retry, size_t number)
{
    const struct lq_attempt *const attempt =
        &retry->logical->attempts[number - 1];

    lq_json_object_begin(json, NULL);
    lq_json_count(json, "attempt", number);
    lq_json_array_begin(json, "v2_millis");
    for (size_t i = 0; i < attempt->count; ++i) {
        lq_json_count(json, NULL, attempt->delays_millis[i]);
    }
    lq_json_array_end(json);
    lq_json_count(json, "native_millis",
                  lq_native_delay(retry->logical, number));
    lq_json_object_end(json);
}

/* The arguments to declare the queue with, which no policy can set. */
static void write_arguments(struct lq_json *json, const struct lq_entry *entry)
{
    lq_json_object_begin(json, "arguments");
    lq_json_text(json, "x-queue-type", "quorum");
    if (entry->single_active_consumer) {
        lq_json_bool(json, "x-single-active-consumer", true);
    }
    lq_json_object_end(json);
}

static void write_retry(struct lq_json *json,
                        const struct lq_native_retry *retry)
{
    const struct lq_logical *const logical = retry->logical;

    lq_json_object_begin(json, NULL);
    lq_json_text(json, "logical_queue", logical->entry->name);
    lq_json_text(json, "queue", retry->queue);
    write_arguments(json, logical->entry);
    lq_json_text(json, "exchange", logical->entry->exchange_name);
    lq_json_text(json, "routing_key", logical->entry->routing_key);
    lq_json_text(json, "policy", retry->policy.name);
    lq_json_array_begin(json, "attempts");
    for (size_t i = 1; i <= logical->attempt_count; ++i) {
        write_attempt(json, retry, i);
    }
    lq_json_array_end(json);
    lq_json_count(json, "v2_min_wait_millis", logical->min_wait_millis);
    lq_json_count(json, "v2_max_wait_millis", logical->max_wait_millis);
    lq_json_count(json, "native_wait_millis", lq_native_wait(logical));
    lq_json_object_end(json);
}

static void write_retries(struct lq_json *json,
                          const struct lq_native_retries *retries)
{
    lq_json_lines_begin(json, "native_retry");
    for (size_t i = 0; i < retries->count; ++i) {
        write_retry(json, &retries->list[i]);
    }
    lq_json_lines_end(json);
}

enum lq_status lq_policies_json_render(const struct lq_policy_set *set,
                                       const struct lilyq_sink *sink)
{
    struct lq_json json;

    lq_json_begin_format(&json, sink, "lilyq-policies");
    lq_json_text(&json, "topology_version", "v2");
    lq_json_policies(&json, set);
    if (set->is_native) {
        write_retries(&json, &set->native);
    }
    return lq_json_end(&json);
}

/* What the policies of a kind do, in a few words. */
static const char *purpose_of(enum lq_policy_kind kind)
{
    static const char *const purposes[] = {
        [LQ_POLICY_AT_LEAST_ONCE] =
            "keeps a message until its dead-letter target has it",
        [LQ_POLICY_DLQ] = "says when quorum DLQs drop a message, if ever",
        [LQ_POLICY_DLQ_CLASSIC] = "says when classic DLQs drop a message",
        [LQ_POLICY_NATIVE_RETRY] = "retries by the broker itself"};

    return purposes[kind];
}

#define CELL_BYTES 48

/* "800 to 1200", or one number */
static void format_range(uint64_t least, uint64_t most, char *out)
{
    if (least == most) {
        (void)snprintf(out, CELL_BYTES, "%" PRIu64, least);
    } else {
        (void)snprintf(out, CELL_BYTES, "%" PRIu64 " to %" PRIu64, least, most);
    }
}

static void write_row(struct lq_writer *writer, const char *margin,
                      const char *const *cells)
{
    /* two blanks between the cells, a line feed and the end */
    char line[3 * CELL_BYTES + 4];

    (void)snprintf(line, sizeof(line), "%-9s %-20s %s\n", cells[0], cells[1],
                   cells[2]);
    lq_write_texts(writer, margin, line, NULL);
}

static void write_numbers(struct lq_writer *writer, const char *margin,
                          const char *label, const uint64_t *numbers)
{
    char range[CELL_BYTES];
    char native[CELL_BYTES];
    const char *const cells[] = {label, range, native};

    format_range(numbers[0], numbers[1], range);
    format_range(numbers[2], numbers[2], native);
    write_row(writer, margin, cells);
}

static void write_delays(struct lq_writer *writer, const char *margin,
                         const struct lq_logical *logical)
{
    char label[CELL_BYTES];

    for (size_t i = 0; i < logical->attempt_count; ++i) {
        const struct lq_attempt *const attempt = &logical->attempts[i];
        const uint64_t numbers[] = {
            attempt->delays_millis[0],
            attempt->delays_millis[attempt->count - 1],
            lq_native_delay(logical, i + 1),
        };

        (void)snprintf(label, sizeof(label), "%zu", i + 1);
        write_numbers(writer, margin, label, numbers);
    }
}

/* The queue that takes the place of the main queue. */
static void write_native_queue(struct lq_writer *writer, const char *margin,
                               const struct lq_native_retry *retry)
{
    const struct lq_entry *const entry = retry->logical->entry;

    lq_write_texts(writer, margin, "the queue '", NULL);
    lq_write_shown(writer, retry->queue);
    lq_write_text(writer, "' in place of '");
    lq_write_shown(writer, entry->name);
    lq_write_texts(writer, "':\n", margin, "  bind it to '", NULL);
    lq_write_shown(writer, entry->exchange_name);
    lq_write_text(writer, "' with key '");
    lq_write_shown(writer, entry->routing_key);
    lq_write_texts(writer, "'\n", margin,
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
}

/*
 * The retries of both ways, attempt by attempt; each line begins with `margin`.
 */
static void write_native(struct lq_writer *writer,
                         const struct lq_native_retry *retry,
                         const char *margin)
{
    static const char *const heads[] = {"attempt", "v2, ms", "broker, ms"};
    const struct lq_logical *const logical = retry->logical;
    const uint64_t totals[] = {logical->min_wait_millis,
                               logical->max_wait_millis,
                               lq_native_wait(logical)};

    write_native_queue(writer, margin, retry);
    write_row(writer, margin, heads);
    write_delays(writer, margin, logical);
    write_numbers(writer, margin, "all", totals);
}

/* What the broker's way lacks, and what it adds. */
static void write_terms(struct lq_writer *writer, const char *margin)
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

    for (size_t i = 0; i < sizeof(lines) / sizeof(lines[0]); ++i) {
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
    lq_write_text(writer, " --apply-to queues --priority ");
    lq_write_number(writer, (uint64_t)policy->priority);
    lq_write_text(writer, " \\\n    ");
    lq_shell_word(writer, policy->name);
    lq_write_text(writer, " \\\n    ");
    lq_shell_word(writer, policy->pattern);
    lq_write_text(writer, " \\\n    ");
    write_definition(writer, policy);
}

/* Comments are lines of their own: names have no line breaks. */
static void write_comments(struct lq_writer *writer,
                           const struct lq_policy_set *set, size_t index)
{
    const struct lq_policy *const policy = policy_at(set, index);

    if (set->is_native) {
        write_native(writer, &set->native.list[index], "# ");
        return;
    }
    lq_write_texts(writer, "# ", purpose_of(policy->kind), "\n", NULL);
}

enum lq_status lq_policies_shell_render(const struct lq_policy_set *set,
                                        const struct lilyq_sink *sink)
{
    struct lq_writer writer;

    lq_writer_init(&writer, sink);
    for (size_t i = 0; i < count_of(set); ++i) {
        lq_write_text(&writer, i > 0 ? "\n" : "");
        write_comments(&writer, set, i);
        shell_policy(&writer, policy_at(set, i), set->vhost);
    }
    if (set->is_native && set->native.count > 0) {
        lq_write_text(&writer, "\n");
        write_terms(&writer, "# ");
    }
    return lq_writer_end(&writer);
}

static void write_value(struct lq_writer *writer, const struct lq_argument *key)
{
    char digits[24];

    (void)snprintf(digits, sizeof(digits), "%" PRId64, key->number);
    lq_write_texts(writer, "  ", key->key, " = ", NULL);
    lq_write_shown(writer, key->type == LQ_LONGSTR ? key->text : digits);
    lq_write_text(writer, "\n");
}

static void write_head(struct lq_writer *writer,
                       const struct lq_policy *policy)
{
    lq_write_shown(writer, policy->name);
    lq_write_text(writer, " (priority ");
    lq_write_number(writer, (uint64_t)policy->priority);
    lq_write_texts(writer, "): ", purpose_of(policy->kind), "\n", NULL);
    for (size_t i = 0; i < policy->key_count; ++i) {
        write_value(writer, &policy->keys[i]);
    }
    lq_write_text(writer, "  pattern ");
    lq_write_shown(writer, policy->pattern);
    lq_write_text(writer, "\n");
}

static void write_queues(struct lq_writer *writer,
                         const struct lq_policy *policy)
{
    lq_write_text(writer, "  for ");
    lq_write_number(writer, policy->queue_count);
    lq_write_text(writer,
                  policy->queue_count == 1 ? " queue:\n" : " queues:\n");
    for (size_t i = 0; i < policy->queue_count; ++i) {
        lq_write_text(writer, "    ");
        lq_write_shown(writer, policy->queues[i]->name);
        lq_write_text(writer, "\n");
    }
}

enum lq_status lq_policies_text_render(const struct lq_policy_set *set,
                                       const struct lilyq_sink *sink)
{
    struct lq_writer writer;

    lq_writer_init(&writer, sink);
    for (size_t i = 0; i < count_of(set); ++i) {
        const struct lq_policy *const policy = policy_at(set, i);

        lq_write_text(&writer, i > 0 ? "\n" : "");
        write_head(&writer, policy);
        if (set->is_native) {
            write_native(&writer, &set->native.list[i], "  ");
        } else {
            write_queues(&writer, policy);
        }
    }
    if (set->is_native && set->native.count > 0) {
        lq_write_text(&writer, "\n");
        write_terms(&writer, "");
    }
    return lq_writer_end(&writer);
}
