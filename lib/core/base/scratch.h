/* Memory for the temporary results of one computation. */
#ifndef LQ_BASE_SCRATCH_H
#define LQ_BASE_SCRATCH_H

#include "core/base/arena.h"

/*
 * An empty arena, which the caller frees with lq_arena_free(). If it runs out
 * of memory, `outer` fails too.
 */
static inline struct lq_arena lq_scratch_of(struct lq_arena *outer)
{
    return (struct lq_arena){
        .limit = outer->limit, .failed = outer->failed, .outer = outer};
}

#endif
