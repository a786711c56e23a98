#include "api/session.h"

#include "api/advise.h"
#include "api/vhosts.h"
#include "base/text.h"
#include "broker/route.h"
#include "compare/amqp.h"
#include "compare/chosen.h"
#include "compare/compare.h"
#include "compare/defined.h"
#include "compare/neighbours.h"
#include "compare/reported.h"
#include "compare/unfinished.h"
#include "live/cluster.h"
#include "live/defaults.h"
#include "live/source.h"
#include "render/diff.h"
#include "transfer/depth.h"

#include <string.h>

/* All that is wanted, chosen or not. */
static const struct lq_topology *whole_plan(const struct lilyq *run)
{
    return run->wanted ? lq_whole(run->wanted) : run->ranked;
}

/* Adds as unverified what AMQP never shows: policies, and what is not planned.
 */
static enum lq_status add_unseen(struct lilyq *run,
                                 const struct lilyq_policy_options *policies,
                                 struct lq_diff_document *out)
{
    struct lq_arena *const arena = run->diags.arena;
    const struct lq_own_policies *own = NULL;
    const enum lq_status status = lq_session_own_policies(
        run->topology, NULL, policies, &run->diags, &own);
    struct lq_live nothing;

    lq_live_init(&nothing, out->vhost, arena);
    return status == LQ_OK ? lq_diff_complete(whole_plan(run), &nothing, own,
                                              arena, &out->diff)
                           : status;
}

static enum lq_status look_over_amqp(struct lilyq *run, struct lq_lazy *lazy,
                                     const struct lilyq_source *source,
                                     struct lq_diff_document *out)
{
    struct lq_stages stages = {
        .broker = &lazy->broker, .diags = &run->diags, .hooks = *lazy->hooks};
    enum lq_status status = lq_lazy_connect(lazy);

    if (status != LQ_OK) {
        return status;
    }
    out->kind = LILYQ_SOURCE_AMQP;
    out->vhost = lazy->used->vhost;
    status = lq_amqp_diff(
        &stages, lq_session_wanted(run),
        source->passive_only ? LQ_AMQP_PASSIVE : LQ_AMQP_COMPARED, &out->diff);
    out->source = lq_connection_address(&run->arena, lazy->used);
    if (status == LQ_OK) {
        lq_probe_unfinished(run->chosen, &lazy->broker, lazy->hooks,
                            &run->diags);
    }
    return status == LQ_OK ? add_unseen(run, source->policies, out) : status;
}

/* Compares the policies of the two plans. */
static enum lq_status
change_policies(struct lilyq *run, const struct lq_topology *before,
                const struct lilyq_policy_options *policies,
                struct lq_diff *diff)
{
    const struct lq_own_policies *old = NULL;
    const struct lq_own_policies *own = NULL;
    enum lq_status status =
        lq_session_own_policies(before, NULL, policies, &run->diags, &old);

    if (status == LQ_OK) {
        status = lq_session_own_policies(run->topology, NULL, policies,
                                         &run->diags, &own);
    }
    return status == LQ_OK ? lq_change_own_policies(old, own, &run->arena, diff)
                           : status;
}

/* Compares policies, or only finds out whether comparing would find any. */
static enum lq_status look_at_policies(struct lilyq *run,
                                       const struct lq_topology *before,
                                       const struct lilyq_source *source,
                                       struct lq_diff_document *out)
{
    static const struct lilyq_policy_options usual;
    struct lq_diff unheard = {.counts = {0}};
    enum lq_status status = LQ_OK;

    if (source->policies) {
        return change_policies(run, before, source->policies, &out->diff);
    }
    lq_array_init(&unheard.findings, sizeof(struct lq_finding));
    status = change_policies(run, before, &usual, &unheard);
    out->lacks_policies = unheard.findings.count > 0;
    return status;
}

static enum lq_status compare_earlier(struct lilyq *run,
                                      const struct lilyq_source *source,
                                      const struct lq_topology *before,
                                      struct lq_diff_document *out)
{
    const struct lilyq_earlier *const earlier = source->earlier;
    enum lq_status status =
        lq_change(before, whole_plan(run), &run->arena, &out->diff);

