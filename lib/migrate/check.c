#include "migrate/check.h"

#include "base/text.h"
#include "compare/advice.h"
#include "compare/answer.h"
#include "compare/compare.h"
#include "migrate/lapses.h"
#include "migrate/temporary.h"
#include "model/violations.h"
#include "policy/own_policies.h"
#include "policy/replaceable.h"
#include "policy/risk.h"

#include <string.h>

struct checker {
    const struct lq_migration_input *about;
    const struct lq_migration *migration;
    struct lq_diags *diags;
    struct lq_replace_query *query;
};

static const char *lost_bindings(const struct checker *checker,
                                 const struct lq_finding *about)
{
    return lq_lost_bindings_text(checker->about->plan, checker->about->live,
                                 about, checker->diags->arena);
}

/* Whether the run takes care of a binding of that exchange or queue. */
static bool is_bound(const struct lq_topology *plan,
                     const struct lq_finding *about)
{
    const bool is_exchange = about->resource == LQ_EXCHANGE;

    for (size_t i = 0; i < plan->binding_count; ++i) {
        const struct lq_binding *const at = &plan->bindings[i];

        if (at->ownership != LQ_EXTERNAL &&
            ((is_exchange && lq_str_equal(at->source, about->name)) ||
             (is_exchange == at->to_exchange &&
              lq_str_equal(at->destination, about->name)))) {
            return true;
        }
    }
    return false;
}

static void check_findings(const struct checker *checker,
                           const struct lq_diff *diff)
{
    for (size_t i = 0; i < diff->findings.count; ++i) {
        const struct lq_finding *const finding = lq_diff_at(diff, i);

        if (finding->code == LQ_EXCHANGE_PROPERTY_DIFFERENT ||
            finding->code == LQ_EXCHANGE_ARGUMENT_DIFFERENT) {
            (void)lq_error(
                checker->diags, finding->place,
                "exchange '%s' cannot be replaced while others publish to "
                "it: %s; stop them, delete it and run 'lilyq apply'%s",
                finding->name,
                lq_finding_difference(finding, checker->diags->arena),
                lost_bindings(checker, finding));
        } else if ((finding->code == LQ_EXTERNAL_EXCHANGE_MISSING ||
                    finding->code == LQ_EXTERNAL_QUEUE_MISSING) &&
                   is_bound(checker->about->plan, finding)) {
            (void)lq_error(
                checker->diags, finding->place,
                "%s '%s' is bound, but neither the file nor the broker "
                "has it: define it, or have its owner declare it",
                finding->resource == LQ_QUEUE ? "queue" : "exchange",
                finding->name);
        } else if (lq_finding_kind(finding->code) == LILYQ_UNVERIFIED &&
                   finding->resource != LQ_POLICY) {
            (void)lq_error(
                checker->diags, NULL,
                "the management API does not show %s '%s' to this user",
                finding->field ? finding->field : "all of", finding->name);
        }
    }
}

static void check_bindings(const struct checker *checker)
{
    const struct lq_live_binding *const *const others =
        checker->migration->others.items;

    for (size_t i = 0; i < checker->migration->others.count; ++i) {
        const struct lq_live_binding *const other = others[i];

        (void)lq_error(
            checker->diags, NULL,
            "queue '%s' must be replaced, and would lose its binding to "
            "exchange '%s' with key '%s', whose arguments the management API "
            "does not report exactly: unbind it, and bind it again afterwards",
            other->destination, other->source, other->routing_key);
    }
}

static void check_obstacles(const struct checker *checker,
                            const struct lq_queue *queue)
{
    const struct lq_array found = lq_replace_obstacles(checker->query, queue);
    const struct lq_obstacle *const items = found.items;
    const struct lq_finding about = lq_about_queue(queue);

    for (size_t i = 0; i < found.count; ++i) {
        const char *const text =
            lq_format(checker->diags->arena, "queue '%s' %s: %s%s", queue->name,
                      items[i].reason, items[i].advice,
                      items[i].deletes ? lost_bindings(checker, &about) : "");

        if (items[i].refuses) {
            (void)lq_error(checker->diags, queue->place, "%s", text);
        } else {
            lq_warning(checker->diags, queue->place, "%s", text);
        }
    }
}

