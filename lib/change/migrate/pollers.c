#include "change/migrate/pollers.h"

#include "broker/read/status.h"
#include "broker/url.h"
#include "messages/transfer/depth.h"

/* In which the count of a queue must change to show that it is in use now. */
#define OBSERVE_MILLIS 1500
#define SHORT_BACKLOG 100 /* messages that may come while a worker sleeps */

/* A replaced queue without consumers that was used at some time. */
struct used_queue {
    struct lq_replaced *item;
    bool was_polled;      /* in the last 30 s, as is the next */
    bool has_idle_poller; /* who has found it empty */
};

/*
 * Whether a counter has grown lately. The `history` ends up to 5 s before the
 * `latest` totals, and the present rate is 0 whenever a channel reports late.
 */
static bool is_recent(const json_t *latest, const json_t *history,
                      const char *counter, struct lq_arena *arena)
{
    double average = 0;

    (void)json_unpack(json_object_get(history, "message_stats"), "{s{sF}}",
                      lq_format(arena, "%s_details", counter), "avg_rate",
                      &average);
    return average > 0 || lq_message_total(latest, counter) >
                              lq_message_total(history, counter);
}

static enum lq_status find_polling(struct lq_session *session,
                                   const json_t *latest, struct used_queue *out)
{
    struct lq_arena *const arena = session->diags->arena;
    json_t *history = NULL;
    const enum lq_status status = lq_management_json(
        session->management,
        lq_format(arena, "queues/%s/%s?msg_rates_age=30&msg_rates_incr=5",
                  lq_url_encode(arena, session->client->vhost),
                  lq_url_encode(arena, out->item->planned[LQ_ORIGINAL]->name)),
        LQ_JSON_IF_ANY, &history);

    /* whoever empties a queue by hand finds it empty once */
    out->has_idle_poller = lq_message_total(latest, "get_empty") > 1 &&
                           is_recent(latest, history, "get_empty", arena);
    out->was_polled = out->has_idle_poller ||
                      is_recent(latest, history, "get", arena) ||
                      is_recent(latest, history, "get_no_ack", arena);
    return status;
}

enum lq_status lq_queue_was_polled(struct lq_session *session,
                                   const char *queue, bool *out)
{
    const json_t *report = NULL;
    const enum lq_status status =
        lq_live_ask_report(session->management, &session->live, queue, &report);

    *out = lq_message_total(report, "get") > 0;
    return status;
}

static bool is_candidate(const struct lq_replaced *item)
{
    return item && !item->handover && lq_may_hand_over(item);
}

/* `*out` gets a struct used_queue for each candidate that statistics show. */
static enum lq_status list_used(const struct lq_migrate_job *job,
                                struct lq_array *out)
{
    struct lq_session *const session = job->session;
    struct lq_arena *const arena = session->diags->arena;
    json_t *list = NULL;
    enum lq_status status = lq_management_json(
        session->management,
        lq_format(
            arena,
            "queues/%s?columns=name,message_stats.publish,message_stats.get,"
            "message_stats.get_no_ack,message_stats.get_empty",
            lq_url_encode(arena, session->live.vhost)),
        LQ_JSON_IF_ANY, &list);

    for (size_t i = 0; i < json_array_size(list) && status == LQ_OK; ++i) {
        const json_t *const queue = json_array_get(list, i);
        const uint64_t gets = lq_message_total(queue, "get") +
                              lq_message_total(queue, "get_no_ack") +
                              lq_message_total(queue, "get_empty");
        struct used_queue used = {
            .item = lq_map_get(&job->migration.replaced_index,
                               lq_json_get_text(queue, "name", ""))};

        if (is_candidate(used.item) &&
            gets + lq_message_total(queue, "publish") > 0) {
            status = gets > 0 ? find_polling(session, queue, &used) : LQ_OK;
            lq_array_add(out, &used, arena);
        }
    }
    return status;
}

static void hand_over(const struct used_queue *used,
                      const struct lq_depth *before, const struct lq_depth *now,
                      struct lq_arena *arena)
{
    struct lq_replaced *const item = used->item;
    const struct lq_handover handover = {.name = now->queue,
                                         .messages = now->ready,
                                         .closed.text = "no connection"};

    /* a quorum queue also counts a worker that holds a polled message */
    if (lq_old_queue(item)->shovels > 0) {
        return;
    }
    item->is_polled = (used->has_idle_poller && now->ready <= SHORT_BACKLOG) ||
                      (used->was_polled &&
                       (now->ready < before->ready || now->unacked.value > 0));
    if (item->is_polled) {
        item->handover = lq_clone(arena, &handover, sizeof(handover));
    } else if (now->ready > before->ready) {
        item->companion_of = lq_clone(arena, &handover, sizeof(handover));
    }
}

enum lq_status lq_pollers_find(const struct lq_migrate_job *job)
{
    const struct lq_migration *const migration = &job->migration;
    struct lq_session *const session = job->session;
    struct lq_arena *const arena = session->diags->arena;
    struct lq_array used = {.item_size = sizeof(struct used_queue)};
    bool has_candidate = false;

    for (size_t i = 0; i < migration->replaced.count; ++i) {
        has_candidate |=
            is_candidate(lq_array_pointer(&migration->replaced, i));
    }
    /* all handovers need their temporary queues at once */
    if (!has_candidate || session->assumes_idle ||
        (job->input.limited &&
         migration->needed_queues + migration->replaced.count >
             job->input.free_queues)) {
        return LQ_OK;
    }
    enum lq_status status = list_used(job, &used);
    const struct used_queue *const all = used.items;
    struct lq_depth *const depths =
        lq_alloc_array(arena, 2 * used.count, sizeof(*depths));

    if (status != LQ_OK || used.count == 0 || !depths) {
        return lq_arena_status(arena, status);
    }
    for (size_t i = 0; i < used.count; ++i) {
        depths[i] = depths[used.count + i] =
            lq_depth_of(all[i].item->planned[LQ_ORIGINAL]->name);
    }
    status = lq_depth_read(session, depths, used.count);
    status =
        status == LQ_OK ? lq_session_sleep(session, OBSERVE_MILLIS) : status;
    status = status == LQ_OK
                 ? lq_depth_read(session, depths + used.count, used.count)
                 : status;
    for (size_t i = 0; i < used.count && status == LQ_OK; ++i) {
        hand_over(&all[i], &depths[i], &depths[used.count + i], arena);
    }
    return lq_arena_status(arena, status);
}
