#include "migrate/limits.h"

struct lq_queue_limits lq_limits_of_planned(const struct lq_queue *queue,
                                            const struct lq_policies *policies,
                                            struct lq_arena *arena)
{
    const struct lq_queue_facts facts =
        lq_facts_of_planned(queue, policies, arena);

    return lq_limits_of(&facts);
}

struct lq_queue_limits lq_limits_of_live(const struct lq_live_queue *queue,
                                         const struct lq_policies *policies,
                                         struct lq_arena *arena)
{
    const struct lq_queue_facts facts =
        lq_facts_of_live(queue, policies, arena);

    return lq_limits_of(&facts);
}
