#include "core/policy/pcre.h"

#include "../v2/fixture.h"

#include <stdlib.h>

/* Whether a pattern matches a name; it must be one that can be matched. */
static enum lq_match match(struct fixture *fixture, const char *pattern,
                           const char *name)
{
    enum lq_match found = LQ_MATCH_UNKNOWN;
    struct lq_regex *ready = NULL;

    ready = lq_regex_compile(pattern, &fixture->arena);
    assert_false(fixture->arena.failed);
    assert_non_null(ready);
    found = lq_regex_match(ready, name);
    return found;
}

struct example {
    const char *pattern;
    const char *name;
    enum lq_match found;
};

static void assert_examples(struct fixture *fixture,
                            const struct example *examples, size_t count)
{
    for (size_t i = 0; i < count; ++i) {
        if (match(fixture, examples[i].pattern, examples[i].name) !=
            examples[i].found) {
            fail_msg("'%s' and '%s'", examples[i].pattern, examples[i].name);
        }
    }
}

static void matches_anywhere_in_a_name(void **state)
{
    static const struct example examples[] = {
        {"", "q", LQ_MATCH_YES},
        {"retry", "q.retry.v2.1000ms", LQ_MATCH_YES},
        {"^q", "q.retry.v2.1000ms", LQ_MATCH_YES},
        {"^retry", "q.retry.v2.1000ms", LQ_MATCH_NO},
        {"v2$", "q.dlq.v2", LQ_MATCH_YES},
        {"^(?!amq\\.).*", "amq.direct", LQ_MATCH_NO},
        {"^(?!amq\\.).*", "q", LQ_MATCH_YES},
        {"Q", "q", LQ_MATCH_NO},
        {"(?i)Q", "q", LQ_MATCH_YES},
    };

    assert_examples(*state, examples, COUNT(examples));
}

/* Names that begin otherwise are told without a match. */
static void knows_how_a_name_must_begin(void **state)
{
    static const struct example examples[] = {
        {"^ab", "ab", LQ_MATCH_YES},       {"^ab", "a", LQ_MATCH_NO},
        {"^ab$", "ab", LQ_MATCH_YES},      {"^ab$", "abc", LQ_MATCH_NO},
        {"^ab\\.", "ab.c", LQ_MATCH_YES},  {"^ab\\.", "ac.c", LQ_MATCH_NO},
        {"^ab.*", "ab", LQ_MATCH_YES},     {"^ab*", "a", LQ_MATCH_YES},
        {"^ab?c", "ac", LQ_MATCH_YES},     {"^ab{0}c", "ac", LQ_MATCH_YES},
        {"^ab(?#)*c", "ac", LQ_MATCH_YES}, {"^ab\\E*c", "ac", LQ_MATCH_YES},
        {"^ab|c", "c", LQ_MATCH_YES},      {"^", "c", LQ_MATCH_YES},
    };

    assert_examples(*state, examples, COUNT(examples));
}

#define OR_TEMPORARY "(\\.lilyq-migrate)?\\z"
#define OR_BUCKET "(\\.retry\\.v2\\.[0-9]+ms)?" OR_TEMPORARY

static void matches_a_common_end_only_after_the_name(void **state)
{
    static const struct example examples[] = {
        {"^a\\.b" OR_BUCKET, "a.b", LQ_MATCH_YES},
        {"^a\\.b" OR_BUCKET, "a.b.retry.v2.5ms.lilyq-migrate", LQ_MATCH_YES},
        {"^a\\.b" OR_BUCKET, "a.bc.retry.v2.5ms", LQ_MATCH_NO},
        {"^a\\.b" OR_BUCKET, "a.b\n", LQ_MATCH_NO},
        {"^a\\.b" OR_BUCKET, "a", LQ_MATCH_NO},
        {"^a.b" OR_BUCKET, "a-b", LQ_MATCH_YES},
        {"^ab?" OR_TEMPORARY, "a", LQ_MATCH_YES},
        {"^\\xC3\\xA9\\+" OR_TEMPORARY, "\xC3\xA9+", LQ_MATCH_YES},
        {"a" OR_TEMPORARY, "ba", LQ_MATCH_YES},
        {OR_TEMPORARY, "a", LQ_MATCH_YES},
        {"^ab$", "ab\n", LQ_MATCH_YES},
    };

    assert_examples(*state, examples, COUNT(examples));
}

