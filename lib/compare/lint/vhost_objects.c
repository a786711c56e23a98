/*
 * Checks each exchange, queue, binding and policy by itself: what a version of
 * RabbitMQ refuses or ignores, and what the plan of a file warned of.
 */
#include "compare/lint/vhost.h"

#include "compare/lint/spelling.h"
#include "core/base/shell.h"
#include "core/base/text.h"
#include "core/model/arguments.h"
#include "core/model/names.h"
#include "core/model/violations.h"
#include "core/state/planned.h"

#include <string.h>

struct object_lint {
    struct lq_vhost_lint *lint;
    struct lq_arena *arena;
    struct lq_version broker; /* that was asked for, or else the newest */
    struct lq_version oldest; /* that is supported */
    struct lq_map warned;     /* the subjects of the plan's warnings */
    struct lq_map refused;    /* the same of LQ063 */
    bool only_spelling; /* no other check depends on the policies in force */
};

/* What a finding is about. */
struct lint_subject {
    const char *label;            /* "policy 'p'" */
    const struct lq_place *place; /* NULL: it is not from the input */
    const char *queue;            /* that gets the finding, or NULL */
    bool is_queue;                /* the label is that queue's */
    const char *advice;           /* NULL: that of the rule */
    bool is_error;                /* whatever the severity of the rule */
};

static void report(const struct object_lint *check,
                   const struct lint_subject *subject, enum lq_lint_code code,
                   const char *text)
{
    const struct lq_queue_node *const node =
        subject->queue ? lq_graph_node(check->lint->graph, subject->queue)
                       : NULL;

    check->lint->has_valid_objects &= code == LQ_LINT_MISSPELT_ARGUMENT;
    if (!subject->is_queue) {
        text = lq_format(check->arena, "%s: %s", subject->label, text);
    }
    lq_vhost_add(
        check->lint,
        (struct lq_lint_finding){
            .code = code,
            .severity = subject->is_error ? LILYQ_SEVERITY_ERROR
                                          : lq_lint_rule(code)->severity,
            .place = subject->place
                         ? *subject->place
                         : (struct lq_place){.file = check->lint->file},
            .queue = node ? node->queue->name : NULL,
            .text = lq_shown(check->arena, text),
            .identity.cause = text,
            .advice = subject->advice});
}

static void report_violation(struct object_lint *check,
                             const struct lint_subject *subject,
                             const struct lq_violation *violation)
{
    const char *const text =
        lq_is_certain(violation)
            ? violation->text
            : lq_format(
                  check->arena, "%s, which RabbitMQ %u.%u denies by default",
                  violation->text, check->broker.major, check->broker.minor);
    const char *const id =
        lq_violation_subject(subject->label, violation, check->arena);
    const bool is_warned = lq_map_get(&check->warned, id);

    /* The plan only warns, since a broker may still have such a queue. */
    if (check->lint->asked.known ||
        (is_warned && violation->kind == LQ_OTHER_QUEUE_TYPE)) {
        lq_map_keep(&check->refused, id, check);
        report(check, subject, LQ_LINT_REFUSED, text);
    } else if (!is_warned) {
        report(check, subject, LQ_LINT_REFUSED_BY_NEWEST, text);
    }
}

/* `doubt` is from doubt_of() or doubt_of_type(), or NULL. */
static void report_violations(struct object_lint *check,
                              const struct lint_subject *subject,
                              struct lq_array violations, const char *doubt)
{
    bool is_refused = false;

    /* a running broker has taken what it holds */
    if (!check->lint->asked.known && !check->lint->input) {
        return;
    }
    for (size_t i = 0; i < violations.count; ++i) {
        const struct lq_violation *const violation =
            lq_violation_at(&violations, i);

        if (violation->kind == LQ_NEEDS_PLUGIN) {
            doubt = violation->text;
        } else if (lq_is_certain(violation) ||
                   (!lq_is_doubtful(violation) &&
                    lq_broker_does(check->broker, LQ_DOES_DENIES_DEPRECATED))) {
            report_violation(check, subject, violation);
            is_refused = true;
        }
    }
    if (doubt && !is_refused && check->lint->input) {
        report(check, subject, LQ_LINT_REFUSED_BY_SOME, doubt);
    }
}

/* The text of what the oldest RabbitMQ refuses, unless a version is named. */
static const char *doubt_of(const struct object_lint *check,
                            struct lq_array violations)
{
    const char *const text = lq_violations_text(&violations, check->arena);

    return text && !check->lint->asked.known
               ? lq_format(check->arena, "RabbitMQ %u.%u refuses it: %s",
                           check->oldest.major, check->oldest.minor, text)
               : NULL;
}

static void check_spelling(const struct object_lint *check,
                           struct lint_subject subject,
                           const struct lq_spelt *object)
{
    for (size_t i = 0; i < object->count; ++i) {
        const char *const text = lq_misspelling(
            check->lint, object, object->arguments[i].key, &subject.is_error);

        if (text) {
            report(check, &subject, LQ_LINT_MISSPELT_ARGUMENT, text);
        }
    }
}

