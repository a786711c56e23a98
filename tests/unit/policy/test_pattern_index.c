/* The index of patterns, and their PCRE 1 spelling, against the matcher. */

#include "core/base/pattern_index.h"
#include "core/base/pcre1.h"
#include "core/base/text.h"
#include "core/policy/pcre.h"

#include "../v2/fixture.h"

#define PATTERNS 400
#define NAMES 400

static size_t draw(uint32_t *seed, size_t below)
{
    *seed = *seed * 1664525U + 1013904223U;
    return (*seed >> 16) % below;
}

static const char *draw_text(uint32_t *seed, const char *const *pieces,
                             size_t count, struct lq_arena *arena)
{
    const char *text = "";

    for (size_t left = 1 + draw(seed, 7); left > 0; --left) {
        text = lq_format(arena, "%s%s", text, pieces[draw(seed, count)]);
    }
    return text;
}

static void leaves_out_no_pattern_that_matches(void **state)
{
    static const char *const syntax[] = {"a",
                                         "b",
                                         "ab",
                                         "1",
                                         "\\.",
                                         ".",
                                         "^",
                                         "$",
                                         "|",
                                         "(",
                                         ")",
                                         "(a|b1)",
                                         "(?:ba)",
                                         "?",
                                         "*",
                                         "+",
                                         "{0,1}",
                                         "{",
                                         "}",
                                         "[ab]",
                                         "[^]a]",
                                         "\\d",
                                         "(?i)",
                                         "(?!a)",
                                         "\\x61",
                                         "\\Qa|",
                                         "[\\]b]",
                                         "[[:alpha:]1]",
                                         "(b|)",
                                         "]",
                                         "[\\w-.]",
                                         "B",
                                         "(?i:A)",
                                         "(?-i)",
                                         "(?m)",
                                         "b$",
                                         "(?=ab)",
                                         "(?<!b)",
                                         "(?<=a)",
                                         "\\Qa.\\E",
                                         "\\Q\\E",
                                         "\\E",
                                         "[^[:digit:]]",
                                         "[[:]",
                                         "^a(\\.b)?",
                                         "^\\x42(\\.|1)",
                                         "\\H"};
    static const char *const letters[] = {"a", "b", "1", ".", "A",
                                          "B", "]", "{", "\n"};
    struct lq_arena *const arena = &((struct fixture *)*state)->arena;
    struct lq_pattern_index *const index =
        lq_pattern_index_new(PATTERNS, arena);
    struct lq_regex *compiled[PATTERNS] = {0};
    size_t left_out = 0;
    uint32_t seed = 1;

    for (size_t i = 0; i < PATTERNS; i += compiled[i] != NULL) {
        const char *const text = draw_text(&seed, syntax, COUNT(syntax), arena);

        compiled[i] = lq_regex_compile(text, arena);
        assert_false(arena->failed);
        if (compiled[i]) {
            lq_pattern_index_add(index, text);
        }
    }
    for (size_t i = 0; i < NAMES; ++i) {
        const char *const name =
            draw_text(&seed, letters, COUNT(letters), arena);
        const size_t *found = NULL;
        const size_t count = lq_pattern_index_find(index, name, &found);
        size_t next = 0;

        for (size_t j = 0; j < PATTERNS; ++j) {
            enum lq_match match = LQ_MATCH_NO;

            if (next < count && found[next] == j) {
                ++next;
                continue;
            }
            match = lq_regex_match(compiled[j], name);
            assert_int_equal(match, LQ_MATCH_NO);
            ++left_out;
        }
        assert_int_equal(next, count);
    }
    assert_true(left_out > PATTERNS * NAMES / 10);
}

static void tells_patterns_apart_by_any_part(void **state)
{
    static const char *const ends[][2] = {
        {"^production\\.(?:s", ")$"},
        {"^production\\..*\\.s", "$"},
        {"(s", "|other)$"},
        {"^[[:alpha:]]+\\Q.s", "\\E$"},
        {"(?i)^[a-z]+[.]S", "$"},
        {"^(?!amq\\.)(?si:.*S", ")"},
        {"^production\\.\\x73", "(\\.dlq)?\\z"}};
    struct lq_arena *const arena = &((struct fixture *)*state)->arena;

    for (size_t i = 0; i < COUNT(ends); ++i) {
        struct lq_pattern_index *const index =
            lq_pattern_index_new(PATTERNS, arena);
        const size_t *found = NULL;

        for (size_t j = 0; j < PATTERNS; ++j) {
            lq_pattern_index_add(index, lq_format(arena, "%s%03zu%s",
                                                  ends[i][0], j, ends[i][1]));
        }
        assert_in_range(lq_pattern_index_find(index, "production.s123", &found),
                        1, 2);
    }
}

