#include "apply/defined_policies.h"

#include "base/text.h"
#include "compare/answer.h"
#include "compare/compare.h"
#include "live/planned.h"
#include "model/violations.h"

#include <string.h>

void lq_policy_job_refuse(struct lq_policy_job *job, size_t index,
                          const char *reason, const char *advice)
{
    const struct lq_policy *const policy = &job->policies->list[index];

    lq_error(job->diags, policy->place, "policy '%s': %s; %s", policy->name,
             reason, advice);
    if (!job->steps[index].conflict) {
        job->steps[index].conflict = reason;
        job->outcomes[index] =
            (struct lq_outcome){.result = LQ_CONFLICT, .text = reason};
    }
    job->conflict = true;
}

/* Puts the policies of the files before those that the job has. */
static enum lq_status prepend(struct lq_policy_job *job,
                              const struct lq_topology *plan)
{
    struct lq_arena *const arena = job->diags->arena;
    const size_t first = plan->policy_count;
    const size_t count = first + job->policies->count;
    struct lq_own_policies *const all = lq_alloc(arena, sizeof(*all));
    struct lq_policy *const list = lq_alloc_array(arena, count, sizeof(*list));
    struct lq_policy_step *const steps =
        lq_alloc_array(arena, count, sizeof(*steps));
    struct lq_outcome *const outcomes =
        lq_alloc_array(arena, count, sizeof(*outcomes));

    if (arena->failed) {
        return LQ_NOMEM;
    }
    for (size_t i = 0; i < first; ++i) {
        list[i] = plan->policies[i];
    }
    for (size_t i = first; i < count; ++i) {
        list[i] = job->policies->list[i - first];
        steps[i] = job->steps[i - first];
        outcomes[i] = job->outcomes[i - first];
    }
    *all = (struct lq_own_policies){job->policies->name, list, count};
    job->policies = all;
    job->steps = steps;
    job->outcomes = outcomes;
    job->defined_count = first;
    return LQ_OK;
}

/* "priority is 1 there, plan says 2"; "" if the two are equal. */
static const char *change_text(const struct lq_policy *planned,
                               const struct lq_live_policy *actual,
                               struct lq_arena *arena)
{
    struct lq_diff diff = {.counts = {0}};
    struct lq_buffer text;

    lq_array_init(&diff.findings, sizeof(struct lq_finding));
    lq_buffer_init(&text, arena);
    lq_diff_policy(planned, actual, arena, &diff);
    for (size_t i = 0; i < diff.findings.count; ++i) {
        lq_buffer_add(&text, i > 0 ? "; " : "");
        lq_buffer_add(&text,
                      lq_finding_difference(lq_diff_at(&diff, i), arena));
    }
    return lq_buffer_text(&text);
}

/* Why the broker is known to refuse a policy, or NULL. */
static const char *find_refusal(const struct lq_policy *policy,
                                const struct lq_live *live,
                                struct lq_arena *arena)
{
    const struct lq_array violations =
        lq_policy_violations(lq_version_of(live->version), policy, arena);
    const char *const text = lq_violations_text(&violations, arena);

    return !text && live->permits_locator == LQ_LIVE_NO &&
                   lq_has_violation(&violations, LQ_DEPRECATED_LOCATOR)
               ? "the broker denies the deprecated 'queue-master-locator'"
               : text;
}

static void judge(struct lq_policy_job *job, size_t index,
                  const struct lq_live_policy *actual,
                  const struct lq_live *live, bool may_update)
{
    struct lq_arena *const arena = job->diags->arena;
    const struct lq_policy *const policy = &job->policies->list[index];
    const char *const refusal = find_refusal(policy, live, arena);
    struct lq_policy_step *const step = &job->steps[index];

    step->need = actual ? LQ_POLICY_UPDATE : LQ_POLICY_CREATE;
    step->change = actual ? change_text(policy, actual, arena) : "";
    if (actual && !*step->change) {
        step->need = LQ_POLICY_KEEP;
        job->outcomes[index].result = LQ_EXISTING;
    } else if (refusal) {
        lq_policy_job_refuse(job, index, refusal, "change the file");
    } else if (actual && !may_update) {
        lq_policy_job_refuse(job, index, step->change,
                             "change it with '--policies', or skip the file's "
                             "policies with '--no-policies'");
    }
}

/* Two sources of one policy would overwrite each other on every run. */
static void check_name(struct lq_policy_job *job, size_t index)
{
    for (size_t i = job->defined_count; i < job->policies->count; ++i) {
        if (lq_str_equal(job->policies->list[i].name,
                         job->policies->list[index].name)) {
            lq_policy_job_refuse(job, index,
                                 "the entries have a policy of that name",
                                 "remove it from the definitions file");
        }
    }
}

enum lq_status lq_policy_job_compare_defined(
    struct lq_policy_job *job, const struct lq_topology *plan,
    const struct lq_policy_wants *wants, const struct lq_live *live)
{
    struct lq_arena *const arena = job->diags->arena;
    const struct lq_live future =
        lq_live_with_policies(live, plan->policies, plan->policy_count, arena);
    const struct lq_map index = lq_policy_index(live, arena);
    enum lq_status status = lq_policy_job_compare(
        job, lq_has_v2_part(plan) ? wants : NULL, &future);

    if (status == LQ_OK) {
        status = prepend(job, plan);
    }
    job->version = lq_version_of(live->version).known ? live->version : NULL;
    for (size_t i = 0; status == LQ_OK && i < plan->policy_count; ++i) {
        judge(job, i, lq_map_get(&index, plan->policies[i].name), live,
              wants != NULL);
        check_name(job, i);
    }
    return lq_arena_status(arena, status);
}
