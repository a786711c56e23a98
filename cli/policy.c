#include "policy.h"

#include "core/base/quantity.h"
#include "core/base/text.h"
#include "core/base/version.h"
#include "failure.h"
#include "input.h"
#include "secret.h"

/* The longest message-ttl, in whole days. */
#define RETENTION_MAX_DAYS 49

const struct option_row option_policies = {
    .name = "policies",
    .help = "include the policies that 'lilyq policies' prints"};
const struct option_row option_expect_dropped = {
    .name = "expect",
    .metavar = "COUNT",
    .sets = LILYQ_OPTION_EXPECT_DROPPED,
    .help = "agree that the changes drop so many messages, or a range such as "
            "0-500"};
const struct option_row option_read_messages = {
    .name = "read-messages",
    .sets = LILYQ_OPTION_READ_MESSAGES,
    .help = "let the checks read work queues, even in a dry run; marks their "
            "messages as redelivered, which consumers may take for a failure"};
const struct option_row option_no_policies = {
    .name = "no-policies",
    .help = "include no policies, even if [broker] policies asks for them"};
static const struct option_row name_option = {
    .name = "policy-name",
    .metavar = "NAME",
    .help = "name the policies lilyq-NAME-..., to distinguish them from those "
            "of other topologies"};
static const struct option_row priority_option = {
    .name = "priority",
    .kind = OPTION_NUMBER,
    .metavar = "NUMBER",
    .preset = "0",
    .help = "priority of the policies"};
const struct option_row option_broker_version = {
    .name = "broker-version",
    .metavar = "VERSION",
    .help = "version of the broker, such as 4.0"};
static const struct option_row option_dlq_delivery_limit = {
    .name = "dlq-delivery-limit",
    .kind = OPTION_NUMBER,
    .metavar = "NUMBER",
    .least = 1,
    .preset = "no limit",
    .help = "how often a quorum DLQ of RabbitMQ 4.0 or later redelivers a "
            "message before dropping it"};
static const struct option_row option_dlq_retention = {
    .name = "dlq-retention",
    .metavar = "DURATION",
    .preset = "for ever",
    .help =
        "how long a DLQ keeps a message before dropping it, such as 12h or 7d"};

const struct option_row *const policy_name_options[] = {&name_option,
                                                        &priority_option, NULL};
const struct option_row *const broker_version_options[] = {
    &option_broker_version, NULL};
const struct option_row *const policy_dlq_options[] = {
    &option_dlq_delivery_limit, &option_dlq_retention, NULL};

/*
 * Checks that no option refines policies when there are none. Lint also uses
 * the version without policies.
 */
static bool is_unrefined(const struct invocation *invocation)
{
    static const char why[] = "needs '--policies'";

    return (invocation->command->traits.lints ||
            (invocation->command->traits.checks_files &&
             option_named(invocation, "fail-on")) ||
            options_absent(invocation, broker_version_options, why)) &&
           options_absent(invocation, policy_name_options, why) &&
           options_absent(invocation, policy_dlq_options, why);
}

/* The same for commands whose options alone decide whether there are any. */
static bool is_asked_for(const struct invocation *invocation)
{
    if (option_applies(invocation->command, &option_no_policies)) {
        return options_agree(invocation, &option_policies, &option_no_policies);
    }
    return option_text(invocation, &option_policies) ||
           !option_applies(invocation->command, &option_policies) ||
           is_unrefined(invocation);
}

enum exit_code policy_options_read(const struct invocation *invocation,
                                   struct lilyq_policy_options *out)
{
    uint64_t millis = 0;

    *out = (struct lilyq_policy_options){
        .name = option_text(invocation, &name_option),
        .priority = option_number(invocation, &priority_option),
        .dlq_delivery_limit =
            option_number(invocation, &option_dlq_delivery_limit),
    };
    if (!is_asked_for(invocation) ||
        !option_version_text(invocation, &option_broker_version,
                             &out->broker_version) ||
        !option_duration(invocation, &option_dlq_retention, RETENTION_MAX_DAYS,
                         &millis)) {
        return EXIT_INVALID;
    }
    out->dlq_retention_seconds = (unsigned)(millis / 1000);
    return millis % 1000 == 0 ||
                   option_refuse(invocation, &option_dlq_retention,
                                 "a whole number of seconds")
               ? EXIT_DONE
               : EXIT_INVALID;
}

/* The key of [broker] that stands for an option. */
static const struct policy_key {
    const char *name;
    const struct option_row *option;
} policy_keys[] = {
    {"policy_name", &name_option},
    {"policy_priority", &priority_option},
    {"dlq_delivery_limit", &option_dlq_delivery_limit},
    {"dlq_retention", &option_dlq_retention},
    {"broker_version", &option_broker_version},
};

/* Stores a key's value. Returns what it must be instead, or NULL if it is. */
static const char *store_key(const struct option_row *option, const char *text,
                             struct lilyq_policy_options *options)
{
    uint64_t number = 0;

