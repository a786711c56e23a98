/* What the queues of others are for. */
#ifndef LQ_IMPORT_STATION_H
#define LQ_IMPORT_STATION_H

#include "core/routing/graph.h"

enum lq_use {
    LQ_USE_NONE, /* exclusive, lilyq's own for a while, or taken: left out */
    LQ_USE_WORK, /* or any other */
    LQ_USE_WAIT, /* messages wait there, and then return to another queue */
    LQ_USE_DEAD, /* gets another queue's dead letters */
    LQ_USE_LEFT, /* leads to a queue that has its entry already */
    LQ_USE_STEP  /* one binary digit of a delay */
};

/* A backoff, as an entry has it. */
struct lq_habit {
    uint64_t attempts;
    uint64_t base;
    uint64_t cap;
};

/*
 * Who delays messages by queues whose delays are powers of two: each message
 * passes those that add up to its own, which the broker does not show.
 */
struct lq_stepper {
    const char *prefix; /* of those queues; a number follows */
    const char *name;
    struct lq_habit habit; /* how it retries unless configured */
};

/* A queue, and those that serve it. */
struct lq_station {
    const struct lq_queue_node *node;
    const char *name;
    enum lq_use use;
    bool told;            /* some text names it */
    bool returns;         /* each message to the queue that it came from */
    uint64_t delay;       /* its message-ttl in millis; 0: none */
    const struct lq_stepper *stepper; /* delays its messages; or NULL */
    /* What is empty is shared, as most are, and a broker may have millions. */
    struct lq_array *to;    /* struct lq_station *: get its dead letters */
    struct lq_array *waits; /* struct lq_station *: those that return to it */
    struct lq_array *dead; /* struct lq_station *: those for its dead letters */
};

struct lq_stations {
    const struct lq_queue_graph *graph;
    const struct lq_map *taken;
    struct lq_station *items; /* one for each node of the graph */
    struct lq_array *none; /* what is empty */
};

/*
 * Relates each queue to those that serve it, by the purposes in the graph.
 * Exclusive queues and those in `taken` get LQ_USE_NONE. LQ_OK or LQ_NOMEM.
 */
enum lq_status lq_stations_init(struct lq_stations *stations,
                                const struct lq_queue_graph *graph,
                                const struct lq_map *taken) LQ_CHECK;

struct lq_station *lq_station_at(const struct lq_array *stations, size_t index);

#endif
