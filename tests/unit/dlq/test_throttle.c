#include "messages/dlq/targets.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdint.h>

#include <cmocka.h>

#define RETRY_MILLIS 7000

/* A queue for 100 messages of 10 bytes, and whether it takes one more. */
static const struct row {
    const char *name;
    uint64_t ready;
    uint64_t due;
    uint64_t other_due;
    uint64_t consumers;
    uint64_t waited_millis;
    bool may_wait;
    bool has_room;
} rows[] = {
    {"the last place beside retries", 44, 30, 30, 1, 0, false, true},
    {"the room of publishers", 45, 30, 30, 1, 0, false, false},
    {"the place of a retry", 70, 30, 30, 1, 0, false, false},
    {"without retries, the broker refuses", 100, 0, 0, 1, 0, false, true},
    {"up to half", 49, 0, 0, 1, 0, true, true},
    {"over half", 50, 0, 0, 1, 0, true, false},
    {"up to three quarters with retries", 24, 50, 0, 1, 0, true, true},
    {"over three quarters with retries", 25, 50, 50, 1, 0, true, false},
    {"one message beside old retries", 0, 90, 90, 1, 0, true, true},
    {"no second message", 1, 90, 90, 1, RETRY_MILLIS + 1, true, false},
    {"retries that add up", 0, 75, 10, 1, RETRY_MILLIS, true, false},
    {"retries that need all room", 0, 100, 100, 1, 0, true, false},
    {"the run's own failures, however long", 0, 75, 0, 1, 999999, true, false},
    {"a steady backlog", 65, 0, 0, 1, 16000, true, true},
    {"a steady backlog of three quarters", 75, 0, 0, 1, 16000, true, false},
    {"steady retries", 0, 500, 500, 1, RETRY_MILLIS + 1, true, true},
    {"the same without a consumer", 0, 500, 500, 0, RETRY_MILLIS + 1, true,
     false},
};

static void check_rows(struct lq_queue_limits limits)
{
    for (size_t i = 0; i < sizeof(rows) / sizeof(*rows); ++i) {
        const struct row *const row = &rows[i];
        struct lq_target_queue target = {
            .info.limits = limits,
            .inflow.own.consumers = row->consumers,
            .throttle = {.may_wait = row->may_wait,
                         .waits = row->may_wait,
                         .retry_millis = RETRY_MILLIS,
                         .other_due = row->other_due,
                         .used = {row->ready, 10 * row->ready},
                         .due = {row->due, 10 * row->due}}};

        (void)lq_throttle_has_room(&target, 10, 1);
        if (lq_throttle_has_room(&target, 10, 1 + row->waited_millis) !=
            row->has_room) {
            fail_msg("%s", row->name);
        }
    }
}

static void leaves_room_by_count(void **state)
{
    (void)state;
    check_rows(
        (struct lq_queue_limits){.messages = 100, .bytes = LQ_UNLIMITED});
}

static void leaves_room_by_bytes(void **state)
{
    (void)state;
    check_rows(
        (struct lq_queue_limits){.messages = LQ_UNLIMITED, .bytes = 1000});
}

static void pushes_out_no_message_without_retries_either(void **state)
{
    struct lq_target_queue target = {.info.limits = {.drops_head = true,
                                                     .messages = 100,
                                                     .bytes = LQ_UNLIMITED},
                                     .throttle.used.messages = 100};

    (void)state;
    assert_false(lq_throttle_has_room(&target, 10, 1));
}

static void begins_to_wait_when_publishers_take_the_room(void **state)
{
    struct lq_target_queue target = {
        .info.limits = {.messages = 100, .bytes = LQ_UNLIMITED},
        .inflow.own.consumers = 1,
        .throttle = {.may_wait = true, .used.messages = 74}};

    (void)state;
    assert_true(lq_throttle_has_room(&target, 10, 1));
    target.throttle.used.messages = 75;
    target.inflow.own.consumers = 0;
    assert_true(lq_throttle_has_room(&target, 10, 1));
    target.inflow.own.consumers = 1;
    assert_false(lq_throttle_has_room(&target, 10, 1));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(leaves_room_by_count),
        cmocka_unit_test(leaves_room_by_bytes),
        cmocka_unit_test(pushes_out_no_message_without_retries_either),
        cmocka_unit_test(begins_to_wait_when_publishers_take_the_room),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
