#include "migrate/capacity.h"

#include "base/text.h"
#include "migrate/limits.h"
#include "transfer/inspect.h"

#include <inttypes.h>
#include <string.h>

/* Filling a queue beyond its limit may requeue a message this often. */
#define OVERFILL_DELIVERIES 4

/* A list of the queues that have one dead-letter route. */
struct dlx_source {
    struct lq_live_queue *queue;
    struct dlx_source *next;
};

/* A main queue or dead-letter queue of a migrated entry. */
struct dlx_target {
    const struct lq_queue *planned;
    const struct lq_replaced *item; /* NULL: not replaced */
    struct lq_array sources; /* struct lq_backlog * that dead-letter to it */
};

struct amount {
    uint64_t messages;
    uint64_t bytes;
    uint64_t unsized; /* messages whose bytes are unknown */
};

/* What a target must take. */
struct demand {
    const struct dlx_target *target;
    const char *name; /* printable */
    struct lq_queue_limits before;
    struct lq_queue_limits after;
    bool counts_properties;
    struct amount backlog;
    struct amount inflow;
    bool blocks; /* a source cannot be deleted until the inflow is taken */
};

static void push(struct lq_flows *flows, struct lq_array *array,
                 struct lq_backlog *backlog)
{
    struct lq_backlog **const place = lq_array_push(array, flows->arena);

    if (place) {
        *place = backlog;
    }
}

/* Finds or adds a queue's backlog. NULL: missing, or out of memory. */
static struct lq_backlog *backlog_of(struct lq_flows *flows, const char *name,
                                     const struct lq_logical *logical)
{
    const char *const entry = logical->entry->name;
    struct lq_live_queue *const queue = lq_live_queue(flows->input->live, name);
    struct lq_backlog *backlog = lq_map_get(&flows->backlog_index, name);

    if (queue && !backlog &&
        (backlog = lq_alloc(flows->arena, sizeof(*backlog)))) {
        backlog->queue = queue;
        (void)lq_map_keep(&flows->backlog_index, name, backlog);
        push(flows, &flows->backlogs, backlog);
    }
    if (backlog) {
        backlog->is_own |= strncmp(name, entry, strlen(entry)) == 0;
    }
    return backlog;
}

static void index_source(struct lq_flows *flows, struct lq_live_queue *queue)
{
    const char *const exchange = lq_live_text(queue, "x-dead-letter-exchange");
    const char *const key = lq_live_text(queue, "x-dead-letter-routing-key");
    struct dlx_source *const source =
        exchange && key ? lq_alloc(flows->arena, sizeof(*source)) : NULL;
    struct dlx_source *first = NULL;

    if (!source) {
        return;
    }
    source->queue = queue;
    first = lq_map_keep(&flows->sources,
                        lq_binding_id(exchange, key, "", flows->arena), source);
    if (first && first != source) {
        source->next = first->next;
        first->next = source;
    }
}

static void add_replaced(struct lq_flows *flows, struct lq_replaced *item)
{
    (void)lq_map_keep(&flows->replaced, item->planned[LQ_ORIGINAL]->name, item);
    for (size_t i = 0; i < LQ_HOLDER_COUNT; ++i) {
        const struct lq_queue *const queue = item->planned[i];
        struct lq_backlog *const backlog =
            backlog_of(flows, queue->name, queue->logical);

        if (backlog) {
            backlog->is_deleted = i == LQ_TEMPORARY || item->why;
            backlog->is_moved =
                backlog->is_deleted && queue->role != LQ_ROLE_RETRY;
        }
    }
}

static void add_sources(struct lq_flows *flows, struct dlx_target *target,
                        const char *exchange, const char *key)
{
    const struct dlx_source *at = lq_map_get(
        &flows->sources, lq_binding_id(exchange, key, "", flows->arena));

    for (; at; at = at->next) {
        struct lq_backlog *const backlog =
            backlog_of(flows, at->queue->name, target->planned->logical);

        if (backlog) {
            backlog->needs_size |=
                target->item &&
                lq_limits_of_live(at->queue, flows->input->policies,
                                  flows->arena)
                        .ttl_millis <= LQ_EXPIRY_HORIZON_MILLIS;
            push(flows, &target->sources, backlog);
        }
    }
}

