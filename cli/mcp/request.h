/* Reads JSON-RPC messages, one in each line. No I/O. */
#ifndef CLI_MCP_REQUEST_H
#define CLI_MCP_REQUEST_H

#include "core/base/arena.h"

#include <jansson.h>
#include <stdbool.h>
#include <stddef.h>

#define MCP_LINE_MAX ((size_t)1024 * 1024) /* bytes, without the newline */
#define MCP_BATCH_MAX 16                   /* messages in one line */

/* The protocol version that has no handshake. */
#define MCP_STATELESS_VERSION "2026-07-28"
/* The prefix of the protocol's own keys in "_meta". */
#define MCP_META "io.modelcontextprotocol/"

/* Error codes of JSON-RPC and MCP. */
enum mcp_error {
    MCP_NO_ERROR = 0,
    MCP_PARSE_ERROR = -32700,
    MCP_INVALID_REQUEST = -32600,
    MCP_METHOD_NOT_FOUND = -32601,
    MCP_INVALID_PARAMS = -32602,
    MCP_UNSUPPORTED_VERSION = -32022
};

/* A line being received. Zero it at first. */
struct mcp_line {
    char bytes[MCP_LINE_MAX];
    size_t length;
    bool oversized; /* the rest is dropped */
    bool complete;  /* the next mcp_line_add() starts another line */
};

/* A request or notification. Its values belong to the arena that read it. */
struct mcp_request {
    json_t *id;          /* NULL: a notification, or the id is unusable */
    const char *method;  /* NULL: a response, or an error */
    json_t *params;      /* an object, or NULL */
    const char *version; /* from "_meta"; NULL: the handshake decides */
    enum mcp_error error;
    const char *reason; /* of the error; static */
};

/* What one line holds. */
struct mcp_requests {
    struct mcp_request items[MCP_BATCH_MAX];
    size_t count; /* 0 for a blank line */
    bool batch;   /* the answers go into one array */
};

/* Takes bytes up to and including the first newline; returns their number. */
size_t mcp_line_add(struct mcp_line *line, const char *bytes, size_t length);

/* Reads a line. What is wrong with it becomes a request with an `error`. */
void mcp_requests_read(const struct mcp_line *line, struct lq_arena *arena,
                       struct mcp_requests *out);

/* The text of a string of at most `most` bytes without U+0000; else NULL. */
const char *mcp_text(const json_t *value, size_t most);

#endif
