#include "command.h"
#include "connection.h"
#include "input.h"
#include "letters.h"
#include "output.h"

#define SCREENFUL 20 /* letters */

static const char *const formats[] = {
    [LILYQ_LETTERS_TEXT] = "text", [LILYQ_LETTERS_JSON] = "json", NULL};

static const struct option_row format_option =
    OPTION_FORM("messages", formats, "text");
static const struct option_row body_option = {
    .name = "body", .help = "also show the bodies, decompressed"};
static const struct option_row max_body_option = {
    .name = "max-body",
    .kind = OPTION_COUNT,
    .metavar = "BYTES",
    .least = 1,
    .help = "show the bodies, but at most this many bytes of each"};

static const struct option_row *const options[] = {
    &format_option,   &option_dlq,        &option_input,
    &option_env,      &body_option,       &max_body_option,
    &option_group_by, &option_read_audit, NULL};

static bool shows_bodies(const struct invocation *invocation)
{
    return option_text(invocation, &body_option) ||
           option_text(invocation, &max_body_option);
}

static void read_options(const struct invocation *invocation,
                         struct lilyq_look_options *out)
{
    const bool grouped = option_text(invocation, &option_group_by) != NULL;

    letters_ask(invocation, out);
    if (!grouped && !option_text(invocation, &option_limit)) {
        out->letters.limit = SCREENFUL;
    }
    out->without_bodies =
        grouped ||
        (option_number(invocation, &format_option) == LILYQ_LETTERS_TEXT &&
         !shows_bodies(invocation));
}

static enum exit_code print(struct invocation *invocation)
{
    struct output output = {0};
    const struct lilyq_sink sink = output_sink(&output);
    const enum lilyq_letters_format format =
        (enum lilyq_letters_format)option_number(invocation, &format_option);
    const bool bodies = shows_bodies(invocation);
    enum lilyq_status status =
        lilyq_set_option_number(invocation->run, LILYQ_OPTION_COLUMNS,
                                invocation->reporter.output_columns);

    if (status == LILYQ_OK) {
        status = lilyq_set_option_number(
            invocation->run, LILYQ_OPTION_MAX_BODY,
            option_number(invocation, &max_body_option));
    }
    if (status == LILYQ_OK) {
        status = lilyq_render_letters(invocation->run, format, bodies, &sink);
    }
    return rendering_end(invocation, status, &output);
}

static enum exit_code run_command(struct invocation *invocation)
{
    static const struct option_pair pairs[] = {
        {&option_group_by, &body_option}, {&option_group_by, &max_body_option}};
    struct lilyq_look_options asked = {
        .queue = input_queue(invocation, "shows its dead letters")};
    struct lilyq_look look;
    enum exit_code code = EXIT_INVALID;

    if (asked.queue && option_pairs_agree(invocation, pairs, 2)) {
        code = letters_input(invocation, asked.queue);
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
    .about =
        "Shows the first 20 messages in the dead-letter queue of the "
        "entry QUEUE, or in the queue that --dlq names: where, why and "
        "when each failed and, for an entry, whether a Lily consumer "
        "would admit a replay. Without an entry file, QUEUE is the dead-letter "
        "queue itself. The messages stay in the queue, in order. If reading "
        "could delete one, the command refuses and says what to do.",
    .examples = "  lilyq dlq show orders.created --after 1h --body\n"
                "  lilyq dlq show --dlq orders_error --group-by reason\n",
    .common = {"dlq", "group-by", "body", "reason", "limit"},
    .operands = OPERAND_QUEUE,
    .options = {options, letters_options, connection_options},
    .run = run_command,
};
