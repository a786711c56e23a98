#include "core/routing/router.h"

#include "../v2/mirror.h"

#include <unistd.h>

static bool matches(const char *pattern, const char *key)
{
    return lq_topic_match(pattern, LQ_EXACT_KEY(key)) == LQ_MATCH_YES;
}

/* The text with that number among all texts of these one-character words. */
static const char *nth_text(size_t number, const char *words, char out[16])
{
    size_t length = 0;

    for (; number > 0; number = (number - 1) / strlen(words)) {
        out[length++] = words[(number - 1) % strlen(words)];
        out[length++] = '.';
    }
    out[length > 0 ? length - 1 : 0] = '\0';
    return out;
}

enum { PATTERNS_OF_3_WORDS = 85, KEYS_OF_4_WORDS = 121 };

static void check_pattern_pair(const char *binding, const char *keys)
{
    const enum lq_match match = lq_topic_match(binding, lq_topic_keys(keys));
    bool some = false;
    bool all = true;
    char key[16];

    for (size_t i = 0; i < KEYS_OF_4_WORDS; ++i) {
        if (matches(keys, nth_text(i, "abc", key))) {
            some |= matches(binding, key);
            all &= matches(binding, key);
        }
    }
    if (some != (match != LQ_MATCH_NO) || (match == LQ_MATCH_YES && !all)) {
        fail_msg("'%s' and '%s'", binding, keys);
    }
}

static void compares_patterns_as_their_keys_would(void **state)
{
    char binding[16];
    char keys[16];

    (void)state;
    for (size_t i = 0; i < PATTERNS_OF_3_WORDS; ++i) {
        nth_text(i, "ab*#", binding);
        assert_int_equal(lq_topic_match(binding, lq_topic_keys(binding)),
                         LQ_MATCH_YES);
        for (size_t j = 0; j < PATTERNS_OF_3_WORDS; ++j) {
            check_pattern_pair(binding, nth_text(j, "ab*#", keys));
        }
    }
}

static void matches_topics_word_by_word(void **state)
{
    static const struct {
        const char *pattern;
        const char *key;
        bool matches;
    } cases[] = {
        {"", "", true},        {"#", "", true},
        {"#", "a.b.c", true},  {"*", "a", true},
        {"*", "", false},      {"*", "a.b", false},
        {"a.*", "a.b", true},  {"a.*", "a", false},
        {"a.#", "a", true},    {"a.#", "a.b.c", true},
        {"a.#", "ab", false},  {"#.c", "a.b.c", true},
        {"#.c", "a.b", false}, {"#.b.#", "a.b.c", true},
        {"a", "a.b", false},   {"a.b", "a", false},
        {"a.#.*", "a", false}, {"#.#", "", true},
    };

    (void)state;
    for (size_t i = 0; i < COUNT(cases); ++i) {
        if (matches(cases[i].pattern, cases[i].key) != cases[i].matches) {
            fail_msg("'%s' and '%s'", cases[i].pattern, cases[i].key);
        }
    }
}

/* 200 bytes of "#.a" would take for ever if each '#' were tried again. */
static void matches_topics_in_little_time(void **state)
{
    char pattern[201] = "";
    char key[201] = "";

    (void)state;
    for (size_t i = 0; i < 196; i += 4) {
        memcpy(pattern + i, "#.a.", 4);
        memcpy(key + i, "a.a.", 4);
    }
    memcpy(pattern + 196, "b", 1);
    memcpy(key + 196, "a", 1);
    alarm(10);
    assert_false(matches(pattern, key));
    alarm(0);
}

/* The names of the queues that a message reaches, in their order. */
static const char *reached(struct lq_live *live, struct fixture *fixture,
                           const char *exchange, const char *key)
{
    const struct lq_policies no_policies = {.live = live};
    const struct lq_routing routing =
        lq_router_route(lq_router_new(live, &no_policies, &fixture->arena),
                        exchange, key ? LQ_EXACT_KEY(key) : LQ_ANY_KEY);
    const char *text = "";

    for (size_t i = 0; i < routing.count; ++i) {
        text = lq_format(&fixture->arena, "%s%s", text,
                         routing.items[i].queue->name);
    }
    return text;
}

static void add_exchange(struct lq_live *live, const char *name,
                         const char *type)
{
    assert_int_equal(lq_live_add_plain(live, name, type), LQ_OK);
}

