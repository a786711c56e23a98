/* What a hold knows to be missing, and which queues overflow after a hold. */
#include "change/steps/overflow.h"
#include "core/base/clock.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

#define NONE LQ_UNLIMITED

struct world {
    struct lq_arena arena;
    struct lq_diags diags;
    struct lq_session session;
    struct lq_execution execution;
    struct lq_queue_run queue;
};

static void open_world(struct world *world, enum lq_hold_state state)
{
    *world = (struct world){
        .session.diags = &world->diags,
        .execution = {.session = &world->session,
                      .hold = {.command = "true", .state = state, .input = -1},
                      .queues.arena = &world->arena}};
    lq_arena_init(&world->arena);
    lq_diags_init(&world->diags, &world->arena);
    lq_map_keep(&world->execution.queues, "jobs", &world->queue);
}

static void stays_on_until_nothing_is_missing(void **state)
{
    static const struct lq_missing queue = {"jobs", false};
    static const struct lq_missing exchange = {"jobs", true};
    struct world world;
    struct lq_hold *const hold = &world.execution.hold;

    (void)state;
    open_world(&world, LQ_HOLD_ON);
    lq_hold_note(hold, queue, true, &world.arena);
    lq_hold_note(hold, queue, true, &world.arena);
    lq_hold_note(hold, exchange, true, &world.arena);
    lq_hold_note(hold, queue, false, &world.arena);
    lq_hold_release(hold);
    assert_int_equal(hold->state, LQ_HOLD_ON);
    lq_hold_note(hold, exchange, false, &world.arena);
    assert_int_equal(lq_hold_give_up(hold, &world.session), LQ_OK);
    lq_hold_release(hold);
    assert_int_equal(hold->state, LQ_HOLD_RELEASING);
    lq_arena_free(&world.arena);
}

static void names_all_that_is_missing_in_one_error(void **state)
{
    struct world world;
    struct lq_hold *const hold = &world.execution.hold;

    (void)state;
    open_world(&world, LQ_HOLD_ON);
    lq_hold_note(hold, (struct lq_missing){"jobs", false}, true, &world.arena);
    lq_hold_note(hold, (struct lq_missing){"shop", true}, true, &world.arena);
    assert_int_equal(lq_hold_give_up(hold, &world.session), LQ_REFUSED);
    assert_int_equal(lq_hold_give_up(hold, &world.session), LQ_OK);
    assert_int_equal(world.diags.items.count, 1);
    assert_non_null(strstr(lq_diags_at(&world.diags, 0)->text,
                           "queue 'jobs', exchange 'shop' may be missing"));
    lq_arena_free(&world.arena);
}

static void tells_the_queues_that_a_pause_can_fill(void **state)
{
    static const struct {
        uint64_t messages, bytes, ttl_millis;
        bool is_tight;
    } rows[] = {{NONE, NONE, NONE, false},      {29999, NONE, NONE, true},
                {30000, NONE, NONE, false},     {NONE, 100 << 20, NONE, true},
                {NONE, 120 << 20, NONE, false}, {NONE, NONE, 59999, true},
                {NONE, NONE, 60000, false},     {NONE, NONE, 0, true}};

    (void)state;
    for (size_t i = 0; i < LQ_COUNT_OF(rows); ++i) {
        const struct lq_queue_limits limits = {.messages = rows[i].messages,
                                               .bytes = rows[i].bytes,
                                               .ttl_millis =
                                                   rows[i].ttl_millis};

        assert_int_equal(lq_is_tightly_bounded(&limits), rows[i].is_tight);
    }
}

static void says_once_what_a_released_queue_has_reached(void **state)
{
    /* Each queue has been without a hold for 100 s. */
    static const struct {
        uint64_t messages, bytes, ttl_millis;
        uint32_t ready, consumers;
        bool is_filling;
        const char *warning;
    } rows[] = {{NONE, NONE, NONE, 1000000, 0, false, NULL},
                {200, NONE, NONE, 100, 0, false, NULL},
                {200, NONE, NONE, 101, 0, true, NULL},
                {200, NONE, NONE, 200, 0, true, "was full"},
                {200, NONE, NONE, 179, 1, false, NULL},
                {200, NONE, NONE, 195, 1, false, "was full"},
                {NONE, 1 << 20, NONE, 0, 0, false, NULL},
                {NONE, 1 << 20, NONE, 1, 0, false, "max-length-bytes"},
                {NONE, 1 << 20, NONE, 200, 0, false, "max-length-bytes"},
                {NONE, 1 << 20, NONE, 1, 1, false, NULL},
                {NONE, 1 << 20, NONE, 300, 1, false, "max-length-bytes"},
                {NONE, NONE, 1000000, 1, 0, false, NULL},
                {NONE, NONE, 190000, 1, 0, true, NULL},
                {NONE, NONE, 1000, 0, 0, false, "TTL"},
                {NONE, NONE, 0, 0, 1, false, NULL}};

    (void)state;
    for (size_t i = 0; i < LQ_COUNT_OF(rows); ++i) {
        const struct lq_queue_limits limits = {.drops_head = true,
                                               .messages = rows[i].messages,
                                               .bytes = rows[i].bytes,
                                               .ttl_millis =
                                                   rows[i].ttl_millis};
        const struct lq_queue_stats count = {true, rows[i].ready,
                                             rows[i].consumers};
        struct world world;

        open_world(&world, LQ_HOLD_OFF);
        world.queue.unconsumed_since = lq_now_millis() - 100000;
        (void)lq_watch_overflow(&world.execution, "jobs", &limits, count);
        if (lq_watch_overflow(&world.execution, "jobs", &limits, count) !=
                rows[i].is_filling ||
            world.diags.items.count != (rows[i].warning != NULL) ||
            (rows[i].warning &&
             !strstr(lq_diags_at(&world.diags, 0)->text, rows[i].warning))) {
            fail_msg("row %zu", i);
        }
        lq_arena_free(&world.arena);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(stays_on_until_nothing_is_missing),
        cmocka_unit_test(names_all_that_is_missing_in_one_error),
        cmocka_unit_test(tells_the_queues_that_a_pause_can_fill),
        cmocka_unit_test(says_once_what_a_released_queue_has_reached)};

    return cmocka_run_group_tests(tests, NULL, NULL);
}