    out->kind = LILYQ_SOURCE_EARLIER;
    out->source =
        lq_printable(&run->arena, earlier->name, strlen(earlier->name));
    if (status == LQ_OK) {
        status = lq_diff_order(run->ranked, &run->arena, &out->diff);
    }
    return status == LQ_OK
               ? look_at_policies(run, lq_v2_part(before), source, out)
               : status;
}

/* A comparison under way. */
struct comparison {
    struct lilyq *run;
    const struct lilyq_hooks *hooks;
    const struct lilyq_policy_options *policies; /* to compare; NULL: none */
    unsigned parts; /* that the source shows: enum lq_live_part */
    bool owns_vhost;
    struct lq_live live; /* the last that was compared; else it has no arena */
    struct lq_diff_given given;
    struct lq_diff_document drift;
};

/* Compares with what a source shows. */
static enum lq_status compare(struct comparison *job,
                              const struct lq_live *live)
{
    const struct lq_topology *const plan = whole_plan(job->run);
    struct lq_arena *const arena = &job->run->arena;
    const struct lq_own_policies *own = NULL;
    enum lq_status status = LQ_OK;

    job->drift.lacks_policies = !job->policies &&
                                lq_live_has(live, LQ_LIVE_HAS_POLICIES) &&
                                lq_has_quorum_dlq(job->run->topology);
    job->parts = live->parts;
    job->live = *live;
    job->drift.source = live->source;
    job->drift.vhost = live->vhost;
    job->drift.version = live->version;
    status = lq_session_live_policies(job->run->topology, live, job->policies,
                                      &job->run->diags, &own);
    if (status == LQ_OK) {
        status = lq_diff_all(plan, live, own, arena, &job->drift.diff);
    }
    if (status == LQ_OK && job->owns_vhost && !plan->entries) {
        lq_diff_unplanned(plan, live, arena, &job->drift.diff);
        status = lq_diff_order(plan, arena, &job->drift.diff);
    }
    return status;
}

static enum lq_status compare_management(struct comparison *job,
                                         struct lq_client *client)
{
    const struct lq_live_wants wants = {
        .policies = true,
        .exclusive = lq_has_v2_part(job->drift.plan),
        .expected_queues = job->drift.plan->queue_count,
        .sums = lq_diff_needs_sums(job->drift.plan),
        .leaders_of = job->drift.plan};
    struct lq_diags *const diags = &job->run->diags;
    struct lq_live live = {0};
    enum lq_status status = lq_live_fetch(client, &wants, &live);

    job->drift.kind = LILYQ_SOURCE_MANAGEMENT;
    if (!live.default_queue_type) {
        live.default_queue_type = job->given.default_queue_type;
    }
    if (status == LQ_OK) {
        status = lq_live_ask_types(client->management, job->drift.plan, &live);
    }
    if (status == LQ_OK) {
        status =
            lq_cluster_warn(&client->api, job->drift.plan, live.vhost, diags);
    }
    if (status == LQ_OK) {
        status = compare(job, &live);
    }
    if (status == LQ_OK &&
        (lq_diff_needs_figures(whole_plan(job->run), &live, &job->drift.diff) ||
         lq_advice_needs_figures(&live, &job->drift.diff, job->owns_vhost))) {
        status = lq_live_fetch_counts(client, &live);
    }
    if (status == LQ_OK && lq_live_has(&live, LQ_LIVE_HAS_FIGURES)) {
        status = lq_totals_update_live(client->management, diags, &live);
        status = status == LQ_OK ? compare(job, &live) : status;
    }
    return status == LQ_OK && job->policies
               ? lq_diff_reported(client->management, job->run->ranked, &live,
                                  diags, &job->drift.diff)
               : status;
}

static enum lq_status
compare_definitions(struct comparison *job,
                    const struct lilyq_definitions *definitions)
{
    struct lq_live live = {0};
    struct lilyq_definitions export = *definitions;
    enum lq_status status = LQ_OK;

    if (job->drift.plan->listed) {
        return lq_session_check_vhost(job->run, NULL);
    }
    export.vhost = export.vhost ? export.vhost : job->drift.plan->vhost;
    status = job->drift.plan->portable && !definitions->vhost
                 ? lq_live_from_any_export(&export, &job->run->diags, &live)
                 : lq_live_from_definitions(&export, &job->run->diags, &live);
    job->drift.kind = LILYQ_SOURCE_DEFINITIONS;
    return status == LQ_OK ? compare(job, &live) : status;
}

