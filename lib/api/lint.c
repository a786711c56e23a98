#include "api/session.h"

#include "api/option.h"
#include "api/vhosts.h"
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
        .matcher = lq_pcre_matcher(&run->arena),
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
    return status == LQ_OK ? lq_lint(run->topology, &settings, &run->arena, out)
                           : status;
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
    enum lq_status status =
        graph ? lq_queue_graph_build(live, lq_pcre_matcher(&run->arena),
                                     &run->arena, graph)
              : LQ_NOMEM;

    if (status == LQ_OK) {
        check.graph = graph;
        check.matcher = lq_pcre_matcher(&run->arena);
        status = lq_lint_vhost(&check, &run->lint);
    }
    if (status == LQ_OK && !check.file) {
        warn_hidden(run, graph);
    }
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

        if (item && !exchange->logical && exchange->ownership == LQ_EXTERNAL &&
            !lq_name_is_reserved(exchange->name)) {
            item->type = "unknown";
        }
    }
}

/* What the lints of all vhosts of a run share. */
struct lint_input {
    struct lq_array accepted; /* struct lq_accepted */
    struct lq_map warnings;   /* struct lq_array of struct lq_diag, by vhost */
    struct lq_array general;  /* those that name no vhost */
    bool is_export;
    struct lq_live
        exported; /* the first file, as an export of the first vhost */
};

/*
 * The vhost that the input describes. An export also has a version and operator
 * policies, which a plan leaves out.
 */
static enum lq_status read_input(struct lilyq *run,
                                 const struct lint_input *input,
                                 struct lq_live *out)
{
    const struct lq_topology *const plan = run->wanted;
    const enum lq_status status = lq_live_of(plan, &run->arena, out);

    out->source = run->definitions_file;
    forget_external(plan, out);
    if (!input->is_export) {
        return status;
    }
    out->version = input->exported.version;
    if (run->config.definitions.count == 1) {
        /* a file of several vhosts is the broker's: it lists no exchanges
         * because it has none */
        const bool has_none =
            run->vhosts->next &&
            !lq_live_has(&input->exported, LQ_LIVE_HAS_EXCHANGES);
        const unsigned routes =
            LQ_LIVE_HAS_EXCHANGES | LQ_LIVE_HAS_RESERVED | LQ_LIVE_HAS_BINDINGS;

        out->parts &= input->exported.parts | (has_none ? routes : 0);
    }
    if (!run->vhosts->listed) {
        out->operator_policies = input->exported.operator_policies;
        return status;
    }
    for (size_t i = 0; i < plan->operator_policy_count; ++i) {
        struct lq_live_policy *const policy =
            lq_live_policy_of(&plan->operator_policies[i], &run->arena);

        lq_arena_note(
            &run->arena,
            policy ? lq_live_add_policy(out, &out->operator_policies, policy)
                   : LQ_NOMEM);
    }
    return lq_arena_status(&run->arena, status);
}

/* The warnings about a vhost, or about none; NULL when out of memory. */
static struct lq_array *warnings_of(struct lint_input *input, const char *vhost)
{
    struct lq_array *list =
        vhost ? lq_map_get(&input->warnings, vhost) : &input->general;

    if (!list && (list = lq_alloc(input->warnings.arena, sizeof(*list)))) {
        lq_array_init(list, sizeof(struct lq_diag));
        (void)lq_map_keep(&input->warnings, vhost, list);
    }
    return list;
}

/* What the plan warned of at a line of a definitions file. */
static void gather_warnings(struct lilyq *run, struct lint_input *input)
{
    const struct lq_json_source *const files = run->config.definitions.items;
    struct lq_map names;

    lq_array_init(&input->general, sizeof(struct lq_diag));
    lq_map_init(&input->warnings, &run->arena);
    lq_map_init(&names, &run->arena);
    for (size_t i = 0; i < run->config.definitions.count; ++i) {
        (void)lq_map_keep(&names, files[i].file, run);
    }
    for (size_t i = 0; i < run->diags.items.count; ++i) {
        const struct lq_diag *const diag = lq_diags_at(&run->diags, i);
        struct lq_array *const list = warnings_of(input, diag->vhost);
        struct lq_diag *const slot =
            list && diag->severity == LQ_WARNING && diag->place.line > 0 &&
                    lq_map_get(&names, diag->place.file)
                ? lq_array_push(list, &run->arena)
                : NULL;

        if (slot) {
            *slot = *diag;
        }
    }
}

static enum lq_status begin_input(struct lilyq *run, struct lint_input *out)
{
    const struct lq_json_source *const files = run->config.definitions.items;
    const char *const from = lq_option_text(run, LILYQ_OPTION_FROM_VHOST);
    struct lq_diags ignored;

    *out = (struct lint_input){.is_export = false};
    gather_warnings(run, out);
    if (run->wanted) {
        const struct lilyq_definitions first = {
            files->file, files->text, files->length,
            from ? from : run->wanted->vhost};

        lq_diags_init(&ignored, &run->arena);
        out->is_export =
            lq_live_from_any_export(&first, &ignored, &out->exported) == LQ_OK;
    }
    return lq_accepted_parse(lq_option_text(run, LILYQ_OPTION_LINT_IGNORE),
                             &run->diags, &out->accepted);
}

