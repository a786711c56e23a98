#include "remedy.h"

#include "base/shell.h"
#include "base/text.h"
#include "connection.h"
#include "definitions.h"
#include "input.h"

#include <inttypes.h>
#include <string.h>

void remedy_add_word(struct lq_buffer *line, const char *word)
{
    lq_buffer_add(line, " ");
    lq_buffer_add(line, lq_shell_quoted(line->arena, word));
}

/* The last '@' of the first `length` bytes, or NULL. */
static const char *find_host(const char *text, size_t length)
{
    while (length > 0 && text[length - 1] != '@') {
        --length;
    }
    return length > 0 ? text + length - 1 : NULL;
}

/* URLs without their passwords, which must not be shown; others as they are. */
static const char *without_passwords(struct lq_arena *arena, const char *text)
{
    const char *done = text;
    struct lq_buffer buffer;

    lq_buffer_init(&buffer, arena);
    for (const char *at = strstr(text, "://"); at; at = strstr(at, "://")) {
        const size_t length = strcspn(at += strlen("://"), "/");
        const char *const password = memchr(at, ':', length);
        const char *const host = find_host(at, length);

        if (host && password && password < host) {
            lq_buffer_add_bytes(&buffer, done, (size_t)(password - done));
            done = host;
        }
    }
    lq_buffer_add(&buffer, done);
    return lq_buffer_text(&buffer);
}

void remedy_add_option(struct lq_buffer *line, const struct option_value *value)
{
    struct lq_arena *const arena = line->arena;
    const enum option_kind kind = value->row->kind;
    const bool has_lines = kind == OPTION_QUEUES || kind == OPTION_LINES;
    const char *text = value->text;

    do {
        const size_t length = strcspn(text, has_lines ? "\n" : "");

        remedy_add_word(line, lq_format(arena, "--%s", value->row->name));
        if (kind != OPTION_FLAG) {
            remedy_add_word(line, without_passwords(
                                      arena, lq_strndup(arena, text, length)));
        }
        text += length + (text[length] != '\0');
    } while (*text);
}

static void add_operands(struct lq_buffer *line, const char *first,
                         const struct options *given)
{
    bool has_dash = *first == '-';

    for (size_t i = 0; i < given->operand_count; ++i) {
        has_dash |= given->operands[i][0] == '-' && given->operands[i][1];
    }
    lq_buffer_add(line, has_dash ? " --" : "");
    if (*first) {
        remedy_add_word(line, first);
    }
    for (size_t i = 0; i < given->operand_count; ++i) {
        remedy_add_word(line, given->operands[i]);
    }
}

const char *remedy_command(const struct invocation *invocation,
                           const char *added, const char *queue)
{
    struct lq_arena *const arena = invocation->arena;
    const struct options *const given = &invocation->options;
    const char *const words = lq_format(arena, " %s ", added);
    struct lq_buffer line;

    lq_buffer_init(&line, arena);
    lq_buffer_add(&line,
                  lq_format(arena, "lilyq %s", invocation->command->name));
    for (size_t i = 0; i < given->count; ++i) {
        if (!strstr(words,
                    lq_format(arena, " --%s ", given->values[i].row->name))) {
            remedy_add_option(&line, &given->values[i]);
        }
    }
    lq_buffer_add(&line, lq_format(arena, " %s", added));
    add_operands(&line, queue, given);
    return lq_buffer_text(&line);
}

static bool selects_broker(const struct option_row *row)
{
    for (size_t i = 0; connection_options[i]; ++i) {
        if (row == connection_options[i]) {
            return true;
        }
    }
    return row == &option_env || row == &option_input;
}

static const char *restore_command(const struct invocation *invocation,
                                   const char *file, const char *queue)
{
    const struct options *const given = &invocation->options;
    struct lq_buffer line;
    int64_t count = 0;

    (void)lilyq_get_info_number(invocation->run, LILYQ_INFO_RESCUE_COUNT,
                                &count);
    lq_buffer_init(&line, invocation->arena);
    lq_buffer_add(&line,
                  lq_format(invocation->arena,
                            "lilyq dlq restore --expect %" PRId64, count));
    for (size_t i = 0; i < given->count; ++i) {
        if (selects_broker(given->values[i].row)) {
            remedy_add_option(&line, &given->values[i]);
        }
    }
    if (*queue && input_is_given(invocation)) {
        remedy_add_word(&line, "--queue");
        remedy_add_word(&line, queue);
    }
    add_operands(&line, file, given);
    return lq_buffer_text(&line);
}

