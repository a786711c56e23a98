/*
 * How many messages a queue holds.
 *
 * AMQP reports the ready messages of this moment and nothing else. The totals
 * of the management API cover every state. They come from the queues, not from
 * the statistics database, so they need no metrics collector and do not depend
 * on collect_statistics_interval. A classic queue answers at once; a quorum
 * queue updates its totals every 5 seconds.
 *
 * A quorum queue whose node has started again counts what it had last saved,
 * which may be too much or too little, until it has a leader. Only a leader
 * writes totals, so they are 0 till then: see `is_doubted` of struct lq_depth.
 */
#ifndef LQ_TRANSFER_DEPTH_H
#define LQ_TRANSFER_DEPTH_H

#include "core/json/value.h"
#include "messages/transfer/session.h"

/* A number that may be unknown. `value` is then a lower bound. */
struct lq_count {
    bool known;
    uint64_t value;
};

/* A member of an answer of the management API; unknown if it is absent. */
struct lq_count lq_count_in(const json_t *object, const char *key);

/*
 * A counter in the "message_stats" of such an answer, such as "publish". The
 * API leaves out a counter that is 0.
 */
uint64_t lq_message_total(const json_t *object, const char *counter);

/* The answer to a passive declare. It never proves that a queue is empty. */
struct lq_queue_stats {
    bool exists;
    uint64_t ready;
    uint64_t consumers;
};

/*
 * Whether the queue itself has answered: the broker gives zeros for one that
 * does not. That proves no leader, unless the caller's consumer is counted.
 */
static inline bool lq_stats_are_proven(const struct lq_queue_stats *stats)
{
    return stats->ready > 0 || stats->consumers > 0;
}

/* Adds the error for a quorum queue without a leader. Returns LQ_REFUSED. */
enum lq_status lq_refuse_leaderless(struct lq_session *session,
                                    const char *queue);

/* A queue whose node is down gives a 404 too, but it is not missing. */
bool lq_is_missing_queue(const struct lq_answer *answer);

/*
 * Returns the number of ready messages and consumers, usually in one round
 * trip. Refuses if the queue stays too slow to be counted: see count.h.
 */
enum lq_status lq_queue_stats_read(struct lq_session *session,
                                   const char *queue,
                                   struct lq_queue_stats *out) LQ_CHECK;

/*
 * The same for several queues at once. A name that is NULL gets zeros, and so
 * do the queues from a refused one on.
 */
enum lq_status lq_queue_stats_read_all(struct lq_session *session,
                                       const char *const *queues, size_t count,
                                       struct lq_queue_stats *out) LQ_CHECK;

/*
 * Declares queues passively in one batch, and leaves out those that are NULL.
 * `*out` has an answer for each of the others, in `scratch`.
 */
enum lq_status lq_declare_passively(struct lq_session *session,
                                    const char *const *names, size_t count,
                                    size_t per_channel,
                                    struct lq_arena *scratch,
                                    struct lq_answer **out) LQ_CHECK;

/* What the management API reports about a queue. */
struct lq_queue_totals {
    bool listed;
    bool classic;
    struct lq_count messages; /* in every state */
    struct lq_count ready;
    struct lq_count unacked;
};

/* The messages that are neither ready nor unacknowledged: see lq_depth. */
struct lq_count lq_totals_held(const struct lq_queue_totals *totals);

/*
 * Reads the totals of all queues of a virtual host into the arena of `diags`,
 * for a caller without a session. Returns as lq_management_get().
 */
enum lq_status lq_totals_read(struct lq_management *management,
                              const char *vhost, struct lq_diags *diags,
                              struct lq_map *out) LQ_CHECK;

/*
 * The path that asks the management API for the totals of a queue. With NULL
 * for `queue`, it asks for a list with those of each queue of the vhost.
 */
const char *lq_totals_path(const char *vhost, const char *queue,
                           struct lq_arena *arena);

/* The totals in the JSON object of one queue. */
struct lq_queue_totals lq_totals_in(const json_t *queue);

/* Adds the totals of a JSON array of queues that the caller has read. */
void lq_totals_add(struct lq_map *totals, const json_t *queues);

/* Looks a queue up in what lq_totals_read() returned. */
struct lq_queue_totals lq_totals_of(const struct lq_map *totals,
                                    const char *queue);

/* Gives a queue the `messages` of its totals, and sets `is_mostly_held`. */
void lq_totals_apply(const struct lq_queue_totals *totals,
                     struct lq_live_queue *queue);

