#include "change/steps/exchange.h"

#include "change/steps/demand.h"
#include "core/base/text.h"
#include "core/model/names.h"

/* Whether an exchange leads elsewhere than to a queue, as federation makes it.
 */
static bool leads_elsewhere(const struct lq_live *live, const char *exchange,
                            const char *queue)
{
    for (size_t i = 0; i < live->bindings.count; ++i) {
        const struct lq_live_binding *const at = lq_live_binding_at(live, i);

        if (lq_str_equal(at->source, exchange) &&
            (at->to_exchange || !lq_str_equal(at->destination, queue))) {
            return true;
        }
    }
    return false;
}

void lq_transfer_exchange_init(struct lq_transfer_exchange *exchange,
                               struct lq_session *session, const char *queue)
{
    struct lq_arena *const arena = session->diags->arena;
    const char *const name = lq_transfer_exchange_name(queue, arena);
    const struct lq_live_exchange *const live =
        lq_live_exchange(&session->live, name);
    const bool is_shared = live && leads_elsewhere(&session->live, name, queue);
    const bool is_direct =
        live && !is_shared && lq_str_equal(live->type, "direct");

    *exchange = (struct lq_transfer_exchange){
        .session = session,
        .queue = queue,
        .is_shared = is_shared,
        .is_direct = is_direct,
        .exchange = {.name = name, .type = is_direct ? "direct" : "fanout"}};
    lq_map_init(&exchange->keys, arena);
}

/* Adds what makes a key lead to the queue, and returns the binding, or NULL. */
static const struct lq_binding *
add_requests(struct lq_transfer_exchange *exchange, const char *key,
             struct lq_array *requests)
{
    struct lq_arena *const arena = exchange->session->diags->arena;
    const struct lq_binding binding = {.source = exchange->exchange.name,
                                       .destination = exchange->queue,
                                       .routing_key = key};
    const struct lq_request all[] = {
        {LQ_DELETE_EXCHANGE, {.exchange = &exchange->exchange}},
        {LQ_DECLARE_EXCHANGE, {.exchange = &exchange->exchange}},
        {LQ_BIND_QUEUE,
         {.binding = lq_clone(arena, &binding, sizeof(binding))}}};
    /* only the first key declares it, and only a shared one is deleted first */
    const size_t first = exchange->keys.count > 0 ? 2 : !exchange->is_shared;

    for (size_t i = first; i < LQ_COUNT_OF(all); ++i) {
        lq_array_add(requests, &all[i], arena);
    }
    lq_map_keep(&exchange->keys, key, exchange);
    return all[2].of.binding;
}

enum lq_status
lq_transfer_exchange_bind_all(struct lq_transfer_exchange *const *exchanges,
                              size_t count, const char *key)
{
    struct lq_array requests = {.item_size = sizeof(struct lq_request)};
    const struct lq_binding *last = NULL;

    if (count == 0) {
        return LQ_OK;
    }
    struct lq_session *const session = exchanges[0]->session;

    for (size_t i = 0; i < count; ++i) {
        last = add_requests(exchanges[i], key, &requests);
    }
    const enum lq_status status =
        lq_demand(session, &(struct lq_demand){.requests = requests.items,
                                               .count = requests.count,
                                               .in_order = true});
    if (status == LQ_OK) {
        lq_session_note_bind(session, last);
    }
    return status;
}

enum lq_status lq_transfer_exchange_bind(struct lq_transfer_exchange *exchange,
                                         struct lq_bytes routing_key)
{
    struct lq_arena *const arena = exchange->session->diags->arena;
    const struct lq_arena_mark mark = lq_arena_mark(arena);
    const char *const key =
        exchange->is_direct && routing_key.length > 0
            ? lq_strndup(arena, (const char *)routing_key.at,
                         routing_key.length)
            : "";

    if (lq_map_get(&exchange->keys, key)) {
        lq_arena_release(arena, &mark);
        return LQ_OK;
    }
    return lq_transfer_exchange_bind_all(&exchange, 1, key);
}

enum lq_status lq_transfer_exchange_rebind(struct lq_session *session,
                                           const char *queue)
{
    const struct lq_live_binding *at =
        lq_live_bindings_to(&session->live, queue);
    struct lq_transfer_exchange exchange;
    enum lq_status status = LQ_OK;

    lq_transfer_exchange_init(&exchange, session, queue);
    for (; at && status == LQ_OK; at = at->next) {
        if (lq_str_equal(at->source, exchange.exchange.name)) {
            status = lq_transfer_exchange_bind(&exchange,
                                               lq_bytes_of(at->routing_key));
        }
    }
    return status;
}
