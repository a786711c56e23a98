#include "change/rehearse/scratch.h"

#include "broker/read/cluster.h"
#include "broker/read/source.h"
#include "broker/url.h"
#include "core/base/clock.h"
#include "core/base/text.h"
#include "core/model/names.h"

#include <inttypes.h>
#include <unistd.h>

#define TRIES 3                 /* to delete it */
#define DELETION_MILLIS 120000U /* thousands of queues take some time */

const char *lq_scratch_name(struct lq_arena *arena)
{
    return lq_format(arena, LQ_SCRATCH_PREFIX "%" PRIx64 "-%lx",
                     (uint64_t)lq_unix_millis(), (unsigned long)getpid());
}

/* Sends a document; `what` begins the error. */
static enum lq_status
send(struct lq_scratch *scratch, const char *path, const char *body,
     enum lq_status (*how)(struct lq_management *, const char *, const char *,
                           struct lq_response *))
{
    struct lq_response response;
    const enum lq_status status =
        how(scratch->management, path, body, &response);

    return status == LQ_OK
               ? lq_management_accept(scratch->management, &response)
               : status;
}

/* Whether the exchange is none of those that every virtual host has. */
static bool is_own(const struct lq_live_exchange *exchange)
{
    return *exchange->name && !lq_name_is_reserved(exchange->name);
}

/* Whether a virtual host has only what every one has. */
static bool is_empty(const struct lq_live *live)
{
    for (size_t i = 0; i < live->exchanges.count; ++i) {
        if (is_own(lq_live_exchange_at(live, i))) {
            return false;
        }
    }
    return live->queues.count + live->policies.count +
               live->operator_policies.count ==
           0;
}

/* Whether the virtual host that is given is empty. */
static enum lq_status check_empty(struct lq_scratch *scratch)
{
    static const struct lq_live_wants wants = {.policies = true};
    struct lq_live live;
    enum lq_status status = lq_live_ask(scratch->management, scratch->name,
                                        &wants, scratch->diags, &live);

    if (status == LQ_OK && !is_empty(&live)) {
        (void)lq_error(scratch->diags, NULL,
                       "virtual host '%s' must be empty, but has queues, "
                       "exchanges or policies",
                       scratch->name);
        status = LQ_REFUSED;
    }
    scratch->used = status == LQ_OK;
    return status;
}

static enum lq_status make(struct lq_scratch *scratch)
{
    struct lq_arena *const arena = scratch->diags->arena;
    const char *const path = lq_format(arena, "vhosts/%s", scratch->path);
    const char *const owner = scratch->settings->peer.username;
    struct lq_response response;
    enum lq_status status =
        lq_management_get(scratch->management, path, &response);

    if (status == LQ_OK && response.status == 200) {
        return lq_error(scratch->diags, NULL,
                        "there is a virtual host '%s' already", scratch->name);
    }
    if (status == LQ_OK) {
        status = response.status == 404
                     ? lq_arena_status(arena, LQ_OK)
                     : lq_management_expect(scratch->management, &response);
    }
    scratch->used = status == LQ_OK;
    if (status == LQ_OK) {
        status = send(scratch, path,
                      "{\"description\":\"made by 'lilyq rehearse', which "
                      "deletes it at its end\"}",
                      lq_management_put);
    }
    /* whoever makes a virtual host has all rights in it; others need them */
    if (status != LQ_OK || !scratch->user || !owner ||
        lq_str_equal(scratch->user, owner)) {
        return status;
    }
    return send(scratch,
                lq_format(arena, "permissions/%s/%s", scratch->path,
                          lq_url_encode(arena, scratch->user)),
                "{\"configure\":\".*\",\"write\":\".*\",\"read\":\".*\"}",
                lq_management_put);
}

enum lq_status lq_scratch_make(struct lq_scratch *scratch)
{
    static const struct lq_cluster_query nodes;
    struct lq_cluster cluster;
    const enum lq_status status =
        lq_cluster_read(scratch->management, &nodes, scratch->diags, &cluster);

    scratch->down = cluster.down;
    scratch->running = cluster.running;
    scratch->path = lq_url_encode(scratch->diags->arena, scratch->name);
    if (status != LQ_OK) {
        return status;
    }
    if (scratch->has_quorum && lq_cluster_lacks(&cluster)) {
        (void)lq_error(scratch->diags, NULL,
                       "node '%s' is offline, so the rehearsal's quorum queues "
                       "could not be deleted safely: %s",
                       cluster.down, lq_node_advice(&cluster, cluster.down));
        return LQ_REFUSED;
    }
    return scratch->given ? check_empty(scratch) : make(scratch);
}

enum lq_status lq_scratch_import(struct lq_scratch *scratch,
                                 const char *definitions)
{
    return send(
        scratch,
        lq_format(scratch->diags->arena, "definitions/%s", scratch->path),
        definitions, lq_management_post);
}

