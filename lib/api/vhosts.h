/*
 * A run on several virtual hosts is a series of runs on one, whose results are
 * then joined.
 */
#ifndef LQ_API_VHOSTS_H
#define LQ_API_VHOSTS_H

#include "api/session.h"

/* Copies of topologies as a list, with one for each vhost. */
struct lq_topology_list {
    struct lq_map by_vhost;
    const struct lq_topology *first;
    struct lq_topology *last;
};

/* Appends a topology for that vhost, unless the list has one. */
void lq_topology_list_add(struct lq_topology_list *list,
                          const struct lq_topology *plan, const char *vhost);

/* A list of the topologies; one that names no vhost is for the run's home. */
struct lq_topology_list lq_topology_list_of(struct lilyq *run,
                                            const struct lq_topology *at);

/* A listed topology without objects, and still without a vhost. */
struct lq_topology lq_empty_topology(const struct lilyq *run);

/* Whether a vhost is to have no exchange, queue or policy. */
bool lq_topology_is_empty(const struct lq_topology *plan);

/*
 * Reads the run's `records`, and adds the vhosts that only they name to what is
 * wanted. LQ_OK, LQ_INVALID or LQ_NOMEM.
 */
enum lq_status lq_session_add_records(struct lilyq *run) LQ_CHECK;

/*
 * Narrows a run to one of its `vhosts`, which its problems then name. With
 * NULL, the run is about all of them again.
 */
void lq_session_enter(struct lilyq *run, const struct lq_topology *plan);

/* What the diff of one vhost is told, in place of asking its source. */
struct lq_diff_given {
    struct lq_client *client;         /* of a run on several vhosts */
    const struct lq_topology *before; /* the earlier plan */
    const struct lq_live *live;       /* of a vhost that does not exist yet */
    const char *default_queue_type;   /* of one that does */
};

/* diff.c: lilyq_diff() of the vhost that was entered, into the run's `drift`.
 */
enum lq_status lq_session_diff(struct lilyq *run,
                               const struct lilyq_source *source,
                               const struct lilyq_hooks *hooks,
                               const struct lq_diff_given *given) LQ_CHECK;

/* Adds the `drift` of the vhost that was entered to that of all. */
void lq_session_join_drift(struct lilyq *run, struct lq_diff_document *all);

/* Adds findings about records, which the arena must own, to a diff. */
void lq_drift_add_records(struct lq_diff_document *drift,
                          const struct lq_records_job *records);

/*
 * Compares each vhost with an earlier plan, where either has several, into the
 * run's `drift`. LQ_OK, LQ_INVALID or LQ_NOMEM.
 */
enum lq_status lq_vhosts_change(struct lilyq *run,
                                const struct lilyq_source *source,
                                const struct lq_topology *before) LQ_CHECK;

/* Adds the parameters of the files to the run's `drift`, as unverified. */
void lq_session_add_parameters(struct lilyq *run);

/* whole_file.c: lilyq_diff() of a connection, into the run's `drift`. */
enum lq_status lq_whole_file_diff(struct lilyq *run,
                                  const struct lilyq_source *source,
                                  const struct lilyq_hooks *hooks) LQ_CHECK;

/* whole_file.c: lilyq_apply(), into the run's `report`. */
enum lq_status lq_whole_file_apply(struct lilyq *run,
                                   const struct lilyq_connection *connection,
                                   const struct lilyq_apply_options *options,
                                   const struct lilyq_hooks *hooks) LQ_CHECK;

#endif
