#include "change/loss/held.h"

#include "broker/read/status.h"
#include "change/loss/search.h"
#include "core/base/quantity.h"
#include "core/base/text.h"

/* The node of a queue in the last state that has it; NULL if none has. */
static const struct lq_queue_node *
last_node(const struct lq_vhost_change *change, const char *name)
{
    const struct lq_queue_node *node = NULL;

    for (size_t i = change->states.count; i-- > 0 && !node;) {
        node = lq_graph_node(lq_array_at(&change->states, i), name);
    }
    return node;
}

/* Adds a need for each target of its source that refuses messages when full. */
static void add_needs(const struct lq_vhost_change *change,
                      struct lq_room_need need, struct lq_array *needs)
{
    for (const struct lq_queue_edge *at = need.source->out; at;
         at = at->next_out) {
        need.target = last_node(change, at->to->queue->name);
        const struct lq_queue_limits limits = lq_limits_of(&need.target->facts);

        if (lq_is_bounded(&limits) && !limits.drops_head &&
            (need.is_awaited || need.target->purpose == LQ_PURPOSE_DLQ)) {
            lq_array_add(needs, &need, change->arena);
        }
    }
}

struct lq_array lq_room_needs_find(const struct lq_vhost_change *change)
{
    const struct lq_queue_graph *const before = change->states.items;
    const struct loss_search search = {change, change->arena, .before = before};
    struct lq_array needs = {.item_size = sizeof(struct lq_room_need)};

    for (size_t i = 0; i < before->count; ++i) {
        const struct lq_queue_node *const was = &before->nodes[i];
        const struct lq_waiting *const waiting =
            lq_waiting_in(change, was->queue->name);
        const char *const name =
            waiting->new_name ? waiting->new_name : was->queue->name;
        struct lq_room_need need = {last_node(change, name),
                                    .is_awaited = waiting->is_awaited};

        if (!need.source || !lq_limits_of(&need.source->facts).at_least_once) {
            continue;
        }
        if (need.is_awaited) {
            add_needs(change, need, &needs);
        } else if (!lq_limits_of(&was->facts).at_least_once &&
                   !change->is_rechecked && !lq_is_resumed(&search, was)) {
            need.cause = lq_cause_of(&search, &was->facts, &need.source->facts,
                                     "dead-letter-strategy");
            add_needs(change, need, &needs);
        }
    }
    return needs;
}

bool lq_room_is_lacking(const struct lq_room_need *need, struct lq_room_use use)
{
    const struct lq_queue_limits limits = lq_limits_of(&need->target->facts);

    if (!need->is_awaited) {
        return use.messages >= limits.messages || use.bytes >= limits.bytes;
    }
    if (use.arriving == 0) {
        return false;
    }
    if (use.consumers == 0) {
        return use.messages + use.arriving > limits.messages ||
               use.bytes + use.arriving_bytes > limits.bytes;
    }
    /* consumers can empty the target, except for the messages that it holds */
    return use.held >= limits.messages ||
           (use.held == use.messages && use.bytes >= limits.bytes);
}

/* The depths of the queues that the needs name. */
struct room_count {
    struct lq_session *session;
    struct lq_array needs;
    struct lq_depth *depths;
    size_t count;
    struct lq_map by_name; /* the same depths, by the name after the run */
};

static void add_queue_to_count(struct room_count *count,
                               const struct lq_vhost_change *change,
                               const struct lq_queue_node *node)
{
    struct lq_depth *const depth = &count->depths[count->count];
    const char *const name = node->queue->name;

    if (lq_map_keep(&count->by_name, name, depth) == depth) {
        *depth = lq_depth_of(lq_present_name(node->queue));
        depth->api_only =
            !change->plan || !lq_managed_queue(change->plan, name);
        ++count->count;
    }
}

/*
 * Adds the messages of a queue, and their bytes. The statistics are older than
 * the count, so they give only an average size.
 */
static enum lq_status add_depth(struct lq_session *session,
                                const struct lq_depth *depth,
                                uint64_t *messages, uint64_t *bytes)
{
    const struct lq_live vhost = {.arena = session->diags->arena,
                                  .vhost = session->client->vhost};
    const uint64_t count = depth->total.value;
    const json_t *report = NULL;

    if (count == 0 || !session->management) {
        return LQ_OK;
    }
    const enum lq_status status =
        lq_live_ask_report(session->management, &vhost, depth->queue, &report);
    const uint64_t reported = lq_count_in(report, "messages").value;

    *messages += count;
    if (reported > 0) {
        *bytes += (lq_count_in(report, "message_bytes").value + reported - 1) /
                  reported * count;
    }
    return status;
}

