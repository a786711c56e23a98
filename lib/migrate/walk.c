#include "migrate/walk.h"

#include "base/clock.h"
#include "base/text.h"
#include "migrate/demand.h"
#include "migrate/guard.h"
#include "migrate/leader.h"
#include "migrate/road.h"
#include "migrate/transfer.h"
#include "model/names.h"

#include <inttypes.h>

#define READ_MILLIS 500    /* between two readings of levels */
#define SURVEY_MILLIS 5000 /* between two looks at bindings */
#define SPARE_MILLIS (UINT64_C(5) * 60 * 1000)
#define COMMIT_MILLIS 50    /* for a quorum queue to have what it was sent */
#define SETTLE_MILLIS 30000 /* for what is about to be deleted to get empty */

/*
 * Neighbours of one kind. Exchanges go together with the queues before them: an
 * exchange is known for a former plan's by what is bound to it.
 */
struct stage {
    struct lq_walk *walk;
    size_t first;
    size_t end;
};

static const struct lq_step *step_at(const struct stage *stage, size_t index)
{
    return lq_step_at(stage->walk->steps, index);
}

static void tell(const struct lq_walk *walk, const char *text)
{
    const struct lilyq_hooks *const hooks = walk->session->hooks;

    if (hooks->notice) {
        hooks->notice(hooks->data, text);
    }
}

static void report(const struct lq_walk *walk)
{
    const struct lilyq_hooks *const hooks = walk->session->hooks;

    if (hooks->progress) {
        hooks->progress(hooks->data, walk->done, walk->steps->items.count);
    }
}

/* The request of a step; `place` holds what it is about. */
static struct lq_request request_of(const struct lq_step *step,
                                    struct lq_exchange *exchange,
                                    struct lq_queue *queue)
{
    *exchange = (struct lq_exchange){.name = step->name};
    *queue = (struct lq_queue){.name = step->name};
    switch (step->kind) {
    case LQ_STEP_DECLARE_EXCHANGE:
        return (struct lq_request){LQ_DECLARE_EXCHANGE,
                                   {.exchange = step->exchange}};
    case LQ_STEP_DECLARE_QUEUE:
        return (struct lq_request){LQ_DECLARE_QUEUE, {.queue = step->queue}};
    case LQ_STEP_BIND:
        return (struct lq_request){LQ_BIND_QUEUE, {.binding = step->binding}};
    case LQ_STEP_UNBIND:
        return (struct lq_request){LQ_UNBIND_QUEUE, {.binding = step->binding}};
    case LQ_STEP_DELETE_EXCHANGE:
        return (struct lq_request){LQ_DELETE_EXCHANGE, {.exchange = exchange}};
    case LQ_STEP_DELETE_QUEUE:
    case LQ_STEP_MOVE:
    case LQ_STEP_DRAIN:
        break;
    }
    return (struct lq_request){step->type == LQ_CLASSIC ? LQ_DELETE_IDLE_QUEUE
                                                        : LQ_DELETE_QUEUE,
                               {.queue = queue}};
}

/* Makes the request of each step; deletions one after the other. */
static enum lq_status request_all(const struct stage *stage)
{
    struct lq_arena *const arena = stage->walk->session->diags->arena;
    const size_t count = stage->end - stage->first;
    struct lq_request *const requests =
        lq_alloc_array(arena, count, sizeof(*requests));
    struct lq_exchange *const exchanges =
        lq_alloc_array(arena, count, sizeof(*exchanges));
    struct lq_queue *const queues =
        lq_alloc_array(arena, count, sizeof(*queues));
    const enum lq_step_kind kind = step_at(stage, stage->first)->kind;

    if (!requests || !exchanges || !queues) {
        return LQ_NOMEM;
    }
    for (size_t i = 0; i < count; ++i) {
        requests[i] = request_of(step_at(stage, stage->first + i),
                                 &exchanges[i], &queues[i]);
    }
    return lq_demand(
        stage->walk->session,
        &(struct lq_demand){.requests = requests,
                            .count = count,
                            .in_order = kind == LQ_STEP_DELETE_QUEUE ||
                                        kind == LQ_STEP_DELETE_EXCHANGE,
                            .at_rest = true});
}