static enum lq_status lint_all_queues(struct lilyq *run,
                                      const struct lilyq_lint_options *options,
                                      const struct lilyq_hooks *hooks,
                                      struct lint_input *input)
{
    static const struct lilyq_source no_source;
    const struct lq_array *const warnings =
        warnings_of(input, run->diags.vhost);
    const struct lilyq_source *const source =
        options->source ? options->source : &no_source;
    struct lq_live *const live = lq_alloc(&run->arena, sizeof(*live));
    struct lq_vhost_lint check = {.input = options->source ? NULL : run->wanted,
                                  .accepted = input->accepted,
                                  .is_part = run->diags.vhost != NULL};
    enum lq_status status = lq_session_version(options->broker_version,
                                               &run->diags, &check.version);

    if (!live || !warnings) {
        return LQ_NOMEM;
    }
    if (status == LQ_OK) {
        status = check.input ? read_input(run, input, live)
                             : read_live(run, source, hooks, live);
    }
    if (status != LQ_OK) {
        return status;
    }
    check.asked = check.version;
    check.warnings = *warnings;
    if (check.version.known) {
        live->version = lq_format(&run->arena, "%u.%u", check.version.major,
                                  check.version.minor);
    } else if (live->version) {
        (void)lq_version_read(live->version, &check.version);
    }
    if (live->queues.count == 0 && !(run->vhosts && run->vhosts->listed)) {
        lq_warning(&run->diags, NULL, "%s has no queues to check in this vhost",
                   live->source);
    }
    check.file = source->definitions || check.input ? live->source : NULL;
    return check_vhost(run, live, check);
}

/* Lints a vhost of definitions files, and the entries that are given with it.
 */
static enum lq_status lint_defined(struct lilyq *run,
                                   const struct lilyq_lint_options *options,
                                   const struct lilyq_hooks *hooks,
                                   struct lint_input *input)
{
    struct lq_lint_report entries;
    enum lq_status status = lint_all_queues(run, options, hooks, input);

    if (status != LQ_OK || run->topology->logical_count == 0) {
        return status;
    }
    status = lint(run, options, hooks, &entries);
    return status == LQ_OK ? lq_lint_merge(&entries, &run->lint) : status;
}

/* Adds the run's report, on the vhost that was entered, to that on all. */
static void join(struct lilyq *run, struct lq_lint_report *part,
                 struct lq_lint_report *all)
{
    struct lq_lint_finding *const findings = run->lint.findings.items;

    *part = run->lint;
    part->vhost = run->diags.vhost;
    for (size_t i = 0; i < part->findings.count; ++i) {
        struct lq_lint_finding *const slot =
            lq_array_push(&all->findings, &run->arena);

        findings[i].vhost = part->vhost;
        if (slot) {
            *slot = findings[i];
        }
    }
    all->graph = part->graph;
    all->version = part->version;
    all->file = part->file;
    ++all->part_count;
}

/* Lints each vhost. A last part without objects has what is about the files. */
static enum lq_status lint_vhosts(struct lilyq *run,
                                  const struct lilyq_lint_options *options,
                                  struct lint_input *input)
{
    static const struct lq_topology no_entries;
    static const struct lq_topology files = {.entries = &no_entries};
    struct lq_lint_report all = {.parts = NULL};
    struct lq_array parts;
    enum lq_status status = LQ_OK;

    lq_array_init(&parts, sizeof(all));
    lq_array_init(&all.findings, sizeof(struct lq_lint_finding));
    for (const struct lq_topology *at = run->vhosts; at && status == LQ_OK;
         at = at->next || at == &files ? at->next : &files) {
        struct lq_lint_report *const part = lq_array_push(&parts, &run->arena);

        lq_session_enter(run, at);
        status = part ? lint_defined(run, options, NULL, input) : LQ_NOMEM;
        if (status == LQ_OK) {
            join(run, part, &all);
        }
        lq_session_enter(run, NULL);
    }
    all.parts = parts.items;
    lq_lint_count(&all);
    run->lint = all;
    return status;
}

/* Lints all queues: those of definitions files, or else of the source. */
static enum lq_status lint_queues(struct lilyq *run,
                                  const struct lilyq_lint_options *options,
                                  const struct lilyq_hooks *hooks)
{
    struct lint_input input;
    enum lq_status status = LQ_OK;

    if (run->wanted && options->source) {
        return lq_error(&run->diags, NULL,
                        "lint checks either a definitions file or a broker: "
                        "leave out one of them");
    }
    status = begin_input(run, &input);
    if (status != LQ_OK) {
        return status;
    }
    if (!run->wanted) {
        return lint_all_queues(run, options, hooks, &input);
    }
    return run->wanted->listed ? lint_vhosts(run, options, &input)
                               : lint_defined(run, options, hooks, &input);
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
    } else if (run->wanted || lq_option_number(run, LILYQ_OPTION_ALL_QUEUES)) {
        status = lint_queues(run, options, hooks);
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
