/* The findings of lint, for lint itself and for the commands that plan. */
#ifndef CLI_FINDINGS_H
#define CLI_FINDINGS_H

#include "command.h"
#include "lilyq.h"

/* The choices of '--fail-on SEVERITY', the most severe first, up to a NULL. */
extern const char *const findings_severities[];

/* --ignore CODE[:QUEUE] */
extern const struct option_row option_ignore;

/* The severity that an option with these choices names; error by default. */
enum lilyq_severity findings_severity(const struct invocation *invocation,
                                      const struct option_row *option);

/* Whether a finding is at least so severe. */
bool findings_fail(const struct lilyq_findings *found,
                   enum lilyq_severity fails_from);

/* "1 error, 0 warnings, 2 notes; 1 ignored" */
const char *findings_counted(struct lq_arena *arena,
                             const struct lilyq_findings *found);

/* Shows the names that look like mistakes, with the severity of lint. */
enum exit_code findings_check_names(struct invocation *invocation);

/* Whether the command will show this warning of the plan as a finding. */
bool findings_replace(const struct invocation *invocation,
                      const struct lilyq_problem *problem);

/*
 * Shows on stderr the errors that lint finds without a broker: in all files for
 * a command that deploys them with `policies`, which may be NULL, and otherwise
 * in the entries. They fail no command, so a quiet run shows none.
 */
enum exit_code
findings_show_errors(struct invocation *invocation,
                     const struct lilyq_policy_options *policies);

/*
 * Lints the plan without a broker, and shows on stderr the findings that are at
 * least as severe as `fails_from`, and what a broker may refuse. Reports why it
 * cannot.
 */
enum exit_code findings_show(struct invocation *invocation,
                             const struct lilyq_lint_options *options,
                             enum lilyq_severity fails_from,
                             struct lilyq_findings *out);

/* After a lint, says what its result does not cover. */
void findings_tell_unchecked(const struct invocation *invocation);

#endif