/* Whether a setting comes from '--dlq-retention'. */
static bool is_retention(const struct lq_setting *setting, const char *key)
{
    return setting->source == LQ_SET_BY_POLICY &&
           lq_str_equal(key, "message-ttl") &&
           lq_has_prefix(setting->policy->name, LQ_OWN_POLICY_PREFIX);
}

/* Refuses the value that a policy gives to a key of a new queue. */
static void refuse_policy(const struct checker *checker,
                          const struct lq_queue *queue,
                          const struct lq_queue_limits *limits, const char *key)
{
    const struct lq_queue_facts facts = {
        .target = limits->quorum ? LQ_TARGET_QUORUM : LQ_TARGET_CLASSIC,
        .planned = queue,
        .in_force = limits->in_force};
    const struct lq_setting effective = lq_setting_of(&facts, key);

    if (effective.policy) {
        (void)lq_error(
            checker->diags, queue->place,
            "%s '%s' would set %s = %s for %squeue '%s': %s",
            effective.source == LQ_SET_BY_OPERATOR_POLICY ? "operator policy"
                                                          : "policy",
            effective.policy->name, key, effective.value->text,
            lq_is_temporary(queue->name) ? "temporary " : "", queue->name,
            is_retention(&effective, key)
                ? "migrate without '--dlq-retention', and set that "
                  "afterwards with 'lilyq apply'"
                : "exclude that queue from the pattern");
    }
}

/*
 * A temporary queue has a name of its own, which other policies may match.
 * Those that would delete its messages at once are among the queue's obstacles.
 */
static void check_temporary(const struct checker *checker,
                            const struct lq_replaced *item,
                            const struct lq_policies *policies)
{
    const struct lq_live_queue *const live = item->live[LQ_ORIGINAL];
    const struct lq_queue *const queue = item->planned[LQ_TEMPORARY];
    const struct lq_queue_limits limits =
        lq_limits_of_planned(queue, policies, checker->diags->arena);
    const struct lq_queue_limits planned = lq_limits_of_planned(
        item->planned[LQ_ORIGINAL], policies, checker->diags->arena);
    const struct lq_live_policy *const doubtful =
        limits.in_force.policy.doubtful
            ? limits.in_force.policy.doubtful
            : limits.in_force.operator_policy.doubtful;

    if (doubtful) {
        lq_warning(checker->diags, NULL,
                   "policy '%s' may be in force for temporary queue '%s'",
                   doubtful->name, queue->name);
    }
    /* under a limit that the planned queue has too, being full is normal */
    if (limits.messages <
        live->messages + (limits.messages < planned.messages)) {
        refuse_policy(checker, queue, &limits, "max-length");
    }
    if (limits.bytes < live->bytes + (limits.bytes < planned.bytes)) {
        refuse_policy(checker, queue, &limits, "max-length-bytes");
    }
    if (limits.drops_head && !planned.drops_head &&
        ((planned.messages != LQ_UNLIMITED &&
          limits.messages == planned.messages) ||
         (planned.bytes != LQ_UNLIMITED && limits.bytes == planned.bytes))) {
        refuse_policy(checker, queue, &limits, "overflow");
    }
}

static void check_queue(const struct checker *checker,
                        const struct lq_replaced *item)
{
    struct lq_arena *const arena = checker->diags->arena;
    const struct lq_live_queue *const live = item->live[LQ_ORIGINAL];
    const struct lq_queue *const queue = item->planned[LQ_ORIGINAL];
    const struct lq_policies *const policies = checker->about->policies;
    const struct lq_queue_facts before =
        lq_facts_of_live(live, &checker->migration->present, arena);
    const struct lq_queue_facts after =
        lq_facts_of_planned(queue, policies, arena);
    const struct lq_queue_limits limits = lq_limits_of(&after);

    check_obstacles(checker, queue);
    if (queue->role == LQ_ROLE_RETRY && live->messages > 0 &&
        item->ttl_millis == LQ_UNLIMITED) {
        (void)lq_error(checker->diags, NULL,
                       "queue '%s' has no x-message-ttl, so the %s that it "
                       "holds would stay: move or remove them first",
                       live->name,
                       lq_counted(arena, live->messages, "message"));
    }
    if (checker->migration->policies_wait) {
        check_temporary(checker, item, &checker->migration->present);
    }
    check_temporary(checker, item, policies);
    /* a moved dead letter gets the TTL of a new arrival, and is then deleted */
    if (queue->role == LQ_ROLE_DEAD_LETTER && live->messages > 0 &&
        limits.ttl_millis < LQ_HARMLESS_MILLIS &&
        limits.ttl_millis < item->ttl_millis &&
        !lq_setting_of(&after, "x-dead-letter-exchange").text) {
        refuse_policy(checker, queue, &limits, "message-ttl");
    }
    lq_warn_of_lapses(&before, &after, policies, checker->diags);
}

