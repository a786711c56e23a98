#include "messages/transfer/rescue_mark.h"

#include "core/base/text.h"
#include "core/model/names.h"
#include "core/state/planned.h"

#include <string.h>

#define FORMER_KEY "lilyq-aside " /* PATH */
#define MARK_PREFIX LQ_ROAD_PREFIX "lilyq-rescue-"

const char *lq_rescue_mark_name(const char *path, struct lq_arena *arena)
{
    const char *const slash = strrchr(path, '/');

    return lq_name_join(arena, LQ_ROAD_PREFIX, slash ? slash + 1 : path);
}

bool lq_is_rescue_file(const char *path, struct lq_arena *arena)
{
    return path && lq_has_prefix(lq_rescue_mark_name(path, arena), MARK_PREFIX);
}

const char *lq_rescue_marked_queue(const struct lq_live_exchange *exchange)
{
    const struct lq_live_argument *const queue =
        lq_live_argument(&exchange->arguments, LQ_RESCUE_QUEUE_ARGUMENT);

    return queue && lq_has_prefix(exchange->name, MARK_PREFIX) ? queue->text
                                                               : NULL;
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

static bool exists(const struct lq_session *session,
                   const struct lq_exchange *mark)
{
    return session->surveyed
               ? lq_live_exchange(&session->live, mark->name) != NULL
               : is_granted(session, (struct lq_request){LQ_CHECK_EXCHANGE,
                                                         {.exchange = mark}});
}

static void warn_of_mark(const struct lq_session *session, const char *mark)
{
    lq_warning(session->diags, NULL,
               "diff and sync still report rescue file '%s': if all its "
               "messages are back, delete exchange '%s'",
               mark + strlen(LQ_ROAD_PREFIX), mark);
}

void lq_rescue_unmark(struct lq_session *session, const char *path)
{
    struct lq_arena *const arena = session->diags->arena;
    const struct lq_exchange mark = {.name = lq_rescue_mark_name(path, arena)};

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
        exists(session, &mark)) {
        warn_of_mark(session, mark.name);
    }
}

void lq_rescue_restored(struct lq_session *session, const char *path,
                        const char *queue, bool is_whole)
{
    const struct lq_exchange mark = {
        .name = lq_rescue_mark_name(path, session->diags->arena)};
    /* a file of another name may be a part of a rescue file */
    const bool is_rescue_file =
        lq_has_prefix(mark.name, MARK_PREFIX) &&
        strlen(mark.name) == strlen(MARK_PREFIX "XXXXXX");

    if (is_rescue_file && is_whole) {
        lq_rescue_unmark(session, path);
    } else if (is_rescue_file && exists(session, &mark)) {
        warn_of_mark(session, mark.name);
    }
    for (size_t i = 0; !is_rescue_file && i < session->live.exchanges.count;
         ++i) {
        const struct lq_live_exchange *const at =
            lq_live_exchange_at(&session->live, i);

        if (lq_str_equal_or_null(lq_rescue_marked_queue(at), queue)) {
            warn_of_mark(session, at->name);
        }
    }
}
