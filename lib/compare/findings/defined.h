/* Findings that need no knowledge of v2: about all that a plan lacks. */

#ifndef LQ_COMPARE_DEFINED_H
#define LQ_COMPARE_DEFINED_H

#include "compare/findings/finding.h"

/* Adds the policies of the files that are missing or differ. */
void lq_diff_defined_policies(const struct lq_topology *plan,
                              const struct lq_live *live,
                              struct lq_arena *arena, struct lq_diff *diff);

/*
 * Revises what the checks of v2 found to be unexpected: drops what the files
 * define, and adds, by name, all else that the plan lacks. The objects of
 * workers, system objects, `foreign_bindings` and what is `spared` are
 * left out. With `policies_only`, the caller knows that there are no further
 * exchanges, queues and bindings. For a plan of entries alone, what it adds
 * are notes.
 */
void lq_diff_undefined(const struct lq_topology *plan,
                       const struct lq_live *live, bool policies_only,
                       struct lq_arena *arena, struct lq_diff *diff);

/*
 * Adds a note if the files give the virtual host another default queue type
 * than it has. One that `live` does not show is unverified, if a queue gets a
 * type other than classic from it.
 */
void lq_diff_default_type(const struct lq_topology *plan,
                          const struct lq_live *live, struct lq_arena *arena,
                          struct lq_diff *diff);

/* Whether a finding is about an object that may be anybody's. */
static inline bool lq_finding_is_undefined(const struct lq_finding *finding)
{
    return finding->code >= LQ_EXCHANGE_UNDEFINED &&
           finding->code <= LQ_POLICY_UNPLANNED;
}

/*
 * Whether a finding is about an object that v2 says nothing about: one that a
 * definitions file has or had, or that may be anybody's.
 */
static inline bool lq_finding_is_outside_v2(const struct lq_finding *finding)
{
    return (!finding->logical && finding->place) ||
           lq_finding_is_undefined(finding);
}

/*
 * Adds LQ_DEFAULT_TYPE_DIFFERENT for each queue that the files leave to the
 * default type, and that is classic although the default is not.
 */
void lq_diff_untyped_queues(const struct lq_topology *plan,
                            const struct lq_live *live, struct lq_arena *arena,
                            struct lq_diff *diff);

#endif
