/* Writes the parts of an owner's list to a virtual host. */
#ifndef LQ_VHOSTS_LIST_STORE_H
#define LQ_VHOSTS_LIST_STORE_H

#include "compare/vhosts/survey.h"
#include "core/state/list_parts.h"

/*
 * Whether the run may remove parts in the client's vhost. A whole file is
 * deployed by an administrator, who may lack a permission there.
 */
bool lq_list_may_unbind(const struct lq_survey *survey, const char *owner);

/*
 * Makes a change in the client's vhost: over AMQP or, for a whole file, through
 * the management API. LQ_OK, LQ_REFUSED, LQ_LOST, LQ_INVALID or LQ_NOMEM.
 */
enum lq_status lq_list_store(const struct lq_survey *survey,
                             const struct lq_list_change *change) LQ_CHECK;

/*
 * Asks the broker over AMQP whether the user may write the list of an owner,
 * and changes nothing. `live` is the client's vhost. LQ_REFUSED with an error
 * if the user may not, or LQ_NOMEM. Else LQ_OK, with a warning if there is no
 * answer.
 */
enum lq_status lq_list_probe(const struct lq_survey *survey, const char *owner,
                             const struct lq_live *live) LQ_CHECK;

#endif
