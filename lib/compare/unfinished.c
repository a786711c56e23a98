#include "compare/unfinished.h"

#include "model/names.h"
#include "model/own.h"

#include <string.h>

/* The temporary queues that were found. */
struct unfinished {
    const char *first; /* in the order of names; NULL: none */
    size_t count;
};

/* A passive declaration of one temporary queue. */
struct temporary_probe {
    struct lq_queue queue;
    struct lq_answer answer;
};

static void add(struct unfinished *found, const char *queue)
{
    if (!found->first || strcmp(queue, found->first) < 0) {
        found->first = queue;
    }
    ++found->count;
}

void lq_warn_temporary(const char *first, size_t count, struct lq_diags *diags)
{
    if (count == 0) {
        return;
    }
    lq_warning(
        diags, NULL,
        "a migration is unfinished: temporary queue '%s'%s may hold "
        "messages that no consumer gets; unless 'lilyq migrate' is still "
        "running, run it with this file to move them back",
        first,
        count > 1 ? lq_format(diags->arena, " and %zu more", count - 1) : "");
}

void lq_warn_unfinished(const struct lq_topology *plan,
                        const struct lq_live *live, struct lq_diags *diags)
{
    struct unfinished found = {0};
    struct lq_own own = {.plan = NULL};

    for (size_t i = 0; i < live->queues.count; ++i) {
        const char *const name = lq_live_queue_at(live, i)->name;
        size_t length = 0;

        if (!lq_name_ends(name, LQ_TEMPORARY_SUFFIX, &length)) {
            continue;
        }
        if (!own.plan && lq_own_init(&own, plan, diags->arena) != LQ_OK) {
            return;
        }
        if (!lq_own_binding_to(&own, name) &&
            lq_own_binding_to(&own, lq_strndup(diags->arena, name, length))) {
            add(&found, name);
        }
    }
    lq_warn_temporary(found.first, found.count, diags);
}

static void add_probe(struct lq_stages *stages, const struct lq_queue *planned,
                      struct temporary_probe *probe)
{
    probe->queue = *planned;
    probe->queue.name =
        lq_name_join(stages->diags->arena, planned->name, LQ_TEMPORARY_SUFFIX);
    lq_stages_add(stages,
                  (struct lq_request){LQ_CHECK_QUEUE, {.queue = &probe->queue}},
                  &probe->answer);
}

void lq_probe_unfinished(const struct lq_topology *plan,
                         struct lq_broker *broker,
                         const struct lilyq_hooks *hooks,
                         struct lq_diags *diags)
{
    const struct lq_diags before = *diags;
    struct lq_stages stages = {
        .broker = broker,
        .diags = diags,
        .hooks = {.stop = hooks->stop, .data = hooks->data},
        .fail_when_blocked = true};
    struct temporary_probe *const probes =
        lq_alloc_array(diags->arena, plan->queue_count, sizeof(*probes));
    struct unfinished found = {0};

    if (!probes || lq_stages_reserve(&stages, plan->queue_count) != LQ_OK) {
        return;
    }
    for (size_t i = 0; i < plan->queue_count; ++i) {
        const struct lq_queue *const queue = &plan->queues[i];

        if (queue->role != LQ_ROLE_RETRY && queue->ownership != LQ_EXTERNAL) {
            add_probe(&stages, queue, &probes[i]);
        }
    }
    lq_arena_note(diags->arena, lq_stages_run(&stages, false));
    lq_diags_rewind(diags, &before);
    for (size_t i = 0; i < plan->queue_count; ++i) {
        if (probes[i].answer.kind == LQ_DONE) {
            add(&found, probes[i].queue.name);
        }
    }
    lq_warn_temporary(found.first, found.count, diags);
}
