/* How the values of fields and properties are written in JSON. */
#ifndef LQ_LETTER_LINE_KIND_H
#define LQ_LETTER_LINE_KIND_H

#include <stddef.h>
#include <stdint.h>

enum lq_kind {
    LQ_KIND_NOTHING,
    LQ_KIND_TRUTH,
    LQ_KIND_SIGNED,
    LQ_KIND_UNSIGNED,
    LQ_KIND_REAL,
    LQ_KIND_DECIMAL,
    LQ_KIND_TEXT,
    LQ_KIND_LIST
};

/* A type of field. */
struct lq_field_row {
    char type; /* enum lq_field_type */
    enum lq_kind kind;
    size_t width; /* bytes of a value; 0: not fixed */
    const char *word;
};

/* The row of a type that there is. */
const struct lq_field_row *lq_field_row(uint8_t type);

/* The row of the type that is called so, or NULL. */
const struct lq_field_row *lq_field_row_named(const char *word);

/* The same for an enum lq_property: a list, an integer or a text. */
enum lq_kind lq_property_kind(size_t property);

#endif
