/* The findings about the sections [exchange:NAME] and [bindings:NAME]. */
#ifndef LQ_LINT_SECTIONS_H
#define LQ_LINT_SECTIONS_H

#include "compare/lint/lint.h"

/*
 * Returns the struct lq_lint_finding about `sections` (struct
 * lq_route_section), which are part of `plan`: LQ044 for their names and keys,
 * and the findings of `graph` at their headers. The latter are taken out of
 * `graph`, which also gives the types of the exchanges, and may be NULL. Each
 * finding has its `section`, and the entry of a [bindings:NAME].
 */
struct lq_array lq_section_findings(const struct lq_array *sections,
                                    const struct lq_topology *plan,
                                    struct lq_lint_report *graph,
                                    struct lq_arena *arena);

/* Warns of each LQ044 of the sections that no comment or option accepts. */
void lq_warn_section_literals(const struct lq_array *sections,
                              const struct lq_topology *plan,
                              struct lq_ignores *ignores,
                              const struct lq_array *accepted,
                              struct lq_diags *diags);

#endif
