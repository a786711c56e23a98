/* Which owner a command acts for. */
#ifndef CLI_OWNER_H
#define CLI_OWNER_H

#include "command.h"

/* --owner, of the commands that act for the owner that the files may name. */
extern const struct option_row *const owner_options[];

/* The same and --force-owner, of those that write the owner's list. */
extern const struct option_row *const owner_deploy_options[];

/* The --owner of the commands that print a file, which then names the owner. */
extern const struct option_row option_printed_owner;

/* Reports an --owner that is no name, and returns false. */
bool owner_is_valid(const struct invocation *invocation);

/*
 * Between loading and planning: gives the run the owner of --owner, else of the
 * files, else of the saved steps. Reports what is wrong. Does nothing for a
 * command without owner_options or owner_deploy_options.
 */
enum exit_code owner_prepare(struct invocation *invocation);

#endif