/* Only a note for any version, since a broker may have a fork of the plugin. */
static void check_plugin(const struct object_lint *check,
                         struct lint_subject subject,
                         const struct lq_exchange *exchange)
{
    if ((check->lint->asked.known || check->lint->input) &&
        lq_needs_archived_plugin(check->broker, exchange)) {
        subject.advice = LQ_ARCHIVED_PLUGIN_ADVICE;
        report(check, &subject, LQ_LINT_REFUSED_BY_NEWEST,
               lq_format(check->arena,
                         "the type '%s' needs a plugin that is archived, and "
                         "does not run on RabbitMQ %u.%u",
                         exchange->type, check->broker.major,
                         check->broker.minor));
    }
}

/* Says that a broker may lack the type, unless check_plugin() says so. */
static const char *doubt_of_type(const struct object_lint *check,
                                 const struct lq_exchange *exchange)
{
    const char *const type = lq_exchange_type(exchange);

    if (lq_has_exchange_type(check->lint->asked, type) ||
        lq_needs_archived_plugin(check->broker, exchange)) {
        return NULL;
    }
    return lq_format(check->arena, "not every broker has the type '%s'", type);
}

static void check_exchange(struct object_lint *check,
                           const struct lq_exchange *exchange)
{
    const struct lint_subject subject = {
        .label = lq_format(check->arena, "exchange '%s'", exchange->name),
        .place = exchange->place};

    report_violations(
        check, &subject,
        lq_exchange_violations(check->broker, exchange, check->arena),
        doubt_of_type(check, exchange));
    check_plugin(check, subject, exchange);
    check_spelling(check, subject,
                   &(struct lq_spelt){exchange->name, true, NULL,
                                      exchange->arguments,
                                      exchange->argument_count});
}

static void check_queue(struct object_lint *check, const struct lq_queue *queue,
                        const char *type)
{
    const struct lint_subject subject = {
        lq_format(check->arena, "queue '%s'", queue->name),
        queue->place,
        queue->name,
        true,
        NULL,
        false};
    const struct lq_queue_node *const node =
        lq_graph_node(check->lint->graph, queue->name);

    if (!check->only_spelling) {
        report_violations(
            check, &subject,
            lq_queue_violations(check->broker, queue, type, check->arena),
            doubt_of(check, lq_queue_violations(check->oldest, queue, type,
                                                check->arena)));
    }
    check_spelling(check, subject,
                   &(struct lq_spelt){queue->name, false,
                                      node ? node->type : type,
                                      queue->arguments, queue->argument_count});
}

/* Federation marks its own bindings with x-bound-from. */
static void check_headers(const struct object_lint *check,
                          const struct lint_subject *subject,
                          const struct lq_binding *binding)
{
    const char *const match = lq_argument_text(
        binding->arguments, binding->argument_count, "x-match");

    if (match && strstr(match, "-with-x")) {
        return;
    }
    for (size_t i = 0; i < binding->argument_count; ++i) {
        const char *const key = binding->arguments[i].key;

        if (lq_has_prefix(key, "x-") && !lq_str_equal(key, "x-match") &&
            !lq_str_equal(key, "x-bound-from")) {
            report(check, subject, LQ_LINT_HEADER_IGNORED,
                   lq_format(check->arena,
                             "with x-match = %s, the header '%s' is not "
                             "compared",
                             match ? match : "all", key));
        }
    }
}

static void check_binding(struct object_lint *check,
                          const struct lq_binding *binding)
{
    const struct lq_live_exchange *const source =
        lq_live_exchange(check->lint->graph->live, binding->source);
    const char *const type =
        source ? source->type : lq_predeclared_type(binding->source);
    const bool is_of_headers = lq_str_equal_or_null(type, "headers");
    const struct lq_array violations =
        lq_binding_violations(check->broker, binding, type, check->arena);

    /* the labels of all bindings would take much memory */
    if (violations.count == 0 && !is_of_headers) {
        return;
    }
    const struct lint_subject subject = {
        lq_binding_subject(binding, check->arena),
        binding->place,
        binding->to_exchange ? NULL : binding->destination,
        false,
        NULL,
        false};

    report_violations(check, &subject, violations, NULL);
    if (is_of_headers) {
        check_headers(check, &subject, binding);
    }
}

static void check_policy(struct object_lint *check,
                         const struct lq_policy *policy)
{
    const struct lint_subject subject = {
        .label = lq_format(check->arena, "policy '%s'", policy->name),
        .place = policy->place};

    report_violations(
        check, &subject,
        lq_policy_violations(check->broker, policy, check->arena),
        doubt_of(check,
                 lq_policy_violations(check->oldest, policy, check->arena)));
}

