#include "command.h"

#include "failure.h"
#include "input.h"
#include "output.h"
#include "toml.h"

#include <fcntl.h>
#include <signal.h>
#include <stdint.h>
#include <stdio.h>
#include <unistd.h>

/* Lines for --version from `make dist`: libraries that no system can update. */
#ifndef LINKED_LIBRARIES
#define LINKED_LIBRARIES ""
#endif

/* Reads options, and applies those read so far to the reporter. */
static enum exit_code read_options(struct invocation *invocation, int argc,
                                   char **argv)
{
    struct reporter *const reporter = &invocation->reporter;
    const enum exit_code code = options_read(invocation, argc, argv);

    if (code != EXIT_DONE) {
        return code;
    }
    reporter->quiet = option_text(invocation, &option_quiet) != NULL;
    reporter->verbose = option_text(invocation, &option_verbose) != NULL;
    report_init(reporter, option_text(invocation, &option_no_color)
                              ? COLOUR_NEVER
                              : (enum colour_choice)option_number(
                                    invocation, &option_color));
    return options_agree(invocation, &option_quiet, &option_verbose) &&
                   options_agree(invocation, &option_color, &option_no_color)
               ? EXIT_DONE
               : EXIT_INVALID;
}

static enum exit_code run_command(struct invocation *invocation)
{
    const struct command *const command = invocation->command;
    const size_t most = command->operands == OPERAND_NONE    ? 0
                        : command->operands == OPERAND_SHELL ? 1
                                                             : SIZE_MAX;

    invocation->run = lilyq_new();
    if (!invocation->run) {
        return command_out_of_memory(invocation);
    }
    toml_enable(invocation->run);
    if (input_reads_stdin(invocation)) {
        report_open_keyboard();
    }
    return invocation->options.operand_count > most
               ? command_refuse(
                     invocation,
                     "'%s' takes no argument '%s', see 'lilyq %s --help'",
                     command->name, invocation->options.operands[most],
                     command->name)
               : command->run(invocation);
}

/* Reads the options before a command's name, then the command; also in a group.
 */
static enum exit_code run(struct invocation *invocation, int argc, char **argv)
{
    const struct options *const options = &invocation->options;

    for (;;) {
        const enum exit_code code = read_options(invocation, argc, argv);

        if (code != EXIT_DONE) {
            return code;
        }
        if (option_text(invocation, &option_help)) {
            return help_print(invocation);
        }
        if (invocation->command && invocation->command->run) {
            return run_command(invocation);
        }
        if (option_text(invocation, &option_version)) {
            output_format(&invocation->output, "lilyq %s\n" LINKED_LIBRARIES,
                          lilyq_version());
            return output_finish(invocation);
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
    }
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
    invocation.sink = output_sink(&invocation.output);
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
