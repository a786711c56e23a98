/* The steps of an apply on one virtual host, for a run on several. */
#ifndef LQ_API_APPLY_H
#define LQ_API_APPLY_H

#include "api/session.h"

/* An apply under way. It must stay where it is. */
struct lq_vhost_apply {
    struct lilyq *run;
    const struct lq_topology *plan;
    struct lq_apply_report *report;
    const struct lilyq_hooks *hooks;
    struct lq_client *client; /* NULL until lq_vhost_apply_begin(), or shared */
    struct lq_broker *importer; /* declares in place of `broker`; or NULL */
    struct lq_live live;
    struct lq_apply_options options;
    const struct lilyq_policy_options *policies; /* NULL: none */
    struct lq_policy_wants wants;                /* the same, read */
    struct lq_policy_job setting;                /* of the policies */
};

/*
 * Checks the options, and resolves the connection into the `route` and the
 * settings of the API. The caller has set the first four members.
 */
enum lq_status
lq_vhost_apply_begin(struct lq_vhost_apply *job,
                     const struct lilyq_connection *connection,
                     const struct lilyq_apply_options *options) LQ_CHECK;

/* Reads `live` through the API. `default_type` is the vhost's, or NULL. */
enum lq_status lq_vhost_apply_read(struct lq_vhost_apply *job,
                                   const char *default_type) LQ_CHECK;

/* Finds out which policies to set, when, and whether that is safe. */
enum lq_status lq_vhost_apply_judge(struct lq_vhost_apply *job) LQ_CHECK;

/* Runs lq_apply(), and completes the report but for its cause. */
enum lq_status lq_vhost_apply_run(struct lq_vhost_apply *job) LQ_CHECK;

/* Whether the last comparison left something to declare. */
bool lq_vhost_apply_declares(const struct lq_vhost_apply *job);

/* Why it ended with that status. */
enum lilyq_cause lq_vhost_apply_cause(const struct lq_vhost_apply *job,
                                      enum lq_status status);

#endif
