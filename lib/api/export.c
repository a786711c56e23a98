#include "api/session.h"

#include "export/export.h"

enum lilyq_status lilyq_export(struct lilyq *run,
                               const struct lilyq_connection *connection,
                               const struct lilyq_hooks *hooks,
                               const struct lilyq_sink *sink)
{
    struct lq_client *client = NULL;
    enum lq_status status =
        connection && lq_has_management(connection)
            ? lq_client_open(connection, hooks, &run->diags, &client)
            : lq_error(&run->diags, NULL,
                       "the management API is needed to list what a broker "
                       "holds: give its URL with '--management-url'");

    if (status == LQ_OK) {
        status =
            lq_export(client, lq_option_number(run, LILYQ_OPTION_WHOLE_FILE),
                      lq_session_sink(run, sink));
    }
    lq_client_close(client);
    return lq_session_end(run, status);
}
