#include "acting.h"
#include "command.h"
#include "connection.h"
#include "input.h"

#include "core/base/quantity.h"
#include "core/base/text.h"
#include "letters.h"

static const struct option_row rate_option = {
    .name = "rate",
    .metavar = "RATE",
    .help = "how fast: 50/s, 30/m or max; required for more than 100 messages"};
static const struct option_row canary_option = {
    .name = "canary",
    .metavar = "NUMBER",
    .help = "replay this many first, then wait to see whether any come back"};
static const struct option_row max_bounces_option = {
    .name = "max-bounces",
    .metavar = "NUMBER",
    .preset = "1",
    .help = "stop when this many messages have come back"};
static const struct option_row max_replays_option = {
    .name = "max-replays",
    .metavar = "NUMBER",
    .preset = "3",
    .help = "refuse messages that were already replayed this many times"};
static const struct option_row skip_refused_option = {
    .name = "skip-refused",
    .help = "leave out messages that a Lily consumer would refuse"};
static const struct option_row fan_out_option = {
    .name = "allow-fan-out",
    .help = "if the user may not bypass the entry's exchange, use it even if "
            "other queues get the messages, too"};
static const struct option_row no_consumer_option = {
    .name = "allow-no-consumer",
    .help = "replay even if nobody consumes the main queue"};
static const struct option_row wait_for_room_option = {
    .name = "wait-for-room",
    .help = "wait for room in the destination, instead of stopping"};

static const struct option_row continue_option = {
    .name = "continue",
    .help = "give messages only the retries that they had left, instead of all "
            "of them"};
static const struct option_row set_header_option = {
    .name = "set-header",
    .kind = OPTION_LINES,
    .metavar = "HEADER",
    .help = "set this header in each message, as NAME=VALUE; x-lily-event-id "
            "only where it is missing"};

static const struct option_row to_queue_option = {
    .name = "to-queue",
    .metavar = "NAME",
    .sets = LILYQ_OPTION_TO_QUEUE,
    .help =
        "with --dlq, send every message to this queue, whatever its origin"};
static const struct option_row canary_wait_option = {
    .name = "canary-wait",
    .metavar = "DURATION",
    .help = "how long to wait after the canary (by default, until the "
            "management API shows that it was tried)"};
static const struct option_row allow_refused_option = {
    .name = "allow-refused",
    .sets = LILYQ_OPTION_ALLOW_REFUSED,
    .help = "replay messages that Lily would refuse, for a consumer that does "
            "not use Lily"};
static const struct option_row unroutable_option = {
    .name = "allow-unroutable",
    .sets = LILYQ_OPTION_ALLOW_UNROUTABLE,
    .help = "replay even if a message that fails again would reach no queue"};
static const struct option_row no_copy_option = {
    .name = "no-copy",
    .sets = LILYQ_OPTION_NO_COPY,
    .help = "keep no copy of the messages for 'lilyq dlq restore'"};

static const struct option_row *const options[] = {
    &to_queue_option,     &rate_option,
    &canary_option,       &canary_wait_option,
    &max_bounces_option,  &max_replays_option,
    &skip_refused_option, &allow_refused_option,
    &fan_out_option,      &no_consumer_option,
    &unroutable_option,   &wait_for_room_option,
    &continue_option,     &set_header_option,
    &no_copy_option,      NULL};

static enum exit_code configure(struct invocation *invocation)
{
    uint64_t millis = 0;

    if (!options_agree(invocation, &allow_refused_option,
                       &skip_refused_option) ||
        !options_agree(invocation, &option_dlq, &fan_out_option) ||
        !option_duration(invocation, &canary_wait_option, 1, &millis) ||
        (!option_text(invocation, &canary_option) &&
         !option_named(invocation, "selection") &&
         !option_absent(invocation, &canary_wait_option, "needs '--canary'"))) {
        return EXIT_INVALID;
    }
    return option_set(invocation, LILYQ_OPTION_CANARY_MILLIS, (int64_t)millis);
}

static enum exit_code run_command(struct invocation *invocation)
{
    static const struct acting replay = {"replay", "replayed", lilyq_dlq_replay,
                                         configure};
    const char *const rate = option_text(invocation, &rate_option);
    struct lilyq_dlq_options wanted = {
        .queue = input_queue(invocation, "replays its dead letters"),
        .unpaced = lq_str_equal_or_null(rate, "max"),
        .continues = option_text(invocation, &continue_option) != NULL,
        .set_headers = option_text(invocation, &set_header_option),
        .skip_refused = option_text(invocation, &skip_refused_option) != NULL,
        .allow_fan_out = option_text(invocation, &fan_out_option) != NULL,
        .allow_no_consumer =
            option_text(invocation, &no_consumer_option) != NULL,
        .wait_for_room = option_text(invocation, &wait_for_room_option) != NULL,
    };
    size_t max_replays = 0;

    if (wanted.queue && rate && !wanted.unpaced &&
        !lq_parse_rate(rate, &wanted.per_second)) {
        (void)option_refuse(invocation, &rate_option,
                            "messages in a time, such as 50/s or 30/m, or max");
        return EXIT_INVALID;
    }
    if (!wanted.queue ||
        !acting_count(invocation, &canary_option, 1, &wanted.canary) ||
        !acting_count(invocation, &max_bounces_option, 1,
                      &wanted.max_bounces) ||
        !acting_count(invocation, &max_replays_option, 1, &max_replays)) {
        return EXIT_INVALID;
    }
    wanted.max_replays = max_replays;
    invocation->watch.shows_problems = true;
    return acting_run(invocation, &replay, &wanted);
}

const struct command cmd_dlq_replay = {
    .name = "dlq replay",
    .synopsis = "QUEUE [FILE...]",
    .summary = "send dead-lettered messages back to their consumer",
    .about =
        "Sends messages from the dead-letter queue of an entry to its main "
        "queue alone, as fresh events with the same ids and all their retries. "
        "A "
        "message leaves the dead-letter queue only after the broker has "
        "confirmed its replay and the journal says so. None is lost, however "
        "the run ends, and a copy beside the journal lets 'lilyq dlq restore' "
        "bring back what a consumer drops.\n"
        "\n"
        "It first checks whether a replay can work. If it finds a problem, "
        "such as a full queue or messages that a Lily consumer would refuse, "
        "it does nothing and exits with 4. It asks before it starts; without a "
        "terminal, --yes agrees, or --expect gives the number of messages. It "
        "stops as soon as messages come back.\n"
        "\n"
        "QUEUE is the name of an entry. With --dlq, leave it out: each message "
        "then returns to the queue that it failed in, and to no other.",
    .examples = "  lilyq dlq replay --expect 840 --canary 10 --rate 50/s "
                "orders.created\n"
                "  lilyq dlq replay --dlq celery.dlq --dry-run\n",
    .common = {"dlq", "dry-run", "expect", "rate", "canary", "resume"},
    .operands = OPERAND_QUEUE,
    .options = {acting_options, letters_options, options, connection_options},
    .run = run_command,
};
