/* Calls the hooks of a run, each of which may be NULL. */
#ifndef LQ_BASE_HOOKS_H
#define LQ_BASE_HOOKS_H

#include "lilyq.h"

#include <stdbool.h>

/* Whether the caller wants the run to end. */
static inline bool lq_hooks_stop(const struct lilyq_hooks *hooks)
{
    return hooks->stop && hooks->stop(hooks->data);
}

/* Tells the caller how far the run has come. */
static inline void lq_hooks_progress(const struct lilyq_hooks *hooks,
                                     size_t done, size_t total)
{
    if (hooks->progress) {
        hooks->progress(hooks->data, done, total);
    }
}

/* Tells the caller what the run is doing; `text` is printable. */
static inline void lq_hooks_notice(const struct lilyq_hooks *hooks,
                                   const char *text)
{
    if (hooks->notice) {
        hooks->notice(hooks->data, text);
    }
}

#endif
