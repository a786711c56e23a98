/* The policies that protect the messages of retired and removed queues. */
#include "change/prune/protect.h"

#include "change/prune/retire.h"
#include "change/prune/search.h"
#include "change/steps/deployed.h"
#include "core/base/buffer.h"
#include "core/base/text.h"
#include "core/policy/during.h"
#include "core/policy/risk.h"
#include "core/policy/transition.h"
#include "core/routing/keys.h"
#include "core/state/planned.h"

#include <string.h>

/*
 * Whether each key of a queue's dead letters may reach a queue, none, or
 * (unknown) only some. Once the queue is unbound, any key stands for them.
 */
static enum lq_match routes_dead_letters(const struct lq_queue_graph *graph,
                                         const struct lq_queue_node *node)
{
    const struct lq_array keys = lq_queue_keys(graph, node);
    size_t routed = 0;

    for (size_t i = 0; node->exchange && i < keys.count; ++i) {
        const struct lq_routing_key key =
            node->bindings ? *(struct lq_routing_key *)lq_array_at(&keys, i)
                           : LQ_ANY_KEY;
        const struct lq_routing routing =
            lq_router_route(graph->router, node->exchange,
                            node->key ? LQ_EXACT_KEY(node->key) : key);

        routed += routing.count > 0 || routing.partial;
    }
    return routed == 0            ? LQ_MATCH_NO
           : routed == keys.count ? LQ_MATCH_YES
                                  : LQ_MATCH_UNKNOWN;
}

/* The policy that a retired queue needs, or NULL. `then` is without it. */
static const struct lq_policy *
policy_under(const struct unwanted_search *search,
             const struct lq_queue_node *then,
             const struct lq_migration_policies *added)
{
    const struct lq_queue_graph *const graph = &search->before;
    const struct lq_live_policy *const next =
        then->facts.in_force.policy.policy;
    const struct lq_live_policy *const former =
        lq_facts_of_live(then->queue, &search->original).in_force.policy.policy;
    const struct lq_queue_node now = lq_node_under(graph, then, false, former);
    /* an edit of the queue's policy may give it another route */
    const bool follows_edit = former && next &&
                              lq_str_equal(former->name, next->name) &&
                              routes_dead_letters(graph, then) == LQ_MATCH_YES;
    const bool is_worse =
        lq_risks_of(&now.facts, &then->facts) ||
        (now.exchange && !follows_edit &&
         lq_rerouted_by(&now.facts, &then->facts)) ||
        (lq_queue_text(&now, "ha-mode") && !lq_queue_text(then, "ha-mode"));
    const struct lq_queue_node *const kept = is_worse ? &now : then;
    const bool drops_ttl =
        lq_setting_of(&kept->facts, "x-message-ttl").source ==
            LQ_SET_BY_POLICY &&
        routes_dead_letters(graph, kept) == LQ_MATCH_NO;

    return !lq_is_retirement_policy(next) &&
                   (is_worse || drops_ttl ||
                    lq_setting_of(&kept->facts, "x-expires").source ==
                        LQ_SET_BY_POLICY)
               ? lq_retirement_policy(added, then->queue->name, &kept->facts,
                                      drops_ttl)
               : NULL;
}

/* As policy_under(), for any winner of an open tie that makes it necessary. */
static const struct lq_policy *
policy_for(const struct unwanted_search *search,
           const struct lq_queue_node *node,
           const struct lq_migration_policies *added)
{
    if (!node->facts.in_force.policy.rival) {
        return policy_under(search, node, added);
    }
    const struct lq_array tied = lq_policies_possible(
        &search->before.policies, false, node->queue, search->arena);
    const struct lq_policy *policy = NULL;

    for (size_t i = 0; i < tied.count && !policy; ++i) {
        const struct lq_queue_node then = lq_node_under(
            &search->before, node, false, lq_array_pointer(&tied, i));

        policy = policy_under(search, &then, added);
    }
    return policy;
}

