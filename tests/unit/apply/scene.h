/*
 * A virtual host and a change of it, written as a text, and a judge of the
 * states that an order of the writes passes through. Lines end with ';':
 *
 *     queue NAME ARGUMENT=VALUE...
 *     direct NAME ARGUMENT=VALUE...     or fanout
 *     bind SOURCE KEY QUEUE             or link, to an exchange
 *     policy NAME PATTERN PRIORITY KEY=VALUE...     or operator
 *     messages QUEUE                    or consumers
 *
 * A line that begins with '+' is written by the run. In keys and arguments,
 * "dlx", "key", "ttl" and "ae" stand for the broker's long names.
 */
#ifndef APPLY_SCENE_H
#define APPLY_SCENE_H

#include "change/apply/write_order.h"
#include "core/base/text.h"
#include "core/model/arguments.h"
#include "core/routing/keys.h"
#include "core/state/planned.h"

#include "../policy/policy_fixture.h"

#define MOST_LINES 32

/* A line, with the one object that it describes. */
struct scene_line {
    bool is_written;
    bool is_operator;
    struct lq_live_exchange *exchange;
    struct lq_live_queue *queue;
    struct lq_live_binding *binding;
    struct lq_live_policy *policy;
    /* In an order, batch 0 is turn 1, the first write is turn 2, and so on. */
    size_t turn;      /* 0: it is there before the run */
    size_t last_turn; /* of a policy that is replaced: the first without it */
};

struct scene {
    struct lq_arena *arena;
    const char *text;
    struct scene_line lines[MOST_LINES];
    size_t count;
    struct lq_map uses; /* of every queue */
    size_t turns;       /* the last */
    struct lq_write_order order;
};

static inline struct lq_live_arguments
scene_table(struct lq_arena *arena, const char *text, const char *prefix)
{
    static const char *const names[][2] = {{"dlx", "dead-letter-exchange"},
                                           {"key", "dead-letter-routing-key"},
                                           {"ttl", "message-ttl"},
                                           {"ae", "alternate-exchange"}};
    const struct lq_live_arguments table = definition_of(arena, text);

    for (size_t i = 0; i < table.count * COUNT(names); ++i) {
        struct lq_live_argument *const at = &table.items[i / COUNT(names)];
        const char *const *const name = names[i % COUNT(names)];

        if (lq_str_equal(at->key, name[0])) {
            at->key = lq_format(arena, "%s%s", prefix, name[1]);
        }
    }
    lq_live_order(&table);
    return table;
}

static inline void scene_add(struct scene *scene, char *rest)
{
    struct lq_arena *const arena = scene->arena;
    const char *kind = strtok_r(rest, " ", &rest);
    const char *const name = strtok_r(NULL, " ", &rest);
    struct scene_line line = {.is_written = *kind == '+',
                              .last_turn = SIZE_MAX};
    struct lq_queue_use *const use = lq_map_get(&scene->uses, name);

    kind += line.is_written;
    if (lq_is_listed("messages, consumers", kind)) {
        *(*kind == 'm' ? &use->has_messages : &use->has_consumers) = true;
        return;
    }
    if (lq_str_equal(kind, "queue")) {
        line.queue = lq_alloc(arena, sizeof(*line.queue));
        *line.queue =
            (struct lq_live_queue){.name = name,
                                   .type = "classic",
                                   .arguments = scene_table(arena, rest, "x-")};
        lq_map_keep(&scene->uses, name, lq_alloc(arena, sizeof(*use)));
    } else if (lq_is_listed("direct, fanout", kind)) {
        line.exchange = lq_alloc(arena, sizeof(*line.exchange));
        *line.exchange = (struct lq_live_exchange){
            .name = name,
            .type = kind,
            .arguments = scene_table(arena, rest, "")};
    } else if (lq_is_listed("bind, link", kind)) {
        const char *const key = strtok_r(NULL, " ", &rest);

        line.binding = lq_alloc(arena, sizeof(*line.binding));
        *line.binding = (struct lq_live_binding){.source = name,
                                                 .destination = rest,
                                                 .to_exchange = *kind == 'l',
                                                 .routing_key = key,
                                                 .arguments.known = true};
    } else {
        line.is_operator = *kind == 'o';
        line.policy = lq_alloc(arena, sizeof(*line.policy));
        line.policy->name = name;
        line.policy->pattern = strtok_r(NULL, " ", &rest);
        line.policy->scope = line.is_operator ? LQ_LIVE_QUEUES : LQ_LIVE_ALL;
        line.policy->priority = strtod(rest, &rest);
        line.policy->definition = scene_table(arena, rest, "");
    }
    assert_true(scene->count < MOST_LINES);
    line.turn = line.is_written;
    scene->lines[scene->count++] = line;
}

static inline void scene_read(struct scene *scene, const char *text,
                              struct lq_arena *arena)
{
    char *rest = lq_copy(arena, text, strlen(text));

    *scene = (struct scene){.arena = arena, .text = text, .uses.arena = arena};
    for (char *at = strtok_r(rest, ";", &rest); at;
         at = strtok_r(NULL, ";", &rest)) {
        scene_add(scene, at);
    }
}

