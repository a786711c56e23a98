/* The applications that consume queues, as the management API shows them. */
#ifndef LQ_STEPS_CONSUMERS_H
#define LQ_STEPS_CONSUMERS_H

#include "change/steps/replaced.h"
#include "messages/transfer/session.h"

/* The refusal if the API lists too few consumers of a queue. */
#define LQ_UNLISTED_TEXT                                                       \
    "the management API does not show all consumers of queue '%s', so their "  \
    "connections cannot be closed: that needs the tag administrator, and a "   \
    "broker that collects metrics"

/* For the API to show a connection: the interval of statistics, and slack. */
#define LQ_DETAILS_MILLIS 6000

/* The query for what tells the client of a connection, without statistics. */
#define LQ_CLIENT_COLUMNS                                                      \
    "?columns=name,user,vhost,peer_host,peer_port,user_provided_name,"         \
    "connected_at,client_properties.connection_name"

/* A consumer. Its texts are the broker's, and live in the session's arena. */
struct lq_listed_consumer {
    const char *queue;
    const char *connection;
    const char *channel;
    bool acknowledges;
    bool exclusive;
    const json_t *arguments;
    uint64_t prefetch;     /* 0: no limit */
    const json_t *details; /* of its channel, with the user and the address */
};

/* Whether a connection publishes. Of its channels, the highest value counts. */
enum lq_publishes {
    LQ_PUBLISHES_UNKNOWN, /* the broker has no such statistics */
    LQ_PUBLISHES_NOT,
    LQ_PUBLISHES_CONFIRMED, /* or in transactions */
    LQ_PUBLISHES_UNCONFIRMED
};

/* A connection that is to be closed. */
struct lq_closing {
    const char *name;         /* in the API */
    const char *text;         /* "connection 'shop' of user 'app' from ..." */
    const char *user;         /* "?" if the API no longer shows it */
    const char *client;       /* of lq_client_of() */
    const char *queues;       /* all that it consumes, as text */
    struct lq_replaced *item; /* the first queue that it is closed for */
    const char *label;        /* the client's name for it, or else `name` */
    enum lq_publishes publishes;
};

/* The consumers of a vhost, and the connections to close among theirs. */
struct lq_consumers {
    struct lq_array listed;   /* struct lq_listed_consumer */
    struct lq_array closings; /* struct lq_closing * */
    struct lq_map by_name;    /* the same */
    struct lq_map
        unconnected; /* set of queues: a consumer shows no connection */
    bool is_known;   /* the API has answered with a list */
    uint64_t
        details_due; /* lq_now_millis() by which it shows their connections */
};

/*
 * Lists the consumers of the session's vhost, without `closings`. The API shows
 * a consumer some seconds after it has attached. Returns as
 * lq_management_get().
 */
enum lq_status lq_consumers_list(struct lq_session *session,
                                 struct lq_consumers *out) LQ_CHECK;

/* Whether a queue has a single active consumer. */
bool lq_is_single_active(const struct lq_queue *queue);

/* How many of the listed consumers are those of a queue. */
uint64_t lq_consumers_of(const struct lq_consumers *consumers,
                         const char *queue);

/*
 * Finds the connections that consume `queues`, which has a struct lq_replaced
 * for each name, and whether they publish. LQ_REFUSED, with all reasons, if the
 * user may not close one, if that would lose messages, or if a consumer is
 * known to be unable to return.
 */
enum lq_status lq_closings_find(struct lq_session *session,
                                const struct lq_map *queues,
                                struct lq_consumers *consumers) LQ_CHECK;

/*
 * Reads "/api/LIST/NAME"; `*out` is NULL if the API does not show it. Returns
 * as lq_management_get(), and so do the next four.
 */
enum lq_status lq_ask_about(struct lq_session *session, const char *list,
                            const char *name, json_t **out) LQ_CHECK;

/* Reads the vhost's connections; `query` may be "", and `*out` may be NULL. */
enum lq_status lq_connections_list(struct lq_session *session,
                                   const char *query, json_t **out) LQ_CHECK;

/*
 * Reads a connection that another answer has named. The API may show it only
 * with the next statistics, so this asks for it and for the list, up to `until`
 * of lq_now_millis(), and at least once. `*out` is NULL if neither has it.
 */
enum lq_status lq_connection_find(struct lq_session *session, const char *name,
                                  uint64_t until, json_t **out) LQ_CHECK;

/*
 * Whether the statistics show that each consumer of a queue has work: a full
 * prefetch or, if the queue `shrinks`, any unacknowledged message.
 */
enum lq_status lq_consumers_have_work(struct lq_session *session,
                                      const char *queue, bool shrinks,
                                      bool *out) LQ_CHECK;

/* Whether the last 30 s of statistics show a use of the default exchange. */
enum lq_status lq_default_exchange_is_used(struct lq_session *session,
                                           bool *out) LQ_CHECK;

/* A hash of what a connection keeps when its client connects again. */
const char *lq_client_of(const json_t *connection, struct lq_arena *arena);

/*
 * Whether a connection that no review has named can be closed without loss: it
 * acknowledges what it consumes, and no backlog goes with it.
 */
enum lq_status lq_closing_is_safe(struct lq_session *session,
                                  const char *connection, bool *out) LQ_CHECK;

#endif
