/* A program written for release a433360; valid as C and as C++. */
#include "../program.h"

int main(void)
{
    static struct lilyq_policy_options policies;
    struct lilyq *const run = start();
    const enum lilyq_format format = LILYQ_FORMAT_DEFINITIONS;
    const enum lilyq_lint_format junit = LILYQ_LINT_JUNIT;
    const enum lilyq_severity severity = LILYQ_SEVERITY_ERROR;
    const char *const vhosts[] = {"first", NULL};
    const char *const *next = vhosts;
    char array[] = "array";

    WRITES("\"/shop\"", lilyq_render(run, format, "/shop", &sink));
    WRITES("\"array\"", lilyq_render(run, format, array, &sink));
    WRITES("\"first\"", lilyq_render(run, format, *next++, &sink));
    WRITES("\"/\"", lilyq_render(run, format, *next, &sink));
    WRITES("\"/\"", lilyq_render(run, format, NULL, &sink));
    OMITS("\"pattern\"", lilyq_render(run, format, 0, &sink));
    WRITES("digraph", lilyq_render(run, LILYQ_FORMAT_DOT, NULL, &sink));
    WRITES("flowchart", lilyq_render(run, LILYQ_FORMAT_MERMAID, "", &sink));

    WRITES("\"pattern\"", lilyq_render_definitions(run, NULL, NULL, &sink));
    WRITES("\"/shop\"", lilyq_render_definitions(run, "/shop", NULL, &sink));
    policies.name = "mine";
    WRITES("lilyq-mine-",
           lilyq_render_definitions(run, NULL, &policies, &sink));

    WRITES("<failure",
           lilyq_render_lint(run, junit, LILYQ_SEVERITY_NOTE, &sink));
    OMITS("<failure",
          lilyq_render_lint(run, junit, LILYQ_SEVERITY_ERROR, &sink));
    OMITS("<failure", lilyq_render_lint(run, junit, severity, &sink));
    lilyq_free(run);
    return 0;
}
