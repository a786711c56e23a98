#include "change/prune/buckets.h"

#include "change/prune/deletions.h"
#include "change/prune/retire.h"
#include "change/prune/unwanted.h"
#include "compare/findings/verdict.h"
#include "core/base/text.h"
#include "core/state/planned.h"

/* The name of a bucket's main queue; NULL for any other queue. */
static const char *entry_of(const char *queue, struct lq_arena *arena)
{
    size_t length = 0;
    uint64_t delay = 0;

    return lq_name_is_bucket(queue, &length, &delay)
               ? lq_strndup(arena, queue, length)
               : NULL;
}

struct lq_array lq_entries_with_new_buckets(const struct lq_prune_case *about)
{
    struct lq_arena *const arena = about->live->arena;
    struct lq_array names = {.item_size = sizeof(const char *)};

    for (size_t i = 0; about->postponed && i < about->plan->queue_count; ++i) {
        const char *const name = about->plan->queues[i].name;
        const char *const entry =
            lq_live_queue(about->original, name) ? NULL : entry_of(name, arena);

        if (entry && lq_live_queue(about->original, entry)) {
            lq_array_add(&names, &entry, arena);
        }
    }
    return names;
}

/* Whether a finding's object is to be deleted, and is of no retired queue. */
static bool would_go(const struct lq_prune_case *about,
                     const struct lq_finding *finding)
{
    return finding->verdict == LQ_VERDICT_DELETE &&
           !lq_is_retired(about, finding->name) &&
           !lq_was_retired(about, finding->name);
}

static void postpone(const struct lq_prune_case *about,
                     const struct lq_finding *finding)
{
    struct lq_step step = lq_deletion_of(finding, about->vhost);

    step.why = "consumers may have the former delays until the next sync";
    lq_steps_add(about->postponed, &step, about->live->arena);
}

/* Whether the run binds the key of a binding to another queue. */
static bool key_moves(const struct lq_prune_case *about,
                      const struct lq_binding *binding)
{
    for (size_t i = 0; i < about->plan->binding_count; ++i) {
        const struct lq_binding *const at = &about->plan->bindings[i];

        if (lq_str_equal(at->source, binding->source) &&
            lq_str_equal(at->routing_key, binding->routing_key) &&
            lq_live_is_bound(about->original, at) == LQ_LIVE_NO) {
            return true;
        }
    }
    return false;
}

/*
 * Whether a consumer that retries through a former bucket needs a binding: to
 * a bucket, to its dead-letter queue, or back from that bucket. A key that
 * moves cannot stay, or both queues would get each message.
 */
static bool serves_bucket(const struct lq_prune_case *about,
                          const struct lq_binding *binding, const char *bucket)
{
    struct lq_arena *const arena = about->live->arena;
    const char *const entry = lq_name_entry(bucket, arena);

    if (!lq_str_equal(binding->destination, entry)) {
        return lq_str_equal(lq_name_entry(binding->destination, arena), entry);
    }
    const struct lq_live_arguments *const arguments =
        &lq_live_queue(about->live, bucket)->arguments;
    const struct lq_live_argument *const exchange =
        lq_live_argument(arguments, "x-dead-letter-exchange");
    const struct lq_live_argument *const key =
        lq_live_argument(arguments, "x-dead-letter-routing-key");

    return exchange && key &&
           lq_str_equal_or_null(exchange->text, binding->source) &&
           lq_str_equal_or_null(key->text, binding->routing_key) &&
           !key_moves(about, binding);
}

/* Whether the object of a postponed deletion needs that of a finding. */
static bool needs(const struct lq_prune_case *about, const struct lq_step *step,
                  const struct lq_finding *finding)
{
    if (finding->binding) {
        return !step->binding && !finding->to_exchange &&
               serves_bucket(about, finding->binding, step->name);
    }
    return step->binding && lq_str_equal(step->binding->source, finding->name);
}

static void postpone_needed(const struct lq_prune_case *about,
                            const struct lq_diff *findings,
                            enum lq_resource resource)
{
    const size_t count = about->postponed->items.count;

    for (size_t i = 0; i < findings->findings.count; ++i) {
        const struct lq_finding *const at = lq_diff_at(findings, i);
        /* the names of entries are made for each pair */
        const struct lq_arena_mark mark = lq_arena_mark(about->live->arena);
        bool is_needed = false;

        for (size_t k = 0; at->resource == resource && !is_needed && k < count;
             ++k) {
            is_needed = needs(about, lq_step_at(about->postponed, k), at);
        }
        lq_arena_release(about->live->arena, &mark);
        if (is_needed && would_go(about, at)) {
            postpone(about, at);
        }
    }
}

void lq_postpone_buckets(const struct lq_prune_case *about,
                         struct lq_diff *findings)
{
    struct lq_arena *const arena = about->live->arena;
    const struct lq_array names = lq_entries_with_new_buckets(about);
    struct lq_map consumed = {.arena = arena};

    for (size_t i = 0; i < names.count; ++i) {
        const struct lq_live_queue *const queue =
            lq_live_queue(about->live, lq_array_pointer(&names, i));

        if (queue && queue->consumers > 0) {
            lq_map_keep(&consumed, queue->name, queue);
        }
    }
    lq_array_init(&about->postponed->items, sizeof(struct lq_step));
    for (size_t i = 0; i < findings->findings.count; ++i) {
        const struct lq_finding *const at = lq_diff_at(findings, i);
        const char *const entry =
            at->resource == LQ_QUEUE ? entry_of(at->name, arena) : NULL;
        const struct lq_step step = {.kind = LQ_STEP_DELETE_QUEUE,
                                     .name = at->name,
                                     .vhost = about->vhost};

        /* what the plan has left stays, though the consumer has gone since */
        if (entry && would_go(about, at) &&
            lq_live_queue(about->live, at->name) &&
            (lq_map_get(&consumed, entry) ||
             (lq_prune_unlisted(about, &step, arena) &&
              lq_queue_named(about->plan, entry) &&
              lq_prune_chooses(about, at->name, arena)))) {
            postpone(about, at);
        }
    }
    postpone_needed(about, findings, LQ_BINDING);
    postpone_needed(about, findings, LQ_EXCHANGE);
    lq_diff_remove_postponed(findings, about->postponed, arena);
}

void lq_diff_remove_postponed(struct lq_diff *findings,
                              const struct lq_steps *postponed,
                              struct lq_arena *arena)
{
    if (postponed->items.count == 0) {
        return;
    }
    const struct lq_map ids = lq_deletions_by_id(postponed, arena);

    for (size_t i = 0; i < findings->findings.count; ++i) {
        struct lq_finding *const at = lq_array_at(&findings->findings, i);

        if (at->verdict != LQ_VERDICT_NONE && at->resource != LQ_VHOST) {
            const struct lq_step step = lq_deletion_of(
                at, at->vhost ? at->vhost : lq_step_at(postponed, 0)->vhost);

            if (lq_map_get(&ids, lq_step_id(&step, arena))) {
                at->verdict = LQ_VERDICT_UNSAID;
            }
        }
    }
    lq_diff_remove(findings, LQ_VERDICT_UNSAID, NULL, arena);
}
