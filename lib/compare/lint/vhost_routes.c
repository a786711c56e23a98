/* Checks where the dead letters of each queue of a virtual host go. */
#include "compare/lint/vhost.h"

#include "compare/lint/identity.h"
#include "core/base/text.h"
#include "core/routing/follow.h"
#include "core/routing/keys.h"

#include <string.h>

/* So many narrower keys are tried for one retry. */
#define KEYS_MAX 64
/* So many names of queues are compared with patterns of keys, in all. */
#define COMPARED_NAMES_MAX 250000

#define DLX "x-dead-letter-exchange"
#define INCOMPLETE "the definitions are incomplete"

static const char *name_of(const struct lq_queue_node *node)
{
    return node->queue->name;
}

static const char *key_text(struct lq_arena *arena, struct lq_routing_key key)
{
    if (key.is_pattern && lq_str_equal(key.text, "#")) {
        return "the message's own key";
    }
    return lq_format(arena, "%s '%s'", key.is_pattern ? "a key like" : "key",
                     key.text);
}

/* "exchange 'dlx'", with the policy that sets it. */
static const char *exchange_text(struct lq_arena *arena,
                                 const struct lq_queue_node *node)
{
    const struct lq_live_policy *const policy =
        lq_setting_of(&node->facts, "x-dead-letter-exchange").policy;
    const char *const text =
        *node->exchange ? lq_format(arena, "exchange '%s'", node->exchange)
                        : "the default exchange";

    return policy ? lq_format(arena, "%s (policy '%s')", text, policy->name)
                  : text;
}

static const char *why_unroutable(struct lq_vhost_lint *lint,
                                  const struct lq_queue_node *node,
                                  struct lq_routing_key lost)
{
    const struct lq_queue_graph *const graph = lint->graph;
    const char *const exchange = exchange_text(graph->arena, node);
    const char *const key = key_text(graph->arena, lost);

    if (!*node->exchange) {
        return lq_format(graph->arena,
                         "they go to %s with %s, and no queue has that name",
                         exchange, key);
    }
    if (!lq_live_exchange(graph->live, node->exchange)) {
        return lq_format(graph->arena, "%s does not exist%s", exchange,
                         lint->input && !lint->is_deployed ? " in these files"
                                                           : "");
    }
    if (!lq_live_is_source(graph->live, node->exchange)) {
        return lq_format(graph->arena, "nothing is bound to %s", exchange);
    }
    const char *const wildcard =
        lq_router_literal_wildcard(graph->router, node->exchange, lost);
    if (wildcard) {
        /* an error at another team's queue does not stop the files' binding */
        if (!lint->is_before_run &&
            (!lint->planned || lint->planned[node - graph->nodes])) {
            lq_map_keep(&lint->named_keys,
                        lq_joined(graph->arena, node->exchange, "\n", wildcard),
                        node);
        }
        return lq_format(graph->arena,
                         "%s is direct, so its binding '%s' is no wildcard and "
                         "does not match %s",
                         exchange, wildcard, key);
    }
    return lq_format(graph->arena, "%s routes %s to no queue%s", exchange, key,
                     node->key ? ""
                               : " (without a dead-letter routing key, a "
                                 "message keeps its own)");
}

/*
 * rascal sends retries to a shared waiting queue with a second key in the CC
 * header, "QUEUE.KEY". That one leads them back to the queue.
 */
static bool may_return_by_cc(const struct lq_queue_graph *graph,
                             const struct lq_queue_node *node)
{
    struct lq_routing any = {.count = 0};

    if (node->purpose == LQ_PURPOSE_WAITING && !node->key && !node->in &&
        *node->exchange) {
        any = lq_router_route(graph->router, node->exchange, LQ_ANY_KEY);
    }
    for (size_t i = 0; i < any.count; ++i) {
        const struct lq_live_binding *const binding = any.items[i].binding;
        const char *const queue = any.items[i].queue->name;

        if (binding && lq_has_prefix(binding->routing_key, queue) &&
            binding->routing_key[strlen(queue)] == '.' &&
            !lq_has_prefix(name_of(node), queue)) {
            return true;
        }
    }
    return any.partial;
}

/* Whether a policy for the work queues also matches their dead-letter queue. */
static bool inherits_exchange(const struct lq_queue_node *node)
{
    if (node->purpose != LQ_PURPOSE_DLQ ||
        !lq_setting_of(&node->facts, DLX).policy) {
        return false;
    }
    for (const struct lq_queue_edge *edge = node->in; edge;
         edge = edge->next_in) {
        if (edge->from != node &&
            (edge->from->facts.in_force.policy.policy ==
                 node->facts.in_force.policy.policy ||
             lq_str_equal_or_null(edge->from->exchange, node->exchange))) {
            return true;
        }
    }
    /* a TTL and a route of its own show a waiting queue that leads nowhere */
    return node->ttl < 0 || (node->hints & LQ_HINT_DEAD);
}

