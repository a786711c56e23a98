/*
 * All that is left over goes at first. Each round then builds the broker that
 * this would leave, and keeps what is needed there, until nothing more is.
 */
#include "prune/unwanted.h"

#include "base/text.h"
#include "compare/defined.h"
#include "graph/follow.h"
#include "live/planned.h"
#include "live/system.h"
#include "policy/transition.h"
#include "prune/feed.h"
#include "prune/retire.h"
#include "prune/search.h"
#include "records/records.h"
#include "steps/deployed.h"

static bool binding_goes(const struct unwanted_search *search,
                         const struct lq_live_binding *binding)
{
    return lq_map_get(&search->by_source, binding->source) &&
           lq_search_goes(search, LQ_BINDING,
                          lq_live_binding_id(binding, search->arena));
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
        struct unwanted_object *const object = lq_search_find(
            search, LQ_BINDING, lq_live_binding_id(at, search->arena));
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

/* Keeps what shovels name, and the bindings of a queue that only they need. */
static void keep_shovel_ends(struct unwanted_search *search)
{
    static const char why[] = "it is an end of shovel";
    const struct lq_live *const live = search->live;

    for (size_t i = 0; i < live->shovels.count; ++i) {
        const struct lq_live_shovel *const end =
            (const struct lq_live_shovel *)live->shovels.items + i;
        struct unwanted_object *const queue =
            lq_search_find(search, LQ_QUEUE, end->queue);

        lq_search_keep(search, queue, why, end->name);
        lq_search_keep(search,
                       lq_search_find(search, LQ_EXCHANGE, end->exchange), why,
                       end->name);
        if (queue && end->is_source) {
            lq_search_keep_bindings(search, end->queue, "it feeds shovel",
                                    end->name);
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
            lq_search_left_queue(search, queue->name)) {
            continue;
        }
        if (queue->messages > 0 || queue->consumers > 0) {
            const char *const load =
                queue->messages > 0
                    ? lq_counted(search->arena, queue->messages, "message")
                    : lq_counted(search->arena, queue->consumers, "consumer");

            lq_search_keep(search,
                           lq_search_find(search, LQ_QUEUE, queue->name),
                           lq_format(search->arena, "it has %s", load), NULL);
        }
        for (const struct lq_queue_edge *at = node->in; at; at = at->next_in) {
            const struct lq_live_queue *const from = at->from->queue;
            struct unwanted_object *const source =
                lq_search_find(search, LQ_QUEUE, from->name);

            if (source && (from->messages > 0 || queue->consumers > 0)) {
                lq_search_keep(search, source, "it returns messages to queue",
                               queue->name);
                lq_search_keep_bindings(
                    search, queue->name,
                    "messages may still come back from queue", from->name);
            }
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
            at->stays = "it belongs to a plugin or to lilyq";
            at->is_system = true;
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
            lq_search_keep(search, at, why, NULL);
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

/* Deleting an end of a binding would delete the binding. */
static void keep_ends(struct unwanted_search *search)
{
    for (size_t i = 0; i < search->live->bindings.count; ++i) {
        const struct lq_live_binding *const at =
            lq_live_binding_at(search->live, i);

        if (*at->source && !lq_name_is_road(at->source) &&
            !binding_goes(search, at) &&
            (search->retains || !lq_search_is_of_other_owner(search, at))) {
            lq_search_keep(
                search, lq_search_find(search, LQ_EXCHANGE, at->source),
                at->to_exchange ? "that would delete its binding to exchange"
                                : "that would delete its binding to queue",
                at->destination);
            lq_search_keep(
                search,
                lq_search_find(search, at->to_exchange ? LQ_EXCHANGE : LQ_QUEUE,
                               at->destination),
                search->retains || at->to_exchange ||
                        !lq_search_left_queue(search, at->destination)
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
    lq_search_keep(search,
                   lq_search_find(search, LQ_EXCHANGE,
                                  lq_router_alternate(search->before.router,
                                                      exchange->name)),
                   "it is the alternate exchange of", exchange->name);
    if (exchange->auto_delete == LQ_LIVE_YES &&
        !lq_live_is_source(search->after.live, exchange->name)) {
        lq_search_keep(
            search, lq_map_get(&search->by_source, exchange->name),
            "the broker would delete with it the auto-delete exchange",
            exchange->name);
    }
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
                             lq_search_left_queue(search, node->queue->name));

            for (const struct lq_queue_edge *at = node->in; at && !occupied;
                 at = at->next_in) {
                occupied = lq_map_get(set, at->from->queue->name) &&
                           lq_search_may_take(search, at);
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
    if (!feed->key.is_pattern) {
        return lq_search_may_pass(search, binding, feed->key.text);
    }
    const struct lq_routing_key keys =
        lq_binding_keys(search->before.router, binding);

    return lq_topic_match(keys.text, feed->key) != LQ_MATCH_NO &&
           !lq_is_routed(&search->after, feed->exchange, keys);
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

static bool is_same_key(struct lq_routing_key a, struct lq_routing_key b)
{
    return a.is_pattern == b.is_pattern && lq_str_equal(a.text, b.text);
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
         lq_search_goes(search, LQ_QUEUE, binding->destination));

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
            lq_search_keep(
                search,
                lq_search_find(search, LQ_QUEUE, routing.items[i].queue->name),
                feed->why, feed->owner);
        }
    }
    for (size_t i = 0; (at = lq_search_next_passed(search, at, &i));) {
        if (!at->stays && is_needed(search, feed, at->binding) &&
            !(holder && serves_another(search, holder, at->binding))) {
            lq_search_keep(search, at, feed->why, feed->owner);
        }
    }
}

/*
 * Keeps the listed bindings to a waiting queue whose keys need a route that is
 * left over. Only they tell the next run that its messages may have those keys.
 */
static void keep_key_bindings(struct unwanted_search *search,
                              const struct lq_queue_node *node)
{
    for (const struct lq_live_binding *at =
             lq_live_bindings_to(search->live, node->queue->name);
         at; at = at->next) {
        const struct lq_routing_key key =
            lq_binding_keys(search->before.router, at);
        struct unwanted_object *const object = lq_search_find(
            search, LQ_BINDING, lq_live_binding_id(at, search->arena));

        if (object && object->finding->is_listed &&
            lq_is_routed(&search->before, node->exchange, key) &&
            !lq_is_routed(&search->after, node->exchange, key)) {
            lq_search_keep(search, object,
                           "messages with its key may still wait in queue",
                           at->destination);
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
    const bool has_left = lq_search_left_queue(search, node->queue->name);

    if (!has_left && node->purpose == LQ_PURPOSE_WAITING) {
        keep_key_bindings(search, node);
    }
    for (size_t i = 0; i < keys.count; ++i) {
        feed.key = ((struct lq_routing_key *)keys.items)[i];
        keep_route(search, &feed, NULL);
    }
    feed.key = LQ_ANY_KEY;
    feed.why = "dead letters may have its key until no message is left in or "
               "on the way to queue";
    /* a retired queue is unbound, so nothing tells the keys of its messages */
    keep_route(search, &feed, has_left ? NULL : node);
}

/*
 * Whether a feed is that of a retained waiting queue which stays empty, and its
 * route back would also bring the publishers' messages to a retired queue.
 */
static bool is_unused(const struct unwanted_search *search,
                      const struct lq_feed *feed)
{
    const struct unwanted_object *const queue =
        feed->why == lq_dead_letter_route
            ? lq_search_left_queue(search, feed->owner)
            : NULL;

    if (!queue || !queue->retained || !*feed->exchange) {
        return false;
    }
    const struct lq_queue_node *const node =
        lq_graph_node(&search->before, feed->owner);
    const struct unwanted_object *const exchange =
        lq_search_find(search, LQ_EXCHANGE, feed->exchange);
    bool feeds_retired = false;

    for (const struct lq_queue_edge *at = node->out; at; at = at->next_out) {
        feeds_retired |=
            lq_search_left_queue(search, at->to->queue->name) != NULL;
    }
    return feeds_retired && node->purpose == LQ_PURPOSE_WAITING &&
           !(exchange && exchange->finding->is_listed) &&
           !lq_search_is_fed_by_other_owner(search, feed->owner) &&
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
        const struct unwanted_object *const left =
            lq_search_left_queue(search, name);

        lq_search_keep(search,
                       lq_search_find(search, LQ_EXCHANGE, node->exchange),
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
    lq_search_retain_policies(&search, false);
    struct lq_live before = without_policies(&search);
    keep_foreign_objects(&search);
    keep_shovel_ends(&search);
    if (lq_queue_graph_build(&before, arena, &search.before) != LQ_OK) {
        return LQ_NOMEM;
    }
    keep_busy_retired(&search);
    /* an object keeps its first reason, and this one says the least */
    keep_unreviewed(&search, false);
    find_occupied(&search);
    enum lq_status status = run_rounds(&search, after);
    /* what has stayed so far is drift, and what stays from here on is not */
    if (status == LQ_OK && about->plan->owner) {
        search.retains = true;
        lq_search_retire(&search, diags);
        keep_unreviewed(&search, true);
        status = run_rounds(&search, after);
        lq_search_retain_policies(&search, true);
    }
    if (status == LQ_OK) {
        lq_search_add_steps(&search, diags, steps);
    }
    return lq_arena_status(arena, status);
}

bool lq_is_unwanted(const struct lq_finding *finding)
{
    return lq_finding_mender(finding) == LILYQ_MENDS_PRUNE &&
           lq_finding_is_outside_v2(finding);
}
