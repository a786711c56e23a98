#include "messages/dlq/reading.h"

#include "core/base/text.h"
#include "core/routing/graph.h"
#include "messages/dlq/queue.h"
#include "messages/transfer/room.h"

#include <unistd.h>

/* A read in steps needs room for one copy for so many messages, and two. */
#define STEPS_MOST 1000
/* A byte limit with so much for each message is assumed to be far off. */
#define AMPLE_BYTES 1048576

/* Only a quorum queue passes a delivery count on to its dead letters. */
static bool may_inherit_counts(const struct lq_browse *browse)
{
    const struct lq_queue_graph *const graph = browse->session->graph;
    const struct lq_queue_node *const node =
        graph ? lq_graph_node(graph, browse->queue->name) : NULL;

    if (!node || !lq_live_has(graph->live, LQ_LIVE_HAS_POLICIES)) {
        return true;
    }
    for (const struct lq_queue_edge *edge = node->in; edge;
         edge = edge->next_in) {
        if (!edge->from->type || !lq_str_equal(edge->from->type, "classic")) {
            return true;
        }
    }
    return false;
}

/* Why a read in steps cannot rule out a loss either; or NULL. */
static const char *find_shortage(const struct lq_browse *browse)
{
    const struct lq_session *const session = browse->session;
    const struct lq_queue_info *const queue = browse->queue;
    const char *const marker = lq_rescue_marker(session, queue);

    if (!browse->room.known) {
        if (queue->limits.bytes / queue->stats.ready >= AMPLE_BYTES) {
            return NULL;
        }
        return session->surveyed
                   ? "the management API has no current statistics that show "
                     "room for copies"
                   : "only '--management-url' shows whether copies would fit";
    }
    if (browse->room.value / LQ_COPY_GROWTH >= queue->stats.ready) {
        return NULL;
    }
    if (access(marker, F_OK) == 0) {
        return lq_format(session->diags->arena,
                         "an earlier read found no room for their copies "
                         "(delete '%s' if they are gone)",
                         marker);
    }
    if (queue->single_active ||
        access(lq_rescue_directory(session->rescue_directory), W_OK) != 0 ||
        browse->room.value / LQ_COPY_GROWTH <
            2 + queue->stats.ready / STEPS_MOST) {
        return "their copies are larger, and may not fit";
    }
    return NULL;
}

static enum lq_status check_room(struct lq_browse *browse)
{
    struct lq_session *const session = browse->session;
    const struct lq_queue_info *const queue = browse->queue;
    const enum lq_status status = lq_room_read(session, queue, &browse->room);

    browse->requeues_some = browse->read_only ||
                            (browse->requeues_some && !session->spend_delivery);
    if (status != LQ_OK || !browse->requeues_some ||
        queue->limits.bytes == LQ_UNLIMITED ||
        browse->room.value / LQ_COPY_GROWTH_MOST >= queue->stats.ready ||
        !may_inherit_counts(browse)) {
        return status;
    }
    browse->in_steps = browse->room.known;
    const char *const shortage =
        session->spend_delivery ? NULL : find_shortage(browse);
    return shortage
               ? lq_session_refuse(
                     session,
                     "reading queue '%s' could delete messages that are "
                     "past its delivery limit: it drops its oldest at its "
                     "byte limit, and %s%s%s",
                     queue->name, shortage, session->surveyed ? "; " : "",
                     session->surveyed ? lq_dlq_explain_limit(session, queue)
                                       : "")
               : LQ_OK;
}

enum lq_status lq_reading_collect(struct lq_browse *browse)
{
    struct lq_session *const session = browse->session;
    enum lq_status status = check_room(browse);

    browse->marks = true;
    if (status == LQ_OK) {
        status = lq_browse_collect(browse);
    }
    if (!browse->out_of_room) {
        return status;
    }
    lq_rescue_leave_marker(session, browse->queue);
    return lq_session_refuse(
        session,
        "stopped reading queue '%s': its messages are past the delivery limit, "
        "and their copies, which are larger, would exceed its byte limit; %s",
        browse->queue->name, lq_dlq_explain_limit(session, browse->queue));
}

