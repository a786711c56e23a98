#ifndef LQ_RENDER_LINT_H
#define LQ_RENDER_LINT_H

#include "compare/lint/lint.h"
#include "lilyq.h"
#include "output/suite.h"

/*
 * The formats of what lint found. All return LQ_OK, LQ_IO (the sink refused) or
 * LQ_NOMEM.
 */

/*
 * A line for each finding that counts, entry by entry; the first of each code
 * has the advice. A finding that all entries with a type of queue have is shown
 * for the first only, unless its severity is one that fails.
 */
enum lq_status lq_lint_text_render(const struct lq_lint_report *report,
                                   const struct lilyq_lint_style *style,
                                   struct lq_arena *arena,
                                   const struct lilyq_sink *sink) LQ_CHECK;

/* The same text as LILYQ_LINT_BRIEF, or `with_warned` as LILYQ_LINT_FAILING. */
enum lq_status lq_lint_brief_render(const struct lq_lint_report *report,
                                    const struct lilyq_lint_style *style,
                                    bool with_warned, struct lq_arena *arena,
                                    const struct lilyq_sink *sink) LQ_CHECK;

/* The lilyq-lint document, with what is ignored too. */
enum lq_status lq_lint_json_render(const struct lq_lint_report *report,
                                   const struct lilyq_sink *sink) LQ_CHECK;

/* A log in SARIF 2.1.0, where what is ignored is suppressed. */
enum lq_status lq_lint_sarif_render(const struct lq_lint_report *report,
                                    struct lq_arena *arena,
                                    const struct lilyq_sink *sink) LQ_CHECK;

/*
 * The findings that count, as cases for JUnit and GitHub: one for each entry,
 * and one for the rest. A row fails its case from that severity on. LQ_OK or
 * LQ_NOMEM.
 */
enum lq_status lq_lint_suite(const struct lq_topology *topology,
                             const struct lq_lint_report *report,
                             enum lilyq_severity fails_from,
                             struct lq_arena *arena,
                             struct lq_suite *out) LQ_CHECK;

/* The code of an error of the input. No option or comment can ignore it. */
#define LQ_INVALID_INPUT "invalid-input"

/* The errors of a run, as a failed case for each place. LQ_OK or LQ_NOMEM. */
enum lq_status lq_errors_suite(const struct lq_diags *diags,
                               struct lq_suite *out) LQ_CHECK;

/* The suite of lq_errors_suite() as a log in SARIF 2.1.0. */
enum lq_status lq_errors_sarif_render(const struct lq_suite *errors,
                                      struct lq_arena *arena,
                                      const struct lilyq_sink *sink) LQ_CHECK;

/*
 * "[queue:NAME] text. To fix it: advice."; if the version of the broker is
 * unknown, with the versions that the finding holds for.
 */
const char *lq_lint_advised(const struct lq_lint_report *report,
                            const struct lq_lint_finding *finding,
                            struct lq_arena *arena);

#endif