static void matches_names_as_bytes(void **state)
{
    static const struct example examples[] = {
        {"^.$", "\xC3\xA9", LQ_MATCH_NO},
        {"^..$", "\xC3\xA9", LQ_MATCH_YES},
        {"^\xC3\xA9$", "\xC3\xA9", LQ_MATCH_YES},
        {"^[\xC3\xA9]$", "\xC3\xA9", LQ_MATCH_NO},
        {"\\xe9", "\xC3\xA9", LQ_MATCH_NO},
        {"(*UTF)^.$", "\xC3\xA9", LQ_MATCH_YES},
        /* the second byte, NEL in Latin-1, ends a line for \R alone */
        {"^..$", "\xC3\x85", LQ_MATCH_YES},
        {"\\xC3\\R", "\xC3\x85", LQ_MATCH_YES},
    };

    assert_examples(*state, examples, COUNT(examples));
}

/* To some brokers those are letters of Latin-1, to others they are none. */
static void does_not_know_the_class_of_other_bytes(void **state)
{
    static const struct example examples[] = {
        {"^\\w+$", "caf\xC3\xA9", LQ_MATCH_NO}, /* A9 is a sign in both */
        {"^\\w", "\xC3\xA9", LQ_MATCH_UNKNOWN},
        {"\\bx", "\xC3\xA9x", LQ_MATCH_YES},
        {"\\bx", "\xC3\x83x", LQ_MATCH_YES},
        {"\\bx", "\xC3\xAAx", LQ_MATCH_UNKNOWN},
        {"[[:punct:]]", "\xC3\xA9", LQ_MATCH_UNKNOWN},
        {"[[:upper:]]", "\xC3\xA9", LQ_MATCH_UNKNOWN},
        {"(?i)^\xC3\x89$", "\xE3\x89", LQ_MATCH_UNKNOWN},
        {"\\s|\\d|[[:xdigit:]]", "\xC3\xA9\xC2\xA0", LQ_MATCH_NO},
        {"\\w", "x\xC3\xA9", LQ_MATCH_YES},
    };

    assert_examples(*state, examples, COUNT(examples));
}

/* Whether a byte is in one of the ranges "FIRST-LAST FIRST-LAST ...". */
static bool is_in(unsigned byte, const char *ranges)
{
    for (const char *at = ranges; *at;) {
        char *end = NULL;
        const unsigned long first = strtoul(at, &end, 10);
        const unsigned long last = strtoul(end + 1, &end, 10);

        if (byte >= first && byte <= last) {
            return true;
        }
        at = *end ? end + 1 : end;
    }
    return false;
}

/* A class, and the bytes that are in it on some brokers only. */
struct byte_class {
    const char *pattern;
    const char *ranges;
};

static void assert_class(struct fixture *fixture,
                         const struct byte_class *class)
{
    for (unsigned byte = 0x80; byte <= 0xFF; ++byte) {
        const char name[] = {(char)byte, '\0'};
        const enum lq_match wanted =
            is_in(byte, class->ranges) ? LQ_MATCH_UNKNOWN : LQ_MATCH_NO;

        if (match(fixture, class->pattern, name) != wanted) {
            fail_msg("'%s' and %u", class->pattern, byte);
        }
    }
}

/* What RabbitMQ 3.10.8 on Erlang 25 said of each; 4.3.6 on 29 has none. */
static void knows_the_classes_that_brokers_use(void **state)
{
    static const struct byte_class classes[] = {
        {"\\w", "170-170 181-181 186-186 192-214 216-246 248-255"},
        {"[[:alpha:]]", "170-170 181-181 186-186 192-214 216-246 248-255"},
        {"[[:alnum:]]", "170-170 181-181 186-186 192-214 216-246 248-255"},
        {"[[:upper:]]", "192-214 216-222"},
        {"[[:lower:]]", "170-170 181-181 186-186 223-246 248-255"},
        {"[[:punct:]]", "160-169 171-180 182-185 187-191 215-215 247-247"},
        {"[[:cntrl:]]", "128-159"},
        {"[[:print:]]", "160-255"},
        {"[[:graph:]]", "160-255"},
        {"\\s|\\d|[[:space:]]|[[:xdigit:]]", ""},
        {"(?=[\xE0-\xFE])(?i)[\xC0-\xD6\xD8-\xDE]", "224-246 248-254"},
    };

    for (size_t i = 0; i < COUNT(classes); ++i) {
        assert_class(*state, &classes[i]);
    }
}

