#ifndef LQ_JSON_READ_H
#define LQ_JSON_READ_H

#include "base/diag.h"
#include "json/parse.h"
#include "json/tree.h"

#include <stdbool.h>
#include <stddef.h>

/*
 * Which members to keep, as NULL-terminated lists of keys: `outer` for a table
 * that is in no other table, `inner` for one that is in one other. A NULL list
 * keeps all. The rest is checked all the same, but takes no memory.
 */
struct lq_json_wanted {
    const char *const *outer;
    const char *const *inner;
    bool repeats; /* a key may come again in a table; the first one counts */
};

/*
 * Reads one JSON value into the arena of `diags`; a byte order mark may precede
 * it. `wanted` may be NULL: everything is. The text is not needed afterwards.
 * Faults are reported with line and column, among them bytes that are not
 * UTF-8, NUL bytes and duplicate keys; they quote the text unless `diags` hide
 * a login. Takes memory for a copy of the text and 16 bytes for each value.
 * LQ_OK, LQ_INVALID or LQ_NOMEM.
 */
enum lq_status lq_json_read(const struct lq_json_source *source,
                            const struct lq_json_wanted *wanted,
                            struct lq_diags *diags,
                            const struct lq_node **out) LQ_CHECK;

/*
 * Takes the values of a list that is the document, or a member of it, each as
 * soon as it is complete. The list then only counts it, and its memory serves
 * the next one. What is not LQ_OK ends the reading.
 */
struct lq_json_items {
    enum lq_status (*take)(void *data, const struct lq_node *item);
    void *data;
};

/* A document that comes in pieces, and takes no more memory than is kept. */
struct lq_json_reader;

/* Begins one, as lq_json_read() does; NULL: out of memory. */
struct lq_json_reader *lq_json_open(const char *file,
                                    const struct lq_json_wanted *wanted,
                                    const struct lq_json_items *items,
                                    struct lq_diags *diags);

/* Reads the next piece, of any length. The first failure ends the reading. */
void lq_json_feed(struct lq_json_reader *reader, const char *text,
                  size_t length);

/* Ends the document: the status of lq_json_read(), or of what took an item. */
enum lq_status lq_json_close(struct lq_json_reader *reader,
                             const struct lq_node **out) LQ_CHECK;

#endif
