#ifndef LQ_API_SESSION_H
#define LQ_API_SESSION_H

#include "api/option.h"
#include "apply/apply.h"
#include "base/diag.h"
#include "config/load.h"
#include "lilyq.h"
#include "lint/lint.h"
#include "model/topology.h"
#include "policy/own_policies.h"
#include "records/records.h"
#include "rehearse/rehearse.h"
#include "render/diff.h"
#include "render/dlq.h"
#include "render/steps.h"

#include <stdbool.h>
#include <stddef.h>

/* How far a run has come. */
enum lq_stage {
    LQ_STAGE_LOADING, /* documents may still be added */
    LQ_STAGE_PLANNED, /* lilyq_plan() was called: `outcome` */
    LQ_STAGE_APPLIED  /* ... and there is a report */
};

/* What a struct lilyq holds; all of it is in the arena, but for letters. */
struct lilyq {
    struct lq_arena arena;
    struct lq_diags diags;
    struct lq_config config;
    struct lq_option_value *options; /* by enum lilyq_option; NULL: none set */
    size_t option_errors; /* errors in `diags` that do not prevent a plan */
    const struct lq_broker_settings *environment; /* that counts before
                                                     [broker]; or NULL */
    struct lq_array problems; /* struct lilyq_problem *, one for each diag */
    enum lq_stage stage;
    enum lq_status outcome;             /* of the plan */
    const struct lq_topology *topology; /* NULL unless planned well */
    const struct lq_topology *ranked;   /* the same with what is chosen first */
    const struct lq_topology *chosen;   /* what `ranked` begins with; all of it
                                           unless lilyq_choose() was called */
    const bool *marks; /* for each entry of `topology` whether it is chosen;
                          NULL: all are */
    struct lq_diags chosen_warnings; /* from planning what is chosen */
    const char *definitions_file;    /* the first one loaded, or NULL */
    /* `topology` and the objects of definitions files; NULL without any */
    const struct lq_topology *wanted;
    /* The same, with its list, while lq_session_enter() narrows `wanted`. */
    const struct lq_topology *vhosts;
    struct lq_topology entered;
    const char *home_vhost; /* of what names none, in a run on several */
    const struct lq_records *records; /* NULL without the whole file */
    /* the definitions files of the last earlier plan */
    const struct lq_json_source *earlier_files;
    size_t earlier_file_count;
    struct lq_apply_report report;
    struct lq_diff_document drift;
    const char *commands; /* LILYQ_INFO_COMMANDS */
    bool compared;        /* there is a drift to render */
    bool linted;          /* `lint` holds what was found */
    struct lq_lint_report lint;
    const struct lilyq_sink *sink; /* of lq_session_sink() */
    struct lilyq_sink guarded;
    bool listed; /* there is a list of dead-letter queues to render */
    struct lq_stock_list stocks;
    struct lq_look *look; /* the last one; NULL: there are no letters */
    void (*forget)(struct lq_look *look); /* set with `look`, so that only
                                             programs with letters link them */
    struct lq_run_remedy remedy;          /* of the last run on dead letters */
    bool verified; /* there is a verdict on an audit to render */
    struct lq_verdict verdict;
    struct lilyq_dlq_report dlq_report; /* of the last run on dead letters;
                                          zeroed when there was none */
    const struct lq_targets *targets;   /* of that run; NULL: it has none */
    struct lq_dlq_result dlq_result;    /* of that run */
    const struct lq_policy_wants *migrate_policies; /* NULL: none */
    struct lq_steps_document steps; /* the same of migrate or prune */
    const char *imported;           /* what lilyq_import() wrote, or NULL */
    bool imports_part;              /* of the entries that there are */
    bool rehearsed;                 /* there is a rehearsal to render */
    struct lq_rehearsal rehearsal;
};

/* What a run renders, applies and compares; NULL without a plan. */
static inline const struct lq_topology *
lq_session_wanted(const struct lilyq *run)
{
    return run->wanted ? run->wanted : run->chosen;
}

/* LQ_INVALID with an error about `what` if the run has a definitions file. */
enum lq_status lq_session_need_entries(struct lilyq *run,
                                       const char *what) LQ_CHECK;

