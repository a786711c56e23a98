/* What migrate, prune and sync have in common: they derive steps, and take
 * them. */
#ifndef LQ_MIGRATE_JOB_H
#define LQ_MIGRATE_JOB_H

#include "base/buffer.h"
#include "migrate/disk.h"
#include "steps/execute.h"
#include "steps/private_copy.h"
#include "vhosts/wanted.h"

/* Steps, and what they are for. */
struct lq_steps_document {
    const char *command; /* "migrate", "prune" or "sync" */
    const char *source;  /* where it was learnt what is live, printable */
    const char *vhost;
    const char *version; /* of the broker; NULL: not known */
    struct lq_steps steps;
    bool lists_all; /* no steps share a line: sync, prune of definitions */
    struct lq_disk_needs disk;
    struct lilyq_steps_report report; /* what became of them */
    struct lq_array copies;           /* struct lq_queue_copy * */
    const char *rollback;             /* LILYQ_INFO_ROLLBACK */
    bool compared;            /* sync has compared the broker as it leaves it */
    size_t drift;             /* then LILYQ_INFO_DRIFT_COUNT */
    const char *deletions;    /* LILYQ_INFO_DELETIONS */
    size_t deletion_count;    /* LILYQ_INFO_DELETION_COUNT */
    struct lq_buffer deleted; /* LILYQ_INFO_DELETED */
};

struct lq_steps_job {
    /* The caller sets these; the rest is zeroed at first. */
    const struct lq_wanted *wanted; /* with a plan */
    const struct lilyq_connection *connection;
    const struct lilyq_steps_options *options;
    const struct lilyq_hooks *hooks; /* may be NULL */
    const char *rescue_directory;    /* as in struct lq_session */
    struct lq_diags *diags;
    /* Writes steps as they are saved, to compare them with reviewed steps. */
    enum lq_status (*render_json)(const struct lq_steps_document *about,
                                  struct lq_arena *arena,
                                  const struct lilyq_sink *sink);
    /* Lets the user's hooks see the problems from `first_unseen` on. */
    enum lilyq_status (*publish)(void *data, size_t first_unseen);
    void *data;
    /* For a part of sync: judges the steps in place of `options->steps`. */
    enum lq_status (*review)(void *reviewer, const struct lq_steps_job *part);
    void *reviewer;
    /* For its migrate: the vhost of `wanted` to work on, as it is chosen. */
    const struct lq_vhost *vhost;
    struct lq_steps_document document; /* has `source` once there are steps */
    struct lq_session session;
    struct lq_private_copy copy; /* of the session */
    size_t first_diag;           /* of the job */
    size_t first_unseen;         /* of its diags, that `publish` has not had */
    uint64_t began;              /* lq_now_millis() */
};

/* Begins a job of that command, which lq_steps_job_close() ends. */
void lq_steps_job_init(struct lq_steps_job *job, const char *command);

/* Connects, reads the virtual host, and proves that both URLs are one broker.
 */
enum lq_status lq_steps_job_open(struct lq_steps_job *job,
                                 const struct lq_topology *plan) LQ_CHECK;

/* The document as it is saved; "" when out of memory. */
const char *lq_steps_job_json(const struct lq_steps_job *job);

/* Compares the steps with those that the user has seen: see saved_steps.h. */
enum lq_status lq_steps_job_compare(const struct lq_steps_job *job,
                                    const struct lilyq_earlier *seen) LQ_CHECK;

/*
 * Takes the `status` with which `document.steps` were derived, and compares
 * them with the steps that the user has reviewed. Returns the status from then
 * on; `*take` tells whether there are steps to take now.
 */
enum lq_status lq_steps_job_review(struct lq_steps_job *job,
                                   enum lq_status status, bool *take) LQ_CHECK;

/* Publishes the warnings so far, which must precede the risks that they name.
 */
void lq_steps_job_publish(struct lq_steps_job *job);

/* Takes the steps, and reports how far it came. `out` may have `policies`. */
enum lq_status lq_steps_job_execute(struct lq_steps_job *job,
                                    struct lq_execution *out) LQ_CHECK;

/* Who holds the locks of the job; NULL: it takes none. */
const char *lq_steps_job_holder(const struct lq_steps_job *job);

/* Disconnects, and completes the report. Returns `status`. */
enum lq_status lq_steps_job_close(struct lq_steps_job *job,
                                  enum lq_status status) LQ_CHECK;

#endif
