/* How long a quorum queue takes by itself, in milliseconds. */
#ifndef LQ_TRANSFER_QUORUM_TIMING_H
#define LQ_TRANSFER_QUORUM_TIMING_H

#include <stdint.h>

/* Until its totals show a change: its tick of 5 s, and a margin. */
#define LQ_QUORUM_LAG_MILLIS UINT64_C(6000)

/* Until it has retried a held dead letter, which takes 3 to 6 minutes. */
#define LQ_HELD_LETTER_MILLIS UINT64_C(420000)

#endif
