/*
 * Judges a queue under each policy that may win a tie of priorities. Harm under
 * all of them is an error, and harm under some of them a warning.
 *
 * To stay linear, only one queue at a time changes its winner. The other queues
 * keep their first winner, which is the policy that sets a route or a TTL.
 */
#include "compare/lint/vhost.h"

#include "core/base/text.h"

/* A finding that waits until each possible winner is judged. */
struct tie_finding {
    const struct lq_queue_node *node;
    enum lq_lint_code code;
    enum lilyq_severity severity;
    const char *text;
    size_t first; /* the index of the winner that `text` is about */
    size_t last;  /* and of the latest winner that has this finding */
    size_t count; /* of the winners that have this finding */
};

struct lq_tie {
    struct lq_winner tied;   /* has a rival */
    bool of_operator;        /* only operator policies tie */
    struct lq_array winners; /* struct lq_in_force, each without a rival */
    bool is_complete;        /* no other winner is possible */
    const struct lq_live_policy *with_route; /* gives the queue its route */
    const struct lq_live_policy *with_ttl;   /* gives a waiting queue its TTL */
    struct lq_array findings;                /* struct tie_finding */
    size_t current;  /* the index of the winner that is being judged */
    bool is_harmful; /* that winner does certain harm */
};

#define RANK_COUNT 6

/* How much of a retry topology a policy sets; below RANK_COUNT. */
static int rank_of(const struct lq_live_policy *policy)
{
    const struct lq_live_arguments *const keys = &policy->definition;
    const int ttl = lq_live_argument(keys, "message-ttl") != NULL;

    if (lq_live_argument(keys, "dead-letter-exchange")) {
        return 4 + ttl;
    }
    if (lq_vhost_is_relevant(policy)) {
        return 2 + ttl;
    }
    return lq_live_argument(keys, "alternate-exchange") != NULL;
}

enum lq_status lq_lint_graph_build(struct lq_live *live, struct lq_arena *arena,
                                   struct lq_queue_graph *out)
{
    const struct lq_array policies = live->policies;

    lq_array_init(&live->policies, sizeof(void *));
    for (int rank = RANK_COUNT - 1;
         live->policies.count < policies.count && rank >= 0; --rank) {
        for (size_t i = 0; i < policies.count; ++i) {
            if (rank_of(lq_live_policy_at(&policies, i)) == rank) {
                lq_array_add(&live->policies, lq_array_at(&policies, i), arena);
            }
        }
    }
    const enum lq_status status = lq_queue_graph_build(live, arena, out);
    live->policies = policies;
    return status;
}

void lq_tie_add(struct lq_vhost_lint *lint, const struct lq_queue_node *node,
                enum lq_lint_code code, enum lilyq_severity severity,
                const char *text)
{
    struct lq_tie *const tie = lint->tie;
    struct tie_finding *const found = tie->findings.items;

    tie->is_harmful |= severity == LILYQ_SEVERITY_ERROR;
    for (size_t i = 0; i < tie->findings.count; ++i) {
        if (found[i].node == node && found[i].code == code &&
            found[i].severity == severity) {
            found[i].count += found[i].last != tie->current;
            found[i].last = tie->current;
            return;
        }
    }
    lq_array_add(&tie->findings,
                 &(struct tie_finding){node, code, severity, text, tie->current,
                                       tie->current, 1},
                 lint->graph->arena);
}

static struct lq_in_force winner_at(const struct lq_tie *tie, size_t index)
{
    return *(const struct lq_in_force *)lq_array_at(&tie->winners, index);
}

