/*
 * Empties queues with short backlogs, and switches their routes, in shared
 * round trips. Each queue's steps keep their order: the move of its backlog,
 * its binds, its unbinds, and the move of what has arrived meanwhile. The
 * queues of a switch share only the beginning of the first move.
 */
#include "change/steps/stage.h"

/* The other queues of a group wait for each backlog. In messages. */
#define SHORT_BACKLOG 1000
/* A second move to a full queue requeues its first messages a fifth time. */
#define LEAST_DELIVERIES 5

enum part { BACKLOG, BINDS, UNBINDS, REST, PART_COUNT };

/* The listed steps of one queue. */
struct member {
    const struct lq_step *first[PART_COUNT];
    size_t count[PART_COUNT];
};

/* Reads the steps of a queue from `index` on. Returns the index behind them. */
static size_t read_member(const struct lq_steps *steps, size_t index,
                          struct member *out)
{
    static const enum lq_step_kind kinds[PART_COUNT] = {
        LQ_STEP_MOVE, LQ_STEP_BIND, LQ_STEP_UNBIND, LQ_STEP_MOVE};
    const struct lq_step *const first = lq_step_at(steps, 0) + index;
    const struct lq_step *const end = lq_step_at(steps, 0) + steps->items.count;
    const struct lq_step *at = first;

    for (size_t part = 0; part < PART_COUNT; ++part) {
        out->first[part] = at;
        while (at < end && at->kind == kinds[part] && at->replaced &&
               at->replaced == first->replaced && !at->handover &&
               at->overlaps == (part == REST)) {
            ++at;
        }
        out->count[part] = (size_t)(at - out->first[part]);
    }
    return out->count[BACKLOG] == 1 && out->count[REST] == 1
               ? index + (size_t)(at - first)
               : index;
}

/*
 * Whether a queue may wait for others, and others need not wait for it. Its
 * routes must only change sides, so that its binds give no dead letter a route
 * that it lacked.
 */
static bool may_share(const struct member *member)
{
    const struct lq_step *const move = member->first[BACKLOG];
    const struct lq_replaced *const item = move->replaced;
    /* its consumers wait, its messages expire, or no rollback undoes it */
    const bool is_urgent =
        item->is_live || item->drops_expired || item->renames;
    const uint64_t deliveries = lq_min(item->limits[LQ_ORIGINAL].deliveries,
                                       item->limits[LQ_TEMPORARY].deliveries);

    return move->messages <= SHORT_BACKLOG && !move->reorders && !is_urgent &&
           member->count[BINDS] == member->count[UNBINDS] &&
           deliveries >= LEAST_DELIVERIES;
}

static bool joins(const struct member *first, const struct member *member)
{
    const struct lq_step *const a = first->first[BACKLOG];
    const struct lq_step *const b = member->first[BACKLOG];

    return may_share(first) && may_share(member) && a->role == b->role &&
           lq_is_temporary(a->to) == lq_is_temporary(b->to);
}

/* Takes the members' parts from `from` to `to`, each part as one stage. */
static enum lq_status take_parts(struct lq_execution *execution,
                                 const struct member *members, size_t count,
                                 enum part from, enum part to)
{
    struct lq_arena *const arena = execution->session->diags->arena;
    enum lq_status status = LQ_OK;

    for (size_t part = from; part <= to && status == LQ_OK; ++part) {
        struct lq_steps steps = {.items.item_size = sizeof(struct lq_step)};

        for (const struct member *at = members; at < members + count; ++at) {
            for (size_t i = 0; i < at->count[part]; ++i) {
                lq_steps_add(&steps, &at->first[part][i], arena);
            }
        }
        status = lq_arena_status(arena, LQ_OK);
        if (status == LQ_OK && steps.items.count > 0) {
            status = lq_take_stage(&(struct lq_stage){
                execution, steps.items.items, steps.items.count});
        }
    }
    return status;
}

/*
 * The routes of a queue change right after it was seen empty, so that nothing
 * overtakes what it holds. A queue that gets messages therefore goes on alone.
 */
