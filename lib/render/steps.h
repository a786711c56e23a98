/* The steps of `migrate`, `prune` and `sync`, for people and for programs. */
#ifndef LQ_RENDER_STEPS_H
#define LQ_RENDER_STEPS_H

#include "base/diag.h"
#include "lilyq.h"
#include "migrate/job.h"

/* Gives the `notice` hook the risks that nobody should miss without a dry run.
 */
void lq_steps_announce(const struct lq_steps_document *about,
                       const struct lilyq_hooks *hooks, struct lq_arena *arena);

/*
 * For people: the steps with their numbers, how long they take at least, and
 * what may go wrong. If many neighbours are alike, they share a line unless
 * `whole`. `arena` is for scratch, here and below. LQ_OK, LQ_IO (the sink
 * refused) or LQ_NOMEM.
 */
enum lq_status lq_steps_text_render(const struct lq_steps_document *about,
                                    bool whole, struct lq_arena *arena,
                                    const struct lilyq_sink *sink) LQ_CHECK;

/* The same with a few lines for each replaced queue in place of its steps. */
enum lq_status lq_steps_summary_render(const struct lq_steps_document *about,
                                       struct lq_arena *arena,
                                       const struct lilyq_sink *sink) LQ_CHECK;

/* The lilyq-steps document, format_version 1 (lilyq-steps.schema.json). */
enum lq_status lq_steps_json_render(const struct lq_steps_document *about,
                                    struct lq_arena *arena,
                                    const struct lilyq_sink *sink) LQ_CHECK;

#endif
