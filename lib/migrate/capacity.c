#include "migrate/capacity.h"

#include "base/text.h"
#include "migrate/temporary.h"
#include "policy/risk.h"
#include "transfer/inspect.h"

#include <inttypes.h>

/* Filling a queue beyond its limit may requeue a message this often. */
#define OVERFILL_DELIVERIES 4

/* A broker's max_message_size is at most this by default. */
#define LARGEST_MESSAGE_BYTES (UINT64_C(128) << 20)

/* The properties of a queue's messages are taken to average at most this. */
#define MAX_PROPERTY_BYTES 4096

/* What a run may take besides its moves and delays, chiefly for proofs. */
#define RUN_MILLIS 30000

/* A queue of a migrated group that is no delay queue. */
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
    const char *name;
    struct lq_queue_limits before;
    struct lq_queue_limits after;
    bool counts_properties;
    struct amount backlog;
    struct amount inflow;
    bool unattended; /* some of the inflow is from a queue without consumers */
    bool blocks;     /* a source cannot be deleted until the inflow is taken */
};

/* Finds or adds a queue's backlog. NULL: missing, or out of memory. */
static struct lq_backlog *backlog_of(struct lq_flows *flows, const char *name,
                                     bool is_own)
{
    struct lq_live_queue *const queue = lq_live_queue(flows->input->live, name);
    struct lq_backlog *backlog = lq_map_get(&flows->backlog_index, name);

    if (queue && !backlog &&
        (backlog = lq_alloc(flows->arena, sizeof(*backlog)))) {
        backlog->queue = queue;
        (void)lq_map_keep(&flows->backlog_index, name, backlog);
        lq_array_add(&flows->backlogs, &backlog, flows->arena);
    }
    if (backlog) {
        backlog->is_own |= is_own;
    }
    return backlog;
}

/* Whether a queue is named as a bucket of a group, planned or not. */
static bool is_bucket_of(const char *queue, const char *group)
{
    size_t length = 0;
    uint64_t delay = 0;

    return lq_name_is_bucket(queue, &length, &delay) &&
           lq_has_prefix(queue, group);
}

static bool counts_headers(const struct lq_flows *flows,
                           const struct lq_queue_limits *limits)
{
    return limits->quorum &&
           lq_broker_may(lq_version_of(flows->input->live->version),
                         LQ_DOES_QUORUM_COUNTS_HEADERS);
}

/*
 * Headers count once a classic queue's messages are in a quorum queue, and the
 * x-death of a dead letter once that is published again.
 */
static void find_dropper(struct lq_flows *flows, const struct lq_replaced *item,
                         struct lq_backlog *backlog)
{
    const struct lq_queue_node *const node =
        lq_graph_node(&flows->graph, backlog->queue->name);

    backlog->grows = !lq_queue_is(node, "quorum") || node->in ||
                     node->purpose == LQ_PURPOSE_DLQ;
    backlog->max_bytes = LQ_UNLIMITED;
    for (size_t i = 0; i < LQ_HOLDER_COUNT; ++i) {
        const struct lq_queue_limits limits = lq_limits_of_planned(
            item->planned[i],
            i == LQ_TEMPORARY && flows->migration->policies_wait
                ? &flows->migration->present
                : flows->input->policies,
            flows->arena);

        if (counts_headers(flows, &limits) && limits.drops_head &&
            limits.bytes < backlog->max_bytes) {
            backlog->dropper = item->planned[i];
            backlog->max_bytes = limits.bytes;
        }
    }
}

bool lq_backlog_may_outgrow(const struct lq_backlog *backlog)
{
    const struct lq_live_queue *const queue = backlog->queue;

    return backlog->dropper && backlog->grows &&
           (queue->bytes == 0 ||
            queue->bytes + queue->messages * MAX_PROPERTY_BYTES >
                backlog->max_bytes);
}

