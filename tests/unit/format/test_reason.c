#include "messages/format/reason.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

static void ids_and_numbers_become_one_placeholder(void **state)
{
    static const char *const cases[][2] = {
        {"order 17 not found", "order <n> not found"},
        {"order ORD-0042, user_7.", "order ORD-<n>, user_<n>."},
        {"no 9b1deb4d-abcd-4bad-bead-2b0d7b3dcb6d", "no <n>"},
        {"balance -1,024.50 after 30s", "balance <n> after <n>"},
        {"at 2026-12-01T07:00:00+01:00 by 127.0.0.1:80", "at <n> by <n>"},
        {"hash deadbeef of cus_NffrFeUfNVqHib", "hash <n> of cus_<n>"},
        {"Base64Error: bad face", "Base64Error: bad face"},
        {"заказ 5 - нет-", "заказ <n> - нет-"},
    };
    struct lq_arena arena;

    (void)state;
    lq_arena_init(&arena);
    for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); ++i) {
        const struct lq_letter letter = {.reason = lq_bytes_of(cases[i][0])};

        assert_string_equal((const char *)lq_reason_pattern(&letter, &arena).at,
                            cases[i][1]);
        assert_true(lq_reason_has_key(&letter, cases[i][1], &arena));
        assert_false(lq_reason_has_key(&letter, "order <n>", &arena));
    }
    lq_arena_free(&arena);
}

static void a_rejection_code_keeps_its_number(void **state)
{
    const struct lq_bytes code = lq_bytes_of("HTTP_503");
    const struct lq_letter letter = {.reason = code, .code = code};
    struct lq_arena arena;

    (void)state;
    lq_arena_init(&arena);
    assert_true(lq_bytes_equal(lq_reason_pattern(&letter, &arena), code));
    lq_arena_free(&arena);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(ids_and_numbers_become_one_placeholder),
        cmocka_unit_test(a_rejection_code_keeps_its_number),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
