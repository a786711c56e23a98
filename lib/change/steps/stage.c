#include "change/steps/stage.h"

enum lq_status lq_count_stage(const struct lq_stage *stage, lq_pick_fn *pick,
                              struct lq_queue_stats **out)
{
    struct lq_session *const session = stage->execution->session;
    struct lq_arena *const arena = session->diags->arena;
    const char **const queues =
        lq_alloc_array(arena, stage->count + 1, sizeof(*queues));

    *out = lq_alloc_array(arena, stage->count + 1, sizeof(**out));
    if (!queues || !*out) {
        return LQ_NOMEM;
    }
    for (size_t i = 0; i < stage->count; ++i) {
        queues[i] = pick(stage, i);
    }
    return lq_queue_stats_read_all(session, queues, stage->count, *out);
}
