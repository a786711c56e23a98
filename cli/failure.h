/* The document of a command that failed before it had a result. */
#ifndef CLI_FAILURE_H
#define CLI_FAILURE_H

#include "command.h"

/*
 * Keeps an error of the input that the program has found and shown, for
 * failure_print_input(). `key` is as for lilyq_add_error(). Borrows both texts.
 */
void failure_note(struct invocation *invocation, const char *key,
                  const char *text);

/* Refuses a key of [broker] at `place`, and notes that. `cause` follows the
 * key's name. */
enum exit_code failure_refuse_key(struct invocation *invocation,
                                  const char *key, const char *place,
                                  const char *cause);

/*
 * For input that is invalid or unreadable: prints the errors of the run if '-o'
 * is github, sarif or junit. Otherwise does nothing.
 */
void failure_print_input(struct invocation *invocation);

/*
 * Ends a command that has printed nothing. Prints the errors of the run if a
 * dlq command with '-o json' was refused or failed with `code`. Calls
 * failure_print_input() if a noted error or the file of an option was at fault.
 */
void failure_print(struct invocation *invocation, enum exit_code code);

#endif
