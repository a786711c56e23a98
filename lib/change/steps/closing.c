#include "change/steps/closing.h"

#include "broker/url.h"
#include "change/steps/closing_keys.h"
#include "change/steps/stage.h"
#include "core/base/clock.h"
#include "core/base/hooks.h"
#include "core/base/text.h"
#include "messages/transfer/poll.h"

#include <inttypes.h>

#define SUBSCRIBE_MILLIS 2000 /* for a client that is back to consume */
#define POLL_MILLIS 500
#define COUNT_POLL_MILLIS 100
#define LATE_MILLIS                                                            \
    15000 /* in which a list may add a connection that it lacked */
#define CLOCK_SKEW_MILLIS 5000 /* assumed between lilyq and the broker */

/* Without `*is_found`, the connection has gone, or the API lacks it so far. */
static enum lq_status close_one(struct lq_session *session, const char *name,
                                const char *text, bool *is_found)
{
    struct lq_arena *const arena = session->diags->arena;
    struct lq_response response = {.status = 0};

    lq_hooks_notice(session->hooks,
                    lq_format(arena, "closing %s", lq_shown(arena, text)));
    const enum lq_status status = lq_management_delete(
        session->management,
        lq_format(arena, "connections/%s", lq_url_encode(arena, name)),
        &response);

    *is_found = response.status != 404;
    return status == LQ_OK && *is_found
               ? lq_management_accept(session->management, &response)
               : status;
}

enum lq_status lq_close_connections(struct lq_session *session,
                                    struct lq_closed *closed,
                                    const struct lq_array *closings)
{
    enum lq_status status = LQ_OK;

    for (size_t i = 0; i < closings->count && status == LQ_OK; ++i) {
        const struct lq_closing *const closing = lq_array_pointer(closings, i);
        bool is_found = false;

        closed->text = i > 0 ? lq_format(session->diags->arena, "%s, %s",
                                         closed->text, closing->text)
                             : closing->text;
        lq_map_keep(&closed->clients, closing->client, closing);
        closed->closed_at = closed->closed_at > 0 ? closed->closed_at
                                                  : (uint64_t)lq_unix_millis();
        status = close_one(session, closing->name, closing->text, &is_found);
        if (!is_found) {
            lq_array_add(&closed->early, &closing->name,
                         closed->connections.arena);
        }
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
            status = close_one(session, name, text, &closes);
        } else if (status == LQ_OK) {
            lq_warning(session->diags, NULL,
                       "cannot safely close %s, so restart its application",
                       text);
        }
    }
    return status;
}

/* Notes the vhost's connections among those that the API lists at `path`. */
static enum lq_status note_listed(struct lq_session *session,
                                  struct lq_closed *closed, const char *path,
                                  bool are_early)
{
    struct lq_arena *const arena = session->diags->arena;
    json_t *list = NULL;
    const enum lq_status status = lq_management_json(
        session->management,
        lq_format(arena, "%s?disable_stats=true&columns=name,vhost", path),
        LQ_JSON_IF_ANY, &list);

    for (size_t i = 0; i < json_array_size(list); ++i) {
        const json_t *const item = json_array_get(list, i);
        const char *const name = lq_json_get_text(item, "name", "");

        if (lq_json_text_is(item, "vhost", session->connection.vhost) &&
            lq_map_keep(&closed->connections, name, item) == item &&
            are_early) {
            lq_array_add(&closed->early, &name, arena);
        }
    }
    return status;
}

/*
 * On 4.3, the list of all connections shows a new connection only with the next
 * statistics, so a publisher that has just connected would seem to come after
 * the closing. A user's list has it at once. 3.10 needs no such list, and may
 * fail to give it. A proxy may change the path of a name such as "a/b".
 */
static enum lq_status note_of_user(struct lq_session *session,
                                   struct lq_closed *closed, const char *user,
                                   bool are_early)
{
    struct lq_arena *const arena = session->diags->arena;
    const char *const path =
        lq_format(arena, "connections/username/%s", lq_url_encode(arena, user));

    return lq_broker_does(session->version,
                          LQ_DOES_LISTS_CONNECTIONS_AT_ONCE) ||
                   !lq_management_is_plain(session->management, path)
               ? LQ_OK
               : note_listed(session, closed, path, are_early);
}

