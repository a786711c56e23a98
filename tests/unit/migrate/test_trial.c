/* How long a Lily consumer may wait before it reconnects. */
#include "change/migrate/trial.h"

#include "plan/v2/plan.h"

#include "../v2/mirror.h"

static void finds_the_backoff_of_a_former_release(void **state)
{
    /* in seconds; the entry has two retries */
    static const struct {
        uint64_t planned;
        uint64_t buckets[4]; /* on the broker; 0: none */
        uint64_t expected;
    } rows[] = {
        {1, {1, 2}, 1},
        {40, {0}, 40},
        {40, {1, 2}, 40},
        {1, {60, 40}, 40},
        {20, {40}, 40},             /* the former bucket is planned too */
        {10, {10, 20, 35, 60}, 35}, /* apply has added the new buckets */
        {1, {3, 6, 50}, 50},     /* an even earlier release has left buckets */
        {1, {1, 2, 900}, 1},     /* no backoff is that long */
        {8, {8, 16, 32, 60}, 8}, /* the former release had more retries */
        {20, {20, 40, 60}, 20},
    };
    struct fixture *const fixture = *state;

    for (size_t i = 0; i < LQ_COUNT_OF(rows); ++i) {
        struct lq_entry entry = entry_at(1, "q");
        const struct lq_topology *plan = NULL;
        struct lq_live live;

        entry.retry_attempts = 2;
        entry.retry_backoff_millis = rows[i].planned * 1000;
        assert_int_equal(lq_plan_build(&entry, 1, &fixture->diags, &plan),
                         LQ_OK);
        lq_live_init(&live, "/", &fixture->arena);
        (void)mirror_other_queue(&live, "q2.retry.v2.200000ms");
        for (size_t k = 0; k < 4 && rows[i].buckets[k] > 0; ++k) {
            (void)mirror_other_queue(
                &live, lq_name_bucket_queue(live.arena, "q",
                                            rows[i].buckets[k] * 1000));
        }
        for (size_t k = 0; k < plan->queue_count; ++k) {
            const struct lq_queue *const queue = &plan->queues[k];

            assert_int_equal(
                lq_reconnect_backoff_of(queue, &live).first_millis,
                queue->role == LQ_ROLE_MAIN ? rows[i].expected * 1000 : 0);
        }
    }
}

static void lets_the_pause_grow_while_a_consumer_fails(void **state)
{
    const struct lq_reconnect_backoff backoff = {5, 60};

    (void)state;
    assert_int_equal(lq_reconnect_millis(backoff, 0, 1000), 5);
    assert_int_equal(lq_reconnect_millis(backoff, 999, 1000), 5);
    assert_int_equal(lq_reconnect_millis(backoff, 960, 1000), 40);
    assert_int_equal(lq_reconnect_millis(backoff, 100, 1000), 60);
    /* the clock of an earlier run's machine may be ahead */
    assert_int_equal(lq_reconnect_millis(backoff, 2000, 1000), 5);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(finds_the_backoff_of_a_former_release),
        TEST(lets_the_pause_grow_while_a_consumer_fails),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
