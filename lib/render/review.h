/* What each form of a plan tells the person who reviews it. All is printable.
 */
#ifndef LQ_RENDER_REVIEW_H
#define LQ_RENDER_REVIEW_H

#include "steps/plan.h"

/* Names while they are listed. */
struct lq_names {
    struct lq_buffer text; /* of those that are named, but the last */
    const char *last;      /* printable, in quotes */
    size_t count;
    size_t most; /* that are named; SIZE_MAX if the user must know each */
};

void lq_names_add(struct lq_names *names, const char *name, size_t length);

/* "queue 'a'", "2 queues, 'a' and 'b'", "5 queues, 'a', 'b' and 3 more" */
const char *lq_names_text(const struct lq_names *names, const char *noun);

/* A risk of a plan, with the objects that have it. */
struct lq_risk {
    const char *code; /* for programs to rely on */
    const char *text;
    const char *brief; /* for a summary, which has named them; NULL: omit it */
    bool announced;    /* by a run that nobody has reviewed, too */
};

/* The risks of a plan, as struct lq_risk. */
struct lq_array lq_plan_risks(const struct lq_change_plan *plan,
                              struct lq_arena *arena);

/* Its warnings, its risks, `brief` or not, and its need for disk space. */
struct lq_array lq_plan_notes(const struct lq_change_plan *plan, bool brief,
                              struct lq_arena *arena);

/* "+ ", "~ ", "- " or "= " */
const char *lq_change_sign(const struct lq_change *change);

/* The values of a change, and what becomes of its messages: const char *. */
struct lq_array lq_change_details(const struct lq_change *change,
                                  struct lq_arena *arena);

/* "This moves 200 messages, and takes about 7 s." */
const char *lq_duration_text(const struct lq_steps *steps,
                             struct lq_arena *arena);

#endif
