/* Writes the parts of an owner's list to a virtual host. */
#ifndef LQ_VHOSTS_LIST_STORE_H
#define LQ_VHOSTS_LIST_STORE_H

#include "live/owners.h"
#include "vhosts/survey.h"

struct lq_list_change {
    const char *owner;
    const struct lq_owner_list *present; /* as it was read; NULL: no list yet */
    struct lq_array lines;               /* const char *, to write */
    bool replaces; /* the parts of `present` are removed afterwards */
};

/*
 * Whether the run may remove parts in the client's vhost. A whole file is
 * deployed by an administrator, who may lack a permission there.
 */
bool lq_list_may_replace(const struct lq_survey *survey, const char *owner);

/*
 * Makes a change in the client's vhost: over AMQP or, for a whole file, through
 * the management API. LQ_OK, LQ_REFUSED, LQ_LOST, LQ_INVALID or LQ_NOMEM.
 */
enum lq_status lq_list_store(const struct lq_survey *survey,
                             const struct lq_list_change *change) LQ_CHECK;

#endif
