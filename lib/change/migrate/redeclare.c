#include "change/migrate/redeclare.h"

#include "broker/read/defaults.h"
#include "change/steps/demand.h"
#include "change/steps/exchange.h"
#include "change/steps/probe.h"
#include "change/steps/temporary.h"
#include "core/base/hooks.h"
#include "core/base/text.h"
#include "core/model/arguments.h"
#include "core/model/violations.h"
#include "core/state/planned.h"

#include <string.h>

/* Nodes with relaxed checks accept it, which only a spare queue can show. */
#define NORMALLY "normally "
#define WAYS "see lilyq-live(7) for ways to avoid that"

static bool is_limit(const struct lq_argument *argument)
{
    return (argument->type == LQ_INT64 || argument->type == LQ_INT32) &&
           argument->number >= 0;
}

/*
 * Whether a policy would give the former queue what the new one has for an
 * argument. The argument wins over a policy, but of two limits the lower does.
 * Entries state all that is in force, so there such a policy would be drift.
 */
static bool policy_would_do(const struct lq_queue *planned,
                            const struct lq_queue *old, const char *key)
{
    const struct lq_argument *const wanted =
        lq_argument_find(planned->arguments, planned->argument_count, key);
    const struct lq_argument *const former =
        lq_argument_find(old->arguments, old->argument_count, key);

    return !planned->logical && lq_policy_can_set(key) && wanted &&
           (!former || (is_limit(wanted) && is_limit(former) &&
                        wanted->number < former->number));
}

/*
 * What the new queue compares and finds different, but for its type; or NULL.
 * With `beyond_policy`, only what no policy can set instead.
 */
static const char *difference(const struct lq_session *session,
                              const struct lq_queue *planned,
                              const struct lq_queue *old, bool beyond_policy)
{
    struct lq_arena *const arena = session->diags->arena;
    const struct lq_queue *const sides[] = {planned, old};
    const char *const type =
        lq_queue_is_quorum(sides[0]) ? "quorum" : "classic";

    for (size_t side = 0; side < LQ_COUNT_OF(sides); ++side) {
        for (size_t i = 0; i < sides[side]->argument_count; ++i) {
            const struct lq_argument *const own = &sides[side]->arguments[i];
            const struct lq_argument *const other =
                lq_argument_find(sides[!side]->arguments,
                                 sides[!side]->argument_count, own->key);

            if (!lq_str_equal(own->key, "x-queue-type") &&
                lq_queue_knows(session->version, type, own->key) &&
                !(beyond_policy && policy_would_do(planned, old, own->key)) &&
                (!other ||
                 !lq_str_equal_or_null(lq_live_value_of(own, arena).text,
                                       lq_live_value_of(other, arena).text))) {
                return own->key;
            }
        }
    }
    if (sides[0]->durable != sides[1]->durable) {
        return "durable";
    }
    return sides[0]->auto_delete != sides[1]->auto_delete ? "auto_delete"
                                                          : NULL;
}

/*
 * What becomes of a client that declares a queue as before; NULL if its former
 * declaration is not known, or no consumer declares it. `code` follows the word
 * "refused".
 */
static const char *verdict_on(const struct lq_session *session,
                              const struct lq_replaced *item, const char *code)
{
    struct lq_arena *const arena = session->diags->arena;
    const struct lq_handover *const handover = lq_switched_by(item);
    const struct lq_queue *const planned = item->planned[LQ_ORIGINAL];
    const struct lq_queue *const old =
        handover || item->renames
            ? item->restored
            : lq_former_queue(lq_old_queue(item), NULL, arena);

    if (!old || !lq_consumers_may_declare(planned->logical)) {
        return NULL;
    }
    const char *const fixed = difference(session, planned, old, true);
    const char *const key =
        fixed ? fixed : difference(session, planned, old, false);
    const char *const changed = handover ? handover->default_type : NULL;
    const bool quorum = lq_queue_is_quorum(planned);

    if (lq_lily_declares(planned->logical) &&
        (key || quorum != lq_queue_is_quorum(old))) {
        return lq_format(arena,
                         "is refused%s, and Lily does so when it "
                         "reconnects: " LQ_LILY_LIVE_ADVICE,
                         code);
    }
    if (key) {
        return lq_format(arena, "is refused%s for its %s: %s" WAYS, code, key,
                         fixed ? "" : "set that by a policy, or ");
    }
    if (quorum == lq_queue_is_quorum(old)) {
        return "is accepted";
    }
    if (quorum ==
        lq_str_equal_or_null(
            changed ? changed : session->live.default_queue_type, "quorum")) {
        return "is accepted, unless it names the former type";
    }
    return lq_format(arena, "is %srefused%s: " WAYS, quorum ? NORMALLY : "",
                     code);
}