static enum lq_status measure_use(const struct room_count *count,
                                  const struct lq_room_need *need,
                                  struct lq_room_use *out)
{
    const struct lq_room_need *const needs = count->needs.items;
    const struct lq_depth *const target =
        lq_map_get(&count->by_name, need->target->queue->name);

    *out = (struct lq_room_use){.held = target->held.value,
                                .consumers = target->consumers};
    enum lq_status status =
        add_depth(count->session, target, &out->messages, &out->bytes);

    for (size_t i = 0; i < count->needs.count && status == LQ_OK; ++i) {
        if (!needs[i].is_awaited || needs[i].target != need->target) {
            continue;
        }
        const struct lq_depth *const source =
            lq_map_get(&count->by_name, needs[i].source->queue->name);

        if (source->total.value > 0) {
            out->sender = source->queue;
        }
        status = add_depth(count->session, source, &out->arriving,
                           &out->arriving_bytes);
    }
    return status;
}

/* Adds the error for a target that is too full, and returns it as a loss. */
static struct lq_message_loss refuse_target(const struct lq_room_need *need,
                                            struct lq_room_use use,
                                            struct lq_diags *diags)
{
    struct lq_arena *const arena = diags->arena;
    const char *const source = need->source->queue->name;
    const char *const target = need->target->queue->name;
    const char *const has = lq_counted(arena, use.messages, "message");
    struct lq_message_loss loss = {LQ_LOSS_SETTING, source,
                                   .cause = need->cause};

    if (!need->is_awaited) {
        loss.refusal = lq_format(
            arena,
            "dead-letter queue '%s' is full with %s, so with at-least-once, "
            "queue '%s' would hold its dead letters until it refuses "
            "publishers",
            target, has, source);
        lq_error(diags, NULL, "%s", loss.refusal);
        lq_way_out(diags, "replay or discard messages with 'lilyq dlq'");
        lq_way_out(diags, "raise its limit and run 'lilyq sync'");
        return loss;
    }
    loss.refusal = lq_format(
        arena,
        "queue '%s' would not get empty: queue '%s' has %s, and no room "
        "for %s on the way there",
        use.sender, target, has,
        lq_counted(arena, use.arriving, "more message"));
    if (use.held > use.messages / 2) {
        lq_error(
            diags, NULL,
            "%s; first make room in its dead-letter queue, with 'lilyq dlq'",
            loss.refusal);
    } else {
        lq_error(diags, NULL, "%s", loss.refusal);
        lq_way_out(diags, "first let consumers make room");
        lq_way_out(diags,
                   "sync the former files with a higher limit for that queue");
    }
    return loss;
}

enum lq_status lq_refuse_full_targets(struct lq_session *session,
                                      const struct lq_vhost_change *change,
                                      struct lq_array *losses)
{
    struct room_count count = {session, lq_room_needs_find(change),
                               .by_name.arena = change->arena};
    const struct lq_room_need *const needs = count.needs.items;
    struct lq_map judged = {.arena = change->arena}; /* each target once */

    if (count.needs.count == 0) {
        return LQ_OK;
    }
    count.depths = lq_alloc_array(change->arena, 2 * count.needs.count,
                                  sizeof(*count.depths));
    if (!count.depths) {
        return LQ_NOMEM;
    }
    for (size_t i = 0; i < count.needs.count; ++i) {
        if (needs[i].is_awaited) {
            add_queue_to_count(&count, change, needs[i].source);
        }
        add_queue_to_count(&count, change, needs[i].target);
    }
    enum lq_status status =
        lq_arena_status(change->arena, lq_connect_to_count(session));

    if (status == LQ_OK) {
        status = lq_depth_read(session, count.depths, count.count);
    }
    for (size_t i = 0; i < count.needs.count && status == LQ_OK; ++i) {
        const struct lq_room_need *const need = &needs[i];
        struct lq_room_use use;
        const char *const id = lq_format(
            change->arena, "%d%s", need->is_awaited, need->target->queue->name);

        if (lq_map_keep(&judged, id, need) != need) {
            continue;
        }
        status = measure_use(&count, need, &use);
        /* assume a message in a source, since its totals may be too old */
        use.arriving = lq_max(use.arriving, 1);
        if (status != LQ_OK || !lq_room_is_lacking(need, use)) {
            continue;
        }
        status =
            lq_depth_wait(session, count.depths, count.count, LQ_DEPTH_FRESH);
        if (status == LQ_OK) {
            status = measure_use(&count, need, &use);
        }
        if (status == LQ_OK && lq_room_is_lacking(need, use)) {
            const struct lq_message_loss loss =
                refuse_target(need, use, session->diags);

            lq_array_add(losses, &loss, session->diags->arena);
        }
    }
    return status;
}
