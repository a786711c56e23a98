/* What the input of a run wants, as a list of virtual hosts. */
#ifndef LQ_VHOSTS_WANTED_H
#define LQ_VHOSTS_WANTED_H

#include "compare/records/records.h"
#include "plan/definitions/definitions.h"
#include "plan/entries/load.h"

/* Entries give exactly one, and definitions files may give several. */
struct lq_vhost {
    /* Set if the files are planned for all their vhosts; problems name it. */
    const char *name;
    const struct lq_topology *all;     /* of all files */
    const struct lq_topology *entries; /* the part of `all` that is v2 */
    const struct lq_topology *plan;    /* the part that is chosen, or `all` */
    const struct lq_vhost *next;
};

/* It lives in the arena of the run. */
struct lq_wanted {
    /* Set by the caller. */
    const struct lq_config *config;
    /* The input whose [broker] counts for the entries; NULL: `config`. */
    const struct lq_config *settings;
    /* Names the deployment, and so goes into each plan; or NULL. */
    const char *owner;
    const struct lq_skipped_file *skipped; /* for each plan too; or NULL */
    bool entries_only;                     /* LILYQ_OPTION_ENTRIES_ONLY */
    bool default_policies;                 /* LILYQ_OPTION_DEFAULT_POLICIES */
    const char *accepted;                  /* LILYQ_OPTION_LINT_IGNORE */
    /* How to read the definitions files; `files`, `count` and `spared` are
     * filled in. */
    struct lq_definitions_input definitions;
    /* Set by lq_wanted_plan(). The `plan` of each vhost leads to that of the
     * next, so that the first stands for all in a document. */
    struct lq_vhost first;              /* zeroed without a plan */
    const struct lq_removals *removals; /* each plan has them too */
    /* The plan of all entries and sections, with the owner. */
    const struct lq_topology *without_definitions;
    const char *home_vhost; /* of objects that name none, among several */
    const struct lq_records *records;       /* NULL without the whole file */
    struct lq_definitions_summary left_out; /* zeroed without `entries_only` */
};

/* Plans all files. LQ_OK, LQ_INVALID or LQ_NOMEM. */
enum lq_status lq_wanted_plan(struct lq_wanted *wanted,
                              struct lq_diags *diags) LQ_CHECK;

/* Gives the entries the values of a run's policy options, if it has any. */
void lq_wanted_take_options(const struct lq_wanted *wanted,
                            const struct lilyq_policy_options *options);

/*
 * Classic entries need no policies, so a run may have no options for them. It
 * must still end a retention that has left the files, since that deletes dead
 * letters. Returns the options for that; NULL: the run leaves policies alone.
 */
const struct lilyq_policy_options *
lq_wanted_classic_options(const struct lq_wanted *wanted,
                          const struct lq_vhost *vhost, struct lq_arena *arena);

/* Whether the record of a vhost, which may be NULL, has a default queue type.
 */
bool lq_wanted_lists_default_type(const struct lq_wanted *wanted,
                                  const char *vhost);

/* The name of the first definitions file, or NULL. */
const char *lq_wanted_file(const struct lq_wanted *wanted);

/* A plan without objects, for a vhost that only records or an earlier plan
 * name. */
struct lq_topology lq_wanted_nothing(const struct lq_wanted *wanted,
                                     const char *vhost);

/* Copies a plan and its v2 part, with that owner; NULL when out of memory. */
struct lq_topology *lq_plan_with_owner(const struct lq_topology *plan,
                                       const char *owner,
                                       struct lq_arena *arena);

/* A vhost of which all is chosen. `name` may be NULL. */
struct lq_vhost lq_vhost_of(const struct lq_topology *plan, const char *name);

/*
 * Gives a vhost copies of its plans, in which queues have the `renamed_from`
 * that lq_find_reverts() has found. A lack of memory is noted in the arena.
 */
void lq_vhost_revert(struct lq_vhost *vhost, const struct lq_map *reverts);

/* Whether a vhost is to have no exchange, queue or policy. */
bool lq_topology_is_empty(const struct lq_topology *plan);

/*
 * LQ_INVALID with an error unless the plan is of all files, and for this one
 * vhost (NULL: "/").
 */
enum lq_status lq_wanted_check_vhost(const struct lq_wanted *wanted,
                                     const char *vhost,
                                     struct lq_diags *diags) LQ_CHECK;

/* LQ_INVALID with an error about `what` if there is a definitions file. */
enum lq_status lq_wanted_need_entries(const struct lq_wanted *wanted,
                                      const char *what,
                                      struct lq_diags *diags) LQ_CHECK;

/*
 * Warns of each file that `entries_only` has left out, if it has any of
 * `contents` (enum lq_file_contents). `effect` says what the result lacks.
 */
void lq_wanted_warn_left_out(const struct lq_wanted *wanted, unsigned contents,
                             const char *effect, struct lq_diags *diags);

#endif
