/*
 * What a definitions file has beside its topology: vhosts, users, permissions,
 * limits, operator policies and parameters. All are keyed JSON records, and
 * kind.c has one row for each kind.
 *
 * diff reads both sides and compares them. apply goes on: it checks the run
 * and each vhost, writes the early records, declares the topologies, and
 * writes the late ones. No text or JSON made here contains a secret, except
 * with LQ_LOGINS_ALL.
 *
 * A reference is a secret that is written as ${env:NAME}. A template is a
 * placeholder of another tool, such as {{ name }}.
 */

#ifndef LQ_RECORDS_RECORDS_H
#define LQ_RECORDS_RECORDS_H

#include "broker/client.h"
#include "core/base/writer.h"
#include "core/json/parse.h"
#include "core/model/outcome.h"
#include "core/policy/in_force.h"
#include "core/state/live.h"

/* In the order in which they are listed, and written within a phase. */
enum lq_record_kind {
    LQ_RECORD_VHOST,
    LQ_RECORD_USER,
    LQ_RECORD_TOPIC_PERMISSION,
    LQ_RECORD_PERMISSION,
    LQ_RECORD_GLOBAL_PARAMETER,
    LQ_RECORD_OPERATOR_POLICY,
    LQ_RECORD_VHOST_LIMIT,
    LQ_RECORD_USER_LIMIT,
    LQ_RECORD_PARAMETER /* shovels, federation and any other component */
};

#define LQ_RECORD_KINDS (LQ_RECORD_PARAMETER + 1)

struct lq_record {
    enum lq_record_kind kind;
    const char *id;    /* equal for equal kinds and keys */
    const char *vhost; /* that it is, or is in; NULL: none */
    json_t *fields;    /* in one spelling, with secrets: never print them */
    struct lq_place place;
    size_t index; /* among the records that it was read with */
};

/* What output keeps of passwords, hashes and the credentials of URIs. */
enum lq_logins {
    LQ_LOGINS_NONE,
    LQ_LOGINS_REFERENCES, /* those whose secret is ${env:NAME}, unresolved */
    LQ_LOGINS_ALL /* as they are written; never for a broker's records */
};

/* Records by kind, then by key. They live in the arena. */
struct lq_records {
    struct lq_array items; /* struct lq_record * */
    struct lq_map by_id;
    unsigned shown;         /* a bit for each kind that the source lists */
    bool earlier;           /* they are of LQ_RECORDS_EARLIER */
    enum lq_logins printed; /* by lq_records_document() */
    const struct lq_removals *removals; /* of the files that are wanted */
};

static inline const struct lq_record *
lq_record_at(const struct lq_records *records, size_t index)
{
    return lq_array_pointer(&records->items, index);
}

/* Whether a record is an operator policy whose name the files forget. */
bool lq_records_forget(const struct lq_records *wanted,
                       const struct lq_record *record);

/* The vhost of that name, or NULL. */
const struct lq_record *lq_records_vhost(const struct lq_records *records,
                                         const char *name);

/* Whether it is a shovel that deletes itself once it has moved messages. */
bool lq_record_runs_once(const struct lq_record *record);

/* Sets a member, and takes the reference. A failure is noted in the arena. */
void lq_set_member(json_t *object, const char *key, json_t *value,
                   struct lq_arena *arena);

/* Whether a regular expression matches a text; unknown if it is invalid. */
enum lq_match lq_matches(const char *pattern, const char *text,
                         struct lq_arena *arena);

/* Reading. Every source loses the broker's identity, and rehearsals' vhosts. */

enum lq_records_source {
    LQ_RECORDS_WANTED,  /* checked, with warnings */
    LQ_RECORDS_EARLIER, /* a former version: a list that it lacks is empty */
    LQ_RECORDS_EXPORT   /* of a broker: a list that it lacks is unknown */
};

struct lq_records_input {
    const struct lq_json_source *files;
    size_t count;
    enum lq_records_source source;
    const char *vhost; /* of parameters that name none; NULL: "/" */
};

/*
 * Reads definitions files and reports every problem, but skips a file that is
 * no JSON: the reader of its topology reports that. Needs no variable. LQ_OK,
 * LQ_INVALID or LQ_NOMEM.
 */
