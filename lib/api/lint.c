#include "api/session.h"

#include "api/option.h"
#include "base/text.h"
#include "compare/compare.h"
#include "compare/unfinished.h"
#include "lint/vhost.h"
#include "live/planned.h"
#include "live/source.h"
#include "model/names.h"
#include "policy/conflict.h"
#include "policy/pcre.h"
#include "render/lint.h"

#include <assert.h>

/* Reads the source, which must show a broker as a whole. */
static enum lq_status read_live(struct lilyq *run,
                                const struct lilyq_source *source,
                                const struct lilyq_hooks *hooks,
                                struct lq_live *out)
{
    static const struct lilyq_hooks no_hooks;
    const bool all = lq_option_number(run, LILYQ_OPTION_ALL_QUEUES) != 0;
    const struct lq_live_wants wants = {.policies = true,
                                        .exclusive = true,
                                        .limits = !all,
                                        .sums = all,
                                        .figures = all};
    const struct lilyq_connection *const connection = source->connection;

    if (source->definitions && !connection && !source->earlier) {
        return lq_live_from_definitions(source->definitions, &run->diags, out);
    }
    if (!connection || !lq_has_management(connection) || source->definitions ||
        source->earlier) {
        return lq_error(
            &run->diags, NULL,
            "checking a broker needs its definitions or its management API: "
            "use '--definitions' or '--management-url'");
    }
    return lq_live_from_connection(connection, &wants,
                                   hooks ? hooks : &no_hooks, &run->diags, out);
}

/* Warns about what the source does not show and so cannot be judged. */
static void warn_unseen(struct lilyq *run, const struct lq_live *live)
{
    static const struct {
        enum lq_live_part part;
        const char *what;
    } parts[] = {
        {LQ_LIVE_HAS_BINDINGS, "bindings"},
        {LQ_LIVE_HAS_POLICIES, "policies"},
        {LQ_LIVE_HAS_OPERATOR_POLICIES, "operator policies"},
    };

    for (size_t i = 0; i < sizeof(parts) / sizeof(parts[0]); ++i) {
        if (!lq_live_has(live, parts[i].part)) {
            lq_warning(&run->diags, NULL,
                       "%s shows no %s: their effects are not checked",
                       live->source, parts[i].what);
        }
    }
}

/* Adds what a broker holds to the settings. */
static enum lq_status compare(struct lilyq *run, const struct lq_live *live,
                              struct lq_lint_settings *settings,
                              struct lq_diff *diff)
{
    settings->live = live;
    settings->diff = diff;
    if (!settings->version.known && live->version) {
        (void)lq_version_read(live->version, &settings->version);
    }
    warn_unseen(run, live);
    lq_warn_unfinished(run->chosen, live, &run->diags);
    return lq_diff_all(run->topology, live, NULL, &run->arena, diff);
}

/*
 * Assumes that the policies are set on the source, or, without one, on a broker
 * that has no others.
 */
static enum lq_status add_policies(struct lilyq *run,
                                   const struct lilyq_lint_options *options,
                                   struct lq_lint_settings *settings,
                                   struct lq_live *live)
{
    const char *const version =
        live->source && live->version ? live->version : options->broker_version;
    const struct lq_own_policies *own = NULL;
    const struct lq_live before = *live;
    const enum lq_status status = lq_session_own_policies(
        run->topology, version, options->policies, &run->diags, &own);

    if (status != LQ_OK || !own) {
        return status;
    }
    settings->live = live;
    return lq_policy_future_live(&before, own, &run->arena, live);
}

/* Judges with a matcher that lives no longer than that. */
static enum lq_status judge_live(struct lilyq *run,
                                 const struct lq_lint_settings *settings,
                                 struct lq_lint_report *out)
{
    struct lq_lint_settings whole = *settings;
    struct lq_pcre *pcre = NULL;
    struct lq_matcher matcher;
    enum lq_status status = lq_pcre_open(&run->arena, &pcre);

    if (status == LQ_OK) {
        matcher = lq_pcre_matcher(pcre);
        whole.matcher = &matcher;
        status = lq_lint(run->topology, &whole, &run->arena, out);
    }
    lq_pcre_close(pcre);
    return status;
}

static enum lq_status judge(struct lilyq *run,
                            const struct lq_lint_settings *settings,
                            struct lq_lint_report *out)
{
    return settings->live ? judge_live(run, settings, out)
                          : lq_lint(run->topology, settings, &run->arena, out);
}

static enum lq_status lint(struct lilyq *run,
                           const struct lilyq_lint_options *options,
                           const struct lilyq_hooks *hooks,
                           struct lq_lint_report *out)
{
    struct lq_lint_settings settings = {
        .max_window_millis = options->max_window_millis,
        .max_disk_bytes = options->max_disk_bytes,
        .remarks = run->config.remarks.items,
        .remark_count = run->config.remarks.count,
        .broker = &run->config.broker,
        .chosen = run->marks,
    };
    struct lq_live live;
    struct lq_diff diff;
    enum lq_status status = lq_session_version(options->broker_version,
                                               &run->diags, &settings.version);

