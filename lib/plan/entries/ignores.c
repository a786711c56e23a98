#include "plan/entries/ignores.h"

#include "core/json/stream.h"
#include "core/json/value.h"
#include "core/model/remark.h"
#include "plan/entries/owner.h"

#include <string.h>

#define EXAMPLE "{\"LQ047:orders\": \"the application declares the exchange\"}"

static enum lq_status skip_element(void *data,
                                   const struct lq_json_element *element)
{
    (void)data;
    (void)element;
    return LQ_OK;
}

void lq_config_read_ignores(struct lq_config *config,
                            const struct lq_json_source *source,
                            struct lq_diags *diags)
{
    struct lq_arena *const arena = diags->arena;
    struct lq_diags unheard;
    const char *key = NULL;
    json_t *value = NULL;

    if (config->is_earlier) {
        return;
    }
    lq_diags_init(&unheard, arena);
    json_t *const member = json_object_get(
        lq_json_stream_text(source, LQ_JSON_EXACT | LQ_JSON_BINARY,
                            (struct lq_json_handler){skip_element, NULL},
                            &unheard),
        LQ_IGNORE_MEMBER);
    const struct lq_place place = lq_member_place(source, LQ_IGNORE_MEMBER);

    if (member && !json_is_object(member) && !json_is_null(member)) {
        lq_error(diags, &place,
                 "'" LQ_IGNORE_MEMBER "' must be an object of findings and "
                 "reasons, such as " EXAMPLE);
    }
    config->ignores.item_size = sizeof(struct lq_json_ignore);
    json_object_foreach(member, key, value)
    {
        const char *const reason = lq_json_as_text(value);

        if (reason && reason[strspn(reason, " ")]) {
            lq_array_add(&config->ignores,
                         &(struct lq_json_ignore){lq_strdup(arena, key),
                                                  lq_strdup(arena, reason),
                                                  place},
                         arena);
        } else {
            lq_error(diags, &place,
                     "'" LQ_IGNORE_MEMBER "' must give a reason for '%s', as "
                     "in " EXAMPLE,
                     key);
        }
    }
}
