#include "messages/transfer/poll.h"

#include "core/base/scratch.h"

static void enter(struct lq_arena *scratch, struct lq_diags *diags)
{
    *scratch = lq_scratch_of(diags->arena);
    diags->arena = scratch;
}

static enum lq_status leave(const struct lq_arena *scratch,
                            struct lq_diags *diags, enum lq_status status)
{
    diags->arena = scratch->outer;
    lq_arena_note(diags->arena, lq_arena_status(scratch, LQ_OK));
    lq_arena_note(diags->arena, lq_arena_status(diags->lasting, LQ_OK));
    return lq_arena_status(diags->arena, status);
}

void lq_scratch_enter(struct lq_scratch_arena *scratch,
                      const struct lq_session *session)
{
    scratch->diags = session->diags;
    enter(&scratch->arena, scratch->diags);
}

enum lq_status lq_scratch_leave(struct lq_scratch_arena *scratch,
                                enum lq_status status)
{
    lq_arena_free(&scratch->arena);
    return leave(&scratch->arena, scratch->diags, status);
}

struct lq_poll lq_poll_of(const struct lq_session *session, uint64_t millis,
                          uint64_t pause_millis)
{
    return (struct lq_poll){
        .session = session,
        .until = millis == LQ_NEVER ? LQ_NEVER : lq_now_millis() + millis,
        .pause_millis = pause_millis};
}

static void free_arena(void *arena)
{
    lq_arena_free(arena);
}

/* Frees the round before, and enters the scratch for the next. */
static enum lq_status renew_scratch(struct lq_poll *poll)
{
    struct lq_diags *const diags = poll->session->diags;

    if (!poll->scratch) {
        poll->scratch = lq_alloc(diags->arena, sizeof(*poll->scratch));
        if (!poll->scratch ||
            !lq_arena_defer(diags->arena, free_arena, poll->scratch)) {
            return LQ_NOMEM;
        }
    }
    lq_arena_free(poll->scratch);
    enter(poll->scratch, diags);
    return LQ_OK;
}

bool lq_poll_next(struct lq_poll *poll, enum lq_status *status)
{
    if (poll->scratch) {
        *status = leave(poll->scratch, poll->session->diags, *status);
    }
    if (*status != LQ_OK || poll->is_done) {
        return false;
    }
    if (poll->rounds > 0) {
        if (lq_now_millis() >= poll->until) {
            return false;
        }
        *status = lq_session_sleep(poll->session, poll->pause_millis);
        if (*status == LQ_OK && !poll->keeps_memory) {
            *status = renew_scratch(poll);
        }
    }
    poll->rounds += *status == LQ_OK;
    return *status == LQ_OK;
}
