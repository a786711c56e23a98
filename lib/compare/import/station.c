#include "compare/import/station.h"

#include "core/base/text.h"
#include "core/model/names.h"

#include <string.h>

/* More queues are not followed from one queue. */
#define TARGETS_MAX 256

/* Their exchanges are of type topic, and pass a message on digit by digit. */
static const struct lq_stepper steppers[] = {
    {"nsb.v2.delay-level-", "NServiceBus", {3, 10000, 30000}},
    {"nsb.delay-level-", "NServiceBus", {3, 10000, 30000}},
    {"celery_delayed_", "Celery", {3, 180000, 180000}},
};

/* Whose step of a delay a queue is by its name, or NULL. */
static const struct lq_stepper *find_stepper(const char *name)
{
    for (size_t i = 0; i < LQ_COUNT_OF(steppers); ++i) {
        if (strstr(name, steppers[i].prefix)) {
            return &steppers[i];
        }
    }
    return NULL;
}

static struct lq_station *station_of(const struct lq_stations *stations,
                                     const struct lq_queue_node *node)
{
    return &stations->items[node - stations->graph->nodes];
}

struct lq_station *lq_station_at(const struct lq_array *stations, size_t index)
{
    return lq_array_pointer(stations, index);
}

static struct lq_array *new_array(struct lq_arena *arena)
{
    struct lq_array *const array = lq_alloc(arena, sizeof(*array));

    if (array) {
        lq_array_init(array, sizeof(void *));
    }
    return array;
}

/* Adds a pointer. The array becomes its own, in place of the one that all
 * share. */
static void keep(const struct lq_stations *stations, struct lq_array **array,
                 const void *item)
{
    struct lq_arena *const arena = stations->graph->arena;
    struct lq_array *const own =
        *array == stations->none ? new_array(arena) : *array;

    if (own) {
        *array = own;
        lq_array_add(own, &item, arena);
    }
}

static bool holds(const struct lq_array *array, const void *item)
{
    for (size_t i = 0; i < array->count; ++i) {
        if (lq_array_pointer(array, i) == item) {
            return true;
        }
    }
    return false;
}

/* Adds a queue to those that get the dead letters, unless it is there. */
static void add_target(const struct lq_stations *stations,
                       struct lq_station *station,
                       const struct lq_queue_node *node)
{
    const struct lq_station *const target = station_of(stations, node);

    if (station->to->count < TARGETS_MAX && !holds(station->to, target)) {
        keep(stations, &station->to, target);
    }
}

static void follow(const struct lq_stations *stations,
                   struct lq_station *station)
{
    const struct lq_queue_node *const node = station->node;
    struct lq_routing any = {.count = 0};

    station->delay = node->ttl > 0 ? (uint64_t)node->ttl : 0;
    for (const struct lq_queue_edge *edge = node->out; edge;
         edge = edge->next_out) {
        add_target(stations, station, edge->to);
    }
    /* A CC header gives a message keys that the bindings do not show. */
    if (node->exchange && !node->key && !node->out) {
        any = lq_router_route(stations->graph->router, node->exchange,
                              LQ_ANY_KEY);
    }
    for (size_t i = 0; i < any.count; ++i) {
        add_target(stations, station,
                   lq_graph_node(stations->graph, any.items[i].queue->name));
    }
}

static bool is_bound(const struct lq_stations *stations,
                     const struct lq_station *station, const char *exchange)
{
    const struct lq_live_binding *at =
        lq_live_bindings_to(stations->graph->live, station->name);

    while (at && !lq_str_equal(at->source, exchange)) {
        at = at->next;
    }
    return at != NULL;
}

/*
 * Notes where the dead letters of a queue wait. If they keep their own keys
 * there, they return to where they came from, whoever else is bound.
 */
static void find_circles(const struct lq_stations *stations,
                         struct lq_station *origin)
{
    for (size_t i = 0; i < origin->to->count; ++i) {
        struct lq_station *const back = lq_station_at(origin->to, i);

        if (back != origin && back->use == LQ_USE_WAIT && !back->node->key &&
            is_bound(stations, origin, back->node->exchange)) {
            back->returns = true;
            keep(stations, &origin->waits, back);
        }
    }
}

/* Notes for whom messages wait in a queue, unless that is known. */
static void find_waiting(const struct lq_stations *stations,
                         struct lq_station *station)
{
    const bool open = station->use == LQ_USE_WAIT && !station->returns;

    for (size_t i = 0; i < station->to->count && open; ++i) {
        struct lq_station *const next = lq_station_at(station->to, i);

        if (next != station && next->use != LQ_USE_NONE) {
            keep(stations, &next->waits, station);
        }
    }
}

