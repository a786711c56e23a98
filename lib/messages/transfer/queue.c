#include "messages/transfer/queue.h"

#include "broker/amqp/library.h"
#include "broker/read/status.h"
#include "compare/findings/answer.h"
#include "core/base/text.h"

#include <stdlib.h>

#define TYPE_ARGUMENT "x-queue-type"
#define SINGLE_ACTIVE "x-single-active-consumer"
#define ARGUMENTS_MOST 24 /* of a queue whose type is probed */

/* Finds the policies of a surveyed queue, and asks a quorum queue itself. */
static enum lq_status read_facts(struct lq_session *session,
                                 const struct lq_live_queue *queue,
                                 struct lq_queue_facts *out)
{
    struct lq_arena *const arena = session->diags->arena;
    struct lq_policies policies;
    enum lq_status status = lq_policies_init(&policies, &session->live, arena);

    if (status == LQ_OK) {
        *out = lq_facts_of_live(queue, &policies);
    }
    if (status != LQ_OK ||
        (out->target != LQ_TARGET_QUORUM && out->policies_known)) {
        return lq_arena_status(arena, status);
    }
    return lq_live_ask_report(session->management, &session->live, queue->name,
                              &out->report);
}

static bool is_single_active(const struct lq_queue_facts *facts)
{
    const struct lq_live_argument *const live =
        facts->arguments ? lq_live_argument(facts->arguments, SINGLE_ACTIVE)
                         : NULL;

    return live ? live->number > 0
                : lq_setting_of(facts, SINGLE_ACTIVE).number > 0;
}

/* `member` is where the queue's report names a policy of that kind. */
static enum lq_live_flag has_policy(const struct lq_queue_facts *facts,
                                    const struct lq_winner *winner,
                                    const char *member)
{
    if (winner->policy || *lq_json_get_text(facts->report, member, "")) {
        return LQ_LIVE_YES;
    }
    return facts->policies_known ||
                   json_object_get(facts->report, "effective_policy_definition")
               ? LQ_LIVE_NO
               : LQ_LIVE_UNKNOWN;
}

static void resolve(const struct lq_queue_facts *facts,
                    struct lq_queue_info *out)
{
    const int64_t timeout = lq_setting_of(facts, "x-consumer-timeout").number;

    out->dead_letter_exchange =
        lq_setting_of(facts, "x-dead-letter-exchange").text;
    out->dead_letter_key =
        lq_setting_of(facts, "x-dead-letter-routing-key").text;
    out->limits = lq_limits_of(facts);
    out->single_active = is_single_active(facts);
    out->delivery_limit = lq_setting_of(facts, "x-delivery-limit");
    out->has_policy = has_policy(facts, &facts->in_force.policy, "policy");
    out->has_operator_policy =
        has_policy(facts, &facts->in_force.operator_policy, "operator_policy");
    out->rules = (struct lq_requeue_rules){
        .type = out->limits.quorum ? LQ_QUORUM : LQ_CLASSIC,
        .broker = facts->broker,
        .limit_known = out->limits.deliveries_known,
        .delivery_limit = out->limits.deliveries == LQ_UNLIMITED
                              ? -1
                              : (int64_t)out->limits.deliveries};
    out->cost = lq_requeue_cost_of(&out->rules);
    if (timeout > 0) {
        out->consumer_timeout_millis = (uint64_t)timeout;
    }
}

/* The argument as the queue has it. */
static struct lq_argument adopt(const struct lq_difference *difference)
{
    const char *const value = difference->there.value;
    const char *const type = difference->there.type;
    const bool is_text = !type || lq_str_equal(type, "longstr");
    const bool is_bool = lq_str_equal_or_null(type, "bool");

    return (struct lq_argument){
        .key = difference->field,
        .type = is_text   ? LQ_LONGSTR
                : is_bool ? LQ_BOOL
                          : LQ_INT64,
        .text = value,
        .number = is_bool ? lq_str_equal(value, "true")
                          : (int64_t)strtoll(value, NULL, 10),
    };
}

/* Has the queue compared with a declaration that cannot create anything. */
static enum lq_status compare(struct lq_session *session,
                              const struct lq_queue *queue, bool *permitted,
                              struct lq_difference *out)
{
    struct lq_answer answer = {.kind = LQ_UNSENT};

    *out = (struct lq_difference){0};
    lq_stages_add(&session->stages,
                  (struct lq_request){LQ_COMPARE_QUEUE, {.queue = queue}},
                  &answer);
    enum lq_status status = lq_stages_run(&session->stages, false);
    *permitted |= answer.code != AMQP_ACCESS_REFUSED;
    if (status == LQ_OK && answer.text) {
        status = lq_difference_parse(answer.text, queue->name,
                                     session->diags->arena, out);
    }
    return status == LQ_INVALID ? LQ_OK : status;
}

