#ifndef CLI_COMPLETION_H
#define CLI_COMPLETION_H

#include "output.h"

/* The shells that have a completion script; NULL-terminated. */
extern const char *const completion_shells[];

/* Prints words, up to a NULL, with blanks between them. */
void completion_words(struct output *output, const char *before,
                      const char *const *words, const char *after);

/* Each prints a script made from the tables of commands and options. */
void completion_bash(struct output *output);
void completion_zsh(struct output *output);
void completion_fish(struct output *output);

#endif
