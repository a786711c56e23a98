#include "messages/transfer/delayed.h"

#include "core/model/table.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#define START 100000
#define HOUR 3600000

/* A quorum queue that is read at the start, and again `millis` later. */
struct row {
    const char *version;
    uint64_t millis;
    uint64_t held;
    struct lq_held_stats stats;
    struct lq_queue_limits limits;
    uint64_t drain_millis;
    bool is_lenient;
};

static enum lq_delayed_verdict verdict(struct row row)
{
    const struct lq_queue_totals totals = {.listed = true,
                                           .messages = {true, row.held},
                                           .ready.known = true,
                                           .unacked.known = true};
    const struct lq_queue_stats stats = {.exists = true};
    struct lq_depth depth = {.queue = "q", .since = START, .active_at = START};

    lq_depth_update(&depth, &totals, &stats, START);
    lq_depth_update(&depth, &totals, &stats, START + row.millis);
    row.limits.known = true;
    return lq_delayed_judge(&(struct lq_delayed_query){&depth, &row.limits,
                                                       row.drain_millis,
                                                       row.is_lenient},
                            &row.stats, lq_version_of(row.version));
}

static void old_totals_prove_nothing_where_publishers_can_delay(void **state)
{
    (void)state;
    assert_int_equal(verdict((struct row){.version = "4.4.2", .millis = 5000}),
                     LQ_DELAYED_OPEN);
    assert_int_equal(verdict((struct row){.version = "4.4.2", .millis = 6000}),
                     LQ_DELAYED_PASS);
    assert_int_equal(verdict((struct row){.version = "4.3.6"}),
                     LQ_DELAYED_PASS);
    assert_int_equal(verdict((struct row){.version = "4.2.5", .held = 3}),
                     LQ_DELAYED_PASS);
}

static void the_last_message_must_be_due_within_the_wait(void **state)
{
    struct row row = {.version = "4.4.2",
                      .millis = 6000,
                      .held = 3,
                      .stats = {.delayed = 3, .due_in_millis = 30000}};

    (void)state;
    assert_int_equal(verdict(row), LQ_DELAYED_PASS);
    ++row.stats.due_in_millis;
    assert_int_equal(verdict(row), LQ_DELAYED_TOO_LATE);
    row.limits.has_delayed_retry = true;
    assert_int_equal(verdict(row), LQ_DELAYED_PASS);
    row.stats.due_in_millis = HOUR;
    assert_int_equal(verdict(row), LQ_DELAYED_TOO_LATE);
    row.drain_millis = HOUR;
    assert_int_equal(verdict(row), LQ_DELAYED_PASS);
}

static void old_statistics_refuse_nothing(void **state)
{
    struct row row = {.version = "4.4.2",
                      .millis = 6000,
                      .stats = {.delayed = 3, .due_in_millis = HOUR}};

    (void)state;
    assert_int_equal(verdict(row), LQ_DELAYED_PASS);
    row.held = 5;
    assert_int_equal(verdict(row), LQ_DELAYED_OPEN);
    row.stats = (struct lq_held_stats){.dead_letters = 5};
    assert_int_equal(verdict(row), LQ_DELAYED_PASS);
}

static void without_statistics_the_time_is_unknown(void **state)
{
    struct row row = {.version = "4.4.2", .millis = 15000, .held = 3};

    (void)state;
    assert_int_equal(verdict(row), LQ_DELAYED_UNKNOWN);
    row.is_lenient = true;
    assert_int_equal(verdict(row), LQ_DELAYED_UNKNOWN);
    row.limits.at_least_once = true;
    assert_int_equal(verdict(row), LQ_DELAYED_PASS);
    row.is_lenient = false;
    assert_int_equal(verdict(row), LQ_DELAYED_UNKNOWN);
    row.drain_millis = HOUR;
    assert_int_equal(verdict(row), LQ_DELAYED_PASS);
    row.drain_millis = 0;
    row.version = "4.3.6";
    assert_int_equal(verdict(row), LQ_DELAYED_PASS);
}

/* Of a message whose header has this type, and a value of eight bytes. */
static int64_t time_of(enum lq_field_type type, uint32_t high, uint32_t low)
{
    uint8_t bytes[64] = {0x20, 0x00}; /* the flag of the headers */
    uint8_t *end = lq_put_name(bytes + 6, "x-opt-delivery-time", type);

    end = lq_put_u32(lq_put_u32(end, high), low);
    (void)lq_close_table(bytes + 2, end);
    return lq_delivery_time(
        &(struct lq_message){.properties = {bytes, (size_t)(end - bytes)}});
}

static void only_an_integer_or_a_timestamp_is_a_time(void **state)
{
    (void)state;
    assert_int_equal(time_of(LQ_FIELD_INT64, 1, 5), (INT64_C(1) << 32) + 5);
    assert_int_equal(time_of(LQ_FIELD_INT64, UINT32_MAX, 0), 0);
    assert_int_equal(time_of(LQ_FIELD_TIMESTAMP, 0, 5), 5000);
    assert_int_equal(time_of(LQ_FIELD_TIMESTAMP, UINT32_MAX, 0), INT64_MAX);
    assert_int_equal(time_of(LQ_FIELD_DOUBLE, 1, 5), 0);
    assert_int_equal(time_of(LQ_FIELD_LONG_STRING, 4, 0x39393939), 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(old_totals_prove_nothing_where_publishers_can_delay),
        cmocka_unit_test(the_last_message_must_be_due_within_the_wait),
        cmocka_unit_test(old_statistics_refuse_nothing),
        cmocka_unit_test(without_statistics_the_time_is_unknown),
        cmocka_unit_test(only_an_integer_or_a_timestamp_is_a_time),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
