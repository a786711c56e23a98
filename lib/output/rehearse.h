/* What a rehearsal proved, for people and for programs. */
#ifndef LQ_RENDER_REHEARSE_H
#define LQ_RENDER_REHEARSE_H

#include "change/rehearse/rehearse.h"
#include "lilyq.h"

/*
 * For people: a line for each entry, and below it what failed and why. `arena`
 * is for scratch, here and below. LQ_OK, LQ_IO (the sink refused) or LQ_NOMEM.
 */
enum lq_status lq_rehearsal_text_render(const struct lq_rehearsal *about,
                                        struct lq_arena *arena,
                                        const struct lilyq_sink *sink) LQ_CHECK;

/*
 * The lilyq-rehearsal document, format_version 1
 * (lilyq-rehearsal.schema.json).
 */
enum lq_status lq_rehearsal_json_render(const struct lq_rehearsal *about,
                                        struct lq_arena *arena,
                                        const struct lilyq_sink *sink) LQ_CHECK;

/* A JUnit report with a test for each proof. */
enum lq_status
lq_rehearsal_junit_render(const struct lq_rehearsal *about,
                          struct lq_arena *arena,
                          const struct lilyq_sink *sink) LQ_CHECK;

#endif
