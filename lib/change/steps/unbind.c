/*
 * queue.unbind removes a binding only if its arguments have the same AMQP
 * types, such as the width of an integer, and succeeds either way. The
 * management API hides the types, but can delete a binding that it lists.
 */
#include "change/steps/stage.h"

#include "broker/url.h"
#include "change/steps/demand.h"
#include "core/base/text.h"
#include "core/state/object.h"
#include "core/state/planned.h"

#define ANSWER_MILLIS 5000 /* for requests that are sent together */

/* The lq_live_binding_id() of an element of a list of bindings. */
static const char *listed_id(const json_t *object, struct lq_session *session)
{
    struct lq_arena *const arena = session->diags->arena;
    struct lq_diags unheard; /* the guard reads the same, and reports it */
    struct lq_intake intake = {.live = &session->live, .check.diags = &unheard};
    struct lq_live_binding binding = {.source = NULL};

    lq_diags_init(&unheard, arena);
    lq_read_binding(&intake, object, &binding);
    lq_live_order(&binding.arguments);
    return lq_check_ok(&intake.check) ? lq_live_binding_id(&binding, arena)
                                      : "";
}

/* Deletes the bindings at `path` whose ids are in a set. */
static enum lq_status delete_listed(struct lq_session *session,
                                    const char *path, const struct lq_map *ids)
{
    struct lq_arena *const arena = session->diags->arena;
    json_t *list = NULL;
    enum lq_status status =
        lq_management_json(session->management, path, LQ_JSON_IF_OK, &list);

    for (size_t i = 0; i < json_array_size(list) && status == LQ_OK; ++i) {
        const json_t *const object = json_array_get(list, i);
        const char *const key = lq_json_get_text(object, "properties_key", "");

        if (lq_map_get(ids, listed_id(object, session))) {
            status = lq_management_remove(
                session->management,
                lq_format(arena, "%s/%s", path, lq_url_encode(arena, key)));
        }
    }
    return status;
}

enum lq_status lq_unbind_remaining(const struct lq_stage *stage)
{
    struct lq_session *const session = stage->execution->session;
    struct lq_arena *const arena = session->diags->arena;
    struct lq_map ids = {.arena = arena};
    struct lq_map paths = {.arena = arena};
    enum lq_status status = LQ_OK;

    for (size_t i = 0; i < stage->count; ++i) {
        lq_map_keep(&ids, lq_planned_binding_id(stage->steps[i].binding, arena),
                    &ids);
    }
    for (size_t i = 0; i < stage->count && session->surveyed && status == LQ_OK;
         ++i) {
        const struct lq_binding *const binding = stage->steps[i].binding;
        const char *const path =
            lq_format(arena, "bindings/%s/e/%s/%s/%s",
                      lq_url_encode(arena, session->connection.vhost),
                      lq_url_encode(arena, binding->source),
                      binding->to_exchange ? "e" : "q",
                      lq_url_encode(arena, binding->destination));

        if (binding->argument_count > 0 && !lq_map_get(&paths, path)) {
            lq_map_keep(&paths, path, &paths);
            status = delete_listed(session, path, &ids);
        }
    }
    return lq_arena_status(arena, status);
}

static const char *bindings_path(struct lq_session *session, const char *queue)
{
    struct lq_arena *const arena = session->diags->arena;

    return lq_format(arena, "queues/%s/%s/bindings",
                     lq_url_encode(arena, session->connection.vhost),
                     lq_url_encode(arena, queue));
}

/* Whether a list of bindings is missing, or has more than those for moves. */
static bool may_have_route(const json_t *list)
{
    bool found = !list;

    for (size_t i = 0; i < json_array_size(list); ++i) {
        const char *const source =
            lq_json_get_text(json_array_get(list, i), "source", "");

        found |= *source && !lq_name_is_road(source);
    }
    return found;
}

enum lq_status lq_may_be_bound(struct lq_session *session, const char *queue,
                               bool *out)
{
    json_t *list = NULL;
    const enum lq_status status =
        session->surveyed ? lq_management_json(session->management,
                                               bindings_path(session, queue),
                                               LQ_JSON_IF_ANY, &list)
                          : LQ_OK;

    *out = may_have_route(list);
    return status;
}

enum lq_status lq_find_bound(const struct lq_stage *stage, bool *out)
{
    struct lq_session *const session = stage->execution->session;
    const bool sends = session->surveyed && stage->count > 1;
    const char *paths[LQ_EARLY_REQUESTS] = {NULL};
    enum lq_status status = LQ_OK;

    for (size_t i = 0; i < stage->count; ++i) {
        paths[i] = bindings_path(session, stage->steps[i].planned->name);
    }
    if (sends) {
        lq_management_send(session->management, paths, stage->count,
                           ANSWER_MILLIS);
    }
    for (size_t i = 0; i < stage->count && status == LQ_OK; ++i) {
        struct lq_response answer;

        if (sends &&
            lq_management_receive(session->management, paths[i], &answer) &&
            answer.status == 200) {
            out[i] =
                may_have_route(lq_response_try(&answer, session->diags->arena));
        } else {
            status = lq_may_be_bound(session, stage->steps[i].planned->name,
                                     &out[i]);
        }
    }
    return status;
}

static enum lq_status unbind_routes(const struct lq_stage *stage)
{
    struct lq_session *const session = stage->execution->session;
    struct lq_array bindings = {.item_size = sizeof(struct lq_binding)};

    for (const struct lq_step *step = stage->steps;
         step < stage->steps + stage->count; ++step) {
        const struct lq_array *const routes = &step->replaced->routes;

        for (size_t i = 0; i < routes->count; ++i) {
            const struct lq_binding binding =
                lq_route_binding(lq_array_at(routes, i), step);

            lq_array_add(&bindings, &binding, session->diags->arena);
        }
    }
    return session->diags->arena->failed
               ? LQ_NOMEM
               : lq_demand_bindings(session, LQ_UNBIND_QUEUE, bindings.items,
                                    bindings.count);
}

enum lq_status lq_unbind_again(const struct lq_stage *stage)
{
    enum lq_status status = LQ_OK;

    /* the unbind follows the reading closely, or it would hide a new binding */
    for (size_t at = 0; at < stage->count && status == LQ_OK;
         at += LQ_EARLY_REQUESTS) {
        const struct lq_stage some = {
            stage->execution, &stage->steps[at],
            lq_min_size(stage->count - at, LQ_EARLY_REQUESTS)};
        bool bound[LQ_EARLY_REQUESTS] = {false};

        status = lq_find_bound(&some, bound);
        status = status == LQ_OK ? unbind_routes(&some) : status;
        status = status == LQ_OK ? lq_count_waiting(&some) : status;
        for (size_t i = 0; i < some.count; ++i) {
            struct lq_queue_run *const run = lq_run_at(&some, i);

            if (bound[i] && run->waiting > run->checked) {
                stage->execution->duplicates += run->waiting - run->checked;
            }
            run->checked = run->waiting;
        }
    }
    return status;
}
