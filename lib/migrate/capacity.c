#include "migrate/capacity.h"

#include "base/text.h"
#include "migrate/temporary.h"
#include "policy/risk.h"
#include "transfer/inspect.h"

#include <inttypes.h>
#include <string.h>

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
                                     const struct lq_queue *planned)
{
    const char *const group = lq_group_of(planned).name;
    struct lq_live_queue *const queue = lq_live_queue(flows->input->live, name);
    struct lq_backlog *backlog = lq_map_get(&flows->backlog_index, name);

    if (queue && !backlog &&
        (backlog = lq_alloc(flows->arena, sizeof(*backlog)))) {
        backlog->queue = queue;
        (void)lq_map_keep(&flows->backlog_index, name, backlog);
        push(flows, &flows->backlogs, backlog);
    }
    if (backlog && LQ_FROM_ENTRY(planned)) {
        backlog->is_own |= strncmp(name, group, strlen(group)) == 0;
    }
    return backlog;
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
            i == LQ_TEMPORARY && flows->policies_wait ? &flows->present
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
        (void)lq_map_keep(&flows->unfinished,
                          lq_group_of(item->planned[LQ_ORIGINAL]).name, item);
    }
    for (size_t i = 0; i < LQ_HOLDER_COUNT; ++i) {
        const struct lq_queue *const queue = item->planned[i];
        struct lq_backlog *const backlog =
            backlog_of(flows, queue->name, queue);

        if (backlog) {
            backlog->is_own = true;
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
                : backlog_of(flows, at->from->queue->name, target->planned);

        last = at->from;
        if (backlog && !has_source(target, known, backlog)) {
            backlog->needs_size |= target->item && last->ttl >= 0 &&
                                   last->ttl <= LQ_EXPIRY_HORIZON_MILLIS;
            push(flows, &target->sources, backlog);
        }
    }
}