/* Lists each pair of a policy and an operator policy that may be in force. */
static void list_winners(const struct lq_queue_graph *graph,
                         const struct lq_queue_node *node, struct lq_tie *tie)
{
    struct lq_queue_facts facts = node->facts;
    const struct lq_array policies = lq_policies_first_possible(
        &graph->policies.policies, facts.target, node->queue->name,
        LQ_LINT_WINNERS_MAX, graph->arena);
    const struct lq_array operators = lq_policies_first_possible(
        &graph->policies.operator_policies, facts.target, node->queue->name,
        LQ_LINT_WINNERS_MAX, graph->arena);

    for (size_t i = 0; i < policies.count * operators.count; ++i) {
        facts.in_force = (struct lq_in_force){
            .policy.policy = lq_array_pointer(&policies, i / operators.count),
            .operator_policy.policy =
                lq_array_pointer(&operators, i % operators.count)};
        lq_array_add(&tie->winners, &facts.in_force, graph->arena);
        if (!tie->with_ttl && node->purpose == LQ_PURPOSE_WAITING) {
            tie->with_ttl = lq_setting_of(&facts, "x-message-ttl").policy;
        }
    }
    /* the policies that change no check come last, and are all alike */
    tie->is_complete = operators.count < LQ_LINT_WINNERS_MAX &&
                       (policies.count < LQ_LINT_WINNERS_MAX ||
                        !lq_vhost_is_relevant(facts.in_force.policy.policy));
}

/* Whether the winner on a node takes the route or the TTL that dead letters
 * need. */
static bool stops_dead_letters(const struct lq_tie *tie,
                               const struct lq_queue_node *node)
{
    return (tie->with_route && !node->exchange) ||
           (tie->with_ttl && node->ttl < 0 && node->in);
}

/*
 * Returns the tie on a queue, or NULL. If every other winner either has the
 * route of the first winner or does harm, then harm on that route is certain.
 * The node then gets its first winner, so that other queues' checks follow it.
 */
static struct lq_tie *find_tie(const struct lq_queue_graph *graph,
                               struct lq_queue_node *node)
{
    const struct lq_in_force *const in_force = &node->facts.in_force;

    if (lq_vhost_is_known(node) || !node->type || in_force->policy.doubtful ||
        in_force->operator_policy.doubtful) {
        return NULL;
    }
    struct lq_tie *const tie = lq_alloc(graph->arena, sizeof(*tie));
    if (!tie) {
        return NULL;
    }
    tie->of_operator = !in_force->policy.rival;
    tie->tied = tie->of_operator ? in_force->operator_policy : in_force->policy;
    if (node->purpose != LQ_PURPOSE_DLQ) {
        tie->with_route =
            lq_setting_of(&node->facts, "x-dead-letter-exchange").policy;
    }
    lq_array_init(&tie->winners, sizeof(struct lq_in_force));
    lq_array_init(&tie->findings, sizeof(struct tie_finding));
    list_winners(graph, node, tie);

    bool has_one_route = tie->is_complete && tie->winners.count > 0;
    for (size_t i = 1; has_one_route && i < tie->winners.count; ++i) {
        struct lq_queue_node other = *node;

        lq_node_put_in_force(graph, &other, winner_at(tie, i));
        has_one_route = stops_dead_letters(tie, &other) ||
                        (lq_has_same_route(node, &other) &&
                         (node->ttl < 0) == (other.ttl < 0));
    }
    if (has_one_route) {
        node->facts.in_force = winner_at(tie, 0);
    }
    return tie;
}

/* Checks a queue under the winner that its node has. */
static void check_winner(struct lq_vhost_lint *lint,
                         const struct lq_queue_node *node)
{
    struct lq_tie *const tie = lint->tie;
    const bool lacks_route = tie->with_route && !node->exchange;

    tie->is_harmful = stops_dead_letters(tie, node);
    if (!lacks_route && !(tie->with_ttl && node->ttl < 0)) {
        lq_vhost_check_queue(lint, node);
        return;
    }
    lq_tie_add(
        lint, node, LQ_LINT_POLICY_OUTRANKED, LILYQ_SEVERITY_WARNING,
        lq_format(lint->graph->arena,
                  "the queue lacks the %s that policy '%s' sets",
                  lacks_route ? "dead-letter exchange" : "message TTL",
                  (lacks_route ? tie->with_route : tie->with_ttl)->name));
}

