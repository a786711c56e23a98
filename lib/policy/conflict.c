#include "policy/conflict.h"

#include "base/text.h"
#include "live/planned.h"
#include "model/names.h"
#include "policy/difference.h"

#include <inttypes.h>
#include <string.h>

/* What a broker has once the policies of a plan are set. */

static void add_copy(struct lq_live *live, struct lq_array *policies,
                     const struct lq_live_policy *policy)
{
    struct lq_live_policy *const copy = lq_alloc(live->arena, sizeof(*copy));

    if (copy) {
        *copy = *policy;
        lq_arena_note(live->arena, lq_live_add_policy(live, policies, copy));
    }
}

/* Notes which of our policies the broker has, and copies all others. */
static void sift(struct lq_policy_future *future, const struct lq_live *live)
{
    for (size_t i = 0; i < live->policies.count; ++i) {
        const struct lq_live_policy *const item =
            lq_live_policy_at(&live->policies, i);
        const struct lq_live_policy **const slot =
            lq_map_get(&future->own, item->name);

        if (slot) {
            *slot = item;
        } else {
            add_copy(&future->others, &future->others.policies, item);
        }
    }
}

enum lq_status lq_policy_future_init(struct lq_policy_future *future,
                                     const struct lq_live *live,
                                     const struct lq_own_policies *own,
                                     struct lq_arena *arena)
{
    struct lq_array made;

    future->others = *live;
    future->others.arena = arena;
    lq_array_init(&future->others.policies, sizeof(struct lq_live_policy *));
    lq_array_init(&made, sizeof(struct lq_live_policy *));
    lq_map_init(&future->own, arena);
    future->now =
        lq_alloc_array(arena, own->count, sizeof(struct lq_live_policy *));
    for (size_t i = 0; future->now && i < own->count; ++i) {
        const struct lq_policy *const policy = &own->list[i];
        const struct lq_live_policy *const then =
            lq_live_policy_of(policy, arena);

        (void)lq_map_keep(&future->own, policy->name, &future->now[i]);
        if (then) {
            add_copy(&future->others, &made, then);
        }
    }
    future->then = made.items;
    sift(future, live);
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
        add_copy(out, &out->policies, future.then[i]);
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

/* Where policies meet, and what to say about it. */

/* The names in a meeting, as the messages show them. */
struct meeting_words {
    const char *own;
    const char *other;
    const char *queues; /* "queue 'q' and 3 others" */
};

static const char *printable(const char *text, struct lq_arena *arena)
{
    return lq_printable(arena, text, strlen(text));
}

static void find_words(const struct lq_judge *judge,
                       const struct lq_meeting *met, struct meeting_words *out)
{
    struct lq_arena *const arena = judge->diags->arena;

    out->own = judge->own->list[met->own].name;
    out->other = printable(met->other->name, arena);
    out->queues = lq_meeting_objects(met, arena);
}

/* Adds a text to the conflicts of a policy, and to the errors. */
static void add_conflict(struct lq_judge *judge, size_t own, const char *text)
{
    struct lq_policy_step *const step = &judge->out[own];

    (void)lq_error(judge->diags, NULL, "policy '%s': %s",
                   judge->own->list[own].name, text);
    if (step->conflict) {
        text = lq_format(judge->diags->arena, "%s; %s", step->conflict, text);
    }
    step->conflict = text;
}

static void tell_rival(struct lq_judge *judge, const struct lq_meeting *met,
                       const struct meeting_words *words)
{
    add_conflict(
        judge, met->own,
        lq_format(judge->diags->arena,
                  "the policy '%s' of priority %.15g %s for %s, and not "
                  "this one of priority %" PRId64
                  "; use a higher '--priority', or "
                  "exclude those queues from the other policy's pattern",
                  words->other, met->other->priority,
                  met->kind == LQ_POLICY_RIVAL ? "would be in force"
                                               : "may be in force",
                  words->queues, judge->own->list[met->own].priority));
}

static void tell_stranger(struct lq_judge *judge, const struct lq_meeting *met,
                          const struct meeting_words *words)
{
    add_conflict(
        judge, met->own,
        lq_format(
            judge->diags->arena,
            "also in force for %s, which the plan does not have; use "
            "'--policy-name' if the queue belongs to another topology, else "
            "delete the queue first with 'lilyq prune --against'",
            words->queues));
}

static void tell_leftover(const struct lq_judge *judge,
                          const struct meeting_words *words)
{
    lq_warning(judge->diags, NULL,
               "policy '%s' is no longer in force for %s, which the plan no "
               "longer has: empty the queue before its target is full",
               words->own, words->queues);
}

/* Whether a policy by itself makes a queue hold dead letters for a target. */
static bool holds_dead_letters(const struct lq_live_policy *policy)
{
    const struct lq_live_argument *const strategy =
        lq_live_argument(&policy->definition, "dead-letter-strategy");

    return strategy && lq_str_equal(strategy->text, "at-least-once") &&
           lq_live_argument(&policy->definition, "dead-letter-exchange");
}

static void tell_displaced(struct lq_judge *judge, const struct lq_meeting *met,
                           const struct meeting_words *words)
{
    if (judge->own->list[met->own].kind == LQ_POLICY_DLQ &&
        holds_dead_letters(met->other)) {
        add_conflict(
            judge, met->own,
            lq_format(
                judge->diags->arena,
                "would end the at-least-once dead-lettering of policy '%s' for "
                "%s, which discards held messages; exclude those queues "
                "from that policy once they hold none",
                words->other, words->queues));
        return;
    }
    lq_warn_displaced(&judge->own->list[met->own], met, judge->diags);
}

static void tell(struct lq_judge *judge, const struct lq_meeting *met)
{
    struct meeting_words words;

    find_words(judge, met, &words);
    switch (met->kind) {
    case LQ_POLICY_RIVAL:
    case LQ_POLICY_MAYBE:
        tell_rival(judge, met, &words);
        return;
    case LQ_POLICY_STRANGER:
        tell_stranger(judge, met, &words);
        return;
    case LQ_POLICY_LEFTOVER:
        tell_leftover(judge, &words);
        return;
    case LQ_POLICY_DISPLACED:
        break;
    }
    tell_displaced(judge, met, &words);
}

/* A policy that the plan once made, and no longer does. */
static void tell_former(const struct lq_judge *judge,
                        const struct lq_live_policy *policy)
{
    if (!lq_policy_is_own(&judge->future, policy) &&
        lq_own_policies_had(judge->own, policy->name) &&
        !lq_policy_serves_others(judge, policy)) {
        lq_warning(judge->diags, NULL,
                   "policy '%s' is no longer wanted, but stays in force until "
                   "you delete it",
                   policy->name);
    }
}

static void tell_all(struct lq_judge *judge)
{
    const struct lq_array *const policies = &judge->live->policies;
    const struct lq_meeting *const meetings = judge->meetings.items;

    for (size_t i = 0; i < judge->meetings.count; ++i) {
        tell(judge, &meetings[i]);
    }
    for (size_t i = 0; i < policies->count; ++i) {
        tell_former(judge, lq_live_policy_at(policies, i));
    }
}

/* The policies in force for a queue; operator policies do not matter here. */
static struct lq_winner winner_of(const struct lq_judge *judge,
                                  const struct lq_policies *policies,
                                  enum lq_target target, const char *queue)
{
    struct lq_in_force in_force;

