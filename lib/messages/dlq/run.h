/* What a run on dead letters does, and what it is called. */
#ifndef LQ_DLQ_RUN_H
#define LQ_DLQ_RUN_H

#include "core/model/topology.h"
#include "messages/dlq/journal.h"

enum lq_verb { LQ_VERB_REPLAY, LQ_VERB_DISCARD, LQ_VERB_RESTORE };

/*
 * A new run on the letters of an entry, with where they go; the broker is yet
 * to be filled in. Its id is a UUID of version 7, whose beginning is the time:
 * journals named after runs are in their order. Out of memory, which the arena
 * remembers, it is "".
 */
struct lq_run lq_run_new(enum lq_verb verb, const struct lq_logical *logical,
                         struct lq_arena *arena);

#endif
