#include "messages/dlq/ledger.h"

#include "../format/wire.h"
#include "messages/dlq/audit.h"
#include "messages/dlq/verify.h"

#include <signal.h>
#include <stdio.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>

static const struct lq_run run = {
    .id = "11111111-1111-4111-8111-111111111111",
    .verb = "replay",
    .queue = "orders",
    .dead_letter_queue = "orders.dlq.v2",
    .exchange = "orders",
    .routing_key = "orders.created",
    .broker = "localhost:5672",
    .vhost = "/",
    .broker_user = "operator",
};

struct fixture {
    struct lq_arena arena;
    struct lq_diags diags;
    char folder[32];
    struct lq_ledger_files files;
    struct lq_ledger *ledger;
};

static struct wire wire;

static void add_letter(struct fixture *fixture, const char *body)
{
    struct lq_message message;
    struct lq_letter letter;

    put_headers(&wire);
    put_identity(&wire);
    put_text(&wire, LQ_REJECTION_CODE, "ORDER_UNKNOWN");
    put_end(&wire, 6);
    message = message_of(&wire, body);
    lq_letter_read(&message, "orders", &letter);
    assert_int_equal(lq_ledger_add(fixture->ledger, &letter, NULL), LQ_OK);
}

static void open_ledger(struct fixture *fixture, size_t letters)
{
    assert_int_equal(lq_ledger_open(&run, NULL, &fixture->files,
                                    &fixture->diags, &fixture->ledger),
                     LQ_OK);
    for (size_t i = 0; i < letters; ++i) {
        add_letter(fixture, "secret body");
    }
}

static void note(struct fixture *fixture, enum lq_fate fate, size_t first,
                 size_t count)
{
    assert_int_equal(lq_ledger_note(fixture->ledger, fate, first, count),
                     LQ_OK);
}

static void close_ledger(struct fixture *fixture)
{
    assert_int_equal(lq_ledger_close(fixture->ledger), LQ_OK);
    fixture->ledger = NULL;
}

/* All of a file, in the arena. */
static char *content(struct fixture *fixture, const char *path)
{
    FILE *const file = fopen(path, "r");
    char *const text = lq_alloc(&fixture->arena, 1 << 20);
    int closed = 0;

    assert_non_null(file);
    assert_non_null(text);
    (void)fread(text, 1, (1 << 20) - 1, file);
    closed = fclose(file);
    assert_int_equal(closed, 0);
    return text;
}

static size_t count_lines(const char *text)
{
    size_t count = 0;

    for (; *text; ++text) {
        count += *text == '\n';
    }
    return count;
}

static void add_to_file(const char *path, const char *text)
{
    FILE *const file = fopen(path, "a");
    int closed = 0;

    assert_non_null(file);
    assert_true(fputs(text, file) >= 0);
    closed = fclose(file);
    assert_int_equal(closed, 0);
}

/* Whether each line of an audit has the hash of the one before it. */
static void assert_chain(struct fixture *fixture, const char *path)
{
    char *const text = content(fixture, path);
    char previous[LQ_SHA256_TEXT] = "";

    for (char *line = strtok(text, "\n"); line; line = strtok(NULL, "\n")) {
        const struct lq_bytes bytes = lq_bytes_of(line);
        const char *const wanted =
            *previous
                ? lq_format(&fixture->arena, "\"previous\":\"%s\"}", previous)
                : "\"previous\":null}";

        if (strncmp(line, "{\"time\"", 7) == 0 &&
            line[bytes.length - 1] == '}') {
            assert_string_equal(line + bytes.length - strlen(wanted), wanted);
        }
        lq_sha256(&bytes, 1, previous);
    }
}

