#include "core/base/base64.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#define COUNT(items) (sizeof(items) / sizeof((items)[0]))

/* The examples of RFC 4648, and the last digits. */
static void goes_there_and_back(void **state)
{
    static const char *const pairs[][2] = {
        {"", ""},
        {"f", "Zg=="},
        {"fo", "Zm8="},
        {"foo", "Zm9v"},
        {"foob", "Zm9vYg=="},
        {"fooba", "Zm9vYmE="},
        {"foobar", "Zm9vYmFy"},
        {"\xfb\xff\xff", "+///"},
    };
    struct lq_arena arena;

    (void)state;
    lq_arena_init(&arena);
    for (size_t i = 0; i < COUNT(pairs); ++i) {
        const struct lq_bytes plain = lq_bytes_of(pairs[i][0]);
        struct lq_bytes back;

        assert_string_equal(lq_base64(plain, &arena), pairs[i][1]);
        assert_true(lq_base64_read(pairs[i][1], &arena, &back));
        assert_true(lq_bytes_equal(back, plain));
    }
    lq_arena_free(&arena);
}

static void reads_nothing_else(void **state)
{
    static const char *const bad[] = {"Z",    "Zg",   "Zg=",   "Zh==", "Zm9=",
                                      "Z===", "====", "Zg==A", "Zm 9", "Z-9v",
                                      "=m9v", "Zg=a", "Zm9v\n"};
    struct lq_arena arena;
    struct lq_bytes back;

    (void)state;
    lq_arena_init(&arena);
    for (size_t i = 0; i < COUNT(bad); ++i) {
        assert_false(lq_base64_read(bad[i], &arena, &back));
    }
    lq_arena_free(&arena);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(goes_there_and_back),
        cmocka_unit_test(reads_nothing_else),
    };

    return cmocka_run_group_tests_name("base64", tests, NULL, NULL);
}
