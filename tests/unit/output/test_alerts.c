#include "output/alerts.h"

#include "fixture.h"

#include "../limit.h"

static void queues_with_the_same_bounds_share_a_rule(void **state)
{
    struct fixture *const fixture = *state;
    struct lq_entry entries[] = {entry_of("a", "x", "a"),
                                 entry_of("b.c", "x", "b"),
                                 entry_of("d\"|", "x", "d"), external_entry()};

    entries[1].main_max_bytes = 1000;
    plan(fixture, entries, 4);
    assert_int_equal(lq_alerts_render(fixture->topology, "v\"", &fixture->arena,
                                      &fixture->sheet.sink),
                     LQ_OK);
    assert_non_null(strstr(fixture->sheet.text,
                           "queue_messages_ready\",vhost=\"v\\\"\",queue=~"
                           "\"a|d\\\"[|]\"}) >= 1\n"));
    assert_non_null(strstr(fixture->sheet.text,
                           "queue_messages_ready_bytes\",vhost=\"v\\\"\","
                           "queue=~\"b[.]c\"}) >= 800\n"));
}

static void a_sink_that_refuses_ends_the_rules(void **state)
{
    struct fixture *const fixture = *state;
    const struct lq_entry entry = documented_entry();

    plan(fixture, &entry, 1);
    fixture->sheet.limit = 10;
    assert_int_equal(lq_alerts_render(fixture->topology, "/", &fixture->arena,
                                      &fixture->sheet.sink),
                     LQ_IO);
}

static void rules_survive_any_failed_allocation(void **state)
{
    struct fixture *const fixture = *state;
    const struct lq_entry entry = documented_entry();
    enum lq_status status = LQ_NOMEM;

    plan(fixture, &entry, 1);
    for (size_t limit = 0; status == LQ_NOMEM; ++limit) {
        limit_memory(&fixture->arena, limit);
        status = lq_alerts_render(fixture->topology, "/", &fixture->arena,
                                  &fixture->sheet.sink);
    }
    assert_int_equal(status, LQ_OK);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, set_up, tear_down)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(queues_with_the_same_bounds_share_a_rule),
        TEST(a_sink_that_refuses_ends_the_rules),
        TEST(rules_survive_any_failed_allocation),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