static void tells_what_became_of_each_letter(void **state)
{
    struct fixture *const fixture = *state;
    struct lq_past past;

    open_ledger(fixture, 5);
    note(fixture, LQ_FATE_INTENDED, 0, 4);
    assert_int_equal(lq_ledger_sync(fixture->ledger), LQ_OK);
    note(fixture, LQ_FATE_CONFIRMED, 0, 2);
    note(fixture, LQ_FATE_RETURNED, 2, 1);
    close_ledger(fixture);
    assert_int_equal(
        lq_journal_read(fixture->files.journal, false, &fixture->diags, &past),
        LQ_OK);
    assert_int_equal(past.letters.count, 5);
    assert_string_equal(past.run.id, run.id);
    assert_string_equal(past.run.verb, "replay");
    assert_string_equal(past.run.broker_user, "operator");
    assert_int_equal(lq_past_letter(&past, 0)->fate, LQ_FATE_CONFIRMED);
    assert_int_equal(lq_past_letter(&past, 1)->fate, LQ_FATE_CONFIRMED);
    assert_int_equal(lq_past_letter(&past, 2)->fate, LQ_FATE_RETURNED);
    assert_int_equal(lq_past_letter(&past, 3)->fate, LQ_FATE_INTENDED);
    assert_int_equal(lq_past_letter(&past, 4)->fate, LQ_FATE_WAITING);
    assert_string_equal(lq_past_letter(&past, 4)->brief.event_id, EVENT);
    assert_string_equal(lq_past_letter(&past, 4)->brief.reason,
                        "ORDER_UNKNOWN");
    assert_int_equal(strlen(lq_past_letter(&past, 4)->brief.digest), 64);
}

static void the_audit_has_a_line_a_letter_and_no_body(void **state)
{
    struct fixture *const fixture = *state;
    const char *text = NULL;

    open_ledger(fixture, 3);
    note(fixture, LQ_FATE_INTENDED, 0, 3);
    assert_int_equal(lq_ledger_sync(fixture->ledger), LQ_OK);
    text = content(fixture, fixture->files.audit);
    assert_int_equal(count_lines(text), 1);
    assert_non_null(
        strstr(text, "\"result\":\"intended\",\"first\":1,\"last\":3,\"run\""));
    note(fixture, LQ_FATE_CONFIRMED, 0, 3);
    close_ledger(fixture);
    text = content(fixture, fixture->files.audit);
    assert_int_equal(count_lines(text), 4);
    assert_non_null(strstr(
        text, "\"result\":\"confirmed\",\"first\":3,\"last\":3,\"event_id\":"
              "\"" EVENT "\",\"reason\":\"ORDER_UNKNOWN\",\"digest\":\""));
    assert_non_null(strstr(text, "\"broker_user\":\"operator\",\"previous\""));
    assert_null(strstr(text, "secret"));
    assert_null(strstr(content(fixture, fixture->files.journal), "secret"));
    assert_chain(fixture, fixture->files.audit);
}

static void only_the_owner_may_read_them(void **state)
{
    struct fixture *const fixture = *state;
    const mode_t before = umask(0);
    struct stat info;

    open_ledger(fixture, 0);
    (void)umask(before);
    assert_int_equal(stat(fixture->files.journal, &info), 0);
    assert_int_equal(info.st_mode & 0777, 0600);
    assert_int_equal(stat(fixture->files.audit, &info), 0);
    assert_int_equal(info.st_mode & 0777, 0600);
}

/* Two runs write to one audit in turns, and a third died in the middle. */
static void runs_share_an_audit(void **state)
{
    struct fixture *const fixture = *state;
    const struct lq_ledger_files others = {
        .journal = lq_format(&fixture->arena, "%s/other", fixture->folder),
        .audit = fixture->files.audit,
    };
    struct lq_ledger *other = NULL;

    open_ledger(fixture, 2);
    note(fixture, LQ_FATE_INTENDED, 0, 2);
    assert_int_equal(lq_ledger_sync(fixture->ledger), LQ_OK);
    assert_int_equal(
        lq_ledger_open(&run, NULL, &others, &fixture->diags, &other), LQ_OK);
    assert_int_equal(lq_ledger_note(other, LQ_FATE_INTENDED, 0, 9), LQ_OK);
    assert_int_equal(lq_ledger_sync(other), LQ_OK);
    add_to_file(fixture->files.audit, "{\"time\":\"2026");
    note(fixture, LQ_FATE_CONFIRMED, 0, 2);
    close_ledger(fixture);
    assert_int_equal(lq_ledger_close(other), LQ_OK);
    assert_int_equal(count_lines(content(fixture, others.audit)), 5);
    assert_chain(fixture, others.audit);
}

