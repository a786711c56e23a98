#include "command.h"
#include "connection.h"
#include "input.h"
#include "letters.h"
#include "output.h"

#define SCREENFUL 20 /* letters */

static const char *const formats[] = {
    [LILYQ_LETTERS_TEXT] = "text", [LILYQ_LETTERS_JSON] = "json", NULL};

static const struct option_row format_option =
    OPTION_FORM("letters", formats, "text");
static const struct option_row body_option = {.name = "body",
                                              .help = "also show the bodies"};

static const struct option_row *const options[] = {&format_option, &option_dlq,
                                                   &option_input,  &option_env,
                                                   &body_option,   NULL};

static void read_options(const struct invocation *invocation,
                         struct lilyq_look_options *out)
{
    letters_ask(invocation, out);
    if (!option_text(invocation, &option_limit)) {
        out->letters.limit = SCREENFUL;
    }
    out->without_bodies =
        option_number(invocation, &format_option) == LILYQ_LETTERS_TEXT &&
        !option_text(invocation, &body_option);
}

static enum exit_code print(struct invocation *invocation)
{
    struct output output = {0};
    const struct lilyq_sink sink = output_sink(&output);
    const enum lilyq_status status = lilyq_render_letters(
        invocation->run,
        (enum lilyq_letters_format)option_number(invocation, &format_option),
        option_text(invocation, &body_option) != NULL, &sink);

    return rendering_end(invocation, status, &output);
}

static enum exit_code run_command(struct invocation *invocation)
{
    struct lilyq_look_options asked = {
        .queue = input_queue(invocation, "shows its dead letters")};
    struct lilyq_look look;
    enum exit_code code = EXIT_INVALID;

    if (asked.queue) {
        code = input_dlq(invocation);
    }
    if (code == EXIT_DONE) {
        read_options(invocation, &asked);
        code = letters_look(invocation, &asked, "shown", &look);
    }
    if (code == EXIT_DONE) {
        code = print(invocation);
    }
    if (code == EXIT_DONE) {
        letters_conclude(invocation, &look);
    }
    return code;
}

const struct command cmd_dlq_show = {
    .name = "dlq show",
    .synopsis = "QUEUE [FILE...]",
    .summary = "show dead-lettered messages and why they failed",
    .about = "Shows letters of the dead-letter queue of the entry QUEUE, the "
             "first 20 unless --limit says otherwise: why and when each died, "
             "how often it failed, and whether a consumer would take it if it "
             "were replayed. The letters stay in the queue, unchanged and in "
             "order. If reading them has a cost on this broker, the command "
             "refuses unless you give --spend-delivery.",
    .examples = "  lilyq dlq show orders.created --after 1h --body\n",
    .common = {"dlq", "body", "reason", "limit"},
    .operands = OPERAND_QUEUE,
    .options = {options, letters_options, connection_options},
    .run = run_command,
};
