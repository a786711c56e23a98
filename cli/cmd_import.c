#include "command.h"
#include "connection.h"
#include "core/base/shell.h"
#include "core/base/text.h"
#include "input.h"
#include "output.h"
#include "watch.h"

#include <stdio.h>

static const struct option_row queue_option = {
    .name = "queue",
    .kind = OPTION_LIST,
    .metavar = "NAME",
    .help = "only this queue, '*' being any text; may be given several times"};

static const struct option_row *const options[] = {&option_definitions,
                                                   &queue_option, NULL};

static enum exit_code run_command(struct invocation *invocation)
{
    struct lilyq_import_options wanted = {.queues = NULL};
    struct lilyq_imported imported;
    struct input_source live;
    enum exit_code code = EXIT_DONE;
    struct lq_arena *const arena = invocation->arena;
    const char *const file = option_text(invocation, &option_definitions);
    const char *source = NULL;

    if (!options_agree(invocation, &option_definitions,
                       &option_management_url) ||
        !option_excludes(invocation, &option_definitions,
                         connection_only_options)) {
        return EXIT_INVALID;
    }
    if (!option_names(invocation, &queue_option, &wanted.queues)) {
        return command_out_of_memory(invocation);
    }
    code = input_source(invocation, &live);
    if (code != EXIT_DONE) {
        return code;
    }
    code = watch_outcome(invocation,
                         lilyq_import(invocation->run, &live.source, &wanted,
                                      watch_begin(invocation), &imported),
                         "imported");
    if (code == EXIT_DONE) {
        code =
            output_rendered(invocation, lilyq_render_import(invocation->run,
                                                            &invocation->sink));
    }
    if (code != EXIT_DONE) {
        return code;
    }
    source = lq_format(arena, "%s vhost '%s'", imported.drift.source,
                       imported.drift.vhost);
    const bool has_all =
        imported.adopted == imported.entries && imported.impossible == 0;
    size_t drift = 0;

    for (size_t i = 0; i < LILYQ_UNVERIFIED; ++i) {
        drift += imported.drift.counts[i];
    }
    if (has_all && drift == 0) {
        report_note(
            invocation, "in sync: %s holds what %s", source,
            imported.entries == 1
                ? "the entry plans"
                : lq_format(arena, "the %zu entries plan", imported.entries));
        return EXIT_DONE;
    }
    if (!output_findings(invocation)) {
        return command_out_of_memory(invocation);
    }
    report_note(
        invocation, "%s matches %zu of %s%s", source, imported.adopted,
        lq_counted(arena, imported.entries + imported.impossible, "entry"),
        has_all ? ", but has other drift" : "");
    if (imported.impossible > 0) {
        report_note(invocation,
                    "v2 cannot express %s; these work on any topology:",
                    lq_counted(arena, imported.impossible, "queue"));
        if (!file) {
            report_note(invocation, "  lilyq export > definitions.json");
        }
        report_note(invocation, "  lilyq plan|diff|apply %s",
                    file && !lq_str_equal(file, "-")
                        ? lq_shell_quoted(arena, file)
                        : "definitions.json");
        report_note(invocation, "  lilyq lint --all-queues");
        report_note(invocation, "  lilyq dlq list --all-queues");
        report_note(invocation,
                    "  lilyq dlq show|export|replay|discard --dlq NAME");
    }
    return EXIT_DRIFT;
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
