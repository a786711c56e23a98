#include "change/loss/former_keys.h"

#include "core/base/text.h"
#include "core/model/arguments.h"
#include "core/model/names.h"
#include "core/routing/worker.h"
#include "core/state/planned.h"
#include "core/state/rekeyed.h"
#include "messages/format/letter.h"

#include <stdio.h>
#include <string.h>

/* Room for the name of an exchange or queue, or for a routing key. */
#define NAME_SIZE (UINT8_MAX + 1)

/*
 * Whether a new binding gives all keys of `former` to another destination. Adds
 * the patterns that take some of them to `moved`. A wider pattern, such as that
 * of an audit queue, takes nothing over.
 */
static bool moves(const struct lq_array *added,
                  const struct lq_live_binding *former,
                  struct lq_former_keys *keys)
{
    const struct lq_routing_key old =
        lq_binding_keys(keys->before->router, former);

    for (size_t i = 0; i < added->count; ++i) {
        const struct lq_live_binding *const at = lq_array_pointer(added, i);
        const struct lq_live_queue *const queue =
            at->to_exchange ? NULL
                            : lq_live_queue(keys->after->live, at->destination);

        if (!lq_str_equal(at->source, former->source) ||
            lq_str_equal(queue ? lq_present_name(queue) : at->destination,
                         former->destination)) {
            continue;
        }
        const struct lq_routing_key next =
            lq_binding_keys(keys->after->router, at);

        if (lq_str_equal(next.text, old.text) &&
            lq_live_arguments_equal(&at->arguments, &former->arguments)) {
            return true;
        }
        if (old.is_pattern && !lq_key_is_any(next) &&
            lq_topic_match(old.text, next) == LQ_MATCH_YES) {
            lq_array_add(&keys->moved, &next.text, keys->after->arena);
        }
    }
    return false;
}

/*
 * Whether a further binding to an exchange only gets copies. An exchange of a
 * plugin may share its messages out, or send its history to a new binding.
 */
static bool can_be_checked(const struct lq_live *live, const char *name)
{
    const struct lq_live_exchange *const exchange =
        lq_live_exchange(live, name);
    const char *const type =
        exchange ? lq_routing_type(exchange) : lq_predeclared_type(name);

    return type && lq_is_listed("direct, fanout, headers, topic", type);
}

/* The names of the queues that a binding brings messages to. */
static struct lq_array list_queues(const struct lq_queue_graph *graph,
                                   const struct lq_live_binding *binding)
{
    struct lq_array names = {.item_size = sizeof(const char *)};

    if (!binding->to_exchange) {
        lq_array_add(&names, &binding->destination, graph->arena);
        return names;
    }
    const struct lq_routing routing =
        lq_router_route_fully(graph->router, binding->destination,
                              lq_binding_keys(graph->router, binding));

    for (size_t i = 0; i < routing.count; ++i) {
        lq_array_add(&names, &routing.items[i].queue->name, graph->arena);
    }
    return names;
}

/* A queue's name after the run; NULL if it ends, or no publisher feeds it. */
static const char *name_in_service(const struct lq_vhost_change *change,
                                   const struct lq_former_keys *keys,
                                   const struct lq_map *new_names,
                                   const char *name)
{
    const struct lq_waiting *const waiting = lq_waiting_in(change, name);

    if (!waiting || waiting->way == LQ_STAY_RETIRED) {
        return NULL;
    }
    const char *const original = lq_original_name(name, change->arena);
    if (original) {
        name = original;
    }
    if (lq_map_get(new_names, name)) {
        name = lq_map_get(new_names, name);
    }
    const bool is_main = lq_str_equal(lq_name_entry(name, change->arena), name);
    return is_main && !lq_is_worker_queue(keys->after->live, name) ? name
                                                                   : NULL;
}

/* Adds a replaced binding, if a queue may lose messages with it. */
static void add_binding(const struct lq_vhost_change *change,
                        const struct lq_map *new_names,
                        const struct lq_live_binding *binding,
                        struct lq_former_keys *keys)
{
    struct lq_arena *const arena = change->arena;
    const struct lq_array names = list_queues(keys->before, binding);
    const struct lq_routing_key key =
        lq_binding_keys(keys->before->router, binding);
    const struct lq_routing will =
        lq_router_route_fully(keys->after->router, binding->source, key);
    const struct lq_binding *const planned =
        lq_planned_binding_of(binding, arena);
    bool may_lose = false;

