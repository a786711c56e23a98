/* The name of a deployment, under which a broker keeps its list. */
#ifndef LQ_MODEL_OWNER_NAME_H
#define LQ_MODEL_OWNER_NAME_H

#include <stdbool.h>
#include <stddef.h>

/* What a name is, to follow "must be". */
#define LQ_OWNER_RULE "1 to 100 ASCII letters, digits, '.', '_' or '-'"

/* The parts of that rule. */
#define LQ_OWNER_MAX_BYTES 100
#define LQ_OWNER_CHARACTERS                                                    \
    "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789._-"

/* The top-level member that names the owner of a definitions file. */
#define LQ_OWNER_MEMBER "lilyq_owner"

/* Whether a text keeps that rule. `length` counts any NUL within it. */
bool lq_owner_name_valid(const char *text, size_t length);

#endif
