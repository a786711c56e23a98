/* The steps of `migrate`, `prune` and `sync`, for people and for programs. */
#ifndef LQ_RENDER_STEPS_H
#define LQ_RENDER_STEPS_H

#include "change/steps/plan.h"
#include "core/base/diag.h"
#include "lilyq.h"

/* Gives the `notice` hook the risks that nobody should miss without a dry run.
 */
void lq_steps_announce(const struct lq_change_plan *about,
                       const struct lilyq_hooks *hooks, struct lq_arena *arena);

/*
 * For people, in a `format` of text: the changes or the numbered steps, and what
 * may go wrong. `arena` is for scratch, here and below. LQ_OK, LQ_IO (the sink
 * refused) or LQ_NOMEM.
 */
enum lq_status lq_steps_text_render(const struct lq_change_plan *about,
                                    enum lilyq_steps_format format,
                                    struct lq_arena *arena,
                                    const struct lilyq_sink *sink) LQ_CHECK;

/* The counts, the risks and the changes, in at most 65536 bytes of Markdown. */
enum lq_status lq_steps_markdown_render(const struct lq_change_plan *about,
                                        struct lq_arena *arena,
                                        const struct lilyq_sink *sink) LQ_CHECK;

/* The lilyq-steps document, format_version 1 (lilyq-steps.schema.json). */
enum lq_status lq_steps_json_render(const struct lq_change_plan *about,
                                    struct lq_arena *arena,
                                    const struct lilyq_sink *sink) LQ_CHECK;

#endif
