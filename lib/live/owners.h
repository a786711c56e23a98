/*
 * The list of what an owner has deployed, as a virtual host holds it.
 *
 * A list is a set of lines, one for each object, such as "queue orders". The
 * bindings of the exchange "lilyq.owner.NAME" to itself are its parts: each has
 * some lines in an argument, and the list is their union. Lines are compared,
 * never parsed, so their spelling is part of the format: see lilyq-owner(7).
 */
#ifndef LQ_LIVE_OWNERS_H
#define LQ_LIVE_OWNERS_H

#include "live/live.h"

/* The first word of a line. */
#define LQ_LINE_EXCHANGE "exchange"
#define LQ_LINE_QUEUE "queue"
#define LQ_LINE_BINDING "binding"
#define LQ_LINE_POLICY "policy"
#define LQ_LINE_RECORD "record"
/* Beside the line of a queue that has left the files, and that a sync kept. */
#define LQ_LINE_RETIRED "retired"
/* A line by itself: a whole file has deployed a topology in this vhost. */
#define LQ_LINE_WHOLE_FILE "whole-file"

/* A set of lines that remembers their order. */
struct lq_line_set {
    struct lq_array items; /* const char * */
    struct lq_map index;
};

struct lq_line_set lq_line_set_new(struct lq_arena *arena);

/* Borrows the line. A lack of memory is noted in the arena. */
void lq_line_set_add(struct lq_line_set *set, const char *line);

static inline bool lq_line_set_has(const struct lq_line_set *set,
                                   const char *line)
{
    return lq_map_get(&set->index, line) != NULL;
}

struct lq_owner_list {
    const char *owner;
    struct lq_line_set lines;
    struct lq_array parts; /* const struct lq_live_binding * */
    const char *fault;     /* why it cannot be used, with the remedy; or NULL */
};

/* Returns a line of these words; a byte that is no plain ASCII becomes %XX. */
const char *lq_line_join(const char *const *words, size_t count,
                         struct lq_arena *arena);

/* The line of an exchange, queue or policy; `kind` is an LQ_LINE_ word. */
const char *lq_line_of(const char *kind, const char *name,
                       struct lq_arena *arena);

/* The line of a binding, the same whether it is live or planned. */
const char *lq_live_binding_line(const struct lq_live_binding *binding,
                                 struct lq_arena *arena);
const char *lq_binding_line(const struct lq_binding *binding,
                            struct lq_arena *arena);

/* Adds the lines of the objects that a plan declares. */
void lq_plan_lines(const struct lq_topology *plan, struct lq_line_set *out);

/*
 * Adds those of the objects that it leaves to somebody else. An external entry
 * stands for all queues and bindings that `live` has under its name.
 */
void lq_external_lines(const struct lq_topology *plan,
                       const struct lq_live *live, struct lq_line_set *out);

/*
 * Take an exchange or binding that belongs to a list into `live->lists`, and
 * return true; it is then no object of `live`. The binding must stay in place.
 */
bool lq_live_take_list_exchange(struct lq_live *live, const char *name);
bool lq_live_take_list_binding(struct lq_live *live,
                               const struct lq_live_binding *binding);

static inline const struct lq_owner_list *
lq_owner_list_at(const struct lq_live *live, size_t index)
{
    return lq_array_pointer(&live->lists, index);
}

/* The list of an owner, who may be NULL; NULL if `live` has no such list. */
const struct lq_owner_list *lq_owner_list_of(const struct lq_live *live,
                                             const char *owner);

/*
 * The list of a plan's owner, if what the plan lacks of it has left the files;
 * else NULL. Not so if the list cannot be read, has entries whose file the run
 * has not planned, or is of another file in a vhost that a whole file only
 * names.
 */
const struct lq_owner_list *lq_list_of_plan(const struct lq_topology *plan,
                                            const struct lq_live *live);

/* Whether a list has entries, and the plan spares the entries of its files. */
bool lq_list_has_spared(const struct lq_topology *plan,
                        const struct lq_owner_list *list);

/* Whether the list of an owner has the line that lq_line_of() gives. */
bool lq_owner_lists(const struct lq_live *live, const char *owner,
                    const char *kind, const char *name);

/* The first name of an owner but `owner` whose list has a line; or NULL. */
const char *lq_other_owner(const struct lq_live *live, const char *owner,
                           const char *line);

/* The exchange that holds the list of an owner. */
struct lq_exchange lq_list_exchange(const char *owner, struct lq_arena *arena);

/*
 * Sorts `lines`, which are const char *, and returns the parts that hold them,
 * as struct lq_binding. Their routing keys depend on the parts of `present`,
 * which may be NULL, so that no run can remove a part that it has not read.
 */
struct lq_array lq_list_parts(const char *owner, const struct lq_array *lines,
                              const struct lq_owner_list *present,
                              struct lq_arena *arena);

#endif
