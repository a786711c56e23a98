/* Every plan of the vectors, exported as definitions and imported again. */

#include "core/base/buffer.h"
#include "lilyq.h"
#include "vectors.h"

#include <setjmp.h>
#include <stdarg.h>
#include <string.h>

#include <cmocka.h>

static int keep(void *data, const char *bytes, size_t length)
{
    lq_buffer_add_bytes(data, bytes, length);
    return 0;
}

/* What only definitions do not show may stay unverified. */
static void assert_in_sync(const struct lilyq_drift *drift)
{
    for (unsigned i = 0; i < LILYQ_UNVERIFIED; ++i) {
        assert_int_equal(drift->counts[i], 0);
    }
}

/* Nothing is missing; so with equal numbers, all is the same. */
static void assert_same_size(const struct lilyq *run,
                             const struct lilyq_planned *before)
{
    struct lilyq_planned after;

    lilyq_count_planned(run, &after);
    assert_int_equal(after.exchanges, before->exchanges);
    assert_int_equal(after.queues, before->queues);
    assert_int_equal(after.bindings, before->bindings);
}

/* Imports the definitions of a plan. */
static void import(const struct lq_buffer *text,
                   const struct lilyq_planned *before)
{
    const struct lilyq_definitions definitions = {.name = "exported",
                                                  .text = lq_buffer_text(text),
                                                  .length = text->length};
    const struct lilyq_source source = {.definitions = &definitions};
    struct lilyq *const run = lilyq_new();
    struct lilyq_imported imported;

    assert_int_equal(lilyq_import(run, &source, NULL, NULL, &imported),
                     LILYQ_OK);
    assert_int_equal(imported.entries,
                     before->logical_queues - before->external);
    assert_int_equal(imported.adopted, imported.entries);
    assert_int_equal(imported.impossible, 0);
    assert_in_sync(&imported.drift);
    if (before->external == 0) {
        assert_same_size(run, before);
    }
    lilyq_free(run);
}

/* Plans a vector and gives its definitions; false when it has none. */
static bool export(const struct vector *vector, struct lq_buffer *out,
                   struct lilyq_planned *planned)
{
    const struct lilyq_sink sink = {keep, out};
    struct lilyq *const run = lilyq_new();
    bool any = false;

    if (lilyq_load_text(run, "vector", vector->document, vector->length,
                        LILYQ_INPUT_JSON) == LILYQ_OK &&
        lilyq_plan(run) == LILYQ_OK) {
        lilyq_count_planned(run, planned);
        any = planned->logical_queues > planned->external;
        assert_int_equal(
            lilyq_render(run, LILYQ_FORMAT_DEFINITIONS, NULL, &sink), LILYQ_OK);
    }
    lilyq_free(run);
    return any;
}

/* Returns the number of plans that were imported. */
static size_t import_all(const char *file)
{
    struct lq_arena arena;
    struct vectors vectors;
    size_t count = 0;

    lq_arena_init(&arena);
    vectors = vectors_read(&arena, file);
    for (size_t i = 0; i < vectors.count; ++i) {
        struct lilyq_planned planned;
        struct lq_buffer text;

        lq_buffer_init(&text, &arena);
        if (export(&vectors.items[i], &text, &planned)) {
            import(&text, &planned);
            ++count;
        }
    }
    vectors_free(&vectors);
    lq_arena_free(&arena);
    return count;
}

static void finds_each_plan_again(void **state)
{
    (void)state;
    assert_true(import_all("hand.jsonl") > 100);
    assert_true(import_all("random.jsonl") > 100);
}

int main(void)
{
    static const struct CMUnitTest tests[] = {
        cmocka_unit_test(finds_each_plan_again),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
