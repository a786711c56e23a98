/* Tells a definitions file from queue entries in JSON. */

#ifndef LQ_CONFIG_DETECT_H
#define LQ_CONFIG_DETECT_H

#include <stdbool.h>
#include <stddef.h>

/*
 * Whether the keys of a JSON object, which need not be valid, are those of a
 * broker's definitions. Linear, and allocates nothing.
 */
bool lq_looks_like_definitions(const char *text, size_t length);

#endif
