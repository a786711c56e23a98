/* NOLINTNEXTLINE(bugprone-reserved-identifier,cert-dcl*): for realpath() */
#define _DEFAULT_SOURCE 1

#include "messages/dlq/record.h"
#include "core/base/stream.h"

#include "core/base/text.h"
#include "messages/dlq/copy.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

static struct lq_arena *arena_of(const struct lq_dlq_job *job)
{
    return job->session.diags->arena;
}

/* The length of a path's directory, with its slash. */
static int directory_length(const char *path)
{
    const char *const slash = strrchr(path, '/');

    return slash ? (int)(slash - path) + 1 : 0;
}

/* Returns an absolute path without links, or `path` if it leads to no file. */
static const char *resolve(const char *path, struct lq_arena *arena)
{
    char *const real = realpath(path, NULL);
    const char *const kept = real ? lq_strdup(arena, real) : path;

    free(real);
    return kept;
}

static const char *follow_link(const char *path, struct lq_arena *arena)
{
    struct stat file;

    return lstat(path, &file) == 0 && S_ISLNK(file.st_mode)
               ? resolve(path, arena)
               : path;
}

/* Beside the selection, so that a run in any directory finds it. */
static const char *default_journal(const struct lq_dlq_job *job)
{
    const char *const beside =
        job->selection ? follow_link(job->selection, arena_of(job)) : "";

    /* a descriptor that leads to no file has no directory: use the current */
    return lq_format(arena_of(job), "%.*slilyq-%s-%s.jsonl",
                     lq_named_descriptor(beside) < 0 ? directory_length(beside)
                                                     : 0,
                     beside, job->run.verb, job->run.id);
}

static const char *journal_path(const struct lq_dlq_job *job)
{
    const char *const usual = default_journal(job);
    struct stat file;

    if (job->options.resume) {
        return follow_link(job->options.resume, arena_of(job));
    }
    if (job->selection && lstat(usual, &file) == 0) {
        return follow_link(usual, arena_of(job));
    }
    return job->options.journal ? job->options.journal : usual;
}

static const char *copy_path(const struct lq_dlq_job *job)
{
    return lq_copy_path(job->files.journal, &job->run, arena_of(job));
}

/* Reads the journal that earlier runs of the selection wrote, if any did. */
static enum lq_status read_progress(struct lq_dlq_job *job)
{
    const char *const path = job->files.journal;
    struct stat file;
    bool begun = lstat(path, &file) == 0;

    /* a run that could not write its first line has done nothing */
    if (begun && S_ISREG(file.st_mode) && file.st_size == 0) {
        begun = unlink(path) != 0;
    }
    if (begun) {
        job->report->journal = lq_job_shown(job, path);
    }
    return lq_resume_select(&job->resume, begun ? path : NULL, &job->selected,
                            job->session.diags);
}

static bool is_continued(const struct lq_dlq_job *job)
{
    return job->resume.past.end > 0;
}

enum lq_status lq_record_find(struct lq_dlq_job *job)
{
    const char *const journal = journal_path(job);
    enum lq_status status = LQ_OK;

    job->files = (struct lq_ledger_files){
        .journal = journal,
        .audit = job->options.audit
                     ? job->options.audit
                     : lq_format(arena_of(job), "%.*slilyq-audit.jsonl",
                                 directory_length(journal), journal),
        .whole = job->verb == LQ_VERB_DISCARD};
    /* a run in another directory would not find the journal, and act again */
    if (job->selection && !job->options.journal && !job->options.dry_run &&
        lq_named_descriptor(follow_link(job->selection, arena_of(job))) >= 0) {
        return lq_error(job->session.diags, NULL,
                        "a selection from a pipe needs '--journal', with the "
                        "same file in every run of that selection");
    }
    if (job->selection) {
        status = read_progress(job);
    }
    if (job->verb == LQ_VERB_REPLAY && is_continued(job) &&
        access(copy_path(job), F_OK) == 0) {
        job->result->copy = lq_job_shown(job, copy_path(job));
    }
    return lq_arena_status(arena_of(job), status);
}

