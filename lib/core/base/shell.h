/* Quotes text for a POSIX shell. */
#ifndef LQ_BASE_SHELL_H
#define LQ_BASE_SHELL_H

#include "core/base/arena.h"
#include "core/base/writer.h"

/*
 * Writes one word of a command for a POSIX shell, in quotes if need be. It is
 * always on one line, so it may also stand in a comment.
 */
void lq_shell_word(struct lq_writer *writer, const char *word);

/*
 * Writes a text between two single quotes of a shell. Quotes in it, and
 * characters for which lq_is_shown() is false, leave the quotes; the latter
 * are made by the shell.
 */
void lq_shell_inner(struct lq_writer *writer, const char *text);

/* Writes the option of rabbitmqctl that names a virtual host. */
void lq_shell_vhost(struct lq_writer *writer, const char *vhost);

/* Returns what lq_shell_word() writes; "" when out of memory. */
const char *lq_shell_quoted(struct lq_arena *arena, const char *word);

#endif
