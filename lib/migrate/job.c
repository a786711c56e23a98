#include "migrate/job.h"

#include "base/buffer.h"
#include "base/clock.h"
#include "base/file.h"
#include "base/text.h"
#include "migrate/amqp10.h"
#include "migrate/saved_steps.h"

void lq_steps_job_init(struct lq_steps_job *job, const char *command)
{
    job->first_unseen = job->first_diag = job->diags->items.count;
    job->began = lq_now_millis();
    job->document.command = command;
    job->document.report.ending = LILYQ_STEPS_UNTOUCHED;
    lq_array_init(&job->document.steps.items, sizeof(struct lq_step));
    lq_private_copy_init(&job->copy, job->diags->arena);
}

enum lq_status lq_steps_job_open(struct lq_steps_job *job,
                                 const struct lq_topology *plan)
{
    const char *const command = job->document.command;
    struct lq_session *const session = &job->session;
    struct lq_diags *const diags = job->diags;
    struct lq_client *client = NULL;
    enum lq_status status = LQ_OK;

    if (plan->next) {
        return lq_error(
            diags, NULL,
            "%s takes one vhost at a time: choose it with '--vhost'", command);
    }
    if (!lq_has_management(job->connection)) {
        return lq_error(diags, NULL,
                        "the management API is needed to list the queues: "
                        "give its URL with '--management-url'");
    }
    status = lq_client_open(job->connection, job->hooks, diags, &client);
    if (status != LQ_OK) {
        return status;
    }
    lq_session_use(session, client);
    session->rescue_directory = job->rescue_directory;
    session->copy = &job->copy;
    session->figures = true;
    status = lq_wanted_check_vhost(job->wanted, client->vhost, diags);
    if (status == LQ_OK) {
        status = lq_session_open(session);
    }
    /* any lock will do, but the user may be allowed only those of the plan */
    if (status == LQ_OK && (plan->queue_count > 0 || plan->entries)) {
        status = lq_session_identify(
            session, plan->queue_count > 0 ? plan->queues->locked : command);
    }
    if (status == LQ_OK) {
        job->document.report.broker = session->address;
        job->document.report.vhost = lq_shown(diags->arena, client->vhost);
    }
    return status;
}

/* Compares the steps with those that the user has seen. */
static enum lq_status compare(const struct lq_steps_job *job,
                              const struct lilyq_earlier *seen)
{
    struct lq_arena *const arena = job->diags->arena;
    struct lq_file_text text = {seen->text, seen->length};
    struct lq_buffer derived;
    const enum lq_status status =
        text.bytes
            ? LQ_OK
            : lq_read_file(seen->name, LQ_FILE_MAX_BYTES, job->diags, &text);

    if (status != LQ_OK) {
        return status;
    }
    lq_buffer_init(&derived, arena);
    lq_arena_note(arena, job->render_json(
                             &job->document, arena,
                             &(struct lilyq_sink){lq_buffer_write, &derived}));
    return lq_steps_match(lq_buffer_text(&derived),
                          &(struct lq_json_source){lq_shown(arena, seen->name),
                                                   text.bytes, text.length},
                          job->diags);
}

enum lq_status lq_steps_job_review(struct lq_steps_job *job,
                                   enum lq_status status, bool *take)
{
    struct lq_steps_document *const document = &job->document;

    if (status == LQ_OK) {
        status = lq_amqp10_mark_moves(&job->session, &document->steps);
    }
    /* refused steps are shown too */
    if (document->report.broker && (status == LQ_OK || status == LQ_REFUSED)) {
        document->report.steps = document->steps.items.count;
        document->report.least_millis = lq_steps_least_millis(&document->steps);
        document->source = job->session.live.source;
        document->vhost = job->session.live.vhost;
        document->version = job->session.live.version;
    }
    if (status == LQ_OK && job->options->steps) {
        status = compare(job, job->options->steps);
    }
    *take = status == LQ_OK && !job->options->dry_run &&
            document->steps.items.count > 0;
    return status;
}

enum lq_status lq_steps_job_execute(struct lq_steps_job *job,
                                    struct lq_execution *out)
{
    struct lilyq_steps_report *const report = &job->document.report;
    enum lq_status status = LQ_OK;

    out->session = &job->session;
    out->steps = &job->document.steps;
    out->wait_millis = job->options->wait_millis;
    status = lq_execute(out);
    report->ending = LILYQ_STEPS_PARTLY; /* until the job ends well */
    report->done = out->done;
    report->moved = out->moved;
    report->doubled = out->duplicates;
    return status;
}

const char *lq_steps_job_holder(const struct lq_steps_job *job)
{
    const char *const actor = job->options->actor;

    return job->options->no_lock ? NULL : actor ? actor : "lilyq";
}

/*
 * Drops what the problems of the job repeat: a rollback meets those of its
 * migration, and reviewed steps get the warnings of their dry run.
 */
static void drop_repeats(const struct lq_steps_job *job)
{
    const size_t first = job->first_diag;
    struct lq_diags *const diags = job->diags;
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

void lq_steps_job_publish(struct lq_steps_job *job)
{
    drop_repeats(job);
    (void)job->publish(job->data, job->first_unseen); /* the arena notes it */
    job->first_unseen = job->diags->items.count;
}

enum lq_status lq_steps_job_close(struct lq_steps_job *job,
                                  enum lq_status status)
{
    struct lilyq_steps_report *const report = &job->document.report;

    if (status == LQ_OK) {
        report->ending =
            job->options->dry_run ? LILYQ_STEPS_DRY : LILYQ_STEPS_DONE;
    } else if (status == LQ_REFUSED && report->broker &&
               report->ending == LILYQ_STEPS_UNTOUCHED &&
               !lq_session_is_cancelled(&job->session)) {
        report->ending = LILYQ_STEPS_REFUSED;
    }
    lq_session_close(&job->session);
    lq_client_close(job->session.client);
    lq_private_copy_end(&job->copy, job->session.connection.vhost, job->diags);
    job->document.copies = job->copy.list;
    drop_repeats(job);
    report->millis = lq_now_millis() - job->began;
    return status;
}