/* Whether a queue is still to be unbound, so that messages go on coming. */
static bool is_fed(const struct lq_walk *walk, size_t index, const char *queue)
{
    for (size_t i = index; i < walk->steps->items.count; ++i) {
        const struct lq_step *const step = lq_step_at(walk->steps, i);

        if (lq_str_equal(step->name, queue) &&
            (step->kind == LQ_STEP_UNBIND ||
             step->kind == LQ_STEP_DELETE_QUEUE)) {
            return step->kind == LQ_STEP_UNBIND;
        }
    }
    return false;
}

static bool is_temporary(const char *queue)
{
    size_t length = 0;

    return lq_name_ends(queue, LQ_TEMPORARY_SUFFIX, &length);
}

/* Begins to remember what is moved from a queue, if it may have doubles. */
static enum lq_status remember(struct lq_walk *walk, const char *source)
{
    if (!is_temporary(source) ||
        (walk->source && lq_str_equal(walk->source, source))) {
        return LQ_OK;
    }
    walk->source = source;
    return lq_seen_begin(&walk->seen, walk->session->diags->arena);
}

/*
 * What arrived while both queues were bound is in both. The stand-in then gets
 * the other one as well, and lets go of one of them later.
 */
static void count(struct lq_walk *walk, const struct lq_step *step,
                  const struct lq_transfer *transfer)
{
    walk->moved += transfer->moved;
    walk->abandoned += transfer->doubtful;
    if (step->overlaps) {
        walk->doubled +=
            transfer->moved < walk->both ? transfer->moved : walk->both;
        walk->both = 0;
    }
    walk->doubled -=
        transfer->dropped < walk->doubled ? transfer->dropped : walk->doubled;
}

static enum lq_status bind(const struct stage *stage)
{
    struct lq_walk *const walk = stage->walk;
    struct lq_queue_stats stats = {.ready = 0};
    const enum lq_status status = lq_queue_stats_read(
        walk->session, step_at(stage, stage->end - 1)->name, &stats);

    walk->held = stats.ready;
    return status == LQ_OK ? request_all(stage) : status;
}

/* The binding by which another queue has taken the place of one; or NULL. */
static const struct lq_step *heir_of(const struct stage *stage)
{
    const struct lq_binding *const binding =
        step_at(stage, stage->first)->binding;
    const struct lq_step *const before =
        stage->first > 0 ? step_at(stage, stage->first - 1) : NULL;

    return before && before->kind == LQ_STEP_BIND &&
                   lq_str_equal(before->binding->source, binding->source) &&
                   lq_str_equal(before->binding->routing_key,
                                binding->routing_key)
               ? before
               : NULL;
}

static enum lq_status ask_heir(const struct lq_walk *walk,
                               const struct lq_step *heir,
                               struct lq_queue_stats *out)
{
    const struct lq_logical *const logical = heir->logical;
    struct lq_delivery delivery;
    enum lq_status status = LQ_OK;

    if (logical && logical->entry->queue_type == LQ_QUORUM) {
        status = lq_consumer_next(walk->session->consumer,
                                  lq_now_millis() + COMMIT_MILLIS, &delivery);
    }
    return status == LQ_OK ? lq_queue_stats_read(walk->session, heir->name, out)
                           : status;
}

/* What a queue got since it was bound has reached the other one, too. */
static enum lq_status unbind(const struct stage *stage)
{
    struct lq_walk *const walk = stage->walk;
    const bool retries = step_at(stage, stage->first)->role == LQ_ROLE_RETRY;
    const struct lq_step *const heir = heir_of(stage);
    struct lq_queue_stats stats = {.ready = 0};
    enum lq_status status = request_all(stage);

    if (status == LQ_OK && heir) {
        status = ask_heir(walk, heir, &stats);
    }
    if (!heir && !retries) {
        walk->both = UINT64_MAX; /* an earlier run bound the other one */
    } else if (stats.ready > walk->held && walk->both != UINT64_MAX) {
        *(retries ? &walk->doubled : &walk->both) += stats.ready - walk->held;
    }
    return status;
}

