#include "api/policy_guard.h"

#include "apply/defined_policies.h"
#include "apply/policy_risk.h"
#include "live/source.h"
#include "transfer/depth.h"

/* The default of collect_statistics_interval. */
#define STATISTICS_MILLIS 5000

/* How often to ask, a second apart, for statistics that have caught up. */
#define SIZE_ATTEMPTS 12

/* The queues at risk, while they are counted. */
struct risk_count {
    struct lq_session session;
    const struct lq_policy_risk *risks;
    size_t count;
    struct lq_map depths; /* struct lq_depth, by queue */
};

/* AMQP refuses to count an exclusive queue, which is always classic. */
static struct lq_depth exclusive_depth(const struct lq_map *totals,
                                       const char *queue)
{
    const struct lq_queue_totals found = lq_totals_of(totals, queue);

    return (struct lq_depth){
        .queue = queue,
        .classic = true,
        .total = found.messages,
        .fresh = found.messages.known,
        .empty = !found.listed ||
                 (found.messages.known && found.messages.value == 0)};
}

static enum lq_status read_depths(struct risk_count *count)
{
    struct lq_session *const session = &count->session;
    struct lq_depth *const depths =
        lq_alloc_array(session->diags->arena, count->count, sizeof(*depths));
    size_t shared = 0;               /* these come first, */
    size_t exclusive = count->count; /* and these last */
    struct lq_map totals;
    enum lq_status status =
        depths ? lq_totals_read(session->management, session->live.vhost,
                                session->diags, &totals)
               : LQ_NOMEM;

    for (size_t i = 0; status == LQ_OK && i < count->count; ++i) {
        const struct lq_live_queue *const queue = count->risks[i].queue;
        const bool locked = queue->exclusive == LQ_LIVE_YES;
        struct lq_depth *const depth = &depths[locked ? --exclusive : shared++];

        *depth = locked ? exclusive_depth(&totals, queue->name)
                        : lq_depth_of(queue->name);
        (void)lq_map_keep(&count->depths, queue->name, depth);
    }
    if (status == LQ_OK && shared > 0) {
        status = lq_depth_wait(session, depths, shared, LQ_DEPTH_FRESH,
                               LQ_DEPTH_TIMEOUT_MILLIS);
    }
    if (status == LQ_OK && shared > 0) {
        status = lq_depth_wait(session, depths, shared, LQ_DEPTH_DECIDED,
                               LQ_DEPTH_TIMEOUT_MILLIS);
    }
    return lq_arena_status(session->diags->arena, status);
}

/* The bytes of a queue, if its statistics cover as many messages as it has. */
static struct lq_count size_of(const struct risk_count *count,
                               const struct lq_depth *depth)
{
    const struct lq_live_queue *const queue =
        lq_live_queue(&count->session.live, depth->queue);

    if (!queue || !queue->counted || queue->bytes == 0 ||
        queue->messages < depth->total.value) {
        return (struct lq_count){false, 0};
    }
    return (struct lq_count){true, queue->bytes};
}

static bool lacks_size(const struct risk_count *count)
{
    for (size_t i = 0; i < count->count; ++i) {
        const struct lq_depth *const depth =
            lq_map_get(&count->depths, count->risks[i].queue->name);

        if (count->risks[i].measure == LQ_RISK_BYTES && !depth->empty &&
            !size_of(count, depth).known) {
            return true;
        }
    }
    return false;
}

/* Waits one interval of the statistics first, so that they are no older. */
static enum lq_status read_sizes(struct risk_count *count)
{
    struct lq_session *const session = &count->session;
    enum lq_status status = LQ_OK;

    for (int i = 0; status == LQ_OK && i < SIZE_ATTEMPTS && lacks_size(count);
         ++i) {
        status = lq_session_sleep(session, i == 0 ? STATISTICS_MILLIS : 1000);
        if (status == LQ_OK) {
            status = lq_live_count(&session->management_settings,
                                   session->diags, &session->live);
        }
    }
    return status;
}

static void judge(struct lq_policy_job *job, const struct risk_count *count,
                  const struct lq_policy_risk *risk)
{
    struct lq_arena *const arena = job->diags->arena;
    const struct lq_depth *const depth =
        lq_map_get(&count->depths, risk->queue->name);
    const struct lq_count measures[] = {[LQ_RISK_MESSAGES] = depth->total,
                                        [LQ_RISK_BYTES] = size_of(count, depth),
                                        [LQ_RISK_HELD] = depth->held};
    const struct lq_count amount = measures[risk->measure];

    if (depth->empty ||
        (depth->fresh && amount.known && depth->total.value > 0 &&
         amount.value <= risk->most)) {
        return;
    }
    lq_policy_job_refuse(
        job, risk->policy,
        lq_format(
            arena,
            "the change of '%s' %s drop messages from queue '%s', which has %s",
            risk->key, amount.value > risk->most ? "would" : "may",
            depth->queue, lq_depth_text(depth, arena)),
        "let the queue empty first, or set the policy by hand if that is "
        "meant");
}

enum lq_status lq_policy_guard(struct lq_policy_job *job,
                               const struct lq_live *live,
                               const struct lilyq_connection *connection)
{
    struct risk_count count = {.session = {.settings = connection,
                                           .hooks = job->hooks,
                                           .diags = job->diags}};
    struct lq_array risks;
    enum lq_status status = lq_policy_risks(job, live, &risks);

    if (status != LQ_OK || risks.count == 0) {
        return status;
    }
    count.risks = risks.items;
    count.count = risks.count;
    lq_map_init(&count.depths, job->diags->arena);
    status = lq_session_open(&count.session);
    if (status == LQ_OK) {
        status = lq_session_open_management(&count.session);
    }
    if (status == LQ_OK) {
        status = read_depths(&count);
    }
    if (status == LQ_OK) {
        status = read_sizes(&count);
    }
    for (size_t i = 0; status == LQ_OK && i < count.count; ++i) {
        judge(job, &count, &count.risks[i]);
    }
    lq_session_close(&count.session);
    return status;
}
