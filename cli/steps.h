/* What commands that take a broker from one plan to the next have in common. */
#ifndef CLI_STEPS_H
#define CLI_STEPS_H

#include "command.h"
#include "lilyq.h"

extern const struct option_row *const steps_options[];

/* For the commands' own tables: it comes last there. */
extern const struct option_row steps_no_lock_option;

/* Of migrate and sync: LILYQ_OPTION_RENAMES. */
extern const struct option_row option_rename;

/* A command that takes steps. */
struct stepping {
    const char *verb; /* "migrate" */
    const char *done; /* "migrated" */
    /*
     * Whether to take the steps that a dry run has found, if there are any;
     * says why not. NULL: nobody has to agree.
     */
    bool (*agree)(struct invocation *invocation,
                  const struct lilyq_steps_report *found);
    enum lilyq_status (*act)(struct lilyq *run,
                             const struct lilyq_connection *connection,
                             const struct lilyq_steps_options *options,
                             const struct lilyq_hooks *hooks,
                             struct lilyq_steps_report *out);
};

/*
 * Runs one, with the files that the invocation names. `options` have what is
 * the command's own; those of the table above come on top. `prepare` settles
 * what depends on the files, such as `agree`.
 */
enum exit_code
steps_run_prepared(struct invocation *invocation, struct stepping stepping,
                   const struct lilyq_steps_options *options,
                   enum exit_code (*prepare)(struct invocation *invocation,
                                             struct stepping *stepping));

/* Shows on stderr the steps that were found. */
void steps_show(const struct invocation *invocation);

/* What the steps that were found delete: "3 bindings, 1 queue", or "nothing".
 */
const char *steps_deletions(const struct invocation *invocation);

bool steps_dry(const struct invocation *invocation);

/* Whether the user has reviewed the steps: there is a file of them. */
bool steps_reviewed(const struct invocation *invocation);

#endif
