/* How a run waits for other runs. */
#include "commands/sync/run.h"

#include "broker/read/status.h"
#include "broker/url.h"
#include "core/base/text.h"

#define HTTP_OK 200
#define HEARTBEAT_SECONDS 30
/* A run may need five connections, beside those of replicas that wait. */
#define FEW_CONNECTIONS 20

/* Whether the limits of a user allow only a few connections. */
static bool has_few_connections(struct lq_management *api, const char *name,
                                struct lq_arena *arena)
{
    json_t *limits = NULL;
    uint64_t most = 0;

    return name &&
           lq_management_json(
               api,
               lq_format(arena, "user-limits/%s", lq_url_encode(arena, name)),
               LQ_JSON_IF_ANY, &limits) == LQ_OK &&
           lq_json_as_count(
               json_object_get(
                   json_object_get(json_array_get(limits, 0), "value"),
                   "max-connections"),
               &most) &&
           most < FEW_CONNECTIONS;
}

/*
 * Whether the limits that the user can see leave a queue and a connection for
 * the lock. For each planned queue, the run may need another lock and a
 * temporary queue.
 */
static bool has_room_for_lock(struct lq_steps_run *run,
                              const struct lq_vhost *vhost)
{
    const struct lq_client *const client = run->survey.client;
    struct lq_management *const api = client->management;
    struct lq_live live = *lq_run_reading(run, vhost);

    lq_management_tell(api, &run->lock_diags);
    const bool has_room =
        lq_live_ask_limits(api, &live) == LQ_OK &&
        (!live.has_max_queues ||
         lq_live_queue_room(&live) > 2 * vhost->plan->queue_count) &&
        (!live.has_max_connections ||
         live.max_connections >= FEW_CONNECTIONS) &&
        !has_few_connections(api, client->route.ways->username, live.arena);
    lq_management_tell(api, run->diags);
    return has_room;
}

struct deployment_lock {
    struct lq_consumer *holder;
    struct lq_diags *diags;
    const char *name;
    const char *actor;
};

/* An attempt for lq_persist(): LQ_LOST while another run has the lock. */
static enum lq_status try_deployment_lock(void *data)
{
    const struct deployment_lock *const lock = data;
    struct lq_answer answer;

    if (lq_consumer_lock(lock->holder, lock->name, lock->actor, &answer) !=
        LQ_OK) {
        return LQ_REFUSED;
    }
    if (answer.code == LQ_RESOURCE_LOCKED) {
        lq_error(lock->diags, NULL, "another run holds the lock '%s'",
                 lock->name);
        return LQ_LOST;
    }
    return answer.kind == LQ_DONE ? LQ_OK : LQ_REFUSED;
}

/* Tries for what is left of the time that the run may wait. */
static enum lq_status persist(const struct lq_client *client,
                              struct lq_diags *diags,
                              enum lq_status (*attempt)(void *data), void *data)
{
    struct lq_route route = client->route;

    route.wait_from = 0;
    return lq_persist(&route, client->hooks, diags, attempt, data);
}

/* Connects by the first URL that leads to a broker, without waiting. */
static void connect_for_lock(struct lq_steps_run *run)
{
    const struct lq_client *const client = run->survey.client;

    for (size_t i = 0; i < client->route.count; ++i) {
        struct lq_connection way = client->route.ways[i];

        way.deadline = lq_route_deadline(&client->route);
        way.heartbeat_seconds = HEARTBEAT_SECONDS;
        way.stop = client->hooks->stop;
        way.stop_data = client->hooks->data;
        if (lq_consumer_open(&way, &run->lock_diags, &run->lock) != LQ_LOST) {
            return;
        }
    }
}

