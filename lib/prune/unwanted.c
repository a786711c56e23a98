/*
 * All that is left over goes at first. Each round then builds the broker that
 * this would leave, and keeps what is needed there, until nothing more is.
 */
#include "prune/unwanted.h"

#include "apply/policy_risk.h"
#include "base/shell.h"
#include "base/text.h"
#include "compare/defined.h"
#include "graph/change.h"
#include "live/owners.h"
#include "live/planned.h"
#include "live/system.h"
#include "policy/pcre.h"
#include "prune/feed.h"
#include "prune/retire.h"
#include "records/records.h"
#include "steps/deployed.h"

#include <string.h>

/* The longest TTL for which a run waits, rather than leave a route bound. */
#define DRAIN_MILLIS 60000

/* Such an object is no drift. */
static const char system_object[] = "it belongs to a plugin or to lilyq";

/* The order of deletions, which keeps the routes of queues until they go. */
enum deletion_turn {
    TURN_FIRST,
    /* the messages of a waiting queue that the owner lists may pass it */
    TURN_AFTER_WAITING,
    TURN_LAST /* the dead letters of any other queue that goes may pass it */
};

struct unwanted_object {
    const struct lq_finding *finding;
    const char *stays; /* why; NULL: it goes */
    /* of a binding: itself, and the next one from the same exchange */
    const struct lq_live_binding *binding;
    struct unwanted_object *next;
    enum deletion_turn turn;
    bool drains;   /* the run waits until the messages of the queue expire */
    bool retained; /* it stays only for a retired queue or another owner */
};

struct unwanted_search {
    const struct lq_prune_case *about;
    const struct lq_live *live;
    struct lq_arena *arena;
    struct unwanted_object *objects; /* one for each finding */
    size_t count;
    /* by enum lq_resource, then by name or lq_live_binding_id() */
    struct lq_map index[LQ_VHOST];
    struct lq_map by_source;      /* the first binding from each exchange */
    struct lq_queue_graph before; /* of `live` without the policies that go */
    struct lq_queue_graph after;  /* of this round */
    struct lq_map occupied;       /* set of queues: see find_occupied() */
    bool changed;                 /* this round has kept something */
    bool retains;                 /* what is kept from now on is `retained` */
};

static struct unwanted_object *find(const struct unwanted_search *search,
                                    enum lq_resource resource, const char *id)
{
    return id ? lq_map_get(&search->index[resource], id) : NULL;
}

static bool goes(const struct unwanted_search *search,
                 enum lq_resource resource, const char *id)
{
    const struct unwanted_object *const object = find(search, resource, id);

    return object && !object->stays;
}

/* The object of a queue that has left the files of its owner; else NULL. */
static struct unwanted_object *left_queue(const struct unwanted_search *search,
                                          const char *name)
{
    struct unwanted_object *const object = find(search, LQ_QUEUE, name);

    return object && object->finding->is_listed ? object : NULL;
}

static bool binding_goes(const struct unwanted_search *search,
                         const struct lq_live_binding *binding)
{
    return lq_map_get(&search->by_source, binding->source) &&
           goes(search, LQ_BINDING, lq_live_binding_id(binding, search->arena));
}

/* Keeps an object that would go; the reason is "TEXT 'NAME'". */
static void keep(struct unwanted_search *search, struct unwanted_object *object,
                 const char *text, const char *name)
{
    if (object && !object->stays) {
        object->stays =
            name ? lq_format(search->arena, "%s '%s'", text, name) : text;
        /* others may use an exchange for good, and it holds no messages */
        object->retained =
            search->retains || (object->finding->is_listed &&
                                object->finding->resource == LQ_EXCHANGE);
        search->changed = true;
    }
}

static void index_objects(struct unwanted_search *search,
                          const struct lq_diff *diff)
{
    const struct lq_live *const live = search->live;

    for (size_t i = 0; i < search->count; ++i) {
        const struct lq_finding *const found = lq_diff_at(diff, i);

        search->objects[i].finding = found;
        lq_map_keep(&search->index[found->resource],
                    found->binding
                        ? lq_planned_binding_id(found->binding, search->arena)
                        : found->name,
                    &search->objects[i]);
    }
    for (size_t i = 0; i < live->bindings.count; ++i) {
        const struct lq_live_binding *const at = lq_live_binding_at(live, i);
        struct unwanted_object *const object =
            find(search, LQ_BINDING, lq_live_binding_id(at, search->arena));
        struct unwanted_object *first = NULL;

        if (object && !object->binding) {
            object->binding = at;
            first = lq_map_keep(&search->by_source, at->source, object);
        }
        if (first && first != object) {
            object->next = first->next;
            first->next = object;
        }
    }
}

