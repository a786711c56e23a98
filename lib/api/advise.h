/* Finds the commands that end the drift of definitions, and will not refuse. */
#ifndef LQ_API_ADVISE_H
#define LQ_API_ADVISE_H

#include "api/session.h"

/* What a diff of one virtual host has compared. */
struct lq_compared {
    const struct lq_live *live;       /* NULL: only AMQP, or `before` */
    const struct lq_topology *before; /* an earlier plan, or NULL */
    bool owns_vhost;
};

/* Whether the advice about these findings needs counts that `live` lacks. */
bool lq_advice_needs_figures(const struct lq_live *live,
                             const struct lq_diff *diff, bool owns_vhost);

/*
 * Completes the advice of the findings, and with definitions adds to the run's
 * `commands`. A lack of memory is noted in the arena.
 */
void lq_advise_diff(struct lilyq *run, const struct lq_compared *compared,
                    struct lq_diff *diff);

/* After the diff of a whole file, adds the one apply for all of it. */
void lq_advise_whole_file(struct lilyq *run);

/* Adds to `commands` after an apply, with or without policies, had conflicts.
 */
void lq_advise_apply(struct lilyq *run, const struct lq_live *live,
                     bool updates_policies);

#endif