static void add_replaced(struct lq_flows *flows, struct lq_replaced *item)
{
    (void)lq_map_keep(&flows->replaced, item->planned[LQ_ORIGINAL]->name, item);
    if (item->live[LQ_TEMPORARY]) {
        (void)lq_map_keep(&flows->unfinished, item->planned[LQ_ORIGINAL]->group,
                          item);
    }
    for (size_t i = 0; i < LQ_HOLDER_COUNT; ++i) {
        const struct lq_queue *const queue = item->planned[i];
        struct lq_backlog *const backlog = backlog_of(flows, queue->name, true);

        if (backlog) {
            backlog->is_deleted = i == LQ_TEMPORARY || item->why;
            backlog->is_moved =
                backlog->is_deleted && queue->role != LQ_ROLE_RETRY;
            backlog->to_quorum = lq_queue_is_quorum(queue);
        }
        if (backlog && backlog->is_moved && i == LQ_ORIGINAL) {
            find_dropper(flows, item, backlog);
        }
    }
}

/* Whether a backlog is among the first `count` sources of a target. */
static bool has_source(const struct dlx_target *target, size_t count,
                       const struct lq_backlog *backlog)
{
    struct lq_backlog *const *const sources = target->sources.items;

    while (count > 0 && sources[count - 1] != backlog) {
        --count;
    }
    return count > 0;
}

/* Adds the queues that dead-letter to `queue`, which may be missing. */
static void add_sources(struct lq_flows *flows, struct dlx_target *target,
                        const char *queue)
{
    const struct lq_queue_node *const node =
        lq_graph_node(&flows->graph, queue);
    const size_t known = target->sources.count;
    const struct lq_queue_node *last = NULL;

    for (const struct lq_queue_edge *at = node ? node->in : NULL; at;
         at = at->next_in) {
        struct lq_backlog *const backlog =
            at->from == last || at->from == node
                ? NULL
                : backlog_of(flows, at->from->queue->name,
                             is_bucket_of(at->from->queue->name,
                                          target->planned->group));

        last = at->from;
        if (backlog && !has_source(target, known, backlog)) {
            backlog->needs_size |= target->item && last->ttl >= 0 &&
                                   last->ttl <= LQ_EXPIRY_HORIZON_MILLIS;
            lq_array_add(&target->sources, &backlog, flows->arena);
        }
    }
}

static void add_target(struct lq_flows *flows, const struct lq_queue *planned,
                       const struct lq_replaced *item)
{
    struct dlx_target *const target =
        backlog_of(flows, planned->name, true) || item
            ? lq_array_push(&flows->targets, flows->arena)
            : NULL;

    if (!target) {
        return;
    }
    target->planned = planned;
    target->item = item;
    lq_array_init(&target->sources, sizeof(struct lq_backlog *));
    add_sources(flows, target, planned->name);
    if (item) {
        add_sources(flows, target, item->planned[LQ_TEMPORARY]->name);
    }
}

enum lq_status lq_flows_find(const struct lq_migration_input *input,
                             const struct lq_migration *migration,
                             struct lq_arena *arena, struct lq_flows *out)
{
    struct lq_replaced *const *const items = migration->replaced.items;
    const struct lq_policies *const policies = input->policies;
    struct lq_map groups;

