/* Finds the commands that end the drift of definitions, and will not refuse. */
#ifndef LQ_DIFF_ADVISE_H
#define LQ_DIFF_ADVISE_H

#include "render/diff.h"
#include "vhosts/wanted.h"

/* What the advice about one virtual host depends on, and where it goes. */
struct lq_advice {
    const struct lq_vhost *vhost;
    const struct lq_live *live;       /* NULL: only AMQP, or `before` */
    const struct lq_topology *before; /* an earlier plan, or NULL */
    bool owns_vhost;
    bool whole_file;
    struct lq_arena *arena;    /* notes a lack of memory */
    struct lq_array *commands; /* struct lilyq_command, in the order to run */
};

/* Whether the advice may have a prune, which depends on counts and shovels. */
bool lq_advice_has_prune(const struct lq_diff *diff, bool owns_vhost);

/* Completes the advice of the findings, and with definitions adds commands. */
void lq_advise_diff(const struct lq_advice *advice, struct lq_diff *diff);

/* After the diff of a whole file, adds the apply and the prune for all of it.
 */
void lq_advise_whole_file(const struct lq_advice *advice,
                          const struct lq_diff_document *drift);

/* Adds a command after an apply, with or without policies, had conflicts. */
void lq_advise_apply(const struct lq_advice *advice, bool updates_policies);

#endif
