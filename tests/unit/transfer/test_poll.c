#include "messages/transfer/poll.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

#define HOUR_MILLIS 3600000

struct fixture {
    struct lq_arena arena;
    struct lq_diags diags;
    struct lilyq_hooks hooks;
    struct lq_session session;
    bool stops;
    size_t held; /* allocations of hold() that are not freed */
};

static bool stops(void *data)
{
    return ((struct fixture *)data)->stops;
}

static int set_up(void **state)
{
    static struct fixture f;

    f = (struct fixture){.hooks = {.stop = stops, .data = &f},
                         .session = {.hooks = &f.hooks, .diags = &f.diags}};
    lq_arena_init(&f.arena);
    lq_diags_init(&f.diags, &f.arena);
    *state = &f;
    return 0;
}

static int tear_down(void **state)
{
    struct fixture *const f = *state;

    assert_ptr_equal(f->diags.arena, &f->arena);
    lq_arena_free(&f->arena);
    assert_int_equal(f->held, 0);
    return 0;
}

static void release(void *data)
{
    --((struct fixture *)data)->held;
}

/* Allocates as an answer of the management API does. */
static void hold(struct fixture *f)
{
    assert_true(lq_arena_defer(f->diags.arena, release, f));
    ++f->held;
}

static void spoil(void *text)
{
    memset(text, '#', strlen(text));
}

/* A text that is overwritten when its arena is freed. */
static const char *perishable(struct fixture *f, const char *text)
{
    char *const copy = lq_copy(f->diags.arena, text, strlen(text));

    assert_true(lq_arena_defer(f->diags.arena, spoil, copy));
    return copy;
}

static void scratches_nest_and_free_their_own(void **state)
{
    struct fixture *const f = *state;
    struct lq_scratch_arena outer;
    struct lq_scratch_arena inner;

    lq_scratch_enter(&outer, &f->session);
    hold(f);
    lq_scratch_enter(&inner, &f->session);
    hold(f);
    assert_int_equal(lq_scratch_leave(&inner, LQ_LOST), LQ_LOST);
    assert_int_equal(f->held, 1);
    assert_int_equal(lq_scratch_leave(&outer, LQ_OK), LQ_OK);
    assert_int_equal(f->held, 0);
    assert_null(f->arena.blocks);
}

static void problems_outlast_a_scratch(void **state)
{
    struct fixture *const f = *state;
    struct lq_scratch_arena outer;
    struct lq_scratch_arena inner;

    lq_scratch_enter(&outer, &f->session);
    lq_scratch_enter(&inner, &f->session);
    lq_diags_hide(&f->diags, &(struct lq_login){"ada", "s3cret"});
    lq_error(&f->diags,
             &(struct lq_place){.file = perishable(f, "api/queues"),
                                .path = perishable(f, "[3]")},
             "not s3cret");
    lq_warning(&f->diags, NULL, "full");
    lq_warning_about(&f->diags, LQ_HARM_LOSS, perishable(f, "Queue "), "q",
                     perishable(f, " is full."));
    assert_int_equal(lq_scratch_leave(&inner, LQ_OK), LQ_OK);
    assert_int_equal(lq_scratch_leave(&outer, LQ_OK), LQ_OK);
    lq_error(&f->diags, NULL, "nor s3cret");

    const struct lq_review_brief *const brief =
        lq_diags_at(&f->diags, 1)->briefs->items;
    assert_int_equal(f->diags.error_count, 2);
    assert_string_equal(lq_diag_line(&f->arena, lq_diags_at(&f->diags, 0)),
                        "api/queues: [3]: not ***");
    assert_int_equal(lq_diags_at(&f->diags, 1)->severity, LQ_WARNING);
    assert_string_equal(brief->before, "Queue ");
    assert_string_equal(brief->object, "'q'");
    assert_string_equal(brief->after, " is full.");
    assert_string_equal(lq_diags_at(&f->diags, 2)->text, "nor ***");
}

static void the_state_of_the_session_outlasts_a_scratch(void **state)
{
    struct fixture *const f = *state;
    struct lq_scratch_arena scratch;
    const char *busy = NULL;

    f->session.busy = &busy;
    lq_scratch_enter(&scratch, &f->session);
    lq_session_busy(&f->session, "queue '%s' is in use", "q");
    lq_session_refuse_unless(&f->session, "--force", "no");
    lq_session_set_barrier(&f->session, "x", "q");
    assert_int_equal(lq_scratch_leave(&scratch, LQ_REFUSED), LQ_REFUSED);
    assert_string_equal(busy, "queue 'q' is in use");
    assert_string_equal(lq_session_remedy(&f->session).options, "--force");
    assert_string_equal(f->session.connection.barrier->source, "x");
}

