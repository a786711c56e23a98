#include "commands/diff/counts.h"

#include "broker/read/source.h"
#include "broker/read/status.h"
#include "compare/findings/compare.h"
#include "compare/findings/verdict.h"
#include "core/base/quantity.h"
#include "core/base/text.h"
#include "core/routing/graph.h"
#include "messages/transfer/depth.h"

/* A request for one queue takes a broker as long as this many rows of a list.
 */
#define ROWS_PER_REQUEST 10
/* Limits the round trips to a distant broker. */
#define MOST_QUEUES 64
/* How long the answers to requests that were sent together are awaited. */
#define EARLY_MILLIS 5000

/* The queues to count. */
struct counting {
    struct lq_client *client;
    struct lq_live *live;
    struct lq_array names; /* const char *, of queues that `live` has */
    struct lq_map listed;  /* the same as a set */
    bool is_few;           /* so that each is asked alone */
};

static void add_queue(struct counting *job, const char *name)
{
    if (lq_live_queue(job->live, name) && !lq_map_get(&job->listed, name)) {
        lq_map_keep(&job->listed, name, job);
        lq_array_add(&job->names, &name, job->live->arena);
    }
}

/*
 * Adds each queue whose dead letters may need a binding that is left over: they
 * reach a listed queue, keep their own keys, or may pass `exchange_bindings`.
 */
static void add_dead_letter_sources(struct counting *job,
                                    bool exchange_bindings)
{
    struct lq_queue_graph graph;

    if (lq_queue_graph_build(job->live, job->live->arena, &graph) != LQ_OK) {
        lq_arena_note(job->live->arena, LQ_NOMEM);
        return;
    }
    for (size_t i = 0; i < graph.count; ++i) {
        const struct lq_queue_node *const node = &graph.nodes[i];

        if (node->exchange && (exchange_bindings || !node->key)) {
            add_queue(job, node->queue->name);
        }
    }
    for (size_t i = 0; i < job->names.count; ++i) {
        for (const struct lq_queue_edge *at =
                 lq_graph_node(&graph, lq_array_pointer(&job->names, i))->in;
             at; at = at->next_in) {
            add_queue(job, at->from->queue->name);
        }
    }
}

/* Lists the queues on whose counts findings, notes and deletions depend. */
static void choose(struct counting *job, const struct lq_topology *plan,
                   const struct lq_diff *diff)
{
    bool exchange_bindings = false;

    for (size_t i = 0; i < diff->findings.count; ++i) {
        const struct lq_finding *const at = lq_diff_at(diff, i);

        if ((at->evidence & LQ_IS_UNDEFINED) &&
            at->verdict == LQ_VERDICT_NEIGHBOUR) {
            continue;
        }
        exchange_bindings |= at->binding && at->to_exchange;
        if (at->resource == LQ_QUEUE || at->binding) {
            add_queue(job,
                      lq_finding_is_rename(at) ? at->actual.text : at->name);
        }
    }
    if (diff->counts[LILYQ_UNEXPECTED] > 0) {
        add_dead_letter_sources(job, exchange_bindings);
    }
    for (size_t i = 0; i < plan->queue_count; ++i) {
        if (lq_queue_may_be_noted(&plan->queues[i], job->live)) {
            add_queue(job, plan->queues[i].name);
        }
    }
}

/* Counts one queue. `path` asks for its totals, and may have been sent early.
 * LQ_REFUSED also if the answers have no count of messages.
 */
static enum lq_status count_queue(const struct counting *job, const char *name,
                                  const char *path)
{
    struct lq_management *const management = job->client->management;
    struct lq_live_queue *const queue = lq_live_queue(job->live, name);
    struct lq_count consumers = {.known = true};
    struct lq_response early;
    json_t *answer = NULL;
    enum lq_status status = LQ_OK;

    if (lq_management_receive(management, path, &early) &&
        early.status == 200) {
        answer = lq_response_try(&early, job->live->arena);
    } else {
        status =
            lq_management_json(management, path, LQ_JSON_REQUIRED, &answer);
    }
    if (status != LQ_OK || !queue) {
        return status;
    }
    struct lq_queue_totals totals = lq_totals_in(answer);
    /* RabbitMQ 3.10 has only statistics for a single queue */
    queue->count_lags = !totals.messages.known;
    /* the sums have shown which queues have no consumer */
    if (queue->count_lags || queue->consumed ||
        !lq_live_has(job->live, LQ_LIVE_HAS_SUMS)) {
        const json_t *report = NULL;

        status = lq_live_ask_report(management, job->live, name, &report);
        consumers = lq_count_in(report, "consumers");
        totals = totals.messages.known ? totals : lq_totals_in(report);
    }
    lq_totals_apply(&totals, queue);
    queue->consumers = consumers.value;
    queue->counted = consumers.known;
    return status == LQ_OK && !totals.messages.known ? LQ_REFUSED : status;
}

static enum lq_status count_chosen(const struct counting *job)
{
    const struct lq_client *const client = job->client;
    struct lq_arena *const arena = job->live->arena;
    const char *const *const names = job->names.items;
    enum lq_status status =
        lq_live_ask_unlisted(client->management, client->diags, job->live);

    for (size_t first = 0; status == LQ_OK && first < job->names.count;
         first += LQ_EARLY_REQUESTS) {
        const size_t count =
            (size_t)lq_min(job->names.count - first, LQ_EARLY_REQUESTS);
        const char *paths[LQ_EARLY_REQUESTS] = {NULL};

        for (size_t i = 0; i < count; ++i) {
            paths[i] = lq_totals_path(client->vhost, names[first + i], arena);
        }
        lq_management_send(client->management, paths, count, EARLY_MILLIS);
        for (size_t i = 0; status == LQ_OK && i < count; ++i) {
            status = count_queue(job, names[first + i], paths[i]);
        }
    }
    return status;
}

static enum lq_status count_queues(void *data)
{
    const struct counting *const job = data;
    struct lq_management *const management = job->client->management;
    struct lq_diags *const diags = job->client->diags;
    const struct lq_diags before = *diags;
    enum lq_status status = job->is_few ? count_chosen(job) : LQ_REFUSED;

    if (status == LQ_OK) {
        job->live->parts |= LQ_LIVE_HAS_FIGURES;
    }
    if (status != LQ_REFUSED) {
        return status;
    }
    /* a proxy may pass only the lists, or a queue is new or has just gone */
    lq_diags_rewind(diags, &before);
    status = lq_live_count(management, diags, job->live);
    return status == LQ_OK && lq_live_has(job->live, LQ_LIVE_HAS_FIGURES)
               ? lq_totals_update_live(management, diags, job->live)
               : status;
}

enum lq_status lq_diff_count(struct lq_client *client,
                             const struct lq_topology *plan,
                             const struct lq_diff *diff, struct lq_live *live)
{
    struct counting job = {client, live,
                           .names.item_size = sizeof(const char *),
                           .listed.arena = live->arena};

    if (diff) {
        choose(&job, plan, diff);
        job.is_few = job.names.count <=
                     lq_min(MOST_QUEUES, live->queues.count / ROWS_PER_REQUEST);
    }
    return lq_persist(&client->route, client->hooks, client->diags,
                      count_queues, &job);
}