/* Writes to the audit, as a run of its own, until it is killed. */
static void write_for_ever(struct fixture *fixture, size_t number)
{
    const struct lq_ledger_files files = {
        .journal =
            lq_format(&fixture->arena, "%s/run%zu", fixture->folder, number),
        .audit = fixture->files.audit,
    };

    (void)unlink(files.journal);
    if (lq_ledger_open(&run, NULL, &files, &fixture->diags, &fixture->ledger) !=
        LQ_OK) {
        _exit(1);
    }
    add_letter(fixture, "");
    while (lq_ledger_note(fixture->ledger, LQ_FATE_CONFIRMED, 0, 1) == LQ_OK &&
           lq_ledger_sync(fixture->ledger) == LQ_OK) {
    }
    _exit(1);
}

static void runs_that_are_killed_leave_an_audit_that_is_sound(void **state)
{
    struct fixture *const fixture = *state;
    struct lq_verdict verdict;

    for (unsigned round = 0; round < 8; ++round) {
        const struct timespec pause = {.tv_nsec = 30000000 + round * 7654321};
        pid_t runs[3];

        for (size_t i = 0; i < COUNT(runs); ++i) {
            runs[i] = fork();
            assert_true(runs[i] >= 0);
            if (runs[i] == 0) {
                write_for_ever(fixture, i);
            }
        }
        (void)nanosleep(&pause, NULL);
        for (size_t i = 0; i < COUNT(runs); ++i) {
            int how = 0;

            assert_int_equal(kill(runs[i], SIGKILL), 0);
            assert_int_equal(waitpid(runs[i], &how, 0), runs[i]);
            assert_true(WIFSIGNALED(how));
        }
    }
    assert_int_equal(
        lq_verify(fixture->files.audit, NULL, &fixture->diags, &verdict),
        LQ_OK);
    assert_int_equal(verdict.audit.breaks, 0);
    assert_true(verdict.audit.lines > 8);
}

static void a_journal_goes_on_behind_what_is_whole(void **state)
{
    struct fixture *const fixture = *state;
    struct lq_past past;

    open_ledger(fixture, 2);
    note(fixture, LQ_FATE_INTENDED, 0, 2);
    close_ledger(fixture);
    add_to_file(fixture->files.journal, "{\"fate\":\"confirmed\",\"fir");
    assert_int_equal(
        lq_journal_read(fixture->files.journal, false, &fixture->diags, &past),
        LQ_OK);
    assert_int_equal(lq_ledger_open(&past.run, &past, &fixture->files,
                                    &fixture->diags, &fixture->ledger),
                     LQ_OK);
    note(fixture, LQ_FATE_LEFT, 1, 1);
    close_ledger(fixture);
    assert_non_null(strstr(
        content(fixture, fixture->files.audit),
        "\"result\":\"left\",\"first\":2,\"last\":2,\"event_id\":\"" EVENT));
    assert_int_equal(
        lq_journal_read(fixture->files.journal, false, &fixture->diags, &past),
        LQ_OK);
    assert_int_equal(lq_past_letter(&past, 0)->fate, LQ_FATE_INTENDED);
    assert_int_equal(lq_past_letter(&past, 1)->fate, LQ_FATE_LEFT);
}

static void a_whole_letter_can_be_had_back(void **state)
{
    static const struct lq_place nowhere;
    struct fixture *const fixture = *state;
    struct lq_log_lines lines;
    struct lq_letter_line line;

    fixture->files.whole = true;
    open_ledger(fixture, 1);
    close_ledger(fixture);
    lq_log_lines_open(&lines, fixture->files.journal, &fixture->diags);
    assert_true(lq_log_lines_next(&lines));
    assert_true(lq_log_lines_next(&lines));
    assert_true(lines.whole);
    assert_int_equal(
        lq_line_read((struct lq_bytes){(uint8_t *)lines.text, lines.length},
                     &nowhere, &fixture->diags, &line),
        LQ_OK);
    assert_true(line.has_message);
    assert_bytes(line.message.body, "secret body");
    assert_true(lq_bytes_equal(line.message.properties, bytes_of(&wire)));
    assert_false(lq_log_lines_next(&lines));
    assert_int_equal(lq_log_lines_close(&lines), LQ_OK);
}

