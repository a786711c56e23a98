#ifndef LQ_CONFIG_INI_LINES_H
#define LQ_CONFIG_INI_LINES_H

#include "core/base/arena.h"
#include "core/base/status.h"

#include <stdbool.h>
#include <stddef.h>

#define LQ_LINE_MAX_BYTES 4096

/* Why a line cannot be read. */
enum lq_line_fault {
    LQ_LINE_OK,
    LQ_LINE_NUL,
    LQ_LINE_CR, /* a carriage return that no line feed follows */
    LQ_LINE_ENCODING,
    LQ_LINE_LONG
};

/* One line without the blanks around it and its LF or CR LF. */
struct lq_line {
    const char *text; /* not terminated */
    size_t length;    /* bytes */
    unsigned number;  /* from 1 */
    enum lq_line_fault fault;
    unsigned column;    /* of the fault, from 1, in bytes; 0: the whole line */
    size_t full_length; /* bytes, blanks included */
};

/* Splits a text into lines. */
struct lq_lines {
    const char *at;
    const char *end;
    unsigned number; /* of the last line handed out */
};

/* A byte order mark before the text is skipped. */
void lq_lines_init(struct lq_lines *lines, const char *text, size_t length);

/* The next line, good or bad; false at the end. */
bool lq_lines_next(struct lq_lines *lines, struct lq_line *out);

/* What a faulty line must be, ready to show. */
const char *lq_line_fault_text(struct lq_arena *arena,
                               const struct lq_line *line);

/* Space, tab, vertical tab, form feed: what is trimmed. */
bool lq_is_blank(char c);

/* ';' or '#' */
bool lq_is_comment_mark(char c);

enum lq_header_kind {
    LQ_HEADER_BROKER,
    LQ_HEADER_DEFAULTS,
    LQ_HEADER_QUEUE,
    LQ_HEADER_EXCHANGE,
    LQ_HEADER_BINDINGS,
    LQ_HEADER_UNKNOWN
};

/* A part of a line; not terminated. */
struct lq_slice {
    const char *text;
    size_t length; /* bytes */
};

/* A text without the blanks at its ends. */
struct lq_slice lq_trimmed(const char *text, size_t length);

/* Whether a slice begins with `prefix`, which is then cut off. */
bool lq_cut_prefix(struct lq_slice *slice, const char *prefix);

/* A section header: "[broker]", "[defaults]", or "[KIND:NAME]". */
struct lq_header {
    enum lq_header_kind kind;
    struct lq_slice title; /* everything between the brackets */
    struct lq_slice name;  /* the rest after the ':'; its text is NULL if there
                              is no such thing */
    bool closed;           /* there is a ']' */
    struct lq_slice junk;  /* what follows the ']' and is not a comment */
};

/*
 * Reads a line that begins with '['. The title ends at the first ']' that only
 * blanks and a comment follow; failing that, at the last ']', and what follows
 * is junk.
 */
void lq_header_read(const struct lq_line *line, struct lq_header *out);

/* The kind of any line; LQ_HEADER_UNKNOWN if it is no header. */
enum lq_header_kind lq_header_kind_of(const struct lq_line *line);

/*
 * The title that an unknown one is likely to mean: "broker", "broker:...",
 * "defaults", "defaults:...", "queue:...", "exchange:...", "bindings:...";
 * NULL when none is near.
 */
const char *lq_header_suggest(const struct lq_header *header,
                              struct lq_arena *arena);

/* Whether a comment is all that a line has. */
bool lq_line_is_comment(const struct lq_line *line);

/*
 * Whether the rest of a line, which follows a blank and is not empty, is a
 * comment whatever the key. Unless a directive follows a '#', the key decides;
 * see entries/spelling.h.
 */
bool lq_ends_value(struct lq_slice rest);

/* How many bytes come before the comment and the blanks in front of it. */
size_t lq_line_content(const struct lq_line *line);

/*
 * Whether a line that is not empty has a comment that begins with a directive
 * such as "lilyq:ignore"; `out` is what follows it.
 */
bool lq_line_directive(const struct lq_line *line, const char *directive,
                       struct lq_slice *out);

#endif