    if (!planned) {
        return;
    }
    for (size_t i = 0; i < names.count; ++i) {
        const char *const name = lq_array_pointer(&names, i);
        const struct lq_rekeyed_queue queue = {
            name, name_in_service(change, keys, new_names, name), binding};

        if (queue.new_name &&
            lq_routing_reaches(will, queue.new_name) != LQ_MATCH_YES) {
            const struct lq_rekeyed_queue *const kept = lq_map_keep(
                &keys->queues, name, lq_clone(arena, &queue, sizeof(queue)));

            keys->first = keys->first ? keys->first : kept;
            may_lose = true;
        }
    }
    if (may_lose) {
        lq_array_add(&keys->bindings, planned, arena);
    }
}

/* The lines of the bindings of a state, with the new names of their queues. */
static struct lq_line_set list_bindings(const struct lq_live *live,
                                        const struct lq_map *new_names)
{
    struct lq_line_set lines = lq_line_set_new(new_names->arena);

    for (size_t i = 0; i < live->bindings.count; ++i) {
        lq_line_set_add(&lines, lq_renamed_binding_line(
                                    lq_live_binding_at(live, i), new_names));
    }
    return lines;
}

/* The marks of the bindings whose successors an earlier run may have bound. */
static struct lq_line_set list_marks(const struct lq_vhost_change *change,
                                     const struct lq_topology *earlier,
                                     const struct lq_live *before,
                                     const struct lq_map *new_names)
{
    const struct lq_owner_list *const list =
        lq_owner_list_of(before, change->plan->owner);
    struct lq_line_set marks = lq_line_set_new(change->arena);

    if (earlier) {
        struct lq_line_set lines = lq_line_set_new(change->arena);

        lq_plan_lines(earlier, &lines);
        lq_add_replaced_lines(change->plan, before, &lines, new_names, &marks);
    }
    if (list || !earlier) {
        lq_add_replaced_lines(change->plan, before, list ? &list->lines : NULL,
                              new_names, &marks);
    }
    return marks;
}

struct lq_former_keys lq_former_keys_find(const struct lq_vhost_change *change,
                                          const struct lq_topology *earlier)
{
    struct lq_arena *const arena = change->arena;
    const struct lq_queue_graph *const states = change->states.items;
    struct lq_former_keys keys = {.before = states,
                                  .after = &states[change->states.count - 1],
                                  .bindings.item_size =
                                      sizeof(struct lq_binding),
                                  .moved.item_size = sizeof(const char *),
                                  .queues.arena = arena};
    const struct lq_live *const before = keys.before->live;
    const struct lq_live *const after = keys.after->live;
    const struct lq_map new_names = lq_live_new_names(after, arena);
    const struct lq_line_set had = list_bindings(before, &new_names);
    const struct lq_line_set stays = list_bindings(after, &new_names);
    const struct lq_line_set marks =
        list_marks(change, earlier, before, &new_names);
    struct lq_array added = {.item_size = sizeof(void *)};
    struct lq_map gainers = {.arena =
                                 arena}; /* by their names before the run */

    for (size_t i = 0; i < after->bindings.count; ++i) {
        const struct lq_live_binding *const at = lq_live_binding_at(after, i);
        const struct lq_live_queue *const queue =
            at->to_exchange ? NULL : lq_live_queue(after, at->destination);

        if (!lq_line_set_has(&had, lq_renamed_binding_line(at, &new_names))) {
            lq_map_keep(&gainers,
                        queue ? lq_present_name(queue) : at->destination, at);
            lq_array_add(&added, &at, arena);
        }
    }
    for (size_t i = 0; i < before->bindings.count; ++i) {
        const struct lq_live_binding *const at = lq_live_binding_at(before, i);
        const char *const line = lq_renamed_binding_line(at, &new_names);

        if (lq_line_set_has(&stays, line) || !*at->source ||
            lq_name_is_road(at->source)) {
            continue;
        }
        const bool is_replaced =
            lq_map_get(&gainers, at->destination) ||
            lq_line_set_has(&marks, lq_replaced_line(line, arena));

        if (!is_replaced || moves(&added, at, &keys)) {
            continue;
        }
        if (can_be_checked(before, at->source)) {
            add_binding(change, &new_names, at, &keys);
        } else if (!lq_live_is_source(after, at->source)) {
            keys.unchecked = at;
        }
    }
    return keys;
}

/* Whether a message has the header that an argument of a binding asks for. */
static bool has_header(const struct lq_message *message,
                       const struct lq_live_argument *argument)
{
    struct lq_field field;
    int64_t number = 0;

    if (!lq_header_find(message, argument->key, &field)) {
        return false;
    }
    if (argument->type == LQ_LIVE_STRING) {
        return field.type == LQ_FIELD_LONG_STRING &&
               lq_bytes_equal(lq_field_text(&field),
                              lq_bytes_of(argument->text));
    }
    return argument->type == LQ_LIVE_INTEGER &&
           lq_field_integer(&field, &number) && number == argument->number;
}