/* Checks the last error: a path in quotes, and what is around it. */
static void says(struct fixture *fixture, const char *before, const char *path,
                 const char *after)
{
    const size_t count = fixture->diags.items.count;

    assert_true(count > 0);
    assert_string_equal(
        lq_diags_at(&fixture->diags, count - 1)->text,
        lq_format(&fixture->arena, "%s'%s'%s", before, path, after));
}

static void nothing_begins_without_its_record(void **state)
{
    struct fixture *const fixture = *state;
    struct lq_ledger_files files = fixture->files;

    add_to_file(files.journal, "precious");
    assert_int_equal(
        lq_ledger_open(&run, NULL, &files, &fixture->diags, &fixture->ledger),
        LQ_IO);
    assert_null(fixture->ledger);
    says(fixture, "cannot write ", files.journal, ": File exists");
    files.audit = files.journal;
    assert_int_equal(
        lq_ledger_open(&run, NULL, &files, &fixture->diags, &fixture->ledger),
        LQ_INVALID);
    says(fixture, "", files.audit, " is not an audit");
    files.audit = "/dev/null";
    assert_int_equal(
        lq_ledger_open(&run, NULL, &files, &fixture->diags, &fixture->ledger),
        LQ_INVALID);
    says(fixture, "", files.audit,
         " cannot be an audit: it is not a regular file");
    files.audit = "/nowhere/audit";
    assert_int_equal(
        lq_ledger_open(&run, NULL, &files, &fixture->diags, &fixture->ledger),
        LQ_IO);
    says(fixture, "cannot write ", files.audit, ": No such file or directory");
    assert_string_equal(content(fixture, files.journal), "precious");
}

/* The audit is the longer one, and reaches a limit to the size of files first.
 */
static void
the_journal_keeps_outcomes_that_the_audit_has_no_room_for(void **state)
{
    struct fixture *const fixture = *state;
    struct rlimit limit;
    struct rlimit before;
    struct lq_past past;

    open_ledger(fixture, 3);
    for (size_t i = 0; i < 20; ++i) {
        note(fixture, LQ_FATE_INTENDED, 0, 2);
    }
    assert_int_equal(lq_ledger_sync(fixture->ledger), LQ_OK);
    (void)signal(SIGXFSZ, SIG_IGN);
    assert_int_equal(getrlimit(RLIMIT_FSIZE, &before), 0);
    limit = before;
    limit.rlim_cur = strlen(content(fixture, fixture->files.audit));
    assert_int_equal(setrlimit(RLIMIT_FSIZE, &limit), 0);
    note(fixture, LQ_FATE_CONFIRMED, 0, 2);
    note(fixture, LQ_FATE_INTENDED, 2, 1);
    assert_int_equal(lq_ledger_sync(fixture->ledger), LQ_IO);
    assert_int_equal(setrlimit(RLIMIT_FSIZE, &before), 0);
    assert_int_equal(lq_ledger_close(fixture->ledger), LQ_IO);
    fixture->ledger = NULL;
    assert_int_equal(
        lq_journal_read(fixture->files.journal, false, &fixture->diags, &past),
        LQ_OK);
    assert_int_equal(lq_past_letter(&past, 1)->fate, LQ_FATE_CONFIRMED);
    assert_true(lq_past_letter(&past, 1)->unaudited);
    assert_int_equal(lq_past_letter(&past, 2)->fate, LQ_FATE_WAITING);
    assert_false(lq_past_letter(&past, 2)->unaudited);
}

