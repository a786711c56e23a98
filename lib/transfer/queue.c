#include "transfer/queue.h"

#include "base/text.h"
#include "broker/url.h"
#include "compare/answer.h"
#include "policy/in_force.h"
#include "policy/pcre.h"

#include <stdlib.h>

#define HTTP_OK 200
#define ACCESS_REFUSED 403
#define TYPE_ARGUMENT "x-queue-type"
#define ARGUMENTS_MOST 24 /* of a queue whose type is probed */
#define DEFAULT_CONSUMER_TIMEOUT_MILLIS (UINT64_C(30) * 60 * 1000)

/* The value in force of an argument "x-KEY" and the policy key "KEY". */
static int64_t effective_number(const struct lq_in_force *in_force,
                                const struct lq_live_queue *queue,
                                const char *name, int64_t otherwise)
{
    const struct lq_live_argument *const given =
        lq_live_argument(&queue->arguments, name);
    const struct lq_argument argument = {.key = name,
                                         .type = LQ_INT64,
                                         .number =
                                             given ? given->number : otherwise};
    const struct lq_effective effective =
        lq_effective(in_force, LQ_TARGET_QUORUM, name + strlen("x-"),
                     given ? &argument : NULL);

    return effective.value ? effective.value->number : argument.number;
}

static void apply_policies(const struct lq_live *live,
                           const struct lq_in_force *in_force,
                           const struct lq_live_queue *queue,
                           struct lq_queue_info *out)
{
    struct lq_requeue_rules *const rules = &out->rules;
    const int64_t timeout =
        effective_number(in_force, queue, "x-consumer-timeout", 0);

    /* classic queues of 4.3 ignore it */
    if (timeout > 0 && lq_version_is_from(rules->broker, 3, 12) &&
        (rules->type == LQ_QUORUM ||
         !lq_version_is_from(rules->broker, 4, 3))) {
        out->consumer_timeout_millis = (uint64_t)timeout;
    }
    rules->delivery_limit = effective_number(
        in_force, queue, "x-delivery-limit", rules->delivery_limit);
    /* before 4.0, the first requeue exceeds a negative limit */
    if (lq_version_is_before(rules->broker, 4, 0) &&
        effective_number(in_force, queue, "x-delivery-limit", 0) < 0) {
        rules->delivery_limit = 0;
    }
    rules->limit_known =
        rules->broker.known && queue->arguments.known &&
        lq_live_has(live, LQ_LIVE_HAS_POLICIES) &&
        lq_live_has(live, LQ_LIVE_HAS_OPERATOR_POLICIES) &&
        !in_force->policy.doubtful && !in_force->operator_policy.doubtful &&
        !in_force->policy.rival && !in_force->operator_policy.rival;
}

static enum lq_status read_policies(const struct lq_session *session,
                                    const struct lq_live_queue *queue,
                                    struct lq_queue_info *out)
{
    struct lq_arena *const arena = session->diags->arena;
    struct lq_in_force in_force;
    struct lq_policies policies;
    struct lq_matcher matcher;
    struct lq_pcre *pcre = NULL;
    enum lq_status status = lq_pcre_open(arena, &pcre);

    if (status == LQ_OK) {
        matcher = lq_pcre_matcher(pcre);
        status = lq_policies_init(&policies, &session->live, &matcher, arena);
    }
    if (status == LQ_OK) {
        status = lq_policies_find(&policies, lq_target_of(out->rules.type),
                                  queue->name, &in_force);
    }
    if (status == LQ_OK) {
        apply_policies(&session->live, &in_force, queue, out);
    }
    lq_pcre_close(pcre);
    return status;
}

/*
 * A policy that was set while the queue had no leader is listed, but not in
 * force. The queue's own report lags instead, so the lower limit counts.
 */