enum lq_status lq_records_read(const struct lq_records_input *input,
                               struct lq_diags *diags,
                               struct lq_records *out) LQ_CHECK;

/*
 * Reads the records of a broker. A kind that the user may not list is not
 * `shown`. Statuses as lq_management_get().
 */
enum lq_status lq_records_fetch(struct lq_management *api,
                                struct lq_diags *diags,
                                struct lq_records *out) LQ_CHECK;

/* Comparing and writing. */

struct lq_record_finding {
    enum lilyq_finding kind;
    const char *code; /* "permission-different" */
    const struct lq_record *record;
    const char *field; /* "read", "value.ack-mode"; NULL: the whole record */
    json_t *planned;   /* of the field; NULL: not set, or a secret */
    json_t *actual;
    const char *text;   /* "user 'app': missing", printable */
    const char *advice; /* printable; NULL: that of its kind */
    bool is_needed; /* a note: it has left the files, but cannot be deleted */
};

enum lq_record_phase {
    LQ_RECORDS_EARLY, /* what the topologies need: vhosts, users, permissions */
    LQ_RECORDS_LATE,  /* what restricts or uses them; shovels come last */
    LQ_RECORDS_ORDERED, /* an operator policy, among the writes of its vhost */
    LQ_RECORDS_VHOSTS   /* for lq_records_write(): only the early vhosts */
};

/* What apply does about a wanted record. */
struct lq_record_step {
    const struct lq_record *record;
    const struct lq_record *actual; /* NULL: it is missing */
    json_t *body;                   /* to be written; NULL: nothing is */
    bool replaces_password;         /* that `actual` has */
    enum lq_record_phase phase;
    struct lq_record_step *next; /* among those that are `pending` */
    struct lq_record_step *last; /* of them; only the first has it */
    struct lq_outcome outcome;   /* LQ_PENDING until `body` is sent */
};

struct lq_broker_lists;

struct lq_records_job {
    /* set by the caller */
    const struct lq_records *wanted;
    const struct lq_records *live;
    struct lq_diags *diags;
    char *const *variables; /* like environ(7); NULL: none */
    /* The broker that `live` is from; NULL: it is from files. */
    const struct lq_client *client;
    const struct lq_broker_lists *lists; /* of that broker's owners; or NULL */
    /* Of lq_records_plan_vhosts(), which the run creates first; or NULL. */
    const struct lq_records *new_vhosts;
    bool owns_vhosts;         /* all that is in the files' vhosts is theirs */
    bool update;              /* records that differ may be changed */
    bool update_passwords;    /* so may passwords, and credentials in URIs */
    bool forces_default_type; /* LILYQ_OPTION_FORCE_DEFAULT_TYPE */
    /* set by lq_records_compare() */
    struct lq_array findings; /* struct lq_record_finding */
    size_t counts[LILYQ_FINDING_COUNT];
    /* set by lq_records_check() */
    struct lq_record_step *steps; /* parallel to `wanted` */
    /* By vhost, the first step with a body; each leads to the `next`.
       Parameters are all under "", as they concern other vhosts too. */
    struct lq_map pending;
    const char *user; /* as the API names its login */
    json_t *overview; /* its version and switches; NULL: not shown */
    enum lq_live_flag has_shovel; /* the plugin, once it is needed */
    enum lq_live_flag has_federation;
    bool conflict; /* nothing may be written */
    bool wrote;    /* something was written, or may have been */
};

/* For diff: finds what differs. Does no I/O. LQ_OK or LQ_NOMEM. */
enum lq_status lq_records_compare(struct lq_records_job *job) LQ_CHECK;

/* Only its struct lq_record_finding about the records that the files lack. */
struct lq_array lq_records_unplanned(const struct lq_records_job *job);

/*
 * For apply: decides on each step, and changes nothing on the broker. A
 * conflict is reported, sets `conflict`, and is no failure. LQ_INVALID for a
 * variable that is needed and not set or a template that would be written,
 * LQ_REFUSED for a user who is no administrator; otherwise as
 * lq_management_get().
 */
