#include "core/policy/tie.h"

#include "../loss/loss_fixture.h"

#define ROUTE "dead-letter-exchange=x"
#define OTHER "queue-version=2"

/* The policies "ours" and "theirs" match the object "a" with priority 0. */
struct tie_case {
    const char *ours;
    const char *theirs;
    const char *arguments; /* NULL: the object is missing */
    bool is_lost;
    bool lists_ours_first;
    bool is_sorted;
    bool is_exchange;
    const char *reported;
};

static bool is_lost(const struct tie_case *about, struct lq_arena *arena)
{
    struct lq_live live = empty_vhost(arena);
    struct lq_live_exchange exchange = {"a", .policy = about->reported};
    struct lq_live_policy *ours = NULL;
    struct lq_policies policies;

    if (about->lists_ours_first) {
        ours = add_policy(&live, "ours a", 0, about->ours);
    }
    add_policy(&live, "theirs .*", 0, about->theirs)->scope = LQ_LIVE_ALL;
    if (!ours) {
        ours = add_policy(&live, "ours a", 0, about->ours);
    }
    ours->scope = LQ_LIVE_ALL;
    live.sorts_policies = about->is_sorted;
    if (about->is_exchange) {
        exchange.arguments = definition_of(arena, about->arguments);
        assert_int_equal(lq_live_add_exchange(&live, &exchange), LQ_OK);
    } else if (about->arguments) {
        put_queue(&live, "a", "quorum", about->arguments)->policy =
            about->reported;
    }
    assert_int_equal(lq_policies_init(&policies, &live, arena), LQ_OK);
    return lq_tie_lost_to(&policies, ours,
                          about->is_exchange ? LQ_TARGET_EXCHANGE
                                             : LQ_TARGET_QUORUM,
                          "a") != NULL;
}

static void finds_the_ties_that_take_a_setting_away(void **state)
{
    static const struct tie_case cases[] = {
        {ROUTE, OTHER, "", .is_lost = true},
        {ROUTE, "dead-letter-exchange=y", "", .is_lost = true},
        {ROUTE, ROUTE " " OTHER, "", .is_lost = false},
        {ROUTE, OTHER, "x-dead-letter-exchange=y", .is_lost = false},
        {"max-length=5", OTHER, "x-max-length=9", .is_lost = true},
        {"max-length=5", OTHER, "x-max-length=5", .is_lost = false},
        {"delivery-limit=-1", OTHER, "", .is_lost = true},
        {"delivery-limit=20", OTHER, "", .is_lost = false},
        {"alternate-exchange=x", OTHER, "", .is_lost = false},
        {"alternate-exchange=x", OTHER, "", true, .is_exchange = true},
        {"alternate-exchange=x", OTHER, "alternate-exchange=y", false,
         .is_exchange = true},
        {"federation-upstream=u", OTHER, "", true, .is_exchange = true},
        {ROUTE, OTHER, "", false, .is_exchange = true},
        /* which policy has won */
        {ROUTE, OTHER, NULL, .is_lost = false},
        {ROUTE, OTHER, "", false, .lists_ours_first = true},
        {ROUTE, OTHER, "", false, .is_sorted = true},
        {ROUTE, OTHER, "", false, .is_sorted = true, .reported = "ours"},
        {ROUTE, OTHER, "", true, .lists_ours_first = true, .is_sorted = true,
         .reported = "theirs"},
    };
    struct fixture *const fixture = *state;

    for (size_t i = 0; i < COUNT(cases); ++i) {
        if (is_lost(&cases[i], &fixture->arena) != cases[i].is_lost) {
            fail_msg("case %zu", i);
        }
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(finds_the_ties_that_take_a_setting_away),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
