#include "server.h"

#include "../output.h"
#include "child.h"
#include "core/base/clock.h"
#include "core/base/text.h"
#include "core/json/dump.h"
#include "core/json/value.h"
#include "preview.h"
#include "protocol.h"
#include "result.h"

#include <errno.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define PENDING_MAX 32
/* For a stopped command to end: it awaits confirms for up to 10 s. */
#define GRACE_MILLIS 13000
#define TICK_MILLIS 100 /* between two looks at the deadlines */

/* One line of input, kept until all its calls have ended. */
struct received {
    struct lq_arena arena;
    struct mcp_requests requests;
    json_t *answers;   /* collected for a batch */
    size_t unanswered; /* requests */
    size_t references;
};

/* A tool call that waits or runs. */
struct pending_call {
    struct received *line;
    const struct mcp_request *request;
    struct mcp_call call;
    struct mcp_child child;
    uint64_t deadline; /* of lq_now_millis(): it is stopped then */
    bool answered;     /* or cancelled */
};

struct mcp_server {
    const struct mcp_settings *settings;
    struct mcp_line line;
    struct pending_call pending[PENDING_MAX]; /* only the first may run */
    size_t count;
    struct output *output; /* of the invocation */
    bool input_ended;
    bool out_of_memory;
};

static void send_line(struct mcp_server *server, json_t *value,
                      struct lq_arena *arena)
{
    const char *const text =
        lq_json_print(json_incref(value), JSON_COMPACT, arena);

    if (!arena->failed) {
        output_format(server->output, "%s\n", text);
    }
    if (fflush(stdout)) {
        server->output->error = errno;
    }
}

/* Ends a request. Sends the line's answers, if any, after its last request. */
static void settle(struct mcp_server *server, struct received *line)
{
    if (--line->unanswered == 0 && json_array_size(line->answers) > 0) {
        send_line(server,
                  line->requests.batch ? line->answers
                                       : json_array_get(line->answers, 0),
                  &line->arena);
    }
}

/* Takes the reference to `value`. */
static void answer(struct mcp_server *server, struct received *line,
                   json_t *value)
{
    line->arena.failed |= json_array_append_new(line->answers, value) != 0;
    settle(server, line);
}

static void release(struct mcp_server *server, struct received *line)
{
    if (--line->references == 0) {
        server->out_of_memory |= line->arena.failed;
        lq_arena_free(&line->arena);
        free(line);
    }
}

static void answer_call(struct mcp_server *server, struct pending_call *pending,
                        json_t *result)
{
    pending->answered = true;
    answer(server, pending->line,
           mcp_answer_call(pending->request, result, &pending->line->arena));
}

static void refuse(struct mcp_server *server, struct pending_call *pending,
                   const char *reason)
{
    answer_call(server, pending, mcp_result_error(reason));
}

static void enqueue(struct mcp_server *server, struct received *line,
                    const struct mcp_request *request,
                    const struct mcp_tool *tool)
{
    struct pending_call pending = {
        .line = line,
        .request = request,
        .call = {.settings = server->settings,
                 .tool = tool,
                 .arguments = lq_json_optional(request->params, "arguments"),
                 .arena = &line->arena},
        .deadline = lq_now_millis() + server->settings->call_millis};

    if (server->count == PENDING_MAX) {
        refuse(server, &pending,
               "too many calls are waiting; nothing was done");
    } else {
        ++line->references;
        server->pending[server->count++] = pending;
    }
}

static void cancel(struct mcp_server *server, const json_t *id)
{
    for (size_t i = 0; i < server->count; ++i) {
        struct pending_call *const pending = &server->pending[i];

        if (!pending->answered && json_equal(pending->request->id, id)) {
            pending->answered = true;
            mcp_child_stop(&pending->child);
            settle(server, pending->line);
        }
    }
}

static bool is_method(const struct mcp_request *request, const char *name)
{
    return !request->error && request->method &&
           lq_str_equal(request->method, name);
}

static void dispatch(struct mcp_server *server, struct received *line,
                     const struct mcp_request *request)
{
    const bool writes = server->settings->writes;
    const struct mcp_tool *const tool = mcp_tool_find(request->params, writes);

    if (request->id && tool && is_method(request, "tools/call")) {
        enqueue(server, line, request, tool);
    } else if (request->id || request->error) {
        answer(server, line, mcp_answer(request, writes));
    } else {
        if (is_method(request, "notifications/cancelled")) {
            cancel(server, json_object_get(request->params, "requestId"));
        }
        settle(server, line);
    }
}

