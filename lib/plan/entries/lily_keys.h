/*
 * Warns of what lilyq skips or accepts in a TOML file, while Lily 0.1.0 refuses
 * it. A later Lily may have more keys, so only a misplaced entry is an error.
 */
#ifndef LQ_CONFIG_LILY_KEYS_H
#define LQ_CONFIG_LILY_KEYS_H

#include "core/base/diag.h"
#include "core/base/map.h"
#include "core/json/value.h"

/* Where messages send the settings that only lilyq has. */
#define LQ_INI_BESIDE "a lilyq.ini beside this file"

/* What a TOML parser has found. */
struct lq_toml_document {
    const char *file;
    json_t *values;               /* may lack the application's own tables */
    const struct lq_array *paths; /* const char *, printable, of all values */
    const struct lq_map *lines;   /* unsigned, by such a path */
};

/* Adds the warnings, which quote no value. */
void lq_lily_check_keys(const struct lq_toml_document *document,
                        struct lq_diags *diags);

/* Adds an error for each entry that is not under Lily's header. */
void lq_lily_refuse_misplaced(const struct lq_toml_document *document,
                              struct lq_diags *diags);

#endif
