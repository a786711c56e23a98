#include "messages/transfer/policy_wait.h"

#include "core/base/clock.h"
#include "messages/transfer/count.h"
#include "messages/transfer/depth.h"

/* So many are asked one by one, since the list waits for every node. */
#define FEW_QUEUES 16
#define PAUSE_MILLIS 1000

/* `all` has the totals of the latest list, if one was read. */
static enum lq_status await_queue(const struct lq_client *client,
                                  const char *queue, struct lq_map *all)
{
    const uint64_t until = lq_now_millis() + LQ_COUNT_PATIENCE_MILLIS;

    while (!lq_totals_of(all, queue).messages.known) {
        json_t *found = NULL;
        enum lq_status status = lq_management_json(
            client->management,
            lq_totals_path(client->vhost, queue, client->diags->arena),
            LQ_JSON_IF_FOUND, &found);

        if (status != LQ_OK || lq_totals_in(found).messages.known) {
            return status;
        }
        /* on older brokers, only the list has totals, and queues that are down
         */
        status = lq_totals_read(client->management, client->vhost,
                                client->diags, all);
        const struct lq_queue_totals totals = lq_totals_of(all, queue);
        if (status != LQ_OK || totals.messages.known ||
            !(found || totals.listed)) {
            return status;
        }
        if (lq_client_is_stopped(client)) {
            return LQ_REFUSED;
        }
        if (lq_now_millis() > until) {
            /* the write of a policy passes over a queue that is only listed */
            if (!found) {
                lq_warning(client->diags, NULL,
                           "on this broker, a queue misses the policies that "
                           "change while its node is down; once the node runs, "
                           "set and delete any other policy to renew them");
            }
            return LQ_LOST;
        }
        lq_sleep(PAUSE_MILLIS);
    }
    return LQ_OK;
}

enum lq_status lq_policies_await(const struct lq_client *client,
                                 const char *const *queues, size_t count)
{
    struct lq_diags *const diags = client->diags;
    struct lq_diags *const former =
        lq_management_tell(client->management, diags);
    struct lq_map all = {.arena = diags->arena};
    enum lq_status status =
        count > FEW_QUEUES
            ? lq_totals_read(client->management, client->vhost, diags, &all)
            : LQ_OK;

    for (size_t i = 0; i < count; ++i) {
        status =
            status == LQ_OK ? await_queue(client, queues[i], &all) : status;
        if (status != LQ_OK) {
            lq_error(diags, NULL,
                     "queue '%s' does not answer, so the changes that rely on "
                     "its policy were not made; check that its node runs",
                     queues[i]);
            break;
        }
    }
    lq_management_tell(client->management, former);
    return status;
}
