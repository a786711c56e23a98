/* Reads steps that were saved for review. */
#ifndef LQ_STEPS_SAVED_STEPS_H
#define LQ_STEPS_SAVED_STEPS_H

#include "json/parse.h"

/*
 * Compares two documents of lq_steps_json_render(), ignoring message counts and
 * remarks. `current` of sync may have fewer steps. LQ_OK; LQ_REFUSED, with an
 * error that names the first step to differ; LQ_INVALID if `earlier` is no such
 * document of the same command; LQ_NOMEM.
 */
enum lq_status lq_steps_match(const char *current,
                              const struct lq_json_source *earlier,
                              struct lq_diags *diags) LQ_CHECK;

#endif
