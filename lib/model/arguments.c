#include "model/arguments.h"

#include "base/text.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

enum { CLASSIC = 1 << 0, QUORUM = 1 << 1, STREAM = 1 << 2 };

/* An argument, which types of queues compare it, and since when. */
struct argument_row {
    const char *key;
    unsigned types;
    enum lq_behaviour needs;
};

static const struct argument_row rows[] = {
    {"x-consumer-disconnected-timeout", QUORUM,
     LQ_DOES_COMPARES_CONSUMER_TIMEOUTS},
    {"x-consumer-timeout", QUORUM, LQ_DOES_COMPARES_CONSUMER_TIMEOUTS},
    {"x-dead-letter-exchange", CLASSIC | QUORUM, LQ_DOES_ALWAYS},
    {"x-dead-letter-routing-key", CLASSIC | QUORUM, LQ_DOES_ALWAYS},
    {"x-dead-letter-strategy", QUORUM, LQ_DOES_ALWAYS},
    {"x-delayed-retry-max", QUORUM, LQ_DOES_DELAYED_RETRY},
    {"x-delayed-retry-min", QUORUM, LQ_DOES_DELAYED_RETRY},
    {"x-delayed-retry-type", QUORUM, LQ_DOES_DELAYED_RETRY},
    {"x-delivery-limit", QUORUM, LQ_DOES_ALWAYS},
    {"x-expires", CLASSIC | QUORUM, LQ_DOES_ALWAYS},
    {"x-initial-cluster-size", STREAM, LQ_DOES_ALWAYS},
    {"x-max-age", STREAM, LQ_DOES_ALWAYS},
    {"x-max-in-memory-bytes", QUORUM, LQ_DOES_ALWAYS},
    {"x-max-in-memory-length", QUORUM, LQ_DOES_ALWAYS},
    {"x-max-length", CLASSIC | QUORUM, LQ_DOES_ALWAYS},
    {"x-max-length-bytes", CLASSIC | QUORUM | STREAM, LQ_DOES_ALWAYS},
    {"x-max-priority", CLASSIC, LQ_DOES_ALWAYS},
    {"x-message-ttl", CLASSIC | QUORUM, LQ_DOES_ALWAYS},
    {"x-overflow", CLASSIC | QUORUM, LQ_DOES_ALWAYS},
    {"x-queue-leader-locator", QUORUM | STREAM, LQ_DOES_ALWAYS},
    {"x-queue-leader-locator", CLASSIC, LQ_DOES_CLASSIC_LEADER_LOCATOR},
    {"x-queue-master-locator", CLASSIC, LQ_DOES_ALWAYS},
    {"x-queue-mode", CLASSIC, LQ_DOES_ALWAYS},
    {"x-queue-type", CLASSIC | QUORUM | STREAM, LQ_DOES_ALWAYS},
    {"x-queue-version", CLASSIC, LQ_DOES_ALWAYS},
    {"x-quorum-initial-group-size", QUORUM, LQ_DOES_ALWAYS},
    {"x-single-active-consumer", CLASSIC | QUORUM, LQ_DOES_ALWAYS},
    {"x-stream-filter-size-bytes", STREAM, LQ_DOES_COMPARES_STREAM_FILTER_SIZE},
    {"x-stream-max-segment-size-bytes", STREAM, LQ_DOES_ALWAYS},
};

/* The bit of a type; all bits if it is unknown. */
static unsigned type_bit(const char *type)
{
    static const struct {
        const char *name;
        unsigned bit;
    } types[] = {{"classic", CLASSIC}, {"quorum", QUORUM}, {"stream", STREAM}};

    for (size_t i = 0; type && i < sizeof(types) / sizeof(types[0]); ++i) {
        if (lq_str_equal(type, types[i].name)) {
            return types[i].bit;
        }
    }
    return CLASSIC | QUORUM | STREAM;
}

bool lq_queue_knows(struct lq_version broker, const char *type, const char *key)
{
    const unsigned types = type_bit(type);

    for (size_t i = 0; i < sizeof(rows) / sizeof(rows[0]); ++i) {
        if ((rows[i].types & types) && lq_str_equal(rows[i].key, key) &&
            lq_broker_may(broker, rows[i].needs)) {
            return true;
        }
    }
    return false;
}

static bool is_known(struct lq_version broker, const char *key)
{
    for (size_t i = 0; i < sizeof(rows) / sizeof(rows[0]); ++i) {
        if (lq_str_equal(rows[i].key, key) &&
            (rows[i].needs == LQ_DOES_ALWAYS ||
             lq_broker_does(broker, rows[i].needs))) {
            return true;
        }
    }
    return false;
}

const char *lq_refused_argument(struct lq_version broker, const char *type,
                                const struct lq_queue *queue)
{
    for (size_t i = 0; i < queue->argument_count; ++i) {
        const char *const key = queue->arguments[i].key;

        if (!lq_queue_knows(broker, type, key) && is_known(broker, key)) {
            return key;
        }
    }
    return NULL;
}

/* Whether a list such as "a, b" has a word. */
static bool is_listed(const char *list, const char *word)
{
    while (*list) {
        const size_t length = strcspn(list, ",");

        if (strncmp(list, word, length) == 0 && word[length] == '\0') {
            return true;
        }
        list += length + strspn(list + length, ", ");
    }
    return false;
}

bool lq_is_builtin_exchange_type(const char *type)
{
    return is_listed("direct, fanout, headers, topic", type);
}

/* The values of an argument. A policy has the same key without "x-". */
struct value_rule {
    const char *key;
    unsigned owners; /* enum lq_argument_owner */
    enum lq_argument_type type;
    int64_t least;
    int64_t most;
    const char *words; /* of a string; NULL: any */
};

