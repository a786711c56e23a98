#include "change/rehearse/rehearse.h"

#include "broker/amqp/amqp.h"
#include "broker/amqp/barrier.h"
#include "broker/route.h"
#include "change/apply/topology.h"
#include "change/rehearse/play.h"
#include "change/rehearse/scratch.h"
#include "compare/findings/compare.h"
#include "core/base/clock.h"
#include "core/base/text.h"

#define HEARTBEAT_SECONDS 20
#define STRIKE_MILLIS 120000U

static void begin_proof(struct lq_rehearsal *rehearsal, struct lq_proof proof)
{
    if (proof.bucket) {
        proof.ttl_millis = lq_scenery_millis(rehearsal->scenery.scale,
                                             proof.bucket->delay_millis);
    }
    lq_array_init(&proof.faults, sizeof(const char *));
    lq_array_init(&proof.causes, sizeof(const struct lq_finding *));
    rehearsal->proofs[rehearsal->count++] = proof;
}

static enum lq_status begin_proofs(struct lq_rehearsal *rehearsal,
                                   struct lq_arena *arena)
{
    const struct lq_topology *const plan = rehearsal->scenery.plan;

    rehearsal->proofs =
        lq_alloc_array(arena, 2 * plan->logical_count + plan->bucket_count,
                       sizeof(*rehearsal->proofs));
    for (size_t i = 0; rehearsal->proofs && i < plan->logical_count; ++i) {
        const struct lq_logical *const logical = &plan->logicals[i];

        begin_proof(rehearsal, (struct lq_proof){.kind = LQ_PROOF_MAIN,
                                                 .logical = logical});
        for (size_t k = 0; k < logical->bucket_count; ++k) {
            begin_proof(rehearsal,
                        (struct lq_proof){.kind = LQ_PROOF_BUCKET,
                                          .logical = logical,
                                          .bucket = &logical->buckets[k]});
        }
        begin_proof(rehearsal, (struct lq_proof){.kind = LQ_PROOF_DEAD_LETTERS,
                                                 .logical = logical});
    }
    return rehearsal->proofs ? LQ_OK : LQ_NOMEM;
}

/* Declares the scenery. */
static enum lq_status declare(struct lq_rehearsal *rehearsal,
                              struct lq_scratch *scratch,
                              struct lq_broker *broker)
{
    const struct lq_apply_options options = {.mode = LILYQ_NO_PREFLIGHT,
                                             .hooks = {
                                                 .stop = rehearsal->hooks->stop,
                                                 .data = rehearsal->hooks->data,
                                             }};
    struct lq_apply_report report = {.ending = LILYQ_ENDED_UNTOUCHED};
    struct lq_diags *const diags = scratch->diags;
    enum lq_status status = LQ_OK;

    lq_apply_report_init(&report, &rehearsal->scenery.set, options.mode,
                         diags->arena);
    status = lq_arena_status(diags->arena, LQ_OK);
    if (status == LQ_OK) {
        status = lq_declare(broker, &rehearsal->scenery.set, &options, diags,
                            &report);
    }
    return status == LQ_OK
               ? lq_scratch_import(scratch, rehearsal->scenery.after)
               : status;
}

/*
 * Deletes the queues, many at a time: to delete them with their virtual host
 * takes a broker several times as long. Whatever is left goes with that.
 */
static void strike(const struct lq_rehearsal *rehearsal,
                   const struct lq_connection *connection)
{
    const struct lq_topology *const set = &rehearsal->scenery.set;
    struct lq_connection again = *connection;
    struct lq_arena arena;
    struct lq_diags unheard;
    struct lq_answer *answers = NULL;

    lq_arena_init(&arena);
    lq_diags_init(&unheard, &arena);
    again.stop = NULL;
    again.barrier = NULL;
    again.deadline = lq_now_millis() + STRIKE_MILLIS;
    lq_arena_note(&arena,
                  lq_request_each(&again, LQ_DELETE_QUEUE, set->queues,
                                  set->queue_count, &unheard, &answers));
    lq_arena_free(&arena);
}

/* Everything that happens in the virtual host. */
static enum lq_status perform(struct lq_rehearsal *rehearsal,
                              struct lq_scratch *scratch,
                              const struct lq_route *route)
{
    struct lq_diags *const diags = scratch->diags;
    const struct lq_connection *used = NULL;
    struct lq_connection carrying;
    struct lq_broker *broker = NULL;
    enum lq_status status =
        lq_route_open(route, rehearsal->hooks, diags, &used, &broker);

    if (status == LQ_OK) {
        rehearsal->broker = lq_connection_address(diags->arena, used);
        carrying = *used;
        carrying.deadline = lq_route_deadline(route);
        carrying.heartbeat_seconds = HEARTBEAT_SECONDS;
        carrying.stop = rehearsal->hooks->stop;
        carrying.stop_data = rehearsal->hooks->data;
        status = declare(rehearsal, scratch, broker);
    }
    lq_amqp_close(broker);
    if (status == LQ_OK) {
        /* the user may do anything in the scratch virtual host */
        carrying.barrier = lq_barrier_new("amq.direct", "lilyq", diags->arena);
        status = lq_play(rehearsal, &carrying, diags);
    }
    if (rehearsal->broker && lq_scratch_is_online(scratch)) {
        strike(rehearsal, &carrying);
    }
    return status;
}

