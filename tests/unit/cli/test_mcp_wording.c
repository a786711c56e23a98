/* No message of the program reaches a model with a command or an option. */
/* NOLINTBEGIN(bugprone-suspicious-include): they are not in the library */
#include "../../../cli/mcp/request.c"
#include "../../../cli/mcp/tools.c"
#include "../../../cli/mcp/wording.c"
/* NOLINTEND(bugprone-suspicious-include) */

#include <glob.h>
#include <regex.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>

#include <cmocka.h>

/* What an agent could paste, stated apart from the code under test. */
#define SHELL_TEXT                                                             \
    "(^|[ '\"(`])(--[a-z]|-[a-z][ '])|['`]lilyq |lilyq dlq|"                   \
    "(^|[ '`])rabbitmq(ctl|admin|-(queues|diagnostics|upgrade|plugins))"

static struct lq_arena memory;

static struct mcp_wording wording_for(const char *queue)
{
    static const struct mcp_tool retry = {.id = MCP_RETRY};

    return (struct mcp_wording){
        .tool = &retry, .queue = queue, .arena = &memory};
}

static void advice_goes_and_the_cause_stays(void **state)
{
    static const char *const pairs[][2] = {
        {"it has no consumer; '--allow-no-consumer' permits that",
         "it has no consumer"},
        {"it is full; '--wait-for-room' waits, '--limit' replays fewer",
         "it is full; 'limit' replays fewer"},
        {"it drops them: bind a queue, or accept that with '--allow-it'",
         "it drops them: bind a queue"},
        {"found 3: see what changed, then use '--expect 3'",
         "found 3: see what changed, then use 'expectedCount' 3"},
        {"the limit is 20 (assumed: if not, use '--spend-delivery'), so no",
         "the limit is 20, so no"},
        {"no leader: run 'rabbitmq-queues quorum_status q'; then try again",
         "no leader; then try again"},
        {"no queue; run rabbitmqctl list_queues -p x", "no queue"},
        {"it is missing: 'lilyq apply' declares it", "it is missing"},
        {"'--before' must be a time, not '--x'",
         "'olderThan' must be a time, not '--x'"},
        {"'--insecure' has no effect", "an operator's option has no effect"},
        {"3 more: '-o json' lists all", "3 more"},
        {"queue '--x' has -1, and lilyq keeps a--b: all is well",
         "queue '--x' has -1, and lilyq keeps a--b: all is well"},
        {"moved 2 from --my 'q'; use --force", "moved 2 from --my 'q'"},
    };

    (void)state;
    for (size_t i = 0; i < sizeof(pairs) / sizeof(pairs[0]); ++i) {
        struct mcp_wording wording = wording_for("--my 'q'");

        assert_string_equal(mcp_word_line(&wording, pairs[i][0]), pairs[i][1]);
    }
}

static void messages_are_sorted_and_lose_their_commands(void **state)
{
    struct mcp_wording wording = wording_for(NULL);

    (void)state;
    mcp_word_messages(&wording, "lilyq: note: 3 messages\n"
                                "lilyq: warning: 1 copied\n"
                                "a.ini:2: warning: unused\n"
                                "lilyq: an administrator can lift it:\n"
                                "  any-program set limit\n"
                                "lilyq: to go ahead:\n"
                                "  lilyq apply\n"
                                "lilyq: refused");
    assert_string_equal(lq_buffer_text(&wording.notes), "lilyq: 3 messages\n");
    assert_string_equal(lq_buffer_text(&wording.warnings),
                        "1 copied\na.ini:2: warning: unused\n");
    assert_string_equal(
        lq_buffer_text(&wording.errors),
        "lilyq: an administrator can lift it\nlilyq: refused\n");
    assert_true(wording.shortened);
}

/* Appends a literal whose opening quote was read. Escapes become blanks. */
static void read_literal(FILE *file, struct lq_buffer *text)
{
    for (int byte = getc(file); byte != EOF && byte != '"'; byte = getc(file)) {
        const char kept =
            (char)(byte == '\\' && getc(file) != EOF ? ' ' : byte);

        lq_buffer_add_bytes(text, &kept, 1);
    }
}

/* Reads the next string of a C file, with those that follow it directly. */
static const char *next_string(FILE *file)
{
    struct lq_buffer text;
    int last = 0;

    lq_buffer_init(&text, &memory);
    for (int byte = getc(file); byte != EOF; last = byte, byte = getc(file)) {
        if (byte == '"' && last != '\'' && last != '\\') {
            read_literal(file, &text);
        } else if (text.length > 0 && !isspace(byte) && byte != '\\') {
            break;
        }
    }
    return text.length > 0 ? lq_buffer_text(&text) : NULL;
}

/* Checks each string of a file, also as advice; counts those that needed it. */
static size_t check_file(const char *path, const regex_t *shell_text)
{
    FILE *const file = fopen(path, "r");
    size_t count = 0;

    assert_non_null(file);
    for (const char *text = next_string(file); text; text = next_string(file)) {
        struct mcp_wording wording = wording_for(NULL);
        const char *const worded = lq_format(
            &memory, "%s\n%s", mcp_word_line(&wording, text),
            mcp_word_line(&wording, lq_format(&memory, "no: %s", text)));

        count += regexec(shell_text, text, 0, NULL, 0) == 0;
        if (regexec(shell_text, worded, 0, NULL, 0) == 0) {
            fail_msg("%s: %s", path, worded);
        }
    }
    assert_int_equal(fclose(file), 0);
    return count;
}

/* Run from the top of the source tree. */
static void no_string_of_the_sources_keeps_a_command(void **state)
{
    glob_t paths;
    regex_t shell_text;
    size_t count = 0;

    (void)state;
    assert_int_equal(regcomp(&shell_text, SHELL_TEXT, REG_EXTENDED | REG_NOSUB),
                     0);
    assert_int_equal(glob("cli/*.c", 0, NULL, &paths), 0);
    assert_int_equal(glob("lib/*/*.c", GLOB_APPEND, NULL, &paths), 0);
    assert_int_equal(glob("lib/*/*/*.c", GLOB_APPEND, NULL, &paths), 0);
    assert_int_equal(glob("lib/*/*/*/*.c", GLOB_APPEND, NULL, &paths), 0);
    for (size_t i = 0; i < paths.gl_pathc; ++i) {
        count += check_file(paths.gl_pathv[i], &shell_text);
    }
    assert_true(count > 200);
    globfree(&paths);
    regfree(&shell_text);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(advice_goes_and_the_cause_stays),
        cmocka_unit_test(messages_are_sorted_and_lose_their_commands),
        cmocka_unit_test(no_string_of_the_sources_keeps_a_command)};
    int failed = 0;

    lq_arena_init(&memory);
    failed = cmocka_run_group_tests(tests, NULL, NULL);
    lq_arena_free(&memory);
    return failed;
}
