/*
 * The answers of MCP, with and without a handshake. Each function returns a new
 * reference, or NULL when out of memory.
 */
#ifndef CLI_MCP_PROTOCOL_H
#define CLI_MCP_PROTOCOL_H

#include "request.h"

/*
 * Answers a request that is invalid or calls no offered tool. `writes`: the
 * tools that change queues are offered.
 */
json_t *mcp_answer(const struct mcp_request *request, bool writes);

/*
 * Answers a tool call with a result, which is an error if it has the member
 * "error". Shortens the result until the answer is under 100 KiB, and takes its
 * reference.
 */
json_t *mcp_answer_call(const struct mcp_request *request, json_t *result,
                        struct lq_arena *arena);

#endif
