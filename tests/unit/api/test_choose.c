/* Some entries of a plan alone: lilyq_choose(). */
#include "../limit.h"
#include "api_fixture.h"

#define LIMITS                                                                 \
    "retention.main_max_messages = 1\n"                                        \
    "retention.main_max_bytes = 1B\n"                                          \
    "retention.retry_bucket_max_messages = 1\n"                                \
    "retention.retry_bucket_max_bytes = 1B\n"                                  \
    "retention.dead_letter_max_messages = 1\n"                                 \
    "retention.dead_letter_max_bytes = 1B\n"

/* Two entries that share all exchanges, and one with exchanges of its own. */
#define ENTRIES                                                                \
    "[defaults]\n" LIMITS "exchange_name = x\n"                                \
    "[queue:a]\nrouting_key = a\nretry_attempts = 1\n"                         \
    "[queue:b]\nrouting_key = b\nretry_attempts = 2\n"                         \
    "[queue:c]\nrouting_key = c\nexchange_name = y\n"

static struct lilyq *plan_of(const char *text)
{
    struct lilyq *const run = lilyq_new();

    assert_non_null(run);
    assert_int_equal(load_ini(run, "three.ini", text), LILYQ_OK);
    assert_int_equal(lilyq_plan(run), LILYQ_OK);
    return run;
}

static enum lilyq_status choose(struct lilyq *run, const char *one,
                                const char *other)
{
    const char *const names[] = {one, other, NULL};

    return lilyq_choose(run, names);
}

static void render(struct lilyq *run, enum lilyq_format format,
                   struct page *out)
{
    const struct lilyq_sink sink = sink_of(out);

    assert_int_equal(lilyq_render(run, format, NULL, &sink), LILYQ_OK);
}

/* The chosen entries plan as if they were alone, whatever is between them. */
static void plans_what_is_chosen_as_if_it_were_alone(void **state)
{
    static const enum lilyq_format formats[] = {
        LILYQ_FORMAT_JSON, LILYQ_FORMAT_TREE, LILYQ_FORMAT_DEFINITIONS,
        LILYQ_FORMAT_MERMAID};
    struct lilyq *const run = plan_of(ENTRIES);
    struct lilyq *const alone =
        plan_of("[defaults]\n" LIMITS "exchange_name = x\n"
                "[queue:b]\nrouting_key = b\nretry_attempts = 2\n"
                "[queue:c]\nrouting_key = c\nexchange_name = y\n");
    struct lilyq_planned planned;
    struct page got;
    struct page want;

    (void)state;
    assert_int_equal(choose(run, "c", "b"), LILYQ_OK);
    for (size_t i = 0; i < sizeof(formats) / sizeof(formats[0]); ++i) {
        render(run, formats[i], &got);
        render(alone, formats[i], &want);
        assert_string_equal(got.text, want.text);
    }
    lilyq_count_planned(run, &planned);
    assert_int_equal(planned.logical_queues, 2);
    assert_int_equal(planned.left_out, 1);
    assert_int_equal(planned.exchanges, 5);
    assert_int_equal(planned.queues, 6);
    lilyq_free(alone);
    lilyq_free(run);
}

static void can_choose_again(void **state)
{
    struct lilyq *const run = plan_of(ENTRIES);
    struct page page;

    (void)state;
    assert_int_equal(choose(run, "a", NULL), LILYQ_OK);
    assert_int_equal(choose(run, "c", "c"), LILYQ_OK);
    render(run, LILYQ_FORMAT_TREE, &page);
    assert_string_equal(page.text, "c\n  -> y.dlx.v2\n     -> c.dlq.v2\n");
    lilyq_free(run);
}