    if (option == &name_option) {
        options->name = text;
    } else if (option == &option_broker_version) {
        options->broker_version = text;
        return lq_version_of(text).known ? NULL
                                         : "a version such as 4.3 or 3.10.8";
    } else if (option == &option_dlq_retention) {
        /* a unit is required: seconds read as milliseconds would drop messages
         */
        if (!lq_parse_span(text, RETENTION_MAX_DAYS * UINT64_C(86400000),
                           &number) ||
            number % 1000 != 0) {
            return "whole seconds with a unit, such as 12h or 7d, up to 49d";
        }
        options->dlq_retention_seconds = (unsigned)(number / 1000);
    } else if (!lq_parse_count(text, &number)) {
        return "a number";
    } else if (option == &priority_option) {
        options->priority = (unsigned)number; /* the loader checks the range */
    } else {
        options->dlq_delivery_limit = (unsigned)number;
    }
    return NULL;
}

static enum exit_code take_key(struct invocation *invocation,
                               const struct policy_key *key,
                               struct lilyq_policy_options *options)
{
    struct lilyq_setting setting;
    const char *text = NULL;
    const char *wanted = NULL;
    bool in_file = false;
    enum exit_code code = EXIT_DONE;

    if (option_text(invocation, key->option)) {
        /* if the file asks for policies, a plain apply sets them its way */
        if (invocation->command->traits.only_adds &&
            input_answer(invocation, "policies", &in_file) == EXIT_DONE &&
            in_file) {
            report_note(invocation,
                        "'--%s' holds until the next apply without it; '%s' in "
                        "[broker] of lilyq.ini keeps it",
                        key->option->name, key->name);
        }
        return EXIT_DONE;
    }
    code = input_conclude(
        invocation, lilyq_broker_setting(invocation->run, key->name, &setting));
    if (code == EXIT_DONE && option_applies(invocation->command, key->option)) {
        code = secret_resolve(invocation, &setting, &text);
    }
    wanted = text ? store_key(key->option, text, options) : NULL;
    return wanted ? failure_refuse_key(
                        invocation, key->name, setting.place,
                        lq_format(invocation->arena, "must be %s", wanted))
                  : code;
}

enum exit_code policy_options_complete(struct invocation *invocation,
                                       struct lilyq_policy_options *options)
{
    enum exit_code worst = input_set_environment(invocation);

    for (size_t i = 0; i < LQ_COUNT_OF(policy_keys); ++i) {
        const enum exit_code code =
            take_key(invocation, &policy_keys[i], options);

        worst = code == EXIT_DONE ? worst : code;
    }
    if (options->native_retry) {
        /* it has no DLQ of its own */
        options->dlq_delivery_limit = 0;
        options->dlq_retention_seconds = 0;
    }
    return worst;
}

static enum exit_code find_wanted(struct invocation *invocation, bool *out)
{
    return input_switch(invocation, &option_policies, &option_no_policies,
                        "policies", out);
}

bool policy_is_wanted(struct invocation *invocation)
{
    bool wanted = false;

    return find_wanted(invocation, &wanted) == EXIT_DONE && wanted;
}

enum exit_code policy_options_settle(struct invocation *invocation,
                                     struct lilyq_policy_options *read,
                                     const struct lilyq_policy_options **out)
{
    bool wanted = false;
    const enum exit_code code = find_wanted(invocation, &wanted);

    *out = NULL;
    if (code != EXIT_DONE) {
        return code;
    }
    if (!wanted) {
        return is_unrefined(invocation) ? EXIT_DONE : EXIT_INVALID;
    }
    *out = read;
    return policy_options_complete(invocation, read);
}

/* Whether an option or its key is given. */
static bool is_given(const struct invocation *invocation,
                     const struct option_row *option, const char *key)
{
    struct lilyq_setting setting;

    return option_text(invocation, option) ||
           (lilyq_broker_setting(invocation->run, key, &setting) == LILYQ_OK &&
            setting.text);
}

bool policy_options_skip_limit(const struct invocation *invocation,
                               const char *broker_version)
{
    return is_given(invocation, &option_dlq_delivery_limit,
                    "dlq_delivery_limit") &&
           !lq_broker_may(lq_version_of(broker_version),
                          LQ_DOES_NEGATIVE_LIMIT_IS_NONE);
}

void policy_options_tell(const struct invocation *invocation,
                         const char *broker_version)
{
    const struct lq_version broker = lq_version_of(broker_version);
    struct lilyq_planned planned;

    lilyq_count_planned(invocation->run, &planned);
    if (!planned.has_quorum_dlq) {
        /* a retention makes a policy for classic DLQs */
        if (planned.external == planned.logical_queues ||
            !is_given(invocation, &option_dlq_retention, "dlq_retention")) {
            report_warning(invocation,
                           "no queue is both quorum and framework_managed, so "
                           "there are no policies%s",
                           planned.external > 0
                               ? "; external entries count only with "
                                 "'manage_external = yes'"
                               : "");
        }
        return;
    }
    if (!broker.known) {
        report_warning(
            invocation,
            "no delivery-limit for quorum DLQs: RabbitMQ 4.0 and "
            "later drop a message that was delivered more than 20 times "
            "without being acknowledged; '--broker-version' names the version");
    } else if (policy_options_skip_limit(invocation, broker_version)) {
        report_warning(
            invocation,
            "no delivery-limit for quorum DLQs: RabbitMQ %u.%u has none by "
            "default, and would drop messages that were delivered that often",
            broker.major, broker.minor);
    }
    report_note(invocation,
                "a message whose dead-letter target is full is offered again "
                "within two rounds of about three minutes each; the broker's "
                "setting rabbit.dead_letter_worker_publisher_confirm_timeout "
                "shortens them");
}
