#include "core/base/text.h"
#include "core/base/writer.h"
#include "core/model/entry.h"
#include "core/routing/graph.h"
#include "output/lint.h"
#include "output/suite.h"
#include "output/text.h"

#include <stdbool.h>
#include <string.h>

/* lq_lint_advised() without the advice. */
static const char *message_of(const struct lq_lint_report *report,
                              const struct lq_lint_finding *finding,
                              struct lq_arena *arena)
{
    const char *const versions =
        report->version.known || report->graph
            ? ""
            : lq_lint_rule_versions(lq_lint_rule(finding->code), arena);
    const char *const label = lq_lint_label(finding, arena);

    return lq_in_vhost(arena, finding->vhost,
                       lq_format(arena, "%s%s%s%s%s", label, finding->text,
                                 *versions ? " (" : "", versions,
                                 *versions ? ")" : ""));
}

const char *lq_lint_advised(const struct lq_lint_report *report,
                            const struct lq_lint_finding *finding,
                            struct lq_arena *arena)
{
    return lq_format(arena, "%s. To fix it: %s.",
                     message_of(report, finding, arena), finding->advice);
}

struct lint_printer {
    struct lq_writer writer;
    struct lq_arena *arena;
    const struct lq_lint_report *report;
    const struct lq_lint_finding *last; /* that was printed; NULL: none yet */
    const struct lilyq_lint_style *style;
    size_t counts[LQ_LINT_CODE_COUNT]; /* of what is not ignored */
    const char *told[LQ_LINT_CODE_COUNT]; /* the last advice, or NULL */
    /* struct finding_group, by severity and text */
    struct lq_map groups[LQ_LINT_SEVERITY_COUNT];
};

#define NAMED_MAX 5

/* The queues that have the same finding. */
struct finding_group {
    const char *names[NAMED_MAX]; /* of the first ones */
    size_t count;
};

/* Finds or adds the group of a finding; NULL if it is about no queue. */
static struct finding_group *group_of(struct lint_printer *printer,
                                      const struct lq_lint_finding *finding)
{
    struct lq_map *const groups = &printer->groups[finding->severity];
    struct finding_group *group = NULL;
    const char *key = NULL;

    if (!finding->queue || finding->reason) {
        return NULL;
    }
    key = lq_in_vhost(printer->arena, finding->vhost, finding->text);
    group = lq_map_get(groups, key);
    if (!group && (group = lq_alloc(printer->arena, sizeof(*group)))) {
        (void)lq_map_keep(groups, key, group);
    }
    return group;
}

static void print_group(struct lint_printer *printer,
                        const struct finding_group *group)
{
    struct lq_arena *const arena = printer->arena;
    const char *text = "the same applies to";

    for (size_t i = 1; i < group->count && i < NAMED_MAX; ++i) {
        text = lq_format(arena, "%s%s '%s'", text, i > 1 ? "," : "",
                         lq_shown(arena, group->names[i]));
    }
    if (group->count > NAMED_MAX) {
        text = lq_format(arena, "%s and %zu more, which '-o json' lists", text,
                         group->count - NAMED_MAX);
    }
    lq_write_text(&printer->writer, "    ");
    lq_write_prose(&printer->writer, text, 4, printer->style->columns);
}

/* Whether the first finding of a code stands for all of them. */
static bool is_told_once(const struct lint_printer *printer,
                         enum lq_lint_code code)
{
    const struct lq_lint_rule *const rule = lq_lint_rule(code);

    return rule->common && rule->severity < printer->style->fails_from;
}

