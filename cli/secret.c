#include "secret.h"

#include "core/base/encoding.h"
#include "core/base/stream.h"
#include "core/base/text.h"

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

/* What an editor may have added unseen to a secret, which is not empty. */
static const char *find_addition(const char *secret)
{
    const char last = secret[strlen(secret) - 1];

    if (last == ' ' || last == '\t') {
        return "ends in a space or tab";
    }
    if (strchr(secret, '\n')) {
        return "has more than one line";
    }
    return last == '\r' ? "ends in a carriage return (CR)" : NULL;
}

enum exit_code secret_read(const struct invocation *invocation,
                           const char *source, const char *path,
                           const char **out)
{
    struct lq_arena *const arena = invocation->arena;
    const struct lq_kept_input *const kept =
        lq_read_once(path, FILE_MAX_BYTES, arena);

    if (!kept) {
        return command_out_of_memory(invocation);
    }
    path = kept->path;
    if (kept->error && kept->error != EFBIG) {
        report_error(invocation, "%s: cannot read '%s': %s", source,
                     lq_shown(arena, path), strerror(kept->error));
        return EXIT_FAILED;
    }
    size_t length = kept->error ? 0 : kept->length;
    const char *text =
        length ? lq_decode_text(arena, (const char *)kept->bytes, &length) : "";
    if (length > 0 && text[length - 1] == '\n') {
        length -= length > 1 && text[length - 2] == '\r' ? 2 : 1;
    }
    text = lq_strndup(arena, text, length);
    if (arena->failed) {
        return command_out_of_memory(invocation);
    }
    if (length == 0 || length > SECRET_MAX_BYTES || strlen(text) < length) {
        return command_refuse(invocation, "%s: '%s' %s", source, path,
                              kept->error || length > SECRET_MAX_BYTES
                                  ? "is larger than 64 KiB"
                              : length == 0 ? "is empty"
                                            : "contains a NUL byte");
    }
    if (find_addition(text)) {
        report_warning(invocation, "%s: '%s' %s, which is sent as part of it",
                       source, lq_shown(arena, path), find_addition(text));
    }
    *out = text;
    return EXIT_DONE;
}

enum exit_code secret_resolve(const struct invocation *invocation,
                              const struct lilyq_setting *setting,
                              const char **out)
{
    const char *value = setting->text;

    if (setting->kind == LILYQ_SETTING_FILE) {
        return secret_read(invocation, setting->place, setting->text, out);
    }
    if (setting->kind == LILYQ_SETTING_VARIABLE) {
        value = getenv(setting->text);
        if (!value || !*value) {
            return command_refuse(
                invocation, "%s: the environment variable '%s' is %s",
                setting->place, setting->text, value ? "empty" : "not set");
        }
    }
    *out = value;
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
           !lq_is_stream(setting->text) &&
           (access(setting->text, R_OK) != 0 ||
            stat(setting->text, &file) != 0 || S_ISDIR(file.st_mode) ||
            (S_ISREG(file.st_mode) && file.st_size == 0));
}

/* Those that would leave a terminal without echo. */
static const int signals[] = {SIGHUP, SIGINT, SIGQUIT, SIGTERM, SIGTSTP};

#define SIGNAL_COUNT LQ_COUNT_OF(signals)
#define SLICE_MILLIS 50 /* how soon a signal is noticed */

/* Reads what is typed in a line; -1: a signal came first. */
static ssize_t read_typed(char *bytes, size_t size)
{
    struct pollfd input = {.fd = fileno(report_keyboard()), .events = POLLIN};

    while (poll(&input, 1, SLICE_MILLIS) != 1) {
        sigset_t pending;

        (void)sigpending(&pending);
        for (size_t i = 0; i < SIGNAL_COUNT; ++i) {
            if (sigismember(&pending, signals[i]) == 1) {
                return -1;
            }
        }
    }
    return read(input.fd, bytes, size);
}

/*
 * Asks, and reads the answer without showing it. Signals are held meanwhile:
 * one that ends or stops the program does so once the terminal is as it was.
 */
static ssize_t read_hidden(const char *question, char *bytes, size_t size)
{
    struct termios shown;
    struct termios hidden;
    sigset_t held;
    sigset_t before;
    const int keyboard = fileno(report_keyboard());
    ssize_t length = 0;

    (void)sigemptyset(&held);
    for (size_t i = 0; i < SIGNAL_COUNT; ++i) {
        (void)sigaddset(&held, signals[i]);
    }
    (void)sigprocmask(SIG_BLOCK, &held, &before);
    if (tcgetattr(keyboard, &shown) == 0) {
        hidden = shown;
        hidden.c_lflag &= ~(tcflag_t)ECHO;
        (void)tcsetattr(keyboard, TCSAFLUSH, &hidden);
        (void)fputs(question, stderr);
        (void)fflush(stderr);
        length = read_typed(bytes, size);
        (void)tcsetattr(keyboard, TCSAFLUSH, &shown);
        (void)fputc('\n', stderr);
    }
    (void)sigprocmask(SIG_SETMASK, &before, NULL);
    return length;
}

const char *secret_ask(struct lq_arena *arena, const char *question)
{
    char typed[TYPED_MAX_BYTES] = {0};
    ssize_t length = -1;

    if (!isatty(fileno(report_keyboard())) || !isatty(STDERR_FILENO)) {
        return NULL;
    }
    while (length < 0) { /* again after a signal that only stopped it */
        length = read_hidden(question, typed, sizeof(typed));
    }
    length -= length > 0 && typed[length - 1] == '\n';
    return length > 0 ? lq_strndup(arena, typed, (size_t)length) : NULL;
}