static const char *why_unknown(const struct lq_queue_graph *graph,
                               const struct lq_queue_node *node)
{
    const struct lq_live_exchange *const exchange =
        lq_live_exchange(graph->live, node->exchange);

    if (!exchange || !lq_live_has(graph->live, LQ_LIVE_HAS_BINDINGS)) {
        return INCOMPLETE;
    }
    if (node->routed == LQ_MATCH_NO) {
        return "that depends on a second key in the CC header";
    }
    if (lq_str_equal(exchange->type, "headers")) {
        return "that depends on the headers of the message";
    }
    return node->worst_key.is_pattern
               ? "that depends on the routing key of the message"
               : "the route cannot be followed to its end";
}

bool lq_vhost_is_left_open(const struct lq_vhost_lint *lint,
                           const char *exchange)
{
    if (!lint->lacks_routes || !*exchange) {
        return false;
    }
    const struct lq_topology *const entries = lint->input->entries;
    for (size_t i = 0; i < entries->exchange_count; ++i) {
        if (lq_str_equal(entries->exchanges[i].name, exchange)) {
            return entries->exchanges[i].ownership == LQ_EXTERNAL;
        }
    }
    return true;
}

/* Whether the name of a queue other than `node` may be among these keys. */
static bool may_name_queue(struct lq_vhost_lint *lint,
                           const struct lq_queue_node *node,
                           struct lq_routing_key keys)
{
    for (size_t i = 0; i < lint->graph->count; ++i) {
        const struct lq_queue_node *const other = &lint->graph->nodes[i];

        if (++lint->compared_names > COMPARED_NAMES_MAX ||
            (other != node && lq_key_may_be(keys, name_of(other)))) {
            return true;
        }
    }
    return false;
}

/*
 * Whether some dead letters reach no queue, and with which `key`. The router
 * does not compare a pattern of keys with the names of all queues.
 */
static bool find_unroutable(struct lq_vhost_lint *lint,
                            const struct lq_queue_node *node,
                            struct lq_routing_key *key)
{
    *key = node->worst_key;
    if (node->routed == LQ_MATCH_NO || *node->exchange) {
        return node->routed == LQ_MATCH_NO;
    }
    const struct lq_array keys = lq_queue_keys(lint->graph, node);
    bool is_found = false;

    for (size_t i = 0; i < keys.count; ++i) {
        const struct lq_routing_key *const at = lq_array_at(&keys, i);

        /* the order of the bindings must not choose the key */
        if (at->is_pattern && !lq_key_is_any(*at) &&
            (!is_found || strcmp(at->text, key->text) < 0) &&
            !may_name_queue(lint, node, *at)) {
            *key = *at;
            is_found = true;
        }
    }
    return is_found;
}

static void report_unroutable(struct lq_vhost_lint *lint,
                              const struct lq_queue_node *node,
                              struct lq_routing_key key)
{
    const struct lq_lint_identity identity = {
        .cause = lq_route_cause(node->exchange, key.text, lint->graph->arena)};

    lq_vhost_report_cause(
        lint, node, LQ_LINT_UNROUTABLE, identity, "%s %s: %s",
        node->purpose == LQ_PURPOSE_WAITING ? "delayed messages"
                                            : "dead letters",
        lq_vhost_at_least_once(node) ? "cannot leave the queue" : "are lost",
        why_unroutable(lint, node, key));
}

/* For a guard, each key without a route is an error of its own. */
static void report_further_keys(struct lq_vhost_lint *lint,
                                const struct lq_queue_node *node)
{
    if (!lint->is_for_run || node->key) {
        return;
    }
    const struct lq_array keys = lq_queue_keys(lint->graph, node);

    for (size_t i = 0; i < keys.count; ++i) {
        const struct lq_routing_key *const key = lq_array_at(&keys, i);

        if (lq_router_route(lint->graph->router, node->exchange, *key).routed ==
            LQ_MATCH_NO) {
            report_unroutable(lint, node, *key);
        }
    }
}

