#include "messages/transfer/meter.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdint.h>

#include <cmocka.h>

static void one_goes_at_once_and_the_others_in_time(void **state)
{
    struct lq_meter meter = lq_meter_start(10, 1000);

    (void)state;
    assert_int_equal(lq_meter_read(&meter, 1000), 1);
    lq_meter_spend(&meter, 1);
    assert_int_equal(lq_meter_read(&meter, 1099), 0);
    assert_int_equal(lq_meter_read(&meter, 1100), 1);
    assert_int_equal(lq_meter_read(&meter, 1350), 3);
    lq_meter_spend(&meter, 3);
    assert_int_equal(lq_meter_read(&meter, 1399), 0);
}

static void a_pause_is_not_made_up_for(void **state)
{
    struct lq_meter meter = lq_meter_start(10, 0);

    (void)state;
    assert_int_equal(lq_meter_read(&meter, 3600000), 10);
    meter = lq_meter_start(0.5, 0);
    lq_meter_spend(&meter, 1);
    assert_int_equal(lq_meter_read(&meter, 1999), 0);
    assert_int_equal(lq_meter_read(&meter, 60000), 1);
}

static void nothing_goes_while_it_rests(void **state)
{
    struct lq_meter meter = lq_meter_start(0, 0);

    (void)state;
    assert_true(lq_meter_read(&meter, 0) == SIZE_MAX);
    lq_meter_spend(&meter, 1000);
    meter.rests_until = 50;
    assert_int_equal(lq_meter_read(&meter, 49), 0);
    assert_true(lq_meter_read(&meter, 50) == SIZE_MAX);
}

static void a_pace_says_how_long_it_takes_and_what_goes_unproven(void **state)
{
    struct lq_pace pace = {.per_second = 50, .canary_millis = 11000};

    (void)state;
    assert_int_equal(lq_pace_millis(&pace, 840), 16800);
    assert_int_equal(lq_pace_unproven(&pace, 840), 551);
    assert_int_equal(lq_pace_unproven(&pace, 40), 40);
    pace.canary = 10;
    assert_int_equal(lq_pace_millis(&pace, 840), 27800);
    assert_int_equal(lq_pace_unproven(&pace, 840), 0);
    assert_int_equal(lq_pace_unproven(&pace, 10), 10);
    pace = (struct lq_pace){.canary_millis = 11000};
    assert_int_equal(lq_pace_millis(&pace, 840), 0);
    assert_int_equal(lq_pace_unproven(&pace, 840), 840);
}

int main(void)
{
    static const struct CMUnitTest tests[] = {
        cmocka_unit_test(one_goes_at_once_and_the_others_in_time),
        cmocka_unit_test(a_pause_is_not_made_up_for),
        cmocka_unit_test(nothing_goes_while_it_rests),
        cmocka_unit_test(a_pace_says_how_long_it_takes_and_what_goes_unproven),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
