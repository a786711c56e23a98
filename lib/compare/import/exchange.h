/* Chooses the exchange through which the retries of an entry return. */
#ifndef LQ_IMPORT_EXCHANGE_H
#define LQ_IMPORT_EXCHANGE_H

#include "core/routing/graph.h"

/*
 * The names that messages are sent to: of the exchanges, and of the missing
 * ones that a binding, a queue or an exchange leads to.
 */
struct lq_map lq_import_used_names(const struct lq_queue_graph *graph);

/*
 * Whether an entry can have the exchange and key of a binding: they reach no
 * other queue, and declaring the entry changes no exchange.
 */
bool lq_import_can_share(const struct lq_queue_graph *graph,
                         const struct lq_map *used,
                         const struct lq_live_binding *binding);

/* Names a new exchange after a queue, and adds it to `used`. */
const char *lq_import_new_exchange(struct lq_map *used, const char *queue);

/* Whether an exchange has the flags and arguments that INI files give it. */
bool lq_import_is_plain(const struct lq_live_exchange *exchange);

#endif
