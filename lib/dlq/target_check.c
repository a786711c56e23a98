#include "dlq/target_check.h"

#include "base/text.h"
#include "transfer/inspect.h"

#include <inttypes.h>
#include <string.h>

#define HANDLING_MILLIS 5000
#define ADDED_HEADER_BYTES 128 /* by a replay, rounded up */

static const struct lq_queue_node *node_of(const struct lq_targets *targets,
                                           const struct lq_target_queue *target)
{
    return targets->graph ? lq_graph_node(targets->graph, target->queue) : NULL;
}

static struct lq_queue_settings
settings_of(const struct lq_targets *targets,
            const struct lq_target_queue *target)
{
    const struct lq_queue_node *const node = node_of(targets, target);

    if (!node) {
        return target->info.probed;
    }
    return (struct lq_queue_settings){
        .max_length = lq_queue_number(node, "x-max-length"),
        .max_bytes = lq_queue_number(node, "x-max-length-bytes"),
        .overflow = lq_queue_text(node, "x-overflow")};
}

/* Quorum queues treat reject-publish-dlx as drop-head. */
static bool drops_head(const struct lq_target_queue *target,
                       const struct lq_queue_settings *settings)
{
    const char *const overflow = settings->overflow ? settings->overflow : "";

    return !lq_str_equal(overflow, "reject-publish") &&
           !(lq_str_equal(overflow, "reject-publish-dlx") &&
             target->info.rules.type == LQ_CLASSIC);
}

/* The bytes in a queue. Statistics that miss messages are out of date. */
static struct lq_count bytes_in(const struct lq_targets *targets,
                                const struct lq_target_queue *target)
{
    const struct lq_queue_node *const node = node_of(targets, target);
    const uint64_t ready = target->info.stats.ready;

    if (ready > 0 && node && node->queue->counted &&
        node->queue->messages >= ready && node->queue->bytes > 0) {
        return (struct lq_count){true, node->queue->bytes};
    }
    return (struct lq_count){ready == 0, 0};
}

/* Quorum queues may count the properties too. */
static uint64_t bytes_for(const struct lq_target_queue *target)
{
    return target->body_bytes +
           (target->info.rules.type == LQ_QUORUM
                ? target->property_bytes + target->messages * ADDED_HEADER_BYTES
                : 0);
}

/* Returns how the messages exceed a limit, or NULL. */
static const char *find_excess(const struct lq_targets *targets,
                               const struct lq_target_queue *target,
                               const struct lq_queue_settings *settings)
{
    struct lq_arena *const arena = targets->session->diags->arena;
    const uint64_t ready = target->info.stats.ready;
    const uint64_t length = (uint64_t)settings->max_length;
    const struct lq_count used = bytes_in(targets, target);

    if (settings->max_length >= 0 && ready + target->messages > length) {
        return lq_format(
            arena, "has room for %s, not for %zu",
            lq_counted(arena, length > ready ? length - ready : 0, "message"),
            target->messages);
    }
    if (settings->max_bytes < 0) {
        return NULL;
    }
    if (used.value + bytes_for(target) > (uint64_t)settings->max_bytes) {
        return lq_format(arena, "has no room for %" PRIu64 " more bytes",
                         bytes_for(target));
    }
    return NULL;
}

static void check_room(const struct lq_targets *targets,
                       const struct lq_target_queue *target, bool waits)
{
    const struct lq_queue_settings settings = settings_of(targets, target);
    const char *excess = find_excess(targets, target, &settings);

    if (!excess && settings.max_bytes >= 0 && drops_head(target, &settings) &&
        !bytes_in(targets, target).known) {
        excess = "may be near its byte limit, which only current statistics of "
                 "the management API show";
    }
    if (excess && drops_head(target, &settings)) {
        (void)lq_session_refuse(
            targets->session,
            "queue '%s' %s, and drops its oldest messages when full%s",
            target->queue, excess,
            targets->source ? "; '--limit' replays fewer" : "");
    } else if (excess && !waits && targets->source) {
        (void)lq_session_refuse(targets->session,
                                "queue '%s' %s; '--wait-for-room' waits while "
                                "it is full, '--limit' replays fewer",
                                target->queue, excess);
    }
}

enum lq_status lq_target_check_overflow(struct lq_session *session,
                                        struct lq_target_queue target)
{
    struct lq_targets targets = {.session = session};
    enum lq_status status = lq_routing_open(session, &targets.graph);
    const struct lq_queue_node *const node = node_of(&targets, &target);
    struct lq_queue_settings settings;
    const char *excess = NULL;

