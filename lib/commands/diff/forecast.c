#include "commands/diff/forecast.h"

#include "change/migrate/rename.h"
#include "change/steps/deployed.h"
#include "compare/findings/verdict.h"

bool lq_depends_on_steps(const struct lq_finding *finding)
{
    /* without a list or a claim, only other leftovers tell whose it is */
    if (finding->code == LQ_EXCHANGE_ORPHANED) {
        return finding->verdict != LQ_VERDICT_NEIGHBOUR &&
               !(finding->evidence & (LQ_HAS_OWNER | LQ_OWNS_VHOST));
    }
    if (lq_finding_is_foreign(finding)) {
        return !finding->is_listed && !finding->accepted;
    }
    return finding->code == LQ_QUEUE_SHADOWED ||
           finding->code == LQ_EXCHANGE_SHADOWED ||
           finding->code == LQ_POLICY_SHADOWED ||
           (!finding->is_listed && (finding->code == LQ_BINDING_LEFT ||
                                    finding->code == LQ_BINDING_EXTRA));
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
    about.original = about.live;
    about.live = &deployed;
    about.renames = input.renames;
    about.retained = &out.retained;
    about.predicts = true;
    if (status == LQ_OK) {
        status = lq_prune(&about, &unheard, &out.steps);
    }
    lq_arena_note(arena, status);
    out.passes = status == LQ_OK;
    return out;
}
