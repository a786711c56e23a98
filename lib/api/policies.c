#include "api/session.h"

#include "render/policies.h"

static enum lq_status build(struct lilyq *run, const char *vhost,
                            const struct lilyq_policy_options *options,
                            struct lq_policy_set *out)
{
    struct lq_policy_wants wants;
    enum lq_status status = lq_policy_wants_read(options, &run->diags, &wants);

    *out = (struct lq_policy_set){.is_native = options->native_retry};
    if (status == LQ_OK) {
        status = lq_session_vhost(vhost, &run->diags, &out->vhost);
    }
    if (status != LQ_OK) {
        return status;
    }
    return options->native_retry
               ? lq_native_retries_build(lq_session_entries(run), &wants,
                                         &run->diags, &out->native)
               : lq_own_policies_build(lq_session_entries(run), &wants,
                                       &run->diags, &out->own);
}

static enum lq_status find(struct lilyq *run, const char *vhost,
                           const struct lilyq_policy_options *options,
                           struct lq_policy_set *out)
{
    static const struct lilyq_policy_options no_options;

    if (!lq_session_entries(run)) {
        return lq_error(&run->diags, NULL, "there is no plan to render");
    }
    return build(run, vhost, options ? options : &no_options, out);
}

static enum lq_status render(struct lilyq *run,
                             enum lilyq_policies_format format,
                             const struct lq_policy_set *set,
                             const struct lilyq_sink *sink)
{
    switch (format) {
    case LILYQ_POLICIES_JSON:
        return lq_policies_json_render(set, sink);
    case LILYQ_POLICIES_RABBITMQCTL:
        return lq_policies_shell_render(set, sink);
    case LILYQ_POLICIES_TEXT:
        return lq_policies_text_render(set, sink);
    }
    return lq_error(&run->diags, NULL, "no format of policies has number %d",
                    (int)format);
}

enum lilyq_status lilyq_render_policies(
    struct lilyq *run, enum lilyq_policies_format format, const char *vhost,
    const struct lilyq_policy_options *options, const struct lilyq_sink *sink)
{
    struct lq_policy_set set;
    enum lq_status status = find(run, vhost, options, &set);

    if (status == LQ_OK) {
        status = render(run, format, &set, lq_session_sink(run, sink));
    }
    return lq_session_end(run, status);
}