#define BOTH (LQ_OF_QUEUE | LQ_OF_POLICY)
#define INTEGER(least, most) LQ_INT64, least, most, NULL
#define FROM(least) INTEGER(least, INT64_MAX)
#define STRING(words) LQ_LONGSTR, 0, 0, words
#define TEN_YEARS_MILLIS INT64_C(315360000000)

static const struct value_rule value_rules[] = {
    {"alternate-exchange", LQ_OF_EXCHANGE | LQ_OF_POLICY, STRING(NULL)},
    {"ha-mode", LQ_OF_POLICY, STRING("all, exactly, nodes")},
    {"ha-sync-mode", LQ_OF_POLICY, STRING("automatic, manual")},
    {"x-consumer-timeout", BOTH, FROM(0)},
    {"x-dead-letter-exchange", BOTH, STRING(NULL)},
    {"x-dead-letter-routing-key", BOTH, STRING(NULL)},
    {"x-dead-letter-strategy", BOTH, STRING("at-most-once, at-least-once")},
    {"x-delayed-retry-max", BOTH, FROM(0)},
    {"x-delayed-retry-min", BOTH, FROM(0)},
    {"x-delayed-type", LQ_OF_EXCHANGE, STRING(NULL)},
    {"x-delivery-limit", BOTH, FROM(INT64_MIN)},
    {"x-expires", LQ_OF_QUEUE, INTEGER(1, TEN_YEARS_MILLIS)},
    {"x-expires", LQ_OF_POLICY, FROM(1)},
    {"x-initial-cluster-size", BOTH, FROM(1)},
    {"x-match", LQ_OF_BINDING, STRING("all, any, all-with-x, any-with-x")},
    {"x-max-age", BOTH, STRING(NULL)},
    {"x-max-in-memory-bytes", BOTH, FROM(0)},
    {"x-max-in-memory-length", BOTH, FROM(0)},
    {"x-max-length", BOTH, FROM(0)},
    {"x-max-length-bytes", BOTH, FROM(0)},
    {"x-max-priority", LQ_OF_QUEUE, INTEGER(0, 255)},
    {"x-message-ttl", LQ_OF_QUEUE, INTEGER(0, TEN_YEARS_MILLIS)},
    {"x-message-ttl", LQ_OF_POLICY, FROM(0)},
    {"x-overflow", BOTH,
     STRING("drop-head, reject-publish, reject-publish-dlx")},
    {"x-queue-leader-locator", BOTH,
     STRING("client-local, balanced, random, least-leaders, min-masters")},
    {"x-queue-master-locator", BOTH, STRING(NULL)},
    {"x-queue-mode", BOTH, STRING("default, lazy")},
    {"x-queue-type", LQ_OF_QUEUE, STRING("classic, quorum, stream")},
    {"x-queue-version", BOTH, INTEGER(1, 2)},
    {"x-quorum-initial-group-size", LQ_OF_QUEUE, FROM(1)},
    {"x-single-active-consumer", LQ_OF_QUEUE, LQ_BOOL, 0, 1, NULL},
    {"x-stream-filter-size-bytes", BOTH, INTEGER(16, 255)},
    {"x-stream-max-segment-size-bytes", BOTH, FROM(0)},
};

static const struct value_rule *find_rule(const char *key,
                                          enum lq_argument_owner owner)
{
    for (size_t i = 0; i < sizeof(value_rules) / sizeof(*value_rules); ++i) {
        const struct value_rule *const rule = &value_rules[i];
        const bool bare = owner == LQ_OF_POLICY && *rule->key == 'x';

        if ((rule->owners & owner) &&
            lq_str_equal(rule->key + (bare ? 2 : 0), key)) {
            return rule;
        }
    }
    return NULL;
}

bool lq_has_unknown_key(const struct lq_policy *policy)
{
    for (size_t i = 0; i < policy->key_count; ++i) {
        if (!find_rule(policy->keys[i].key, LQ_OF_POLICY)) {
            return true;
        }
    }
    return false;
}

uint64_t lq_max_age_seconds(const char *text)
{
    static const char units[] = "smhDMY";
    static const uint64_t seconds[] = {1, 60, 3600, 86400, 2592000, 31536000};
    const size_t digits = strspn(text, "0123456789");
    const char *const unit = strchr(units, text[digits]);

    if (digits > 11 || !unit || !*unit || text[digits + 1]) {
        return 0;
    }
    return strtoull(text, NULL, 10) * seconds[unit - units];
}

static const char *string_fault(const struct value_rule *rule, const char *text,
                                struct lq_arena *arena)
{
    if (lq_str_equal(rule->key, "x-max-age")) {
        return text && lq_max_age_seconds(text) > 0
                   ? NULL
                   : "a string such as '7D', in Y, M, D, h, m or s";
    }
    if (!rule->words) {
        return text ? NULL : "a string";
    }
    return text && is_listed(rule->words, text)
               ? NULL
               : lq_format(arena, "one of %s", rule->words);
}

const char *lq_argument_fault(const struct lq_argument *argument,
                              enum lq_argument_owner owner,
                              struct lq_arena *arena)
{
    const struct value_rule *const rule = find_rule(argument->key, owner);

    if (!rule) {
        return NULL;
    }
    if (rule->type == LQ_LONGSTR) {
        return string_fault(
            rule, argument->type == LQ_LONGSTR ? argument->text : NULL, arena);
    }
    if (argument->type != rule->type) {
        return rule->type == LQ_BOOL ? "true or false" : "an integer";
    }
    if (argument->number < rule->least) {
        return lq_format(arena, "at least %" PRId64, rule->least);
    }
    return argument->number > rule->most
               ? lq_format(arena, "at most %" PRId64, rule->most)
               : NULL;
}
