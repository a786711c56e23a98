#include "change/migrate/redeclare.h"

#include "broker/read/defaults.h"
#include "change/steps/demand.h"
#include "change/steps/exchange.h"
#include "change/steps/probe.h"
#include "core/base/hooks.h"
#include "core/base/text.h"
#include "core/model/arguments.h"
#include "core/model/violations.h"
#include "core/routing/worker.h"
#include "core/state/planned.h"

/* Nodes with relaxed checks accept it, which only a spare queue can show. */
#define NORMALLY "normally "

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
static bool policy_would_do(const struct lq_replaced *item, const char *key)
{
    const struct lq_queue *const planned = item->planned[LQ_ORIGINAL];
    const struct lq_argument *const wanted =
        lq_argument_find(planned->arguments, planned->argument_count, key);
    const struct lq_argument *const former = lq_argument_find(
        item->restored->arguments, item->restored->argument_count, key);

    return !planned->logical && lq_policy_can_set(key) && wanted &&
           (!former || (is_limit(wanted) && is_limit(former) &&
                        wanted->number < former->number));
}

/*
 * What the new queue compares and finds different, but for its type; or NULL.
 * With `beyond_policy`, only what no policy can set instead.
 */
static const char *difference(const struct lq_session *session,
                              const struct lq_replaced *item,
                              bool beyond_policy)
{
    struct lq_arena *const arena = session->diags->arena;
    const struct lq_queue *const sides[] = {item->planned[LQ_ORIGINAL],
                                            item->restored};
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
                !(beyond_policy && policy_would_do(item, own->key)) &&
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

/* What becomes of a client that declares a queue as before. */
static const char *verdict_on(const struct lq_session *session,
                              const struct lq_replaced *item)
{
    const char *const fixed = difference(session, item, true);
    const char *const key = fixed ? fixed : difference(session, item, false);
    const char *const changed = lq_switched_by(item)->default_type;
    const bool quorum = lq_queue_is_quorum(item->planned[LQ_ORIGINAL]);

    if (key) {
        return lq_format(
            session->diags->arena,
            !fixed ? "is refused (406): start the new release first, or "
                     "set %s by a policy"
                   : "is refused (406) for its %s: start the new release first",
            key);
    }
    if (quorum == lq_queue_is_quorum(item->restored)) {
        return "is accepted";
    }
    if (quorum ==
        lq_str_equal_or_null(
            changed ? changed : session->live.default_queue_type, "quorum")) {
        return "is accepted, unless it names the former type";
    }
    return lq_format(session->diags->arena,
                     "is %srefused (406): start the new release first, or set "
                     "default_queue_type with '--whole-file'",
                     quorum ? NORMALLY : "");
}

/* Names the hazard of a default of quorum, if a verdict advises that default.
 */
static void warn_of_advised_default(const struct lq_migrate_job *job)
{
    struct lq_session *const session = job->session;
    bool advises_default = false;

    for (size_t i = 0; i < job->migration.replaced.count; ++i) {
        const struct lq_replaced *const item =
            lq_array_pointer(&job->migration.replaced, i);

        advises_default |=
            item->restored &&
            lq_has_prefix(verdict_on(session, item), "is " NORMALLY);
    }
    if (advises_default) {
        lq_warning(session->diags, NULL, "%s", LQ_DEFAULT_TYPE_HAZARD);
        lq_warning_about(
            session->diags, LQ_HARM_OTHER, "a ", "default_queue_type",
            " of quorum loses the messages of delay queues that "
            "clients declare with x-expires, as Symfony and Laravel do");
    }
}

enum lq_status lq_redeclarations_review(const struct lq_migrate_job *job)
{
    struct lq_session *const session = job->session;
    struct lq_arena *const arena = session->diags->arena;
    const char *verdict = NULL;
    size_t briefed = 0; /* replaced queues before those of `verdict` */
    struct lq_buffer queues = {.arena = arena};
    const enum lq_status status =
        job->input.handovers.count > 0
            ? lq_live_ask_types(
                  session->management,
                  &(struct lq_topology){.default_queue_type = "classic"},
                  &session->live)
            : LQ_OK;

    /* neighbours with one verdict share a warning */
    for (size_t i = 0; i <= job->migration.replaced.count && status == LQ_OK;
         ++i) {
        const struct lq_replaced *const item =
            i < job->migration.replaced.count
                ? lq_array_pointer(&job->migration.replaced, i)
                : NULL;

        if (item && !item->restored) {
            continue;
        }
        const char *const next = item ? verdict_on(session, item) : "";
        if (verdict && !lq_str_equal(verdict, next)) {
            lq_warning(session->diags, NULL,
                       "a client that declares %s as before %s",
                       lq_buffer_text(&queues), verdict);
            queues.length = 0;
            for (; briefed < i; ++briefed) {
                const struct lq_replaced *const each =
                    lq_array_pointer(&job->migration.replaced, briefed);

                if (each->restored) {
                    lq_warning_about(
                        session->diags, LQ_HARM_OTHER, "declaring ",
                        each->restored->name,
                        lq_format(arena, " as before %s", verdict));
                }
            }
        }
        verdict = next;
        if (item) {
            lq_buffer_add(&queues, lq_format(arena, "%s'%s'",
                                             queues.length > 0 ? ", " : "",
                                             item->restored->name));
        }
    }
    warn_of_advised_default(job);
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
    lq_hooks_notice(
        session->hooks,
        answer.kind == LQ_DONE
            ? "this broker's checks are relaxed: clients may still declare the "
              "new quorum queues without x-queue-type"
            : "clients that declare the new quorum queues without "
              "x-queue-type will be refused (406)");
    return lq_demand_one(session, deletion);
}

enum lq_status lq_redeclarations_probe(const struct lq_migrate_job *job)
{
    for (size_t i = 0; i < job->migration.replaced.count; ++i) {
        const struct lq_replaced *const item =
            lq_array_pointer(&job->migration.replaced, i);

        if (item->restored && !item->live[LQ_TEMPORARY] &&
            strstr(verdict_on(job->session, item), NORMALLY) &&
            lq_can_probe(job->session, item->restored->name)) {
            return probe(job->session,
                         lq_transfer_exchange_name(item->restored->name,
                                                   job->session->diags->arena));
        }
    }
    return LQ_OK;
}
