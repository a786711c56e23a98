#include "acting.h"
#include "command.h"
#include "connection.h"
#include "input.h"
#include "letters.h"

static enum exit_code run_command(struct invocation *invocation)
{
    static const struct acting discard = {"discard", "discarded",
                                          lilyq_dlq_discard, NULL};
    struct lilyq_dlq_options wanted = {
        .queue = input_queue(invocation, "deletes its dead letters")};

    return wanted.queue ? acting_run(invocation, &discard, &wanted)
                        : EXIT_INVALID;
}

const struct command cmd_dlq_discard = {
    .name = "dlq discard",
    .synopsis = "QUEUE [FILE...]",
    .summary = "delete dead-lettered messages, and keep a copy in a file",
    .about =
        "Deletes messages from the dead-letter queue of an entry, each after "
        "the journal has a full copy for 'lilyq dlq restore'. It asks before "
        "it starts; without a terminal, --yes agrees, or --expect gives the "
        "number of messages. If it finds a different number, it does nothing "
        "and exits with 4.\n"
        "\n"
        "QUEUE is the name of an entry. With --dlq, leave it out.",
    .examples = "  lilyq dlq discard --expect 12 --code ORDER_CANCELLED "
                "orders.created\n",
    .common = {"dlq", "dry-run", "expect", "reason", "journal"},
    .operands = OPERAND_QUEUE,
    .options = {acting_options, letters_options, connection_options},
    .run = run_command,
};
