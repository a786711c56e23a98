#ifndef CLI_LETTERS_H
#define CLI_LETTERS_H

#include "command.h"
#include "lilyq.h"
#include "watch.h"

/* Options of commands that choose letters. */
extern const struct option_row *const letters_options[];
extern const struct option_row option_spend_delivery;
extern const struct option_row option_read_audit;
extern const struct option_row option_group_by;
extern const struct option_row option_max_body;

/* Passes those that are options of the run on, and the width of the screen. */
enum exit_code letters_configure(struct invocation *invocation);

/*
 * With a URL and no entry file, a command that changes a queue does not take
 * its operand `queue` for a dead-letter queue: asks for --dlq, and returns
 * false.
 */
bool letters_have_target(struct invocation *invocation, const char *queue);

/* What they say of letters; the library checks the texts. */
void letters_read(const struct invocation *invocation,
                  struct lilyq_letters *out);

/* Reports one of them that is given together with that option, and returns
 * false. Accepting the price of a look goes with everything. */
bool letters_exclude(const struct invocation *invocation,
                     const struct option_row *row);

/* Whether an option selects messages, so that letters_exclude() refuses it. */
bool letters_is_filter(const struct option_row *row);

/*
 * Ends a call that looks at letters, as watch_outcome() does; `declined`: the
 * library refused to look, and has said why.
 */
enum exit_code letters_outcome(struct invocation *invocation,
                               enum lilyq_status status, bool declined,
                               const char *done);

/*
 * Loads the input, reads the selected messages and puts them back. `asked` has
 * the `queue` of input_queue(), and the limit that applies without --limit.
 * With a URL and no entry file, that operand names the dead-letter queue
 * itself, and a work queue is refused. Unless it returns EXIT_DONE, it has said
 * why not, and perhaps "nothing `done`", such as "nothing shown".
 */
enum exit_code letters_look(struct invocation *invocation,
                            struct lilyq_look_options *asked, const char *done,
                            struct lilyq_look *out);

/* Says how many letters a time leaves out because theirs is not known. */
void letters_report_undated(const struct invocation *invocation, size_t count);

/* Says how many letters were looked at, and what they lost by it. */
void letters_conclude(const struct invocation *invocation,
                      const struct lilyq_look *look);

#endif
