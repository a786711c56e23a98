#include "change/steps/probe.h"

#include "change/steps/temporary.h"

#define BEYOND_LATIN_1 0xc4 /* the first byte of U+0100 in UTF-8 */

static bool is_latin_1(const char *text)
{
    while (*text && (unsigned char)*text < BEYOND_LATIN_1) {
        ++text;
    }
    return *text == '\0';
}

bool lq_can_probe(const struct lq_session *session, const char *name)
{
    return !lq_broker_may(session->version, LQ_DOES_ERRORS_NEED_LATIN_1) ||
           (is_latin_1(name) && is_latin_1(session->connection.vhost));
}

enum lq_status lq_probe_declared(struct lq_session *session,
                                 const struct lq_queue *queue)
{
    struct lq_surplus surplus = {.count = 0};
    struct lq_answer answer = {.code = 0};

    if (!lq_is_temporary(queue->name) || queue->role == LQ_ROLE_RETRY ||
        lq_can_probe(session, queue->name)) {
        return LQ_OK;
    }
    enum lq_status status =
        lq_consumer_start(session->consumer, queue->name, 1, &answer);
    if (status == LQ_OK && answer.kind == LQ_DONE) {
        status = lq_consumer_stop(session->consumer, &surplus, &answer);
        return status == LQ_OK ? lq_consumer_let_go(session->consumer, &answer)
                               : status;
    }
    return lq_worse(
        status,
        lq_session_refuse(
            session,
            "cannot consume queue '%s': check that the user may read it",
            queue->name));
}
