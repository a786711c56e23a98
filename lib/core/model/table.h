/* Field tables of AMQP 0-9-1, as the bytes that they are on the wire. */
#ifndef LQ_MODEL_TABLE_H
#define LQ_MODEL_TABLE_H

#include "core/base/bytes.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/*
 * The types of fields, as RabbitMQ has them; where the AMQP specification
 * differs ('s' a short string, 'U' an int16), RabbitMQ counts. Integers are
 * big-endian.
 */
enum lq_field_type {
    LQ_FIELD_BOOL = 't',
    LQ_FIELD_INT8 = 'b',
    LQ_FIELD_UINT8 = 'B',
    LQ_FIELD_INT16 = 's',
    LQ_FIELD_UINT16 = 'u',
    LQ_FIELD_INT32 = 'I',
    LQ_FIELD_UINT32 = 'i',
    LQ_FIELD_INT64 = 'l',
    LQ_FIELD_UINT64 = 'L',
    LQ_FIELD_FLOAT = 'f',
    LQ_FIELD_DOUBLE = 'd',
    LQ_FIELD_DECIMAL = 'D', /* scale, then an uint32 */
    LQ_FIELD_TIMESTAMP = 'T',
    LQ_FIELD_LONG_STRING = 'S',
    LQ_FIELD_BYTES = 'x',
    LQ_FIELD_ARRAY = 'A',
    LQ_FIELD_TABLE = 'F',
    LQ_FIELD_VOID = 'V'
};

/* A field of a table, or an element of an array, which has no name. */
struct lq_field {
    struct lq_bytes name;
    uint8_t type;          /* enum lq_field_type */
    struct lq_bytes value; /* behind the type; with a length in front of 'S',
                              'x', 'A' and 'F' */
    struct lq_bytes whole; /* name, type and value as they are written */
};

/* A table or array that is walked through. */
struct lq_fields {
    struct lq_bytes rest;
    bool named; /* a table */
    bool bad;   /* the rest is no table or array */
};

/*
 * Begins a walk through a value of type 'F' or 'A'. What follows the value is
 * ignored; a value that is cut short is bad.
 */
struct lq_fields lq_fields_of(struct lq_bytes value, bool is_table);

/* The next field; false at the end, and once the walk is bad. */
bool lq_fields_next(struct lq_fields *fields, struct lq_field *out);

/* Finds the first field of that name; false when there is none. */
bool lq_fields_find(struct lq_bytes table, const char *name,
                    struct lq_field *out);

/* The text of a long string; no bytes for any other type. */
struct lq_bytes lq_field_text(const struct lq_field *field);

/* Whether a field is an integer of any width; `out` then has it. */
bool lq_field_integer(const struct lq_field *field, int64_t *out);

/* How deep a walk goes: the table itself is 1. */
#define LQ_DEPTH_MAX 32

/* A table that is walked through with all that is nested in it. */
struct lq_nest {
    struct lq_fields levels[LQ_DEPTH_MAX];
    size_t depth; /* of what is open */
    bool bad;     /* it ended at a fault, or too deep */
};

enum lq_nest_step {
    LQ_NEST_FIELD, /* a field; if it is an array or a table, its own follow */
    LQ_NEST_END,   /* the innermost array or table is at its end */
    LQ_NEST_OVER   /* nothing is left, or the walk is bad */
};

void lq_nest_begin(struct lq_nest *nest, struct lq_bytes table);

/* Goes on. `out` is zeroed but for a field. */
enum lq_nest_step lq_nest_next(struct lq_nest *nest, struct lq_field *out);

/*
 * What a table consists of. Sizes are the bytes of names and values, without
 * the types and lengths that frame them.
 */
struct lq_extent {
    size_t fields; /* of the table itself */
    size_t values; /* at any depth; an array or a table is one too */
    size_t depth;  /* of arrays and tables in one another; 1: there are none */
    size_t size;
    size_t longest_name;  /* at any depth */
    size_t longest_value; /* with all that is nested in it */
    bool odd_name;        /* some name is empty or not visible ASCII */
};

/*
 * Walks through all of a table. False when it is malformed anywhere, or deeper
 * than LQ_DEPTH_MAX.
 */
bool lq_table_measure(struct lq_bytes table, struct lq_extent *out);

/* Measures one field of such a table, as if the table had no other. */
struct lq_extent lq_field_measure(const struct lq_field *field);

/*
 * Each writes at `to`, where the caller has made room, and returns what follows
 * it: an uint32, such as the length in front of a table; bytes; or a field, of
 * a name with up to 255 bytes.
 */
uint8_t *lq_put_u32(uint8_t *to, uint32_t value);
uint8_t *lq_put_bytes(uint8_t *to, struct lq_bytes bytes);
uint8_t *lq_put_name(uint8_t *to, const char *name, enum lq_field_type type);
uint8_t *lq_put_string(uint8_t *to, const char *name, struct lq_bytes bytes);
uint8_t *lq_put_text(uint8_t *to, const char *name, const char *value);
uint8_t *lq_put_int32(uint8_t *to, const char *name, int32_t value);

/* Writes the length of a table into the four bytes at `start`. Returns the
 * table. */
struct lq_bytes lq_close_table(uint8_t *start, const uint8_t *end);

#endif
