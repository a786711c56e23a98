#include "messages/transfer/count.h"

#include "../still_clock.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#define QUEUES 40

static struct lq_queue queues[QUEUES];
static struct lq_answer answers[QUEUES];
static unsigned asked[QUEUES];
static unsigned timeouts[QUEUES]; /* before the queue is counted */

/* Takes a second; each queue holds as many messages as its index says. */
static enum lq_status run(struct lq_broker *broker,
                          const struct lq_batch *batch)
{
    (void)broker;
    ++still_time.tv_sec;
    for (size_t i = 0; i < batch->count; ++i) {
        const uint32_t index = (uint32_t)(batch->requests[i].of.queue - queues);
        const bool late = asked[index]++ < timeouts[index];

        batch->answers[i] = (struct lq_answer){
            .kind = LQ_DONE, .messages = late ? 0 : index, .uncounted = late};
    }
    return LQ_OK;
}

static void count_all(void)
{
    struct lq_broker broker = {.run = run};
    struct lq_request requests[QUEUES];
    const struct lq_batch batch = {
        .requests = requests, .count = QUEUES, .answers = answers};

    for (size_t i = 0; i < QUEUES; ++i) {
        requests[i] =
            (struct lq_request){LQ_CHECK_QUEUE, {.queue = &queues[i]}};
        asked[i] = 0;
    }
    assert_int_equal(lq_count_queues(&broker, &batch), LQ_OK);
}

static void only_late_zeros_are_asked_for_again(void **state)
{
    (void)state;
    for (unsigned i = 0; i < QUEUES; ++i) {
        timeouts[i] = i % 3;
    }
    count_all();
    for (unsigned i = 0; i < QUEUES; ++i) {
        assert_false(answers[i].uncounted);
        assert_int_equal(answers[i].messages, i);
        assert_int_equal(asked[i], timeouts[i] + 1);
    }
}

static void stalled_queues_stay_unknown_and_others_are_counted(void **state)
{
    (void)state;
    for (unsigned i = 0; i < QUEUES; ++i) {
        timeouts[i] = i < QUEUES / 2 ? 1000 : 1;
    }
    count_all();
    for (unsigned i = 0; i < QUEUES; ++i) {
        assert_int_equal(answers[i].uncounted, i < QUEUES / 2);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(only_late_zeros_are_asked_for_again),
        cmocka_unit_test(stalled_queues_stay_unknown_and_others_are_counted),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
