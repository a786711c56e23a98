#include "migrate/purpose.h"

#include "base/text.h"
#include "graph/graph.h"
#include "live/planned.h"
#include "model/names.h"

/* Names the type that the virtual host gives to a queue without one. */
static void set_type(struct lq_queue *queue, const char *type,
                     struct lq_arena *arena)
{
    if (type && !lq_str_equal(type, "classic") && queue->durable &&
        !queue->auto_delete) {
        (void)lq_planned_set_type(queue, type, arena);
    }
}

/* Whether all messages of the old queue, and of the new, go on by themselves.
 */
static bool drains(const struct lq_queue_node *old, const struct lq_queue *new,
                   const struct lq_policies *policies, struct lq_arena *arena)
{
    const struct lq_queue_facts facts =
        lq_facts_of_planned(new, policies, arena);

    return old && old->purpose == LQ_PURPOSE_WAITING && old->ttl >= 0 &&
           old->out && lq_setting_of(&facts, "x-message-ttl").number >= 0 &&
           lq_setting_of(&facts, "x-dead-letter-exchange").text;
}

/* An unfinished migration has changed the graph, so its choice holds. */
static enum lq_role role_of(const struct lq_queue *queue,
                            const struct lq_queue_graph *graph,
                            const struct lq_policies *policies)
{
    const struct lq_queue_node *const old = lq_graph_node(graph, queue->name);
    const struct lq_live_queue *const temporary =
        lq_live_queue(graph->live, lq_name_join(graph->arena, queue->name,
                                                LQ_TEMPORARY_SUFFIX));

    if (temporary
            ? lq_live_argument(&temporary->arguments, "x-message-ttl") != NULL
            : drains(old, queue, policies, graph->arena)) {
        return LQ_ROLE_RETRY;
    }
    return old && old->purpose == LQ_PURPOSE_DLQ ? LQ_ROLE_DEAD_LETTER
                                                 : LQ_ROLE_MAIN;
}

const struct lq_topology *
lq_migration_resolve(const struct lq_migration_input *input,
                     struct lq_arena *arena)
{
    const struct lq_topology *const plan = input->plan;
    struct lq_topology *out = NULL;
    struct lq_queue *queues = NULL;
    struct lq_queue_graph graph;

    if (!plan->entries || input->rollback) {
        return plan;
    }
    out = lq_alloc(arena, sizeof(*out));
    queues = lq_alloc_array(arena, plan->queue_count, sizeof(*queues));
    lq_arena_note(arena, lq_queue_graph_build(
                             input->live,
                             input->policies ? input->policies->matcher : NULL,
                             arena, &graph));
    if (arena->failed) {
        return plan;
    }
    for (size_t i = 0; i < plan->queue_count; ++i) {
        queues[i] = plan->queues[i];
        if (!LQ_FROM_ENTRY(&queues[i])) {
            set_type(&queues[i], input->live->default_queue_type, arena);
            queues[i].role = role_of(&queues[i], &graph, input->policies);
        }
    }
    *out = *plan;
    out->queues = queues;
    return out;
}
