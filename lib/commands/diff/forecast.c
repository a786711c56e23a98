#include "commands/diff/forecast.h"

#include "change/migrate/rename.h"
#include "change/prune/vhost.h"
#include "change/steps/deployed.h"
#include "core/base/scratch.h"
#include "core/model/removal.h"
#include "core/routing/graph.h"

/* Gives the queues of `deployed` what lq_live_deployed() does not carry over.
 */
static void keep_consumers(const struct lq_live *migrated,
                           const struct lq_live *deployed)
{
    for (size_t i = 0; i < migrated->queues.count; ++i) {
        const struct lq_live_queue *const now = lq_live_queue_at(migrated, i);
        struct lq_live_queue *const then = lq_live_queue(deployed, now->name);

        then->consumers = now->consumers;
        then->old_name = now->old_name;
    }
}

struct lq_forecast lq_forecast_offline(struct lq_prune_case about,
                                       const struct lq_topology *part,
                                       const struct lq_array *renames)
{
    struct lq_arena *const arena = about.live->arena;
    const bool has_figures = lq_live_has(about.live, LQ_LIVE_HAS_FIGURES);
    struct lq_forecast out = {.retained.items.item_size =
                                  sizeof(struct lq_step)};
    struct lq_migration_input input = {.plan = part, .live = about.live};
    struct lq_migration migration;
    struct lq_live migrated = *about.live;
    struct lq_arena scratch = lq_scratch_of(arena); /* for the next two */
    struct lq_live deployed;
    struct lq_queue_graph former;
    struct lq_diags unheard;
    enum lq_status status = LQ_OK;

    lq_diags_init(&unheard, arena);
    if (renames) {
        lq_renames_find(renames, &input, &unheard);
        status = lq_migration_plan(&input, arena, &migration);
    }
    if (status == LQ_OK && renames) {
        status = lq_live_take_steps(&migrated, &migration.steps);
    }
    if (status == LQ_OK) {
        migrated.arena = &scratch;
        status = lq_live_deployed(part, &migrated, &deployed);
        deployed.arena = arena;
    }
    about.trusts_counts = has_figures && !about.predicts;
    about.predicts = !about.trusts_counts;
    if (status == LQ_OK) {
        keep_consumers(&migrated, &deployed);
        status = lq_queue_graph_build(about.live, &scratch, &former);
    }
    about.former = &former;
    about.original = about.live;
    about.live = &deployed;
    about.renames = out.renames = input.renames;
    about.retained = &out.retained;
    if (status == LQ_OK) {
        status = lq_prune(&about, &unheard, &out.steps);
    }
    if (status == LQ_OK) {
        status = lq_prune_ended_policies(&about, &out.steps);
    }
    lq_arena_free(&scratch);
    lq_arena_note(arena, status);
    out.passes = status == LQ_OK;
    /* a doubtful count keeps an object, which is retained or gets a warning */
    out.is_certain =
        !has_figures || (out.retained.items.count + unheard.items.count == 0 &&
                         !lq_has_removals(about.plan));
    return out;
}
