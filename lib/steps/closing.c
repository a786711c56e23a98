#include "steps/closing.h"

#include "base/clock.h"
#include "base/hooks.h"
#include "base/text.h"
#include "broker/url.h"
#include "steps/closing_keys.h"
#include "transfer/depth.h"

#define SUBSCRIBE_MILLIS 2000 /* for a client that is back to consume */
#define POLL_MILLIS 500
#define CLOCK_SKEW_MILLIS 5000 /* assumed between lilyq and the broker */

static enum lq_status close_one(struct lq_session *session, const char *name,
                                const char *text)
{
    struct lq_arena *const arena = session->diags->arena;

    lq_hooks_notice(session->hooks,
                    lq_format(arena, "closing %s", lq_shown(arena, text)));
    return lq_management_remove(
        session->management,
        lq_format(arena, "connections/%s", lq_url_encode(arena, name)));
}

enum lq_status lq_close_connections(struct lq_session *session,
                                    struct lq_handover *handover,
                                    const struct lq_array *closings)
{
    enum lq_status status = LQ_OK;

    for (size_t i = 0; i < closings->count && status == LQ_OK; ++i) {
        const struct lq_closing *const closing = lq_array_pointer(closings, i);

        handover->closed = i > 0 ? lq_format(session->diags->arena, "%s, %s",
                                             handover->closed, closing->text)
                                 : closing->text;
        lq_map_keep(&handover->clients, closing->client, closing);
        status = close_one(session, closing->name, closing->text);
    }
    return status;
}

enum lq_status lq_close_cancelled(struct lq_session *session,
                                  const char *temporary)
{
    struct lq_array cancelled = {.item_size = sizeof(json_t *)};
    enum lq_status status = lq_cancelled_find(session, temporary, &cancelled);

    for (size_t i = 0; i < cancelled.count && status == LQ_OK; ++i) {
        const json_t *const found = lq_array_pointer(&cancelled, i);
        const char *const name = lq_json_get_text(found, "name", "");
        const char *const text =
            lq_format(session->diags->arena,
                      "connection '%s': an earlier attempt may have cancelled "
                      "its consumers",
                      lq_json_get_text(found, "user_provided_name", name));
        bool closes = false;

        status = lq_closing_is_safe(session, name, &closes);
        if (closes) {
            status = close_one(session, name, text);
        } else if (status == LQ_OK) {
            lq_warning(session->diags, NULL,
                       "cannot safely close %s, so restart its application",
                       text);
        }
    }
    return status;
}

enum lq_status lq_note_connections(struct lq_session *session,
                                   struct lq_handover *handover)
{
    struct lq_arena *const arena = session->diags->arena;
    const bool is_first =
        handover->connections.count == 0 && handover->closed_at == 0;
    json_t *list = NULL;
    /* only this list has a connection at once */
    const enum lq_status status =
        lq_management_json(session->management,
                           "connections?disable_stats=true&columns=name,vhost",
                           LQ_JSON_IF_ANY, &list);

    handover->connections.arena = handover->clients.arena = arena;
    handover->early.item_size = sizeof(const char *);
    handover->early_due = lq_now_millis() + SUBSCRIBE_MILLIS;
    for (size_t i = 0; i < json_array_size(list); ++i) {
        const json_t *const item = json_array_get(list, i);
        const char *const name = lq_json_get_text(item, "name", "");

        if (lq_json_text_is(item, "vhost", session->connection.vhost) &&
            lq_map_keep(&handover->connections, name, item) == item &&
            !is_first) {
            lq_array_add(&handover->early, &name, arena);
        }
    }
    return status;
}

enum lq_status lq_close_early(struct lq_session *session,
                              struct lq_handover *handover)
{
    struct lq_arena *const arena = session->diags->arena;
    const char **const names = handover->early.items;
    enum lq_status status = LQ_OK;

    if (!session->surveyed || lq_now_millis() < handover->early_due) {
        return LQ_OK;
    }
    for (size_t i = handover->early.count; i-- > 0 && status == LQ_OK;) {
        json_t *found = NULL;
        bool closes = false;

        status = lq_ask_about(session, "connections", names[i], &found);
        if (found &&
            lq_map_get(&handover->clients, lq_client_of(found, arena)) &&
            lq_count_in(found, "connected_at").value + CLOCK_SKEW_MILLIS >=
                handover->closed_at) {
            /* it may be another process of that user and host */
            status = lq_closing_is_safe(session, names[i], &closes);
        }
        if (closes) {
            status = close_one(
                session, names[i],
                lq_format(
                    arena,
                    "connection '%s' again: it was back before its queues",
                    lq_json_get_text(found, "user_provided_name", names[i])));
            handover->began = lq_now_millis();
            names[i] = names[--handover->early.count];
        }
    }
    handover->early_due = lq_now_millis() + POLL_MILLIS;
    return status;
}
