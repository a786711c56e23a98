#include "migrate/step.h"

#include "base/text.h"
#include "migrate/temporary.h"

#include <string.h>

void lq_steps_add(struct lq_steps *steps, const struct lq_step *step,
                  struct lq_arena *arena)
{
    struct lq_step *const place = lq_array_push(&steps->items, arena);

    if (place) {
        *place = *step;
    }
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
        [LQ_STEP_DELETE_POLICY] = "the policies that remain remove no message"};

    return step->kind == LQ_STEP_UNBIND && !step->partner
               ? "the plan does not have the binding"
               : texts[step->kind];
}

const char *lq_step_rollback(const struct lq_step *step)
{
    const bool about_target =
        step->kind == LQ_STEP_DECLARE_QUEUE || step->kind == LQ_STEP_BIND;

    if (!step->partner) {
        return "the change stays";
    }
    return about_target == lq_is_temporary(step->name) && !step->replacement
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
        [LQ_STEP_DELETE_POLICY] = "delete-policy"};

    return codes[kind];
}

static const char *shown(const char *text, struct lq_arena *arena)
{
    return lq_printable(arena, text, strlen(text));
}

static const char *binding_text(const struct lq_step *step, const char *verb,
                                const char *preposition, struct lq_arena *arena)
{
    const struct lq_binding *const binding = step->binding;

    return lq_format(arena, "%s %s '%s' %s exchange '%s' with key '%s'%s%s",
                     verb, binding->to_exchange ? "exchange" : "queue",
                     shown(step->name, arena), preposition,
                     shown(binding->source, arena),
                     shown(binding->routing_key, arena),
                     binding->argument_count > 0 ? " and arguments " : "",
                     lq_binding_arguments_text(binding, arena));
}

const char *lq_step_text(const struct lq_step *step, struct lq_arena *arena)
{
    const char *const name = shown(step->name, arena);

    switch (step->kind) {
    case LQ_STEP_DECLARE_EXCHANGE:
        return lq_format(arena, "declare exchange '%s'", name);
    case LQ_STEP_DECLARE_QUEUE:
        return lq_format(arena, "declare queue '%s'", name);
    case LQ_STEP_BIND:
        return binding_text(step, "bind", "to", arena);
    case LQ_STEP_UNBIND:
        return binding_text(step, "unbind", "from", arena);
    case LQ_STEP_MOVE:
        return lq_format(arena, "move %s queue '%s' to queue '%s'",
                         step->overlaps ? "what still reached"
                                        : "the messages of",
                         name, shown(step->to, arena));
    case LQ_STEP_DRAIN:
        return lq_format(arena, "wait until queue '%s' is empty", name);
    case LQ_STEP_DELETE_QUEUE:
        return lq_format(arena, "delete queue '%s'", name);
    case LQ_STEP_SET_POLICY:
        return lq_format(arena, "set policy '%s'", name);
    case LQ_STEP_DELETE_POLICY:
        return lq_format(arena, "delete policy '%s'", name);
    case LQ_STEP_DELETE_EXCHANGE:
        break;
    }
    return lq_format(arena, "delete exchange '%s'", name);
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
