/* Files of lines that only grow: what a run writes down. */
#ifndef LQ_DLQ_LOG_H
#define LQ_DLQ_LOG_H

#include "base/diag.h"
#include "base/encoding.h"
#include "json/parse.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>

/* A file that lines are added to. Only its owner may read it. */
struct lq_log {
    struct lq_diags *diags;
    const char *shown; /* its path, printable */
    int file;          /* -1: not open */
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

/* Does nothing when it is not open. */
void lq_log_close(struct lq_log *log);

/*
 * Adds bytes at the end of the file: all, or none if the disk is full. LQ_OK,
 * or LQ_IO with an error.
 */
enum lq_status lq_log_write(const struct lq_log *log, const char *bytes,
                            size_t length) LQ_CHECK;

/* Waits until everything is on the disk. LQ_OK, or LQ_IO with an error. */
enum lq_status lq_log_sync(const struct lq_log *log) LQ_CHECK;

/* Reports errno: "cannot WHAT 'path': reason". LQ_IO or LQ_NOMEM. */
enum lq_status lq_log_fail(const struct lq_log *log, const char *what);

/* The longest line of a journal or an export, and of an audit. */
#define LQ_LINE_MAX_BYTES LQ_JSON_MAX_BYTES
#define LQ_AUDIT_LINE_MAX_BYTES ((size_t)16 * 1024 * 1024)

/* A file of lines that is read from its beginning, in any encoding. */
struct lq_log_lines {
    FILE *file;
    const char *shown;
    struct lq_diags *diags;
    char *text; /* the line, without its end, and a NUL */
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

/* LQ_OK, LQ_IO with an error, or LQ_NOMEM. Close it in any case. */
enum lq_status lq_log_lines_open(struct lq_log_lines *lines, const char *path,
                                 struct lq_diags *diags) LQ_CHECK;

void lq_log_lines_close(struct lq_log_lines *lines);

/*
 * Reads the next line; `*more` is false at the end. The same returns, and
 * LQ_INVALID with an error for a line over the limit.
 */
enum lq_status lq_log_lines_next(struct lq_log_lines *lines,
                                 bool *more) LQ_CHECK;

/*
 * The same for a file of JSON objects that people may have edited: skips blank
 * lines and a byte order mark, and a complete object is `whole` without an end.
 */
enum lq_status lq_log_records_next(struct lq_log_lines *lines,
                                   bool *more) LQ_CHECK;

/* Ends the file's last line, unless it has an end. As lq_log_write(). */
enum lq_status lq_log_end_line(const struct lq_log *log) LQ_CHECK;

#endif
