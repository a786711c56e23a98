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
#include "compare/vhosts/wanted.h"
#include "core/routing/graph.h"

struct lq_vhost_lint {
    const struct lq_queue_graph *graph; /* the report points into it */
    /* The same queues before their ties were decided; may be `graph`. */
    const struct lq_queue_graph *undecided;
    struct lq_version version;
    struct lq_version asked;  /* by the user; `version` may be the source's */
    const char *file;         /* of the definitions; NULL: from a broker */
    struct lq_array accepted; /* struct lq_accepted */
    /* That the graph was made from, or NULL. */
    const struct lq_topology *input;
    const struct lq_topology *chosen; /* the part of it to report on */
    const struct lq_wanted *wanted;   /* has the files of `input` */
    struct lq_array warnings; /* struct lq_diag, about lines of those files */
    bool is_part; /* of several: a later lint has what is about no vhost */
    bool only_errors;
    /* A guard asks, and gets each cause of a code, and not only the first. */
    bool is_for_run;
    bool is_before_run; /* the graph is the state before that guard's run */
    /* The graph is of a broker that a run deploys to. With or without `input`,
       its queues are judged as those of files. */
    bool is_deployed;
    struct lq_array shared_keys; /* struct lq_shared_key, on such a broker */
    /* const char *: the lq_own_policy_conflicts() of the files */
    struct lq_array policy_conflicts;
    bool lacks_routes; /* the file has no list of exchanges, or of bindings */
    /* Set by a lint that finds no fault in a single object, but for spelling.
     * A lint under other winners of ties then skips these slow checks. */
    bool has_valid_objects;
    /* Private to this folder. */
    const struct lq_queue **planned; /* with `input`, for each queue; or NULL */
    struct lq_array shared;          /* as in struct lq_lint_settings */
    struct lq_array findings;        /* struct lq_lint_finding */
    /* For each queue and code, 1 + the worst severity so far; 0: none. */
    unsigned char (*reported)[LQ_LINT_CODE_COUNT];
    struct lq_map exchanges; /* struct lq_exchange of `input`, on first use */
    /* Dead-letter and alternate exchanges that have a finding, as a set. */
    struct lq_map faulty_exchanges;
    /* The set of "EXCHANGE\nKEY" for the patterns that LQ047 has named. */
    struct lq_map named_keys;
    /* The policies in force for queues that dead-letter; made on first use. */
    struct lq_map routing_policies;
    size_t compared_names; /* with patterns of keys, so far */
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

/* Adds a finding, with its `code`, `severity`, `place`, `queue` and `text`. */
void lq_vhost_add(struct lq_vhost_lint *lint, struct lq_lint_finding finding);

/* The entry of a queue, or NULL. */
const struct lq_logical *lq_vhost_entry(const struct lq_vhost_lint *lint,
                                        const struct lq_queue_node *node);

/* Whether a queue has a finding with that code. */
bool lq_vhost_reported(const struct lq_vhost_lint *lint,
                       const struct lq_queue_node *node,
                       enum lq_lint_code code);

/*
 * Adds a finding, unless the queue has that code already, and with no lower
 * severity. Escapes the text.
 */
void lq_vhost_report(struct lq_vhost_lint *lint,
                     const struct lq_queue_node *node, enum lq_lint_code code,
                     const char *format, ...)
    __attribute__((format(printf, 4, 5)));

/* The same with another severity than that of the rule. */
void lq_vhost_report_as(struct lq_vhost_lint *lint,
                        const struct lq_queue_node *node,
                        enum lq_lint_code code, enum lilyq_severity severity,
                        const char *format, ...)
    __attribute__((format(printf, 5, 6)));

/* As lq_vhost_report(), for an error with several possible causes. */
void lq_vhost_report_cause(struct lq_vhost_lint *lint,
                           const struct lq_queue_node *node,
                           enum lq_lint_code code,
                           struct lq_lint_identity identity, const char *format,
                           ...) __attribute__((format(printf, 5, 6)));

/* Adds a finding about no queue. `place` may be NULL. Escapes the text. */
void lq_vhost_report_at(struct lq_vhost_lint *lint,
                        const struct lq_place *place, enum lq_lint_code code,
                        enum lilyq_severity severity, const char *text);

/* The exchange of that name in the files; or NULL. */
const struct lq_exchange *lq_vhost_planned_exchange(struct lq_vhost_lint *lint,
                                                    const char *name);

/*
 * The severity for a queue that lacks the route or delay of a policy which
 * matches it. It is an error unless the queue may be an intended exception.
 */
enum lilyq_severity
lq_vhost_severity_without(struct lq_vhost_lint *lint,
                          const struct lq_queue_node *node,
                          const struct lq_live_policy *policy);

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

/* Whether a restart, or its last consumer, deletes a queue. */
bool lq_vhost_is_transient(const struct lq_queue_node *node);

/*
 * Whether its name clearly marks a waiting queue. Words such as "delayed" and
 * "ttl" also name work queues, so they count only after another queue's name.
 */
bool lq_vhost_is_named_as_delay(const struct lq_queue_graph *graph,
                                const struct lq_queue_node *node);

/* Whether the type of a queue and the policies in force for it are known. */
bool lq_vhost_is_known(const struct lq_queue_node *node);

/* Whether a file without routes names an exchange that no entry declares. */
bool lq_vhost_is_left_open(const struct lq_vhost_lint *lint,
                           const char *exchange);

/*
 * Whether an exchange may get messages that none of its bindings matches. An
 * exchange of the broker's own counts only if something is bound to it.
 */
bool lq_vhost_needs_alternate(const struct lq_queue_graph *graph,
                              const char *exchange);

/*
 * Whether all dead letters of a queue wait in one queue with a TTL, which
 * returns them to that queue alone. That is the usual retry, and needs no walk.
 */
bool lq_vhost_retries_alone(const struct lq_queue_node *node);

void lq_vhost_check_tie(struct lq_vhost_lint *lint,
                        const struct lq_queue_node *node);
void lq_vhost_check_delay(struct lq_vhost_lint *lint,
                          const struct lq_queue_node *node);
void lq_vhost_check_routes(struct lq_vhost_lint *lint,
                           const struct lq_queue_node *node);
void lq_vhost_check_settings(struct lq_vhost_lint *lint,
                             const struct lq_queue_node *node);
void lq_vhost_check_neighbours(struct lq_vhost_lint *lint,
                               const struct lq_queue_node *node);
void lq_vhost_check_other_owner(struct lq_vhost_lint *lint,
                                const struct lq_queue_node *node);
void lq_vhost_check_stream(struct lq_vhost_lint *lint,
                           const struct lq_queue_node *node);
void lq_vhost_check_lily_edges(struct lq_vhost_lint *lint,
                               const struct lq_queue_node *node);
void lq_vhost_check_lily_routes(struct lq_vhost_lint *lint);
void lq_vhost_check_twins(struct lq_vhost_lint *lint);
void lq_vhost_check_policies(struct lq_vhost_lint *lint);
void lq_vhost_check_alternates(struct lq_vhost_lint *lint);
void lq_vhost_check_objects(struct lq_vhost_lint *lint);
void lq_vhost_check_durable(struct lq_vhost_lint *lint,
                            const struct lq_queue_node *node);

/* These run after the other checks, and do not repeat their findings. */
void lq_vhost_check_keys(struct lq_vhost_lint *lint);
void lq_vhost_check_intent(struct lq_vhost_lint *lint);
void lq_vhost_check_published(struct lq_vhost_lint *lint);

#endif
