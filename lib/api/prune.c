#include "api/steps.h"

#include "api/option.h"
#include "base/text.h"
#include "migrate/preflight.h"
#include "migrate/prune.h"
#include "migrate/replicas.h"
#include "transfer/depth.h"

/* Reads the depths, and waits for fresh ones if a total may be outdated. */
static enum lq_status read_depths(struct lq_session *session,
                                  struct lq_depth *depths, size_t count)
{
    const enum lq_status status =
        count > 0 ? lq_depth_read(session, depths, count) : LQ_OK;

    for (size_t i = 0; i < count && status == LQ_OK; ++i) {
        if (depths[i].total.value > depths[i].ready) {
            return lq_depth_wait(session, depths, count, LQ_DEPTH_FRESH,
                                 LQ_DEPTH_TIMEOUT_MILLIS);
        }
    }
    return status;
}

/*
 * Counts the messages of the queues to delete, in every state. A lower bound is
 * enough to plan and to refuse: each deletion proves its queue empty.
 */
static enum lq_status count_messages(struct lq_steps_job *job,
                                     const struct lq_steps *steps)
{
    struct lq_depth *const depths = lq_alloc_array(
        &job->run->arena, steps->items.count + 1, sizeof(*depths));
    size_t count = 0;
    enum lq_status status = LQ_OK;

    if (!depths) {
        return LQ_NOMEM;
    }
    for (size_t i = 0; i < steps->items.count; ++i) {
        if (lq_step_at(steps, i)->kind == LQ_STEP_DELETE_QUEUE) {
            depths[count++] = lq_depth_of(lq_step_at(steps, i)->name);
        }
    }
    status = read_depths(&job->session, depths, count);
    for (size_t i = 0; i < count && status == LQ_OK; ++i) {
        struct lq_live_queue *const queue =
            lq_live_queue(&job->session.live, depths[i].queue);

        queue->counted = true;
        queue->messages = depths[i].total.value;
        queue->consumers = depths[i].consumers;
    }
    return status;
}

static bool has_entry(const struct lq_topology *plan, const char *name)
{
    for (size_t i = 0; plan && i < plan->logical_count; ++i) {
        if (lq_str_equal(plan->logicals[i].entry->name, name)) {
            return true;
        }
    }
    return false;
}

/* Adds an error for each chosen name that neither plan has. */
static enum lq_status check_names(struct lilyq *run,
                                  const struct lq_prune_case *about)
{
    enum lq_status status = LQ_OK;

    for (const char *const *name = about->only; name && *name; ++name) {
        const struct lq_logical *logical = NULL;

        if (!has_entry(about->before, *name)) {
            status = lq_worse(status, lq_session_entry(run, *name, &logical));
        }
    }
    return status;
}

/* Plans once to know which queues matter, and once more with their figures. */
static enum lq_status plan(struct lq_steps_job *job,
                           const struct lq_prune_case *about)
{
    struct lq_diags unheard;
    struct lq_steps steps;
    struct lq_cluster cluster;
    enum lq_status status = LQ_OK;

    lq_diags_init(&unheard, &job->run->arena);
    status = lq_prune(about, &unheard, &steps);
    if (status != LQ_NOMEM) {
        status = lq_replicas_check(&job->session, &steps, &cluster);
    }
    if (status == LQ_OK) {
        status = count_messages(job, &steps);
    }
    return status == LQ_OK ? lq_prune(about, &job->run->diags, &job->steps)
                           : status;
}

static enum lq_status derive(struct lq_steps_job *job)
{
    struct lq_prune_case about = {.plan = job->run->topology,
                                  .live = &job->session.live,
                                  .moves_letters = job->options->move_letters};
    enum lq_status status =
        job->options->against
            ? lq_session_earlier(job->run, job->options->against, &about.before)
            : LQ_OK;

    /* The dry run that found these steps has warned already. */
    about.quiet = job->options->steps && !job->options->dry_run;
    if (lq_option_number(job->run, LILYQ_OPTION_PRUNE_ONLY)) {
        about.only = job->options->queues;
    }
    if (status == LQ_OK) {
        status = check_names(job->run, &about);
    }
    if (status == LQ_OK) {
        status = plan(job, &about);
    }
    for (size_t i = 0; i < job->steps.items.count; ++i) {
        job->report->queues +=
            lq_step_at(&job->steps, i)->kind == LQ_STEP_DELETE_QUEUE;
    }
    return status;
}

/* Keeps others from working on dead letters whose queue goes. */
static enum lq_status lock(struct lq_steps_job *job)
{
    const char *const actor = job->options->actor;
    enum lq_status status = LQ_OK;

    for (size_t i = 0; i < job->steps.items.count && status == LQ_OK; ++i) {
        const struct lq_step *const step = lq_step_at(&job->steps, i);

        if (step->kind == LQ_STEP_DELETE_QUEUE &&
            step->role == LQ_ROLE_DEAD_LETTER && !job->options->no_lock) {
            status = lq_letters_lock(&job->session, step->name,
                                     actor ? actor : "lilyq");
        }
    }
    return status == LQ_OK && job->session.refused > 0 ? LQ_REFUSED : status;
}

enum lilyq_status lilyq_prune(struct lilyq *run,
                              const struct lilyq_connection *connection,
                              const struct lilyq_steps_options *options,
                              const struct lilyq_hooks *hooks,
                              struct lilyq_steps_report *out)
{
    const size_t first = run->diags.items.count;
    struct lq_steps_job job = {.run = run,
                               .command = "prune",
                               .connection = connection,
                               .options = options,
                               .hooks = hooks,
                               .report = out,
                               .derive = derive,
                               .begin = lock};

    return lq_session_end(run, first, lq_steps_job_run(&job));
}
