#include "base/text.h"
#include "command.h"
#include "completion.h"
#include "input.h"
#include "output.h"

#include <string.h>

static const struct {
    const char *name;
    void (*print)(struct output *output);
} shells[] = {
    {"bash", completion_bash},
    {"zsh", completion_zsh},
    {"fish", completion_fish},
};

#define SHELL_COUNT (sizeof(shells) / sizeof(shells[0]))

const char *const completion_shells[] = {"bash", "zsh", "fish", NULL};

static const char *const name_kinds[] = {[LILYQ_NAME_QUEUE] = "queues",
                                         [LILYQ_NAME_ENVIRONMENT] =
                                             "environments",
                                         NULL};

static const struct option_row option_list = {
    .name = "list",
    .kind = OPTION_CHOICE,
    .metavar = "KIND",
    .choices = name_kinds,
    .help = "print the names that the scripts offer, one on each line"};

static const struct option_row *const own_options[] = {&option_list, NULL};

/* Omits names with control or invisible characters: no prompt shows them. */
static enum exit_code list_names(struct invocation *invocation)
{
    const enum lilyq_name_kind kind =
        (enum lilyq_name_kind)option_number(invocation, &option_list);
    struct output output = {0};
    const char *name = NULL;

    if (invocation->options.operand_count > 0) {
        report_error(&invocation->reporter, "'--list' takes no shell or file");
        return EXIT_INVALID;
    }
    if (!input_load_default(invocation)) {
        return command_out_of_memory(invocation);
    }
    for (size_t i = 0; (name = lilyq_name_at(invocation->run, kind, i)); ++i) {
        if (*name && lq_str_equal(name, lq_printable(invocation->arena, name,
                                                     strlen(name)))) {
            output_format(&output, "%s\n", name);
        }
    }
    return output_close(&output, &invocation->reporter) ? EXIT_DONE
                                                        : EXIT_FAILED;
}

static enum exit_code report_shell(const struct invocation *invocation,
                                   const char *given)
{
    const char *const accepted = words_or(invocation->arena, completion_shells);

    if (given) {
        report_error(&invocation->reporter,
                     "'completion' must be for %s, not '%s'", accepted,
                     words_shown(invocation->arena, given));
    } else {
        report_error(&invocation->reporter,
                     "'completion' needs the name of a shell: %s", accepted);
    }
    return EXIT_INVALID;
}

static enum exit_code run_command(struct invocation *invocation)
{
    const struct options *const options = &invocation->options;
    const char *const shell =
        options->operand_count > 0 ? options->operands[0] : NULL;
    struct output output = {0};

    if (option_text(invocation, &option_list)) {
        return list_names(invocation);
    }
    for (size_t i = 0; shell && i < SHELL_COUNT; ++i) {
        if (lq_str_equal(shells[i].name, shell)) {
            shells[i].print(&output);
            return output_close(&output, &invocation->reporter) ? EXIT_DONE
                                                                : EXIT_FAILED;
        }
    }
    return report_shell(invocation, shell);
}

const struct command cmd_completion = {
    .name = "completion",
    .synopsis = "bash|zsh|fish",
    .summary = "print a completion script for a shell",
    .about = "Prints a script that completes commands, options, formats "
             "and file names.",
    .examples = "  bash  source <(lilyq completion bash)\n"
                "  zsh   source <(lilyq completion zsh)\n"
                "  fish  lilyq completion fish | source\n",
    .operands = OPERAND_SHELL,
    .options = {own_options},
    .run = run_command,
};
