#include "live/shovel.h"

#include "base/text.h"
#include "broker/url.h"

#include <string.h>

/* The members of a shovel's definition for one end. */
struct shovel_end {
    const char *uri;
    const char *queue;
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

static const char *queue_of(const json_t *value, const struct shovel_end *end,
                            struct lq_arena *arena)
{
    const char *const address = lq_json_get_text(value, end->address, NULL);

    if (!address) {
        return lq_json_get_text(value, end->queue, NULL);
    }
    if (strncmp(address, "/exchange", strlen("/exchange")) == 0) {
        return NULL;
    }
    return *address == '/' ? last_segment(address, arena) : address;
}

void lq_live_add_shovel(struct lq_live *live, const json_t *parameter)
{
    static const struct shovel_end ends[] = {
        {"src-uri", "src-queue", "src-address"},
        {"dest-uri", "dest-queue", "dest-address"}};
    struct lq_arena *const arena = live->arena;
    const json_t *const value = json_object_get(parameter, "value");
    const char *const owner = lq_json_get_text(parameter, "vhost", live->vhost);

    for (size_t i = 0; i < 2 && live->vhost; ++i) {
        const char *const queue = queue_of(value, &ends[i], arena);
        struct lq_live_shovel *const place =
            queue && may_lead_here(live, json_object_get(value, ends[i].uri),
                                   owner)
                ? lq_array_push(&live->shovels, arena)
                : NULL;

        if (place) {
            *place = (struct lq_live_shovel){
                lq_strdup(arena, lq_json_get_text(parameter, "name", "")),
                lq_strdup(arena, owner), lq_strdup(arena, queue), i == 0};
        }
    }
}