/* Keeps the bindings to a queue; the reason is as for keep(). */
static void keep_bindings_to(struct unwanted_search *search, const char *queue,
                             const char *text, const char *name)
{
    for (const struct lq_live_binding *at =
             lq_live_bindings_to(search->live, queue);
         at; at = at->next) {
        keep(search,
             find(search, LQ_BINDING, lq_live_binding_id(at, search->arena)),
             text, name);
    }
}

/* Keeps what shovels name, and the bindings of a queue that only they need. */
static void keep_shovel_ends(struct unwanted_search *search)
{
    static const char why[] = "it is an end of shovel";
    const struct lq_live *const live = search->live;

    for (size_t i = 0; i < live->shovels.count; ++i) {
        const struct lq_live_shovel *const end =
            (const struct lq_live_shovel *)live->shovels.items + i;
        struct unwanted_object *const queue =
            find(search, LQ_QUEUE, end->queue);

        keep(search, queue, why, end->name);
        keep(search, find(search, LQ_EXCHANGE, end->exchange), why, end->name);
        if (queue && end->is_source) {
            keep_bindings_to(search, end->queue, "it feeds shovel", end->name);
        }
    }
}

/*
 * Keeps the retired queues that are in use. A retry has to return to its own
 * queue, even if another subscriber gets it too.
 */
static void keep_busy_retired(struct unwanted_search *search)
{
    for (size_t i = 0; i < search->before.count; ++i) {
        const struct lq_queue_node *const node = &search->before.nodes[i];
        const struct lq_live_queue *const queue = node->queue;

        if (!lq_is_retired(search->about, queue->name) ||
            left_queue(search, queue->name)) {
            continue;
        }
        if (queue->messages > 0 || queue->consumers > 0) {
            keep(search, find(search, LQ_QUEUE, queue->name),
                 "it is retired, but has messages or consumers", NULL);
        }
        for (const struct lq_queue_edge *at = node->in; at; at = at->next_in) {
            const struct lq_live_queue *const from = at->from->queue;
            struct unwanted_object *const source =
                find(search, LQ_QUEUE, from->name);

            if (source && (from->messages > 0 || queue->consumers > 0)) {
                keep(search, source, "it returns messages to queue",
                     queue->name);
                keep_bindings_to(search, queue->name,
                                 "messages may still come back from queue",
                                 from->name);
            }
        }
    }
}

/* Keeps the bindings by which the messages of one queue reach another. */
static void keep_edge(struct unwanted_search *search,
                      const struct lq_queue_edge *edge)
{
    const struct lq_routing routing =
        lq_router_route(search->before.router, edge->from->exchange, edge->key);

    for (size_t i = 0; i < routing.count; ++i) {
        const struct lq_destination *const at = &routing.items[i];

        if (at->queue == edge->to->queue) {
            keep(search,
                 at->binding
                     ? find(search, LQ_BINDING,
                            lq_live_binding_id(at->binding, search->arena))
                     : find(search, LQ_QUEUE, at->queue->name),
                 "messages may still come from queue", edge->from->queue->name);
        }
    }
}

/*
 * Whether dead letters may take an edge. Without consumers, nothing sends the
 * messages of a queue that has left the files to wait for a retry.
 */
static bool may_be_taken(const struct unwanted_search *search,
                         const struct lq_queue_edge *edge)
{
    const struct lq_queue_node *const from = edge->from;

    return edge->to->purpose != LQ_PURPOSE_WAITING || from->ttl >= 0 ||
           from->queue->consumers > 0 || !left_queue(search, from->queue->name);
}

