#include "change/migrate/replace.h"

#include "core/base/quantity.h"
#include "core/base/text.h"
#include "core/policy/settings.h"

#include <string.h>

/* No move is faster, in messages a millisecond. */
#define MAX_MOVE_RATE 20

/* Buckets that are rebound at once; more would be bound twice for longer. */
#define BUCKETS_PER_SWITCH 16

/* Consumers take as many messages within moments. */
#define SHORT_BACKLOG 100

/* Queues whose messages go from one holder to the other. */
struct group {
    struct lq_replaced *const *items;
    size_t count;
    enum lq_holder from;
    struct lq_arena *arena;
    struct lq_steps *steps;
    bool deletes_renamed; /* old queues of renames, and no others */
    struct lq_handover *handover; /* that the steps are part of, or NULL */
};

static enum lq_holder other(enum lq_holder holder)
{
    return holder == LQ_ORIGINAL ? LQ_TEMPORARY : LQ_ORIGINAL;
}

static struct group slice(struct group group, size_t first, size_t count)
{
    group.items += first;
    group.count = lq_min_size(count, group.count - first);
    return group;
}

/* Calls `add_steps` for each queue whose `from` holder is to be deleted. */
static void for_each(const struct group *group,
                     void (*add_steps)(const struct group *group,
                                       struct lq_replaced *item))
{
    for (size_t i = 0; i < group->count; ++i) {
        if (group->from == LQ_TEMPORARY || group->items[i]->why) {
            add_steps(group, group->items[i]);
        }
    }
}

static struct lq_step step_of(const struct group *group, const struct lq_replaced *item,
                              enum lq_holder holder, enum lq_step_kind kind)
{
    const struct lq_queue *const queue = item->planned[holder];

    return (struct lq_step){.kind = kind,
                            .name = queue->name,
                            .partner = item->planned[other(holder)]->name,
                            .replaced = item,
 .handover = group->handover,
                            .logical = queue->logical,
                            .planned = item->planned[LQ_ORIGINAL],
                            .role = queue->role};
}

/* Whether a step declares the holder before messages move to it. */
static bool is_declared(const struct lq_replaced *item, enum lq_holder holder)
{
    return !item->live[holder] || (holder == LQ_ORIGINAL && item->why);
}

static void declare_target(const struct group *group, struct lq_replaced *item)
{
    const enum lq_holder to = other(group->from);
    struct lq_step step = step_of(group, item, to, LQ_STEP_DECLARE_QUEUE);

    /* the new queue of a rename is declared with the missing queues */
    if (!is_declared(item, to) || (item->renames && !item->reverted)) {
        return;
    }
    step.queue = item->planned[to];
    if (to == LQ_TEMPORARY) {
        step.why =
            lq_format(group->arena, "queue '%s' cannot change in place: %s",
                      lq_shown(group->arena, step.partner), item->why);
    }
    lq_steps_add(group->steps, &step, group->arena);
}

static void set_bound(const struct group *group, struct lq_replaced *item,
                      enum lq_holder holder, bool bound)
{
    struct lq_inbound *const routes = item->routes.items;
    struct lq_step step =
        step_of(group, item, holder, bound ? LQ_STEP_BIND : LQ_STEP_UNBIND);

    for (size_t i = 0; i < item->routes.count; ++i) {
        struct lq_binding *const binding =
            routes[i].bound[holder] != bound
                ? lq_alloc(group->arena, sizeof(*binding))
                : NULL;

        if (binding) {
            *binding = lq_route_binding(&routes[i], &step);
            step.binding = binding;
            routes[i].bound[holder] = bound;
            lq_steps_add(group->steps, &step, group->arena);
        }
    }
}

static void bind_target(const struct group *group, struct lq_replaced *item)
{
    set_bound(group, item, other(group->from), true);
}

static void unbind_source(const struct group *group, struct lq_replaced *item)
{
    set_bound(group, item, group->from, false);
}

static struct lq_queue_limits limits_of_source(const struct group *group,
                                               const struct lq_replaced *item)
{
    const struct lq_live_queue *const live = item->live[group->from];

    return live ? lq_limits_of_live(live, NULL)
                : lq_limits_of_planned(item->planned[group->from], NULL);
}

static struct lq_step move_of(const struct group *group,
                              const struct lq_replaced *item)
{
    struct lq_step step = step_of(group, item, group->from, LQ_STEP_MOVE);

    step.to = step.partner;
    step.type = limits_of_source(group, item).quorum ? LQ_QUORUM : LQ_CLASSIC;
    return step;
}

