#include "compare/findings/compare.h"

#include "core/model/arguments.h"

#include "../v2/fixture.h"

struct row {
    const char *version;
    const char *type; /* of the queue */
    const char *key;
    bool compared;
};

static void assert_rows(const struct row *rows, size_t count)
{
    for (size_t i = 0; i < count; ++i) {
        if (lq_queue_knows(lq_version_of(rows[i].version), rows[i].type,
                           rows[i].key) != rows[i].compared) {
            fail_msg("%s on a %s queue of %s", rows[i].key, rows[i].type,
                     rows[i].version);
        }
    }
}

static void knows_what_each_type_of_queue_compares(void **state)
{
    static const struct row rows[] = {
        {"3.10.8", "classic", "x-message-ttl", true},
        {"3.10.8", "quorum", "x-message-ttl", true},
        {"3.10.8", "stream", "x-message-ttl", false},
        {"3.10.8", "classic", "x-queue-mode", true},
        {"3.10.8", "quorum", "x-queue-mode", false},
        {"3.10.8", "classic", "x-delivery-limit", false},
        {"3.10.8", "quorum", "x-delivery-limit", true},
        {"3.10.8", "quorum", "x-max-priority", false},
        {"3.10.8", "stream", "x-max-age", true},
        {"4.3.6", "classic", "x-foo", false},
        {"4.3.6", "classic", "", false},
        {"4.3.6", "classic", "X-Message-TTL", false},
    };

    (void)state;
    assert_rows(rows, COUNT(rows));
}

static void knows_since_when_it_is_compared(void **state)
{
    static const struct row rows[] = {
        {"3.10.8", "classic", "x-queue-leader-locator", false},
        {"4.0.5", "classic", "x-queue-leader-locator", true},
        {"3.10.8", "quorum", "x-queue-leader-locator", true},
        {"4.2.5", "quorum", "x-delayed-retry-type", false},
        {"4.3.6", "quorum", "x-delayed-retry-type", true},
        {"4.2.5", "quorum", "x-consumer-timeout", false},
        {"4.3.6", "quorum", "x-consumer-timeout", true},
        {"4.2.5", "stream", "x-stream-filter-size-bytes", false},
        {"4.3.6", "stream", "x-stream-filter-size-bytes", true},
    };

    (void)state;
    assert_rows(rows, COUNT(rows));
}

static void assumes_that_unknown_brokers_compare(void **state)
{
    static const struct row rows[] = {
        {NULL, "quorum", "x-delayed-retry-type", true},
        {NULL, NULL, "x-queue-mode", true},
        {NULL, "something new", "x-delivery-limit", true},
        {NULL, NULL, "x-foo", false},
    };

    (void)state;
    assert_rows(rows, COUNT(rows));
}

static void compares_one_argument_of_exchanges(void **state)
{
    (void)state;
    assert_true(lq_is_compared_exchange("alternate-exchange"));
    assert_false(lq_is_compared_exchange("x-delayed-type"));
}

static void ignores_the_width_of_integers(void **state)
{
    const struct lq_argument wide = {.type = LQ_INT64, .number = 5};
    const struct lq_argument narrow = {.type = LQ_INT32, .number = 5};
    const struct lq_live_argument five = {
        .type = LQ_LIVE_INTEGER, .text = "5", .number = 5};
    const struct lq_live_argument six = {
        .type = LQ_LIVE_INTEGER, .text = "6", .number = 6};

    (void)state;
    assert_true(lq_is_same_value(&wide, &five));
    assert_true(lq_is_same_value(&narrow, &five));
    assert_false(lq_is_same_value(&wide, &six));
}

static void distinguishes_types(void **state)
{
    static const struct lq_argument planned[] = {
        {.type = LQ_INT64, .number = 1},
        {.type = LQ_LONGSTR, .text = "1"},
        {.type = LQ_BOOL, .number = 1},
    };
    static const struct lq_live_argument there[] = {
        {.type = LQ_LIVE_INTEGER, .text = "1", .number = 1},
        {.type = LQ_LIVE_STRING, .text = "1"},
        {.type = LQ_LIVE_BOOL, .text = "true", .number = 1},
        {.type = LQ_LIVE_NUMBER, .text = "1.0"},
        {.type = LQ_LIVE_NULL, .text = "null"},
        {.type = LQ_LIVE_LIST, .text = "[1]"},
        {.type = LQ_LIVE_TABLE, .text = "{}"},
    };

    (void)state;
    for (size_t i = 0; i < COUNT(planned); ++i) {
        for (size_t j = 0; j < COUNT(there); ++j) {
            assert_int_equal(lq_is_same_value(&planned[i], &there[j]), i == j);
        }
    }
}

static void compares_texts_and_booleans(void **state)
{
    const struct lq_argument text = {.type = LQ_LONGSTR, .text = "quorum"};
    const struct lq_argument truth = {.type = LQ_BOOL, .number = 1};
    const struct lq_live_argument other = {.type = LQ_LIVE_STRING,
                                           .text = "Quorum"};
    const struct lq_live_argument wrong = {.type = LQ_LIVE_BOOL,
                                           .text = "false"};

    (void)state;
    assert_false(lq_is_same_value(&text, &other));
    assert_false(lq_is_same_value(&truth, &wrong));
}

static void newer_brokers_compare_ages_as_durations(void **state)
{
    static const struct {
        const char *version;
        const char *a;
        const char *b;
        bool equivalent;
    } rows[] = {
        {"4.3.6", "24h", "1D", true},  {"4.4", "60s", "1m", true},
        {"4.3.6", "30D", "1M", true},  {"4.3.6", "365D", "1Y", true},
        {"4.3.6", "12M", "1Y", false}, {"4.3.6", "25h", "1D", false},
        {"4.3.6", "1d", "2d", false},  {"4.3.5", "24h", "1D", false},
        {"4.3", "24h", "1D", false},   {NULL, "24h", "1D", false},
    };

    (void)state;
    for (size_t i = 0; i < COUNT(rows); ++i) {
        if (lq_is_equivalent_age(lq_version_of(rows[i].version), rows[i].a,
                                 rows[i].b) != rows[i].equivalent) {
            fail_msg("row %zu", i);
        }
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(knows_what_each_type_of_queue_compares),
        TEST(knows_since_when_it_is_compared),
        TEST(assumes_that_unknown_brokers_compare),
        TEST(compares_one_argument_of_exchanges),
        TEST(ignores_the_width_of_integers),
        TEST(distinguishes_types),
        TEST(compares_texts_and_booleans),
        TEST(newer_brokers_compare_ages_as_durations),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
