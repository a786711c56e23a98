/* The commands that take steps: migrate and prune. */
#include "api/session.h"

#include "migrate/migrate.h"
#include "prune/prune.h"

static enum lilyq_status publish(void *run, size_t first_unseen)
{
    return lq_session_end(run, first_unseen, LQ_OK);
}

/* Begins a job; LQ_INVALID with an error if there is no plan. */
static enum lq_status begin(struct lilyq *run, const char *command,
                            struct lq_steps_job *job)
{
    static const struct lilyq_steps_options no_options;

    job->wanted = &run->wanted;
    job->options = job->options ? job->options : &no_options;
    job->rescue_directory = lq_option_text(run, LILYQ_OPTION_RESCUE_DIRECTORY);
    job->diags = &run->diags;
    job->render_json = lq_steps_json_render;
    job->publish = publish;
    job->data = run;
    lq_steps_job_init(job, command);
    return lq_session_plan(run)
               ? LQ_OK
               : lq_error(&run->diags, NULL, "there is no plan to work with");
}

/* Keeps the report, with the steps of an earlier job if this one found none. */
static enum lilyq_status end(struct lilyq *run, const struct lq_steps_job *job,
                             enum lq_status status,
                             struct lilyq_steps_report *out)
{
    if (job->document.source) {
        run->steps = job->document;
    }
    run->steps.rollback = job->document.rollback;
    run->steps.deleted = job->document.deleted;
    run->steps.copies = job->document.copies;
    run->steps.report = *out = job->document.report;
    return lq_session_end(run, job->first_unseen, status);
}

enum lilyq_status
lilyq_set_migrate_policies(struct lilyq *run,
                           const struct lilyq_policy_options *options)
{
    const size_t first = run->diags.items.count;
    struct lq_policy_wants *const wants =
        options ? lq_alloc(&run->arena, sizeof(*wants)) : NULL;
    enum lq_status status = LQ_OK;

    if (wants && options->native_retry) {
        status = lq_error(&run->diags, NULL,
                          "migrate does not set policies for native retries");
    } else if (wants) {
        status = lq_policy_wants_read_v2(options, &run->diags, wants);
        wants->name =
            options->name ? lq_strdup(&run->arena, options->name) : NULL;
    }
    run->migrate_policies = status == LQ_OK ? wants : NULL;
    return lq_session_end(run, first, status);
}

enum lilyq_status lilyq_migrate(struct lilyq *run,
                                const struct lilyq_connection *connection,
                                const struct lilyq_steps_options *options,
                                const struct lilyq_hooks *hooks,
                                struct lilyq_steps_report *out)
{
    struct lq_migrate_request request = {
        .policies = run->migrate_policies,
        .expect_dropped = lq_option_text(run, LILYQ_OPTION_EXPECT_DROPPED),
        .publishers_stopped =
            lq_option_number(run, LILYQ_OPTION_PUBLISHERS_STOPPED),
        .announce = lq_steps_announce};
    struct lq_steps_job job = {
        .connection = connection, .options = options, .hooks = hooks};
    enum lq_status status = begin(run, "migrate", &job);

    if (status == LQ_OK) {
        status =
            lq_renames_read(lq_option_text(run, LILYQ_OPTION_RENAMES),
                            &run->wanted.first, &run->diags, &request.renames);
    }
    return end(run, &job, status == LQ_OK ? lq_migrate(&job, &request) : status,
               out);
}

enum lilyq_status lilyq_prune(struct lilyq *run,
                              const struct lilyq_connection *connection,
                              const struct lilyq_steps_options *options,
                              const struct lilyq_hooks *hooks,
                              struct lilyq_steps_report *out)
{
    struct lq_steps_job job = {
        .connection = connection, .options = options, .hooks = hooks};
    struct lq_prune_request request = {
        .owns_vhost = lq_option_number(run, LILYQ_OPTION_OWNS_VHOST)};
    struct lq_earlier against;
    enum lq_status status = begin(run, "prune", &job);

    if (lq_option_number(run, LILYQ_OPTION_PRUNE_ONLY)) {
        request.only = job.options->queues;
    }
    if (status == LQ_OK && job.options->against) {
        request.against = &against;
        status = lq_session_earlier(run, job.options->against, &against);
    }
    return end(run, &job,
               status == LQ_OK ? lq_prune_run(&job, &request) : status, out);
}

static enum lq_status render(struct lilyq *run, enum lilyq_steps_format format,
                             const struct lilyq_sink *sink)
{
    switch (format) {
    case LILYQ_STEPS_TEXT:
    case LILYQ_STEPS_WHOLE:
        return lq_steps_text_render(&run->steps, format == LILYQ_STEPS_WHOLE,
                                    &run->arena, sink);
    case LILYQ_STEPS_SUMMARY:
        return lq_steps_summary_render(&run->steps, &run->arena, sink);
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
