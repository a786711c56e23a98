/*
 * What a new default queue type of a virtual host does to the clients that
 * declare durable queues without a type.
 *
 * An existing queue of the former default refuses them (406). A delay queue
 * that they declare on demand comes back with the new type, and relies on each
 * declaration to renew its expiry. Only a classic queue does that: a quorum
 * queue is deleted with its messages, and a stream cannot have x-expires.
 */
#ifndef LQ_RECORDS_DEFAULT_TYPE_H
#define LQ_RECORDS_DEFAULT_TYPE_H

#include "compare/records/records.h"

/* The ways on for such delay queues, up to the option that insists. */
#define LQ_DEFAULT_TYPE_WAYS                                                   \
    "Keep the default, and set 'x-queue-type' for the converted queues in "    \
    "their clients. Or have the client declare its delay queues with "         \
    "'x-queue-type: classic' (Symfony Messenger 7.1 and later: the option "    \
    "delay[arguments]); once it does, or to accept the loss, give "            \
    "'--force-default-type'"

/* What tells such delay queues from the other queues of a virtual host. */
struct lq_delay_search {
    const char *former;    /* the default type so far */
    bool shows_sent_types; /* only a client has given a queue x-queue-type */
    struct lq_map planned; /* struct lq_queue, by name and by former name */
};

/*
 * For the queues of `plan`, and the broker that `live` shows. `vhost` is the
 * API's object for the virtual host; if it is NULL, no x-queue-type is taken to
 * be a client's. The result lives in the arena of `live`.
 */
struct lq_delay_search lq_delay_search_of(const struct lq_topology *plan,
                                          const struct lq_live *live,
                                          const char *former,
                                          const json_t *vhost);

/*
 * Names the delay queues of `live` that the plan has, or else those that it
 * lacks: "'a' and 2 more", in the arena of `live`. NULL if there is none.
 */
const char *lq_name_delay_queues(const struct lq_delay_search *search,
                                 const struct lq_live *live, bool in_file);

/*
 * Why `type` must not become the default, with the ways on: it would harm a
 * delay queue of `live` that the plan lacks, or one that a client seems to
 * declare on demand. NULL if there is no such reason.
 */
const char *lq_default_type_obstacle(const struct lq_delay_search *search,
                                     const struct lq_live *live,
                                     const char *type);

/* Whether the broker is known to be too old to change a default. */
bool lq_ignores_default_type(const struct lq_live *live);

/*
 * Makes a conflict of the step of a vhost if it changes the default while
 * `live` has such a queue that `plan` lacks, unless the job forces that.
 */
void lq_default_type_check(struct lq_records_job *job,
                           struct lq_record_step *step,
                           const struct lq_topology *plan,
                           const struct lq_live *live);

/*
 * After lq_records_check(): if the job changes the default of the vhost in
 * `live`, warns of both effects. `deleted` is the set of the queues that the
 * run deletes, or NULL.
 */
void lq_default_type_warn(const struct lq_records_job *job,
                          const struct lq_topology *plan,
                          const struct lq_live *live,
                          const struct lq_map *deleted);

#endif
