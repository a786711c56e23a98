/* The search of prune/unwanted.h for what stays; private to this folder. */
#ifndef LQ_PRUNE_SEARCH_H
#define LQ_PRUNE_SEARCH_H

#include "change/prune/plan.h"
#include "compare/findings/finding.h"
#include "core/routing/graph.h"

/* The order of deletions, which keeps the routes of queues until they go. */
enum deletion_turn {
    TURN_FIRST,
    /* the messages of a waiting queue that the owner lists may pass it */
    TURN_AFTER_WAITING,
    TURN_LATE, /* the dead letters of any other queue that goes may pass it */
    /* A listed queue goes a turn after the queues that dead-letter to it. A
       cycle ends in the last turn. */
    TURN_LAST = TURN_LATE + 4
};

struct unwanted_object {
    const struct lq_finding *finding;
    const char *stays; /* why; NULL: it goes */
    /* of a binding: itself, and the next one from the same exchange */
    const struct lq_live_binding *binding;
    struct unwanted_object *next;
    /* The policy that a queue needs if it stays; or NULL. */
    const struct lq_policy *policy;
    const char *warning; /* for a binding that goes; or NULL */
    enum deletion_turn turn;
    bool is_system;  /* it stays, and is no drift */
    bool drains;     /* the run waits until the messages of the queue expire */
    bool retained;   /* it stays only for a retired queue or another owner */
    bool is_retired; /* a queue that stays for its own messages */
    bool retries;    /* the consumers of a retired queue may retry through it */
};

/* A key that is in a queue, or that a dead letter may bring there. */
struct pending_key {
    const struct lq_queue_node *node;
    struct lq_routing_key key;
    const struct lq_queue_node *origin; /* where its message is now */
    bool is_former; /* it stands for the keys of bindings that are gone */
};

struct unwanted_search {
    const struct lq_prune_case *about;
    const struct lq_live *live;
    struct lq_arena *arena;
    struct unwanted_object *objects; /* one for each finding */
    size_t count;
    /* by enum lq_resource, then by name or lq_live_binding_id() */
    struct lq_map index[LQ_VHOST];
    struct lq_map by_source;      /* the first binding from each exchange */
    struct lq_queue_graph before; /* of `live` without the policies that go */
    struct lq_queue_graph after;  /* of this round */
    struct lq_policies original;  /* of `about` */
    struct lq_array keys;         /* struct pending_key */
    struct lq_map occupied;       /* set of the queues of those keys */
    struct lq_map moved; /* set of the lq_route_id() that the run binds anew */
    bool changed;        /* this round has kept something */
    bool retains;        /* what is kept from now on is `retained` */
};

/* The object of that kind with a name or lq_live_binding_id(); or NULL. */
struct unwanted_object *lq_search_find(const struct unwanted_search *search,
                                       enum lq_resource resource,
                                       const char *id);

/* The object of a live binding; or NULL. */
struct unwanted_object *
lq_search_binding(const struct unwanted_search *search,
                  const struct lq_live_binding *binding);

/* Whether there is such an object, and it does not stay so far. */
bool lq_search_goes(const struct unwanted_search *search,
                    enum lq_resource resource, const char *id);

/* The object of a queue that has left the files of its owner; else NULL. */
struct unwanted_object *
lq_search_left_queue(const struct unwanted_search *search, const char *name);

/* The same, or the object of a queue that is retired by name. */
struct unwanted_object *
lq_search_retiring_queue(const struct unwanted_search *search,
                         const char *name);

/* Whether a queue is of either kind, and has consumers. */
bool lq_search_is_consumed(const struct unwanted_search *search,
                           const struct lq_live_queue *queue);

/* Keeps an object that would go; the reason is "TEXT 'NAME'". */
void lq_search_keep(struct unwanted_search *search,
                    struct unwanted_object *object, const char *text,
                    const char *name);

/* Keeps the bindings to a queue; the reason is as for lq_search_keep(). */
void lq_search_keep_bindings(struct unwanted_search *search, const char *queue,
                             const char *text, const char *name);

