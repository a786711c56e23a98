/*
 * Words the messages of a command for a model. An agent with a shell would run
 * any command or option that they suggest, past the limits of its tools. All
 * messages pass here, so none needs a second wording. No I/O.
 */
#ifndef CLI_MCP_WORDING_H
#define CLI_MCP_WORDING_H

#include "core/base/buffer.h"
#include "tools.h"

struct mcp_wording {
    /* Set by the caller. */
    const struct mcp_tool *tool; /* options become its arguments */
    const char *queue;           /* stays as it is; may be NULL */
    struct lq_arena *arena;
    /* Set by mcp_word_messages(): lines, each with its newline. */
    struct lq_buffer errors;
    struct lq_buffer warnings; /* without "lilyq: warning: " */
    struct lq_buffer notes;
    bool shortened; /* advice that needs a shell was left out */
};

/*
 * Returns one line without commands and options. An option that the tool has as
 * an argument gets that name; any other takes its clause or parenthesis with
 * it. Quoted names, as in "queue '--x'", stay.
 */
const char *mcp_word_line(struct mcp_wording *wording, const char *line);

/* Sorts and words the standard error of a command that ran for an agent. */
void mcp_word_messages(struct mcp_wording *wording, const char *text);

#endif