/* A queue whose replacement the broker refuses must not be deleted. */
static void check_refusals(const struct checker *checker)
{
    const struct lq_steps *const steps = &checker->migration->steps;
    const struct lq_version broker =
        lq_version_of(checker->about->live->version);
    const char *refused = ""; /* a group, whose other queues would repeat it */

    for (size_t i = 0; i < steps->items.count; ++i) {
        const struct lq_queue *const queue = lq_step_at(steps, i)->queue;
        struct lq_arena *const arena = checker->diags->arena;
        struct lq_array violations = {0};
        const char *text = NULL;

        if (queue && !lq_is_temporary(queue->name) &&
            !lq_str_equal(queue->group, refused)) {
            violations = lq_queue_violations(broker, queue,
                                             lq_queue_type_name(queue), arena);
            text = lq_violations_text(&violations, arena);
        }
        if (text) {
            (void)lq_error(checker->diags, queue->place, "queue '%s': %s",
                           queue->name, text);
            refused = queue->group;
        }
    }
}

/* An export that was taken during a migration has its temporary queues. */
static void check_names(const struct checker *checker)
{
    const struct lq_topology *const plan = checker->about->plan;

    for (size_t i = 0; i < plan->queue_count; ++i) {
        const struct lq_queue *const queue = &plan->queues[i];

        if (lq_is_temporary(queue->name)) {
            (void)lq_error(checker->diags, queue->place,
                           "queue '%s' is named as a temporary queue of a "
                           "migration: take it out of the file, and give its "
                           "bindings to the original",
                           queue->name);
        }
    }
}

/* Policies that are not shown may be harmless. */
static void warn_if_unseen(const struct checker *checker,
                           enum lq_live_part part, const char *what)
{
    if (checker->migration->replaced.count > 0 &&
        !lq_live_has(checker->about->live, part)) {
        lq_warning(
            checker->diags, NULL,
            "the management API does not show %s to this user: one that is "
            "in force for queues named '*%s' may remove messages",
            what, LQ_TEMPORARY_SUFFIX);
    }
}

void lq_migration_check(const struct lq_migration_input *about,
                        const struct lq_migration *migration,
                        struct lq_diags *diags)
{
    struct lq_replace_query query = {.live = about->live,
                                     .before = &migration->present,
                                     .after = about->policies,
                                     .publishers_stopped =
                                         about->publishers_stopped,
                                     .policies_wait = migration->policies_wait,
                                     .arena = diags->arena};
    const struct checker checker = {about, migration, diags, &query};
    struct lq_replaced *const *const items = migration->replaced.items;

    check_findings(&checker, &migration->diff);
    check_findings(&checker, &migration->extras);
    check_names(&checker);
    check_bindings(&checker);
    check_refusals(&checker);
    for (size_t i = 0; i < migration->replaced.count; ++i) {
        if (items[i]->why) {
            check_queue(&checker, items[i]);
        }
    }
    if (about->limited && migration->needed_queues > about->free_queues) {
        (void)lq_error(diags, NULL,
                       "max-queues of the virtual host leaves room for %s, too "
                       "few for missing queues, locks and a temporary queue: "
                       "raise max-queues by %zu",
                       lq_counted(diags->arena, about->free_queues, "queue"),
                       migration->needed_queues - about->free_queues);
    }
    warn_if_unseen(&checker, LQ_LIVE_HAS_POLICIES, "policies");
    warn_if_unseen(&checker, LQ_LIVE_HAS_OPERATOR_POLICIES,
                   "operator policies");
    if (about->live->shovels_denied) {
        lq_warning(diags, NULL,
                   "the management API does not show shovels to this user: "
                   "delete any that names a queue to replace, or it loses "
                   "messages");
    }
}
