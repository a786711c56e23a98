#include "api/steps.h"

#include "base/buffer.h"
#include "base/clock.h"
#include "base/file.h"
#include "base/text.h"
#include "migrate/amqp10.h"
#include "migrate/execute.h"
#include "migrate/plan.h"
#include "migrate/saved_steps.h"

#include <string.h>

/* Any lock will do, but the user may be allowed only those of the plan. */
static enum lq_status identify(struct lq_steps_job *job)
{
    const struct lq_topology *const plan = lq_session_wanted(job->run);

    if (plan->queue_count > 0) {
        return lq_session_identify(&job->session,
                                   lq_group_of(plan->queues).locked);
    }
    return plan->entries ? lq_session_identify(&job->session, job->command)
                         : LQ_OK;
}

/* Connects, and learns what is live. */
static enum lq_status open_session(struct lq_steps_job *job)
{
    struct lq_session *const session = &job->session;
    enum lq_status status = LQ_OK;

    if (!job->run->topology) {
        return lq_error(&job->run->diags, NULL,
                        "there is no plan to work "
                        "with");
    }
    if (job->run->wanted && job->run->wanted->next) {
        return lq_error(
            &job->run->diags, NULL,
            "%s takes one vhost at a time: choose it with '--vhost'",
            job->command);
    }
    if (!lq_has_management(job->connection)) {
        return lq_error(&job->run->diags, NULL,
                        "the management API is needed to list the queues: "
                        "give its URL with '--management-url'");
    }
    status = lq_client_open(job->connection, job->hooks, &job->run->diags,
                            &job->client);
    if (status != LQ_OK) {
        return status;
    }
    lq_session_use(session, job->client);
    session->rescue_directory =
        lq_option_text(job->run, LILYQ_OPTION_RESCUE_DIRECTORY);
    session->copy = &job->copy;
    session->figures = true;
    status = lq_session_open(session);
    if (status == LQ_OK) {
        status = lq_session_check_vhost(job->run, session->connection.vhost);
    }
    if (status == LQ_OK) {
        status = identify(job);
    }
    if (status == LQ_OK) {
        job->report->broker = session->address;
        job->report->vhost =
            lq_printable(&job->run->arena, session->connection.vhost,
                         strlen(session->connection.vhost));
    }
    return status;
}

/* Keeps the steps to be rendered, whether they are taken or not. */
static void keep(struct lq_steps_job *job)
{
    job->report->steps = job->steps.items.count;
    job->report->least_millis = lq_steps_least_millis(&job->steps);
    job->run->steps =
        (struct lq_steps_document){.command = job->command,
                                   .source = job->session.live.source,
                                   .vhost = job->session.live.vhost,
                                   .version = job->session.live.version,
                                   .steps = job->steps,
                                   .disk = job->disk};
}

/* Returns the steps as a JSON document; "" when out of memory. */
static const char *steps_json(const struct lq_steps_job *job)
{
    struct lq_arena *const arena = &job->run->arena;
    struct lq_buffer buffer;
    const struct lilyq_sink sink = {lq_buffer_write, &buffer};

    lq_buffer_init(&buffer, arena);
    lq_arena_note(arena, lq_steps_json_render(&job->run->steps, arena, &sink));
    return lq_buffer_text(&buffer);
}

/* Compares the steps with those that the user has seen. */
static enum lq_status compare(struct lq_steps_job *job)
{
    const struct lilyq_earlier *const earlier = job->options->steps;
    struct lq_diags *const diags = &job->run->diags;
    struct lq_json_source source = {NULL, NULL, 0};
    struct lq_file_text text = {NULL, 0};
    enum lq_status status = LQ_OK;

    if (!earlier) {
        return LQ_OK;
    }
    text = (struct lq_file_text){earlier->text, earlier->length};
    if (!text.bytes) {
        status = lq_read_file(earlier->name, LQ_FILE_MAX_BYTES, diags, &text);
    }
    source = (struct lq_json_source){
        lq_printable(diags->arena, earlier->name, strlen(earlier->name)),
        text.bytes, text.length};
    return status == LQ_OK ? lq_steps_match(steps_json(job), &source, diags)
                           : status;
}