/* The bindings that are left over at the exchanges of the last route. */
struct unwanted_object *
lq_search_next_passed(const struct unwanted_search *search,
                      const struct unwanted_object *last, size_t *exchange);

/* Whether a message with this routing key may pass a binding. */
bool lq_search_may_pass(const struct unwanted_search *search,
                        const struct lq_live_binding *binding, const char *key);

/* Whether the plan has an owner, and another owner lists a binding. */
bool lq_search_is_of_other_owner(const struct unwanted_search *search,
                                 const struct lq_live_binding *binding);

/* Whether that holds for a binding to a queue. */
bool lq_search_is_fed_by_other_owner(const struct unwanted_search *search,
                                     const char *queue);

/* keys.c: sets `keys`, `occupied` and `moved`, once `before` is built. */
void lq_search_find_keys(struct unwanted_search *search);

/* routes.c: whether the run binds the key of a binding to another queue. */
bool lq_search_is_moved(const struct unwanted_search *search,
                        const struct unwanted_object *object);

/*
 * routes.c: keeps what those keys need, and the later messages that the broker
 * itself sends, unless they have another route in `after`.
 */
void lq_search_keep_routes(struct unwanted_search *search);

/*
 * retained.c: whether dead letters may take an edge. Without consumers, nothing
 * sends the messages of a queue that has left the files to wait for a retry.
 */
bool lq_search_may_take(const struct unwanted_search *search,
                        const struct lq_queue_edge *edge);

/*
 * retained.c: keeps the delay queues through which the consumers of queue
 * `consumed` may retry to `node`, with the bindings in and back.
 */
void lq_search_keep_retries(struct unwanted_search *search,
                            const struct lq_queue_node *node,
                            const char *consumed);

/*
 * retained.c: retires the queues that have left their owner's files and may
 * hold messages. Adds an error for each that is in use.
 */
void lq_search_retire(struct unwanted_search *search, struct lq_diags *diags);

/*
 * retained.c: retains the policies that only serve such queues: first all of
 * them, and once it is known which queues stay (`settled`), the policies of
 * those queues. The rest go last, since a queue may get a message until it is
 * deleted.
 */
void lq_search_retain_policies(struct unwanted_search *search, bool settled);

/*
 * protect.c: finds the policy that each queue needs if it is retired, and puts
 * these in force in `before` and its graph. LQ_OK or LQ_NOMEM.
 */
enum lq_status lq_search_protect(struct unwanted_search *search,
                                 struct lq_live *before) LQ_CHECK;

/*
 * protect.c: appends the steps that set those policies, for TURN_FIRST, or that
 * delete them after their queues, for TURN_LAST.
 */
void lq_search_add_protection(const struct unwanted_search *search,
                              enum deletion_turn turn, struct lq_steps *steps);

/* protect.c: the `lapse` of a step, for a queue of `before`. */
const char *lq_search_lapse(const struct unwanted_search *search,
                            const struct lq_queue_node *node);

/*
 * anchor.c: the advice, after "; ", for an auto-delete exchange that cannot get
 * an anchor (see LQ_ANCHOR_KEY). NULL for any other exchange.
 */
const char *lq_search_anchor_obstacle(const struct unwanted_search *search,
                                      const char *name);

/*
 * anchor.c: keeps the last binding of an auto-delete exchange, unless an anchor
 * replaces it. That is done for a binding of the owner or of a retired queue,
 * and in an exchange that the files do not declare.
 */
void lq_search_keep_last_binding(struct unwanted_search *search,
                                 const struct lq_live_exchange *exchange);

/* anchor.c: appends the steps that bind those anchors. */
void lq_search_add_anchors(const struct unwanted_search *search,
                           struct lq_steps *steps);

/*
 * order.c: appends the steps. A waiting queue of the owner goes before its
 * route back, and that route before the queue that it leads to: publishers may
 * use the binding too.
 */
void lq_search_add_steps(struct unwanted_search *search, struct lq_diags *diags,
                         struct lq_steps *steps);

#endif