enum lq_status lq_reading_check_ttl(struct lq_session *session,
                                    const struct lq_queue_info *queue)
{
    if (queue->cost.kind != LQ_COST_SPENT || !lq_is_limited(&queue->rules) ||
        queue->limits.ttl_millis == LQ_UNLIMITED || queue->stats.ready == 0 ||
        session->spend_delivery) {
        return LQ_OK;
    }
    return lq_session_refuse(
        session,
        "each read of queue '%s' counts towards its delivery limit, and the "
        "copies that reset the count would outlive its TTL; %s",
        queue->name, lq_dlq_explain_limit(session, queue));
}

enum lq_status lq_reading_find_holders(struct lq_session *session,
                                       const struct lq_holders *signs,
                                       bool *found)
{
    const bool quorum = signs->queue->rules.type == LQ_QUORUM;
    const bool consumed = signs->queue->stats.consumers > 0;
    struct lq_depth depth = lq_depth_of(signs->queue->name);
    struct lq_count unacked = signs->unacked;
    enum lq_status status = LQ_OK;

    *found = signs->busy || (consumed && !signs->was_empty);
    if (!session->surveyed) {
        return LQ_OK;
    }
    /* a quorum queue counts all who hold a message as consumers */
    if (quorum && (!consumed || signs->busy)) {
        *found = consumed;
        return LQ_OK;
    }
    if (quorum) {
        status = lq_depth_wait(session, &depth, 1, LQ_DEPTH_FRESH);
        unacked = depth.fresh ? depth.unacked : (struct lq_count){false, 0};
    } else if (!unacked.known || signs->busy || consumed) {
        status = lq_depth_read(session, &depth, 1);
        unacked = depth.unacked;
    }
    *found = unacked.known ? unacked.value > 0 : *found;
    return status;
}

enum lq_status lq_reading_find_delayed(struct lq_session *session,
                                       const struct lq_queue_info *queue,
                                       uint64_t *count)
{
    struct lq_depth depth = lq_depth_of(queue->name);

    *count = 0;
    if (!session->surveyed || queue->rules.type != LQ_QUORUM ||
        !lq_broker_does(session->version, LQ_DOES_DELIVERY_TIME)) {
        return LQ_OK;
    }
    enum lq_status status = lq_depth_read(session, &depth, 1);

    if (status == LQ_OK && depth.held.value > 0) {
        status = lq_depth_wait(session, &depth, 1, LQ_DEPTH_FRESH);
    }
    if (status == LQ_OK && depth.held.value > 0) {
        *count = depth.held.value;
        lq_warning(session->diags, NULL,
                   "queue '%s' holds %s that no client can get yet, as for a "
                   "future x-opt-delivery-time: only the others are read",
                   queue->name,
                   lq_counted(session->diags->arena, *count, "message"));
    }
    return status;
}

enum lq_status lq_reading_warn_of_held(struct lq_session *session,
                                       const char *queue)
{
    const struct lq_queue_node *const node =
        session->graph ? lq_graph_node(session->graph, queue) : NULL;
    struct lq_map vhost_totals = {.arena = NULL}; /* read on first use */
    enum lq_status status = LQ_OK;

    if (!node) {
        return LQ_OK;
    }
    for (const struct lq_queue_edge *edge = node->in; edge && status == LQ_OK;
         edge = edge->next_in) {
        const char *const source = edge->from->queue->name;
        const struct lq_queue_limits limits = lq_limits_of(&edge->from->facts);
        const bool repeats_source =
            edge->next_in && edge->next_in->from == edge->from;

        if (!limits.at_least_once || repeats_source) {
            continue;
        }
        if (!vhost_totals.arena) {
            status = lq_totals_read(session->management, session->live.vhost,
                                    session->diags, &vhost_totals);
        }
        const struct lq_queue_totals totals =
            lq_totals_of(&vhost_totals, source);
        const uint64_t held = lq_totals_held(&totals).value;

        if (held > 0) {
            lq_warning(session->diags, NULL,
                       "queue '%s' holds %s%s for queue '%s', to arrive some "
                       "minutes after there is room",
                       source, limits.has_delayed_retry ? "up to " : "",
                       lq_counted(session->diags->arena, held, "more message"),
                       queue);
        }
    }
    return status;
}