/* The general list also serves for an earlier run that has stored no users. */
enum lq_status lq_note_connections(struct lq_session *session,
                                   struct lq_closed *closed,
                                   const struct lq_array *closings)
{
    struct lq_arena *const arena = session->diags->arena;
    const bool are_early =
        closed->connections.count > 0 || closed->earlier_at > 0;
    /* if the first lists have failed, only note_late() can tell what is new */
    const bool lists = are_early || closed->noted_at == 0;

    closed->noted_at = (uint64_t)lq_unix_millis();
    closed->connections.arena = closed->clients.arena = arena;
    closed->early.item_size = sizeof(const char *);
    for (size_t i = 0; closings && i < closings->count; ++i) {
        const struct lq_closing *const closing = lq_array_pointer(closings, i);

        lq_closed_add_user(closed, closing->user);
    }
    enum lq_status status =
        lists ? note_listed(session, closed, "connections", are_early) : LQ_OK;
    for (size_t i = 0; lists && i < closed->users.count && status == LQ_OK;
         ++i) {
        status = note_of_user(session, closed,
                              lq_array_pointer(&closed->users, i), are_early);
    }
    closed->early_due = lq_now_millis() + SUBSCRIBE_MILLIS;
    return status;
}

/* Whether the API's connection is of a closed client, and opened `since`. */
static bool has_returned(const struct lq_closed *closed, uint64_t since,
                         const json_t *connection, struct lq_arena *arena)
{
    return connection &&
           lq_map_get(&closed->clients, lq_client_of(connection, arena)) &&
           lq_count_in(connection, "connected_at").value + CLOCK_SKEW_MILLIS >=
               since;
}

enum lq_status lq_is_client_blocked(struct lq_session *session,
                                    const struct lq_closed *closed, bool *out)
{
    struct lq_arena *const arena = session->diags->arena;
    json_t *list = NULL;
    const enum lq_status status = lq_connections_list(session, "", &list);

    for (size_t i = 0; i < json_array_size(list); ++i) {
        const json_t *const connection = json_array_get(list, i);

        *out |= lq_json_text_is(connection, "state", "blocked") &&
                has_returned(closed, closed->closed_at, connection, arena);
    }
    return status;
}

/*
 * Notes the early connections that the lists of lq_note_connections() have
 * lacked. Only the broker's clock tells them from those that came afterwards.
 */
static enum lq_status note_late(struct lq_session *session,
                                struct lq_closed *closed)
{
    struct lq_arena *const lasting = closed->connections.arena;
    const uint64_t since =
        closed->earlier_at > 0 ? closed->earlier_at : closed->closed_at;
    json_t *list = NULL;
    const enum lq_status status =
        (uint64_t)lq_unix_millis() < closed->noted_at + LATE_MILLIS
            ? lq_connections_list(session, LQ_CLIENT_COLUMNS, &list)
            : LQ_OK;

    for (size_t i = 0; i < json_array_size(list); ++i) {
        const json_t *const item = json_array_get(list, i);
        const char *name = lq_json_get_text(item, "name", "");
        const uint64_t opened = lq_count_in(item, "connected_at").value;

        if (!lq_map_get(&closed->connections, name) && opened >= since &&
            opened <= closed->noted_at &&
            has_returned(closed, since, item, session->diags->arena)) {
            name = lq_format(lasting, "%s", name);
            lq_map_keep(&closed->connections, name, name);
            lq_array_add(&closed->early, &name, lasting);
        }
    }
    return status;
}

enum lq_status lq_returned_find(struct lq_session *session,
                                struct lq_closed *closed, struct lq_array *out)
{
    enum lq_status status = closed->earlier_at > 0
                                ? lq_note_connections(session, closed, NULL)
                                : LQ_OK;
    const uint64_t until = lq_now_millis() + LQ_DETAILS_MILLIS;

    status = status == LQ_OK ? note_late(session, closed) : status;
    for (size_t i = 0; i < closed->early.count && status == LQ_OK; ++i) {
        json_t *found = NULL;

        status = lq_connection_find(
            session, lq_array_pointer(&closed->early, i), until, &found);
        if (has_returned(closed, closed->earlier_at, found,
                         session->diags->arena)) {
            lq_array_add(out, &found, session->diags->arena);
        }
    }
    return status;
}