    if (!node) {
        return status;
    }
    target.info.rules.type =
        lq_queue_is(node, "quorum") ? LQ_QUORUM : LQ_CLASSIC;
    settings = settings_of(&targets, &target);
    if (!drops_head(&target, &settings)) {
        return LQ_OK;
    }
    status = lq_queue_stats_read(session, target.queue, &target.info.stats);
    excess = status == LQ_OK ? find_excess(&targets, &target, &settings) : NULL;
    return excess
               ? lq_session_refuse(
                     session,
                     "queue '%s' %s, and drops its oldest messages when full",
                     target.queue, excess)
               : status;
}

/* Messages that nobody consumes must not expire into no queue. */
static void check_expiry(const struct lq_targets *targets,
                         const struct lq_target_queue *target)
{
    const struct lq_queue_node *const node = node_of(targets, target);

    if (node && !node->out && node->ttl >= 0 &&
        node->ttl <= LQ_EXPIRY_HORIZON_MILLIS &&
        target->info.stats.consumers == 0) {
        (void)lq_session_refuse(
            targets->session,
            "queue '%s' has no consumer, and deletes messages after %" PRId64
            " ms: start a consumer first",
            target->queue, node->ttl);
    }
}

/* Without a dead-letter routing key, the message's key decides on a failure. */
static void check_key(const struct lq_targets *targets,
                      const struct lq_target_queue *target)
{
    struct lq_diags *const diags = targets->session->diags;
    const struct lq_queue_node *const node = node_of(targets, target);
    const char *const cause =
        target->denial ? target->denial : "the original key is unknown";

    if (target->denial && node && node->exchange && !node->key &&
        lq_router_route(targets->graph->router, node->exchange,
                        LQ_EXACT_KEY(target->queue))
                .routed == LQ_MATCH_NO) {
        (void)lq_session_refuse(
            targets->session,
            "messages for queue '%s' cannot keep their routing key, and "
            "exchange '%s' would drop those that fail again: %s",
            target->queue, node->exchange, cause);
    } else if (target->denial || (node && node->exchange && !node->key)) {
        lq_warning(
            diags, NULL,
            "messages for queue '%s' cannot keep their routing key, which its "
            "dead-letter exchange may need: %s",
            lq_printable(diags->arena, target->queue, strlen(target->queue)),
            lq_printable(diags->arena, cause, strlen(cause)));
    }
}

void lq_targets_check(const struct lq_targets *targets,
                      const struct lilyq_dlq_options *options)
{

    for (const struct lq_target_queue *at = targets->first; at; at = at->next) {
        if (!lq_target_is_used(at)) {
            continue;
        }
        if (targets->source && at->info.stats.consumers == 0 &&
            !options->allow_no_consumer) {
            (void)lq_session_refuse(
                targets->session,
                "queue '%s' has no consumer, so the messages would only wait "
                "there; '--allow-no-consumer' permits that",
                at->queue);
        } else if (targets->source) {
            check_expiry(targets, at);
        }
        if (at->rekeyed > 0) {
            check_key(targets, at);
        }
        check_room(targets, at, options->wait_for_room);
    }
    if (targets->session->refused == 0 &&
        !(targets->graph &&
          lq_live_has(targets->graph->live, LQ_LIVE_HAS_POLICIES))) {
        lq_warning(targets->session->diags, NULL,
                   "cannot check whether a length limit makes a destination "
                   "drop messages: %s",
                   targets->graph ? "this user sees no policies"
                                  : "only '--management-url' shows policies");
    }
}

uint64_t lq_targets_retry_millis(const struct lq_targets *targets)
{
    uint64_t longest = 0;

    for (const struct lq_target_queue *at = targets->first; at; at = at->next) {
        const struct lq_queue_node *const node =
            lq_target_is_used(at) ? node_of(targets, at) : NULL;
        uint64_t sum = 0;

        for (const struct lq_queue_edge *edge = node ? node->in : NULL; edge;
             edge = edge->next_in) {
            if (edge->from->purpose == LQ_PURPOSE_WAITING &&
                edge->from->ttl > 0 &&
                !(edge->next_in && edge->next_in->from == edge->from)) {
                sum += (uint64_t)edge->from->ttl;
            }
        }
        longest = sum > longest ? sum : longest;
    }
    return HANDLING_MILLIS + longest;
}
