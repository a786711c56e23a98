/* Decides what the list of an owner is to hold in one vhost. Does no I/O. */
#ifndef LQ_VHOSTS_LIST_TARGET_H
#define LQ_VHOSTS_LIST_TARGET_H

#include "compare/vhosts/owner.h"

struct lq_list_target {
    /* Set by the caller. */
    const struct lq_owner_job *job;
    const struct lq_vhost *vhost;
    /* The lines of earlier readings; each reading adds its lines. */
    struct lq_line_set *seen;
    /* The lines of the queues whose former keys are dropped; or NULL. */
    const struct lq_line_set *emptied;
    bool is_incomplete; /* a reading may lack queues and bindings that exist */
    /* Set by lq_list_require(): what the run may create. */
    struct lq_line_set required;
    /* Set by lq_list_decide(). */
    struct lq_line_set lines;
    struct lq_line_set scope;
    struct lq_array added;   /* const char *: the `lines` that the list lacks */
    struct lq_array dropped; /* const char *: the list's other lines */
    struct lq_line_set present;  /* what exists; empty if no line changes */
    struct lq_line_set released; /* dropped, though they exist */
};

/* Sets `required` for a vhost that holds `live`. LQ_OK or LQ_NOMEM. */
enum lq_status lq_list_require(struct lq_list_target *target,
                               const struct lq_live *live) LQ_CHECK;

/*
 * Then decides for a reading: the list is to hold what is required, what the
 * files have and exists, and what it held before and still is the owner's.
 */
void lq_list_decide(struct lq_list_target *target, const struct lq_live *live);

#endif
