#include "api/session.h"

#include "base/clock.h"
#include "base/text.h"
#include "dlq/queue.h"
#include "dlq/read_audit.h"
#include "vhosts/choose.h"

#include <string.h>

enum lq_status lq_session_dlq(struct lilyq *run, const char *entry,
                              const struct lq_logical **out)
{
    const char *const name = lq_option_text(run, LILYQ_OPTION_DLQ);

    if (name) {
        *out = lq_dlq_describe(name, NULL, &run->arena);
        return *out ? lq_queue_name_check(name, &run->diags) : LQ_NOMEM;
    }
    if (!lq_session_entries(run)) {
        return lq_error(&run->diags, NULL, "there is no plan to work with");
    }
    return lq_find_entry(lq_session_entries(run), entry, &run->diags, out) ==
                   LQ_OK
               ? LQ_OK
               : lq_error(&run->diags, NULL,
                          "for a dead-letter queue without an entry, use "
                          "'--dlq NAME'");
}

static enum lq_status begin(struct lilyq *run,
                            const struct lilyq_look_options *options,
                            struct lq_look *look)
{
    const struct lq_filters filters = lq_option_filters(run);
    const char *const check = lq_option_text(run, LILYQ_OPTION_CHECK_DLQ);
    enum lq_status status = lq_session_dlq(run, options->queue, &look->logical);

    look->checks_name = check && lq_option_text(run, LILYQ_OPTION_DLQ);
    look->checks_only = check && lq_str_equal(check, "only");
    look->origin_header = lq_option_text(run, LILYQ_OPTION_ORIGIN_HEADER);
    if (status == LQ_OK) {
        status = lq_select_read(&options->letters, lq_unix_millis(),
                                &run->diags, &look->select);
        status = lq_worse(status,
                          lq_select_add(&look->select, &filters, &run->diags));
    }
    look->limit = options->letters.limit;
    look->bodiless = options->without_bodies;
    look->session.rescue_directory =
        lq_option_text(run, LILYQ_OPTION_RESCUE_DIRECTORY);
    look->session.spend_delivery = options->spend_delivery;
    look->session.diags = &run->diags;
    return status;
}

static const char *shown(struct lilyq *run, const char *text)
{
    return text ? lq_printable(&run->arena, text, strlen(text)) : "";
}

static void sum_up(struct lilyq *run, const struct lq_look *look,
                   struct lilyq_look *out)
{
    *out = (struct lilyq_look){
        .source = look->session.address ? look->session.address : "",
        .vhost = shown(run, look->session.connection.vhost),
        .dead_letter_queue = shown(run, look->logical->dead_letter_queue),
        .ready = look->queue.stats.ready,
        .looked = look->browse.looked,
        .chosen = lq_look_count(look),
        .refused = look->refused,
        .undated = look->select.undated,
        .deleted = look->browse.rescue.deleted,
        .declined = look->session.refused > 0,
    };
}

/* Forgets the letters of an earlier look. */
static enum lq_status renew(struct lilyq *run)
{
    if (run->look) {
        lq_look_close(run->look);
    }
    run->look = lq_alloc(&run->arena, sizeof(*run->look));
    run->forget = lq_look_close;
    return run->look ? LQ_OK : LQ_NOMEM;
}

enum lilyq_status lilyq_dlq_look(struct lilyq *run,
                                 const struct lilyq_connection *connection,
                                 const struct lilyq_look_options *options,
                                 const struct lilyq_hooks *hooks,
                                 struct lilyq_look *out)
{
    struct lq_client *client = NULL;
    const size_t first = run->diags.items.count;
    enum lq_status status = renew(run);

    *out = (struct lilyq_look){.ready = 0};
    run->remedy = (struct lq_run_remedy){.options = NULL};
    if (status == LQ_OK) {
        status = begin(run, options, run->look);
    }
    if (status == LQ_OK) {
        status = lq_client_open(connection, hooks, &run->diags, &client);
    }
    if (status == LQ_OK) {
        lq_session_use(&run->look->session, client);
        status = lq_look_run(run->look);
        sum_up(run, run->look, out);
        run->remedy = lq_session_remedy(&run->look->session);
    }
    if (status == LQ_OK) {
        status = lq_read_audit_search(
            &run->look->session, run->look->logical, &run->look->select,
            lq_option_text(run, LILYQ_OPTION_READ_AUDIT));
    }
    lq_client_close(client);
    if (status != LQ_OK && run->look) {
        lq_look_close(run->look);
        run->look = NULL;
    }
    return lq_session_end(run, first, status);
}

/* An export stands for all that it selects, unless its limit was reached. */
static enum lq_status check_complete(struct lilyq *run)
{
    const struct lq_look *const look = run->look;

