#ifndef LQ_RENDER_INPUT_H
#define LQ_RENDER_INPUT_H

#include "core/base/status.h"
#include "lilyq.h"

/*
 * The JSON Schema of the documents that entries/json.c reads. It holds what the
 * rows of the keys say; rules about several keys are plan/'s. LQ_OK or LQ_IO
 * (the sink refused).
 */
enum lq_status lq_input_schema_render(const struct lilyq_sink *sink) LQ_CHECK;

#endif
