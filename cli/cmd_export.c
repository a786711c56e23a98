/* lilyq export: prints what a broker holds as a definitions file. */

#include "command.h"
#include "connection.h"
#include "definitions.h"
#include "input.h"
#include "output.h"
#include "watch.h"

static const struct option_row *const options[] = {&option_env, NULL};

static enum exit_code run_command(struct invocation *invocation)
{
    struct output output = {0};
    const struct lilyq_sink sink = output_sink(&output);
    struct target target;
    struct watch watch;
    enum lilyq_status status = LILYQ_OK;
    enum exit_code code = input_optional(invocation);

    if (code == EXIT_DONE) {
        code = connection_find_view(invocation, &target);
    }
    if (code != EXIT_DONE) {
        return code;
    }
    interrupt_catch(&invocation->reporter);
    watch_begin(&watch, invocation);
    status =
        lilyq_export(invocation->run, &target.connection, &watch.hooks, &sink);
    /* rendering_end() says why the output failed */
    code = watch_outcome(invocation, &watch, output.error ? LILYQ_OK : status,
                         "exported");
    return code == EXIT_DONE ? rendering_end(invocation, status, &output)
                             : code;
}

const struct command cmd_export = {
    .name = "export",
    .synopsis = "",
    .summary = "print what a broker holds as a definitions file",
    .about =
        "Prints the exchanges, queues, bindings and policies of a virtual "
        "host, sorted and with one on each line, for version control. Plan, "
        "diff and apply take the file, and so does RabbitMQ's import.\n"
        "\n"
        "It leaves out secrets, and what belongs to a connection, the broker, "
        "its plugins or a run of lilyq. It needs the management API "
        "(--management-url), and changes nothing.",
    .examples = "  lilyq export --management-url http://localhost:15672 > "
                "definitions.json\n",
    .common = {"management-url", "vhost"},
    .operands = OPERAND_NONE,
    .options = {options, connection_options},
    .run = run_command,
};