static void follows_messages_through_exchanges(void **state)
{
    struct fixture *const fixture = *state;
    struct lq_live live;

    lq_live_init(&live, "/", &fixture->arena);
    add_exchange(&live, "direct", "direct");
    add_exchange(&live, "topic", "topic");
    add_exchange(&live, "fanout", "fanout");
    mirror_other_queue(&live, "a");
    mirror_other_queue(&live, "b");
    mirror_other_queue(&live, "c");
    mirror_other_binding(&live, "direct", "x", "a");
    mirror_other_binding(&live, "direct", "y", "b");
    mirror_other_binding(&live, "topic", "x.#", "b");
    mirror_other_binding(&live, "fanout", "", "c");
    mirror_other_binding(&live, "fanout", "", "topic")->to_exchange = true;
    mirror_other_binding(&live, "topic", "x.#", "fanout")->to_exchange = true;
    assert_string_equal(reached(&live, fixture, "direct", "x"), "a");
    assert_string_equal(reached(&live, fixture, "direct", "z"), "");
    assert_string_equal(reached(&live, fixture, "direct", NULL), "ab");
    assert_string_equal(reached(&live, fixture, "fanout", "y"), "c");
    assert_string_equal(reached(&live, fixture, "fanout", "x"), "bc");
    assert_string_equal(reached(&live, fixture, "topic", "x.y"), "bc");
    assert_string_equal(reached(&live, fixture, "", "b"), "b");
    assert_string_equal(reached(&live, fixture, "", NULL), "");
    assert_string_equal(reached(&live, fixture, "nowhere", "x"), "");
}

/* Only the bindings that may take a key are tried, in a sorted list. */
static void finds_all_bindings_that_take_a_key(void **state)
{
    static const char *const keys[] = {
        "a.b", "a", "a.*",   "a.#",   "ab.*", "*.b", "#.b", "a-",
        "",    "#", "a.b.#", "a.*.c", ".*",   "*",   "b",   "a.b.c"};
    struct fixture *const fixture = *state;
    struct lq_live live;

    lq_live_init(&live, "/", &fixture->arena);
    add_exchange(&live, "topic", "topic");
    add_exchange(&live, "direct", "direct");
    for (size_t i = 0; i < COUNT(keys); ++i) {
        const char *const queue = lq_format(&fixture->arena, "%zx", i);

        mirror_other_queue(&live, queue);
        mirror_other_binding(&live, "topic", keys[i], queue);
        mirror_other_binding(&live, "direct", keys[i], queue);
    }
    for (size_t i = 0; i < COUNT(keys); ++i) {
        const char *matching = "";

        for (size_t j = 0; j < COUNT(keys); ++j) {
            if (matches(keys[j], keys[i])) {
                matching = lq_format(&fixture->arena, "%s%zx", matching, j);
            }
        }
        assert_string_equal(reached(&live, fixture, "topic", keys[i]),
                            matching);
        assert_string_equal(reached(&live, fixture, "direct", keys[i]),
                            lq_format(&fixture->arena, "%zx", i));
    }
    assert_string_equal(reached(&live, fixture, "topic", NULL),
                        "0123456789abcdef");
}

static void finds_all_bindings_that_overlap_a_pattern(void **state)
{
    struct fixture *const fixture = *state;
    const char *patterns[PATTERNS_OF_3_WORDS];
    struct lq_router *router = NULL;
    struct lq_live live;
    char text[16];

    lq_live_init(&live, "/", &fixture->arena);
    add_exchange(&live, "topic", "topic");
    for (size_t i = 0; i < COUNT(patterns); ++i) {
        patterns[i] = lq_strdup(&fixture->arena, nth_text(i, "ab*#", text));
        mirror_other_queue(&live, patterns[i]);
        mirror_other_binding(&live, "topic", patterns[i], patterns[i]);
    }
    router = lq_router_new(&live, &(struct lq_policies){.live = &live},
                           &fixture->arena);
    for (size_t i = 0; i < COUNT(patterns); ++i) {
        const struct lq_routing_key key = lq_topic_keys(patterns[i]);
        size_t count = 0;

        for (size_t j = 0; j < COUNT(patterns); ++j) {
            count += lq_topic_match(patterns[j], key) != LQ_MATCH_NO;
        }
        assert_int_equal(lq_router_route(router, "topic", key).count, count);
    }
}

int main(void)
{
    static const struct CMUnitTest tests[] = {
        TEST(matches_topics_word_by_word),
        TEST(matches_topics_in_little_time),
        TEST(follows_messages_through_exchanges),
        TEST(finds_all_bindings_that_take_a_key),
        TEST(finds_all_bindings_that_overlap_a_pattern),
        TEST(compares_patterns_as_their_keys_would),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
