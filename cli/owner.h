/* Which owner a command acts for. */
#ifndef CLI_OWNER_H
#define CLI_OWNER_H

#include "command.h"

/* An option of the commands that read or write an owner's list. */
extern const struct option_row option_owner;

/* An option of those that write it. */
extern const struct option_row option_force_owner;

/* The table of the first, and that of both. */
extern const struct option_row *const owner_options[];
extern const struct option_row *const owner_deploy_options[];

/* Between loading and planning: gives the run its owner, if the command takes
 * one. Reports what is wrong. */
enum exit_code owner_prepare(struct invocation *invocation);

#endif
