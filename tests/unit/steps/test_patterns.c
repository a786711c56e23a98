/* The entries' policies against listed changes, at any point of a run. */
#include "change/steps/patterns.h"

#include "change/steps/saved.h"

#include "run.h"

/* The changes rename 'old' to 'new'. The files also have 'same'. */
#define FIRST "^(old|same)\\z"
#define BOTH "^(new|old|same)\\z"
#define LAST "^(new|same)\\z"
#define OLD "^(old)\\z"

/* A policy; without a pattern, it does not exist. */
struct state {
    const char *pattern;
    int ttl;
    int priority;
};

struct row {
    const char *rule;
    const char *name;
    struct state listed[2]; /* before and after */
    struct state planned[2];
    bool passes;
};

#define OF(text)                                                               \
    {                                                                          \
        .pattern = (text)                                                      \
    }
#define RENAME                                                                 \
    "lilyq-dlq",                                                               \
    {                                                                          \
        OF(FIRST), OF(LAST)                                                    \
    }

static struct row rows[] = {
    {"a rename is resumed", RENAME, {OF(BOTH), OF(LAST)}, true},
    {"a former queue may stay", RENAME, {OF(FIRST), OF(BOTH)}, true},
    {"a wider pattern is refused", RENAME, {OF(".*"), OF(LAST)}, false},
    {"a further name is refused",
     RENAME,
     {OF("^(new|old|same|x)\\z"), OF(LAST)},
     false},
    {"a missing name is refused",
     RENAME,
     {OF("^(new|old)\\z"), OF(LAST)},
     false},
    {"another definition is refused", RENAME, {{BOTH, 1, 0}, OF(LAST)}, false},
    {"another priority is refused", RENAME, {{BOTH, 0, 1}, OF(LAST)}, false},
    {"a deleted policy is refused", RENAME, {OF(NULL), OF(LAST)}, false},
    {"other files are refused", RENAME, {OF(FIRST), {LAST, 1, 0}}, false},
    {"another policy has no such states",
     "lilyq-team",
     {OF(FIRST), OF(LAST)},
     {OF(BOTH), OF(LAST)},
     false},
    {"a former queue leaves without a listed change", "lilyq-team-dlq",
     .planned = {OF(BOTH), OF(LAST)}, true},
    {"a numbered policy comes for former queues", "lilyq-dlq-2",
     .planned = {OF(NULL), OF(OLD)}, true},
    {"a numbered policy for other queues must be listed", "lilyq-dlq-2",
     .planned = {OF(NULL), OF(BOTH)}, false},
    {"a copy goes without a listed change", "lilyq-dlq-100001",
     .planned = {OF(BOTH), OF(NULL)}, true},
    {"a policy with a date in its name is no copy", "lilyq-dlq-202701",
     .planned = {OF(BOTH), OF(NULL)}, false},
    {"a first policy must be listed", "lilyq-dlq",
     .planned = {OF(NULL), OF(OLD)}, false},
    {"a numbered policy that 1.1.0 has listed as new goes",
     "lilyq-dlq-2",
     {OF(NULL), OF(OLD)},
     {OF(OLD), OF(NULL)},
     true},
};

static json_t *json_of(struct state state, struct lq_arena *arena)
{
    if (!state.pattern) {
        return NULL;
    }
    return lq_json_keep(json_pack("{sssssis{si}}", "pattern", state.pattern,
                                  "apply-to", "queues", "priority",
                                  state.priority, "definition", "message-ttl",
                                  state.ttl),
                        arena);
}

static json_t *queue_named(const char *name, struct lq_arena *arena)
{
    return lq_json_keep(json_pack("{ss}", "name", name), arena);
}

static void check(const struct row *row, struct fixture *fixture)
{
    struct lq_arena *const arena = fixture->diags.arena;
    const struct lq_queue *const same = &(struct lq_queue){.name = "same"};
    const struct lq_policy policy = {
        .kind = LQ_POLICY_DLQ, .queues = &same, .queue_count = 1};
    const struct lq_step step = {.policy =
                                     row->planned[1].pattern ? &policy : NULL};
    struct lq_change change = {.kind = "policy",
                               .name = row->name,
                               .text = "set it",
                               .before = json_of(row->listed[0], arena),
                               .after = json_of(row->listed[1], arena)};
    struct lq_changes listed;
    struct lq_changes planned;

    lq_changes_init(&listed, arena);
    lq_changes_init(&planned, arena);
    lq_changes_add(&listed,
                   (struct lq_change){.action = LQ_ACTION_RENAME,
                                      .kind = "queue",
                                      .name = "new",
                                      .before = queue_named("old", arena),
                                      .after = queue_named("new", arena)});
    if (change.after) {
        lq_changes_add(&listed, change);
        assert_int_equal(lq_policy_is_for_former_queues(&listed, &change),
                         !change.before);
    }
    change.before = json_of(row->planned[0], arena);
    change.after = json_of(row->planned[1], arena);
    change.last = &step;
    lq_changes_add(&planned, change);
    assert_int_equal(
        lq_changes_require(&planned, &listed, "then", &fixture->diags),
        row->passes ? LQ_OK : LQ_REFUSED);
}

TEST_ROWS(rows, check)
