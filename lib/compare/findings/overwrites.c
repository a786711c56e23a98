#include "compare/findings/overwrites.h"

#include "compare/findings/neighbours.h"
#include "compare/findings/unfinished.h"
#include "core/base/text.h"
#include "core/model/arguments.h"
#include "core/policy/difference.h"
#include "core/policy/meeting.h"
#include "core/routing/worker.h"
#include "core/state/owners.h"
#include "core/state/planned.h"

/* The objects of one other owner that lose one policy. */
struct policy_loss {
    const char *policy;
    const char *owner;
    bool is_shared;        /* the run's owner lists the policy too */
    struct lq_few objects; /* "queue 'a'" */
};

/* One call of find_losses(). */
struct overwrite_search {
    const struct lq_topology *whole; /* the plan, whatever '--only' selects */
    const char *owner;               /* of the plan, or NULL */
    struct lq_policies before;
    /* With only the planned policies that other owners list. */
    struct lq_policies overwritten;
    struct lq_policies after; /* with all planned policies */
    struct lq_map listed;     /* another owner, by overwritten policy */
    struct lq_map others;     /* of lq_neighbour_queues() */
    struct lq_array losses;   /* the result: struct policy_loss */
    struct lq_arena *arena;
};

/* The text of a key of a policy's definition, or NULL. */
static const char *text_of(const struct lq_live_policy *policy, const char *key)
{
    const struct lq_live_argument *const value =
        lq_live_argument(&policy->definition, key);

    return value ? value->text : NULL;
}

/* Whether `next` has each key of `old`, and sends messages the same way. */
static bool keeps_settings(const struct lq_live_policy *old,
                           const struct lq_live_policy *next)
{
    static const char routes[] = "alternate-exchange, dead-letter-exchange";
    static const char routing_key[] = "dead-letter-routing-key";

    for (size_t i = 0; i < old->definition.count; ++i) {
        const char *const key = old->definition.items[i].key;

        if (!lq_live_argument(&next->definition, key) ||
            (lq_is_listed(routes, key) &&
             !lq_str_equal_or_null(text_of(old, key), text_of(next, key)))) {
            return false;
        }
    }
    return lq_str_equal_or_null(text_of(old, routing_key),
                                text_of(next, routing_key));
}

/* Whether `next` is an edit of `old`, and no other policy under its name. */
static bool is_edit(const struct overwrite_search *search,
                    const struct lq_live_policy *old,
                    const struct lq_live_policy *next)
{
    return lq_str_equal(next->name, old->name) &&
           (keeps_settings(old, next) ||
            lq_owner_lists(search->before.live, search->owner, LQ_LINE_POLICY,
                           old->name));
}

/* Whether an object still gets `old`, an edit of it, or its definition. */
static bool keeps(const struct overwrite_search *search,
                  const struct lq_policies *later, enum lq_target target,
                  const char *name, const struct lq_live_policy *old)
{
    const struct lq_winner found = lq_policies_find(later, target, name).policy;
    const struct lq_live_policy *const next =
        found.policy ? found.policy : found.doubtful;

    if (!next) {
        return false;
    }
    if (!found.rival) {
        return is_edit(search, old, next) || lq_policy_is_same(next, old);
    }
    /* a lower priority has made the tie, which the policy may lose */
    const struct lq_array tied = lq_policies_first_possible(
        &later->policies, target, name, SIZE_MAX, search->arena);
    const struct lq_live_policy *const edit = lq_policy_named(later, old->name);

    return edit && edit->priority >= old->priority &&
           lq_is_possible(&tied, edit) && is_edit(search, old, edit);
}

/* Whether a queue or exchange belongs to the files of a run without owner. */
static bool is_of_files(const struct overwrite_search *search, const char *kind,
                        const char *name)
{
    if (lq_str_equal(kind, LQ_LINE_QUEUE)) {
        return !lq_map_get(&search->others, name);
    }
    return lq_managed_exchange(search->whole, name) != NULL;
}

/* The other owner that needs a policy for an object, or NULL. */
static const char *find_owner(const struct overwrite_search *search,
                              const char *policy, const char *kind,
                              const char *name)
{
    const struct lq_live *const live = search->before.live;
    const bool is_shared =
        lq_owner_lists(live, search->owner, LQ_LINE_POLICY, policy);

    /* an owner's files may also be applied without '--owner' */
    if (!search->owner && is_of_files(search, kind, name)) {
        return NULL;
    }
    /* an owner may take its own objects out of a shared policy */
    if (is_shared && lq_owner_lists(live, search->owner, kind, name)) {
        return NULL;
    }
    for (size_t i = 0; i < live->lists.count; ++i) {
        const char *const owner = lq_owner_list_at(live, i)->owner;

        if (lq_owner_lists(live, owner, LQ_LINE_POLICY, policy) &&
            lq_owner_lists(live, owner, kind, name)) {
            return owner;
        }
    }
    /* that owner's applications may declare their queues themselves */
    if (!is_shared && lq_str_equal(kind, LQ_LINE_QUEUE) &&
        lq_map_get(&search->others, name) && !lq_is_worker_queue(live, name)) {
        return lq_map_get(&search->listed, policy);
    }
    return NULL;
}

