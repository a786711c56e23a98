#include "core/state/shovel.h"

#include "core/base/percent.h"
#include "core/base/text.h"

#include <string.h>

/* The members of a shovel's definition for one end. */
struct shovel_end {
    const char *uri;
    const char *queue;
    const char *exchange;
    const char *address; /* of AMQP 1.0 */
};

/* What follows the last slash of a URI's or address's path; NULL: no slash. */
static const char *last_segment(const char *path, struct lq_arena *arena)
{
    const size_t end = strcspn(path, "?");
    size_t start = end;
    const char *out = NULL;
    struct lq_diags ignored;

    while (start > 0 && path[start - 1] != '/') {
        --start;
    }
    lq_diags_init(&ignored, arena);
    return start > 0 && lq_url_decode(
                            &(struct lq_url){"", &ignored},
                            (struct lq_url_part){path + start, end - start},
                            &out) == LQ_OK
               ? out
               : NULL;
}

/* Whether a URI, or one of a list, may lead to the virtual host of `live`. */
static bool may_lead_here(const struct lq_live *live, const json_t *uris,
                          const char *owner)
{
    const size_t count = json_is_array(uris) ? json_array_size(uris) : 1;

    for (size_t i = 0; i < count; ++i) {
        const char *const uri = lq_json_as_text(
            json_is_array(uris) ? json_array_get(uris, i) : uris);
        const char *const rest = uri ? strstr(uri, "://") : NULL;
        const char *const vhost =
            rest ? last_segment(rest + strlen("://"), live->arena) : NULL;

        if (vhost ? lq_str_equal(vhost, live->vhost)
                  : lq_str_equal(live->vhost, "/") ||
                        lq_str_equal(live->vhost, owner)) {
            return true;
        }
    }
    return false;
}

/* Finds the queue or else the exchange of an end; both may stay NULL. */
static void read_end(const json_t *value, const struct shovel_end *end,
                     struct lq_arena *arena, struct lq_live_shovel *out)
{
    const char *const address = lq_json_get_text(value, end->address, NULL);

    if (!address) {
        out->queue = lq_json_get_text(value, end->queue, NULL);
        /* without a destination, messages keep the exchange they came from */
        out->exchange =
            lq_json_get_text(value, end->exchange,
                             lq_json_get_text(value, "src-exchange", NULL));
    } else if (lq_has_prefix(address, "/exchange")) {
        /* "/exchange/NAME/KEY" or "/exchanges/NAME/KEY" */
        const char *const name = address + 1 + strcspn(address + 1, "/");

        out->exchange =
            *name ? last_segment(
                        lq_strndup(arena, name, 1 + strcspn(name + 1, "/")),
                        arena)
                  : NULL;
    } else {
        out->queue = *address == '/' ? last_segment(address, arena) : address;
    }
}

static void add_end(struct lq_live *live, const struct lq_live_shovel *end)
{
    struct lq_array *const fresh = lq_alloc(live->arena, sizeof(*fresh));
    struct lq_array *ends = NULL;

    lq_array_add(&live->shovels, end, live->arena);
    if (fresh) {
        lq_array_init(fresh, sizeof(*end));
        ends = lq_map_keep(&live->shovels_by_queue, end->queue, fresh);
    }
    if (ends) {
        lq_array_add(ends, end, live->arena);
    }
}

void lq_live_add_shovel(struct lq_live *live, const json_t *parameter)
{
    static const struct shovel_end ends[] = {
        {"src-uri", "src-queue", "src-exchange", "src-address"},
        {"dest-uri", "dest-queue", "dest-exchange", "dest-address"}};
    struct lq_arena *const arena = live->arena;
    const json_t *const value = json_object_get(parameter, "value");
    const char *const owner = lq_json_get_text(parameter, "vhost", live->vhost);
    const char *const key = lq_json_get_text(value, "dest-exchange-key", NULL);

    for (size_t i = 0; i < 2 && live->vhost; ++i) {
        struct lq_live_shovel end = {.is_source = i == 0};

        read_end(value, &ends[i], arena, &end);
        if ((end.queue || end.exchange) &&
            may_lead_here(live, json_object_get(value, ends[i].uri), owner)) {
            end.name =
                lq_strdup(arena, lq_json_get_text(parameter, "name", ""));
            end.vhost = lq_strdup(arena, owner);
            end.exchange = end.queue ? NULL : lq_strdup(arena, end.exchange);
            end.queue = end.queue ? lq_strdup(arena, end.queue) : "";
            end.key = key ? lq_strdup(arena, key) : NULL;
            add_end(live, &end);
        }
    }
}
