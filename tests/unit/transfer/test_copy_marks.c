#include "messages/transfer/copy_marks.h"
#include "messages/transfer/order.h"
#include "messages/transfer/room.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#define NOW INT64_C(1800000000000)

static void a_copy_never_expires_before_its_original(void **state)
{
    (void)state;
    assert_int_equal(lq_copy_deadline(UINT64_MAX, NOW + 5, NOW), 0);
    assert_int_equal(lq_copy_deadline(1000, 0, NOW), NOW + 1000);
    assert_int_equal(lq_copy_deadline(1000, NOW + 5, NOW), NOW + 5);
    assert_int_equal(lq_copy_deadline(1000, NOW - 5, NOW), NOW - 5);
    assert_int_equal(lq_copy_deadline(1000, NOW - 3600000, NOW), NOW + 1000);
}

static void marks_count_in_their_own_queue_only(void **state)
{
    static const uint8_t expires_in_900[] = {1, 0, 3, '9', '0', '0'};
    const struct lq_message original = {
        .exchange = lq_bytes_of("dlx"),
        .routing_key = lq_bytes_of("paid"),
        .properties = {expires_in_900, sizeof(expires_in_900)}};
    const struct lq_copy_marks marks = {"dead", &original, NOW + 40, NOW};
    struct lq_message copy = {.routing_key = lq_bytes_of("dead"),
                              .properties = original.properties};
    struct lq_message moved;
    struct lq_arena arena;

    (void)state;
    lq_arena_init(&arena);
    lq_copy_mark(&marks, &copy, &arena);
    assert_int_equal(lq_message_ttl(&copy, UINT64_MAX), 40);
    moved = copy;
    assert_int_equal(lq_copy_unmark("other", &moved, &arena), 0);
    assert_int_equal(moved.exchange.length, 0);
    assert_int_equal(lq_copy_unmark("dead", &copy, &arena), NOW + 40);
    assert_int_equal(lq_message_ttl(&copy, UINT64_MAX), 900);
    assert_true(lq_bytes_equal(copy.exchange, original.exchange));
    assert_true(lq_bytes_equal(copy.routing_key, original.routing_key));
    lq_arena_free(&arena);
}

static void statistics_that_miss_messages_show_no_room(void **state)
{
    (void)state;
    assert_false(lq_room_used(5, 4, 400).known);
    assert_false(lq_room_used(5, 5, 0).known);
    assert_int_equal(lq_room_used(5, 6, 600).value, 600);
    assert_true(lq_room_used(0, 0, 0).known);
}

static void a_search_skips_what_earlier_reads_held(void **state)
{
    (void)state;
    assert_int_equal(lq_order_search_size(1, 1), 1);
    assert_int_equal(lq_order_search_size(17, 10), 17);
    assert_int_equal(lq_order_search_size(1, 100), 50);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_copy_never_expires_before_its_original),
        cmocka_unit_test(marks_count_in_their_own_queue_only),
        cmocka_unit_test(statistics_that_miss_messages_show_no_room),
        cmocka_unit_test(a_search_skips_what_earlier_reads_held),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
