/* The values of the sections [exchange:NAME] and [bindings:NAME]. */
#ifndef LQ_CONFIG_INI_ROUTES_H
#define LQ_CONFIG_INI_ROUTES_H

#include "core/model/schema.h"
#include "core/state/live.h"
#include "plan/entries/ini_lines.h"

/* A run with more exchanges and bindings in these sections is refused. */
#define LQ_SECTION_OBJECTS_MAX ((size_t)500000)

/* Returns what is wrong with the name in a section's header, or NULL. */
const char *lq_route_name_fault(const struct lq_route_section *section,
                                struct lq_arena *arena);

/*
 * Stores the value of a key. `text` is the value without a ';' comment, and
 * `rest` all that follows the '=' in its line. Returns what is wrong with the
 * value, or NULL. The section keeps no memory of a wrong value.
 */
const char *lq_route_store(struct lq_route_section *section,
                           const struct lq_key *key, const char *text,
                           struct lq_slice rest, struct lq_arena *arena);

/* Reports the keys that a section lacks, and then marks it as broken. */
void lq_route_require(struct lq_route_section *section, struct lq_diags *diags);

/* Why no section can have a binding, to follow its name; NULL: one can. */
const char *lq_section_obstacle(const struct lq_live_binding *binding,
                                struct lq_arena *arena);

#endif
