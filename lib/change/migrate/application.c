#include "change/migrate/application.h"

#include "change/steps/closing_keys.h"
#include "change/steps/default_type.h"
#include "change/steps/temporary.h"
#include "core/base/text.h"

#include <string.h>

void lq_handovers_join(const struct lq_migration *migration,
                       const struct lq_handover *from, struct lq_handover *to)
{
    if (from == to) {
        return;
    }
    to->messages += from->messages;
    to->resumes |= from->resumes;
    for (size_t i = 0; i < migration->replaced.count; ++i) {
        struct lq_replaced *const item =
            lq_array_pointer(&migration->replaced, i);

        if (lq_switched_by(item) == from) {
            *(item->handover ? &item->handover : &item->companion_of) = to;
        }
    }
}

/* Gives `joiner` the handover of `owner`; either may be NULL. True if new. */
static bool adopt(const struct lq_migration *migration,
                  const struct lq_replaced *owner, struct lq_replaced *joiner)
{
    struct lq_handover *const handover = owner ? lq_switched_by(owner) : NULL;

    if (!handover || !joiner || lq_switched_by(joiner) == handover) {
        return false;
    }
    if (lq_switched_by(joiner)) {
        lq_handovers_join(migration, lq_switched_by(joiner), handover);
    } else if (!joiner->is_live && (joiner->why || joiner->is_on_trial)) {
        joiner->companion_of = handover;
    }
    return lq_switched_by(joiner);
}

/* Follows the dead-letter routes of a queue. True if a handover has grown. */
static bool follow_routes(const struct lq_migration *migration,
                          const struct lq_queue_graph *graph,
                          struct lq_replaced *item)
{
    const struct lq_queue_node *const node =
        lq_graph_node(graph, item->planned[LQ_ORIGINAL]->name);
    bool grown = false;

    for (const struct lq_queue_edge *at = node ? node->out : NULL; at;
         at = at->next_out) {
        struct lq_replaced *const target =
            lq_map_get(&migration->replaced_index, at->to->queue->name);

        grown |= adopt(migration, item, target);
        if (node->purpose == LQ_PURPOSE_WAITING || !*node->exchange) {
            grown |= adopt(migration, target, item);
        }
        if (target && target->companion_of && item->handover &&
            !*node->exchange) {
            target->gets_rejects_by_name = true;
        }
    }
    return grown;
}

/* The same for a name such as "orders.dead" or "orders_error", as of entries.
 */
static bool follow_name(const struct lq_migration *migration,
                        struct lq_replaced *item, struct lq_arena *arena)
{
    const char *const name = item->planned[LQ_ORIGINAL]->name;

    for (size_t length = strlen(name); length-- > 0 && !lq_switched_by(item);) {
        if (strchr("._-:", name[length]) &&
            adopt(migration,
                  lq_map_get(&migration->replaced_index,
                             lq_strndup(arena, name, length)),
                  item)) {
            return true;
        }
    }
    return false;
}

/* For a default in the metadata of a document, which no listed step sets. */
static void review_default_type(const struct lq_migrate_job *job,
                                const struct lq_handover *handover)
{
    struct lq_session *const session = job->session;

    if (!handover->delay_search ||
        lq_default_type_guard(session, handover->default_type, &session->live,
                              handover->delay_search) == LQ_OK) {
        lq_warning(
            session->diags, job->vhost->all->default_place,
            "the switch makes '%s' the default queue type, also of the delay "
            "queues that clients declare on demand: see lilyq-whole-file(7)",
            handover->default_type);
    }
}

/* If the file changes the default type, gives one handover that and all queues.
 */
static enum lq_status add_default_type(const struct lq_migrate_job *job)
{
    const struct lq_array *const items = &job->migration.replaced;
    const char *const type = job->vhost->plan->default_queue_type;
    /* only a whole file, whose vhosts have names, begins to change it */
    const char *former =
        job->vhost->name ? job->session->live.default_queue_type : NULL;
    const struct lq_replaced *owner = NULL;

    for (size_t i = 0; i < items->count; ++i) {
        const struct lq_replaced *const item = lq_array_pointer(items, i);
        const char *const recorded =
            item->live[LQ_TEMPORARY] ? lq_live_text(item->live[LQ_TEMPORARY],
                                                    LQ_FORMER_TYPE_ARGUMENT)
                                     : NULL;

        former = recorded ? recorded : former;
        owner =
            lq_switched_by(item) && (item->handover || !owner) ? item : owner;
    }
    if (!owner || !type || !former || lq_str_equal(type, former)) {
        return LQ_OK;
    }
    struct lq_handover *const handover = lq_switched_by(owner);

    handover->default_type = type;
    handover->former_default_type = former;
    const enum lq_status status =
        job->request->forces_default_type
            ? LQ_OK
            : lq_delay_search_ask(job->session, job->vhost->all, former,
                                  &handover->delay_search);

    if (status == LQ_OK && job->vhost->name &&
        !lq_wanted_lists_default_type(job->wanted, job->vhost->name)) {
        review_default_type(job, handover);
    }
    for (size_t i = 0; i < items->count; ++i) {
        (void)adopt(&job->migration, owner, lq_array_pointer(items, i));
    }
    return status;
}

/*
 * Joins the handovers that an earlier run has switched together. Releases up
 * to 0.7.0 have not stored that, so all their queues on trial share one.
 */
static void join_resumed(const struct lq_migrate_job *job)
{
    const struct lq_migration *const migration = &job->migration;
    const struct lq_map holders = lq_switch_keys_read(
        &job->session->live, &migration->replaced, job->session->diags->arena);
    struct lq_map firsts = {.arena = job->session->diags->arena};

    for (size_t i = 0; i < migration->replaced.count; ++i) {
        const struct lq_replaced *const item =
            lq_array_pointer(&migration->replaced, i);
        const char *const holder =
            lq_map_get(&holders, item->planned[LQ_ORIGINAL]->name);
        const struct lq_replaced *const first =
            item->handover && (holder || item->handover->resumes)
                ? lq_map_keep(&firsts, holder ? holder : "", item)
                : NULL;

        if (first) {
            lq_handovers_join(migration, item->handover, first->handover);
        }
    }
}

enum lq_status lq_applications_find(struct lq_migrate_job *job)
{
    const struct lq_migration *const migration = &job->migration;
    size_t needed = migration->needed_queues;
    bool may_declare = false;

    join_resumed(job);
    for (size_t i = 0; i < migration->replaced.count; ++i) {
        const struct lq_replaced *const item =
            lq_array_pointer(&migration->replaced, i);

        needed += !item->live[LQ_TEMPORARY];
        may_declare |=
            lq_consumers_may_declare(item->planned[LQ_ORIGINAL]->logical);
    }
    if (job->input.limited && migration->replaced.count > 1 &&
        needed > job->input.free_queues) {
        lq_warning(job->session->diags, NULL,
                   "an application's queues are not switched together, %s"
                   "unless you raise max-queues by %zu",
                   may_declare ? "so it must not declare them, " : "",
                   needed - job->input.free_queues);
        return LQ_OK;
    }
    const enum lq_status status = add_default_type(job);

    for (bool grown = true; grown;) {
        grown = false;
        for (size_t i = 0; i < migration->replaced.count; ++i) {
            struct lq_replaced *const item =
                lq_array_pointer(&migration->replaced, i);

            grown |= follow_routes(migration, &migration->before, item);
            grown |= follow_routes(migration, &migration->after, item);
            grown |= follow_name(migration, item, job->session->diags->arena);
        }
    }
    return status;
}
