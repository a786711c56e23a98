/* Finds the policies that are not in force where they are meant to be. */
#include "compare/lint/vhost.h"

#include "core/base/pattern_index.h"
#include "core/base/text.h"

#include <string.h>

#define ALTERNATE "alternate-exchange"
/* A name that nobody has written a pattern for. */
#define ANY_NAME "zqxj"

/* A policy or operator policy, and what the objects have shown of it. */
struct checked_policy {
    const struct lq_live_policy *policy;
    struct lq_regex *pattern;
    bool sets_route; /* a dead-letter exchange */
    bool sets_ttl;
    bool sets_limit; /* a TTL or a length limit */
    bool sets_alternate;
    bool is_accounted_for; /* it may be in force somewhere, or has a finding */
    const char *out_of_scope; /* an object that only the pattern matches */
    const struct lq_live_policy *outranked_by; /* on some object */
};

static bool sets(const struct lq_live_policy *policy, const char *key)
{
    return lq_live_argument(&policy->definition, key) != NULL;
}

/*
 * Notes what becomes of a policy on an object that its pattern matches. Returns
 * whether the policy that `winner` shows outranks it there.
 */
static bool note_match(const struct lq_live *live, struct checked_policy *use,
                       enum lq_target target, const char *name,
                       const struct lq_winner *winner)
{
    const struct lq_live_arguments *const keys = &use->policy->definition;

    /* a queue and its exchange often have the same name */
    if (!lq_policy_has_key_for(use->policy, target)) {
        return false;
    }
    if (lq_policy_applies(live, use->policy, target) == LQ_MATCH_NO) {
        use->out_of_scope = use->out_of_scope ? use->out_of_scope : name;
        return false;
    }
    if (winner->policy && winner->policy != use->policy &&
        (winner->policy->priority > use->policy->priority ||
         !lq_live_arguments_equal(&winner->policy->definition, keys))) {
        use->outranked_by = winner->policy;
        return true;
    }
    use->is_accounted_for = true;
    return false;
}

/* Whether a pattern is for all queues, or for all but some, as ".*" is. */
static bool is_general(const struct lq_policies *policies,
                       const struct lq_live_policy *policy)
{
    const struct lq_ready_policy *const item =
        lq_map_get(&policies->policies.by_name, policy->name);

    return !item || lq_regex_match(item->pattern, ANY_NAME) != LQ_MATCH_NO;
}

/*
 * Whether a policy is written for more queues than `winner`, which may be NULL.
 * A general policy is, unless another general policy wins.
 */
static bool is_wider(const struct lq_queue_graph *graph,
                     const struct lq_live_policy *policy,
                     const struct lq_live_policy *winner)
{
    if (is_general(&graph->policies, policy)) {
        return !winner || winner == policy ||
               !is_general(&graph->policies, winner) ||
               (winner->scope != policy->scope &&
                winner->scope != LQ_LIVE_ALL &&
                winner->scope != LQ_LIVE_QUEUES);
    }
    size_t length = strlen(policy->pattern);

    /* "^app[.]logs$" continues both "^app[.]" and "^app[.].*" */
    if (length > 2 && lq_str_equal(policy->pattern + length - 2, ".*")) {
        length -= 2;
    }
    return winner && !lq_str_equal(winner->pattern, policy->pattern) &&
           strncmp(winner->pattern, policy->pattern, length) == 0 &&
           winner->pattern[length];
}

