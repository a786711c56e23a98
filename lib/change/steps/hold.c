#include "change/steps/hold.h"

#include "broker/http/codes.h"
#include "broker/read/cluster.h"
#include "core/base/buffer.h"
#include "core/base/clock.h"
#include "core/base/hooks.h"
#include "core/base/quantity.h"
#include "core/base/text.h"

#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

#define TIMEOUT_SECONDS 30 /* for the first line, and for the release */
#define POLL_MILLIS 10
#define ALARM_POLL_MILLIS 200
#define SIGNAL_COUNT 65
/* Descriptors are numbered from the lowest, and their limit may be 2^30. */
#define DESCRIPTOR_COUNT 16384
#define ERROR_BYTES 300 /* the end of the command's stderr that is quoted */
#define EXIT_NOT_RUN 127

static void enter(struct lq_hold *hold, enum lq_hold_state state)
{
    hold->state = state;
    hold->since = lq_now_millis();
}

static bool is_overdue(const struct lq_hold *hold)
{
    return lq_now_millis() - hold->since > TIMEOUT_SECONDS * UINT64_C(1000);
}

/* In the child, which may call only functions that are async-signal-safe. */
static _Noreturn void run_command(const char *command, int streams[3])
{
    sigset_t none;

    (void)setsid();
    for (int number = 1; number < SIGNAL_COUNT; ++number) {
        (void)signal(number, SIG_DFL);
    }
    (void)sigemptyset(&none);
    (void)sigprocmask(SIG_SETMASK, &none, NULL);
    /* a stream may have the number that another is to get */
    for (int i = 0; i < 3; ++i) {
        streams[i] = fcntl(streams[i], F_DUPFD, 3);
    }
    for (int i = 0; i < DESCRIPTOR_COUNT; ++i) {
        (void)(i < 3 ? dup2(streams[i], i) : close(i));
    }
    (void)execl("/bin/sh", "sh", "-c", command, (char *)NULL);
    _exit(EXIT_NOT_RUN);
}

static void close_files(struct lq_hold *hold)
{
    if (hold->output) {
        (void)fclose(hold->output);
    }
    if (hold->errors) {
        (void)fclose(hold->errors);
    }
    hold->output = hold->errors = NULL;
}

enum lq_status lq_hold_start(struct lq_hold *hold, struct lq_session *session)
{
    int ends[2] = {-1, -1};

    hold->output = tmpfile();
    hold->errors = tmpfile();
    hold->pid = hold->output && hold->errors && pipe(ends) == 0 &&
                        fcntl(ends[1], F_SETFD, FD_CLOEXEC) == 0
                    ? fork()
                    : -1;
    if (hold->pid == 0) {
        run_command(hold->command, (int[]){ends[0], fileno(hold->output),
                                           fileno(hold->errors)});
    }
    const int error = errno;
    (void)close(ends[0]);
    hold->input = ends[1];
    hold->is_alarm = false;
    if (hold->pid > 0) {
        enter(hold, LQ_HOLD_STARTING);
        return LQ_OK;
    }
    hold->pid = 0;
    (void)close(hold->input);
    close_files(hold);
    return lq_session_refuse(session,
                             "cannot start the command of '--hold-publishers', "
                             "or make temporary files for its output: %s",
                             strerror(error));
}

void lq_hold_release(struct lq_hold *hold)
{
    if (hold->state == LQ_HOLD_STARTING ||
        (hold->state == LQ_HOLD_ON && hold->missing.count == 0)) {
        (void)close(hold->input);
        enter(hold, LQ_HOLD_RELEASING);
    }
}

enum lq_status lq_hold_give_up(struct lq_hold *hold, struct lq_session *session)
{
    struct lq_buffer names = {.arena = session->diags->arena};

