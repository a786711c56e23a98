/* The results of the commands on dead letters. */
#ifndef LQ_DLQ_RESULT_H
#define LQ_DLQ_RESULT_H

#include "core/base/diag.h"
#include "messages/dlq/histogram.h"
#include "messages/dlq/verify.h"
#include "messages/transfer/session.h"

#include <stddef.h>

struct lq_look;
struct lq_stock_list;
struct lq_targets;

/* Of a replay, discard or restore. Texts are printable. */
struct lq_dlq_result {
    struct lilyq_dlq_report report;   /* its `run` is NULL if none began */
    const struct lq_targets *targets; /* of a replay; else NULL */
    const char *copy;      /* the file with a replay's messages; or NULL */
    const char *selection; /* the file that was saved or given; or NULL */
    size_t selected;       /* messages in that file */
    size_t done_before;    /* those of them that earlier runs have handled */
    size_t missing;        /* those neither handled nor found */
    size_t no_consumer;    /* destinations of a replay without a consumer */
    size_t replaced;       /* messages that reading has replaced by copies */
    /* Of a dry run, by lq_reason_pattern(), printable; "": unknown. */
    struct lq_histogram reasons;
    /* The run's problems are those from `first_diag` up to `end_diag`. */
    const struct lq_diags *diags;
    size_t first_diag;
    size_t end_diag;
};

/* The last result of each command, in the arena. Zeroed at first. */
struct lq_dlq_results {
    const struct lq_stock_list *list; /* or NULL */
    struct lq_look *look;             /* or NULL */
    struct lq_dlq_result job;
    struct lq_verdict verdict;
    struct lq_run_remedy remedy; /* of the last command that read a queue */
};

#endif
