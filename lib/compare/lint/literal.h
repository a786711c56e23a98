/* LQ044: notation of other languages, which in an entry is part of a name. */
#ifndef LQ_LINT_LITERAL_H
#define LQ_LINT_LITERAL_H

#include "compare/lint/run.h"
#include "core/model/schema.h"

/* Adds the findings about one entry. */
void lq_lint_literals(struct lq_lint_run *run,
                      const struct lq_logical *logical);

/*
 * The same as warnings, one for each line that no comment accepts: for the
 * entries of a plan, and for `broker` and the environments that follow it.
 * Those about entries begin with the code, and `accepted` (struct lq_accepted)
 * can accept them too.
 */
void lq_warn_literals(const struct lq_topology *topology,
                      const struct lq_broker_settings *broker,
                      struct lq_ignores *ignores,
                      const struct lq_array *accepted, struct lq_diags *diags);

#endif
