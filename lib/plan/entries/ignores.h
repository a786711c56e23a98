/* The findings of lint that a JSON document accepts in "lilyq_ignore". */
#ifndef LQ_ENTRIES_IGNORES_H
#define LQ_ENTRIES_IGNORES_H

#include "core/json/parse.h"
#include "plan/entries/load.h"

/*
 * Adds the accepted findings to `config->ignores`, and an error if the member
 * has another form. A document that is no valid JSON is left to its reader.
 */
void lq_config_read_ignores(struct lq_config *config,
                            const struct lq_json_source *source,
                            struct lq_diags *diags);

#endif
