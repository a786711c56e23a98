#include "import/station.h"

#include "base/text.h"
#include "model/names.h"

#include <stdlib.h>
#include <string.h>

/* More queues are not followed from one queue. */
#define TARGETS_MAX 256

/* What people call queues in which messages wait. */
static const char *const wait_words[] = {"retr",  "wait", "delay", "hold",
                                         "defer", "back", "later", NULL};

/* What they call queues for dead letters. */
static const char *const dead_words[] = {
    "dead",   "dlq",  "dlx",     "error",   "fail",    "poison", "reject",
    "parked", "park", "skipped", "invalid", "expired", "trash",  NULL};

/* Their exchanges are of type topic, and pass a message on digit by digit. */
static const struct lq_stepper steppers[] = {
    {"nsb.v2.delay-level-", "NServiceBus", {3, 10000, 30000}},
    {"nsb.delay-level-", "NServiceBus", {3, 10000, 30000}},
    {"celery_delayed_", "Celery", {3, 180000, 180000}},
};

static char lower(char c)
{
    if (c >= 'A' && c <= 'Z') {
        return (char)(c - 'A' + 'a');
    }
    return c;
}

static bool begins(const char *name, const char *word)
{
    while (*word && lower(*name) == *word) {
        ++name;
        ++word;
    }
    return !*word;
}

static bool has_word(const char *name, const char *const *words)
{
    for (; *name; ++name) {
        for (size_t i = 0; words[i]; ++i) {
            if (begins(name, words[i])) {
                return true;
            }
        }
    }
    return false;
}

