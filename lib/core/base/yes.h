#ifndef LQ_BASE_YES_H
#define LQ_BASE_YES_H

#include "core/base/text.h"

/* Whether the value of a key such as 'policies' says yes. It may be NULL. */
static inline bool lq_is_yes(const char *text)
{
    return text && (lq_str_equal(text, "yes") || lq_str_equal(text, "true"));
}

#endif
