/* Messages that come twice are found, as long as they are not far apart. */
#include "change/steps/seen.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdint.h>
#include <stdio.h>

#include <cmocka.h>

static struct lq_arena arena;
static struct lq_seen seen;

static int set_up(void **state)
{
    (void)state;
    lq_arena_init(&arena);
    seen = (struct lq_seen){.count = 0};
    assert_int_equal(lq_seen_begin(&seen, &arena), LQ_OK);
    return 0;
}

static int tear_down(void **state)
{
    (void)state;
    lq_arena_free(&arena);
    return 0;
}

/* Whether a message came before, which is known by a number. */
static bool comes_again(unsigned number)
{
    char text[16];
    char digest[LQ_SHA256_TEXT];
    const int length = snprintf(text, sizeof(text), "%u", number);

    lq_sha256(&(struct lq_bytes){(const uint8_t *)text, (size_t)length}, 1,
              digest);
    return lq_seen_before(&seen, digest);
}

static void finds_what_comes_twice(void **state)
{
    (void)state;
    for (unsigned i = 0; i < 1000; ++i) {
        assert_false(comes_again(i));
    }
    for (unsigned i = 0; i < 1000; ++i) {
        assert_true(comes_again(i));
    }
    assert_false(comes_again(1000));
}

static void remembers_the_last_ones_of_many(void **state)
{
    const unsigned many = 5 * LQ_SEEN_LEAST;

    (void)state;
    for (unsigned i = 0; i < many; ++i) {
        assert_false(comes_again(i));
    }
    for (unsigned i = many - LQ_SEEN_LEAST; i < many; ++i) {
        assert_true(comes_again(i));
    }
    assert_false(comes_again(0));
}

static void begins_anew(void **state)
{
    (void)state;
    assert_false(comes_again(1));
    assert_int_equal(lq_seen_begin(&seen, &arena), LQ_OK);
    assert_false(comes_again(1));
    assert_true(comes_again(1));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(finds_what_comes_twice, set_up,
                                        tear_down),
        cmocka_unit_test_setup_teardown(remembers_the_last_ones_of_many, set_up,
                                        tear_down),
        cmocka_unit_test_setup_teardown(begins_anew, set_up, tear_down),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
