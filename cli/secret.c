#include "secret.h"

#include "base/encoding.h"

#include <errno.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <termios.h>
#include <unistd.h>

#define SECRET_MAX_BYTES ((size_t)64 * 1024)
#define FILE_MAX_BYTES (SECRET_MAX_BYTES + 8) /* with a mark and CR LF */
#define TYPED_MAX_BYTES 4096 /* more than a terminal takes in a line */

/* Reads up to `size` bytes; false and errno when reading fails. */
static bool slurp(const char *path, char *bytes, size_t size, size_t *length)
{
    FILE *const file = fopen(path, "rb");
    int reason = 0;

    if (!file) {
        return false;
    }
    *length = fread(bytes, 1, size, file);
    reason = ferror(file) ? errno : 0;
    (void)fclose(file);
    errno = reason;
    return reason == 0;
}

/* What is wrong with the content, or NULL. */
static const char *fault_of(const char *bytes, size_t length)
{
    if (length == 0) {
        return "is empty";
    }
    if (length > SECRET_MAX_BYTES) {
        return "is larger than 64 KiB";
    }
    return memchr(bytes, '\0', length) ? "contains a NUL byte" : NULL;
}

/* What an editor may have added to a secret without showing it, or NULL. */
static const char *find_addition(const char *secret)
{
    if (*secret && strchr(" \t", secret[strlen(secret) - 1])) {
        return "ends in a space or tab";
    }
    if (strchr(secret, '\n')) {
        return "has more than one line";
    }
    return *secret && secret[strlen(secret) - 1] == '\r'
               ? "ends in a carriage return (CR)"
               : NULL;
}

static void warn_addition(const struct invocation *invocation,
                          const char *source, const char *path,
                          const char *secret)
{
    const char *const addition = find_addition(secret);

    if (addition) {
        report_warning(&invocation->reporter,
                       "%s: '%s' %s, which is sent as part of it", source,
                       words_shown(invocation->arena, path), addition);
    }
}

/* The text of a file without its byte order mark and its last LF or CR LF. */
static const char *decode(struct lq_arena *arena, const char *bytes,
                          size_t *length)
{
    const char *text = bytes;

    if (*length == FILE_MAX_BYTES) {
        return text; /* too large, and perhaps not read to its end */
    }
    text = lq_decode_text(arena, bytes, length);
    if (*length > 0 && text[*length - 1] == '\n') {
        *length -= *length > 1 && text[*length - 2] == '\r' ? 2 : 1;
    }
    return text;
}

enum exit_code secret_read(const struct invocation *invocation,
                           const char *source, const char *path,
                           const char **out)
{
    char *const bytes = lq_alloc(invocation->arena, FILE_MAX_BYTES);
    size_t length = 0;
    const char *text = NULL;
    const char *fault = NULL;

    if (!bytes) {
        return command_out_of_memory(invocation);
    }
    if (!slurp(path, bytes, FILE_MAX_BYTES, &length)) {
        report_error(&invocation->reporter, "%s: cannot read '%s': %s", source,
                     words_shown(invocation->arena, path), strerror(errno));
        return EXIT_FAILED;
    }
    text = decode(invocation->arena, bytes, &length);
    text = lq_copy(invocation->arena, text, length);
    if (invocation->arena->failed) {
        return command_out_of_memory(invocation);
    }
    fault = fault_of(text, length);
    if (fault) {
        report_error(&invocation->reporter, "%s: '%s' %s", source,
                     words_shown(invocation->arena, path), fault);
        return EXIT_INVALID;
    }
    warn_addition(invocation, source, path, text);
    *out = text;
    return EXIT_DONE;
}

static enum exit_code read_variable(const struct invocation *invocation,
                                    const char *source, const char *name,
                                    const char **out)
{
    const char *const value = getenv(name);

    if (!value || !*value) {
        report_error(&invocation->reporter,
                     "%s: the environment variable '%s' is %s", source,
                     words_shown(invocation->arena, name),
                     value ? "empty" : "not set");
        return EXIT_INVALID;
    }
    *out = value;
    return EXIT_DONE;
}