/* An index of "^jobs\.0$" to "^jobs\.398$", and of ".*" as the last. */
static struct lq_pattern_index *index_of_jobs(struct lq_arena *arena)
{
    struct lq_pattern_index *const index =
        lq_pattern_index_new(PATTERNS, arena);

    for (size_t i = 0; i < PATTERNS - 1; ++i) {
        lq_pattern_index_add(index, lq_format(arena, "^jobs\\.%zu$", i));
    }
    lq_pattern_index_add(index, ".*");
    return index;
}

static void assert_finds(struct lq_pattern_index *index, const char *name,
                         size_t first, size_t second)
{
    const size_t *found = NULL;

    assert_int_equal(lq_pattern_index_find(index, name, &found), 2);
    assert_int_equal(found[0], first);
    assert_int_equal(found[1], second);
}

static void offers_a_literal_before_a_dollar_only_at_an_end(void **state)
{
    struct lq_pattern_index *const index =
        index_of_jobs(&((struct fixture *)*state)->arena);

    assert_finds(index, "jobs.123", 123, PATTERNS - 1);
    assert_finds(index, "jobs.12\n", 12, PATTERNS - 1);
}

static void answers_in_the_order_of_a_copy(void **state)
{
    struct lq_arena *const arena = &((struct fixture *)*state)->arena;
    struct lq_pattern_index *const index = index_of_jobs(arena);
    size_t backwards[PATTERNS];
    size_t rotated[PATTERNS]; /* from 200 to the last, then from 0 */

    for (size_t i = 0; i < PATTERNS; ++i) {
        backwards[i] = PATTERNS - 1 - i;
        rotated[i] = (i + 200) % PATTERNS;
    }
    struct lq_pattern_index *const copy =
        lq_pattern_index_reordered(index, backwards, arena);
    struct lq_pattern_index *const second =
        lq_pattern_index_reordered(copy, rotated, arena);

    assert_finds(copy, "jobs.300", PATTERNS - 1, 300);
    assert_finds(second, "jobs.300", 300, PATTERNS - 1);
    assert_finds(second, "jobs.7", PATTERNS - 1, 7);
    assert_finds(index, "jobs.7", 7, PATTERNS - 1);
}

static void never_offers_the_pattern_that_matches_nothing(void **state)
{
    struct lq_pattern_index *const index =
        lq_pattern_index_new(2, &((struct fixture *)*state)->arena);
    const size_t *found = NULL;

    lq_pattern_index_add(index, "(?!)");
    lq_pattern_index_add(index, NULL);
    assert_int_equal(lq_pattern_index_find(index, "jobs", &found), 1);
    assert_int_equal(found[0], 1);
}

static void spells_what_only_pcre_1_takes(void **state)
{
    static const char *const rows[][2] = {
        {"^[\\w-.]+$", "^[\\w\\-.]+$"},
        {"[]\\d-x[:alpha:]-_]", "[]\\d\\-x[:alpha:]\\-_]"},
        {"\\images[\\Z]\\Z", "images[Z]\\Z"},
        {"[\\w-]\\w-.", NULL},
        {"\\[\\w-.]\\\\i\\Q\\i\\E", NULL}};
    struct lq_arena *const arena = &((struct fixture *)*state)->arena;

    for (size_t i = 0; i < COUNT(rows); ++i) {
        const char *const text = lq_pattern_for_pcre2(rows[i][0], arena);

        if (rows[i][1]) {
            assert_string_equal(text, rows[i][1]);
        } else {
            assert_ptr_equal(text, rows[i][0]);
        }
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(leaves_out_no_pattern_that_matches),
        TEST(tells_patterns_apart_by_any_part),
        TEST(offers_a_literal_before_a_dollar_only_at_an_end),
        TEST(answers_in_the_order_of_a_copy),
        TEST(never_offers_the_pattern_that_matches_nothing),
        TEST(spells_what_only_pcre_1_takes),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
