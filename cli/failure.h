/* The JSON document of a dlq command that failed before it had a result. */
#ifndef CLI_FAILURE_H
#define CLI_FAILURE_H

#include "command.h"

/*
 * Prints the errors of the run if a dlq command with '-o json' was refused or
 * failed with `code`, and has printed nothing. Otherwise does nothing.
 */
void failure_print(struct invocation *invocation, enum exit_code code);

#endif
