#include "api/session.h"

#include "base/text.h"
#include "dlq/job.h"

#include <string.h>

static enum lq_status act(struct lilyq *run,
                          const struct lilyq_connection *connection,
                          struct lq_dlq_job *job)
{
    static const struct lilyq_hooks no_hooks;
    enum lq_status status = LQ_OK;

    *job->report = (struct lilyq_dlq_report){.ending = LILYQ_DLQ_UNTOUCHED};
    job->filters = lq_option_filters(run);
    job->session.settings = connection;
    job->session.diags = &run->diags;
    job->session.spend_delivery = job->options->spend_delivery;
    if (!job->session.hooks) {
        job->session.hooks = &no_hooks;
    }
    if (!run->topology) {
        return lq_error(&run->diags, NULL, "there is no plan to work with");
    }
    status = lq_session_entry(run, job->options->queue, &job->logical);
    if (status == LQ_OK) {
        status = lq_dlq_job_run(job);
        job->report->undated = job->select.undated;
        run->dlq_report = *job->report;
    }
    return status;
}

enum lilyq_status lilyq_dlq_replay(struct lilyq *run,
                                   const struct lilyq_connection *connection,
                                   const struct lilyq_dlq_options *options,
                                   const struct lilyq_hooks *hooks,
                                   struct lilyq_dlq_report *out)
{
    const size_t first = run->diags.items.count;
    struct lq_dlq_job job = {.verb = LQ_VERB_REPLAY,
                             .options = options,
                             .session = {.hooks = hooks},
                             .report = out};

    return lq_session_end(run, first, act(run, connection, &job));
}

enum lilyq_status lilyq_dlq_discard(struct lilyq *run,
                                    const struct lilyq_connection *connection,
                                    const struct lilyq_dlq_options *options,
                                    const struct lilyq_hooks *hooks,
                                    struct lilyq_dlq_report *out)
{
    const size_t first = run->diags.items.count;
    struct lq_dlq_job job = {.verb = LQ_VERB_DISCARD,
                             .options = options,
                             .session = {.hooks = hooks},
                             .report = out};

    return lq_session_end(run, first, act(run, connection, &job));
}

/* The entry that letters in a file are of. */
static enum lq_status find_queue(struct lilyq *run, struct lq_source *source,
                                 struct lilyq_dlq_options *options)
{
    if (options->queue) {
        source->queue = NULL;
        return LQ_OK;
    }
    options->queue = source->queue;
    return options->queue
               ? LQ_OK
               : lq_error(&run->diags, NULL,
                          "'%s' does not say whose letters it has: name the "
                          "entry with '--queue'",
                          lq_printable(&run->arena, source->path,
                                       strlen(source->path)));
}

enum lilyq_status lilyq_dlq_restore(struct lilyq *run,
                                    const struct lilyq_connection *connection,
                                    const struct lilyq_dlq_options *options,
                                    const struct lilyq_hooks *hooks,
                                    struct lilyq_dlq_report *out)
{
    const size_t first = run->diags.items.count;
    struct lilyq_dlq_options named = *options;
    struct lq_dlq_job job = {.verb = LQ_VERB_RESTORE,
                             .options = &named,
                             .session = {.hooks = hooks},
                             .report = out};
    enum lq_status status =
        lq_source_open(&job.source, options->source, &run->diags);

    *out = (struct lilyq_dlq_report){.ending = LILYQ_DLQ_UNTOUCHED};
    named.spend_delivery = true; /* it looks at no letter */
    if (status == LQ_OK) {
        status = find_queue(run, &job.source, &named);
    }
    return lq_session_end(
        run, first, status == LQ_OK ? act(run, connection, &job) : status);
}

enum lilyq_status lilyq_render_dlq_report(struct lilyq *run,
                                          const struct lilyq_sink *sink)
{
    const size_t first = run->diags.items.count;
    const enum lq_status status =
        run->dlq_report.run
            ? lq_dlq_report_render(&run->dlq_report, lq_session_sink(run, sink))
            : lq_error(&run->diags, NULL, "there was no run on dead letters");

    return lq_session_end(run, first, status);
}
