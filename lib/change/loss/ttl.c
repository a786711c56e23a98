/*
 * Warns of the waiting messages that a new TTL does not reach. RabbitMQ fixes
 * the expiry of a message on arrival, and expires only the head of a queue.
 */
#include "change/loss/loss.h"

#include "core/base/text.h"

const char *lq_ttl_change_effect(const struct lq_vhost_change *change,
                                 const char *queue)
{
    const struct lq_queue_graph *const states = change->states.items;
    const struct lq_queue_node *const was = lq_graph_node(states, queue);
    const struct lq_queue_node *const will =
        lq_graph_node(&states[change->states.count - 1], queue);

    /* a moved message gets the TTL of its new queue */
    if (!will || will->queue != was->queue || will->ttl == was->ttl ||
        lq_waiting_in(change, queue)->way != LQ_STAY ||
        lq_queue_is(was, "stream")) {
        return NULL;
    }
    const struct lq_winner old = was->facts.in_force.policy;
    const struct lq_winner next = will->facts.in_force.policy;

    /* the former policy may win a tie, and stay in force */
    if (old.policy && next.rival &&
        lq_str_equal(old.policy->name, next.rival->name)) {
        return NULL;
    }
    if (was->ttl < 0) {
        return " do not get the new TTL, and later messages cannot expire "
               "until these have left the queue";
    }
    if (will->ttl >= 0 && will->ttl < was->ttl) {
        return " keep the TTL that they arrived with, and later messages "
               "cannot expire until these have left the queue";
    }
    return " still expire by the TTL that they arrived with";
}

/* Reads the depths, and waits only if a quorum queue's 0 may be outdated. */
static enum lq_status read_depths(struct lq_session *session,
                                  const struct lq_array *depths)
{
    const enum lq_status status =
        lq_depth_read(session, depths->items, depths->count);

    for (size_t i = 0; status == LQ_OK && i < depths->count; ++i) {
        const struct lq_depth *const depth = lq_array_at(depths, i);

        if (!depth->fresh && depth->total.known && depth->total.value == 0) {
            return lq_depth_wait(session, depths->items, depths->count,
                                 LQ_DEPTH_FRESH);
        }
    }
    return status;
}

enum lq_status lq_ttl_changes_warn(struct lq_session *session,
                                   const struct lq_vhost_change *change)
{
    static const char lead[] = "messages that already wait in queue ";
    const struct lq_queue_graph *const before = change->states.items;
    struct lq_array depths = {.item_size = sizeof(struct lq_depth)};

    for (size_t i = 0; !change->arena->failed && i < before->count; ++i) {
        const char *const queue = before->nodes[i].queue->name;

        if (lq_ttl_change_effect(change, queue)) {
            struct lq_depth depth = lq_depth_of(queue);

            /* a warning must not need AMQP, or a permission on the queue */
            depth.api_only = true;
            lq_array_add(&depths, &depth, change->arena);
        }
    }
    if (!session->control) {
        session->connection.vhost = session->client->vhost;
    }
    const enum lq_status status = read_depths(session, &depths);

    for (size_t i = 0; status == LQ_OK && i < depths.count; ++i) {
        const struct lq_depth *const depth = lq_array_at(&depths, i);
        const char *const effect = lq_ttl_change_effect(change, depth->queue);

        if (depth->total.value > 0 || !depth->total.known) {
            lq_warning(session->diags, NULL, "%s'%s'%s", lead, depth->queue,
                       effect);
            lq_warning_about(session->diags, LQ_HARM_OTHER, lead, depth->queue,
                             effect);
        }
    }
    return status;
}
