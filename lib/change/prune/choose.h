/* Checks '--against', '--only' and '--retire' for a single virtual host. */
#ifndef LQ_PRUNE_CHOOSE_H
#define LQ_PRUNE_CHOOSE_H

#include "change/prune/plan.h"
#include "compare/vhosts/earlier.h"

/*
 * Checks the earlier plan, which may be NULL, and the chosen names, and narrows
 * `about->plan` to the part of `all` to prune. LQ_OK, LQ_INVALID or LQ_NOMEM.
 */
enum lq_status lq_prune_choose(const struct lq_topology *all,
                               const struct lq_earlier *against,
                               struct lq_diags *diags,
                               struct lq_prune_case *about) LQ_CHECK;

#endif