/* The virtual host after a turn. */
static inline struct lq_live *scene_state(const struct scene *scene,
                                          size_t turn)
{
    struct lq_live *const live = lq_alloc(scene->arena, sizeof(*live));
    enum lq_status status = LQ_OK;

    lq_live_init(live, "/", scene->arena);
    live->parts = ~0U;
    live->version = "4.2.0";
    for (size_t i = 0; i < scene->count && status == LQ_OK; ++i) {
        const struct scene_line *const at = &scene->lines[i];

        if (at->turn > turn || at->last_turn <= turn) {
            continue;
        }
        if (at->exchange) {
            status = lq_live_add_exchange(live, at->exchange);
        } else if (at->queue) {
            status = lq_live_add_queue(live, at->queue);
        } else if (at->binding) {
            status =
                lq_live_add_binding(live, lq_clone(scene->arena, at->binding,
                                                   sizeof(*at->binding)));
        } else {
            status = lq_live_add_policy(
                live,
                at->is_operator ? &live->operator_policies : &live->policies,
                at->policy);
        }
    }
    assert_int_equal(status, LQ_OK);
    return live;
}

/* Gives a written policy its turn, and ends the one that it replaces. */
static inline void scene_set(struct scene *scene, struct scene_line *line,
                             size_t turn, size_t replaced_in)
{
    line->turn = turn;
    for (struct scene_line *at = scene->lines; at < scene->lines + scene->count;
         ++at) {
        if (at->policy && !at->is_written &&
            at->is_operator == line->is_operator &&
            lq_str_equal(at->policy->name, line->policy->name)) {
            at->last_turn = replaced_in;
        }
    }
}

/* Gives each declaration the turn of its batch. */
static inline void scene_declare(struct scene *scene)
{
    const struct lq_write_order *const order = &scene->order;
    struct lq_arena *const arena = scene->arena;

    for (struct scene_line *at = scene->lines; at < scene->lines + scene->count;
         ++at) {
        if (at->is_written && !at->policy) {
            const size_t batch =
                at->binding
                    ? lq_batch_of_binding(
                          order, lq_planned_binding_of(at->binding, arena))
                    : lq_batch_of(order, at->queue != NULL,
                                  at->queue ? at->queue->name
                                            : at->exchange->name);

            at->turn = batch == order->count ? scene->turns : 2 * batch + 1;
        }
    }
}

/* Lets lq_write_order_find() choose the turns. Whether it has an order. */
static inline bool scene_order(struct scene *scene, const struct lq_map *uses)
{
    struct lq_arena *const arena = scene->arena;
    const struct lq_write_order *const order = &scene->order;
    struct lq_exchange exchanges[MOST_LINES];
    struct lq_queue queues[MOST_LINES];
    struct lq_binding bindings[MOST_LINES];
    struct lq_topology plan = {
        .exchanges = exchanges, .queues = queues, .bindings = bindings};
    struct lq_policy *const wanted =
        lq_alloc_array(arena, MOST_LINES, sizeof(*wanted));
    struct lq_transition transition = {
        .before = scene_state(scene, 0),
        .arena = arena,
        .writes =
            lq_alloc_array(arena, MOST_LINES, sizeof(*transition.writes))};

    for (size_t i = 0; i < scene->count; ++i) {
        const struct scene_line *const at = &scene->lines[i];

        if (at->exchange) {
            exchanges[plan.exchange_count++] =
                lq_planned_exchange_of(at->exchange, arena);
        } else if (at->queue) {
            queues[plan.queue_count++] = lq_planned_queue_of(at->queue, arena);
        } else if (at->binding) {
            bindings[plan.binding_count++] =
                *lq_planned_binding_of(at->binding, arena);
        } else if (at->is_written) {
            wanted[i] = lq_planned_policy_of(at->policy, arena);
            /* such a name stands for a policy of the entries */
            wanted[i].kind = lq_has_prefix(wanted[i].name, "lilyq-")
                                 ? LQ_POLICY_DLQ
                                 : LQ_POLICY_DEFINED;
            transition.writes[transition.write_count++] =
                (struct lq_policy_write){.wanted = &wanted[i],
                                         .is_operator = at->is_operator};
        }
    }
    assert_int_equal(lq_transition_init(&transition, &plan), LQ_OK);
    assert_int_equal(lq_write_order_find(&transition, uses, &scene->order),
                     LQ_OK);
    /* copies are deleted in a turn of their own, before the last batch */
    scene->turns = 2 * order->count + 2;
    for (size_t i = 0; i < order->count; ++i) {
        const struct lq_policy_write *const write = order->writes[i];

        assert_true(write->set_in != LQ_FINAL_STATE ||
                    order->refusals.count > 0);
        scene_set(scene, &scene->lines[write->wanted - wanted], 2 * i + 2,
                  write->replaced_in == LQ_FINAL_STATE ? scene->turns - 1
                                                       : 2 * i + 2);
    }
    scene_declare(scene);
    return order->refusals.count == 0;
}

/* The name of a line in an order; a binding is "SOURCE>DESTINATION". */
static inline const char *scene_name(const struct scene *scene,
                                     const struct scene_line *line)
{
    if (line->binding) {
        return lq_format(scene->arena, "%s>%s", line->binding->source,
                         line->binding->destination);
    }
    if (line->policy) {
        return line->policy->name;
    }
    return line->queue ? line->queue->name : line->exchange->name;
}

/* Spaces part the turns, and commas the declarations of a batch. */
static inline const char *scene_order_text(const struct scene *scene)
{
    const char *text = "";

    for (size_t turn = 1; turn <= scene->turns; ++turn) {
        const char *gap = *text ? " " : "";

        for (size_t i = 0; i < scene->count; ++i) {
            if (scene->lines[i].turn == turn) {
                text = lq_format(scene->arena, "%s%s%s", text, gap,
                                 scene_name(scene, &scene->lines[i]));
                gap = ",";
            }
        }
    }
    return text;
}

#endif