enum lq_status lq_records_check(struct lq_records_job *job) LQ_CHECK;

/*
 * Then for the topology of each vhost: reports a conflict if the vhost exists
 * nowhere, a new policy lacks its plugin, a topic permission its exchange, a
 * new default type would lose messages, or the run's user would lose access to
 * its objects. Gives `live` the queue limit of the files. LQ_OK or LQ_NOMEM.
 */
enum lq_status lq_records_check_vhost(struct lq_records_job *job,
                                      const struct lq_topology *plan,
                                      struct lq_live *live) LQ_CHECK;

/* Warns of each policy that names an upstream or set which exists nowhere. */
void lq_records_warn_upstreams(const struct lq_records_job *job,
                               const struct lq_topology *plan,
                               const char *vhost);

/*
 * Writes the records of a phase, up to the first failure. LQ_OK, LQ_REFUSED (a
 * conflict, a failure or a stop), LQ_LOST or LQ_NOMEM.
 */
enum lq_status lq_records_write(struct lq_records_job *job,
                                enum lq_record_phase phase) LQ_CHECK;

/* The same for one pending step, whatever its phase. */
enum lq_status lq_record_write(struct lq_records_job *job,
                               struct lq_record_step *step) LQ_CHECK;

/*
 * new_vhosts.c: makes a record of the vhost of each const struct lq_topology *,
 * and a record that gives the user of AMQP all permissions in it. Returns as
 * lq_management_get().
 */
enum lq_status lq_records_plan_vhosts(const struct lq_client *client,
                                      const struct lq_array *plans,
                                      struct lq_records *out) LQ_CHECK;

/*
 * new_vhosts.c: with '--wait', waits a few seconds while the user of AMQP has
 * no permissions in the client's vhost, which another run may just have
 * created. Returns as lq_management_get().
 */
enum lq_status
lq_records_await_permissions(const struct lq_client *client) LQ_CHECK;

/*
 * new_vhosts.c: writes such records, and returns as lq_records_write(). Sets
 * `*wrote` if the broker may have changed.
 */
enum lq_status lq_records_create(const struct lq_client *client,
                                 const struct lq_records *records,
                                 bool *wrote) LQ_CHECK;

/* An operator policy as a policy; false if it has a wrong shape. */
bool lq_record_policy(const struct lq_record *record, struct lq_arena *arena,
                      struct lq_policy *out);

/* Makes a conflict of a step, and reports it. NULL: none. */
void lq_records_refuse(struct lq_records_job *job, struct lq_record_step *step,
                       const char *reason);

/* Makes a conflict of a step, without an error. */
void lq_records_mark_conflict(struct lq_records_job *job,
                              struct lq_record_step *step, const char *reason);

/* Output. The arena owns the JSON, which is NULL when out of memory. */

/* A copy of a member's value without secrets. */
json_t *lq_without_secrets(const char *key, const json_t *value,
                           struct lq_arena *arena);

/* "permission of user 'app' in vhost '/'", printable. */
const char *lq_record_label(const struct lq_record *record,
                            struct lq_arena *arena);

/*
 * The lists of a definitions file, sorted: "vhosts", "users", "permissions",
 * "topic_permissions", "parameters" and "global_parameters". Users have no
 * password and URIs no credentials, beyond those that are `printed`. What a
 * file leaves out in this way is neither compared nor changed.
 */
json_t *lq_records_document(const struct lq_records *records,
                            struct lq_arena *arena);

/* The members of a record beside its key, without secrets. */
json_t *lq_record_members(const struct lq_record *record,
                          struct lq_arena *arena);

/* Writes a line for each record, for a plan. */
void lq_records_list(const struct lq_records *records, struct lq_arena *arena,
                     struct lq_writer *writer);

/* {"resource", "name", "vhost", ...}: the kind and key, for a report. */
json_t *lq_record_json(const struct lq_record *record, struct lq_arena *arena);

/* The same with "kind", "code", "field", "planned", "actual" and "text". */
json_t *lq_record_finding_json(const struct lq_record_finding *finding,
                               struct lq_arena *arena);

#endif