static void add_target(struct lq_flows *flows, const struct lq_queue *planned)
{
    const struct lq_live_binding *at =
        lq_live_bindings_to(flows->input->live, planned->name);
    struct dlx_target *const target =
        backlog_of(flows, planned->name, planned->logical)
            ? lq_array_push(&flows->targets, flows->arena)
            : NULL;

    if (!target) {
        return;
    }
    target->planned = planned;
    target->item = lq_map_get(&flows->replaced, planned->name);
    lq_array_init(&target->sources, sizeof(struct lq_backlog *));
    add_sources(flows, target, "", planned->name);
    for (; at; at = at->next) {
        if (*at->source) {
            add_sources(flows, target, at->source, at->routing_key);
        }
    }
}

enum lq_status lq_flows_find(const struct lq_migration_input *input,
                             const struct lq_migration *migration,
                             struct lq_arena *arena, struct lq_flows *out)
{
    struct lq_replaced *const *const items = migration->replaced.items;
    struct lq_live_queue *const *const live = input->live->queues.items;
    struct lq_map entries;

    *out = (struct lq_flows){.input = input, .arena = arena};
    lq_array_init(&out->backlogs, sizeof(struct lq_backlog *));
    lq_array_init(&out->targets, sizeof(struct dlx_target));
    lq_map_init(&out->backlog_index, arena);
    lq_map_init(&out->replaced, arena);
    lq_map_init(&out->sources, arena);
    lq_map_init(&entries, arena);
    for (size_t i = 0; i < input->live->queues.count; ++i) {
        index_source(out, live[i]);
    }
    for (size_t i = 0; i < migration->replaced.count; ++i) {
        add_replaced(out, items[i]);
        (void)lq_map_keep(&entries,
                          items[i]->planned[LQ_ORIGINAL]->logical->entry->name,
                          items[i]);
    }
    for (size_t i = 0; i < input->plan->queue_count; ++i) {
        const struct lq_queue *const queue = &input->plan->queues[i];

        if (queue->role != LQ_ROLE_RETRY &&
            lq_map_get(&entries, queue->logical->entry->name)) {
            add_target(out, queue);
        }
    }
    return lq_arena_status(arena, LQ_OK);
}

/* Adds `count` messages of a backlog, at their average size. */
static void add_amount(const struct demand *demand, struct amount *sum,
                       const struct lq_backlog *backlog, uint64_t count)
{
    const struct lq_live_queue *const queue = backlog->queue;
    const uint64_t bytes =
        queue->bytes +
        (demand->counts_properties ? backlog->property_bytes : 0);

    if (count == 0) {
        return;
    }
    sum->messages += count;
    sum->bytes +=
        count < queue->messages ? bytes / queue->messages * count : bytes;
    if (queue->bytes == 0 && backlog->property_bytes == 0) {
        sum->unsized += count;
    }
}

static void add_inflow(const struct lq_flows *flows, struct demand *demand,
                       const struct lq_backlog *source, struct lq_diags *diags)
{
    const struct lq_live_queue *const queue = source->queue;
    const struct lq_queue_limits limits =
        lq_limits_of_live(queue, flows->input->policies, flows->arena);
    const uint64_t count = limits.ttl_millis <= LQ_EXPIRY_HORIZON_MILLIS
                               ? queue->messages
                               : source->held + source->expiring;
    const uint64_t awaited = source->is_moved ? source->held : count;

    add_amount(demand, &demand->inflow, source, count);
    demand->blocks |= awaited > 0 && source->is_deleted &&
                      (limits.at_least_once || source->held > 0);
    if (count > 0 && demand->target->item && demand->target->item->why &&
        lq_str_equal(lq_live_text(queue, "x-dead-letter-exchange"), "")) {
        (void)lq_error(
            diags, NULL,
            "queue '%s' dead-letters to queue '%s' through the default "
            "exchange, which cannot be redirected: wait until the "
            "first queue is empty",
            lq_printable(flows->arena, queue->name, strlen(queue->name)),
            demand->name);
    }
}

/*
 * Whether exceeding a limit does harm. A queue may already be over a limit that
 * is not lowered, and quorum queues take at-most-once dead letters beyond it.
 */
static bool must_fit(const struct demand *demand, bool lowered)
{
    return demand->blocks ||
           (demand->target->item && (lowered || (demand->inflow.messages > 0 &&
                                                 !demand->after.quorum)));
}

static void refuse_excess(const struct demand *demand, bool bytes,
                          struct lq_diags *diags)
{
    const uint64_t inflow =
        bytes ? demand->inflow.bytes : demand->inflow.messages;

