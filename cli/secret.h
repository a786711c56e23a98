#ifndef CLI_SECRET_H
#define CLI_SECRET_H

#include "command.h"

/*
 * Reads a file whole, without one newline at its end. `source` is what named
 * the file, for messages, which never quote its content. Warns of what an
 * editor may have added to it. The path NULL is standard input.
 */
enum exit_code secret_read(const struct invocation *invocation,
                           const char *source, const char *path,
                           const char **out);

/* The value of a setting, or of the variable or file that it refers to. */
enum exit_code secret_resolve(const struct invocation *invocation,
                              const struct lilyq_setting *setting,
                              const char **out);

/* Whether the variable or file that a setting refers to is unset or unusable.
 */
bool secret_is_missing(const struct lilyq_setting *setting);

/*
 * Asks the person at the terminal, and does not show what is typed. NULL if
 * standard input or standard error is no terminal, or nothing is typed.
 */
const char *secret_ask(struct lq_arena *arena, const char *question);

#endif
