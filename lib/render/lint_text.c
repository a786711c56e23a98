#include "base/text.h"
#include "base/writer.h"
#include "graph/graph.h"
#include "model/entry.h"
#include "render/lint.h"
#include "render/suite.h"
#include "render/text.h"

#include <stdbool.h>
#include <string.h>

static const char *label_of(const struct lq_lint_finding *finding,
                            struct lq_arena *arena)
{
    if (finding->queue) {
        return lq_format(arena, "queue '%s':", lq_shown(arena, finding->queue));
    }
    return finding->logical ? lq_entry_label(arena, finding->logical->entry)
                            : "";
}

const char *lq_lint_message(const struct lq_lint_report *report,
                            const struct lq_lint_finding *finding,
                            struct lq_arena *arena)
{
    const char *const label = label_of(finding, arena);
    const char *const versions =
        report->version.known || report->graph
            ? ""
            : lq_lint_rule_versions(lq_lint_rule(finding->code), arena);

    return lq_in_vhost(arena, finding->vhost,
                       lq_format(arena, "%s%s%s%s%s%s", label,
                                 *label ? " " : "", finding->text,
                                 *versions ? " (" : "", versions,
                                 *versions ? ")" : ""));
}

struct lint_printer {
    struct lq_writer writer;
    struct lq_arena *arena;
    const struct lq_lint_report *report;
    const struct lq_lint_finding *last; /* that was printed; NULL: none yet */
    const struct lilyq_lint_style *style;
    size_t counts[LQ_LINT_CODE_COUNT]; /* of what is not ignored */
    bool told[LQ_LINT_CODE_COUNT];
    struct lq_map groups; /* struct finding_group by its text */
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
    struct finding_group *group = NULL;
    const char *key = NULL;

