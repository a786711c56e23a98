/* What the functions that take steps have in common. */
#ifndef LQ_API_STEPS_H
#define LQ_API_STEPS_H

#include "api/session.h"
#include "migrate/disk.h"
#include "migrate/private_copy.h"
#include "migrate/step.h"
#include "transfer/depth.h"

struct lq_policy_job;

struct lq_steps_job {
    /* the caller sets these; the rest is zeroed at first */
    struct lilyq *run;
    const char *command; /* as in struct lq_steps_document */
    const struct lilyq_connection *connection;
    const struct lilyq_steps_options *options; /* NULL: the default */
    const struct lilyq_hooks *hooks;           /* the same */
    struct lilyq_steps_report *report;
    /*
     * Derives `steps` from what the session sees. LQ_OK; LQ_REFUSED, with
     * errors, when something is in their way; LQ_INVALID; LQ_LOST; LQ_NOMEM.
     */
    enum lq_status (*derive)(struct lq_steps_job *job);
    /* Called before the first step: the same. May be NULL. */
    enum lq_status (*begin)(struct lq_steps_job *job);
    /* Called after the steps with their status, which it passes on; or NULL. */
    enum lq_status (*end)(struct lq_steps_job *job, enum lq_status status);
    void *data;                     /* of the caller, for all three */
    struct lq_policy_job *policies; /* if `derive` makes steps that set some */
    struct lq_client *client;
    struct lq_session session;
    struct lq_private_copy copy; /* of the session */
    struct lq_steps steps;
    struct lq_disk_needs disk; /* of the steps, if `derive` estimates them */
    const struct lq_queue *unverified; /* for `end`: see struct lq_execution */
};

/*
 * Connects, derives the steps, and takes them unless it is a dry run. The
 * status of lilyq_migrate().
 */
enum lq_status lq_steps_job_run(struct lq_steps_job *job) LQ_CHECK;

#endif