/* Whether a waiting queue is empty soon after it is unbound, and stays so. */
static bool can_drain(const struct unwanted_search *search,
                      const struct lq_queue_node *node)
{
    bool can = node->purpose == LQ_PURPOSE_WAITING && node->out &&
               node->queue->messages > 0 && node->queue->consumers == 0 &&
               node->ttl >= 0 && node->ttl <= DRAIN_MILLIS;

    for (const struct lq_queue_edge *at = node->in; at; at = at->next_in) {
        can &= !may_be_taken(search, at);
    }
    for (const struct lq_queue_edge *at = node->out; at; at = at->next_out) {
        can &= at->to->purpose != LQ_PURPOSE_WAITING;
    }
    return can;
}

/* Keeps the waiting queues through which consumers retry, with both routes. */
static void keep_retries(struct unwanted_search *search,
                         const struct lq_queue_node *node)
{
    static const char why[] = "consumers may still retry messages of queue";

    for (const struct lq_queue_edge *at = node->in; at; at = at->next_in) {
        const char *const name = at->from->queue->name;
        struct unwanted_object *const waiting = left_queue(search, name);

        if (waiting && at->from->purpose == LQ_PURPOSE_WAITING) {
            keep(search, waiting, why, node->queue->name);
            keep_bindings_to(search, name, why, node->queue->name);
            keep_edge(search, at);
        }
    }
}

/*
 * Retires a queue that has left its owner's files, if it may hold messages. A
 * retry has to return to its own queue, even if another subscriber gets it too.
 */
static void retire_left_queue(struct unwanted_search *search,
                              const struct lq_queue_node *node,
                              struct unwanted_object *object)
{
    const bool waits = node->purpose == LQ_PURPOSE_WAITING;

    if (node->queue->consumers > 0) {
        keep_retries(search, node);
    } else if (!lq_left_queue_is_busy(search->about, node->queue, waits)) {
        return;
    }
    object->drains = !object->stays && can_drain(search, node);
    if (!object->drains && (!object->stays || object->retained)) {
        object->stays = NULL;
        keep(search, object, LQ_RETIRED, NULL);
    }
    for (const struct lq_queue_edge *at = node->out; at && waits;
         at = at->next_out) {
        struct unwanted_object *const target =
            left_queue(search, at->to->queue->name);

        if (target && object->drains) {
            keep(search, target, LQ_RETIRED, NULL);
        } else if (target) {
            keep_edge(search, at);
        }
    }
}

/* Does that for all such queues, and refuses those that are in use. */
static void retire_left_queues(struct unwanted_search *search,
                               struct lq_diags *diags)
{
    for (size_t i = 0; i < search->before.count; ++i) {
        const struct lq_queue_node *const node = &search->before.nodes[i];
        const struct lq_live_queue *const queue = node->queue;
        struct unwanted_object *const object = left_queue(search, queue->name);

        if (object && lq_left_queue_is_refused(search->about, queue)) {
            lq_error(diags, NULL,
                     "queue '%s' has left the file, but has %s: stop the "
                     "application, or add '--retire %s' to let it empty the "
                     "queue",
                     queue->name,
                     lq_counted(search->arena, queue->consumers, "consumer"),
                     lq_shell_quoted(search->arena, queue->name));
        }
        if (object) {
            retire_left_queue(search, node, object);
        }
    }
}

bool lq_policy_may_apply(const struct lq_live *live,
                         const struct lq_live_policy *policy,
                         struct lq_regex *pattern,
                         const struct lq_live_queue *queue)
{
    return lq_regex_match(pattern, queue->name) != LQ_MATCH_NO &&
           lq_policy_applies(live, policy, lq_target_of_type(queue->type)) !=
               LQ_MATCH_NO;
}

/*
 * Whether a policy that has left its owner's files applies to queues that have
 * too, and to no other. With `staying`, at least one of those must stay.
 */
static bool serves_left_queues(const struct unwanted_search *search,
                               const struct lq_live_policy *policy,
                               bool staying)
{
    const struct lq_live *const live = search->live;
    struct lq_regex *const pattern =
        lq_regex_compile(policy->pattern, search->arena);
    bool serves = false;

    for (size_t i = 0; i < live->queues.count; ++i) {
        const struct lq_live_queue *const queue = lq_live_queue_at(live, i);
        const struct unwanted_object *const left =
            left_queue(search, queue->name);

        if (lq_policy_may_apply(live, policy, pattern, queue)) {
            if (!left) {
                return false;
            }
            serves |= !staying || left->stays;
        }
    }
    return serves;
}

