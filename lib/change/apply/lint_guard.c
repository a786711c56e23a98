#include "change/apply/lint_guard.h"

#include "change/apply/policy_guard.h"
#include "compare/lint/binding_keys.h"
#include "core/base/scratch.h"
#include "core/policy/transition.h"
#include "core/state/planned.h"

bool lq_was_found(const struct lq_outcome *outcome)
{
    return outcome->result == LQ_EXISTING || outcome->result == LQ_VERIFIED;
}

static bool is_written(const struct lq_outcome *outcome)
{
    return !lq_was_found(outcome) && outcome->result != LQ_UNVERIFIED;
}

/* Copies the planned objects whose outcome passes, and sets their `count`. */
static const void *copy_if(bool (*passes)(const struct lq_outcome *),
                           const void *objects, size_t size, size_t *count,
                           const struct lq_outcome *outcomes,
                           struct lq_arena *arena)
{
    struct lq_array out = {.item_size = size};

    for (size_t i = 0; i < *count; ++i) {
        if (passes(&outcomes[i])) {
            lq_array_add(&out, (const char *)objects + i * size, arena);
        }
    }
    *count = out.count;
    return out.items;
}

/* The part of a plan, with lilyq's policies, whose outcomes pass. */
static struct lq_topology part_if(bool (*passes)(const struct lq_outcome *),
                                  const struct lq_topology *plan,
                                  const struct lq_apply_report *report,
                                  struct lq_arena *arena)
{
    struct lq_topology part = {.exchange_count = plan->exchange_count,
                               .queue_count = plan->queue_count,
                               .binding_count = plan->binding_count};

    part.exchanges = copy_if(passes, plan->exchanges, sizeof(*plan->exchanges),
                             &part.exchange_count, report->exchanges, arena);
    part.queues = copy_if(passes, plan->queues, sizeof(*plan->queues),
                          &part.queue_count, report->queues, arena);
    part.bindings = copy_if(passes, plan->bindings, sizeof(*plan->bindings),
                            &part.binding_count, report->bindings, arena);
    if (report->policies) {
        part.policy_count = report->policies->count;
        part.policies =
            copy_if(passes, report->policies->list, sizeof(*plan->policies),
                    &part.policy_count, report->policy_outcomes, arena);
    }
    return part;
}

struct lq_topology lq_apply_writes(const struct lq_topology *plan,
                                   const struct lq_apply_report *report,
                                   struct lq_arena *arena)
{
    return part_if(is_written, plan, report, arena);
}

static bool exists(const struct lq_outcome *outcome)
{
    return lq_was_found(outcome) || outcome->result == LQ_CONFLICT;
}

/*
 * Whether the queues that AMQP has found show a planned binding. Only those of
 * an entry do: their names and arguments repeat the keys of its own bindings,
 * and its buckets repeat the key of the main queue.
 */
static bool shows_binding(const struct lq_live *found,
                          const struct lq_binding *binding)
{
    const struct lq_logical *const logical = binding->logical;

    if (!logical || !lq_live_exchange(found, binding->source) ||
        !lq_live_queue(found, binding->destination)) {
        return false;
    }
    if (binding->role != LQ_ROLE_MAIN) {
        return true;
    }
    for (size_t i = 0; i < logical->bucket_count; ++i) {
        if (lq_live_queue(found, logical->buckets[i].queue_name)) {
            return true;
        }
    }
    return false;
}

/* What a broker holds as far as AMQP shows it. LQ_OK or LQ_NOMEM. */
static enum lq_status shown_over_amqp(const struct lq_topology *plan,
                                      const struct lq_apply_report *report,
                                      struct lq_arena *arena,
                                      struct lq_live *out)
{
    struct lq_topology found = part_if(exists, plan, report, arena);
    struct lq_array bindings = {.item_size = sizeof(*plan->bindings)};
    const enum lq_status status = lq_live_of(&found, arena, out);

    for (size_t i = 0; status == LQ_OK && i < plan->binding_count; ++i) {
        if (shows_binding(out, &plan->bindings[i])) {
            lq_array_add(&bindings, &plan->bindings[i], arena);
        }
    }
    found.bindings = bindings.items;
    found.binding_count = bindings.count;
    return status == LQ_OK ? lq_live_of(&found, arena, out) : status;
}

/* As lq_lint_guard_apply(), in the arena that the problems have now. */
static enum lq_status lint_result(struct lq_introduced *found,
                                  const struct lq_vhost *vhost,
                                  const struct lq_apply_report *report,
                                  const struct lq_records_job *records,
                                  const struct lq_live *live)
{
    struct lq_arena *const arena = found->diags->arena;
    struct lq_live state;

    if (!live) {
        return shown_over_amqp(vhost->plan, report, arena, &state) == LQ_OK
                   ? lq_introduced_find(found, vhost, &state, NULL)
                   : LQ_NOMEM;
    }
    const struct lq_topology writes =
        lq_apply_writes(vhost->plan, report, arena);
    bool changes = writes.binding_count > 0 || !lq_topology_is_empty(&writes);

    state = *live;
    if (changes && lq_live_as_planned(&writes, live, arena, &state) != LQ_OK) {
        return LQ_NOMEM;
    }
    /* `writes` has another team's exchange only if the broker lacks it */
    lq_set_external_types(&state, &writes, NULL);
    for (const struct lq_record_step *step =
             lq_map_get(&records->pending, live->vhost);
         step; step = step->next) {
        if (step->record->kind == LQ_RECORD_OPERATOR_POLICY) {
            lq_live_take_operator_policy(&state, step->record, false);
            changes = true;
        }
    }
    return lq_introduced_find(found, vhost, live, changes ? &state : live);
}

enum lq_status lq_lint_guard_apply(struct lq_introduced *found,
                                   const struct lq_vhost *vhost,
                                   const struct lq_apply_report *report,
                                   const struct lq_records_job *records,
                                   const struct lq_live *live)
{
    struct lq_diags *const diags = found->diags;
    struct lq_arena scratch = lq_scratch_of(diags->arena);

    /* otherwise, a run would hold the predicted state of every virtual host */
    diags->arena = &scratch;
    const enum lq_status status =
        lint_result(found, vhost, report, records, live);
    diags->arena = scratch.outer;
    lq_arena_free(&scratch);
    return lq_arena_status(diags->arena, status);
}
