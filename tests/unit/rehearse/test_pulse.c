/* What a rehearsal knows of how long messages were held up. */
#include "change/rehearse/pulse.h"

#include "../v2/fixture.h"

static struct lq_pulse make_pulse(void **state)
{
    struct fixture *const fixture = *state;

    return lq_pulse_make(&fixture->arena);
}

static void nothing_has_waited_before_the_first_look(void **state)
{
    struct lq_pulse pulse = make_pulse(state);

    assert_int_equal(lq_pulse_longest(&pulse, 0, 9000), 0);
    lq_pulse_look(&pulse, 9000);
    assert_int_equal(lq_pulse_longest(&pulse, 0, 9000), 0);
}

static void only_one_message_is_under_way(void **state)
{
    struct lq_pulse pulse = make_pulse(state);

    assert_true(lq_pulse_send(&pulse, 1000));
    lq_pulse_take(&pulse, 1001);
    assert_false(lq_pulse_send(&pulse, 1002));
    assert_true(lq_pulse_send(&pulse, 2000));
    assert_false(lq_pulse_send(&pulse, 5000));
}

static void a_slow_message_counts_before_and_after_it_arrives(void **state)
{
    struct lq_pulse pulse = make_pulse(state);

    assert_true(lq_pulse_send(&pulse, 1000));
    assert_int_equal(lq_pulse_longest(&pulse, 1000, 4000), 3000);
    lq_pulse_take(&pulse, 5000);
    assert_int_equal(lq_pulse_longest(&pulse, 1000, 6000), 4000);
    assert_int_equal(lq_pulse_longest(&pulse, 5001, 6000), 0);
}

static void a_stopped_process_counts_after_further_looks(void **state)
{
    struct lq_pulse pulse = make_pulse(state);

    lq_pulse_look(&pulse, 1000);
    assert_int_equal(lq_pulse_longest(&pulse, 1000, 7000), 6000);
    lq_pulse_look(&pulse, 7000);
    lq_pulse_look(&pulse, 7020);
    assert_int_equal(lq_pulse_longest(&pulse, 1000, 7030), 6000);
}

static void a_longer_wait_does_not_hide_a_later_wait(void **state)
{
    struct lq_pulse pulse = make_pulse(state);

    lq_pulse_look(&pulse, 1000);
    lq_pulse_look(&pulse, 9000);
    lq_pulse_look(&pulse, 9020);
    lq_pulse_look(&pulse, 15020);
    assert_int_equal(lq_pulse_longest(&pulse, 1000, 15020), 8000);
    assert_int_equal(lq_pulse_longest(&pulse, 9010, 15020), 6000);
}

static void an_old_wait_explains_nothing(void **state)
{
    const uint64_t last = 5000 + LQ_PULSE_MEMORY_MILLIS;
    struct lq_pulse pulse = make_pulse(state);

    assert_true(lq_pulse_send(&pulse, 1000));
    lq_pulse_take(&pulse, 5000);
    assert_int_equal(lq_pulse_longest(&pulse, 1000, last), 4000);
    assert_int_equal(lq_pulse_longest(&pulse, 1000, last + 1), 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(nothing_has_waited_before_the_first_look),
        TEST(only_one_message_is_under_way),
        TEST(a_slow_message_counts_before_and_after_it_arrives),
        TEST(a_stopped_process_counts_after_further_looks),
        TEST(a_longer_wait_does_not_hide_a_later_wait),
        TEST(an_old_wait_explains_nothing),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