/*
 * Retains the policies that only serve such queues: first all of them, and once
 * it is known which queues stay (`settled`), the policies of those queues. The
 * rest go last, since a queue may get a message until it is deleted.
 */
static void retain_policies(struct unwanted_search *search, bool settled)
{
    for (size_t i = 0; i < search->live->policies.count; ++i) {
        const struct lq_live_policy *const policy =
            lq_live_policy_at(&search->live->policies, i);
        struct unwanted_object *const object =
            find(search, LQ_POLICY, policy->name);

        if (object && object->finding->is_listed) {
            object->retained = serves_left_queues(search, policy, settled);
            object->turn = object->retained ? TURN_LAST : object->turn;
            object->stays =
                object->retained ? "it applies to a retired queue" : NULL;
        }
    }
}

/*
 * Keeps what may not be the files' to delete, and the queues that cannot be
 * proven empty. An earlier file that was an export may have system objects.
 */
static void keep_foreign_objects(struct unwanted_search *search)
{
    const struct lq_live *const live = search->live;

    for (size_t i = 0; i < search->count; ++i) {
        struct unwanted_object *const at = &search->objects[i];
        const struct lq_finding *const found = at->finding;
        const struct lq_live_queue *const queue =
            found->resource == LQ_QUEUE ? lq_live_queue(live, found->name)
                                        : NULL;

        if (queue && queue->exclusive == LQ_LIVE_YES) {
            at->stays = "it is exclusive, and goes with its owner";
        } else if (queue && found->is_listed) {
            continue;
        } else if (queue &&
                   lq_target_of_type(queue->type) == LQ_TARGET_STREAM) {
            at->stays = "a stream cannot be proven empty; delete it by hand";
        } else if (at->binding ? lq_is_system_binding(live, at->binding)
                   : queue     ? lq_is_system_queue(live, queue->name)
                               : found->resource == LQ_EXCHANGE &&
                                 lq_is_system_exchange(live, found->name)) {
            at->stays = system_object;
        } else if (found->source_unplanned && !search->about->owns_vhost) {
            at->stays = "the files have no such binding from that exchange, so "
                        "an application or another team may need it; "
                        "'--owns-vhost' deletes the binding";
        }
    }
}

/* Keeps what nobody has agreed to delete, of the owner's objects or the rest.
 */
static void keep_unreviewed(struct unwanted_search *search, bool of_owner)
{
    for (size_t i = 0; i < search->count; ++i) {
        struct unwanted_object *const at = &search->objects[i];
        const struct lq_step step =
            lq_deletion_of(at->finding, search->about->vhost);
        /* the others are judged with every policy gone, so none may stay */
        const char *const why =
            at->finding->resource != LQ_POLICY &&
                    at->finding->is_listed == of_owner
                ? lq_prune_unlisted(search->about, &step, search->arena)
                : NULL;

        if (why) {
            keep(search, at, why, NULL);
        }
    }
}

/* The broker without all that goes so far. LQ_OK or LQ_NOMEM. */
static enum lq_status build_after(const struct unwanted_search *search,
                                  struct lq_live *out)
{
    struct lq_steps steps = {.items.item_size = sizeof(struct lq_step)};

    for (size_t i = 0; i < search->count; ++i) {
        const struct unwanted_object *const at = &search->objects[i];

        if (!at->stays) {
            const struct lq_step step = lq_deletion_of(at->finding, NULL);

            lq_steps_add(&steps, &step, search->arena);
        }
    }
    *out = *search->before.live;
    return lq_live_take_steps(out, &steps);
}

/* Whether another owner lists a binding at an object of the plan's owner. */
static bool is_of_other_owner(const struct unwanted_search *search,
                              const struct lq_live_binding *binding)
{
    const char *const owner = search->about->plan->owner;

    return owner && search->live->lists.count > 1 &&
           lq_other_owner(search->live, owner,
                          lq_live_binding_line(binding, search->arena));
}

