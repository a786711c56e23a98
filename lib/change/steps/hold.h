/*
 * Runs the user's command that holds publishers while a queue or exchange is
 * missing. The command holds them from its first line of output until its input
 * ends, so it also releases them if this process is killed. It is never sent a
 * signal, since that could end it before it has released them.
 */
#ifndef LQ_STEPS_HOLD_H
#define LQ_STEPS_HOLD_H

#include "messages/transfer/session.h"

#include <stdio.h>
#include <sys/types.h>

/* The refusal for a queue that gets a message although the hold is on. */
#define LQ_NOT_HELD_TEXT                                                       \
    "queue '%s' got a message by name during the hold: make the command of "   \
    "'--hold-publishers' hold that publisher too, or stop it"

/* The error for a queue that cannot be declared before the hold ends. */
#define LQ_MISSING_TEXT                                                        \
    "queue '%s' is missing, so what is sent to it by name is lost: stop its "  \
    "publishers until it is declared"

enum lq_hold_state {
    LQ_HOLD_OFF,
    LQ_HOLD_STARTING, /* the command has not printed its line yet */
    LQ_HOLD_ON,
    LQ_HOLD_RELEASING /* its input is closed */
};

/* A refusal that is about the command leaves the state LQ_HOLD_OFF. */
struct lq_hold {
    /* Set by the caller, who zeroes the rest. NULL: there is none. */
    const char *command;
    enum lq_hold_state state;
    uint64_t since; /* lq_now_millis() when it entered that state */
    /*
     * Set by the caller from a deletion until the declaration. The hold is not
     * released meanwhile: after a failure, the rollback takes it over.
     */
    bool covers_gap;
    /* Private. */
    pid_t pid; /* 0: it has ended, or is no longer waited for */
    int input;
    /* Files without a name: unlike pipes, they need no reader. */
    FILE *output;
    FILE *errors;
    uint64_t asked_at; /* when the broker was last asked about alarms */
    bool is_alarm;     /* its answer, since the command has started */
    /* The session's hooks during lq_hold_defer_stop(), and before; or NULL. */
    struct lilyq_hooks unstoppable;
    const struct lilyq_hooks *hooks;
};

/* Starts the command, and does not wait. The state must be LQ_HOLD_OFF. */
enum lq_status lq_hold_start(struct lq_hold *hold,
                             struct lq_session *session) LQ_CHECK;

/*
 * Advances the state without waiting: to LQ_HOLD_ON at the command's first
 * line, and to LQ_HOLD_OFF once it has ended and the broker has no alarm.
 * Refuses if the command fails or takes too long for either, and if the command
 * or its alarm ends during the hold.
 */
enum lq_status lq_hold_poll(struct lq_hold *hold,
                            struct lq_session *session) LQ_CHECK;

/* Closes the input of a command that starts or holds, and does not wait. */
void lq_hold_release(struct lq_hold *hold);

/* Starts the command unless it runs, and waits until it holds. */
enum lq_status lq_hold_begin(struct lq_hold *hold,
                             struct lq_session *session) LQ_CHECK;

/*
 * Releases if need be, and waits for LQ_HOLD_OFF, even after a stop. Neither
 * function ends a hold that `covers_gap`.
 */
enum lq_status lq_hold_end(struct lq_hold *hold,
                           struct lq_session *session) LQ_CHECK;

/* Has the session ignore a stop until lq_hold_end() returns. */
void lq_hold_defer_stop(struct lq_hold *hold, struct lq_session *session);

/*
 * Whether the broker has an alarm, so that no message can be moved. False
 * without a management API.
 */
enum lq_status lq_hold_is_alarm(struct lq_session *session, bool *out) LQ_CHECK;

#endif
