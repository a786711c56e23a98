/*
 * Waits until new quorum queues would survive a crash of the broker.
 *
 * RabbitMQ answers a declaration before Ra's table of queue directories is on
 * disk. A timer checks that table every 500 ms, and saves it once a whole
 * interval has passed without a request: up to 1 s after the last declaration.
 * No protocol shows when that has happened.
 */
#include "change/apply/job.h"

#include "broker/read/cluster.h"
#include "core/base/clock.h"
#include "core/base/quantity.h"
#include "core/base/text.h"

#define CHECK_MILLIS 250

static bool may_have_created_quorum(const struct lq_job *job)
{
    for (size_t i = 0; i < job->plan->queue_count; ++i) {
        const char *const type = lq_job_queue_type(job, &job->plan->queues[i]);

        if ((type ? lq_str_equal(type, "quorum")
                  : job->plan->queues[i].durable) &&
            lq_is_write(job->report->queues[i].result)) {
            return true;
        }
    }
    return false;
}

/* Any answer shows that the broker is still running. */
static enum lq_status check_alive(struct lq_job *job)
{
    static const struct lq_exchange predeclared = {.name = "amq.direct"};
    const struct lq_request request = {
        LQ_CHECK_EXCHANGE,
        {.exchange = job->plan->exchange_count > 0 ? job->plan->exchanges
                                                   : &predeclared}};
    struct lq_stages stages = job->stages;
    struct lq_answer answer;

    stages.hooks.progress = NULL;
    lq_stages_add(&stages, request, &answer);
    return lq_stages_run(&stages, false);
}

enum lq_status lq_job_await_durable(struct lq_job *job, uint64_t declared_at)
{
    const uint64_t until = declared_at + LQ_QUORUM_SAVE_MILLIS;
    enum lq_status status = LQ_OK;

    if (!job->options->await_durable || !may_have_created_quorum(job)) {
        return LQ_OK;
    }
    if (job->options->durable_at) {
        *job->options->durable_at = until;
        return LQ_OK;
    }
    while (status == LQ_OK && lq_now_millis() < until) {
        lq_sleep(lq_min(lq_millis_until(until), CHECK_MILLIS));
        status = check_alive(job);
    }
    if (status == LQ_LOST) {
        lq_error(
            job->stages.diags, NULL,
            "the broker may not have saved the new quorum queues: check with "
            "'lilyq diff' and the management API that they have a leader");
    }
    return status;
}