static enum lq_status move(struct lq_walk *walk, size_t index)
{
    const struct lq_step *const step = lq_step_at(walk->steps, index);
    struct lq_transfer transfer = {
        .session = walk->session,
        .from = step->name,
        .to = step->to,
        .role = step->role,
        .is_fed = is_fed(walk, index, step->name),
        .seen = is_temporary(step->name) ? &walk->seen : NULL,
    };
    enum lq_status status = remember(walk, step->name);

    if (status == LQ_OK) {
        status = lq_transfer_run(&transfer);
        count(walk, step, &transfer);
    }
    return status;
}

static enum lq_status move_all(const struct stage *stage)
{
    enum lq_status status = LQ_OK;

    for (size_t i = stage->first; i < stage->end && status == LQ_OK; ++i) {
        status = move(stage->walk, i);
        stage->walk->done += status == LQ_OK;
        report(stage->walk);
    }
    return status;
}

/* Where the exchanges of a stage begin. */
static size_t end_of_queues(const struct stage *stage)
{
    size_t end = stage->end;

    while (end > stage->first &&
           step_at(stage, end - 1)->kind == LQ_STEP_DELETE_EXCHANGE) {
        --end;
    }
    return end;
}

/* The first queue that is not known to be empty and idle; NULL: all are. */
static enum lq_status read_levels(const struct stage *stage,
                                  const struct lq_queue_level **busy)
{
    const bool drains = step_at(stage, stage->first)->kind == LQ_STEP_DRAIN;
    const size_t end = end_of_queues(stage);
    struct lq_gauge *const gauge = &stage->walk->gauge;
    enum lq_status status = LQ_OK;

    for (size_t i = stage->first; i < end; ++i) {
        if (!lq_gauge_add(gauge, step_at(stage, i)->name)) {
            return LQ_NOMEM;
        }
    }
    status = end > stage->first ? lq_gauge_read(gauge) : LQ_OK;
    *busy = NULL;
    for (size_t i = stage->first; i < end && !*busy; ++i) {
        const struct lq_queue_level *const level =
            lq_map_get(&gauge->levels, step_at(stage, i)->name);

        if (!level->empty || (!drains && level->consumers > 0)) {
            *busy = level;
        }
    }
    return status;
}

/* Makes sure that nobody has come back to what is about to go. */
static enum lq_status check_bindings(const struct stage *stage)
{
    const struct lq_walk *const walk = stage->walk;

    return lq_guard_check(&(struct lq_guard){.session = walk->session,
                                             .settings = &walk->gauge.settings,
                                             .steps = walk->steps,
                                             .first = stage->first,
                                             .end = stage->end});
}

static enum lq_status give_up(const struct lq_walk *walk,
                              const struct lq_queue_level *busy)
{
    if (busy->consumers > 0) {
        return lq_session_refuse(walk->session,
                                 "queue '%s' has a consumer: stop it first",
                                 busy->name);
    }
    return lq_session_refuse(
        walk->session, "queue '%s' does not get empty: it still has %s",
        busy->name,
        lq_counted(walk->session->diags->arena, busy->messages, "message"));
}

/* Waits until all queues are empty, and nobody has come back to them. */
static enum lq_status wait_for_queues(const struct stage *stage, uint64_t until)
{
    const struct lq_queue_level *busy = NULL;
    uint64_t next_look = lq_now_millis() + SURVEY_MILLIS;
    enum lq_status status = read_levels(stage, &busy);

    while (status == LQ_OK && busy) {
        if (lq_now_millis() > until) {
            return give_up(stage->walk, busy);
        }
        if (lq_now_millis() > next_look) {
            status = check_bindings(stage);
            next_look = lq_now_millis() + SURVEY_MILLIS;
        }
        if (status == LQ_OK) {
            status = lq_session_sleep(stage->walk->session, READ_MILLIS);
        }
        if (status == LQ_OK) {
            status = read_levels(stage, &busy);
        }
    }
    return status;
}

static enum lq_status drain(const struct stage *stage)
{
    const struct lq_walk *const walk = stage->walk;
    struct lq_arena *const arena = walk->session->diags->arena;
    uint64_t longest = 0;
    uint64_t messages = 0;

