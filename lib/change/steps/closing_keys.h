/*
 * What the run after a kill must know about the connections of a handover. It
 * is stored before the closing, as keys that bind a temporary queue to its
 * transfer exchange. The keys change no route, and go with the queue.
 */
#ifndef LQ_STEPS_CLOSING_KEYS_H
#define LQ_STEPS_CLOSING_KEYS_H

#include "messages/transfer/session.h"

struct lq_closed;
struct lq_stage;

/*
 * Stores the queues of the switch, the client and the user of each struct
 * lq_closing *, and how many consumers each queue of the stage has. If the
 * deletion `cancels` the consumers before their connections are closed, it
 * stores the connections' names too.
 */
enum lq_status lq_closing_keys_write(const struct lq_stage *stage,
                                     const struct lq_array *closings,
                                     bool cancels) LQ_CHECK;

/*
 * Gives the queues of a handover the counts of an earlier run, and the handover
 * the clients. Any later connection of a client may have met a missing queue.
 */
void lq_closing_keys_read(const struct lq_stage *all);

/* Adds a user to `closed`, once. The list is in the arena of its clients. */
void lq_closed_add_user(struct lq_closed *closed, const char *user);

/*
 * Adds the clients and users that the keys of a temporary queue name to
 * `closed`. The keys of releases before 0.9.0 name no user.
 */
void lq_clients_read(const struct lq_live *live, const char *temporary,
                     struct lq_closed *closed);

/*
 * Maps the name of each struct lq_replaced * that an earlier run has begun to
 * switch to a text, which is the same for the queues of one switch.
 */
struct lq_map lq_switch_keys_read(const struct lq_live *live,
                                  const struct lq_array *replaced,
                                  struct lq_arena *arena);

/*
 * Adds to `out` the API's json_t * of each connection that the keys of a
 * temporary queue name, and that is still open. Returns as lq_management_get().
 */
enum lq_status lq_cancelled_find(struct lq_session *session,
                                 const char *temporary,
                                 struct lq_array *out) LQ_CHECK;

#endif