/* A connection for the end, in memory of its own. */
struct farewell {
    const struct lq_scratch *scratch;
    struct lq_management_settings settings;
    struct lq_diags *diags;
    struct lq_management *management;
    enum lq_status status; /* the first failure sticks */
};

/* Deletes "KIND/VHOST/NAME", or the virtual host itself if `kind` is NULL. */
static void take_away(struct farewell *farewell, const char *kind,
                      const char *name)
{
    struct lq_arena *const arena = farewell->diags->arena;
    const char *const vhost = farewell->scratch->path;
    const char *const path = kind ? lq_format(arena, "%s/%s/%s", kind, vhost,
                                              lq_url_encode(arena, name))
                                  : lq_format(arena, "vhosts/%s", vhost);

    if (farewell->status == LQ_OK) {
        farewell->status = lq_management_remove(farewell->management, path);
    }
}

/* All that is in it now came with the rehearsal. */
static void empty(struct farewell *farewell)
{
    static const struct lq_live_wants wants = {.policies = true};
    struct lq_live live;

    farewell->status =
        lq_live_ask(farewell->management, farewell->scratch->name, &wants,
                    farewell->diags, &live);
    for (size_t i = 0; i < live.queues.count; ++i) {
        take_away(farewell, "queues", lq_live_queue_at(&live, i)->name);
    }
    for (size_t i = 0; i < live.exchanges.count; ++i) {
        if (is_own(lq_live_exchange_at(&live, i))) {
            take_away(farewell, "exchanges",
                      lq_live_exchange_at(&live, i)->name);
        }
    }
    for (size_t i = 0; i < live.policies.count; ++i) {
        take_away(farewell, "policies",
                  lq_live_policy_at(&live.policies, i)->name);
    }
    for (size_t i = 0; i < live.operator_policies.count; ++i) {
        take_away(farewell, "operator-policies",
                  lq_live_policy_at(&live.operator_policies, i)->name);
    }
}

/* Connects, and refuses while a queue has an offline member. */
static void begin_cleanup(struct farewell *farewell)
{
    const struct lq_cluster_query query = {.vhost = farewell->scratch->name};
    struct lq_cluster cluster = {.offline = NULL};

    farewell->settings = *farewell->scratch->settings;
    farewell->settings.stop = NULL;
    farewell->settings.peer.deadline = lq_now_millis() + DELETION_MILLIS;
    farewell->status = lq_management_open(&farewell->settings, farewell->diags,
                                          &farewell->management);
    if (farewell->status == LQ_OK) {
        farewell->status = lq_cluster_read(farewell->management, &query,
                                           farewell->diags, &cluster);
    }
    /* a node that has been down from the start never had a member */
    if (farewell->status == LQ_OK && cluster.offline &&
        !(lq_str_equal_or_null(farewell->scratch->down, cluster.offline) &&
          cluster.running >= farewell->scratch->running)) {
        (void)lq_error(farewell->diags, NULL,
                       "its queues have an offline member, on node '%s'; "
                       "delete them once that node runs",
                       cluster.offline);
        farewell->status = LQ_REFUSED;
    }
}

bool lq_scratch_is_online(const struct lq_scratch *scratch)
{
    struct lq_arena arena;
    struct lq_diags ignored;
    struct farewell farewell = {.scratch = scratch, .diags = &ignored};

    lq_arena_init(&arena);
    lq_diags_init(&ignored, &arena);
    begin_cleanup(&farewell);
    lq_management_close(farewell.management);
    lq_arena_free(&arena);
    return farewell.status == LQ_OK;
}

enum lq_status lq_scratch_close(struct lq_scratch *scratch)
{
    enum lq_status status = scratch->used ? LQ_LOST : LQ_OK;

    for (int i = 0; i < TRIES && status != LQ_OK; ++i) {
        struct lq_arena arena;
        struct lq_diags diags;
        struct farewell farewell = {.scratch = scratch, .diags = &diags};

        lq_arena_init(&arena);
        lq_diags_init(&diags, &arena);
        begin_cleanup(&farewell);
        if (farewell.status == LQ_OK && scratch->given) {
            empty(&farewell);
        } else if (farewell.status == LQ_OK) {
            take_away(&farewell, NULL, "");
        }
        lq_management_close(farewell.management);
        status = lq_arena_status(&arena, farewell.status);
        if (status != LQ_OK && i + 1 == TRIES) {
            (void)lq_error(scratch->diags, NULL,
                           "virtual host '%s' is left %s: %s", scratch->name,
                           scratch->given ? "in use" : "behind",
                           diags.items.count > 0 ? lq_diags_at(&diags, 0)->text
                                                 : "out of memory");
        }
        lq_arena_free(&arena);
    }
    return status == LQ_NOMEM ? LQ_LOST : status;
}