    *out = (struct lq_flows){
        .input = input,
        .arena = arena,
        .migration = migration,
        .run_millis = RUN_MILLIS + lq_steps_least_millis(&migration->steps)};
    lq_array_init(&out->backlogs, sizeof(struct lq_backlog *));
    lq_array_init(&out->targets, sizeof(struct dlx_target));
    lq_map_init(&out->backlog_index, arena);
    lq_map_init(&out->replaced, arena);
    lq_map_init(&out->unfinished, arena);
    lq_map_init(&groups, arena);
    if (lq_queue_graph_build(policies->live, policies->matcher, arena,
                             &out->graph) != LQ_OK) {
        return LQ_NOMEM;
    }
    for (size_t i = 0; i < migration->replaced.count; ++i) {
        add_replaced(out, items[i]);
        (void)lq_map_keep(&groups, items[i]->planned[LQ_ORIGINAL]->group,
                          items[i]);
    }
    for (size_t i = 0; i < input->plan->queue_count; ++i) {
        const struct lq_replaced *const item =
            lq_map_get(&out->replaced, input->plan->queues[i].name);
        const struct lq_queue *const queue =
            item ? item->planned[LQ_ORIGINAL] : &input->plan->queues[i];

        if (queue->role != LQ_ROLE_RETRY && lq_map_get(&groups, queue->group)) {
            add_target(out, queue, item);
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
    if (queue->bytes == 0 && backlog->property_bytes == 0 &&
        backlog->is_measured) {
        sum->unsized += count;
    }
}

/*
 * Dead letters that go to a queue by its name are lost while it is deleted.
 * `expiring` of the source's messages may expire during the run.
 */
static void check_by_name(const struct lq_flows *flows,
                          const struct demand *demand,
                          const struct lq_backlog *source, uint64_t expiring,
                          struct lq_diags *diags)
{
    const struct lq_live_queue *const queue = source->queue;
    const struct lq_queue_node *const node =
        lq_graph_node(&flows->graph, queue->name);
    const char *advice = NULL;

    if (!demand->target->item || !demand->target->item->why ||
        !lq_str_equal(node->exchange, "")) {
        return;
    }
    if (lq_limits_of(&node->facts).at_least_once ||
        (source->is_moved && source->expiring == 0 && !flows->input->limited)) {
        return; /* they are held, or wait in a queue without a TTL */
    }
    if (queue->consumers > 0) {
        advice = "stop the consumers of the first queue";
    } else if (expiring > 0 ||
               (node->purpose == LQ_PURPOSE_WAITING && queue->messages > 0)) {
        advice = "wait until the first queue is empty";
    }
    if (advice) {
        (void)lq_error(
            diags, demand->target->planned->place,
            "queue '%s' dead-letters to queue '%s' through the default "
            "exchange, which cannot be redirected: %s",
            queue->name, demand->name, advice);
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
    demand->unattended |= count > 0 && queue->consumers == 0;
    demand->blocks |= awaited > 0 && source->is_deleted &&
                      (limits.at_least_once || source->held > 0);
    check_by_name(flows, demand, source, count, diags);
}

/* Adds an error if the queue would exceed a limit that matters. */
static bool refuse_excess(const struct demand *demand, bool messages_matter,
                          bool bytes_matter, struct lq_diags *diags)
{
    const bool too_many =
        messages_matter && demand->backlog.messages + demand->inflow.messages >
                               demand->after.messages;
    const uint64_t inflow =
        too_many ? demand->inflow.messages : demand->inflow.bytes;

    if (!too_many && !(bytes_matter &&
                       demand->backlog.bytes + inflow > demand->after.bytes)) {
        return false;
    }
    (void)lq_error(
        diags, demand->target->planned->place,
        "queue '%s' holds %s%s%s, but its limit would be %" PRIu64
        ": raise the limit, or consume some messages first",
        demand->name,
        too_many ? lq_counted(diags->arena, demand->backlog.messages, "message")
                 : lq_counted(diags->arena, demand->backlog.bytes, "byte"),
        !too_many && demand->counts_properties ? " with headers" : "",
        inflow
            ? lq_format(diags->arena,
                        " and gets %" PRIu64 " more by dead-lettering", inflow)
            : "",
        too_many ? demand->after.messages : demand->after.bytes);
    return true;
}

/* Whether a limit holds even if all messages of unknown size are the largest.
 */
static bool surely_fits(const struct demand *demand, uint64_t max_bytes)
{
    const uint64_t known = demand->backlog.bytes + demand->inflow.bytes;
    const uint64_t largest = demand->target->planned->max_message_bytes;

    return known + (demand->backlog.unsized + demand->inflow.unsized) *
                       (largest ? largest : LARGEST_MESSAGE_BYTES) <=
           max_bytes;
}

/*
 * A queue may already be over a limit that is not lowered, and one that drops
 * its head may be full in normal use. Only a classic queue that rejects
 * publishes drops the dead letters that exceed its limit.
 */
static void check_limits(const struct demand *demand, struct lq_diags *diags)
{
    const struct lq_queue_limits *const before = &demand->before;
    const struct lq_queue_limits *const after = &demand->after;
    const bool replaced = demand->target->item != NULL;
    const bool fewer_bytes = after->bytes < before->bytes;
    const bool drops_inflow = demand->inflow.messages > 0 && !after->quorum;
    const bool must_fit =
        demand->blocks ||
        (replaced && (after->drops_head ? !before->drops_head
                                        : drops_inflow && demand->unattended));

    if (refuse_excess(
            demand,
            must_fit || (replaced && after->messages < before->messages),
            must_fit ||
                (replaced && (fewer_bytes ||
                              (demand->counts_properties && !before->quorum))),
            diags)) {
        return;
    }
    if (fewer_bytes && !surely_fits(demand, after->bytes) &&
        (drops_inflow || (after->drops_head && demand->backlog.unsized > 0))) {
        (void)lq_error(
            diags, demand->target->planned->place,
            "queue '%s' gets a lower limit in bytes, and the broker "
            "does not report the size of its messages: run again "
            "once it has statistics, or %s",
            demand->name,
            drops_inflow
                ? "wait until the queues that dead-letter to it are empty"
                : "consume them first");
    }
}

/* Even under the same limit, moved messages may no longer fit. */
static void check_growth(const struct demand *demand,
                         const struct lq_backlog *own, struct lq_diags *diags)
{
    const bool is_read = own->property_bytes > 0;

    if (is_read ? demand->backlog.bytes > own->max_bytes
                : own->is_measured && demand->backlog.messages > 0 &&
                      lq_backlog_may_outgrow(own)) {
        (void)lq_error(
            diags, own->dropper->place,
            "the messages of queue '%s' %s once they are moved with their "
            "headers, and queue '%s' would drop the oldest above %" PRIu64
            " bytes: raise that limit%s, or consume some messages first",
            demand->name,
            is_read ? lq_format(diags->arena, "take %" PRIu64 " bytes",
                                demand->backlog.bytes)
                    : lq_format(diags->arena,
                                "cannot be measured, may take %" PRIu64
                                " more bytes",
                                demand->backlog.messages * MAX_PROPERTY_BYTES),
            own->dropper->name, own->max_bytes,
            lq_is_temporary(own->dropper->name) ? " in the broker's policy"
                                                : "");
    }
}

/* A queue that a policy makes lossy when full must stay far from its limits. */
static void check_lossy(const struct lq_flows *flows,
                        const struct demand *demand,
                        const struct lq_queue *queue, struct lq_diags *diags)
{
    const struct lq_queue_limits limits =
        lq_limits_of_planned(queue, flows->input->policies, flows->arena);
    /* unless its own arguments ask for that */
    const bool drops =
        limits.drops_head &&
        !lq_limits_of_planned(queue, NULL, flows->arena).drops_head;

    if ((drops || limits.deliveries < OVERFILL_DELIVERIES) &&
        (demand->backlog.messages + demand->inflow.messages >
             limits.messages / 2 ||
         !surely_fits(demand, limits.bytes / 2))) {
        (void)lq_error(
            diags, queue->place,
            "queue '%s' may be more than half full, and a policy sets "
            "%s, which deletes messages if the queue fills up: raise "
            "its limits, or change the policy",
            queue->name, drops ? "overflow" : "a low delivery-limit");
    }
}

/*
 * A shorter TTL expires a backlog into the dead-letter queue of its group while
 * consumers are stopped.
 */
static void check_shorter_ttl(const struct lq_flows *flows,
                              const struct demand *source,
                              struct lq_diags *diags)
{
    const char *const name = source->target->planned->locked;
    const struct lq_live_queue *const live =
        lq_live_queue(flows->input->live, name);
    const struct lq_queue *queue = flows->input->plan->queues;
    struct demand demand = {
        .target = source->target,
        .name = name,
        .backlog = {live ? live->messages : 0, live ? live->bytes : 0, 0},
        .inflow = {source->backlog.messages + source->inflow.messages,
                   source->backlog.bytes + source->inflow.bytes, 0}};

    while (!lq_str_equal(queue->name, name)) {
        ++queue;
    }
    demand.after =
        lq_limits_of_planned(queue, flows->input->policies, flows->arena);
    if (demand.inflow.messages > 0 &&
        lq_loses_when_full(&demand.after, false)) {
        (void)refuse_excess(&demand, true, true, diags);
    }
}

/* Without a dead-letter exchange, a message that expires is deleted. */
static void check_lost_route(const struct lq_flows *flows,
                             const struct demand *demand,
                             const struct lq_backlog *own,
                             struct lq_diags *diags)
{
    const struct lq_queue *const queue = demand->target->planned;
    const struct lq_queue_node *const node =
        lq_graph_node(&flows->graph, queue->name);
    const uint64_t ttl = demand->after.ttl_millis;
    struct lq_queue_facts before;
    struct lq_queue_facts after;

    if (!own || !demand->target->item->why || demand->backlog.messages == 0) {
        return;
    }
    before =
        lq_facts_of_live(own->queue, &flows->migration->present, flows->arena);
    after = lq_facts_of_planned(queue, flows->input->policies, flows->arena);
    if ((own->expiring > 0 ||
         ttl <= flows->run_millis + demand->backlog.messages ||
         (ttl != LQ_UNLIMITED && node->purpose == LQ_PURPOSE_WAITING)) &&
        lq_setting_of(&before, "x-dead-letter-exchange").text &&
        !lq_setting_of(&after, "x-dead-letter-exchange").text) {
        (void)lq_error(
            diags, queue->place,
            "queue '%s' holds %s, and would lose its dead-letter "
            "exchange, so those that expire would be deleted: give "
            "the new queue one, or wait until the queue is empty",
            demand->name,
            lq_counted(flows->arena, demand->backlog.messages, "message"));
    }
}

/*
 * A queue waits for its consumers until every delay queue is empty. An expiry
 * within the horizon is among the obstacles of a queue that has no group.
 */
static void check_expires(const struct lq_flows *flows,
                          const struct demand *demand, struct lq_diags *diags)
{
    struct lq_replaced *const *const items = flows->migration->replaced.items;
    const uint64_t expires = demand->after.expires_millis;
    uint64_t run_millis = flows->run_millis;

    /* the steps were planned with statistics, which may lack recent messages */
    for (size_t i = 0; i < flows->migration->replaced.count; ++i) {
        const struct lq_replaced *const at = items[i];

        if (at->why && at->planned[LQ_ORIGINAL]->role == LQ_ROLE_RETRY &&
            at->live[LQ_ORIGINAL]->messages > 0 &&
            at->ttl_millis != LQ_UNLIMITED &&
            RUN_MILLIS + at->ttl_millis > run_millis) {
            run_millis = RUN_MILLIS + at->ttl_millis;
        }
    }
    if (demand->target->item->why &&
        (expires > LQ_EXPIRY_HORIZON_MILLIS ||
         lq_queue_is_grouped(demand->target->planned)) &&
        expires <= run_millis + demand->backlog.messages) {
        (void)lq_error(diags, demand->target->planned->place,
                       "queue '%s' would expire after %" PRIu64
                       " ms, before consumers are back: raise its expiry, "
                       "or migrate when the delay queues and this queue are "
                       "empty",
                       demand->name, expires);
    }
}

/*
 * A moved message gets the TTL of a new arrival. Under a TTL that it had as an
 * argument it only lives longer; a policy may be younger than the message.
 */
static void check_ttl(const struct lq_flows *flows, const struct demand *demand,
                      bool expires_into_group, struct lq_diags *diags)
{
    const struct lq_queue *const queue = demand->target->planned;
    const struct lq_queue_facts facts =
        lq_facts_of_planned(queue, flows->input->policies, flows->arena);
    const uint64_t ttl = demand->after.ttl_millis;
    const uint64_t count = demand->backlog.messages;
    const char *const messages = lq_counted(flows->arena, count, "message");

    if (count == 0 || ttl == LQ_UNLIMITED) {
        return;
    }
    /* a millisecond for each message to move */
    if (demand->target->item->why && !expires_into_group &&
        ttl <= flows->run_millis + count &&
        (ttl < demand->before.ttl_millis ||
         lq_setting_of(&facts, "x-message-ttl").policy)) {
        (void)lq_error(diags, queue->place,
                       "queue '%s' holds %s, which its TTL of %" PRIu64
                       " ms would expire before consumers are back: stop its "
                       "publishers and consume them first, or migrate without "
                       "the TTL and set message-ttl by a policy afterwards",
                       demand->name, messages, ttl);
    } else {
        lq_warning(diags, queue->place,
                   "the TTL of %s in queue '%s' starts again with the move: "
                   "%" PRIu64 " ms are left to consume them",
                   messages, demand->name, ttl);
    }
}

/*
 * Refusing to resume leaves messages out of service, and a move can exceed a
 * limit. So only what would make the broker drop messages is refused.
 */
static void check_resumed(const struct demand *demand, struct lq_diags *diags)
{
    const struct lq_queue_limits *const before = &demand->before;
    const struct lq_queue_limits *const after = &demand->after;
    const bool drops_inflow = demand->inflow.messages > 0 && !after->quorum;

    (void)refuse_excess(
        demand,
        after->drops_head ||
            (drops_inflow && after->messages < before->messages),
        after->drops_head || (drops_inflow && after->bytes < before->bytes),
        diags);
}

/* `backlog` is NULL for a missing queue. */
static void add_backlog(struct demand *demand, const struct lq_backlog *backlog)
{
    if (backlog) {
        add_amount(demand, &demand->backlog, backlog,
                   backlog->queue->messages - backlog->held);
    }
}

static void check_target(const struct lq_flows *flows,
                         const struct dlx_target *target,
                         struct lq_diags *diags)
{
    const struct lq_policies *const policies = flows->input->policies;
    const struct lq_replaced *const item = target->item;
    const char *const name = target->planned->name;
    /* what expires then stays in the queue's group, where it is counted */
    const bool has_dlq = !lq_str_equal(name, target->planned->locked);
    const size_t errors = diags->error_count;
    const struct lq_backlog *const own =
        lq_map_get(&flows->backlog_index, name);
    struct lq_backlog *const *const sources = target->sources.items;
    const struct lq_backlog *const temporary =
        item ? lq_map_get(&flows->backlog_index,
                          item->planned[LQ_TEMPORARY]->name)
             : NULL;
    struct demand demand = {
        .target = target,
        .name = name,
        .after = lq_limits_of_planned(target->planned, policies, flows->arena)};

    if (!item && own->queue->consumers > 0) {
        return;
    }
    demand.before =
        own ? lq_limits_of_live(own->queue, &flows->migration->present,
                                flows->arena)
            : demand.after;
    demand.counts_properties = counts_headers(flows, &demand.after);
    add_backlog(&demand, own);
    add_backlog(&demand, temporary);
    for (size_t i = 0; i < target->sources.count; ++i) {
        add_inflow(flows, &demand, sources[i], diags);
    }
    /* a blocked wait ends in a rollback, which puts the entry in service */
    demand.blocks &= !lq_map_get(&flows->unfinished, target->planned->group);
    if (temporary) {
        check_resumed(&demand, diags);
    } else {
        check_limits(&demand, diags);
    }
    if (own && own->dropper && diags->error_count == errors) {
        check_growth(&demand, own, diags);
    }
    if (item) {
        check_ttl(flows, &demand, has_dlq, diags);
        check_lost_route(flows, &demand, own, diags);
        check_expires(flows, &demand, diags);
    }
    if (has_dlq && demand.after.ttl_millis <= LQ_EXPIRY_HORIZON_MILLIS &&
        demand.after.ttl_millis < demand.before.ttl_millis) {
        check_shorter_ttl(flows, &demand, diags);
    }
    for (size_t i = 0; item && !temporary && i < LQ_HOLDER_COUNT; ++i) {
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

void lq_flows_mark(const struct lq_flows *flows, struct lq_migration *migration)
{
    struct lq_replaced *const *const items = migration->replaced.items;
    struct lq_step *const steps = migration->steps.items.items;

    for (size_t i = 0; i < migration->replaced.count; ++i) {
        const struct lq_backlog *const own = lq_map_get(
            &flows->backlog_index, items[i]->planned[LQ_ORIGINAL]->name);

        if (own && own->grows) {
            const struct lq_live_queue *const queue = own->queue;
            const struct lq_queue_limits old =
                lq_limits_of_live(queue, &migration->present, flows->arena);

            items[i]->outgrows_old =
                counts_headers(flows, &old) && old.drops_head &&
                queue->bytes + (own->property_bytes
                                    ? own->property_bytes
                                    : queue->messages * MAX_PROPERTY_BYTES) >
                    old.bytes;
        }
    }
    for (size_t i = 0; i < migration->steps.items.count; ++i) {
        const struct lq_backlog *const own =
            steps[i].to
                ? lq_map_get(&flows->backlog_index, steps[i].planned->name)
                : NULL;

        steps[i].amqp10 = own && own->has_amqp10;
    }
}