    lq_live_init(&live, NULL, &run->arena);
    if (status == LQ_OK && options->source) {
        status = read_live(run, options->source, hooks, &live);
    }
    if (status == LQ_OK) {
        status = add_policies(run, options, &settings, &live);
    }
    if (status == LQ_OK && options->source) {
        status = compare(run, &live, &settings, &diff);
    }
    return status == LQ_OK ? judge(run, &settings, out) : status;
}

/* Definitions without a section have no such objects; a broker may hide them.
 */
static void warn_hidden(struct lilyq *run, const struct lq_queue_graph *graph)
{
    size_t uncounted = 0;

    warn_unseen(run, graph->live);
    for (size_t i = 0; i < graph->count; ++i) {
        uncounted += graph->nodes[i].purpose == LQ_PURPOSE_WAITING &&
                     !graph->nodes[i].queue->counted;
    }
    if (uncounted > 0) {
        lq_warning(
            &run->diags, NULL,
            "the consumers of %s are unknown: %s has no statistics for them",
            lq_counted(&run->arena, uncounted, "waiting queue"),
            graph->live->source);
    }
}

static enum lq_status check_vhost(struct lilyq *run, const struct lq_live *live,
                                  struct lq_vhost_lint check)
{
    struct lq_queue_graph *const graph = lq_alloc(&run->arena, sizeof(*graph));
    struct lq_pcre *pcre = NULL;
    struct lq_matcher matcher;
    enum lq_status status = graph ? lq_pcre_open(&run->arena, &pcre) : LQ_NOMEM;

    if (status == LQ_OK) {
        matcher = lq_pcre_matcher(pcre);
        status = lq_queue_graph_build(live, &matcher, &run->arena, graph);
    }
    if (status == LQ_OK) {
        check.graph = graph;
        check.matcher = &matcher;
        status = lq_lint_vhost(&check, &run->lint);
    }
    if (status == LQ_OK && !check.file) {
        warn_hidden(run, graph);
    }
    lq_pcre_close(pcre);
    return status;
}

/* Of an exchange that a file only binds to, the type is not known. */
static void forget_external(const struct lq_topology *plan,
                            struct lq_live *live)
{
    for (size_t i = 0; i < plan->exchange_count; ++i) {
        const struct lq_exchange *const exchange = &plan->exchanges[i];
        struct lq_live_exchange *const item =
            lq_map_get(&live->exchange_index, exchange->name);

        if (item && exchange->place && exchange->ownership == LQ_EXTERNAL &&
            !lq_name_is_reserved(exchange->name)) {
            item->type = "unknown";
        }
    }
}

/*
 * The vhost that the input describes. An export also has a version and operator
 * policies, which a plan leaves out.
 */
static enum lq_status read_input(struct lilyq *run, struct lq_live *out)
{
    const struct lq_json_source *const files = run->config.definitions.items;
    const char *const from = lq_option_text(run, LILYQ_OPTION_FROM_VHOST);
    const struct lilyq_definitions first = {files->file, files->text,
                                            files->length,
                                            from ? from : run->wanted->vhost};
    const enum lq_status status = lq_live_of(run->wanted, &run->arena, out);
    struct lq_diags ignored;
    struct lq_live exported;

    lq_diags_init(&ignored, &run->arena);
    out->source = run->definitions_file;
    forget_external(run->wanted, out);
    if (lq_live_from_any_export(&first, &ignored, &exported) == LQ_OK) {
        out->version = exported.version;
        out->operator_policies = exported.operator_policies;
        if (run->config.definitions.count == 1) {
            out->parts &= exported.parts;
        }
    }
    return lq_arena_status(&run->arena, status);
}

/* What the plan warned of at a line of a definitions file. */
static struct lq_array file_warnings(struct lilyq *run)
{
    const struct lq_json_source *const files = run->config.definitions.items;
    struct lq_array warnings;
    struct lq_map names;

    lq_array_init(&warnings, sizeof(struct lq_diag));
    lq_map_init(&names, &run->arena);
    for (size_t i = 0; i < run->config.definitions.count; ++i) {
        (void)lq_map_keep(&names, files[i].file, run);
    }
    for (size_t i = 0; i < run->diags.items.count; ++i) {
        const struct lq_diag *const diag = lq_diags_at(&run->diags, i);
        struct lq_diag *const slot =
            diag->severity == LQ_WARNING && diag->place.line > 0 &&
                    lq_map_get(&names, diag->place.file)
                ? lq_array_push(&warnings, &run->arena)
                : NULL;

        if (slot) {
            *slot = *diag;
        }
    }
    return warnings;
}

