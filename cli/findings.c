#include "findings.h"

#include "definitions.h"
#include "input.h"

#include "core/base/buffer.h"
#include "core/base/diag.h"
#include "core/base/text.h"

#include <stdio.h>
#include <string.h>

const char *const findings_severities[] = {"error", "warning", "note", NULL};

const struct option_row option_ignore = {
    .name = "ignore",
    .kind = OPTION_LINES,
    .metavar = "CODE[:QUEUE]",
    .sets = LILYQ_OPTION_LINT_IGNORE,
    .help = "accept these findings of lint, '*' being any text; may be given "
            "several times"};

enum lilyq_severity findings_severity(const struct invocation *invocation,
                                      const struct option_row *option)
{
    static const enum lilyq_severity severities[] = {
        LILYQ_SEVERITY_ERROR, LILYQ_SEVERITY_WARNING, LILYQ_SEVERITY_NOTE};

    return severities[option_number(invocation, option)];
}

bool findings_fail(const struct lilyq_findings *found,
                   enum lilyq_severity fails_from)
{
    return found->errors > 0 ||
           (found->warnings > 0 && fails_from < LILYQ_SEVERITY_ERROR) ||
           (found->notes > 0 && fails_from < LILYQ_SEVERITY_WARNING);
}

const char *findings_counted(struct lq_arena *arena,
                             const struct lilyq_findings *found)
{
    return lq_format(
        arena, "%s, %s, %s%s", lq_counted(arena, found->errors, "error"),
        lq_counted(arena, found->warnings, "warning"),
        lq_counted(arena, found->notes, "note"),
        found->ignored ? lq_format(arena, "; %zu ignored", found->ignored)
                       : "");
}

/* The value of plan's or lint's '--fail-on'; NULL: it is not given. */
static const char *fail_on(const struct invocation *invocation)
{
    return invocation->command->traits.checks_files
               ? option_named(invocation, "fail-on")
               : NULL;
}

enum exit_code findings_check_names(struct invocation *invocation)
{
    const enum lilyq_status status = lilyq_check_names(invocation->run);
    const struct lilyq_problem *next = NULL;

    while ((next = input_next_problem(invocation))) {
        struct lilyq_problem problem = *next;
        const bool is_finding = lq_has_prefix(next->text, "LQ044 ");

        if (is_finding && fail_on(invocation)) {
            continue; /* findings_show() prints it */
        }
        /* the library calls it a warning, since it stops nothing */
        if (is_finding && !invocation->reporter.quiet) {
            const struct lq_place place = {next->file, next->line, next->column,
                                           next->path};

            problem.warning = false;
            problem.message =
                lq_format(invocation->arena, "%s: error: %s",
                          lq_place_text(invocation->arena, &place), next->text);
        }
        report_problem(invocation, *problem.message ? &problem : next);
    }
    return input_outcome(invocation, status);
}

bool findings_replace(const struct invocation *invocation,
                      const struct lilyq_problem *problem)
{
    const struct command_traits *const traits = &invocation->command->traits;
    const char *const severity = fail_on(invocation);
    const bool shows_warnings =
        traits->lints || (severity && !lq_str_equal(severity, "error"));

    /* a warning about a line of definitions is LQ065 */
    if (shows_warnings && problem->line > 0 &&
        (definitions_only(invocation) ||
         lq_str_equal_or_null(problem->file, definitions_file(invocation)))) {
        return true;
    }
    return (traits->lints || traits->deploys || severity) &&
           strstr(problem->text, "': " LQ_CREATES_NO);
}

void findings_tell_unchecked(const struct invocation *invocation)
{
    const char *const severity = fail_on(invocation);
    const char *lines = info_text(invocation, LILYQ_INFO_LINT_UNCHECKED);

    while (lines && *lines) {
        report_note(invocation, "%s",
                    lq_next_part(&lines, "\n", invocation->arena));
    }
    if (!severity || lq_str_equal(severity, "error")) {
        return;
    }
    for (size_t i = 0; i < lilyq_problem_count(invocation->run); ++i) {
        const struct lilyq_problem *const problem =
            lilyq_problem_at(invocation->run, i);

        if (problem->warning && !lq_has_prefix(problem->text, "LQ") &&
            !findings_replace(invocation, problem)) {
            report_note(invocation,
                        "'--fail-on' counts only the warnings with a code");
            return;
        }
    }
}

/* As findings_show(). `is_shown`: a finding was printed. */
static enum exit_code show(struct invocation *invocation,
                           const struct lilyq_lint_options *options,
                           enum lilyq_severity fails_from,
                           struct lilyq_findings *out, bool *is_shown)
{
    const struct lilyq_lint_style style = {
        fails_from, invocation->reporter.colour, invocation->reporter.columns};
    struct lq_buffer text = {.arena = invocation->arena};
    const struct lilyq_sink sink = {lq_buffer_write, &text};
    const enum exit_code code = input_outcome(
        invocation, lilyq_lint(invocation->run, options, NULL, out));

    if (code != EXIT_DONE ||
        (invocation->reporter.quiet && !findings_fail(out, fails_from))) {
        return code;
    }
    if (lilyq_render_lint(invocation->run,
                          fail_on(invocation) ? LILYQ_LINT_FAILING
                                              : LILYQ_LINT_BRIEF,
                          &style, &sink) != LILYQ_OK) {
        return command_out_of_memory(invocation);
    }
    (void)fputs(lq_buffer_text(&text), stderr);
    *is_shown = text.length > 0;
    return EXIT_DONE;
}

enum exit_code findings_show(struct invocation *invocation,
                             const struct lilyq_lint_options *options,
                             enum lilyq_severity fails_from,
                             struct lilyq_findings *out)
{
    bool is_shown = false;
    const enum exit_code code =
        show(invocation, options, fails_from, out, &is_shown);

    if (is_shown && !findings_fail(out, fails_from)) {
        report_warning(invocation,
                       "some brokers refuse this plan; if yours do not, use "
                       "'--broker-version' or '--ignore CODE'");
    }
    return code;
}

enum exit_code findings_show_errors(struct invocation *invocation,
                                    const struct lilyq_policy_options *policies)
{
    const bool deploys = invocation->command->traits.deploys;
    const struct lilyq_lint_options options = {.policies = policies};
    struct lilyq_findings found = {0};
    bool is_shown = false;

    if (invocation->reporter.quiet ||
        (!deploys && !input_has_entries(invocation))) {
        return EXIT_DONE;
    }
    enum exit_code code = option_set(
        invocation,
        deploys ? LILYQ_OPTION_LINT_ERRORS : LILYQ_OPTION_LINT_ENTRY_ERRORS, 1);
    if (code == EXIT_DONE) {
        code =
            show(invocation, &options, LILYQ_SEVERITY_ERROR, &found, &is_shown);
    }
    if (code == EXIT_DONE && found.errors > 0) {
        report_warning(invocation,
                       "lint's errors do not stop this run; in CI, use 'lilyq "
                       "plan --fail-on warning'");
    }
    return code;
}
