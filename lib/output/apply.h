#ifndef LQ_RENDER_APPLY_H
#define LQ_RENDER_APPLY_H

#include "change/apply/topology.h"
#include "core/model/topology.h"
#include "lilyq.h"

#include <stdbool.h>
#include <stddef.h>

/*
 * A table of counts for each kind of resource, then each resource that is not
 * as planned. If `whole`, also those that were not reached, or after a
 * success those that were created, and how
 * the queues that a dry run found missing are to be declared. LQ_OK or LQ_IO
 * (the sink refused).
 */
enum lq_status lq_apply_text_render(const struct lq_topology *topology,
                                    const struct lq_apply_report *report,
                                    bool whole,
                                    const struct lilyq_sink *sink) LQ_CHECK;

/*
 * The same with more detail as a document (lilyq-apply.schema.json).
 * `arena` is for scratch. LQ_OK, LQ_IO (the sink refused) or LQ_NOMEM.
 */
enum lq_status lq_apply_json_render(const struct lq_topology *topology,
                                    const struct lq_apply_report *report,
                                    struct lq_arena *arena,
                                    const struct lilyq_sink *sink) LQ_CHECK;

/* The text of LILYQ_INFO_NEW_QUEUES, or NULL. */
const char *lq_apply_new_queues(const struct lq_topology *topology,
                                const struct lq_apply_report *report,
                                struct lq_arena *arena);

/* The text of LILYQ_INFO_ADDED_OBJECTS, or NULL. */
const char *lq_apply_additions(const struct lq_topology *topology,
                               const struct lq_apply_report *report,
                               struct lq_arena *arena);

#endif
