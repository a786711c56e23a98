#include "change/migrate/policies.h"

#include "core/base/text.h"
#include "core/policy/during.h"
#include "core/policy/replaceable.h"
#include "core/policy/risk.h"

/* Counts a queue that needs a policy. */
static void note_need(struct lq_migration *migration, const char *policy,
                      const char *queue, struct lq_arena *arena)
{
    struct lq_policy_use *use = lq_map_get(&migration->policy_index, policy);

    if (!use && (use = lq_alloc(arena, sizeof(*use)))) {
        use->policy = policy;
        lq_map_keep(&migration->policy_index, policy, use);
        lq_array_add(&migration->policies, &use, arena);
    }
    if (use && queue) {
        ++use->count;
        lq_map_keep(&migration->policy_of, queue, use);
    }
}

/* Adds the managed queues of a plan by name, unless the index has the name. */
static void index_queues(const struct lq_topology *plan, struct lq_map *index)
{
    for (size_t i = 0; i < plan->queue_count; ++i) {
        if (plan->queues[i].ownership != LQ_EXTERNAL) {
            lq_map_keep(index, plan->queues[i].name, &plan->queues[i]);
        }
    }
}

/* Another run may be about to declare the temporary queue of that queue. */
static void judge_other(struct lq_migration *migration, const char *queue,
                        struct lq_arena *arena)
{
    const char *const name = lq_name_join(arena, queue, LQ_TEMPORARY_SUFFIX);
    const struct lq_in_force found =
        lq_policies_find(&migration->present, LQ_TARGET_CLASSIC, name);

    if (lq_is_migration_policy(found.policy.policy) &&
        !lq_live_queue(migration->present.live, name)) {
        note_need(migration, found.policy.policy->name, name, arena);
    }
}

/* Whether a queue would meet a stricter limit while it may have messages. */
static bool is_at_risk(const struct lq_live_queue *queue,
                       const struct lq_queue_facts *now,
                       const struct lq_queue_facts *then)
{
    return (queue->messages > 0 || !queue->counted) &&
           lq_risks_of(now, then) != 0;
}

/* `planned` is NULL for a temporary queue, and for a queue of another file. */
static void judge_queue(struct lq_migration *migration,
                        const struct lq_live_queue *queue,
                        const struct lq_queue *planned,
                        struct lq_migration_policies *added)
{
    struct lq_arena *const arena = added->arena;
    const struct lq_queue_facts now =
        lq_facts_of_live(queue, &migration->present);
    const struct lq_queue_facts then =
        lq_facts_of_live(queue, &migration->future);
    const struct lq_queue_facts new =
        planned ? lq_facts_of_planned(planned, &migration->future) : now;
    /* an entry's policy for the old queue's type stays until that is gone */
    const struct lq_live_policy *const next = then.in_force.policy.policy;
    const struct lq_replaced *const item =
        lq_map_get(&migration->replaced_index, queue->name);
    const struct lq_live_policy *const present = now.in_force.policy.policy;
    const bool needs = planned && lq_needs_former_policy(&now, &then, &new) &&
                       lq_target_of_type(queue->type) != LQ_TARGET_STREAM;
    const bool is_kept = lq_is_migration_policy(present);

    if (is_kept && !(next && next->priority >= present->priority)) {
        if (needs || !planned || (!item && is_at_risk(queue, &now, &then))) {
            note_need(migration, present->name, queue->name, arena);
        }
    } else if (needs &&
               /* a queue that is not chosen may have the default type */
               (is_kept || item || lq_queue_type_name(planned) ||
                now.target == new.target) &&
               !(next && lq_has_prefix(next->name, LQ_OWN_POLICY_PREFIX))) {
        lq_keep_former_policy(
            added,
            item && item->renames ? item->planned[LQ_TEMPORARY] : planned, &now,
            new.target);
    }
}

/* Also finds the limits of the temporary queue. */
static void judge_temporary(const struct lq_migration_input *input,
                            struct lq_migration *migration,
                            struct lq_replaced *item,
                            struct lq_migration_policies *added)
{
    const struct lq_queue *const queue = item->planned[LQ_TEMPORARY];
    const struct lq_live_queue *const live = item->live[LQ_TEMPORARY];
    struct lq_queue_facts facts =
        live ? lq_facts_of_live(live, &migration->future)
             : lq_facts_of_planned(queue, &migration->future);
    struct lq_replace_query query = {.live = input->live,
                                     .before = &migration->present,
                                     .after = &migration->future,
                                     .arena = added->arena};
    const struct lq_live_policy *const policy = facts.in_force.policy.policy;
    const bool has_policy = lq_map_get(&migration->policy_of, queue->name);
    const bool needs =
        policy && !has_policy && !item->renames && !input->rollback &&
        !input->lacks_tag &&
        lq_temporary_needs_policy(&query, item->planned[LQ_ORIGINAL]);

