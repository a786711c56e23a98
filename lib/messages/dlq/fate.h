/* What happened to a letter in a run, according to its journal. */
#ifndef LQ_DLQ_FATE_H
#define LQ_DLQ_FATE_H

enum lq_fate {
    LQ_FATE_WAITING,   /* nothing yet: it is where it was */
    LQ_FATE_INTENDED,  /* about to be moved; in doubt while nothing follows */
    LQ_FATE_CONFIRMED, /* the broker has it where it was to go, or for a
                          discard, no longer has it */
    LQ_FATE_RETURNED,  /* no queue wanted it; it is where it was, as are the
                          next two */
    LQ_FATE_NACKED,    /* there was no room for it */
    LQ_FATE_LEFT,      /* it was not published after all */
    LQ_FATE_DOUBTFUL, /* published, and neither confirmed nor refused: it may be
                         in both places */
    LQ_FATE_UNAUDITED, /* no fate of its own: the audit lacks the one before */
    LQ_FATE_SETTLED /* nor this: those confirmed so far have left their queue */
};

#endif
