/* What an entry would take away from a queue that others declared. */
#ifndef LQ_IMPORT_HARM_H
#define LQ_IMPORT_HARM_H

#include "compare/import/station.h"

/* The suffix of a bucket that stands for all of them under policies. */
#define LQ_IMPORT_SOME_BUCKET ".retry.v2.1000ms"

/*
 * Why the queue must get no entry: a consumer may lose its dead letters, or its
 * messages would be less safe. NULL: it may get one. The text is not printable
 * yet. Ends the graph's last walk.
 */
const char *lq_import_harm(const struct lq_queue_graph *graph,
                           const struct lq_station *station);

/* What policies alone set for the queue's name with a suffix. */
struct lq_queue_facts lq_import_facts(const struct lq_queue_graph *graph,
                                      const struct lq_station *station,
                                      const char *suffix);

/* Whether a queue has a limit, at which it dead-letters into another queue. */
bool lq_import_overflows(const struct lq_station *station);

#endif
