#include "messages/dlq/selection.h"

#include "core/base/text.h"
#include "messages/dlq/record.h"
#include "messages/transfer/republish.h"

#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

enum saved_type { SAVED_FLAG, SAVED_SIZE, SAVED_U64, SAVED_RATE, SAVED_TEXT };

/* An option that a selection keeps. */
struct saved_option {
    const char *key; /* in the file */
    size_t offset;   /* in struct lq_dlq_job */
    enum saved_type type;
    const char *fixed; /* its flag, if a run may not change it */
};

#define AT(member) offsetof(struct lq_dlq_job, member)

static const struct saved_option saved_options[] = {
    {"to_queue", AT(to_queue), SAVED_TEXT, "--to-queue"},
    {"from_queues", AT(filters.from_queues), SAVED_TEXT, "--from-queue"},
    {"origin_header", AT(origin_header), SAVED_TEXT, "--origin-header"},
    {"set_headers", AT(options.set_headers), SAVED_TEXT, "--set-header"},
    {"continue", AT(options.continues), SAVED_FLAG, "--continue"},
    {"per_second", AT(options.per_second), SAVED_RATE, NULL},
    {"unpaced", AT(options.unpaced), SAVED_FLAG, NULL},
    {"window", AT(options.window), SAVED_SIZE, NULL},
    {"canary", AT(options.canary), SAVED_SIZE, NULL},
    {"canary_millis", AT(canary_millis), SAVED_U64, NULL},
    {"max_bounces", AT(options.max_bounces), SAVED_SIZE, NULL},
    {"max_replays", AT(options.max_replays), SAVED_U64, NULL},
    {"allow_refused", AT(allow_refused), SAVED_FLAG, NULL},
    {"allow_fan_out", AT(options.allow_fan_out), SAVED_FLAG, NULL},
    {"allow_no_consumer", AT(options.allow_no_consumer), SAVED_FLAG, NULL},
    {"allow_unroutable", AT(allow_unroutable), SAVED_FLAG, NULL},
    {"wait_for_room", AT(options.wait_for_room), SAVED_FLAG, NULL},
    {"spend_delivery", AT(session.spend_delivery), SAVED_FLAG, NULL},
    {"no_copy", AT(no_copy), SAVED_FLAG, NULL},
};

#define SAVED_COUNT LQ_COUNT_OF(saved_options)

static json_t *count_or_null(uint64_t count)
{
    return count > 0 ? lq_json_unsigned(count) : json_null();
}

/* Returns a new value, which is null for an option that is not set. */
static json_t *get_option(const struct lq_dlq_job *job,
                          const struct saved_option *row)
{
    const void *const at = (const char *)job + row->offset;

    switch (row->type) {
    case SAVED_FLAG:
        return *(const bool *)at ? json_true() : json_null();
    case SAVED_SIZE:
        return count_or_null(*(const size_t *)at);
    case SAVED_U64:
        return count_or_null(*(const uint64_t *)at);
    case SAVED_RATE:
        return *(const double *)at > 0 ? json_real(*(const double *)at)
                                       : json_null();
    case SAVED_TEXT:
        break;
    }
    return lq_json_string(*(const char *const *)at);
}

/* False: the value has another type. A text is borrowed. */
static bool set_option(struct lq_dlq_job *job, const struct saved_option *row,
                       const json_t *value)
{
    void *const at = (char *)job + row->offset;
    uint64_t count = 0;
    const bool is_count = lq_json_as_count(value, &count);

    switch (row->type) {
    case SAVED_FLAG:
        *(bool *)at = json_is_true(value);
        return json_is_boolean(value);
    case SAVED_SIZE:
        *(size_t *)at = (size_t)count;
        return is_count && count <= SIZE_MAX;
    case SAVED_U64:
        *(uint64_t *)at = count;
        return is_count;
    case SAVED_RATE:
        *(double *)at = job->options.unpaced ? 0 : json_number_value(value);
        return json_number_value(value) > 0;
    case SAVED_TEXT:
        break;
    }
    *(const char **)at = lq_json_as_text(value);
    return lq_json_as_text(value) != NULL;
}

/* Returns a new object with the options that are set. */
static json_t *pack_options(const struct lq_dlq_job *job)
{
    json_t *options = json_object();

    for (size_t i = 0; i < SAVED_COUNT; ++i) {
        json_t *const value = get_option(job, &saved_options[i]);

        if (!json_is_null(value)) {
            options = lq_json_with(options, saved_options[i].key, value);
        }
    }
    return options;
}

static enum lq_status add_message(struct lq_dlq_job *job, size_t index,
                                  struct lq_journal *file)
{
    const struct lq_arena_mark mark = lq_arena_mark(&job->scratch);
    struct lq_letter letter;
    struct lq_brief brief;
    enum lq_status status = lq_record_read(job, index, &letter);

    /* a copy that lacks a property of its original has another digest */
    if (status == LQ_OK && lq_browse_is_replaced(&job->browse, index)) {
        const struct lq_republish how = {.user = job->how.user};

        (void)lq_republish(&how, &letter.message, &job->scratch);
        status = lq_arena_status(&job->scratch, LQ_OK);
    }
    if (status == LQ_OK) {
        status = lq_brief_of(&letter, &job->scratch, &brief);
    }
    if (status == LQ_OK) {
        brief.destination = lq_record_destination(job, index);
        status = lq_journal_add(file, &brief, NULL);
    }
    lq_arena_release(&job->scratch, &mark);
    return status;
}