static void check_routed(struct lq_vhost_lint *lint,
                         const struct lq_queue_node *node)
{
    const struct lq_queue_graph *const graph = lint->graph;

    /* Celery and NServiceBus build keys that fit their delay levels. */
    if (node->routed == LQ_MATCH_YES || inherits_exchange(node) ||
        ((node->hints & LQ_HINT_LEVEL) &&
         lq_live_exchange(graph->live, node->exchange))) {
        return;
    }
    const bool is_open = lq_vhost_is_left_open(lint, node->exchange);
    struct lq_routing_key key;

    if (!is_open && find_unroutable(lint, node, &key) &&
        !may_return_by_cc(graph, node)) {
        lq_map_keep(&lint->faulty_exchanges, node->exchange, node);
        report_unroutable(lint, node, key);
        report_further_keys(lint, node);
    } else {
        lq_vhost_report(lint, node, LQ_LINT_UNKNOWN,
                        "it is unknown whether %s routes all dead letters: %s",
                        exchange_text(graph->arena, node),
                        is_open ? INCOMPLETE : why_unknown(graph, node));
    }
}

static bool is_waiting(const struct lq_queue_node *node)
{
    return node->purpose == LQ_PURPOSE_WAITING;
}

static bool is_known_waiting(const struct lq_queue_node *node)
{
    return is_waiting(node) && lq_vhost_is_known(node);
}

static bool expires_messages(const struct lq_queue_node *node)
{
    return node->exchange && node->ttl >= 0 && lq_vhost_is_known(node);
}

/* Returns the next work queue from `first` on that a waiting queue feeds. */
static const struct lq_hop *next_subscriber(const struct lq_walk *trace,
                                            const struct lq_hop *first)
{
    for (const struct lq_hop *hop = first; hop < trace->hops + trace->count;
         ++hop) {
        if (hop->node->purpose == LQ_PURPOSE_WORK && hop->previous &&
            !hop->repeats && is_waiting(hop->previous->node)) {
            return hop;
        }
    }
    return NULL;
}

/* Reports a retry with that key that reaches two work queues. */
static bool check_retry(struct lq_vhost_lint *lint,
                        const struct lq_queue_node *node,
                        struct lq_routing_key key)
{
    struct lq_arena *const arena = lint->graph->arena;
    const struct lq_queue_node *owner = NULL;
    const struct lq_walk trace =
        lq_follow(lint->graph, node, key, is_known_waiting, true);
    const struct lq_hop *other = next_subscriber(&trace, trace.hops);
    if (other && is_waiting(node)) {
        owner = other->node;
        other = next_subscriber(&trace, other + 1);
    } else if (trace.closing) {
        owner = node;
    }
    if (!owner || !other) {
        return false;
    }
    for (; other; other = next_subscriber(&trace, other + 1)) {
        const struct lq_queue_node *const waiting = other->previous->node;

        if (lq_vhost_reported(lint, waiting, LQ_LINT_SHARED_ROUTING_KEY) &&
            !lint->is_for_run) {
            break;
        }
        lq_vhost_report_cause(
            lint, waiting, LQ_LINT_SHARED_ROUTING_KEY,
            (struct lq_lint_identity){
                .queue = name_of(owner),
                .other = name_of(other->node),
                .cause =
                    lq_route_cause(waiting->exchange, other->key.text, arena)},
            "one retry is delivered to both '%s' and '%s', through %s with %s",
            name_of(owner), name_of(other->node), exchange_text(arena, waiting),
            key_text(arena, other->key));
        if (!lint->is_for_run) {
            break;
        }
    }
    return true;
}

/*
 * Tries the narrower keys that subscribers are bound with, for a waiting queue
 * that returns messages with any key of a pattern.
 */
static void check_narrower(struct lq_vhost_lint *lint,
                           const struct lq_queue_node *node,
                           const struct lq_queue_node *waiting,
                           struct lq_routing_key key)
{
    struct lq_router *const router = lint->graph->router;
    const struct lq_routing routing =
        lq_router_route(router, waiting->exchange, key);
    struct lq_routing_key keys[KEYS_MAX];
    size_t count = 0;

    for (size_t i = 0; i < routing.count && count < KEYS_MAX; ++i) {
        if (!routing.items[i].certain && routing.items[i].binding) {
            keys[count] = lq_binding_keys(router, routing.items[i].binding);
            count += lq_topic_match(key.text, keys[count]) == LQ_MATCH_YES;
        }
    }
    for (size_t i = 0; i < count; ++i) {
        if (check_retry(lint, node, keys[i]) && !lint->is_for_run) {
            return;
        }
    }
}

/* Whether an edge is the first of those that share its key. */
static bool has_new_key(const struct lq_queue_edge *edge, const char **last)
{
    const bool is_new = edge->key.text != *last;

    *last = edge->key.text;
    return is_new;
}

