#include "migrate/replicas.h"

/* Whether a step declares a temporary or replacement quorum queue. */
static bool declares_quorum(const struct lq_step *step)
{
    return step->queue && step->partner &&
           step->logical->entry->queue_type == LQ_QUORUM;
}

static enum lq_status check_new_queues(struct lq_session *session,
                                       const struct lq_steps *steps,
                                       const struct lq_cluster *cluster)
{
    const char *const node = lq_cluster_lacks(cluster);

    for (size_t i = 0; node && i < steps->items.count; ++i) {
        if (declares_quorum(lq_step_at(steps, i))) {
            return lq_session_refuse(
                session,
                "node '%s' is offline, so new quorum queues such as '%s' would "
                "lack a member: start that node first",
                node, lq_step_at(steps, i)->name);
        }
    }
    return LQ_OK;
}

/* Lists each queue once that is deleted, or gets a temporary one's messages. */
static size_t list_queues(const struct lq_steps *steps, struct lq_arena *arena,
                          const char **out)
{
    struct lq_map listed;
    size_t count = 0;

    lq_map_init(&listed, arena);
    for (size_t i = 0; i < steps->items.count; ++i) {
        const struct lq_step *const step = lq_step_at(steps, i);
        const char *const names[] = {step->name, step->partner};

        for (size_t k = 0; k < 2 && step->kind == LQ_STEP_DELETE_QUEUE; ++k) {
            if (names[k] && !lq_map_get(&listed, names[k])) {
                (void)lq_map_keep(&listed, names[k], &listed);
                out[count++] = names[k];
            }
        }
    }
    return count;
}

enum lq_status lq_replicas_check(struct lq_session *session,
                                 const struct lq_steps *steps,
                                 struct lq_cluster *out)
{
    struct lq_arena *const arena = session->diags->arena;
    const struct lq_cluster_query query = {.vhost = session->connection.vhost};
    const char **const queues = (const char **)lq_alloc_array(
        arena, 2 * steps->items.count + 1, sizeof(*queues));
    const struct lq_members_check check = {
        .queues = queues,
        .count = queues ? list_queues(steps, arena, queues) : 0};
    enum lq_status status = lq_arena_status(arena, LQ_OK);

    *out = (struct lq_cluster){.nodes = 0};
    lq_map_init(&out->queues, arena);
    if (status != LQ_OK || check.count == 0) {
        return status;
    }
    status = lq_session_open_management(session);
    if (status == LQ_OK) {
        status =
            lq_cluster_read(session->management, &query, session->diags, out);
    }
    if (status == LQ_OK) {
        status = lq_members_judge(session, out, &check);
    }
    return status == LQ_OK ? check_new_queues(session, steps, out) : status;
}
