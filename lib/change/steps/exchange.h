/*
 * A queue's transfer exchange, through which messages move to that queue alone
 * and keep their routing key. Deliveries name it, and clients such as Celery
 * publish to it again, so it stays as long as its queue does.
 *
 * It is a fanout exchange. One that a release before 0.4.0 declared is direct,
 * and stays so, with a binding for each key.
 */
#ifndef LQ_STEPS_EXCHANGE_H
#define LQ_STEPS_EXCHANGE_H

#include "core/base/bytes.h"
#include "messages/transfer/session.h"

/* Functions return the statuses of transfer/session.h. */
struct lq_transfer_exchange {
    struct lq_session *session;
    struct lq_exchange exchange;
    const char *queue;
    bool is_shared; /* it is declared anew, which ends the bindings of others */
    bool is_direct;
    struct lq_map keys; /* that were bound through this struct */
};

/* Sends nothing. The queue's name is borrowed. */
void lq_transfer_exchange_init(struct lq_transfer_exchange *exchange,
                               struct lq_session *session, const char *queue);

/* Makes a routing key lead to the queue, declaring the exchange if need be. */
enum lq_status lq_transfer_exchange_bind(struct lq_transfer_exchange *exchange,
                                         struct lq_bytes routing_key) LQ_CHECK;

/* The same in one round trip for exchanges that lack the key; "" for fanout. */
enum lq_status
lq_transfer_exchange_bind_all(struct lq_transfer_exchange *const *exchanges,
                              size_t count, const char *key) LQ_CHECK;

/* Gives a replaced queue the keys that it had when the session began. */
enum lq_status lq_transfer_exchange_rebind(struct lq_session *session,
                                           const char *queue) LQ_CHECK;

#endif
