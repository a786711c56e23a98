#include "migrate/handovers.h"

#include "base/clock.h"
#include "base/text.h"
#include "live/status.h"
#include "steps/consumers.h"
#include "steps/temporary.h"
#include "transfer/depth.h"

#define LISTING_MILLIS 15000 /* for the API to show a new consumer */
#define POLL_MILLIS 500

/* A connection that will be closed. */
struct closing {
    const char *text;         /* of lq_connection_text() */
    struct lq_replaced *item; /* one of the queues that it is closed for */
    const char *queues;       /* all that it consumes, as text */
};

/*
 * Whether a killed run may have closed the connections of a queue, and has not
 * ended its trial: the temporary queue then still has all bindings.
 */
static bool is_on_trial(const struct lq_replaced *item, struct lq_arena *arena)
{
    const struct lq_inbound *const routes = item->routes.items;
    bool is = lq_former_queue(NULL, item->live[LQ_TEMPORARY], arena);

    for (size_t i = 0; i < item->routes.count; ++i) {
        is &= routes[i].bound[LQ_TEMPORARY];
    }
    return is;
}

/*
 * Gives each queue with consumers a handover, and lists the consumers once the
 * API shows them all. The queues that are on trial share one.
 */
static enum lq_status list_all(const struct lq_migrate_job *job,
                               struct lq_array *listed)
{
    struct lq_session *const session = job->session;
    struct lq_arena *const arena = session->diags->arena;
    const uint64_t until = lq_now_millis() + LISTING_MILLIS;
    struct lq_handover *const resumed = lq_clone(
        arena,
        &(struct lq_handover){
            .name = "", .resumes = true, .closed = "its connections before"},
        sizeof(*resumed));
    enum lq_status status = lq_consumers_list(session, listed);

    for (size_t i = 0; i < job->migration.replaced.count && status == LQ_OK;) {
        struct lq_replaced *const item =
            lq_array_pointer(&job->migration.replaced, i);
        const char *const queue = item->planned[LQ_ORIGINAL]->name;
        struct lq_queue_stats stats;

        status = lq_queue_stats_read(session, queue, &stats);
        if (stats.consumers == 0) {
            item->handover =
                is_on_trial(item, arena) && !(item->why && stats.ready > 0)
                    ? resumed
                    : NULL;
        } else if (lq_may_hand_over(item)) {
            item->handover =
                lq_clone(arena,
                         &(struct lq_handover){.name = queue,
                                               .messages = stats.ready,
                                               .closed = "no connection"},
                         sizeof(*resumed));
        }
        if (!item->handover ||
            lq_consumers_of(listed, queue) >= stats.consumers) {
            ++i;
            continue;
        }
        status = lq_now_millis() > until
                     ? lq_session_refuse(session, LQ_UNLISTED_TEXT, queue)
                     : lq_session_sleep(session, POLL_MILLIS);
        status = status == LQ_OK ? lq_consumers_list(session, listed) : status;
    }
    return lq_arena_status(arena, status);
}

/* Gives the queues of the handover `from` that of `item`. */
static void join(const struct lq_migration *migration,
                 const struct lq_handover *from, const struct lq_replaced *item)
{
    if (from == item->handover) {
        return;
    }
    item->handover->messages += from->messages;
    for (size_t i = 0; i < migration->replaced.count; ++i) {
        struct lq_replaced *const other =
            lq_array_pointer(&migration->replaced, i);

        other->handover =
            other->handover == from ? item->handover : other->handover;
    }
}

/* Describes a connection, and refuses if the user may not close it. */
static enum lq_status check_connection(struct lq_session *session,
                                       const char *name, struct closing *out)
{
    const char *lack = NULL;
    json_t *connection = NULL;
    enum lq_status status =
        lq_consumers_ask(session, "connections", name, &connection);

    out->text = lq_connection_text(connection, name, session->diags->arena);
    if (status == LQ_OK &&
        !lq_str_equal_or_null(lq_json_get_text(connection, "user", NULL),
                              lq_management_user(session->management))) {
        status =
            lq_management_find_tag(session->management, "administrator", &lack);
    }
    if (lack && *lack) {
        (void)lq_session_refuse(
            session, "only an administrator may close %s: %s", out->text, lack);
    }
    return status;
}

static enum lq_status check_prefetch(struct lq_session *session,
                                     const struct lq_listed_consumer *consumer,
                                     const struct closing *closing)
{
    json_t *channel = NULL;
    const enum lq_status status =
        lq_consumers_ask(session, "channels", consumer->channel, &channel);

    if (lq_count_in(channel, "global_prefetch_count").value > 0) {
        (void)lq_session_refuse(
            session,
            "%s consumes queue '%s' with a global prefetch, which a quorum "
            "queue refuses: let it set the prefetch per consumer first",
            closing->text, consumer->queue);
    }
    return status;
}

/* Fills `closings`, by name, and joins the handovers that share a connection.
 */
static enum lq_status find_closings(const struct lq_migrate_job *job,
                                    const struct lq_array *listed,
                                    struct lq_map *closings)
{
    const struct lq_listed_consumer *const all = listed->items;
    enum lq_status status = LQ_OK;

