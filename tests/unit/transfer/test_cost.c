#include "messages/transfer/cost.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#define LIMIT(count) .limit_known = true, .delivery_limit = (count)

static const struct {
    const char *name;
    struct lq_requeue_rules about;
    struct lq_requeue_cost cost;
} cases[] = {
    {"a classic queue",
     {LQ_CLASSIC, {true, 3, 10, 0}, .delivery_limit = 0},
     {0}},
    {"one of an unknown broker", {.type = LQ_CLASSIC}, {0}},
    {"a quorum queue of 4.3",
     {LQ_QUORUM, {true, 4, 3, 0}, LIMIT(20)},
     {LQ_COST_FREE, false, true}},
    {"an endless one of 3.10",
     {LQ_QUORUM, {true, 3, 10, 0}, LIMIT(-1)},
     {LQ_COST_COUNTED, true, true}},
    {"one of 3.10 with a limit",
     {LQ_QUORUM, {true, 3, 10, 0}, LIMIT(5)},
     {LQ_COST_SPENT, true, true}},
    {"one of 4.0 as it comes",
     {LQ_QUORUM, {true, 4, 0, 0}, LIMIT(20)},
     {LQ_COST_SPENT, true, true}},
    {"one of 4.2 without a limit",
     {LQ_QUORUM, {true, 4, 2, 0}, LIMIT(-1)},
     {LQ_COST_COUNTED, true, true}},
    {"one of which the limit is not known",
     {LQ_QUORUM, {true, 3, 10, 0}, false, -1},
     {LQ_COST_SPENT, true, true}},
    {"one of an unknown broker",
     {LQ_QUORUM, {false, 0, 0, 0}, LIMIT(20)},
     {LQ_COST_SPENT, true, true}},
};

static void a_look_costs_what_the_broker_makes_it_cost(void **state)
{
    (void)state;
    for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); ++i) {
        const struct lq_requeue_cost cost = lq_requeue_cost_of(&cases[i].about);

        if (cost.kind != cases[i].cost.kind ||
            cost.by_closing != cases[i].cost.by_closing ||
            cost.returns_in_line != cases[i].cost.returns_in_line) {
            fail_msg("%s", cases[i].name);
        }
    }
}

static void reads_that_count_leave_a_delivery_in_reserve(void **state)
{
    static const int64_t first_near[][2] = {{20, 18}, {9, 8}, {2, 1}, {1, 0}};

    (void)state;
    for (size_t i = 0; i < sizeof(first_near) / sizeof(first_near[0]); ++i) {
        const struct lq_requeue_rules rules = {
            LQ_QUORUM, {true, 4, 2, 0}, LIMIT(first_near[i][0])};

        assert_true(lq_is_near_limit(&rules, first_near[i][1]));
        assert_false(lq_is_near_limit(&rules, first_near[i][1] - 1));
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(reads_that_count_leave_a_delivery_in_reserve),
        cmocka_unit_test(a_look_costs_what_the_broker_makes_it_cost),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
