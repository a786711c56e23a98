/* The command export. */
#ifndef LQ_EXPORT_EXPORT_H
#define LQ_EXPORT_EXPORT_H

#include "records/records.h"

/*
 * Writes what a broker holds as a definitions file: the client's virtual host,
 * or with `whole` every virtual host and the records; with `to_quorum`, after
 * lq_convert_to_quorum(). The file names `owner`, unless that is NULL. The
 * client must have the management API. Returns as lq_live_fetch(), or LQ_IO if
 * the sink refuses.
 */
enum lq_status lq_export(struct lq_client *client, bool whole, bool to_quorum,
                         const char *owner,
                         const struct lilyq_sink *sink) LQ_CHECK;

/*
 * The same for a plan of definitions files, with its owner, and their records
 * or NULL. LQ_OK, LQ_IO or LQ_NOMEM.
 */
enum lq_status lq_export_plan(const struct lq_topology *plan,
                              const struct lq_records *records, bool to_quorum,
                              struct lq_diags *diags,
                              const struct lilyq_sink *sink) LQ_CHECK;

#endif
