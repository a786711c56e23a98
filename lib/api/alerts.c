#include "api/session.h"

#include "render/alerts.h"

static enum lq_status render(struct lilyq *run, enum lilyq_alerts_format format,
                             const char *vhost, const struct lilyq_sink *sink)
{
    const char *found = NULL;
    const enum lq_status status = lq_session_vhost(vhost, &run->diags, &found);

    if (status != LQ_OK) {
        return status;
    }
    switch (format) {
    case LILYQ_ALERTS_PROMETHEUS:
        return lq_alerts_render(lq_session_chosen(run), found, &run->arena,
                                lq_session_sink(run, sink));
    }
    return lq_error(&run->diags, NULL, "no format of alerts has number %d",
                    (int)format);
}

enum lilyq_status lilyq_render_alerts(struct lilyq *run,
                                      enum lilyq_alerts_format format,
                                      const char *vhost,
                                      const struct lilyq_sink *sink)
{
    const enum lq_status status =
        lq_session_entries(run)
            ? render(run, format, vhost, sink)
            : lq_error(&run->diags, NULL, "there is no plan to render");

    return lq_session_end(run, status);
}
