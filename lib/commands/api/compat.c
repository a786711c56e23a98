/* The rendering functions as the first release declared them. */
#include "lilyq.h"

enum lilyq_status lilyq_render_vhost(struct lilyq *run,
                                     enum lilyq_format format,
                                     const char *vhost,
                                     const struct lilyq_sink *sink)
{
    const struct lilyq_render_options options = {.vhost = vhost};

    return lilyq_render(run, format, &options, sink);
}

enum lilyq_status
lilyq_render_definitions(struct lilyq *run, const char *vhost,
                         const struct lilyq_policy_options *options,
                         const struct lilyq_sink *sink)
{
    const struct lilyq_policy_options defaults = {0};
    const struct lilyq_render_options render = {
        .vhost = vhost,
        .policies = options ? options : &defaults,
    };

    return lilyq_render(run, LILYQ_FORMAT_DEFINITIONS, &render, sink);
}

enum lilyq_status lilyq_render_lint_severity(struct lilyq *run,
                                             enum lilyq_lint_format format,
                                             enum lilyq_severity fails_from,
                                             const struct lilyq_sink *sink)
{
    const struct lilyq_lint_style style = {.fails_from = fails_from};

    return lilyq_render_lint(run, format, &style, sink);
}
