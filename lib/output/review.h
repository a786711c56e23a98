/* What each form of a plan tells the person who reviews it. All is printable.
 */
#ifndef LQ_RENDER_REVIEW_H
#define LQ_RENDER_REVIEW_H

#include "change/steps/plan.h"

/* The paragraph that marks a preview, in text and in Markdown. */
#define LQ_PREVIEW_TEXT                                                        \
    "\nOnly the deployment can check permissions, shovels, messages and "      \
    "exact counts.\n"

/* All risks of a plan, for programs, as struct lq_risk. */
struct lq_array lq_plan_risks(const struct lq_change_plan *plan,
                              struct lq_arena *arena);

/* The warnings and risks that apply, for people; see lq_notes_texts(). */
struct lq_array lq_plan_notes(const struct lq_change_plan *plan, bool brief,
                              struct lq_arena *arena);

/* The line that points to what holds for every replacement; or "". */
const char *lq_manual_text(const struct lq_steps *steps);

/* "+ ", "~ ", "- " or "= " */
const char *lq_change_sign(const struct lq_change *change);

/* The values of a change, and what becomes of its messages: const char *. */
struct lq_array lq_change_details(const struct lq_change *change,
                                  struct lq_arena *arena);

/*
 * "This moves 200 messages, and takes about 7 s." A second line says if
 * consumers must take a backlog first. Their rate varies, so it has no figure.
 */
const char *lq_duration_text(const struct lq_change_plan *plan,
                             struct lq_arena *arena);

#endif
