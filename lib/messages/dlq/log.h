/* Files of lines that only grow: what a run writes down. */
#ifndef LQ_DLQ_LOG_H
#define LQ_DLQ_LOG_H

#include "core/base/buffer.h"
#include "core/base/diag.h"
#include "core/base/encoding.h"
#include "core/json/parse.h"
#include "messages/format/line.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>

/*
 * A file that lines are added to. Only its owner may read it. The struct must
 * not move while it is open.
 */
struct lq_log {
    struct lq_diags *diags;
    const char *shown;        /* its path, printable */
    int file;                 /* -1: not open */
    struct lq_arena arena;    /* of `pending` */
    struct lq_buffer pending; /* lines that are not in the file yet */
};

/* Whether the file may be there already. */
enum lq_log_start {
    LQ_LOG_NEW,  /* it must not be */
    LQ_LOG_MORE, /* it must be */
    LQ_LOG_ANY
};

/*
 * LQ_OK, LQ_NOMEM, or with an error LQ_IO or LQ_INVALID (the file is not
 * UTF-8). Close it in any case.
 */
enum lq_status lq_log_open(struct lq_log *log, const char *path,
                           enum lq_log_start start,
                           struct lq_diags *diags) LQ_CHECK;

/* Drops the pending lines. Does nothing when it is not open. */
void lq_log_close(struct lq_log *log);

/*
 * Adds bytes at the end of the file: all, or none if the disk is full. LQ_OK,
 * or LQ_IO with an error.
 */
enum lq_status lq_log_write(const struct lq_log *log, const char *bytes,
                            size_t length) LQ_CHECK;

/*
 * Accepts the line that the caller has added to `pending` from byte `start` on,
 * and writes the pending lines if they are many. LQ_OK; LQ_NOMEM; or LQ_IO with
 * an error, also for a line that is too long to be read again.
 */
enum lq_status lq_log_accept(struct lq_log *log, size_t start) LQ_CHECK;

/* Writes the pending lines. The same returns. */
enum lq_status lq_log_flush(struct lq_log *log) LQ_CHECK;

/* The same, and waits until everything is on the disk. */
enum lq_status lq_log_sync(struct lq_log *log) LQ_CHECK;

/* Reports errno: "cannot WHAT 'path': reason". LQ_IO or LQ_NOMEM. */
enum lq_status lq_log_fail(const struct lq_log *log, const char *what);

/* The longest line of a journal or an export, and of an audit. */
#define LQ_LINE_MAX_BYTES LQ_JSON_MAX_BYTES
#define LQ_AUDIT_LINE_MAX_BYTES ((size_t)16 * 1024 * 1024)

/*
 * A file of lines that is read from its beginning, in any encoding. It stops at
 * the first failure, which the caller may set too.
 */
struct lq_log_lines {
    FILE *file;
    struct lq_diags *diags;
    enum lq_status status;
    struct lq_place place;   /* of the line */
    struct lq_arena scratch; /* freed with each line */
    char *text;              /* the line, without its end, and a NUL */
    size_t length;
    size_t room;
    size_t limit;    /* bytes of a line; may be lowered after opening */
    uint64_t number; /* from 1 */
    uint64_t end;    /* bytes from the beginning of the file to the next line */
    bool whole;      /* it has an end: it was written to the last byte */
    struct lq_decoder decoder;
    char decoded[2 * LQ_ENCODING_MAX_BYTES]; /* not yet in a line */
    size_t decoded_count;
};

/* Close it in any case. */
void lq_log_lines_open(struct lq_log_lines *lines, const char *path,
                       struct lq_diags *diags);

/*
 * Returns the first failure: LQ_NOMEM; with an error, LQ_IO, or LQ_INVALID for
 * a line over the limit; or the caller's. Else LQ_OK.
 */
enum lq_status lq_log_lines_close(struct lq_log_lines *lines) LQ_CHECK;

/* Reads the next line; false at the end, or after a failure. */
bool lq_log_lines_next(struct lq_log_lines *lines);

/*
 * The same for a file of JSON objects that people may have edited: skips blank
 * lines and a byte order mark, and a complete object is `whole` without an end.
 */
bool lq_log_records_next(struct lq_log_lines *lines);

/*
 * Reads the line as lq_line_read() does, into `scratch`. Returns what is wrong
 * with it, or NULL. When out of memory, `out` has no message and no queue.
 */
const char *lq_log_parse(struct lq_log_lines *lines,
                         struct lq_letter_line *out);

/* Ends the file's last line, unless it has an end. As lq_log_write(). */
enum lq_status lq_log_end_line(const struct lq_log *log) LQ_CHECK;

#endif
