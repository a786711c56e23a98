#include "change/steps/closing_keys.h"

#include "change/steps/consumers.h"
#include "change/steps/demand.h"
#include "change/steps/exchange.h"
#include "change/steps/stage.h"
#include "core/base/clock.h"
#include "core/base/sha256.h"
#include "core/base/text.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

/* The beginnings of the keys. A hash stands for a name of any length. */
#define CONNECTION_KEY "lilyq-closes "   /* NAME */
#define CLIENT_KEY "lilyq-client "       /* UNIX_MILLIS HASH */
#define USER_KEY "lilyq-user "           /* NAME, of a client's user */
#define CONSUMERS_KEY "lilyq-consumers " /* COUNT HASH, of a queue */
#define SWITCH_KEY "lilyq-switch "       /* HASH, of each queue of the switch */

#define USER_MOST_BYTES 240 /* that fit into a routing key */

static const char *queue_hash(const char *queue, struct lq_arena *arena)
{
    const struct lq_bytes name = lq_bytes_of(queue);
    char digest[LQ_SHA256_TEXT];

    lq_sha256(&name, 1, digest);
    return lq_format(arena, "%s", digest);
}

static void add_key(struct lq_array *keys, const char *key,
                    struct lq_arena *arena)
{
    lq_array_add(keys, &key, arena);
}

/* The keys to write: const char *. */
static struct lq_array list_keys(const struct lq_stage *stage,
                                 const struct lq_array *closings, bool cancels)
{
    struct lq_arena *const arena = stage->execution->session->diags->arena;
    struct lq_array keys = {.item_size = sizeof(const char *)};
    struct lq_map clients = {.arena = arena};
    struct lq_map users = {.arena = arena};
    const struct lq_steps *const queues = &stage->steps->handover->queues;

    for (size_t i = 0; i < closings->count; ++i) {
        const struct lq_closing *const closing = lq_array_pointer(closings, i);

        if (cancels) {
            add_key(&keys,
                    lq_format(arena, CONNECTION_KEY "%.240s", closing->name),
                    arena);
        }
        if (lq_map_keep(&clients, closing->client, closing) == closing) {
            add_key(&keys,
                    lq_format(arena, CLIENT_KEY "%" PRIu64 " %s",
                              (uint64_t)lq_unix_millis(), closing->client),
                    arena);
        }
        if (strlen(closing->user) <= USER_MOST_BYTES &&
            lq_map_keep(&users, closing->user, closing) == closing) {
            add_key(&keys, lq_format(arena, USER_KEY "%s", closing->user),
                    arena);
        }
    }
    for (size_t i = 0; i < queues->items.count; ++i) {
        add_key(&keys,
                lq_format(arena, SWITCH_KEY "%s",
                          queue_hash(lq_step_at(queues, i)->name, arena)),
                arena);
    }
    /* the trial itself requires one consumer */
    for (size_t i = 0; i < stage->count; ++i) {
        if (lq_run_at(stage, i)->consumers > 1) {
            add_key(&keys,
                    lq_format(arena, CONSUMERS_KEY "%" PRIu64 " %s",
                              lq_run_at(stage, i)->consumers,
                              queue_hash(stage->steps[i].name, arena)),
                    arena);
        }
    }
    return keys;
}

enum lq_status lq_closing_keys_write(const struct lq_stage *stage,
                                     const struct lq_array *closings,
                                     bool cancels)
{
    struct lq_session *const session = stage->execution->session;
    const char *const temporary = stage->steps->partner;
    const struct lq_array keys = list_keys(stage, closings, cancels);
    struct lq_binding *const bindings =
        lq_alloc_array(session->diags->arena, keys.count, sizeof(*bindings));
    struct lq_transfer_exchange exchange;

    lq_queue_run_of(stage->execution, temporary)->has_exchange = true;
    lq_transfer_exchange_init(&exchange, session, temporary);
    for (size_t i = 0; bindings && i < keys.count; ++i) {
        bindings[i] =
            (struct lq_binding){.source = exchange.exchange.name,
                                .destination = temporary,
                                .routing_key = lq_array_pointer(&keys, i)};
    }
    const enum lq_status status =
        bindings ? lq_transfer_exchange_bind(&exchange, lq_bytes_of(""))
                 : LQ_NOMEM;

    return status == LQ_OK ? lq_demand_bindings(session, LQ_BIND_QUEUE,
                                                bindings, keys.count)
                           : status;
}

/* What follows `prefix` in the key of a binding, or NULL for another binding.
 */
