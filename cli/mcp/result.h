/*
 * Turns what a command printed into the result of a tool. Each function returns
 * a new reference, or NULL when out of memory.
 */
#ifndef CLI_MCP_RESULT_H
#define CLI_MCP_RESULT_H

#include "call.h"
#include "child.h"

/* The result of a call whose child has ended. Sets `handle_given`. */
json_t *mcp_result(struct mcp_call *call, const struct mcp_child *child);

/* The result of a call that the server itself refuses. */
json_t *mcp_result_error(const char *reason);

#endif
