#include "messages/dlq/audit.h"

#include "core/base/clock.h"
#include "core/base/quantity.h"
#include "core/json/dump.h"

#include <errno.h>
#include <fcntl.h>
#include <pwd.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/utsname.h>
#include <time.h>
#include <unistd.h>

#define SYNC_MILLIS 1000
#define LOCK_MILLIS 10000
#define TAIL_BYTES ((size_t)8 * 1024)
#define BEGIN "{\"time\":\"" /* of each line */

/* What is not in the file yet. */
struct note {
    enum lq_fate fate;
    size_t first;
    size_t count;
    int64_t unix_millis;
    const char *result;
};

/* Like lq_json_with(), for a text; an empty or missing one is null. */
static json_t *with_text(json_t *object, const char *key, const char *text)
{
    return lq_json_with(object, key,
                        lq_json_string(text && *text ? text : NULL));
}

/* The members that all lines of a run have, as an object without its braces. */
static const char *describe(const struct lq_run *run, struct lq_arena *arena)
{
    const struct passwd *const user = getpwuid(getuid());
    char login[256] = "";
    struct utsname host;
    json_t *who = json_object();
    const char *text = NULL;

    who = with_text(who, "run", run->id);
    who = with_text(who, "verb", run->verb);
    who = lq_json_with(who, "queue",
                       lq_json_string(run->queue ? run->queue : ""));
    who = with_text(who, "dead_letter_queue", run->dead_letter_queue);
    who = with_text(who, "exchange", run->exchange);
    who = with_text(who, "routing_key", run->routing_key);
    /* sudo changes the user, not the login */
    who = with_text(who, "user",
                    user ? user->pw_name
                         : lq_format(arena, "%ld", (long)getuid()));
    who = with_text(who, "login",
                    getlogin_r(login, sizeof(login)) ? NULL : login);
    who = with_text(who, "host", uname(&host) < 0 ? NULL : host.nodename);
    who = with_text(who, "broker", run->broker);
    who = with_text(who, "vhost", run->vhost);
    who = with_text(who, "broker_user", run->broker_user);
    text = lq_json_print(who, JSON_COMPACT, arena);
    return *text ? lq_strndup(arena, text + 1, strlen(text) - 2) : text;
}

/* Checks that the file is a regular one, and an audit or empty. */
static enum lq_status check_file(const struct lq_log *log)
{
    char begin[LQ_ENCODING_MAX_BYTES + sizeof(BEGIN)] = "";
    const char *text = NULL;
    size_t length = 0;
    struct stat info;
    ssize_t count = 0;

    if (fstat(log->file, &info) == 0 && !S_ISREG(info.st_mode)) {
        return lq_error(log->diags, NULL,
                        "'%s' cannot be an audit: it is not a regular file",
                        log->shown);
    }
    count = pread(log->file, begin, sizeof(begin), 0);
    if (count < 0) {
        return lq_log_fail(log, "read");
    }
    length = (size_t)count;
    text = lq_decode_text(log->diags->arena, begin, &length);
    if (memcmp(text, BEGIN, lq_min_size(length, strlen(BEGIN))) != 0) {
        return lq_error(log->diags, NULL, "'%s' is not an audit", log->shown);
    }
    return LQ_OK;
}

enum lq_status lq_audit_open(struct lq_audit *audit, const char *path,
                             const struct lq_run *run, struct lq_diags *diags)
{
    enum lq_status status = LQ_OK;

    audit->length = -1;
    audit->sync_due = 0;
    lq_arena_init(&audit->arena);
    lq_array_init(&audit->notes, sizeof(struct note));
    audit->who = describe(run, diags->arena);
    status = lq_log_open(&audit->log, path, LQ_LOG_ANY, diags);
    return lq_arena_status(diags->arena,
                           status == LQ_OK ? check_file(&audit->log) : status);
}

