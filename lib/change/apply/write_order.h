/*
 * Orders the writes of policies and operator policies, among themselves and
 * against declarations. Does no I/O. Declarations that are sent in one batch
 * count as one write, and two rules hold in every state between two writes:
 *
 * 1. A queue that can have messages drops none that is rejected or expires,
 *    unless it did so before the run, or will do so after it.
 * 2. No message is led into a queue that has yet to get its TTL, unless
 *    messages could enter that queue before the run. Such a message would never
 *    expire, and would block those behind it.
 */
#ifndef LQ_APPLY_WRITE_ORDER_H
#define LQ_APPLY_WRITE_ORDER_H

#include "core/base/diag.h"
#include "core/policy/transition.h"
#include "core/routing/graph.h"

/* What a queue has at this moment. Statistics are too old for that. */
struct lq_queue_use {
    bool has_messages;
    bool has_consumers;
};

struct lq_write_order {
    struct lq_policy_write **writes; /* all, in the order to make them */
    size_t count;
    size_t early_count; /* the first: no declaration precedes them */
    /* Private: the objects of the final state, by name or id. */
    struct lq_map exchanges;
    struct lq_map queues;
    struct lq_map bindings;
    bool needs_uses; /* they might allow a better order */
    /*
     * Texts, one for each queue or exchange that keeps every order from obeying
     * the rules. If there is one, `writes` must not be made.
     */
    struct lq_array refusals;
    const struct lq_policy_write *blocked; /* a write that they keep back */
};

/*
 * Chooses the order, and sets the states and the `awaited` of the writes.
 * `uses` has struct lq_queue_use by name; a queue that it lacks may be in use
 * or not. Each existing object goes straight from its present policy to its
 * final one; where no order allows that, a write's `replaced_in` stays
 * LQ_FINAL_STATE, and the caller must keep a copy of the replaced policy until
 * the last write. It may be called again. LQ_OK or LQ_NOMEM.
 */
enum lq_status lq_write_order_find(struct lq_transition *transition,
                                   const struct lq_map *uses,
                                   struct lq_write_order *out) LQ_CHECK;

/* How many writes precede the declaration of a queue or an exchange. */
size_t lq_batch_of(const struct lq_write_order *order, bool is_queue,
                   const char *name);

/* The same for a binding. The order's arena notes a lack of memory. */
size_t lq_batch_of_binding(const struct lq_write_order *order,
                           const struct lq_binding *binding);

/*
 * Refuses what breaks rule 2 in a run whose later writes have a fixed place:
 * operator policies after a replacement, and deletions. `states` has the
 * struct lq_queue_graph before the run, and after each of its phases. Those up
 * to the index `ordered` are passed over: lq_write_order_find() has chosen
 * them.
 */
void lq_refuse_late_ttls(const struct lq_array *states, size_t ordered,
                         struct lq_diags *diags);

#endif
