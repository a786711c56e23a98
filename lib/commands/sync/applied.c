/* What apply is about to write, in the form of steps. */
#include "commands/sync/run.h"

#include "change/steps/ordered.h"
#include "compare/records/default_type.h"

/* The steps of one vhost while they are listed. */
struct write_list {
    const char *vhost;
    const char *default_type; /* of its queues */
    struct lq_arena *arena;
    struct lq_steps *steps;
};

/* Apply only looks for such an object, and never declares it. */
static bool is_external(const struct lq_step *step)
{
    return (step->exchange && step->exchange->ownership == LQ_EXTERNAL) ||
           (step->queue && step->queue->ownership == LQ_EXTERNAL) ||
           (step->binding && step->binding->ownership == LQ_EXTERNAL);
}

static void add_if_pending(const struct write_list *list,
                           const struct lq_outcome *outcome,
                           struct lq_step step)
{
    const enum lq_result result = outcome->result;

    /* what is refused is listed too, as by migrate */
    if (!is_external(&step) && (result == LQ_NOT_DONE || result == LQ_PENDING ||
                                result == LQ_CONFLICT || result == LQ_FAILED ||
                                result == LQ_UNCERTAIN)) {
        step.vhost = list->vhost;
        step.default_type = list->default_type;
        step.why = outcome->text;
        lq_steps_add(list->steps, &step, list->arena);
    }
}

static struct lq_step step_of(const struct lq_record_step *write,
                              struct lq_arena *arena)
{
    return (struct lq_step){.kind = LQ_STEP_SET_RECORD,
                            .name = lq_record_label(write->record, arena),
                            .record = write->record,
                            .updates = write->actual,
                            .sets_password = write->replaces_password};
}

static void list_records(const struct write_list *list,
                         const struct lq_records_job *job,
                         enum lq_record_phase phase)
{
    for (size_t i = 0; job->steps && i < job->wanted->items.count; ++i) {
        const struct lq_record_step *const write = &job->steps[i];

        if (write->phase == phase) {
            add_if_pending(list, &write->outcome, step_of(write, list->arena));
        }
    }
}

static void list_declarations(const struct write_list *list,
                              const struct lq_topology *plan,
                              const struct lq_apply_report *report)
{
    for (size_t i = 0; i < plan->exchange_count; ++i) {
        const struct lq_exchange *const at = &plan->exchanges[i];

        add_if_pending(list, &report->exchanges[i],
                       (struct lq_step){.kind = LQ_STEP_DECLARE_EXCHANGE,
                                        .name = at->name,
                                        .exchange = at,
                                        .logical = at->logical});
    }
    for (size_t i = 0; i < plan->queue_count; ++i) {
        const struct lq_queue *const at = &plan->queues[i];

        add_if_pending(list, &report->queues[i],
                       (struct lq_step){.kind = LQ_STEP_DECLARE_QUEUE,
                                        .name = at->name,
                                        .queue = at,
                                        .logical = at->logical});
    }
    for (size_t i = 0; i < plan->binding_count; ++i) {
        const struct lq_binding *const at = &plan->bindings[i];

        add_if_pending(list, &report->bindings[i],
                       (struct lq_step){.kind = LQ_STEP_BIND,
                                        .name = at->destination,
                                        .binding = at,
                                        .logical = at->logical});
    }
}

static void list_topology(struct write_list list,
                          const struct lq_topology *plan,
                          const struct lq_apply_report *report)
{
    const struct lq_policy_job *const job = report->policy_job;
    struct lq_steps *const out = list.steps;
    struct lq_steps writes = {.items.item_size = sizeof(struct lq_step)};
    struct lq_steps declarations = writes;

    for (size_t i = 0; job && i < job->order.count; ++i) {
        const struct lq_policy *const at = job->order.writes[i]->wanted;
        const struct lq_record_step *const record =
            job->order.writes[i]->is_operator
                ? lq_map_get(&job->operators, at->name)
                : NULL;
        struct lq_step step = record
                                  ? step_of(record, list.arena)
                                  : (struct lq_step){.kind = LQ_STEP_SET_POLICY,
                                                     .name = at->name,
                                                     .policy = at,
                                                     .vhost = list.vhost};

        const struct lq_outcome *const outcome =
            record ? &record->outcome
                   : &job->outcomes[at - job->policies->list];

        step.why = outcome->text;
        if (outcome->result != LQ_CREATED && outcome->result != LQ_UPDATED) {
            lq_steps_add(&writes, &step, list.arena);
        }
    }
    /* a policy that is refused may have no write */
    for (size_t i = 0; report->policies && i < report->policies->count; ++i) {
        const struct lq_policy *const at = &report->policies->list[i];

        if (job && job->steps[i].need == LQ_POLICY_KEEP) {
            add_if_pending(&list, &report->policy_outcomes[i],
                           (struct lq_step){.kind = LQ_STEP_SET_POLICY,
                                            .name = at->name,
                                            .policy = at});
        }
    }
    list.steps = &declarations;
    list_declarations(&list, plan, report);
    lq_steps_add_ordered(out, job ? &job->order : NULL, 0, &writes,
                         &declarations, list.arena);
}

void lq_list_applied(const struct lq_steps_run *run, struct lq_steps *out)
{
    const struct lq_vhost *vhost = &run->early.first;
    const struct write_list all = {.arena = run->diags->arena, .steps = out};

    list_records(&all, &run->survey.records, LQ_RECORDS_EARLY);
    for (size_t i = 0; vhost; ++i, vhost = vhost->next) {
        if (!lq_migrated(run->apply, vhost)) {
            list_topology(
                (struct write_list){
                    vhost->name, lq_run_reading(run, vhost)->default_queue_type,
                    all.arena, out},
                vhost->plan, lq_apply_part(&run->applied, i));
        }
    }
    list_records(&all, &run->survey.records, LQ_RECORDS_LATE);
}

void lq_run_warn_default_types(struct lq_steps_run *run)
{
    for (const struct lq_vhost *at = &run->wanted.first;
         at && run->apply && run->wanted.records; at = at->next) {
        const struct lq_run_part *const deletions =
            lq_run_part_in(run, at->name, false);
        struct lq_map deleted = {.arena = run->diags->arena};

        for (size_t i = 0; deletions && i < deletions->steps.items.count; ++i) {
            const struct lq_step *const step = lq_step_at(&deletions->steps, i);

            if (step->kind == LQ_STEP_DELETE_QUEUE) {
                lq_map_keep(&deleted, step->name, step);
            }
        }
        lq_survey_enter(&run->survey, at->name);
        lq_default_type_warn(&run->survey.records, at->all,
                             lq_run_reading(run, at), &deleted);
    }
    lq_survey_enter(&run->survey, NULL);
}
