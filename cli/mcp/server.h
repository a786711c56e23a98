/* Serves MCP on standard input and output. */
#ifndef CLI_MCP_SERVER_H
#define CLI_MCP_SERVER_H

#include "call.h"

/*
 * Answers until the input has ended and its calls are done, or nobody reads the
 * output. Calls run one at a time, because two reads of a queue would hide
 * messages from each other.
 */
enum exit_code mcp_serve(const struct mcp_settings *settings);

#endif
