#include "core/model/own.h"

#include "core/base/text.h"
#include "core/model/names.h"

#include <string.h>

const struct lq_own_exchange *lq_own_exchange_at(const struct lq_own *own,
                                                 size_t index)
{
    return lq_array_pointer(&own->exchanges, index);
}

const struct lq_own_exchange *lq_own_exchange(const struct lq_own *own,
                                              const char *name)
{
    const struct lq_own_exchange *const found =
        lq_map_get(&own->exchange_index, name);

    return lq_own_is(found, LQ_OWN_NOT_DECLARED) ? NULL : found;
}

bool lq_own_has_exchange(const struct lq_own *own, const char *name)
{
    return lq_map_get(&own->exchange_index, name) != NULL;
}

bool lq_own_is_private(const struct lq_own_exchange *exchange)
{
    return lq_own_is(exchange, LQ_OWN_PLANNED) &&
           !lq_own_is(exchange, LQ_OWN_MAIN) &&
           (lq_own_is(exchange, LQ_OWN_RETRY) ||
            lq_own_is(exchange, LQ_OWN_DEAD_LETTER));
}

const struct lq_binding *lq_own_binding_to(const struct lq_own *own,
                                           const char *queue)
{
    return lq_map_get(&own->bindings, queue);
}

/* Joins two texts so that no other two give the same: no name has hex FF. */
static const char *pair(const struct lq_own *own, const char *source,
                        const char *key)
{
    char *const text =
        lq_alloc(own->arena, strlen(source) + strlen(key) + sizeof("\xff"));

    /* printf would take much of the time of the index */
    if (text) {
        (void)stpcpy(stpcpy(stpcpy(text, source), "\xff"), key);
    }
    return text ? text : "";
}

const struct lq_binding *lq_own_binding_of(const struct lq_own *own,
                                           const char *source, const char *key)
{
    return lq_map_get(&own->keys, pair(own, source, key));
}

enum lq_own_entry lq_own_entry(const struct lq_own *own, const char *name,
                               size_t length, const struct lq_logical **logical)
{
    *logical = lq_map_get(&own->entries, lq_strndup(own->arena, name, length));
    if (!*logical) {
        return LQ_OWN_NOT_HERE;
    }
    return lq_owner(*logical) == LQ_EXTERNAL ? LQ_OWN_EXTERNAL : LQ_OWN_ENTRY;
}

/* The exchange with this name, added if it is new; NULL when out of memory. */
static struct lq_own_exchange *take(struct lq_own *own, const char *name)
{
    struct lq_own_exchange *item = lq_map_get(&own->exchange_index, name);

    if (!item && (item = lq_alloc(own->arena, sizeof(*item)))) {
        item->name = name;
        lq_array_add(&own->exchanges, &item, own->arena);
        (void)lq_map_keep(&own->exchange_index, name, item);
    }
    return item;
}

/* Adds a use to an exchange of an entry. */
static void add_use(struct lq_own *own, const char *name, enum lq_own_use use,
                    const char *main)
{
    struct lq_own_exchange *const item = take(own, name);

    if (item) {
        item->uses |= (unsigned)use;
        item->main = main ? main : item->main;
    }
}

/* Adds a name derived from an entry's exchange_name, planned or not. */
static void derive(struct lq_own *own, const struct lq_logical *logical,
                   const char *suffix, enum lq_own_use use)
{
    const char *const root = logical->entry->exchange_name;
    struct lq_own_exchange *const item =
        take(own, lq_name_join(own->arena, root, suffix));

    if (!item || (item->uses != 0 && use != LQ_OWN_DEAD_LETTER)) {
        return; /* it is there already, or planned for something else */
    }
    if (item->uses == 0) {
        item->logical = logical;
    }
    item->uses |= (unsigned)use;
    item->main = root;
}

/* Planned exchanges first, so that no derived name takes the place of one. */
static void add_exchanges(struct lq_own *own)
{
    const struct lq_topology *const plan = own->plan;

    for (size_t i = 0; i < plan->exchange_count; ++i) {
        const struct lq_exchange *const exchange = &plan->exchanges[i];
        struct lq_own_exchange *const item = take(own, exchange->name);

        if (item) {
            item->uses =
                LQ_OWN_PLANNED |
                (exchange->ownership == LQ_EXTERNAL ? LQ_OWN_NOT_DECLARED : 0);
            item->logical = exchange->logical;
        }
    }
    for (size_t i = 0; i < plan->logical_count; ++i) {
        const struct lq_logical *const logical = &plan->logicals[i];
        const char *const main = logical->entry->exchange_name;

        if (lq_owner(logical) != LQ_EXTERNAL) {
            add_use(own, main, LQ_OWN_MAIN, NULL);
        }
        if (lq_owner(logical) != LQ_EXTERNAL && logical->retry_exchange) {
            add_use(own, logical->retry_exchange, LQ_OWN_RETRY, main);
        }
    }
    for (size_t i = 0; i < plan->logical_count; ++i) {
        const struct lq_logical *const logical = &plan->logicals[i];

        if (lq_owner(logical) != LQ_EXTERNAL) {
            derive(own, logical, LQ_RETRY_EXCHANGE_SUFFIX, LQ_OWN_RETRY);
            derive(own, logical, LQ_DEAD_LETTER_EXCHANGE_SUFFIX,
                   LQ_OWN_DEAD_LETTER);
            derive(own, logical, LQ_V1_RETRY_SUFFIX, LQ_OWN_V1);
            derive(own, logical, LQ_V1_DEAD_LETTER_EXCHANGE_SUFFIX, LQ_OWN_V1);
        }
    }
}

enum lq_status lq_own_init(struct lq_own *own, const struct lq_topology *plan,
                           struct lq_arena *arena)
{
    *own = (struct lq_own){.plan = plan, .arena = arena};
    lq_array_init(&own->exchanges, sizeof(void *));
    lq_map_init(&own->exchange_index, arena);
    lq_map_init(&own->bindings, arena);
    lq_map_init(&own->keys, arena);
    lq_map_init(&own->entries, arena);
    add_exchanges(own);
    for (size_t i = 0; i < plan->logical_count; ++i) {
        (void)lq_map_keep(&own->entries, plan->logicals[i].entry->name,
                          &plan->logicals[i]);
    }
    for (size_t i = 0; i < plan->binding_count; ++i) {
        const struct lq_binding *const binding = &plan->bindings[i];

        (void)lq_map_keep(&own->bindings, binding->destination, binding);
        if (binding->ownership != LQ_EXTERNAL) {
            (void)lq_map_keep(&own->keys,
                              pair(own, binding->source, binding->routing_key),
                              binding);
        }
    }
    return lq_arena_status(arena, LQ_OK);
}