/* Prints "orders.ini:1: warning: ", and returns its width. */
static size_t print_place(struct lint_printer *printer,
                          const struct lq_lint_finding *finding)
{
    static const char *const colours[LQ_LINT_SEVERITY_COUNT] = {
        [LILYQ_SEVERITY_NOTE] = "\033[1;34m",
        [LILYQ_SEVERITY_WARNING] = "\033[1;33m",
        [LILYQ_SEVERITY_ERROR] = "\033[1;31m",
    };
    const enum lilyq_severity severity = finding->severity;
    const char *const place = lq_place_text(printer->arena, &finding->place);
    const bool colour = printer->style->colour;

    if (*place) {
        lq_write_texts(&printer->writer, colour ? LQ_BOLD : "", place, ":",
                       colour ? LQ_PLAIN " " : " ", NULL);
    }
    lq_write_texts(&printer->writer, colour ? colours[severity] : "",
                   lq_lint_severity_word(severity), ":",
                   colour ? LQ_PLAIN " " : " ", NULL);
    return (*place ? lq_columns(place, strlen(place)) + 2 : 0) +
           strlen(lq_lint_severity_word(severity)) + 2;
}

static void print_finding(struct lint_printer *printer,
                          const struct lq_lint_finding *finding)
{
    const char *const message =
        lq_format(printer->arena, "%s %s", lq_lint_rule(finding->code)->code,
                  message_of(printer->report, finding, printer->arena));

    if (printer->last && printer->last->group != finding->group) {
        lq_write_text(&printer->writer, "\n");
    }
    lq_write_hanging(&printer->writer, lq_shown(printer->arena, message),
                     print_place(printer, finding), 2, printer->style->columns);
    if (!lq_str_equal_or_null(printer->told[finding->code], finding->advice)) {
        const size_t others = printer->counts[finding->code] - 1;

        /* Most findings of a code have the same advice: once is enough. */
        lq_write_text(&printer->writer, "    ");
        lq_write_prose(&printer->writer, finding->advice, 4,
                       printer->style->columns);
        if (others > 0 && is_told_once(printer, finding->code)) {
            lq_write_format(&printer->writer,
                            "    the same applies to %zu more %s\n", others,
                            others == 1 ? "entry" : "entries");
        }
    }
    printer->told[finding->code] = finding->advice;
    printer->last = finding;
}

/* Whether a note only describes how all quorum queues work. */
static bool is_only_named(const struct lint_printer *printer,
                          enum lq_lint_code code)
{
    return !printer->report->has_source && is_told_once(printer, code) &&
           (code == LQ_LINT_DELIVERY_LIMIT_MAIN ||
            code == LQ_LINT_AT_LEAST_ONCE_ROUNDS ||
            code == LQ_LINT_AT_LEAST_ONCE_FULL);
}

static void print_named(struct lint_printer *printer)
{
    const char *codes = "";

    for (enum lq_lint_code code = 0; code < LQ_LINT_CODE_COUNT; ++code) {
        if (printer->counts[code] > 0 && is_only_named(printer, code)) {
            codes = lq_joined(printer->arena, codes, ", ",
                              lq_lint_rule(code)->code);
        }
    }
    if (*codes) {
        lq_write_texts(&printer->writer, "note: ", codes,
                       ": as for any quorum queue, see lilyq-lint(7)\n", NULL);
    }
}

/* Whether a finding says that a broker may refuse the plan. */
static bool is_refusal(const struct lq_lint_report *report,
                       enum lq_lint_code code)
{
    return code == LQ_LINT_REFUSED_BY_NEWEST ||
           code == LQ_LINT_REFUSED_BY_SOME ||
           (code == LQ_LINT_TRANSIENT_DEPRECATED &&
            lq_broker_may(report->version, LQ_DOES_DENIES_DEPRECATED));
}

/* Whether one of the forms of text has a finding. */
static bool is_included(const struct lint_printer *printer,
                        enum lilyq_lint_format format,
                        const struct lq_lint_finding *finding)
{
    if (format == LILYQ_LINT_BRIEF &&
        (finding->code == LQ_LINT_NAME_AS_WRITTEN ||
         finding->code == LQ_LINT_FILE_WARNING)) {
        return false;
    }
    return format == LILYQ_LINT_TEXT ||
           finding->severity >= printer->style->fails_from ||
           is_refusal(printer->report, finding->code);
}

