/*
 * A broker on which steps can be done: what is live, with room to remove
 * things.
 */
#ifndef WORLD_H
#define WORLD_H

#include "change/steps/step.h"
#include "core/state/planned.h"

#include "../v2/mirror.h"

#define WORLD_MOST 64

struct world_queue {
    const struct lq_queue *queue;
    uint64_t messages;
};

struct world {
    struct lq_arena *arena;
    const char *exchanges[WORLD_MOST];
    size_t exchange_count;
    struct world_queue queues[WORLD_MOST];
    size_t queue_count;
    struct lq_binding bindings[WORLD_MOST];
    size_t binding_count;
};

/* Adds what a plan has. */
static inline void world_add(struct world *world,
                             const struct lq_topology *plan)
{
    for (size_t i = 0; i < plan->exchange_count; ++i) {
        world->exchanges[world->exchange_count++] = plan->exchanges[i].name;
    }
    for (size_t i = 0; i < plan->queue_count; ++i) {
        world->queues[world->queue_count++].queue = &plan->queues[i];
    }
    for (size_t i = 0; i < plan->binding_count; ++i) {
        world->bindings[world->binding_count++] = plan->bindings[i];
    }
}

/* The queue of that name, or NULL. */
static inline struct world_queue *world_queue(struct world *world,
                                              const char *name)
{
    for (size_t i = 0; i < world->queue_count; ++i) {
        if (strcmp(world->queues[i].queue->name, name) == 0) {
            return &world->queues[i];
        }
    }
    return NULL;
}

static inline bool world_is_bound(const struct world *world,
                                  const struct lq_binding *binding,
                                  size_t *index)
{
    for (*index = 0; *index < world->binding_count; ++*index) {
        const struct lq_binding *const at = &world->bindings[*index];

        if (strcmp(lq_planned_binding_id(at, world->arena),
                   lq_planned_binding_id(binding, world->arena)) == 0) {
            return true;
        }
    }
    return false;
}

static inline bool world_has_exchange(const struct world *world,
                                      const char *name)
{
    for (size_t i = 0; i < world->exchange_count; ++i) {
        if (strcmp(world->exchanges[i], name) == 0) {
            return true;
        }
    }
    return false;
}

/* Adds what a former plan has besides. */
static inline void world_join(struct world *world,
                              const struct lq_topology *former)
{
    size_t index = 0;

    for (size_t i = 0; i < former->exchange_count; ++i) {
        if (!world_has_exchange(world, former->exchanges[i].name)) {
            world->exchanges[world->exchange_count++] =
                former->exchanges[i].name;
        }
    }
    for (size_t i = 0; i < former->queue_count; ++i) {
        if (!world_queue(world, former->queues[i].name)) {
            world->queues[world->queue_count++].queue = &former->queues[i];
        }
    }
    for (size_t i = 0; i < former->binding_count; ++i) {
        if (!world_is_bound(world, &former->bindings[i], &index)) {
            world->bindings[world->binding_count++] = former->bindings[i];
        }
    }
}

/* What the API shows of it. */
static inline void world_show(const struct world *world, struct lq_live *out)
{
    lq_live_init(out, "/", world->arena);
    out->parts = ~0U;
    for (size_t i = 0; i < world->exchange_count; ++i) {
        if (!lq_live_exchange(out, world->exchanges[i])) {
            mirror_exchange(out, world->exchanges[i]);
        }
    }
    for (size_t i = 0; i < world->queue_count; ++i) {
        struct lq_live_queue *live = NULL;

        mirror_queue(out, world->queues[i].queue);
        live = lq_live_queue(out, world->queues[i].queue->name);
        live->counted = true;
        live->messages = world->queues[i].messages;
    }
    for (size_t i = 0; i < world->binding_count; ++i) {
        mirror_binding(out, &world->bindings[i]);
    }
}

/* A queue goes with its bindings, and only when it is empty. */
static inline void world_delete(struct world *world, const char *name)
{
    struct world_queue *const queue = world_queue(world, name);
    size_t kept = 0;

    assert_non_null(queue);
    assert_int_equal(queue->messages, 0);
    *queue = world->queues[--world->queue_count];
    for (size_t i = 0; i < world->binding_count; ++i) {
        if (strcmp(world->bindings[i].destination, name) != 0) {
            world->bindings[kept++] = world->bindings[i];
        }
    }
    world->binding_count = kept;
}

/* An exchange goes with its bindings. */
static inline void world_drop(struct world *world, const char *name)
{
    const size_t count = world->exchange_count;
    size_t kept = 0;

    for (size_t i = 0; i < world->binding_count; ++i) {
        if (strcmp(world->bindings[i].source, name) != 0) {
            world->bindings[kept++] = world->bindings[i];
        }
    }
    world->binding_count = kept;
    world->exchange_count = 0;
    for (size_t i = 0; i < count; ++i) {
        if (strcmp(world->exchanges[i], name) != 0) {
            world->exchanges[world->exchange_count++] = world->exchanges[i];
        }
    }
    assert_int_equal(world->exchange_count, count - 1);
}

/* Does a step as a broker would, which refuses what cannot be. */
static inline void world_do(struct world *world, const struct lq_step *step)
{
    struct world_queue *const queue = world_queue(world, step->name);
    size_t index = 0;

    switch (step->kind) {
    case LQ_STEP_DECLARE_EXCHANGE:
        world->exchanges[world->exchange_count++] = step->name;
        return;
    case LQ_STEP_DECLARE_QUEUE:
        assert_null(queue);
        world->queues[world->queue_count++] =
            (struct world_queue){step->queue, 0};
        return;
    case LQ_STEP_BIND:
        assert_non_null(queue);
        if (!world_is_bound(world, step->binding, &index)) {
            world->bindings[world->binding_count++] = *step->binding;
        }
        return;
    case LQ_STEP_UNBIND:
        if (world_is_bound(world, step->binding, &index)) {
            world->bindings[index] = world->bindings[--world->binding_count];
        }
        return;
    case LQ_STEP_MOVE:
        assert_non_null(world_queue(world, step->to));
        world_queue(world, step->to)->messages += queue->messages;
        queue->messages = 0;
        return;
    case LQ_STEP_DRAIN:
        queue->messages = 0;
        return;
    case LQ_STEP_DELETE_QUEUE:
        world_delete(world, step->name);
        return;
    case LQ_STEP_ATTACH:
    case LQ_STEP_SET_POLICY:
    case LQ_STEP_DELETE_POLICY:
    case LQ_STEP_SET_RECORD:
    case LQ_STEP_DELETE_RECORD:
        return;
    case LQ_STEP_DELETE_EXCHANGE:
        world_drop(world, step->name);
        return;
    }
}

#endif
