#include "api/steps.h"

#include "migrate/preflight.h"
#include "migrate/prune.h"

/*
 * Asks what the queues that are to go hold at this moment: the figures of the
 * management API are some seconds old, or missing where a queue is young.
 */
static enum lq_status count_messages(struct lq_steps_job *job,
                                     const struct lq_steps *steps)
{
    enum lq_status status = LQ_OK;

    for (size_t i = 0; i < steps->items.count && status == LQ_OK; ++i) {
        const struct lq_step *const step = lq_step_at(steps, i);
        struct lq_live_queue *const queue =
            step->kind == LQ_STEP_DELETE_QUEUE
                ? lq_live_queue(&job->session.live, step->name)
                : NULL;
        struct lq_queue_stats stats;

        if (queue) {
            status = lq_queue_stats_read(&job->session, queue->name, &stats);
            queue->counted = status == LQ_OK;
            queue->messages = stats.ready;
            queue->consumers = stats.consumers;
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
    enum lq_status status = LQ_OK;

    lq_diags_init(&unheard, &job->run->arena);
    status = lq_prune(about, &unheard, &steps);
    if (status != LQ_NOMEM) {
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
            ? lq_session_earlier(job->options->against, &job->run->diags,
                                 &about.before)
            : LQ_OK;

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
