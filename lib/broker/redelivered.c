#include "broker/redelivered.h"

#include "core/base/quantity.h"
#include "core/base/text.h"

struct marked_queue {
    const char *vhost; /* as in struct lq_diags */
    const char *name;
    uint64_t messages;
};

void lq_redelivered_note(const struct lq_client *client, const char *queue,
                         uint64_t taken, uint64_t requeued)
{
    struct lq_array *const list = client->redelivered;
    const struct lq_diags *const diags = client->diags;

    for (size_t i = 0; i < list->count; ++i) {
        struct marked_queue *const at = lq_array_at(list, i);

        if (lq_str_equal(at->name, queue) &&
            lq_str_equal_or_null(at->vhost, diags->vhost)) {
            at->messages -= lq_min(at->messages, taken);
            at->messages += requeued;
            return;
        }
    }
    if (requeued > 0) {
        list->item_size = sizeof(struct marked_queue);
        lq_array_add(list,
                     &(struct marked_queue){diags->vhost,
                                            lq_strdup(diags->lasting, queue),
                                            requeued},
                     diags->lasting);
    }
}

void lq_redelivered_warn(const struct lq_client *client)
{
    for (size_t i = 0; client && i < client->redelivered->count; ++i) {
        const struct marked_queue *const at =
            lq_array_at(client->redelivered, i);
        struct lq_diags *const diags = client->diags;

        diags->vhost = at->vhost;
        if (at->messages > 0) {
            lq_warning(diags, NULL,
                       "lilyq has requeued %s of queue '%s', now marked as "
                       "redelivered: a consumer may take that for a failed "
                       "attempt",
                       lq_counted(diags->arena, at->messages, "message"),
                       at->name);
        }
        diags->vhost = NULL;
    }
}
