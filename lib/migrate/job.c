#include "migrate/job.h"

#include "base/buffer.h"
#include "base/clock.h"
#include "base/file.h"
#include "base/hooks.h"
#include "base/text.h"
#include "steps/amqp10.h"
#include "steps/saved_steps.h"

void lq_steps_job_init(struct lq_steps_job *job, const char *command)
{
    job->first_unseen = job->first_diag = job->diags->items.count;
    job->began = lq_now_millis();
    job->document.command = command;
    job->document.report.ending = LILYQ_STEPS_UNTOUCHED;
    lq_array_init(&job->document.steps.items, sizeof(struct lq_step));
    lq_private_copy_init(&job->copy, job->diags->arena);
    job->document.copies = job->copy.list;
}

enum lq_status lq_steps_job_open(struct lq_steps_job *job,
                                 const struct lq_topology *plan)
{
    const char *const command = job->document.command;
    struct lq_session *const session = &job->session;
    struct lq_diags *const diags = job->diags;
    const bool is_one_of_several = job->vhost && job->wanted->records;
    struct lq_client *client = NULL;
    enum lq_status status = LQ_OK;

    if (plan->next && !is_one_of_several) {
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
    if (is_one_of_several) {
        lq_client_set_vhost(client, job->vhost->name);
    } else {
        status = lq_wanted_check_vhost(job->wanted, client->vhost, diags);
    }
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

const char *lq_steps_job_json(const struct lq_steps_job *job)
{
    struct lq_arena *const arena = job->diags->arena;
    struct lq_buffer json = {.arena = arena};

    lq_arena_note(
        arena, job->render_json(&job->document, arena,
                                &(struct lilyq_sink){lq_buffer_write, &json}));
    return lq_buffer_text(&json);
}

enum lq_status lq_steps_job_compare(const struct lq_steps_job *job,
                                    const struct lilyq_earlier *seen)
{
    struct lq_arena *const arena = job->diags->arena;
    struct lq_file_text text = {seen->text, seen->length};
    const enum lq_status status =
        text.bytes
            ? LQ_OK
            : lq_read_file(seen->name, LQ_FILE_MAX_BYTES, job->diags, &text);

    return status != LQ_OK ? status
                           : lq_steps_match(lq_steps_job_json(job),
                                            &(struct lq_json_source){
                                                lq_shown(arena, seen->name),
                                                text.bytes, text.length},
                                            job->diags);
}

enum lq_status lq_steps_job_review(struct lq_steps_job *job,
                                   enum lq_status status, bool *take)
{
    struct lq_steps_document *const document = &job->document;
    const bool has_session = job->session.client != NULL;
    bool is_found = false;

    if (status == LQ_OK && has_session) {
        status = lq_amqp10_mark_moves(&job->session, &document->steps);
    }
    /* refused steps are shown too */
    is_found =
        document->report.broker && (status == LQ_OK || status == LQ_REFUSED);
    if (is_found) {
        document->report.steps = document->steps.items.count;
        document->report.least_millis = lq_steps_least_millis(&document->steps);
    }
    if (is_found && has_session) {
        document->source = job->session.live.source;
        document->vhost = job->session.live.vhost;
        document->version = job->session.live.version;
    }
    if (is_found && job->review) {
        status = lq_worse(status, job->review(job->reviewer, job));
    } else if (status == LQ_OK && job->options->steps) {
        status = lq_steps_job_compare(job, job->options->steps);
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
 * migration, the parts of sync meet those of each other, and reviewed steps get
 * the warnings of their dry run.
 */
static void drop_repeats(const struct lq_steps_job *job)
{
    const size_t first = job->first_diag;
    struct lq_diags *const diags = job->diags;
    struct lq_diag *const items = diags->items.items;
    struct lq_map said;
    size_t kept = first;

    lq_map_init(&said, diags->arena);
    for (size_t i = job->options->steps ? 0 : first; i < diags->items.count;
         ++i) {
        const char *const text =
            lq_in_vhost(diags->arena, items[i].vhost, items[i].text);
        const char *const line = lq_diag_line(diags->arena, &items[i]);
        const bool is_new =
            !lq_map_get(&said, items[i].place.file ? line : text);

        if (i >= first || items[i].severity == LQ_WARNING) {
            (void)lq_map_keep(&said, text, &said);
            (void)lq_map_keep(&said, line, &said);
        }
        if (i >= first && is_new) {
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
               !(job->hooks && lq_hooks_stop(job->hooks))) {
        report->ending = LILYQ_STEPS_REFUSED;
    }
    lq_session_close(&job->session);
    lq_client_close(job->session.client);
    lq_private_copy_end(&job->copy, job->session.connection.vhost, job->diags);
    if (job->session.client) {
        job->document.copies = job->copy.list;
    }
    drop_repeats(job);
    report->millis = lq_now_millis() - job->began;
    return status;
}
