#include "migrate/rename.h"

#include "base/text.h"

#include <string.h>

static bool declares(const struct lq_topology *plan, const char *queue)
{
    for (size_t i = 0; i < plan->queue_count; ++i) {
        if (lq_str_equal(plan->queues[i].name, queue)) {
            return plan->queues[i].ownership != LQ_EXTERNAL;
        }
    }
    return false;
}

bool lq_rename_applies(const struct lq_rename *pair,
                       const struct lq_topology *plan)
{
    return declares(plan, pair->new_name) &&
           !declares(lq_whole(plan), pair->old_name);
}

/*
 * Splits a line at the '=' that a queue of the file follows, since names may
 * contain '=' too. Returns what is wrong with the line, or NULL.
 */
static const char *split(const char *line, const struct lq_vhost *vhosts,
                         struct lq_arena *arena, struct lq_rename *out)
{
    const char *fault = "it must be OLD=NEW, where the file declares queue NEW";

    for (const char *at = strchr(line, '='); at; at = strchr(at + 1, '=')) {
        const struct lq_rename pair = {
            lq_strndup(arena, line, (size_t)(at - line)), at + 1};

        for (const struct lq_vhost *vhost = vhosts; vhost && at > line;
             vhost = vhost->next) {
            if (lq_rename_applies(&pair, vhost->all)) {
                if (out->new_name && out->new_name != pair.new_name) {
                    return "more than one '=' is followed by a queue's name";
                }
                *out = pair;
            } else if (declares(vhost->all, pair.new_name)) {
                fault = "the file still has the old queue";
            }
        }
    }
    return out->new_name ? NULL : fault;
}

enum lq_status lq_renames_read(const char *text, const struct lq_vhost *vhosts,
                               struct lq_diags *diags, struct lq_array *out)
{
    struct lq_arena *const arena = diags->arena;
    struct lq_map names = {.arena = arena};
    enum lq_status status = LQ_OK;

    lq_array_init(out, sizeof(struct lq_rename));
    while (text && *text) {
        const size_t length = strcspn(text, "\n");
        const char *const line = lq_strndup(arena, text, length);
        struct lq_rename pair = {NULL, NULL};
        const char *fault = split(line, vhosts, arena, &pair);

        if (!fault && (lq_map_keep(&names, pair.old_name, line) != line ||
                       lq_map_keep(&names, pair.new_name, line) != line)) {
            fault = "another '--rename' names one of these queues";
        }
        if (fault) {
            status = lq_error(diags, NULL, "cannot take '--rename %s': %s",
                              line, fault);
        } else {
            lq_array_add(out, &pair, arena);
        }
        text += length + (text[length] != '\0');
    }
    return lq_arena_status(arena, status);
}
