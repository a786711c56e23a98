/* The options that shape a plan, which are saved with its steps. */
#ifndef CLI_SAVED_OPTIONS_H
#define CLI_SAVED_OPTIONS_H

#include "command.h"

/*
 * Takes from saved steps the options that the command line leaves open. Gives
 * `steps` its text if the file can be read. Reports a wrong value.
 */
enum exit_code saved_options_restore(struct invocation *invocation,
                                     const struct lilyq_earlier *steps);

/* Gives the run those options, to save them with its steps. */
enum exit_code saved_options_pass(struct invocation *invocation);

#endif