/* Whose step of a delay a queue is by its name, or NULL. */
static const struct lq_stepper *find_stepper(const char *name)
{
    for (size_t i = 0; i < sizeof(steppers) / sizeof(steppers[0]); ++i) {
        if (begins(name, steppers[i].prefix)) {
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

/* Gives a station an array of its own, in place of the one that all share. */
static bool own(const struct lq_stations *stations, struct lq_array **array)
{
    struct lq_array *const empty =
        *array == stations->none ? new_array(stations->graph->arena) : *array;

    if (empty) {
        *array = empty;
    }
    return empty != NULL;
}

static void keep(const struct lq_stations *stations, struct lq_array **array,
                 struct lq_station *station)
{
    struct lq_station **const slot =
        own(stations, array) ? lq_array_push(*array, stations->graph->arena)
                             : NULL;

    if (slot) {
        *slot = station;
    }
}

/* Adds a queue to those that get the dead letters, unless it is there. */
static void add_target(const struct lq_stations *stations,
                       struct lq_station *station,
                       const struct lq_live_queue *queue)
{
    const struct lq_live_queue **slot = NULL;

    if (station->to->count == TARGETS_MAX) {
        return;
    }
    for (size_t i = 0; i < station->to->count; ++i) {
        if (reached(station, i) == queue) {
            return;
        }
    }
    if (own(stations, &station->to)) {
        slot = lq_array_push(station->to, stations->graph->arena);
    }
    if (slot) {
        *slot = queue;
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

static bool holds(const struct lq_array *stations,
                  const struct lq_station *station)
{
    for (size_t i = 0; i < stations->count; ++i) {
        if (lq_station_at(stations, i) == station) {
            return true;
        }
    }
    return false;
}

static bool leads_to(const struct lq_station *station,
                     const struct lq_station *next)
{
    for (size_t i = 0; i < station->to->count; ++i) {
        if (reached(station, i) == next->queue) {
            return true;
        }
    }
    return false;
}

/* Whether messages wait in a queue until they go to that other one. */
static bool waits_for(const struct lq_station *station,
                      const struct lq_station *next)
{
    const char *const name = station->queue->name;
    const char *const target = next->queue->name;
    const bool named = has_word(name, wait_words);

    return station != next && (station->delay > 0 || named) &&
           !holds(station->waits, next) &&
           (strncmp(name, target, strlen(target)) == 0 ||
            (named && !has_word(target, dead_words)));
}

/*
 * Whether only its TTL says so. Dead letters of a queue with a TTL may just as
 * well stay in the other one, or wait there themselves.
 */
static bool may_wait_for(const struct lq_station *waiting,
                         const struct lq_station *other)
{
    return waiting != other && waiting->delay > 0 && other->exchange &&
           other->use != LQ_USE_WAIT &&
           !has_word(other->queue->name, dead_words) &&
           !(leads_to(other, waiting) && other->delay > 0 &&
             other->delay < waiting->delay);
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

        if (back && back->exchange && !back->key &&
            (waits_for(back, origin) || may_wait_for(back, origin)) &&
            is_bound(stations, origin, back->exchange)) {
            back->use = LQ_USE_WAIT;
            keep(stations, &origin->waits, back);
        }
    }
}

/* Notes for whom messages wait in a queue, unless that is known. */
static void find_next(const struct lq_stations *stations,
                      struct lq_station *station,
                      bool (*waits)(const struct lq_station *station,
                                    const struct lq_station *next))
{
    const bool known = station->use == LQ_USE_WAIT;

    for (size_t i = 0; i < station->to->count && !known; ++i) {
        struct lq_station *const next =
            find(stations, reached(station, i)->name);

        if (next && waits(station, next)) {
            station->use = LQ_USE_WAIT;
            keep(stations, &next->waits, station);
        }
    }
}

static void find_waiting(const struct lq_stations *stations,
                         struct lq_station *station)
{
    find_next(stations, station, waits_for);
}

/* Whether dead letters go to a queue that has its entry already. */
static bool leads_to_taken(const struct lq_stations *stations,
                           const struct lq_station *station)
{
    for (size_t i = 0; i < station->to->count; ++i) {
        if (lq_map_get(stations->taken, reached(station, i)->name)) {
            return true;
        }
    }
    return false;
}

static void find_others(const struct lq_stations *stations,
                        struct lq_station *station)
{
    find_next(stations, station, may_wait_for);
    if (station->use == LQ_USE_WORK && leads_to_taken(stations, station)) {
        station->use = LQ_USE_LEFT;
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
            struct lq_station *const next =
                ((struct lq_station *const *)earlier->items)[j];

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
            if (!next->exchange && next->waits->count == 0) {
                next->use = LQ_USE_DEAD;
            }
        }
    }
}

static bool separates(char c)
{
    return c && strchr("._-:/", c) != NULL;
}

/* The queue of that name, or with "queue" after it: "a_queue" has "a_dlq". */
static struct lq_station *find_start(const struct lq_stations *stations,
                                     const char *name, size_t length)
{
    struct lq_arena *const arena = stations->graph->arena;
    struct lq_station *const stem =
        find(stations, lq_strndup(arena, name, length));

    return stem ? stem
                : find(stations,
                       lq_format(arena, "%.*squeue", (int)length + 1, name));
}

/* The queue whose name is a part of another one's, at its start or end. */
static struct lq_station *find_stem(const struct lq_stations *stations,
                                    const char *name)
{
    for (size_t i = strlen(name); i-- > 1;) {
        struct lq_station *const stem =
            separates(name[i]) ? find_start(stations, name, i) : NULL;

        if (stem) {
            return stem;
        }
    }
    for (; *name; ++name) {
        if (separates(*name) && find(stations, name + 1)) {
            return find(stations, name + 1);
        }
    }
    return NULL;
}

/* Consumers may send dead letters themselves: only names tell that. */
static void find_by_name(const struct lq_stations *stations,
                         struct lq_station *station)
{
    struct lq_station *const stem =
        station->use == LQ_USE_WORK && !station->exchange &&
                station->waits->count == 0 &&
                has_word(station->queue->name, dead_words)
            ? find_stem(stations, station->queue->name)
            : NULL;

    if (stem && stem->use == LQ_USE_WORK) {
        keep(stations, &stem->dead, station);
        station->use = LQ_USE_DEAD;
    }
}

/* Whether it is one that lilyq needs for a while. */
static bool is_helper(const char *name)
{
    size_t length = 0;

    return strncmp(name, LQ_LOCK_PREFIX, strlen(LQ_LOCK_PREFIX)) == 0 ||
           lq_name_ends(name, LQ_TEMPORARY_SUFFIX, &length);
}

static void list(struct lq_stations *stations)
{
    const struct lq_live *const live = stations->graph->live;

    for (size_t i = 0; i < live->queues.count; ++i) {
        const struct lq_live_queue *const queue = lq_live_queue_at(live, i);
        struct lq_station *const station = &stations->items[stations->count];

        if (queue->exclusive != LQ_LIVE_YES && !is_helper(queue->name) &&
            !lq_map_get(stations->taken, queue->name)) {
            station->queue = queue;
            station->stepper = find_stepper(queue->name);
            station->use = station->stepper ? LQ_USE_STEP : LQ_USE_WORK;
            station->to = stations->none;
            station->waits = stations->none;
            station->dead = stations->none;
            ++stations->count;
        }
    }
    if (stations->count > 1) {
        qsort(stations->items, stations->count, sizeof(*stations->items),
              compare_names);
    }
}

/* Notes for whom messages pass through the steps of delays. */
static void find_stepped(const struct lq_stations *stations,
                         struct lq_station *station)
{
    for (size_t i = 0; i < station->to->count; ++i) {
        struct lq_station *const next =
            find(stations, reached(station, i)->name);

        if (next && next->use == LQ_USE_WORK &&
            !has_word(next->queue->name, dead_words)) {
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
