#include "change/loss/readers.h"

#include "compare/findings/neighbours.h"
#include "core/base/text.h"
#include "core/model/removal.h"
#include "core/routing/worker.h"

static bool leads_to(const struct lq_queue_node *node, const char *queue)
{
    for (const struct lq_queue_edge *edge = node->out; edge;
         edge = edge->next_out) {
        if (lq_str_equal(edge->to->queue->name, queue)) {
            return true;
        }
    }
    return false;
}

/* Whether a queue delays the retries of a queue of the files. */
static bool returns_to_files(const struct lq_topology *plan,
                             const struct lq_queue_node *node)
{
    for (const struct lq_queue_edge *edge = node->out; edge;
         edge = edge->next_out) {
        if (lq_managed_queue(plan, edge->to->queue->name)) {
            return node->purpose == LQ_PURPOSE_WAITING;
        }
    }
    return false;
}

/*
 * Lists each const struct lq_queue_edge * that a queue of the files loses,
 * while both ends stay. The copy of a retry is no loss: its end corrects LQ003.
 */
static struct lq_array list_cut_edges(const struct lq_vhost_change *change)
{
    const struct lq_queue_graph *const before = change->states.items;
    const struct lq_queue_graph *const after =
        &before[change->states.count - 1];
    struct lq_array edges = {.item_size = sizeof(void *)};

    for (size_t i = 0; i < before->count; ++i) {
        const char *const name = before->nodes[i].queue->name;
        const char *const new_name = lq_waiting_in(change, name)->new_name;
        const struct lq_queue_node *const will =
            lq_graph_node(after, new_name ? new_name : name);

        if (!will) {
            continue;
        }
        for (const struct lq_queue_edge *edge = before->nodes[i].out; edge;
             edge = edge->next_out) {
            const char *const target = edge->to->queue->name;

            if (!lq_graph_node(after, target) || leads_to(will, target)) {
                continue;
            }
            /* these search the plan, so only a cut edge is worth it */
            if (lq_managed_queue(change->plan, will->queue->name) &&
                !returns_to_files(change->plan, edge->from)) {
                lq_array_add(&edges, &edge, change->arena);
            }
        }
    }
    return edges;
}

/* AMQP counts the present consumers, but may deny another team's queue. */
static enum lq_status has_consumers(struct lq_session *session,
                                    const struct lq_queue_node *node, bool *out)
{
    struct lq_answer *answer = NULL;
    enum lq_status status = lq_connect_to_count(session);

    *out = lq_node_is_consumed(node);
    if (status == LQ_OK && session->control) {
        status = lq_declare_passively(session, &node->queue->name, 1, 1,
                                      session->diags->arena, &answer);
    }
    if (status == LQ_OK && answer && answer->kind == LQ_DONE &&
        !answer->uncounted) {
        *out = answer->consumers > 0;
    }
    return status;
}

enum lq_status lq_refuse_cut_readers(struct lq_session *session,
                                     const struct lq_vhost_change *change)
{
    const struct lq_queue_graph *const before = change->states.items;
    const struct lq_topology *const plan = change->plan;

    if (!plan || change->is_rechecked) {
        return LQ_OK;
    }
    const struct lq_array edges = list_cut_edges(change);
    if (edges.count == 0) {
        return LQ_OK;
    }
    const struct lq_map neighbours = lq_neighbour_queues(plan, before->live);
    struct lq_map asked = {.arena = change->arena};

    for (size_t i = 0; i < edges.count; ++i) {
        const struct lq_queue_edge *const edge = lq_array_pointer(&edges, i);
        const char *const name = edge->to->queue->name;
        bool is_consumed = false;

        if (!lq_map_get(&neighbours, name) ||
            lq_is_worker_queue(before->live, name) ||
            lq_queue_removal(plan, LQ_FORGET, before->live->vhost, name)) {
            continue;
        }
        if (lq_map_keep(&asked, name, edge) != edge) {
            continue; /* one error for each queue */
        }
        const enum lq_status status =
            has_consumers(session, edge->to, &is_consumed);
        if (status != LQ_OK) {
            return status;
        }
        if (is_consumed) {
            lq_error(session->diags, NULL,
                     "queue '%s' has a consumer, and would no longer get what "
                     "expires or is rejected in queue '%s'",
                     name, edge->from->queue->name);
            lq_way_out(session->diags,
                       "keep that dead-letter route in the files");
            lq_way_out(
                session->diags,
                "if the consumer does not need these messages, add '%s' to %s",
                name, lq_removal_key(plan, LQ_FORGET));
        }
    }
    return LQ_OK;
}