    for (size_t i = 0; i < hold->missing.count; ++i) {
        const struct lq_missing *const at = lq_array_at(&hold->missing, i);

        lq_buffer_add(&names,
                      lq_format(names.arena, "%s%s '%s'", i > 0 ? ", " : "",
                                at->is_exchange ? "exchange" : "queue",
                                at->name));
    }
    if (hold->missing.count == 0) {
        return LQ_OK;
    }
    hold->missing.count = 0;
    return lq_session_refuse(
        session,
        "the hold ends while %s may be missing, so what is "
        "sent there may be lost: stop the publishers "
        "until all is declared again",
        lq_buffer_text(&names));
}

void lq_hold_note(struct lq_hold *hold, struct lq_missing object,
                  bool is_missing, struct lq_arena *arena)
{
    struct lq_missing *const all = hold->missing.items;

    for (size_t i = hold->missing.count; i-- > 0;) {
        if (all[i].is_exchange == object.is_exchange &&
            lq_str_equal(all[i].name, object.name)) {
            all[i] = all[--hold->missing.count];
        }
    }
    hold->missing.item_size = sizeof(object);
    if (is_missing && hold->state == LQ_HOLD_ON) {
        lq_array_add(&hold->missing, &object, arena);
    }
}

enum lq_status lq_hold_find_declared(struct lq_hold *hold,
                                     struct lq_session *session)
{
    enum lq_status status = lq_hold_poll(hold, session);

    for (size_t i = hold->missing.count; i-- > 0 && status == LQ_OK;) {
        const struct lq_missing *const at = lq_array_at(&hold->missing, i);
        struct lq_queue_stats stats = {.exists = false};

        if (!at->is_exchange) {
            status = lq_queue_stats_read(session, at->name, &stats);
        }
        if (stats.exists) {
            lq_hold_note(hold, *at, false, session->diags->arena);
        }
    }
    return status;
}

enum lq_status lq_hold_is_alarm(struct lq_session *session, bool *out)
{
    struct lq_response response = {.status = 0};
    const enum lq_status status =
        session->management
            ? lq_management_get(session->management, "health/checks/alarms",
                                &response)
            : LQ_OK;

    *out = status == LQ_OK && response.status == HTTP_UNAVAILABLE;
    return status;
}

static bool has_printed_line(const struct lq_hold *hold)
{
    char bytes[BUFSIZ];
    ssize_t count = 0;

    for (off_t at = 0;
         (count = pread(fileno(hold->output), bytes, sizeof(bytes), at)) > 0;
         at += count) {
        if (memchr(bytes, '\n', (size_t)count)) {
            return true;
        }
    }
    return false;
}

/*
 * The command's last line on stderr as a clause, or "". A shell may quote the
 * command there, so a line with the command or the password is left out.
 */
static const char *last_error(const struct lq_hold *hold,
                              const struct lq_session *session)
{
    const char *const password = session->connection.password;
    const int file = fileno(hold->errors);
    const off_t size = lseek(file, 0, SEEK_END);
    char bytes[ERROR_BYTES + 1] = "";
    ssize_t count = pread(file, bytes, ERROR_BYTES,
                          size > ERROR_BYTES ? size - ERROR_BYTES : 0);

    while (count > 0 && bytes[count - 1] == '\n') {
        bytes[--count] = '\0';
    }
    const char *const end = strrchr(bytes, '\n');
    const char *const line = end ? end + 1 : bytes;

    return !*line || (!end && size > ERROR_BYTES) ||
                   strstr(line, hold->command) ||
                   (password && *password && strstr(line, password))
               ? ""
               : lq_format(session->diags->arena, " (it said: %s)", line);
}

/* Gives up on the command, which `what` and `advice` describe. */
static enum lq_status fail(struct lq_hold *hold, struct lq_session *session,
                           const char *what, const char *advice)
{
    bool is_alarm = false;

    ++hold->failures;
    (void)lq_hold_give_up(hold, session);
    lq_hold_release(hold);
    const enum lq_status status =
        hold->pid ? LQ_OK : lq_hold_is_alarm(session, &is_alarm);

    (void)lq_session_refuse(
        session, "the command of '--hold-publishers' %s%s: %s", what,
        last_error(hold, session),
        is_alarm ? "the broker still has an alarm, which blocks all "
                   "publishers; 'rabbitmq-diagnostics alarms' says which to "
                   "clear"
                 : advice);
    close_files(hold);
    enter(hold, LQ_HOLD_OFF);
    return lq_worse(status, LQ_REFUSED);
}

