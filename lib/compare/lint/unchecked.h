/* What a lint of files has left unchecked, though the user may expect it. */
#ifndef LQ_LINT_UNCHECKED_H
#define LQ_LINT_UNCHECKED_H

#include "compare/lint/input.h"

/*
 * The text of LILYQ_INFO_LINT_UNCHECKED, for the `report` that lq_lint_input()
 * has made of `request`. Lints again if definitions name an old version.
 */
const char *lq_lint_unchecked(const struct lq_lint_request *request,
                              const struct lq_lint_report *report);

#endif
