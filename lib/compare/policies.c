#include "compare/compare.h"

#include "base/text.h"
#include "model/names.h"

#include <stdlib.h>
#include <string.h>

/* Policies while they are compared; the finding is about the one at hand. */
struct policy_checker {
    struct lq_differ differ;
    struct lq_judge judge;
    enum lq_finding_code missing;
    enum lq_finding_code different;
};

static struct lq_side_value value_of(const struct lq_live_argument *value)
{
    return value ? lq_actual_value(value) : lq_no_value;
}

static struct lq_side_value scope_value(enum lq_live_scope scope)
{
    return scope == LQ_LIVE_OTHERS ? (struct lq_side_value){"?", "unknown"}
                                   : lq_text_value(lq_live_scope_words[scope]);
}

static struct lq_side_value priority_value(double priority,
                                           struct lq_arena *arena)
{
    const bool whole = priority > -1e15 && priority < 1e15 &&
                       !(priority < (double)(int64_t)priority) &&
                       !(priority > (double)(int64_t)priority);

    return (struct lq_side_value){lq_format(arena, "%.15g", priority),
                                  whole ? "integer" : "number"};
}

/* Whether two texts are the same, or neither is there. */
static bool is_same_text(const char *a, const char *b)
{
    return a && b ? lq_str_equal(a, b) : a == b;
}

static void compare_values(const struct policy_checker *checker,
                           const char *field,
                           const struct lq_side_value *planned,
                           const struct lq_side_value *actual)
{
    const bool same = is_same_text(planned->text, actual->text) &&
                      is_same_text(planned->type, actual->type);

    if (!same) {
        lq_differ_add_field(&checker->differ, checker->different, field,
                            planned, actual);
    }
}

static void compare_priority(const struct policy_checker *checker,
                             double planned, double actual)
{
    struct lq_arena *const arena = checker->differ.arena;
    const struct lq_side_value wanted = priority_value(planned, arena);
    const struct lq_side_value found = priority_value(actual, arena);

    compare_values(checker, "priority", &wanted, &found);
}

/* Whether what it should be depends on a version that is unknown. */
static bool depends_on_version(const struct policy_checker *checker,
                               const char *key)
{
    return !checker->differ.live->version &&
           checker->different == LQ_OWN_POLICY_DIFFERENT &&
           lq_str_equal(key, "delivery-limit");
}

static void compare_key(const struct policy_checker *checker, const char *key,
                        const struct lq_live_argument *planned,
                        const struct lq_live_argument *actual)
{
    const struct lq_side_value wanted = value_of(planned);
    const struct lq_side_value found = value_of(actual);

    if (depends_on_version(checker, key) &&
        !is_same_text(wanted.text, found.text)) {
        lq_differ_add_field(&checker->differ, LQ_OWN_POLICY_NOT_SEEN, key,
                            &wanted, &found);
        return;
    }
    compare_values(checker, key, &wanted, &found);
}

static void compare_keys(const struct policy_checker *checker,
                         const struct lq_live_arguments *planned,
                         const struct lq_live_arguments *actual)
{
    if (!actual->known) {
        lq_differ_add_field(&checker->differ, LQ_OWN_POLICY_NOT_SEEN,
                            "definition", &lq_no_value, &lq_no_value);
        return;
    }
    for (size_t i = 0; i < planned->count; ++i) {
        const char *const key = planned->items[i].key;

        compare_key(checker, key, &planned->items[i],
                    lq_live_argument(actual, key));
    }
    for (size_t i = 0; i < actual->count; ++i) {
        const char *const key = actual->items[i].key;

        if (!lq_live_argument(planned, key)) {
            compare_key(checker, key, NULL, &actual->items[i]);
        }
    }
}

/* Whether a pattern lists whole names, as lilyq's own do. */
static bool lists_names(const char *pattern)
{
    size_t length = 0;

    for (const char *at = pattern; *at; ++at) {
        if (*at == '\\' && at[1]) {
            ++at;
        } else if (strchr(".*+[{", *at)) {
            return false;
        }
    }
    return *pattern == '^' && (lq_name_ends(pattern, "\\z", &length) ||
                               lq_name_ends(pattern, "$", &length));
}

