/* Compares a plan with one that was saved for review. */
#ifndef LQ_STEPS_SAVED_H
#define LQ_STEPS_SAVED_H

#include "change/steps/plan.h"

/* A lilyq-steps document. It lives in the arena of the diags that read it. */
struct lq_saved_steps {
    const char *file; /* printable */
    json_t *document;
    bool has_changes; /* up to release 0.5.0, it had only steps */
    struct lq_changes changes;
};

/* LQ_OK, LQ_INVALID, LQ_IO or LQ_NOMEM. */
enum lq_status lq_saved_steps_read(const struct lilyq_earlier *source,
                                   const char *command, struct lq_diags *diags,
                                   struct lq_saved_steps *out) LQ_CHECK;

/*
 * Refuses unless each step of `current`, the text of a lilyq-steps document,
 * was saved. Their order and their message counts may differ. Unless it
 * `allows_fewer`, each saved step must still be needed. Uses up the saved
 * steps. LQ_OK, LQ_REFUSED, LQ_INVALID or LQ_NOMEM.
 */
enum lq_status lq_saved_steps_match(const struct lq_saved_steps *saved,
                                    const char *current, bool allows_fewer,
                                    struct lq_diags *diags) LQ_CHECK;

/*
 * Refuses each change that is not `listed` with the same states. `since` says
 * when they were listed, such as "the run began". LQ_OK or LQ_REFUSED.
 */
enum lq_status lq_changes_require(const struct lq_changes *changes,
                                  const struct lq_changes *listed,
                                  const char *since,
                                  struct lq_diags *diags) LQ_CHECK;

/*
 * The same for a plan and the saved changes and claims, if the file has any.
 * Unless it `allows_fewer`, also refuses each saved change that is neither made
 * nor planned. LQ_INVALID if the steps were saved for another vhost.
 */
enum lq_status lq_saved_changes_match(const struct lq_saved_steps *saved,
                                      const struct lq_change_plan *plan,
                                      bool allows_fewer,
                                      struct lq_diags *diags) LQ_CHECK;

#endif
