#include "messages/dlq/access.h"

#include "broker/amqp/library.h"
#include "messages/transfer/inspect.h"
#include "messages/transfer/rescue.h"

enum lq_status lq_access_request(struct lq_session *session,
                                 struct lq_request request,
                                 struct lq_answer *out)
{
    *out = (struct lq_answer){.kind = LQ_UNSENT};
    lq_stages_add(&session->stages, request, out);
    return lq_stages_run(&session->stages, false);
}

enum lq_status lq_access_check_queue(struct lq_session *session,
                                     const char *name, struct lq_answer *out)
{
    const struct lq_queue queue = {.name = name};

    return lq_access_request(
        session, (struct lq_request){LQ_CHECK_QUEUE, {.queue = &queue}}, out);
}

enum lq_status lq_access_copy(struct lq_session *session,
                              const struct lq_logical *logical,
                              const char **obstacle)
{
    const struct lq_live_binding *const route =
        lq_rescue_route(session, logical->dead_letter_queue);
    const char *const exchange =
        route ? route->source : logical->dead_letter_exchange;
    struct lq_publisher_event event;
    enum lq_status status = lq_probe_permission(
        session, exchange,
        route ? route->routing_key : logical->dead_letter_routing_key, &event);

    if (status == LQ_OK && event.code == AMQP_ACCESS_REFUSED && *exchange) {
        status = lq_probe_permission(session, "", logical->dead_letter_queue,
                                     &event);
    }
    *obstacle = NULL;
    if (event.code == AMQP_ACCESS_REFUSED) {
        *obstacle = "this user may not publish copies";
    } else if (event.kind == LQ_BLOCKED) {
        *obstacle = "an alarm blocks publishing copies";
    }
    return status;
}

enum lq_status lq_access_publish(struct lq_session *session,
                                 const char *exchange, const char *key,
                                 const char **denial)
{
    struct lq_publisher_event event;
    const enum lq_status status =
        lq_probe_permission(session, exchange, key, &event);

    *denial = event.code == AMQP_ACCESS_REFUSED ? event.text : NULL;
    return status;
}

enum lq_status lq_access_declare(struct lq_session *session,
                                 const struct lq_binding *binding,
                                 const char **denial)
{
    const struct lq_exchange exchange = {.name = binding->source};
    struct lq_answer answer;
    enum lq_status status = lq_access_request(
        session,
        (struct lq_request){LQ_COMPARE_EXCHANGE, {.exchange = &exchange}},
        &answer);

    if (status == LQ_OK && answer.code != AMQP_ACCESS_REFUSED) {
        status = lq_access_request(
            session, (struct lq_request){LQ_BIND_QUEUE, {.binding = binding}},
            &answer);
    }
    *denial = answer.code == AMQP_ACCESS_REFUSED ? answer.text : NULL;
    return status == LQ_OK && !*denial
               ? lq_access_publish(session, exchange.name, "", denial)
               : status;
}