enum lilyq_severity
lq_vhost_severity_without(struct lq_vhost_lint *lint,
                          const struct lq_queue_node *node,
                          const struct lq_live_policy *policy)
{
    const struct lq_queue_graph *const graph = lint->graph;
    struct lq_map *const routing = &lint->routing_policies;
    const struct lq_live_policy *const in_force =
        node->facts.in_force.policy.policy;

    if (is_wider(graph, policy, in_force)) {
        return LILYQ_SEVERITY_WARNING;
    }
    /* a waiting queue needs its policy, whichever other queues have it */
    if (in_force != policy && node->in && node->purpose != LQ_PURPOSE_WORK) {
        return LILYQ_SEVERITY_ERROR;
    }
    /* only a general TTL is lacking, and publishers may set their own */
    if (node->exchange && is_general(&graph->policies, policy)) {
        return LILYQ_SEVERITY_WARNING;
    }
    if (!routing->arena) {
        lq_map_init(routing, graph->arena);
        for (size_t i = 0; i < graph->count; ++i) {
            const struct lq_queue_node *const other = &graph->nodes[i];
            const struct lq_live_policy *const own =
                other->facts.in_force.policy.policy;

            if (own && other->exchange && other->purpose != LQ_PURPOSE_DLQ) {
                lq_map_keep(routing, own->name, own);
            }
        }
    }
    return lq_map_get(routing, policy->name) ? LILYQ_SEVERITY_WARNING
                                             : LILYQ_SEVERITY_ERROR;
}

/*
 * Whether a queue would delay the dead letters that it gets, if a policy were
 * in force. Without that policy, it looks like a queue of another kind.
 */
static bool would_wait(const struct lq_queue_graph *graph,
                       const struct lq_queue_node *node,
                       const struct lq_live_policy *policy)
{
    const struct lq_queue_edge *edge = node->in;

    while (edge && edge->from == node) {
        edge = edge->next_in;
    }
    if (!edge || edge->from->purpose == LQ_PURPOSE_WAITING) {
        return false;
    }
    const struct lq_queue_node under =
        lq_node_under(graph, node, false, policy);

    if (!under.exchange || under.ttl < 0) {
        return false;
    }
    if ((node->hints & LQ_HINT_WAITING) && !(node->hints & LQ_HINT_DEAD)) {
        return true;
    }
    return lq_routing_reaches(
               lq_router_route(graph->router, under.exchange,
                               under.key ? LQ_EXACT_KEY(under.key) : edge->key),
               edge->from->queue->name) != LQ_MATCH_NO;
}

/* What a queue lacks, needs, and would get from a policy; or NULL. */
static const char *lacked_setting(const struct lq_queue_graph *graph,
                                  const struct checked_policy *use,
                                  const struct lq_queue_node *node)
{
    const bool lacks_route = use->sets_route && !node->exchange;

    if (lacks_route && node->purpose != LQ_PURPOSE_DLQ) {
        return "dead-letter exchange";
    }
    if ((lacks_route || (use->sets_ttl && node->ttl < 0)) &&
        (node->purpose == LQ_PURPOSE_WAITING ||
         would_wait(graph, node, use->policy))) {
        return lacks_route ? "dead-letter exchange" : "message TTL";
    }
    return NULL;
}

