#include "core/policy/conflict.h"

#include "core/base/text.h"
#include "core/model/names.h"
#include "core/policy/difference.h"
#include "core/policy/during.h"
#include "core/policy/retained.h"
#include "core/policy/settings.h"
#include "core/state/owners.h"
#include "core/state/planned.h"

#include <inttypes.h>
#include <string.h>

enum lq_status lq_policy_future_init(struct lq_policy_future *future,
                                     const struct lq_live *live,
                                     const struct lq_own_policies *own,
                                     struct lq_arena *arena)
{
    const struct lq_map present = lq_policy_index(live, arena);

    lq_map_init(&future->own, arena);
    future->then = lq_alloc_array(arena, own->count, sizeof(void *));
    future->now = lq_alloc_array(arena, own->count, sizeof(void *));
    for (size_t i = 0; !arena->failed && i < own->count; ++i) {
        const struct lq_policy *const policy = &own->list[i];

        future->now[i] = lq_map_get(&present, policy->name);
        future->then[i] = lq_policy_once_set(policy, future->now[i], arena);
        (void)lq_map_keep(&future->own, policy->name, &future->now[i]);
    }
    future->others = lq_live_without_policies(live, &future->own, arena);
    return lq_arena_status(arena, LQ_OK);
}

enum lq_status lq_policy_future_live(const struct lq_live *live,
                                     const struct lq_own_policies *own,
                                     struct lq_arena *arena,
                                     struct lq_live *out)
{
    struct lq_policy_future future;
    const enum lq_status status =
        lq_policy_future_init(&future, live, own, arena);

    *out = future.others;
    for (size_t i = 0; i < own->count && status == LQ_OK; ++i) {
        lq_array_add(&out->policies, &future.then[i], arena);
    }
    return lq_arena_status(arena, status);
}

bool lq_policy_is_own(const struct lq_policy_future *future,
                      const struct lq_live_policy *policy)
{
    return lq_map_get(&future->own, policy->name) != NULL;
}

/* What to do about a policy, apart from conflicts; `actual` may be NULL. */
static struct lq_policy_step need_of(const struct lq_policy *wanted,
                                     const struct lq_live_policy *actual,
                                     struct lq_arena *arena)
{
    struct lq_policy_step step = {
        .need = actual ? LQ_POLICY_KEEP : LQ_POLICY_CREATE, .change = ""};
    const struct lq_array found =
        actual ? lq_policy_differences(wanted, actual, arena)
               : (struct lq_array){0};
    const struct lq_policy_difference *const items = found.items;

    for (size_t i = 0; i < found.count; ++i) {
        const bool is_key = items[i].part == LQ_POLICY_KEY;

        step.need = LQ_POLICY_UPDATE;
        step.change =
            lq_format(arena, "%s%s%s", step.change, i ? ", " : "differs in ",
                      is_key ? "definition" : items[i].field);
        if (is_key) {
            break;
        }
    }
    return step;
}

/* Adds a text to the conflicts of a policy, and to the errors. */
static void add_conflict(struct lq_judge *judge, size_t own, const char *text)
{
    struct lq_policy_step *const step = &judge->out[own];

    text = lq_shown(judge->diags->arena, text);
    (void)lq_error(judge->diags, NULL, "policy '%s': %s",
                   judge->own->list[own].name, text);
    if (step->conflict) {
        text = lq_format(judge->diags->arena, "%s; %s", step->conflict, text);
    }
    step->conflict = text;
}

/* Whether a policy by itself makes a queue hold dead letters for a target. */
static bool holds_dead_letters(const struct lq_live_policy *policy)
{
    const struct lq_live_argument *const strategy =
        lq_live_argument(&policy->definition, "dead-letter-strategy");

    return strategy && lq_str_equal(strategy->text, "at-least-once") &&
           lq_live_argument(&policy->definition, "dead-letter-exchange");
}

