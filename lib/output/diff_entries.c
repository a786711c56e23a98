/* Lets one finding stand for a whole entry, in the short text of a diff. */
#include "output/diff.h"

#include "core/base/ascii.h"
#include "core/base/text.h"
#include "core/model/names.h"

/* The findings about the queues of one entry that come or go. */
struct entry_findings {
    const struct lq_finding *main;
    bool has_dlq;
    size_t objects[LQ_BINDING + 1]; /* that its line stands for, by kind */
    bool lacks_count;               /* of some queue */
    uint64_t messages;              /* in all its queues */
    uint64_t consumers;             /* the same */
};

/* The finding about one of these queues. */
struct queue_findings {
    struct entry_findings *entry;
    size_t bindings; /* how many findings are about bindings to the queue */
};

/*
 * Tells a name apart by its vhost, and by whether the finding's object comes or
 * goes. NULL if the finding says something else.
 */
static const char *key_of(const struct lq_finding *finding, const char *name,
                          struct lq_arena *arena)
{
    const unsigned mender = lq_finding_mender(finding);
    const bool comes = mender == LILYQ_MENDS_APPLY && finding->logical;
    const bool goes = mender == LILYQ_MENDS_PRUNE ||
                      finding->code == LQ_OBJECT_NEEDED ||
                      finding->code == LQ_QUEUE_RETIRED;

    return (comes || goes) && finding->resource <= LQ_BINDING &&
                   !finding->to_exchange
               ? lq_format(arena, "%d%s\n%s", comes,
                           finding->vhost ? finding->vhost : "", name)
               : NULL;
}

/* Adds a queue to its entry, and returns that entry; NULL when out of memory.
 */
static struct entry_findings *add_queue(struct lq_map *entries,
                                        const struct lq_finding *queue)
{
    struct lq_arena *const arena = entries->arena;
    const char *const name = lq_name_entry(queue->name, arena);
    struct entry_findings *const entry = lq_map_keep(
        entries, key_of(queue, name, arena), lq_alloc(arena, sizeof(*entry)));

    if (entry) {
        entry->main = lq_str_equal(name, queue->name) ? queue : entry->main;
        entry->has_dlq |=
            lq_ascii_has_suffix(queue->name, LQ_DEAD_LETTER_QUEUE_SUFFIX);
        entry->lacks_count |= !queue->counted;
        entry->messages += queue->messages;
        entry->consumers += queue->consumers;
        ++entry->objects[LQ_QUEUE];
    }
    return entry;
}

/* Returns a struct queue_findings for the key_of() each such queue. */
static struct lq_map find_queues(const struct lq_diff *diff,
                                 struct lq_arena *arena)
{
    struct lq_map queues = {.arena = arena};
    struct lq_map entries = queues;

    for (size_t i = 0; i < diff->findings.count; ++i) {
        const struct lq_finding *const at = lq_diff_at(diff, i);
        const char *const key = key_of(at, at->name, arena);

        if (!key || at->resource == LQ_EXCHANGE) {
            continue;
        }
        struct queue_findings *const queue =
            lq_map_keep(&queues, key, lq_alloc(arena, sizeof(*queue)));
        if (queue && at->binding) {
            ++queue->bindings;
        } else if (queue) {
            queue->entry = add_queue(&entries, at);
        }
    }
    return queues;
}

static bool is_whole(const struct entry_findings *entry)
{
    if (!entry || !entry->main || !entry->has_dlq) {
        return false;
    }
    const enum lilyq_finding kind = lq_finding_kind(entry->main->code);

    return kind == LILYQ_MISSING ? entry->objects[LQ_QUEUE] ==
                                       entry->main->logical->bucket_count + 2
                                 : kind == LILYQ_UNEXPECTED;
}

/*
 * Sets, for each finding, the whole entry that stands for it. An entry gives a
 * queue one binding, so a queue with several keeps a line for each.
 */
static void assign(const struct lq_diff *diff, struct lq_arena *arena,
                   struct entry_findings **out)
{
    const struct lq_map queues = find_queues(diff, arena);
    struct lq_map sources = {.arena = arena}; /* an entry by each exchange */

    for (size_t i = 0; i < diff->findings.count; ++i) {
        const struct lq_finding *const at = lq_diff_at(diff, i);
        const char *const key = key_of(at, at->name, arena);
        const struct queue_findings *const queue =
            key && at->resource != LQ_EXCHANGE ? lq_map_get(&queues, key)
                                               : NULL;

        if (!queue || !is_whole(queue->entry) ||
            (at->binding && queue->bindings > 1)) {
            continue;
        }
        out[i] = queue->entry;
        if (at->binding) {
            ++out[i]->objects[LQ_BINDING];
            lq_map_keep(&sources, key_of(at, at->binding->source, arena),
                        out[i]);
        }
    }
    for (size_t i = 0; i < diff->findings.count; ++i) {
        const struct lq_finding *const at = lq_diff_at(diff, i);
        const char *const key =
            at->resource == LQ_EXCHANGE ? key_of(at, at->name, arena) : NULL;

        if (key && (out[i] = lq_map_get(&sources, key))) {
            ++out[i]->objects[LQ_EXCHANGE];
        }
    }
}

struct lq_diff lq_diff_by_entry(const struct lq_diff *diff,
                                struct lq_arena *arena)
{
    struct entry_findings **const entries =
        lq_alloc_array(arena, diff->findings.count, sizeof(void *));
    struct lq_diff out = {.counts = {0}};

    if (!entries) {
        return *diff;
    }
    assign(diff, arena, entries);
    for (size_t i = 0; i < diff->findings.count; ++i) {
        const struct entry_findings *const entry = entries[i];
        struct lq_finding shown = *lq_diff_at(diff, i);

        if (entry && entry->main != lq_diff_at(diff, i)) {
            continue;
        }
        if (entry) {
            shown.entry_objects = lq_resources_text(
                entry->objects, LQ_COUNT_OF(entry->objects), arena);
            shown.counted = !entry->lacks_count;
            shown.messages = entry->messages;
            shown.consumers = entry->consumers;
        }
        lq_diff_add(&out, &shown, arena);
    }
    return out;
}