    lq_arena_note(judge->diags->arena,
                  lq_policies_find(policies, target, queue, &in_force));
    return in_force.policy;
}

/* The index of a policy of ours that the broker has. */
static size_t index_of(const struct lq_judge *judge,
                       const struct lq_live_policy *policy)
{
    const struct lq_live_policy **const slot =
        lq_map_get(&judge->future.own, policy->name);

    return (size_t)(slot - judge->future.now);
}

static bool has_update(const struct lq_judge *judge)
{
    for (size_t i = 0; i < judge->own->count; ++i) {
        if (judge->out[i].need == LQ_POLICY_UPDATE) {
            return true;
        }
    }
    return false;
}

static enum lq_target target_of_policy(const struct lq_policy *policy)
{
    return policy->kind == LQ_POLICY_DLQ_CLASSIC ? LQ_TARGET_CLASSIC
                                                 : LQ_TARGET_QUORUM;
}

static enum lq_target target_of_queue(const struct lq_live_queue *queue)
{
    return queue->type && lq_str_equal(queue->type, "quorum")
               ? LQ_TARGET_QUORUM
               : LQ_TARGET_CLASSIC;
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

static void judge_moves(const struct lq_judge *judge)
{
    for (size_t i = 0; i < judge->own->count; ++i) {
        const struct lq_policy *const policy = &judge->own->list[i];

        for (size_t at = 0; at < policy->queue_count; ++at) {
            const char *const queue = policy->queues[at]->name;
            const struct lq_winner now =
                winner_of(judge, &judge->now, target_of_policy(policy), queue);

            note_move(judge, queue, now.policy, i);
            if (now.rival) {
                note_move(judge, queue, now.rival, i);
            }
        }
    }
}

/*
 * Our policy matches its own queues for certain, so only the others need to be
 * matched: there are few of them.
 */
static void judge_queue(struct lq_judge *judge, size_t index,
                        const struct lq_queue *queue)
{
    const struct lq_live_policy *const own = judge->future.then[index];
    const enum lq_target target = target_of_policy(&judge->own->list[index]);
    const struct lq_winner others =
        winner_of(judge, &judge->others, target, queue->name);
    struct lq_meeting met = {.own = index, .queue = queue->name};

    met.other = lq_rival_of(&others, own, &met.kind);
    if (!met.other && others.policy &&
        others.policy->priority < own->priority) {
        met.kind = LQ_POLICY_DISPLACED;
        met.other = winner_of(judge, &judge->now, target, queue->name).policy;
        if (met.other && lq_policy_is_own(&judge->future, met.other)) {
            met.other = NULL;
        }
    }
    if (met.other) {
        lq_meet(&judge->meetings, &met, judge->diags->arena);
    }
}

static void judge_queues(struct lq_judge *judge)
{
    for (size_t i = 0; i < judge->own->count; ++i) {
        const struct lq_policy *const policy = &judge->own->list[i];

        for (size_t at = 0; at < policy->queue_count; ++at) {
            judge_queue(judge, i, policy->queues[at]);
            (void)lq_map_keep(&judge->listed, policy->queues[at]->name,
                              &judge->out[i]);
        }
    }
}

/* Whether a queue is a bucket that the plan once had. */
static bool is_leftover(const struct lq_judge *judge, const char *name)
{
    const struct lq_logical *logical = NULL;
    size_t length = 0;
    uint64_t delay = 0;

    return lq_name_is_bucket(name, &length, &delay) &&
           lq_own_entry(&judge->names, name, length, &logical) == LQ_OWN_ENTRY;
}

/*
 * A queue that is not planned. It loses a policy of ours that changes, as no
 * planned policy matches it.
 */
static void judge_stranger(struct lq_judge *judge,
                           const struct lq_live_queue *queue)
{
    const enum lq_target target = target_of_queue(queue);
    struct lq_meeting met = {
        .kind = is_leftover(judge, queue->name) ? LQ_POLICY_LEFTOVER
                                                : LQ_POLICY_STRANGER,
        .other = winner_of(judge, &judge->now, target, queue->name).policy,
        .queue = queue->name};

    if (met.other && lq_policy_is_own(&judge->future, met.other)) {
        met.own = index_of(judge, met.other);
        if (judge->out[met.own].need == LQ_POLICY_UPDATE) {
            lq_meet(&judge->meetings, &met, judge->diags->arena);
        }
    }
}

/* Whether a queue is framework-managed by the plan. */
static bool is_planned(const struct lq_judge *judge, const char *queue)
{
    const struct lq_binding *const binding =
        lq_own_binding_to(&judge->names, queue);

    return binding && lq_owner(binding->logical) == LQ_FRAMEWORK_MANAGED;
}

static void judge_strangers(struct lq_judge *judge)
{
    const struct lq_live *const live = judge->live;

    for (size_t i = 0; i < live->queues.count; ++i) {
        const struct lq_live_queue *const queue = lq_live_queue_at(live, i);

        if (!is_planned(judge, queue->name) &&
            !lq_map_get(&judge->listed, queue->name)) {
            judge_stranger(judge, queue);
        }
    }
}

bool lq_policy_serves_others(const struct lq_judge *judge,
                             const struct lq_live_policy *policy)
{
    for (size_t i = 0; i < judge->live->queues.count; ++i) {
        const struct lq_live_queue *const queue =
            lq_live_queue_at(judge->live, i);

        if (!is_planned(judge, queue->name) &&
            !lq_map_get(&judge->listed, queue->name) &&
            winner_of(judge, &judge->now, target_of_queue(queue), queue->name)
                    .policy == policy) {
            return true;
        }
    }
    return false;
}

static enum lq_status prepare(struct lq_judge *judge,
                              const struct lq_topology *plan,
                              const struct lq_matcher *matcher)
{
    struct lq_arena *const arena = judge->diags->arena;
    enum lq_status status =
        lq_policy_future_init(&judge->future, judge->live, judge->own, arena);

    lq_array_init(&judge->meetings, sizeof(struct lq_meeting));
    lq_map_init(&judge->listed, arena);
    if (status == LQ_OK) {
        status = lq_own_init(&judge->names, plan, arena);
    }
    if (status == LQ_OK) {
        status = lq_policies_init(&judge->now, judge->live, matcher, arena);
    }
    return status == LQ_OK
               ? lq_policies_init(&judge->others, &judge->future.others,
                                  matcher, arena)
               : status;
}

enum lq_status lq_judge_find(struct lq_judge *judge,
                             const struct lq_topology *plan,
                             const struct lq_matcher *matcher)
{
    struct lq_arena *const arena = judge->diags->arena;
    const enum lq_status status = prepare(judge, plan, matcher);

    if (status != LQ_OK) {
        return status;
    }
    for (size_t i = 0; i < judge->own->count; ++i) {
        judge->out[i] =
            need_of(&judge->own->list[i], judge->future.now[i], arena);
    }
    judge_queues(judge);
    if (has_update(judge)) {
        judge_moves(judge);
        judge_strangers(judge);
    }
    return lq_arena_status(arena, LQ_OK);
}

enum lq_status lq_own_policies_judge(const struct lq_policy_case *about,
                                     struct lq_diags *diags,
                                     struct lq_policy_step *out)
{
    struct lq_judge judge = {
        .own = about->own, .live = about->live, .diags = diags, .out = out};
    const enum lq_status status =
        lq_judge_find(&judge, about->plan, about->matcher);

    if (status == LQ_OK) {
        tell_all(&judge);
    }
    return status;
}
