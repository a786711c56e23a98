#include "migrate/level.h"

#include "base/clock.h"
#include "base/text.h"
#include "broker/url.h"
#include "json/take.h"

/*
 * How long nothing must be ready, so that what the API counts is of that time.
 * Classic queues are counted at once; a quorum queue tells the API every 5 s.
 */
#define CLASSIC_MILLIS 1000
#define QUORUM_MILLIS 7000

#define TOTALS                                                                 \
    "?disable_stats=true&enable_queue_totals=true"                             \
    "&columns=name,type,messages"

enum lq_status lq_gauge_open(struct lq_gauge *gauge, struct lq_session *session)
{
    enum lq_status status = LQ_OK;

    *gauge = (struct lq_gauge){.session = session};
    lq_map_init(&gauge->levels, session->diags->arena);
    lq_array_init(&gauge->read, sizeof(struct lq_queue_level *));
    status = lq_resolve_management(session->settings, &session->route,
                                   session->diags, &gauge->settings);
    gauge->settings.stop = session->hooks->stop;
    gauge->settings.data = session->hooks->data;
    return status == LQ_OK
               ? lq_management_open(&gauge->settings, session->diags,
                                    &gauge->management)
               : status;
}

void lq_gauge_close(struct lq_gauge *gauge)
{
    lq_management_close(gauge->management);
    gauge->management = NULL;
}

const struct lq_queue_level *lq_gauge_add(struct lq_gauge *gauge,
                                          const char *queue)
{
    struct lq_arena *const arena = gauge->session->diags->arena;
    struct lq_queue_level *level = lq_map_get(&gauge->levels, queue);
    struct lq_queue_level **place = NULL;

    if (!level) {
        level = lq_alloc(arena, sizeof(*level));
        if (!level) {
            return NULL;
        }
        *level =
            (struct lq_queue_level){.name = queue, .empty_since = LQ_NEVER};
        level = lq_map_keep(&gauge->levels, queue, level);
    }
    place = lq_array_push(&gauge->read, arena);
    if (place) {
        *place = level;
    }
    return place ? level : NULL;
}

static uint64_t number(const struct lq_node *queue, const char *key)
{
    const struct lq_node *const node = lq_node_member(queue, key);
    int64_t value = 0;

    /* what has no count yet may hold something */
    return node && lq_node_integer(node, &value) && value >= 0 ? (uint64_t)value
                                                               : 1;
}

/* Takes the counts of a queue that the API lists, if they are wanted. */
static void take_queue(const struct lq_gauge *gauge,
                       const struct lq_node *queue)
{
    const struct lq_node *const name = lq_node_member(queue, "name");
    const struct lq_node *const type = lq_node_member(queue, "type");
    struct lq_queue_level *const level =
        name && name->kind == LQ_NODE_STRING
            ? lq_map_get(&gauge->levels, lq_node_text(name))
            : NULL;

    if (level) {
        level->classic = type && type->kind == LQ_NODE_STRING &&
                         lq_str_equal(lq_node_text(type), "classic");
        /* only this total includes dead letters held for a full target */
        level->messages = number(queue, "messages");
    }
}

/* Reads the list into memory of its own: there may be thousands of readings. */
static enum lq_status read_list(const struct lq_gauge *gauge, const char *path,
                                struct lq_diags *diags)
{
    struct lq_response response;
    const struct lq_node *list = NULL;
    enum lq_status status =
        lq_management_get(gauge->management, path, &response);

    if (status == LQ_OK) {
        status = lq_management_expect(gauge->management, &response);
    }
    if (status == LQ_OK) {
        status = lq_response_read(&response, diags, &list);
    }
    if (status != LQ_OK || list->kind != LQ_NODE_LIST) {
        return status == LQ_OK || status == LQ_INVALID ? LQ_REFUSED : status;
    }
    for (const struct lq_node *item = lq_node_first(list); item;
         item = lq_node_next(item)) {
        take_queue(gauge, item);
    }
    return LQ_OK;
}

static enum lq_status read_totals(const struct lq_gauge *gauge)
{
    struct lq_diags *const diags = gauge->session->diags;
    const char *const vhost = gauge->settings.peer.vhost;
    struct lq_arena scratch;
    struct lq_diags own;
    enum lq_status status = LQ_OK;

    lq_arena_init(&scratch);
    lq_diags_init(&own, &scratch);
    own.logins = diags->logins;
    lq_management_tell(gauge->management, &own);
    status = read_list(gauge,
                       lq_format(&scratch, "queues/%s" TOTALS,
                                 lq_url_encode(&scratch, vhost ? vhost : "/")),
                       &own);
    for (size_t i = 0; i < own.items.count; ++i) {
        (void)lq_error(diags, NULL, "%s",
                       lq_strdup(diags->arena, lq_diags_at(&own, i)->text));
    }
    lq_management_tell(gauge->management, diags);
    lq_arena_free(&scratch);
    return status;
}

/* Takes what AMQP says, which is of this moment, but only of what is ready. */
static void take_tray(struct lq_queue_level *level,
                      const struct lq_queue_stats *stats)
{
    const uint64_t now = lq_now_millis();
    const uint64_t enough = level->classic ? CLASSIC_MILLIS : QUORUM_MILLIS;

    level->there = stats->exists;
    level->consumers = stats->consumers;
    if (stats->ready > level->messages) {
        level->messages = stats->ready;
    }
    if (!stats->exists) {
        level->messages = 0;
        level->empty = true;
        return;
    }
    if (stats->ready > 0) {
        level->empty_since = LQ_NEVER;
    } else if (level->empty_since == LQ_NEVER) {
        level->empty_since = now;
    }
    level->empty = level->messages == 0 && level->empty_since != LQ_NEVER &&
                   now - level->empty_since >= enough;
}

enum lq_status lq_gauge_read(struct lq_gauge *gauge)
{
    struct lq_queue_level *const *const levels = gauge->read.items;
    enum lq_status status =
        lq_arena_status(gauge->session->diags->arena, read_totals(gauge));

    for (size_t i = 0; i < gauge->read.count && status == LQ_OK; ++i) {
        struct lq_queue_stats stats;

        status = lq_queue_stats_read(gauge->session, levels[i]->name, &stats);
        if (status == LQ_OK) {
            take_tray(levels[i], &stats);
        }
    }
    gauge->read.count = 0;
    return status;
}
