/* The way out for two teams that subscribe to each other. Does no I/O. */
#ifndef LQ_DIFF_OWN_EXCHANGES_H
#define LQ_DIFF_OWN_EXCHANGES_H

#include "change/apply/apply.h"

/*
 * For each vhost of `report` that lacks both another team's exchange and some
 * of the files' own, appends the struct lilyq_command that declares the latter.
 * `arena` notes a lack of memory.
 */
void lq_advise_own_exchanges(const struct lq_wanted *wanted,
                             const struct lq_apply_report *report,
                             struct lq_arena *arena, struct lq_array *commands);

#endif
