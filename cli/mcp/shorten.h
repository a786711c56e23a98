/*
 * Keeps the result of a tool small. Its member "truncated" lists the members
 * that are not whole, and a text that was cut ends in "[truncated]".
 */
#ifndef CLI_MCP_SHORTEN_H
#define CLI_MCP_SHORTEN_H

#include "core/base/arena.h"

#include <jansson.h>
#include <stdbool.h>
#include <stddef.h>

/* The bytes of a value as it is sent. */
size_t mcp_size(json_t *value, struct lq_arena *arena);

/* Cuts each text in a value to `most` bytes. Takes and returns a reference. */
json_t *mcp_cut_texts(json_t *value, size_t most);

/* Adds a name to "truncated". False: out of memory. */
bool mcp_mark_truncated(json_t *result, const char *member);

/*
 * Shortens the largest member of a result, or of its member "untrusted". False:
 * out of memory.
 */
bool mcp_shorten(json_t *result, struct lq_arena *arena);

#endif
