#include "child.h"

#include "../command.h"

#include <errno.h>
#include <fcntl.h>
#include <pthread.h>
#include <signal.h>
#include <sys/wait.h>
#include <unistd.h>

#define STREAM_MAX_BYTES ((size_t)64 * 1024 * 1024)

enum { PIPE_STOP, PIPE_OUTPUT, PIPE_MESSAGES, PIPE_COUNT };
enum { READ_END, WRITE_END };

static void release(int *descriptor)
{
    if (*descriptor >= 0) {
        (void)close(*descriptor);
        *descriptor = -1;
    }
}

/* Returns the descriptor, which is then the caller's to close. */
static int take(int *descriptor)
{
    const int taken = *descriptor;

    *descriptor = -1;
    return taken;
}

static void close_pipes(int pipes[PIPE_COUNT][2])
{
    const int error = errno;

    for (size_t i = 0; i < PIPE_COUNT; ++i) {
        release(&pipes[i][READ_END]);
        release(&pipes[i][WRITE_END]);
    }
    errno = error;
}

/* Nothing is written to the pipe, so read() returns once it is closed. */
static void *await_stop(void *descriptor)
{
    char byte = 0;

    while (read(*(int *)descriptor, &byte, 1) < 0 && errno == EINTR) {
    }
    (void)kill(getpid(), SIGTERM);
    return NULL;
}

/* Starts await_stop() in a thread that leaves all signals to the command. */
static bool watch_stop(int *descriptor)
{
    pthread_t thread;
    sigset_t all;

    return sigfillset(&all) == 0 && signal(SIGTERM, SIG_DFL) != SIG_ERR &&
           pthread_sigmask(SIG_BLOCK, &all, NULL) == 0 &&
           pthread_create(&thread, NULL, await_stop, descriptor) == 0 &&
           pthread_sigmask(SIG_UNBLOCK, &all, NULL) == 0;
}

static _Noreturn void run_child(char **argv, int pipes[PIPE_COUNT][2])
{
    int stop = take(&pipes[PIPE_STOP][READ_END]);
    int argc = 0;

    /* In a session of its own, it is spared a kill of the server's group. */
    if (setsid() < 0 || close(STDIN_FILENO) != 0 ||
        open("/dev/null", O_RDONLY) != STDIN_FILENO ||
        dup2(pipes[PIPE_OUTPUT][WRITE_END], STDOUT_FILENO) < 0 ||
        dup2(pipes[PIPE_MESSAGES][WRITE_END], STDERR_FILENO) < 0 ||
        !watch_stop(&stop)) {
        _exit(EXIT_FAILED);
    }
    close_pipes(pipes);
    while (argv[argc]) {
        ++argc;
    }
    /* Commands close their output; the rest of the memory is the server's. */
    _exit((int)command_line_run(argc, argv, true));
}

bool mcp_child_start(char **argv, struct lq_arena *arena, struct mcp_child *out)
{
    int pipes[PIPE_COUNT][2] = {{-1, -1}, {-1, -1}, {-1, -1}};
    pid_t pid = -1;

    (void)signal(SIGCHLD, SIG_DFL); /* if ignored, there is no exit status */
    if (pipe(pipes[PIPE_STOP]) == 0 && pipe(pipes[PIPE_OUTPUT]) == 0 &&
        pipe(pipes[PIPE_MESSAGES]) == 0) {
        pid = fork();
    }
    if (pid == 0) {
        run_child(argv, pipes);
    }
    if (pid > 0) {
        out->pid = pid;
        out->stop = take(&pipes[PIPE_STOP][WRITE_END]);
        out->output.descriptor = take(&pipes[PIPE_OUTPUT][READ_END]);
        out->messages.descriptor = take(&pipes[PIPE_MESSAGES][READ_END]);
        lq_buffer_init(&out->output.text, arena);
        lq_buffer_init(&out->messages.text, arena);
    }
    close_pipes(pipes);
    return pid > 0;
}

void mcp_child_stop(struct mcp_child *child)
{
    if (child->pid) {
        release(&child->stop);
    }
}

void mcp_stream_read(struct mcp_stream *stream)
{
    char bytes[1 << 16];
    const ssize_t count = read(stream->descriptor, bytes, sizeof(bytes));

    if (count == 0 || (count < 0 && errno != EINTR)) {
        release(&stream->descriptor);
    } else if (count > 0 && stream->text.length < STREAM_MAX_BYTES) {
        lq_buffer_add_bytes(&stream->text, bytes, (size_t)count);
    }
}

bool mcp_child_reap(struct mcp_child *child)
{
    int status = 0;

    if (child->output.descriptor >= 0 || child->messages.descriptor >= 0) {
        return false;
    }
    child->status = waitpid(child->pid, &status, 0) > 0 && WIFEXITED(status)
                        ? WEXITSTATUS(status)
                        : -1;
    release(&child->stop);
    child->pid = 0;
    return true;
}