/* The objects of entries have rules of their own. */
static void check_input(struct object_lint *check,
                        const struct lq_topology *plan)
{
    for (size_t i = 0; i < plan->exchange_count; ++i) {
        if (!plan->exchanges[i].logical) {
            check_exchange(check, &plan->exchanges[i]);
        }
    }
    for (size_t i = 0; i < plan->queue_count; ++i) {
        const struct lq_queue *const queue = &plan->queues[i];

        if (!queue->logical) {
            check_queue(check, queue,
                        lq_queue_type_under(queue, plan->default_queue_type));
        }
    }
    if (check->only_spelling) {
        return;
    }
    for (size_t i = 0; i < plan->binding_count; ++i) {
        if (!plan->bindings[i].logical) {
            check_binding(check, &plan->bindings[i]);
        }
    }
    for (size_t i = 0; i < plan->policy_count; ++i) {
        check_policy(check, &plan->policies[i]);
    }
}

static void check_live(struct object_lint *check, const struct lq_live *live)
{
    for (size_t i = 0; i < live->exchanges.count; ++i) {
        const struct lq_exchange exchange =
            lq_planned_exchange_of(lq_live_exchange_at(live, i), check->arena);

        if (exchange.arguments) {
            check_exchange(check, &exchange);
        }
    }
    for (size_t i = 0; i < live->queues.count; ++i) {
        const struct lq_live_queue *const found = lq_live_queue_at(live, i);
        struct lq_queue queue = lq_planned_queue_of(found, check->arena);

        /* these flags are right for a queue that the broker has */
        queue.durable |= found->exclusive == LQ_LIVE_YES;
        queue.auto_delete = false;
        if (queue.arguments) {
            check_queue(check, &queue, found->type);
        }
    }
    if (check->only_spelling) {
        return;
    }
    for (size_t i = 0; i < live->bindings.count; ++i) {
        const struct lq_binding *const binding =
            lq_planned_binding_of(lq_live_binding_at(live, i), check->arena);

        if (binding) {
            check_binding(check, binding);
        }
    }
    for (size_t i = 0; i < live->policies.count; ++i) {
        const struct lq_live_policy *const found =
            lq_live_policy_at(&live->policies, i);
        struct lq_policy policy = lq_planned_policy_of(found, check->arena);

        policy.apply_to =
            found->scope == LQ_LIVE_OTHERS ? "all" : policy.apply_to;
        check_policy(check, &policy);
    }
}

/* Whether a queue that lacks a route or a delay has an unknown argument. */
static bool may_have_misspelt_route(const struct lq_queue_graph *graph)
{
    struct lq_map known = {.arena = graph->arena};

    for (size_t i = 0; i < graph->count; ++i) {
        const struct lq_queue_node *const node = &graph->nodes[i];
        const struct lq_live_arguments *const all = &node->queue->arguments;

        if (node->exchange && (node->ttl >= 0 || !(node->in || node->hints))) {
            continue;
        }
        for (size_t k = 0; k < all->count; ++k) {
            const char *const key = all->items[k].key;

            if (lq_map_keep(&known, key, node) == node &&
                !lq_queue_knows(lq_version_of(NULL), NULL, key)) {
                return true;
            }
        }
    }
    return false;
}

/*
 * The finding about an external end of a binding has that object's name, so
 * that '--ignore' can accept it without every misspelt member.
 */
static void report_warning(const struct object_lint *check,
                           const struct lq_diag *warning)
{
    struct lq_lint_finding finding = {.code = LQ_LINT_FILE_WARNING,
                                      .severity = LILYQ_SEVERITY_WARNING,
                                      .place = warning->place,
                                      .text = warning->text};

    if (warning->kind == LILYQ_PROBLEM_MUST_EXIST && warning->subject) {
        finding.external = lq_shown(check->arena, warning->subject);
        finding.advice = lq_format(
            check->arena,
            "correct the name or define the object; if it is another team's, "
            "accept this finding with '--ignore %s'",
            lq_shell_quoted(check->arena, lq_name_join(check->arena, "LQ065:",
                                                       finding.external)));
    }
    lq_vhost_add(check->lint, finding);
}

void lq_vhost_check_objects(struct lq_vhost_lint *lint)
{
    struct lq_diag *const warnings = lint->warnings.items;
    struct object_lint check = {
        .lint = lint,
        .only_spelling = lint->has_valid_objects,
        .arena = lint->graph->arena,
        .broker = lint->asked.known ? lint->asked : lq_newest_version(),
        .oldest = lq_behaviour_range(LQ_DOES_TESTED).since};

    /* these checks are slow, and seldom find an error */
    if (lint->only_errors && !lint->asked.known && lint->warnings.count == 0 &&
        !may_have_misspelt_route(lint->graph)) {
        return;
    }
    lint->has_valid_objects = true;
    lq_map_init(&check.warned, check.arena);
    lq_map_init(&check.refused, check.arena);
    for (size_t i = 0; i < lint->warnings.count; ++i) {
        if (warnings[i].subject) {
            lq_map_keep(&check.warned, warnings[i].subject, &check);
        }
    }
    if (lint->input) {
        check_input(&check, lint->chosen);
    } else {
        check_live(&check, lint->graph->live);
    }
    for (size_t i = 0; i < lint->warnings.count; ++i) {
        if (!warnings[i].subject ||
            !lq_map_get(&check.refused, warnings[i].subject)) {
            report_warning(&check, &warnings[i]);
        }
    }
}