/* Notes whether dead letters go to a queue that has its entry already. */
static void find_others(const struct lq_stations *stations,
                        struct lq_station *station)
{
    for (size_t i = 0; i < station->to->count && station->use != LQ_USE_DEAD;
         ++i) {
        if (lq_map_get(stations->taken, lq_station_at(station->to, i)->name)) {
            station->use = LQ_USE_LEFT;
        }
    }
}

/* Messages may wait in several queues, one after the other. */
static void find_earlier(const struct lq_stations *stations,
                         struct lq_station *station)
{
    for (size_t i = 0; i < station->waits->count && station->use != LQ_USE_WAIT;
         ++i) {
        const struct lq_array *const earlier =
            lq_station_at(station->waits, i)->waits;

        for (size_t j = 0; j < earlier->count; ++j) {
            const struct lq_station *const next = lq_station_at(earlier, j);

            if (!holds(station->waits, next)) {
                keep(stations, &station->waits, next);
            }
        }
    }
}

static void find_dead(const struct lq_stations *stations,
                      struct lq_station *station)
{
    for (size_t i = 0; i < station->to->count && station->use == LQ_USE_WORK;
         ++i) {
        struct lq_station *const next = lq_station_at(station->to, i);

        if (next != station && next->use != LQ_USE_NONE &&
            next->use != LQ_USE_WAIT) {
            keep(stations, &station->dead, next);
        }
    }
}

/* Consumers may send dead letters themselves: only names tell that. */
static void find_by_name(const struct lq_stations *stations,
                         struct lq_station *station)
{
    const struct lq_queue_node *const origin = station->node->named_after;
    struct lq_station *const stem =
        origin ? station_of(stations, origin) : NULL;

    if (stem && stem->use == LQ_USE_WORK && !holds(stem->dead, station)) {
        keep(stations, &stem->dead, station);
    }
}

/* Notes for whom messages pass through the steps of delays. */
static void find_stepped(const struct lq_stations *stations,
                         struct lq_station *station)
{
    follow(stations, station);
    for (size_t i = 0; i < station->to->count; ++i) {
        struct lq_station *const next = lq_station_at(station->to, i);

        if (next->use == LQ_USE_WORK) {
            next->stepper = station->stepper;
        }
    }
}

/* Does something for every queue, but for the steps of delays or only them. */
static void for_each(const struct lq_stations *stations, bool steps,
                     void (*visit)(const struct lq_stations *stations,
                                   struct lq_station *station))
{
    for (size_t i = 0; i < stations->graph->count; ++i) {
        const enum lq_use use = stations->items[i].use;

        if (use != LQ_USE_NONE && (use == LQ_USE_STEP) == steps) {
            visit(stations, &stations->items[i]);
        }
    }
}

enum lq_status lq_stations_init(struct lq_stations *stations,
                                const struct lq_queue_graph *graph,
                                const struct lq_map *taken)
{
    static const enum lq_use uses[] = {[LQ_PURPOSE_WORK] = LQ_USE_WORK,
                                       [LQ_PURPOSE_WAITING] = LQ_USE_WAIT,
                                       [LQ_PURPOSE_DLQ] = LQ_USE_DEAD};

    *stations =
        (struct lq_stations){.graph = graph,
                             .taken = taken,
                             .items = lq_alloc_array(graph->arena, graph->count,
                                                     sizeof(*stations->items)),
                             .none = new_array(graph->arena)};
    if (!stations->items || !stations->none) {
        return LQ_NOMEM;
    }
    for (size_t i = 0; i < graph->count; ++i) {
        const struct lq_queue_node *const node = &graph->nodes[i];
        const char *const name = node->queue->name;
        struct lq_station *const station = &stations->items[i];
        size_t length = 0;

        *station = (struct lq_station){.node = node,
                                       .name = name,
                                       .stepper = find_stepper(name),
                                       .to = stations->none,
                                       .waits = stations->none,
                                       .dead = stations->none};
        if (node->queue->exclusive != LQ_LIVE_YES &&
            !lq_has_prefix(name, LQ_LOCK_PREFIX) &&
            !lq_name_ends(name, LQ_TEMPORARY_SUFFIX, &length) &&
            !lq_map_get(taken, name)) {
            station->use = station->stepper ? LQ_USE_STEP : uses[node->purpose];
        }
    }
    for_each(stations, false, follow);
    for_each(stations, false, find_circles);
    for_each(stations, false, find_waiting);
    for_each(stations, false, find_others);
    for_each(stations, false, find_earlier);
    for_each(stations, false, find_dead);
    for_each(stations, false, find_by_name);
    for_each(stations, true, find_stepped);
    return lq_arena_status(graph->arena, LQ_OK);
}
