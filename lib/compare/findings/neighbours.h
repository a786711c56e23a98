/* Other teams' queues, and the messages that they share with the files' queues.
 * Does no I/O. */
#ifndef LQ_COMPARE_NEIGHBOURS_H
#define LQ_COMPARE_NEIGHBOURS_H

#include "core/base/diag.h"
#include "core/state/live.h"

/* The title of the recipe for a second subscriber, and where it is. */
#define LQ_SEE_SAME_EVENT                                                      \
    "see 'Two services get the same event' in lilyq-guide(7)"

/*
 * The set of the queues of `live` that are somebody else's: the whole plan
 * neither declares, renames nor retires them, and its owner does not list them.
 * A bucket, a DLQ or a temporary queue goes by the queue that it is named
 * after. The arena of `live` notes a lack of memory.
 */
struct lq_map lq_neighbour_queues(const struct lq_topology *plan,
                                  const struct lq_live *live);

/* A planned queue whose retries, or dead letters, neighbours get too. */
struct lq_shared_key {
    const struct lq_queue *queue;
    bool is_retry;        /* else the queues are the DLQs of entries */
    bool is_foreign;      /* the messages come from a neighbour's queue */
    const char *exchange; /* through which they come */
    const char *key;      /* with which they come */
    const char *text;     /* a printable sentence that names the queues */
};

/*
 * Returns a struct lq_shared_key for each such queue of a plan or its chosen
 * part, and each of its routes. `deployed` is the virtual host with the plan in
 * it, and its arena notes a lack of memory.
 */
struct lq_array lq_shared_keys(const struct lq_topology *plan,
                               const struct lq_live *deployed);

#endif
