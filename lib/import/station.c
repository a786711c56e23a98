#include "import/station.h"

#include "base/text.h"
#include "model/names.h"

#include <stdlib.h>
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
    for (size_t i = 0; i < sizeof(steppers) / sizeof(steppers[0]); ++i) {
        if (strstr(name, steppers[i].prefix)) {
            return &steppers[i];
        }
    }
    return NULL;
}

static int compare_names(const void *left, const void *right)
{
    const struct lq_station *const a = left;
    const struct lq_station *const b = right;

    return strcmp(a->queue->name, b->queue->name);
}

/* The station of a queue, or NULL. */
static struct lq_station *find(const struct lq_stations *stations,
                               const char *name)
{
    const struct lq_live_queue queue = {.name = name};
    const struct lq_station wanted = {.queue = &queue};

    return stations->count > 0
               ? bsearch(&wanted, stations->items, stations->count,
                         sizeof(wanted), compare_names)
               : NULL;
}

const struct lq_station *lq_station_at(const struct lq_array *stations,
                                       size_t index)
{
    return ((struct lq_station *const *)stations->items)[index];
}

static const struct lq_live_queue *reached(const struct lq_station *station,
                                           size_t index)
{
    return ((const struct lq_live_queue *const *)station->to->items)[index];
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
        if (((const void *const *)array->items)[i] == item) {
            return true;
        }
    }
    return false;
}

/* Adds a queue to those that get the dead letters, unless it is there. */
static void add_target(const struct lq_stations *stations,
                       struct lq_station *station,
                       const struct lq_live_queue *queue)
{
    if (station->to->count < TARGETS_MAX && !holds(station->to, queue)) {
        keep(stations, &station->to, queue);
    }
}

static void follow(const struct lq_stations *stations,
                   struct lq_station *station)
{
    const struct lq_queue_node *const node =
        lq_graph_node(stations->graph, station->queue->name);
    struct lq_routing any = {.count = 0};

    station->delay = node->ttl > 0 ? (uint64_t)node->ttl : 0;
    station->exchange = node->exchange;
    station->key = node->key;
    for (const struct lq_queue_edge *edge = node->out; edge;
         edge = edge->next_out) {
        add_target(stations, station, edge->to->queue);
    }
    /* A CC header gives a message keys that the bindings do not show. */
    if (node->exchange && !node->key && !node->out) {
        any = lq_router_route(stations->graph->router, node->exchange,
                              LQ_ANY_KEY);
    }
    for (size_t i = 0; i < any.count; ++i) {
        add_target(stations, station, any.items[i].queue);
    }
}

static bool is_bound(const struct lq_stations *stations,
                     const struct lq_station *station, const char *exchange)
{
    const struct lq_live_binding *at =
        lq_live_bindings_to(stations->graph->live, station->queue->name);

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
        struct lq_station *const back =
            find(stations, reached(origin, i)->name);

        if (back && back != origin && back->use == LQ_USE_WAIT && !back->key &&
            is_bound(stations, origin, back->exchange)) {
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
        struct lq_station *const next =
            find(stations, reached(station, i)->name);

        if (next && next != station) {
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
        if (lq_map_get(stations->taken, reached(station, i)->name)) {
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
        struct lq_station *const next =
            find(stations, reached(station, i)->name);

        if (next && next != station && next->use != LQ_USE_WAIT) {
            keep(stations, &station->dead, next);
        }
    }
}

/* Consumers may send dead letters themselves: only names tell that. */
static void find_by_name(const struct lq_stations *stations,
                         struct lq_station *station)
{
    const struct lq_queue_node *const origin =
        lq_graph_node(stations->graph, station->queue->name)->named_after;
    struct lq_station *const stem =
        origin ? find(stations, origin->queue->name) : NULL;

    if (stem && stem->use == LQ_USE_WORK && !holds(stem->dead, station)) {
        keep(stations, &stem->dead, station);
    }
}

/* Whether it is one that lilyq needs for a while. */
static bool is_helper(const char *name)
{
    size_t length = 0;

    return lq_has_prefix(name, LQ_LOCK_PREFIX) ||
           lq_name_ends(name, LQ_TEMPORARY_SUFFIX, &length);
}

static void list(struct lq_stations *stations)
{
    static const enum lq_use uses[] = {[LQ_PURPOSE_WORK] = LQ_USE_WORK,
                                       [LQ_PURPOSE_WAITING] = LQ_USE_WAIT,
                                       [LQ_PURPOSE_DLQ] = LQ_USE_DEAD};

    for (size_t i = 0; i < stations->graph->count; ++i) {
        const struct lq_queue_node *const node = &stations->graph->nodes[i];
        const struct lq_live_queue *const queue = node->queue;
        struct lq_station *const station = &stations->items[stations->count];

        if (queue->exclusive != LQ_LIVE_YES && !is_helper(queue->name) &&
            !lq_map_get(stations->taken, queue->name)) {
            station->queue = queue;
            station->stepper = find_stepper(queue->name);
            station->use = station->stepper ? LQ_USE_STEP : uses[node->purpose];
            station->to = stations->none;
            station->waits = stations->none;
            station->dead = stations->none;
            ++stations->count;
        }
    }
}

/* Notes for whom messages pass through the steps of delays. */
static void find_stepped(const struct lq_stations *stations,
                         struct lq_station *station)
{
    for (size_t i = 0; i < station->to->count; ++i) {
        struct lq_station *const next =
            find(stations, reached(station, i)->name);

        if (next && next->use == LQ_USE_WORK) {
            next->stepper = station->stepper;
        }
    }
}

/* Does something for every queue, but for the steps of delays or only them. */
static void for_each(const struct lq_stations *stations, bool steps,
                     void (*visit)(const struct lq_stations *stations,
                                   struct lq_station *station))
{
    for (size_t i = 0; i < stations->count; ++i) {
        if ((stations->items[i].use == LQ_USE_STEP) == steps) {
            visit(stations, &stations->items[i]);
        }
    }
}

enum lq_status lq_stations_init(struct lq_stations *stations,
                                const struct lq_queue_graph *graph,
                                const struct lq_map *taken)
{
    *stations = (struct lq_stations){
        .graph = graph,
        .taken = taken,
        .items = lq_alloc_array(graph->arena, graph->live->queues.count,
                                sizeof(*stations->items)),
        .none = new_array(graph->arena)};
    if (!stations->items || !stations->none) {
        return LQ_NOMEM;
    }
    list(stations);
    for_each(stations, false, follow);
    for_each(stations, false, find_circles);
    for_each(stations, false, find_waiting);
    for_each(stations, false, find_others);
    for_each(stations, false, find_earlier);
    for_each(stations, false, find_dead);
    for_each(stations, false, find_by_name);
    for_each(stations, true, follow);
    for_each(stations, true, find_stepped);
    return lq_arena_status(graph->arena, LQ_OK);
}
