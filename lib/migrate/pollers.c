#include "migrate/pollers.h"

#include "broker/url.h"
#include "transfer/depth.h"

/* In which the count of a queue must change to show that it is in use now. */
#define OBSERVE_MILLIS 1500
#define SHORT_BACKLOG 100 /* messages that may come while a worker sleeps */

#define RATES(counter)                                                         \
    ",message_stats." counter "_details.rate,message_stats." counter           \
    "_details.avg_rate"
#define QUERY                                                                  \
    "?msg_rates_age=30&msg_rates_incr=5&columns=name,message_stats.get_"       \
    "empty" RATES("get") RATES("get_no_ack") RATES("get_empty")                \
        RATES("publish")

/* Whether a counter of a queue's statistics has grown in the last 30 s. */
static bool is_recent(const json_t *queue, const char *details)
{
    double rate = 0;
    double average = 0;

    /* the present rate is 0 whenever a channel reports late */
    (void)json_unpack(json_object_get(queue, "message_stats"), "{s{sFs?F}}",
                      details, "rate", &rate, "avg_rate", &average);
    return rate > 0 || average > 0;
}

static bool was_polled(const json_t *queue)
{
    return is_recent(queue, "get_details") ||
           is_recent(queue, "get_no_ack_details");
}

/* Whoever empties a queue by hand finds it empty once. */
static bool has_idle_poller(const json_t *queue)
{
    return is_recent(queue, "get_empty_details") &&
           lq_count_in(json_object_get(queue, "message_stats"), "get_empty")
                   .value > 1;
}

static bool is_candidate(const struct lq_replaced *item)
{
    return item && !item->handover && lq_may_hand_over(item);
}

/* `*out` gets the statistics, json_t *, of each candidate that was in use. */
static enum lq_status list_used(const struct lq_migrate_job *job,
                                struct lq_array *out)
{
    struct lq_session *const session = job->session;
    struct lq_arena *const arena = session->diags->arena;
    json_t *list = NULL;
    const enum lq_status status = lq_management_json(
        session->management,
        lq_format(
            arena,
            "queues/"
            "%s?msg_rates_age=30&msg_rates_incr=5&columns=name,message_stats",
            lq_url_encode(arena, session->live.vhost)),
        LQ_JSON_IF_ANY, &list);

    for (size_t i = 0; i < json_array_size(list); ++i) {
        const json_t *const queue = json_array_get(list, i);

        if (is_candidate(lq_map_get(&job->migration.replaced_index,
                                    lq_json_get_text(queue, "name", ""))) &&
            (has_idle_poller(queue) || was_polled(queue) ||
             is_recent(queue, "publish_details"))) {
            lq_array_add(out, &queue, arena);
        }
    }
    return status;
}

static void hand_over(struct lq_replaced *item, const json_t *statistics,
                      const struct lq_depth *before, const struct lq_depth *now,
                      struct lq_arena *arena)
{
    const struct lq_handover handover = {.name =
                                             item->planned[LQ_ORIGINAL]->name,
                                         .messages = now->ready,
                                         .closed.text = "no connection"};

    if (now->consumers > 0) { /* a shovel */
        return;
    }
    item->is_polled =
        (has_idle_poller(statistics) && now->ready <= SHORT_BACKLOG) ||
        ((has_idle_poller(statistics) || was_polled(statistics)) &&
         (now->ready != before->ready || now->unacked.value > 0));
    if (item->is_polled) {
        item->handover = lq_clone(arena, &handover, sizeof(handover));
    } else if (now->ready > before->ready && !item->is_live) {
        item->companion_of = lq_clone(arena, &handover, sizeof(handover));
    }
}

enum lq_status lq_pollers_find(const struct lq_migrate_job *job)
{
    const struct lq_migration *const migration = &job->migration;
    struct lq_session *const session = job->session;
    struct lq_arena *const arena = session->diags->arena;
    struct lq_array used = {.item_size = sizeof(json_t *)};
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
    struct lq_depth *const depths =
        lq_alloc_array(arena, 2 * used.count, sizeof(*depths));

    if (status != LQ_OK || used.count == 0 || !depths) {
        return lq_arena_status(arena, status);
    }
    for (size_t i = 0; i < used.count; ++i) {
        depths[i] = depths[used.count + i] = lq_depth_of(
            lq_json_get_text(lq_array_pointer(&used, i), "name", ""));
    }
    status = lq_depth_read(session, depths, used.count);
    status =
        status == LQ_OK ? lq_session_sleep(session, OBSERVE_MILLIS) : status;
    status = status == LQ_OK
                 ? lq_depth_read(session, depths + used.count, used.count)
                 : status;
    for (size_t i = 0; i < used.count && status == LQ_OK; ++i) {
        hand_over(lq_map_get(&migration->replaced_index, depths[i].queue),
                  lq_array_pointer(&used, i), &depths[i],
                  &depths[used.count + i], arena);
    }
    return lq_arena_status(arena, status);
}
