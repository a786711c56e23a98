/* The connections and the lock of a run that reads or moves messages. */
#ifndef LQ_TRANSFER_SESSION_H
#define LQ_TRANSFER_SESSION_H

#include "broker/amqp/consumer.h"
#include "broker/amqp/publisher.h"
#include "broker/client.h"
#include "core/base/version.h"
#include "core/state/live.h"

struct lq_private_copy;

struct lq_queue_graph;

/* What the user can do about a run that failed. NULL: does not apply. */
struct lq_run_remedy {
    const char *options;     /* that lift its refusals, as words of a shell */
    const char *policy;      /* a command that lifts the delivery limit */
    const char *rescue_file; /* has the messages that the broker deleted */
    size_t duplicates;       /* that copies may have left, in any queue */
    size_t rescue_count;     /* messages in it */
};

/*
 * Unless they say otherwise, the functions of this folder return LQ_OK;
 * LQ_REFUSED with an error, or without one when the run is cancelled; LQ_LOST;
 * or LQ_NOMEM.
 */
struct lq_session {
    /* Set by lq_session_use(), to those of the client. */
    struct lq_client *client;
    const struct lilyq_hooks *hooks;
    struct lq_diags *diags;
    struct lq_management *management; /* NULL: there is no management API */
    bool assumes_idle;
    /* Set by the caller, who zeroes the rest. */
    const char *rescue_directory; /* NULL: the working directory */
    struct lq_private_copy *copy; /* of the messages that steps move; or NULL */
    bool spend_delivery; /* a read may count towards a delivery limit */
    bool figures;        /* `live` gets message and consumer counts */
    bool no_exclusive; /* `live` may lack exclusive queues and their bindings */
    size_t first_url;  /* the broker URLs before this one are not tried */
    /* Connects only to a node that passes it: see lq_session_set_barrier(). */
    const struct lq_binding *barrier;
    /* Set by lq_session_open(). */
    size_t url; /* the index of the broker URL that was tried last */
    struct lq_connection connection; /* to open consumers and publishers */
    const char *address;             /* "host:5672", printable */
    bool surveyed;                   /* `live` shows the virtual host */
    uint64_t surveyed_at;            /* lq_now_millis() when that was read */
    struct lq_live live;
    struct lq_broker *control; /* for declarations */
    struct lq_stages stages; /* on `control`, with room for a request or more */
    struct lq_consumer *consumer;
    struct lq_version version;
    /* Set on demand. */
    const char *lock;        /* the lock queue declared last, or NULL */
    size_t binds;            /* calls of lq_session_note_bind() */
    uint64_t accepted_bytes; /* of a body that a probe has shown to fit */
    bool shares_publisher;   /* see lq_session_share_publisher() */
    struct lq_publisher *publisher; /* of the last drain, if shared; or NULL */
    /* Set by a caller that can try again: see lq_session_busy(). Or NULL. */
    const char **busy;
    size_t refused;  /* errors added by lq_session_refuse() */
    size_t liftable; /* those of them that `remedy.options` lift */
    struct lq_run_remedy remedy;
    bool missed_leader; /* a queue has not answered lq_leader_check() */
    /* Set by a caller who can follow the routes of `live`; else NULL. */
    const struct lq_queue_graph *graph;
    /* Whether a message's exchange and key lead to that queue alone. */
    bool (*reaches_only)(const struct lq_queue_graph *graph,
                         const struct lq_message *message, const char *queue);
};

/* Makes it a session on a client, which the caller closes after the session. */
void lq_session_use(struct lq_session *session, struct lq_client *client);

/*
 * Gives the session other hooks, which it borrows: for example without `stop`,
 * for work that must not be interrupted. The client keeps the caller's hooks.
 */
void lq_session_use_hooks(struct lq_session *session,
                          const struct lilyq_hooks *hooks);

/*
 * Connects over AMQP, but for a preview, whose `control` stays NULL. The caller
 * closes the session whatever the result.
 */
enum lq_status lq_session_connect(struct lq_session *session) LQ_CHECK;

/* The same after reading the virtual host, if there is a management API. */
enum lq_status lq_session_open(struct lq_session *session) LQ_CHECK;

/* Reads the virtual host again into `live`, if there is a management API. */
enum lq_status lq_session_survey(struct lq_session *session) LQ_CHECK;

/* Disconnects: unacknowledged messages are requeued and the lock is freed. */
void lq_session_close(struct lq_session *session);

