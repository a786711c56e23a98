/* Finds, before any write, the queues that the broker would refuse to create.
 */
#include "apply/job.h"

#include "base/text.h"
#include "model/arguments.h"
#include "policy/settings.h"

#include <inttypes.h>

static bool is_to_create(const struct lq_job *job, size_t index)
{
    return job->report->queues[index].result == LQ_NOT_DONE &&
           lq_is_managed(lq_queue_owner(&job->plan->queues[index]));
}

static void refuse(struct lq_job *job, size_t index, const char *reason)
{
    job->report->queues[index] =
        (struct lq_outcome){.result = LQ_FAILED, .text = reason};
    job->conflict = true;
}

static void check_max_queues(struct lq_job *job, const struct lq_live *live)
{
    struct lq_diags *const diags = job->stages.diags;
    const uint64_t room = lq_live_queue_room(live);
    size_t missing = 0;

    for (size_t i = 0; i < job->plan->queue_count; ++i) {
        if (is_to_create(job, i) && ++missing > room) {
            refuse(job, i, "exceeds the vhost's max-queues limit");
        }
    }
    if (missing > room) {
        lq_error(
            diags, NULL,
            "the vhost has %s and the plan needs %zu more, but its max-queues "
            "limit is %" PRIu64
            ": raise the limit with 'rabbitmqctl set_vhost_limits'",
            lq_counted(diags->arena, live->queues.count, "queue"), missing,
            live->max_queues);
    }
}

static void check_transient(struct lq_job *job, enum lq_live_flag permitted)
{
    const char *first = NULL;

    for (size_t i = 0; i < job->plan->queue_count; ++i) {
        if (job->plan->queues[i].durable || !is_to_create(job, i)) {
            continue;
        }
        first = first ? first : job->plan->queues[i].name;
        if (permitted == LQ_LIVE_NO) {
            refuse(job, i, "the broker denies transient queues");
        }
    }
    if (first && permitted == LQ_LIVE_NO) {
        lq_error(job->stages.diags, NULL,
                 "queue '%s': the broker denies transient queues: set 'durable "
                 "= true', "
                 "or permit the deprecated feature transient_nonexcl_queues",
                 first);
    } else if (first && permitted == LQ_LIVE_UNKNOWN &&
               job->report->mode == LILYQ_DRY_RUN) {
        lq_warning(
            job->stages.diags, NULL,
            "queue '%s': cannot check whether the broker permits transient "
            "queues; RabbitMQ 4.3 denies them by default",
            first);
    }
}

static void check_quorum_ttl(struct lq_job *job, struct lq_version broker)
{
    const char *first = NULL;

    if (lq_broker_may(broker, LQ_DOES_QUORUM_MESSAGE_TTL)) {
        return;
    }
    for (size_t i = 0; i < job->plan->queue_count; ++i) {
        const struct lq_queue *const queue = &job->plan->queues[i];
        const struct lq_queue_limits limits =
            lq_limits_of_planned(queue, NULL, job->stages.diags->arena);

        if (is_to_create(job, i) && limits.quorum &&
            limits.ttl_millis != LQ_UNLIMITED) {
            first = first ? first : queue->name;
            refuse(job, i, "the broker's quorum queues have no message TTL");
        }
    }
    if (first) {
        lq_error(job->stages.diags, NULL,
                 "queue '%s': quorum queues of RabbitMQ %u.%u have no message "
                 "TTL: upgrade the broker, or use classic queues",
                 first, broker.major, broker.minor);
    }
}

const char *lq_job_queue_type(const struct lq_job *job,
                              const struct lq_queue *queue)
{
    const struct lq_live *const live = job->options->live;
    const char *const type = lq_queue_type_name(queue);

    if (type || !queue->durable || queue->auto_delete) {
        return type ? type : "classic";
    }
    if (!live) {
        return NULL;
    }
    return live->default_queue_type ? live->default_queue_type : "classic";
}

static void check_arguments(struct lq_job *job, struct lq_version broker)
{
    for (size_t i = 0; i < job->plan->queue_count; ++i) {
        const struct lq_queue *const queue = &job->plan->queues[i];
        const char *const type = queue->place && is_to_create(job, i)
                                     ? lq_job_queue_type(job, queue)
                                     : NULL;
        const char *const key =
            type ? lq_refused_argument(broker, type, queue) : NULL;

        if (key) {
            refuse(job, i, "has an argument of another queue type");
            lq_error(job->stages.diags, queue->place,
                     "queue '%s': the broker creates no %s queue with '%s'",
                     queue->name, type, key);
        }
    }
}

static void check_exchange_types(struct lq_job *job, const char *const *types)
{
    for (size_t i = 0; types && i < job->plan->exchange_count; ++i) {
        const struct lq_exchange *const exchange = &job->plan->exchanges[i];
        const char *const *known = types;

        while (*known && !lq_str_equal(*known, lq_exchange_type(exchange))) {
            ++known;
        }
        if (!*known && job->report->exchanges[i].result == LQ_NOT_DONE) {
            job->report->exchanges[i] = (struct lq_outcome){
                .result = LQ_FAILED, .text = "the broker lacks its type"};
            job->conflict = true;
            lq_error(
                job->stages.diags, exchange->place,
                "exchange '%s': the broker has no type '%s': enable its plugin",
                exchange->name, lq_exchange_type(exchange));
        }
    }
}

void lq_job_check_limits(struct lq_job *job)
{
    const struct lq_live *const live = job->options->live;
    const struct lq_version broker =
        live ? lq_version_of(live->version) : job->stages.broker->version;

    if (live) {
        check_max_queues(job, live);
        check_exchange_types(job, live->exchange_types);
    }
    check_quorum_ttl(job, broker);
    check_arguments(job, broker);
    check_transient(job, live ? live->permits_transient : LQ_LIVE_UNKNOWN);
}
