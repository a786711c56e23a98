#include "core/routing/purpose.h"

#include "core/base/text.h"
#include "core/model/names.h"

#include <string.h>

/* Waiting queues in a row that are followed. */
#define CHAIN_MAX 8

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

    return lq_has_prefix(longer->queue->name, stem);
}

/*
 * Whether TTLs alone show a delay: the shorter of two that lead to each other,
 * or a chain that ends in a work queue with dead-lettering of its own.
 */
static bool is_unnamed_delay(const struct lq_queue_edge *edge)
{
    const struct lq_queue_node *const source = edge->from;
    const struct lq_queue_node *end = edge->to;

    if (source->hints || end->hints || lq_node_is_consumed(source)) {
        return false;
    }
    if (leads_to(end, source)) {
        return source->ttl < end->ttl;
    }
    for (int i = 0; i < CHAIN_MAX && source->in && end->ttl >= 0 && end->out;
         ++i) {
        end = end->out->to;
    }
    return end->ttl < 0 && end->exchange && !end->hints && !leads_to(end, end);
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
    return ((source->hints & LQ_HINT_DLQ) && !(target->hints & LQ_HINT_DEAD)) ||
           is_unnamed_delay(edge);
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

/*
 * Whether an edge ends in a subscriber, and not in a store of expired messages:
 * in one of several queues with keys of their own, or in a queue that another
 * exchange feeds too. An audit queue, which takes every key, shows nothing.
 */
static bool ends_in_subscriber(const struct lq_queue_edge *edge)
{
    const struct lq_live_binding *const own = edge->binding;
    const struct lq_live_binding *const other = edge->from->out->binding;
    bool is_subscriber =
        own && other && edge->to != edge->from->out->to &&
        (!edge->certain ||
         !lq_str_equal(edge->key.text, edge->from->out->key.text)) &&
        !lq_str_equal(own->routing_key, other->routing_key);

    for (const struct lq_live_binding *at = edge->to->bindings; at;
         at = at->next) {
        is_subscriber |= !lq_str_equal(at->source, edge->from->exchange) &&
                         !lq_str_equal(at->routing_key, "#");
    }
    return is_subscriber && edge->to->purpose == LQ_PURPOSE_WORK;
}

/*
 * Whether a queue expires its messages into the queue that it serves: one that
 * dead-letters to it, "orders" for "orders.retry", or a subscriber. Of two
 * unnamed queues with TTLs that lead to each other, either may be the work
 * queue.
 */
static bool returns_messages(const struct lq_queue_node *node)
{
    const bool named = (node->hints & LQ_HINT_WAITING) != 0;

    for (const struct lq_queue_edge *edge = node->out; edge;
         edge = edge->next_out) {
        if (edge->to != node && (leads_to(edge->to, node)
                                     ? named || edge->to->ttl < 0
                                     : named && (extends_name(node, edge->to) ||
                                                 ends_in_subscriber(edge)))) {
            return true;
        }
    }
    return false;
}

/* Whether the mark of a reading may follow a message into the next queue. */
static bool passes_marks_on(const struct lq_queue_node *node)
{
    return lq_queue_is(node, "quorum") &&
           lq_broker_may(node->facts.broker,
                         LQ_DOES_DEAD_LETTER_STAYS_MARKED) &&
           !lq_broker_does(node->facts.broker, LQ_DOES_NACK_IS_FREE);
}

bool lq_may_be_consumed(const struct lq_queue_node *node)
{
    size_t length = 0;
    uint64_t delay = 0;

    return node->purpose != LQ_PURPOSE_WAITING || node->ttl < 0 ||
           lq_node_is_consumed(node) || passes_marks_on(node) ||
           !(returns_messages(node) || (node->hints & LQ_HINT_LEVEL) ||
             lq_name_is_bucket(node->queue->name, &length, &delay));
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

/* Whether it is bound to "errors", or with Spring's key "error.QUEUE". */
static bool collects_errors(const struct lq_queue_graph *graph,
                            const char *name)
{
    static const char prefix[] = "error.";

    for (const struct lq_live_binding *binding =
             lq_live_bindings_to(graph->live, name);
         binding; binding = binding->next) {
        if ((lq_name_hints(binding->source) & LQ_HINT_DLQ) ||
            strstr(binding->source, "errors") ||
            (lq_has_prefix(binding->routing_key, prefix) &&
             lq_graph_node(graph, binding->routing_key + strlen(prefix)))) {
            return true;
        }
    }
    return false;
}

static bool is_dlq(const struct lq_queue_graph *graph,
                   const struct lq_queue_node *node,
                   const struct lq_map *endpoints)
{
    const char *const name = node->queue->name;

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
    return (node->hints & LQ_HINT_DLQ) || is_masstransit_dlq(graph, name) ||
           (!lq_map_get(endpoints, name) &&
            (node->named_after || collects_errors(graph, name)));
}

/*
 * Finds the queues that handle an event such as "payment-failed": they have an
 * error queue of their own, or subscribe through an exchange of their name.
 */
static void find_endpoints(const struct lq_queue_graph *graph,
                           struct lq_map *out)
{
    for (size_t i = 0; i < graph->count; ++i) {
        const struct lq_queue_node *const origin = graph->nodes[i].named_after;

        if (origin && (origin->hints & LQ_HINT_FAILURE)) {
            lq_map_keep(out, origin->queue->name, out);
        }
    }
    for (size_t i = 0; i < graph->live->bindings.count; ++i) {
        const struct lq_live_binding *const binding =
            lq_live_binding_at(graph->live, i);

        if (binding->to_exchange &&
            !(lq_name_hints(binding->source) & LQ_HINT_DLQ)) {
            lq_map_keep(out, binding->destination, out);
        }
    }
}

void lq_graph_mark_dlqs(const struct lq_queue_graph *graph)
{
    struct lq_map endpoints;

    for (size_t i = 0; i < graph->count; ++i) {
        struct lq_queue_node *const node = &graph->nodes[i];

        if (node->hints & LQ_HINT_DEAD) {
            node->named_after =
                lq_name_origin(&graph->index, node->queue->name);
        }
    }
    lq_map_init(&endpoints, graph->arena);
    find_endpoints(graph, &endpoints);
    for (size_t i = 0; i < graph->count; ++i) {
        struct lq_queue_node *const node = &graph->nodes[i];

        if (node->purpose == LQ_PURPOSE_WORK &&
            is_dlq(graph, node, &endpoints)) {
            node->purpose = LQ_PURPOSE_DLQ;
        } else {
            node->named_after = NULL;
        }
    }
}
