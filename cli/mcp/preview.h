/*
 * Stores previews, so that they outlive the server. A handle is the name of a
 * directory with the call's arguments, its selection and later its journal.
 */
#ifndef CLI_MCP_PREVIEW_H
#define CLI_MCP_PREVIEW_H

#include "call.h"

/* Sets the call's `handle` and `previews`. Returns why it cannot, or NULL. */
const char *mcp_preview_create(struct mcp_call *call);

/*
 * Sets the call's `queue` from its handle. Returns why it cannot, or NULL. The
 * call may repeat arguments of its preview, but not change them.
 */
const char *mcp_preview_open(struct mcp_call *call);

/* The path of the selection of the call's handle. */
const char *mcp_preview_selection(const struct mcp_call *call);

/* Removes a preview that the call made and that nobody can use. */
void mcp_preview_remove(const struct mcp_call *call);

#endif
