/* Asks the broker about the queues that losses name. */
#include "change/loss/loss.h"

#include "broker/check.h"
#include "broker/read/source.h"
#include "broker/url.h"
#include "compare/findings/unfinished.h"
#include "core/base/quantity.h"
#include "core/base/text.h"
#include "core/routing/purpose.h"
#include "messages/transfer/poll.h"
#include "messages/transfer/room.h"

/* The default of collect_statistics_interval, and a stream's; with a margin. */
#define STATISTICS_MILLIS 6000
/* How often to ask, a second apart, for statistics that have caught up. */
#define STATISTICS_ATTEMPTS 12

/* A queue that was counted before the check started again. */
struct first_count {
    struct lq_waiting *waiting;
    struct lq_waiting given; /* by the caller, who may have read the queue */
    uint64_t messages;
};

struct loss_count {
    struct lq_session *session;
    const struct lq_vhost_change *change;
    struct lq_array losses;
    struct lq_array
        wanted; /* names of the streams, and of the queues to size */
    struct lq_live statistics; /* of these, and of any other queue by now */
    struct lq_array counted;   /* struct first_count */
    bool may_restart;
    bool has_shrunk; /* a queue has, so no statistics may cover its count */
};

enum lq_status lq_connect_to_count(struct lq_session *session)
{
    struct lq_client *const client = session->client;
    enum lq_status status =
        session->control ? LQ_OK : lq_session_connect(session);

    if (status == LQ_OK && session->control && client->route.is_default) {
        /* what answers on localhost may be another broker, with empty queues */
        client->checked &= client->route.check == LILYQ_CHECK_NAME;
        client->route.check = LILYQ_CHECK_NAME;
        status = lq_check_broker(client);
    }
    return status;
}

static bool is_own(const struct loss_count *count, const char *queue)
{
    return lq_waiting_in(count->change, queue)->way != LQ_STAY ||
           (count->change->plan &&
            lq_managed_queue(count->change->plan, queue));
}

static void need_statistics(struct loss_count *count, const char *name)
{
    struct lq_live *const live = &count->statistics;
    struct lq_live_queue *const queue = lq_alloc(live->arena, sizeof(*queue));

    if (queue && !lq_live_queue(live, name)) {
        queue->name = name;
        lq_array_add(&count->wanted, &name, live->arena);
        lq_arena_note(live->arena, lq_live_add_queue(live, queue));
    }
}

/*
 * Counts the queues that have no count yet. A policy drops messages at once,
 * and no later step would notice, so its queues must be proven empty.
 */
static enum lq_status count_queues(struct loss_count *count)
{
    struct lq_session *const session = count->session;
    struct lq_arena *const arena = count->change->arena;
    struct lq_array depths = {.item_size = sizeof(struct lq_depth)};
    bool needs_proof = false;
    enum lq_status status = LQ_OK;

    for (size_t i = 0; i < count->losses.count; ++i) {
        const struct lq_message_loss *const loss =
            lq_array_at(&count->losses, i);

        for (size_t k = 0; k < loss->parts.count && status == LQ_OK; ++k) {
            const struct lq_loss_part *const part =
                lq_array_at(&loss->parts, k);
            const struct lq_live_queue *const queue = part->node->queue;
            struct lq_waiting *const waiting =
                lq_waiting_in(count->change, queue->name);
            struct lq_depth depth = lq_depth_of(queue->name);

            needs_proof |= loss->cause.policy != NULL;
            waiting->has_risky_route |= !lq_loss_is_of_room(loss) ||
                                        !lq_str_equal(loss->queue, queue->name);
            if (waiting->text) {
                continue;
            }
            if (count->may_restart) {
                lq_array_add(&count->counted,
                             &(struct first_count){waiting, *waiting, 0},
                             arena);
            }
            waiting->counted = false;
            waiting->text = "an unknown number of messages";
            depth.api_only =
                queue->exclusive == LQ_LIVE_YES ||
                !(loss->cause.policy || is_own(count, queue->name));
            if (lq_queue_is(part->node, "stream")) {
                need_statistics(count, queue->name);
            } else {
                lq_array_add(&depths, &depth, arena);
            }
            status = lq_connect_to_count(session);
        }
    }
    if (status == LQ_OK) {
        status =
            lq_depth_count(session, depths.items, depths.count, needs_proof);
    }
    for (size_t i = 0; i < depths.count; ++i) {
        struct lq_depth *const depth = lq_array_at(&depths, i);
        struct lq_waiting *const waiting =
            lq_waiting_in(count->change, depth->queue);

        depth->empty |=
            !needs_proof && depth->total.known && depth->total.value == 0;
        waiting->counted =
            depth->empty ||
            (depth->total.known && (depth->classic || depth->held.known));
        /* a queue that had messages a moment ago is not empty */
        waiting->messages = lq_max(depth->total.value, !depth->empty);
        waiting->held = depth->held.value;
        waiting->consumers = depth->consumers;
        waiting->text = lq_depth_text(depth, arena);
    }
    return status;
}