void lq_audit_close(struct lq_audit *audit)
{
    lq_log_close(&audit->log);
    lq_arena_free(&audit->arena);
}

enum lq_status lq_audit_note(struct lq_audit *audit, enum lq_fate fate,
                             const char *result, size_t first, size_t count)
{
    const struct note note = {fate, first, count, lq_unix_millis(), result};

    return lq_array_add(&audit->notes, &note, &audit->arena) ? LQ_OK : LQ_NOMEM;
}

/* Hashes the last line of what the file ends with; false when it is longer. */
static bool hash_tail(struct lq_audit *audit, const char *tail, size_t length,
                      bool all)
{
    size_t end = length - (length > 0 && tail[length - 1] == '\n');
    size_t start = end;
    struct lq_bytes line;

    while (start > 0 && tail[start - 1] != '\n') {
        --start;
    }
    /* the line as lq_log_lines_next() reads it */
    if (start == 0 && all) {
        start = lq_encoding_detect(tail, end).mark_bytes;
    }
    end -= end > start && tail[end - 1] == '\r';
    line = (struct lq_bytes){(const uint8_t *)tail + start, end - start};
    lq_sha256(&line, 1, audit->last);
    return start > 0 || all;
}

/*
 * Finds the hash of the last line, which another run may have added. `*torn` is
 * whether that line has no end, because its writer died.
 */
static enum lq_status find_last(struct lq_audit *audit, bool *torn)
{
    struct stat info;
    size_t length = 0;
    char *tail = NULL;

    *torn = false;
    if (fstat(audit->log.file, &info)) {
        return lq_log_fail(&audit->log, "read");
    }
    if (info.st_size == audit->length) {
        return LQ_OK;
    }
    audit->length = info.st_size;
    audit->last[0] = '\0';
    for (bool found = info.st_size == 0; !found;) {
        length = length > 0 ? length * 2 : TAIL_BYTES;
        length = (off_t)length < info.st_size ? length : (size_t)info.st_size;
        tail = lq_alloc(&audit->arena, length);
        if (!tail) {
            return LQ_NOMEM;
        }
        if (pread(audit->log.file, tail, length,
                  info.st_size - (off_t)length) != (ssize_t)length) {
            return lq_log_fail(&audit->log, "read");
        }
        *torn = tail[length - 1] != '\n';
        found = hash_tail(audit, tail, length, (off_t)length == info.st_size);
    }
    return lq_arena_status(&audit->arena, LQ_OK);
}

/*
 * Adds a line about some letters; `brief` describes the only one, or is NULL.
 * verify.c relies on "previous" being its last member.
 */
static void add_line(struct lq_audit *audit, struct lq_buffer *lines,
                     const struct note *note, const struct lq_brief *brief)
{
    const size_t start = lines->length;
    const json_int_t first = (json_int_t)note->first;
    char time[LQ_TIME_TEXT] = "";
    json_t *own = NULL;
    struct lq_bytes line;

    (void)lq_time_text(note->unix_millis, time);
    own =
        json_pack("{s:s, s:s, s:I, s:I}", "time", time, "result", note->result,
                  "first", first + 1, "last", first + (json_int_t)note->count);
    own = brief ? lq_line_with_brief(own, brief) : own;
    lq_json_dump(lines, own, JSON_COMPACT);
    json_decref(own);
    if (lines->failed) {
        return;
    }
    lines->bytes[lines->length - 1] = ',';
    lq_buffer_add(lines, audit->who);
    lq_buffer_add(lines,
                  *audit->last ? ",\"previous\":\"" : ",\"previous\":null");
    lq_buffer_add(lines, audit->last);
    lq_buffer_add(lines, *audit->last ? "\"}\n" : "}\n");
    if (!lines->failed) {
        line = (struct lq_bytes){(const uint8_t *)lines->bytes + start,
                                 lines->length - start - 1};
        lq_sha256(&line, 1, audit->last);
    }
}