/* Replaces the message counts in `live`, which may be old, by the totals. */
enum lq_status lq_totals_update_live(struct lq_management *management,
                                     struct lq_diags *diags,
                                     struct lq_live *live) LQ_CHECK;

/*
 * Waits briefly until the management API shows no unacknowledged message in a
 * classic queue, so that closing a channel requeues nothing that it has
 * acknowledged: see lq_consumer_keep(). Other clients may hold messages, so
 * neither the end of the time nor a failure of the API is an error.
 */
void lq_acks_await(struct lq_session *session, const char *queue);

/* All that a queue holds, as of the last lq_depth_read(). */
struct lq_depth {
    const char *queue;
    /*
     * The caller knows that its messages can only be ready, so the totals of a
     * quorum queue are not waited for.
     */
    bool only_ready;
    /* AMQP is not asked: the queue is exclusive, or may not be the user's. */
    bool api_only;
    bool exists;
    bool classic;
    uint64_t ready; /* current, as is the next */
    uint64_t consumers;
    struct lq_count unacked;
    struct lq_count held;  /* at-least-once dead letters, and delayed.h */
    struct lq_count total; /* every state; never less than `ready` */
    bool fresh; /* the counts are known and younger than lq_depth_of() */
    bool empty; /* proven: missing, or no message in any state */
    /*
     * A quorum queue has ready messages, and its totals have none: they are
     * new, or it has no leader. If that lasts, `total` becomes unknown.
     */
    bool is_doubted;
    /* Private. Times are those of lq_now_millis(). */
    struct lq_queue_totals totals;
    uint64_t since;       /* of lq_depth_of() */
    uint64_t active_at;   /* last seen with ready messages, or unavailable */
    uint64_t occupied_at; /* last seen with a message in any state */
    uint64_t held_at;     /* since when `held` has been above 0 */
    uint64_t doubted_at;  /* since when `is_doubted` has held */
    uint64_t read_at;     /* start of the last reading; 0: none */
    uint64_t sampled_at;  /* `totals` are no older */
};

/*
 * Starts to observe a queue; the name is borrowed. Only counts taken from now
 * on are evidence. To prove a queue empty, call this once nothing is routed or
 * dead-lettered to it any more: the proof then takes 1 second for a classic
 * queue and up to 7 for a quorum queue, and other work may be done meanwhile.
 */
struct lq_depth lq_depth_of(const char *queue);

/* When a reading will prove a queue empty, if it shows no message till then. */
uint64_t lq_depth_empty_at(const struct lq_depth *depth, bool classic);

/*
 * Updates all depths with one HTTP request and one batch of passive declares.
 * Totals are unknown without a management API, and for a queue that is down or
 * has no leader.
 */
enum lq_status lq_depth_read(struct lq_session *session,
                             struct lq_depth *depths, size_t count) LQ_CHECK;

enum lq_depth_goal {
    LQ_DEPTH_LED,    /* not `is_doubted` */
    LQ_DEPTH_FRESH,  /* that, and `fresh` */
    LQ_DEPTH_DECIDED /* `empty`, or known to hold a message */
};

/* A timeout that lets every available queue become fresh, and decided. */
#define LQ_DEPTH_TIMEOUT_MILLIS 20000
#define LQ_DEPTH_POLL_MILLIS 200 /* between two readings of a count */

/*
 * Reads until every queue meets the goal, or their sum has not fallen for
 * LQ_DEPTH_TIMEOUT_MILLIS. That is LQ_OK too: the caller checks the depths.
 */
enum lq_status lq_depth_wait(struct lq_session *session,
                             struct lq_depth *depths, size_t count,
                             enum lq_depth_goal goal) LQ_CHECK;

/*
 * Counts queues for a plan, and waits for the totals that may be outdated. A 0
 * may still lack the last seconds' unacknowledged messages, unless `proves`.
 */
enum lq_status lq_depth_count(struct lq_session *session,
                              struct lq_depth *depths, size_t count,
                              bool proves) LQ_CHECK;

/* The pure part of a reading that began at `now`. */
void lq_depth_update(struct lq_depth *depth,
                     const struct lq_queue_totals *totals,
                     const struct lq_queue_stats *stats, uint64_t now);

/* "7 messages (2 unacknowledged, 5 held)", "an unknown number of messages" */
const char *lq_depth_text(const struct lq_depth *depth, struct lq_arena *arena);

#endif
