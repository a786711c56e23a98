#include "broker/read/defaults.h"

#include "broker/url.h"
#include "core/base/text.h"
#include "core/model/arguments.h"
#include "core/state/object.h"

static bool needs_plugin(const struct lq_topology *plan,
                         const struct lq_live *live)
{
    for (size_t i = 0; i < plan->exchange_count; ++i) {
        const struct lq_exchange *const exchange = &plan->exchanges[i];

        if (!lq_is_builtin_exchange_type(lq_exchange_type(exchange)) &&
            !lq_live_exchange(live, exchange->name)) {
            return true;
        }
    }
    return false;
}

static bool needs_default(const struct lq_topology *plan,
                          const struct lq_live *live)
{
    for (size_t i = 0; !live->default_queue_type && i < plan->queue_count;
         ++i) {
        if (!lq_queue_type_name(&plan->queues[i])) {
            return true;
        }
    }
    return !live->default_queue_type && plan->default_queue_type;
}

/* Definitions imply the type of a queue without x-queue-type, at best. */
static bool needs_queue_types(const struct lq_topology *plan,
                              const struct lq_live *live)
{
    for (size_t i = 0; i < plan->queue_count; ++i) {
        const struct lq_queue *const planned = &plan->queues[i];
        const struct lq_live_queue *const queue =
            lq_live_queue(live, planned->name);

        if (queue && !lq_live_text(queue, "x-queue-type") &&
            (planned->default_typed || !queue->type)) {
            return true;
        }
    }
    return false;
}

static void take_exchange_types(const json_t *list, struct lq_live *live)
{
    const size_t count = json_array_size(list);
    const char **const types =
        count ? lq_alloc_array(live->arena, count + 1, sizeof(*types)) : NULL;

    for (size_t i = 0; types && i < count; ++i) {
        types[i] = lq_json_get_text(json_array_get(list, i), "name", "");
    }
    live->exchange_types = types;
}

enum lq_status lq_live_ask_types(struct lq_management *management,
                                 const struct lq_topology *plan,
                                 struct lq_live *live)
{
    json_t *overview = NULL;
    json_t *vhosts = NULL;
    json_t *queues = NULL;
    enum lq_status status = LQ_OK;

    if (needs_plugin(plan, live)) {
        status = lq_management_json(management, "overview", LQ_JSON_IF_OK,
                                    &overview);
        take_exchange_types(json_object_get(overview, "exchange_types"), live);
    }
    /* only administrators may ask for a single virtual host */
    if (status == LQ_OK && needs_default(plan, live)) {
        status = lq_management_json(management, "vhosts?disable_stats=true",
                                    LQ_JSON_IF_OK, &vhosts);
    }
    for (size_t i = 0; i < json_array_size(vhosts); ++i) {
        const json_t *const vhost = json_array_get(vhosts, i);

        if (lq_json_text_is(vhost, "name", live->vhost)) {
            live->default_queue_type = lq_read_vhost_type(vhost, live->arena);
        }
    }
    if (status == LQ_OK && needs_queue_types(plan, live)) {
        status = lq_management_json(
            management,
            lq_format(live->arena,
                      "queues/%s?disable_stats=true&columns=name,type",
                      lq_url_encode(live->arena, live->vhost)),
            LQ_JSON_IF_OK, &queues);
    }
    for (size_t i = 0; i < json_array_size(queues); ++i) {
        const json_t *const item = json_array_get(queues, i);
        struct lq_live_queue *const queue =
            lq_live_queue(live, lq_json_get_text(item, "name", ""));

        if (queue) {
            queue->type = lq_json_get_text(item, "type", queue->type);
        }
    }
    return lq_arena_status(live->arena, status);
}
