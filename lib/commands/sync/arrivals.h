/* Refuses a sync that replaces the key by which a queue gets its messages. */
#ifndef LQ_SYNC_ARRIVALS_H
#define LQ_SYNC_ARRIVALS_H

#include "change/loss/loss.h"
#include "messages/transfer/session.h"

/* The bindings that a change adds. */
struct lq_new_bindings {
    struct lq_array queues; /* const char *: the main queues that get one */
    struct lq_map routes;   /* set of their lq_route_id() */
};

/*
 * Adds an error for each of those queues whose messages come only by bindings
 * that the change takes away, or may if the broker has no rates. The set
 * `refused` gets their present names. Returns as a session does.
 */
enum lq_status lq_refuse_keys_in_use(struct lq_session *session,
                                     const struct lq_vhost_change *change,
                                     const struct lq_new_bindings *added,
                                     struct lq_map *refused) LQ_CHECK;

#endif
