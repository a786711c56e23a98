#ifndef CLI_POLICY_H
#define CLI_POLICY_H

#include "command.h"
#include "lilyq.h"

/* Whether to include policies, for commands where that is a choice. */
extern const struct option_row option_policies;
extern const struct option_row option_no_policies;

/* Of the check for lost messages. */
extern const struct option_row option_expect_dropped;
extern const struct option_row option_read_messages;

/* How policies are named, and what they set for DLQs. */
extern const struct option_row *const policy_name_options[];
extern const struct option_row *const policy_dlq_options[];

/* The version of the broker, for commands that do not ask the broker. */
extern const struct option_row option_broker_version;
extern const struct option_row *const broker_version_options[];

/*
 * Reads the options about policies. EXIT_INVALID after reporting what is wrong:
 * they need --policies in commands that have it, unless [broker] may ask for
 * policies too.
 */
enum exit_code policy_options_read(const struct invocation *invocation,
                                   struct lilyq_policy_options *out);

/* Whether an option or [broker] of the loaded files asks for policies. */
bool policy_is_wanted(struct invocation *invocation);

/* Takes from [broker] what no option has set. Reports what is wrong. */
enum exit_code policy_options_complete(struct invocation *invocation,
                                       struct lilyq_policy_options *options);

/*
 * Completes `read` and sets `*out` to it if an option or [broker] of the loaded
 * files asks for policies, else to NULL. EXIT_INVALID after reporting an option
 * that needs policies.
 */
enum exit_code policy_options_settle(struct invocation *invocation,
                                     struct lilyq_policy_options *read,
                                     const struct lilyq_policy_options **out);

/*
 * Whether a delivery limit for DLQs is asked for, and is not set on a broker of
 * that version. `broker_version` may be NULL: not known.
 */
bool policy_options_skip_limit(const struct invocation *invocation,
                               const char *broker_version);

/*
 * Notes what people should know about the policies of the planned queues.
 * `broker_version` may be NULL: not known.
 */
void policy_options_tell(const struct invocation *invocation,
                         const char *broker_version);

#endif