/*
 * Sets whether the next drains share one publisher; false closes it. End the
 * sharing before a long wait, which would miss heartbeats, and before a queue
 * is deleted, since a channel remembers the queues that it has published to.
 */
void lq_session_share_publisher(struct lq_session *session, bool shares);

/*
 * From now on, new connections wait until their node knows what the run has
 * changed. The user must be allowed to bind `queue` to `exchange`; both names
 * are borrowed. See broker/amqp/barrier.h.
 */
void lq_session_set_barrier(struct lq_session *session, const char *exchange,
                            const char *queue);

/* The same after such a bind, which open publishers must wait for too. */
void lq_session_note_bind(struct lq_session *session,
                          const struct lq_binding *binding);

/*
 * Waits until the node of `control` knows all changes. It may not know its own:
 * a classic queue records its declaration and deletion on the node that it is
 * on. Does nothing without a barrier.
 */
enum lq_status lq_session_catch_up(struct lq_session *session) LQ_CHECK;

/*
 * Locks a queue against other runs; `holder` tells them who has the lock.
 * Refused if another run keeps it for more than a second.
 */
enum lq_status lq_session_lock(struct lq_session *session, const char *queue,
                               const char *holder) LQ_CHECK;

/* Queues to lock, and what tells other runs who has their locks. */
struct lq_locks {
    const char *const *queues;
    size_t count;
    const char *holder;
};

/*
 * The same for the queues from index `*taken` on, in one round trip. `*taken`
 * ends behind the last lock that was granted.
 */
enum lq_status lq_session_lock_all(struct lq_session *session,
                                   const struct lq_locks *locks,
                                   size_t *taken) LQ_CHECK;

/* Refuses since another run has that lock, and sets the client's `busy_lock`.
 */
enum lq_status lq_session_refuse_locked(struct lq_session *session,
                                        const char *queue) LQ_CHECK;

/* The name of the exclusive queue that locks `queue`, in the session's arena.
 */
const char *lq_session_lock_name(const struct lq_session *session,
                                 const char *queue);

/* Takes the lock if possible; `*busy` tells whether another run has it. */
enum lq_status lq_session_try_lock(struct lq_session *session,
                                   const char *queue, const char *holder,
                                   bool *busy) LQ_CHECK;

/*
 * The same, but waits as briefly as lq_session_lock(): the broker frees a lock
 * some time after the disconnect.
 */
enum lq_status lq_session_await_lock(struct lq_session *session,
                                     const char *queue, const char *holder,
                                     bool *busy) LQ_CHECK;

/*
 * Proves that the management API is this broker's, for a run that may write
 * without holding a lock. If connecting has not proven it, this holds the lock
 * of `queue` for a moment, or warns that it cannot.
 */
enum lq_status lq_session_identify(struct lq_session *session,
                                   const char *queue) LQ_CHECK;

/* Frees the lock taken last, if any. Others last until the session ends. */
enum lq_status lq_session_unlock(struct lq_session *session) LQ_CHECK;

/* Adds an error, made printable, and counts it. Returns LQ_REFUSED. */
enum lq_status lq_session_refuse(struct lq_session *session, const char *format,
                                 ...) __attribute__((format(printf, 2, 3)));

/*
 * The same for a refusal that lasts only while a client uses a queue. If `busy`
 * is set, the reason is stored there and is no error.
 */
enum lq_status lq_session_busy(struct lq_session *session, const char *format,
                               ...) __attribute__((format(printf, 2, 3)));

/*
 * The same for an obstacle that an option lifts, such as "--expect 7": words of
 * a shell, quoted by the caller. NULL: none does.
 */
enum lq_status lq_session_refuse_unless(struct lq_session *session,
                                        const char *option, const char *format,
                                        ...)
    __attribute__((format(printf, 3, 4)));

/* Returns the remedy, with options only if they lift every refusal. */
struct lq_run_remedy lq_session_remedy(const struct lq_session *session);

/* Whether the `stop` hook asks to end the run. */
bool lq_session_is_cancelled(const struct lq_session *session);

/* Sleeps, sending heartbeats if connected. The consumer must not be consuming.
 */
enum lq_status lq_session_sleep(const struct lq_session *session,
                                uint64_t millis) LQ_CHECK;

/* Watches the connection that holds the locks while another waits. */
struct lq_keepalive {
    const struct lq_session *session;
    enum lq_status status; /* LQ_OK until the consumer's connection fails */
};

/*
 * A `stop` callback whose data is a struct lq_keepalive. True once the run is
 * cancelled or the connection has failed.
 */
bool lq_keepalive_tick(void *data);

#endif
