/* Keys that are set, but that change nothing in the deployment of the files. */
#ifndef LQ_LINT_NO_EFFECT_H
#define LQ_LINT_NO_EFFECT_H

#include "compare/lint/lint.h"
#include "plan/entries/load.h"

/* The input of lq_warn_no_effect(). */
struct lq_key_check {
    const struct lq_config *config;
    const struct lq_topology *entries; /* all of them, chosen or not */
    unsigned flags;                    /* of enum lilyq_keys_flag */
    struct lq_diags *diags;
};

/*
 * Adds a warning for each such key, unless it has its default value, or serves
 * another entry or environment.
 */
void lq_warn_no_effect(const struct lq_key_check *check);

#endif
