#include "command.h"
#include "completion.h"

static const char *const helpers =
    "# bash completion for lilyq, from 'lilyq completion bash'\n"
    "\n"
    "# Splits $1 into the array 'typed' and removes quotes, but expands\n"
    "# nothing. Sets 'quote' to the quote that is open at the end.\n"
    "_lilyq_split() {\n"
    "    local word='' char i\n"
    "    typed=() quote=''\n"
    "    for ((i = 0; i < ${#1}; i++)); do\n"
    "        char=${1:i:1}\n"
    "        if [[ $char == \"$quote\" ]]; then\n"
    "            quote=''\n"
    "        elif [[ $char == \\\\ && $quote != \\' ]]; then\n"
    "            i=$((i + 1)) char=${1:i:1}\n"
    "            [[ $quote$char != \\\"[^\\$\\`\\\"\\\\] ]] || word+=\\\\\n"
    "            word+=$char\n"
    "        elif [[ -z $quote && $char == [\\\"\\'] ]]; then\n"
    "            quote=$char\n"
    "        elif [[ -z $quote && $char == [[:blank:]] ]]; then\n"
    "            [[ -z $word ]] || typed+=(\"$word\")\n"
    "            word=''\n"
    "        else\n"
    "            word+=$char\n"
    "        fi\n"
    "    done\n"
    "    typed+=(\"$word\")\n"
    "}\n"
    "\n"
    "# Offers $1, quoted for a position where 'quote' is open.\n"
    "_lilyq_offer() {\n"
    "    local text='' char i\n"
    "    if [[ $1 != *[^[:alnum:]._-]* ]]; then\n"
    "        COMPREPLY+=(\"$1\")\n"
    "        return\n"
    "    fi\n"
    "    for ((i = 0; i < ${#1}; i++)); do\n"
    "        char=${1:i:1}\n"
    "        case $quote$char in\n"
    "        \\'\\' | \\\"!) text+=$quote\\\\$char$quote ;;\n"
    "        [._/+%-]) text+=$char ;;\n"
    "        \\\"[\\$\\`\\\"\\\\] | [[:punct:]\\ ]) text+=\\\\$char ;;\n"
    "        *) text+=$char ;;\n"
    "        esac\n"
    "    done\n"
    "    # readline takes a quote at either end for the enclosing one\n"
    "    [[ $text != \"$quote\"* ]] || text=$quote$text\n"
    "    [[ $text != *\"$quote\" ]] || text+=$quote\n"
    "    COMPREPLY+=(\"$text\")\n"
    "}\n"
    "\n"
    "# Offers the queues or environments ($1) that begin with 'current'.\n"
    "# They come from a file: never pass them to compgen, which expands.\n"
    "_lilyq_names() {\n"
    "    local name kept quote typed\n"
    "    # readline replaces only what follows a ':', '=' or open quote\n"
    "    _lilyq_split \"${line%\"$replaced\"}\"\n"
    "    kept=${typed[${#typed[@]} - 1]#\"$option\"}\n"
    "    while IFS= read -r name; do\n"
    "        if [[ -n $files && $name == \"$previous\" ]]; then\n"
    "            COMPREPLY=() # files follow the queue\n"
    "            return\n"
    "        fi\n"
    "        # as an operand, such a name would be an option\n"
    "        [[ -n $files && $name == -* ]] && continue\n"
    "        [[ $name != \"$current\"* ]] || _lilyq_offer "
    "\"${name#\"$kept\"}\"\n"
    "    done < <(lilyq completion --list \"$1\" 2>/dev/null)\n"
    "}\n"
    "\n";

static const char *const head =
    "_lilyq() {\n"
    "    local command='' words='' files='' names='' before='' option=''\n"
    "    local line typed quote last current previous replaced i\n"
    "\n"
    "    COMPREPLY=()\n"
    "    if [[ -n ${COMP_LINE-} ]]; then\n"
    "        line=${COMP_LINE:0:COMP_POINT}\n"
    "    else # called by another function\n"
    "        line=${COMP_WORDS[*]:0:COMP_CWORD+1}\n"
    "        line=${line// = /=} line=${line/% =/=}\n"
    "    fi\n"
    "    _lilyq_split \"$line\"\n"
    "    last=$((${#typed[@]} - 1))\n"
    "    current=${typed[last]} previous=${typed[last - 1]}\n"
    "    if [[ $current == --*=* ]]; then\n"
    "        previous=${current%%=*} current=${current#*=}\n"
    "        option=$previous=\n"
    "    fi\n"
    "    replaced=${2-$current}\n"
    "    for ((i = 1; i < last; i++)); do\n"
    "        if [[ ${typed[i]} != -* ]]; then\n"
    "            command=${typed[i]}\n"
    "            break\n"
    "        fi\n"
    "    done\n"
    "\n";