/* A declaration that becomes more like an existing queue with each answer. */
struct queue_probe {
    struct lq_argument arguments[ARGUMENTS_MOST]; /* the type is the first */
    struct lq_queue queue;
    size_t count;
    bool permitted; /* the broker has compared it */
};

/* False if the difference tells nothing more. */
static bool adapt(struct queue_probe *probe,
                  const struct lq_difference *difference)
{
    const char *const field = difference->field;
    const char *const value = difference->there.value;

    if (!field || (!value && !difference->there.known)) {
        return false;
    }
    if (lq_str_equal(field, TYPE_ARGUMENT)) {
        probe->arguments[0].text = value ? value : "classic";
        /* a queue that was declared without a type must be compared so */
        probe->queue.arguments = probe->arguments + !value;
        probe->queue.argument_count = probe->count - !value;
    } else if (lq_str_equal(field, "durable")) {
        probe->queue.durable = false;
    } else if (lq_str_equal(field, "auto_delete")) {
        probe->queue.auto_delete = true;
    } else if (value) {
        probe->arguments[probe->count++] = adopt(difference);
        ++probe->queue.argument_count;
    } else {
        return false;
    }
    return true;
}

/*
 * Asks for the arguments of a queue without the management API. A broker names
 * one difference at a time, so the declaration takes over each. A user who may
 * not declare learns nothing, and the type remains the assumed one.
 */
static enum lq_status probe_queue(struct lq_session *session, const char *name,
                                  enum lq_queue_type assumed,
                                  struct queue_probe *probe)
{
    struct lq_difference difference;
    enum lq_status status = LQ_OK;
    size_t rounds = 0;

    *probe = (struct queue_probe){
        .arguments = {{.key = TYPE_ARGUMENT,
                       .type = LQ_LONGSTR,
                       .text = assumed == LQ_CLASSIC ? "classic" : "quorum"}},
        .queue = {.name = name,
                  .durable = true,
                  .arguments = probe->arguments,
                  .argument_count = 1},
        .count = 1};
    do {
        status =
            compare(session, &probe->queue, &probe->permitted, &difference);
    } while (status == LQ_OK && ++rounds < ARGUMENTS_MOST &&
             adapt(probe, &difference));
    return status;
}

/* `queue` is NULL if it was not surveyed. */
static enum lq_live_flag auto_delete_of(const struct queue_probe *probe,
                                        const struct lq_live_queue *queue)
{
    if (probe->permitted) {
        return probe->queue.auto_delete ? LQ_LIVE_YES : LQ_LIVE_NO;
    }
    return queue ? queue->auto_delete : LQ_LIVE_UNKNOWN;
}

enum lq_status lq_queue_info_read(struct lq_session *session, const char *name,
                                  enum lq_queue_type assumed,
                                  struct lq_queue_info *out)
{
    const struct lq_live_queue *const queue =
        session->surveyed ? lq_live_queue(&session->live, name) : NULL;
    struct queue_probe probe = {0};
    struct lq_queue_facts facts = {.planned = &probe.queue};
    const char *type = NULL;

    *out = (struct lq_queue_info){
        .name = name,
        .consumer_timeout_millis = (uint64_t)lq_broker_default(
            session->version, LQ_DEFAULT_OF_CONSUMER_TIMEOUT)};
    enum lq_status status = lq_queue_stats_read(session, name, &out->stats);
    if (status != LQ_OK || !out->stats.exists) {
        return status;
    }
    if (queue && queue->type) {
        type = queue->type;
    } else {
        status = probe_queue(session, name, assumed, &probe);
        type = probe.arguments[0].text;
    }
    out->auto_delete = auto_delete_of(&probe, queue);
    if (status == LQ_OK && lq_str_equal(type, "stream")) {
        return lq_session_refuse(
            session,
            "'%s' is a stream: only classic and quorum queues are supported",
            name);
    }
    if (status == LQ_OK && queue) {
        status = read_facts(session, queue, &facts);
    }
    facts.broker = session->version;
    facts.target =
        lq_str_equal(type, "classic") ? LQ_TARGET_CLASSIC : LQ_TARGET_QUORUM;
    resolve(&facts, out);
    return status;
}

uint64_t lq_queue_hold_millis(const struct lq_queue_info *queue)
{
    return queue->consumer_timeout_millis / 6 * 5;
}
