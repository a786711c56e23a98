#include "compare/findings/compare.h"

#include "core/base/text.h"
#include "core/model/names.h"
#include "core/policy/difference.h"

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
    return value->text ? lq_actual_value(value) : lq_no_value;
}

/* Whether what it should be depends on a version that is unknown. */
static bool depends_on_version(const struct policy_checker *checker,
                               const char *key)
{
    return checker->different == LQ_OWN_POLICY_DIFFERENT &&
           !checker->differ.live->version &&
           lq_str_equal(key, "delivery-limit");
}

static enum lq_finding_code code_of(const struct policy_checker *checker,
                                    const struct lq_policy_difference *found)
{
    if (found->part == LQ_POLICY_DEFINITION) {
        return checker->different == LQ_POLICY_DIFFERENT
                   ? LQ_PROPERTY_NOT_SEEN
                   : LQ_OWN_POLICY_NOT_SEEN;
    }
    return depends_on_version(checker, found->field) ? LQ_OWN_POLICY_NOT_SEEN
                                                     : checker->different;
}

static void add_differences(const struct policy_checker *checker,
                            const struct lq_policy *wanted,
                            const struct lq_live_policy *actual,
                            bool any_pattern)
{
    const struct lq_array found =
        lq_policy_differences(wanted, actual, checker->differ.arena);
    const struct lq_policy_difference *const items = found.items;

    for (size_t i = 0; i < found.count; ++i) {
        const struct lq_side_value planned = value_of(&items[i].wanted);
        struct lq_side_value there = value_of(&items[i].actual);

        if (items[i].part == LQ_POLICY_APPLY_TO &&
            actual->scope == LQ_LIVE_OTHERS) {
            there.type = "unknown";
        }
        if (items[i].part != LQ_POLICY_PATTERN || !any_pattern) {
            lq_differ_add_field(&checker->differ, code_of(checker, &items[i]),
                                items[i].field, planned, there);
        }
    }
}

void lq_diff_policy(const struct lq_policy *planned,
                    const struct lq_live_policy *actual, struct lq_arena *arena,
                    struct lq_diff *diff)
{
    const struct policy_checker checker = {
        .differ = {.arena = arena,
                   .diff = diff,
                   .about = {.resource = LQ_POLICY,
                             .name = planned->name,
                             .place = planned->place}},
        .different = LQ_POLICY_DIFFERENT};

    if (actual) {
        add_differences(&checker, planned, actual, false);
    } else {
        lq_differ_add(&checker.differ, LQ_POLICY_MISSING);
    }
}

/* Whether a pattern lists whole names, as lilyq's own do. */
static bool lists_names(const char *pattern)
{
    size_t length = 0;

    for (const char *at = pattern; *at; ++at) {
        if (*at == '\\' && at[1]) {
            ++at;
        } else if (strchr(".*+{", *at) || (*at == '[' && at[1] == '^')) {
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
                        wanted, lq_no_value);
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
        add_differences(checker, &judge->own->list[index], now,
                        has_same_effect(judge, index));
    } else {
        check_missing(checker, &judge->own->list[index]);
    }
}

static int compare_names(const void *left, const void *right)
{
    const struct lq_finding *const a = left;
    const struct lq_finding *const b = right;

    return strcmp(a->name, b->name);
}

static void check_all(struct policy_checker *checker)
{
    const struct lq_judge *const judge = &checker->judge;
    const struct lq_meeting *const meetings = judge->meetings.items;
    const struct lq_array *const findings = &checker->differ.diff->findings;
    size_t first = 0;

    for (size_t i = 0; i < judge->own->count; ++i) {
        check_policy(checker, i);
    }
    /* what is in force instead of ours, or may be */
    for (size_t i = 0; i < judge->meetings.count; ++i) {
        if (meetings[i].kind == LQ_POLICY_RIVAL) {
            add_meeting(checker, &meetings[i], LQ_OWN_POLICY_SHADOWED);
        } else if (meetings[i].kind == LQ_POLICY_MAYBE) {
            add_meeting(checker, &meetings[i], LQ_OWN_POLICY_NOT_SEEN);
        }
    }
    /* what is no longer planned; a broker lists policies in no order */
    first = findings->count;
    for (size_t i = 0; i < judge->live->policies.count; ++i) {
        const struct lq_live_policy *const policy =
            lq_live_policy_at(&judge->live->policies, i);

        if (!lq_policy_is_own(&judge->future, policy) &&
            lq_own_policies_had(judge->own, policy->name)) {
            begin(checker, policy->name);
            checker->differ.about.serves_others =
                lq_policy_serves_others(judge, policy);
            lq_differ_add(&checker->differ, LQ_OWN_POLICY_ORPHANED);
        }
    }
    if (findings->count > first) {
        qsort((struct lq_finding *)findings->items + first,
              findings->count - first, sizeof(struct lq_finding),
              compare_names);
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
        for (size_t i = 0; i < about->own->count; ++i) {
            begin(&checker, about->own->list[i].name);
            lq_differ_add(&checker.differ, LQ_OWN_POLICY_NOT_SEEN);
        }
        return LQ_OK;
    }
    lq_diags_init(&diags, arena);
    checker.judge.out =
        lq_alloc_array(arena, about->own->count, sizeof(*checker.judge.out));
    if (!checker.judge.out) {
        return LQ_NOMEM;
    }
    status = lq_judge_find(&checker.judge, about->plan);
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
