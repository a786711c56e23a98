/* The part of a plan that '--only' chooses. */
#ifndef LQ_VHOSTS_CHOOSE_H
#define LQ_VHOSTS_CHOOSE_H

#include "core/base/map.h"
#include "core/model/topology.h"

/*
 * Before the name of an exchange, chooses that exchange alone: without its
 * bindings, and without a queue of the same name.
 */
#define LQ_ONLY_EXCHANGE "exchange:"

/* Whether a name is that prefix and an exchange of the plan. */
bool lq_chooses_exchange(const struct lq_topology *plan, const char *name);

/* The set of the names of a plan's queues, exchanges and policies. */
struct lq_map lq_topology_names(const struct lq_topology *plan,
                                struct lq_arena *arena);

/* Finds an entry. LQ_OK, or LQ_INVALID with an error that names a likely one.
 */
enum lq_status lq_find_entry(const struct lq_topology *plan, const char *name,
                             struct lq_diags *diags,
                             const struct lq_logical **out) LQ_CHECK;

/*
 * The part of `all` that the names choose, which end with NULL: those entries,
 * or with definitions files what routing/part.h finds. An unknown name chooses
 * nothing. The part's `whole` has the objects of `all`, the chosen ones first,
 * so that an exchange which entries share belongs to a chosen entry. NULL when
 * out of memory.
 */
const struct lq_topology *lq_part_of(const struct lq_topology *all,
                                     const char *const *names,
                                     struct lq_arena *arena);

/* The same, but an unknown name is an error. LQ_OK, LQ_INVALID or LQ_NOMEM. */
enum lq_status lq_choose(const struct lq_topology *all,
                         const char *const *names, struct lq_diags *diags,
                         const struct lq_topology **out) LQ_CHECK;

#endif