/* Reports a queue that a policy is for, but is not applied to. */
static void check_queue(struct lq_vhost_lint *lint, struct checked_policy *use,
                        const struct lq_queue_node *node, bool of_operator)
{
    const struct lq_live *const live = lint->graph->live;
    const struct lq_winner *const winner =
        of_operator ? &node->facts.in_force.operator_policy
                    : &node->facts.in_force.policy;
    const char *const lacked = lacked_setting(lint->graph, use, node);
    const bool lacks_limit =
        lint->input && !lint->only_errors && use->sets_limit && !winner->policy;

    if (use->is_accounted_for && !lacked && !lacks_limit) {
        return;
    }
    const enum lq_match match =
        winner->policy == use->policy
            ? LQ_MATCH_YES
            : lq_regex_match(use->pattern, node->queue->name);
    use->is_accounted_for |= match == LQ_MATCH_UNKNOWN;
    if (match != LQ_MATCH_YES) {
        return;
    }
    const enum lq_target target = lq_target_of_type(node->type);
    const bool is_outranked =
        note_match(live, use, target, node->queue->name, winner);
    if (of_operator ||
        !(lq_queue_is(node, "classic") || lq_queue_is(node, "quorum"))) {
        return;
    }
    const char *const key = lq_lint_unsupported(live, use->policy, target);
    /* lint/policies.c reports such a key for an entry */
    use->is_accounted_for |= key && lq_vhost_entry(lint, node);
    if (key && (lacked || lacks_limit)) {
        use->is_accounted_for = true;
        lq_vhost_report_as(
            lint, node, LQ_LINT_POLICY_NOT_APPLIED,
            lacked ? lq_vhost_severity_without(lint, node, use->policy)
                   : LILYQ_SEVERITY_WARNING,
            "%spolicy '%s' matches, but is not applied, as %s "
            "queues do not support %s",
            lacked
                ? lq_format(lint->graph->arena, "the queue has no %s: ", lacked)
                : "",
            use->policy->name, node->type, key);
    }
    /* temporary queues are often kept out of a general policy on purpose */
    if (is_outranked && lacked && lq_vhost_is_known(node) &&
        node->queue->exclusive != LQ_LIVE_YES &&
        node->queue->auto_delete != LQ_LIVE_YES) {
        use->is_accounted_for = true;
        lq_vhost_report_as(
            lint, node, LQ_LINT_POLICY_OUTRANKED,
            lq_vhost_severity_without(lint, node, use->policy),
            "the queue has no %s: policy '%s' sets one, but only '%s', of %s "
            "priority, applies",
            lacked, use->policy->name, winner->policy->name,
            winner->policy->priority > use->policy->priority ? "higher"
                                                             : "equal");
    }
}

/* Why a policy is in force in place of `policy`. */
static const char *why_preferred(const struct lq_live_policy *winner,
                                 const struct lq_live_policy *policy)
{
    return winner->priority > policy->priority ? "has a higher priority"
                                               : "applies instead";
}

/*
 * Reports an exchange on which another policy displaces the alternate exchange
 * of a policy.
 */
static void check_exchange(struct lq_vhost_lint *lint,
                           struct checked_policy *use,
                           const struct lq_live_exchange *exchange,
                           const struct lq_winner *winner)
{
    const struct lq_queue_graph *const graph = lint->graph;
    const char *const name = exchange->name;

    if ((use->is_accounted_for && !use->sets_alternate) ||
        lq_regex_match(use->pattern, name) != LQ_MATCH_YES) {
        return;
    }
    const bool is_outranked =
        note_match(graph->live, use, LQ_TARGET_EXCHANGE, name, winner);

    if (!is_outranked || !use->sets_alternate ||
        sets(winner->policy, ALTERNATE) ||
        lq_live_argument(&exchange->arguments, ALTERNATE) ||
        !lq_vhost_needs_alternate(graph, name)) {
        return;
    }
    const struct lq_exchange *const planned =
        lq_vhost_planned_exchange(lint, name);
    use->is_accounted_for = true;
    lq_vhost_report_at(lint, planned ? planned->place : NULL,
                       LQ_LINT_POLICY_OUTRANKED, LILYQ_SEVERITY_WARNING,
                       lq_format(graph->arena,
                                 "exchange '%s' lacks the alternate exchange "
                                 "that policy '%s' sets, since policy '%s' %s",
                                 name, use->policy->name, winner->policy->name,
                                 why_preferred(winner->policy, use->policy)));
}

