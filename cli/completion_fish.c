#include "command.h"
#include "completion.h"

#include <string.h>

/* Holds when the command line's command is the one named, or none if "". */
static const char *const head =
    "# fish completion for lilyq, from 'lilyq completion fish'\n"
    "\n"
    "function __lilyq_command_is\n"
    "    set -l tokens (commandline -opc)\n"
    "    set -l words\n"
    "    set -e tokens[1]\n"
    "    for token in $tokens\n"
    "        string match -q -- '-*' $token; or set -a words $token\n"
    "    end\n"
    "    if test \"$words[1]\" = help; and contains -- \"$words[2]\" "
    "$__lilyq_groups\n"
    "        set -e words[1]\n"
    "    end\n"
    "    set -l command \"$words[1]\"\n"
    "    if set -q words[2]; and contains -- $command $__lilyq_groups\n"
    "        set command \"$words[1] $words[2]\"\n"
    "    end\n"
    "    test \"$command\" = \"$argv[1]\"\n"
    "end\n"
    "\n"
    "# The queues or environments of the default file. fish quotes\n"
    "# them, except for a leading '~'.\n"
    "function __lilyq_names\n"
    "    lilyq completion --list $argv 2>/dev/null | string match -rv '^~'\n"
    "end\n"
    "\n"
    "# as an operand, -name would be an option\n"
    "function __lilyq_queue_operands\n"
    "    __lilyq_names queues | string match -rv '^-'\n"
    "end\n"
    "\n"
    "# these words, each behind what the last comma ends\n"
    "function __lilyq_several\n"
    "    set -l before (commandline -ct | string replace -r '^--[^=]*=' '' |\n"
    "        string match -r '^.*,')\n"
    "    for word in $argv\n"
    "        echo \"$before$word\"\n"
    "    end\n"
    "end\n"
    "\n"
    "complete -c lilyq -f\n";

/* Ends a line with its description. */
static void end_line(struct output *output, const char *text)
{
    output_text(output, " -d '");
    for (; *text; ++text) {
        output_format(output, "%s%c", strchr("'\\", *text) ? "\\" : "", *text);
    }
    output_text(output, "'\n");
}

static void begin(struct output *output, const char *command)
{
    output_format(output, "complete -c lilyq -n '__lilyq_command_is \"%s\"'",
                  command);
}

static void print_option(struct output *output, const char *command,
                         const struct option_row *row)
{
    begin(output, command);
    if (row->letter) {
        output_format(output, " -s %c", row->letter);
    }
    output_format(output, " -l %s", row->name);
    if (option_is_file(row)) {
        output_text(output, " -r -F");
    } else if (row->metavar) {
        output_text(output, " -x");
    }
    if (row->kind == OPTION_QUEUES) {
        output_text(output, " -a '(__lilyq_names queues)'");
    } else if (row->kind == OPTION_ENVIRONMENT) {
        output_text(output, " -a '(__lilyq_names environments)'");
    }
    if (row->kind == OPTION_CHOICES) {
        completion_words(output, " -a '(__lilyq_several ", row->choices, ")'");
    } else if (row->choices) {
        completion_words(output, " -a '", row->choices, "'");
    }
    end_line(output, row->help);
}

static void print_options(struct output *output, const struct command *command)
{
    const struct option_row *row = NULL;

    for (size_t i = 0; (row = option_at(command, i)); ++i) {
        print_option(output, command ? command->name : "", row);
    }
}

/* Offers, behind `command`, what is in a group, or with NULL in none. */
static void print_commands(struct output *output, const char *command,
                           const struct command *group)
{
    for (size_t i = 0; i < COMMAND_COUNT; ++i) {
        const char *const verb = command_verb(commands[i], group);

        if (verb) {
            begin(output, command);
            output_format(output, " -a %s", verb);
            end_line(output, commands[i]->summary);
        }
    }
}

static void print_operands(struct output *output, const struct command *command)
{
    switch (command->operands) {
    case OPERAND_NONE:
        break;
    case OPERAND_QUEUE:
        begin(output, command->name);
        output_text(output, " -F -a '(__lilyq_queue_operands)'\n");
        break;
    case OPERAND_FILES:
    case OPERAND_PLAN:
        begin(output, command->name);
        output_text(output, " -F\n");
        break;
    case OPERAND_COMMAND:
        print_commands(output, command->name, NULL);
        break;
    case OPERAND_VERB:
        print_commands(output, command->name, command);
        break;
    case OPERAND_SHELL:
        for (size_t i = 0; completion_shells[i]; ++i) {
            begin(output, command->name);
            output_format(output, " -a %s\n", completion_shells[i]);
        }
        break;
    }
}

void completion_fish(struct output *output)
{
    output_text(output, head);
    output_text(output, "set -g __lilyq_groups");
    for (size_t i = 0; i < COMMAND_COUNT; ++i) {
        if (commands[i]->operands == OPERAND_VERB) {
            output_format(output, " %s", commands[i]->name);
        }
    }
    output_text(output, "\n");
    print_commands(output, "", NULL);
    print_options(output, NULL);
    for (size_t c = 0; c < COMMAND_COUNT; ++c) {
        print_options(output, commands[c]);
        print_operands(output, commands[c]);
    }
}