/* Reports a finding. `is_certain`: every possible winner does harm. */
static void report_finding(struct lq_vhost_lint *lint, const struct lq_tie *tie,
                           const struct tie_finding *found, bool is_certain)
{
    const struct lq_in_force winner = winner_at(tie, found->first);
    const bool is_always =
        tie->is_complete && found->count == tie->winners.count;
    enum lilyq_severity severity = found->severity;

    if (is_always && found->code != LQ_LINT_POLICY_OUTRANKED) {
        lq_vhost_report_as(lint, found->node, found->code, severity, "%s",
                           found->text);
        return;
    }
    if (is_always || severity == LILYQ_SEVERITY_ERROR) {
        severity = is_certain ? LILYQ_SEVERITY_ERROR : LILYQ_SEVERITY_WARNING;
    }
    lq_vhost_report_as(
        lint, found->node, found->code, severity,
        "if %spolicy '%s' wins a tie of priorities, %s%s",
        tie->of_operator ? "operator " : "",
        (tie->of_operator ? winner.operator_policy : winner.policy)
            .policy->name,
        found->text,
        severity == LILYQ_SEVERITY_ERROR ? "; every other winner does harm too"
                                         : "");
}

/* The checks of a waiting queue see only the keys of the first winner. */
static void check_after_delay(struct lq_vhost_lint *lint,
                              const struct lq_queue_node *node)
{
    for (const struct lq_queue_edge *edge = node->out; edge;
         edge = edge->next_out) {
        const struct lq_queue_node *const waiting = edge->to;

        if (edge->certain && waiting->purpose == LQ_PURPOSE_WAITING &&
            waiting->exchange && !waiting->key && lq_vhost_is_known(waiting) &&
            !lq_vhost_is_left_open(lint, waiting->exchange) &&
            lq_router_route(lint->graph->router, waiting->exchange, edge->key)
                    .routed == LQ_MATCH_NO) {
            lq_vhost_report(lint, node, LQ_LINT_UNROUTABLE,
                            "dead letters with key '%s' reach no queue after "
                            "their delay in '%s'",
                            edge->key.text, waiting->queue->name);
            return;
        }
    }
}

static void check_tie(struct lq_vhost_lint *lint, struct lq_queue_node *node,
                      struct lq_tie *tie)
{
    const struct lq_queue_node former = *node;
    bool is_certain = tie->is_complete;
    bool is_any_harmful = false;

    lint->tie = tie;
    for (; tie->current < tie->winners.count; ++tie->current) {
        lq_node_put_in_force(lint->graph, node, winner_at(tie, tie->current));
        check_winner(lint, node);
        if (!lq_vhost_is_known(&former)) {
            check_after_delay(lint, node);
        }
        is_certain &= tie->is_harmful;
        is_any_harmful |= tie->is_harmful;
        *node = former;
    }
    lint->tie = NULL;
    if (!is_any_harmful) {
        lq_vhost_report(lint, node, LQ_LINT_UNKNOWN,
                        "policies '%s' and '%s' have the same priority, and it "
                        "is unknown which one applies",
                        tie->tied.policy->name, tie->tied.rival->name);
    }
    for (size_t i = 0; i < tie->findings.count; ++i) {
        report_finding(lint, tie, lq_array_at(&tie->findings, i), is_certain);
    }
}

void lq_vhost_check_queues(struct lq_vhost_lint *lint)
{
    const struct lq_queue_graph *const graph = lint->graph;
    struct lq_tie **const ties =
        lq_alloc_array(graph->arena, graph->count, sizeof(void *));

    for (size_t i = 0; ties && i < graph->count; ++i) {
        ties[i] = find_tie(graph, &graph->nodes[i]);
    }
    for (size_t i = 0; ties && !graph->arena->failed && i < graph->count; ++i) {
        if (ties[i]) {
            check_tie(lint, &graph->nodes[i], ties[i]);
        } else {
            lq_vhost_check_queue(lint, &graph->nodes[i]);
        }
    }
}
