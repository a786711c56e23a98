#include "transfer/cost.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

#define LIMIT(count) .limit_known = true, .delivery_limit = (count)

static const struct {
    const char *name;
    struct lq_requeue_rules about;
    struct lq_requeue_cost cost;
    const char *words; /* some of them; NULL: there is no cost */
} cases[] = {
    {"a classic queue",
     {LQ_CLASSIC, {true, 3, 10}, .delivery_limit = 0},
     {0},
     NULL},
    {"one of an unknown broker", {.type = LQ_CLASSIC}, {0}, NULL},
    {"a quorum queue of 4.3",
     {LQ_QUORUM, {true, 4, 3}, LIMIT(20)},
     {LQ_COST_FREE, false, true},
     NULL},
    {"an endless one of 3.10",
     {LQ_QUORUM, {true, 3, 10}, LIMIT(-1)},
     {LQ_COST_COUNTED, true, true},
     NULL},
    {"one of 3.10 with a limit",
     {LQ_QUORUM, {true, 3, 10}, LIMIT(5)},
     {LQ_COST_SPENT, true, true},
     "here 5; without that limit, reading costs nothing"},
    {"one of 4.0 as it comes",
     {LQ_QUORUM, {true, 4, 0}, LIMIT(LQ_DEFAULT_DELIVERY_LIMIT)},
     {LQ_COST_SPENT, true, true},
     "here 20; the policy 'lilyq-dlq'"},
    {"one of 4.2 without a limit",
     {LQ_QUORUM, {true, 4, 2}, LIMIT(-1)},
     {LQ_COST_COUNTED, true, true},
     NULL},
    {"one of which the limit is not known",
     {LQ_QUORUM, {true, 3, 10}, false, -1},
     {LQ_COST_SPENT, true, true},
     "which only the management API shows"},
    {"one of an unknown broker",
     {LQ_QUORUM, {false, 0, 0}, LIMIT(20)},
     {LQ_COST_SPENT, true, true},
     "here 20"},
};

static void a_look_costs_what_the_broker_makes_it_cost(void **state)
{
    struct lq_arena arena;

    (void)state;
    lq_arena_init(&arena);
    for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); ++i) {
        const struct lq_requeue_cost cost = lq_requeue_cost_of(&cases[i].about);

        if (cost.kind != cases[i].cost.kind ||
            cost.by_closing != cases[i].cost.by_closing ||
            cost.returns_in_line != cases[i].cost.returns_in_line) {
            fail_msg("%s", cases[i].name);
        }
        assert_int_equal(cost.kind == LQ_COST_SPENT, cases[i].words != NULL);
        if (cases[i].words &&
            !strstr(lq_requeue_cost_text(&cases[i].about, &arena),
                    cases[i].words)) {
            fail_msg("%s: %s", cases[i].name,
                     lq_requeue_cost_text(&cases[i].about, &arena));
        }
    }
    lq_arena_free(&arena);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_look_costs_what_the_broker_makes_it_cost),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
