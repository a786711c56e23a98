#include "core/policy/exchange.h"
#include "core/policy/meeting.h"
#include "core/state/planned.h"

#include "../loss/loss_fixture.h"

#define ROUTE "dead-letter-exchange=x"
#define OTHER "queue-version=2"

#define NONE (-1)
#define DRIFT LQ_POLICY_RIVAL

/* The policies "ours" and "theirs" match the object "a". */
struct tie_case {
    const char *ours;
    const char *theirs;
    const char *arguments;
    const char *reported;
    int kind;     /* of the meeting of "ours", or NONE */
    int priority; /* of "theirs" */
    bool is_exchange;
    bool has_both;  /* the files have "theirs" too */
    bool is_edited; /* they give "ours" another pattern */
    bool is_undeclared;
};

static int meeting_of(const struct tie_case *about, bool lists_ours_first,
                      struct lq_arena *arena)
{
    struct lq_live live = empty_vhost(arena);
    struct lq_live_exchange exchange = {"a", .policy = about->reported};
    struct lq_live_policy *ours =
        lists_ours_first ? add_policy(&live, "ours a", 0, about->ours) : NULL;
    struct lq_live_policy *const theirs =
        add_policy(&live, "theirs .*", about->priority, about->theirs);

    if (!ours) {
        ours = add_policy(&live, "ours a", 0, about->ours);
    }
    ours->scope = theirs->scope = LQ_LIVE_ALL;
    if (about->is_exchange) {
        exchange.arguments = definition_of(arena, about->arguments);
        assert_int_equal(lq_live_add_exchange(&live, &exchange), LQ_OK);
    } else {
        put_queue(&live, "a", "quorum", about->arguments)->policy =
            about->reported;
    }
    struct lq_policy policies[] = {lq_planned_policy_of(ours, arena),
                                   lq_planned_policy_of(theirs, arena)};
    const struct lq_topology plan = {
        .exchanges = &(struct lq_exchange){.name = "a",
                                           .ownership = LQ_FRAMEWORK_MANAGED},
        .exchange_count = about->is_exchange,
        .queues =
            &(struct lq_queue){.name = "a", .ownership = LQ_FRAMEWORK_MANAGED},
        .queue_count = !about->is_exchange && !about->is_undeclared,
        .policies = policies,
        .policy_count = about->has_both ? 2 : 1};

    if (about->is_edited) {
        policies[0].pattern = "^a";
    }
    const struct lq_array meetings = lq_meetings_outranked(&plan, &live, arena);
    const struct lq_meeting *const met = meetings.items;

    return meetings.count > 0 && met->own == 0 ? (int)met->kind : NONE;
}

static void finds_the_ties_that_take_a_setting_away(void **state)
{
    static const struct tie_case cases[] = {
        {ROUTE, OTHER, "", "theirs", .kind = DRIFT},
        {ROUTE, "dead-letter-exchange=y", "", "theirs", .kind = DRIFT},
        {ROUTE, ROUTE " " OTHER, "", "theirs", .kind = NONE},
        {ROUTE, OTHER, "x-dead-letter-exchange=y", "theirs", .kind = NONE},
        {"max-length=5", OTHER, "x-max-length=9", "theirs", .kind = DRIFT},
        {"max-length=5", OTHER, "x-max-length=5", "theirs", .kind = NONE},
        {"delivery-limit=-1", OTHER, "", "theirs", .kind = DRIFT},
        {"delivery-limit=20", OTHER, "", "theirs", .kind = NONE},
        {"alternate-exchange=x", OTHER, "", "theirs", .kind = NONE},
        {"alternate-exchange=x", OTHER, "", "theirs", DRIFT,
         .is_exchange = true},
        {"alternate-exchange=x", OTHER, "alternate-exchange=y", "theirs", NONE,
         .is_exchange = true},
        {"federation-upstream=u", OTHER, "", "theirs", DRIFT,
         .is_exchange = true},
        {ROUTE, OTHER, "", "theirs", NONE, .is_exchange = true},
        /* which policy has won */
        {ROUTE, OTHER, "", "ours", .kind = NONE},
        {ROUTE, OTHER, "", NULL, .kind = LQ_POLICY_MAYBE},
        {ROUTE, OTHER, "", "deleted", .kind = LQ_POLICY_MAYBE},
        {ROUTE, OTHER, "", "ours", LQ_POLICY_MAYBE, .is_edited = true},
        {ROUTE, OTHER, "", "ours", DRIFT, .priority = 1},
        /* both are in the files */
        {ROUTE, OTHER, "", "theirs", DRIFT, .has_both = true},
        {ROUTE, OTHER, "", NULL, LQ_POLICY_MAYBE, .has_both = true},
        {"max-length=5", ROUTE, "", "theirs", LQ_POLICY_OUTRANKED,
         .has_both = true},
        {ROUTE, OTHER, "", "theirs", NONE, 1, .has_both = true},
        /* an application declares the queue */
        {ROUTE, OTHER, "", NULL, LQ_POLICY_OUTRANKED, 1, .is_undeclared = true},
        {ROUTE, OTHER, "", NULL, LQ_POLICY_UNDECIDED, .is_undeclared = true},
        {ROUTE, "dead-letter-exchange=y", "", NULL, NONE, 1,
         .is_undeclared = true},
        {"max-length=5", OTHER, "", NULL, NONE, 1, .is_undeclared = true},
    };
    struct fixture *const fixture = *state;

    for (size_t i = 0; i < COUNT(cases); ++i) {
        if (meeting_of(&cases[i], false, &fixture->arena) != cases[i].kind ||
            meeting_of(&cases[i], true, &fixture->arena) != cases[i].kind) {
            fail_msg("case %zu", i);
        }
    }
}

