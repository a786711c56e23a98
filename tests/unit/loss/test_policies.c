/* The messages that one new policy puts at risk, and their number. */
#include "loss_fixture.h"

#define TO(queue) " x-dead-letter-exchange= x-dead-letter-routing-key=" queue
#define DELAY(queue) "x-message-ttl=9000" TO(queue)
#define REROUTE "dead-letter-exchange= dead-letter-routing-key=c"
#define REJECTS "x-overflow=reject-publish"
#define QUEUE_COUNT 3

/* Queue "a" gets a policy. Each of "a", "b" and "c" has 10 messages of 10 B. */
struct risk_case {
    const char *type;
    const char *arguments[QUEUE_COUNT];
    const char *former; /* the definition of the policy now, or NULL */
    const char *wanted;
    uint64_t lost;
};

static const char *const names[] = {"a", "b", "c"};

static uint64_t lost_by(const struct risk_case *about, bool counted,
                        bool of_operator, struct lq_arena *arena)
{
    struct lq_live live = empty_vhost(arena);

    for (size_t i = 0; i < QUEUE_COUNT; ++i) {
        put_queue(&live, names[i], about->type,
                  about->arguments[i] ? about->arguments[i] : "");
    }
    if (about->former) {
        add_policy(&live, "p a", 0, about->former);
    }
    struct lq_vhost_change change = lq_vhost_change_of(&live, NULL, arena);
    struct lq_array *const written =
        of_operator ? &live.operator_policies : &live.policies;

    lq_array_init(written, written->item_size);
    add_policy_to(&live, written, "p a", 0, about->wanted);
    lq_vhost_change_add(&change, &live);
    for (size_t i = 0; i < QUEUE_COUNT; ++i) {
        *lq_waiting_in(&change, names[i]) =
            (struct lq_waiting){.counted = counted,
                                .messages = 10,
                                .held = 4,
                                .sized = true,
                                .bytes = 100};
    }
    return sum_of(&change);
}

static void check(void **state, const struct risk_case *cases, size_t count)
{
    struct fixture *const fixture = *state;

    for (size_t i = 0; i < count; ++i) {
        const uint64_t lost = lost_by(&cases[i], true, false, &fixture->arena);

        if (lost != cases[i].lost) {
            fail_msg("case %zu loses %zu", i, (size_t)lost);
        }
    }
}

static void counts_the_messages_that_wait(void **state)
{
    static const struct risk_case cases[] = {
        {"classic", {0}, NULL, "message-ttl=1", 0},
        {"classic", {0}, NULL, "expires=1", 10},
        {"classic", {0}, NULL, "max-length=10", 0},
        {"classic", {0}, NULL, "max-length=3 expires=1", 10},
        {"classic", {0}, NULL, "max-length-bytes=100", 0},
        {"classic", {0}, NULL, "max-length-bytes=99", 10},
        {"classic", {0}, NULL, "max-length=3 overflow=reject-publish", 7},
        {"classic", {REJECTS}, NULL, "max-length=3", 0},
        {"quorum", {0}, NULL, "max-length=3 overflow=reject-publish", 0},
        {"quorum", {0}, NULL, "delivery-limit=1", 10},
        {"quorum", {TO("b")}, NULL, "delivery-limit=1", 0},
        {"quorum",
         {REJECTS TO("b")},
         "dead-letter-strategy=at-least-once",
         "delivery-limit=30",
         4},
        {"stream", {0}, NULL, "max-age=7D", 10},
        {"stream", {0}, "max-age=7D", "max-age=8D", 0},
    };

    check(state, cases, COUNT(cases));
}

static void counts_the_messages_on_their_way(void **state)
{
    static const struct risk_case cases[] = {
        {"classic", {"", DELAY("a")}, NULL, "max-length=15", 5},
        {"classic", {"", DELAY("a"), DELAY("b")}, NULL, "max-length=15", 15},
        /* each message of "b" may have its own expiration */
        {"classic", {"", TO("a")}, NULL, "max-length=15", 5},
        {"classic", {REJECTS, DELAY("a")}, NULL, "max-length=3", 10},
        {"quorum", {REJECTS, DELAY("a")}, NULL, "max-length=3", 0},
        {"classic", {"", DELAY("a")}, NULL, "message-ttl=1", 10},
        {"classic", {"", DELAY("a")}, NULL, "message-ttl=86400000", 0},
        {"classic", {TO("c"), DELAY("a")}, NULL, "message-ttl=1", 0},
    };

    check(state, cases, COUNT(cases));
}

static void follows_a_new_route(void **state)
{
    static const char ttl[] = "x-message-ttl=9000";
    static const char to_b[] =
        "dead-letter-exchange= dead-letter-routing-key=b";
    static const struct risk_case cases[] = {
        {"classic", {ttl}, to_b, REROUTE, 0},
        {"classic", {ttl}, to_b, "max-length=99", 10},
        {"classic", {ttl, "", "x-max-length=15"}, to_b, REROUTE, 5},
        {"classic", {ttl, "", "x-max-length-bytes=150"}, to_b, REROUTE, 20},
        /* they were dropped before, and push nothing out */
        {"classic", {ttl, "", "x-max-length=15 " REJECTS}, NULL, REROUTE, 0},
        /* the messages of both queues expire in a cycle */
        {"classic", {ttl, "", DELAY("a")}, to_b, REROUTE, 20},
    };

    check(state, cases, COUNT(cases));
}

static void takes_no_uncounted_queue_for_empty(void **state)
{
    static const struct risk_case about = {
        "classic", {0}, NULL, "max-length=99", 0};
    struct fixture *const fixture = *state;

    assert_int_equal(lost_by(&about, false, false, &fixture->arena), UNKNOWN);
}

/* The former policy is no operator policy, so it stays in force. */
static void counts_for_an_operator_policy(void **state)
{
    static const struct risk_case cases[] = {
        {"classic", {0}, NULL, "max-length=3", 7},
        {"classic", {0}, "max-length=3", "max-length=5", 0},
        {"quorum", {0}, REROUTE, "delivery-limit=1", 0},
        {"classic", {"", DELAY("a")}, NULL, "message-ttl=1", 10},
    };
    struct fixture *const fixture = *state;

    for (size_t i = 0; i < COUNT(cases); ++i) {
        assert_int_equal(lost_by(&cases[i], true, true, &fixture->arena),
                         cases[i].lost);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(counts_the_messages_that_wait),
        TEST(counts_the_messages_on_their_way),
        TEST(follows_a_new_route),
        TEST(counts_for_an_operator_policy),
        TEST(takes_no_uncounted_queue_for_empty),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
