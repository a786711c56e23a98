/* A file of letters that were exported, to which more are added. */
#ifndef LQ_DLQ_EXPORT_H
#define LQ_DLQ_EXPORT_H

#include "base/map.h"
#include "dlq/log.h"

struct lq_export {
    struct lq_log log;
    const char
        *dlq; /* lines that name another dead-letter queue do not count */
    struct lq_map letters; /* by digest: size_t *, how often the file has it */
};

/*
 * Opens a file, which may be new, and reads which letters it has. An incomplete
 * last line, left by an export that died, is removed. LQ_OK; LQ_INVALID when
 * the file has something else in it, with an error; LQ_IO with an error; or
 * LQ_NOMEM. Close it in any case.
 */
enum lq_status lq_export_open(struct lq_export *file, const char *path,
                              const char *dlq, struct lq_diags *diags) LQ_CHECK;

/*
 * Waits until what was written to the log is on the disk, and closes it. LQ_OK,
 * or LQ_IO with an error.
 */
enum lq_status lq_export_close(struct lq_export *file) LQ_CHECK;

/*
 * Whether the file has a letter. Each copy in the file counts once, since a
 * queue may hold the same letter twice.
 */
bool lq_export_has(struct lq_export *file, const char *digest);

#endif
