/* The applications that consume queues, as the management API shows them. */
#ifndef LQ_STEPS_CONSUMERS_H
#define LQ_STEPS_CONSUMERS_H

#include "transfer/session.h"

/* The refusal if the API lists too few consumers of a queue. */
#define LQ_UNLISTED_TEXT                                                       \
    "the management API does not show all consumers of queue '%s', so their "  \
    "connections cannot be closed: that needs the tag administrator, and a "   \
    "broker that collects metrics"

/* A consumer. Its texts are the broker's, and live in the session's arena. */
struct lq_listed_consumer {
    const char *queue;
    const char *connection;
    const char *channel;
};

/*
 * Lists the struct lq_listed_consumer of the session's vhost. The API shows a
 * consumer some seconds after it has attached. Returns as lq_management_get().
 */
enum lq_status lq_consumers_list(struct lq_session *session,
                                 struct lq_array *out) LQ_CHECK;

/* How many of the listed consumers are those of a queue. */
uint64_t lq_consumers_of(const struct lq_array *listed, const char *queue);

/*
 * Reads the API's object `name` of a `list` such as "channels". `*out` is NULL
 * if the API does not show it. Returns as lq_management_get().
 */
enum lq_status lq_consumers_ask(struct lq_session *session, const char *list,
                                const char *name, json_t **out) LQ_CHECK;

/* "connection 'shop' of user 'app' from 10.0.0.7:5100" for such an object. */
const char *lq_connection_text(const json_t *connection, const char *name,
                               struct lq_arena *arena);

#endif