static void report_unused(struct lq_vhost_lint *lint,
                          const struct checked_policy *use,
                          const struct lq_policy *planned, bool of_operator)
{
    struct lq_arena *const arena = lint->graph->arena;
    const enum lq_live_scope scope = use->policy->scope;
    /* no object that an application declares can get this route either */
    const bool is_void = scope != LQ_LIVE_ALL &&
                         use->sets_route != use->sets_alternate &&
                         use->sets_route == (scope == LQ_LIVE_EXCHANGES);
    const char *why = NULL;

    if (use->outranked_by) {
        why = lq_format(arena, "policy '%s' %s", use->outranked_by->name,
                        why_preferred(use->outranked_by, use->policy));
    } else if (use->out_of_scope) {
        why = lq_format(arena,
                        "it matches '%s', but its apply-to (%s) or its keys "
                        "are for another type",
                        use->out_of_scope, planned->apply_to);
    } else {
        why = lq_format(
            arena, "its pattern '%s' matches nothing that its keys are for",
            planned->pattern);
    }
    lq_vhost_report_at(
        lint, planned->place, LQ_LINT_POLICY_UNUSED,
        is_void ? LILYQ_SEVERITY_WARNING : LILYQ_SEVERITY_NOTE,
        lq_format(arena, "%spolicy '%s' has no effect in these files: %s",
                  of_operator ? "operator " : "", planned->name, why));
}

/* Checks the policies, or the operator policies, against all objects. */
static void check_policies(struct lq_vhost_lint *lint, bool of_operator,
                           const struct lq_policy *planned,
                           size_t planned_count)
{
    const struct lq_queue_graph *const graph = lint->graph;
    const struct lq_ready_policies *const ready =
        of_operator ? &graph->policies.operator_policies
                    : &graph->policies.policies;
    struct checked_policy *const uses =
        lq_alloc_array(graph->arena, ready->count, sizeof(*uses));
    const size_t *found = NULL;
    bool may_find = !lint->only_errors;

    if (!uses || !ready->index) {
        return;
    }
    for (size_t i = 0; i < ready->count; ++i) {
        const struct lq_live_policy *const policy = ready->items[i].policy;

        uses[i] = (struct checked_policy){
            .policy = policy,
            .pattern = ready->items[i].pattern,
            .sets_route = sets(policy, "dead-letter-exchange"),
            .sets_ttl = sets(policy, "message-ttl"),
            .sets_limit =
                sets(policy, "message-ttl") || sets(policy, "max-length"),
            .sets_alternate = sets(policy, ALTERNATE),
            .is_accounted_for = !lint->input || lint->only_errors};
        may_find |= uses[i].sets_route || uses[i].sets_ttl;
    }
    for (size_t i = 0; may_find && i < graph->count; ++i) {
        const struct lq_queue_node *const node = &graph->nodes[i];
        const size_t count =
            lq_pattern_index_find(ready->index, node->queue->name, &found);

        for (size_t k = 0; k < count; ++k) {
            check_queue(lint, &uses[found[k]], node, of_operator);
        }
    }
    if (lint->only_errors) {
        return;
    }
    for (size_t i = 0; !of_operator && i < graph->live->exchanges.count; ++i) {
        const struct lq_live_exchange *const exchange =
            lq_live_exchange_at(graph->live, i);
        const struct lq_winner winner =
            lq_policies_find(&graph->policies, LQ_TARGET_EXCHANGE,
                             exchange->name)
                .policy;
        const size_t count =
            lq_pattern_index_find(ready->index, exchange->name, &found);

        for (size_t k = 0; k < count; ++k) {
            check_exchange(lint, &uses[found[k]], exchange, &winner);
        }
    }
    for (size_t i = 0; i < planned_count; ++i) {
        const struct lq_ready_policy *const item =
            lq_map_get(&ready->by_name, planned[i].name);

        if (item && !uses[item - ready->items].is_accounted_for) {
            report_unused(lint, &uses[item - ready->items], &planned[i],
                          of_operator);
        }
    }
}

void lq_vhost_check_policies(struct lq_vhost_lint *lint)
{
    static const struct lq_topology no_files;
    const struct lq_topology *const plan =
        lint->input ? lint->input : &no_files;

    check_policies(lint, false, plan->policies, plan->policy_count);
    check_policies(lint, true, plan->operator_policies,
                   plan->operator_policy_count);
}