static enum lq_status render(const struct lq_lint_report *report,
                             const struct lilyq_lint_style *style,
                             enum lilyq_lint_format format,
                             struct lq_arena *arena,
                             const struct lilyq_sink *sink)
{
    struct lint_printer printer = {
        .arena = arena, .report = report, .style = style};

    for (size_t i = 0; i < LQ_LINT_SEVERITY_COUNT; ++i) {
        lq_map_init(&printer.groups[i], arena);
    }
    for (size_t i = 0; i < report->findings.count; ++i) {
        const struct lq_lint_finding *const finding = lq_lint_at(report, i);

        if (!is_included(&printer, format, finding)) {
            continue;
        }
        struct finding_group *const group = group_of(&printer, finding);

        printer.counts[finding->code] += !finding->reason;
        if (group && group->count++ < NAMED_MAX) {
            group->names[group->count - 1] = finding->queue;
        }
    }
    lq_writer_init(&printer.writer, sink);
    for (size_t i = 0; i < report->findings.count; ++i) {
        const struct lq_lint_finding *const finding = lq_lint_at(report, i);

        if (!is_included(&printer, format, finding)) {
            continue;
        }
        const struct finding_group *const group = group_of(&printer, finding);
        const struct lq_arena_mark mark = lq_arena_mark(arena);

        if (finding->reason || is_only_named(&printer, finding->code) ||
            (group && group->names[0] != finding->queue) ||
            (printer.told[finding->code] &&
             is_told_once(&printer, finding->code))) {
            continue;
        }
        print_finding(&printer, finding);
        if (group && group->count > 1) {
            print_group(&printer, group);
        }
        lq_arena_release(arena, &mark);
    }
    print_named(&printer);
    return lq_writer_end(&printer.writer);
}

enum lq_status lq_lint_text_render(const struct lq_lint_report *report,
                                   const struct lilyq_lint_style *style,
                                   struct lq_arena *arena,
                                   const struct lilyq_sink *sink)
{
    return render(report, style, LILYQ_LINT_TEXT, arena, sink);
}

enum lq_status lq_lint_brief_render(const struct lq_lint_report *report,
                                    const struct lilyq_lint_style *style,
                                    bool with_warned, struct lq_arena *arena,
                                    const struct lilyq_sink *sink)
{
    return render(report, style,
                  with_warned ? LILYQ_LINT_FAILING : LILYQ_LINT_BRIEF, arena,
                  sink);
}

/* The report as cases: one for each entry, and one for what belongs to none. */
struct lint_cases {
    const struct lq_lint_report *report;
    enum lilyq_severity fails_from;
    struct lq_arena *arena;
    struct lq_row *rows;
    size_t row_count;
    struct lq_case *cases;
    size_t case_count;
};

/*
 * Adds the case of a group, or of what has none. Its findings start at `*at`,
 * which then moves to those of the next case.
 */
static void add_case(struct lint_cases *builder, const char *group,
                     struct lq_case item, size_t *at)
{
    static const enum lq_row_level levels[LQ_LINT_SEVERITY_COUNT] = {
        [LILYQ_SEVERITY_NOTE] = LQ_ROW_NOTICE,
        [LILYQ_SEVERITY_WARNING] = LQ_ROW_WARNING,
        [LILYQ_SEVERITY_ERROR] = LQ_ROW_ERROR,
    };
    const struct lq_lint_report *const report = builder->report;

    item.name =
        lq_in_vhost(builder->arena, report->vhost,
                    group ? lq_shown(builder->arena, group) : "the input");
    item.rows = builder->rows + builder->row_count;
    for (; *at < report->findings.count &&
           lq_lint_at(report, *at)->group == group;
         ++*at) {
        const struct lq_lint_finding *const finding = lq_lint_at(report, *at);
        const struct lq_lint_rule *const rule = lq_lint_rule(finding->code);

        if (!finding->reason) {
            ++item.count;
            builder->rows[builder->row_count++] = (struct lq_row){
                .level = levels[finding->severity],
                .result = finding->severity >= builder->fails_from
                              ? LQ_ROW_FAILS
                              : LQ_ROW_PASSES,
                .code = rule->code,
                .title = rule->slug,
                .text = lq_lint_advised(report, finding, builder->arena),
                .file = finding->place.file,
                .line = finding->place.line};
        }
    }
    builder->cases[builder->case_count++] = item;
}

