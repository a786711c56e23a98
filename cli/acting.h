/* What commands that act on dead letters have in common. */
#ifndef CLI_ACTING_H
#define CLI_ACTING_H

#include "command.h"
#include "connection.h"
#include "lilyq.h"

extern const struct option_row *const acting_options[];

/*
 * Reads a number of letters, from `least` on, unless it is not given. False
 * after saying what is wrong.
 */
bool acting_count(const struct invocation *invocation,
                  const struct option_row *row, size_t least, size_t *out);

/* A command that acts on dead letters. */
struct acting {
    const char *verb; /* "replay" */
    const char *done; /* "replayed" */
    enum lilyq_status (*act)(struct lilyq *run,
                             const struct lilyq_connection *connection,
                             const struct lilyq_dlq_options *options,
                             const struct lilyq_hooks *hooks,
                             struct lilyq_dlq_report *out);
    /* Sets the command's own options on the run. May be NULL. */
    enum exit_code (*configure)(struct invocation *invocation);
};

/*
 * Runs one, with the files that the invocation names. `options` have what is
 * the command's own; those of the table above and of letters.h are added to
 * them.
 */
enum exit_code acting_run(struct invocation *invocation,
                          const struct acting *acting,
                          struct lilyq_dlq_options *options);

#endif