/* The queues that share a warning. */
struct alike {
    const char *verdict;
    struct lq_array names; /* const char *, in quotes */
};

static void warn_of(const struct alike *queues, struct lq_diags *diags)
{
    struct lq_buffer list = {.arena = diags->arena};
    struct lq_review_brief brief = {
        LQ_HARM_OTHER, "declaring ",
        lq_format(list.arena, " as before %s", queues->verdict),
        .code = "declarations"};

    for (size_t i = 0; i < queues->names.count; ++i) {
        lq_buffer_add(&list, i > 0 ? ", " : "");
        lq_buffer_add(&list, lq_array_pointer(&queues->names, i));
    }
    lq_warning(diags, NULL, "a client that declares %s%s",
               lq_buffer_text(&list), brief.after);
    for (size_t i = 0; i < queues->names.count; ++i) {
        brief.object = lq_array_pointer(&queues->names, i);
        lq_warning_brief(diags, brief);
    }
}

enum lq_status lq_redeclarations_review(const struct lq_migrate_job *job)
{
    struct lq_session *const session = job->session;
    struct lq_arena *const arena = session->diags->arena;
    const struct lq_array *const items = &job->migration.replaced;
    struct lq_map by_verdict = {.arena = arena}; /* struct alike */
    const char *code = " (406)";                 /* for the first refusal */

    if (job->input.handovers.count == 0) {
        return LQ_OK;
    }
    const enum lq_status status = lq_live_ask_types(
        session->management,
        &(struct lq_topology){.default_queue_type = "classic"}, &session->live);
    /* each is at the index of its first queue */
    struct alike *const all = lq_alloc_array(arena, items->count, sizeof(*all));

    for (size_t i = 0; all && i < items->count; ++i) {
        const struct lq_replaced *const item = lq_array_pointer(items, i);
        const char *const verdict = verdict_on(session, item, "");
        const char *const name =
            lq_format(arena, "'%s'", item->planned[LQ_ORIGINAL]->name);
        struct alike *const queues =
            verdict ? lq_map_keep(&by_verdict, verdict, &all[i]) : NULL;

        if (queues == &all[i]) {
            *queues = (struct alike){verdict_on(session, item, code),
                                     {.item_size = sizeof(name)}};
            code = strstr(verdict, "refused") ? "" : code;
        }
        if (queues) {
            lq_array_add(&queues->names, &name, arena);
        }
    }
    for (size_t i = 0; all && i < items->count && status == LQ_OK; ++i) {
        if (all[i].verdict) {
            warn_of(&all[i], session->diags);
        }
    }
    return lq_arena_status(arena, status);
}

/* The user has the permissions for the name of the queue's transfer exchange.
 */
static enum lq_status probe(struct lq_session *session, const char *name)
{
    struct lq_queue quorum = {.name = name, .durable = true};
    struct lq_queue untyped = quorum;
    const struct lq_request deletion = {LQ_DELETE_QUEUE, {.queue = &quorum}};
    const struct lq_request requests[] = {
        deletion, {LQ_DECLARE_QUEUE, {.queue = &quorum}}};
    struct lq_answer answer = {.kind = LQ_UNSENT};

    (void)lq_planned_set_type(&quorum, "quorum", session->diags->arena);
    enum lq_status status = lq_demand(
        session, &(struct lq_demand){
                     .requests = requests, .count = 2, .in_order = true});
    if (status != LQ_OK) {
        return status;
    }
    status = session->control->run(
        session->control,
        &(struct lq_batch){
            .requests =
                &(struct lq_request){LQ_DECLARE_QUEUE, {.queue = &untyped}},
            .count = 1,
            .answers = &answer});
    if (status != LQ_OK) {
        return status;
    }
    if (answer.kind == LQ_DONE) {
        lq_hooks_notice(session->hooks,
                        "this broker's checks are relaxed: clients may still "
                        "declare the new quorum queues without x-queue-type");
    }
    return lq_demand_one(session, deletion);
}

enum lq_status lq_redeclarations_probe(const struct lq_migrate_job *job)
{
    for (size_t i = 0; i < job->migration.replaced.count; ++i) {
        const struct lq_replaced *const item =
            lq_array_pointer(&job->migration.replaced, i);

        if (item->restored && !item->live[LQ_TEMPORARY] &&
            lq_consumers_may_declare(item->planned[LQ_ORIGINAL]->logical) &&
            strstr(verdict_on(job->session, item, ""), NORMALLY) &&
            lq_can_probe(job->session, item->restored->name)) {
            return probe(job->session,
                         lq_transfer_exchange_name(item->restored->name,
                                                   job->session->diags->arena));
        }
    }
    return LQ_OK;
}
