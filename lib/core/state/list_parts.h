/*
 * How a virtual host stores the list of an owner: see lilyq-owner(7).
 *
 * The bindings of the exchange "lilyq.owner.NAME" to itself are the list's
 * parts. Each has some lines in an argument, and the list is their union. A
 * part counts only in the vhost that it names, and until another part replaces
 * it.
 */
#ifndef LQ_LIVE_LIST_PARTS_H
#define LQ_LIVE_LIST_PARTS_H

#include "core/state/owners.h"

/*
 * Take an exchange or binding that belongs to a list into `live->lists`, and
 * return true; it is then no object of `live`. The binding must stay in place.
 */
bool lq_live_take_list_exchange(struct lq_live *live, const char *name);
bool lq_live_take_list_binding(struct lq_live *live,
                               const struct lq_live_binding *binding);

/*
 * Gives the lists their lines, once all bindings are taken. `vhost` is where
 * the bindings are from; NULL if that is unknown, and then no part is a copy.
 */
void lq_live_read_lists(struct lq_live *live, const char *vhost);

/* The exchange that holds the list of an owner. */
struct lq_exchange lq_list_exchange(const char *owner, struct lq_arena *arena);

/* One write of a list. */
struct lq_list_change {
    const char *owner;
    const char *vhost;
    const struct lq_owner_list *present; /* as it was read; NULL: no list yet */
    struct lq_array lines;               /* const char *, to write */
    struct lq_array scope;               /* the same */
    bool replaces;   /* the parts of `present` no longer count afterwards */
    bool may_unbind; /* false: a new part names them as replaced */
};

/*
 * Sorts the lines of a change, and returns the parts that hold them, as struct
 * lq_binding. Their routing keys depend on the present parts, so that no run
 * can remove a part that it has not read.
 */
struct lq_array lq_list_parts(const struct lq_list_change *change,
                              struct lq_arena *arena);

#endif
