/* What a diff and a sync say about retired queues, and about other owners. */
#ifndef LQ_DIFF_RETIRED_H
#define LQ_DIFF_RETIRED_H

#include "commands/diff/forecast.h"
#include "compare/vhosts/owner.h"
#include "output/diff.h"

/*
 * Makes notes of the findings about what a sync has retired, or keeps for a
 * retired queue or another owner. `forecast` is that of `about`.
 */
void lq_diff_note_retained(const struct lq_prune_case *about,
                           const struct lq_forecast *forecast,
                           struct lq_diff *diff);

/*
 * Appends the struct lilyq_command that export and discard the messages of a
 * retired queue, unless it is known to have none or is a stream.
 */
void lq_advise_retired(const struct lq_live *live, const char *name,
                       struct lq_array *commands);

/*
 * Says in a printable sentence what a queue holds, and how to empty it. `step`
 * is its `retained` deletion. NULL if it has no messages.
 */
const char *lq_retired_hint(const struct lq_live *live,
                            const struct lq_step *step);

/*
 * Completes the `commands` of a diff with those for its retired queues. If the
 * files are probably not the owner's, warns, and takes the commands back.
 */
void lq_advise_owner(const struct lq_owner_job *job,
                     const struct lq_diff_document *drift,
                     struct lq_array *commands);

/* Adds a printable line for each owner of a vhost, with the size of its list.
 */
void lq_describe_owners(const struct lq_live *live, struct lq_buffer *out);

#endif
