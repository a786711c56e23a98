#include "steps/step.h"

#include "base/text.h"
#include "steps/replaced.h"
#include "steps/temporary.h"

void lq_steps_add(struct lq_steps *steps, const struct lq_step *step,
                  struct lq_arena *arena)
{
    lq_array_add(&steps->items, step, arena);
}

void lq_steps_add_all(struct lq_steps *steps, const struct lq_steps *more,
                      struct lq_arena *arena)
{
    for (size_t i = 0; i < more->items.count; ++i) {
        lq_steps_add(steps, lq_step_at(more, i), arena);
    }
}

const char *lq_step_precondition(const struct lq_step *step)
{
    static const char *const texts[LQ_STEP_KIND_COUNT] = {
        [LQ_STEP_DECLARE_EXCHANGE] = "the exchange is missing or equivalent",
        [LQ_STEP_DECLARE_QUEUE] = "the queue is missing or equivalent",
        [LQ_STEP_BIND] = "the exchange and the queue exist",
        [LQ_STEP_UNBIND] = "the other queue has the same binding",
        [LQ_STEP_MOVE] = "the source has no consumer",
        [LQ_STEP_DRAIN] = "the queue is not bound again",
        [LQ_STEP_DELETE_QUEUE] = ("the queue is empty, with no consumer, new "
                                  "binding or offline member"),
        [LQ_STEP_DELETE_EXCHANGE] = "the exchange has no new binding",
        [LQ_STEP_SET_POLICY] = "no other policy conflicts",
        [LQ_STEP_DELETE_POLICY] = "the policies that remain remove no message",
        [LQ_STEP_DELETE_RECORD] = "no message and no login of the run needs it",
        [LQ_STEP_SET_RECORD] =
            "the broker accepts it, and it drops no message"};

    return step->kind == LQ_STEP_UNBIND && !step->partner
               ? "the plan does not have the binding"
               : texts[step->kind];
}

const char *lq_step_rollback(const struct lq_step *step)
{
    const bool about_target =
        step->kind == LQ_STEP_DECLARE_QUEUE || step->kind == LQ_STEP_BIND;

    if (step->change) {
        return "the old or the new exchange gets the bindings";
    }
    if (!step->partner) {
        return "the change stays";
    }
    return about_target == lq_is_temporary(step->name) && !step->replacement &&
                   !lq_step_renames(step)
               ? "the old queue gets its bindings and messages back"
               : "the new queue gets the bindings and messages";
}

const char *lq_step_code(enum lq_step_kind kind)
{
    static const char *const codes[LQ_STEP_KIND_COUNT] = {
        [LQ_STEP_DECLARE_EXCHANGE] = "declare-exchange",
        [LQ_STEP_DECLARE_QUEUE] = "declare-queue",
        [LQ_STEP_BIND] = "bind",
        [LQ_STEP_UNBIND] = "unbind",
        [LQ_STEP_MOVE] = "move",
        [LQ_STEP_DRAIN] = "drain",
        [LQ_STEP_DELETE_QUEUE] = "delete-queue",
        [LQ_STEP_DELETE_EXCHANGE] = "delete-exchange",
        [LQ_STEP_SET_POLICY] = "set-policy",
        [LQ_STEP_DELETE_POLICY] = "delete-policy",
        [LQ_STEP_DELETE_RECORD] = "delete-record",
        [LQ_STEP_SET_RECORD] = "set-record"};

    return codes[kind];
}

const char *lq_step_text(const struct lq_step *step, struct lq_arena *arena)
{
    static const char *const starts[LQ_STEP_KIND_COUNT] = {
        [LQ_STEP_DECLARE_EXCHANGE] = "declare exchange",
        [LQ_STEP_DECLARE_QUEUE] = "declare queue",
        [LQ_STEP_DELETE_QUEUE] = "delete queue",
        [LQ_STEP_DELETE_EXCHANGE] = "delete exchange",
        [LQ_STEP_SET_POLICY] = "set policy",
        [LQ_STEP_DELETE_POLICY] = "delete policy"};
    const struct lq_binding *const binding = step->binding;
    const char *const name = lq_shown(arena, step->name);
    const bool binds = step->kind == LQ_STEP_BIND;

    if (step->record) {
        return lq_format(arena, "%s the record (%s)%s",
                         step->kind == LQ_STEP_SET_RECORD ? "set" : "delete",
                         step->name,
                         step->sets_password ? " and its password" : "");
    }
    if (starts[step->kind]) {
        return lq_format(arena, "%s '%s'", starts[step->kind], name);
    }
    if (step->kind == LQ_STEP_DRAIN) {
        return lq_format(arena, "wait until queue '%s' is empty", name);
    }
    if (step->kind == LQ_STEP_MOVE) {
        return lq_format(arena, "move %s queue '%s' to queue '%s'",
                         step->overlaps ? "what still reached"
                                        : "the messages of",
                         name, lq_shown(arena, step->to));
    }
    return lq_format(arena, "%s %s '%s' %s exchange '%s' with key '%s'%s%s",
                     binds ? "bind" : "unbind",
                     binding->to_exchange ? "exchange" : "queue", name,
                     binds ? "to" : "from", lq_shown(arena, binding->source),
                     lq_shown(arena, binding->routing_key),
                     binding->argument_count > 0 ? " and arguments " : "",
                     lq_binding_arguments_text(binding, arena));
}

const char *lq_step_text_in_vhost(const struct lq_step *step,
                                  struct lq_arena *arena)
{
    const char *const text = lq_step_text(step, arena);

    return step->vhost ? lq_format(arena, "%s in vhost '%s'", text,
                                   lq_shown(arena, step->vhost))
                       : text;
}

uint64_t lq_steps_least_millis(const struct lq_steps *steps)
{
    uint64_t sum = 0;
    uint64_t waiting = 0; /* of neighbours that drain at the same time */

    for (size_t i = 0; i < steps->items.count; ++i) {
        const struct lq_step *const step = lq_step_at(steps, i);

        if (step->kind == LQ_STEP_DRAIN) {
            waiting =
                step->least_millis > waiting ? step->least_millis : waiting;
        } else {
            sum += waiting + step->least_millis;
            waiting = 0;
        }
    }
    return sum + waiting;
}