    if (needs) {
        lq_exempt_temporary_queue(added, queue, policy);
    }
    if (needs || has_policy) {
        facts.in_force.policy = (struct lq_winner){.policy = NULL};
    }
    item->limits[LQ_TEMPORARY] = lq_limits_of(&facts);
}

void lq_add_policy_steps(const struct lq_migration_input *input,
                         struct lq_migration *migration, struct lq_arena *arena)
{
    const struct lq_live *const live = input->live;
    struct lq_replaced *const *const items = migration->replaced.items;
    struct lq_map chosen = {.arena = arena};
    struct lq_map planned = {.arena = arena};
    struct lq_migration_policies added;

    index_queues(input->plan, &chosen);
    index_queues(&migration->plan, &planned); /* these have their new type */
    for (size_t i = 0; i < migration->replaced.count; ++i) {
        if (items[i]->renames) {
            lq_map_keep(&planned, lq_old_queue(items[i])->name,
                        items[i]->planned[LQ_ORIGINAL]);
        }
    }
    index_queues(lq_whole(input->plan), &planned);
    lq_migration_policies_init(&added, live, migration->future.live, arena);
    for (size_t i = 0; i < live->policies.count; ++i) {
        if (lq_is_migration_policy(lq_live_policy_at(&live->policies, i))) {
            note_need(migration, lq_live_policy_at(&live->policies, i)->name,
                      NULL, arena);
        }
    }
    for (size_t i = 0;
         i < live->queues.count &&
         (migration->policies.count > 0 ||
          (input->late_policies && input->late_policies->items.count > 0));
         ++i) {
        const struct lq_live_queue *const queue = lq_live_queue_at(live, i);

        judge_queue(migration, queue, lq_map_get(&planned, queue->name),
                    &added);
        if (!lq_map_get(&chosen, queue->name)) {
            judge_other(migration, queue->name, arena);
        }
    }
    for (size_t i = 0; i < migration->replaced.count; ++i) {
        judge_temporary(input, migration, items[i], &added);
    }
    for (size_t i = 0; i < added.list.count && !input->rollback; ++i) {
        const struct lq_policy *const policy =
            ((const struct lq_policy *const *)added.list.items)[i];

        for (size_t j = 0; j < policy->queue_count; ++j) {
            note_need(migration, policy->name, policy->queues[j]->name, arena);
        }
        lq_steps_add(&migration->steps,
                     &(struct lq_step){.kind = LQ_STEP_SET_POLICY,
                                       .name = policy->name,
                                       .policy = policy,
                                       .why = "the migration needs it for a "
                                              "while"},
                     arena);
    }
}

void lq_insert_policy_deletions(struct lq_migration *migration, size_t first,
                                struct lq_arena *arena)
{
    struct lq_policy_use *const *const uses = migration->policies.items;
    const struct lq_steps steps = migration->steps;
    bool deleted_queue = false;

    lq_array_init(&migration->steps.items, sizeof(struct lq_step));
    for (size_t i = 0; i <= steps.items.count; ++i) {
        const struct lq_step *const step =
            i < steps.items.count ? lq_step_at(&steps, i) : NULL;
        const bool deletes = step && step->kind == LQ_STEP_DELETE_QUEUE;
        struct lq_policy_use *const use =
            deletes ? lq_map_get(&migration->policy_of, step->name) : NULL;

        /* deletions that follow each other share their waits; handovers overlap
         */
        for (size_t j = 0; (i == first || (deleted_queue && !deletes &&
                                           !(step && step->handover))) &&
                           j < migration->policies.count;
             ++j) {
            if (uses[j]->count == 0 && !uses[j]->is_deleted &&
                !migration->lacks_tag) {
                uses[j]->is_deleted = true;
                lq_steps_add(&migration->steps,
                             &(struct lq_step){.kind = LQ_STEP_DELETE_POLICY,
                                               .name = uses[j]->policy},
                             arena);
            }
        }
        if (use) {
            --use->count;
        }
        if (step) {
            lq_steps_add(&migration->steps, step, arena);
        }
        deleted_queue = deletes || (deleted_queue && step && step->handover);
    }
}