/* Deleting an end of a binding would delete the binding. */
static void keep_ends(struct unwanted_search *search)
{
    for (size_t i = 0; i < search->live->bindings.count; ++i) {
        const struct lq_live_binding *const at =
            lq_live_binding_at(search->live, i);

        if (*at->source && !lq_name_is_road(at->source) &&
            !binding_goes(search, at) &&
            (search->retains || !is_of_other_owner(search, at))) {
            keep(search, find(search, LQ_EXCHANGE, at->source),
                 at->to_exchange ? "that would delete its binding to exchange"
                                 : "that would delete its binding to queue",
                 at->destination);
            keep(search,
                 find(search, at->to_exchange ? LQ_EXCHANGE : LQ_QUEUE,
                      at->destination),
                 search->retains || at->to_exchange ||
                         !left_queue(search, at->destination)
                     ? "that would delete its binding from exchange"
                     : "only '--retire' removes its binding from exchange",
                 at->source);
        }
    }
}

/* Keeps what an exchange that stays needs. */
static void check_exchange(struct unwanted_search *search,
                           const struct lq_live_exchange *exchange)
{
    keep(search,
         find(search, LQ_EXCHANGE,
              lq_router_alternate(search->before.router, exchange->name)),
         "it is the alternate exchange of", exchange->name);
    if (exchange->auto_delete == LQ_LIVE_YES &&
        !lq_live_is_source(search->after.live, exchange->name)) {
        keep(search, lq_map_get(&search->by_source, exchange->name),
             "the broker would delete with it the auto-delete exchange",
             exchange->name);
    }
}

static bool is_same_key(struct lq_routing_key a, struct lq_routing_key b)
{
    return a.is_pattern == b.is_pattern && lq_str_equal(a.text, b.text);
}

/* Finds the queues that may have messages, or get those as dead letters. */
static void find_occupied(struct unwanted_search *search)
{
    struct lq_map *const set = &search->occupied;
    size_t count = 0;

    lq_map_init(set, search->arena);
    do {
        count = set->count;
        for (size_t i = 0; i < search->before.count; ++i) {
            const struct lq_queue_node *const node = &search->before.nodes[i];
            bool occupied = !node->queue->counted ||
                            node->queue->messages > 0 ||
                            (node->queue->consumers > 0 &&
                             left_queue(search, node->queue->name));

            for (const struct lq_queue_edge *at = node->in; at && !occupied;
                 at = at->next_in) {
                occupied = lq_map_get(set, at->from->queue->name) &&
                           may_be_taken(search, at);
            }
            if (occupied) {
                lq_map_keep(set, node->queue->name, set);
            }
        }
    } while (count != set->count);
}

/* Whether a binding may take messages of a feed that nothing else will. */
static bool is_needed(const struct unwanted_search *search,
                      const struct lq_feed *feed,
                      const struct lq_live_binding *binding)
{
    const struct lq_routing_key keys =
        lq_binding_keys(search->before.router, binding);

    if (!feed->key.is_pattern) {
        return keys.is_pattern
                   ? lq_topic_match(keys.text, feed->key) != LQ_MATCH_NO
                   : is_same_key(keys, feed->key);
    }
    return lq_topic_match(keys.text, feed->key) != LQ_MATCH_NO &&
           !lq_is_routed(&search->after, feed->exchange, keys);
}

/* The bindings that are left over at the exchanges of the last route. */
static struct unwanted_object *next_passed(const struct unwanted_search *search,
                                           const struct unwanted_object *last,
                                           size_t *exchange)
{
    struct lq_router *const router = search->before.router;
    struct unwanted_object *next = last ? last->next : NULL;

    while (!next && lq_router_passed(router, *exchange)) {
        next = lq_map_get(&search->by_source,
                          lq_router_passed(router, (*exchange)++));
    }
    return next;
}

/*
 * Whether the run takes this dead-letter routing key from a queue, and no
 * message can have come with it by name or as a retry.
 */
static bool is_former_key(const struct lq_prune_case *about, const char *queue,
                          const char *key)
{
    const char *const old_name = lq_map_get(&about->renames, queue);
    const struct lq_queue_node *const old =
        about->former
            ? lq_graph_node(about->former, old_name ? old_name : queue)
            : NULL;

    for (const struct lq_queue_edge *at = old ? old->in : NULL; at;
         at = at->next_in) {
        if (lq_key_may_be(at->key, key)) {
            return false;
        }
    }
    return old && lq_str_equal_or_null(old->key, key) &&
           !lq_str_equal(old->queue->name, key);
}