/* Finds or adds the loss of a policy by an owner. NULL: out of memory. */
static struct policy_loss *loss_of(struct overwrite_search *search,
                                   const char *policy, const char *owner)
{
    struct policy_loss *loss = NULL;

    for (size_t i = 0; i < search->losses.count; ++i) {
        loss = lq_array_at(&search->losses, i);
        if (lq_str_equal(loss->policy, policy) &&
            lq_str_equal(loss->owner, owner)) {
            return loss;
        }
    }
    loss = lq_array_push(&search->losses, search->arena);
    if (loss) {
        loss->policy = policy;
        loss->owner = owner;
        loss->is_shared = lq_owner_lists(search->before.live, search->owner,
                                         LQ_LINE_POLICY, policy);
    }
    return loss;
}

static void check_object(struct overwrite_search *search, enum lq_target target,
                         const char *kind, const char *name)
{
    struct lq_arena *const arena = search->arena;
    const struct lq_array possible = lq_policies_first_possible(
        &search->before.policies, target, name, SIZE_MAX, arena);

    for (size_t i = 0; i < possible.count; ++i) {
        const struct lq_live_policy *const old = lq_array_pointer(&possible, i);

        /* a further policy of the plan may outrank `old`, or stand in for it */
        if (!old || !lq_map_get(&search->listed, old->name) ||
            !lq_policy_has_key_for(old, target) ||
            keeps(search, &search->overwritten, target, name, old) ||
            keeps(search, &search->after, target, name, old)) {
            continue;
        }
        const char *const owner = find_owner(search, old->name, kind, name);
        struct policy_loss *const loss =
            owner ? loss_of(search, old->name, owner) : NULL;

        if (loss) {
            lq_few_add(&loss->objects, lq_format(arena, "%s '%s'", kind, name));
        }
    }
}

/*
 * Lists the struct policy_loss of a plan. `left` is the state that the run
 * leaves; NULL stands for `live` with all policies of the plan.
 */
static struct lq_array find_losses(const struct lq_topology *plan,
                                   const struct lq_live *live,
                                   const struct lq_live *left,
                                   struct lq_arena *arena)
{
    struct overwrite_search search = {.whole = lq_whole(plan),
                                      .owner = lq_whole(plan)->owner,
                                      .listed.arena = arena,
                                      .losses.item_size =
                                          sizeof(struct policy_loss),
                                      .arena = arena};
    struct lq_array writes = {.item_size = sizeof(struct lq_policy)};
    const struct lq_map index = lq_policy_index(live, arena);

    for (size_t i = 0; i < plan->policy_count; ++i) {
        const struct lq_policy *const policy = &plan->policies[i];
        const struct lq_live_policy *const actual =
            lq_map_get(&index, policy->name);
        const char *const owner =
            lq_other_owner(live, search.owner,
                           lq_line_of(LQ_LINE_POLICY, policy->name, arena));

        if (owner && actual &&
            lq_policy_differences(policy, actual, arena).count > 0) {
            lq_map_keep(&search.listed, policy->name, owner);
            lq_array_add(&writes, policy, arena);
        }
    }
    if (writes.count == 0) {
        return search.losses;
    }
    const struct lq_live overwritten =
        lq_live_with_policies(live, writes.items, writes.count, arena);
    const struct lq_live after =
        left ? *left
             : lq_live_with_policies(live, plan->policies, plan->policy_count,
                                     arena);

    if (lq_policies_init(&search.before, live, arena) != LQ_OK ||
        lq_policies_init(&search.overwritten, &overwritten, arena) != LQ_OK ||
        lq_policies_init(&search.after, &after, arena) != LQ_OK) {
        return search.losses;
    }
    search.others = lq_neighbour_queues(plan, live);
    for (size_t i = 0; i < live->queues.count; ++i) {
        const struct lq_live_queue *const queue = lq_live_queue_at(live, i);

        check_object(&search, lq_target_of_type(queue->type), LQ_LINE_QUEUE,
                     queue->name);
    }
    for (size_t i = 0; i < live->exchanges.count; ++i) {
        check_object(&search, LQ_TARGET_EXCHANGE, LQ_LINE_EXCHANGE,
                     lq_live_exchange_at(live, i)->name);
    }
    return search.losses;
}

struct lq_map lq_refused_overwrites(const struct lq_topology *plan,
                                    const struct lq_live *live,
                                    struct lq_arena *arena)
{
    const struct lq_array losses = find_losses(plan, live, NULL, arena);
    struct lq_map reasons = {.arena = arena};

    for (size_t i = 0; i < losses.count; ++i) {
        const struct policy_loss *const loss = lq_array_at(&losses, i);

        if (!loss->is_shared) {
            lq_map_keep(&reasons, loss->policy,
                        lq_format(arena,
                                  "owner '%s' lists a policy of that name, "
                                  "which %s would lose",
                                  lq_shown(arena, loss->owner),
                                  lq_shown(arena, loss->objects.texts[0])));
        }
    }
    return reasons;
}

void lq_warn_shared_policies(const struct lq_topology *plan,
                             const struct lq_live *live,
                             const struct lq_live *left, struct lq_diags *diags)
{
    struct lq_arena *const arena = diags->arena;
    const struct lq_array losses = find_losses(plan, live, left, arena);

    for (size_t i = 0; i < losses.count; ++i) {
        const struct policy_loss *const loss = lq_array_at(&losses, i);

        if (!loss->is_shared) {
            continue;
        }
        const char *const objects = lq_few_text(&loss->objects, arena);
        const char *const rest =
            lq_format(arena, " of owner '%s' would lose the shared policy '%s'",
                      loss->owner, loss->policy);

        lq_warning(diags, NULL, "%s%s; if that is not meant, " LQ_RENAME_POLICY,
                   objects, rest);
        lq_warning_brief(diags, (struct lq_review_brief){LQ_HARM_LOSS, "", rest,
                                                         .object = objects});
    }
}
