#include "render/tool.h"

#include "base/sha256.h"

#include <inttypes.h>
#include <string.h>

#define LETTERS "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ"
#define WORDS LETTERS "0123456789"

#define HASH_DIGITS ((size_t)8)

/* The largest integer up to which a double holds each one. */
#define EXACT_MAX (UINT64_C(1) << 53)

/* A label in the making. */
struct draft {
    char *text;
    size_t length;
    bool exact; /* it shows what the name is */
};

/* What stands for `count` characters between two words. */
static char bridge(const struct lq_label_rule *rule, const char *gap,
                   size_t count)
{
    if (count == 1 && *gap == '.') {
        return rule->dot;
    }
    if (count == 1 && *gap == '-') {
        return '-';
    }
    return rule->other;
}

static void add_gap(struct draft *draft, const struct lq_label_rule *rule,
                    const char *gap, size_t count)
{
    const bool within = draft->length > 0 && gap[count] != '\0';

    draft->exact &= within && count == 1 && strchr(".-", *gap);
    if (within) {
        draft->text[draft->length++] = bridge(rule, gap, count);
    }
}

static void add_words(struct draft *draft, const struct lq_label_rule *rule,
                      const char *name)
{
    while (*name) {
        const size_t word = strspn(name, WORDS);
        const size_t gap = strcspn(name + word, WORDS);

        memcpy(draft->text + draft->length, name, word);
        draft->length += word;
        if (gap > 0) {
            add_gap(draft, rule, name + word, gap);
        }
        name += word + gap;
    }
}

static void lower_capitals(struct draft *draft)
{
    for (size_t i = 0; i < draft->length; ++i) {
        if (draft->text[i] >= 'A' && draft->text[i] <= 'Z') {
            draft->text[i] = (char)(draft->text[i] - 'A' + 'a');
            draft->exact = false;
        }
    }
}

static bool begins_well(const struct draft *draft,
                        const struct lq_label_rule *rule)
{
    return draft->length > 0 &&
           (!rule->is_word || strchr(LETTERS, draft->text[0]));
}

/* Whether it looks as if it ended in a hash. */
static bool seems_marked(const struct draft *draft,
                         const struct lq_label_rule *rule)
{
    const size_t length = strlen(rule->mark);
    const char *const end = draft->text + draft->length;

    return draft->length > length + HASH_DIGITS &&
           strncmp(end - HASH_DIGITS - length, rule->mark, length) == 0 &&
           strspn(end - HASH_DIGITS, "0123456789abcdef") == HASH_DIGITS;
}

/* Shortens the label, which still ends in a word. */
static void shorten(struct draft *draft, size_t most)
{
    if (draft->length > most) {
        draft->length = most;
    }
    while (draft->length > 0 &&
           !strchr(WORDS, draft->text[draft->length - 1])) {
        --draft->length;
    }
}

static const char *mark(struct lq_arena *arena, struct draft *draft,
                        const struct lq_label_rule *rule, const char *hash)
{
    const char *const first = begins_well(draft, rule) ? "" : "x";

    shorten(draft,
            rule->most - strlen(first) - strlen(rule->mark) - HASH_DIGITS);
    return lq_format(arena, "%s%.*s%s%.*s", first, (int)draft->length,
                     draft->text, rule->mark, (int)HASH_DIGITS, hash);
}

const char *lq_label(struct lq_arena *arena, const struct lq_label_rule *rule,
                     const char *name, const char *detail)
{
    const struct lq_bytes identity[] = {lq_bytes_of(name), lq_bytes_of("\n"),
                                        lq_bytes_of(detail ? detail : "")};
    struct draft draft = {.text = lq_copy(arena, name, strlen(name)),
                          .exact = !detail};
    char hash[LQ_SHA256_TEXT];

    if (!draft.text) {
        return "";
    }
    add_words(&draft, rule, name);
    draft.text[draft.length] = '\0';
    if (rule->lower) {
        lower_capitals(&draft);
    }
    if (draft.exact && draft.length <= rule->most &&
        begins_well(&draft, rule) && !seems_marked(&draft, rule)) {
        return draft.text;
    }
    lq_sha256(identity, 3, hash);
    return mark(arena, &draft, rule, hash);
}

void lq_tool_write(const struct lq_tool_format *format, void *to,
                   const struct lq_policy_set *set,
                   const struct lq_topology *topology)
{
    for (size_t i = 0; i < set->own.count; ++i) {
        format->policy(to, &set->own.list[i]);
    }
    for (size_t i = 0; i < topology->exchange_count; ++i) {
        if (topology->exchanges[i].ownership == LQ_FRAMEWORK_MANAGED) {
            format->exchange(to, &topology->exchanges[i]);
        }
    }
    for (size_t i = 0; i < topology->queue_count; ++i) {
        if (topology->queues[i].ownership == LQ_FRAMEWORK_MANAGED) {
            format->queue(to, &topology->queues[i]);
        }
    }
    for (size_t i = 0; i < topology->binding_count; ++i) {
        if (topology->bindings[i].ownership == LQ_FRAMEWORK_MANAGED) {
            format->binding(to, &topology->bindings[i]);
        }
    }
}

static void check_entry(const struct lq_logical *logical, const char *tool,
                        struct lq_diags *diags)
{
    const struct lq_entry *const entry = logical->entry;
    const bool retries = logical->bucket_count > 0;
    const struct {
        enum lq_entry_field field;
        uint64_t value;
    } bounds[] = {
        {LQ_MAIN_MAX_MESSAGES, entry->main_max_messages},
        {LQ_MAIN_MAX_BYTES, entry->main_max_bytes},
        {LQ_RETRY_BUCKET_MAX_MESSAGES,
         retries ? entry->retry_bucket_max_messages : 0},
        {LQ_RETRY_BUCKET_MAX_BYTES,
         retries ? entry->retry_bucket_max_bytes : 0},
        {LQ_DEAD_LETTER_MAX_MESSAGES, entry->dead_letter_max_messages},
        {LQ_DEAD_LETTER_MAX_BYTES, entry->dead_letter_max_bytes},
    };

    for (size_t i = 0; i < sizeof(bounds) / sizeof(bounds[0]); ++i) {
        if (bounds[i].value > EXACT_MAX) {
            (void)lq_entry_error(diags, entry, bounds[i].field,
                                 "'%s' must be at most %" PRIu64
                                 " for %s, which rounds larger "
                                 "numbers, not %" PRIu64,
                                 lq_field_name(bounds[i].field), EXACT_MAX,
                                 tool, bounds[i].value);
        }
    }
}

void lq_tool_check(const struct lq_topology *topology, const char *tool,
                   struct lq_diags *diags)
{
    for (size_t i = 0; i < topology->logical_count; ++i) {
        if (lq_owner(&topology->logicals[i]) == LQ_FRAMEWORK_MANAGED) {
            check_entry(&topology->logicals[i], tool, diags);
        }
    }
}