static void takes_an_exchange_for_federated_while_its_tie_is_open(void **state)
{
    struct fixture *const fixture = *state;
    struct lq_live live = empty_vhost(&fixture->arena);
    struct lq_live_exchange exchange = {.name = "a"};
    struct lq_policies policies;

    add_policy(&live, "one a", 0, OTHER)->scope = LQ_LIVE_ALL;
    add_policy(&live, "two a", 0, "federation-upstream=u")->scope = LQ_LIVE_ALL;
    assert_int_equal(lq_live_add_exchange(&live, &exchange), LQ_OK);
    assert_int_equal(lq_policies_init(&policies, &live, live.arena), LQ_OK);
    assert_true(lq_exchange_is_federated(&policies, "a"));
    exchange.policy = "one";
    assert_false(lq_exchange_is_federated(&policies, "a"));
}

static void opens_a_tie_that_only_the_next_queue_type_has(void **state)
{
    struct fixture *const fixture = *state;
    struct lq_live live = empty_vhost(&fixture->arena);
    struct lq_policies policies;

    add_policy(&live, "one .", 0, "max-length=9");
    add_policy(&live, "two a", 0, "delivery-limit=1");
    add_policy(&live, "three b", 0, "max-length=8");
    put_queue(&live, "a", "classic", "")->policy = "one";
    put_queue(&live, "b", "classic", "")->policy = "one";
    assert_int_equal(lq_policies_init(&policies, &live, live.arena), LQ_OK);
    assert_non_null(
        lq_policies_find(&policies, LQ_TARGET_QUORUM, "a").policy.rival);
    assert_null(
        lq_policies_find(&policies, LQ_TARGET_QUORUM, "b").policy.rival);
}

static void tries_a_limited_number_of_winners(void **state)
{
    /* policies, operator policies, pairs that are tried */
    static const unsigned rows[][3] = {
        {8, 8, 64}, {9, 8, 9}, {2, 40, 40}, {99, 1, 64}, {99, 99, 64}};
    struct lq_arena *const arena = &((struct fixture *)*state)->arena;

    for (size_t i = 0; i < COUNT(rows); ++i) {
        struct lq_live live = empty_vhost(arena);
        struct lq_map seen = {.arena = arena};
        struct lq_policies policies;
        struct lq_in_force in_force;
        int tried = 0;

        for (unsigned k = 0; k < rows[i][0]; ++k) {
            add_policy(&live, lq_format(arena, "p%u a", k), 0, OTHER);
        }
        for (unsigned k = 0; k < rows[i][1]; ++k) {
            add_operator_policy(&live, lq_format(arena, "o%u a", k), 0, OTHER);
        }
        assert_int_equal(lq_policies_init(&policies, &live, arena), LQ_OK);
        struct lq_winners winners =
            lq_winners_of(&policies, LQ_TARGET_CLASSIC, "a", arena);

        for (; lq_winners_next(&winners, &in_force); ++tried) {
            lq_map_keep(&seen, in_force.policy.policy->name, &live);
            lq_map_keep(&seen, in_force.operator_policy.policy->name, &live);
        }
        assert_int_equal(tried, rows[i][2]);
        assert_int_equal(seen.count,
                         lq_min(rows[i][0], 64) + lq_min(rows[i][1], 64));
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(finds_the_ties_that_take_a_setting_away),
        TEST(takes_an_exchange_for_federated_while_its_tie_is_open),
        TEST(opens_a_tie_that_only_the_next_queue_type_has),
        TEST(tries_a_limited_number_of_winners),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