static void move_backlog(const struct group *group, struct lq_replaced *item)
{
    const enum lq_holder from = group->from;
    const enum lq_holder to = other(from);
    const struct lq_inbound *const routes = item->routes.items;
    struct lq_step step = move_of(group, item);

    step.messages = item->messages[from];
    step.least_millis = step.messages / MAX_MOVE_RATE;
    step.reorders = item->reverted;
    for (size_t i = 0; i < item->routes.count; ++i) {
        step.is_fed |= routes[i].bound[from];
        step.reorders |= routes[i].bound[to];
        step.both_bound |= routes[i].bound[from] && routes[i].bound[to];
    }
    item->messages[to] += item->messages[from];
    item->messages[from] = 0;
    lq_steps_add(group->steps, &step, group->arena);
}

/* The backlog moves before the routes, so that nothing overtakes it. */
static void move_and_switch(const struct group *group, struct lq_replaced *item)
{
    struct lq_step rest = move_of(group, item);

    move_backlog(group, item);
    bind_target(group, item);
    unbind_source(group, item);
    rest.overlaps = true;
    lq_steps_add(group->steps, &rest, group->arena);
}

static void drain_source(const struct group *group, struct lq_replaced *item)
{
    const uint64_t ttl = group->from == LQ_ORIGINAL || item->renames
                             ? item->former.ttl_millis
                             : item->limits[LQ_TEMPORARY].ttl_millis;
    struct lq_step step = step_of(group, item, group->from, LQ_STEP_DRAIN);

    step.messages = item->messages[group->from];
    step.delay_millis = ttl == LQ_UNLIMITED || group->handover ? 0 : ttl;
    step.least_millis = step.messages > 0 ? step.delay_millis : 0;
    item->messages[group->from] = 0;
    lq_steps_add(group->steps, &step, group->arena);
}

static void delete_source(const struct group *group, struct lq_replaced *item)
{
    struct lq_step step = step_of(group, item, group->from, LQ_STEP_DELETE_QUEUE);

    step.type = limits_of_source(group, item).quorum ? LQ_QUORUM : LQ_CLASSIC;
    if (group->from == LQ_ORIGINAL) {
        step.replacement = item->planned[LQ_ORIGINAL];
    }
    if (item->renames) {
        step.why = lq_format(group->arena, "it is renamed to '%s'",
                             lq_shown(group->arena, step.partner));
    }
    if (item->renames == group->deletes_renamed) {
        lq_steps_add(group->steps, &step, group->arena);
    }
}

static void await_consumer(const struct group *group, struct lq_replaced *item)
{
    struct lq_step step = step_of(group, item, LQ_ORIGINAL, LQ_STEP_ATTACH);

    step.type = lq_queue_is_quorum(step.planned) ? LQ_QUORUM : LQ_CLASSIC;
    lq_steps_add(group->steps, &step, group->arena);
}

static void hold_trial(const struct group *group, struct lq_replaced *item)
{
    if (lq_has_trial(item)) {
        await_consumer(group, item);
    }
}

/* Running consumers do not wait for the backlogs of other queues. */
static void empty_by_moving(const struct group *group)
{
    for (int is_live = 1; is_live >= 0; --is_live) {
        for (size_t i = 0; i < group->count; ++i) {
            if (group->items[i]->is_live == is_live) {
                for_each((struct group[]){slice(*group, i, 1)},
                         move_and_switch);
            }
        }
    }
}

static void switch_routes(const struct group *group)
{
    for (size_t i = 0; i < group->count; i += BUCKETS_PER_SWITCH) {
        const struct group some = slice(*group, i, BUCKETS_PER_SWITCH);

        for_each(&some, bind_target);
        for_each(&some, unbind_source);
    }
}

/*
 * Moving a retry would restart its delay, so buckets empty themselves. The
 * queues of a handover are left to their consumers.
 */
static void empty_by_waiting(const struct group *group)
{
    switch_routes(group);
    for_each(group, drain_source);
}

/* Leaves the queues as planned, and their temporary queues empty. */
static void replace_group(struct group group,
                          void (*empty)(const struct group *group))
{
    group.from = LQ_ORIGINAL;
    for_each(&group, declare_target);
    empty(&group);
    for_each(&group, delete_source);
    group.from = LQ_TEMPORARY;
    for_each(&group, declare_target);
    empty(&group);
}

void lq_replace(struct lq_replaced *const *items, size_t count,
                struct lq_arena *arena, struct lq_steps *steps)
{
    const struct group all = {items, count, LQ_TEMPORARY, arena, steps, false, NULL};
    size_t moved = 0;

