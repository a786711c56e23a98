#include "core/policy/retained.h"

#include "../v2/plan_fixture.h"
#include "core/state/owners.h"
#include "policy_fixture.h"

#define AT_LEAST_ONCE "dead-letter-strategy=at-least-once"

static void add_quorum_queue(struct lq_live *live, const char *name)
{
    struct lq_live_queue *const queue = lq_alloc(live->arena, sizeof(*queue));

    assert_non_null(queue);
    *queue = (struct lq_live_queue){.name = name, .type = "quorum"};
    assert_int_equal(lq_live_add_queue(live, queue), LQ_OK);
}

/* A broker with the quorum queues of the entries "kept" and "gone". */
static void open_broker(struct lq_live *live, struct lq_arena *arena)
{
    static const char *const names[] = {"kept", "kept.dlq.v2", "gone",
                                        "gone.retry.v2.1000ms", "gone.dlq.v2"};

    lq_live_init(live, "/", arena);
    live->parts |= LQ_LIVE_HAS_POLICIES;
    for (size_t i = 0; i < COUNT(names); ++i) {
        add_quorum_queue(live, names[i]);
    }
}

/* Gives another owner a list with the queues of "gone". */
static void list_for_another(struct lq_live *live)
{
    struct lq_owner_list *const list = lq_alloc(live->arena, sizeof(*list));

    assert_non_null(list);
    *list = (struct lq_owner_list){.owner = "other",
                                   .lines = lq_line_set_new(live->arena)};
    lq_line_set_add(&list->lines, "queue gone");
    lq_line_set_add(&list->lines, "queue gone.retry.v2.1000ms");
    lq_line_set_add(&list->lines, "queue gone.dlq.v2");
    lq_array_init(&live->lists, sizeof(void *));
    lq_array_add(&live->lists, &list, live->arena);
}

/* The policies of a file without an owner that has only the entry "kept". */
static struct lq_own_policies policies_for(struct fixture *fixture,
                                           const struct lq_policy_wants *wants,
                                           const struct lq_live *live)
{
    struct lq_entry entry = entry_at(1, "kept");
    struct lq_own_policies policies;

    entry.queue_type = LQ_QUORUM;
    assert_int_equal(lq_own_policies_for(plan(fixture, &entry, 1), wants, live,
                                         &fixture->diags, &policies),
                     LQ_OK);
    return policies;
}

static void keeps_the_limit_that_suits_every_version(void **state)
{
    static const struct {
        struct lq_policy_wants wants;
        const char *definition; /* of lilyq-dlq on the broker */
        int64_t limit;          /* 0: no such policy */
    } cases[] = {
        {{.broker = {true, 3, 10, 8}}, "delivery-limit=65535", 65535},
        {{.broker = {true, 4, 0, 5}}, "delivery-limit=65535", 65535},
        {{.broker = {true, 4, 2, 5}}, "delivery-limit=65535", 65535},
        {{.broker = {true, 3, 10, 8}}, "delivery-limit=65534", 0},
        {{.broker = {true, 4, 2, 5}}, "delivery-limit=65534", -1},
        {{.broker = {true, 4, 2, 5}}, "message-ttl=65535", -1},
        {{.broker = {true, 4, 2, 5}, .dlq_delivery_limit = 9},
         "delivery-limit=65535",
         9},
        {{.broker = {true, 3, 10, 8}, .dlq_delivery_limit = 9},
         "delivery-limit=9",
         9},
    };
    struct fixture *const fixture = *state;

    for (size_t i = 0; i < COUNT(cases); ++i) {
        struct lq_live live;

        open_broker(&live, &fixture->arena);
        add_policy(&live, "lilyq-dlq ^(kept\\.dlq\\.v2)\\z", 0,
                   cases[i].definition);
        const struct lq_own_policies policies =
            policies_for(fixture, &cases[i].wants, &live);

        assert_int_equal(policies.count, cases[i].limit ? 2 : 1);
        if (cases[i].limit) {
            assert_string_equal(policies.list[1].keys[0].key, "delivery-limit");
            assert_true(policies.list[1].keys[0].number == cases[i].limit);
        }
    }
}

static void keeps_the_queues_of_a_removed_entry_without_an_owner(void **state)
{
    static const char both[] = "lilyq-at-least-once ^(gone.*ms|gone|kept)\\z";
    static const struct {
        struct lq_policy_wants wants;
        const char *policy; /* its name and pattern */
        bool is_listed;     /* by another owner */
        bool is_kept;
    } cases[] = {
        {{0}, both, false, true},
        {{.dlq_retention_millis = 1000}, both, false, false},
        {{.dlq_delivery_limit = 9}, both, false, false},
        {{0}, both, true, false},
        {{0}, "lilyq-other-at-least-once ^(gone.*ms|gone|kept)", false, false},
        {{0}, "lilyq-at-least-once ^(gone.*ms|gone)\\z", false, false},
    };
    struct fixture *const fixture = *state;

    for (size_t i = 0; i < COUNT(cases); ++i) {
        struct lq_live live;

        open_broker(&live, &fixture->arena);
        add_policy(&live, cases[i].policy, 0, AT_LEAST_ONCE);
        add_policy(&live, "lilyq-dlq ^((gone|kept)\\.dlq\\.v2)\\z", 0,
                   "delivery-limit=-1");
        if (cases[i].is_listed) {
            list_for_another(&live);
        }
        const struct lq_own_policies policies =
            policies_for(fixture, &cases[i].wants, &live);

        assert_int_equal(policies.count, 2);
        assert_int_equal(policies.list[0].queue_count,
                         cases[i].is_kept ? 3 : 1);
        assert_int_equal(policies.list[1].queue_count,
                         cases[i].is_kept ? 2 : 1);
    }
}

static void takes_no_queue_that_would_lose_a_setting(void **state)
{
    struct fixture *const fixture = *state;
    const struct lq_policy_wants wants = {0};
    struct lq_own_policies policies;
    struct lq_live live;

    /* lilyq cannot predict whether a broker matches this pattern */
    open_broker(&live, &fixture->arena);
    add_quorum_queue(&live, "z\xc3\xa9");
    add_policy(&live, "lilyq-at-least-once ^(kept)\\z", 0, AT_LEAST_ONCE);
    add_policy(&live, "theirs ^z\\W+$", 0, "max-length=9");
    policies = policies_for(fixture, &wants, &live);
    assert_string_equal(policies.list[0].pattern, "^(kept)\\z");

    open_broker(&live, &fixture->arena);
    add_policy(&live, "lilyq-at-least-once ^(gone|kept)\\z", 0, AT_LEAST_ONCE);
    add_policy(&live, "lilyq-dlq dlq", 0, "message-ttl=1000");
    policies = policies_for(fixture, &wants, &live);
    assert_string_equal(policies.list[0].pattern, "^(kept)\\z");
    assert_int_equal(policies.list[1].queue_count, 1);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(keeps_the_limit_that_suits_every_version),
        TEST(keeps_the_queues_of_a_removed_entry_without_an_owner),
        TEST(takes_no_queue_that_would_lose_a_setting),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
