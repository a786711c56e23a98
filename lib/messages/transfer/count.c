#include "messages/transfer/count.h"

#include "core/base/clock.h"

/* So few requests do not make each other late. */
#define GROUP_SIZE 16

struct recount {
    struct lq_broker *broker;
    const struct lq_batch *batch;
    size_t next;    /* the answer at which the next group begins */
    uint64_t until; /* when to give up, unless a queue is counted before */
};

/* Finds the next uncounted answers, going round; returns how many. */
static size_t next_group(struct recount *recount, size_t indexes[GROUP_SIZE])
{
    const struct lq_batch *const batch = recount->batch;
    size_t count = 0;

    for (size_t i = 0; i < batch->count && count < GROUP_SIZE; ++i) {
        if (batch->answers[recount->next].uncounted) {
            indexes[count++] = recount->next;
        }
        recount->next = (recount->next + 1) % batch->count;
    }
    return count;
}

static enum lq_status ask_again(struct recount *recount, const size_t *indexes,
                                size_t count)
{
    struct lq_request requests[GROUP_SIZE];
    struct lq_answer answers[GROUP_SIZE];
    struct lq_batch group = *recount->batch;

    for (size_t i = 0; i < count; ++i) {
        requests[i] = group.requests[indexes[i]];
    }
    group.requests = requests;
    group.answers = answers;
    group.count = count;
    const enum lq_status status = recount->broker->run(recount->broker, &group);
    for (size_t i = 0; i < count && status == LQ_OK; ++i) {
        if (answers[i].kind == LQ_UNSENT) {
            recount->until = 0; /* the tick said stop */
            break;
        }
        if (!answers[i].uncounted) {
            recount->batch->answers[indexes[i]] = answers[i];
            recount->until = lq_now_millis() + LQ_COUNT_PATIENCE_MILLIS;
        }
    }
    return status;
}

enum lq_status lq_count_queues(struct lq_broker *broker,
                               const struct lq_batch *batch)
{
    enum lq_status status = broker->run(broker, batch);
    struct recount recount = {broker, batch, 0,
                              lq_now_millis() + LQ_COUNT_PATIENCE_MILLIS};

    while (status == LQ_OK && lq_now_millis() < recount.until) {
        size_t indexes[GROUP_SIZE];
        const size_t count = next_group(&recount, indexes);

        if (count == 0) {
            break;
        }
        status = ask_again(&recount, indexes, count);
    }
    return status;
}
