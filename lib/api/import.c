#include "api/session.h"

#include "base/text.h"
#include "broker/route.h"
#include "import/import.h"
#include "live/source.h"
#include "policy/pcre.h"

#include <string.h>

static enum lq_status read_source(struct lilyq *run,
                                  const struct lilyq_source *source,
                                  const struct lilyq_hooks *hooks,
                                  struct lq_live *out)
{
    static const struct lq_live_wants wants = {.policies = true};
    static const struct lilyq_hooks no_hooks;

    if (source->definitions) {
        return lq_live_from_definitions(source->definitions, &run->diags, out);
    }
    if (!source->connection || !lq_has_management(source->connection)) {
        return lq_error(&run->diags, NULL,
                        "the management API is needed to list the queues: "
                        "give its URL with '--management-url', or exported "
                        "definitions with '--definitions'");
    }
    return lq_live_from_connection(source->connection, &wants,
                                   hooks ? hooks : &no_hooks, &run->diags, out);
}

/* Without queues or bindings, nothing shows where messages go. */
static enum lq_status expect_whole(struct lilyq *run,
                                   const struct lq_live *live)
{
    static const struct {
        enum lq_live_part part;
        const char *name;
    } wanted[] = {{LQ_LIVE_HAS_QUEUES, "queues"},
                  {LQ_LIVE_HAS_EXCHANGES, "exchanges"},
                  {LQ_LIVE_HAS_BINDINGS, "bindings"}};
    const struct lq_place place = {.file = live->source};

    for (size_t i = 0; i < sizeof(wanted) / sizeof(wanted[0]); ++i) {
        if (!lq_live_has(live, wanted[i].part)) {
            return lq_error(&run->diags, &place,
                            "definitions must have '%s' to import from them",
                            wanted[i].name);
        }
    }
    return LQ_OK;
}

static enum lq_status expect_entries(struct lilyq *run,
                                     const struct lq_import *import)
{
    const struct lq_live *const live = import->live;
    const struct lq_place place = {.file = live->source};
    const char *const vhost =
        lq_printable(&run->arena, live->vhost, strlen(live->vhost));

    if (live->queues.count == 0) {
        return lq_error(&run->diags, &place, "vhost '%s' has no queues", vhost);
    }
    return import->entries.count > 0
               ? LQ_OK
               : lq_error(
                     &run->diags, &place,
                     "vhost '%s' has nothing to import: no retries or "
                     "dead letters in %s; plan, diff and apply take a "
                     "definitions file as it is, such as 'lilyq export' prints",
                     vhost,
                     lq_counted(&run->arena, live->queues.count, "queue"));
}

static size_t count_buckets(const struct lq_import *import)
{
    struct lq_import_entry *const *const entries = import->entries.items;
    size_t count = 0;

    for (size_t i = 0; i < import->entries.count; ++i) {
        count += entries[i]->obstacle ? 0 : entries[i]->buckets;
    }
    return count;
}

/* Whether the entries fit one file and one topology. */
static enum lq_status expect_room(struct lilyq *run,
                                  const struct lq_import *import)
{
    const struct lq_place place = {.file = import->live->source};
    const size_t entries = import->entries.count - import->obstacles;
    const size_t buckets = count_buckets(import);
    const bool many = entries > LQ_ENTRIES_MAX;

    return !many && buckets <= LQ_MAX_BUCKETS
               ? LQ_OK
               : lq_error(
                     &run->diags, &place,
                     "%s to import, over the limit of %zu for one "
                     "topology: choose queues with '--queue'",
                     many ? lq_counted(&run->arena, entries, "entry")
                          : lq_counted(&run->arena, buckets, "retry bucket"),
                     many ? LQ_ENTRIES_MAX : (size_t)LQ_MAX_BUCKETS);
}

/* Plans the text itself, so that what is compared is what the user gets. */
static enum lq_status plan(struct lilyq *run)
{
    static const char name[] = "imported entries";
    enum lilyq_status status = lilyq_load_text(
        run, name, run->imported, strlen(run->imported), LILYQ_INPUT_INI);

    if (status == LILYQ_OK) {
        status = lilyq_plan(run);
    }
    return (enum lq_status)status;
}

/* How many entries have no finding that counts as drift. */
static size_t count_adopted(const struct lilyq *run)
{
    const struct lq_diff *const diff = &run->drift.diff;
    const struct lq_logical *last = NULL;
    size_t count = run->topology->logical_count;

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

/* Leaves out what is not asked for. */
static enum lq_status choose(struct lilyq *run,
                             const struct lilyq_import_options *options,
                             struct lq_import *import)
{
    const struct lq_place place = {.file = import->live->source};
    const char *const missing = options && options->queues
                                    ? lq_import_select(import, options->queues)
                                    : NULL;

    return missing
               ? lq_error(&run->diags, &place,
                          "no queue '%s' has retries or dead letters", missing)
               : LQ_OK;
}

static enum lq_status derive(struct lilyq *run, const struct lq_live *live,
                             enum lilyq_source_kind kind,
                             const struct lilyq_import_options *options,
                             struct lilyq_imported *out)
{
    struct lq_import import;
    enum lq_status status = expect_whole(run, live);

    if (status == LQ_OK) {
        status = lq_import_find(live, lq_pcre_matcher(&run->arena), &run->arena,
                                &import);
    }
    if (status == LQ_OK) {
        status = expect_entries(run, &import);
    }
    if (status == LQ_OK) {
        status = choose(run, options, &import);
    }
    if (status == LQ_OK) {
        status = expect_room(run, &import);
    }
    if (status != LQ_OK) {
        return status;
    }
    run->imported = lq_import_text(&import);
    run->imports_part = options && options->queues;
    status = plan(run);
    if (status == LQ_OK) {
        status = lq_session_compare(run, live, kind, &out->drift);
    }
    if (status == LQ_OK) {
        out->entries = run->topology->logical_count;
        out->adopted = count_adopted(run);
        out->impossible = import.obstacles;
    }
    return status;
}

enum lilyq_status lilyq_import(struct lilyq *run,
                               const struct lilyq_source *source,
                               const struct lilyq_import_options *options,
                               const struct lilyq_hooks *hooks,
                               struct lilyq_imported *out)
{
    const size_t first = run->diags.items.count;
    struct lq_live live = {0};
    enum lq_status status = LQ_OK;

    *out = (struct lilyq_imported){.entries = 0};
    if (run->stage != LQ_STAGE_LOADING || run->config.entries.count > 0) {
        status = lq_error(&run->diags, NULL, "an import needs a new run");
    } else {
        status = read_source(run, source, hooks, &live);
    }
    if (status == LQ_OK) {
        status = derive(run, &live,
                        source->definitions ? LILYQ_SOURCE_DEFINITIONS
                                            : LILYQ_SOURCE_MANAGEMENT,
                        options, out);
    }
    if (status != LQ_OK) {
        run->imported = NULL;
    }
    return lq_session_end(run, first, status);
}

enum lilyq_status lilyq_render_import(struct lilyq *run,
                                      const struct lilyq_sink *sink)
{
    const size_t first = run->diags.items.count;
    enum lq_status status = LQ_OK;

    if (!run->imported) {
        status = lq_error(&run->diags, NULL, "nothing was imported yet");
    } else if (sink->write(sink->data, run->imported, strlen(run->imported))) {
        status = LQ_IO;
    }
    return lq_session_end(run, first, status);
}