    while (moved < count &&
           items[moved]->planned[LQ_ORIGINAL]->role != LQ_ROLE_RETRY) {
        ++moved;
    }
    replace_group(slice(all, 0, moved), empty_by_moving);
    replace_group(slice(all, moved, count), empty_by_waiting);
    for_each(&all, delete_source);
}

/* What empties the old queue of a handover, in the order of the steps. */
enum emptier { BY_CONSUMERS, BY_MOVE, BY_DELAY };

static enum emptier emptier_of(const struct lq_replaced *item)
{
    if (item->handover) {
        return BY_CONSUMERS;
    }
    return item->planned[LQ_ORIGINAL]->role == LQ_ROLE_RETRY ? BY_DELAY
                                                             : BY_MOVE;
}

static struct group emptied(struct group group, enum emptier emptier)
{
    struct lq_array items = {.item_size = sizeof(struct lq_replaced *)};

    for (size_t i = 0; i < group.count; ++i) {
        if (emptier_of(group.items[i]) == emptier) {
            lq_array_add(&items, &group.items[i], group.arena);
        }
    }
    group.items = items.count > 0 ? items.items : group.items;
    group.count = items.count;
    return group;
}

/*
 * Long backlogs are consumed before the other queues lose their bindings. The
 * buckets get theirs before messages flow: an application that has bound them
 * itself would get each retry twice.
 */
static void hand_over(struct group group)
{
    size_t first_short = 0;

    group.handover = lq_switched_by(group.items[0]);
    struct group consumed = emptied(group, BY_CONSUMERS);
    while (first_short < consumed.count &&
           consumed.items[first_short]->messages[LQ_ORIGINAL] > SHORT_BACKLOG) {
        ++first_short;
    }
    empty_by_waiting((struct group[]){slice(consumed, 0, first_short)});
    empty_by_waiting(
        (struct group[]){slice(consumed, first_short, consumed.count)});
    for_each(&group, delete_source);
    group.from = consumed.from = LQ_TEMPORARY;
    for_each(&group, declare_target);
    for_each(&consumed, hold_trial);
    switch_routes((struct group[]){emptied(group, BY_DELAY)});
    empty_by_moving(&consumed);
    group.steps = &group.handover->queues;
    lq_array_init(&group.steps->items, sizeof(struct lq_step));
    for_each(&group, await_consumer);
}

/* Handovers by their backlogs, and the queues of each the other way round. */
static int by_handover(const void *left, const void *right)
{
    const struct lq_replaced *const a = *(struct lq_replaced *const *)left;
    const struct lq_replaced *const b = *(struct lq_replaced *const *)right;
    const struct lq_handover *const of_a = lq_switched_by(a);
    const struct lq_handover *const of_b = lq_switched_by(b);

    if (of_a->messages != of_b->messages) {
        return of_a->messages < of_b->messages ? -1 : 1;
    }
    if (of_a != of_b) {
        return strcmp(of_a->name, of_b->name);
    }
    if (a->messages[LQ_ORIGINAL] != b->messages[LQ_ORIGINAL]) {
        return a->messages[LQ_ORIGINAL] > b->messages[LQ_ORIGINAL] ? -1 : 1;
    }
    return strcmp(a->planned[LQ_ORIGINAL]->name, b->planned[LQ_ORIGINAL]->name);
}

void lq_replace_live(const struct lq_array *items, struct lq_arena *arena,
                     struct lq_steps *steps)
{
    struct group all = {items->items, items->count, LQ_ORIGINAL, arena, steps, false, NULL};
    struct group moved = emptied(all, BY_MOVE);
    struct group buckets = emptied(all, BY_DELAY);

    lq_array_sort(items, by_handover);
    for_each(&all, declare_target);
    empty_by_moving(&moved);
    empty_by_waiting(&buckets);
    for (size_t first = 0, end = 1; end <= all.count; ++end) {
        if (end == all.count || lq_switched_by(all.items[end]) !=
                                    lq_switched_by(all.items[first])) {
            hand_over(slice(all, first, end - first));
            first = end;
        }
    }
    all.from = moved.from = buckets.from = LQ_TEMPORARY;
    empty_by_moving(&moved);
    empty_by_waiting(&buckets);
    for_each(&all, delete_source);
}

void lq_delete_renamed(struct lq_replaced *const *items, size_t count,
                       struct lq_arena *arena, struct lq_steps *steps)
{
    for_each(&(struct group){items, count, LQ_TEMPORARY, arena, steps, true, NULL},
             delete_source);
}