bool lq_run_lock_deployment(struct lq_steps_run *run)
{
    const struct lq_client *const client = run->survey.client;
    const struct lq_vhost *const vhost = &run->wanted.first;
    const struct lq_topology *const plan = vhost->all;

    if (run->lock_diags.arena || lq_route_wait_left(&client->route) == 0 ||
        !lq_run_holder(run) || client->is_preview || client->assumes_idle ||
        (client->route.is_default && run->wanted.records) ||
        lq_diff_drift(&run->drift->diff) == 0) {
        return false;
    }
    lq_diags_init(&run->lock_diags, run->diags->arena);
    lq_survey_enter(&run->survey, vhost->name);
    if (lq_survey_has_vhost(&run->survey) && has_room_for_lock(run, vhost)) {
        connect_for_lock(run);
    }
    lq_survey_enter(&run->survey, NULL);
    if (!run->lock) {
        return false;
    }
    const char *const deployment = run->wanted.owner       ? run->wanted.owner
                                   : plan->queue_count > 0 ? plan->queues->name
                                                           : "";
    struct deployment_lock lock = {
        run->lock, &run->lock_diags,
        lq_session_lock_name(
            &(struct lq_session){.diags = run->diags},
            lq_name_join(run->diags->arena, "lilyq.sync.", deployment)),
        lq_run_holder(run)};

    if (persist(client, lock.diags, try_deployment_lock, &lock) != LQ_OK) {
        lq_run_unlock_deployment(run);
    }
    return true;
}

void lq_run_unlock_deployment(struct lq_steps_run *run)
{
    lq_consumer_close(run->lock);
    run->lock = NULL;
}

enum lq_status lq_run_check_locks(const struct lq_steps_run *run,
                                  struct lq_run_part *part)
{
    const struct lq_array *const queues = &part->migration->migration.locks;
    struct lq_session *const session = &part->session;
    const bool waits = lq_route_wait_left(&session->client->route) > 0;
    enum lq_status status = LQ_OK;

    if (!lq_run_holder(run) || session->assumes_idle ||
        (run->options->dry_run && !waits)) {
        return LQ_OK;
    }
    for (size_t i = 0; i < queues->count && status == LQ_OK; ++i) {
        const char *const queue = lq_array_pointer(queues, i);
        const struct lq_live_queue *const lock =
            lq_live_queue(&part->before, lq_session_lock_name(session, queue));

        if (lock && !lock->down && waits) {
            status = lq_session_refuse_locked(session, queue);
        } else if (lock && !lock->down) {
            /* the broker may be about to free the lock of a killed run */
            status = lq_session_lock(session, queue, lq_run_holder(run));
        }
    }
    return status;
}

/* An attempt for lq_persist(): LQ_LOST while the `busy_lock` exists. */
static enum lq_status look_for_lock(void *data)
{
    const struct lq_client *const client = data;
    struct lq_arena *const arena = client->diags->arena;
    struct lq_response response;
    const enum lq_status status = lq_management_get(
        client->management,
        lq_format(arena, "queues/%s/%s?disable_stats=true&columns=name",
                  lq_url_encode(arena, client->busy_lock.vhost),
                  lq_url_encode(arena, client->busy_lock.name)),
        &response);

    if (status == LQ_OK && response.status == HTTP_OK) {
        lq_error(client->diags, NULL, "another run holds the lock '%s'",
                 client->busy_lock.name);
        return LQ_LOST;
    }
    return status;
}

bool lq_run_await_lock(struct lq_steps_run *run, const struct lq_diags *before)
{
    struct lq_client *const client = run->survey.client;

    if (!client || !client->busy_lock.name || run->plan.rollback ||
        lq_route_wait_left(&client->route) == 0) {
        return false;
    }
    /* the other run may be waiting for a lock that this run has taken */
    for (size_t i = 0; i < run->parts.count; ++i) {
        lq_session_close(&lq_part_at(run, i)->session);
    }
    const struct lq_diags refused = *run->diags;
    const enum lq_status status =
        persist(client, run->diags, look_for_lock, client);
    const bool goes_on = status != LQ_NOMEM && !lq_client_is_stopped(client) &&
                         lq_route_has_time(&client->route);

    client->busy_lock.name = NULL;
    lq_diags_rewind(run->diags, goes_on ? before : &refused);
    return goes_on;
}
