#include "request.h"

#include "core/base/text.h"
#include "core/json/parse.h"
#include "core/json/value.h"

#include <ctype.h>
#include <string.h>

/* Of an id, method or version, which answers repeat. */
#define NAME_MAX_BYTES 256

size_t mcp_line_add(struct mcp_line *line, const char *bytes, size_t length)
{
    const char *const end = memchr(bytes, '\n', length);
    const size_t count = end ? (size_t)(end - bytes) : length;

    if (line->complete) {
        line->length = 0;
        line->oversized = false;
    }
    line->oversized |= count > MCP_LINE_MAX - line->length;
    if (!line->oversized) {
        memcpy(line->bytes + line->length, bytes, count);
        line->length += count;
    }
    line->complete = end != NULL;
    return end ? count + 1 : count;
}

const char *mcp_text(const json_t *value, size_t most)
{
    const char *const text = json_string_value(value);
    const size_t length = json_string_length(value);

    /* The parser turns U+0000 into bytes that are no UTF-8. */
    return text && length <= most && lq_utf8_valid(text, length) ? text : NULL;
}

static struct mcp_request invalid(json_t *id, enum mcp_error error,
                                  const char *reason)
{
    return (struct mcp_request){.id = id, .error = error, .reason = reason};
}

/* Without a handshake, each request states its version and capabilities. */
static struct mcp_request with_version(struct mcp_request request)
{
    const json_t *const meta = json_object_get(request.params, "_meta");
    const json_t *const version =
        json_object_get(meta, MCP_META "protocolVersion");
    const json_t *const capabilities =
        json_object_get(meta, MCP_META "clientCapabilities");

    if (!version && !capabilities &&
        !lq_str_equal(request.method, "server/discover")) {
        return request;
    }
    request.version = mcp_text(version, NAME_MAX_BYTES);
    if (request.version &&
        !lq_str_equal(request.version, MCP_STATELESS_VERSION)) {
        request.error = MCP_UNSUPPORTED_VERSION;
        request.reason = "unsupported protocol version";
    } else if (!request.version || !json_is_object(capabilities)) {
        request.error = MCP_INVALID_PARAMS;
        request.reason =
            "'_meta' needs the protocol version and the client's capabilities";
    }
    return request;
}

static bool is_response(const json_t *message)
{
    return !json_object_get(message, "method") &&
           (json_object_get(message, "result") ||
            json_object_get(message, "error"));
}

static struct mcp_request read_message(const json_t *message)
{
    const struct mcp_request request = {
        .id = json_object_get(message, "id"),
        .method = mcp_text(json_object_get(message, "method"), NAME_MAX_BYTES),
        .params = json_object_get(message, "params")};

    if (is_response(message)) {
        return (struct mcp_request){0};
    }
    if (request.id && !json_is_integer(request.id) &&
        !mcp_text(request.id, NAME_MAX_BYTES)) {
        return invalid(
            NULL, MCP_INVALID_REQUEST,
            "'id' must be an integer or a string of up to 256 bytes");
    }
    if (!lq_json_text_is(message, "jsonrpc", "2.0") || !request.method) {
        return invalid(request.id, MCP_INVALID_REQUEST,
                       "not a JSON-RPC 2.0 request");
    }
    if (request.params && !json_is_object(request.params)) {
        return request.id ? invalid(request.id, MCP_INVALID_PARAMS,
                                    "'params' must be an object")
                          : (struct mcp_request){0};
    }
    return request.id ? with_version(request) : request;
}

static bool is_blank(const struct mcp_line *line)
{
    for (size_t i = 0; i < line->length; ++i) {
        if (!isspace((unsigned char)line->bytes[i])) {
            return false;
        }
    }
    return true;
}

void mcp_requests_read(const struct mcp_line *line, struct lq_arena *arena,
                       struct mcp_requests *out)
{
    const json_t *const value =
        line->oversized ? NULL
                        : lq_json_try(line->bytes, line->length, 0, arena);
    const size_t size = json_array_size(value);

    *out = (struct mcp_requests){.count = 1};
    if (line->oversized) {
        out->items[0] = invalid(NULL, MCP_INVALID_REQUEST,
                                "the request is larger than 1 MiB");
    } else if (is_blank(line)) {
        out->count = 0;
    } else if (!value) {
        out->items[0] = invalid(
            NULL, MCP_PARSE_ERROR,
            "the line is not JSON, repeats a key or is nested too deeply");
    } else if (size > MCP_BATCH_MAX) {
        out->items[0] = invalid(NULL, MCP_INVALID_REQUEST,
                                "the batch has more than 16 requests");
    } else if (size > 0) {
        out->batch = true;
        out->count = size;
        for (size_t i = 0; i < size; ++i) {
            out->items[i] = read_message(json_array_get(value, i));
        }
    } else {
        out->items[0] = read_message(value);
    }
}