static enum lq_status compare_source(struct comparison *job,
                                     const struct lilyq_source *source)
{
    struct lq_client *client = NULL;
    enum lq_status status = LQ_OK;

    if (source->earlier) {
        return compare_earlier(job->run, source, job->given.before,
                               &job->drift);
    }
    if (job->given.live) {
        job->drift.kind = LILYQ_SOURCE_MANAGEMENT;
        return compare(job, job->given.live);
    }
    if (source->definitions) {
        return compare_definitions(job, source->definitions);
    }
    if (job->given.client) {
        return compare_management(job, job->given.client);
    }
    status = lq_client_open(source->connection, job->hooks, &job->run->diags,
                            &client);
    if (status == LQ_OK) {
        status = lq_session_check_vhost(job->run, client->vhost);
    }
    if (status == LQ_OK) {
        status = client->management ? compare_management(job, client)
                                    : look_over_amqp(job->run, &client->amqp,
                                                     source, &job->drift);
    }
    lq_client_close(client);
    return status;
}

/* The kinds of objects that a plan declares: enum lq_live_part. */
static unsigned parts_of(const struct lq_topology *plan)
{
    unsigned parts = (plan->binding_count > 0 ? LQ_LIVE_HAS_BINDINGS : 0U) |
                     (plan->policy_count > 0 ? LQ_LIVE_HAS_POLICIES : 0U);

    for (size_t i = 0; i < plan->exchange_count; ++i) {
        parts |= plan->exchanges[i].ownership != LQ_EXTERNAL
                     ? LQ_LIVE_HAS_EXCHANGES
                     : 0U;
    }
    for (size_t i = 0; i < plan->queue_count; ++i) {
        parts |=
            plan->queues[i].ownership != LQ_EXTERNAL ? LQ_LIVE_HAS_QUEUES : 0U;
    }
    return parts;
}

/* Refuses a source that shows nothing of what definitions files define. */
static enum lq_status check_compared(const struct comparison *job)
{
    const struct lq_diff_document *const drift = &job->drift;
    const unsigned shown = drift->kind == LILYQ_SOURCE_AMQP
                               ? LQ_LIVE_HAS_EXCHANGES | LQ_LIVE_HAS_QUEUES
                               : job->parts;

    if (lq_has_v2_part(drift->plan) || drift->diff.counts[LILYQ_MISSING] > 0 ||
        (parts_of(drift->plan) & shown) != 0) {
        return LQ_OK;
    }
    return lq_error(&job->run->diags, NULL,
                    "%s shows no object of the kinds that the definitions "
                    "have: compare with the "
                    "management API ('--management-url')",
                    drift->kind == LILYQ_SOURCE_AMQP ? "AMQP" : drift->source);
}

static void summarise(const struct lilyq *run, struct lq_arena *arena,
                      struct lilyq_drift *out)
{
    const struct lq_diff_document *const drift = &run->drift;

    for (size_t i = 0; i < LILYQ_FINDING_COUNT; ++i) {
        out->counts[i] = drift->diff.counts[i];
    }
    for (size_t i = 0; i < drift->diff.findings.count; ++i) {
        const struct lq_finding *const finding = lq_diff_at(&drift->diff, i);
        const unsigned mender = lq_finding_mender(finding);

        /* what may be another plan's goes only when an earlier one had it */
        if (mender != LILYQ_MENDS_PRUNE || !lq_finding_is_of_gone(finding) ||
            drift->kind == LILYQ_SOURCE_EARLIER || !LQ_FROM_ENTRY(finding) ||
            lq_finding_is_undefined(finding)) {
            out->menders |= mender;
        }
    }
    out->accepted = drift->accepted.count;
    out->kind = drift->kind;
    out->source = drift->source;
    out->policies_left_out = drift->lacks_policies;
    if (drift->vhost) {
        out->vhost = lq_printable(arena, drift->vhost, strlen(drift->vhost));
    }
}

