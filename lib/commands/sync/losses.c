/* Gives the check for loss the states that the steps of a run pass through. */
#include "commands/sync/run.h"

#include "change/apply/policy_guard.h"
#include "change/prune/retire.h"
#include "change/steps/deployed.h"
#include "core/base/text.h"
#include "core/state/planned.h"

#include <string.h>

/* In the order of a run. Each lasts long enough for its state to do harm. */
enum step_phase {
    PHASE_DECLARE,
    PHASE_REPLACE,
    PHASE_OPERATOR_POLICIES,
    PHASE_MOVED_KEYS,
    PHASE_DELETE_POLICIES,
    PHASE_DELETE
};

/* One vhost while it is checked. */
struct vhost_check {
    struct lq_steps_run *run;
    const char *vhost; /* as in a step */
    struct lq_steps steps;
    struct lq_run_part *migration; /* that these steps have; or NULL */
    struct lq_vhost_change change;
};

static enum step_phase phase_of(const struct lq_step *step)
{
    if (step->record) {
        return PHASE_OPERATOR_POLICIES;
    }
    if (step->prunes) {
        return step->kind == LQ_STEP_DELETE_POLICY ? PHASE_DELETE_POLICIES
                                                   : PHASE_DELETE;
    }
    if (step->takes_key) {
        return PHASE_MOVED_KEYS;
    }
    return step->replaced && !step->queue ? PHASE_REPLACE : PHASE_DECLARE;
}

/* Adds the state after each phase, and after each deleted operator policy. */
static void add_states(struct vhost_check *check, struct lq_live live)
{
    struct lq_steps taken = check->steps;
    enum step_phase phase = PHASE_DECLARE;

    for (size_t i = 0; i < check->steps.items.count; ++i) {
        const struct lq_step *const step = lq_step_at(&check->steps, i);
        const bool deletes = step->kind == LQ_STEP_DELETE_RECORD;

        phase = phase_of(step) > phase ? phase_of(step) : phase;
        if (step->record) {
            lq_live_take_operator_policy(&live, step->record, deletes);
        }
        taken.items.count = i + 1;
        if (deletes || i + 1 == check->steps.items.count ||
            phase_of(step + 1) > phase) {
            struct lq_live after = live;

            lq_arena_note(live.arena, lq_live_take_steps(&after, &taken));
            lq_vhost_change_add(&check->change, &after);
        }
    }
}

static void note_retired(const struct vhost_check *check,
                         const struct lq_run_part *deletions)
{
    struct lq_map retained = {.arena = check->change.arena};

    for (size_t i = 0; i < deletions->retained.items.count; ++i) {
        const struct lq_step *const step = lq_step_at(&deletions->retained, i);

        if (step->kind == LQ_STEP_DELETE_QUEUE) {
            lq_map_keep(&retained, step->name, step);
        }
    }
    for (size_t i = 0; i < deletions->before.queues.count; ++i) {
        const char *const name = lq_live_queue_at(&deletions->before, i)->name;
        struct lq_waiting *const waiting = lq_waiting_in(&check->change, name);

        if (waiting && (lq_is_retired(&deletions->about, name) ||
                        lq_map_get(&retained, name))) {
            waiting->way = LQ_STAY_RETIRED;
        }
    }
}

static void add_risk(const struct vhost_check *check, const char *code,
                     const char *text, struct lq_review_brief brief)
{
    struct lq_arena *const arena = check->change.arena;

    text = lq_text_in_vhost(lq_shown(arena, text), check->vhost, arena);
    brief.before = brief.before ? lq_shown(arena, brief.before) : NULL;
    brief.object = lq_shown(arena, brief.object);
    brief.after = lq_shown(arena, brief.after);
    lq_array_add(&check->run->plan.risks,
                 &(struct lq_risk){code, text, brief, check->vhost}, arena);
}

/* Words a loss around its queue, so that like losses share an item. */
static struct lq_review_brief brief_of(const struct lq_message_loss *loss,
                                       struct lq_arena *arena)
{
    const char *const lead =
        loss->kind == LQ_LOSS_OVERFLOW || loss->kind == LQ_LOSS_ALTERNATE
            ? ""
            : "dead letters may be dropped: ";
    const char *const quoted = lq_format(arena, "'%s'", loss->queue);
    const char *const at = strstr(loss->text, quoted);