/*
 * Older brokers do not report the segments of a stream. The report may be older
 * than the count of AMQP: then this sets `lacks`. It need only reach the first
 * count, since it never catches up with a stream that grows.
 */
static enum lq_status count_segments(const struct loss_count *count,
                                     const char *name, struct lq_waiting *out,
                                     bool *lacks)
{
    struct lq_arena *const arena = count->change->arena;
    json_t *stream = NULL;
    const enum lq_status status = lq_management_json(
        count->session->management,
        lq_format(arena, "queues/%s/%s",
                  lq_url_encode(arena, count->statistics.vhost),
                  lq_url_encode(arena, name)),
        LQ_JSON_IF_OK, &stream);

    if (out->first_count == 0) {
        out->first_count = out->messages;
    }
    const bool shows_one =
        json_integer_value(json_object_get(stream, "segments")) == 1;
    const bool is_recent =
        json_integer_value(json_object_get(stream, "messages")) >=
        (json_int_t)lq_min(out->first_count, out->messages);

    out->has_one_segment = shows_one && is_recent;
    *lacks |= shows_one && !is_recent;
    return status;
}

/*
 * Takes the statistics of a queue once they cover all its messages. AMQP has a
 * stream's count of up to 5 seconds ago, and 0 before the first count. The
 * statistics confirm a 0, unless the broker keeps none; that shows by `last`.
 */
static enum lq_status take_statistics(const struct loss_count *count,
                                      const struct lq_live_queue *figures,
                                      bool last, bool *lacks)
{
    struct lq_waiting *const waiting =
        lq_waiting_in(count->change, figures->name);
    struct lq_queue_stats stats;
    enum lq_status status = LQ_OK;

    if (lq_queue_is(lq_graph_node(count->change->states.items, figures->name),
                    "stream")) {
        status = lq_queue_stats_read(count->session, figures->name, &stats);
        waiting->messages = lq_max(figures->messages, stats.ready);
        waiting->sized = waiting->counted = figures->counted ||
                                            stats.ready > 0 || !stats.exists ||
                                            (last && !figures->down);
        if (waiting->counted) {
            waiting->text =
                lq_counted(count->change->arena, waiting->messages, "message");
        }
        if (status == LQ_OK && waiting->messages > 0) {
            status = count_segments(count, figures->name, waiting, lacks);
        }
    } else if (figures->messages >= waiting->messages && figures->bytes > 0) {
        waiting->sized = true;
        waiting->bytes = figures->bytes;
    }
    *lacks |= !waiting->sized;
    return status;
}

/* Notes if a queue that lacks its size has fewer messages than were counted. */
static enum lq_status find_shrunk(struct loss_count *count)
{
    const struct lq_session *const session = count->session;
    struct lq_map totals = {.arena = session->diags->arena};
    const enum lq_status status = lq_totals_read(
        session->management, count->statistics.vhost, session->diags, &totals);

    for (size_t i = 0; status == LQ_OK && i < count->wanted.count; ++i) {
        const char *const name = lq_array_pointer(&count->wanted, i);
        const struct lq_waiting *const waiting =
            lq_waiting_in(count->change, name);
        const struct lq_count now = lq_totals_of(&totals, name).messages;

        count->has_shrunk |=
            !waiting->sized && now.known && now.value < waiting->messages;
    }
    return status;
}

/* Whether the statistics have given a queue a size that may avert a loss. */
static bool has_reported_size(const struct lq_waiting *waiting)
{
    return waiting->has_one_segment || (waiting->sized && waiting->bytes > 0);
}

/* Reads the sizes again, which may be older than the messages beside them. */
static enum lq_status confirm_sizes(struct loss_count *count)
{
    struct lq_session *const session = count->session;
    bool has_waited = false;
    enum lq_status status = LQ_OK;

