#ifndef CLI_WATCH_H
#define CLI_WATCH_H

#include "command.h"
#include "lilyq.h"

#include <stdbool.h>
#include <stdint.h>

/*
 * Returns the hooks for a call that may take long, whose data is the
 * invocation. They show a bar on a terminal after a second, show notices, and
 * stop the call on a signal that interrupt_catch() catches.
 */
const struct lilyq_hooks *watch_begin(struct invocation *invocation);

void watch_end(const struct invocation *invocation);

/*
 * Ends the watch of a call that returned `status`, shows new problems of the
 * run, and returns the exit code. Unless the call succeeded, reports "nothing
 * `done`", such as "nothing compared".
 */
enum exit_code watch_outcome(struct invocation *invocation,
                             enum lilyq_status status, const char *done);

/*
 * From here on, the first SIGINT or SIGTERM is remembered instead of ending
 * the program, and told at once; the second one ends it. Only for commands that
 * wait for a broker and poll interrupt_came(): those that only compute should
 * end at once. SIGHUP is always remembered.
 */
void interrupt_catch(const struct invocation *invocation);

/* The same for a read: the second signal warns of duplicates, even if quiet. */
void interrupt_catch_read(const struct invocation *invocation);

/*
 * The same, but no later signal ends the program either, nor does the end of
 * its terminal: for commands that must take something away at their end.
 */
void interrupt_hold(const struct invocation *invocation);

/* Whether such a signal has arrived. */
bool interrupt_came(void);

/* Reads an answer, without its newline; false at the end of the input. */
bool typed_line(char *line, int size);

/* Reads a line that somebody types; false when such a signal comes first. */
bool interrupt_or_line(char *line, int size);

/* Asks "To VERB, type yes". False for any other answer, or an interrupt. */
bool interrupt_or_yes(const char *verb);

#endif