static enum lq_status execute(struct lq_steps_job *job)
{
    struct lilyq_steps_report *const report = job->report;
    struct lq_execution execution = {.session = &job->session,
                                     .steps = &job->steps,
                                     .policies = job->policies,
                                     .wait_millis = job->options->wait_millis};
    enum lq_status status = lq_execute(&execution);

    report->done = execution.done;
    report->moved = execution.moved;
    report->doubled = execution.duplicates;
    job->unverified = execution.unverified;
    if (job->end) {
        status = job->end(job, status);
    }
    report->ending = status == LQ_OK ? LILYQ_STEPS_DONE : LILYQ_STEPS_PARTLY;
    return status;
}

static enum lq_status take(struct lq_steps_job *job)
{
    enum lq_status status = job->derive(job);

    if (status == LQ_OK) {
        status = lq_amqp10_mark_moves(&job->session, &job->steps);
    }
    if (status == LQ_OK || status == LQ_REFUSED) {
        keep(job);
    }
    if (status == LQ_OK) {
        status = compare(job);
    }
    if (status == LQ_OK && job->options->dry_run) {
        job->report->ending = LILYQ_STEPS_DRY;
        return LQ_OK;
    }
    if (status == LQ_OK && job->steps.items.count == 0) {
        job->report->ending = LILYQ_STEPS_DONE;
        return LQ_OK;
    }
    if (status == LQ_OK && job->begin) {
        status = job->begin(job);
    }
    if (status == LQ_REFUSED && !lq_session_is_cancelled(&job->session)) {
        job->report->ending = LILYQ_STEPS_REFUSED;
    }
    return status == LQ_OK ? execute(job) : status;
}

/*
 * Drops what the problems from `first` on repeat: a rollback meets those of its
 * migration, and reviewed steps get the warnings of their dry run.
 */
static void drop_repeats(const struct lq_steps_job *job, size_t first)
{
    struct lq_diags *const diags = &job->run->diags;
    struct lq_diag *const items = diags->items.items;
    struct lq_map said;
    size_t kept = first;

    lq_map_init(&said, diags->arena);
    for (size_t i = 0; i < first && job->options->steps; ++i) {
        if (items[i].severity == LQ_WARNING) {
            (void)lq_map_keep(&said, items[i].text, &said);
        }
    }
    for (size_t i = first; i < diags->items.count; ++i) {
        if (items[i].place.file || !lq_map_get(&said, items[i].text)) {
            (void)lq_map_keep(&said, items[i].text, &said);
            items[kept++] = items[i];
        }
    }
    diags->items.count = kept;
}

enum lq_status lq_steps_job_run(struct lq_steps_job *job)
{
    static const struct lilyq_steps_options no_options;
    static const struct lilyq_hooks no_hooks;
    const size_t first = job->run->diags.items.count;
    const uint64_t began = lq_now_millis();
    enum lq_status status = LQ_OK;

    *job->report = (struct lilyq_steps_report){.ending = LILYQ_STEPS_UNTOUCHED};
    job->run->steps.rollback = NULL;
    job->options = job->options ? job->options : &no_options;
    job->hooks = job->hooks ? job->hooks : &no_hooks;
    lq_array_init(&job->steps.items, sizeof(struct lq_step));
    lq_private_copy_init(&job->copy, &job->run->arena);
    status = open_session(job);
    if (status == LQ_OK) {
        status = take(job);
    }
    lq_session_close(&job->session);
    lq_client_close(job->client);
    lq_private_copy_report(&job->copy, &job->run->diags);
    job->run->steps.copies = job->copy.list;
    drop_repeats(job, first);
    job->report->millis = lq_now_millis() - began;
    job->run->steps.report = *job->report;
    return status;
}
