#include "output/dlq.h"

#include "fixture.h"

#include "../limit.h"

/* Two dead-letter queues: one of an odd name, and one that is not shown. */
static struct lq_stock_list list_of(struct fixture *fixture,
                                    struct lq_stock rows[2])
{
    static struct lq_entry entries[2];

    entries[0] = entry_of("a\"\\", "x", "a");
    entries[1] = entry_of("b", "x", "b");
    plan(fixture, entries, 2);
    rows[0] = (struct lq_stock){.logical = &fixture->topology->logicals[0],
                                .ready = {true, 5},
                                .consumers = {true, 0}};
    rows[1] = (struct lq_stock){.logical = &fixture->topology->logicals[1],
                                .refusal = "ACCESS_REFUSED"};
    return (struct lq_stock_list){
        .rows = rows, .count = 2, .source = "host:5672", .vhost = "v\nh"};
}

static void a_table_leaves_out_what_no_queue_shows(void **state)
{
    struct fixture *const fixture = *state;
    struct lq_stock rows[2];
    const struct lq_stock_list list = list_of(fixture, rows);

    assert_int_equal(lq_stock_render(&list, LILYQ_DLQ_LIST_TEXT, 0,
                                     &fixture->diags, &fixture->sheet.sink),
                     LQ_OK);
    assert_string_equal(
        fixture->sheet.text,
        "QUEUE  TYPE     READY    %  CONSUMERS  NOTE\n"
        "a\"\\    classic      5  100          0  full: the broker refuses "
        "more messages\n"
        "b      classic      -    -          -  ACCESS_REFUSED\n");
}

static void a_table_fits_its_width(void **state)
{
    struct fixture *const fixture = *state;
    struct lq_stock rows[2];
    struct lq_stock_list list = list_of(fixture, rows);

    assert_int_equal(lq_stock_render(&list, LILYQ_DLQ_LIST_TEXT, 36,
                                     &fixture->diags, &fixture->sheet.sink),
                     LQ_OK);
    assert_string_equal(fixture->sheet.text,
                        "QUEUE  TYPE     READY    %\n"
                        "a\"\\    classic      5  100\n"
                        "    CONSUMERS: 0\n"
                        "    NOTE: full: the broker refuses\n"
                        "          more messages\n"
                        "b      classic      -    -\n"
                        "    NOTE: ACCESS_REFUSED\n");
}

static void labels_are_escaped_as_prometheus_reads_them(void **state)
{
    struct fixture *const fixture = *state;
    struct lq_stock rows[2];
    struct lq_stock_list list = list_of(fixture, rows);

    list.count = 1;
    assert_int_equal(lq_stock_render(&list, LILYQ_DLQ_LIST_PROMETHEUS, 0,
                                     &fixture->diags, &fixture->sheet.sink),
                     LQ_OK);
    assert_non_null(
        strstr(fixture->sheet.text,
               "\nlilyq_dead_letters{vhost=\"v\\nh\",queue=\"a\\\"\\\\\","
               "dead_letter_queue=\"a\\\"\\\\.dlq.v2\"} 5\n"));
    assert_null(strstr(fixture->sheet.text, "lilyq_dead_letter_bytes"));
}

static void a_sink_that_refuses_ends_each_form(void **state)
{
    struct fixture *const fixture = *state;
    struct lq_stock rows[2];
    const struct lq_stock_list list = list_of(fixture, rows);
    const struct lilyq_sink *const sink = &fixture->sheet.sink;

    fixture->sheet.limit = 0;
    assert_int_equal(
        lq_stock_render(&list, LILYQ_DLQ_LIST_TEXT, 0, &fixture->diags, sink),
        LQ_IO);
    assert_int_equal(
        lq_stock_render(&list, LILYQ_DLQ_LIST_JSON, 0, &fixture->diags, sink),
        LQ_IO);
    assert_int_equal(lq_stock_render(&list, LILYQ_DLQ_LIST_PROMETHEUS, 0,
                                     &fixture->diags, sink),
                     LQ_IO);
}

static void a_table_needs_memory(void **state)
{
    struct fixture *const fixture = *state;
    struct lq_stock rows[2];
    const struct lq_stock_list list = list_of(fixture, rows);

    limit_memory(&fixture->arena, 0);
    assert_int_equal(lq_stock_render(&list, LILYQ_DLQ_LIST_TEXT, 0,
                                     &fixture->diags, &fixture->sheet.sink),
                     LQ_NOMEM);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, set_up, tear_down)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(a_table_leaves_out_what_no_queue_shows),
        TEST(labels_are_escaped_as_prometheus_reads_them),
        TEST(a_sink_that_refuses_ends_each_form),
        TEST(a_table_needs_memory),
        TEST(a_table_fits_its_width),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