/* A mistyped name must not cost the only copy of discarded messages. */
static bool is_replaceable(const char *path)
{
    struct stat file;
    struct lq_arena scratch;
    struct lq_diags ignored;
    struct lq_past earlier;

    if (lstat(path, &file) != 0) {
        return true;
    }
    lq_arena_init(&scratch);
    lq_diags_init(&ignored, &scratch);
    const bool is_selection =
        S_ISREG(file.st_mode) &&
        (file.st_size == 0 ||
         lq_journal_read(path, true, &ignored, &earlier) == LQ_OK);
    lq_arena_free(&scratch);
    return is_selection;
}

enum lq_status lq_selection_save(struct lq_dlq_job *job)
{
    const char *const headers = job->options.set_headers;
    const size_t count = job->browse.chosen.count;
    struct lq_journal file;

    if (headers && !lq_utf8_valid(headers, strlen(headers))) {
        return lq_error(job->session.diags, NULL,
                        "'--set-header' must be UTF-8 to be saved");
    }
    if (!is_replaceable(job->save_selection)) {
        return lq_error(job->session.diags, NULL,
                        "'%s' exists and is not a selection: name another file",
                        job->save_selection);
    }
    json_t *const options = pack_options(job);
    if (!options) {
        return LQ_NOMEM;
    }
    (void)unlink(job->save_selection);
    enum lq_status status =
        lq_journal_create(&file, job->save_selection, &job->run, options, count,
                          job->session.diags);
    for (size_t i = 0; i < count && status == LQ_OK; ++i) {
        status = add_message(job, i, &file);
    }
    if (status == LQ_OK) {
        status = lq_log_sync(&file.log);
    }
    if (status == LQ_OK) {
        job->result->selection = file.log.shown;
        job->result->selected = count;
    } else if (file.log.file >= 0) {
        (void)unlink(job->save_selection);
    }
    lq_log_close(&file.log);
    return status;
}

static enum lq_status load_option(struct lq_dlq_job *job,
                                  const struct saved_option *row,
                                  const json_t *saved,
                                  const struct lq_place *place)
{
    struct lq_diags *const diags = job->session.diags;
    const json_t *const given =
        lq_json_keep(get_option(job, row), diags->arena);

    if (json_is_null(given)) {
        return !saved || set_option(job, row, saved)
                   ? LQ_OK
                   : lq_error(diags, place, "option '%s' has an invalid value",
                              row->key);
    }
    return row->fixed && !json_equal(given, saved)
               ? lq_error(diags, place,
                          "'%s' differs from the selection: leave it out, or "
                          "save a new selection",
                          row->fixed)
               : LQ_OK;
}

static enum lq_status load_options(struct lq_dlq_job *job,
                                   const struct lq_place *place)
{
    struct lq_diags *const diags = job->session.diags;
    json_t *const saved = json_object_get(job->selected.header, "options");
    enum lq_status status = LQ_OK;

    if (!json_is_object(saved)) {
        return lq_error(diags, place, "'options' must be an object");
    }
    json_t *const unknown = lq_json_keep(json_copy(saved), diags->arena);
    for (size_t i = 0; i < SAVED_COUNT; ++i) {
        const struct saved_option *const row = &saved_options[i];

        status = lq_worse(
            status,
            load_option(job, row, lq_json_optional(saved, row->key), place));
        json_object_del(unknown, row->key);
    }
    for (void *at = json_object_iter(unknown); at;
         at = json_object_iter_next(unknown, at)) {
        status = lq_error(diags, place, "unknown option '%s'",
                          json_object_iter_key(at));
    }
    return status;
}

static bool is_same_text(const char *a, const char *b)
{
    return lq_str_equal(a ? a : "", b ? b : "");
}

static enum lq_status check_header(const struct lq_dlq_job *job,
                                   const struct lq_place *place)
{
    struct lq_diags *const diags = job->session.diags;
    const struct lq_past *const selected = &job->selected;
    const char *const id = selected->run.id;
    uint64_t count = 0;
    enum lq_status status =
        lq_resume_check_run(selected, &job->run, job->selection, diags);

    if (status == LQ_OK &&
        !(is_same_text(selected->run.exchange, job->run.exchange) &&
          is_same_text(selected->run.routing_key, job->run.routing_key))) {
        status = lq_error(diags, place,
                          "the entry's exchange or routing key has changed: "
                          "save a new selection");
    }
    /* it becomes part of the journal's path */
    if (strlen(id) != strlen(job->run.id) ||
        strspn(id, "0123456789abcdef-") != strlen(id)) {
        status = lq_error(diags, place, "'run' must be a UUID");
    }
    if (!lq_json_as_count(json_object_get(selected->header, "messages"),
                          &count) ||
        count != selected->letters.count) {
        status = lq_error(diags, place,
                          "'messages' must be %zu, the number of those listed: "
                          "the file was cut or edited",
                          selected->letters.count);
    }
    return status;
}

enum lq_status lq_selection_load(struct lq_dlq_job *job)
{
    const struct lq_place place = {.file = lq_job_shown(job, job->selection),
                                   .line = 1};
    enum lq_status status = lq_journal_read(job->selection, true,
                                            job->session.diags, &job->selected);

    if (status != LQ_OK) {
        return status;
    }
    job->result->selection = place.file;
    job->result->selected = job->selected.letters.count;
    status = check_header(job, &place);
    return lq_arena_status(job->session.diags->arena,
                           lq_worse(status, load_options(job, &place)));
}

enum lq_status lq_selection_check_broker(struct lq_dlq_job *job)
{
    struct lq_session *const session = &job->session;
    const char *const saved = job->selected.run.broker;

    for (size_t i = 0; i < session->client->route.count; ++i) {
        if (lq_str_equal(saved, lq_connection_address(
                                    session->diags->arena,
                                    &session->client->route.ways[i]))) {
            return LQ_OK;
        }
    }
    return lq_session_refuse(session,
                             "the selection is of broker %s, not of %s; if "
                             "both are nodes of one cluster, give both URLs",
                             saved, session->address);
}
