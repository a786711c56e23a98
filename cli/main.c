#include "command.h"

#include "failure.h"
#include "output.h"

#include <fcntl.h>
#include <signal.h>
#include <stdint.h>
#include <stdio.h>
#include <unistd.h>

static enum exit_code print_version(struct invocation *invocation)
{
    struct output output = {0};

    output_format(&output, "lilyq %s\n", lilyq_version());
    return output_close(&output, &invocation->reporter) ? EXIT_DONE
                                                        : EXIT_FAILED;
}

/* Applies the options read so far to the reporter. */
static bool set_reporter(struct invocation *invocation)
{
    static const struct option_pair pairs[] = {
        {&option_quiet, &option_verbose}, {&option_color, &option_no_color}};
    struct reporter *const reporter = &invocation->reporter;
    const enum colour_choice choice =
        option_text(invocation, &option_no_color)
            ? COLOUR_NEVER
            : (enum colour_choice)option_number(invocation, &option_color);

    reporter->quiet = option_text(invocation, &option_quiet) != NULL;
    reporter->verbose = option_text(invocation, &option_verbose) != NULL;
    report_init(reporter, choice);
    return option_pairs_agree(invocation, pairs,
                              sizeof(pairs) / sizeof(pairs[0]));
}

static enum exit_code read_options(struct invocation *invocation, int argc,
                                   char **argv)
{
    const enum exit_code code = options_read(invocation, argc, argv);

    return code == EXIT_DONE && !set_reporter(invocation) ? EXIT_INVALID : code;
}

static size_t max_operands(enum operand_kind kind)
{
    switch (kind) {
    case OPERAND_FILES:
    case OPERAND_PLAN:
    case OPERAND_QUEUE:
    case OPERAND_COMMAND:
        return SIZE_MAX;
    case OPERAND_SHELL:
        return 1;
    case OPERAND_VERB:
    case OPERAND_NONE:
        break;
    }
    return 0;
}

static enum exit_code run_command(struct invocation *invocation, int argc,
                                  char **argv)
{
    const struct command *const command = invocation->command;
    const struct options *const options = &invocation->options;
    const enum exit_code code = read_options(invocation, argc, argv);

    if (code != EXIT_DONE) {
        return code;
    }
    if (option_text(invocation, &option_help)) {
        return help_print(invocation);
    }
    if (options->operand_count > max_operands(command->operands)) {
        report_error(
            &invocation->reporter,
            "'%s' takes no argument '%s', see 'lilyq %s --help'", command->name,
            words_shown(invocation->arena,
                        options->operands[max_operands(command->operands)]),
            command->name);
        return EXIT_INVALID;
    }
    return command->run(invocation);
}

/* Reads the options before a command's name, then the command; also in a group.
 */
static enum exit_code run(struct invocation *invocation, int argc, char **argv)
{
    const struct options *const options = &invocation->options;

    do {
        const enum exit_code code = read_options(invocation, argc, argv);

        if (code != EXIT_DONE) {
            return code;
        }
        if (option_text(invocation, &option_help)) {
            return help_print(invocation);
        }
        if (option_text(invocation, &option_version)) {
            return print_version(invocation);
        }
        if (options->operand_count == 0) {
            return command_missing(invocation);
        }
        invocation->command =
            command_find(invocation, invocation->command, options->operands[0]);
        if (!invocation->command) {
            return EXIT_INVALID;
        }
        argv += argc - (int)options->operand_count;
        argc = (int)options->operand_count;
    } while (invocation->command->operands == OPERAND_VERB);
    return run_command(invocation, argc, argv);
}

/*
 * If a standard descriptor is closed, the next file to be opened would get its
 * number. This opens /dev/null there, in a mode that makes its use fail.
 */
static void hold_standard_descriptors(void)
{
    static const int useless[] = {O_WRONLY, O_RDONLY, O_RDONLY};

    for (int i = 0; i < 3; ++i) {
        if (fcntl(i, F_GETFD) == -1) {
            (void)open("/dev/null", useless[i]);
        }
    }
}

enum exit_code command_line_run(int argc, char **argv, bool for_agent)
{
    struct lq_arena arena;
    struct invocation invocation = {.arena = &arena,
                                    .reporter.agent = for_agent};
    enum exit_code code = EXIT_DONE;

    lq_arena_init(&arena);
    report_init(&invocation.reporter, COLOUR_AUTO);
    /* the first block holds every message, and all of help and the tables */
    code = lq_alloc(&arena, 1) ? run(&invocation, argc, argv) : EXIT_DONE;
    failure_print(&invocation, code);
    if (arena.failed &&
        (code == EXIT_DONE || code == EXIT_INVALID || code == EXIT_DRIFT)) {
        code = command_out_of_memory(&invocation);
    }
    lilyq_free(invocation.run);
    lq_arena_free(&arena);
    return code;
}

int main(int argc, char **argv)
{
    static char buffer[1 << 16];

    hold_standard_descriptors();
    (void)setvbuf(stdout, buffer, _IOFBF, sizeof(buffer));
    (void)setvbuf(stderr, NULL, _IOLBF, 0);
    (void)signal(SIGPIPE, SIG_IGN); /* a closed pipe is a failure instead */
    return (int)command_line_run(argc, argv, false);
}