/*
 * Whether the broker's pattern has the effect of the planned one, although it
 * may still name a queue that was pruned since.
 */
static bool has_same_effect(const struct lq_judge *judge, size_t index)
{
    return judge->out && (judge->out[index].need == LQ_POLICY_KEEP ||
                          (!judge->out[index].reassigns &&
                           lists_names(judge->future.now[index]->pattern)));
}

static void compare_policy(const struct policy_checker *checker, size_t index)
{
    const struct lq_live_policy *const then = checker->judge.future.then[index];
    const struct lq_live_policy *const now = checker->judge.future.now[index];
    const struct lq_side_value patterns[] = {lq_text_value(then->pattern),
                                             lq_text_value(now->pattern)};
    const struct lq_side_value scopes[] = {scope_value(then->scope),
                                           scope_value(now->scope)};

    if (!has_same_effect(&checker->judge, index)) {
        compare_values(checker, "pattern", &patterns[0], &patterns[1]);
    }
    compare_values(checker, "apply-to", &scopes[0], &scopes[1]);
    compare_priority(checker, then->priority, now->priority);
    compare_keys(checker, &then->definition, &now->definition);
}

/* The first meeting that may make a policy another topology's, or NULL. */
static const struct lq_meeting *stranger_of(const struct lq_judge *judge,
                                            size_t own)
{
    const struct lq_meeting *const meetings = judge->meetings.items;

    for (size_t i = 0; i < judge->meetings.count; ++i) {
        if (meetings[i].own == own && meetings[i].kind == LQ_POLICY_STRANGER) {
            return &meetings[i];
        }
    }
    return NULL;
}

static void begin(struct policy_checker *checker, const char *policy)
{
    checker->differ.about =
        (struct lq_finding){.resource = LQ_POLICY, .name = policy};
}

/* Adds a finding about queues where two policies meet. */
static void add_meeting(struct policy_checker *checker,
                        const struct lq_meeting *met, enum lq_finding_code code)
{
    struct lq_finding *const about = &checker->differ.about;

    begin(checker, checker->judge.own->list[met->own].name);
    about->queue = met->queue;
    about->queue_count = met->count;
    about->policy = code == LQ_OWN_POLICY_SHARED ? NULL : met->other;
    lq_differ_add(&checker->differ, code);
}

/* One that is missing, which is right on an old broker. */
static void check_missing(const struct policy_checker *checker,
                          const struct lq_policy *policy)
{
    const struct lq_argument *const key = &policy->keys[0];
    const struct lq_side_value wanted =
        lq_planned_value(key, checker->differ.arena);

    if (policy->key_count > 1 || !depends_on_version(checker, key->key)) {
        lq_differ_add(&checker->differ, checker->missing);
        return;
    }
    lq_differ_add_field(&checker->differ, LQ_OWN_POLICY_NOT_SEEN, key->key,
                        &wanted, &lq_no_value);
}

static void check_policy(struct policy_checker *checker, size_t index)
{
    const struct lq_judge *const judge = &checker->judge;
    const struct lq_live_policy *const now = judge->future.now[index];
    const struct lq_meeting *const stranger = stranger_of(judge, index);

    begin(checker, judge->own->list[index].name);
    if (stranger) {
        add_meeting(checker, stranger, LQ_OWN_POLICY_SHARED);
    } else if (now) {
        compare_policy(checker, index);
    } else {
        check_missing(checker, &judge->own->list[index]);
    }
}

/* What is in force instead of ours, or may be. */
static void check_meeting(struct policy_checker *checker,
                          const struct lq_meeting *met)
{
    switch (met->kind) {
    case LQ_POLICY_RIVAL:
        add_meeting(checker, met, LQ_OWN_POLICY_SHADOWED);
        return;
    case LQ_POLICY_MAYBE:
        add_meeting(checker, met, LQ_OWN_POLICY_NOT_SEEN);
        return;
    case LQ_POLICY_STRANGER:
    case LQ_POLICY_LEFTOVER:
    case LQ_POLICY_DISPLACED:
        break;
    }
}

