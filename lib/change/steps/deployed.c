#include "change/steps/deployed.h"

#include "change/apply/policy_guard.h"
#include "change/steps/replaced.h"
#include "core/base/scratch.h"
#include "core/base/text.h"
#include "core/model/names.h"
#include "core/policy/transition.h"
#include "core/state/planned.h"
#include "core/state/shovel.h"

enum lq_status lq_live_deployed(const struct lq_topology *declared,
                                const struct lq_live *live, struct lq_live *out)
{
    if (lq_live_as_planned(declared, live, live->arena, out) != LQ_OK) {
        return LQ_NOMEM;
    }
    for (size_t i = 0; i < declared->queue_count; ++i) {
        const char *const name = declared->queues[i].name;
        const struct lq_live_queue *const now = lq_live_queue(live, name);
        struct lq_live_queue *const then = lq_live_queue(out, name);

        if (then != now) {
            then->counted = true;
            then->messages = now ? now->messages : 0;
        }
    }
    out->source = live->source;
    out->shovels = live->shovels;
    out->shovels_by_queue = live->shovels_by_queue;
    out->shovels_denied = live->shovels_denied;
    out->shovels_planned = live->shovels_planned;
    return LQ_OK;
}

/* The last step that creates or deletes each object, by its name or id. */
struct last_steps {
    struct lq_map exchanges;
    struct lq_map queues;
    struct lq_map bindings;
    struct lq_map policies;
};

static bool is_in(const struct lq_step *step, const char *vhost)
{
    return !step->vhost || lq_str_equal(step->vhost, vhost);
}

static bool is_deleted(const struct lq_map *last, const char *name)
{
    const struct lq_step *const step = lq_map_get(last, name);

    return step && !step->exchange && !step->queue;
}

static bool loses_an_end(const struct last_steps *last, const char *source,
                         const char *destination, bool to_exchange)
{
    return is_deleted(&last->exchanges, source) ||
           is_deleted(to_exchange ? &last->exchanges : &last->queues,
                      destination);
}

/* Fills in `last`, and returns what the steps leave declared. */
static struct lq_topology find_declared(const struct lq_steps *steps,
                                        const char *vhost,
                                        struct last_steps *last)
{
    struct lq_arena *const arena = last->queues.arena;
    struct lq_array exchanges = {.item_size = sizeof(struct lq_exchange)};
    struct lq_array queues = {.item_size = sizeof(struct lq_queue)};
    struct lq_array bindings = {.item_size = sizeof(struct lq_binding)};
    struct lq_array policies = {.item_size = sizeof(struct lq_policy)};

    for (size_t i = steps->items.count; i-- > 0;) {
        const struct lq_step *const step = lq_step_at(steps, i);
        const struct lq_binding *const binding = step->binding;

        if (!is_in(step, vhost)) {
            continue;
        }
        if (binding &&
            lq_map_keep(&last->bindings, lq_planned_binding_id(binding, arena),
                        step) == step &&
            step->kind == LQ_STEP_BIND &&
            !lq_str_equal(binding->routing_key, LQ_ANCHOR_KEY) &&
            !loses_an_end(last, binding->source, binding->destination,
                          binding->to_exchange)) {
            lq_array_add(&bindings, binding, arena);
        }
        if ((step->exchange || step->kind == LQ_STEP_DELETE_EXCHANGE) &&
            lq_map_keep(&last->exchanges, step->name, step) == step &&
            step->exchange) {
            lq_array_add(&exchanges, step->exchange, arena);
        }
        if ((step->queue || step->kind == LQ_STEP_DELETE_QUEUE) &&
            lq_map_keep(&last->queues, step->name, step) == step &&
            step->queue) {
            lq_array_add(&queues, step->queue, arena);
        }
        if ((step->policy || step->kind == LQ_STEP_DELETE_POLICY) &&
            lq_map_keep(&last->policies, step->name, step) == step &&
            step->policy) {
            lq_array_add(&policies, step->policy, arena);
        }
    }
    return (struct lq_topology){.exchanges = exchanges.items,
                                .exchange_count = exchanges.count,
                                .queues = queues.items,
                                .queue_count = queues.count,
                                .bindings = bindings.items,
                                .binding_count = bindings.count,
                                .policies = policies.items,
                                .policy_count = policies.count};
}

