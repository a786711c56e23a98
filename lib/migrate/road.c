#include "migrate/road.h"

#include "base/sha256.h"
#include "migrate/demand.h"
#include "model/names.h"

static enum lq_status ask(const struct lq_road *road, struct lq_request request)
{
    return lq_demand(road->session,
                     &(struct lq_demand){.requests = &request, .count = 1});
}

enum lq_status lq_road_open(struct lq_road *road, struct lq_session *session,
                            const char *queue)
{
    struct lq_arena *const arena = session->diags->arena;
    const struct lq_bytes name = lq_bytes_of(queue);
    char digest[LQ_SHA256_TEXT];

    /* the queue's name itself may be too long for a consumer to admit */
    lq_sha256(&name, 1, digest);
    *road = (struct lq_road){
        .session = session,
        .queue = queue,
        .exchange.name = lq_format(arena, LQ_ROAD_PREFIX "%.16s", digest)};
    lq_map_init(&road->keys, arena);
    return ask(road, (struct lq_request){LQ_DECLARE_EXCHANGE,
                                         {.exchange = &road->exchange}});
}

enum lq_status lq_road_take(struct lq_road *road, struct lq_bytes routing_key)
{
    struct lq_arena *const arena = road->session->diags->arena;
    const struct lq_arena_mark mark = lq_arena_mark(arena);
    const char *const key =
        lq_strndup(arena, routing_key.at ? (const char *)routing_key.at : "",
                   routing_key.length);
    const struct lq_binding binding = {.source = road->exchange.name,
                                       .destination = road->queue,
                                       .routing_key = key};

    if (lq_map_get(&road->keys, key)) {
        lq_arena_release(arena, &mark);
        return LQ_OK;
    }
    (void)lq_map_keep(&road->keys, key, road);
    return ask(road, (struct lq_request){LQ_BIND_QUEUE, {.binding = &binding}});
}

static enum lq_status take_away(struct lq_session *session,
                                const struct lq_exchange *exchange)
{
    const struct lq_request request = {LQ_DELETE_EXCHANGE,
                                       {.exchange = exchange}};

    return lq_demand(
        session,
        &(struct lq_demand){.requests = &request, .count = 1, .tidies = true});
}

enum lq_status lq_road_close(struct lq_road *road)
{
    return take_away(road->session, &road->exchange);
}

enum lq_status lq_road_sweep(struct lq_session *session)
{
    const struct lq_live_exchange *const *const live =
        session->live.exchanges.items;
    enum lq_status status = LQ_OK;

    for (size_t i = 0; i < session->live.exchanges.count && status == LQ_OK;
         ++i) {
        const struct lq_exchange exchange = {.name = live[i]->name};

        if (lq_name_is_road(exchange.name)) {
            status = take_away(session, &exchange);
        }
    }
    return status;
}
