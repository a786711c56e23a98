/* The drift that an apply leaves. Does no I/O. */
#ifndef LQ_DIFF_REMAINS_H
#define LQ_DIFF_REMAINS_H

#include "change/apply/apply.h"

/*
 * After an apply that has succeeded, or would: appends a struct lilyq_command
 * for diff if that would find drift, as far as the readings of the apply show.
 * Its purpose names a few of the objects. Also warns of the retries that
 * neighbours get too. The arena of `diags` notes a lack of memory.
 */
void lq_advise_remains(const struct lq_apply_request *request,
                       const struct lq_apply_report *report,
                       struct lq_diags *diags, struct lq_array *commands);

#endif
