#include "compare/import/read.h"

#include "compare/import/policies.h"
#include "core/base/text.h"
#include "plan/entries/load.h"

/* Without queues or bindings, nothing shows where messages go. */
static enum lq_status expect_whole(struct lq_diags *diags,
                                   const struct lq_live *live)
{
    static const struct {
        enum lq_live_part part;
        const char *name;
    } wanted[] = {{LQ_LIVE_HAS_QUEUES, "queues"},
                  {LQ_LIVE_HAS_EXCHANGES, "exchanges"},
                  {LQ_LIVE_HAS_BINDINGS, "bindings"}};
    const struct lq_place place = {.file = live->source};

    for (size_t i = 0; i < LQ_COUNT_OF(wanted); ++i) {
        if (!lq_live_has(live, wanted[i].part)) {
            return lq_error(diags, &place,
                            "definitions must have '%s' to import from them",
                            wanted[i].name);
        }
    }
    return LQ_OK;
}

/* Whether the entries fit one file and one topology. */
static enum lq_status expect_room(struct lq_diags *diags,
                                  const struct lq_import *import)
{
    const struct lq_place place = {.file = import->live->source};
    const size_t entries = import->entries.count - import->obstacles;
    const bool many = entries > LQ_ENTRIES_MAX;
    struct lq_import_entry *const *const all = import->entries.items;
    size_t buckets = 0;

    for (size_t i = 0; i < import->entries.count; ++i) {
        buckets += all[i]->obstacle ? 0 : all[i]->buckets;
    }
    return !many && buckets <= LQ_MAX_BUCKETS
               ? LQ_OK
               : lq_error(
                     diags, &place,
                     "%s to import, over the limit of %zu for one "
                     "topology: choose queues with '--queue'",
                     many ? lq_counted(diags->arena, entries, "entry")
                          : lq_counted(diags->arena, buckets, "retry bucket"),
                     many ? LQ_ENTRIES_MAX : (size_t)LQ_MAX_BUCKETS);
}

enum lq_status lq_import_read(const struct lq_live *live,
                              const char *const *queues, struct lq_diags *diags,
                              struct lq_import *out)
{
    const struct lq_place place = {.file = live->source};
    enum lq_status status = expect_whole(diags, live);

    if (status == LQ_OK) {
        status = lq_import_find(live, diags->arena, out);
    }
    if (status != LQ_OK) {
        return status;
    }
    if (live->queues.count == 0) {
        return lq_error(diags, &place, "vhost '%s' has no queues", live->vhost);
    }
    if (out->entries.count == 0) {
        return lq_error(
            diags, &place,
            "vhost '%s' has nothing to import: no retries or "
            "dead letters in %s; plan, diff and apply take a "
            "definitions file as it is, such as 'lilyq export' prints",
            live->vhost, lq_counted(diags->arena, live->queues.count, "queue"));
    }
    const char *const missing = queues ? lq_import_select(out, queues) : NULL;
    if (missing) {
        return lq_error(diags, &place,
                        "no queue '%s' has retries or dead letters", missing);
    }
    lq_import_policies(out);
    for (size_t i = 0; i < out->disagreements.count; ++i) {
        lq_warning(diags, &place, "%s",
                   (const char *)lq_array_pointer(&out->disagreements, i));
    }
    return expect_room(diags, out);
}
