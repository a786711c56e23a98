#include "migrate/plan.h"

#include "base/text.h"
#include "compare/answer.h"
#include "compare/compare.h"
#include "migrate/temporary.h"

#include <string.h>

/* How a planned queue, and its one planned binding, differ from the broker. */
struct queue_state {
    bool missing;
    bool unbound;
    const char *why;          /* as in struct lq_replaced */
    struct lq_replaced *item; /* NULL: not replaced */
};

struct planner {
    const struct lq_migration_input *input;
    struct lq_arena *arena;
    struct lq_migration *out;
    struct queue_state *states; /* by queue */
    bool *missing_exchanges;
    struct lq_map former; /* bindings of former plans, by lq_binding_id() */
};

struct lq_group lq_group_of(const struct lq_queue *queue)
{
    return queue->logical ? (struct lq_group){queue->logical->entry->name,
                                              queue->logical->dead_letter_queue}
                          : (struct lq_group){queue->name, queue->name};
}

static bool is_chosen(const struct lq_migration_input *input, const char *group)
{
    return !input->chosen || lq_map_get(input->chosen, group);
}

bool lq_migration_includes(const struct lq_migration_input *input,
                           const struct lq_logical *logical)
{
    return !logical || (lq_owner(logical) != LQ_EXTERNAL &&
                        is_chosen(input, logical->entry->name));
}

/* Appends a copy of `*item`. */
static void append(const struct planner *planner, struct lq_array *array,
                   const void *item)
{
    void *const place = lq_array_push(array, planner->arena);

    if (place) {
        memcpy(place, item, array->item_size);
    }
}

static void note_queue_finding(const struct planner *planner,
                               struct queue_state *state,
                               const struct lq_finding *finding)
{
    const struct lq_difference difference = {
        .field = finding->field,
        .planned = {true, finding->planned.text, finding->planned.type},
        .there = {true, finding->actual.text, finding->actual.type}};

    if (finding->code == LQ_QUEUE_MISSING) {
        state->missing = true;
    } else if (lq_finding_kind(finding->code) == LILYQ_DIFFERENT &&
               finding->field && !state->why) {
        state->why = lq_difference_text(&difference, planner->arena);
    }
}

/* Findings are in the order of the plan. */
static void note_findings(const struct planner *planner)
{
    const struct lq_topology *const plan = planner->input->plan;
    const struct lq_diff *const diff = &planner->out->diff;
    size_t exchange = 0;
    size_t queue = 0;

    for (size_t i = 0; i < diff->findings.count; ++i) {
        const struct lq_finding *const finding = lq_diff_at(diff, i);

        if (finding->code == LQ_EXCHANGE_MISSING) {
            while (plan->exchanges[exchange].name != finding->name) {
                ++exchange;
            }
            planner->missing_exchanges[exchange] = true;
        } else if (finding->code == LQ_BINDING_MISSING) {
            planner->states[finding->binding - plan->bindings].unbound = true;
        } else if (finding->resource == LQ_QUEUE) {
            while (plan->queues[queue].name != finding->name) {
                ++queue;
            }
            note_queue_finding(planner, &planner->states[queue], finding);
        }
    }
}

static void note_former_bindings(struct planner *planner)
{
    const struct lq_diff *const extras = &planner->out->extras;

    lq_map_init(&planner->former, planner->arena);
    for (size_t i = 0; i < extras->findings.count; ++i) {
        const struct lq_finding *const finding = lq_diff_at(extras, i);

        if (finding->code == LQ_BINDING_LEFT) {
            (void)lq_map_keep(&planner->former,
                              lq_binding_id(finding->binding->source,
                                            finding->binding->routing_key,
                                            finding->name, planner->arena),
                              planner);
        }
    }
}

static bool is_former(const struct planner *planner,
                      const struct lq_live_binding *binding)
{
    return lq_map_get(&planner->former,
                      lq_binding_id(binding->source, binding->routing_key,
                                    binding->destination, planner->arena)) !=
           NULL;
}

/* Notes a binding as a route of the queue; false if it cannot be one. */
static bool note_route(const struct planner *planner, struct lq_replaced *item,
                       enum lq_holder holder,
                       const struct lq_live_binding *binding)
{
    struct lq_inbound *const routes = item->routes.items;
    struct lq_inbound route = {.source = binding->source,
                               .routing_key = binding->routing_key};

    if (binding->arguments.count > 0) {
        return false;
    }
    for (size_t i = 0; i < item->routes.count; ++i) {
        if (lq_str_equal(routes[i].source, route.source) &&
            lq_str_equal(routes[i].routing_key, route.routing_key)) {
            routes[i].bound[holder] = true;
            return true;
        }
    }
    if (holder == LQ_ORIGINAL && !(item->why && is_former(planner, binding))) {
        return false;
    }
    route.bound[holder] = true;
    append(planner, &item->routes, &route);
    return true;
}

