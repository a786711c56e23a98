/*
 * The errors of lint that a run would introduce. These are the errors after the
 * run, less those before it. An error that the broker has already is only a
 * warning, so that a running deployment goes on; so is one that the files
 * cannot remove. No I/O.
 */
#ifndef LQ_LINT_INTRODUCED_H
#define LQ_LINT_INTRODUCED_H

#include "compare/lint/lint.h"
#include "compare/vhosts/wanted.h"
#include "core/base/text.h"

/*
 * The errors of all virtual hosts of a run. Set `wanted` and `diags`. Its texts
 * outlast a scratch arena of `diags`.
 */
struct lq_introduced {
    const struct lq_wanted *wanted;
    struct lq_diags *diags;
    /* The run declares nothing, so what the broker lacks has no error. */
    bool only_deletes;
    size_t count;        /* of the errors that the run would introduce */
    size_t warned_count; /* of those that only give a warning */
    struct lq_few names; /* "LQ003:QUEUE" for each of the former, for a shell */
    bool has_code[LQ_LINT_CODE_COUNT]; /* of the former */
    const char *advice;                /* that was printed last; or NULL */
    /* The broker's policies that the files can forget to end new errors. */
    struct lq_map policy_set;
    struct lq_few policies;   /* their names, in quotes */
    size_t forgettable_count; /* of the errors that this ends */
};

/*
 * Lints what the run leaves in a virtual host, and adds a problem for each
 * error that nothing accepts. `after` is NULL if the broker shows no policies
 * and neighbours, and is `before` if the run changes nothing. LQ_OK, LQ_INVALID
 * (for `accepted` of `wanted`) or LQ_NOMEM.
 */
enum lq_status lq_introduced_find(struct lq_introduced *found,
                                  const struct lq_vhost *vhost,
                                  const struct lq_live *before,
                                  const struct lq_live *after) LQ_CHECK;

/* Whether the run must be refused. If so, adds the error with the ways out. */
bool lq_introduced_refuse(const struct lq_introduced *found);

#endif
