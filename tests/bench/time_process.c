/*
 * Runs a command with its output discarded, and prints its exit status (-1 for
 * a signal), wall seconds, CPU seconds and peak MiB:
 *
 *     time_process COMMAND [ARGUMENT]...
 *
 * Python cannot do this itself: a child's peak includes its parent's memory.
 */
#include <fcntl.h>
#include <stdio.h>
#include <sys/resource.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>

static double now_seconds(void)
{
    struct timespec now;

    clock_gettime(CLOCK_MONOTONIC, &now);
    return (double)now.tv_sec + (double)now.tv_nsec / 1e9;
}

static double seconds_of(struct timeval time)
{
    return (double)time.tv_sec + (double)time.tv_usec / 1e6;
}

static void become(char **command)
{
    const int null = open("/dev/null", O_RDWR | O_CLOEXEC);

    dup2(null, STDIN_FILENO);
    dup2(null, STDOUT_FILENO);
    execvp(command[0], command);
    perror(command[0]);
    _exit(127);
}

int main(int argc, char **argv)
{
    const double start = now_seconds();
    struct rusage usage;
    pid_t child;
    int status;

    if (argc < 2) {
        fprintf(stderr, "usage: time_process COMMAND [ARGUMENT]...\n");
        return 2;
    }
    child = fork();
    if (child == 0) {
        become(argv + 1);
    }
    if (child < 0 || waitpid(child, &status, 0) != child) {
        perror("time_process");
        return 1;
    }
    getrusage(RUSAGE_CHILDREN, &usage);
    printf("%d %f %f %f\n", WIFEXITED(status) ? WEXITSTATUS(status) : -1,
           now_seconds() - start,
           seconds_of(usage.ru_utime) + seconds_of(usage.ru_stime),
           (double)usage.ru_maxrss / 1024);
    return 0;
}
