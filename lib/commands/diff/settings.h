/* What two versions of the files deploy differently, beside their objects. */
#ifndef LQ_DIFF_SETTINGS_H
#define LQ_DIFF_SETTINGS_H

#include "compare/vhosts/earlier.h"
#include "output/diff.h"

/*
 * Adds to `drift` how lilyq's own policies change from the plan `before` to
 * that of `vhost`. `given` are the present policies, or NULL. A change whose
 * effect only a broker shows, such as a newly retired name, is unverified.
 * Orders the findings, and returns as lq_own_policies_at().
 */
enum lq_status lq_diff_settings(const struct lq_earlier *earlier,
                                const struct lq_topology *before,
                                const struct lq_vhost *vhost,
                                const struct lilyq_policy_options *given,
                                struct lq_diff_document *drift) LQ_CHECK;

#endif