/* Reports a meeting, as a conflict or as a warning. */
static void tell(struct lq_judge *judge, const struct lq_meeting *met)
{
    struct lq_arena *const arena = judge->diags->arena;
    const struct lq_policy *const own = &judge->own->list[met->own];
    const char *const queues = lq_meeting_objects(met, arena);
    const struct lq_binding *const planned =
        lq_own_binding_to(&judge->names, met->queue);

    if (met->kind == LQ_POLICY_RIVAL || met->kind == LQ_POLICY_MAYBE) {
        add_conflict(
            judge, met->own,
            lq_format(arena,
                      "the policy '%s' of priority %.15g %s for %s, and not "
                      "this one of priority %" PRId64 "; %s",
                      met->other->name, met->other->priority,
                      met->kind == LQ_POLICY_RIVAL ? "would be in force"
                                                   : "may be in force",
                      queues, own->priority,
                      lq_is_migration_policy(met->other)
                          ? LQ_FINISH_MIGRATION
                          : "raise 'policy_priority' or '--priority', or "
                            "exclude those "
                            "queues from the other policy's pattern"));
    } else if (met->kind == LQ_POLICY_STRANGER && planned && planned->logical &&
               planned->ownership == LQ_EXTERNAL) {
        add_conflict(
            judge, met->own,
            lq_format(arena,
                      "also in force for %s, whose entry is external; set "
                      "'manage_external = yes' in %s if lilyq is to deploy "
                      "that entry, or else use '--policy-name'",
                      queues,
                      lq_broker_section(planned->logical->entry, arena)));
    } else if (met->kind == LQ_POLICY_STRANGER) {
        /* a sync with policies would meet this same conflict */
        add_conflict(
            judge, met->own,
            lq_format(
                arena,
                "also in force for %s, which the plan does not have; set "
                "'policy_name' in [broker] if the queue belongs to another "
                "topology, else first delete the queue by a sync with "
                "'--no-policies --against FILE' and no other policy option; "
                "to rename its entry instead, first apply the former file "
                "with an owner, and keep that owner",
                queues));
    } else if (met->kind == LQ_POLICY_LEFTOVER) {
        lq_warning(
            judge->diags, NULL,
            "policy '%s' is no longer in force for %s, which the plan no "
            "longer has: empty the queue before its target is full",
            own->name, queues);
    } else if (own->kind == LQ_POLICY_DLQ && holds_dead_letters(met->other)) {
        add_conflict(
            judge, met->own,
            lq_format(
                arena,
                "would end the at-least-once dead-lettering of policy '%s' for "
                "%s, which discards held messages; exclude those queues "
                "from that policy once they hold none",
                met->other->name, queues));
    } else {
        lq_warn_displaced(own, met, judge->diags);
    }
}

/* The index of a policy of ours that the broker has. */
static size_t index_of(const struct lq_judge *judge,
                       const struct lq_live_policy *policy)
{
    const struct lq_live_policy **const slot =
        lq_map_get(&judge->future.own, policy->name);

    return (size_t)(slot - judge->future.now);
}

/* Notes that a queue goes from a policy, or from none, to ours at `to`. */
static void note_move(const struct lq_judge *judge, const char *queue,
                      const struct lq_live_policy *policy, size_t to)
{
    size_t from = 0;

    if (!policy || !lq_policy_is_own(&judge->future, policy)) {
        judge->out[to].reassigns = true;
        return;
    }
    from = index_of(judge, policy);
    if (judge->own->list[from].kind != judge->own->list[to].kind) {
        judge->out[from].reassigns = true;
        judge->out[to].reassigns = true;
    } else if (from < to && lq_live_queue(judge->live, queue)) {
        judge->out[from].handover = policy->pattern;
    }
}

/*
 * Our policy matches its own queues for certain, so only the others need to be
 * matched: there are few of them. `updates`: some policy of ours changes.
 */