    if (loss->kind == LQ_LOSS_ROUTE) {
        return (struct lq_review_brief){
            LQ_HARM_LOSS, "rejected or expired messages of ",
            lq_with_cause(loss, " lose their dead-letter route", arena),
            .object = loss->key ? lq_format(arena, "%s with key '%s'", quoted,
                                            loss->key)
                                : quoted};
    }
    /* the text has the new name of a renamed queue */
    if (!at) {
        return (struct lq_review_brief){
            LQ_HARM_LOSS, lq_format(arena, "%s%s", lead, loss->text), "",
            .object = ""};
    }
    return (struct lq_review_brief){
        LQ_HARM_LOSS,
        lq_format(arena, "%s%.*s", lead, (int)(at - loss->text), loss->text),
        lq_with_cause(loss, at + strlen(quoted), arena), .object = quoted};
}

/*
 * Gives the review a line for each queue whose later messages are at risk. If
 * the file leaves its dead-letter settings alone, and a migration takes away
 * what they lead to, the loss is not meant.
 */
static void list_later_losses(const struct vhost_check *check,
                              const struct lq_array *losses)
{
    struct lq_diags *const diags = check->run->diags;

    for (size_t i = 0; i < losses->count; ++i) {
        const struct lq_message_loss *const loss = lq_array_at(losses, i);

        if (!lq_loss_is_later(loss)) {
            continue;
        }
        if (loss->is_cut && check->migration &&
            lq_waiting_in(&check->change, loss->queue)->way !=
                LQ_STAY_RETIRED) {
            lq_error(diags, NULL,
                     "%s: add a binding for it to the file, or change the "
                     "queue's dead-letter settings",
                     loss->text);
        }
        if (loss->kind == LQ_LOSS_OVERFLOW) {
            lq_warning(diags, NULL, "%s", loss->text);
            lq_warning_brief(diags, brief_of(loss, diags->arena));
        } else if (loss->kind == LQ_LOSS_ALTERNATE) {
            add_risk(check, "unbound",
                     lq_with_cause(loss, loss->text, diags->arena),
                     brief_of(loss, diags->arena));
        } else {
            add_risk(
                check, "dead-letters-dropped",
                lq_format(
                    diags->arena,
                    "from now on, a rejected or expired message %s dropped: %s",
                    loss->kind == LQ_LOSS_ROUTE ? "is" : "may be",
                    lq_with_cause(loss, loss->text, diags->arena)),
                brief_of(loss, diags->arena));
        }
    }
}

/*
 * Whether the bindings that still match some keys are all of other queues, and
 * not new. A binding that narrows or splits a pattern may miss a key by
 * mistake.
 */
static bool is_left_to_others(struct lq_routing will, const char *queue,
                              const struct lq_live *before)
{
    for (size_t i = 0; i < will.count; ++i) {
        const struct lq_live_binding *const at = will.items[i].binding;
        const struct lq_live_binding *old =
            lq_live_bindings_to(before, at->destination);

        while (old && !(lq_str_equal(old->source, at->source) &&
                        lq_str_equal(old->routing_key, at->routing_key))) {
            old = old->next;
        }
        if (!old || lq_str_equal(at->destination, queue)) {
            return false;
        }
    }
    return will.count > 0;
}

/* A binding that the run deletes, and the routes before and after the run. */
struct unbinding {
    const struct lq_binding *binding;
    const struct lq_queue_graph *before;
    const struct lq_queue_graph *after;
};

/* Whether another key from the same exchange takes the place of a binding. */
static bool changes_key(const struct unbinding *it)
{
    const struct lq_binding *const old = it->binding;
    const struct lq_live *const after = it->after->live;
    const struct lq_live_queue *const queue =
        lq_live_queue(after, old->destination);

    for (const struct lq_live_binding *at =
             lq_live_bindings_to(after, old->destination);
         queue && at; at = at->next) {
        struct lq_binding other = *old;

        other.routing_key = at->routing_key;
        other.destination = lq_present_name(queue);
        /* an entry has one key, which an earlier run may have bound */
        if (lq_str_equal(at->source, old->source) &&
            (old->logical ||
             lq_live_is_bound(it->before->live, &other) == LQ_LIVE_NO)) {
            return true;
        }
    }
    return false;
}