/* Whether a connection has a consumer, or the API cannot tell yet. */
static bool may_consume(const struct lq_consumers *consumers, const char *name)
{
    const struct lq_listed_consumer *const all = consumers->listed.items;
    bool found = consumers->unconnected.count > 0 || !all;

    for (size_t i = 0; all && i < consumers->listed.count; ++i) {
        found |= lq_str_equal(all[i].connection, name);
    }
    return found;
}

enum lq_status lq_close_early(struct lq_session *session,
                              struct lq_closed *closed, bool is_consumed)
{
    const bool spares = is_consumed && closed->may_be_at_work;
    struct lq_consumers consumers = {.listed.count = 0};
    struct lq_arena *const arena = session->diags->arena;

    if (!session->surveyed || lq_now_millis() < closed->early_due) {
        return LQ_OK;
    }
    enum lq_status status = note_late(session, closed);
    const char **const names = closed->early.items;

    if (status == LQ_OK && spares) {
        status = lq_consumers_list(session, &consumers);
    }
    for (size_t i = closed->early.count; i-- > 0 && status == LQ_OK;) {
        json_t *found = NULL;
        bool closes = false;

        if (spares && may_consume(&consumers, names[i])) {
            continue;
        }
        status = lq_ask_about(session, "connections", names[i], &found);
        if (has_returned(closed, closed->earlier_at, found, arena)) {
            /* it may be another process of that user and host */
            status = lq_closing_is_safe(session, names[i], &closes);
        }
        if (closes) {
            status = close_one(
                session, names[i],
                lq_format(
                    arena,
                    "connection '%s' again: it was back before its queues",
                    lq_json_get_text(found, "user_provided_name", names[i])),
                &closes);
        }
        if (closes) {
            closed->trial_began_at = lq_now_millis();
            names[i] = names[--closed->early.count];
        }
    }
    closed->early_due = lq_now_millis() + POLL_MILLIS;
    return status;
}

/* Only the API shows the consumers that a quorum queue does not count. */
static enum lq_status count_attached(struct lq_session *session,
                                     const struct lq_queue *queue,
                                     uint64_t *out)
{
    struct lq_consumers consumers;
    struct lq_queue_stats stats;
    enum lq_status status = lq_queue_stats_read(session, queue->name, &stats);

    *out = stats.consumers;
    if (status == LQ_OK && lq_hides_standby(queue)) {
        status = lq_consumers_list(session, &consumers);
        *out = lq_max(*out, lq_consumers_of(&consumers, queue->name));
    }
    return status;
}

void lq_tell_missing_consumers(const struct lq_session *session,
                               struct lq_long_wait *wait, const char *queue,
                               uint64_t until)
{
    struct lq_arena *const arena = session->diags->arena;

    if (lq_long_wait_is_due(wait, lq_now_millis())) {
        const struct lq_wait_advice advice = {
            .subject = lq_format(arena, "consumers to attach to queue '%s'",
                                 lq_shown(arena, queue)),
            .millis = lq_millis_until(until),
            .way_out = "restart the consumers that have not returned",
            .cost = "the messages that they hold of other queues are "
                    "delivered again"};

        lq_hooks_notice(session->hooks, lq_long_wait_text(&advice, arena));
    }
}

enum lq_status lq_count_consumers(struct lq_execution *execution,
                                  const struct lq_step *step)
{
    struct lq_session *const session = execution->session;
    struct lq_closed *const closed = &step->handover->closed;
    const uint64_t before = lq_queue_run_of(execution, step->name)->consumers;
    struct lq_poll poll = lq_poll_of(session, 0, COUNT_POLL_MILLIS);
    enum lq_status status = LQ_OK;
    struct lq_long_wait wait = {0};
    uint64_t count = 0;

    while (lq_poll_next(&poll, &status)) {
        status = count_attached(session, step->planned, &count);
        poll.is_done = count >= before;
        if (status == LQ_OK && !poll.is_done) {
            lq_tell_missing_consumers(session, &wait, step->name, poll.until);
            status = lq_close_early(session, closed, count > 0);
        }
        poll.until = closed->trial_began_at + step->handover->trial_millis;
    }
    if (status == LQ_OK && count < before) {
        lq_warning(session->diags, NULL,
                   "queue '%s' has %" PRIu64 " of the %s that it had "
                   "before: check %s",
                   step->name, count,
                   lq_counted(session->diags->arena, before, "consumer"),
                   closed->text);
    }
    return status;
}
