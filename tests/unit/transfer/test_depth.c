#include "messages/transfer/depth.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#define START 100000
#define UNKNOWN (-1)

static struct lq_depth begin(bool classic)
{
    return (struct lq_depth){
        .queue = "q", .classic = classic, .since = START, .active_at = START};
}

/* Takes a reading so many milliseconds after the start. */
static bool is_empty(struct lq_depth *depth, uint64_t millis, int total,
                     uint64_t ready)
{
    const struct lq_queue_totals totals = {
        .listed = true,
        .classic = depth->classic,
        .messages = {total != UNKNOWN, total > 0 ? (uint64_t)total : 0}};
    const struct lq_queue_stats stats = {.exists = true, .ready = ready};

    lq_depth_update(depth, &totals, &stats, START + millis);
    return depth->empty;
}

static void a_classic_queue_is_proven_empty_in_a_second(void **state)
{
    struct lq_depth depth = begin(true);

    (void)state;
    assert_false(is_empty(&depth, 999, 0, 0));
    assert_true(depth.fresh);
    assert_true(is_empty(&depth, 1000, 0, 0));
}

static void a_quorum_queue_must_outlast_its_tick(void **state)
{
    struct lq_depth depth = begin(false);

    (void)state;
    assert_false(is_empty(&depth, 5500, 0, 0));
    assert_false(depth.fresh);
    assert_true(is_empty(&depth, 7000, 0, 0));
}

static void a_changed_total_shows_the_tick(void **state)
{
    struct lq_depth depth = begin(false);

    (void)state;
    assert_false(is_empty(&depth, 2000, 9, 0));
    assert_false(is_empty(&depth, 2200, 0, 0));
    assert_true(depth.fresh);
    assert_true(is_empty(&depth, 3000, 0, 0));
}

static void a_ready_message_restarts_the_proof(void **state)
{
    struct lq_depth depth = begin(false);

    (void)state;
    assert_false(is_empty(&depth, 9000, 0, 4));
    assert_int_equal(depth.total.value, 4);
    assert_false(is_empty(&depth, 15000, 0, 0));
    assert_true(is_empty(&depth, 16000, 0, 0));
}

static void unknown_is_never_zero(void **state)
{
    struct lq_depth depth = begin(false);

    (void)state;
    assert_false(is_empty(&depth, 60000, UNKNOWN, 0));
    assert_false(depth.fresh || depth.total.known);
    assert_false(is_empty(&depth, 61000, 0, 0));
}

static void a_count_that_no_totals_confirm_becomes_unknown(void **state)
{
    struct lq_depth depth = begin(false);

    (void)state;
    assert_false(is_empty(&depth, 0, 0, 1000));
    assert_true(depth.is_doubted && depth.total.known);
    assert_false(is_empty(&depth, 7000, 0, 1000));
    assert_false(depth.fresh || depth.total.known);
    assert_false(is_empty(&depth, 7200, 3, 3));
    assert_false(depth.is_doubted);
    assert_true(depth.fresh && depth.total.value == 3);
}

static void new_messages_are_no_reason_for_an_unknown_count(void **state)
{
    struct lq_depth classic = begin(true);
    struct lq_depth quorum = begin(false);

    (void)state;
    assert_false(is_empty(&classic, 0, 0, 1) || classic.is_doubted);
    assert_false(is_empty(&quorum, 0, 0, 1));
    assert_false(is_empty(&quorum, 4000, 0, 0));
    assert_false(is_empty(&quorum, 8000, 0, 1));
    assert_true(quorum.fresh && quorum.total.known);
}

static void a_queue_that_reappears_needs_a_new_proof(void **state)
{
    const struct lq_queue_stats missing = {.exists = false};
    struct lq_depth depth = begin(false);

    (void)state;
    lq_depth_update(&depth, &depth.totals, &missing, START + 60000);
    assert_true(depth.empty);
    assert_false(is_empty(&depth, 61000, 0, 0));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_classic_queue_is_proven_empty_in_a_second),
        cmocka_unit_test(a_quorum_queue_must_outlast_its_tick),
        cmocka_unit_test(a_changed_total_shows_the_tick),
        cmocka_unit_test(a_ready_message_restarts_the_proof),
        cmocka_unit_test(unknown_is_never_zero),
        cmocka_unit_test(a_count_that_no_totals_confirm_becomes_unknown),
        cmocka_unit_test(new_messages_are_no_reason_for_an_unknown_count),
        cmocka_unit_test(a_queue_that_reappears_needs_a_new_proof),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