    for (size_t i = stage->first; i < stage->end; ++i) {
        const struct lq_step *const step = step_at(stage, i);

        longest = step->least_millis > longest ? step->least_millis : longest;
        messages += step->messages;
    }
    if (messages > 0) {
        tell(walk,
             lq_format(arena,
                       "waiting for %s to return %s, which takes up to "
                       "%" PRIu64 " s",
                       lq_counted(arena, stage->end - stage->first, "bucket"),
                       lq_counted(arena, messages, "message"),
                       (longest + 999) / 1000));
    }
    return wait_for_queues(
        stage, lq_now_millis() + (walk->wait_millis ? walk->wait_millis
                                                    : longest + SPARE_MILLIS));
}

/* A quorum queue may only look empty. */
static enum lq_status check_leaders(const struct stage *stage)
{
    enum lq_status status = LQ_OK;

    for (size_t i = stage->first; i < stage->end && status == LQ_OK; ++i) {
        const struct lq_step *const step = step_at(stage, i);

        if (step->kind == LQ_STEP_DELETE_QUEUE && step->type == LQ_QUORUM) {
            status = lq_leader_check(stage->walk->session, step->name);
        }
    }
    return status;
}

/* Looks once more right before, as not every queue refuses to be deleted. */
static enum lq_status delete_all(const struct stage *stage)
{
    const struct lq_queue_level *busy = NULL;
    enum lq_status status = check_leaders(stage);

    if (status == LQ_OK) {
        status = wait_for_queues(stage, lq_now_millis() + SETTLE_MILLIS);
    }
    if (status == LQ_OK) {
        status = check_bindings(stage);
    }
    if (status == LQ_OK) {
        status = read_levels(stage, &busy);
    }
    if (status == LQ_OK && busy) {
        status = give_up(stage->walk, busy);
    }
    return status == LQ_OK ? request_all(stage) : status;
}

/* What is declared is there to stay before anything leads to it. */
static enum lq_status declare(const struct stage *stage)
{
    enum lq_status status = request_all(stage);
    bool quorum = false;

    for (size_t i = stage->first; i < stage->end; ++i) {
        quorum |= step_at(stage, i)->logical->entry->queue_type == LQ_QUORUM;
    }
    return status == LQ_OK && quorum ? lq_leader_settle(stage->walk->session)
                                     : status;
}

static enum lq_status take(const struct stage *stage)
{
    switch (step_at(stage, stage->first)->kind) {
    case LQ_STEP_DECLARE_EXCHANGE:
        return request_all(stage);
    case LQ_STEP_DECLARE_QUEUE:
        return declare(stage);
    case LQ_STEP_BIND:
        return bind(stage);
    case LQ_STEP_UNBIND:
        return unbind(stage);
    case LQ_STEP_MOVE:
        return move_all(stage);
    case LQ_STEP_DRAIN:
        return drain(stage);
    case LQ_STEP_DELETE_QUEUE:
    case LQ_STEP_DELETE_EXCHANGE:
        break;
    }
    return delete_all(stage);
}

/* Whether a step belongs to the stage of the one before it. */
static bool joins(const struct lq_step *before, const struct lq_step *step)
{
    return step->kind == before->kind ||
           (step->kind == LQ_STEP_DELETE_EXCHANGE &&
            before->kind == LQ_STEP_DELETE_QUEUE);
}

static struct stage next_stage(struct lq_walk *walk)
{
    struct stage stage = {walk, walk->done, walk->done + 1};

    while (stage.end < walk->steps->items.count &&
           joins(step_at(&stage, stage.end - 1), step_at(&stage, stage.end))) {
        ++stage.end;
    }
    return stage;
}

enum lq_status lq_walk(struct lq_walk *walk)
{
    enum lq_status status = lq_gauge_open(&walk->gauge, walk->session);

    if (status == LQ_OK) {
        status = lq_road_sweep(walk->session);
    }
    while (status == LQ_OK && walk->done < walk->steps->items.count) {
        const struct stage stage = next_stage(walk);

        report(walk);
        status = take(&stage);
        if (status == LQ_OK) {
            walk->done = stage.end;
        }
    }
    report(walk);
    lq_gauge_close(&walk->gauge);
    return status;
}
