#include "command.h"
#include "completion.h"
#include "core/base/text.h"
#include "input.h"
#include "output.h"

#include <string.h>

const char *const completion_shells[] = {"bash", "zsh", "fish", NULL};

/* Parallel to completion_shells. */
static void (*const printers[])(struct output *output) = {
    completion_bash, completion_zsh, completion_fish};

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

    const char *name = NULL;

    if (invocation->options.operand_count > 0) {
        return command_refuse(invocation, "'--list' takes no shell or file");
    }
    if (!input_load_default(invocation)) {
        return command_out_of_memory(invocation);
    }
    for (size_t i = 0; (name = lilyq_name_at(invocation->run, kind, i)); ++i) {
        if (*name && lq_str_equal(name, lq_shown(invocation->arena, name))) {
            output_format(&invocation->output, "%s\n", name);
        }
    }
    return output_finish(invocation);
}

void completion_words(struct output *output, const char *before,
                      const char *const *words, const char *after)
{
    output_text(output, before);
    for (size_t i = 0; words[i]; ++i) {
        output_format(output, "%s%s", i ? " " : "", words[i]);
    }
    output_text(output, after);
}

static enum exit_code run_command(struct invocation *invocation)
{
    const struct options *const options = &invocation->options;
    const char *const shell =
        options->operand_count > 0 ? options->operands[0] : NULL;
    const char *const accepted = words_or(invocation->arena, completion_shells);

    if (option_text(invocation, &option_list)) {
        return list_names(invocation);
    }
    for (size_t i = 0; shell && completion_shells[i]; ++i) {
        if (lq_str_equal(completion_shells[i], shell)) {
            printers[i](&invocation->output);
            return output_finish(invocation);
        }
    }
    return shell ? command_refuse(invocation,
                                  "'completion' must be for %s, not '%s'",
                                  accepted, shell)
                 : command_refuse(invocation,
                                  "'completion' needs the name of a shell: %s",
                                  accepted);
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
    .traits = {.is_minor = true},
    .options = {own_options},
    .run = run_command,
};
