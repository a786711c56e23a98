#include "migrate/preflight.h"

#include "base/clock.h"
#include "base/text.h"
#include "compare/answer.h"
#include "model/names.h"

#include <string.h>

#define FORBIDDEN 403 /* of AMQP, as the next */
#define LOCKED 405
#define ALARMED 503 /* of HTTP */

#define LEAVING_MILLIS 3000 /* consumers that are gone are counted so long */
#define COUNT_MILLIS 200    /* between two counts */

/* The most that is asked about one thing. */
#define REQUESTS_MAX 3

/*
 * What is asked about a queue that is replaced, or about its stand-in: who
 * consumes it, and whether this user may do what it takes. For that there are
 * declarations that cannot create anything, and unbindings with nothing to
 * undo.
 */
struct inquiry {
    struct lq_request requests[REQUESTS_MAX];
    struct lq_answer answers[REQUESTS_MAX];
    size_t count;
    struct lq_binding way; /* to the queue */
};

static const char *shown(const struct lq_session *session, const char *name)
{
    return lq_printable(session->diags->arena, name, strlen(name));
}

/*
 * Consumers that have just stopped, or were killed, are counted for a moment
 * longer: until `deadline` they are counted again.
 */
static enum lq_status check_consumers(struct lq_session *session,
                                      const char *queue, uint64_t deadline,
                                      const struct lq_answer *answer)
{
    struct lq_queue_stats stats = {.consumers = answer->consumers};
    struct lq_delivery delivery;
    enum lq_status status = LQ_OK;

    while (status == LQ_OK && stats.consumers > 0 &&
           lq_now_millis() < deadline && !lq_session_is_cancelled(session)) {
        status = lq_consumer_next(session->consumer,
                                  lq_now_millis() + COUNT_MILLIS, &delivery);
        if (status == LQ_OK) {
            status = lq_queue_stats_read(session, queue, &stats);
        }
    }
    if (status == LQ_OK && stats.consumers > 0) {
        (void)lq_session_refuse(
            session, "queue '%s' has %s: stop them until everything is done",
            shown(session, queue),
            lq_counted(session->diags->arena, stats.consumers, "consumer"));
    }
    return status;
}

/* That it differs is known; what matters is who may change it. */
static void check_right(struct lq_session *session,
                        const struct lq_request *request,
                        const struct lq_answer *answer)
{
    if (answer->kind == LQ_DENIED && answer->code == FORBIDDEN) {
        (void)lq_session_refuse(
            session, "%s",
            lq_reason_text(request, answer, session->diags->arena));
    }
}

static void add(struct inquiry *inquiry, struct lq_request request)
{
    inquiry->requests[inquiry->count++] = request;
}

static void prepare(const struct lq_replaced *item, enum lq_holder holder,
                    struct inquiry *out)
{
    const struct lq_queue *const queue = item->planned[holder];
    const struct lq_way *const way = item->ways.items;

    add(out, (struct lq_request){LQ_CHECK_QUEUE, {.queue = queue}});
    add(out, (struct lq_request){LQ_COMPARE_QUEUE, {.queue = queue}});
    if (!item->live[holder]) {
        out->way = (struct lq_binding){.source = way->source,
                                       .destination = queue->name,
                                       .routing_key = way->routing_key};
        add(out, (struct lq_request){LQ_UNBIND_QUEUE, {.binding = &out->way}});
    }
}

static enum lq_status conclude(struct lq_session *session,
                               const struct inquiry *inquiry, uint64_t deadline)
{
    enum lq_status status = LQ_OK;

    for (size_t i = 0; i < inquiry->count && status == LQ_OK; ++i) {
        const struct lq_request *const request = &inquiry->requests[i];

        if (request->kind == LQ_CHECK_QUEUE) {
            status = check_consumers(session, request->of.queue->name, deadline,
                                     &inquiry->answers[i]);
        } else {
            check_right(session, request, &inquiry->answers[i]);
        }
    }
    return status;
}

