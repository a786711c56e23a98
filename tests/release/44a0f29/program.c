/* A program written for release 44a0f29; valid as C and as C++. */
#include "../program.h"

int main(void)
{
    struct lilyq *const run = start();
    const enum lilyq_format format = LILYQ_FORMAT_DEFINITIONS;
    const enum lilyq_lint_format junit = LILYQ_LINT_JUNIT;
    struct lilyq_render_options options = {"/shop", "rabbit", NULL};
    const struct lilyq_lint_style style = {LILYQ_SEVERITY_ERROR, false, 0};
    enum lilyq_status (*const render)(struct lilyq *, enum lilyq_format,
                                      const struct lilyq_render_options *,
                                      const struct lilyq_sink *) = lilyq_render;

    WRITES("\"/shop\"", lilyq_render(run, format, &options, &sink));
    WRITES("\"/\"", lilyq_render(run, format, NULL, &sink));
    WRITES("\"rabbit\"", render(run, LILYQ_FORMAT_KUBERNETES, &options, &sink));
    WRITES("digraph", lilyq_render(run, LILYQ_FORMAT_DOT, 0, &sink));
    OMITS("<failure", lilyq_render_lint(run, junit, &style, &sink));
    WRITES("<failure", lilyq_render_lint(run, junit, NULL, &sink));
    WRITES("<failure", lilyq_render_lint(run, junit, 0, &sink));
#ifdef __cplusplus
    WRITES("\"/\"", ::lilyq_render(run, format, nullptr, &sink));
    WRITES("\"/\"", lilyq_render(run, format, {}, &sink));
    WRITES("<failure", lilyq_render_lint(run, junit, nullptr, &sink));
    WRITES("<failure", lilyq_render_lint(run, junit, {}, &sink));
#else
    WRITES("\"/shop\"", lilyq_render(run, format, (void *)&options, &sink));
    WRITES("\"/a\"",
           lilyq_render(run, format,
                        &(struct lilyq_render_options){"/a", "b", NULL},
                        &(struct lilyq_sink){append, NULL}));
    OMITS("<failure", lilyq_render_lint(run, junit,
                                        &(struct lilyq_lint_style){
                                            LILYQ_SEVERITY_ERROR, false, 0},
                                        &sink));
#endif
    lilyq_free(run);
    return 0;
}
