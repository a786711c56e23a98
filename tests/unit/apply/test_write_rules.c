/* Random changes of small virtual hosts: each state of their order is safe. */
#include "judge.h"

#include <limits.h>

#define ROUNDS 3000

static const char *const queues[] = {"a", "b", "c", "d"};
static const char *const exchanges[] = {"x", "y", "z"};

enum change_kind { ANY_CHANGE, FIRST_DEPLOYMENT, ENTRIES_ALONE };

/* Writes the text of a scene. */
struct author {
    struct lq_arena *arena;
    uint32_t seed;
    enum change_kind kind;
    bool is_new[UCHAR_MAX]; /* by the letter of an exchange or queue */
};

static unsigned draw(struct author *author, size_t count)
{
    author->seed = author->seed * 1664525U + 1013904223U;
    return (author->seed >> 16) % (unsigned)count;
}

#define PICK(author, list) ((list)[draw(author, COUNT(list))])

/* "+" for an object that the run declares. */
static const char *draw_sign(struct author *author, const char *name)
{
    author->is_new[(int)*name] =
        author->kind == FIRST_DEPLOYMENT || draw(author, 4) == 0;
    return author->is_new[(int)*name] ? "+" : "";
}

/* A dead-letter route in `of` cases of four, and a TTL in as many of six. */
static const char *draw_settings(struct author *author, unsigned of)
{
    const char *const exchange = draw(author, 3) ? PICK(author, exchanges) : "";
    const char *const key = PICK(author, queues);
    const char *text = "";

    if (draw(author, 4) < of) {
        text = *exchange && draw(author, 3) == 0
                   ? lq_format(author->arena, " dlx=%s", exchange)
                   : lq_format(author->arena, " dlx=%s key=%s", exchange, key);
    }
    return draw(author, 6) < of ? lq_format(author->arena, "%s ttl=%u", text,
                                            5 + draw(author, 2))
                                : text;
}

static const char *draw_objects(struct author *author)
{
    struct lq_arena *const arena = author->arena;
    const char *text = "";

    for (size_t i = 0; i < COUNT(exchanges); ++i) {
        const char *const sign = draw_sign(author, exchanges[i]);
        const char *const type = draw(author, 3) ? "direct" : "fanout";

        text = lq_format(arena, "%s%s%s %s%s;", text, sign, type, exchanges[i],
                         i == 0 && draw(author, 4) == 0 ? " ae=z" : "");
    }
    for (size_t i = 0; i < COUNT(queues); ++i) {
        const char *const sign = draw_sign(author, queues[i]);

        text = lq_format(arena, "%s%squeue %s%s;", text, sign, queues[i],
                         draw_settings(author, 1));
        if (!*sign && draw(author, 3) == 0) {
            text = lq_format(arena, "%s%s %s;", text,
                             draw(author, 2) ? "messages" : "consumers",
                             queues[i]);
        }
    }
    return text;
}

static const char *draw_topology(struct author *author)
{
    struct lq_arena *const arena = author->arena;
    const char *text = draw_objects(author);

    for (unsigned count = 2 + draw(author, 5); count > 0; --count) {
        const bool is_link = draw(author, 8) == 0;
        const char *const source = PICK(author, exchanges);
        const char *const to =
            is_link ? PICK(author, exchanges) : PICK(author, queues);
        const char *const key =
            is_link || draw(author, 4) == 0 ? PICK(author, queues) : to;
        const char *const line = lq_format(
            arena, "%s %s %s %s;", is_link ? "link" : "bind", source, key, to);
        const bool is_new = author->is_new[(int)*source] ||
                            author->is_new[(int)*to] || draw(author, 2);

        if (!strstr(text, line)) {
            text = lq_format(arena, "%s%s%s", text, is_new ? "+" : "", line);
        }
    }
    return text;
}

/* Policy `number` has priorities of its own, so that no two policies tie. */
static const char *draw_policy(struct author *author, unsigned number,
                               bool is_written)
{
    static const char *const patterns[] = {"a",    "b",    "c",    "d", "[ab]",
                                           "[bc]", "[cd]", "[ax]", "y", "."};
    const char *const sign = is_written ? "+" : "";
    const char *const pattern = PICK(author, patterns);
    const unsigned priority = number + 10 * draw(author, 3);

    if (author->kind == ENTRIES_ALONE) {
        return lq_format(author->arena, "%spolicy lilyq-%u %s %u ttl=9;", sign,
                         number, pattern, priority);
    }
    if (number > 2) {
        return lq_format(author->arena, "%soperator o%u %s %u %s;", sign,
                         number, pattern, priority,
                         draw(author, 4) ? "ttl=4" : "max-length=9");
    }
    const char *const settings = draw_settings(author, 3);

    return lq_format(author->arena, "%spolicy p%u %s %u%s%s;", sign, number,
                     pattern, priority, settings,
                     draw(author, 3) == 0 ? " ae=z" : "");
}

static const char *draw_scene(struct author *author)
{
    const char *text = draw_topology(author);

    for (unsigned i = 0; i < 2 * 4; ++i) {
        const bool is_written = i % 2 == 1;

        if (draw(author, 6) < (i / 2 > 2 ? 1U : 2U) * (1U + is_written)) {
            text = lq_format(author->arena, "%s%s", text,
                             draw_policy(author, i / 2, is_written));
        }
    }
    return text;
}

/* Returns how many of the changes are refused. */
static size_t judge_changes(enum change_kind kind, uint32_t rounds)
{
    size_t refused = 0;

    for (uint32_t seed = 1; seed <= rounds; ++seed) {
        struct lq_arena arena;
        struct author author = {
            .arena = &arena, .seed = seed * 2654435761U, .kind = kind};
        struct scene scene;

        lq_arena_init(&arena);
        scene_read(&scene, draw_scene(&author), &arena);
        if (!scene_order(&scene, &scene.uses)) {
            ++refused;
        } else if (kind != ENTRIES_ALONE && scene_fault(&scene)) {
            fail_msg("seed %u: %s in the order\n%s\nof %s", seed,
                     scene_fault(&scene), scene_order_text(&scene), scene.text);
        }
        lq_arena_free(&arena);
    }
    return refused;
}

static void keeps_both_rules_in_every_state(void **state)
{
    (void)state;
    assert_in_range(judge_changes(ANY_CHANGE, ROUNDS), 1, ROUNDS / 10);
}

static void refuses_no_first_deployment(void **state)
{
    (void)state;
    assert_int_equal(judge_changes(FIRST_DEPLOYMENT, ROUNDS / 5), 0);
}

static void refuses_no_change_of_entries(void **state)
{
    (void)state;
    assert_int_equal(judge_changes(ENTRIES_ALONE, ROUNDS / 5), 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(keeps_both_rules_in_every_state),
        TEST(refuses_no_first_deployment),
        TEST(refuses_no_change_of_entries),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
