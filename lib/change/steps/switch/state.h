/*
 * The states of a switch. The table in decide.c has the rules of each, and the
 * name that -v prints for it. The timings are at the top of that file.
 *
 * The trial is the wait for consumers on the new queues. If none come, the
 * switch takes the way back, which restores the former queues.
 */
#ifndef LQ_STEPS_SWITCH_STATE_H
#define LQ_STEPS_SWITCH_STATE_H

enum lq_switch_state {
    LQ_SWITCH_PENDING,
    LQ_SWITCH_UNBINDING,     /* the temporary queues get the bindings */
    LQ_SWITCH_DRAINING,      /* consumers empty the old queues */
    LQ_SWITCH_FEEDING,       /* idle consumers get the waiting messages */
    LQ_SWITCH_STARTING_HOLD, /* the user's command begins to hold publishers */
    LQ_SWITCH_HOLDING,       /* consumers take what came before the hold */
    LQ_SWITCH_WATCHING,      /* lilyq looks for messages by name */
    LQ_SWITCH_CLOSING,       /* the consumers' connections are closed */
    LQ_SWITCH_WATCHING_CLOSED, /* for queues that could not be watched before */
    LQ_SWITCH_DETACHING,       /* the broker drops the closed consumers */
    LQ_SWITCH_REPLACING,       /* old queues are deleted, and new declared */
    LQ_SWITCH_DECLARING,       /* the new queues are checked, and saved */
    LQ_SWITCH_ON_TRIAL,        /* each consumed queue must get a consumer */
    LQ_SWITCH_REFILLING,       /* the new queues get messages, then bindings */
    /* The way back after a failed trial: the same, with the former queues. */
    LQ_SWITCH_BACK_UNBINDING,
    LQ_SWITCH_BACK_HOLDING,
    LQ_SWITCH_BACK_CLOSING,
    LQ_SWITCH_BACK_DETACHING,
    LQ_SWITCH_BACK_REPLACING,
    LQ_SWITCH_BACK_DECLARING,
    /* The ends. After all but the first, the rollback refills the queues. */
    LQ_SWITCH_DONE,
    LQ_SWITCH_STOPPED,    /* after its trial was passed */
    LQ_SWITCH_GAVE_UP,    /* the former queues have stayed, or are back */
    LQ_SWITCH_BACK_FAILED /* a new queue stays, although its trial has failed */
};

#define LQ_SWITCH_STATE_COUNT (LQ_SWITCH_BACK_FAILED + 1)

#endif
