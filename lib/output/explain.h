#ifndef LQ_RENDER_EXPLAIN_H
#define LQ_RENDER_EXPLAIN_H

#include "core/base/writer.h"
#include "core/json/write.h"
#include "lilyq.h"
#include "plan/explain/life.h"
#include "plan/explain/load.h"

/* What to explain about a logical queue. */
struct lq_explanation {
    struct lq_life life;
    const struct lq_load *load; /* NULL: no load is given */
};

/*
 * As text that fits 80 columns, except for long names. LQ_OK or LQ_IO (the sink
 * refused).
 */
enum lq_status lq_explain_text_render(const struct lq_explanation *explanation,
                                      const struct lilyq_sink *sink) LQ_CHECK;

/*
 * The lilyq-explain document, format_version 1
 * (lilyq-explain.schema.json). LQ_OK, LQ_IO or LQ_NOMEM.
 */
enum lq_status lq_explain_json_render(const struct lq_explanation *explanation,
                                      const struct lilyq_sink *sink) LQ_CHECK;

/*
 * As an SVG drawing of what the queues hold during the outage of the load,
 * which must have one. LQ_OK or LQ_IO.
 */
enum lq_status lq_explain_svg_render(const struct lq_explanation *explanation,
                                     const struct lilyq_sink *sink) LQ_CHECK;

#endif
