/*
 * Commands that a message suggests, ready to paste into a POSIX shell. They
 * have no password; the message says so, and which input they need again.
 */
#ifndef CLI_REMEDY_H
#define CLI_REMEDY_H

#include "command.h"

/*
 * Prints `purpose`, and the user's command with `added`, words of a shell that
 * replace options of the same names. `queue` is the operand before its files,
 * or "".
 */
void remedy_suggest(const struct invocation *invocation, const char *purpose,
                    const char *added, const char *queue);

/*
 * Prints what to run after a dlq command was refused, or after the broker
 * deleted messages that it read; otherwise nothing. `queue` is the operand that
 * the command took before its files: NULL or "" if there was none.
 */
void remedy_report(const struct invocation *invocation, const char *queue);

/*
 * Prints the commands that end what a run has found or left, with its files
 * and the options that matter. Unless the `source` of the findings is the
 * management API, a sync is advised as a dry run.
 */
void remedy_report_commands(const struct invocation *invocation,
                            enum lilyq_source_kind source);

/* Gives the user's files to the commands that the advice of findings names. */
enum exit_code remedy_pass_input(const struct invocation *invocation);

/*
 * If a run on entries has lacked a permission, prints the command that gives
 * those of `role` in the vhost of its connection.
 */
void remedy_report_role(const struct invocation *invocation, const char *role,
                        const struct lilyq_connection *connection);

/*
 * If the files name different owners, prints the user's command for the files
 * of each owner.
 */
void remedy_report_owners(const struct invocation *invocation);

/* The part of remedy_report() that even a quiet run which succeeds must tell.
 */
void remedy_report_duplicates(const struct invocation *invocation);

#endif
