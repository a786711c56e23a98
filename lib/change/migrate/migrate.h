/* The migration of one virtual host: its steps, and the work around them. */
#ifndef LQ_MIGRATE_MIGRATE_H
#define LQ_MIGRATE_MIGRATE_H

#include "change/apply/policies.h"
#include "change/migrate/disk.h"
#include "change/migrate/exchange_change.h"
#include "change/migrate/rename.h"
#include "change/steps/execute.h"

struct lq_migrate_request {
    const struct lq_policy_wants *policies; /* lilyq's own; NULL: none */
    bool publishers_stopped;
    const char *hold_command; /* as in struct lq_hold */
    bool logs_transitions;    /* as in struct lq_execution */
    bool closes_busy;         /* the same */
    bool is_live;             /* LILYQ_OPTION_LIVE */
    uint64_t drain_millis;    /* `wait_millis` of struct lq_execution */
    uint64_t attach_millis;   /* the length of each trial; 0: the default */
    /*
     * As part of a sync, it changes the policies of definitions. With
     * `publishers_stopped` or a hold it also replaces an exchange for a further
     * argument that is in nobody's way. For the command migrate, releases have
     * not taken `publishers_stopped` to mean the publishers of such an
     * exchange.
     */
    bool syncs;
    bool owns_vhost;                   /* that sync has '--owns-vhost' */
    const struct lq_topology *earlier; /* its '--against', or NULL */
    bool forces_default_type;          /* LILYQ_OPTION_FORCE_DEFAULT_TYPE */
    bool forces_owner;                 /* LILYQ_OPTION_FORCE_OWNER */
    bool dry_run;
    /* Of lq_renames_read(); those that apply to the plan are carried out. */
    struct lq_array renames;
};

/* Its functions return a status of transfer/session.h, or LQ_INVALID. */
struct lq_migrate_job {
    /* Set by the caller, who zeroes the rest. */
    const struct lq_migrate_request *request;
    struct lq_session *session; /* with figures in its `live` */
    const struct lq_wanted *wanted;
    const struct lq_vhost *vhost;
    const char *holder;     /* of the locks; NULL: it takes none */
    struct lq_steps *steps; /* an empty list, which gets the steps */
    /* Set by lq_migrate_check(). */
    struct lq_disk_needs disk;
    size_t extras; /* as in struct lilyq_steps_report */
    /* Private to this folder. */
    size_t errors; /* how many the session had before the job */
    struct lq_migration_input input;
    struct lq_exchange_changes exchanges;
    struct lq_steps late_policies; /* of `input` */
    struct lq_live future;         /* what is live once the policies are set */
    struct lq_policies in_force;   /* there */
    struct lq_migration migration;
    struct lq_policy_job policies; /* has `policies` if there are any */
    struct lq_cluster cluster;
    struct lq_flows flows;
    bool is_tried;
};

/*
 * Finds the steps that bring the vhost to its `plan`: they replace the
 * exchanges and queues that differ, and keep their bindings and messages. Only
 * reads the management API.
 */
enum lq_status lq_migrate_plan(struct lq_migrate_job *job) LQ_CHECK;

/*
 * Then counts, and if the session is connected, probes permissions and reads
 * delay queues. Completes the steps with these figures, and gives every reason
 * why they cannot be taken. Changes nothing.
 */
enum lq_status lq_migrate_check(struct lq_migrate_job *job) LQ_CHECK;

/*
 * For a planned job that is refused because a node is down. If an earlier run
 * has left the consumers without messages, names the apply that binds their
 * queues again.
 */
void lq_migrate_advise_apply(const struct lq_migrate_job *job);

/*
 * Reads the backlogs that lq_migrate_check() has left unread, and checks again.
 * That marks their messages as redelivered until they are moved, so it comes
 * last.
 */
enum lq_status lq_migrate_read(struct lq_migrate_job *job) LQ_CHECK;

/*
 * take.c: locks until the session is closed. The first call also has the broker
 * accept the new objects under other names, and leaves none of them.
 */
enum lq_status lq_migrate_try(struct lq_migrate_job *job) LQ_CHECK;

/*
 * take.c: then repairs what an earlier run has left, and gives `execution` what
 * it needs beside its session and steps.
 */
enum lq_status lq_migrate_prepare(struct lq_migrate_job *job,
                                  struct lq_execution *execution) LQ_CHECK;

/*
 * take.c: after an execution with that status, reads the result. On a failure,
 * puts the queues back in service, and tells `plan` how that went.
 */
enum lq_status lq_migrate_finish(struct lq_migrate_job *job,
                                 const struct lq_execution *execution,
                                 enum lq_status status,
                                 struct lq_change_plan *plan) LQ_CHECK;

#endif
