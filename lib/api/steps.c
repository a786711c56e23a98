/* The commands that take steps: migrate, prune and sync. */
#include "api/session.h"

#include "sync/sync.h"

static enum lilyq_status publish(void *run, size_t first_unseen)
{
    return lq_session_end_from(run, first_unseen, LQ_OK);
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
    run->steps.compared = job->document.compared;
    run->steps.rollback = job->document.rollback;
    run->steps.deleted = job->document.deleted;
    run->steps.copies = job->document.copies;
    run->steps.report = *out = job->document.report;
    return lq_session_end_from(run, job->first_unseen, status);
}

enum lilyq_status
lilyq_set_migrate_policies(struct lilyq *run,
                           const struct lilyq_policy_options *options)
{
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
        run->migrate_policy_options = *options;
        run->migrate_policy_options.name = wants->name;
        run->migrate_policy_options.broker_version = NULL; /* it is asked */
    }
    run->migrate_policies = status == LQ_OK ? wants : NULL;
    return lq_session_end(run, status);
}

static enum lq_status read_migrate_request(struct lilyq *run,
                                           struct lq_migrate_request *out)
{
    *out = (struct lq_migrate_request){
        .policies = run->migrate_policies,
        .expect_dropped = lq_option_text(run, LILYQ_OPTION_EXPECT_DROPPED),
        .publishers_stopped =
            lq_option_number(run, LILYQ_OPTION_PUBLISHERS_STOPPED),
        .announce = lq_steps_announce};
    return lq_renames_read(lq_option_text(run, LILYQ_OPTION_RENAMES),
                           &run->wanted.first, &run->diags, &out->renames);
}

/* Reads the earlier plan of the options, if they have one, into `against`. */
static enum lq_status
read_prune_request(struct lilyq *run, const struct lilyq_steps_options *options,
                   struct lq_earlier *against, struct lq_prune_request *out)
{
    *out = (struct lq_prune_request){
        .against = options->against ? against : NULL,
        .only = options->queues,
        .owns_vhost = lq_option_number(run, LILYQ_OPTION_OWNS_VHOST)};
    return options->against ? lq_session_earlier(run, options->against, against)
                            : LQ_OK;
}

enum lilyq_status lilyq_migrate(struct lilyq *run,
                                const struct lilyq_connection *connection,
                                const struct lilyq_steps_options *options,
                                const struct lilyq_hooks *hooks,
                                struct lilyq_steps_report *out)
{
    struct lq_migrate_request request;
    struct lq_steps_job job = {
        .connection = connection, .options = options, .hooks = hooks};
    enum lq_status status = begin(run, "migrate", &job);

    if (status == LQ_OK) {
        status = read_migrate_request(run, &request);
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
    struct lq_prune_request request;
    struct lq_earlier against;
    enum lq_status status = begin(run, "prune", &job);

    if (status == LQ_OK) {
        status = read_prune_request(run, job.options, &against, &request);
    }
    if (!lq_option_number(run, LILYQ_OPTION_PRUNE_ONLY)) {
        request.only = NULL;
    }
    return end(run, &job,
               status == LQ_OK ? lq_prune_run(&job, &request) : status, out);
}

enum lilyq_status lilyq_sync(struct lilyq *run,
                             const struct lilyq_connection *connection,
                             const struct lilyq_steps_options *options,
                             const struct lilyq_hooks *hooks,
                             struct lilyq_steps_report *out)
{
    const struct lilyq_source source = {
        .connection = connection,
        .policies =
            run->migrate_policies ? &run->migrate_policy_options : NULL};
    const struct lilyq_apply_options applied = {.policies = source.policies};
    struct lq_sync_request request = {
        .diff = {.source = &source,
                 .hooks = hooks,
                 .owns_vhost = lq_option_number(run, LILYQ_OPTION_OWNS_VHOST),
                 .partial_input = run->imports_part},
        .apply = lq_session_apply_request(run, connection, &applied, hooks)};
    struct lq_steps_job job = {
        .connection = connection, .options = options, .hooks = hooks};
    struct lq_earlier against;
    enum lq_status status = begin(run, "sync", &job);

    if (status == LQ_OK) {
        status = read_migrate_request(run, &request.migrate);
        status = lq_worse(status, read_prune_request(run, job.options, &against,
                                                     &request.prune));
    }
    if (status == LQ_OK) {
        status = lq_sync(&job, &request, &run->drift);
    }
    run->compared = job.document.compared;
    return end(run, &job, status, out);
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
    const enum lq_status status =
        run->steps.command
            ? render(run, format, lq_session_sink(run, sink))
            : lq_error(&run->diags, NULL, "no steps were found yet");

    return lq_session_end(run, status);
}
