#include "core/routing/naming.h"

#include "core/base/ascii.h"
#include "core/base/text.h"

#include <stdio.h>
#include <string.h>

/* The longest queue name, with its NUL. */
#define NAME_SIZE 256

/* Words that accompany a hint, as in "dead-letter-queue", and all others. */
enum { FILLER = 1 << 5, OTHER = 1 << 6 };

static const struct {
    unsigned hint;
    const char *words[17]; /* up to a NULL */
} vocabulary[] = {
    {LQ_HINT_RETRY, {"retry", "retries", "requeue", "redelivery", "backoff"}},
    {LQ_HINT_DELAY,
     {"delay", "delayed", "defer", "deferred", "wait", "waiting", "hold",
      "later", "scheduled", "ttl"}},
    {LQ_HINT_DLQ,
     {"dlq", "dlx", "dead", "deadletter", "deadletters", "deadletterqueue",
      "poison"}},
    {LQ_HINT_FAILURE,
     {"parkinglot", "parking", "parked", "error", "errors", "failed",
      "failures", "rejected", "skipped", "quarantine", "fail", "failure",
      "reject", "rejects", "invalid", "trash"}},
    {FILLER, {"exchange", "letter", "letters", "lot", "queue", "q", "v"}},
};

static const char *const level_prefixes[] = {
    "celery_delayed_", "nsb.delay-level-", "nsb.v2.delay-level-"};

static bool is_lower(char c)
{
    return (c >= 'a' && c <= 'z') || (unsigned char)c >= 0x80;
}

/* A word ends at punctuation, a digit, or the next capital of camelCase. */
static size_t word_length(const char *text)
{
    size_t length = 0;

    while (text[length] >= 'A' && text[length] <= 'Z') {
        ++length;
    }
    while (is_lower(text[length])) {
        ++length;
    }
    return length;
}

static unsigned hint_of(const char *word, size_t length)
{
    const char first = lq_ascii_lower(*word); /* spares most comparisons */

    for (size_t i = 0; i < LQ_COUNT_OF(vocabulary); ++i) {
        for (const char *const *at = vocabulary[i].words; *at; ++at) {
            if (**at == first && lq_ascii_is_word(word, length, *at)) {
                return vocabulary[i].hint;
            }
        }
    }
    return OTHER;
}

bool lq_name_has_word(const char *name, const char *word)
{
    while (*name) {
        const size_t length = word_length(name);

        if (lq_ascii_is_word(name, length, word)) {
            return true;
        }
        name += length > 0 ? length : 1;
    }
    return false;
}

/* The hints of the words that start before `end`. */
static unsigned hints_in(const char *text, const char *end)
{
    unsigned hints = 0;

    while (text < end) {
        const size_t length = word_length(text);

        hints |= length > 0 ? hint_of(text, length) : 0;
        text += length > 0 ? length : 1;
    }
    return hints;
}

/* Whether words say "dead-letter queue" and nothing else. */
static bool is_only_dead(unsigned hints)
{
    return (hints & LQ_HINT_DEAD) && !(hints & (OTHER | LQ_HINT_WAITING));
}

unsigned lq_name_hints(const char *name)
{
    const unsigned hints = hints_in(name, name + strlen(name));

    for (size_t i = 0; i < LQ_COUNT_OF(level_prefixes); ++i) {
        if (strstr(name, level_prefixes[i])) {
            return LQ_HINT_LEVEL;
        }
    }
    /* NServiceBus and Rebus call theirs "error". */
    if (is_only_dead(hints) ||
        lq_str_equal(name, "EasyNetQ_Default_Error_Queue")) {
        return LQ_HINT_DLQ;
    }
    return hints & (LQ_HINT_WAITING | LQ_HINT_DEAD);
}

/* Finds "orders", or "orders.queue", for the first bytes of "orders.dlq". */
static void *find_stem(const struct lq_map *queues, const char *name,
                       int length)
{
    char stem[NAME_SIZE + sizeof("queue")];

    (void)snprintf(stem, sizeof(stem), "%.*s", length, name);
    void *found = lq_map_get(queues, stem);
    if (!found) {
        (void)snprintf(stem, sizeof(stem), "%.*squeue", length + 1, name);
        found = lq_map_get(queues, stem);
    }
    return found;
}

void *lq_name_origin(const struct lq_map *queues, const char *name)
{
    const size_t length = strlen(name);
    void *found = NULL;

    for (size_t i = length < NAME_SIZE ? length : 0; i-- > 1 && !found;) {
        if (!strchr("._-:/@ ", name[i])) {
            continue;
        }
        if (is_only_dead(hints_in(name + i, name + length))) {
            found = find_stem(queues, name, (int)i);
        }
        if (!found && is_only_dead(hints_in(name, name + i))) {
            found = lq_map_get(queues, name + i + 1);
        }
    }
    return found;
}

bool lq_name_is_like(const char *name, const char *pattern)
{
    const char *after = NULL; /* what follows the last '*' so far */
    const char *from = NULL;  /* where that has been tried last */

    while (*name) {
        if (*pattern == '*') {
            after = ++pattern;
            from = name;
        } else if (*pattern == *name) {
            ++pattern;
            ++name;
        } else if (after) {
            pattern = after;
            name = ++from;
        } else {
            return false;
        }
    }
    return !pattern[strspn(pattern, "*")];
}