    if (!look->incomplete || look->browse.enough) {
        return LQ_OK;
    }
    (void)lq_error(&run->diags, NULL,
                   "the export has %s, and may be incomplete: others hold "
                   "messages of queue '%s'; run it again when they are done",
                   lq_counted(&run->arena, lq_look_count(look), "message"),
                   shown(run, look->queue.name));
    return LQ_REFUSED;
}

/* Whether there is something to write, with its bodies if those are wanted. */
static enum lq_status check_look(struct lilyq *run, bool bodies)
{
    if (!run->look) {
        return lq_error(&run->diags, NULL, "no messages were read");
    }
    return bodies && run->look->bodiless
               ? lq_error(&run->diags, NULL,
                          "the bodies of the messages were not kept")
               : LQ_OK;
}

static enum lq_status render(struct lilyq *run,
                             enum lilyq_letters_format format, bool bodies,
                             const struct lilyq_sink *sink)
{
    const struct lq_letters letters = {
        .look = run->look,
        .now_millis = lq_unix_millis(),
        .bodies = bodies,
        .max_body = (size_t)lq_option_number(run, LILYQ_OPTION_MAX_BODY),
        .columns = (size_t)lq_option_number(run, LILYQ_OPTION_COLUMNS)};
    size_t skipped = 0;

    switch (format) {
    case LILYQ_LETTERS_TEXT:
        return lq_letters_text_render(&letters, &run->arena, sink);
    case LILYQ_LETTERS_JSON:
        return lq_letters_json_render(&letters, &run->arena, sink);
    case LILYQ_LETTERS_LINES:
        return lq_letters_lines_render(&letters, NULL, &skipped, sink);
    }
    return lq_error(&run->diags, NULL, "no format of messages has number %d",
                    (int)format);
}

static enum lq_status audit_bodies(struct lilyq *run, const char *verb)
{
    return lq_read_audit_bodies(lq_option_text(run, LILYQ_OPTION_READ_AUDIT),
                                run->look, verb);
}

static enum lq_status render_groups(struct lilyq *run, bool as_json,
                                    const struct lilyq_sink *sink)
{
    const struct lq_letters letters = {
        .look = run->look,
        .now_millis = lq_unix_millis(),
        .group_by = lq_option_text(run, LILYQ_OPTION_GROUP_BY)};
    const enum lq_status status = check_look(run, false);

    return status == LQ_OK ? lq_groups_render(&letters, as_json, &run->arena,
                                              lq_session_sink(run, sink))
                           : status;
}

enum lilyq_status lilyq_render_letters(struct lilyq *run,
                                       enum lilyq_letters_format format,
                                       bool bodies,
                                       const struct lilyq_sink *sink)
{
    const size_t first = run->diags.items.count;
    const bool exports = format == LILYQ_LETTERS_LINES;
    const bool as_json = format == LILYQ_LETTERS_JSON;
    enum lq_status status = LQ_OK;

    if (lq_option_text(run, LILYQ_OPTION_GROUP_BY) &&
        (as_json || format == LILYQ_LETTERS_TEXT)) {
        return lq_session_end(run, first, render_groups(run, as_json, sink));
    }
    status = check_look(run, bodies || format != LILYQ_LETTERS_TEXT);
    if (status == LQ_OK && (bodies || exports)) {
        status = audit_bodies(run, exports ? "export" : "show");
    }
    if (status == LQ_OK) {
        status = render(run, format, bodies, lq_session_sink(run, sink));
    }
    if (status == LQ_OK && exports) {
        status = check_complete(run);
    }
    return lq_session_end(run, first, status);
}

/* Where an export goes; the log keeps lines whole. */
static int write_log(void *data, const char *bytes, size_t length)
{
    return lq_log_write(data, bytes, length) == LQ_OK ? 0 : -1;
}

static enum lq_status save(struct lilyq *run, const char *path,
                           struct lilyq_exported *out)
{
    const struct lq_letters letters = {.look = run->look};
    struct lq_export file;
    const struct lilyq_sink sink = {write_log, &file.log};
    enum lq_status status =
        lq_export_open(&file, path, run->look->queue.name, &run->diags);

    if (status == LQ_OK) {
        status = lq_letters_lines_render(&letters, &file, &out->known, &sink);
    }
    if (status != LQ_OK) {
        lq_log_close(&file.log);
        return status;
    }
    out->added = lq_look_count(run->look) - out->known;
    return lq_export_close(&file);
}

enum lilyq_status lilyq_export_letters(struct lilyq *run, const char *path,
                                       struct lilyq_exported *out)
{
    const size_t first = run->diags.items.count;
    enum lq_status status = check_look(run, true);

    *out = (struct lilyq_exported){.added = 0};
    if (status == LQ_OK) {
        status = audit_bodies(run, "export");
    }
    if (status == LQ_OK) {
        status = save(run, path, out);
    }
    if (status == LQ_OK) {
        status = check_complete(run);
    }
    return lq_session_end(run, first, status);
}