/* Whether a finding is about what is chosen, or about everything. */
static bool is_chosen(const struct lq_topology *chosen,
                      const struct lq_finding *finding)
{
    return finding->logical
               ? finding->logical < chosen->logicals + chosen->logical_count
               : finding->resource == LQ_POLICY ||
                     finding->resource == LQ_VHOST;
}

static bool is_wanted(const struct lilyq *run, const struct lq_finding *finding)
{
    return (run->wanted || run->chosen == run->topology ||
            is_chosen(run->chosen, finding)) &&
           !(run->imports_part && lq_finding_is_of_gone(finding));
}

/* Drops findings about entries that are not chosen. */
static void keep_chosen(const struct lilyq *run, struct lq_diff *diff)
{
    struct lq_finding *const findings = diff->findings.items;
    size_t kept = 0;

    if (run->wanted && run->wanted->whole) {
        lq_diff_keep_part(run->wanted, NULL, run->diags.arena, diff);
    }
    for (size_t i = 0; i < diff->findings.count; ++i) {
        if (is_wanted(run, &findings[i])) {
            findings[kept++] = findings[i];
        } else {
            --diff->counts[lq_finding_kind(findings[i].code)];
        }
    }
    diff->findings.count = kept;
}

/* Why a comment accepts a finding, as lint does; NULL: it counts. */
static const char *reason_for(struct lq_ignores *ignores,
                              const struct lq_finding *finding)
{
    return ignores && finding->logical && lq_finding_is_foreign(finding)
               ? lq_ignores_reason(ignores, finding->logical->entry,
                                   LQ_FIELD_COUNT, LQ_LINT_FOREIGN_BINDING)
               : NULL;
}

/* Sets apart the bindings of others that comments in the input accept. */
static void set_apart(struct lilyq *run, struct lq_diff_document *drift)
{
    const struct lq_array *const remarks = &run->config.remarks;
    struct lq_finding *const findings = drift->diff.findings.items;
    struct lq_ignores *const ignores =
        remarks->count > 0
            ? lq_ignores_read(remarks->items, remarks->count, &run->arena)
            : NULL;
    size_t kept = 0;

    lq_array_init(&drift->accepted, sizeof(struct lq_finding));
    for (size_t i = 0; findings && i < drift->diff.findings.count; ++i) {
        const char *const reason = reason_for(ignores, &findings[i]);
        struct lq_finding *const slot =
            reason ? lq_array_push(&drift->accepted, &run->arena) : NULL;

        if (slot) {
            *slot = findings[i];
            slot->accepted = reason;
            --drift->diff.counts[lq_finding_kind(slot->code)];
        } else {
            findings[kept++] = findings[i];
        }
    }
    drift->diff.findings.count = kept;
}

/* Keeps what was found to be rendered. */
static void conclude(struct comparison *job, enum lq_status status)
{
    const struct lq_compared compared = {job->live.arena ? &job->live : NULL,
                                         job->given.before, job->owns_vhost};

    if (status == LQ_OK) {
        keep_chosen(job->run, &job->drift.diff);
        set_apart(job->run, &job->drift);
        lq_advise_diff(job->run, &compared, &job->drift.diff);
        job->run->drift = job->drift;
    }
}

/* Sums up the run's `drift`, if the comparison has succeeded. */
static void publish(struct lilyq *run, enum lq_status status,
                    struct lilyq_drift *out)
{
    *out = (struct lilyq_drift){.source = NULL};
    run->compared = status == LQ_OK;
    if (status == LQ_OK) {
        summarise(run, &run->arena, out);
        lq_advise_whole_file(run);
    }
}

enum lq_status lq_session_compare(struct lilyq *run, const struct lq_live *live,
                                  enum lilyq_source_kind kind,
                                  struct lilyq_drift *out)
{
    struct comparison job = {
        .run = run, .drift = {.plan = lq_session_wanted(run), .kind = kind}};
    const enum lq_status status = compare(&job, live);

    conclude(&job, status);
    publish(run, status, out);
    return status;
}

