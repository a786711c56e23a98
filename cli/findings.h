/* The findings of lint, for lint itself and for the commands that plan. */
#ifndef CLI_FINDINGS_H
#define CLI_FINDINGS_H

#include "command.h"
#include "lilyq.h"

/* --fail-on SEVERITY, of plan and lint */
extern const struct option_row option_fail_on_severity;

/* --ignore CODE[:QUEUE] */
extern const struct option_row option_ignore;

/*
 * The severity from which findings fail the run. With '--fail-on never', they
 * are shown as if that were the default.
 */
enum lilyq_severity findings_severity(const struct invocation *invocation);

/* Whether these findings fail the run. */
bool findings_fail(const struct invocation *invocation,
                   const struct lilyq_findings *found);

/* "1 error, 0 warnings, 2 notes; 1 ignored" */
const char *findings_counted(struct lq_arena *arena,
                             const struct lilyq_findings *found);

/* Shows the names that look like mistakes, with the severity of lint. */
enum exit_code findings_check_names(struct invocation *invocation);

/* Whether the command will show this warning of the plan as a finding. */
bool findings_replace(const struct invocation *invocation,
                      const struct lilyq_problem *problem);

/*
 * Lints the plan without a broker, and shows on stderr the findings that reach
 * findings_severity(), and what a broker may refuse. A quiet run shows them
 * only if they fail it. Reports why it cannot lint.
 */
enum exit_code findings_show(struct invocation *invocation,
                             const struct lilyq_lint_options *options,
                             struct lilyq_findings *out);

/* After a lint, says what its result does not cover. */
void findings_tell_unchecked(const struct invocation *invocation);

#endif
