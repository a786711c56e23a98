#include "messages/transfer/rescue_mark.h"

#include "core/base/text.h"
#include "core/model/names.h"
#include "core/state/planned.h"

#include <string.h>

#define FORMER_KEY "lilyq-aside " /* PATH */

const char *lq_rescue_mark_name(const char *path, struct lq_arena *arena)
{
    const char *const slash = strrchr(path, '/');

    /* "lilyq-rescue-XXXXXX", without an extension that a user has added */
    return lq_format(arena, LQ_ROAD_PREFIX "%.19s", slash ? slash + 1 : path);
}

const char *lq_former_rescue_mark(const struct lq_live_binding *binding)
{
    return lq_name_is_road(binding->source) &&
                   lq_has_prefix(binding->routing_key, FORMER_KEY)
               ? binding->routing_key + strlen(FORMER_KEY)
               : NULL;
}

static bool is_granted(const struct lq_session *session,
                       struct lq_request request)
{
    const struct lq_diags before = *session->diags;
    struct lq_stages stages = {.broker = session->control,
                               .diags = session->diags,
                               .fail_when_blocked = true};
    struct lq_answer answer = {.kind = LQ_UNSENT};

    if (lq_stages_reserve(&stages, 1) == LQ_OK && !before.arena->failed) {
        lq_stages_add(&stages, request, &answer);
        lq_arena_note(before.arena, lq_stages_run(&stages, true));
    }
    lq_diags_excuse(session->diags, &before);
    return answer.kind == LQ_DONE;
}

void lq_rescue_unmark(struct lq_session *session, const char *path)
{
    struct lq_arena *const arena = session->diags->arena;
    const struct lq_exchange mark = {.name = lq_rescue_mark_name(path, arena)};

    if (!lq_has_prefix(mark.name, LQ_ROAD_PREFIX "lilyq-rescue-")) {
        return;
    }
    for (size_t i = 0; i < session->live.bindings.count; ++i) {
        const struct lq_live_binding *const at =
            lq_live_binding_at(&session->live, i);
        const char *const marked = lq_former_rescue_mark(at);

        if (marked &&
            lq_str_equal(lq_rescue_mark_name(marked, arena), mark.name)) {
            (void)is_granted(
                session, (struct lq_request){
                             LQ_UNBIND_QUEUE,
                             {.binding = lq_planned_binding_of(at, arena)}});
        }
    }
    /* the rescue files of the dlq commands have no mark */
    if (!is_granted(session, (struct lq_request){LQ_DELETE_EXCHANGE,
                                                 {.exchange = &mark}}) &&
        lq_live_exchange(&session->live, mark.name)) {
        lq_warning(session->diags, NULL,
                   "the messages are back, but diff and sync report them as "
                   "missing until somebody deletes exchange '%s'",
                   mark.name);
    }
}