enum lq_status lq_live_take_steps(struct lq_live *live,
                                  const struct lq_steps *steps)
{
    struct lq_arena scratch = lq_scratch_of(live->arena);
    struct lq_arena *const arena = &scratch;
    struct last_steps last = {
        {.arena = arena}, {.arena = arena}, {.arena = arena}, {.arena = arena}};
    const struct lq_topology declared =
        find_declared(steps, live->vhost, &last);
    struct lq_live_exchange *const *const exchanges = live->exchanges.items;
    struct lq_live_queue *const *const queues = live->queues.items;
    struct lq_live_binding *const *const bindings = live->bindings.items;
    /* Only its lists are shortened: its indexes still give the counts. */
    struct lq_live rest =
        lq_live_without_policies(live, &last.policies, live->arena);

    rest.exchanges = rest.queues = rest.bindings =
        (struct lq_array){.item_size = sizeof(void *)};
    for (size_t i = 0; i < live->exchanges.count; ++i) {
        if (!lq_map_get(&last.exchanges, exchanges[i]->name)) {
            lq_array_add(&rest.exchanges, &exchanges[i], arena);
        }
    }
    for (size_t i = 0; i < live->queues.count; ++i) {
        if (!lq_map_get(&last.queues, queues[i]->name)) {
            lq_array_add(&rest.queues, &queues[i], arena);
        }
    }
    for (size_t i = 0; i < live->bindings.count; ++i) {
        const struct lq_live_binding *const at = bindings[i];

        if ((last.bindings.count == 0 ||
             !lq_map_get(&last.bindings, lq_live_binding_id(at, arena))) &&
            !loses_an_end(&last, at->source, at->destination,
                          at->to_exchange)) {
            lq_array_add(&rest.bindings, &bindings[i], arena);
        }
    }
    const bool is_made = !live->arena->failed &&
                         lq_live_deployed(&declared, &rest, live) == LQ_OK;

    lq_arena_free(&scratch);
    if (!is_made) {
        return LQ_NOMEM;
    }
    for (size_t i = 0; i < steps->items.count; ++i) {
        const struct lq_step *const step = lq_step_at(steps, i);
        struct lq_live_queue *const queue =
            step->to && lq_step_renames(step) && is_in(step, live->vhost)
                ? lq_live_queue(live, step->to)
                : NULL;

        if (queue && step->messages >= queue->messages) {
            queue->old_name = step->name;
            queue->messages += step->messages;
        }
        if (step->record && step->record->kind == LQ_RECORD_OPERATOR_POLICY &&
            lq_str_equal(step->record->vhost, live->vhost)) {
            lq_live_take_operator_policy(live, step->record,
                                         lq_step_deletes(step->kind));
        }
    }
    return LQ_OK;
}

struct lq_records lq_records_after_steps(const struct lq_records *live,
                                         const struct lq_steps *steps,
                                         struct lq_arena *arena)
{
    struct lq_records after = {.items.item_size = sizeof(struct lq_record *),
                               .by_id.arena = arena,
                               .shown = live->shown};
    struct lq_map written = {.arena = arena}; /* set of ids */

    for (size_t i = 0; i < steps->items.count + live->items.count; ++i) {
        const struct lq_step *const step =
            i < steps->items.count ? lq_step_at(steps, i) : NULL;
        const struct lq_record *const record =
            step ? step->record : lq_record_at(live, i - steps->items.count);

        if (record && !lq_map_get(&written, record->id) &&
            lq_map_keep(&written, record->id, record) &&
            !(step && lq_step_deletes(step->kind))) {
            lq_map_keep(&after.by_id, record->id, record);
            lq_array_add(&after.items, &record, arena);
        }
    }
    return after;
}

void lq_live_take_shovels(struct lq_live *live,
                          const struct lq_records *records)
{
    const struct lq_live_shovel *const ends = live->shovels.items;

    for (size_t i = 0; i < live->shovels.count; ++i) {
        struct lq_live_queue *const queue = lq_live_queue(live, ends[i].queue);

        if (queue && ends[i].is_source) {
            ++queue->shovels;
            queue->consumers -= queue->consumers > 0;
        }
    }
    live->shovels_planned = true;
    lq_array_init(&live->shovels, sizeof(*ends));
    lq_map_init(&live->shovels_by_queue, live->arena);
    for (size_t i = 0; i < records->items.count; ++i) {
        const json_t *const fields = lq_record_at(records, i)->fields;

        if (lq_json_text_is(fields, "component", "shovel")) {
            lq_live_add_shovel(live, fields);
        }
    }
}