enum lq_status lq_session_diff(struct lilyq *run,
                               const struct lilyq_source *source,
                               const struct lilyq_hooks *hooks,
                               const struct lq_diff_given *given)
{
    struct comparison job = {
        .run = run,
        .hooks = hooks,
        .policies = source->policies,
        .owns_vhost = lq_option_number(run, LILYQ_OPTION_OWNS_VHOST) != 0,
        .given = *given,
        .drift = {.plan = lq_session_wanted(run),
                  .has_policies = source->policies != NULL}};
    enum lq_status status = compare_source(&job, source);

    if (status == LQ_OK && job.drift.plan->entries && !source->earlier &&
        !run->records) {
        status = check_compared(&job);
    }
    if (status == LQ_OK && source->definitions) {
        lq_diff_excuse_rounding(&job.drift.diff);
    }
    if (status == LQ_OK && !source->earlier && !job.owns_vhost) {
        status = lq_diff_split_neighbours(run->ranked, &job.drift.diff,
                                          &run->arena, &job.drift.neighbours);
    }
    conclude(&job, status);
    if (status == LQ_OK && job.drift.plan->has_parameters && !source->earlier) {
        lq_session_add_parameters(run);
    }
    return status;
}

/* Compares one vhost, or each of several. */
static enum lq_status diff(struct lilyq *run, const struct lilyq_source *source,
                           const struct lilyq_hooks *hooks)
{
    struct lq_diff_given given = {.before = NULL};

    run->commands = NULL;
    if (!run->topology) {
        return lq_error(&run->diags, NULL, "there is no plan to compare");
    }
    if ((source->connection != NULL) + (source->definitions != NULL) +
            (source->earlier != NULL) !=
        1) {
        return lq_error(
            &run->diags, NULL,
            "a diff needs a connection, definitions or an earlier plan");
    }
    if (source->earlier) {
        const enum lq_status status =
            lq_session_any_earlier(run, source->earlier, &given.before);

        if (status != LQ_OK) {
            return status;
        }
        if (given.before->listed || lq_session_wanted(run)->listed) {
            return lq_vhosts_change(run, source, given.before);
        }
    }
    return run->records && source->connection
               ? lq_whole_file_diff(run, source, hooks)
               : lq_session_diff(run, source, hooks, &given);
}

enum lilyq_status lilyq_diff(struct lilyq *run,
                             const struct lilyq_source *source,
                             const struct lilyq_hooks *hooks,
                             struct lilyq_drift *out)
{
    static const struct lilyq_hooks no_hooks;
    const size_t first = run->diags.items.count;
    const enum lq_status status = diff(run, source, hooks ? hooks : &no_hooks);

    publish(run, status, out);
    return lq_session_end(run, first, status);
}

static enum lq_status render(struct lilyq *run, enum lilyq_diff_format format,
                             const struct lilyq_diff_style *style,
                             const struct lilyq_sink *sink)
{
    switch (format) {
    case LILYQ_DIFF_TEXT:
        run->drift.since_review =
            lq_option_number(run, LILYQ_OPTION_SINCE_REVIEW) != 0;
        return lq_diff_text_render(&run->drift, style, &run->arena, sink);
    case LILYQ_DIFF_JSON:
        return lq_diff_json_render(&run->drift, style, &run->arena, sink);
    case LILYQ_DIFF_JUNIT:
        return lq_diff_junit_render(&run->drift, style, &run->arena, sink);
    case LILYQ_DIFF_GITHUB:
        return lq_diff_github_render(&run->drift, style, &run->arena, sink);
    }
    return lq_error(&run->diags, NULL, "no format of a diff has number %d",
                    (int)format);
}

enum lilyq_status lilyq_render_diff(struct lilyq *run,
                                    enum lilyq_diff_format format,
                                    const struct lilyq_diff_style *style,
                                    const struct lilyq_sink *sink)
{
    const unsigned drift = 1U << LILYQ_MISSING | 1U << LILYQ_DIFFERENT |
                           1U << LILYQ_UNEXPECTED | 1U << LILYQ_SHADOWED;
    const struct lilyq_diff_style wanted = {
        .fail_on = style && style->fail_on ? style->fail_on : drift,
        .whole = style && style->whole,
        .colour = style && style->colour,
        .columns = style ? style->columns : 0,
    };
    const size_t first = run->diags.items.count;
    const enum lq_status status =
        run->compared ? render(run, format, &wanted, lq_session_sink(run, sink))
                      : lq_error(&run->diags, NULL, "nothing was compared yet");

    return lq_session_end(run, first, status);
}
