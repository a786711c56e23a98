#ifndef LQ_PLAN_DRAFT_H
#define LQ_PLAN_DRAFT_H

#include "core/base/diag.h"
#include "core/model/entry.h"
#include "core/model/topology.h"

/*
 * Gives `plan` the exchanges, queues and bindings of its logicals. Reports each
 * exchange with two ownerships, entries of one name and queues that collide.
 * Logicals may be incomplete, as lq_expand_entry() leaves them, so that one run
 * finds every problem; `plan` is of no use then. `bucket_count` must be set.
 */
void lq_plan_declare(struct lq_topology *plan, struct lq_diags *diags);

/*
 * Fills `out` with the delays, buckets, names and keys that v2 derives from
 * one entry. Reports a derived name over 200 bytes and more than 32 buckets;
 * what these or broken fields leave unknown stays NULL or 0, and the rest is
 * filled in. LQ_OK, LQ_INVALID or LQ_NOMEM.
 */
enum lq_status lq_expand_entry(const struct lq_entry *entry,
                               struct lq_diags *diags,
                               struct lq_logical *out) LQ_CHECK;

/*
 * Checks the rules of the v2 contract, section 5, that depend on more than one
 * field of an entry. Reports every violation, but skips a rule that needs a
 * broken field. LQ_OK, LQ_INVALID or LQ_NOMEM.
 */
enum lq_status lq_rules_check(const struct lq_entry *entry,
                              struct lq_diags *diags) LQ_CHECK;

#endif