/* Words the `outcome` for some keys; `will`: whether they may still arrive. */
static struct lq_review_brief
unbound_brief(const struct unbinding *it, struct lq_routing_key keys,
              const char *outcome, enum lq_match will, struct lq_arena *arena)
{
    return (struct lq_review_brief){
        LQ_HARM_LOSS,
        lq_format(arena, "what is published to exchange '%s' with %s ",
                  it->binding->source, keys.is_pattern ? "a key like" : "key"),
        lq_format(arena, " will %s%s", outcome,
                  will == LQ_MATCH_NO ? ""
                                      : ", unless another binding matches"),
        .object = lq_format(arena, "'%s'", keys.text)};
}

/*
 * Adds a risk if keys are less sure to reach any queue. Returns whether the
 * review shows that risk to people.
 */
static bool warn_if_dropped(const struct vhost_check *check,
                            const struct unbinding *it,
                            struct lq_routing_key keys)
{
    struct lq_arena *const arena = check->change.arena;
    const struct lq_binding *const binding = it->binding;
    const enum lq_match was =
        lq_router_route(it->before->router, binding->source, keys).routed;
    const struct lq_routing will =
        lq_router_route(it->after->router, binding->source, keys);

    if (was == will.routed || was == LQ_MATCH_NO ||
        will.routed == LQ_MATCH_YES) {
        return false;
    }
    struct lq_review_brief brief =
        unbound_brief(it, keys, "reach no queue", will.routed, arena);
    if (keys.is_pattern &&
        is_left_to_others(will, binding->destination, it->before->live)) {
        brief.before = NULL;
    }
    add_risk(check, "unbound",
             lq_format(arena,
                       "what is still published with key '%s' is dropped, "
                       "since no queue gets it from exchange '%s'",
                       binding->routing_key, binding->source),
             brief);
    return brief.before != NULL;
}

/* Adds a risk that has the same words for people and for programs. */
static void add_unbound_risk(const struct vhost_check *check,
                             struct lq_review_brief brief)
{
    add_risk(check, "unbound",
             lq_format(check->change.arena, "%s%s%s", brief.before,
                       brief.object, brief.after),
             brief);
}

/*
 * Adds a risk if a queue that stays in service is less sure to get some keys
 * than it `was`. Returns whether it has added one.
 */
static bool warn_if_unsubscribed(const struct vhost_check *check,
                                 const struct unbinding *it, const char *queue,
                                 struct lq_routing_key keys, enum lq_match was)
{
    struct lq_arena *const arena = check->change.arena;
    const struct lq_waiting *const waiting =
        lq_waiting_in(&check->change, queue);

    queue = waiting && waiting->new_name ? waiting->new_name : queue;
    if (was == LQ_MATCH_NO || !lq_live_queue(it->after->live, queue) ||
        (waiting && waiting->way == LQ_STAY_RETIRED)) {
        return false;
    }
    const enum lq_match will = lq_routing_reaches(
        lq_router_route_fully(it->after->router, it->binding->source, keys),
        queue);
    if (will == was || will == LQ_MATCH_YES) {
        return false;
    }
    add_unbound_risk(
        check,
        unbound_brief(it, keys,
                      lq_format(arena, "no longer reach queue '%s'", queue),
                      will, arena));
    return true;
}

/* Checks each queue that a binding between exchanges has led to. */
static void warn_of_subscribers(const struct vhost_check *check,
                                const struct unbinding *it,
                                struct lq_routing_key keys)
{
    struct lq_router *const router = it->before->router;
    const struct lq_routing routing =
        lq_router_route_fully(router, it->binding->destination, keys);
    /* the next route overwrites `routing` */
    const struct lq_destination *const ends = lq_clone(
        check->change.arena, routing.items, routing.count * sizeof(*ends));

