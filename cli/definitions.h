/* Definitions files among the operands of a command. */

#ifndef CLI_DEFINITIONS_H
#define CLI_DEFINITIONS_H

#include "command.h"

/* --from-vhost, of every command that takes such files. */
extern const struct option_row *const from_vhost_options[];

/* An option of plan, diff, apply and export. */
extern const struct option_row option_whole_file;

/* The first one that was loaded, printable; NULL: there is none. */
const char *definitions_file(const struct invocation *invocation);

/* Whether the plan comes from such files alone. */
bool definitions_only(const struct invocation *invocation);

/*
 * Between loading and planning: tells the run which part of such files is
 * wanted. A command that takes only entries leaves the files out. With
 * `needs_entries`, that command refuses them if no other file has an entry.
 */
enum exit_code definitions_prepare(struct invocation *invocation,
                                   bool needs_entries);

#endif
