#include "prune/retire.h"

#include "base/text.h"
#include "compare/unfinished.h"
#include "live/system.h"

#include <string.h>

bool lq_is_retired(const struct lq_prune_case *about, const char *queue)
{
    size_t length = 0; /* of the entry's name */
    uint64_t delay = 0;

    for (const char *rest = about->retire; rest;) {
        const char *const name = lq_next_part(&rest, "\n", about->live->arena);

        if (lq_str_equal(queue, name) ||
            ((lq_name_is_bucket(queue, &length, &delay) ||
              lq_name_ends(queue, LQ_DEAD_LETTER_QUEUE_SUFFIX, &length)) &&
             length == strlen(name) && lq_has_prefix(queue, name))) {
            return !lq_queue_named(lq_whole(about->plan), queue) &&
                   !lq_is_connection_queue(about->live, queue);
        }
    }
    return false;
}

enum lq_status lq_retire_check(const struct lq_prune_case *about,
                               struct lq_diags *diags)
{
    for (const char *rest = about->retire; rest && *rest;) {
        const char *const name = lq_next_part(&rest, "\n", diags->arena);

        if (lq_queue_named(lq_whole(about->plan), name)) {
            return lq_error(
                diags, NULL,
                "cannot retire queue '%s': remove it from the files first",
                name);
        }
        /* no error, as the same command may have deleted it */
        if (!lq_is_retired(about, name)) {
            lq_warning(diags, NULL,
                       "queue '%s' is not retired: the broker has none of that "
                       "name, or it belongs to a connection",
                       name);
        }
    }
    return LQ_OK;
}