    for (size_t i = 0; ends && i < routing.count; ++i) {
        const char *const queue = ends[i].queue->name;

        for (const struct lq_live_binding *at =
                 lq_live_bindings_to(it->before->live, queue);
             at; at = at->next) {
            /* of a pattern, the queue may get only the keys of this binding */
            const struct lq_routing_key own = lq_binding_keys(router, at);
            const struct lq_routing_key got =
                keys.is_pattern &&
                        lq_topic_match(keys.text, own) == LQ_MATCH_YES
                    ? own
                    : keys;

            /* any further binding would repeat a warning about all `keys` */
            if (warn_if_unsubscribed(
                    check, it, queue, got,
                    lq_routing_reaches(
                        lq_router_route_fully(it->before->router,
                                              it->binding->source, got),
                        queue)) &&
                lq_str_equal(got.text, keys.text)) {
                break;
            }
        }
    }
}

/* Adds the risks of one unbinding. Unless it `prunes`, it is a migration's. */
static void warn_of_unbinding(const struct vhost_check *check,
                              const struct unbinding *it, bool prunes)
{
    struct lq_arena *const arena = check->change.arena;
    const struct lq_binding *const binding = it->binding;
    const char *const name = binding->destination;
    const struct lq_routing_key keys = lq_binding_keys(
        it->before->router,
        &(struct lq_live_binding){binding->source,
                                  .routing_key = binding->routing_key});
    const size_t risks = check->run->plan.risks.count;
    /* nobody publishes to the DLQ of an entry */
    const bool is_dlq = !lq_str_equal(lq_name_entry(name, arena), name);

    if (is_dlq && check->run->wanted.owner) {
        return;
    }
    const bool is_dropped = warn_if_dropped(check, it, keys);
    if (is_dlq || !prunes) {
        return;
    }
    if (!is_dropped && binding->to_exchange) {
        warn_of_subscribers(check, it, keys);
    } else if (!is_dropped) {
        /* a key or headers select messages, unlike a weight for hashing */
        const bool selects = binding->argument_count > 0 ||
                             lq_str_equal(keys.text, binding->routing_key);

        warn_if_unsubscribed(check, it, name, keys,
                             selects ? LQ_MATCH_YES : LQ_MATCH_UNKNOWN);
    }
    if (check->run->plan.risks.count > risks && changes_key(it)) {
        add_unbound_risk(
            check,
            (struct lq_review_brief){
                LQ_HARM_LOSS, "while publishers still use key ",
                ", run migrate instead, which keeps both keys",
                .object = lq_format(arena, "'%s'", binding->routing_key)});
    }
}

/* Adds the risks for the keys of publishers that lose a route. */
static void list_unbound_keys(const struct vhost_check *check)
{
    const struct lq_queue_graph *const before = check->change.states.items;
    const struct lq_queue_graph *const after =
        before + check->change.states.count - 1;

    for (size_t i = 0; i < check->steps.items.count; ++i) {
        const struct lq_step *const step = lq_step_at(&check->steps, i);
        const struct lq_binding *const binding = step->binding;

        /* the deletion of an exchange, or of a bucket, has a risk of its own */
        if (step->kind != LQ_STEP_UNBIND || step->role == LQ_ROLE_RETRY ||
            !lq_live_exchange(after->live, binding->source)) {
            continue;
        }
        warn_of_unbinding(check, &(struct unbinding){binding, before, after},
                          step->prunes);
    }
}

/* With `reviews`, the plan also gets the risks to later messages. */
static enum lq_status check_vhost(struct vhost_check *check,
                                  struct lq_session *session,
                                  const struct lq_live *before, bool reviews)
{
    struct lq_steps_run *const run = check->run;
    struct lq_arena *const arena = run->diags->arena;
    const struct lq_run_part *const deletions =
        lq_run_part_in(run, check->vhost, false);
    const struct lq_vhost *vhost = &run->wanted.first;
    struct lq_array losses;

    while (vhost && !lq_str_equal_or_null(vhost->name, check->vhost)) {
        vhost = vhost->next;
    }
    check->change =
        lq_vhost_change_of(before, vhost ? vhost->all : NULL, arena);
    add_states(check, *before);
    if (arena->failed) {
        return LQ_NOMEM;
    }
    if (deletions) {
        note_retired(check, deletions);
    }
    if (check->migration) {
        check->change.is_refused = check->migration->is_refused;
        lq_flows_describe(&check->migration->migration->flows, &check->change,
                          &run->consent);
    }
    const enum lq_status status = lq_change_guard(
        session, &check->change, run->migrate && !run->options->dry_run,
        &run->consent, &losses);

    if (status == LQ_OK && reviews) {
        list_later_losses(check, &losses);
        list_unbound_keys(check);
    }
    return status;
}