static enum lq_status ask_all(struct lq_session *session,
                              const struct lq_renewal *renewal)
{
    /* stands for the exchanges by which messages move */
    static const struct lq_exchange road = {.name = LQ_ROAD_PREFIX "any"};
    struct lq_replaced *const *const items = renewal->replaced.items;
    const size_t queues = renewal->replaced.count * LQ_HOLDER_COUNT;
    const size_t count = queues + 1;
    struct lq_stages stages = {.broker = session->control,
                               .diags = session->diags,
                               .hooks = *session->hooks};
    struct inquiry *const inquiries =
        lq_alloc_array(session->diags->arena, count, sizeof(*inquiries));
    enum lq_status status = LQ_NOMEM;
    uint64_t deadline = 0;

    stages.hooks.progress = NULL;
    if (inquiries) {
        status = lq_stages_reserve(&stages, count * REQUESTS_MAX);
    }
    for (size_t i = 0; i < count && status == LQ_OK; ++i) {
        struct inquiry *const inquiry = &inquiries[i];

        if (i < queues) {
            prepare(items[i / LQ_HOLDER_COUNT],
                    (enum lq_holder)(i % LQ_HOLDER_COUNT), inquiry);
        } else {
            add(inquiry,
                (struct lq_request){LQ_COMPARE_EXCHANGE, {.exchange = &road}});
        }
        for (size_t j = 0; j < inquiry->count; ++j) {
            lq_stages_add(&stages, inquiry->requests[j], &inquiry->answers[j]);
        }
    }
    if (status == LQ_OK) {
        status = lq_stages_run(&stages, false);
    }
    deadline = lq_now_millis() + LEAVING_MILLIS;
    for (size_t i = 0; i < count && status == LQ_OK; ++i) {
        status = conclude(session, &inquiries[i], deadline);
    }
    return status;
}

/* An alarm shows only once something is published, so the API is asked. */
static enum lq_status check_alarms(struct lq_session *session)
{
    struct lq_management_settings settings;
    struct lq_management *management = NULL;
    struct lq_response response = {.status = 0};
    enum lq_status status = lq_resolve_management(
        session->settings, &session->route, session->diags, &settings);

    settings.stop = session->hooks->stop;
    settings.data = session->hooks->data;
    if (status == LQ_OK) {
        status = lq_management_open(&settings, session->diags, &management);
    }
    if (status == LQ_OK) {
        status =
            lq_management_get(management, "health/checks/alarms", &response);
    }
    if (status == LQ_OK && response.status == ALARMED) {
        (void)lq_session_refuse(session,
                                "the broker takes no messages while an "
                                "alarm is on, such as for memory or disk "
                                "space: 'rabbitmq-diagnostics alarms' says "
                                "which");
    }
    lq_management_close(management);
    return status;
}

enum lq_status lq_renewal_ask(struct lq_session *session,
                              const struct lq_renewal *renewal)
{
    const enum lq_status status = check_alarms(session);

    return status == LQ_OK ? ask_all(session, renewal) : status;
}

enum lq_status lq_letters_lock(struct lq_session *session, const char *queue,
                               const char *holder)
{
    const char *const name =
        lq_name_join(session->diags->arena, LQ_LOCK_PREFIX, queue);
    struct lq_answer answer;
    const enum lq_status status =
        lq_consumer_lock(session->consumer, name, holder, &answer);

    if (status != LQ_OK || answer.kind == LQ_DONE) {
        return status;
    }
    (void)lq_session_refuse(
        session,
        answer.code == LOCKED
            ? "somebody else is working on queue '%s': they hold the lock '%s' "
              "until they disconnect"
            : "cannot work on queue '%s' alone: the broker refuses the lock "
              "'%s'",
        shown(session, queue), shown(session, name));
    return LQ_OK;
}

enum lq_status lq_renewal_lock(struct lq_session *session,
                               const struct lq_renewal *renewal,
                               const char *holder)
{
    struct lq_replaced *const *const items = renewal->replaced.items;
    enum lq_status status = LQ_OK;
    struct lq_map locked;

    lq_map_init(&locked, session->diags->arena);
    for (size_t i = 0; i < renewal->replaced.count && status == LQ_OK; ++i) {
        const char *const queue =
            items[i]->planned[LQ_ITSELF]->logical->dead_letter_queue;

        if (!lq_map_get(&locked, queue)) {
            (void)lq_map_keep(&locked, queue, items[i]);
            status = lq_letters_lock(session, queue, holder);
        }
    }
    return status;
}