static void check_retries(struct lq_vhost_lint *lint,
                          const struct lq_queue_node *node)
{
    const char *last = NULL;

    /* A delayed first publish is meant for all subscribers. */
    if (is_waiting(node) && !(node->hints & LQ_HINT_RETRY)) {
        return;
    }
    /* Most waiting queues return their messages to a single work queue. */
    if (is_waiting(node) && node->key && node->out && !node->out->next_out &&
        !is_waiting(node->out->to)) {
        return;
    }
    for (const struct lq_queue_edge *edge = node->out; edge;
         edge = edge->next_out) {
        const struct lq_queue_node *const waiting =
            is_waiting(node) ? node : edge->to;

        if (is_waiting(waiting) && has_new_key(edge, &last) &&
            !check_retry(lint, node, edge->key) && edge->key.is_pattern &&
            !waiting->key) {
            check_narrower(lint, node, waiting, edge->key);
        }
    }
}

/* "'a' -> 'b' -> 'a'" */
static const char *cycle_text(struct lq_arena *arena,
                              const struct lq_walk *trace)
{
    const char *text = lq_format(arena, "'%s'", name_of(trace->hops[0].node));

    for (const struct lq_hop *hop = trace->closing; hop; hop = hop->previous) {
        text = lq_format(arena, "'%s' -> %s", name_of(hop->node), text);
    }
    return text;
}

/* A cycle of TTLs is reported once, for a queue with consumers if it has one.
 */
static bool belongs_elsewhere(const struct lq_vhost_lint *lint,
                              const struct lq_walk *trace)
{
    const struct lq_queue_node *const start = trace->hops[0].node;

    for (const struct lq_hop *hop = trace->closing; hop && start->ttl >= 0;
         hop = hop->previous) {
        if (lq_vhost_reported(lint, hop->node, LQ_LINT_CYCLE) ||
            (is_waiting(start) && !is_waiting(hop->node))) {
            return true;
        }
    }
    return false;
}

/* The argument that dead-letters messages without a rejection, or NULL. */
static const char *automatic_cause(const struct lq_queue_node *node)
{
    if (node->ttl >= 0) {
        return "x-message-ttl";
    }
    if (!is_waiting(node) &&
        lq_setting_of(&node->facts, "x-delivery-limit").value &&
        lq_queue_number(node, "x-delivery-limit") >= 0) {
        return "x-delivery-limit";
    }
    return lq_vhost_drops_head(node);
}

static void report_cycle(struct lq_vhost_lint *lint,
                         const struct lq_queue_node *node,
                         const struct lq_walk *trace)
{
    struct lq_arena *const arena = lint->graph->arena;
    const char *const cause = automatic_cause(node);
    const char *const limit = lq_vhost_delivery_limit(lint, node);
    const char *const outcome = lq_vhost_at_least_once(trace->closing->node)
                                    ? "never returns"
                                    : "is dropped";

    if (cause) {
        lq_vhost_report(lint, node, LQ_LINT_CYCLE,
                        "a message that is dead-lettered because of %s %s: %s "
                        "is a cycle without a rejection",
                        lq_vhost_setting(lint, node, cause), outcome,
                        cycle_text(arena, trace));
    } else if (limit && !is_waiting(node)) {
        lq_vhost_report(lint, node, LQ_LINT_DELIVERY_LIMIT_DROPS,
                        "a message that exceeds the delivery limit (%s) %s: %s "
                        "is a cycle without a rejection",
                        limit, outcome, cycle_text(arena, trace));
    }
}

static void check_cycles(struct lq_vhost_lint *lint,
                         const struct lq_queue_node *node)
{
    const char *last = NULL;

    for (const struct lq_queue_edge *edge = node->out; edge;
         edge = edge->next_out) {
        if (!(edge->to == node || expires_messages(edge->to)) ||
            !has_new_key(edge, &last)) {
            continue;
        }
        const struct lq_walk trace =
            lq_follow(lint->graph, node, edge->key, expires_messages, true);

        /* What a DLQ drops by dead-lettering to itself is its retention. */
        if (trace.closing && !belongs_elsewhere(lint, &trace) &&
            !(trace.closing->node == node && inherits_exchange(node))) {
            report_cycle(lint, node, &trace);
            return;
        }
    }
}

