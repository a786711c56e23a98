#include "command.h"

const struct command cmd_dlq = {
    .name = "dlq",
    .synopsis = "COMMAND",
    .summary = "list, read, replay or discard dead-lettered messages",
    .about = "Works on the messages in the dead-letter queues of a plan. See "
             "lilyq-dlq(1).",
    .examples = "  lilyq dlq list\n"
                "  lilyq dlq show orders.created\n",
    .heading = "Operate",
    .operands = OPERAND_VERB,
};
