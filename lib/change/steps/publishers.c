#include "change/steps/publishers.h"

#include "broker/url.h"
#include "change/steps/amqp10.h"
#include "core/model/names.h"
#include "messages/transfer/depth.h"

/* A total of an object's statistics. The API leaves out one that is 0. */
static enum lq_publishes publishes_on(const json_t *channel)
{
    if (lq_message_total(channel, "publish") == 0) {
        return LQ_PUBLISHES_NOT;
    }
    /* a new channel shows its totals before its mode */
    return json_is_true(json_object_get(channel, "confirm")) ||
                   json_is_true(json_object_get(channel, "transactional")) ||
                   lq_message_total(channel, "confirm") > 0
               ? LQ_PUBLISHES_CONFIRMED
               : LQ_PUBLISHES_UNCONFIRMED;
}

/* Without rates, a channel or queue that is in use looks like any other. */
static enum lq_status find_rates(struct lq_session *session, bool *has_rates)
{
    json_t *overview = NULL;
    const enum lq_status status = lq_management_json(
        session->management, "overview?columns=rates_mode,disable_stats",
        LQ_JSON_IF_ANY, &overview);

    *has_rates = (lq_json_text_is(overview, "rates_mode", "basic") ||
                  lq_json_text_is(overview, "rates_mode", "detailed")) &&
                 !json_is_true(json_object_get(overview, "disable_stats"));
    return status;
}

enum lq_status lq_closings_find_publishers(struct lq_session *session,
                                           const struct lq_consumers *consumers)
{
    struct lq_arena *const arena = session->diags->arena;
    json_t *channels = NULL;
    bool has_rates = false;
    enum lq_status status = find_rates(session, &has_rates);

    if (has_rates) {
        /* any range avoids the cache, but one for rates delays the totals */
        status = lq_management_json(
            session->management,
            lq_format(arena,
                      "vhosts/%s/channels?lengths_age=5&lengths_incr=5&"
                      "columns=connection_details.name,confirm,transactional,"
                      "message_stats.publish,message_stats.confirm",
                      lq_url_encode(arena, session->connection.vhost)),
            LQ_JSON_IF_ANY, &channels);
    }
    for (size_t i = 0; i < json_array_size(channels); ++i) {
        const json_t *const channel = json_array_get(channels, i);
        const enum lq_publishes publishes = publishes_on(channel);
        struct lq_closing *const closing = lq_map_get(
            &consumers->by_name,
            lq_json_get_text(json_object_get(channel, "connection_details"),
                             "name", ""));

        if (closing && publishes > closing->publishes) {
            closing->publishes = publishes;
        }
    }
    return status;
}

/*
 * Counts the messages that applications have published, if all of them went
 * through named exchanges. Otherwise, or if that is not known, the count is 0.
 */
static enum lq_status count_published(struct lq_session *session, uint64_t *out)
{
    struct lq_arena *const arena = session->diags->arena;
    json_t *exchanges = NULL;
    bool by_name = false;
    enum lq_status status = lq_management_json(
        session->management,
        lq_format(arena, "exchanges/%s?columns=name,message_stats.publish_in",
                  lq_url_encode(arena, session->connection.vhost)),
        LQ_JSON_IF_ANY, &exchanges);

    for (size_t i = 0; i < json_array_size(exchanges); ++i) {
        const json_t *const exchange = json_array_get(exchanges, i);
        const char *const name = lq_json_get_text(exchange, "name", "");
        const uint64_t total = lq_message_total(exchange, "publish_in");

        by_name |= !*name && total > 0;
        *out += lq_name_is_road(name) ? 0 : total;
    }
    /* RabbitMQ 4 leaves the clients of AMQP 1.0 out of these totals */
    if (*out > 0 && !by_name) {
        status = lq_amqp10_find_client(session, &by_name);
    }
    *out = by_name ? 0 : *out;
    return status;
}

enum lq_status lq_mark_only_routed(struct lq_session *session,
                                   const struct lq_steps *steps)
{
    struct lq_step *const items = steps->items.items;
    enum lq_status status = LQ_OK;
    bool asked = false;
    uint64_t published = 0;

    for (size_t i = 0; i < steps->items.count && status == LQ_OK; ++i) {
        const struct lq_live_queue *const queue =
            items[i].kind == LQ_STEP_DELETE_QUEUE
                ? lq_live_queue(&session->live, items[i].name)
                : NULL;

        if (queue) {
            status = asked ? LQ_OK : count_published(session, &published);
            asked = true;
            /* totals that are below a backlog lag, or a restart has reset them
             */
            items[i].only_routed =
                published > 0 && published >= queue->messages;
        }
    }
    return status;
}
