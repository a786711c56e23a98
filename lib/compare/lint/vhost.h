/*
 * Lints all queues of a virtual host, whoever declared them. Dead letters are
 * followed through direct, topic, fanout, default and alternate exchanges, and
 * through bindings between exchanges. core/routing/purpose.c has the signs of a
 * delay queue and of a dead-letter queue.
 *
 * Definitions do not show what applications declare later. So if they have no
 * section for exchanges, a missing exchange is only a note.
 */
#ifndef LQ_LINT_VHOST_H
#define LQ_LINT_VHOST_H

#include "compare/lint/lint.h"
#include "core/routing/graph.h"

struct lq_vhost_lint {
    const struct lq_queue_graph *graph; /* the report points into it */
    struct lq_version version;
    struct lq_version asked;  /* by the user; `version` may be the source's */
    const char *file;         /* of the definitions; NULL: from a broker */
    struct lq_array accepted; /* struct lq_accepted */
    /* That the graph was made from, or NULL. */
    const struct lq_topology *input;
    const struct lq_topology *chosen; /* the part of it to report on */
    struct lq_array warnings; /* struct lq_diag, about lines of those files */
    bool is_part; /* of several: a later lint has what is about no vhost */
    bool only_errors;
    bool lacks_routes; /* the file has no list of exchanges, or of bindings */
    /* Private to this folder. */
    const struct lq_queue **planned; /* with `input`, for each queue; or NULL */
    struct lq_array shared;          /* as in struct lq_lint_settings */
    struct lq_array findings;        /* struct lq_lint_finding */
    bool (*reported)[LQ_LINT_CODE_COUNT]; /* for each queue */
};

/* Runs all checks, in the arena of the graph. LQ_OK or LQ_NOMEM. */
enum lq_status lq_lint_vhost(struct lq_vhost_lint *lint,
                             struct lq_lint_report *out) LQ_CHECK;

/* Adds the findings on entries to a report on a graph. LQ_OK or LQ_NOMEM. */
enum lq_status lq_lint_merge(const struct lq_lint_report *entries,
                             struct lq_lint_report *report) LQ_CHECK;

/* Adds LQ032 for each of `accepted` that names a queue in vain. */
void lq_lint_add_unused(const struct lq_array *accepted, const char *file,
                        struct lq_arena *arena, struct lq_lint_report *report);

/* The rest is private to this folder. */

/* Adds a finding, of which `code`, `place`, `queue` and `text` are set. */
void lq_vhost_add(struct lq_vhost_lint *lint, struct lq_lint_finding finding);

/* The entry of a queue, or NULL. */
const struct lq_logical *lq_vhost_entry(const struct lq_vhost_lint *lint,
                                        const struct lq_queue_node *node);

/* Whether a queue has a finding with that code. */
bool lq_vhost_reported(const struct lq_vhost_lint *lint,
                       const struct lq_queue_node *node,
                       enum lq_lint_code code);

/* Adds a finding, unless the queue has one with that code. Escapes the text. */
void lq_vhost_report(struct lq_vhost_lint *lint,
                     const struct lq_queue_node *node, enum lq_lint_code code,
                     const char *format, ...)
    __attribute__((format(printf, 4, 5)));

/* "x-expires = 5", or "expires = 5 in policy 'p'"; "" if it is not set. */
const char *lq_vhost_setting(const struct lq_vhost_lint *lint,
                             const struct lq_queue_node *node,
                             const char *argument);

/* The argument of the limit at which a queue drops its head, or NULL. */
const char *lq_vhost_drops_head(const struct lq_queue_node *node);

/* Whether at-least-once dead-lettering is in effect. */
bool lq_vhost_at_least_once(const struct lq_queue_node *node);

/* Describes the delivery limit in effect, which may be the default; or NULL. */
const char *lq_vhost_delivery_limit(const struct lq_vhost_lint *lint,
                                    const struct lq_queue_node *node);

/* Whether the type of a queue and the policies in force for it are known. */
bool lq_vhost_is_known(const struct lq_queue_node *node);

void lq_vhost_check_routes(struct lq_vhost_lint *lint,
                           const struct lq_queue_node *node);
void lq_vhost_check_settings(struct lq_vhost_lint *lint,
                             const struct lq_queue_node *node);
void lq_vhost_check_neighbours(struct lq_vhost_lint *lint,
                               const struct lq_queue_node *node);
void lq_vhost_check_stream(struct lq_vhost_lint *lint,
                           const struct lq_queue_node *node);
void lq_vhost_check_policies(struct lq_vhost_lint *lint);
void lq_vhost_check_objects(struct lq_vhost_lint *lint);

/* Runs after the other checks, and does not repeat their findings. */
void lq_vhost_check_intent(struct lq_vhost_lint *lint);

#endif