/*
 * Whether a binding is there for something else than the messages of `node`:
 * for its former dead-letter routing key, for the retries of a queue that goes,
 * or for the dead letters of an empty one.
 */
static bool serves_another(const struct unwanted_search *search,
                           const struct lq_queue_node *node,
                           const struct lq_live_binding *binding)
{
    const struct lq_queue_node *const target =
        lq_graph_node(&search->before, binding->destination);
    bool serves =
        is_former_key(search->about, node->queue->name, binding->routing_key) ||
        (node->purpose == LQ_PURPOSE_WAITING &&
         goes(search, LQ_QUEUE, binding->destination));

    for (const struct lq_queue_edge *at = target ? target->in : NULL;
         at && !serves; at = at->next_in) {
        serves = !lq_map_get(&search->occupied, at->from->queue->name) &&
                 is_same_key(at->key,
                             lq_binding_keys(search->before.router, binding));
    }
    return serves;
}

/*
 * Keeps the route of the messages of a feed, unless they have another. With
 * `holder`, the feed is all that this queue may hold, whatever the keys.
 */
static void keep_route(struct unwanted_search *search,
                       const struct lq_feed *feed,
                       const struct lq_queue_node *holder)
{
    struct unwanted_object *at = NULL;

    if (lq_is_routed(&search->after, feed->exchange, feed->key)) {
        return;
    }
    struct lq_routing routing =
        lq_router_route(search->before.router, feed->exchange, feed->key);
    for (size_t i = 0; i < routing.count; ++i) {
        if (!routing.items[i].binding) {
            keep(search, find(search, LQ_QUEUE, routing.items[i].queue->name),
                 feed->why, feed->owner);
        }
    }
    for (size_t i = 0; (at = next_passed(search, at, &i));) {
        if (!at->stays && is_needed(search, feed, at->binding) &&
            !(holder && serves_another(search, holder, at->binding))) {
            keep(search, at, feed->why, feed->owner);
        }
    }
}

/*
 * Keeps the routes of the messages that a queue without a dead-letter routing
 * key may have. A message keeps its key when the binding that brought it is
 * long gone.
 */
static void keep_waiting_keys(struct unwanted_search *search,
                              const struct lq_queue_node *node)
{
    const struct lq_array keys = lq_queue_keys(&search->before, node);
    struct lq_feed feed = {node->exchange, LQ_ANY_KEY, lq_dead_letter_route,
                           node->queue->name};

    for (size_t i = 0; i < keys.count; ++i) {
        feed.key = ((struct lq_routing_key *)keys.items)[i];
        keep_route(search, &feed, NULL);
    }
    feed.key = LQ_ANY_KEY;
    feed.why = "dead letters may have its key until no message is left in or "
               "on the way to queue";
    keep_route(search, &feed, node);
}

/* When a queue that goes is deleted: before the objects of that turn. */
static enum deletion_turn turn_after(const struct unwanted_search *search,
                                     const struct lq_queue_node *node)
{
    return node->purpose == LQ_PURPOSE_WAITING &&
                   left_queue(search, node->queue->name)
               ? TURN_AFTER_WAITING
               : TURN_LAST;
}

static void put_off(struct unwanted_object *object, enum deletion_turn turn)
{
    if (object && object->turn < turn) {
        object->turn = turn;
    }
}

/* A queue may get a message until it is deleted, and then stays. */
static void mark_late(const struct unwanted_search *search,
                      const struct lq_queue_node *node)
{
    const enum deletion_turn turn = turn_after(search, node);
    struct lq_router *const router = search->before.router;
    struct unwanted_object *at = NULL;

    (void)lq_router_route(router, node->exchange,
                          node->key ? LQ_EXACT_KEY(node->key) : LQ_ANY_KEY);
    for (size_t i = 0; (at = next_passed(search, at, &i));) {
        put_off(at, turn);
    }
    for (size_t i = 0; lq_router_passed(router, i); ++i) {
        put_off(find(search, LQ_EXCHANGE, lq_router_passed(router, i)), turn);
    }
}

/*
 * Whether a feed is that of a retained waiting queue which stays empty. Its
 * route back would also bring the publishers' messages to the retired queue.
 */