static void judge_queue(struct lq_judge *judge, size_t index, const char *queue,
                        bool updates)
{
    const struct lq_live_policy *const own = judge->future.then[index];
    const enum lq_target target =
        judge->own->list[index].kind == LQ_POLICY_DLQ_CLASSIC
            ? LQ_TARGET_CLASSIC
            : LQ_TARGET_QUORUM;
    const struct lq_winner others =
        lq_policies_find(&judge->others, target, queue).policy;
    struct lq_meeting met = {.own = index, .queue = queue};

    met.other = lq_rival_of(&others, own, &met.kind);
    if (met.other && met.kind == LQ_POLICY_MAYBE && !own->is_planned) {
        const struct lq_queue_facts now =
            lq_facts_of_name(&judge->now, target, queue);
        const struct lq_winner *const winner = &now.in_force.policy;

        if (winner->has_won_tie && winner->policy == own) {
            met.other = NULL;
        } else if (winner->has_won_tie &&
                   !lq_policy_is_own(&judge->future, winner->policy) &&
                   lq_lacks_setting(&now, own, judge->diags->arena)) {
            met.other = winner->policy;
            met.kind = LQ_POLICY_RIVAL;
        }
    }
    if (!met.other && others.policy &&
        others.policy->priority < own->priority) {
        met.kind = LQ_POLICY_DISPLACED;
        met.other = lq_policies_find(&judge->now, target, queue).policy.policy;
        if (met.other && lq_policy_is_own(&judge->future, met.other)) {
            met.other = NULL;
        }
    }
    if (met.other) {
        lq_meet(&judge->meetings, &met, judge->diags->arena);
    }
    (void)lq_map_keep(&judge->listed, queue, &judge->out[index]);
    if (updates) {
        const struct lq_winner now =
            lq_policies_find(&judge->now, target, queue).policy;

        note_move(judge, queue, now.policy, index);
        if (now.rival) {
            note_move(judge, queue, now.rival, index);
        }
    }
}

/* The lq_policies_possible() of a queue, unless it belongs to the plan. */
static struct lq_array policies_of_stranger(const struct lq_judge *judge,
                                            const struct lq_live_queue *queue)
{
    const struct lq_binding *const binding =
        lq_own_binding_to(&judge->names, queue->name);

    if ((binding && binding->ownership == LQ_FRAMEWORK_MANAGED) ||
        lq_map_get(&judge->listed, queue->name)) {
        return (struct lq_array){0};
    }
    return lq_policies_possible(&judge->now, false, queue, judge->diags->arena);
}

/*
 * A queue that is not planned loses a policy of ours that changes, as no
 * planned policy matches it. It may be a bucket that the plan once had.
 */
static void judge_stranger(struct lq_judge *judge,
                           const struct lq_live_queue *queue,
                           const struct lq_live_policy *policy)
{
    struct lq_meeting met = {.other = policy, .queue = queue->name};
    const struct lq_logical *logical = NULL;
    size_t length = 0;
    uint64_t delay = 0;

    if (!met.other || !lq_policy_is_own(&judge->future, met.other)) {
        return;
    }
    /* a renamed classic DLQ leaves its pattern early, but is the plan's own */
    if (lq_is_of_renamed_entry(&judge->names, judge->live, queue->name)) {
        return;
    }
    met.own = index_of(judge, met.other);
    met.kind = (lq_name_is_bucket(queue->name, &length, &delay) &&
                lq_own_entry(&judge->names, queue->name, length, &logical) ==
                    LQ_OWN_ENTRY) ||
                       (!lq_own_binding_to(&judge->names, queue->name) &&
                        lq_owner_lists(judge->live, judge->names.plan->owner,
                                       LQ_LINE_QUEUE, queue->name))
                   ? LQ_POLICY_LEFTOVER
                   : LQ_POLICY_STRANGER;
    if (judge->out[met.own].need == LQ_POLICY_UPDATE) {
        lq_meet(&judge->meetings, &met, judge->diags->arena);
    }
}

bool lq_policy_serves_others(const struct lq_judge *judge,
                             const struct lq_live_policy *policy)
{
    for (size_t i = 0; i < judge->live->queues.count; ++i) {
        const struct lq_array possible =
            policies_of_stranger(judge, lq_live_queue_at(judge->live, i));

        if (lq_is_possible(&possible, policy)) {
            return true;
        }
    }
    return false;
}