static void add_target(struct lq_flows *flows, const struct lq_queue *planned)
{
    const struct lq_replaced *const item =
        lq_map_get(&flows->replaced, planned->name);
    struct dlx_target *const target =
        backlog_of(flows, planned->name, planned) || item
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
        .policies_wait = migration->policies_wait,
        .run_millis = RUN_MILLIS + lq_steps_least_millis(&migration->steps)};
    lq_array_init(&out->backlogs, sizeof(struct lq_backlog *));
    lq_array_init(&out->targets, sizeof(struct dlx_target));
    lq_map_init(&out->backlog_index, arena);
    lq_map_init(&out->replaced, arena);
    lq_map_init(&out->unfinished, arena);
    lq_map_init(&groups, arena);
    if (lq_queue_graph_build(policies->live, policies->matcher, arena,
                             &out->graph) != LQ_OK ||
        lq_policies_init(&out->present, input->live, policies->matcher,
                         arena) != LQ_OK) {
        return LQ_NOMEM;
    }
    for (size_t i = 0; i < migration->replaced.count; ++i) {
        add_replaced(out, items[i]);
        (void)lq_map_keep(&groups,
                          lq_group_of(items[i]->planned[LQ_ORIGINAL]).name,
                          items[i]);
    }
    for (size_t i = 0; i < migration->plan->queue_count; ++i) {
        const struct lq_queue *const queue = &migration->plan->queues[i];

        if (queue->role != LQ_ROLE_RETRY &&
            lq_map_get(&groups, lq_group_of(queue).name)) {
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
    if (queue->bytes == 0 && backlog->property_bytes == 0 &&
        (backlog->is_measured || LQ_FROM_ENTRY(demand->target->planned))) {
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
    const char *advice =
        expiring > 0 ? "wait until the first queue is empty" : NULL;

    if (!demand->target->item || !demand->target->item->why ||
        !lq_str_equal(node->exchange, "")) {
        return;
    }
    if (!LQ_FROM_ENTRY(demand->target->planned)) {
        if (lq_limits_of(&node->facts).at_least_once ||
            (source->is_moved && source->expiring == 0 &&
             !flows->input->limited)) {
            return; /* they are held, or wait in a queue without a TTL */
        }
        if (queue->consumers > 0) {
            advice = "stop the consumers of the first queue";
        } else if (node->purpose == LQ_PURPOSE_WAITING && queue->messages > 0) {
            advice = "wait until the first queue is empty";
        }
    }
    if (advice) {
        (void)lq_error(
            diags, demand->target->planned->place,
            "queue '%s' dead-letters to queue '%s' through the default "
            "exchange, which cannot be redirected: %s",
            lq_printable(flows->arena, queue->name, strlen(queue->name)),
            demand->name, advice);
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
    check_by_name(flows, demand, source, count, diags);
}

/*
 * Whether exceeding a limit does harm. A queue may already be over a limit that
 * is not lowered, and quorum queues take at-most-once dead letters beyond it.
 */
static bool must_fit(const struct demand *demand, bool lowered)
{
    if (!LQ_FROM_ENTRY(demand->target->planned)) {
        return demand->blocks || lowered ||
               (demand->after.drops_head && !demand->before.drops_head);
    }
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
        diags, demand->target ? demand->target->planned->place : NULL,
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
    const struct lq_logical *const logical = demand->target->planned->logical;
    const uint64_t largest = logical ? logical->entry->max_message_size_bytes
                                     : LARGEST_MESSAGE_BYTES;

    return known +
               (demand->backlog.unsized + demand->inflow.unsized) * largest <=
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
                       "does not report the size of its messages: run again "
                       "once it has statistics, or wait until the queues that "
                       "dead-letter to it are empty",
                       demand->name);
    } else if (fewer_bytes && after->drops_head &&
               demand->backlog.unsized > 0 &&
               !LQ_FROM_ENTRY(demand->target->planned) &&
               !surely_fits(demand, after->bytes)) {
        (void)lq_error(diags, demand->target->planned->place,
                       "queue '%s' gets a lower limit in bytes, and the broker "
                       "does not report the size of its messages: run again "
                       "once it has statistics, or consume them first",
                       demand->name);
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
    /* a file may plan a queue that drops its oldest messages */
    const bool drops = limits.drops_head &&
                       (LQ_FROM_ENTRY(queue) || lq_is_temporary(queue->name));

    if ((drops || limits.deliveries < OVERFILL_DELIVERIES) &&
        (demand->backlog.messages + demand->inflow.messages >
             limits.messages / 2 ||
         !surely_fits(demand, limits.bytes / 2))) {
        (void)lq_error(
            diags, queue->place,
            "queue '%s' may be more than half full, and a policy sets "
            "%s, which deletes messages if the queue fills up: raise "
            "its limits, or change the policy",
            lq_printable(flows->arena, queue->name, strlen(queue->name)),
            drops ? "overflow" : "a low delivery-limit");
    }
}

/* The planned dead-letter queue of an entry. */
static const struct lq_queue *
dead_letter_queue_of(const struct lq_topology *plan,
                     const struct lq_logical *logical)
{
    const struct lq_queue *queue = plan->queues;

    while (queue->logical != logical || queue->role != LQ_ROLE_DEAD_LETTER) {
        ++queue;
    }
    return queue;
}

/* A shorter TTL expires a main queue's backlog while consumers are stopped. */
static void check_shorter_ttl(const struct lq_flows *flows,
                              const struct demand *source,
                              struct lq_diags *diags)
{
    const struct lq_queue *const queue = dead_letter_queue_of(
        flows->input->plan, source->target->planned->logical);
    const struct lq_live_queue *const live =
        lq_live_queue(flows->input->live, queue->name);
    const struct demand demand = {
        .name = lq_printable(flows->arena, queue->name, strlen(queue->name)),
        .after =
            lq_limits_of_planned(queue, flows->input->policies, flows->arena),
        .backlog = {live ? live->messages : 0, live ? live->bytes : 0, 0},
        .inflow = {source->backlog.messages + source->inflow.messages,
                   source->backlog.bytes + source->inflow.bytes, 0}};

    if (demand.inflow.messages == 0 ||
        (demand.after.quorum && !demand.after.drops_head)) {
        return;
    }
    if (demand.backlog.messages + demand.inflow.messages >
        demand.after.messages) {
        refuse_excess(&demand, false, diags);
    } else if (demand.backlog.bytes + demand.inflow.bytes >
               demand.after.bytes) {
        refuse_excess(&demand, true, diags);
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
    before = lq_facts_of_live(own->queue, &flows->present, flows->arena);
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
 * A moved message gets the TTL of a new arrival. Under a TTL that it had as an
 * argument it only lives longer; a policy may be younger than the message.
 */
static void check_ttl(const struct lq_flows *flows, const struct demand *demand,
                      struct lq_diags *diags)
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
    if (demand->target->item->why && ttl <= flows->run_millis + count &&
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

    if (demand->backlog.messages + demand->inflow.messages > after->messages &&
        (after->drops_head ||
         (drops_inflow && after->messages < before->messages))) {
        refuse_excess(demand, false, diags);
    } else if (demand->backlog.bytes + demand->inflow.bytes > after->bytes &&
               (after->drops_head ||
                (drops_inflow && after->bytes < before->bytes))) {
        refuse_excess(demand, true, diags);
    }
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
        .name = lq_printable(flows->arena, name, strlen(name)),
        .after = lq_limits_of_planned(target->planned, policies, flows->arena)};

    if (!item && own->queue->consumers > 0) {
        return;
    }
    demand.before =
        own ? lq_limits_of_live(own->queue, &flows->present, flows->arena)
            : demand.after;
    demand.counts_properties = counts_headers(flows, &demand.after);
    add_backlog(&demand, own);
    add_backlog(&demand, temporary);
    for (size_t i = 0; i < target->sources.count; ++i) {
        add_inflow(flows, &demand, sources[i], diags);
    }
    /* a blocked wait ends in a rollback, which puts the entry in service */
    demand.blocks &=
        !lq_map_get(&flows->unfinished, lq_group_of(target->planned).name);
    if (temporary) {
        check_resumed(&demand, diags);
    } else {
        check_limits(&demand, diags);
    }
    if (own && own->dropper && diags->error_count == errors) {
        check_growth(&demand, own, diags);
    }
    if (item && !LQ_FROM_ENTRY(target->planned)) {
        check_ttl(flows, &demand, diags);
        check_lost_route(flows, &demand, own, diags);
    } else if (target->planned->logical &&
               target->planned->role == LQ_ROLE_MAIN &&
               demand.after.ttl_millis <= LQ_EXPIRY_HORIZON_MILLIS &&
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