static void find_routes(const struct planner *planner, struct lq_replaced *item,
                        enum lq_holder holder)
{
    const bool is_deleted = holder == LQ_TEMPORARY || item->why;
    const struct lq_live_binding *at =
        lq_live_bindings_to(planner->input->live, item->planned[holder]->name);

    for (; at; at = at->next) {
        if (*at->source && !lq_name_is_road(at->source) &&
            !note_route(planner, item, holder, at) && is_deleted) {
            append(planner, &planner->out->others, (const void *)&at);
        }
    }
}

/* A rollback declares durable queues: the broker may have denied another. */
static const struct lq_queue *queue_to_declare(const struct planner *planner,
                                               const struct lq_queue *planned)
{
    struct lq_queue *const copy = planner->input->rollback && !planned->durable
                                      ? lq_alloc(planner->arena, sizeof(*copy))
                                      : NULL;

    if (!copy) {
        return planned;
    }
    *copy = *planned;
    copy->durable = true;
    return copy;
}

/* Lists a queue that differs or has a temporary queue. */
static void find_replaced(const struct planner *planner, size_t index)
{
    const struct lq_migration_input *const input = planner->input;
    const struct lq_queue *const queue = &input->plan->queues[index];
    const struct lq_binding *const binding = &input->plan->bindings[index];
    struct queue_state *const state = &planner->states[index];
    const struct lq_live_queue *const live =
        lq_live_queue(input->live, queue->name);
    const struct lq_live_queue *const left =
        lq_live_queue(input->live, lq_name_join(planner->arena, queue->name,
                                                LQ_TEMPORARY_SUFFIX));
    const char *const why = input->rollback ? NULL : state->why;
    const struct lq_queue *const temporary =
        why || left
            ? lq_temporary_queue(queue, live, input->policies, planner->arena)
            : NULL;

    state->item =
        temporary ? lq_alloc(planner->arena, sizeof(*state->item)) : NULL;
    if (!state->item) {
        return;
    }
    *state->item = (struct lq_replaced){
        .planned = {queue_to_declare(planner, queue), temporary},
        .live = {live, left},
        .why = why,
        .reverted = state->why && !why,
        .messages = {live ? live->messages : 0, left ? left->messages : 0}};
    lq_array_init(&state->item->routes, sizeof(struct lq_inbound));
    if (!input->rollback) {
        append(planner, &state->item->routes,
               &(struct lq_inbound){.source = binding->source,
                                    .routing_key = binding->routing_key});
    }
    find_routes(planner, state->item, LQ_TEMPORARY);
    find_routes(planner, state->item, LQ_ORIGINAL);
    append(planner, &planner->out->replaced, (const void *)&state->item);
}

/* Visits the chosen queues, each dead-letter target before its sources. */
static void for_each_queue(const struct planner *planner,
                           void (*visit)(const struct planner *planner,
                                         size_t index))
{
    static const enum lq_role order[] = {LQ_ROLE_DEAD_LETTER, LQ_ROLE_MAIN,
                                         LQ_ROLE_RETRY};
    const struct lq_topology *const plan = planner->input->plan;

    for (size_t at = 0; at < sizeof(order) / sizeof(order[0]); ++at) {
        for (size_t i = 0; i < plan->queue_count && !planner->arena->failed;
             ++i) {
            if (plan->queues[i].role == order[at] &&
                lq_migration_includes(planner->input,
                                      plan->queues[i].logical)) {
                visit(planner, i);
            }
        }
    }
}

static void list_groups(const struct planner *planner)
{
    const struct lq_topology *const plan = planner->input->plan;
    const char *last = NULL;

    for (size_t i = 0; i < plan->queue_count; ++i) {
        const struct lq_group group = lq_group_of(&plan->queues[i]);

        if (planner->states[i].item && group.locked != last) {
            last = group.locked;
            append(planner, &planner->out->groups, &group);
            planner->out->needed_queues += !planner->input->no_lock;
        }
    }
}

static void add_step(const struct planner *planner, struct lq_step step)
{
    lq_steps_add(&planner->out->steps, &step, planner->arena);
}

static void declare_missing_exchanges(const struct planner *planner)
{
    const struct lq_topology *const plan = planner->input->plan;
    struct lq_map needed;

    lq_map_init(&needed, planner->arena);
    for (size_t i = 0; i < plan->binding_count; ++i) {
        if (lq_migration_includes(planner->input, plan->bindings[i].logical)) {
            (void)lq_map_keep(&needed, plan->bindings[i].source,
                              &planner->states[i]);
        }
    }
    for (size_t i = 0; i < plan->exchange_count; ++i) {
        const struct lq_exchange *const exchange = &plan->exchanges[i];

        if (planner->missing_exchanges[i] &&
            lq_map_get(&needed, exchange->name)) {
            add_step(planner, (struct lq_step){.kind = LQ_STEP_DECLARE_EXCHANGE,
                                               .name = exchange->name,
                                               .exchange = exchange,
                                               .logical = exchange->logical,
                                               .role = exchange->role});
        }
    }
}

