/* What a policy's new TTL means for the messages that wait. */
#include "loss_fixture.h"

static void tells_what_becomes_of_waiting_messages(void **state)
{
    static const struct {
        const char *arguments;
        const char *former; /* the definition of the policy */
        const char *wanted;
        const char *effect; /* a part of it */
    } cases[] = {
        {"", "max-length=9", "message-ttl=5", "do not get the new TTL"},
        {"", "message-ttl=9", "message-ttl=5", "keep the TTL"},
        {"", "message-ttl=9", "message-ttl=0", "keep the TTL"},
        {"", "message-ttl=5", "message-ttl=9", "still expire"},
        {"", "message-ttl=5", "max-length=9", "still expire"},
        {"", "message-ttl=5", "message-ttl=5 max-length=9", "no effect"},
        {"x-message-ttl=9", "max-length=9", "message-ttl=5", "keep the TTL"},
        {"x-message-ttl=3", "message-ttl=9", "message-ttl=5", "no effect"},
    };
    struct lq_arena *const arena = &((struct fixture *)*state)->arena;

    for (size_t i = 0; i < COUNT(cases); ++i) {
        struct lq_live live = empty_vhost(arena);

        put_queue(&live, "a", "classic", cases[i].arguments);
        add_policy(&live, "p a", 0, cases[i].former);
        struct lq_vhost_change change = lq_vhost_change_of(&live, NULL, arena);

        lq_array_init(&live.policies, live.policies.item_size);
        add_policy(&live, "p a", 0, cases[i].wanted);
        lq_vhost_change_add(&change, &live);
        const char *const effect = lq_ttl_change_effect(&change, "a");

        if (!strstr(effect ? effect : "no effect", cases[i].effect)) {
            fail_msg("case %zu", i);
        }
        lq_waiting_in(&change, "a")->way = LQ_MOVE;
        assert_null(lq_ttl_change_effect(&change, "a"));
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(tells_what_becomes_of_waiting_messages),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
