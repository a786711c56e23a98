/* The tools and their arguments: one table for schemas, checks and options. */
#ifndef CLI_MCP_TOOLS_H
#define CLI_MCP_TOOLS_H

#include "core/base/arena.h"

#include <jansson.h>
#include <stdbool.h>

/* Bits, so that an argument can name its tools. */
enum mcp_tool_id {
    MCP_LIST = 1,
    MCP_INSPECT = 2,
    MCP_RETRY = 4,
    MCP_DISCARD = 8
};

/* The tools that change queues. */
#define MCP_WRITES (MCP_RETRY | MCP_DISCARD)

struct mcp_tool {
    enum mcp_tool_id id;
    const char *name;
    const char *verb; /* its command of 'lilyq dlq', given a queue */
    const char *description;
};

enum mcp_argument_type {
    MCP_TEXT,
    MCP_ITEM,     /* a text without commas, as its option takes a list */
    MCP_ITEMS,    /* one or more of those */
    MCP_GROUPING, /* "reason" or "origin" */
    MCP_COUNT     /* from 1 to `most` */
};

struct mcp_argument {
    const char *name;
    const char *option; /* that gets the value, without dashes; or NULL */
    unsigned tools;     /* bits of enum mcp_tool_id */
    enum mcp_argument_type type;
    unsigned most;
    const char *description;
};

/* The offered tool that the parameters of a call name, or NULL. */
const struct mcp_tool *mcp_tool_find(const json_t *params, bool writes);

/* The offered tools for tools/list; a new reference, NULL without memory. */
json_t *mcp_tools_describe(bool writes);

/* The argument of a tool that has this name, or NULL. */
const struct mcp_argument *mcp_argument_find(const struct mcp_tool *tool,
                                             const char *name);

/* The argument of a tool for this option, given without dashes; or NULL. */
const struct mcp_argument *mcp_argument_of_option(const struct mcp_tool *tool,
                                                  const char *option);

/*
 * All that is wrong with the arguments of a call, which may be NULL; or NULL.
 * Removes those that are null: models send that for an argument they leave out.
 */
const char *mcp_arguments_check(const struct mcp_tool *tool, json_t *given,
                                struct lq_arena *arena);

#endif