static void a_lack_of_memory_outlasts_a_scratch(void **state)
{
    struct fixture *const f = *state;
    struct lq_scratch_arena scratch;

    f->arena.limit = 0;
    lq_scratch_enter(&scratch, &f->session);
    assert_null(lq_alloc(f->diags.arena, 1));
    assert_int_equal(lq_scratch_leave(&scratch, LQ_OK), LQ_NOMEM);
    assert_true(f->arena.failed);
}

static void a_long_poll_does_not_grow(void **state)
{
    struct fixture *const f = *state;
    struct lq_poll poll = lq_poll_of(&f->session, LQ_NEVER, 0);
    struct lq_arena_mark early = {.block = NULL};
    enum lq_status status = LQ_OK;
    const char *last = NULL;

    while (lq_poll_next(&poll, &status)) {
        hold(f);
        assert_in_range(f->held, 1, 2); /* the first round, and this one */
        last = perishable(f, "reading");
        early = poll.rounds == 10 ? lq_arena_mark(&f->arena) : early;
        poll.is_done = poll.rounds == 1000;
    }
    const struct lq_arena_mark late = lq_arena_mark(&f->arena);
    assert_int_equal(status, LQ_OK);
    assert_int_equal(poll.rounds, 1000);
    assert_memory_equal(&early, &late, sizeof(late));
    assert_string_equal(last, "reading");
}

static void a_poll_may_keep_all_its_rounds(void **state)
{
    struct fixture *const f = *state;
    struct lq_poll poll = lq_poll_of(&f->session, LQ_NEVER, 0);
    enum lq_status status = LQ_OK;

    poll.keeps_memory = true;
    while (lq_poll_next(&poll, &status)) {
        hold(f);
        poll.is_done = poll.rounds == 5;
    }
    assert_int_equal(f->held, 5);
}

static void a_poll_asks_once_even_without_time(void **state)
{
    struct fixture *const f = *state;
    struct lq_poll poll = lq_poll_of(&f->session, 0, HOUR_MILLIS);
    enum lq_status status = LQ_OK;

    assert_true(lq_poll_next(&poll, &status));
    assert_false(lq_poll_next(&poll, &status));
    assert_int_equal(status, LQ_OK);
}

static void a_round_may_move_the_deadline(void **state)
{
    struct fixture *const f = *state;
    struct lq_poll poll = lq_poll_of(&f->session, 0, 0);
    enum lq_status status = LQ_OK;

    while (lq_poll_next(&poll, &status)) {
        poll.until = poll.rounds < 3 ? LQ_NEVER : 0;
    }
    assert_int_equal(poll.rounds, 3);
}

static void a_failure_ends_a_poll(void **state)
{
    struct fixture *const f = *state;
    struct lq_poll poll = lq_poll_of(&f->session, LQ_NEVER, 0);
    enum lq_status status = LQ_OK;

    while (lq_poll_next(&poll, &status)) {
        status = poll.rounds < 3 ? LQ_OK : LQ_LOST;
    }
    assert_int_equal(status, LQ_LOST);
    assert_int_equal(poll.rounds, 3);
}

static void a_stop_ends_the_pause_and_keeps_the_last_round(void **state)
{
    struct fixture *const f = *state;
    struct lq_poll poll = lq_poll_of(&f->session, LQ_NEVER, 0);
    enum lq_status status = LQ_OK;

    while (lq_poll_next(&poll, &status)) {
        hold(f);
        f->stops = poll.rounds == 3;
        poll.pause_millis = f->stops ? HOUR_MILLIS : 0;
    }
    assert_int_equal(status, LQ_REFUSED);
    assert_int_equal(poll.rounds, 3);
    assert_int_equal(f->held, 2);
}

static void the_arena_of_the_last_round_fails_with_the_run(void **state)
{
    struct fixture *const f = *state;
    struct lq_poll poll = lq_poll_of(&f->session, LQ_NEVER, 0);
    struct lq_arena *last = NULL;
    enum lq_status status = LQ_OK;

    while (lq_poll_next(&poll, &status)) {
        last = f->diags.arena;
        poll.is_done = poll.rounds == 2;
    }
    assert_null(lq_alloc(last, SIZE_MAX));
    assert_true(f->arena.failed);
}

int main(void)
{
#define TEST(name) cmocka_unit_test_setup_teardown(name, set_up, tear_down)
    const struct CMUnitTest tests[] = {
        TEST(scratches_nest_and_free_their_own),
        TEST(problems_outlast_a_scratch),
        TEST(the_state_of_the_session_outlasts_a_scratch),
        TEST(a_lack_of_memory_outlasts_a_scratch),
        TEST(a_long_poll_does_not_grow),
        TEST(a_poll_may_keep_all_its_rounds),
        TEST(a_poll_asks_once_even_without_time),
        TEST(a_round_may_move_the_deadline),
        TEST(a_failure_ends_a_poll),
        TEST(a_stop_ends_the_pause_and_keeps_the_last_round),
        TEST(the_arena_of_the_last_round_fails_with_the_run),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
