/* What the name of a queue says about its purpose. */
#ifndef LQ_GRAPH_NAMING_H
#define LQ_GRAPH_NAMING_H

#include "core/base/map.h"

/* A set of bits. */
enum lq_name_hint {
    LQ_HINT_RETRY = 1 << 0,   /* "retry", "backoff", ... */
    LQ_HINT_DELAY = 1 << 1,   /* "delay", "wait", ... */
    LQ_HINT_LEVEL = 1 << 2,   /* a delay level of Celery or NServiceBus */
    LQ_HINT_DLQ = 1 << 3,     /* "dlq", "dead", a framework's default name */
    LQ_HINT_FAILURE = 1 << 4, /* "error", "failed": may also name an event */
    LQ_HINT_WAITING = LQ_HINT_RETRY | LQ_HINT_DELAY | LQ_HINT_LEVEL,
    LQ_HINT_DEAD = LQ_HINT_DLQ | LQ_HINT_FAILURE
};

/* Looks at whole words, in any case: "deadline" and "waitlist" give no hint. */
unsigned lq_name_hints(const char *name);

/* Whether a whole word of a name is `word`, which is in lower case. */
bool lq_name_has_word(const char *name, const char *word);

/*
 * Returns the value in `queues` of the queue that a dead-letter queue is named
 * after, such as "orders" for "orders_error" or "dead_letters:orders", or NULL.
 */
void *lq_name_origin(const struct lq_map *queues, const char *name);

/* Whether a name matches a pattern in which '*' is any text. */
bool lq_name_is_like(const char *name, const char *pattern);

#endif