    (void)lq_error(
        diags, NULL,
        "queue '%s' holds %s%s%s, but its limit would be %" PRIu64
        ": raise the limit, or consume some messages first",
        demand->name,
        bytes ? lq_counted(diags->arena, demand->backlog.bytes, "byte")
              : lq_counted(diags->arena, demand->backlog.messages, "message"),
        bytes && demand->counts_properties ? " with headers" : "",
        inflow
            ? lq_format(diags->arena,
                        " and gets %" PRIu64 " more by dead-lettering", inflow)
            : "",
        bytes ? demand->after.bytes : demand->after.messages);
}

/* Whether a limit holds even if all messages of unknown size are the largest.
 */
static bool surely_fits(const struct demand *demand, uint64_t max_bytes)
{
    const uint64_t known = demand->backlog.bytes + demand->inflow.bytes;

    return known + (demand->backlog.unsized + demand->inflow.unsized) *
                       demand->target->planned->logical->entry
                           ->max_message_size_bytes <=
           max_bytes;
}

static void check_limits(const struct demand *demand, struct lq_diags *diags)
{
    const struct lq_queue_limits *const before = &demand->before;
    const struct lq_queue_limits *const after = &demand->after;
    const bool fewer_bytes = after->bytes < before->bytes;

    if (demand->backlog.messages + demand->inflow.messages > after->messages &&
        must_fit(demand, after->messages < before->messages)) {
        refuse_excess(demand, false, diags);
    } else if (demand->backlog.bytes + demand->inflow.bytes > after->bytes &&
               must_fit(demand, fewer_bytes || (demand->counts_properties &&
                                                !before->quorum))) {
        refuse_excess(demand, true, diags);
    } else if (fewer_bytes && demand->inflow.messages > 0 && !after->quorum &&
               !surely_fits(demand, after->bytes)) {
        (void)lq_error(diags, NULL,
                       "queue '%s' gets a lower limit in bytes, and the broker "
                       "does not report the size of its messages: wait until "
                       "the queues that dead-letter to it are empty",
                       demand->name);
    }
}

/* A queue that a policy makes lossy when full must stay far from its limits. */
static void check_lossy(const struct lq_flows *flows,
                        const struct demand *demand,
                        const struct lq_queue *queue, struct lq_diags *diags)
{
    const struct lq_queue_limits limits =
        lq_limits_of_planned(queue, flows->input->policies, flows->arena);

    if ((limits.drops_head || limits.deliveries < OVERFILL_DELIVERIES) &&
        (demand->backlog.messages + demand->inflow.messages >
             limits.messages / 2 ||
         !surely_fits(demand, limits.bytes / 2))) {
        (void)lq_error(
            diags, NULL,
            "queue '%s' may be more than half full, and a policy sets "
            "%s, which deletes messages if the queue fills up: raise "
            "its limits, or change the policy",
            lq_printable(flows->arena, queue->name, strlen(queue->name)),
            limits.drops_head ? "overflow" : "a low delivery-limit");
    }
}

static void check_target(const struct lq_flows *flows,
                         const struct dlx_target *target,
                         struct lq_diags *diags)
{
    const struct lq_policies *const policies = flows->input->policies;
    const struct lq_replaced *const item = target->item;
    const char *const name = target->planned->name;
    const struct lq_backlog *const own =
        lq_map_get(&flows->backlog_index, name);
    struct lq_backlog *const *const sources = target->sources.items;
    struct demand demand = {
        .target = target,
        .name = lq_printable(flows->arena, name, strlen(name)),
        .before = lq_limits_of_live(own->queue, policies, flows->arena),
        .after = lq_limits_of_planned(target->planned, policies, flows->arena)};

    /* refusing to resume would leave the messages out of service */
    if (item ? item->live[LQ_TEMPORARY] != NULL : own->queue->consumers > 0) {
        return;
    }
    demand.counts_properties =
        demand.after.quorum && !lq_live_is_before(flows->input->live, 4, 1);
    add_amount(&demand, &demand.backlog, own, own->queue->messages - own->held);
    for (size_t i = 0; i < target->sources.count; ++i) {
        add_inflow(flows, &demand, sources[i], diags);
    }
    check_limits(&demand, diags);
    for (size_t i = 0; item && i < LQ_HOLDER_COUNT; ++i) {
        check_lossy(flows, &demand, item->planned[i], diags);
    }
}

void lq_capacity_check(const struct lq_flows *flows, struct lq_diags *diags)
{
    const struct dlx_target *const targets = flows->targets.items;

    for (size_t i = 0; i < flows->targets.count; ++i) {
        check_target(flows, &targets[i], diags);
    }
}