static enum lq_status switch_routes(struct lq_execution *execution,
                                    const struct member *members, size_t count)
{
    const char *sources[LQ_MOVES_TOGETHER] = {NULL};
    struct lq_queue_stats stats[LQ_MOVES_TOGETHER];
    struct member empty[LQ_MOVES_TOGETHER] = {{.count = {0}}};
    size_t empty_count = 0;

    /* the move of a single queue has just ended with a count */
    for (size_t i = 0; i < count && count > 1; ++i) {
        sources[i] = members[i].first[BACKLOG]->name;
    }
    enum lq_status status =
        lq_queue_stats_read_all(execution->session, sources, count, stats);

    for (size_t i = 0; i < count; ++i) {
        if (!lq_stats_are_proven(&stats[i])) {
            empty[empty_count++] = members[i];
        }
    }
    if (status == LQ_OK) {
        status = take_parts(execution, empty, empty_count, BINDS, REST);
    }
    for (size_t i = 0; i < count && status == LQ_OK; ++i) {
        if (lq_stats_are_proven(&stats[i])) {
            status = lq_move_more(execution, members[i].first[BACKLOG]);
            status = status == LQ_OK
                         ? take_parts(execution, &members[i], 1, BINDS, REST)
                         : status;
        }
    }
    return status;
}

bool lq_begins_group(const struct lq_execution *execution, size_t index)
{
    struct member member;

    /* a rollback goes on behind a step that is refused */
    return !execution->rollback &&
           read_member(execution->steps, index, &member) > index;
}

enum lq_status lq_take_group(struct lq_execution *execution, size_t *next)
{
    struct member members[LQ_MOVES_TOGETHER];
    size_t count = 0;

    while (count < LQ_MOVES_TOGETHER) {
        const size_t end =
            read_member(execution->steps, *next, &members[count]);

        if (end == *next || (count > 0 && !joins(members, &members[count]))) {
            break;
        }
        *next = end;
        ++count;
    }
    const enum lq_status status =
        take_parts(execution, members, count, BACKLOG, BACKLOG);

    return status == LQ_OK ? switch_routes(execution, members, count) : status;
}

/*
 * A queue that its application has bound gets messages already, and would get
 * more of them twice if it waited for other backlogs.
 */
static enum lq_status prepare_unbound(struct lq_execution *execution,
                                      struct lq_step *moves, size_t count)
{
    bool bound[LQ_EARLY_REQUESTS];
    const enum lq_status status =
        lq_find_bound(&(struct lq_stage){execution, moves, count}, bound);
    size_t kept = 0;

    for (size_t i = 0; i < count && status == LQ_OK; ++i) {
        moves[kept] = moves[i];
        kept += !bound[i];
    }
    return kept > 0
               ? lq_move_prepare(&(struct lq_stage){execution, moves, kept})
               : status;
}

/*
 * Whether a move may have to wait for consumers to make room. They would not
 * make it in time if their other queues had got their backlogs first.
 */
static bool may_need_room(const struct lq_execution *execution,
                          const struct lq_step *move)
{
    const struct lq_queue_limits *const limits =
        &move->replaced->limits[LQ_ORIGINAL];

    return limits->drops_head && lq_queue_run_of(execution, move->to)->waiting >
                                     lq_usual_capacity(limits) / 2;
}

enum lq_status lq_prepare_refills(const struct lq_stage *rest)
{
    struct lq_arena *const arena = rest->execution->session->diags->arena;
    struct lq_array moves = {.item_size = sizeof(struct lq_step)};

    for (const struct lq_step *step = rest->steps;
         step < rest->steps + rest->count; ++step) {
        if (step->to && may_need_room(rest->execution, step)) {
            return LQ_OK;
        }
        if (step->to && !step->overlaps &&
            step->replaced->limits[LQ_ORIGINAL].deliveries >=
                LEAST_DELIVERIES) {
            lq_array_add(&moves, step, arena);
        }
    }
    enum lq_status status = lq_arena_status(arena, LQ_OK);

    for (size_t at = 0; at < moves.count && moves.count > 1 && status == LQ_OK;
         at += LQ_EARLY_REQUESTS) {
        status =
            prepare_unbound(rest->execution, lq_array_at(&moves, at),
                            lq_min_size(moves.count - at, LQ_EARLY_REQUESTS));
    }
    return status;
}