/* A limit to the size of files is a disk that is full. */
static void a_full_disk_stops_the_run_and_leaves_no_half_line(void **state)
{
    struct fixture *const fixture = *state;
    const struct rlimit full = {.rlim_cur = 8192, .rlim_max = RLIM_INFINITY};
    struct rlimit before;
    struct lq_past past;
    enum lq_status status = LQ_OK;
    size_t noted = 0;

    open_ledger(fixture, 3);
    (void)signal(SIGXFSZ, SIG_IGN);
    assert_int_equal(getrlimit(RLIMIT_FSIZE, &before), 0);
    assert_int_equal(setrlimit(RLIMIT_FSIZE, &full), 0);
    while (status == LQ_OK) {
        note(fixture, LQ_FATE_INTENDED, 0, 3);
        status = lq_ledger_sync(fixture->ledger);
        noted += status == LQ_OK;
        assert_true(noted < 1000);
    }
    assert_int_equal(setrlimit(RLIMIT_FSIZE, &before), 0);
    assert_int_equal(status, LQ_IO);
    assert_int_equal(lq_ledger_note(fixture->ledger, LQ_FATE_LEFT, 0, 1),
                     LQ_IO);
    assert_int_equal(lq_ledger_close(fixture->ledger), LQ_IO);
    fixture->ledger = NULL;
    assert_int_equal(count_lines(content(fixture, fixture->files.audit)),
                     noted);
    assert_chain(fixture, fixture->files.audit);
    assert_int_equal(
        lq_journal_read(fixture->files.journal, false, &fixture->diags, &past),
        LQ_OK);
}

static void reads_no_journal_that_is_none(void **state)
{
    static const char *const texts[] = {"", "{}\n", "[queue:a]\n",
                                        "{\"format\""};
    struct fixture *const fixture = *state;
    struct lq_past past;

    for (size_t i = 0; i < COUNT(texts); ++i) {
        add_to_file(fixture->files.journal, texts[i]);
        assert_int_equal(lq_journal_read(fixture->files.journal, false,
                                         &fixture->diags, &past),
                         LQ_INVALID);
        says(fixture, "", fixture->files.journal, " is no journal of a run");
        assert_int_equal(unlink(fixture->files.journal), 0);
    }
    open_ledger(fixture, 1);
    close_ledger(fixture);
    add_to_file(fixture->files.journal,
                "{\"fate\":\"left\",\"first\":2,\"last\":2}\n");
    assert_int_equal(
        lq_journal_read(fixture->files.journal, false, &fixture->diags, &past),
        LQ_INVALID);
    says(fixture, "", fixture->files.journal, " is damaged in line 3");
}

static int set_up(void **state)
{
    static struct fixture fixture;

    fixture = (struct fixture){.folder = "/tmp/lilyq-ledger-XXXXXX"};
    lq_arena_init(&fixture.arena);
    lq_diags_init(&fixture.diags, &fixture.arena);
    if (!mkdtemp(fixture.folder)) {
        return -1;
    }
    fixture.files = (struct lq_ledger_files){
        .journal = lq_format(&fixture.arena, "%s/journal", fixture.folder),
        .audit = lq_format(&fixture.arena, "%s/audit", fixture.folder),
    };
    *state = &fixture;
    return 0;
}

static int tear_down(void **state)
{
    struct fixture *const fixture = *state;

    lq_arena_note(&fixture->arena, lq_ledger_close(fixture->ledger));
    (void)unlink(fixture->files.journal);
    (void)unlink(fixture->files.audit);
    (void)unlink(lq_format(&fixture->arena, "%s/other", fixture->folder));
    for (size_t i = 0; i < 3; ++i) {
        (void)unlink(
            lq_format(&fixture->arena, "%s/run%zu", fixture->folder, i));
    }
    (void)rmdir(fixture->folder);
    lq_arena_free(&fixture->arena);
    return 0;
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, set_up, tear_down)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(tells_what_became_of_each_letter),
        TEST(the_audit_has_a_line_a_letter_and_no_body),
        TEST(only_the_owner_may_read_them),
        TEST(runs_share_an_audit),
        TEST(runs_that_are_killed_leave_an_audit_that_is_sound),
        TEST(a_journal_goes_on_behind_what_is_whole),
        TEST(a_whole_letter_can_be_had_back),
        TEST(nothing_begins_without_its_record),
        TEST(the_journal_keeps_outcomes_that_the_audit_has_no_room_for),
        TEST(a_full_disk_stops_the_run_and_leaves_no_half_line),
        TEST(reads_no_journal_that_is_none),
    };

    return cmocka_run_group_tests_name("ledgers", tests, NULL, NULL);
}
