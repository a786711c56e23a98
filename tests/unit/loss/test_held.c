/* When a full queue would make another queue hold its dead letters. */
#include "change/loss/held.h"

#include "loss_fixture.h"

#define SOURCE                                                                 \
    "x-overflow=reject-publish x-dead-letter-exchange= "                       \
    "x-dead-letter-routing-key=a.dlq"
#define BOUNDED                                                                \
    "x-overflow=reject-publish x-max-length=10 x-max-length-bytes=100"
#define HOLDS "dead-letter-strategy=at-least-once"
#define OTHER "delivery-limit=9"

/* The needs when the policy of queue "a" changes. */
static struct lq_array needs_of(struct lq_arena *arena, const char *target,
                                const char *former, const char *wanted,
                                bool is_awaited)
{
    struct lq_live live = empty_vhost(arena);

    put_queue(&live, "a", "quorum", SOURCE);
    put_queue(&live, "a.dlq", "quorum", target);
    add_policy(&live, "p ^a$", 0, former);
    struct lq_vhost_change change = lq_vhost_change_of(&live, NULL, arena);

    lq_array_init(&live.policies, live.policies.item_size);
    add_policy(&live, "renamed ^a$", 0, wanted);
    lq_vhost_change_add(&change, &live);
    lq_waiting_in(&change, "a")->is_awaited = is_awaited;
    return lq_room_needs_find(&change);
}

static void finds_the_queues_that_need_room(void **state)
{
    static const struct {
        const char *target;
        const char *former;
        const char *wanted;
        bool is_awaited;
        size_t needs;
    } cases[] = {
        {BOUNDED, OTHER, HOLDS, false, 1},
        {BOUNDED, HOLDS, HOLDS, false, 0},
        {BOUNDED, HOLDS, OTHER, false, 0},
        {BOUNDED, HOLDS, HOLDS, true, 1},
        {BOUNDED, OTHER, OTHER, true, 0},
        {"x-max-length=10", OTHER, HOLDS, false, 0},
        {"x-overflow=reject-publish", OTHER, HOLDS, false, 0},
    };
    struct lq_arena *const arena = &((struct fixture *)*state)->arena;

    for (size_t i = 0; i < COUNT(cases); ++i) {
        const struct lq_array needs =
            needs_of(arena, cases[i].target, cases[i].former, cases[i].wanted,
                     cases[i].is_awaited);

        if (needs.count != cases[i].needs) {
            fail_msg("case %zu", i);
        }
    }
}

static void judges_the_room_of_a_target(void **state)
{
    static const struct {
        struct lq_room_use use;
        bool is_awaited;
        bool lacks;
    } cases[] = {
        {{.messages = 9, .bytes = 99}, false, false},
        {{.messages = 10}, false, true},
        {{.messages = 1, .bytes = 100}, false, true},
        {{.messages = 11}, true, false},
        {{.messages = 5, .arriving = 5}, true, false},
        {{.messages = 5, .arriving = 6}, true, true},
        {{.messages = 1, .bytes = 60, .arriving = 1, .arriving_bytes = 60},
         true,
         true},
        {{.messages = 11, .consumers = 1, .arriving = 50}, true, false},
        {{.messages = 11, .held = 11, .consumers = 1, .arriving = 1},
         true,
         true},
        {{.messages = 2,
          .held = 2,
          .consumers = 1,
          .bytes = 100,
          .arriving = 1},
         true,
         true},
    };
    struct lq_arena *const arena = &((struct fixture *)*state)->arena;

    for (size_t i = 0; i < COUNT(cases); ++i) {
        const struct lq_array needs =
            needs_of(arena, BOUNDED, OTHER, HOLDS, cases[i].is_awaited);

        if (lq_room_is_lacking(needs.items, cases[i].use) != cases[i].lacks) {
            fail_msg("case %zu", i);
        }
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(finds_the_queues_that_need_room),
        TEST(judges_the_room_of_a_target),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
