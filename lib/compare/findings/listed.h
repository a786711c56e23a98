/* What the lists of owners say about objects that a plan lacks. Does no I/O. */
#ifndef LQ_COMPARE_LISTED_H
#define LQ_COMPARE_LISTED_H

#include "compare/findings/finding.h"

/*
 * Revises the findings of lq_diff_all() for a whole plan.
 * Each live object that only the owner lists, and that the plan lacks, gets the
 * finding that lq_change() gives it if an earlier file has it, with
 * `is_listed`. If it is external, or another owner lists it too, it gets a
 * note. `renames` has former names of queues by their new names, or is NULL: a
 * renamed queue has not left, and passes on its listed bindings.
 *
 * With or without an owner, a queue that the files retire has left them, and
 * what they forget is not left over. LQ_OK or LQ_NOMEM.
 */
enum lq_status lq_diff_listed(const struct lq_topology *plan,
                              const struct lq_live *live,
                              const struct lq_map *renames,
                              struct lq_diff *diff) LQ_CHECK;

/* Only drops what the files forget, for a diff with an earlier plan. */
void lq_diff_drop_forgotten(const struct lq_topology *plan,
                            const struct lq_live *live, struct lq_diff *diff);

/* The line of the object of a finding; "" for the vhost. */
const char *lq_finding_line(const struct lq_finding *finding,
                            struct lq_arena *arena);

/* An owner but `owner` that lists the object of a finding; or NULL. */
const char *lq_finding_other_owner(const struct lq_finding *finding,
                                   const struct lq_live *live,
                                   const char *owner);

/*
 * Makes notes of the findings that would have an object of another owner
 * deleted. A binding that takes or brings messages of an entry stays drift.
 */
void lq_diff_spare_others(const struct lq_topology *plan,
                          const struct lq_live *live, struct lq_diff *diff);

/* Turns a finding of `diff` into a note with that code and printable reason. */
void lq_diff_make_note(struct lq_diff *diff, struct lq_finding *finding,
                       enum lq_finding_code code, const char *reason);

/* The `renamed_from` of a queue, or else its name in such `renames`; or NULL.
 */
const char *lq_former_name(const struct lq_queue *queue,
                           const struct lq_map *renames);

/*
 * Whether a queue has left a plan, and only its owner lists it. One that the
 * owner's files retire counts as listed.
 */
bool lq_queue_has_left(const struct lq_topology *plan,
                       const struct lq_live *live, const char *queue);

#endif
