/* How the list of an owner is cut into parts. */
#include "core/state/list_parts.h"

#include "../v2/fixture.h"

#define BROKER_LIMIT 16384

static struct lq_arena *arena_of(void **state)
{
    return &((struct fixture *)*state)->arena;
}

/* Lines of a word and `length` random characters, which pack badly. */
static struct lq_array random_lines(const char *word, size_t count,
                                    size_t length, struct lq_arena *arena)
{
    struct lq_array lines = {.item_size = sizeof(const char *)};
    uint32_t seed = 1;

    for (size_t i = 0; i < count; ++i) {
        char *const name = lq_alloc(arena, length + 1);

        for (size_t at = 0; at < length; ++at) {
            seed = seed * 1664525U + 1013904223U;
            name[at] = (char)('&' + (seed >> 16) % 89);
        }
        const char *const line = lq_format(arena, "%s %s", word, name);
        lq_array_add(&lines, &line, arena);
    }
    return lines;
}

static size_t table_bytes(const struct lq_binding *part)
{
    size_t bytes = 0;

    for (size_t i = 0; i < part->argument_count; ++i) {
        bytes += 1 + strlen(part->arguments[i].key) + 1 + 4 +
                 strlen(part->arguments[i].text);
    }
    return bytes;
}

/* The lines that the parts have in one argument. */
static size_t count_lines(const struct lq_array *parts, const char *key)
{
    size_t count = 0;

    for (size_t i = 0; i < parts->count; ++i) {
        const struct lq_binding *const part = lq_array_at(parts, i);
        const char *text =
            lq_argument_text(part->arguments, part->argument_count, key);

        for (; text && *text; ++text) {
            count += *text == '\n';
        }
    }
    return count;
}

static void assert_below_limit(const struct lq_array *parts)
{
    for (size_t i = 0; i < parts->count; ++i) {
        assert_in_range(table_bytes(lq_array_at(parts, i)), 1,
                        BROKER_LIMIT - 1);
    }
}

static void keeps_random_lines_below_the_limit(void **state)
{
    struct lq_arena *const arena = arena_of(state);
    static const size_t lengths[] = {36, 255, 2300, 9000};

    for (size_t i = 0; i < LQ_COUNT_OF(lengths); ++i) {
        const struct lq_list_change change = {
            .owner = "shop",
            .vhost = "/",
            .lines =
                random_lines("queue", 90000 / lengths[i], lengths[i], arena)};
        const struct lq_array parts = lq_list_parts(&change, arena);

        assert_in_range(parts.count, 6, 12);
        assert_below_limit(&parts);
    }
}

static void spreads_a_long_scope_over_parts(void **state)
{
    struct lq_arena *const arena = arena_of(state);
    const struct lq_list_change change = {
        .owner = "shop",
        .vhost = "/",
        .lines = random_lines("queue", 50, 255, arena),
        .scope = random_lines("former", 200, 255, arena)};
    const struct lq_array parts = lq_list_parts(&change, arena);

    assert_below_limit(&parts);
    assert_int_equal(count_lines(&parts, "x-lilyq-scope"), 200);
}

static void names_many_replaced_parts_after_the_lines(void **state)
{
    struct lq_arena *const arena = arena_of(state);
    struct lq_owner_list present = {.parts.item_size = sizeof(void *)};

    for (unsigned i = 0; i < 3000; ++i) {
        struct lq_live_binding *const part = lq_alloc(arena, sizeof(*part));

        part->routing_key = lq_format(arena, "%016u", i);
        lq_array_add(&present.parts, &part, arena);
    }
    const struct lq_list_change change = {
        .owner = "shop",
        .vhost = "/",
        .present = &present,
        .lines = random_lines("queue", 3, 20, arena),
        .replaces = true};
    struct lq_array parts = lq_list_parts(&change, arena);

    assert_below_limit(&parts);
    assert_int_equal(count_lines(&parts, "x-lilyq-replaces"), 3000);
    parts.count = 1;
    assert_int_equal(count_lines(&parts, "x-lilyq-lines"), 3);
}

static void gives_a_line_above_the_limit_its_own_part(void **state)
{
    struct lq_arena *const arena = arena_of(state);
    const struct lq_list_change change = {
        .owner = "shop",
        .vhost = "/",
        .lines = random_lines("record", 2, 20000, arena)};

    assert_int_equal(lq_list_parts(&change, arena).count, 2);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(keeps_random_lines_below_the_limit),
        TEST(spreads_a_long_scope_over_parts),
        TEST(names_many_replaced_parts_after_the_lines),
        TEST(gives_a_line_above_the_limit_its_own_part),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
