#include "migrate/demand.h"

#include "compare/answer.h"

/* Says why each denied request was denied. */
static void explain(struct lq_session *session, const struct lq_demand *demand,
                    const struct lq_answer *answers)
{
    for (size_t i = 0; i < demand->count; ++i) {
        if (answers[i].kind == LQ_DENIED) {
            (void)lq_session_refuse(session, "%s",
                                    lq_reason_text(&demand->requests[i],
                                                   &answers[i],
                                                   session->diags->arena));
        }
    }
}

/* Who says stop while the answers are awaited. */
static struct lilyq_hooks hooks_of(const struct lq_demand *demand,
                                   struct lq_keepalive *keepalive)
{
    const struct lilyq_hooks *const hooks = keepalive->session->hooks;

    if (demand->at_rest) {
        return (struct lilyq_hooks){.stop = lq_keepalive_tick,
                                    .data = keepalive};
    }
    return (struct lilyq_hooks){.stop = hooks->stop, .data = hooks->data};
}

enum lq_status lq_demand(struct lq_session *session,
                         const struct lq_demand *demand)
{
    struct lq_keepalive keepalive = {session, LQ_OK};
    struct lq_answer *const answers =
        lq_alloc_array(session->diags->arena, demand->count, sizeof(*answers));
    struct lq_stages stages = {
        .broker = session->control,
        .diags = session->diags,
        .hooks = hooks_of(demand, &keepalive),
        .max_in_flight = demand->in_order ? 1 : 0,
        .fail_when_blocked = true,
    };
    const size_t refused = session->refused;
    enum lq_status status =
        answers ? lq_stages_reserve(&stages, demand->count) : LQ_NOMEM;

    if (status != LQ_OK) {
        return status;
    }
    for (size_t i = 0; i < demand->count; ++i) {
        lq_stages_add(&stages, demand->requests[i], &answers[i]);
    }
    status = lq_stages_run(&stages, true);
    explain(session, demand, answers);
    if (keepalive.status != LQ_OK) {
        return keepalive.status;
    }
    return status == LQ_OK && session->refused > refused ? LQ_REFUSED : status;
}
