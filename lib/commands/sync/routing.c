/* Checks the state that a run leaves: its routing, and the errors of lint. */
#include "commands/sync/run.h"

#include "broker/read/status.h"
#include "change/loss/empty_keys.h"
#include "change/loss/neighbours.h"
#include "change/steps/routing.h"
#include "compare/lint/introduced.h"
#include "core/base/scratch.h"

/* Refuses the unbinds with which Khepri would end the routing of a kept
 * binding. */
static enum lq_status check_unbinds(struct lq_steps_run *run,
                                    const struct lq_run_part *deletions,
                                    const struct lq_live *after)
{
    enum lq_live_flag has_khepri = LQ_LIVE_NO;

    if (!lq_broker_may(lq_version_of(deletions->before.version),
                       LQ_DOES_KHEPRI_UNBINDS_BY_KEY)) {
        return LQ_OK;
    }
    const struct lq_steps unbinds =
        lq_unbinds_of_kept_keys(&deletions->steps, after);
    const enum lq_status status =
        unbinds.items.count > 0
            ? lq_live_ask_khepri(run->survey.client->management, &has_khepri)
            : LQ_OK;

    for (size_t i = 0;
         status == LQ_OK && has_khepri != LQ_LIVE_NO && i < unbinds.items.count;
         ++i) {
        lq_error(run->diags, NULL,
                 "cannot %s: before RabbitMQ 4.2, Khepri then also stops "
                 "routing by the binding that differs only in its arguments%s",
                 lq_step_text(lq_step_at(&unbinds, i), after->arena),
                 has_khepri == LQ_LIVE_YES
                     ? ""
                     : ", and the management API does not show this user "
                       "whether the broker uses Khepri");
        lq_way_out(run->diags, "keep the binding");
        lq_way_out(run->diags, "see 'A binding differs only in its arguments' "
                               "in lilyq-removal(7)");
        run->refused = true;
    }
    return status;
}

/* Whether steps replace an exchange, or may give it another policy. */
static bool may_change_exchanges(const struct lq_steps *steps)
{
    for (size_t i = 0; i < steps->items.count; ++i) {
        const struct lq_step *const step = lq_step_at(steps, i);

        if (step->change || step->policy ||
            step->kind == LQ_STEP_DELETE_POLICY) {
            return true;
        }
    }
    return false;
}

static enum lq_status check_vhost(struct lq_steps_run *run,
                                  const struct lq_vhost_pair *pair,
                                  struct lq_introduced *errors)
{
    const struct lq_vhost *const vhost = &pair->now;
    const struct lq_prediction *const prediction =
        lq_run_prediction(run, vhost->name);

    if (!prediction) {
        const struct lq_run_part *const migrated =
            lq_run_part_in(run, vhost->name, true);
        const struct lq_live *const live =
            migrated ? &migrated->before : lq_run_reading(run, vhost);

        if (!run->migrate || !live || !live->arena) {
            return LQ_OK;
        }
        /* without steps, lint only warns of the errors that the broker has */
        return lq_introduced_find(errors, vhost, live, live);
    }
    const struct lq_run_part *const deletions =
        lq_run_part_in(run, vhost->name, false);
    const struct lq_live *const before = &prediction->before;
    const bool owns_vhost = run->prune && run->prune->owns_vhost;
    struct lq_live after = prediction->after;

    after.arena = run->diags->arena;
    if (!owns_vhost && may_change_exchanges(&prediction->steps)) {
        run->refused |= lq_refuse_lost_routes(vhost->all, pair->before, before,
                                              &after, run->diags);
    }
    if (run->migrate) {
        run->refused |=
            lq_refuse_empty_keys(vhost->all, before, &after, run->diags);
    }
    const enum lq_status status =
        lq_introduced_find(errors, vhost, before, &after);

    return status == LQ_OK && deletions ? check_unbinds(run, deletions, &after)
                                        : status;
}

enum lq_status lq_run_check_routing(struct lq_steps_run *run)
{
    const struct lq_array pairs =
        lq_survey_pairs(&run->survey, &run->wanted, run->plan.against);
    struct lq_introduced errors = {.wanted = &run->wanted,
                                   .diags = run->diags,
                                   .only_deletes = !run->migrate};
    struct lq_arena scratch = lq_scratch_of(run->diags->arena);
    enum lq_status status = LQ_OK;

    run->diags->arena = &scratch; /* only the problems outlast the checks */
    for (size_t i = 0; i < pairs.count && status == LQ_OK; ++i) {
        const struct lq_vhost_pair *const pair = lq_array_at(&pairs, i);

        run->diags->vhost = pair->now.name;
        status = check_vhost(run, pair, &errors);
    }
    run->diags->vhost = NULL;
    run->refused |= lq_introduced_refuse(&errors);
    run->diags->arena = scratch.outer;
    lq_arena_free(&scratch);
    return lq_arena_status(run->diags->arena, status);
}
