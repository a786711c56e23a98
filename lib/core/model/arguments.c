#include "core/model/arguments.h"

#include "core/base/text.h"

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
    {"x-member-placement-tag", QUORUM, LQ_DOES_MEMBER_PLACEMENT_TAG},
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
    {"x-stream-initial-offset", STREAM, LQ_DOES_STREAM_INITIAL_OFFSET},
    {"x-stream-max-segment-size-bytes", STREAM, LQ_DOES_ALWAYS},
};

/* The bit of a type; all bits if it is unknown. */
static unsigned type_bit(const char *type)
{
    if (lq_str_equal_or_null(type, "classic")) {
        return CLASSIC;
    }
    if (lq_str_equal_or_null(type, "quorum")) {
        return QUORUM;
    }
    return lq_str_equal_or_null(type, "stream") ? STREAM
                                                : CLASSIC | QUORUM | STREAM;
}

bool lq_queue_knows(struct lq_version broker, const char *type, const char *key)
{
    const unsigned types = type_bit(type);

    if (!lq_has_prefix(key, "x-")) {
        return false;
    }
    /* the letter after "x-" spares most comparisons */
    for (size_t i = 0; i < LQ_COUNT_OF(rows); ++i) {
        if (rows[i].key[2] == key[2] && (rows[i].types & types) &&
            lq_str_equal(rows[i].key, key) &&
            lq_broker_may(broker, rows[i].needs)) {
            return true;
        }
    }
    return false;
}

static bool is_known(struct lq_version broker, const char *key)
{
    for (size_t i = 0; i < LQ_COUNT_OF(rows); ++i) {
        if (lq_str_equal(rows[i].key, key) &&
            (rows[i].needs == LQ_DOES_ALWAYS ||
             lq_broker_does(broker, rows[i].needs))) {
            return true;
        }
    }
    return false;
}

bool lq_is_of_other_type(struct lq_version broker, const char *type,
                         const char *key)
{
    return !lq_queue_knows(broker, type, key) && is_known(broker, key);
}

bool lq_is_listed(const char *list, const char *word)
{
    if (!strstr(list, word)) {
        return false; /* the usual answer, and quicker to find */
    }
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
    return lq_is_listed("direct, fanout, headers, topic", type);
}

bool lq_has_exchange_type(struct lq_version broker, const char *type)
{
    if (lq_str_equal(type, "x-local-random")) {
        return lq_broker_does(broker, LQ_DOES_LOCAL_RANDOM_EXCHANGE);
    }
    if (lq_str_equal(type, "x-modulus-hash")) {
        return lq_broker_does(broker, LQ_DOES_MODULUS_HASH_EXCHANGE);
    }
    return lq_is_builtin_exchange_type(type);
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

bool lq_is_equivalent_age(struct lq_version broker, const char *a,
                          const char *b)
{
    const uint64_t seconds = lq_max_age_seconds(a);

    return !lq_broker_may(broker, LQ_DOES_COMPARES_AGE_AS_TEXT) &&
           seconds > 0 && seconds == lq_max_age_seconds(b);
}
