#include "api/steps.h"

#include "migrate/check.h"
#include "migrate/leader.h"
#include "migrate/preflight.h"
#include "migrate/renew.h"
#include "policy/pcre.h"

/* The entries that the caller names; NULL: all. */
static enum lq_status choose(struct lq_steps_job *job, const bool **out)
{
    const struct lq_topology *const plan = job->run->topology;
    const char *const *name = job->options->queues;
    bool *const chosen =
        lq_alloc_array(&job->run->arena, plan->logical_count, sizeof(bool));
    enum lq_status status = chosen ? LQ_OK : LQ_NOMEM;

    *out = name ? chosen : NULL;
    for (; name && *name && status == LQ_OK; ++name) {
        const struct lq_logical *logical = NULL;

        status = lq_session_entry(job->run, *name, &logical);
        if (status == LQ_OK) {
            chosen[logical - plan->logicals] = true;
        }
    }
    return status;
}

static enum lq_status check(struct lq_steps_job *job,
                            const struct lq_renew_case *about,
                            const struct lq_renewal *renewal)
{
    struct lq_diags *const diags = &job->run->diags;
    struct lq_pcre *pcre = NULL;
    struct lq_matcher matcher;
    enum lq_status status = lq_pcre_open(diags->arena, &pcre);

    if (status == LQ_OK) {
        matcher = lq_pcre_matcher(pcre);
        status = lq_renewal_check(about, renewal, &matcher, diags);
    }
    lq_pcre_close(pcre);
    return status;
}

/*
 * What a former plan left, which stays, but nothing that may be another plan's.
 */
static size_t count_extras(const struct lq_diff *extras)
{
    size_t count = 0;

    for (size_t i = 0; i < extras->findings.count; ++i) {
        const struct lq_finding *const finding = lq_diff_at(extras, i);
        const enum lq_finding_code code = finding->code;

        count += !lq_finding_is_of_gone(finding) &&
                 (code == LQ_QUEUE_ORPHANED || code == LQ_EXCHANGE_ORPHANED ||
                  code == LQ_BINDING_ORPHANED || code == LQ_BINDING_LEFT);
    }
    return count;
}

static enum lq_status derive(struct lq_steps_job *job)
{
    struct lq_renewal *const renewal = job->data;
    struct lq_renew_case about = {.plan = job->run->topology,
                                  .live = &job->session.live};
    enum lq_status found = choose(job, &about.chosen);
    enum lq_status asked = LQ_OK;

    if (found == LQ_OK) {
        found = lq_renew(&about, &job->run->arena, renewal);
    }
    if (found != LQ_OK) {
        return found;
    }
    job->steps = renewal->steps;
    job->report->extras = count_extras(&renewal->extras);
    found = check(job, &about, renewal);
    if (renewal->replaced.count > 0 && found != LQ_NOMEM) {
        asked = lq_renewal_ask(&job->session, renewal);
    }
    if (asked != LQ_OK) {
        return asked;
    }
    return found == LQ_OK && job->session.refused > 0 ? LQ_REFUSED : found;
}

static enum lq_status lock(struct lq_steps_job *job)
{
    const char *const actor = job->options->actor;
    const enum lq_status status =
        job->options->no_lock ? LQ_OK
                              : lq_renewal_lock(&job->session, job->data,
                                                actor ? actor : "lilyq");

    return status == LQ_OK && job->session.refused > 0 ? LQ_REFUSED : status;
}

/*
 * The queue that was declared last, so that nothing can have moved to it yet:
 * the stand-in while its queue still has to go, and that queue once it is
 * right.
 */
static const struct lq_queue *last_declared(const struct lq_replaced *item)
{
    return item->planned[item->why ? LQ_STAND_IN : LQ_ITSELF];
}

/* Declares once more what a broker that was killed has forgotten. */
static enum lq_status restore(struct lq_session *session,
                              const struct lq_renewal *renewal)
{
    struct lq_replaced *const *const items = renewal->replaced.items;
    const struct lq_queue *const *const unbound = renewal->unbound.items;
    enum lq_status status = LQ_OK;
    bool renewed = false;

    for (size_t i = 0; i < renewal->replaced.count && status == LQ_OK; ++i) {
        status = lq_leader_restore(session, last_declared(items[i]), &renewed);
    }
    for (size_t i = 0; i < renewal->unbound.count && status == LQ_OK; ++i) {
        status = lq_leader_restore(session, unbound[i], &renewed);
    }
    return status == LQ_OK && renewed ? lq_leader_settle(session) : status;
}

static enum lq_status begin(struct lq_steps_job *job)
{
    const enum lq_status status = lock(job);

    return status == LQ_OK ? restore(&job->session, job->data) : status;
}

enum lilyq_status lilyq_migrate(struct lilyq *run,
                                const struct lilyq_connection *connection,
                                const struct lilyq_steps_options *options,
                                const struct lilyq_hooks *hooks,
                                struct lilyq_steps_report *out)
{
    const size_t first = run->diags.items.count;
    struct lq_renewal renewal;
    struct lq_steps_job job = {.run = run,
                               .command = "migrate",
                               .connection = connection,
                               .options = options,
                               .hooks = hooks,
                               .report = out,
                               .derive = derive,
                               .begin = begin,
                               .data = &renewal};

    return lq_session_end(run, first, lq_steps_job_run(&job));
}

static enum lq_status render(struct lilyq *run, enum lilyq_steps_format format,
                             const struct lilyq_sink *sink)
{
    switch (format) {
    case LILYQ_STEPS_TEXT:
    case LILYQ_STEPS_WHOLE:
        return lq_steps_text_render(&run->steps, format == LILYQ_STEPS_WHOLE,
                                    &run->arena, sink);
    case LILYQ_STEPS_JSON:
        return lq_steps_json_render(&run->steps, &run->arena, sink);
    }
    return lq_error(&run->diags, NULL, "no format of steps has number %d",
                    (int)format);
}

enum lilyq_status lilyq_render_steps(struct lilyq *run,
                                     enum lilyq_steps_format format,
                                     const struct lilyq_sink *sink)
{
    const size_t first = run->diags.items.count;
    const enum lq_status status =
        run->steps.command
            ? render(run, format, lq_session_sink(run, sink))
            : lq_error(&run->diags, NULL, "no steps were found yet");

    return lq_session_end(run, first, status);
}
