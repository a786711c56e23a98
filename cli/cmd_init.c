#include "command.h"
#include "core/base/text.h"
#include "core/model/schema.h"
#include "input.h"
#include "output.h"
#include "owner.h"

#include <stdbool.h>
#include <stddef.h>

static const struct option_row option_full = {
    .name = "full", .help = "list and explain every key"};
static const struct option_row *const options[] = {&option_printed_owner,
                                                   &option_full, NULL};

/* The sample entry's header. Its comment lets it pass '--fail-on warning'. */
#define SAMPLE_HEADER                                                          \
    "# A classic queue loses the retries that return while it is full. If it " \
    "may\n"                                                                    \
    "# fill up, set queue_type = quorum, and policies = yes in [broker].\n"    \
    "; lilyq:ignore LQ001 consumers keep this queue far below its bounds\n"    \
    "[queue:orders.created]\n"

/* Plans the same topology as the file of --full. */
static const char short_file[] =
    "# 'lilyq plan --fail-on warning' checks this file in CI, 'lilyq apply' "
    "deploys\n"
    "# it, and 'lilyq diff' finds drift. All keys: 'lilyq init --full'.\n"
    "\n" SAMPLE_HEADER "exchange_name = orders\n"
    "routing_key = orders.created\n"
    "retry_attempts = 3\n"
    "\n"
    "[defaults]\n"
    "retention.main_max_messages = 100000\n"
    "retention.main_max_bytes = 1GiB\n"
    "retention.retry_bucket_max_messages = 10000\n"
    "retention.retry_bucket_max_bytes = 256MiB\n"
    "retention.dead_letter_max_messages = 10000\n"
    "retention.dead_letter_max_bytes = 256MiB\n"
    "\n"
    "[broker]\n"
    ";url = amqp://localhost:5672\n"
    ";management_url = http://localhost:15672\n"
    ";policies = yes\n";

/* Has no entry, since one would take the place of those in Lily's file. */
static const char settings_file[] =
    "# Settings for the entries in Lily's file. lilyq reads both files if you "
    "name\n"
    "# neither. Add no entry here. All keys: 'lilyq init --full'.\n"
    "\n"
    "[broker]\n"
    ";management_url = http://localhost:15672\n"
    "\n"
    "# Sets the policies that keep quorum queues from losing messages.\n"
    ";policies = yes\n"
    "\n"
    "# lilyq deploys the entries with topology_ownership = \"external\". "
    "Their\n"
    "# consumers declare nothing, so a release need not stop them.\n"
    ";manage_external = yes\n"
    "\n"
    "# Lets 'lilyq sync' delete what leaves Lily's file.\n";

/* Prints the line of a key; as a comment, unless the file needs the key. */
static void print_value(struct invocation *invocation, const struct lq_key *key)
{
    const char *const owner =
        key == &lq_keys[LQ_BROKER_KEY_owner]
            ? option_text(invocation, &option_printed_owner)
            : NULL;
    const bool is_set = owner ||
                        (key->required && key->section == LQ_SECTION_QUEUE) ||
                        key == lq_key_of(LQ_RETRY_ATTEMPTS);
    const char *const usual = key->example ? key->example : key->default_text;

    output_format(&invocation->output, "%s%s = %s\n", is_set ? "" : ";",
                  key->name, owner ? owner : usual);
}

/* Keys that belong together are printed together, in the schema's order. */
enum group {
    GROUP_QUEUE,
    GROUP_DEFAULTS,
    GROUP_RUNTIME,
    /* These can stand beside Lily's file too. */
    GROUP_EXCHANGE,
    GROUP_BINDINGS,
    GROUP_BROKER
};

static enum group group_of(const struct lq_key *key)
{
    if (key->section == LQ_SECTION_BROKER) {
        return GROUP_BROKER;
    }
    if (key->section != LQ_SECTION_QUEUE) {
        return key->section == LQ_SECTION_EXCHANGE ? GROUP_EXCHANGE
                                                   : GROUP_BINDINGS;
    }
    if (key->runtime_only) {
        return GROUP_RUNTIME;
    }
    return key->type == LQ_KEY_IDENTITY || (key->field >= LQ_RETRY_ATTEMPTS &&
                                            key->field <= LQ_RETRY_JITTER_RATIO)
               ? GROUP_QUEUE
               : GROUP_DEFAULTS;
}

static void print_key(struct invocation *invocation, const struct lq_key *key,
                      bool is_for_lily)
{
    struct output *const output = &invocation->output;
    struct lq_arena *const arena = invocation->arena;

    output_text(output, "\n");
    output_wrapped(output, "# ", "# ",
                   key->type == LQ_KEY_TEXT
                       ? key->help
                       : lq_format(arena, "%s (%s%s%s)", key->help,
                                   key_accepts(arena, key),
                                   key->default_text ? ", by default " : "",
                                   key->default_text ? key->default_text : ""));
    if (is_for_lily && (lq_str_equal(key->name, "policies") ||
                        lq_str_equal(key->name, "manage_external"))) {
        output_format(output, ";%s = yes\n", key->name);
        return;
    }
    print_value(invocation, key);
}