enum lq_status lq_search_protect(struct unwanted_search *search,
                                 struct lq_live *before)
{
    const struct lq_prune_case *const about = search->about;
    const struct lq_live *const first =
        about->original ? about->original : search->live;
    struct lq_arena *const arena = search->arena;
    struct lq_array list = {.item_size = sizeof(struct lq_policy)};
    struct lq_migration_policies added;

    if (lq_policies_init(&search->original, first, arena) != LQ_OK ||
        about->lacks_tag) {
        return lq_arena_status(arena, LQ_OK);
    }
    lq_migration_policies_init(&added, first, search->live, arena);
    /* consumers may retry through a queue whose TTL comes from a policy */
    bool has_consumers = false;
    for (size_t i = 0; i < search->before.count; ++i) {
        has_consumers |=
            lq_search_is_consumed(search, search->before.nodes[i].queue);
    }
    for (size_t i = 0; i < search->before.count; ++i) {
        const struct lq_queue_node *const node = &search->before.nodes[i];
        struct unwanted_object *const object =
            lq_search_find(search, LQ_QUEUE, node->queue->name);

        if (object && !lq_queue_is(node, "stream") &&
            (lq_search_retiring_queue(search, node->queue->name) ||
             (has_consumers && !object->stays)) &&
            (object->policy = policy_for(search, node, &added))) {
            lq_array_add(&list, object->policy, arena);
        }
    }
    if (list.count == 0) {
        return LQ_OK;
    }
    *before = lq_live_with_policies(before, list.items, list.count, arena);
    return lq_queue_graph_build(before, arena, &search->before);
}

void lq_search_add_protection(const struct unwanted_search *search,
                              enum deletion_turn turn, struct lq_steps *steps)
{
    const struct lq_map present = lq_policy_index(search->live, search->arena);

    for (size_t i = 0; i < search->count && !search->about->lacks_tag; ++i) {
        const struct unwanted_object *const at = &search->objects[i];
        const bool sets = at->policy && (at->stays || at->drains);

        if (at->finding->resource != LQ_QUEUE) {
            continue;
        }
        struct lq_step step = {
            .kind = LQ_STEP_DELETE_POLICY,
            .name = lq_retirement_policy_name(at->finding->name, search->arena),
            .late = turn == TURN_LAST};

        if (!step.late && sets) {
            step.kind = LQ_STEP_SET_POLICY;
            step.policy = at->policy;
            step.why = "it protects the messages of a retired queue";
        }
        if (step.late ? !at->stays && (sets || lq_map_get(&present, step.name))
                      : sets) {
            lq_steps_add(steps, &step, search->arena);
        }
    }
}

/*
 * Whether other settings may lose a message that waits in a queue without
 * consumers. Such a queue dead-letters only what expires or overflows.
 */
static bool harms_idle_queue(const struct lq_queue_facts *now,
                             const struct lq_queue_facts *then)
{
    const struct lq_queue_limits limits = lq_limits_of(then);

    return (lq_risks_of(now, then) &
            ~(unsigned)(LQ_RISK_OVERFLOW | LQ_RISK_DELIVERIES |
                        LQ_RISK_HELD)) ||
           ((limits.ttl_millis != LQ_UNLIMITED || lq_is_bounded(&limits)) &&
            lq_setting_of(now, "x-dead-letter-exchange").text &&
            lq_rerouted_by(now, then));
}

enum lq_status lq_protect_until_deleted(const struct lq_prune_case *about,
                                        struct lq_steps *steps)
{
    const struct lq_live *const first =
        about->original ? about->original : about->live;
    struct lq_arena *const arena = first->arena;
    struct lq_steps rest = *steps;
    struct lq_steps early = {.items.item_size = sizeof(struct lq_step)};
    struct lq_live live = *about->live;
    struct lq_policies former;
    struct lq_policies next;
    struct lq_migration_policies added;
    bool deletes_queue = false;

