/* What plans for other tools that manage a broker have in common. */
#ifndef LQ_RENDER_TOOL_H
#define LQ_RENDER_TOOL_H

#include "core/base/diag.h"
#include "output/policies.h"

#include <stdbool.h>
#include <stddef.h>

/* How a tool may label a resource: ASCII letters, digits, '-' and these. */
struct lq_label_rule {
    const char *mark; /* what comes before a hash */
    size_t most;      /* bytes */
    char dot;         /* what '.' becomes */
    char other;       /* what stands for anything else */
    bool lower;       /* capitals are not allowed */
    bool is_word;     /* it must begin with a letter */
};

/*
 * The label of a resource. It depends on nothing but the name and `detail`, so
 * that what stays in a changed plan keeps its label. Where the label does not
 * show the exact name, or with a `detail` (NULL: none), it ends in a hash of
 * them: different resources have different labels. "" when out of memory.
 */
const char *lq_label(struct lq_arena *arena, const struct lq_label_rule *rule,
                     const char *name, const char *detail);

/* How a format writes a resource of each kind; `to` is where. */
struct lq_tool_format {
    void (*policy)(void *to, const struct lq_policy *policy);
    void (*exchange)(void *to, const struct lq_exchange *exchange);
    void (*queue)(void *to, const struct lq_queue *queue);
    void (*binding)(void *to, const struct lq_binding *binding);
};

/* Writes the policies, and what of the topology is framework-managed. */
void lq_tool_write(const struct lq_tool_format *format, void *to,
                   const struct lq_policy_set *set,
                   const struct lq_topology *topology);

/*
 * Adds an error for each bound of a queue that a tool would round, because it
 * keeps numbers as double-precision fractions.
 */
void lq_tool_check(const struct lq_topology *topology, const char *tool,
                   struct lq_diags *diags);

#endif