/*
 * Sets `pid` to 0 if the command has ended. Returns its exit status as a shell
 * would, or 0 if there is none, as in a process that ignores SIGCHLD.
 */
static int reap(struct lq_hold *hold)
{
    int status = 0;

    if (hold->pid && waitpid(hold->pid, &status, WNOHANG) != 0) {
        hold->pid = 0;
    }
    return WIFSIGNALED(status) ? 128 + WTERMSIG(status) : WEXITSTATUS(status);
}

/* Updates `is_alarm`, unless that was done just now in this state. */
static enum lq_status read_alarm(struct lq_hold *hold,
                                 struct lq_session *session)
{
    if (hold->asked_at > hold->since &&
        lq_now_millis() - hold->asked_at < ALARM_POLL_MILLIS) {
        return LQ_OK;
    }
    hold->asked_at = lq_now_millis();
    return lq_hold_is_alarm(session, &hold->is_alarm);
}

/* An alarm ends with its node, or when somebody else clears it. */
static enum lq_status poll_hold(struct lq_hold *hold,
                                struct lq_session *session)
{
    const bool had_alarm = hold->is_alarm;
    /* a rollback without the API cannot tell */
    const enum lq_status status =
        session->management ? read_alarm(hold, session) : LQ_OK;

    if (status != LQ_OK) {
        lq_hold_release(hold);
        return status;
    }
    hold->was_alarm |= hold->is_alarm;
    return had_alarm && !hold->is_alarm
               ? fail(hold, session, "has lost its alarm during the hold",
                      "let nothing else clear it, such as another run")
               : LQ_OK;
}

static enum lq_status poll_release(struct lq_hold *hold,
                                   struct lq_session *session)
{
    enum lq_status status = LQ_OK;

    if (hold->pid) {
        hold->is_alarm = true; /* until the broker is asked */
    } else {
        status = read_alarm(hold, session);
    }
    if (!hold->is_alarm) {
        close_files(hold);
        enter(hold, LQ_HOLD_OFF);
        lq_hooks_notice(session->hooks, "publishers are released");
    } else if (is_overdue(hold)) {
        struct lq_arena *const arena = session->diags->arena;

        status =
            fail(hold, session,
                 lq_format(arena, "has not released the publishers within %d s",
                           TIMEOUT_SECONDS),
                 lq_format(arena,
                           "release them by hand; the command must end when "
                           "its input ends, and still runs as process %ld",
                           (long)hold->pid));
    }
    return status;
}

enum lq_status lq_hold_poll(struct lq_hold *hold, struct lq_session *session)
{
    struct lq_arena *const arena = session->diags->arena;

    if (hold->state == LQ_HOLD_OFF) {
        return LQ_OK;
    }
    const int code = reap(hold);
    if (hold->state == LQ_HOLD_RELEASING) {
        return code == 0 ? poll_release(hold, session)
                         : fail(hold, session,
                                lq_format(arena,
                                          "failed with status %d when it was "
                                          "to release the publishers",
                                          code),
                                "check that they are released");
    }
    if (!hold->pid) {
        return fail(hold, session,
                    lq_format(arena, "ended with status %d %s", code,
                              has_printed_line(hold)
                                  ? "while it was to hold the publishers"
                                  : "before it printed a line"),
                    "it must hold them, print a line, and run until its input "
                    "ends");
    }
    if (hold->state == LQ_HOLD_ON) {
        return poll_hold(hold, session);
    }
    if (has_printed_line(hold)) {
        enter(hold, LQ_HOLD_ON);
        lq_hooks_notice(session->hooks, "publishers are held");
    } else if (is_overdue(hold)) {
        return fail(hold, session,
                    lq_format(arena, "has printed no line within %d s",
                              TIMEOUT_SECONDS),
                    lq_format(arena,
                              "it must print and flush one once it holds the "
                              "publishers; process %ld is left to release them",
                              (long)hold->pid));
    }
    return LQ_OK;
}

