/* Turns a tool call into a command line of 'lilyq dlq'. */
#ifndef CLI_MCP_CALL_H
#define CLI_MCP_CALL_H

#include "../command.h"
#include "tools.h"

#include <stdint.h>

/* What is fixed when the server starts. */
struct mcp_settings {
    /* Each command gets its files, and those of its options that it has too. */
    struct invocation *invocation;
    const char *directory; /* of previews, journals and the audit */
    const char *rate;      /* of a retry, as for 'dlq replay --rate' */
    uint64_t call_millis;  /* after which a call is stopped */
    bool writes;           /* retry and discard are offered */
};

struct mcp_call {
    const struct mcp_settings *settings;
    const struct mcp_tool *tool;
    json_t *arguments; /* borrowed; may be NULL */
    struct lq_arena *arena;
    bool timed_out;
    /* set by mcp_call_prepare() */
    const char *queue;    /* NULL: it lists the queues */
    const char *handle;   /* of its preview; NULL: it only reads */
    bool previews;        /* it makes that preview, instead of acting on it */
    bool handle_given;    /* to the client, so the preview must stay */
    struct lq_array argv; /* char *, with NULL at the end */
};

/* Checks the arguments and builds `argv`. Returns why it cannot, or NULL. */
const char *mcp_call_prepare(struct mcp_call *call);

/* The most rows that a call of list_dead_letters returns. */
size_t mcp_call_limit(const struct mcp_call *call);

#endif
