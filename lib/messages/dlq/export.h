/* Writes the messages of a look as lines of JSON, which a restore reads. */
#ifndef LQ_DLQ_EXPORT_H
#define LQ_DLQ_EXPORT_H

#include "messages/dlq/look.h"

/*
 * Records the read in `audit`, unless that is NULL, and writes to a sink. As
 * lq_look_check() and lq_read_audit_bodies(); LQ_IO if the sink refuses;
 * LQ_REFUSED, with an error, if others held messages that the export may lack.
 */
enum lq_status lq_export_print(struct lq_look *look, const char *audit,
                               const struct lilyq_sink *sink,
                               struct lq_diags *diags) LQ_CHECK;

/*
 * The same for a file, which may be new: adds the messages that it lacks, and
 * waits until they are on the disk. Removes an incomplete last line, left by an
 * export that died. LQ_INVALID, with an error, if the file has anything else.
 */
enum lq_status lq_export_save(struct lq_look *look, const char *audit,
                              const char *path, struct lq_diags *diags,
                              struct lilyq_exported *out) LQ_CHECK;

#endif