static const char *value_of(const struct lq_live_binding *binding,
                            const char *prefix)
{
    return lq_name_is_road(binding->source) &&
                   lq_has_prefix(binding->routing_key, prefix)
               ? binding->routing_key + strlen(prefix)
               : NULL;
}

/* Takes "COUNT HASH" as the former consumers of the queue with that hash. */
static void read_consumers(const struct lq_stage *all, const char *value)
{
    struct lq_arena *const arena = all->execution->session->diags->arena;
    char *rest = NULL;
    const uint64_t count = strtoull(value, &rest, 10);

    for (size_t i = 0; i < all->count && *rest == ' '; ++i) {
        struct lq_queue_run *const run = lq_run_at(all, i);

        if (lq_str_equal(rest + 1, queue_hash(all->steps[i].name, arena))) {
            run->consumers = lq_max(run->consumers, count);
        }
    }
}

void lq_closed_add_user(struct lq_closed *closed, const char *user)
{
    struct lq_array *const users = &closed->users;

    users->item_size = sizeof(user);
    if (lq_word_index(user, users->items, users->count) == users->count) {
        lq_array_add(users, &user, closed->clients.arena);
    }
}

void lq_clients_read(const struct lq_live *live, const char *temporary,
                     struct lq_closed *closed)
{
    for (const struct lq_live_binding *at =
             lq_live_bindings_to(live, temporary);
         at; at = at->next) {
        const char *const user = value_of(at, USER_KEY);
        const char *const value = value_of(at, CLIENT_KEY);
        char *rest = NULL;
        const uint64_t time = value ? strtoull(value, &rest, 10) : 0;

        if (user) {
            lq_closed_add_user(closed, user);
        }
        if (value && *rest == ' ') {
            lq_map_keep(&closed->clients, rest + 1, value);
            closed->earlier_at = closed->earlier_at > 0
                                     ? lq_min(closed->earlier_at, time)
                                     : time;
        }
    }
}

void lq_closing_keys_read(const struct lq_stage *all)
{
    const struct lq_session *const session = all->execution->session;
    struct lq_closed *const closed = &all->steps->handover->closed;
    bool was_missing = false;

    closed->clients.arena = session->diags->arena;
    for (size_t i = 0; i < all->count; ++i) {
        was_missing |= !all->steps[i].replaced->live[LQ_ORIGINAL];
        lq_clients_read(&session->live, all->steps[i].partner, closed);
        for (const struct lq_live_binding *at =
                 lq_live_bindings_to(&session->live, all->steps[i].partner);
             at; at = at->next) {
            const char *const consumers = value_of(at, CONSUMERS_KEY);

            if (consumers) {
                read_consumers(all, consumers);
            }
        }
    }
    closed->may_be_at_work = closed->earlier_at > 0 && !was_missing;
}

struct lq_map lq_switch_keys_read(const struct lq_live *live,
                                  const struct lq_array *replaced,
                                  struct lq_arena *arena)
{
    struct lq_map by_hash = {.arena = arena};
    struct lq_map by_name = {.arena = arena};

    for (size_t i = 0; i < replaced->count; ++i) {
        const struct lq_replaced *const item = lq_array_pointer(replaced, i);
        const char *const temporary = item->planned[LQ_TEMPORARY]->name;

        for (const struct lq_live_binding *at =
                 lq_live_bindings_to(live, temporary);
             at; at = at->next) {
            const char *const hash = value_of(at, SWITCH_KEY);

            if (hash) {
                lq_map_keep(&by_hash, hash, temporary);
            }
        }
    }
    for (size_t i = 0; i < replaced->count && by_hash.count > 0; ++i) {
        const struct lq_replaced *const item = lq_array_pointer(replaced, i);
        const char *const queue = item->planned[LQ_ORIGINAL]->name;
        const char *const holder =
            lq_map_get(&by_hash, queue_hash(queue, arena));

        if (holder) {
            lq_map_keep(&by_name, queue, holder);
        }
    }
    return by_name;
}

enum lq_status lq_cancelled_find(struct lq_session *session,
                                 const char *temporary, struct lq_array *out)
{
    enum lq_status status = LQ_OK;

    for (const struct lq_live_binding *at =
             lq_live_bindings_to(&session->live, temporary);
         at && status == LQ_OK; at = at->next) {
        const char *const name = value_of(at, CONNECTION_KEY);
        json_t *found = NULL;

        if (name) {
            status = lq_connection_find(session, name, 0, &found);
        }
        if (lq_json_text_is(found, "vhost", session->connection.vhost)) {
            lq_array_add(out, &found, session->diags->arena);
        }
    }
    return status;
}