static void declare_if_missing(const struct planner *planner, size_t index)
{
    const struct lq_queue *const queue = &planner->input->plan->queues[index];
    const struct queue_state *const state = &planner->states[index];

    planner->out->needed_queues += state->missing;
    if (state->missing && !state->item) {
        add_step(planner, (struct lq_step){.kind = LQ_STEP_DECLARE_QUEUE,
                                           .name = queue->name,
                                           .queue = queue,
                                           .planned = queue,
                                           .logical = queue->logical,
                                           .role = queue->role});
    }
}

/*
 * Gives a replaced queue's planned route to the holder that is emptied next,
 * and returns that holder's name; NULL if the route has a destination.
 */
static const char *assign_planned_route(struct lq_replaced *item)
{
    struct lq_inbound *const route = item->routes.items;
    const enum lq_holder holder = item->why ? LQ_ORIGINAL : LQ_TEMPORARY;

    if (route->bound[LQ_ORIGINAL] || route->bound[LQ_TEMPORARY]) {
        return NULL;
    }
    route->bound[holder] = true;
    return item->planned[holder]->name;
}

static void bind_if_missing(const struct planner *planner, size_t index)
{
    const struct lq_queue *const queue = &planner->input->plan->queues[index];
    const struct queue_state *const state = &planner->states[index];
    const char *destination = NULL;
    struct lq_binding *binding = NULL;

    if (state->item) {
        destination = assign_planned_route(state->item);
    } else if (state->unbound) {
        destination = queue->name;
        append(planner, &planner->out->unbound, (const void *)&queue);
    }
    binding = destination ? lq_alloc(planner->arena, sizeof(*binding)) : NULL;
    if (binding) {
        *binding = planner->input->plan->bindings[index];
        binding->destination = destination;
        add_step(planner, (struct lq_step){.kind = LQ_STEP_BIND,
                                           .name = destination,
                                           .binding = binding,
                                           .planned = queue,
                                           .logical = queue->logical,
                                           .role = queue->role});
    }
}

/* Splits the work into batches whose temporary queues fit max-queues. */
static void replace_queues(const struct planner *planner)
{
    const struct lq_migration_input *const input = planner->input;
    struct lq_migration *const out = planner->out;
    struct lq_replaced *const *const items = out->replaced.items;
    const size_t fixed = out->needed_queues;
    size_t spare = out->replaced.count;

    if (input->limited) {
        spare = input->free_queues > fixed ? input->free_queues - fixed : 0;
    }
    for (size_t first = 0, end = 0; first < out->replaced.count; first = end) {
        size_t declared = 0;

        if (spare == 0 && !items[first]->live[LQ_TEMPORARY]) {
            ++out->needed_queues;
            spare = 1;
        }
        while (end < out->replaced.count &&
               (declared < spare || items[end]->live[LQ_TEMPORARY])) {
            declared += !items[end++]->live[LQ_TEMPORARY];
        }
        lq_replace(items + first, end - first, planner->arena, &out->steps);
        spare += end - first - declared; /* those of an earlier run are gone */
    }
}

static void init_migration(struct lq_migration *out)
{
    *out = (struct lq_migration){.needed_queues = 0};
    lq_array_init(&out->steps.items, sizeof(struct lq_step));
    lq_array_init(&out->replaced, sizeof(struct lq_replaced *));
    lq_array_init(&out->unbound, sizeof(const struct lq_queue *));
    lq_array_init(&out->others, sizeof(const struct lq_live_binding *));
    lq_array_init(&out->groups, sizeof(struct lq_group));
    lq_array_init(&out->extras.findings, sizeof(struct lq_finding));
}

enum lq_status lq_migration_plan(const struct lq_migration_input *input,
                                 struct lq_arena *arena,
                                 struct lq_migration *out)
{
    const struct lq_topology *const plan = input->plan;
    struct planner planner = {.input = input,
                              .arena = arena,
                              .out = out,
                              .states = lq_alloc_array(arena, plan->queue_count,
                                                       sizeof(*planner.states)),
                              .missing_exchanges = lq_alloc_array(
                                  arena, plan->exchange_count, sizeof(bool))};

    init_migration(out);
    out->plan = plan;
    if (arena->failed ||
        lq_diff(plan, input->live, arena, &out->diff) != LQ_OK ||
        lq_diff_unexpected(plan, input->live, arena, &out->extras) != LQ_OK) {
        return LQ_NOMEM;
    }
    note_findings(&planner);
    note_former_bindings(&planner);
    for_each_queue(&planner, find_replaced);
    list_groups(&planner);
    if (!input->rollback) {
        declare_missing_exchanges(&planner);
        for_each_queue(&planner, declare_if_missing);
        for_each_queue(&planner, bind_if_missing);
    }
    replace_queues(&planner);
    return lq_arena_status(arena, LQ_OK);
}