static void add_cases(struct lint_cases *builder,
                      const struct lq_topology *topology)
{
    const struct lq_lint_report *const report = builder->report;
    const struct lq_queue_graph *const graph = report->graph;
    const size_t entries =
        graph && !report->has_entries ? 0 : topology->logical_count;
    size_t at = 0;

    for (size_t i = 0; i < entries; ++i) {
        const struct lq_entry *const entry = topology->logicals[i].entry;

        /* one that is not chosen may have findings about one that is */
        if (!report->chosen || report->chosen[i] ||
            (at < report->findings.count &&
             lq_lint_at(report, at)->group == entry->name)) {
            add_case(builder, entry->name,
                     (struct lq_case){.file = entry->place.file,
                                      .line = entry->place.line},
                     &at);
        }
    }
    for (size_t i = 0; graph && i < graph->count; ++i) {
        add_case(builder, graph->nodes[i].queue->name, (struct lq_case){0},
                 &at);
    }
    add_case(builder, NULL, (struct lq_case){0}, &at);
}

enum lq_status lq_lint_suite(const struct lq_topology *topology,
                             const struct lq_lint_report *report,
                             enum lilyq_severity fails_from,
                             struct lq_arena *arena, struct lq_suite *out)
{
    const struct lq_lint_report *const parts =
        report->parts ? report->parts : report;
    const size_t count = report->parts ? report->part_count : 1;
    struct lint_cases builder = {.fails_from = fails_from, .arena = arena};
    size_t cases = count + (topology ? topology->logical_count : 0);

    for (size_t i = 0; i < count; ++i) {
        cases += parts[i].graph ? parts[i].graph->count : 0;
    }
    builder.rows =
        lq_alloc_array(arena, report->findings.count, sizeof(*builder.rows));
    builder.cases = lq_alloc_array(arena, cases, sizeof(*builder.cases));

    for (size_t i = 0; i < count && !arena->failed; ++i) {
        builder.report = &parts[i];
        add_cases(&builder, topology);
    }
    *out = (struct lq_suite){.name = "lilyq lint",
                             .class_name = "lilyq.lint",
                             .cases = builder.cases,
                             .count = builder.case_count};
    return lq_arena_status(arena, LQ_OK);
}

enum lq_status lq_errors_suite(const struct lq_diags *diags,
                               struct lq_suite *out)
{
    struct lq_arena *const arena = diags->arena;
    const size_t count = diags->items.count;
    struct lq_row *row = lq_alloc_array(arena, count, sizeof(*row));
    struct lq_case *const cases = lq_alloc_array(arena, count, sizeof(*cases));

    *out = (struct lq_suite){"lilyq input", "lilyq.input", cases, 0};
    for (size_t i = 0; i < count && !arena->failed; ++i) {
        const struct lq_diag *const diag = lq_diags_at(diags, i);
        const struct lq_place *const place = &diag->place;
        const char *const name =
            place->file ? lq_place_text(arena, place) : "the input";

        if (diag->severity != LQ_ERROR) {
            continue;
        }
        if (!out->count || !lq_str_equal(cases[out->count - 1].name, name)) {
            cases[out->count++] =
                (struct lq_case){name, place->file, place->line, row, 0};
        }
        ++cases[out->count - 1].count;
        *row++ = (struct lq_row){
            .level = LQ_ROW_ERROR,
            .result = LQ_ROW_FAILS,
            .code = LQ_INVALID_INPUT,
            .title = LQ_INVALID_INPUT,
            .text = lq_joined(arena, place->path ? place->path : "", ": ",
                              lq_in_vhost(arena, diag->vhost, diag->text))};
    }
    return lq_arena_status(arena, LQ_OK);
}
