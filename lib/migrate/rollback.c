#include "migrate/rollback.h"

#include "migrate/execute.h"

/* Locks the entries of the failed run, and no others are touched. */
static enum lq_status claim_entries(const struct lq_rollback *rollback,
                                    struct lq_session *session, bool *chosen)
{
    const struct lq_array *const list = &rollback->migration->entries;
    const struct lq_logical *const *const entries = list->items;
    enum lq_status status = LQ_OK;

    for (size_t i = 0; i < list->count && status == LQ_OK; ++i) {
        chosen[entries[i] - rollback->plan->logicals] = true;
        if (rollback->lock_holder) {
            status = lq_session_lock(session, entries[i]->dead_letter_queue,
                                     rollback->lock_holder);
        }
    }
    return status;
}

static enum lq_status restore_service(struct lq_rollback *rollback,
                                      struct lq_session *session)
{
    struct lq_arena *const arena = session->diags->arena;
    bool *const chosen =
        lq_alloc_array(arena, rollback->plan->logical_count, sizeof(bool));
    const struct lq_migration_input input = {.plan = rollback->plan,
                                             .chosen = chosen,
                                             .live = &session->live,
                                             .rollback = true};
    struct lq_migration back;
    struct lq_execution execution = {
        .session = session, .steps = &back.steps, .rollback = true};
    enum lq_status status =
        chosen ? claim_entries(rollback, session, chosen) : LQ_NOMEM;

    if (status == LQ_OK) {
        status = lq_migration_plan(&input, arena, &back);
    }
    if (status == LQ_OK) {
        status = lq_execute(&execution);
    }
    rollback->in_service = execution.in_service;
    rollback->moved = execution.moved;
    rollback->duplicates = execution.duplicates;
    return status;
}

void lq_roll_back(struct lq_rollback *rollback)
{
    struct lilyq_hooks hooks = *rollback->failed->hooks;
    struct lq_session session = {.settings = rollback->failed->settings,
                                 .hooks = &hooks,
                                 .diags = rollback->failed->diags};
    enum lq_status status = LQ_OK;

    hooks.stop = NULL;
    hooks.progress = NULL;
    if (hooks.notice) {
        hooks.notice(hooks.data, "cannot finish; rolling back");
    }
    lq_session_close(rollback->failed);
    status = lq_session_open(&session);
    if (status == LQ_OK) {
        status = restore_service(rollback, &session);
    }
    lq_session_close(&session);
    lq_arena_note(session.diags->arena, status);
    rollback->complete = status == LQ_OK;
}
