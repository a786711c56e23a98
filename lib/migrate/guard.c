#include "migrate/guard.h"

#include "base/text.h"
#include "live/source.h"

/* Reads what is live once more, into `diags` whose arena the caller frees. */
static enum lq_status survey(const struct lq_guard *guard,
                             struct lq_diags *diags, struct lq_live *out)
{
    static const struct lq_live_wants wants;
    struct lq_diags *const heard = guard->session->diags;
    const enum lq_status status =
        lq_live_ask(guard->settings, &wants, diags, out);

    for (size_t i = 0; i < diags->items.count; ++i) {
        (void)lq_error(heard, NULL, "%s",
                       lq_strdup(heard->arena, lq_diags_at(diags, i)->text));
    }
    return status;
}

static bool is_in(const struct lq_guard *guard, const char *queue)
{
    for (size_t i = guard->first; i < guard->end; ++i) {
        if (lq_str_equal(lq_step_at(guard->steps, i)->name, queue)) {
            return true;
        }
    }
    return false;
}

/* Looks whether somebody has bound a queue again that was unbound. */
static enum lq_status check_queues(const struct lq_guard *guard,
                                   const struct lq_live *live)
{
    for (size_t i = 0; i < guard->first; ++i) {
        const struct lq_step *const step = lq_step_at(guard->steps, i);

        if (step->kind == LQ_STEP_UNBIND && is_in(guard, step->name) &&
            lq_live_is_bound(live, step->binding) != LQ_LIVE_NO) {
            return lq_session_refuse(
                guard->session,
                "queue '%s' is bound to exchange '%s' again: somebody still "
                "uses it, such as a consumer with the former configuration",
                step->name, step->binding->source);
        }
    }
    return LQ_OK;
}

static bool is_known(const struct lq_live *live,
                     const struct lq_live_binding *binding)
{
    for (size_t i = 0; i < live->bindings.count; ++i) {
        const struct lq_live_binding *const at = lq_live_binding_at(live, i);

        if (at->to_exchange == binding->to_exchange &&
            lq_str_equal(at->source, binding->source) &&
            lq_str_equal(at->destination, binding->destination) &&
            lq_str_equal(at->routing_key, binding->routing_key)) {
            return true;
        }
    }
    return false;
}

/*
 * A binding from or to an exchange that was not there when the steps were
 * derived; NULL: none.
 */
static const struct lq_live_binding *
new_binding_of(const struct lq_guard *guard, const struct lq_live *live,
               const char *exchange)
{
    for (size_t i = 0; i < live->bindings.count; ++i) {
        const struct lq_live_binding *const binding =
            lq_live_binding_at(live, i);

        if ((lq_str_equal(binding->source, exchange) ||
             (binding->to_exchange &&
              lq_str_equal(binding->destination, exchange))) &&
            !is_known(&guard->session->live, binding)) {
            return binding;
        }
    }
    return NULL;
}

static enum lq_status check_exchanges(const struct lq_guard *guard,
                                      const struct lq_live *live)
{
    for (size_t i = guard->first; i < guard->end; ++i) {
        const struct lq_step *const step = lq_step_at(guard->steps, i);
        const struct lq_live_binding *const binding =
            step->kind == LQ_STEP_DELETE_EXCHANGE
                ? new_binding_of(guard, live, step->name)
                : NULL;

        if (binding) {
            return lq_session_refuse(
                guard->session,
                "somebody has begun to use exchange '%s': it leads to '%s' "
                "with key '%s'",
                binding->source, binding->destination, binding->routing_key);
        }
    }
    return LQ_OK;
}

enum lq_status lq_guard_check(const struct lq_guard *guard)
{
    struct lq_arena scratch;
    struct lq_diags diags;
    struct lq_live live;
    enum lq_status status = LQ_OK;

    lq_arena_init(&scratch);
    lq_diags_init(&diags, &scratch);
    diags.logins = guard->session->diags->logins;
    status = survey(guard, &diags, &live);
    if (status == LQ_OK) {
        status = check_queues(guard, &live);
    }
    if (status == LQ_OK) {
        status = check_exchanges(guard, &live);
    }
    lq_arena_free(&scratch);
    return status;
}
