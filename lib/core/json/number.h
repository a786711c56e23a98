/*
 * Carries numbers through jansson's parser, which refuses integers beyond an
 * int64, forgets the scale of 12300e-2 and the sign of -0, and reads fractions
 * by the locale. AMQP headers hold all of these. Private to json/.
 */
#ifndef LQ_JSON_NUMBER_H
#define LQ_JSON_NUMBER_H

#include "core/base/buffer.h"
#include "core/json/value.h"

/*
 * Copies a text with LQ_PLACEHOLDER plus its offset for each span that
 * lq_number_needs_placeholder(). A
 * malformed number becomes an invalid token as long as a placeholder.
 */
void lq_numbers_replace(const char *text, const char *end,
                        struct lq_buffer *out);

/*
 * Returns a new value for a replaced number: an integer if it is an int64, else
 * a literal if `exact`, else the nearest real. NULL when out of memory.
 */
json_t *lq_number_restore(const char *at, const char *end, bool exact);

#endif