static bool is_unused(const struct unwanted_search *search,
                      const struct lq_feed *feed)
{
    const struct unwanted_object *const queue =
        feed->why == lq_dead_letter_route ? left_queue(search, feed->owner)
                                          : NULL;

    return queue && queue->retained &&
           lq_graph_node(&search->before, feed->owner)->purpose ==
               LQ_PURPOSE_WAITING &&
           (queue->drains || !lq_map_get(&search->occupied, feed->owner));
}

/* Routes come last: they are judged with the exchanges that are sure to stay.
 */
static enum lq_status run_round(struct unwanted_search *search,
                                struct lq_live *after)
{

    keep_ends(search);
    search->changed = false;
    if (build_after(search, after) != LQ_OK ||
        lq_queue_graph_build(after, search->arena, &search->after) != LQ_OK) {
        return LQ_NOMEM;
    }
    for (size_t i = 0; i < after->exchanges.count; ++i) {
        check_exchange(search, lq_live_exchange_at(after, i));
    }
    if (search->changed) {
        return LQ_OK;
    }
    for (size_t i = 0; i < search->after.count; ++i) {
        const char *const name = search->after.nodes[i].queue->name;
        const struct lq_queue_node *const node =
            lq_graph_node(&search->before, name);
        const struct unwanted_object *const left = left_queue(search, name);

        keep(search, find(search, LQ_EXCHANGE, node->exchange),
             "it is the dead-letter exchange of queue", name);
        if (node->exchange && !node->key && search->count > 0 &&
            lq_map_get(&search->occupied, name) && !(left && left->drains)) {
            keep_waiting_keys(search, node);
        }
    }
    const struct lq_array feeds =
        lq_feeds_list(&search->after, &search->live->shovels);
    for (size_t i = 0; i < feeds.count; ++i) {
        if (!is_unused(search, lq_array_at(&feeds, i))) {
            keep_route(search, lq_array_at(&feeds, i), NULL);
        }
    }
    return LQ_OK;
}

/* Keeps what is needed, until nothing more is. LQ_OK or LQ_NOMEM. */
static enum lq_status run_rounds(struct unwanted_search *search,
                                 struct lq_live *after)
{
    enum lq_status status = LQ_OK;

    do {
        status = lq_arena_status(search->arena, run_round(search, after));
    } while (status == LQ_OK && search->changed);
    return status;
}

struct lq_step lq_deletion_of(const struct lq_finding *finding,
                              const char *vhost)
{
    static const enum lq_step_kind kinds[] = {
        [LQ_EXCHANGE] = LQ_STEP_DELETE_EXCHANGE,
        [LQ_QUEUE] = LQ_STEP_DELETE_QUEUE,
        [LQ_BINDING] = LQ_STEP_UNBIND,
        [LQ_POLICY] = LQ_STEP_DELETE_POLICY};

    return (struct lq_step){.kind = kinds[finding->resource],
                            .name = finding->name,
                            .binding = finding->binding,
                            .vhost = vhost};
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
    step.messages = node && !object->drains ? node->queue->messages : 0;
    step.role =
        node && node->purpose == LQ_PURPOSE_WAITING ? LQ_ROLE_RETRY : step.role;
    if (search->about->retained) {
        lq_steps_add(search->about->retained, &step, search->arena);
    }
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
            lq_steps_add(steps, &step, search->arena);
        } else if (object->retained) {
            add_retained(search, object);
        } else {
            struct lq_prune_case about = *search->about;

            about.kept = object->stays == system_object ? NULL : about.kept;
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
            find(search, LQ_POLICY, all[i]->name);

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
        lq_steps_add(steps,
                     &(struct lq_step){
                         .kind = LQ_STEP_DELETE_POLICY,
                         .late = turn == TURN_LAST,
                         .name = ((struct lq_live_policy *)list.items)[i].name},
                     search->arena);
    }
}