static const struct {
    enum group group;
    const char *intro;
    const char *header;
} parts[] = {
    {GROUP_QUEUE,
     "The entry of one queue; add one for each. Its name follows 'queue:', "
     "and is also the name of its main queue.",
     SAMPLE_HEADER},
    {GROUP_DEFAULTS,
     "Values for all queues of this file. Any queue key except the name can be "
     "here; a queue's own key overrides it. So does a section such as "
     "[defaults:staging], for '--env staging'.",
     "[defaults]\n"},
    {GROUP_RUNTIME,
     "The keys up to the next section are settings for consumers. They are "
     "checked, but change nothing in the topology.",
     ""},
    {GROUP_EXCHANGE,
     "A further exchange that is yours, such as a topic exchange. Do not "
     "declare another team's exchange.",
     ";[exchange:events]\n"},
    {GROUP_BINDINGS,
     "Further bindings of an entry's main queue; add one such section for each "
     "exchange. The entry's name follows 'bindings:'. Retries still return "
     "through the entry's own exchange and key.",
     ";[bindings:orders.created]\n"},
    {GROUP_BROKER,
     "The broker that lilyq connects to, unless its options or the "
     "environment name another. A value may be ${env:NAME} or ${file:/path}, "
     "and is then read from there. What is different in an environment can "
     "be in a section such as [broker:staging], for '--env staging'.",
     "[broker]\n"},
};

static enum exit_code run_command(struct invocation *invocation)
{
    struct output *const output = &invocation->output;

    if (!owner_is_valid(invocation)) {
        return EXIT_INVALID;
    }
    const char *const lily_file = input_lily_file(invocation);
    if (lily_file) {
        report_note(invocation, "no sample entry: the entries are those of %s",
                    lq_shown(invocation->arena, lily_file));
    }
    if (lily_file && !option_text(invocation, &option_full)) {
        output_text(output, settings_file);
        print_value(invocation, &lq_keys[LQ_BROKER_KEY_owner]);
        return output_finish(invocation);
    }
    if (!option_text(invocation, &option_full)) {
        output_text(output, short_file);
        if (option_text(invocation, &option_printed_owner)) {
            print_value(invocation, &lq_keys[LQ_BROKER_KEY_owner]);
        } else {
            output_text(output, ";owner = shop ; lets 'lilyq sync' delete what "
                                "leaves this file\n");
        }
        return output_finish(invocation);
    }
    output_format(output, "# lilyq.ini: %s, see lilyq.ini(5)\n",
                  lily_file ? "settings for the entries in Lily's file"
                            : "queue entries");
    output_text(
        output,
        "#\n"
        "#   lilyq plan --fail-on warning   checks this file, without a "
        "broker\n"
        "#   lilyq apply                    declares what is missing\n"
        "#   lilyq diff                     finds where a broker "
        "differs\n"
        "#   lilyq sync                     also replaces and removes\n"
        "#\n");
    output_wrapped(output, "# ", "# ",
                   lily_file
                       ? "Lines that start with '#' or ';' are comments. Add "
                         "no entry here: Lily's file would no longer be read."
                       : "Lines that start with '#' or ';' are comments. A key "
                         "after a ';' shows its default, or an example if "
                         "it has none.");
    for (size_t i = 0; i < LQ_COUNT_OF(parts); ++i) {
        if (lily_file && parts[i].group < GROUP_EXCHANGE) {
            continue;
        }
        output_text(output, "\n");
        output_wrapped(output, "# ", "# ", parts[i].intro);
        output_text(output, parts[i].header);
        for (const struct lq_key *key = lq_keys; key < lq_keys + lq_key_count;
             ++key) {
            if (group_of(key) == parts[i].group && key != lq_key_of(LQ_NAME)) {
                print_key(invocation, key, lily_file != NULL);
            }
        }
    }
    return output_finish(invocation);
}

const struct command cmd_init = {
    .name = "init",
    .synopsis = "",
    .summary = "print a file to start from",
    .about = "Prints a short configuration with one queue entry. With --full, "
             "the file lists and explains every key. Beside the entries of a "
             "lily.toml, it has no entry.",
    .examples = "  lilyq init --owner shop > lilyq.ini\n"
                "  lilyq plan -o tree --fail-on warning\n"
                "  lilyq apply\n"
                "  lilyq diff\n",
    .common = {"owner", "full"},
    .heading = "Get started",
    .options = {options},
    .run = run_command,
};
