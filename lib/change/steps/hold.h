/*
 * Runs the user's command that holds publishers while a queue or exchange is
 * missing. The command holds them from its first line of output until its input
 * ends, so it also releases them if this process is killed. It is never sent a
 * signal, since that could end it before it has released them. For the same
 * reason it runs in a session of its own, which Ctrl-C does not reach.
 *
 * An object counts as missing if lilyq has deleted it, or may have, and has not
 * declared it again.
 */
#ifndef LQ_STEPS_HOLD_H
#define LQ_STEPS_HOLD_H

#include "messages/transfer/delete.h"

#include <stdio.h>
#include <sys/types.h>

enum lq_hold_state {
    LQ_HOLD_OFF,
    LQ_HOLD_STARTING, /* the command has not printed its line yet */
    LQ_HOLD_ON,
    LQ_HOLD_RELEASING /* its input is closed */
};

/* A queue or exchange that lilyq has deleted, and has not declared again. */
struct lq_missing {
    const char *name;
    bool is_exchange; /* it counts as missing until it has its bindings */
};

/* A refusal that is about the command leaves the state LQ_HOLD_OFF. */
struct lq_hold {
    /* Set by the caller, who zeroes the rest. NULL: there is none. */
    const char *command;
    enum lq_hold_state state;
    uint64_t since; /* lq_now_millis() when it entered that state */
    /*
     * struct lq_missing. The hold is not released while it has any: after a
     * failure, the rollback takes the hold over.
     */
    struct lq_array missing;
    /* lq_now_millis() from which its new queues would survive a crash. */
    uint64_t saved_at;
    unsigned failures; /* of the command */
    bool is_alarm;     /* the broker has one, since the command has started */
    bool was_alarm;    /* during any hold of the run */
    /* Private. */
    pid_t pid; /* 0: it has ended, or is no longer waited for */
    int input;
    /* Files without a name: unlike pipes, they need no reader. */
    FILE *output;
    FILE *errors;
    uint64_t asked_at; /* when the broker was last asked about alarms */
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

/*
 * Closes the input of a command that starts, or that holds while nothing is
 * missing. Does not wait.
 */
void lq_hold_release(struct lq_hold *hold);

/*
 * Empties `missing`, so that the hold can end. Refuses, with one error that
 * names the objects, if there were any.
 */
enum lq_status lq_hold_give_up(struct lq_hold *hold,
                               struct lq_session *session);

/* Adds an object to `missing` of a hold that is on, or takes it out. */
void lq_hold_note(struct lq_hold *hold, struct lq_missing object,
                  bool is_missing, struct lq_arena *arena);

/* As lq_hold_poll(), and takes the queues that exist by now out of `missing`.
 */
enum lq_status lq_hold_find_declared(struct lq_hold *hold,
                                     struct lq_session *session) LQ_CHECK;

/*
 * As lq_deletions_take(), but refuses if the hold ends before or meanwhile, and
 * notes what stays missing. A replacement that is `unverified` counts as
 * missing, so that a rollback can renew it within the hold. Without a command,
 * it only replaces.
 */
enum lq_status lq_hold_replace(struct lq_hold *hold, struct lq_session *session,
                               struct lq_deletion *deletions, size_t count,
                               size_t together) LQ_CHECK;

/* Starts the command unless it runs, and waits until it holds. */
enum lq_status lq_hold_begin(struct lq_hold *hold,
                             struct lq_session *session) LQ_CHECK;

/*
 * Calls lq_hold_release() once `saved_at` has come, and waits until the release
 * is done, even after a stop.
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
