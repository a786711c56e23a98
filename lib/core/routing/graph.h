/* The queues of a virtual host, and where the dead letters of each one go. */
#ifndef LQ_GRAPH_GRAPH_H
#define LQ_GRAPH_GRAPH_H

#include "core/policy/settings.h"
#include "core/routing/naming.h"
#include "core/routing/router.h"

/* What a queue is used for, inferred from its routes, its TTL and its name. */
enum lq_queue_purpose {
    LQ_PURPOSE_WORK,
    LQ_PURPOSE_WAITING, /* delays messages until they expire into another */
    LQ_PURPOSE_DLQ
};

/* The dead letters of one queue that have one key reach another queue. */
struct lq_queue_edge {
    struct lq_queue_node *from;
    struct lq_queue_node *to;
    struct lq_routing_key key;
    const struct lq_live_binding *binding; /* as in struct lq_destination */
    bool certain; /* false: it depends on the message */
    struct lq_queue_edge
        *next_out; /* of `from`; those of one key are adjacent */
    struct lq_queue_edge *next_in; /* of `to`, by the name of `from` */
};

struct lq_queue_node {
    const struct lq_live_queue *queue;
    const char *type; /* "classic", "quorum", ...; NULL: unknown */
    struct lq_queue_facts facts;
    const char *exchange; /* its dead-letter exchange, or NULL */
    const char *key; /* its dead-letter routing key; NULL: the message's own */
    int64_t ttl;     /* of messages, in milliseconds; -1: none */
    struct lq_array
        former_keys; /* struct lq_routing_key, that an owner lists */
    const struct lq_live_binding
        *bindings; /* the first that leads to it; or NULL */
    struct lq_queue_edge *out;
    struct lq_queue_edge *in;
    enum lq_match routed; /* with `exchange`: all dead letters reach a queue */
    struct lq_routing_key worst_key; /* for which `routed` is no or unknown */
    unsigned hints;                  /* enum lq_name_hint */
    enum lq_queue_purpose purpose;
    const struct lq_queue_node *named_after; /* of a DLQ; or NULL */
    size_t hop;                              /* private to routing/follow.c */
};

struct lq_queue_graph {
    const struct lq_live *live;
    struct lq_arena *arena;
    struct lq_router *router;
    struct lq_queue_node *nodes; /* by name */
    size_t count;
    struct lq_map index; /* the same nodes */
    struct lq_policies policies;
    struct lq_hop *hops; /* room for a walk of routing/follow.h */
    size_t most_hops;
};

/*
 * Builds the graph, which is the same for any order of the queues and bindings.
 * It points into `live`. LQ_OK or LQ_NOMEM.
 *
 * Without a dead-letter routing key, messages keep the key they came with: one
 * that a binding of the queue accepts, or its name if it has no binding.
 */
enum lq_status lq_queue_graph_build(const struct lq_live *live,
                                    struct lq_arena *arena,
                                    struct lq_queue_graph *out) LQ_CHECK;

/*
 * The same, but faster with `known`, which may be NULL: the graph of a virtual
 * host that differs from `live` only in the order of its policies.
 */
enum lq_status lq_queue_graph_build_like(const struct lq_live *live,
                                         const struct lq_queue_graph *known,
                                         struct lq_arena *arena,
                                         struct lq_queue_graph *out) LQ_CHECK;

/* The node of a queue, or NULL. */
struct lq_queue_node *lq_graph_node(const struct lq_queue_graph *graph,
                                    const char *queue);

/*
 * A copy of a node on which that policy, or operator policy, is in force; NULL
 * stands for none. Its edges are the node's.
 */
struct lq_queue_node lq_node_under(const struct lq_queue_graph *graph,
                                   const struct lq_queue_node *node,
                                   bool of_operator,
                                   const struct lq_live_policy *policy);

bool lq_queue_is(const struct lq_queue_node *node, const char *type);

/* Whether the source shows consumers on a queue; a file never does. */
static inline bool lq_node_is_consumed(const struct lq_queue_node *node)
{
    return node->queue->consumed || node->queue->consumers > 0;
}

/* Short for the text and the number of lq_setting_of(). */
static inline const char *lq_queue_text(const struct lq_queue_node *node,
                                        const char *argument)
{
    return lq_setting_of(&node->facts, argument).text;
}

static inline int64_t lq_queue_number(const struct lq_queue_node *node,
                                      const char *argument)
{
    return lq_setting_of(&node->facts, argument).number;
}

#endif
