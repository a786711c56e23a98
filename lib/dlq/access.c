#include "dlq/access.h"

#include "transfer/inspect.h"

#define ACCESS_REFUSED 403

enum lq_status lq_access_request(struct lq_session *session,
                                 struct lq_request request,
                                 struct lq_answer *out)
{
    *out = (struct lq_answer){.kind = LQ_UNSENT};
    lq_stages_add(&session->stages, request, out);
    return lq_stages_run(&session->stages, false);
}

/*
 * RabbitMQ checks the permission, and then rejects an expiration that is not a
 * number, before it routes the message.
 */
enum lq_status lq_access_publish(struct lq_session *session,
                                 const char *exchange, const char *key,
                                 const char **denial)
{
    /* the property flag of `expiration`, and a short string */
    static const uint8_t properties[] = "\x01\x00\x16lilyq-permission-check";
    const struct lq_message probe = {
        .exchange = lq_bytes_of(exchange),
        .routing_key = lq_bytes_of(key),
        .properties = {properties, sizeof(properties) - 1}};
    struct lq_publisher_event event = {.kind = LQ_NO_EVENT};
    const enum lq_status status = lq_probe_publish(session, &probe, &event);

    *denial = event.code == ACCESS_REFUSED ? event.text : NULL;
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

    if (status == LQ_OK && answer.code != ACCESS_REFUSED) {
        status = lq_access_request(
            session, (struct lq_request){LQ_BIND_QUEUE, {.binding = binding}},
            &answer);
    }
    *denial = answer.code == ACCESS_REFUSED ? answer.text : NULL;
    return status == LQ_OK && !*denial
               ? lq_access_publish(session, exchange.name, "", denial)
               : status;
}