static const char *const tail =
    "    esac\n"
    "    if [[ -n $names ]]; then\n"
    "        _lilyq_names \"$names\"\n"
    "    elif [[ -z $files ]]; then\n"
    "        mapfile -t COMPREPLY < <(compgen -P \"$before\" -W \"$words\" \\\n"
    "            -- \"${current#\"$before\"}\")\n"
    "    fi\n"
    "    if [[ -n $files && ${#COMPREPLY[@]} == 0 ]]; then\n"
    "        compopt -o filenames 2>/dev/null\n"
    "        mapfile -t COMPREPLY < <(compgen -f -- \"$replaced\")\n"
    "    fi\n"
    "}\n"
    "\n"
    "complete -F _lilyq lilyq\n";

/* "    'plan':-o | 'plan':--output) words='json tree' ;;" */
static void print_value_case(struct output *output, const char *command,
                             const struct option_row *row)
{
    output_text(output, "    ");
    if (row->letter) {
        output_format(output, "'%s':-%c | ", command, row->letter);
    }
    output_format(output, "'%s':--%s) ", command, row->name);
    if (option_is_file(row)) {
        output_text(output, "files=1 ;;\n");
    } else if (row->kind == OPTION_QUEUES) {
        output_text(output, "names=queues ;;\n");
    } else if (row->kind == OPTION_ENVIRONMENT) {
        output_text(output, "names=environments ;;\n");
    } else if (row->choices) {
        completion_words(output, "words='", row->choices,
                         row->kind == OPTION_CHOICES
                             ? "' before=${current%\"${current##*,}\"} ;;\n"
                             : "' ;;\n");
    } else {
        output_text(output, "return ;;\n");
    }
}

static void print_options(struct output *output, const struct command *command)
{
    const struct option_row *row = NULL;

    for (size_t i = 0; (row = option_at(command, i)); ++i) {
        output_format(output, "%s--%s", i ? " " : "", row->name);
    }
}

static void print_operands(struct output *output, const struct command *command)
{
    const char *verbs[COMMAND_COUNT + 1];

    switch (command->operands) {
    case OPERAND_NONE:
        output_text(output, ":");
        break;
    case OPERAND_FILES:
    case OPERAND_PLAN:
        output_text(output, "files=1");
        break;
    case OPERAND_QUEUE:
        output_text(output, "files=1 names=queues");
        break;
    case OPERAND_COMMAND:
    case OPERAND_VERB:
        command_verbs(command->operands == OPERAND_VERB ? command : NULL,
                      verbs);
        completion_words(output, "words='", verbs, "'");
        break;
    case OPERAND_SHELL:
        completion_words(output, "words='", completion_shells, "'");
        break;
    }
}

void completion_bash(struct output *output)
{
    const struct option_row *row = NULL;
    const char *verbs[COMMAND_COUNT + 1];

    output_text(output, helpers);
    output_text(output, head);
    /* A command of a group has two words. */
    for (size_t i = 0; i < COMMAND_COUNT; ++i) {
        if (commands[i]->operands == OPERAND_VERB) {
            output_format(
                output,
                "    if [[ $command == help && ${typed[i + 1]-} == %s ]] "
                "&&\n"
                "        ((i + 1 < last)); then\n"
                "        command=${typed[++i]}\n"
                "    fi\n"
                "    if [[ $command == %s ]]; then\n"
                "        for ((i++; i < last; i++)); do\n"
                "            [[ ${typed[i]} != -* ]] || continue\n"
                "            command+=\" ${typed[i]}\"\n"
                "            break\n"
                "        done\n"
                "    fi\n",
                commands[i]->name, commands[i]->name);
        }
    }
    output_text(output, "    case $command:$previous in\n");
    for (size_t c = 0; c < COMMAND_COUNT; ++c) {
        for (size_t i = 0; (row = option_at(commands[c], i)); ++i) {
            if (row->metavar) {
                print_value_case(output, commands[c]->name, row);
            }
        }
    }
    command_verbs(NULL, verbs);
    completion_words(output, "    :*) words='", verbs, " ");
    print_options(output, NULL);
    output_text(output, "' ;;\n");
    for (size_t c = 0; c < COMMAND_COUNT; ++c) {
        output_format(output,
                      "    '%s':*)\n"
                      "        if [[ $current == -* ]]; then\n"
                      "            words='",
                      commands[c]->name);
        print_options(output, commands[c]);
        output_text(output, "'\n"
                            "        else\n"
                            "            ");
        print_operands(output, commands[c]);
        output_text(output, "\n"
                            "        fi\n"
                            "        ;;\n");
    }
    output_text(output, tail);
}