static const char *password_note(const struct invocation *invocation)
{
    for (size_t i = 0; i < invocation->options.count; ++i) {
        const char *const text = invocation->options.values[i].text;

        if (!lq_str_equal(text, without_passwords(invocation->arena, text))) {
            return " (with the password in LILYQ_PASSWORD)";
        }
    }
    return "";
}

static const char *info_text(const struct invocation *invocation,
                             enum lilyq_info info)
{
    const char *text = NULL;

    (void)lilyq_get_info_text(invocation->run, info, &text);
    return text;
}

/* Whether an option of diff or apply matters to the command that they advise.
 */
static bool is_passed_on(const struct command *command,
                         const struct option_row *row)
{
    static const char *const of_prune[] = {"against", "owns-vhost",
                                           "no-owns-vhost"};

    for (size_t i = 0; i < sizeof(of_prune) / sizeof(of_prune[0]); ++i) {
        if (lq_str_equal(row->name, of_prune[i])) {
            return command == &cmd_prune;
        }
    }
    return row != &option_quiet && row != &option_verbose &&
           row != &option_color && row != &option_no_color &&
           (option_applies(command, row) || row == &option_only);
}

static void add_words(struct lq_buffer *line, const char *const *words)
{
    for (; words && *words; ++words) {
        remedy_add_word(line, *words);
    }
}

static bool has_option(const char *const *words, const struct option_row *row)
{
    while (*words && !(lq_has_prefix(*words, "--") &&
                       lq_str_equal(*words + 2, row->name))) {
        ++words;
    }
    return *words != NULL;
}

void remedy_report_commands(const struct invocation *invocation, bool lacks_api)
{
    const struct options *const given = &invocation->options;
    const struct lilyq_command *advised = NULL;

    for (size_t at = 0; (advised = lilyq_command_at(invocation->run, at));
         ++at) {
        const struct command *command = &cmd_apply;
        struct lq_buffer line;

        for (size_t i = 0; i < COMMAND_COUNT; ++i) {
            command = lq_str_equal(commands[i]->name, advised->name)
                          ? commands[i]
                          : command;
        }
        lq_buffer_init(&line, invocation->arena);
        for (size_t i = 0; i < given->count; ++i) {
            const struct option_row *const row = given->values[i].row;

            if (is_passed_on(command, row) &&
                !has_option(advised->arguments,
                            row == &option_whole_file ? &option_vhost : row)) {
                remedy_add_option(&line, &given->values[i]);
            }
        }
        add_words(&line, advised->arguments);
        if (!report_can_ask(&invocation->reporter)) {
            add_words(&line, advised->agreement);
        }
        if (lacks_api && command != &cmd_apply) {
            lq_buffer_add(&line, " --management-url URL");
        }
        add_operands(&line, "", given);
        report_note(&invocation->reporter, "%s%s: lilyq %s%s", advised->purpose,
                    password_note(invocation), command->name,
                    lq_buffer_text(&line));
    }
}

void remedy_report_duplicates(const struct invocation *invocation)
{
    int64_t count = 0;

    (void)lilyq_get_info_number(invocation->run, LILYQ_INFO_DUPLICATE_COUNT,
                                &count);
    if (count > 0 && invocation->reporter.quiet) {
        report_error(&invocation->reporter,
                     "copying may have duplicated up to %s",
                     lq_counted(invocation->arena, (size_t)count, "message"));
    }
}

/* The line break in each message keeps a terminal's width from wrapping it. */
void remedy_report(const struct invocation *invocation, const char *queue)
{
    const struct reporter *const reporter = &invocation->reporter;
    const char *const file = info_text(invocation, LILYQ_INFO_RESCUE_FILE);
    const char *const policy = info_text(invocation, LILYQ_INFO_REMEDY_POLICY);
    const char *const added = info_text(invocation, LILYQ_INFO_REMEDY_OPTIONS);
    const char *const operand = queue ? queue : "";

    remedy_report_duplicates(invocation);
    if (policy) {
        report_error(reporter,
                     "an administrator can lift the delivery limit:\n  %s",
                     policy);
    }
    if (file) {
        report_error(
            reporter,
            "to restore the messages, as a user who may publish to the "
            "queue%s:\n  %s",
            password_note(invocation),
            restore_command(invocation, file, operand));
    } else if (added) {
        report_error(reporter, "to accept the above and go ahead%s:\n  %s",
                     password_note(invocation),
                     remedy_command(invocation, added, operand));
    }
}
