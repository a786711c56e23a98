#include "api/session.h"

#include "render/alerts.h"

enum lilyq_status lilyq_render_alerts(struct lilyq *run,
                                      enum lilyq_alerts_format format,
                                      const char *vhost,
                                      const struct lilyq_sink *sink)
{
    enum lq_status status =
        lq_session_entries(run)
            ? lq_session_vhost(vhost, &run->diags, &vhost)
            : lq_error(&run->diags, NULL, "there is no plan to render");

    if (status == LQ_OK) {
        status =
            format == LILYQ_ALERTS_PROMETHEUS
                ? lq_alerts_render(lq_session_chosen(run), vhost, &run->arena,
                                   lq_session_sink(run, sink))
                : lq_error(&run->diags, NULL,
                           "no format of alerts has number %d", (int)format);
    }
    return lq_session_end(run, status);
}
