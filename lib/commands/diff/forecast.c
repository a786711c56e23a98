#include "commands/diff/forecast.h"

#include "change/migrate/rename.h"
#include "change/prune/vhost.h"
#include "change/steps/deployed.h"
#include "core/routing/graph.h"

/*
 * Gives `deployed` its own queues, with the consumers and former names of
 * `migrated`. Sync will count a queue that has no count here, and may find it
 * empty, so the limit of an agreement has to allow for its deletion.
 */
static void assume_counted(const struct lq_live *migrated,
                           struct lq_live *deployed)
{
    struct lq_arena *const arena = deployed->arena;
    const struct lq_live shared = *deployed;

    lq_array_init(&deployed->queues, sizeof(void *));
    lq_map_init(&deployed->queue_index, arena);
    for (size_t i = 0; i < shared.queues.count; ++i) {
        struct lq_live_queue *const queue =
            lq_clone(arena, lq_live_queue_at(&shared, i), sizeof(*queue));

        if (!queue) {
            return;
        }
        const struct lq_live_queue *const now =
            lq_live_queue(migrated, queue->name);
        if (now) {
            queue->consumers = now->consumers;
            queue->old_name = now->old_name;
        }
        queue->counted = true;
        lq_arena_note(arena, lq_live_add_queue(deployed, queue));
    }
}

struct lq_forecast lq_forecast_offline(struct lq_prune_case about,
                                       const struct lq_topology *part,
                                       const struct lq_array *renames)
{
    struct lq_arena *const arena = about.live->arena;
    struct lq_forecast out = {.retained.items.item_size =
                                  sizeof(struct lq_step)};
    struct lq_migration_input input = {.plan = part, .live = about.live};
    struct lq_migration migration;
    struct lq_live migrated = *about.live;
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
        status = lq_live_deployed(part, &migrated, &deployed);
    }
    about.predicts = !lq_live_has(about.live, LQ_LIVE_HAS_FIGURES);
    if (status == LQ_OK && !about.predicts) {
        assume_counted(&migrated, &deployed);
    }
    if (status == LQ_OK) {
        status = lq_queue_graph_build(about.live, arena, &former);
    }
    about.former = &former;
    about.original = about.live;
    about.live = &deployed;
    about.renames = input.renames;
    about.retained = &out.retained;
    if (status == LQ_OK) {
        status = lq_prune(&about, &unheard, &out.steps);
    }
    if (status == LQ_OK) {
        status = lq_prune_ended_policies(&about, &out.steps);
    }
    lq_arena_note(arena, status);
    out.passes = status == LQ_OK;
    return out;
}