    for (size_t i = 0; status == LQ_OK && i < count->wanted.count; ++i) {
        const char *const name = lq_array_pointer(&count->wanted, i);
        struct lq_waiting *const waiting = lq_waiting_in(count->change, name);
        bool lacks = false;

        if (!has_reported_size(waiting)) {
            continue;
        }
        if (!has_waited) {
            has_waited = true;
            status = lq_session_sleep(session, LQ_SIZE_LAG_MILLIS);
            if (status == LQ_OK) {
                status = lq_live_count(session->management, session->diags,
                                       &count->statistics);
            }
        }
        const struct lq_live_queue *const figures =
            lq_live_queue(&count->statistics, name);

        if (status == LQ_OK && waiting->has_one_segment) {
            status = count_segments(count, name, waiting, &lacks);
        } else if (figures) {
            waiting->bytes = lq_max(waiting->bytes, figures->bytes);
        }
    }
    return status;
}

/* Waits one interval of the statistics first, so that they are no older. */
static enum lq_status read_statistics(struct loss_count *count)
{
    struct lq_session *const session = count->session;
    struct lq_live *const live = &count->statistics;
    struct lq_poll poll = lq_poll_of(session, LQ_NEVER, 1000);
    enum lq_status status = LQ_OK;

    if (count->wanted.count == 0) {
        return LQ_OK;
    }
    poll.keeps_memory = true; /* each round adds to `live` */
    status = lq_session_sleep(session, STATISTICS_MILLIS);
    while (lq_poll_next(&poll, &status)) {
        const bool is_last = poll.rounds == STATISTICS_ATTEMPTS;
        bool lacks = false;

        status = lq_live_count(session->management, session->diags, live);
        for (size_t i = 0; status == LQ_OK && i < count->wanted.count; ++i) {
            const struct lq_live_queue gone = {
                .name = lq_array_pointer(&count->wanted, i)};
            const struct lq_live_queue *const figures =
                lq_live_queue(live, gone.name);

            status = take_statistics(count, figures ? figures : &gone, is_last,
                                     &lacks);
        }
        if (status == LQ_OK && lacks && count->may_restart) {
            status = find_shrunk(count);
        }
        poll.is_done = is_last || !lacks || count->has_shrunk;
    }
    return status == LQ_OK && !count->has_shrunk ? confirm_sizes(count)
                                                 : status;
}

static bool may_read(const struct lq_session *session,
                     const struct lq_queue_node *node)
{
    return session->client->reads_messages || !lq_may_be_consumed(node);
}

/* At its delivery limit, a delay queue only passes a message on early. */
static bool can_read(const struct lq_queue_node *node, uint64_t messages,
                     bool may_spend)
{
    return node->queue->exclusive != LQ_LIVE_YES &&
           messages <= LQ_MOST_INSPECTED &&
           node->queue->bytes <= LQ_MOST_INSPECTED_BYTES &&
           lq_may_inspect(node->queue, &node->facts,
                          may_spend || !lq_may_be_consumed(node));
}

enum lq_status lq_waiting_read(struct lq_session *session,
                               const struct lq_live *present,
                               const struct lq_queue_node *node,
                               uint64_t messages, bool may_spend,
                               struct lq_inspection *out)
{
    enum lq_status status = LQ_OK;

    *out = (struct lq_inspection){0};
    if (session->control && may_read(session, node) &&
        can_read(node, messages, may_spend)) {
        /* the session may have no reading, or the state after earlier steps */
        const struct lq_live own = session->live;
        const bool surveyed = session->surveyed;

        session->live = *present;
        session->surveyed = true;
        status = lq_inspect_queue(session, node, true, out);
        session->live = own;
        session->surveyed = surveyed;
    }
    /* the rest has expired since the count, unless it is held unseen */
    if (status == LQ_OK && out->is_whole &&
        (out->messages < messages || lq_queue_is(node, "classic"))) {
        struct lq_depth depth = lq_depth_of(node->queue->name);

        status = lq_depth_wait(session, &depth, 1, LQ_DEPTH_FRESH);
        out->is_whole =
            depth.fresh && depth.unacked.value + depth.held.value == 0;
    }
    return status;
}

/*
 * Reads the keys and sizes that may avert a loss, or leaves a size to the
 * statistics. Sets `has_read` if it has tried to read a queue.
 */