static void check_former(struct policy_checker *checker,
                         const struct lq_live_policy *policy)
{
    const struct lq_judge *const judge = &checker->judge;

    if (lq_policy_is_own(&judge->future, policy) ||
        !lq_own_policies_had(judge->own, policy->name)) {
        return;
    }
    begin(checker, policy->name);
    checker->differ.about.serves_others =
        lq_policy_serves_others(judge, policy);
    lq_differ_add(&checker->differ, LQ_OWN_POLICY_ORPHANED);
}

static int compare_names(const void *left, const void *right)
{
    const struct lq_finding *const a = left;
    const struct lq_finding *const b = right;

    return strcmp(a->name, b->name);
}

/* Policies that are no longer planned; a broker has them in no order. */
static void check_formers(struct policy_checker *checker)
{
    const struct lq_array *const policies = &checker->judge.live->policies;
    const struct lq_array *const findings = &checker->differ.diff->findings;
    const size_t first = findings->count;

    for (size_t i = 0; i < policies->count; ++i) {
        check_former(checker, lq_live_policy_at(policies, i));
    }
    if (findings->count > first) {
        qsort((struct lq_finding *)findings->items + first,
              findings->count - first, sizeof(struct lq_finding),
              compare_names);
    }
}

static void check_all(struct policy_checker *checker)
{
    const struct lq_judge *const judge = &checker->judge;
    const struct lq_meeting *const meetings = judge->meetings.items;

    for (size_t i = 0; i < judge->own->count; ++i) {
        check_policy(checker, i);
    }
    for (size_t i = 0; i < judge->meetings.count; ++i) {
        check_meeting(checker, &meetings[i]);
    }
    check_formers(checker);
}

/* Adds for each that nothing is known about it. */
static void add_unseen(struct policy_checker *checker,
                       const struct lq_own_policies *own)
{
    for (size_t i = 0; i < own->count; ++i) {
        begin(checker, own->list[i].name);
        lq_differ_add(&checker->differ, LQ_OWN_POLICY_NOT_SEEN);
    }
}

enum lq_status lq_diff_own_policies(const struct lq_policy_case *about,
                                    struct lq_arena *arena,
                                    struct lq_diff *diff)
{
    struct lq_diags diags;
    struct policy_checker checker = {
        .differ = {.live = about->live, .arena = arena, .diff = diff},
        .judge = {.own = about->own, .live = about->live, .diags = &diags},
        .missing = LQ_OWN_POLICY_MISSING,
        .different = LQ_OWN_POLICY_DIFFERENT};
    enum lq_status status = LQ_OK;

    if (!lq_live_has(about->live, LQ_LIVE_HAS_POLICIES)) {
        add_unseen(&checker, about->own);
        return LQ_OK;
    }
    lq_diags_init(&diags, arena);
    checker.judge.out =
        lq_alloc_array(arena, about->own->count, sizeof(*checker.judge.out));
    if (!checker.judge.out) {
        return LQ_NOMEM;
    }
    status = lq_judge_find(&checker.judge, about->plan, about->matcher);
    if (status == LQ_OK) {
        check_all(&checker);
    }
    return status;
}

enum lq_status lq_change_own_policies(const struct lq_own_policies *before,
                                      const struct lq_own_policies *after,
                                      struct lq_arena *arena,
                                      struct lq_diff *diff)
{
    struct lq_live nothing;
    struct lq_live live; /* a broker with the policies before */
    struct policy_checker checker = {
        .differ = {.live = &live, .arena = arena, .diff = diff},
        .judge = {.own = after, .live = &live},
        .missing = LQ_OWN_POLICY_CREATED,
        .different = LQ_OWN_POLICY_CHANGED};
    enum lq_status status = LQ_OK;

    lq_array_init(&checker.judge.meetings, sizeof(struct lq_meeting));
    lq_live_init(&nothing, NULL, arena);
    status = lq_policy_future_live(&nothing, before, arena, &live);
    if (status == LQ_OK) {
        status =
            lq_policy_future_init(&checker.judge.future, &live, after, arena);
    }
    if (status == LQ_OK) {
        check_all(&checker);
    }
    return status;
}