    for (size_t i = 0; i < rest.items.count; ++i) {
        const struct lq_step *const step = lq_step_at(&rest, i);

        deletes_queue |= step->kind == LQ_STEP_DELETE_QUEUE;
        if (step->policy ||
            (step->kind == LQ_STEP_DELETE_POLICY && !step->late)) {
            lq_steps_add(&early, step, arena);
        }
    }
    if (!deletes_queue) {
        return LQ_OK;
    }
    *steps = (struct lq_steps){.items.item_size = sizeof(struct lq_step)};
    if (lq_live_take_steps(&live, &early) != LQ_OK ||
        lq_policies_init(&former, first, arena) != LQ_OK ||
        lq_policies_init(&next, &live, arena) != LQ_OK) {
        return LQ_NOMEM;
    }
    lq_migration_policies_init(&added, first, about->live, arena);
    for (size_t i = 0; i < rest.items.count; ++i) {
        const struct lq_step *const deletion = lq_step_at(&rest, i);

        if (deletion->kind != LQ_STEP_DELETE_QUEUE) {
            continue;
        }
        const struct lq_live_queue *const queue =
            lq_live_queue(&live, deletion->name);
        const struct lq_queue_facts now = lq_facts_of_live(queue, &former);
        struct lq_queue_facts then = lq_facts_of_live(queue, &next);
        struct lq_winners winners =
            lq_winners_of(&next, then.target, queue->name, arena);
        bool is_harmed = harms_idle_queue(&now, &then);
        struct lq_step step = {
            .kind = LQ_STEP_SET_POLICY,
            .why = "it protects a removed queue until that is deleted"};

        while (!is_harmed && then.in_force.policy.rival &&
               lq_winners_next(&winners, &then.in_force)) {
            is_harmed = harms_idle_queue(&now, &then);
        }
        if (is_harmed &&
            !lq_is_retirement_policy(then.in_force.policy.policy) &&
            (step.policy = lq_retirement_policy(
                 &added, queue->name, &now,
                 !lq_setting_of(&now, "x-dead-letter-exchange").text))) {
            step.name = step.policy->name;
            lq_steps_add(steps, &step, arena);
            step.kind = LQ_STEP_DELETE_POLICY;
            step.policy = NULL;
            step.late = true;
            lq_steps_add(&rest, &step, arena);
        }
    }
    lq_steps_add_all(steps, &rest, arena);
    return LQ_OK;
}

/* Adds ", or when WHEN 5000 ms (policy 'a')", if the setting has a value. */
static void add_lapse(struct lq_buffer *text, const char *when,
                      struct lq_setting setting)
{
    const struct lq_live_policy *const policy = setting.policy;

    if (setting.value) {
        lq_buffer_add(
            text,
            lq_format(text->arena, ", or when %s %s%s (%s%s '%s')", when,
                      setting.value->text, setting.text ? "" : " ms",
                      setting.source == LQ_SET_BY_OPERATOR_POLICY ? "operator "
                                                                  : "",
                      policy ? "policy" : "argument",
                      policy ? policy->name : setting.value->key));
    }
}

const char *lq_search_lapse(const struct unwanted_search *search,
                            const struct lq_queue_node *node)
{
    const struct lq_queue_facts first =
        lq_facts_of_live(node->queue, &search->original);
    const struct lq_setting expires = lq_setting_of(&node->facts, "x-expires");
    struct lq_buffer text = {.arena = search->arena};

    add_lapse(&text, "the queue expires, once unused for", expires);
    if (expires.source == LQ_SET_BY_POLICY) {
        lq_buffer_add(
            &text,
            ", unless a user with the tag 'policymaker' repeats this run");
    }
    add_lapse(&text, "they are older than",
              lq_setting_of(&node->facts, "x-max-age"));
    if (routes_dead_letters(&search->before, node) != LQ_MATCH_YES) {
        /* a message keeps the TTL that it has arrived with */
        add_lapse(&text, "they expire, at an age of",
                  lq_setting_of(node->ttl < 0 ? &first : &node->facts,
                                "x-message-ttl"));
    }
    if (node->queue->auto_delete == LQ_LIVE_YES) {
        lq_buffer_add(&text,
                      ", or when the last consumer leaves (auto-delete)");
    }
    return text.length > 0 &&
                   lq_search_retiring_queue(search, node->queue->name)
               ? lq_buffer_text(&text) + strlen(", or ")
               : NULL;
}
