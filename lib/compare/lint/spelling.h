/* Arguments that the broker accepts and ignores, as their keys are wrong. */
#ifndef LQ_LINT_SPELLING_H
#define LQ_LINT_SPELLING_H

#include "compare/lint/vhost.h"

#define LQ_LETTERS_SIZE 64

/* Copies a name's letters in lower case; returns them without a first x. */
const char *lq_name_letters(const char *name, char out[LQ_LETTERS_SIZE]);

/* A queue or an exchange, as far as the keys of its arguments go. */
struct lq_spelt {
    const char *name;
    bool is_exchange;
    const char *type; /* of a queue; NULL: unknown */
    const struct lq_argument *arguments;
    size_t count;
};

/*
 * Says what is wrong with the key of an argument. NULL if it is right, like no
 * key of RabbitMQ, or if the setting that was meant is in force anyway.
 * Otherwise sets `breaks_route`: dead letters or retries need that setting.
 */
const char *lq_misspelling(const struct lq_vhost_lint *lint,
                           const struct lq_spelt *object, const char *key,
                           bool *breaks_route);

#endif