/* Uses the reading that the steps were planned from, if there is a reading. */
static enum lq_status read_and_check(struct vhost_check *check,
                                     struct lq_run_part *only, bool reviews)
{
    struct lq_steps_run *const run = check->run;
    struct lq_run_part *part =
        reviews ? lq_run_part_in(run, check->vhost, true) : only;
    struct lq_session own = {.figures = true};
    const struct lq_live *before =
        run->apply && !only
            ? lq_run_reading(run, &(struct lq_vhost){.name = check->vhost})
            : NULL;
    enum lq_status status = LQ_OK;

    if (reviews && !part) {
        part = lq_run_part_in(run, check->vhost, false);
    }
    if (part && part->vhost.all) {
        before = &part->before;
        check->migration = part->migration ? part : NULL;
    }
    lq_survey_enter(&run->survey, check->vhost);
    lq_session_use(&own, run->survey.client);
    if (!before) {
        status = lq_session_survey(&own);
        before = &own.live;
    }
    if (status == LQ_OK && before->queues.count + before->policies.count > 0) {
        status = check_vhost(
            check, part && part->session.control ? &part->session : &own,
            before, reviews);
    }
    lq_session_close(&own);
    return status;
}

/*
 * Lists a struct vhost_check * for each vhost in which the steps change the
 * topology or an operator policy.
 */
static struct lq_array group_steps(struct lq_steps_run *run,
                                   const struct lq_steps *steps)
{
    struct lq_arena *const arena = run->diags->arena;
    struct lq_array checks = {.item_size = sizeof(void *)};
    struct lq_map by_name = {.arena = arena};

    for (size_t i = 0; i < steps->items.count; ++i) {
        const struct lq_step *const step = lq_step_at(steps, i);
        const char *const vhost =
            step->record ? step->record->vhost : step->vhost;
        struct vhost_check *check = lq_map_get(&by_name, vhost ? vhost : "");

        if (step->record && step->record->kind != LQ_RECORD_OPERATOR_POLICY) {
            continue;
        }
        if (!check && (check = lq_alloc(arena, sizeof(*check)))) {
            *check = (struct vhost_check){
                run, vhost, .steps.items.item_size = sizeof(*step)};
            lq_map_keep(&by_name, vhost ? vhost : "", check);
            lq_array_add(&checks, &check, arena);
        }
        if (check) {
            lq_steps_add(&check->steps, step, arena);
        }
    }
    return checks;
}

enum lq_status lq_run_check_losses(struct lq_steps_run *run,
                                   const struct lq_steps *steps,
                                   struct lq_run_part *only)
{
    const struct lq_array checks = group_steps(run, steps);
    const size_t errors = run->diags->error_count;
    enum lq_status status = LQ_OK;

    for (size_t i = 0; i < checks.count && status == LQ_OK; ++i) {
        status = read_and_check(lq_array_pointer(&checks, i), only,
                                steps == &run->plan.steps);
    }
    lq_survey_enter(&run->survey, only ? only->vhost.name : NULL);
    if (status == LQ_OK && run->migrate) {
        lq_drop_consent_check(&run->consent, run->diags);
    } else if (!lq_drop_is_agreed(&run->consent)) {
        lq_error(run->diags, NULL, "%s; or delete it by hand",
                 run->consent.has_stream
                     ? "keep the policy in the file"
                     : "let the messages be consumed first, and keep the "
                       "policy or binding in the file until then");
    }
    run->refused |= run->diags->error_count > errors;
    return status;
}