enum exit_code secret_resolve(const struct invocation *invocation,
                              const struct lilyq_setting *setting,
                              const char **out)
{
    switch (setting->kind) {
    case LILYQ_SETTING_ABSENT:
    case LILYQ_SETTING_TEXT:
        break;
    case LILYQ_SETTING_VARIABLE:
        return read_variable(invocation, setting->place, setting->text, out);
    case LILYQ_SETTING_FILE:
        return secret_read(invocation, setting->place, setting->text, out);
    }
    *out = setting->text;
    return EXIT_DONE;
}

bool secret_is_missing(const struct lilyq_setting *setting)
{
    struct stat file;

    if (setting->kind == LILYQ_SETTING_VARIABLE) {
        const char *const value = getenv(setting->text);

        return !value || !*value;
    }
    return setting->kind == LILYQ_SETTING_FILE &&
           (access(setting->text, R_OK) != 0 ||
            stat(setting->text, &file) != 0 || S_ISDIR(file.st_mode) ||
            (S_ISREG(file.st_mode) && file.st_size == 0));
}

/* Those that would leave a terminal without echo. */
static const int signals[] = {SIGHUP, SIGINT, SIGQUIT, SIGTERM, SIGTSTP};

#define SIGNAL_COUNT (sizeof(signals) / sizeof(signals[0]))
#define SLICE_MILLIS 50 /* how soon a signal is noticed */

static void hold_signals(sigset_t *before)
{
    sigset_t held;

    (void)sigemptyset(&held);
    for (size_t i = 0; i < SIGNAL_COUNT; ++i) {
        (void)sigaddset(&held, signals[i]);
    }
    (void)sigprocmask(SIG_BLOCK, &held, before);
}

static bool is_signalled(void)
{
    sigset_t pending;
    bool any = false;

    (void)sigpending(&pending);
    for (size_t i = 0; i < SIGNAL_COUNT; ++i) {
        any = any || sigismember(&pending, signals[i]) == 1;
    }
    return any;
}

/* Reads what is typed in a line; -1: a signal came first. */
static ssize_t read_typed(char *bytes, size_t size)
{
    struct pollfd input = {.fd = STDIN_FILENO, .events = POLLIN};

    while (poll(&input, 1, SLICE_MILLIS) != 1) {
        if (is_signalled()) {
            return -1;
        }
    }
    return read(STDIN_FILENO, bytes, size);
}

/*
 * Asks, and reads the answer without showing it. Signals are held meanwhile:
 * one that ends or stops the program does so once the terminal is as it was.
 */
static ssize_t read_hidden(const char *question, char *bytes, size_t size)
{
    struct termios shown;
    struct termios hidden;
    sigset_t before;
    ssize_t length = 0;

    hold_signals(&before);
    if (tcgetattr(STDIN_FILENO, &shown) == 0) {
        hidden = shown;
        hidden.c_lflag &= ~(tcflag_t)ECHO;
        (void)tcsetattr(STDIN_FILENO, TCSAFLUSH, &hidden);
        (void)fputs(question, stderr);
        (void)fflush(stderr);
        length = read_typed(bytes, size);
        (void)tcsetattr(STDIN_FILENO, TCSAFLUSH, &shown);
        (void)fputc('\n', stderr);
    }
    (void)sigprocmask(SIG_SETMASK, &before, NULL);
    return length;
}

const char *secret_ask(struct lq_arena *arena, const char *question)
{
    char typed[TYPED_MAX_BYTES] = {0};
    ssize_t length = -1;

    if (!isatty(STDIN_FILENO) || !isatty(STDERR_FILENO)) {
        return NULL;
    }
    while (length < 0) { /* again after a signal that only stopped it */
        length = read_hidden(question, typed, sizeof(typed));
    }
    length -= length > 0 && typed[length - 1] == '\n';
    return length > 0 ? lq_strndup(arena, typed, (size_t)length) : NULL;
}
