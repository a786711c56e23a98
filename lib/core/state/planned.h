/* Converts between what is planned and what a broker holds. */

#ifndef LQ_LIVE_PLANNED_H
#define LQ_LIVE_PLANNED_H

#include "core/state/live.h"

/* A planned value as a broker reports it. Texts are borrowed where possible. */
struct lq_live_argument lq_live_value_of(const struct lq_argument *argument,
                                         struct lq_arena *arena);

/* The same for a table, in the order of its keys; empty when out of memory. */
struct lq_live_arguments lq_live_table_of(const struct lq_argument *arguments,
                                          size_t count, struct lq_arena *arena);

/* The reverse: `table->count` arguments; NULL when out of memory. */
struct lq_argument *lq_planned_table_of(const struct lq_live_arguments *table,
                                        struct lq_arena *arena);

/* A broker's exchange or queue as a planned one; unknown is as in an import. */
struct lq_exchange lq_planned_exchange_of(const struct lq_live_exchange *found,
                                          struct lq_arena *arena);
struct lq_queue lq_planned_queue_of(const struct lq_live_queue *found,
                                    struct lq_arena *arena);

/* Gives a queue an x-queue-type unless it has one; whether it did. */
bool lq_planned_set_type(struct lq_queue *queue, const char *type,
                         struct lq_arena *arena);

/* A broker's binding as a planned one; NULL when out of memory. */
struct lq_binding *lq_planned_binding_of(const struct lq_live_binding *binding,
                                         struct lq_arena *arena);

/*
 * Whether a binding that is made from these arguments matches what the broker's
 * does. The API shows a void value, and bytes that are no UTF-8, as other
 * texts. It hides the widths of integers and the order of keys, which a headers
 * exchange (`compares_types`) compares within a list or a table.
 */
bool lq_arguments_are_exact(const struct lq_live_arguments *arguments,
                            bool compares_types);

/* Adds a planned exchange that `live` lacks; its arena notes a failure. */
void lq_live_add_planned_exchange(struct lq_live *live,
                                  const struct lq_exchange *exchange);

/* A planned policy as a broker reports it; NULL when out of memory. */
struct lq_live_policy *lq_live_policy_of(const struct lq_policy *policy,
                                         struct lq_arena *arena);

/* The reverse; a fraction of its priority is lost. */
struct lq_policy lq_planned_policy_of(const struct lq_live_policy *policy,
                                      struct lq_arena *arena);

/*
 * Returns a text that is equal for two bindings if they have the same ends,
 * routing key and arguments.
 */
const char *lq_planned_binding_id(const struct lq_binding *binding,
                                  struct lq_arena *arena);
const char *lq_live_binding_id(const struct lq_live_binding *binding,
                               struct lq_arena *arena);

/* The same if they have the same ends. */
const char *lq_binding_ends_id(const struct lq_binding *binding,
                               struct lq_arena *arena);

/*
 * What a virtual host holds after a plan, and nothing else, was applied:
 * external objects too, and the exchanges that every virtual host has. LQ_OK or
 * LQ_NOMEM.
 */
enum lq_status lq_live_of(const struct lq_topology *plan,
                          struct lq_arena *arena, struct lq_live *out) LQ_CHECK;

/*
 * Adds the bindings of a plan's [bindings:NAME] that `live` is known to lack.
 * Its arena notes a failure.
 */
void lq_live_add_sections(struct lq_live *live, const struct lq_topology *plan);

/* Finds bindings in constant time. Set `live` and the arena of `ids`. */
struct lq_binding_index {
    const struct lq_live *live;
    struct lq_map ids; /* built on first use */
};

/* Returns the binding whose lq_live_binding_id() is `id`, or NULL. */
const struct lq_live_binding *
lq_binding_index_find(struct lq_binding_index *index, const char *id);

/* As lq_live_is_bound(), for any binding. */
enum lq_live_flag lq_binding_index_has(struct lq_binding_index *index,
                                       const struct lq_binding *planned);

/* Returns the policies, as struct lq_live_policy, by name. */
struct lq_map lq_policy_index(const struct lq_live *live,
                              struct lq_arena *arena);

#endif
