/* Previews the sync that a diff or a refused apply is about to advise. */
#include "commands/sync/run.h"

#include "core/policy/options.h"

/* Reads the files' renames, and adds those that `options` suggest. */
static enum lq_status read_renames(const struct lq_steps_run *run,
                                   const struct lq_sync_options *options)
{
    struct lq_array *const renames = &run->migrate->renames;
    const enum lq_status status =
        lq_renames_read(NULL, &run->wanted.first, run->diags, renames);

    for (size_t i = 0; i < options->renames.count; ++i) {
        const struct lq_rename *const pair = lq_array_at(&options->renames, i);

        if (!pair->in_file) {
            lq_array_add(renames, pair, run->diags->arena);
        }
    }
    return status;
}

/* Plans and ends a run. */
static struct lq_forecast forecast_of(struct lq_steps_run *run)
{
    struct lq_arena *const arena = run->diags->arena;
    const struct lq_steps none = {.items.item_size = sizeof(struct lq_step)};
    const enum lq_status status = lq_run_end(run, lq_run_plan(run));
    struct lq_forecast out = {.passes = status == LQ_OK,
                              .steps = none,
                              .retained = none,
                              .is_previewed = true,
                              .leaves_drift = run->leaves_drift};

    lq_arena_note(arena, status);
    for (size_t i = 0; i < run->plan.steps.items.count; ++i) {
        const struct lq_step *const step = lq_step_at(&run->plan.steps, i);

        if (step->prunes) {
            lq_steps_add(&out.steps, step, arena);
        }
    }
    for (size_t i = 0; i < run->parts.count; ++i) {
        const struct lq_run_part *const part = lq_part_at(run, i);
        const struct lq_steps first = lq_part_first_steps(part);

        lq_steps_add_all(&out.steps, &first, arena);
        lq_steps_add_all(&out.retained, &part->retained, arena);
        out.has_consumers |= part->session.ignored_consumers;
    }
    return out;
}

struct lq_forecast lq_sync_forecast(const struct lq_apply_request *request,
                                    const struct lq_sync_options *options,
                                    struct lq_arena *arena)
{
    const struct lilyq_policy_options *const policies =
        request->options->policies;
    struct lilyq_connection connection = *request->connection;
    const struct lilyq_hooks silent = {
        .stop = request->hooks ? request->hooks->stop : NULL,
        .data = request->hooks ? request->hooks->data : NULL};
    const struct lilyq_steps_options settings = {.dry_run = true,
                                                 .queues = options->only};
    struct lq_policy_wants wants;
    struct lq_diff_document drift = {0};
    struct lq_diags unheard;
    struct lq_sync sync = {
        .run = {.wanted = *request->wanted,
                .connection = &connection,
                .options = &settings,
                .hooks = &silent,
                .diags = &unheard,
                .drift = &drift,
                .owner = {.policies = policies,
                          .forces = request->forces_owner},
                .survey.is_forecast = true},
        .apply = *request,
        .migrate = {.policies = policies ? &wants : NULL,
                    .attach_millis = options->live ? LQ_ATTACH_MILLIS : 0,
                    .publishers_stopped = options->by_name,
                    .dry_run = true},
        .prune = {.only = options->only,
                  .policies = policies,
                  .owns_vhost = request->records.owns_vhosts || options->claims,
                  .prunes_entries = options->claims,
                  .accepting = lq_accepting_entries(request->wanted, arena)}};

    connection.wait_millis = 0;
    sync.apply.records.update_passwords = options->passwords;
    lq_diags_init(&unheard, arena);
    lq_sync_init(&sync);
    lq_run_init_plan(&sync.run, "sync", true);
    if (read_renames(&sync.run, options) != LQ_OK ||
        lq_drop_consent_read(request->expect_dropped, &unheard,
                             &sync.run.consent) != LQ_OK ||
        (policies &&
         lq_policy_wants_read_v2(policies, &unheard, &wants) != LQ_OK)) {
        return (struct lq_forecast){.passes = false};
    }
    return forecast_of(&sync.run);
}