static enum lq_status read_reported_limit(struct lq_session *session,
                                          struct lq_queue_info *queue)
{
    struct lq_arena *const arena = session->diags->arena;
    const char *const path =
        lq_format(arena, "queues/%s/%s?columns=name,delivery_limit",
                  lq_url_encode(arena, session->connection.vhost),
                  lq_url_encode(arena, queue->name));
    int64_t *const limit = &queue->rules.delivery_limit;
    struct lq_response response;
    struct lq_count reported;
    json_t *answer = NULL;
    enum lq_status status = lq_session_open_management(session);

    if (status == LQ_OK) {
        status = lq_management_get(session->management, path, &response);
    }
    if (status == LQ_OK && response.status == HTTP_OK) {
        status = lq_response_json(&response, session->diags, &answer);
    }
    reported = lq_count_in(answer, "delivery_limit");
    if (reported.known && (*limit < 0 || (int64_t)reported.value < *limit)) {
        *limit = (int64_t)reported.value;
    }
    return status;
}

/* The argument as the queue has it. */
static struct lq_argument adopt(const struct lq_difference *difference)
{
    const char *const value = difference->there.value;
    const char *const type = difference->there.type;
    const bool is_text = !type || lq_str_equal(type, "longstr");
    const bool is_bool = type && lq_str_equal(type, "bool");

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
    enum lq_status status = LQ_OK;

    *out = (struct lq_difference){.field = NULL};
    lq_stages_add(&session->stages,
                  (struct lq_request){LQ_COMPARE_QUEUE, {.queue = queue}},
                  &answer);
    status = lq_stages_run(&session->stages, false);
    *permitted |= answer.code != ACCESS_REFUSED;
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

static struct lq_queue_settings settings_of(const struct queue_probe *probe)
{
    struct lq_queue_settings settings = {.max_length = -1, .max_bytes = -1};

    for (size_t i = 0; i < probe->count; ++i) {
        const struct lq_argument *const argument = &probe->arguments[i];
        const int64_t number = (int64_t)strtoll(argument->text, NULL, 10);

        if (lq_str_equal(argument->key, "x-max-length")) {
            settings.max_length = number;
        } else if (lq_str_equal(argument->key, "x-max-length-bytes")) {
            settings.max_bytes = number;
        } else if (lq_str_equal(argument->key, "x-overflow")) {
            settings.overflow = argument->text;
        }
    }
    return settings;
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
    struct queue_probe probe = {.count = 0};
    const char *type = NULL;
    enum lq_status status = LQ_OK;

    *out = (struct lq_queue_info){
        .name = name,
        .rules = {.broker = session->version,
                  .delivery_limit = lq_version_is_from(session->version, 4, 0)
                                        ? LQ_DEFAULT_DELIVERY_LIMIT
                                        : -1},
        .consumer_timeout_millis = DEFAULT_CONSUMER_TIMEOUT_MILLIS};
    status = lq_queue_stats_read(session, name, &out->stats);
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
    out->probed = settings_of(&probe);
    if (status == LQ_OK && lq_str_equal(type, "stream")) {
        return lq_session_refuse(
            session,
            "'%s' is a stream: only classic and quorum queues are supported",
            name);
    }
    out->rules.type = lq_str_equal(type, "classic") ? LQ_CLASSIC : LQ_QUORUM;
    if (status == LQ_OK && queue) {
        status = read_policies(session, queue, out);
    }
    if (status == LQ_OK && queue && out->rules.type == LQ_QUORUM) {
        status = read_reported_limit(session, out);
    }
    out->cost = lq_requeue_cost_of(&out->rules);
    return status;
}

enum lq_status lq_queue_check_cost(struct lq_session *session,
                                   const struct lq_queue_info *queue)
{
    return queue->cost.kind != LQ_COST_SPENT || session->spend_delivery
               ? LQ_OK
               : lq_session_refuse(session,
                                   "reading queue '%s' has a cost: %s; "
                                   "'--spend-delivery' accepts it",
                                   queue->name,
                                   lq_requeue_cost_text(&queue->rules,
                                                        session->diags->arena));
}

uint64_t lq_queue_hold_millis(const struct lq_queue_info *queue)
{
    return queue->consumer_timeout_millis / 6 * 5;
}
