/*
 * The scope of a whole file: the virtual hosts whose lists are the run's. One
 * owner may have several environments on a broker, so the name alone does not
 * tell. Does no I/O.
 *
 * Each list names the vhosts that were deployed together. The scope begins with
 * the vhosts in which the files have a topology. A further vhost joins it if a
 * list of the scope names that vhost, and its own list names one of the scope.
 * Any other list of the owner is another environment's. The run respects it
 * like another owner's list, even with '--force-owner'.
 *
 * Two environments of one owner may share a vhost. If each URL names the
 * environment's own vhost, the environment that deploys first keeps the list of
 * the shared vhost, and the second gets a warning. With the same URL, the
 * second file adds one vhost and drops another, and is refused.
 *
 * Records belong to no single vhost, so they are listed in each of the first 16
 * vhosts that have a topology. If only one has, a second vhost that the files
 * declare gets a copy. A sync recovers the records from that copy after the
 * first vhost was deleted.
 *
 * Files without any topology deploy to the vhost of the URL if they declare it,
 * and their other vhosts get a copy of the records. Otherwise they deploy to
 * the vhosts that they declare. They delete no objects if it is unclear which
 * environment they mean.
 */
#ifndef LQ_VHOSTS_SCOPE_H
#define LQ_VHOSTS_SCOPE_H

#include "compare/records/listed.h"
#include "compare/vhosts/wanted.h"

/* It lives in the arena of the lists. */
struct lq_scope {
    struct lq_line_set lines;
    /* The names of the vhosts whose lists hold the records, and all `lines`. */
    struct lq_line_set holders;
    /* The `lines` of the vhosts that have been deployed apart so far. */
    struct lq_line_set merged;
    bool is_recorded; /* a list has this deployment's scope */
    /* A vhost of the files that is new to the lists, and a listed vhost that
       the files lack; or NULL. With both, the lists may be another
       environment's. */
    const char *added;
    const char *dropped;
};

/*
 * Finds the scope of files that have an owner, and sets `in_scope` and
 * `records` of the lists. `live` has the broker's vhosts, and `home` is the
 * vhost of the URL.
 */
struct lq_scope lq_scope_find(const struct lq_wanted *wanted,
                              const struct lq_records *live, const char *home,
                              struct lq_broker_lists *lists);

/* The lines of a scope that the list in a vhost is to have. */
struct lq_line_set lq_scope_lines(const struct lq_scope *scope,
                                  const char *vhost);

/* Whether a list, which may be NULL, has a vhost as LQ_SCOPE_VHOST. */
bool lq_scope_names(const struct lq_owner_list *list, const char *vhost);

/* Whether a whole file has written a list, which may be NULL. */
bool lq_list_is_of_whole_file(const struct lq_owner_list *list);

#endif