/* LQ_INVALID with an error if definitions files are for another vhost. */
enum lq_status lq_session_check_vhost(struct lilyq *run,
                                      const char *vhost) LQ_CHECK;

/*
 * Ends a public function: orders the diags from `first` on by place and makes
 * problems of them. Returns the status, or LILYQ_NOMEM when memory ran out at
 * any time.
 */
enum lilyq_status lq_session_end(struct lilyq *run, size_t first,
                                 enum lq_status status) LQ_CHECK;

/*
 * The sink to render into: once memory has run out, nothing more reaches the
 * caller's. Valid until the next call.
 */
const struct lilyq_sink *lq_session_sink(struct lilyq *run,
                                         const struct lilyq_sink *sink);

/*
 * Reads the version of a broker; it is not known if `text` is NULL. LQ_OK,
 * LQ_NOMEM, or LQ_INVALID with an error in `diags`.
 */
enum lq_status lq_session_version(const char *text, struct lq_diags *diags,
                                  struct lq_version *out) LQ_CHECK;

/*
 * Checks the name of a virtual host; NULL means "/". LQ_OK, LQ_NOMEM, or
 * LQ_INVALID with an error in `diags`: no virtual host can have that name.
 */
enum lq_status lq_session_vhost(const char *vhost, struct lq_diags *diags,
                                const char **out) LQ_CHECK;

/*
 * Finds the entry of that name in the plan. LQ_OK, LQ_NOMEM, or LQ_INVALID with
 * an error in the run's diags that names a likely one.
 */
enum lq_status lq_session_entry(struct lilyq *run, const char *name,
                                const struct lq_logical **out) LQ_CHECK;

/* The same, unless LILYQ_OPTION_DLQ names a queue: see lq_dlq_describe(). */
enum lq_status lq_session_dlq(struct lilyq *run, const char *entry,
                              const struct lq_logical **out) LQ_CHECK;

/*
 * Compares the plan, of which there must be one, with what is live, as
 * lilyq_diff() does without policies. LQ_OK or LQ_NOMEM.
 */
enum lq_status lq_session_compare(struct lilyq *run, const struct lq_live *live,
                                  enum lilyq_source_kind kind,
                                  struct lilyq_drift *out) LQ_CHECK;

/*
 * Reads an earlier plan: entries, in any form, or one saved as JSON. LQ_OK,
 * LQ_INVALID, LQ_IO or LQ_NOMEM.
 */
enum lq_status lq_session_earlier(struct lilyq *run,
                                  const struct lilyq_earlier *earlier,
                                  const struct lq_topology **out) LQ_CHECK;

/* The same, but it may have definitions files too. */
enum lq_status lq_session_any_earlier(struct lilyq *run,
                                      const struct lilyq_earlier *earlier,
                                      const struct lq_topology **out) LQ_CHECK;

/*
 * Reads LILYQ_OPTION_EXPECT_DROPPED: "90", or a range such as "0-500". LQ_OK,
 * or LQ_INVALID with an error.
 */
enum lq_status lq_session_consent(struct lilyq *run,
                                  struct lq_drop_consent *out) LQ_CHECK;

/*
 * Reads what the options ask for. LQ_OK, LQ_NOMEM, or LQ_INVALID with an error
 * in `diags`.
 */
enum lq_status
lq_session_policy_wants(const struct lilyq_policy_options *options,
                        struct lq_diags *diags,
                        struct lq_policy_wants *out) LQ_CHECK;

/*
 * Builds the policies of a plan for a broker of that version. If `version` is
 * NULL, it is not known, and they are those of the newest. If `options` is
 * NULL,
 * `*out` is NULL. LQ_INVALID also for native retry, which cannot be combined
 * with v2.
 */
enum lq_status
lq_session_own_policies(const struct lq_topology *plan, const char *version,
                        const struct lilyq_policy_options *options,
                        struct lq_diags *diags,
                        const struct lq_own_policies **out) LQ_CHECK;

/* The same for a broker that holds `live`: see lq_own_policies_for(). */
enum lq_status lq_session_live_policies(
    const struct lq_topology *plan, const struct lq_live *live,
    const struct lilyq_policy_options *options, struct lq_diags *diags,
    const struct lq_own_policies **out) LQ_CHECK;

#endif