static void receive_line(struct mcp_server *server)
{
    struct received *const line = calloc(1, sizeof(*line));

    if (!line) {
        server->out_of_memory = true;
        return;
    }
    lq_arena_init(&line->arena);
    mcp_requests_read(&server->line, &line->arena, &line->requests);
    line->answers = lq_json_keep(json_array(), &line->arena);
    line->unanswered = line->requests.count;
    line->references = 1;
    for (size_t i = 0; i < line->requests.count; ++i) {
        dispatch(server, line, &line->requests.items[i]);
    }
    release(server, line);
}

static void read_input(struct mcp_server *server)
{
    char bytes[1 << 16];
    ssize_t count = read(STDIN_FILENO, bytes, sizeof(bytes));

    if (count < 0 && (errno == EINTR || errno == EAGAIN)) {
        return;
    }
    if (count <= 0) {
        server->input_ended = true;
        bytes[0] = '\n'; /* the last line may lack it */
        count = 1;
    }
    for (size_t at = 0; at < (size_t)count;) {
        at += mcp_line_add(&server->line, bytes + at, (size_t)count - at);
        if (server->line.complete) {
            receive_line(server);
        }
    }
}

static void start(struct mcp_server *server, struct pending_call *pending)
{
    struct mcp_call *const call = &pending->call;
    const char *problem = mcp_call_prepare(call);

    if (!problem &&
        !mcp_child_start(call->argv.items, call->arena, &pending->child)) {
        problem = lq_format(call->arena, "cannot start a process: %s",
                            strerror(errno));
    }
    if (problem) {
        refuse(server, pending, problem);
    }
}

static void enforce_deadline(struct mcp_server *server,
                             struct pending_call *pending)
{
    const uint64_t now = lq_now_millis();

    if (pending->answered || now < pending->deadline) {
        return;
    }
    pending->call.timed_out = true;
    mcp_child_stop(&pending->child);
    if (!pending->child.pid) {
        refuse(server, pending,
               "an earlier call took all the time; nothing was done, so call "
               "again");
    } else if (now >= pending->deadline + GRACE_MILLIS) {
        refuse(server, pending,
               "the call is still stopping, and its outcome is not known yet; "
               "repeat it with the same arguments");
    }
}

/* Concludes, stops, starts and removes calls, as far as they are due. */
static void advance(struct mcp_server *server)
{
    size_t kept = 0;

    for (size_t i = 0; i < server->count; ++i) {
        struct pending_call *const pending = &server->pending[i];

        if (pending->child.pid && mcp_child_reap(&pending->child)) {
            if (pending->answered) {
                /* Only the log is left, and a rescue file may be named. */
                (void)fputs(lq_buffer_text(&pending->child.messages.text),
                            stderr);
            } else {
                answer_call(server, pending,
                            mcp_result(&pending->call, &pending->child));
            }
        }
        enforce_deadline(server, pending);
        if (kept == 0 && !pending->answered && !pending->child.pid &&
            !server->output->error) {
            start(server, pending);
        }
        if (pending->answered && !pending->child.pid) {
            mcp_preview_remove(&pending->call);
            release(server, pending->line);
        } else {
            server->pending[kept++] = *pending;
        }
    }
    server->count = kept;
}

static void await_events(struct mcp_server *server)
{
    struct mcp_child *const child = &server->pending[0].child;
    const bool runs = server->count > 0;
    struct pollfd watched[] = {
        {server->input_ended ? -1 : STDIN_FILENO, POLLIN, 0},
        {runs ? STDOUT_FILENO : -1, 0, 0},
        {runs ? child->output.descriptor : -1, POLLIN, 0},
        {runs ? child->messages.descriptor : -1, POLLIN, 0}};

    (void)poll(watched, 4, runs ? TICK_MILLIS : -1);
    if (watched[0].revents) {
        read_input(server);
    }
    if (watched[1].revents) {
        server->output->error = EPIPE;
    }
    if (watched[2].revents) {
        mcp_stream_read(&child->output);
    }
    if (watched[3].revents) {
        mcp_stream_read(&child->messages);
    }
}

enum exit_code mcp_serve(const struct mcp_settings *settings)
{
    struct invocation *const invocation = settings->invocation;
    struct mcp_server *const server =
        lq_alloc(invocation->arena, sizeof(*server));

    if (!server) {
        return command_out_of_memory(invocation);
    }
    server->settings = settings;
    server->output = &invocation->output;
    while (!server->output->error && !server->out_of_memory &&
           (!server->input_ended || server->count > 0)) {
        await_events(server);
        advance(server);
    }
    for (size_t i = 0; i < server->count; ++i) {
        release(server, server->pending[i].line);
    }
    if (server->out_of_memory) {
        return command_out_of_memory(invocation);
    }
    return output_finish(invocation);
}
