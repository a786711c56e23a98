/* The command export. */
#ifndef LQ_EXPORT_EXPORT_H
#define LQ_EXPORT_EXPORT_H

#include "commands/export/quorum.h"
#include "compare/vhosts/wanted.h"

/*
 * Writes what a broker holds as a definitions file: the client's virtual host,
 * or with `whole` every virtual host and the records; with `to_quorum`, after
 * lq_convert_to_quorum(). With an `owner`, the file names it, and lacks what
 * export/owned.h finds. The client must have the management API. Returns as
 * lq_live_fetch(), or LQ_IO if the sink refuses.
 */
enum lq_status lq_export(struct lq_client *client, bool whole,
                         const struct lq_conversion *to_quorum,
                         const char *owner,
                         const struct lilyq_sink *sink) LQ_CHECK;

/*
 * Writes planned definitions files after lq_convert_to_quorum(), with their
 * owner and any records. Those keep their ${env:NAME} references, and with
 * `keep_passwords` all secrets. LQ_OK, LQ_INVALID, LQ_IO or LQ_NOMEM.
 */
enum lq_status lq_export_files(const struct lq_wanted *wanted,
                               struct lq_conversion conversion,
                               bool keep_passwords, struct lq_diags *diags,
                               const struct lilyq_sink *sink) LQ_CHECK;

#endif
