#include "api/session.h"

#include "base/text.h"
#include "dlq/job.h"
#include "dlq/queue.h"

#include <string.h>

static enum lq_status read_replay_options(struct lilyq *run,
                                          struct lq_dlq_job *job)
{
    const bool has_entry = lq_dlq_has_entry(job->logical);

    job->to_queue = lq_option_text(run, LILYQ_OPTION_TO_QUEUE);
    job->allow_refused = lq_option_number(run, LILYQ_OPTION_ALLOW_REFUSED) != 0;
    job->allow_unroutable =
        lq_option_number(run, LILYQ_OPTION_ALLOW_UNROUTABLE) != 0;
    job->no_copy = lq_option_number(run, LILYQ_OPTION_NO_COPY) != 0;
    job->canary_millis =
        (uint64_t)lq_option_number(run, LILYQ_OPTION_CANARY_MILLIS);
    if (has_entry && job->to_queue) {
        return lq_error(&run->diags, NULL, "'--to-queue' needs '--dlq'");
    }
    if (!has_entry && job->options.continues) {
        return lq_error(&run->diags, NULL,
                        "'--continue' needs an entry, not '--dlq'");
    }
    return job->to_queue ? lq_queue_name_check(job->to_queue, &run->diags)
                         : LQ_OK;
}

static enum lq_status read_selection_options(struct lilyq *run,
                                             struct lq_dlq_job *job)
{
    job->selection = lq_option_text(run, LILYQ_OPTION_SELECTION);
    job->save_selection = lq_option_text(run, LILYQ_OPTION_SAVE_SELECTION);
    if (!!job->selection + !!job->save_selection + !!job->options.resume > 1) {
        return lq_error(
            &run->diags, NULL,
            "use only one of '--save-selection', '--selection' and '--resume'");
    }
    return job->save_selection && !job->options.dry_run
               ? lq_error(&run->diags, NULL,
                          "'--save-selection' needs '--dry-run'")
               : LQ_OK;
}

/* Makes problems of the diagnostics that are new since the last call. */
static enum lilyq_status publish_problems(struct lilyq *run,
                                          enum lq_status status)
{
    return lq_session_end(run, run->problems.count, status);
}

static enum lq_status publish_warnings(void *run)
{
    return (enum lq_status)publish_problems(run, LQ_OK);
}

/* Finds the queue to work on, and how its messages are routed. */
static enum lq_status prepare(struct lilyq *run, struct lq_dlq_job *job)
{
    enum lq_status status = LQ_OK;

    if (job->source.dlq) {
        job->logical = lq_dlq_describe(job->source.dlq, NULL, &run->arena);
        status = job->logical ? LQ_OK : LQ_NOMEM;
    } else {
        status = lq_session_dlq(run, job->options.queue, &job->logical);
    }
    if (status == LQ_OK && job->verb == LQ_VERB_REPLAY) {
        status = read_replay_options(run, job);
    }
    if (status == LQ_OK && job->verb != LQ_VERB_DISCARD) {
        job->targets = lq_alloc(&run->arena, sizeof(*job->targets));
        job->session.figures = true; /* for limits in bytes */
    }
    run->targets = job->verb == LQ_VERB_REPLAY ? job->targets : NULL;
    return lq_arena_status(&run->arena, status);
}

static enum lq_status act(struct lilyq *run,
                          const struct lilyq_connection *connection,
                          struct lq_dlq_job *job)
{
    struct lq_client *client = NULL;
    enum lq_status status = LQ_OK;

