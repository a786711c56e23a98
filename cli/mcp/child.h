/*
 * Runs a lilyq command in a process of its own. That process is never killed:
 * it may hold messages. It stops as on SIGTERM when it is asked to, and also
 * when the server ends in any way.
 */
#ifndef CLI_MCP_CHILD_H
#define CLI_MCP_CHILD_H

#include "core/base/buffer.h"

#include <stdbool.h>
#include <sys/types.h>

/* An output of the command. */
struct mcp_stream {
    int descriptor;        /* to poll; -1 at its end */
    struct lq_buffer text; /* about the first 64 MiB */
};

struct mcp_child {
    pid_t pid; /* 0: it does not run */
    int stop;  /* closing this descriptor stops it; then -1 */
    struct mcp_stream output;
    struct mcp_stream messages; /* standard error */
    int status; /* once it has ended: its exit status, or -1 after a signal */
};

/* Starts a command line, which ends with NULL. False, with errno: it failed. */
bool mcp_child_start(char **argv, struct lq_arena *arena,
                     struct mcp_child *out);

/* Asks a child that runs to stop. May be repeated. */
void mcp_child_stop(struct mcp_child *child);

/* Reads from a stream that poll() found ready. */
void mcp_stream_read(struct mcp_stream *stream);

/* Whether a child that ran has ended; sets its `status` then. */
bool mcp_child_reap(struct mcp_child *child);

#endif
