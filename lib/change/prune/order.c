/* Turns the result of a search into steps, in an order that loses nothing. */
#include "change/prune/search.h"

#include "change/prune/unwanted.h"
#include "core/base/text.h"

#include <inttypes.h>
#include <string.h>

/*
 * Whether a listed waiting queue goes before the other queues. A queue that
 * dead-letters to it may get a message, stay, and need it. It then goes first
 * only if its route back must be unbound early: publishers may use an exchange
 * that stays, and the broker deletes a quorum queue even with a new message.
 */
static bool goes_first(const struct unwanted_search *search,
                       const struct lq_queue_node *node)
{
    if (node->purpose != LQ_PURPOSE_WAITING ||
        !lq_search_left_queue(search, node->queue->name)) {
        return false;
    }
    for (const struct lq_queue_edge *at = node->out; at && *node->exchange;
         at = at->next_out) {
        if (lq_search_left_queue(search, at->to->queue->name) &&
            (lq_queue_is(at->to, "quorum") ||
             !lq_search_goes(search, LQ_EXCHANGE, node->exchange))) {
            return true;
        }
    }
    return !node->in;
}

/* Returns whether that has changed the turn. `object` may be NULL. */
static bool put_off(struct unwanted_object *object, enum deletion_turn turn)
{
    const bool changes = object && object->turn < turn;

    if (changes) {
        object->turn = turn;
    }
    return changes;
}

/*
 * Whether a binding at the dead-letter exchanges of a queue that goes is
 * removed after the queue. A listed queue is first unbound, if that is safe:
 * the broker deletes a quorum queue even if a message has just arrived.
 */
static bool outlasts(const struct unwanted_search *search,
                     const struct lq_live_binding *binding,
                     const struct lq_queue_node *node)
{
    const char *const name = node->queue->name;

    return !lq_search_left_queue(search, name) ||
           ((binding->to_exchange ||
             !lq_str_equal(binding->destination, name)) &&
            (!node->key || lq_search_may_pass(search, binding, node->key)));
}

/*
 * Puts off the dead-letter route of a queue that goes in `turn`: the queue may
 * get a message until then, and stay. Returns whether a queue was put off.
 */
static bool put_off_route(const struct unwanted_search *search,
                          const struct lq_queue_node *node,
                          enum deletion_turn turn)
{
    struct lq_router *const router = search->before.router;
    const struct lq_routing routing =
        lq_router_route(router, node->exchange,
                        node->key ? LQ_EXACT_KEY(node->key) : LQ_ANY_KEY);
    struct unwanted_object *at = NULL;
    bool changed = false;

    for (size_t i = 0; (at = lq_search_next_passed(search, at, &i));) {
        put_off(outlasts(search, at->binding, node) ? at : NULL, turn);
    }
    for (size_t i = 0; lq_router_passed(router, i); ++i) {
        put_off(
            lq_search_find(search, LQ_EXCHANGE, lq_router_passed(router, i)),
            turn);
    }
    for (size_t i = 0; i < routing.count; ++i) {
        const char *const name = routing.items[i].queue->name;
        const struct lq_queue_node *const target =
            lq_graph_node(&search->before, name);

        if (target != node && !goes_first(search, target)) {
            changed |= put_off(lq_search_left_queue(search, name),
                               turn < TURN_LAST ? turn + 1 : turn);
        }
    }
    return changed;
}

/* Gives each object its turn. In a turn, the queues go first. */
static void find_turns(const struct unwanted_search *search)
{
    for (bool changed = true; changed;) {
        changed = false;
        for (size_t i = 0; i < search->before.count; ++i) {
            const struct lq_queue_node *const node = &search->before.nodes[i];
            struct unwanted_object *const object =
                lq_search_find(search, LQ_QUEUE, node->queue->name);

            put_off(object,
                    goes_first(search, node) ? TURN_AFTER_WAITING : TURN_LATE);
            if (node->exchange && object &&
                (!object->stays || object->drains)) {
                changed |= put_off_route(search, node, object->turn);
            }
        }
    }
}

static struct lq_step step_of(const struct unwanted_search *search,
                              const struct lq_finding *finding)
{
    const struct lq_queue_node *const node =
        finding->resource == LQ_QUEUE
            ? lq_graph_node(&search->before, finding->name)
            : NULL;
    struct lq_step step = lq_deletion_of(finding, search->about->vhost);

    step.role = node && node->purpose == LQ_PURPOSE_DLQ ? LQ_ROLE_DEAD_LETTER
                                                        : LQ_ROLE_MAIN;
    step.type = node && lq_queue_is(node, "quorum") ? LQ_QUORUM : LQ_CLASSIC;
    step.may_retire = node && finding->is_listed;
    step.lapse = node ? lq_search_lapse(search, node) : NULL;
    return step;
}

static void add_retained(const struct unwanted_search *search,
                         const struct unwanted_object *object)
{
    struct lq_step step = step_of(search, object->finding);
    const struct lq_queue_node *const node =
        step.kind == LQ_STEP_DELETE_QUEUE
            ? lq_graph_node(&search->before, step.name)
            : NULL;

    step.why = object->stays;
    step.is_retired = object->is_retired;
    step.messages = node && !object->drains ? node->queue->messages : 0;
    step.role =
        node && node->purpose == LQ_PURPOSE_WAITING ? LQ_ROLE_RETRY : step.role;
    if (search->about->retained) {
        lq_steps_add(search->about->retained, &step, search->arena);
    }
}

