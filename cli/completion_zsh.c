#include "command.h"
#include "completion.h"

#include <string.h>

static const char *const head =
    "#compdef lilyq\n"
    "# zsh completion for lilyq, from 'lilyq completion zsh'\n"
    "\n"
    "# Offers the queues or environments of the default file; compadd\n"
    "# quotes them. As an operand, -name would be an option.\n"
    "_lilyq_names() {\n"
    "    local -a names\n"
    "    names=(${(f)\"$(lilyq completion --list $1 2>/dev/null)\"})\n"
    "    [[ $2 != operand ]] || names=(${names:#-*})\n"
    "    compadd -a names\n"
    "}\n"
    "\n";

static const char *const tail = "    esac\n"
                                "}\n"
                                "\n"
                                "# read by autoload, or sourced\n"
                                "if [[ $funcstack[1] == _lilyq ]]; then\n"
                                "    _lilyq \"$@\"\n"
                                "else\n"
                                "    (( $+functions[compdef] )) || "
                                "{ autoload -Uz compinit && compinit }\n"
                                "    compdef _lilyq lilyq\n"
                                "fi\n";

/* Text inside single quotes and brackets of _arguments. */
static void print_quoted(struct output *output, const char *text)
{
    for (; *text; ++text) {
        if (*text == '\'') {
            output_text(output, "'\\''");
        } else {
            output_format(output, "%s%c", strchr("[]:\\", *text) ? "\\" : "",
                          *text);
        }
    }
}

/* '(-o --output)'{-o+,--output=}'[help]:FORMAT:(json tree)' */
static void print_option(struct output *output, const struct option_row *row)
{
    const char *const joined = row->metavar ? "+" : "";
    const char *const equals = row->metavar ? "=" : "";

    output_text(output, "            ");
    if (row->letter) {
        output_format(output, "'(-%c --%s)'{-%c%s,--%s%s}'[", row->letter,
                      row->name, row->letter, joined, row->name, equals);
    } else {
        output_format(output, "'%s--%s%s[", option_repeats(row) ? "*" : "",
                      row->name, equals);
    }
    print_quoted(output, row->help);
    output_text(output, "]");
    if (row->metavar) {
        output_format(output, ":%s:", row->metavar);
    }
    if (option_is_file(row)) {
        output_text(output, "_files");
    } else if (row->kind == OPTION_QUEUES) {
        output_text(output, "{_lilyq_names queues}");
    } else if (row->kind == OPTION_ENVIRONMENT) {
        output_text(output, "{_lilyq_names environments}");
    } else if (row->kind == OPTION_CHOICES) {
        completion_words(output, "_values -s , value ", row->choices, "");
    } else if (row->choices) {
        completion_words(output, "(", row->choices, ")");
    } else if (row->metavar) {
        output_text(output, " ");
    }
    output_text(output, "' \\\n");
}

static void print_options(struct output *output, const struct command *command)
{
    const struct option_row *row = NULL;

    for (size_t i = 0; (row = option_at(command, i)); ++i) {
        print_option(output, row);
    }
}

/* A function that offers the commands of a group, or with NULL those in none.
 */
static void print_list(struct output *output, const struct command *group)
{
    output_format(output,
                  "_lilyq_%s() {\n"
                  "    local -a commands\n"
                  "    commands=(\n",
                  group ? group->name : "commands");
    for (size_t i = 0; i < COMMAND_COUNT; ++i) {
        const char *const verb = command_verb(commands[i], group);

        if (verb) {
            output_format(output, "        '%s:", verb);
            print_quoted(output, commands[i]->summary);
            output_text(output, "'\n");
        }
    }
    output_text(output, "    )\n"
                        "    _describe command commands\n"
                        "}\n"
                        "\n");
}

static void print_operands(struct output *output, const struct command *command)
{
    switch (command->operands) {
    case OPERAND_NONE:
        output_text(output, "            ''\n");
        break;
    case OPERAND_FILES:
    case OPERAND_PLAN:
        output_text(output, "            '*:file:_files'\n");
        break;
    case OPERAND_QUEUE:
        output_text(output,
                    "            '1:queue:{_lilyq_names queues operand}' \\\n"
                    "            '*:file:_files'\n");
        break;
    case OPERAND_COMMAND:
        output_text(output,
                    "            '1:command:_lilyq_commands' \\\n"
                    "            '2:command:{ (( $+functions[_lilyq_$words[2]] "
                    ")) && _lilyq_$words[2] }'\n");
        break;
    case OPERAND_VERB:
        output_format(output,
                      "            '1:command:_lilyq_%s' \\\n"
                      "            '*::argument:->verb'\n",
                      command->name);
        break;
    case OPERAND_SHELL:
        completion_words(output, "            '1:shell:(", completion_shells,
                         ")'\n");
        break;
    }
}

/* What follows the word that names a command. */
static void print_command(struct output *output, const struct command *command,
                          const char *word)
{
    output_format(output, "    %s)\n        _arguments \\\n", word);
    print_options(output, command);
    print_operands(output, command);
    output_text(output, "        ;;\n");
}

/* The same for a group, whose commands are cases within. */
static void print_group(struct output *output, const struct command *group)
{
    output_format(output, "    %s)\n        _arguments -A '-*' -C \\\n",
                  group->name);
    print_options(output, group);
    print_operands(output, group);
    output_text(output, "        [[ $state == verb ]] || return\n"
                        "        case $words[1] in\n");
    for (size_t i = 0; i < COMMAND_COUNT; ++i) {
        const char *const verb = command_verb(commands[i], group);

        if (verb) {
            print_command(output, commands[i], verb);
        }
    }
    output_text(output, "        esac\n"
                        "        ;;\n");
}

void completion_zsh(struct output *output)
{
    output_text(output, head);
    print_list(output, NULL);
    for (size_t i = 0; i < COMMAND_COUNT; ++i) {
        if (commands[i]->operands == OPERAND_VERB) {
            print_list(output, commands[i]);
        }
    }
    output_text(output, "_lilyq() {\n"
                        "    local curcontext=$curcontext state line\n"
                        "    typeset -A opt_args\n"
                        "\n"
                        "    _arguments -A '-*' -C \\\n");
    print_options(output, NULL);
    output_text(output, "            '1:command:_lilyq_commands' \\\n"
                        "            '*::argument:->argument'\n"
                        "    [[ $state == argument ]] || return\n"
                        "\n"
                        "    case $words[1] in\n");
    for (size_t c = 0; c < COMMAND_COUNT; ++c) {
        if (commands[c]->operands == OPERAND_VERB) {
            print_group(output, commands[c]);
        } else if (command_verb(commands[c], NULL)) {
            print_command(output, commands[c], commands[c]->name);
        }
    }
    output_text(output, tail);
}
