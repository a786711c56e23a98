/*
 * Abbreviations of options that a release accepted, and that a newer option
 * would make ambiguous. tests/cli/abbreviations.t names a missing one.
 */
#ifndef CLI_ABBREVIATION_H
#define CLI_ABBREVIATION_H

#include <stddef.h>

/*
 * The length from which every start of an option's name means that option of
 * the command; the name's own length if the table has no row for it.
 */
size_t abbreviation_length(const char *command, const char *option);

#endif
