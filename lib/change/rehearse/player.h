/* Shared by post.c and play.c: both ends of a topology in one hand. */
#ifndef LQ_REHEARSE_PLAYER_H
#define LQ_REHEARSE_PLAYER_H

#include "broker/amqp/consumer.h"
#include "change/rehearse/part.h"
#include "change/rehearse/play.h"
#include "change/rehearse/pulse.h"
#include "messages/transfer/mover.h"

#define LQ_SLICE_MILLIS 20 /* of a wait for one of two links */

/* What a message is published for. */
enum lq_purpose {
    LQ_TO_BEGIN,  /* to reach the main queue */
    LQ_TO_RETRY,  /* to wait in a bucket */
    LQ_TO_FILL,   /* to take up room */
    LQ_TO_RETURN, /* to come back, as no queue wants it */
    LQ_TO_DIE,    /* to reach the DLQ */
    LQ_TO_REPLAY, /* to get back from there */
    LQ_TO_TELL    /* how long it takes */
};

struct lq_sending {
    enum lq_purpose purpose;
    struct lq_part *part;
    struct lq_target to;
    uint64_t tag; /* of the delivery that it replaces; 0: none */
    uint64_t at;  /* when: lq_now_millis() */
};

struct lq_player {
    const struct lq_rehearsal *rehearsal;
    const struct lq_connection *connection; /* for links that carry messages */
    struct lq_diags *diags;
    struct lq_arena scratch; /* of one message */
    struct lq_consumer *consumer;
    struct lq_mover mover;
    struct lq_arena outbox;   /* of the next, until all are published */
    struct lq_array messages; /* struct lq_message, of the last sendings */
    size_t unconfirmed;       /* sendings without an outcome */
    struct lq_part *parts;    /* parallel to the proofs */
    size_t open;              /* parts with something still to happen */
    struct lq_part **order;   /* in which they begin */
    size_t begun;             /* so far */
    size_t arrived;           /* of these, all before the first that has not */
    struct lq_array sendings; /* struct lq_sending, by the mover's index */
    struct lq_array sources;  /* queues that are consumed, by the consumer's
                                 tag */
    struct lq_pulse pulse;
    enum lq_status status; /* the first failure sticks */
};

/* post.c */

void lq_player_fail(struct lq_player *player, enum lq_status status);

/* Something is to happen to a part within that time, or the tolerance. */
void lq_player_open(struct lq_player *player, struct lq_part *part,
                    uint64_t millis);

/* Closes a part if nothing is left to happen. */
void lq_player_settle(struct lq_player *player, struct lq_part *part);

/* The message of a part is lost, and cannot become a dead letter. */
void lq_player_lose(struct lq_player *player, struct lq_part *part);

/* The part about the dead letters of the same logical queue. */
struct lq_part *lq_letters_of(struct lq_part *part);

/* Starts the mover. The caller ends with lq_player_disconnect() in any case. */
enum lq_status lq_player_connect(struct lq_player *player) LQ_CHECK;
void lq_player_disconnect(struct lq_player *player);

/* Queues a message for lq_player_hear() to publish; `sending` says why. */
void lq_player_publish(struct lq_player *player,
                       const struct lq_message *message,
                       struct lq_sending sending);

/* Publishes a new message of a part. */
void lq_player_send(struct lq_player *player, struct lq_part *part,
                    struct lq_target to, enum lq_purpose purpose);

/* Sends a message that has no reason to wait, when it is time for one. */
void lq_player_tell(struct lq_player *player, uint64_t now);

/* Fills the queue of a part, which has `held` messages, until it is full. */
void lq_player_fill(struct lq_player *player, struct lq_part *part, size_t room,
                    size_t held);

/* A message that took up room, or should have, is in the queue no more. */
void lq_player_take_filler(struct lq_player *player, struct lq_part *part);

/* Waits for outcomes until `until`, and takes all that are there. */
void lq_player_hear(struct lq_player *player, uint64_t until);

#endif