/* Adds the lines to the file, which nobody else writes to meanwhile. */
static enum lq_status append(struct lq_audit *audit,
                             const struct lq_brief *briefs)
{
    const struct note *const notes = audit->notes.items;
    struct lq_buffer lines;
    bool torn = false;
    enum lq_status status = find_last(audit, &torn);

    if (status != LQ_OK) {
        return status;
    }
    lq_buffer_init(&lines, &audit->arena);
    if (torn) {
        lq_buffer_add(&lines, "\n");
    }
    for (size_t i = 0; i < audit->notes.count; ++i) {
        struct note one = notes[i];

        if (one.fate == LQ_FATE_INTENDED || !briefs) {
            add_line(audit, &lines, &one, NULL);
            continue;
        }
        for (one.count = 1; one.first < notes[i].first + notes[i].count;
             ++one.first) {
            add_line(audit, &lines, &one, &briefs[one.first]);
        }
    }
    status = lq_arena_status(&audit->arena, LQ_OK);
    if (status == LQ_OK) {
        status = lq_log_write(&audit->log, lines.bytes, lines.length);
    }
    audit->length += status == LQ_OK ? (off_t)lines.length : 0;
    return status;
}

static int set_lock(const struct lq_audit *audit, int how, struct flock *lock)
{
    int result = 0;

    do {
        result = fcntl(audit->log.file, how, lock);
    } while (result && errno == EINTR);
    return result;
}

/* Keeps other runs from writing: each holds the lock for a moment only. */
static enum lq_status take_lock(const struct lq_audit *audit)
{
    const uint64_t patience = lq_now_millis() + LOCK_MILLIS;
    struct flock lock = {.l_type = F_WRLCK, .l_whence = SEEK_SET};

    while (set_lock(audit, F_SETLK, &lock)) {
        if (errno != EACCES && errno != EAGAIN) {
            return lq_log_fail(&audit->log, "lock");
        }
        if (lq_now_millis() <= patience) {
            lq_sleep(2);
            continue;
        }
        if (set_lock(audit, F_GETLK, &lock) || lock.l_type == F_UNLCK) {
            return lq_log_fail(&audit->log, "lock");
        }
        (void)lq_error(audit->log.diags, NULL,
                       "cannot write '%s': process %ld has locked it",
                       audit->log.shown, (long)lock.l_pid);
        return LQ_IO;
    }
    return LQ_OK;
}

enum lq_status lq_audit_write(struct lq_audit *audit,
                              const struct lq_brief *briefs, bool now)
{
    struct flock unlock = {.l_type = F_UNLCK, .l_whence = SEEK_SET};
    enum lq_status status = audit->notes.count > 0 ? take_lock(audit) : LQ_OK;

    if (status == LQ_OK && audit->notes.count > 0) {
        status = append(audit, briefs);
        (void)set_lock(audit, F_SETLK, &unlock);
    }
    if (status != LQ_OK) {
        return status;
    }
    lq_arena_free(&audit->arena);
    lq_array_init(&audit->notes, sizeof(struct note));
    if (!now && lq_now_millis() < audit->sync_due) {
        return LQ_OK;
    }
    audit->sync_due = lq_now_millis() + SYNC_MILLIS;
    return lq_log_sync(&audit->log);
}

void lq_audit_save_outcomes(const struct lq_audit *audit,
                            struct lq_journal *journal)
{
    const struct note *const notes = audit->notes.items;

    for (size_t i = 0; i < audit->notes.count; ++i) {
        const struct note *const note = &notes[i];

        if (note->fate != LQ_FATE_INTENDED &&
            (lq_journal_note(journal, note->fate, note->first, note->count) !=
                 LQ_OK ||
             lq_journal_note(journal, LQ_FATE_UNAUDITED, note->first,
                             note->count) != LQ_OK)) {
            return;
        }
    }
    lq_arena_note(journal->log.diags->arena, lq_log_sync(&journal->log));
}
