#include "dlq/routing.h"

#include "base/text.h"
#include "model/names.h"
#include "policy/pcre.h"

#include <string.h>

struct lq_short_text lq_short_text_of(struct lq_bytes bytes)
{
    struct lq_short_text out = {""};

    if (bytes.length > 0) {
        memcpy(out.text, bytes.at,
               bytes.length < UINT8_MAX ? bytes.length : UINT8_MAX);
    }
    return out;
}

enum lq_status lq_routing_open(const struct lq_session *session,
                               const struct lq_queue_graph **out)
{
    struct lq_arena *const arena = session->diags->arena;
    struct lq_queue_graph *graph = NULL;
    struct lq_pcre *pcre = NULL;
    enum lq_status status = LQ_OK;

    *out = NULL;
    if (!session->surveyed) {
        return LQ_OK;
    }
    graph = lq_alloc(arena, sizeof(*graph));
    status = graph ? lq_pcre_open(arena, &pcre) : LQ_NOMEM;
    if (status == LQ_OK) {
        const struct lq_matcher matcher = lq_pcre_matcher(pcre);

        status = lq_queue_graph_build(&session->live, &matcher, arena, graph);
    }
    lq_pcre_close(pcre);
    *out = status == LQ_OK ? graph : NULL;
    return status;
}

bool lq_routing_reaches_only(const struct lq_queue_graph *graph,
                             const char *exchange, const char *key,
                             const char *queue)
{
    struct lq_routing routing;

    if (!*exchange || !graph) {
        return !*exchange && lq_str_equal(key, queue);
    }
    routing = lq_router_route(graph->router, exchange, LQ_EXACT_KEY(key));
    return !routing.partial && routing.count == 1 && routing.items[0].certain &&
           lq_str_equal(routing.items[0].queue->name, queue);
}

static struct lq_bytes find_queue(const struct lq_queue_graph *graph,
                                  const char *dlq,
                                  const struct lq_origin *origin)
{
    const struct lq_short_text exchange = lq_short_text_of(origin->exchange);
    const struct lq_short_text key = lq_short_text_of(origin->routing_key);
    const struct lq_routing routing =
        lq_router_route(graph->router, exchange.text, LQ_EXACT_KEY(key.text));
    const struct lq_queue_node *const named =
        lq_name_origin(&graph->index, dlq);

    for (size_t i = 0; i < routing.count; ++i) {
        const struct lq_live_queue *const queue = routing.items[i].queue;

        if (named ? queue == named->queue
                  : routing.count == 1 && !routing.partial) {
            return lq_bytes_of(queue->name);
        }
    }
    return origin->queue;
}

static bool has_lily_headers(const struct lq_letter *letter)
{
    return letter->event_id.length > 0 || letter->code.length > 0 ||
           letter->attempt > 0;
}

void lq_routing_complete(const struct lq_queue_graph *graph, const char *dlq,
                         struct lq_letter *letter)
{
    struct lq_origin *const origin = &letter->origin;
    size_t length = 0;

    if (origin->queue.length > 0) {
        return;
    }
    if (!origin->has_route) {
        if (has_lily_headers(letter) &&
            lq_name_ends(dlq, LQ_DEAD_LETTER_QUEUE_SUFFIX, &length)) {
            origin->queue = (struct lq_bytes){(const uint8_t *)dlq, length};
        }
    } else if (origin->exchange.length == 0) {
        origin->queue = origin->routing_key;
    } else if (graph) {
        origin->queue = find_queue(graph, dlq, origin);
    }
}
