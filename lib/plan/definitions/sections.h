/*
 * The sections [exchange:NAME] and [bindings:NAME] as the objects that a
 * definitions file would give. Later code treats both alike.
 */
#ifndef LQ_DEFINITIONS_SECTIONS_H
#define LQ_DEFINITIONS_SECTIONS_H

#include "core/model/topology.h"
#include "plan/entries/load.h"

/* Reports each [bindings:NAME] that names none of the config's entries. */
void lq_sections_check(const struct lq_config *config, struct lq_diags *diags);

/*
 * Adds the objects of `sections` (struct lq_route_section) to the plan of
 * entries, and reports the exchanges that contradict another. Leaves out broken
 * sections. The queue of an entry that the plan lacks becomes external. Returns
 * `entries` itself if there is no section. `entries` is NULL if it has errors;
 * the result is then NULL too, as it is when out of memory.
 */
const struct lq_topology *lq_sections_plan(const struct lq_array *sections,
                                           const struct lq_topology *entries,
                                           struct lq_diags *diags);

#endif