static void knows_no_other_names(void **state)
{
    struct lilyq *const run = plan_of(ENTRIES);
    struct lilyq *const empty = lilyq_new();
    struct page page;

    (void)state;
    assert_int_equal(choose(run, "nonesuch", "a.dlq.v2"), LILYQ_INVALID);
    assert_int_equal(lilyq_problem_count(run), 2);
    assert_string_equal(message_at(run, 0), "no entry is named 'nonesuch'");
    assert_string_equal(message_at(run, 1),
                        "'a.dlq.v2' is a queue of the entry 'a'; did you mean "
                        "'a'?");
    assert_int_equal(choose(run, NULL, NULL), LILYQ_INVALID);
    assert_string_equal(message_at(run, 2), "no entry is chosen");
    render(run, LILYQ_FORMAT_TREE, &page);
    assert_non_null(strstr(page.text, "a\n"));
    assert_int_equal(choose(empty, "a", NULL), LILYQ_INVALID);
    assert_string_equal(message_at(empty, 0),
                        "there is no plan to choose from");
    lilyq_free(empty);
    lilyq_free(run);
}

/* An earlier plan of all entries, against one in which all have changed. */
static void compares_what_is_chosen(void **state)
{
    static const struct lilyq_earlier earlier = {"before.ini", ENTRIES,
                                                 sizeof(ENTRIES) - 1};
    const struct lilyq_source source = {.earlier = &earlier};
    const struct lilyq_diff_style style = {.whole = true};
    struct lilyq *const run =
        plan_of("[defaults]\n" LIMITS "exchange_name = z\n"
                "[queue:a]\nrouting_key = a\n"
                "[queue:b]\nrouting_key = b\n");
    struct lilyq_drift drift;
    struct page page;
    const struct lilyq_sink sink = sink_of(&page);

    (void)state;
    assert_int_equal(choose(run, "b", NULL), LILYQ_OK);
    assert_int_equal(lilyq_diff(run, &source, NULL, &drift), LILYQ_OK);
    /* the new exchanges, which a has too, and the new bindings */
    assert_int_equal(drift.counts[LILYQ_MISSING], 4);
    assert_int_equal(lilyq_render_diff(run, LILYQ_DIFF_TEXT, &style, &sink),
                     LILYQ_OK);
    assert_non_null(strstr(page.text, "exchange 'z'"));
    assert_non_null(strstr(page.text, "'b.retry.v2.2000ms'"));
    assert_null(strstr(page.text, "'a"));
    assert_null(strstr(page.text, "'c"));
    lilyq_free(run);
}

/* Two entries with one key: the finding is at the later one. */
static void judges_what_is_chosen(void **state)
{
    static const char *const text =
        "[defaults]\n" LIMITS "exchange_name = x\nrouting_key = k\n"
        "[queue:a] ; lilyq:ignore LQ001 a test\nretry_attempts = 1\n"
        "[queue:b]\n"
        "[queue:c]\nrouting_key = c\n";
    static const struct {
        const char *name;
        size_t errors;
    } cases[] = {{"a", 1}, {"b", 1}, {"c", 0}};

    (void)state;
    for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); ++i) {
        struct lilyq *const run = plan_of(text);
        struct lilyq_findings findings;
        struct page page;
        const struct lilyq_sink sink = sink_of(&page);

        assert_int_equal(choose(run, cases[i].name, NULL), LILYQ_OK);
        assert_int_equal(lilyq_lint(run, NULL, NULL, &findings), LILYQ_OK);
        assert_int_equal(findings.errors, cases[i].errors);
        assert_int_equal(lilyq_render_lint(run, LILYQ_LINT_JUNIT, NULL, &sink),
                         LILYQ_OK);
        assert_int_equal(strstr(page.text, "LQ003") != NULL,
                         cases[i].errors > 0);
        assert_int_equal(strstr(page.text, "name=\"c\"") != NULL, i == 2);
        lilyq_free(run);
    }
}

static void survives_any_failed_allocation(void **state)
{
    enum lilyq_status status = LILYQ_NOMEM;

    (void)state;
    for (size_t limit = 0; status == LILYQ_NOMEM; ++limit) {
        struct lilyq *const run = plan_of(ENTRIES);

        limit_memory(&run->arena, limit);
        status = choose(run, "b", NULL);
        lilyq_free(run);
    }
    assert_int_equal(status, LILYQ_OK);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(plans_what_is_chosen_as_if_it_were_alone),
        cmocka_unit_test(can_choose_again),
        cmocka_unit_test(knows_no_other_names),
        cmocka_unit_test(compares_what_is_chosen),
        cmocka_unit_test(judges_what_is_chosen),
        cmocka_unit_test(survives_any_failed_allocation),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
