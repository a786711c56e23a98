#include "sync/applied.h"

static bool is_written(const struct lq_outcome *outcome)
{
    return outcome->result == LQ_NOT_DONE || outcome->result == LQ_PENDING;
}

static void list_records(const struct lq_records_job *job,
                         enum lq_record_phase phase, struct lq_arena *arena,
                         struct lq_steps *out)
{
    for (size_t i = 0; job->steps && i < job->wanted->items.count; ++i) {
        const struct lq_record *const record = lq_record_at(job->wanted, i);
        const struct lq_record_step *const write = &job->steps[i];

        if (write->body && write->phase == phase) {
            lq_steps_add(
                out,
                &(struct lq_step){.kind = LQ_STEP_SET_RECORD,
                                  .name = lq_record_label(record, arena),
                                  .record = record,
                                  .why = write->outcome.text,
                                  .updates = write->actual != NULL,
                                  .sets_password = write->replaces_password},
                arena);
        }
    }
}

static void list_topology(const struct lq_vhost *vhost,
                          const struct lq_apply_report *report,
                          struct lq_arena *arena, struct lq_steps *out)
{
    const struct lq_topology *const plan = vhost->plan;

    for (size_t i = 0; report->policies && i < report->policies->count; ++i) {
        const struct lq_policy *const policy = &report->policies->list[i];
        const struct lq_outcome *const outcome = &report->policy_outcomes[i];

        if (is_written(outcome)) {
            lq_steps_add(out,
                         &(struct lq_step){.kind = LQ_STEP_SET_POLICY,
                                           .name = policy->name,
                                           .vhost = vhost->name,
                                           .policy = policy,
                                           .why = outcome->text,
                                           .updates = outcome->text != NULL},
                         arena);
        }
    }
    for (size_t i = 0; i < plan->exchange_count; ++i) {
        const struct lq_exchange *const exchange = &plan->exchanges[i];

        if (is_written(&report->exchanges[i])) {
            lq_steps_add(out,
                         &(struct lq_step){.kind = LQ_STEP_DECLARE_EXCHANGE,
                                           .name = exchange->name,
                                           .vhost = vhost->name,
                                           .exchange = exchange,
                                           .logical = exchange->logical},
                         arena);
        }
    }
    for (size_t i = 0; i < plan->queue_count; ++i) {
        const struct lq_queue *const queue = &plan->queues[i];

        if (is_written(&report->queues[i])) {
            lq_steps_add(out,
                         &(struct lq_step){.kind = LQ_STEP_DECLARE_QUEUE,
                                           .name = queue->name,
                                           .vhost = vhost->name,
                                           .queue = queue,
                                           .logical = queue->logical},
                         arena);
        }
    }
    for (size_t i = 0; i < plan->binding_count; ++i) {
        const struct lq_binding *const binding = &plan->bindings[i];

        if (is_written(&report->bindings[i])) {
            lq_steps_add(out,
                         &(struct lq_step){.kind = LQ_STEP_BIND,
                                           .name = binding->destination,
                                           .vhost = vhost->name,
                                           .binding = binding,
                                           .logical = binding->logical},
                         arena);
        }
    }
}

void lq_list_applied(const struct lq_apply_request *request,
                     const struct lq_apply_report *report,
                     const struct lq_records_job *records,
                     struct lq_arena *arena, struct lq_steps *out)
{
    const struct lq_vhost *vhost = &request->wanted->first;

    list_records(records, LQ_RECORDS_EARLY, arena, out);
    for (size_t i = 0; i < lq_apply_part_count(report);
         ++i, vhost = vhost->next) {
        if (!lq_is_migrated(request, vhost)) {
            list_topology(vhost, lq_apply_part(report, i), arena, out);
        }
    }
    list_records(records, LQ_RECORDS_LATE, arena, out);
}