enum lq_status lq_record_read(struct lq_dlq_job *job, size_t index,
                              struct lq_letter *out)
{
    struct lq_message message;
    const enum lq_status status = lq_browse_read(&job->browse, index, &message);

    lq_consumer_heartbeat(job->session.consumer);
    if (status == LQ_OK) {
        lq_letter_read(&message, job->logical->entry->name, out);
    }
    return status;
}

const char *lq_record_destination(const struct lq_dlq_job *job, size_t index)
{
    const struct lq_target_route *const route =
        lq_targets_route(job->targets, index);

    return route ? route->queue : NULL;
}

/* Adds the messages that the journal lacks, and gives them their numbers. */
static enum lq_status add_messages(struct lq_dlq_job *job)
{
    size_t next = job->resume.recorded;
    struct lq_letter letter;
    enum lq_status status = LQ_OK;

    for (size_t i = 0; i < job->tasks.count && status == LQ_OK; ++i) {
        if (job->tasks.items[i].noted < job->resume.recorded) {
            continue;
        }
        job->tasks.items[i].noted = next++;
        status = lq_record_read(job, i, &letter);
        if (status == LQ_OK) {
            status = lq_ledger_add(job->tasks.ledger, &letter,
                                   lq_record_destination(job, i));
        }
    }
    return status;
}

/* Lets a later run of the selection find a journal of another name. */
static void link_journal(const struct lq_dlq_job *job)
{
    const char *const link = default_journal(job);

    if (symlink(resolve(job->files.journal, arena_of(job)), link) != 0 &&
        errno != EEXIST) {
        const char *const reason = strerror(errno);

        lq_warning(job->session.diags, NULL,
                   "cannot create '%s': %s; repeat this selection only with "
                   "the same '--journal'",
                   link, reason);
    }
}

enum lq_status lq_record_begin(struct lq_dlq_job *job)
{
    struct lq_diags *const diags = job->session.diags;
    struct lq_tasks *const tasks = &job->tasks;
    const size_t *const noted = lq_job_has_list(job) ? job->noted.items : NULL;
    enum lq_status status = LQ_OK;

    tasks->browse = &job->browse;
    tasks->count = job->browse.chosen.count;
    tasks->items =
        lq_alloc_array(diags->arena, tasks->count, sizeof(*tasks->items));
    if (!tasks->items) {
        return LQ_NOMEM;
    }
    for (size_t i = 0; i < tasks->count; ++i) {
        tasks->items[i] = (struct lq_task){i, noted ? noted[i] : i};
    }
    if (is_continued(job)) {
        job->resume.past.letters.count =
            job->resume.recorded; /* not those only selected */
        status = lq_ledger_open(&job->resume.past.run, &job->resume.past,
                                &job->files, diags, &tasks->ledger);
    } else {
        status =
            lq_ledger_open(&job->run, NULL, &job->files, diags, &tasks->ledger);
    }

    /* before the journal's lines: what those list is already in the copy */
    if (status == LQ_OK && job->verb == LQ_VERB_REPLAY && !job->no_copy &&
        tasks->count > 0) {
        status = lq_copy_write(job, copy_path(job));
        if (status == LQ_IO) {
            lq_error(diags, NULL,
                     "the copy goes beside the journal: name another place "
                     "with '--journal', or use '--no-copy'");
        }
        if (status != LQ_OK && !is_continued(job)) {
            /* it lists nothing, and would be in the way of the next attempt */
            (void)unlink(job->files.journal);
        }
    }
    if (status != LQ_OK) {
        return status;
    }
    if (job->selection && job->options.journal) {
        link_journal(job);
    }
    if (job->source.copy && tasks->count > 0) {
        lq_source_settle(&job->source, diags);
    }
    job->report->journal = lq_job_shown(job, job->files.journal);
    job->report->audit = lq_job_shown(job, job->files.audit);
    status = add_messages(job);
    return status == LQ_OK ? lq_ledger_sync(tasks->ledger) : status;
}