enum lq_status lq_judge_find(struct lq_judge *judge,
                             const struct lq_topology *plan)
{
    struct lq_arena *const arena = judge->diags->arena;
    const struct lq_own_policies *const own = judge->own;
    bool updates = false;

    lq_array_init(&judge->meetings, sizeof(struct lq_meeting));
    lq_map_init(&judge->listed, arena);
    if (lq_policy_future_init(&judge->future, judge->live, own, arena) !=
            LQ_OK ||
        lq_own_init(&judge->names, plan, arena) != LQ_OK ||
        lq_policies_init(&judge->now, judge->live, arena) != LQ_OK ||
        lq_policies_init(&judge->others, &judge->future.others, arena) !=
            LQ_OK) {
        return LQ_NOMEM;
    }
    for (size_t i = 0; i < own->count; ++i) {
        judge->out[i] = need_of(&own->list[i], judge->future.now[i], arena);
        updates |= judge->out[i].need == LQ_POLICY_UPDATE;
    }
    for (size_t i = 0; i < own->count; ++i) {
        for (size_t at = 0; at < own->list[i].queue_count; ++at) {
            judge_queue(judge, i, own->list[i].queues[at]->name, updates);
        }
    }
    for (size_t i = 0; updates && i < judge->live->queues.count; ++i) {
        const struct lq_live_queue *const queue =
            lq_live_queue_at(judge->live, i);
        const struct lq_array possible = policies_of_stranger(judge, queue);

        for (size_t k = 0; k < possible.count; ++k) {
            judge_stranger(judge, queue, lq_array_pointer(&possible, k));
        }
    }
    return lq_arena_status(arena, LQ_OK);
}

enum lq_status lq_own_policies_judge(const struct lq_policy_case *about,
                                     struct lq_diags *diags,
                                     struct lq_policy_step *out)
{
    const struct lq_array *const policies = &about->live->policies;
    struct lq_judge judge = {
        .own = about->own, .live = about->live, .diags = diags, .out = out};

    if (lq_judge_find(&judge, about->plan) != LQ_OK) {
        return LQ_NOMEM;
    }
    for (size_t i = 0; i < judge.meetings.count; ++i) {
        tell(&judge, (const struct lq_meeting *)judge.meetings.items + i);
    }
    for (size_t i = 0; i < policies->count && !about->deletes_unplanned; ++i) {
        const struct lq_live_policy *const policy =
            lq_live_policy_at(policies, i);

        /* sync deletes a policy that the owner lists */
        if (!lq_policy_is_own(&judge.future, policy) &&
            lq_own_policies_had(about->own, policy->name) &&
            !lq_owner_lists(about->live, about->plan->owner, LQ_LINE_POLICY,
                            policy->name) &&
            !lq_policy_serves_others(&judge, policy)) {
            lq_warning(
                diags, NULL, "policy '%s' %s", policy->name,
                lq_name_is_policy_copy(policy->name)
                    ? "is left from a run that ended early; sync deletes it"
                    : "is no longer wanted, but stays in force until you "
                      "delete it");
        }
    }
    return LQ_OK;
}

bool lq_warn_policy_conflicts(const struct lq_policy_case *about,
                              const struct lq_map *defined,
                              struct lq_diags *diags)
{
    struct lq_policy_step *const steps =
        lq_alloc_array(diags->arena, about->own->count, sizeof(*steps));
    struct lq_diags unseen;
    bool has_conflict = false;

    lq_diags_init(&unseen, diags->arena);
    if (!steps || lq_own_policies_judge(about, &unseen, steps) != LQ_OK) {
        return false;
    }
    for (size_t i = 0; i < about->own->count; ++i) {
        const char *const name = about->own->list[i].name;
        const char *const why = lq_map_get(defined, name)
                                    ? "a definitions file has one of that name"
                                    : steps[i].conflict;

        if (why) {
            lq_warning(diags, NULL, "apply will refuse policy '%s': %s", name,
                       why);
            has_conflict = true;
        }
    }
    return has_conflict;
}
