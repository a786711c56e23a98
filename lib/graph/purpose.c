#include "graph/purpose.h"

#include "base/text.h"
#include "model/names.h"

#include <string.h>

/* Whether `from` dead-letters to `to`; as fast as the shorter list allows. */
static bool leads_to(const struct lq_queue_node *from,
                     const struct lq_queue_node *to)
{
    for (const struct lq_queue_edge *out = from->out, *in = to->in; out && in;
         out = out->next_out, in = in->next_in) {
        if (out->to == to || in->from == from) {
            return true;
        }
    }
    return false;
}

/* Whether a name is like "orders.5s" beside "orders". */
static bool extends_name(const struct lq_queue_node *longer,
                         const struct lq_queue_node *shorter)
{
    const char *const stem = shorter->queue->name;

    return strncmp(longer->queue->name, stem, strlen(stem)) == 0;
}

/* Whether an edge delivers delayed messages, as opposed to failed ones. */
static bool ends_delay(const struct lq_queue_edge *edge)
{
    const struct lq_queue_node *const source = edge->from;
    const struct lq_queue_node *const target = edge->to;
    const unsigned gained = target->hints & ~source->hints;

    if (extends_name(target, source) ||
        (gained & (LQ_HINT_DLQ | LQ_HINT_RETRY))) {
        return false;
    }
    if (extends_name(source, target) ||
        (target->ttl < 0 && !(target->hints & LQ_HINT_WAITING) &&
         leads_to(target, source))) {
        return true;
    }
    if (source->ttl < 0 && !target->exchange &&
        (lq_name_hints(source->exchange) & LQ_HINT_DEAD)) {
        return false; /* "scheduled-jobs" may be an ordinary work queue */
    }
    if (source->hints & LQ_HINT_WAITING) {
        return !(gained & LQ_HINT_DEAD) && !(target->hints & LQ_HINT_DLQ);
    }
    return (source->hints & LQ_HINT_DLQ) && !(target->hints & LQ_HINT_DEAD);
}

static bool is_waiting(const struct lq_queue_node *node)
{
    const bool named = (node->hints & LQ_HINT_WAITING) != 0;

    /* Without a TTL of the queue, each message may bring its own. */
    if (!node->exchange ||
        (node->ttl < 0 && (!named || (node->hints & LQ_HINT_DLQ)))) {
        return false;
    }
    for (const struct lq_queue_edge *edge = node->out; edge;
         edge = edge->next_out) {
        if (ends_delay(edge)) {
            return true;
        }
    }
    return (node->hints & LQ_HINT_LEVEL) ||
           (named && node->ttl >= 0 && !node->out);
}

void lq_graph_mark_waiting(const struct lq_queue_graph *graph)
{
    for (size_t i = 0; i < graph->count; ++i) {
        if (is_waiting(&graph->nodes[i])) {
            graph->nodes[i].purpose = LQ_PURPOSE_WAITING;
        }
    }
}

/* Whether an edge takes failed messages out of circulation. */
static bool parks_failures(const struct lq_queue_edge *edge)
{
    const struct lq_queue_node *const source = edge->from;
    const struct lq_queue_node *const target = edge->to;

    if (source == target || source->purpose == LQ_PURPOSE_WAITING) {
        return false;
    }
    if (target->hints & LQ_HINT_DEAD) {
        return !extends_name(source, target);
    }
    if (leads_to(source, source)) {
        return false; /* the target only subscribes to the same exchange */
    }
    return !target->exchange ||
           !((source->hints & LQ_HINT_DLQ) ||
             (target->hints & LQ_HINT_WAITING) || leads_to(target, source));
}

/* MassTransit binds each of these queues to an exchange of the same name. */
static bool is_masstransit_dlq(const struct lq_queue_graph *graph,
                               const char *name)
{
    size_t length = 0;

    return (lq_name_ends(name, "_error", &length) ||
            lq_name_ends(name, "_skipped", &length)) &&
           lq_live_exchange(graph->live, name);
}

/* Whether a queue dead-letters into a queue that is named after it. */
static bool has_own_dlq(const struct lq_queue_node *node)
{
    return node->out && node->out->to != node &&
           extends_name(node->out->to, node);
}

static bool is_dlq(const struct lq_queue_graph *graph,
                   struct lq_queue_node *node)
{
    for (const struct lq_queue_edge *edge = node->in; edge;
         edge = edge->next_in) {
        if (parks_failures(edge)) {
            return true;
        }
    }
    if (!(node->hints & LQ_HINT_DEAD) || has_own_dlq(node) ||
        node->queue->exclusive == LQ_LIVE_YES) {
        return false;
    }
    /* Consumers may publish failed messages themselves: only names tell. */
    node->named_after = lq_name_origin(&graph->index, node->queue->name);
    return (node->hints & LQ_HINT_DLQ) || node->named_after ||
           is_masstransit_dlq(graph, node->queue->name);
}

void lq_graph_mark_dlqs(const struct lq_queue_graph *graph)
{
    for (size_t i = 0; i < graph->count; ++i) {
        struct lq_queue_node *const node = &graph->nodes[i];

        if (node->purpose == LQ_PURPOSE_WORK && is_dlq(graph, node)) {
            node->purpose = LQ_PURPOSE_DLQ;
        }
    }
}