/* Whether an exchange is one of the logical queue's. */
static bool uses(const struct lq_logical *logical, const char *exchange)
{
    return lq_str_equal(logical->entry->exchange_name, exchange) ||
           lq_str_equal(logical->dead_letter_exchange, exchange) ||
           lq_str_equal_or_null(logical->retry_exchange, exchange);
}

/* Whether a finding about the real virtual host may explain a failure. */
static bool explains(const struct lq_finding *finding,
                     const struct lq_proof *proof)
{
    switch (finding->resource) {
    case LQ_QUEUE:
        return finding->code == LQ_QUEUE_SHADOWED &&
               finding->logical == proof->logical &&
               lq_str_equal(finding->name, lq_proof_queue(proof));
    case LQ_EXCHANGE:
        return (finding->code == LQ_EXCHANGE_SHADOWED ||
                finding->code == LQ_EXCHANGE_ARGUMENT_DIFFERENT ||
                (finding->code == LQ_EXCHANGE_PROPERTY_DIFFERENT &&
                 lq_str_equal(finding->field, "type"))) &&
               proof->kind == LQ_PROOF_MAIN &&
               uses(proof->logical, finding->name);
    case LQ_BINDING:
        return lq_finding_kind(finding->code) == LILYQ_UNEXPECTED &&
               finding->logical == proof->logical;
    case LQ_POLICY:
    case LQ_VHOST:
        break;
    }
    return false;
}

/*
 * Finds what the real virtual host has to do with each failure. What makes the
 * broker delete something may take longer than a rehearsal: it is one, too.
 */
static enum lq_status explain(struct lq_rehearsal *rehearsal,
                              struct lq_arena *arena)
{
    static const char *const later =
        "nothing was lost so far, but will be in the long run";
    struct lq_proof *const end = rehearsal->proofs + rehearsal->count;
    struct lq_diff diff;
    const enum lq_status status = lq_diff_all(
        rehearsal->scenery.plan, rehearsal->scenery.live, NULL, arena, &diff);

    for (size_t i = 0; status == LQ_OK && i < diff.findings.count; ++i) {
        const struct lq_finding *const finding = lq_diff_at(&diff, i);

        if (lq_finding_kind(finding->code) == LILYQ_MISSING) {
            continue;
        }
        for (struct lq_proof *at = rehearsal->proofs; at < end; ++at) {
            if ((lq_proof_failed(at) || finding->removes) &&
                explains(finding, at)) {
                lq_array_add(&at->causes, &finding, arena);
            }
        }
    }
    for (struct lq_proof *at = rehearsal->proofs; at < end; ++at) {
        if (!lq_proof_failed(at) && at->causes.count > 0) {
            lq_array_add(&at->faults, &later, arena);
        }
        rehearsal->failed += lq_proof_failed(at);
    }
    return lq_arena_status(arena, status);
}

enum lq_status lq_rehearse(struct lq_rehearsal *rehearsal,
                           struct lq_diags *diags)
{
    const uint64_t began = lq_now_millis();
    const struct lq_topology *const plan = rehearsal->scenery.plan;
    const struct lq_route *const route = &rehearsal->client->route;
    struct lq_scratch scratch = {.settings = &rehearsal->client->api,
                                 .management = rehearsal->client->management,
                                 .diags = diags,
                                 .name = rehearsal->scratch,
                                 .given = rehearsal->given,
                                 .user = route->ways[0].username};
    enum lq_status status = begin_proofs(rehearsal, diags->arena);
    enum lq_status closed = LQ_OK;

    for (size_t i = 0; i < plan->logical_count; ++i) {
        scratch.has_quorum |= plan->logicals[i].entry->queue_type == LQ_QUORUM;
    }
    lq_client_set_vhost(rehearsal->client, rehearsal->scratch);
    if (status == LQ_OK) {
        status = lq_scenery_build(&rehearsal->scenery, diags->arena);
    }
    if (status == LQ_OK) {
        status = lq_scratch_make(&scratch);
    }
    if (status == LQ_OK) {
        status = lq_scratch_import(&scratch, rehearsal->scenery.before);
    }
    if (status == LQ_OK) {
        status = perform(rehearsal, &scratch, route);
    }
    closed = lq_scratch_close(&scratch);
    status = status == LQ_OK ? closed : status;
    if (status == LQ_OK) {
        status = explain(rehearsal, diags->arena);
    }
    rehearsal->millis = lq_now_millis() - began;
    return status;
}