/* Whether a binding of a headers exchange is known to match a message. */
static bool matches_headers(const struct lq_live_binding *binding,
                            const struct lq_message *message)
{
    const struct lq_live_argument *const match =
        lq_live_argument(&binding->arguments, "x-match");
    const char *const mode = match ? match->text : "all";
    size_t compared = 0;
    size_t equal = 0;

    for (size_t i = 0; i < binding->arguments.count; ++i) {
        const struct lq_live_argument *const at = &binding->arguments.items[i];

        if (at != match &&
            (!lq_has_prefix(at->key, "x-") || strstr(mode, "-with-x"))) {
            ++compared;
            equal += has_header(message, at);
        }
    }
    return lq_has_prefix(mode, "any") ? equal > 0 : equal == compared;
}

/* Whether a headers exchange is known to give a message to a queue. */
static bool gets_by_headers(const struct lq_live *live, const char *queue,
                            const char *exchange,
                            const struct lq_message *message)
{
    const struct lq_live_exchange *const source =
        lq_live_exchange(live, exchange);

    if (!source || !lq_str_equal_or_null(lq_routing_type(source), "headers")) {
        return false;
    }
    for (const struct lq_live_binding *at = lq_live_bindings_to(live, queue);
         at; at = at->next) {
        if (lq_str_equal(at->source, exchange) &&
            matches_headers(at, message)) {
            return true;
        }
    }
    return false;
}

/* Returns `out`, which gets a name or key of a message as a string. */
static const char *as_text(struct lq_bytes bytes, char out[NAME_SIZE])
{
    (void)snprintf(out, NAME_SIZE, "%.*s", (int)bytes.length,
                   bytes.length > 0 ? (const char *)bytes.at : "");
    return out;
}

/*
 * Whether the broker has dead-lettered a message to `exchange`, as when a retry
 * returns. The run keeps the routes of waiting messages by other checks.
 */
static bool is_dead_letter(const struct lq_queue_graph *graph,
                           const struct lq_message *message,
                           const char *exchange)
{
    struct lq_letter letter;
    char name[NAME_SIZE];

    lq_letter_read(message, "", &letter);
    const struct lq_queue_node *const source =
        lq_graph_node(graph, as_text(letter.origin.newest.queue, name));
    return source && lq_str_equal_or_null(source->exchange, exchange);
}

/* Whether one of the checked bindings takes the routing key of a message. */
static bool matches_own_key(const struct lq_former_keys *keys,
                            struct lq_routing_key key)
{
    for (size_t i = 0; i < keys->bindings.count; ++i) {
        const struct lq_binding *const at = lq_array_at(&keys->bindings, i);
        const struct lq_live_binding binding = {.source = at->source,
                                                .routing_key = at->routing_key};

        if (lq_key_may_be(lq_binding_keys(keys->before->router, &binding),
                          key.text)) {
            return true;
        }
    }
    return false;
}

const struct lq_rekeyed_queue *
lq_former_keys_judge(const struct lq_former_keys *keys,
                     const struct lq_message *message)
{
    char texts[2][NAME_SIZE];
    const char *const exchange = as_text(message->exchange, texts[0]);
    const struct lq_routing_key key =
        LQ_EXACT_KEY(as_text(message->routing_key, texts[1]));

    if (is_dead_letter(keys->before, message, exchange)) {
        return NULL;
    }
    for (size_t i = 0; i < keys->moved.count; ++i) {
        if (lq_topic_match(lq_array_pointer(&keys->moved, i), key) ==
            LQ_MATCH_YES) {
            return NULL;
        }
    }
    const struct lq_routing was =
        lq_router_route_fully(keys->before->router, exchange, key);
    const struct lq_routing will =
        lq_router_route_fully(keys->after->router, exchange, key);

    for (size_t i = 0; i < was.count; ++i) {
        const struct lq_rekeyed_queue *const queue =
            lq_map_get(&keys->queues, was.items[i].queue->name);

        if (queue &&
            lq_routing_reaches(will, queue->new_name) != LQ_MATCH_YES &&
            !gets_by_headers(keys->after->live, queue->new_name, exchange,
                             message)) {
            return queue;
        }
    }
    /* otherwise it has come by a further key, in its header CC or BCC */
    return matches_own_key(keys, key) ? NULL : keys->first;
}
