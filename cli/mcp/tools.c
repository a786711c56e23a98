#include "tools.h"

#include "core/base/buffer.h"
#include "core/base/text.h"
#include "core/json/value.h"
#include "request.h"

#include <stdint.h>
#include <string.h>

#define TEXT_MAX_BYTES 4096
#define ITEMS_MAX 1000
#define SELECTING (MCP_LIST | MCP_WRITES)
#define TWO_STEPS                                                              \
    " Call it with queue and filters for a preview, which moves no message. "  \
    "Show that to the user. Then call it with the preview's handle and "       \
    "expectedCount: that acts on exactly the previewed messages, once."

static const struct mcp_tool tools[] = {
    {MCP_LIST, "list_dead_letters", "show",
     "Without arguments, lists the dead-letter queues and their counts. With "
     "queue, lists its messages without headers and bodies, or counts them by "
     "groupBy. Messages stay in the queue."},
    {MCP_INSPECT, "inspect_dead_letter", "show",
     "Shows one message, named by digest or messageId, with its headers and "
     "the start of its body. It stays in the queue, and the read is audited."},
    {MCP_RETRY, "retry_dead_letters", "replay",
     "Returns messages to the queues that they failed in, and stops if they "
     "fail again." TWO_STEPS},
    {MCP_DISCARD, "discard_dead_letters", "discard",
     "Removes messages from a dead-letter queue, and keeps a copy that an "
     "operator can restore." TWO_STEPS},
    {0}};

static const struct mcp_argument arguments[] = {
    {"queue", NULL, SELECTING | MCP_INSPECT, MCP_TEXT, 0,
     "A dead-letter queue, as list_dead_letters names it"},
    {"digest", "digest", MCP_INSPECT, MCP_ITEM, 0,
     "The message's digest, from list_dead_letters"},
    {"messageId", "message-id", MCP_INSPECT, MCP_ITEM, 0,
     "The message id; the first match is shown"},
    {"maxBodyBytes", "max-body", MCP_INSPECT, MCP_COUNT, 32768,
     "How much of the body to show; default 4096"},
    {"digests", "digest", SELECTING, MCP_ITEMS, 0,
     "Only messages with one of these digests"},
    {"messageIds", "message-id", SELECTING, MCP_ITEMS, 0,
     "Only messages with one of these message ids"},
    {"eventIds", "event-id", SELECTING, MCP_ITEMS, 0,
     "Only messages with one of these Lily event ids"},
    {"origin", "from-queue", SELECTING, MCP_ITEM, 0,
     "Only messages that failed in this queue"},
    {"reason", "reason", SELECTING, MCP_TEXT, 0,
     "Only messages that failed for this reason: a group's key, or its start "
     "and *"},
    {"olderThan", "before", SELECTING, MCP_TEXT, 0,
     "Only messages that failed before this: an age such as 90m, or an RFC "
     "3339 time"},
    {"newerThan", "after", SELECTING, MCP_TEXT, 0,
     "Only messages that failed since then, in the same form"},
    {"groupBy", "group-by", MCP_LIST, MCP_GROUPING, 0,
     "Count the messages by this key instead of listing them"},
    {"limit", NULL, MCP_LIST, MCP_COUNT, 200,
     "The most rows to list; default 20 messages, or 200 groups or queues"},
    {"limit", "limit", MCP_WRITES, MCP_COUNT, UINT32_MAX,
     "Only the first so many matching messages; default all"},
    {"handle", NULL, MCP_WRITES, MCP_TEXT, 0,
     "From a preview: act on its messages"},
    {"expectedCount", "expect", MCP_WRITES, MCP_COUNT, UINT32_MAX,
     "Required with handle: the preview's count, or what a stopped call left"},
    {0}};

static bool is_offered(const struct mcp_tool *tool, bool writes)
{
    return writes || !(tool->id & MCP_WRITES);
}

const struct mcp_tool *mcp_tool_find(const json_t *params, bool writes)
{
    const char *const name = lq_json_get_text(params, "name", "");

    for (const struct mcp_tool *tool = tools; tool->name; ++tool) {
        if (is_offered(tool, writes) && lq_str_equal(tool->name, name)) {
            return tool;
        }
    }
    return NULL;
}

const struct mcp_argument *mcp_argument_find(const struct mcp_tool *tool,
                                             const char *name)
{
    for (const struct mcp_argument *row = arguments; row->name; ++row) {
        if ((row->tools & tool->id) && lq_str_equal(row->name, name)) {
            return row;
        }
    }
    return NULL;
}

const struct mcp_argument *mcp_argument_of_option(const struct mcp_tool *tool,
                                                  const char *option)
{
    for (const struct mcp_argument *row = arguments; row->name; ++row) {
        if ((row->tools & tool->id) &&
            (row->option
                 ? lq_str_equal(row->option, option)
                 : row->type == MCP_COUNT && lq_str_equal(row->name, option))) {
            return row;
        }
    }
    return NULL;
}

