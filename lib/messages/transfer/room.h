/*
 * Whether what lilyq publishes fits under a queue's byte limit.
 *
 * From RabbitMQ 4.3 on, a quorum queue counts headers, but not those that it
 * adds to a dead letter on delivery. In a copy they are ordinary headers, so a
 * copy takes more room than its original.
 */
#ifndef LQ_TRANSFER_ROOM_H
#define LQ_TRANSFER_ROOM_H

#include "messages/transfer/queue.h"

/* A queue reports every 5 seconds, and the API collects that as often. */
#define LQ_STATISTICS_MILLIS 12000
/*
 * The API collects a queue's bytes and segments up to 5 seconds after its
 * messages. So a report with all messages proves the size only this much later.
 */
#define LQ_SIZE_LAG_MILLIS 6000

/* Bytes that a copy usually adds at most, and after a long history of deaths.
 */
#define LQ_COPY_GROWTH 512
#define LQ_COPY_GROWTH_MOST 4096

/*
 * The bytes in a queue that has `ready` messages, by statistics that report
 * `messages` and `bytes`. Unknown if those miss messages.
 */
struct lq_count lq_room_used(uint64_t ready, uint64_t messages, uint64_t bytes);

/*
 * Raises `*bytes`, which a report of the time `reported_at` gave a queue, to
 * the figure of LQ_SIZE_LAG_MILLIS later. The consumer may be consuming.
 * LQ_REFUSED if the run is cancelled; else the status of lq_live_ask_report().
 */
enum lq_status lq_room_confirm(struct lq_session *session, const char *queue,
                               uint64_t reported_at, uint64_t *bytes) LQ_CHECK;

/* The bytes that such a queue counts for a copy, and not for its original. */
uint64_t lq_copy_growth(const struct lq_message *message);

/* Whether copies grow there, and may push messages out of the queue. */
bool lq_copies_may_displace(const struct lq_queue_info *queue);

/*
 * The bytes by which copies may grow without that; LQ_UNLIMITED if they cannot
 * do it. Waits some seconds for statistics that are out of date.
 */
enum lq_status lq_room_read(struct lq_session *session,
                            const struct lq_queue_info *queue,
                            struct lq_count *out) LQ_CHECK;

#endif
