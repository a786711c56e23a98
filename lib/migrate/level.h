/* How full queues are, and since when they have been empty. */
#ifndef LQ_MIGRATE_LEVEL_H
#define LQ_MIGRATE_LEVEL_H

#include "transfer/depth.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

struct lq_queue_level {
    const char *name;
    bool there;
    uint64_t messages; /* ready, or delivered and not acknowledged */
    uint64_t consumers;
    /*
     * It holds nothing, not even unacknowledged, as far as it got nothing since
     * the first reading.
     */
    bool empty;
    bool classic;         /* private, as is the next */
    uint64_t empty_since; /* nothing is ready: lq_now_millis(); LQ_NEVER */
};

/* Reads levels, again and again. */
struct lq_gauge {
    struct lq_session *session;
    struct lq_management_settings settings;
    struct lq_management *management;
    struct lq_map levels; /* struct lq_queue_level by name */
    struct lq_array read; /* pointers to those that the next reading is about */
};

/* Gets ready; the session's connection has a management API. As
 * lq_management_open(). */
enum lq_status lq_gauge_open(struct lq_gauge *gauge,
                             struct lq_session *session) LQ_CHECK;

void lq_gauge_close(struct lq_gauge *gauge);

/*
 * Adds a queue to the next reading, and returns its level, which stays where it
 * is; NULL: out of memory.
 */
const struct lq_queue_level *lq_gauge_add(struct lq_gauge *gauge,
                                          const char *queue);

/*
 * Reads the levels of the queues that were added, and forgets which they were:
 * what they hold, from the management API and over AMQP, whichever says more.
 * LQ_OK, LQ_REFUSED with an error, LQ_LOST or LQ_NOMEM.
 */
enum lq_status lq_gauge_read(struct lq_gauge *gauge) LQ_CHECK;

#endif
