#include "findings.h"

#include "input.h"

#include "core/base/buffer.h"
#include "core/base/text.h"

#include <stdio.h>

const char *const findings_severities[] = {"error", "warning", "note", NULL};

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

    if (code != EXIT_DONE) {
        return code;
    }
    if (lilyq_render_lint(invocation->run, LILYQ_LINT_BRIEF, &style, &sink) !=
        LILYQ_OK) {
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

    return show(invocation, options, fails_from, out, &is_shown);
}

enum exit_code findings_show_errors(struct invocation *invocation)
{
    struct lilyq_findings found;
    bool is_shown = false;

    if (invocation->reporter.quiet || !input_has_entries(invocation)) {
        return EXIT_DONE;
    }
    enum exit_code code =
        option_set(invocation, LILYQ_OPTION_LINT_ENTRY_ERRORS, 1);
    if (code == EXIT_DONE) {
        code = show(invocation, NULL, LILYQ_SEVERITY_ERROR, &found, &is_shown);
    }
    if (is_shown) {
        report_warning(invocation,
                       "lint's errors do not stop this run; in CI, use 'lilyq "
                       "plan --fail-on error'");
    }
    return code;
}
