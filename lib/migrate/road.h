/*
 * The way by which messages move to a queue: an exchange of its own, which no
 * other queue is bound to. They keep their routing key. The default exchange
 * would replace it, and the framework's consumers refuse what comes from there.
 */
#ifndef LQ_MIGRATE_ROAD_H
#define LQ_MIGRATE_ROAD_H

#include "base/bytes.h"
#include "base/map.h"
#include "transfer/depth.h"

struct lq_road {
    struct lq_session *session;
    struct lq_exchange exchange;
    const char *queue;
    struct lq_map keys; /* by which it is bound */
};

/*
 * Declares the exchange. The next three return LQ_OK; LQ_REFUSED, with an
 * error, when the broker denies it; LQ_LOST; LQ_NOMEM.
 */
enum lq_status lq_road_open(struct lq_road *road, struct lq_session *session,
                            const char *queue) LQ_CHECK;

/* Binds the queue by a routing key, unless it is. */
enum lq_status lq_road_take(struct lq_road *road,
                            struct lq_bytes routing_key) LQ_CHECK;

/* Takes the exchange away, with what a run that was killed left of it. */
enum lq_status lq_road_close(struct lq_road *road) LQ_CHECK;

/* Takes away the exchanges that killed runs left. The same statuses. */
enum lq_status lq_road_sweep(struct lq_session *session) LQ_CHECK;

#endif
