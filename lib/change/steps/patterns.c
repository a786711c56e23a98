#include "change/steps/patterns.h"

#include "core/base/pattern.h"
#include "core/base/text.h"
#include "core/json/parse.h"
#include "core/model/names.h"
#include "core/policy/during.h"
#include "core/policy/own_policies.h"
#include "core/policy/pcre.h"

/* The queues that the patterns of one policy may name. */
struct queue_names {
    struct lq_array all;  /* const char *; a name may be repeated */
    struct lq_map former; /* the set of those that may enter or leave them */
    bool is_numbered;     /* the policy may come and go with former queues */
};

static void add_name(struct queue_names *names, const char *name,
                     bool is_former)
{
    if (!*name) {
        return;
    }
    lq_array_add(&names->all, &name, names->former.arena);
    if (is_former) {
        lq_map_keep(&names->former, name, name);
    }
}

static const json_t *type_of(const json_t *queue)
{
    return json_object_get(json_object_get(queue, "arguments"), "x-queue-type");
}

/*
 * Finds the queues of the listed changes. Former queues are those that go, are
 * kept, get another name or type, or are temporary.
 */
static struct queue_names find_names(const struct lq_changes *listed,
                                     const struct lq_change *policy)
{
    struct lq_arena *const arena = listed->by_id.arena;
    struct queue_names names = {.all.item_size = sizeof(const char *),
                                .former.arena = arena,
                                .is_numbered =
                                    lq_policy_slot_of(policy->name).index > 0};

    for (size_t i = 0; i < listed->items.count; ++i) {
        const struct lq_change *const at = lq_change_at(listed, i);

        if (!lq_str_equal(at->kind, "queue") ||
            !lq_str_equal_or_null(at->vhost, policy->vhost)) {
            continue;
        }
        if (at->action == LQ_ACTION_REPLACE) {
            add_name(&names, at->name,
                     !json_equal(type_of(at->before), type_of(at->after)));
            add_name(&names, lq_name_join(arena, at->name, LQ_TEMPORARY_SUFFIX),
                     true);
        } else {
            add_name(&names, at->name, false);
            add_name(&names, lq_json_get_text(at->before, "name", ""), true);
        }
    }
    return names;
}

/* Whether two policies exist, and differ at most in their patterns. */
static bool has_same_settings(const json_t *a, const json_t *b)
{
    static const char *const keys[] = {"definition", "priority", "apply-to",
                                       NULL};

    for (const char *const *key = keys; *key; ++key) {
        if (!json_equal(json_object_get(a, *key), json_object_get(b, *key))) {
            return false;
        }
    }
    return true;
}

/*
 * Whether `state` is the policy `goal` with more or fewer former queues, in
 * the very pattern that lilyq writes for them. NULL is a policy without queues.
 */
static bool is_variant(const struct queue_names *names, const json_t *goal,
                       const json_t *state)
{
    if (goal == state || json_equal(goal, state)) {
        return true;
    }
    if (goal && state ? !has_same_settings(goal, state) : !names->is_numbered) {
        return false;
    }
    struct lq_arena scratch; /* a pattern takes much memory to make */
    lq_arena_init(&scratch);
    const char *const none =
        lq_pattern_of(NULL, 0, LQ_PATTERN_PLAIN, &scratch).text;
    const char *const text = lq_json_get_text(state, "pattern", none);
    struct lq_regex *const actual = lq_regex_compile(text, &scratch);
    struct lq_regex *const wanted =
        lq_regex_compile(lq_json_get_text(goal, "pattern", none), &scratch);
    struct lq_array expected = {.item_size = sizeof(const char *)};

    for (size_t i = 0; i < names->all.count; ++i) {
        const char *const name = lq_array_pointer(&names->all, i);

        if (lq_regex_match(lq_map_get(&names->former, name) ? actual : wanted,
                           name) != LQ_MATCH_NO) {
            lq_array_add(&expected, &name, &scratch);
        }
    }
    const struct lq_pattern pattern = lq_pattern_of(
        expected.items, expected.count, LQ_PATTERN_PLAIN, &scratch);
    const bool is_equal = lq_str_equal(text, pattern.text);

    lq_arena_note(names->former.arena, lq_arena_status(&scratch, LQ_OK));
    lq_arena_free(&scratch);
    return is_equal;
}

static bool is_own_policy(const struct lq_change *change)
{
    return lq_str_equal(change->kind, "policy") &&
           lq_policy_slot_of(change->name).kind != LQ_POLICY_DEFINED;
}

bool lq_policy_follows_queues(const struct lq_changes *listed,
                              const struct lq_change *change)
{
    const struct lq_change *const then = lq_map_get(&listed->by_id, change->id);
    const struct lq_policy *const policy = change->last->policy;

    if (!is_own_policy(change) || (then && then->action == LQ_ACTION_KEEP) ||
        (policy && policy->kind == LQ_POLICY_DEFINED)) {
        return false;
    }
    struct queue_names names = find_names(listed, change);

    for (size_t i = 0; policy && i < policy->queue_count; ++i) {
        add_name(&names, policy->queues[i]->name, false);
    }
    if (then && !is_variant(&names, change->after, then->after)) {
        return false;
    }
    /* its last queue has left it before its next queue could enter */
    if (then && lq_json_text_is(change->before, "pattern", LQ_ENDED_PATTERN)) {
        return has_same_settings(then->before, change->before);
    }
    return (then && (then->before == change->before ||
                     json_equal(then->before, change->before))) ||
           is_variant(&names, change->after, change->before);
}

bool lq_policy_is_for_former_queues(const struct lq_changes *listed,
                                    const struct lq_change *change)
{
    if (!is_own_policy(change) || change->before) {
        return false;
    }
    const struct queue_names names = find_names(listed, change);

    return is_variant(&names, NULL, change->after);
}