static enum lq_status lint_all_queues(struct lilyq *run,
                                      const struct lilyq_lint_options *options,
                                      const struct lilyq_hooks *hooks)
{
    static const struct lilyq_source no_source;
    const struct lilyq_source *const source =
        options->source ? options->source : &no_source;
    struct lq_live *const live = lq_alloc(&run->arena, sizeof(*live));
    struct lq_vhost_lint check = {.input =
                                      options->source ? NULL : run->wanted};
    enum lq_status status = lq_session_version(options->broker_version,
                                               &run->diags, &check.version);

    if (status == LQ_OK) {
        status =
            lq_accepted_parse(lq_option_text(run, LILYQ_OPTION_LINT_IGNORE),
                              &run->diags, &check.accepted);
    }
    if (!live) {
        return LQ_NOMEM;
    }
    if (status == LQ_OK) {
        status = check.input ? read_input(run, live)
                             : read_live(run, source, hooks, live);
    }
    if (status != LQ_OK) {
        return status;
    }
    check.asked = check.version;
    check.warnings = file_warnings(run);
    if (check.version.known) {
        live->version = lq_format(&run->arena, "%u.%u", check.version.major,
                                  check.version.minor);
    } else if (live->version) {
        (void)lq_version_read(live->version, &check.version);
    }
    if (live->queues.count == 0) {
        lq_warning(&run->diags, NULL, "%s has no queues to check in this vhost",
                   live->source);
    }
    check.file = source->definitions || check.input ? live->source : NULL;
    return check_vhost(run, live, check);
}

/* Lints definitions files, and the entries that are given with them. */
static enum lq_status lint_definitions(struct lilyq *run,
                                       const struct lilyq_lint_options *options,
                                       const struct lilyq_hooks *hooks)
{
    struct lq_lint_report entries;
    enum lq_status status = LQ_OK;

    if (options->source) {
        return lq_error(&run->diags, NULL,
                        "lint checks either a definitions file or a broker: "
                        "leave out one of them");
    }
    status = lint_all_queues(run, options, hooks);
    if (status != LQ_OK || run->topology->logical_count == 0) {
        return status;
    }
    status = lint(run, options, hooks, &entries);
    return status == LQ_OK ? lq_lint_merge(&entries, &run->lint) : status;
}

static struct lilyq_findings count_all(const struct lq_lint_report *report)
{
    return (struct lilyq_findings){
        .errors = report->counts[LILYQ_SEVERITY_ERROR],
        .warnings = report->counts[LILYQ_SEVERITY_WARNING],
        .notes = report->counts[LILYQ_SEVERITY_NOTE],
        .ignored = report->ignored,
    };
}

enum lilyq_status lilyq_lint(struct lilyq *run,
                             const struct lilyq_lint_options *options,
                             const struct lilyq_hooks *hooks,
                             struct lilyq_findings *out)
{
    static const struct lilyq_lint_options no_options;
    const size_t first = run->diags.items.count;
    enum lq_status status = LQ_OK;

    *out = (struct lilyq_findings){0};
    run->linted = false;
    options = options ? options : &no_options;
    if (run->wanted && run->wanted->whole) {
        status = lq_session_need_entries(run, "'--only'");
    } else if (run->wanted) {
        status = lint_definitions(run, options, hooks);
    } else if (lq_option_number(run, LILYQ_OPTION_ALL_QUEUES)) {
        status = lint_all_queues(run, options, hooks);
    } else if (run->topology) {
        status = lint(run, options, hooks, &run->lint);
    } else {
        status = lq_error(&run->diags, NULL, "there is no plan to judge");
    }
    if (status == LQ_OK) {
        run->linted = true;
        *out = count_all(&run->lint);
    }
    return lq_session_end(run, first, status);
}

static enum lq_status render_suite(struct lilyq *run,
                                   enum lilyq_lint_format format,
                                   enum lilyq_severity fails_from,
                                   const struct lilyq_sink *sink)
{
    struct lq_suite suite;
    const enum lq_status status = lq_lint_suite(
        run->topology, &run->lint, fails_from, &run->arena, &suite);

    if (status != LQ_OK) {
        return status;
    }
    return (format == LILYQ_LINT_JUNIT ? lq_junit_render
                                       : lq_github_render)(&suite, sink);
}

static enum lq_status render(struct lilyq *run, enum lilyq_lint_format format,
                             const struct lilyq_lint_style *style,
                             const struct lilyq_sink *sink)
{
    switch (format) {
    case LILYQ_LINT_TEXT:
        return lq_lint_text_render(&run->lint, style, &run->arena, sink);
    case LILYQ_LINT_JSON:
        return lq_lint_json_render(&run->lint, sink);
    case LILYQ_LINT_SARIF:
        return lq_lint_sarif_render(&run->lint, &run->arena, sink);
    case LILYQ_LINT_JUNIT:
    case LILYQ_LINT_GITHUB:
        return render_suite(run, format, style->fails_from, sink);
    }
    return lq_error(&run->diags, NULL, "no format of findings has number %d",
                    (int)format);
}

#undef lilyq_render_lint
enum lilyq_status lilyq_render_lint(struct lilyq *run,
                                    enum lilyq_lint_format format,
                                    const struct lilyq_lint_style *style,
                                    const struct lilyq_sink *sink)
{
    static const struct lilyq_lint_style usual;
    const size_t first = run->diags.items.count;
    const enum lq_status status =
        run->linted ? render(run, format, style ? style : &usual,
                             lq_session_sink(run, sink))
                    : lq_error(&run->diags, NULL, "nothing was judged yet");

    return lq_session_end(run, first, status);
}