static enum lq_status examine(struct loss_count *count,
                              const struct lq_message_loss *loss,
                              bool may_spend, bool *has_read)
{
    const struct lq_queue_graph *const before = count->change->states.items;
    enum lq_status status = LQ_OK;

    for (size_t i = 0; i < loss->parts.count && status == LQ_OK; ++i) {
        const struct lq_loss_part *const part = lq_array_at(&loss->parts, i);
        const struct lq_live_queue *const queue = part->node->queue;
        struct lq_waiting *const waiting =
            lq_waiting_in(count->change, queue->name);
        struct lq_inspection found;
        const bool lacks_size = loss->kind == LQ_LOSS_BYTES && !waiting->sized;

        if (waiting->messages == 0 || waiting->is_read_later) {
            continue;
        }
        /* one policy may limit all queues, which are too many to read */
        if (waiting->is_read ||
            !(part->by_key || (lacks_size && !loss->cause.policy))) {
            if (lacks_size) {
                need_statistics(count, queue->name);
            }
            continue;
        }
        *has_read = waiting->is_read = true;
        if (count->change->is_refused || !is_own(count, queue->name)) {
            continue;
        }
        status = lq_waiting_read(count->session, before->live, part->node,
                                 waiting->messages, may_spend, &found);
        waiting->keys = found.keys;
        waiting->bytes = found.body_bytes;
        waiting->sized = waiting->has_all_keys = found.is_whole;
        waiting->never_expire = found.is_whole && found.with_ttl == 0;
        waiting->needs_consent = !may_read(count->session, part->node) &&
                                 waiting->consumers == 0 &&
                                 can_read(part->node, waiting->messages, false);
    }
    return status;
}

/*
 * After a restart, the caller's reading of a queue that has grown shows only a
 * part of its messages. Returns whether it has found such a queue.
 */
static bool doubt_readings(const struct loss_count *count)
{
    bool has_found = false;

    for (size_t i = 0; !count->may_restart && i < count->counted.count; ++i) {
        struct first_count *const first = lq_array_at(&count->counted, i);
        struct lq_waiting *const waiting = first->waiting;

        if (first->given.is_read && waiting->messages > first->messages) {
            waiting->has_all_keys = waiting->never_expire = false;
            waiting->sized = false;
            first->messages = waiting->messages;
            has_found = true;
        }
    }
    return has_found;
}

/* Finds the losses, and learns all that decides their sizes. */
static enum lq_status count_losses(struct loss_count *count, bool may_spend)
{
    const struct lq_vhost_change *const change = count->change;
    bool has_read = true;
    enum lq_status status = LQ_OK;

    lq_array_init(&count->wanted, sizeof(const char *));
    lq_live_init(&count->statistics, count->session->client->vhost,
                 change->arena);
    /* other keys may lead to other queues */
    while (status == LQ_OK && has_read) {
        count->losses = lq_losses_find(change);
        status = count_queues(count);
        has_read = doubt_readings(count);
        for (size_t i = 0; status == LQ_OK && i < count->losses.count; ++i) {
            const struct lq_message_loss *const loss =
                lq_array_at(&count->losses, i);

            if (lq_loss_size(change, loss).value > 0) {
                status = examine(count, loss, may_spend, &has_read);
            }
        }
    }
    return status == LQ_OK ? read_statistics(count) : status;
}

enum lq_status lq_losses_count(struct lq_session *session,
                               const struct lq_vhost_change *change,
                               bool may_spend, struct lq_array *out)
{
    struct loss_count count = {.session = session,
                               .change = change,
                               .counted.item_size = sizeof(struct first_count),
                               .may_restart = true};
    enum lq_status status =
        change->is_rechecked ? LQ_OK : lq_ttl_changes_warn(session, change);

    if (status == LQ_OK) {
        status = count_losses(&count, may_spend);
    }
    /* the messages that have left may be in any other queue by now */
    if (status == LQ_OK && count.has_shrunk) {
        for (size_t i = 0; i < count.counted.count; ++i) {
            struct first_count *const first = lq_array_at(&count.counted, i);

            first->messages = first->waiting->messages;
            *first->waiting = first->given;
        }
        count.may_restart = count.has_shrunk = false;
        status = count_losses(&count, may_spend);
    }
    *out = count.losses;
    return lq_arena_status(change->arena, status);
}
