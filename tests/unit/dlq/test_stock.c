#include "messages/dlq/stock.h"

#include "../broker/apply_fixture.h"

#define QUEUES 4

/* Knows the dead-letter queue of a, not that of b, and shows nothing of c. */
static struct lq_answer answer_to(const char *queue)
{
    switch (*queue) {
    case 'a':
        return (struct lq_answer){
            .kind = LQ_DONE, .messages = 7, .consumers = 2};
    case 'b':
        return (struct lq_answer){
            .kind = LQ_DENIED, .code = 404, .text = "NOT_FOUND - no queue 'b'"};
    case 'c':
        return (struct lq_answer){
            .kind = LQ_DENIED, .code = 403, .text = "ACCESS_REFUSED"};
    default:
        return (struct lq_answer){.kind = LQ_UNKNOWN};
    }
}

static enum lq_status answer_all(struct lq_broker *broker,
                                 const struct lq_batch *batch)
{
    bool lost = false;

    (void)broker;
    assert_false(batch->writes);
    for (size_t i = 0; i < batch->count; ++i) {
        assert_int_equal(batch->requests[i].kind, LQ_CHECK_QUEUE);
        batch->answers[i] = answer_to(batch->requests[i].of.queue->name);
        lost = lost || batch->answers[i].kind == LQ_UNKNOWN;
    }
    return lost ? LQ_LOST : LQ_OK;
}

/* Asks for the first `count` of a, b, c and d. */
static enum lq_status ask(struct fixture *fixture, size_t count,
                          struct lq_stock *out)
{
    const struct lq_entry entries[QUEUES] = {
        with_one_bucket("a"), with_one_bucket("b"), with_one_bucket("c"),
        with_one_bucket("d")};
    struct lq_broker broker = {.run = answer_all};
    struct lq_stages stages = {.broker = &broker, .diags = &fixture->diags};
    const struct lq_topology *const topology = plan(fixture, entries, count);

    for (size_t i = 0; i < count; ++i) {
        out[i] = (struct lq_stock){.logical = &topology->logicals[i]};
    }
    return lq_stock_ask(&stages, out, count);
}

static void shows_what_a_passive_declaration_does(void **state)
{
    struct lq_stock rows[QUEUES];

    assert_int_equal(ask(*state, 3, rows), LQ_OK);
    assert_true(rows[0].ready.known && !rows[0].missing);
    assert_int_equal(rows[0].ready.value, 7);
    assert_int_equal(rows[0].consumers.value, 2);
    assert_false(rows[0].unacked.known || rows[0].bytes.known ||
                 rows[0].limit_known);
    assert_true(rows[1].missing && !rows[1].ready.known);
    assert_null(rows[1].refusal);
    assert_false(rows[2].missing);
    assert_string_equal(rows[2].refusal, "ACCESS_REFUSED");
}

static void knows_nothing_of_a_queue_once_the_connection_is_lost(void **state)
{
    struct lq_stock rows[QUEUES];

    assert_int_equal(ask(*state, QUEUES, rows), LQ_LOST);
    assert_false(rows[3].missing || rows[3].ready.known);
    assert_null(rows[3].refusal);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(shows_what_a_passive_declaration_does),
        TEST(knows_nothing_of_a_queue_once_the_connection_is_lost),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