/* The `former_key` of the step that removes a binding. */
static const char *former_key(const struct unwanted_search *search,
                              const struct lq_live_binding *binding)
{
    const struct lq_queue_node *const node =
        binding->to_exchange
            ? NULL
            : lq_graph_node(&search->before, binding->destination);

    return node && node->exchange && !node->key && node->queue->messages > 0 &&
                   !lq_search_find(search, LQ_QUEUE, binding->destination)
               ? lq_binding_keys(search->before.router, binding).text
               : NULL;
}

static void add_steps(const struct unwanted_search *search,
                      enum lq_resource resource, enum deletion_turn turn,
                      struct lq_diags *diags, struct lq_steps *steps)
{
    for (size_t i = 0; i < search->count; ++i) {
        const struct unwanted_object *const object = &search->objects[i];

        /* an earlier file may have what the broker lacks */
        if (object->finding->resource != resource || object->turn != turn ||
            (resource == LQ_BINDING
                 ? !object->binding
                 : !lq_map_get(resource == LQ_QUEUE
                                   ? &search->live->queue_index
                                   : &search->live->exchange_index,
                               object->finding->name))) {
            continue;
        }
        struct lq_step step = step_of(search, object->finding);
        if (!object->stays) {
            step.former_key =
                object->binding ? former_key(search, object->binding) : NULL;
            if (object->warning && !search->about->quiet) {
                lq_warning(diags, NULL, "%s", object->warning);
            }
            lq_steps_add(steps, &step, search->arena);
        } else if (object->retained) {
            add_retained(search, object);
        } else {
            struct lq_prune_case about = *search->about;

            about.kept = object->is_system ? NULL : about.kept;
            lq_prune_keep(&about, &step, object->stays, diags);
        }
    }
}

static int compare_priorities(const void *left, const void *right)
{
    const struct lq_live_policy *const a = left;
    const struct lq_live_policy *const b = right;

    if (a->priority != b->priority) {
        return a->priority < b->priority ? -1 : 1;
    }
    return strcmp(a->name, b->name);
}

/* The least priority first, so that no policy that goes comes into force. */
static void add_policy_steps(const struct unwanted_search *search,
                             enum deletion_turn turn, struct lq_steps *steps)
{
    struct lq_live_policy *const *const all = search->live->policies.items;
    struct lq_array list = {.item_size = sizeof(struct lq_live_policy)};

    for (size_t i = 0; i < search->live->policies.count; ++i) {
        const struct unwanted_object *const object =
            lq_search_find(search, LQ_POLICY, all[i]->name);

        if (!object || object->turn != turn) {
            continue;
        }
        if (object->retained) {
            add_retained(search, object);
        } else {
            lq_array_add(&list, all[i], search->arena);
        }
    }
    lq_array_sort(&list, compare_priorities);
    for (size_t i = 0; i < list.count; ++i) {
        const char *const name = ((struct lq_live_policy *)list.items)[i].name;
        const struct lq_step step = {
            .kind = LQ_STEP_DELETE_POLICY,
            .late = turn == TURN_LAST,
            .name = name,
            /* a sync ends a retention first, and then finds it unneeded */
            .is_unneeded =
                lq_search_find(search, LQ_POLICY, name)->finding->is_retention};

        lq_steps_add(steps, &step, search->arena);
    }
}

static void add_drains(const struct unwanted_search *search,
                       struct lq_steps *steps)
{
    for (size_t i = 0; i < search->before.count; ++i) {
        const struct lq_queue_node *const node = &search->before.nodes[i];
        const struct unwanted_object *const object =
            lq_search_left_queue(search, node->queue->name);

        if (object && object->drains) {
            struct lq_step step = step_of(search, object->finding);

            step.kind = LQ_STEP_DRAIN;
            step.role = LQ_ROLE_RETRY;
            step.messages = node->queue->messages;
            step.least_millis = step.delay_millis = (uint64_t)node->ttl;
            lq_steps_add(steps, &step, search->arena);
        }
    }
}

/* Warns of each queue that is back in the files, and can expire again. */
static void warn_of_expiry(const struct unwanted_search *search,
                           struct lq_diags *diags)
{
    for (size_t i = 0; i < search->count && !search->about->quiet; ++i) {
        const char *const name = search->objects[i].finding->retired;
        const struct lq_queue_node *const node =
            name ? lq_graph_node(&search->before, name) : NULL;

        if (node && lq_queue_number(node, "x-expires") >= 0) {
            lq_warning(diags, NULL,
                       "queue '%s' is no longer retired, and expires with its "
                       "messages once unused for %" PRId64
                       " ms: start its consumers in time",
                       name, lq_queue_number(node, "x-expires"));
        }
    }
}

void lq_search_add_steps(struct unwanted_search *search, struct lq_diags *diags,
                         struct lq_steps *steps)
{
    warn_of_expiry(search, diags);
    find_turns(search);
    lq_search_add_protection(search, TURN_FIRST, steps);
    add_policy_steps(search, TURN_FIRST, steps);
    lq_search_add_anchors(search, steps);
    for (enum deletion_turn turn = TURN_FIRST; turn <= TURN_LAST; ++turn) {
        if (turn == TURN_AFTER_WAITING) {
            add_drains(search, steps);
        }
        add_steps(search, LQ_QUEUE, turn, diags, steps);
        add_steps(search, LQ_BINDING, turn, diags, steps);
        /* an exchange without bindings confirms what it drops */
        add_steps(search, LQ_EXCHANGE, turn, diags, steps);
    }
    add_policy_steps(search, TURN_LAST, steps);
    lq_search_add_protection(search, TURN_LAST, steps);
}
