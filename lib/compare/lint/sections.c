#include "compare/lint/sections.h"

#include "compare/lint/binding_keys.h"
#include "compare/lint/identity.h"
#include "core/base/text.h"
#include "core/routing/graph.h"
#include "core/state/planned.h"
#include "plan/entries/notation.h"

struct section_lint {
    struct lq_arena *arena;
    struct lq_map entries; /* struct lq_logical, by name */
    struct lq_key_judge judge;
    struct lq_array findings; /* struct lq_lint_finding */
};

/* Adds a finding, unless it is about an entry that the plan leaves out. */
static void add(struct section_lint *lint,
                const struct lq_route_section *section,
                struct lq_lint_finding finding)
{
    if (section->kind == LQ_SECTION_BINDINGS) {
        finding.logical = lq_map_get(&lint->entries, section->name);
        if (!finding.logical) {
            return;
        }
        finding.group = finding.logical->entry->name;
    }
    finding.queue = NULL;
    finding.field = LQ_FIELD_COUNT;
    finding.section = section;
    lq_array_add(&lint->findings, &finding, lint->arena);
}

/* LQ044 for `name`, between `subject` and `why`. */
static struct lq_lint_finding literal_of(const struct section_lint *lint,
                                         const struct lq_route_section *section,
                                         unsigned line, const char *subject,
                                         const char *name, const char *why)
{
    return (struct lq_lint_finding){
        .code = LQ_LINT_NAME_AS_WRITTEN,
        .severity = lq_lint_rule(LQ_LINT_NAME_AS_WRITTEN)->severity,
        .place = {.file = section->place.file, .line = line},
        .text = lq_format(lint->arena, "%s '%s'%s", subject,
                          lq_shown(lint->arena, name), why),
        .identity = {.queue = line == section->lines[LQ_ROUTE_KEY_routing_keys]
                                  ? section->name
                                  : "",
                     .cause = name},
        .advice = "write the name or key as the broker is to get it"};
}

/* Adds literal_of(); nothing without `why`. */
static void add_literal(struct section_lint *lint,
                        const struct lq_route_section *section, unsigned line,
                        const char *subject, const char *name, const char *why)
{
    if (why) {
        add(lint, section, literal_of(lint, section, line, subject, name, why));
    }
}

static void check_keys(struct section_lint *lint,
                       const struct lq_route_section *section)
{
    static const char subject[] = "'routing_keys' has";
    struct lq_arena *const arena = lint->arena;
    const unsigned line = section->lines[LQ_ROUTE_KEY_routing_keys];

    for (size_t i = 0; i < section->keys.count; ++i) {
        const char *const key = lq_array_pointer(&section->keys, i);
        const char *const notation = lq_find_notation(
            lq_route_key_of(LQ_ROUTE_KEY_routing_keys), key, true, NULL, arena);
        const char *const misfit =
            lq_key_misfit(&lint->judge, section->exchange_name, key);

        add_literal(lint, section, line, subject, key, notation);
        if (misfit && !notation) {
            struct lq_lint_finding finding =
                literal_of(lint, section, line, subject, key,
                           lq_format(arena, ": %s", misfit));

            finding.identity.cause =
                lq_route_cause(section->exchange_name, key, arena);
            finding.advice = LQ_MISFIT_ADVICE;
            add(lint, section, finding);
        }
    }
}

static void check_names(struct section_lint *lint,
                        const struct lq_route_section *section)
{
    const struct lq_key *const key =
        lq_route_key_of(LQ_ROUTE_KEY_exchange_name);

    if (section->kind == LQ_SECTION_EXCHANGE) {
        add_literal(
            lint, section, section->place.line, "the exchange is named",
            section->name,
            lq_find_notation(key, section->name, false, NULL, lint->arena));
        return;
    }
    add_literal(lint, section, section->lines[LQ_ROUTE_KEY_exchange_name],
                "'exchange_name' is", section->exchange_name,
                lq_find_notation(key, section->exchange_name,
                                 section->is_quoted, NULL, lint->arena));
    check_keys(lint, section);
}

/* Moves the findings at the headers of sections out of a report. */
static void take_findings(struct section_lint *lint,
                          const struct lq_array *sections,
                          struct lq_lint_report *report)
{
    struct lq_lint_finding *const findings = report->findings.items;
    struct lq_map by_place = {.arena = lint->arena};
    size_t kept = 0;

    for (size_t i = 0; i < sections->count; ++i) {
        const struct lq_route_section *const at = lq_array_at(sections, i);

        lq_map_keep(&by_place, lq_place_text(lint->arena, &at->place), at);
    }
    for (size_t i = 0; i < report->findings.count; ++i) {
        const struct lq_route_section *const section = lq_map_get(
            &by_place, lq_place_text(lint->arena, &findings[i].place));

        if (section) {
            add(lint, section, findings[i]);
        } else {
            findings[kept++] = findings[i];
        }
    }
    report->findings.count = kept;
}

struct lq_array lq_section_findings(const struct lq_array *sections,
                                    const struct lq_topology *plan,
                                    struct lq_lint_report *graph,
                                    struct lq_arena *arena)
{
    struct section_lint lint = {.arena = arena,
                                .entries.arena = arena,
                                .findings.item_size =
                                    sizeof(struct lq_lint_finding)};
    const struct lq_topology exchanges = {
        .exchanges = plan->exchanges, .exchange_count = plan->exchange_count};
    struct lq_live files;

    if (sections->count == 0) {
        return lint.findings;
    }
    for (size_t i = 0; i < plan->logical_count; ++i) {
        lq_map_keep(&lint.entries, plan->logicals[i].entry->name,
                    &plan->logicals[i]);
    }
    if (!graph) {
        lq_arena_note(arena, lq_live_of(&exchanges, arena, &files));
        lq_set_external_types(&files, plan, NULL);
    }
    lint.judge.live = graph ? graph->graph->live : &files;
    for (size_t i = 0; i < sections->count; ++i) {
        check_names(&lint, lq_array_at(sections, i));
    }
    if (graph) {
        take_findings(&lint, sections, graph);
    }
    return lint.findings;
}

void lq_warn_section_literals(const struct lq_array *sections,
                              const struct lq_topology *plan,
                              struct lq_ignores *ignores,
                              const struct lq_array *accepted,
                              struct lq_diags *diags)
{
    const struct lq_array findings =
        lq_section_findings(sections, plan, NULL, diags->arena);

    for (size_t i = 0; i < findings.count; ++i) {
        const struct lq_lint_finding *const at = lq_array_at(&findings, i);

        if (!lq_finding_ignored(ignores, at) &&
            !lq_accepted_find(accepted, at->code, at->group ? at->group : "")) {
            lq_warning(diags, &at->place, "LQ044 %s %s",
                       lq_route_section_label(at->section, diags->arena),
                       at->text);
            lq_diags_classify(diags, LILYQ_PROBLEM_NAME_AS_WRITTEN, NULL);
        }
    }
}
