/* Reads queue entries from a document that is already parsed. */
#ifndef LQ_CONFIG_JSON_H
#define LQ_CONFIG_JSON_H

#include "config/load.h"
#include "json/value.h"

/*
 * Like lq_json_load(). Strings may hold NUL bytes, and a number is an integer
 * or an lq_json_literal(). The document is not needed afterwards.
 */
void lq_json_load_tree(struct lq_config *config, const char *file,
                       json_t *document, struct lq_diags *diags);

#endif
