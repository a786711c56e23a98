#include "commands/api/session.h"

#include "broker/read/source.h"
#include "commands/diff/diff.h"
#include "compare/import/read.h"

#include <string.h>

/* How many entries have no finding that counts as drift. */
static size_t count_adopted(const struct lilyq *run)
{
    const struct lq_diff *const diff = &run->drift.diff;
    const struct lq_logical *last = NULL;
    size_t count = lq_session_entries(run)->logical_count;

    for (size_t i = 0; i < diff->findings.count; ++i) {
        const struct lq_finding *const finding = lq_diff_at(diff, i);

        /* they are in the order of the entries */
        if (finding->logical && finding->logical != last &&
            lq_finding_kind(finding->code) < LILYQ_UNVERIFIED) {
            last = finding->logical;
            --count;
        }
    }
    return count;
}

enum lilyq_status lilyq_import(struct lilyq *run,
                               const struct lilyq_source *source,
                               const struct lilyq_import_options *options,
                               const struct lilyq_hooks *hooks,
                               struct lilyq_imported *out)
{
    static const struct lq_live_wants wants = {
        .policies = true, .exclusive = true, .sums = true, .figures = true};
    const size_t first = run->diags.items.count;
    const char *const *const queues = options ? options->queues : NULL;
    const char *text = NULL;
    struct lq_live live = {0};
    struct lq_import import = {.obstacles = 0};
    enum lq_status status = LQ_OK;

    *out = (struct lilyq_imported){.entries = 0};
    if (run->stage != LQ_STAGE_LOADING || run->config.entries.count > 0) {
        status = lq_session_misuse(run, "an import needs a new run");
    } else if (source->definitions) {
        status =
            lq_live_from_definitions(source->definitions, &run->diags, &live);
    } else if (source->connection && lq_has_management(source->connection)) {
        status = lq_live_from_connection(source->connection, &wants, hooks,
                                         &run->diags, &live);
    } else {
        status = lq_session_misuse(
            run, "the management API is needed to list the queues: "
                 "give its URL with '--management-url', or exported "
                 "definitions with '--definitions'");
    }
    if (status == LQ_OK) {
        status = lq_import_read(&live, queues, &run->diags, &import);
    }
    /* plans the text itself, so that what is compared is what the user gets */
    if (status == LQ_OK) {
        run->imports_part = queues != NULL;
        text = lq_import_text(&import);
        status = (enum lq_status)lilyq_load_text(run, "imported entries", text,
                                                 strlen(text), LILYQ_INPUT_INI);
    }
    if (status == LQ_OK) {
        status = (enum lq_status)lilyq_plan(run);
    }
    if (status == LQ_OK) {
        status = lq_session_diff(
            run,
            &(struct lq_diff_request){
                .wanted = &run->wanted,
                .source =
                    &(struct lilyq_source){.definitions = source->definitions,
                                           .policies = &import.policies},
                .live = &live,
                .partial_input = run->imports_part},
            &out->drift);
    }
    if (status == LQ_OK) {
        out->entries = lq_session_entries(run)->logical_count;
        out->adopted = count_adopted(run);
        out->impossible = import.obstacles;
    }
    run->imported = status == LQ_OK ? text : NULL;
    return lq_session_end_from(run, first, status);
}

enum lilyq_status lilyq_render_import(struct lilyq *run,
                                      const struct lilyq_sink *sink)
{
    enum lq_status status = LQ_OK;

    if (!run->imported) {
        status = lq_session_misuse(run, "nothing was imported yet");
    } else if (sink->write(sink->data, run->imported, strlen(run->imported))) {
        status = LQ_IO;
    }
    return lq_session_end(run, status);
}