static json_t *type_schema(const struct mcp_argument *row)
{
    switch (row->type) {
    case MCP_TEXT:
    case MCP_ITEM:
        break;
    case MCP_ITEMS:
        return json_pack("{sss{ss}sisi}", "type", "array", "items", "type",
                         "string", "minItems", 1, "maxItems", ITEMS_MAX);
    case MCP_GROUPING:
        return json_pack("{sss[ss]}", "type", "string", "enum", "reason",
                         "origin");
    case MCP_COUNT:
        return json_pack("{sssisI}", "type", "integer", "minimum", 1, "maximum",
                         (json_int_t)row->most);
    }
    return json_pack("{sssi}", "type", "string", "minLength", 1);
}

/* None is read-only: a read of a quorum queue may replace messages by copies.
 */
static json_t *describe(const struct mcp_tool *tool)
{
    json_t *properties = json_object();

    for (const struct mcp_argument *row = arguments; row->name; ++row) {
        if (row->tools & tool->id) {
            properties =
                lq_json_with(properties, row->name,
                             lq_json_with(type_schema(row), "description",
                                          json_string(row->description)));
        }
    }
    json_t *schema = json_pack("{sssosb}", "type", "object", "properties",
                               properties, "additionalProperties", false);
    if (tool->id == MCP_INSPECT) {
        schema = lq_json_with(schema, "required", json_pack("[s]", "queue"));
    }
    return json_pack("{sssssos{sbsbsbsb}}", "name", tool->name, "description",
                     tool->description, "inputSchema", schema, "annotations",
                     "readOnlyHint", false, "destructiveHint",
                     (tool->id & MCP_WRITES) != 0, "idempotentHint", true,
                     "openWorldHint", true);
}

json_t *mcp_tools_describe(bool writes)
{
    json_t *const list = json_array();

    for (const struct mcp_tool *tool = tools; tool->name; ++tool) {
        if (is_offered(tool, writes) &&
            json_array_append_new(list, describe(tool)) != 0) {
            json_decref(list);
            return NULL;
        }
    }
    return list;
}

static bool is_text(const json_t *value, const char *forbidden)
{
    const char *const text = mcp_text(value, TEXT_MAX_BYTES);

    return text && *text && !strpbrk(text, forbidden);
}

/* An empty list is refused: without its option, all would be selected. */
static bool are_items(const json_t *value)
{
    const size_t count = json_array_size(value);

    for (size_t i = 0; i < count; ++i) {
        if (!is_text(json_array_get(value, i), ",")) {
            return false;
        }
    }
    return count > 0 && count <= ITEMS_MAX;
}

/* What a wrong value must be; NULL for a good one. */
static const char *expectation(const struct mcp_argument *row,
                               const json_t *value, struct lq_arena *arena)
{
    const json_int_t number = json_integer_value(value);

    switch (row->type) {
    case MCP_TEXT:
    case MCP_GROUPING: /* the command checks the choice */
        return is_text(value, "")
                   ? NULL
                   : "a string of 1 to 4096 bytes without U+0000";
    case MCP_ITEM:
        return is_text(value, ",") ? NULL
                                   : "a string of 1 to 4096 bytes without a "
                                     "comma; a digest can select any message";
    case MCP_ITEMS:
        return are_items(value) ? NULL
                                : "a list of 1 to 1000 strings without a "
                                  "comma; a digest can select any message";
    case MCP_COUNT:
        break;
    }
    return number >= 1 && number <= row->most
               ? NULL
               : lq_format(arena, "an integer from 1 to %u", row->most);
}

/* The argument that the others need, as a message; or NULL. */
static const char *find_missing(const struct mcp_tool *tool,
                                const json_t *given)
{
    const bool handle = json_object_get(given, "handle") != NULL;
    const size_t limits = json_object_get(given, "limit") != NULL;

    if (handle != (json_object_get(given, "expectedCount") != NULL)) {
        return "'handle' and 'expectedCount' go together; a call with neither "
               "returns a preview with both";
    }
    if (!handle && !json_object_get(given, "queue") &&
        (tool->id != MCP_LIST || json_object_size(given) > limits)) {
        return "'queue' is required; list_dead_letters without arguments names "
               "the queues";
    }
    if (tool->id == MCP_INSPECT && !json_object_get(given, "digest") &&
        !json_object_get(given, "messageId")) {
        return "'digest' or 'messageId' is required";
    }
    return NULL;
}

const char *mcp_arguments_check(const struct mcp_tool *tool, json_t *given,
                                struct lq_arena *arena)
{
    struct lq_buffer problems = {.arena = arena};
    const char *name = NULL;
    json_t *value = NULL;
    void *next = NULL;

    if (given && !json_is_object(given)) {
        return "'arguments' must be an object";
    }
    json_object_foreach_safe(given, next, name, value)
    {
        const struct mcp_argument *const row = mcp_argument_find(tool, name);
        const char *const wanted = row ? expectation(row, value, arena) : NULL;

        if (!row) {
            lq_buffer_add(&problems,
                          lq_format(arena, "\nunknown argument '%s'", name));
        } else if (json_is_null(value)) {
            json_object_del(given, name);
        } else if (wanted) {
            lq_buffer_add(&problems,
                          lq_format(arena, "\n'%s' must be %s", name, wanted));
        }
    }
    if (arena->failed) {
        return "out of memory";
    }
    return problems.length > 0 ? lq_buffer_text(&problems) + 1
                               : find_missing(tool, given);
}
