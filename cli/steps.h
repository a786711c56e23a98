/* What commands that take a broker from one plan to the next have in common. */
#ifndef CLI_STEPS_H
#define CLI_STEPS_H

#include "command.h"
#include "lilyq.h"

extern const struct option_row *const steps_options[];

/* For the commands' own tables: it comes last there. */
extern const struct option_row steps_no_lock_option;

/* Only sync has it. */
extern const struct option_row steps_preview_option;

/* Options of migrate, prune and apply that sync has too. */
extern const struct option_row option_rename;
extern const struct option_row option_live;
extern const struct option_row option_attach_timeout;
extern const struct option_row option_close_busy;
extern const struct option_row option_publishers_stopped;
extern const struct option_row option_hold_publishers;
extern const struct option_row option_against;
extern const struct option_row option_retire;
extern const struct option_row option_owns_vhost;
extern const struct option_row option_no_owns_vhost;
extern const struct option_row option_move_letters;
extern const struct option_row option_update_passwords;
extern const struct option_row option_force_default_type;

/* An option of apply that migrate has too. */
extern const struct option_row option_no_confirm;

/* A command that takes steps. */
struct stepping {
    const char *verb; /* what follows "nothing to": "migrate" */
    const char *done; /* "migrated" */
    bool advises_bounds; /* a dry run names '--expect' and '--max-steps' */
    bool asks;           /* `agree` waits for a person */
    bool shows;          /* `agree` shows the review even if it does not ask */
    /*
     * Whether to take the steps that were found, if there are any; says why
     * not. NULL: nobody has to agree.
     */
    bool (*agree)(struct invocation *invocation,
                  const struct lilyq_steps_report *found);
    /* Whether the steps of a dry run are too many; says so. May be NULL. */
    bool (*exceeds_bounds)(struct invocation *invocation);
    enum lilyq_status (*act)(struct lilyq *run,
                             const struct lilyq_connection *connection,
                             const struct lilyq_steps_options *options,
                             const struct lilyq_hooks *hooks,
                             struct lilyq_steps_report *out);
    /* Settles what the files decide, such as `agree`; reports what is wrong. */
    enum exit_code (*prepare)(struct invocation *invocation,
                              struct stepping *stepping);
};

/* Runs one, with the files and options that the invocation names. */
enum exit_code steps_run(struct invocation *invocation,
                         struct stepping stepping);

/* For a `prepare`: give the run the other options of migrate, and of prune. */
enum exit_code migrate_pass_options(struct invocation *invocation);
enum exit_code prune_pass_options(struct invocation *invocation);

/* "host:5672 vhost '/'"; for a whole file, the management API. */
const char *steps_place(struct lq_arena *arena,
                        const struct lilyq_steps_report *report);

/* Shows on stderr the steps that were found. */
void steps_show(struct invocation *invocation);

/* What the steps that were found delete: "3 bindings, 1 queue", or "nothing".
 */
const char *steps_deletions(const struct invocation *invocation);

/* Whether it is a dry run, which a preview is too. */
bool steps_dry(const struct invocation *invocation);

/* Whether the user has reviewed the steps: there is a file of them. */
bool steps_reviewed(const struct invocation *invocation);

#endif