    if (!finding->queue || finding->reason) {
        return NULL;
    }
    key = lq_in_vhost(printer->arena, finding->vhost, finding->text);
    group = lq_map_get(&printer->groups, key);
    if (!group) {
        group = lq_alloc(printer->arena, sizeof(*group));
        if (group) {
            (void)lq_map_keep(&printer->groups, key, group);
        }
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

/* All findings of a code have the same advice: once is enough. */
static void print_advice(struct lint_printer *printer,
                         const struct lq_lint_finding *finding)
{
    const size_t others = printer->counts[finding->code] - 1;

    lq_write_text(&printer->writer, "    ");
    lq_write_prose(&printer->writer, finding->advice, 4,
                   printer->style->columns);
    if (others > 0 && is_told_once(printer, finding->code)) {
        lq_write_text(&printer->writer, "    the same applies to ");
        lq_write_number(&printer->writer, others);
        lq_write_text(&printer->writer,
                      others == 1 ? " more entry\n" : " more entries\n");
    }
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
    const enum lilyq_severity severity = lq_lint_rule(finding->code)->severity;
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
                  lq_lint_message(printer->report, finding, printer->arena));

    if (printer->last && (printer->last->logical != finding->logical ||
                          printer->last->queue != finding->queue)) {
        lq_write_text(&printer->writer, "\n");
    }
    lq_write_hanging(&printer->writer, lq_shown(printer->arena, message),
                     print_place(printer, finding), 2, printer->style->columns);
    if (!printer->told[finding->code]) {
        print_advice(printer, finding);
    }
    printer->told[finding->code] = true;
    printer->last = finding;
}

/* Whether a note only describes how all quorum queues work, or has the remedy
 * that LQ016 gives. */
static bool is_only_named(const struct lint_printer *printer,
                          enum lq_lint_code code)
{
    return !printer->report->has_source && is_told_once(printer, code) &&
           (code == LQ_LINT_DELIVERY_LIMIT_MAIN ||
            code == LQ_LINT_AT_LEAST_ONCE_ROUNDS ||
            code == LQ_LINT_AT_LEAST_ONCE_FULL ||
            (code == LQ_LINT_QUORUM_OVERSHOOT &&
             printer->counts[LQ_LINT_DELIVERY_LIMIT_DLQ] > 0));
}

static void print_named(struct lint_printer *printer)
{
    const char *codes = "";

    for (enum lq_lint_code code = 0; code < LQ_LINT_CODE_COUNT; ++code) {
        if (printer->counts[code] > 0 && is_only_named(printer, code)) {
            codes = lq_format(printer->arena, "%s%s%s", codes,
                              *codes ? ", " : "", lq_lint_rule(code)->code);
        }
    }
    if (*codes) {
        lq_write_texts(&printer->writer, "note: ", codes,
                       ": as for any quorum queue, see lilyq-lint(7)\n", NULL);
    }
}

static void count(struct lint_printer *printer)
{
    for (size_t i = 0; i < printer->report->findings.count; ++i) {
        const struct lq_lint_finding *const finding =
            lq_lint_at(printer->report, i);
        struct finding_group *const group = group_of(printer, finding);

        printer->counts[finding->code] += !finding->reason;
        if (group && group->count++ < NAMED_MAX) {
            group->names[group->count - 1] = finding->queue;
        }
    }
}

enum lq_status lq_lint_text_render(const struct lq_lint_report *report,
                                   const struct lilyq_lint_style *style,
                                   struct lq_arena *arena,
                                   const struct lilyq_sink *sink)
{
    struct lint_printer printer = {
        .arena = arena, .report = report, .style = style};

    lq_map_init(&printer.groups, arena);
    count(&printer);
    lq_writer_init(&printer.writer, sink);
    for (size_t i = 0; i < report->findings.count; ++i) {
        const struct lq_lint_finding *const finding = lq_lint_at(report, i);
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

static enum lq_row_level level_of(enum lilyq_severity severity)
{
    static const enum lq_row_level levels[LQ_LINT_SEVERITY_COUNT] = {
        [LILYQ_SEVERITY_NOTE] = LQ_ROW_NOTICE,
        [LILYQ_SEVERITY_WARNING] = LQ_ROW_WARNING,
        [LILYQ_SEVERITY_ERROR] = LQ_ROW_ERROR,
    };

    return levels[severity];
}

static enum lq_status add_row(struct lint_cases *builder,
                              const struct lq_lint_finding *finding)
{
    const struct lq_lint_rule *const rule = lq_lint_rule(finding->code);
    struct lq_row *const row = &builder->rows[builder->row_count++];
    const char *const message =
        lq_lint_message(builder->report, finding, builder->arena);

    *row = (struct lq_row){
        .level = level_of(rule->severity),
        .result = rule->severity >= builder->fails_from ? LQ_ROW_FAILS
                                                        : LQ_ROW_PASSES,
        .code = rule->code,
        .title = rule->slug,
        .text = lq_format(builder->arena, "%s. To fix it: %s.", message,
                          finding->advice),
        .file = finding->place.file,
        .line = finding->place.line,
    };
    return row->text ? LQ_OK : LQ_NOMEM;
}

/*
 * Adds the case of an entry or a queue, or, without both, of what belongs to
 * none. Its findings start at `*at`, which then moves to those of the next
 * case.
 */
static enum lq_status add_case(struct lint_cases *builder,
                               const struct lq_logical *logical,
                               const char *queue, size_t *at)
{
    struct lq_case *const item = &builder->cases[builder->case_count++];
    enum lq_status status = LQ_OK;

    *item = (struct lq_case){.name = queue ? lq_shown(builder->arena, queue)
                                           : "the input",
                             .rows = builder->rows + builder->row_count};
    if (logical) {
        item->name = logical->entry->name;
        item->file = logical->entry->place.file;
        item->line = logical->entry->place.line;
    }
    item->name =
        lq_in_vhost(builder->arena, builder->report->vhost, item->name);
    while (status == LQ_OK && *at < builder->report->findings.count &&
           lq_lint_at(builder->report, *at)->logical == logical &&
           lq_lint_at(builder->report, *at)->queue == queue) {
        if (!lq_lint_at(builder->report, *at)->reason) {
            status = add_row(builder, lq_lint_at(builder->report, *at));
            ++item->count;
        }
        ++*at;
    }
    return status;
}

/* Whether an entry is chosen, or has findings that are about one that is. */
static bool is_shown(const struct lq_lint_report *report,
                     const struct lq_logical *logical, size_t index, size_t at)
{
    return !report->chosen || report->chosen[index] ||
           (at < report->findings.count &&
            lq_lint_at(report, at)->logical == logical);
}

static enum lq_status build(struct lint_cases *builder,
                            const struct lq_topology *topology)
{
    const struct lq_queue_graph *const graph = builder->report->graph;
    const size_t entries =
        graph && !builder->report->has_entries ? 0 : topology->logical_count;
    const size_t queues = graph ? graph->count : 0;
    enum lq_status status = LQ_OK;
    size_t at = 0;

    for (size_t i = 0; i < entries && status == LQ_OK; ++i) {
        if (is_shown(builder->report, &topology->logicals[i], i, at)) {
            status = add_case(builder, &topology->logicals[i], NULL, &at);
        }
    }
    for (size_t i = 0; i < queues && status == LQ_OK; ++i) {
        status = add_case(builder, NULL, graph->nodes[i].queue->name, &at);
    }
    return status == LQ_OK ? add_case(builder, NULL, NULL, &at) : status;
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
    enum lq_status status = LQ_OK;

    for (size_t i = 0; i < count; ++i) {
        cases += parts[i].graph ? parts[i].graph->count : 0;
    }
    builder.rows =
        lq_alloc_array(arena, report->findings.count, sizeof(*builder.rows));
    builder.cases = lq_alloc_array(arena, cases, sizeof(*builder.cases));
    status = builder.rows && builder.cases ? LQ_OK : LQ_NOMEM;
    for (size_t i = 0; i < count && status == LQ_OK; ++i) {
        builder.report = &parts[i];
        status = build(&builder, topology);
    }
    *out = (struct lq_suite){.name = "lilyq lint",
                             .class_name = "lilyq.lint",
                             .cases = builder.cases,
                             .count = builder.case_count};
    return status;
}