static void add_drains(const struct unwanted_search *search,
                       struct lq_steps *steps)
{
    for (size_t i = 0; i < search->before.count; ++i) {
        const struct lq_queue_node *const node = &search->before.nodes[i];
        const struct unwanted_object *const object =
            left_queue(search, node->queue->name);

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

/*
 * A waiting queue of the owner goes before its route back, and that route
 * before the queue that it leads to: publishers may use the same binding.
 */
static void add_all_steps(struct unwanted_search *search,
                          struct lq_diags *diags, struct lq_steps *steps)
{
    for (size_t i = 0; i < search->before.count; ++i) {
        const struct lq_queue_node *const node = &search->before.nodes[i];
        struct unwanted_object *const object =
            find(search, LQ_QUEUE, node->queue->name);

        put_off(object, turn_after(search, node));
        if (node->exchange && object && (!object->stays || object->drains)) {
            mark_late(search, node);
        }
    }
    add_policy_steps(search, TURN_FIRST, steps);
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
}

/* The broker without the policies that go. */
static struct lq_live without_policies(const struct unwanted_search *search)
{
    struct lq_map names = {.arena = search->arena};

    for (size_t i = 0; i < search->count; ++i) {
        const struct unwanted_object *const at = &search->objects[i];

        if (at->finding->resource == LQ_POLICY && !at->stays) {
            lq_map_keep(&names, at->finding->name, at);
        }
    }
    return lq_live_without_policies(search->live, &names, search->arena);
}

enum lq_status lq_unwanted_steps(const struct lq_prune_case *about,
                                 const struct lq_diff *found,
                                 struct lq_diags *diags, struct lq_steps *steps,
                                 struct lq_live *after)
{
    struct lq_arena *const arena = diags->arena;
    struct unwanted_search search = {.about = about,
                                     .live = about->live,
                                     .arena = arena,
                                     .count = found->findings.count};

    search.objects =
        lq_alloc_array(arena, search.count + 1, sizeof(*search.objects));
    if (!search.objects) {
        return LQ_NOMEM;
    }
    for (size_t i = 0; i < LQ_VHOST; ++i) {
        lq_map_init(&search.index[i], arena);
    }
    lq_map_init(&search.by_source, arena);
    index_objects(&search, found);
    retain_policies(&search, false);
    struct lq_live before = without_policies(&search);
    keep_foreign_objects(&search);
    keep_unreviewed(&search, false);
    keep_shovel_ends(&search);
    if (lq_queue_graph_build(&before, arena, &search.before) != LQ_OK) {
        return LQ_NOMEM;
    }
    keep_busy_retired(&search);
    find_occupied(&search);
    enum lq_status status = run_rounds(&search, after);
    /* what has stayed so far is drift, and what stays from here on is not */
    if (status == LQ_OK && about->plan->owner) {
        search.retains = true;
        retire_left_queues(&search, diags);
        keep_unreviewed(&search, true);
        status = run_rounds(&search, after);
        retain_policies(&search, true);
    }
    if (status == LQ_OK) {
        add_all_steps(&search, diags, steps);
    }
    return lq_arena_status(arena, status);
}

bool lq_is_unwanted(const struct lq_finding *finding)
{
    return lq_finding_mender(finding) == LILYQ_MENDS_PRUNE &&
           lq_finding_is_outside_v2(finding);
}

enum lq_status lq_unwanted_risks(const struct lq_steps *steps, bool of_operator,
                                 const struct lq_live *live,
                                 struct lq_arena *arena,
                                 struct lq_array *deleted, struct lq_array *out)
{
    static const struct lq_topology nothing;
    size_t late = 0; /* the last ones, whose queues are gone by then */

    lq_array_init(deleted, sizeof(struct lq_policy));
    lq_array_init(out, sizeof(struct lq_policy_risk));
    for (size_t i = 0; i < steps->items.count; ++i) {
        const struct lq_step *const step = lq_step_at(steps, i);
        const struct lq_record *const record = step->record;

        /* to the objects, that is a policy that matches no name any more */
        if (record ? record->kind == LQ_RECORD_OPERATOR_POLICY &&
                         lq_str_equal(record->vhost, live->vhost)
                   : step->kind == LQ_STEP_DELETE_POLICY) {
            lq_array_add(deleted,
                         &(struct lq_policy){
                             .name = record ? lq_json_get_text(record->fields,
                                                               "name", "")
                                            : step->name,
                             .pattern = "(?!)",
                             .apply_to = "all"},
                         arena);
            late += step->late;
        }
    }
    return deleted->count > late
               ? lq_policy_list_risks(
                     &(struct lq_own_policies){NULL, deleted->items,
                                               deleted->count - late},
                     of_operator, &nothing, live, arena, out)
               : lq_arena_status(arena, LQ_OK);
}