    *job->report = (struct lilyq_dlq_report){.ending = LILYQ_DLQ_UNTOUCHED};
    job->filters = lq_option_filters(run);
    job->origin_header = lq_option_text(run, LILYQ_OPTION_ORIGIN_HEADER);
    job->checks_name = lq_option_text(run, LILYQ_OPTION_CHECK_DLQ) != NULL;
    job->before_consent = publish_warnings;
    job->data = run;
    job->session.diags = &run->diags;
    job->session.rescue_directory =
        lq_option_text(run, LILYQ_OPTION_RESCUE_DIRECTORY);
    job->session.spend_delivery = job->options.spend_delivery;
    run->dlq_result = (struct lq_dlq_result){
        .diags = &run->diags, .first_diag = run->diags.items.count};
    job->result = &run->dlq_result;
    status = read_selection_options(run, job);
    if (status == LQ_OK) {
        status = prepare(run, job);
    }
    if (status == LQ_OK) {
        status = lq_client_open(connection, job->session.hooks, &run->diags,
                                &client);
    }
    if (status == LQ_OK) {
        lq_session_use(&job->session, client);
        status = lq_dlq_job_run(job);
        job->report->undated = job->select.undated;
        run->dlq_report = *job->report;
        run->dlq_result.end_diag = run->diags.items.count;
    }
    lq_client_close(client);
    run->remedy = lq_session_remedy(&job->session);
    return status;
}

enum lilyq_status lilyq_dlq_replay(struct lilyq *run,
                                   const struct lilyq_connection *connection,
                                   const struct lilyq_dlq_options *options,
                                   const struct lilyq_hooks *hooks,
                                   struct lilyq_dlq_report *out)
{

    struct lq_dlq_job job = {.verb = LQ_VERB_REPLAY,
                             .options = *options,
                             .session = {.hooks = hooks},
                             .report = out};

    return publish_problems(run, act(run, connection, &job));
}

enum lilyq_status lilyq_dlq_discard(struct lilyq *run,
                                    const struct lilyq_connection *connection,
                                    const struct lilyq_dlq_options *options,
                                    const struct lilyq_hooks *hooks,
                                    struct lilyq_dlq_report *out)
{

    struct lq_dlq_job job = {.verb = LQ_VERB_DISCARD,
                             .options = *options,
                             .session = {.hooks = hooks},
                             .report = out};

    return publish_problems(run, act(run, connection, &job));
}

/* The entry that letters in a file are of. */
static enum lq_status find_queue(struct lilyq *run, struct lq_source *source,
                                 struct lilyq_dlq_options *options)
{
    if (options->queue || lq_option_text(run, LILYQ_OPTION_DLQ)) {
        source->queue = NULL;
        source->dlq = NULL;
        return LQ_OK;
    }
    if (source->dlq) {
        return lq_queue_name_check(source->dlq, &run->diags);
    }
    if (source->queue && !lq_session_entries(run)) {
        return lq_error(
            &run->diags, NULL,
            "the messages belong to entry '%s': name its entry file, or a "
            "queue with '--dlq'",
            lq_printable(&run->arena, source->queue, strlen(source->queue)));
    }
    options->queue = source->queue;
    return options->queue
               ? LQ_OK
               : lq_error(&run->diags, NULL,
                          "'%s' does not say where its messages belong: name "
                          "the entry with '--queue', or the queue with '--dlq'",
                          lq_printable(&run->arena, source->path,
                                       strlen(source->path)));
}

enum lilyq_status lilyq_dlq_restore(struct lilyq *run,
                                    const struct lilyq_connection *connection,
                                    const struct lilyq_dlq_options *options,
                                    const struct lilyq_hooks *hooks,
                                    struct lilyq_dlq_report *out)
{

    struct lq_dlq_job job = {.verb = LQ_VERB_RESTORE,
                             .options = *options,
                             .session = {.hooks = hooks},
                             .report = out};
    enum lq_status status =
        lq_source_open(&job.source, options->source, &run->diags);

    *out = (struct lilyq_dlq_report){.ending = LILYQ_DLQ_UNTOUCHED};
    job.options.spend_delivery = true; /* it looks at no letter */
    if (status == LQ_OK) {
        status = find_queue(run, &job.source, &job.options);
    }
    return publish_problems(run, status == LQ_OK ? act(run, connection, &job)
                                                 : status);
}

enum lilyq_status lilyq_render_dlq_report(struct lilyq *run,
                                          const struct lilyq_sink *sink)
{
    const size_t first = run->diags.items.count;
    const enum lq_status status =
        run->dlq_report.run
            ? lq_dlq_report_render(&run->dlq_report, &run->dlq_result,
                                   run->targets, lq_session_sink(run, sink))
            : lq_error(&run->diags, NULL, "there was no run on dead letters");

    return lq_session_end(run, first, status);
}