static void does_not_know_what_an_invalid_pattern_matches(void **state)
{
    static const char *const patterns[] = {"(",      "a\\", "[",         "*",
                                           "a{2,1}", "\\u", "a\xC0\x80z"};
    struct fixture *const fixture = *state;
    struct lq_regex *ready = NULL;

    for (size_t i = 0; i < COUNT(patterns); ++i) {
        ready = lq_regex_compile(patterns[i], &fixture->arena);
        assert_false(fixture->arena.failed);
        assert_null(ready);
    }
}

static void does_not_know_what_too_long_a_pattern_matches(void **state)
{
    static const size_t lengths[] = {16000, 70000};
    struct fixture *const fixture = *state;

    for (size_t i = 0; i < COUNT(lengths); ++i) {
        char *const text = lq_alloc(&fixture->arena, lengths[i] + 1);
        struct lq_regex *ready = NULL;

        assert_non_null(text);
        memset(text, 'a', lengths[i]);
        ready = lq_regex_compile(text, &fixture->arena);
        assert_false(fixture->arena.failed);
        assert_true(!ready == (i > 0));
    }
}

/* Thousands of names must not take thousands of times as long. */
static void gives_up_a_pattern_that_took_too_many_steps(void **state)
{
    static const char *const names[] = {"a", "aaaaaaaaaaaaaaaaaaaaaaaaaaaaaaab",
                                        "a"};
    static const enum lq_match wanted[] = {LQ_MATCH_YES, LQ_MATCH_UNKNOWN,
                                           LQ_MATCH_UNKNOWN};
    struct fixture *const fixture = *state;
    struct lq_regex *ready = NULL;

    ready = lq_regex_compile("^(a|a?)+$", &fixture->arena);
    assert_false(fixture->arena.failed);
    for (size_t i = 0; i < COUNT(names); ++i) {
        enum lq_match found = LQ_MATCH_NO;

        found = lq_regex_match(ready, names[i]);
        assert_int_equal(found, wanted[i]);
    }
}

static void matches_again_after_a_release(void **state)
{
    struct fixture *const fixture = *state;
    const struct lq_arena_mark mark = lq_arena_mark(&fixture->arena);

    assert_int_equal(match(fixture, "a", "a"), LQ_MATCH_YES);
    lq_arena_release(&fixture->arena, &mark);
    assert_null(fixture->arena.pcre);
    assert_int_equal(match(fixture, "a", "b"), LQ_MATCH_NO);
}

static void survives_any_failed_allocation_of_the_arena(void **state)
{
    struct fixture *const fixture = *state;

    for (size_t limit = 0; limit < 3; ++limit) {
        restart(fixture, limit);
        assert_null(lq_regex_compile("a", &fixture->arena));
        assert_true(fixture->arena.failed);
    }
}

/* In a group, the same pattern goes to PCRE2. */
static void matches_simple_patterns_as_pcre2_does(void **state)
{
    static const char *const patterns[] = {
        ".*", "^a$", "^a\\.b$", "^a.b$", "^a\\$", "^a\\\\.b$", "^a", "a$",
        "^$", "^a$$", "^a?$", "^a|b$"};
    static const char *const names[] = {
        "", "a", "A", "a\n", "a\n\n", "a\r", "\na", "a.b", "axb", "a\\.b",
        "a.b.c", "a$", "ba", "a\xC3\xA4"};
    struct lq_arena arena;

    (void)state;
    lq_arena_init(&arena);
    for (size_t i = 0; i < COUNT(patterns); ++i) {
        struct lq_regex *const plain = lq_regex_compile(patterns[i], &arena);
        struct lq_regex *const grouped =
            lq_regex_compile(lq_format(&arena, "(%s)", patterns[i]), &arena);

        assert_non_null(grouped);
        for (size_t k = 0; k < COUNT(names); ++k) {
            assert_int_equal(lq_regex_match(plain, names[k]),
                             lq_regex_match(grouped, names[k]));
        }
    }
    lq_arena_free(&arena);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(matches_simple_patterns_as_pcre2_does),
        TEST(matches_anywhere_in_a_name),
        TEST(knows_how_a_name_must_begin),
        TEST(matches_a_common_end_only_after_the_name),
        TEST(matches_names_as_bytes),
        TEST(does_not_know_the_class_of_other_bytes),
        TEST(does_not_know_what_an_invalid_pattern_matches),
        TEST(does_not_know_what_too_long_a_pattern_matches),
        TEST(knows_the_classes_that_brokers_use),
        TEST(gives_up_a_pattern_that_took_too_many_steps),
        TEST(matches_again_after_a_release),
        TEST(survives_any_failed_allocation_of_the_arena),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