/* Checks the queue whose retries a waiting queue holds. */
static void check_target(struct lq_vhost_lint *lint,
                         const struct lq_queue_node *waiting,
                         const struct lq_queue_node *target)
{
    const struct lq_live_argument *const single =
        lq_live_argument(&target->queue->arguments, "x-single-active-consumer");

    if (waiting->queue->durable == LQ_LIVE_YES &&
        target->queue->durable == LQ_LIVE_NO) {
        lq_vhost_report(lint, target, LQ_LINT_TRANSIENT_MAIN,
                        "a restart of the broker deletes this queue, but not "
                        "'%s', whose retries are then dropped",
                        name_of(waiting));
    }
    if (waiting->queue->auto_delete != LQ_LIVE_YES &&
        target->queue->auto_delete == LQ_LIVE_YES) {
        lq_vhost_report(lint, target, LQ_LINT_AUTO_DELETE_MAIN,
                        "this queue is deleted with its last consumer, but not "
                        "'%s', whose retries are then dropped",
                        name_of(waiting));
    }
    if (single && single->number) {
        lq_vhost_report(lint, target, LQ_LINT_RETRY_REORDERS, "%s",
                        lq_lint_rule(LQ_LINT_RETRY_REORDERS)->happens);
    }
}

/* Reports a queue that gets all that a retry queue or a DLQ gets. */
static void report_neighbour(struct lq_vhost_lint *lint,
                             const struct lq_queue_node *node,
                             const struct lq_queue_node *other,
                             const struct lq_live_binding *binding)
{
    enum lq_lint_code code = LQ_LINT_DEAD_LETTER_CROSSING;
    const char *effect = "its consumer gets these dead letters";

    if (is_waiting(node)) {
        code = LQ_LINT_RETRY_EXCHANGE_LOOP;
        effect = "it gets each retry at once";
    } else if (other == node->named_after) {
        code = LQ_LINT_DEAD_LETTER_LOOP;
        effect = "each of its messages lands here too";
    } else if (other->named_after) {
        code = LQ_LINT_SHARED_DEAD_LETTER_KEY;
        effect = "each gets the other's dead letters";
    }
    lq_vhost_report_cause(
        lint, node, code,
        (struct lq_lint_identity){.other = name_of(other),
                                  .cause = lq_route_cause(binding->source,
                                                          binding->routing_key,
                                                          lint->graph->arena)},
        "'%s' is also bound to '%s' with key '%s': %s", name_of(other),
        binding->source, binding->routing_key, effect);
}

/* Whether a queue is a work queue with a route. */
static bool passes_on(const struct lq_queue_node *node)
{
    return !is_waiting(node) && lq_live_text(node->queue, DLX);
}

/*
 * Only a key of a direct exchange is meant for one queue. A queue that neither
 * dead-letters nor is another queue's DLQ may just keep a record.
 */
void lq_vhost_check_neighbours(struct lq_vhost_lint *lint,
                               const struct lq_queue_node *node)
{
    const struct lq_queue_graph *const graph = lint->graph;
    const bool is_private = node->named_after ||
                            (is_waiting(node) && (node->hints & LQ_HINT_RETRY));

    for (const struct lq_live_binding *at = node->bindings; at && is_private;
         at = at->next) {
        const struct lq_routing routing = lq_router_route(
            graph->router, at->source, LQ_EXACT_KEY(at->routing_key));
        const struct lq_live_exchange *const source =
            routing.count > 1 ? lq_live_exchange(graph->live, at->source)
                              : NULL;

        if (!source || !lq_str_equal_or_null(source->type, "direct")) {
            continue;
        }
        for (size_t i = 0; i < routing.count; ++i) {
            const struct lq_queue_node *const other =
                lq_graph_node(graph, routing.items[i].queue->name);

            /* lint/routes.c has the pairs of entries */
            if (other != node && routing.items[i].certain &&
                !(lq_vhost_entry(lint, node) && lq_vhost_entry(lint, other)) &&
                (other->named_after ? other->named_after != node->named_after
                                    : passes_on(other))) {
                report_neighbour(lint, node, other, at);
            }
        }
    }
}

void lq_vhost_check_routes(struct lq_vhost_lint *lint,
                           const struct lq_queue_node *node)
{
    const bool retries = is_waiting(node) && (node->hints & LQ_HINT_RETRY);

    for (const struct lq_queue_edge *edge = node->out; edge && retries;
         edge = edge->next_out) {
        if (edge->certain && !is_waiting(edge->to) &&
            (!node->out->next_out ||
             lq_has_prefix(name_of(node), name_of(edge->to)))) {
            check_target(lint, node, edge->to);
        }
    }
    check_routed(lint, node);
    if (!lq_vhost_retries_alone(node)) {
        check_retries(lint, node);
    }
    if (node->in) {
        check_cycles(lint, node);
    }
}
