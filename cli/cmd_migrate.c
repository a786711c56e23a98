#include "command.h"
#include "connection.h"
#include "input.h"
#include "steps.h"

static const struct option_row *const options[] = {&option_only,
                                                   &steps_no_lock_option, NULL};

static enum exit_code run_command(struct invocation *invocation)
{
    static const struct stepping migrate = {"migrate", "migrated", NULL,
                                            lilyq_migrate};
    struct lilyq_steps_options wanted = {
        .no_lock = option_text(invocation, &steps_no_lock_option) != NULL};

    if (!option_names(invocation, &option_only, &wanted.queues)) {
        return command_out_of_memory(invocation);
    }
    return steps_run(invocation, &migrate, &wanted);
}

const struct command cmd_migrate = {
    .name = "migrate",
    .synopsis = "[FILE...]",
    .summary = "replace queues whose arguments changed; keep their messages",
    .about =
        "Brings a broker to what 'lilyq plan' prints, even where 'lilyq apply' "
        "ends with a conflict: queues cannot change in place, so it replaces "
        "them. Their messages move to queues that stand in for them, and then "
        "back. Publishers go on meanwhile; consumers of main queues and "
        "dead-letter queues that are replaced must be stopped. Buckets run "
        "empty by themselves, within their delay.\n"
        "\n"
        "It checks everything first. With --dry-run it prints the steps, how "
        "long they take at least and what to know about them, and exits with 3 "
        "if there are any. If it is stopped, running it again goes on.\n"
        "\n"
        "It needs the management API: --management-url, or [broker] "
        "management_url in the file. The broker, user, password and virtual "
        "host are found as 'lilyq apply' finds them.",
    .examples = "  lilyq migrate --dry-run\n"
                "  lilyq migrate --only orders.created\n",
    .common = {"dry-run", "only", "url", "management-url"},
    .heading = "Change and operate",
    .operands = OPERAND_FILES,
    .options = {steps_options, options, connection_options},
    .run = run_command,
};
