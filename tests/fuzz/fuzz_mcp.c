#include "../../cli/mcp/protocol.h"
#include "../../cli/mcp/shorten.h"
#include "../../cli/mcp/tools.h"
#include "core/json/value.h"

#include <stdint.h>
#include <stdlib.h>

int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t size);

/* Every request has an answer that can be sent. */
static void check(const struct mcp_request *request, struct lq_arena *arena)
{
    const struct mcp_tool *const tool = mcp_tool_find(request->params, true);
    json_t *answer = NULL;

    if (tool && !request->error) {
        const char *const problem = mcp_arguments_check(
            tool, json_object_get(request->params, "arguments"), arena);

        answer = mcp_answer_call(
            request, json_pack("{so}", "error", lq_json_string(problem)),
            arena);
    } else {
        answer = mcp_answer(request, true);
    }
    if (mcp_size(answer, arena) >= (size_t)100 * 1024 || arena->failed) {
        abort();
    }
    json_decref(answer);
}

/* Reads the bytes as the input of 'lilyq mcp'. */
int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t size)
{
    static struct mcp_line line;
    struct mcp_requests requests;
    struct lq_arena arena;

    lq_arena_init(&arena);
    line.complete = true;
    for (size_t at = 0; at < size;) {
        at += mcp_line_add(&line, (const char *)bytes + at, size - at);
        mcp_requests_read(&line, &arena, &requests);
        for (size_t i = 0; i < requests.count; ++i) {
            if (requests.items[i].id || requests.items[i].error) {
                check(&requests.items[i], &arena);
            }
        }
    }
    lq_arena_free(&arena);
    return 0;
}
