#include "base/shell.h"
#include "base/text.h"
#include "command.h"
#include "connection.h"
#include "input.h"
#include "output.h"
#include "watch.h"

#include <stdio.h>
#include <string.h>

static const struct option_row queue_option = {
    .name = "queue",
    .kind = OPTION_LIST,
    .metavar = "NAME",
    .help = "only this queue, '*' being any text; may be given several times"};

static const struct option_row *const options[] = {&option_definitions,
                                                   &queue_option, NULL};

static enum exit_code import(struct invocation *invocation,
                             const struct lilyq_source *source,
                             struct lilyq_imported *out)
{
    struct lilyq_import_options wanted = {.queues = NULL};
    struct watch watch;
    enum lilyq_status status = LILYQ_OK;

    if (!option_names(invocation, &queue_option, &wanted.queues)) {
        return command_out_of_memory(invocation);
    }
    watch_begin(&watch, invocation);
    status = lilyq_import(invocation->run, source, &wanted, &watch.hooks, out);
    return watch_outcome(invocation, &watch, status, "imported");
}

static enum exit_code import_definitions(struct invocation *invocation,
                                         struct lilyq_imported *out)
{
    struct lilyq_definitions definitions;
    const enum exit_code code = input_definitions(invocation, &definitions);
    const struct lilyq_source source = {.definitions = &definitions};

    return code == EXIT_DONE ? import(invocation, &source, out) : code;
}

static enum exit_code import_broker(struct invocation *invocation,
                                    struct lilyq_imported *out)
{
    struct target target;
    const struct lilyq_source source = {.connection = &target.connection};
    const enum exit_code code = connection_find_view(invocation, &target);

    if (code != EXIT_DONE) {
        return code;
    }
    interrupt_catch(&invocation->reporter);
    return import(invocation, &source, out);
}

static enum exit_code print_entries(struct invocation *invocation)
{
    struct output output = {0};
    const struct lilyq_sink sink = output_sink(&output);

    return rendering_end(invocation,
                         lilyq_render_import(invocation->run, &sink), &output);
}

/* Prints the summary; returns the exit code. */
static enum exit_code conclude(const struct invocation *invocation,
                               const struct lilyq_imported *imported)
{
    const struct reporter *const reporter = &invocation->reporter;
    struct lq_arena *const arena = invocation->arena;
    const char *const file = option_text(invocation, &option_definitions);
    const char *const source = lq_format(
        arena, "%s vhost '%s'", imported->drift.source, imported->drift.vhost);

    if (imported->adopted == imported->entries && imported->impossible == 0) {
        report_note(
            reporter, "adopted: %s holds what %s", source,
            imported->entries == 1
                ? "the entry plans"
                : lq_format(arena, "the %zu entries plan", imported->entries));
        return EXIT_DONE;
    }
    if (!output_findings(invocation)) {
        return command_out_of_memory(invocation);
    }
    report_note(
        reporter, "adopted %zu of %s from %s", imported->adopted,
        words_count(arena, imported->entries + imported->impossible, "entry"),
        source);
    if (imported->impossible > 0) {
        report_note(reporter,
                    "v2 cannot express %s; these work on any topology:",
                    words_count(arena, imported->impossible, "queue"));
        if (!file) {
            report_note(reporter, "  lilyq export > definitions.json");
        }
        report_note(reporter, "  lilyq plan|diff|apply %s",
                    file && !lq_str_equal(file, "-")
                        ? lq_shell_quoted(arena, file)
                        : "definitions.json");
        report_note(reporter, "  lilyq lint --all-queues");
        report_note(reporter, "  lilyq dlq list --all-queues");
        report_note(reporter,
                    "  lilyq dlq show|export|replay|discard --dlq NAME");
    }
    return EXIT_DRIFT;
}

static enum exit_code run_command(struct invocation *invocation)
{
    static const struct option_pair pair = {&option_definitions,
                                            &option_management_url};
    const bool offline = option_text(invocation, &option_definitions) != NULL;
    struct lilyq_imported imported = {.entries = 0};
    enum exit_code code = EXIT_DONE;

    if (!option_pairs_agree(invocation, &pair, 1) ||
        !option_excludes(invocation, &option_definitions,
                         connection_only_options)) {
        return EXIT_INVALID;
    }
    invocation->run = lilyq_new();
    if (!invocation->run) {
        return command_out_of_memory(invocation);
    }
    code = offline ? import_definitions(invocation, &imported)
                   : import_broker(invocation, &imported);
    if (code == EXIT_DONE) {
        code = print_entries(invocation);
    }
    if (code != EXIT_DONE) {
        return code;
    }
    return conclude(invocation, &imported);
}

const struct command cmd_import = {
    .name = "import",
    .synopsis = "",
    .summary = "derive queue entries from what a broker holds",
    .about =
        "Prints the queue entries that a broker's queues could come from, and "
        "compares them with the same broker, as 'lilyq diff' does. Where v2 "
        "declared the queues, the entries plan exactly what is there. For "
        "retries and dead letters of another kind, they are the nearest that "
        "v2 has, and comments say what is a guess and what it cannot have.\n"
        "\n"
        "It exits with 3 unless the broker holds all that the entries plan. It "
        "changes nothing.\n"
        "\n"
        "It needs the management API (--management-url) or exported "
        "definitions. 'lilyq export' prints any topology as it is.",
    .examples = "  lilyq import --definitions rabbit.json > lilyq.ini\n",
    .common = {"definitions", "management-url", "queue"},
    .operands = OPERAND_NONE,
    .options = {options, connection_options},
    .run = run_command,
};