    for (size_t i = 0; i < listed->count && status == LQ_OK; ++i) {
        struct lq_replaced *const item =
            lq_map_get(&job->migration.replaced_index, all[i].queue);
        struct closing *closing = lq_map_get(closings, all[i].connection);

        if (!item || !item->handover || item->handover->resumes) {
            continue;
        }
        if (!closing) {
            closing = lq_map_keep(closings, all[i].connection,
                                  lq_clone(closings->arena,
                                           &(struct closing){.item = item},
                                           sizeof(*closing)));
            if (!closing) {
                return LQ_NOMEM;
            }
            status = check_connection(job->session, all[i].connection, closing);
        }
        join(&job->migration, item->handover, closing->item);
        if (status == LQ_OK && lq_queue_is_quorum(item->planned[LQ_ORIGINAL])) {
            status = check_prefetch(job->session, &all[i], closing);
        }
    }
    return status;
}

/* Refuses if a queue that goes with a closed connection holds messages. */
static enum lq_status check_dependent(struct lq_session *session,
                                      const struct lq_live_queue *queue,
                                      const struct lq_array *listed,
                                      const struct lq_map *closings)
{
    const struct lq_listed_consumer *const all = listed->items;
    const json_t *report = NULL;
    const enum lq_status status =
        queue->exclusive == LQ_LIVE_YES
            ? lq_live_ask_report(session->management, &session->live,
                                 queue->name, &report)
            : LQ_OK;
    const struct closing *closing = lq_map_get(
        closings, lq_json_get_text(json_object_get(report, "owner_pid_details"),
                                   "name", ""));

    for (size_t i = 0; i < listed->count && !closing; ++i) {
        if (lq_str_equal(all[i].queue, queue->name)) {
            closing = lq_map_get(closings, all[i].connection);
        }
    }
    if (closing) {
        (void)lq_session_refuse(
            session,
            "closing %s would delete queue '%s', which is exclusive or "
            "auto-delete and has messages: wait until it is empty",
            closing->text, queue->name);
    }
    return status;
}

static enum lq_status check_dependents(struct lq_session *session,
                                       const struct lq_array *listed,
                                       const struct lq_map *closings)
{
    struct lq_map totals;
    enum lq_status status =
        lq_totals_read(session->management, session->connection.vhost,
                       session->diags, &totals);

    for (size_t i = 0; i < session->live.queues.count && status == LQ_OK; ++i) {
        const struct lq_live_queue *const queue =
            lq_live_queue_at(&session->live, i);

        if ((queue->exclusive == LQ_LIVE_YES ||
             queue->auto_delete == LQ_LIVE_YES) &&
            lq_totals_of(&totals, queue->name).messages.value > 0) {
            status = check_dependent(session, queue, listed, closings);
        }
    }
    return status;
}

/* Names each connection that will be closed, with all queues that it consumes.
 */
static void warn_of_closings(const struct lq_array *listed,
                             const struct lq_map *closings,
                             struct lq_diags *diags)
{
    const struct lq_listed_consumer *const all = listed->items;
    struct lq_map said = {.arena = diags->arena};
    struct lq_array order = {.item_size = sizeof(struct closing *)};

    for (size_t i = 0; i < listed->count; ++i) {
        struct closing *const closing = lq_map_get(closings, all[i].connection);

        if (!closing ||
            lq_map_keep(
                &said,
                lq_name_join(diags->arena, all[i].connection, all[i].queue),
                &all[i]) != &all[i]) {
            continue;
        }
        if (!closing->queues) {
            lq_array_add(&order, &closing, diags->arena);
        }
        closing->queues = lq_format(diags->arena, "%s%s'%s'",
                                    closing->queues ? closing->queues : "",
                                    closing->queues ? ", " : "", all[i].queue);
    }
    for (size_t i = 0; i < order.count; ++i) {
        const struct closing *const closing = lq_array_pointer(&order, i);

        lq_warning(diags, NULL, "the run closes %s, which consumes %s",
                   closing->text, closing->queues);
    }
}

enum lq_status lq_handovers_find(struct lq_migrate_job *job)
{
    struct lq_session *const session = job->session;
    struct lq_map closings = {.arena = session->diags->arena};
    struct lq_array listed;
    enum lq_status status = list_all(job, &listed);

    status = status == LQ_OK ? find_closings(job, &listed, &closings) : status;
    if (status == LQ_OK && closings.count > 0) {
        status = check_dependents(session, &listed, &closings);
        warn_of_closings(&listed, &closings, session->diags);
    }
    lq_map_init(&job->input.handovers, closings.arena);
    for (size_t i = 0; i < job->migration.replaced.count; ++i) {
        const struct lq_replaced *const item =
            lq_array_pointer(&job->migration.replaced, i);

        if (item->handover) {
            (void)lq_map_keep(&job->input.handovers,
                              item->planned[LQ_ORIGINAL]->name, item->handover);
        }
    }
    return status;
}
