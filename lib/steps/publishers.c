#include "steps/publishers.h"

#include "broker/url.h"
#include "transfer/depth.h"

/* A total of an object's statistics. The API leaves out one that is 0. */
static uint64_t total_of(const json_t *object, const char *key)
{
    return lq_count_in(json_object_get(object, "message_stats"), key).value;
}

static enum lq_publishes publishes_on(const json_t *channel)
{
    if (total_of(channel, "publish") == 0) {
        return LQ_PUBLISHES_NOT;
    }
    /* a new channel shows its totals before its mode */
    return json_is_true(json_object_get(channel, "confirm")) ||
                   json_is_true(json_object_get(channel, "transactional")) ||
                   total_of(channel, "confirm") > 0
               ? LQ_PUBLISHES_CONFIRMED
               : LQ_PUBLISHES_UNCONFIRMED;
}

enum lq_status lq_closings_find_publishers(struct lq_session *session,
                                           const struct lq_consumers *consumers)
{
    struct lq_arena *const arena = session->diags->arena;
    json_t *overview = NULL;
    json_t *channels = NULL;
    enum lq_status status =
        lq_management_json(session->management, "overview?columns=rates_mode",
                           LQ_JSON_IF_ANY, &overview);

    /* with the mode "none", a channel that publishes looks like any other */
    if (lq_json_text_is(overview, "rates_mode", "basic") ||
        lq_json_text_is(overview, "rates_mode", "detailed")) {
        /* without a range, the list may come from a cache */
        status = lq_management_json(
            session->management,
            lq_format(arena,
                      "vhosts/%s/channels?msg_rates_age=5&msg_rates_incr=5&"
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