enum lq_status lq_hold_begin(struct lq_hold *hold, struct lq_session *session)
{
    enum lq_status status = hold->state == LQ_HOLD_OFF
                                ? lq_hold_start(hold, session)
                                : lq_hold_poll(hold, session);

    while (status == LQ_OK && hold->state == LQ_HOLD_STARTING) {
        status = lq_session_sleep(session, POLL_MILLIS);
        status = status == LQ_OK ? lq_hold_poll(hold, session) : status;
    }
    return status;
}

static void note_queue(struct lq_hold *hold, const struct lq_deletion *deletion,
                       bool is_missing, const struct lq_session *session)
{
    lq_hold_note(hold, (struct lq_missing){.name = deletion->depth->queue},
                 is_missing, session->diags->arena);
}

enum lq_status lq_hold_replace(struct lq_hold *hold, struct lq_session *session,
                               struct lq_deletion *deletions, size_t count,
                               size_t together)
{
    enum lq_status status = lq_hold_poll(hold, session);

    if (status != LQ_OK || (hold->command && hold->state != LQ_HOLD_ON)) {
        return lq_worse(status, LQ_REFUSED);
    }
    status = lq_deletions_take(session, deletions, count, together);
    /* the command may have ended while any of the queues was missing */
    for (const struct lq_deletion *at = deletions; at < deletions + count;
         ++at) {
        if (at->deleted || at->is_missing) {
            note_queue(hold, at, true, session);
        }
    }
    status = lq_worse(status, lq_hold_poll(hold, session));
    for (const struct lq_deletion *at = deletions; at < deletions + count;
         ++at) {
        if (at->deleted || at->is_missing) {
            note_queue(hold, at, at->is_missing || at->unverified, session);
        }
        if (at->replaced_at > 0 && lq_queue_is_quorum(at->replacement)) {
            hold->saved_at = at->replaced_at + LQ_QUORUM_SAVE_MILLIS;
        }
    }
    return status;
}

void lq_hold_defer_stop(struct lq_hold *hold, struct lq_session *session)
{
    if (hold->command && !hold->hooks) {
        hold->hooks = session->hooks;
        hold->unstoppable = *session->hooks;
        hold->unstoppable.stop = NULL;
        lq_session_use_hooks(session, &hold->unstoppable);
    }
}

/* Unlike lq_session_sleep(), it also waits once the connection is lost. */
static void pause_for(const struct lq_session *session, uint64_t millis)
{
    lq_consumer_heartbeat(session->consumer);
    lq_sleep(millis);
}

enum lq_status lq_hold_end(struct lq_hold *hold, struct lq_session *session)
{
    bool is_alarm = true;

    if (!hold->command) {
        return LQ_OK;
    }
    lq_hold_defer_stop(hold, session);
    while (hold->state == LQ_HOLD_ON && lq_now_millis() < hold->saved_at) {
        pause_for(session, POLL_MILLIS);
    }
    enum lq_status status = lq_hold_poll(hold, session);
    lq_hold_release(hold);
    while (hold->state == LQ_HOLD_RELEASING) {
        pause_for(session, POLL_MILLIS);
        status = lq_worse(status, lq_hold_poll(hold, session));
    }
    /* the alarm of a command that is only slow would make the rollback fail */
    while (hold->state == LQ_HOLD_OFF && hold->pid && is_alarm &&
           !is_overdue(hold)) {
        pause_for(session, ALARM_POLL_MILLIS);
        status = lq_worse(status, lq_hold_is_alarm(session, &is_alarm));
    }
    if (hold->state == LQ_HOLD_OFF) {
        (void)reap(hold);
        hold->pid = 0;
    }
    lq_session_use_hooks(session, hold->hooks);
    hold->hooks = NULL;
    return status;
}
