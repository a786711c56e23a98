/*
 * Imports seeded topologies, and compares their routes and limits with those
 * that the written file leaves on the broker.
 */

#include "commands/api/session.h"
#include "compare/import/import.h"
#include "core/base/text.h"
#include "core/policy/transition.h"
#include "core/routing/follow.h"
#include "core/routing/keys.h"

#include <setjmp.h>
#include <stdarg.h>
#include <string.h>

#include <cmocka.h>

#define SEEDS 1500
#define ARGUMENTS_MOST 8

#define PICK(world, items) ((items)[draw((world), LQ_COUNT_OF(items))])

static const char *const services[] = {"orders", "mail", "orders.direct",
                                       "jobs"};
static const char *const keys[] = {"created", "paid",   "order.paid",
                                   "orders",  "cancel", ""};
/* Some have the name of a queue. Each may be missing. */
static const char *const exchanges[] = {"shop", "events", "orders", "mail"};

struct world {
    uint64_t seed;
    struct lq_arena *arena;
    struct lq_live live;
    bool shows_consumers;
    struct lq_map consumed; /* the truth, whatever `live` shows */
    size_t candidates;      /* work queues with retries or dead letters */
    const char *text;       /* that import has written */
};

static unsigned draw(struct world *world, size_t count)
{
    world->seed = world->seed * UINT64_C(6364136223846793005) +
                  UINT64_C(1442695040888963407);
    return (unsigned)((world->seed >> 33U) % count);
}

static bool one_in(struct world *world, size_t count)
{
    return draw(world, count) == 0;
}

static struct lq_live_arguments no_arguments(const struct world *world)
{
    return (struct lq_live_arguments){
        lq_alloc_array(world->arena, ARGUMENTS_MOST,
                       sizeof(struct lq_live_argument)),
        0, true};
}

static void set_text(struct lq_live_arguments *arguments, const char *key,
                     const char *text)
{
    arguments->items[arguments->count++] =
        (struct lq_live_argument){key, LQ_LIVE_STRING, text, 0};
    lq_live_order(arguments);
}

static void set_number(const struct world *world,
                       struct lq_live_arguments *arguments, const char *key,
                       unsigned number)
{
    arguments->items[arguments->count++] = (struct lq_live_argument){
        key, LQ_LIVE_INTEGER, lq_format(world->arena, "%u", number), number};
    lq_live_order(arguments);
}

static struct lq_live_exchange *add_exchange(struct world *world,
                                             const char *name, const char *type)
{
    const struct lq_live_exchange item = {.name = name,
                                          .type = type,
                                          .durable = LQ_LIVE_YES,
                                          .auto_delete = LQ_LIVE_NO,
                                          .internal = LQ_LIVE_NO,
                                          .arguments = no_arguments(world)};
    struct lq_live_exchange *const exchange =
        lq_clone(world->arena, &item, sizeof(item));

    assert_int_equal(lq_live_add_exchange(&world->live, exchange), LQ_OK);
    return exchange;
}

/* Binds a queue or an exchange, unless the source is missing. */
static void add_binding(struct world *world, const char *source,
                        const char *key, const char *target, bool to_exchange)
{
    const struct lq_live_exchange *const exchange =
        lq_live_exchange(&world->live, source);
    struct lq_live_binding item = {.source = source,
                                   .destination = target,
                                   .to_exchange = to_exchange,
                                   .routing_key = key,
                                   .arguments = no_arguments(world)};

    if (!exchange) {
        return;
    }
    if (lq_str_equal(exchange->type, "headers") && one_in(world, 2)) {
        set_text(&item.arguments, "kind", key);
    }
    if (lq_str_equal(exchange->type, "topic") && one_in(world, 3)) {
        item.routing_key = one_in(world, 2) ? "#" : "order.*";
    }
    assert_int_equal(
        lq_live_add_binding(&world->live,
                            lq_clone(world->arena, &item, sizeof(item))),
        LQ_OK);
}

static struct lq_live_queue *add_queue(struct world *world, const char *stem,
                                       const char *suffix)
{
    const struct lq_live_queue item = {
        .name = lq_format(world->arena, "%s%s", stem, suffix),
        .type = "classic",
        .durable = LQ_LIVE_YES,
        .auto_delete = LQ_LIVE_NO,
        .exclusive = LQ_LIVE_NO,
        .counted = world->shows_consumers,
        .arguments = no_arguments(world)};
    struct lq_live_queue *const queue =
        lq_clone(world->arena, &item, sizeof(item));

    assert_int_equal(lq_live_add_queue(&world->live, queue), LQ_OK);
    if (one_in(world, 4)) {
        set_number(world, &queue->arguments, "x-max-length",
                   1 + draw(world, 1000000));
        set_text(&queue->arguments, "x-overflow",
                 one_in(world, 4) ? "drop-head" : "reject-publish");
    }
    return queue;
}

static void consume(struct world *world, struct lq_live_queue *queue,
                    bool is_absent)
{
    lq_map_keep(&world->consumed, queue->name, queue);
    queue->consumers = world->shows_consumers && !is_absent;
}

/* Sets a number by an argument, or by the queue's only policy. */
static void set_ttl(struct world *world, struct lq_live_queue *queue,
                    unsigned millis)
{
    struct lq_live_policy policy = {
        .name = queue->name,
        .pattern = lq_format(world->arena, "^%s$", queue->name),
        .scope = LQ_LIVE_QUEUES,
        .definition = no_arguments(world)};

    if (!one_in(world, 4)) {
        set_number(world, &queue->arguments, "x-message-ttl", millis);
        return;
    }
    set_number(world, &policy.definition, "message-ttl", millis);
    assert_int_equal(
        lq_live_add_policy(&world->live, &world->live.policies,
                           lq_clone(world->arena, &policy, sizeof(policy))),
        LQ_OK);
}

/* Lets `from` dead-letter into `to`: by name, or by an exchange of its own. */
static void lead(struct world *world, struct lq_live_queue *from,
                 const struct lq_live_queue *to)
{
    const char *const exchange =
        one_in(world, 2) ? ""
                         : lq_format(world->arena, "%s.%s", from->name,
                                     one_in(world, 2) ? "dlx" : "next");

    if (*exchange) {
        add_exchange(world, exchange, one_in(world, 2) ? "direct" : "fanout");
        add_binding(world, exchange, to->name, to->name, false);
    }
    set_text(&from->arguments, "x-dead-letter-exchange", exchange);
    set_text(&from->arguments, "x-dead-letter-routing-key", to->name);
}

static void subscribe(struct world *world, const struct lq_live_queue *queue)
{
    for (unsigned i = draw(world, 4); i > 0; --i) {
        const char *const exchange = PICK(world, exchanges);

        add_binding(world, exchange, PICK(world, keys), queue->name, false);
    }
}

static struct lq_live_queue *add_delay(struct world *world,
                                       const struct lq_live_queue *work,
                                       const char *suffix, unsigned millis)
{
    struct lq_live_queue *const delay = add_queue(world, work->name, suffix);
    const struct lq_live_binding *const way =
        lq_live_bindings_to(&world->live, work->name);

    set_ttl(world, delay, millis);
    if (!way || one_in(world, 3)) {
        lead(world, delay, work);
        return delay;
    }
    set_text(&delay->arguments, "x-dead-letter-exchange", way->source);
    if (one_in(world, 2)) {
        set_text(&delay->arguments, "x-dead-letter-routing-key",
                 way->routing_key);
    }
    return delay;
}

/* A queue without a consumer, whose messages expire into `work`. */
static void add_timer(struct world *world, const struct lq_live_queue *work)
{
    static const char *const suffixes[] = {".unpaid",  ".timeout", ".pending",
                                           ".expiry",  ".timer",   ".wait",
                                           ".reserved"};
    struct lq_live_queue *const timer =
        add_queue(world, lq_format(world->arena, "new-%s", work->name),
                  PICK(world, suffixes));

    /* otherwise each message brings its own */
    if (!one_in(world, 3)) {
        set_ttl(world, timer, 60000);
    }
    subscribe(world, timer);
    lead(world, timer, work);
}

static void add_service(struct world *world, const char *name)
{
    static const char *const delays[] = {".retry", ".wait", ".5s", "-later"};
    static const char *const stores[] = {".dlq", ".dead", "_error", ".attic"};
    struct lq_live_queue *const work = add_queue(world, name, "");
    const unsigned kind = draw(world, 6);

    consume(world, work, one_in(world, 5));
    subscribe(world, work);
    if (one_in(world, 4)) {
        set_ttl(world, work, 3600000);
    }
    if (kind < 3) {
        const char *const suffix = PICK(world, stores);
        struct lq_live_queue *const store = add_queue(world, name, suffix);

        /* no reading tells the absent consumer of such a queue */
        if (world->shows_consumers && one_in(world, 4)) {
            consume(world, store, false);
        }
        lead(world, work, store);
    }
    if (kind >= 2 && kind < 5) {
        const struct lq_live_queue *const delay =
            add_delay(world, work, PICK(world, delays), 5000);

        if (kind > 2) {
            lead(world, work, delay);
        }
        if (one_in(world, 2)) {
            add_delay(world, work, ".retry.10s", 10000);
        }
    }
    if (kind == 5 || one_in(world, 6)) {
        add_timer(world, work);
    }
    world->candidates += kind < 5;
}

static void generate(struct world *world)
{
    static const char *const types[] = {"direct", "direct", "direct",
                                        "topic",  "fanout", "headers"};

    lq_live_init(&world->live, "/", world->arena);
    world->live.source = "seed";
    world->live.parts = ~0U;
    world->shows_consumers = one_in(world, 2);
    for (size_t i = 0; i < LQ_COUNT_OF(exchanges); ++i) {
        if (i > 0 && one_in(world, 3)) {
            continue;
        }
        struct lq_live_exchange *const exchange =
            add_exchange(world, exchanges[i], PICK(world, types));
        if (one_in(world, 4)) {
            set_text(&exchange->arguments, "alternate-exchange",
                     PICK(world, exchanges));
        }
    }
    for (size_t i = 1; i < LQ_COUNT_OF(exchanges); ++i) {
        if (lq_live_exchange(&world->live, exchanges[i]) && one_in(world, 3)) {
            add_binding(world, exchanges[i - 1], PICK(world, keys),
                        exchanges[i], true);
        }
    }
    for (size_t i = draw(world, 3); i < LQ_COUNT_OF(services); ++i) {
        add_service(world, services[i]);
    }
    struct lq_live_queue *const neighbour = add_queue(world, "refunds", "");
    consume(world, neighbour, false);
    subscribe(world, neighbour);
}

/* A broker before and after the deployment of what import has written. */
struct trial {
    struct world *world;
    uint64_t seed;
    const struct lq_topology *entries;
    struct lq_queue_graph before;
    struct lq_queue_graph after;
};

static void expect_same(const struct trial *trial, const char *what,
                        const char *before, const char *after)
{
    if (!lq_str_equal(before, after)) {
        fail_msg("seed %u: %s reaches%s, and then%s\n%s", (unsigned)trial->seed,
                 what, before, after, trial->world->text);
    }
}

static const char *reached(const struct lq_queue_graph *graph,
                           const char *exchange, const char *key)
{
    const struct lq_routing routing =
        lq_router_route_fully(graph->router, exchange, LQ_EXACT_KEY(key));
    const char *text = "";

    for (size_t i = 0; i < routing.count; ++i) {
        text = lq_format(graph->arena, "%s '%s'%s", text,
                         routing.items[i].queue->name,
                         routing.items[i].certain ? "" : "?");
    }
    return text;
}

static void check_publish(const struct trial *trial, const char *exchange,
                          const char *key)
{
    expect_same(trial,
                lq_format(trial->world->arena, "'%s' with '%s'", exchange, key),
                reached(&trial->before, exchange, key),
                reached(&trial->after, exchange, key));
}

static void check_publishes(const struct trial *trial)
{
    const struct lq_live *const live = trial->before.live;

    for (size_t i = 0; i <= live->exchanges.count; ++i) {
        const char *const name =
            i > 0 ? lq_live_exchange_at(live, i - 1)->name : "";

        for (size_t k = 0; k < LQ_COUNT_OF(keys); ++k) {
            check_publish(trial, name, keys[k]);
        }
        for (size_t k = 0; k < live->queues.count; ++k) {
            check_publish(trial, name, lq_live_queue_at(live, k)->name);
        }
    }
}

static void check_retries(const struct trial *trial)
{
    for (size_t i = 0; i < trial->entries->logical_count; ++i) {
        const struct lq_entry *const entry = trial->entries->logicals[i].entry;

        expect_same(
            trial, "a retry",
            lq_format(trial->world->arena, " '%s'", entry->name),
            reached(&trial->after, entry->exchange_name, entry->routing_key));
    }
}

/* The consumers that a walk may end at. A walk takes no argument for this. */
static const struct lq_map *consumed;

static bool expires_unread(const struct lq_queue_node *node)
{
    return node->ttl >= 0 && !lq_map_get(consumed, node->queue->name);
}

static bool never(const struct lq_queue_node *node)
{
    (void)node;
    return false;
}

/*
 * The other consumers of what expires in a queue. Without a TTL, those that get
 * its rejected messages at once.
 */
static const char *readers(const struct trial *trial,
                           const struct lq_queue_graph *graph, const char *name,
                           struct lq_routing_key key)
{
    const struct lq_queue_node *const start = lq_graph_node(graph, name);
    const struct lq_walk walk = lq_follow(
        graph, start, key, start->ttl < 0 ? never : expires_unread, false);
    const char *text = "";

    for (size_t i = 0; i < trial->before.count; ++i) {
        const char *const other = trial->before.nodes[i].queue->name;

        if (lq_map_get(consumed, other) && !lq_str_equal(other, name) &&
            lq_walk_hop(&walk, lq_graph_node(graph, other))) {
            text = lq_format(graph->arena, "%s '%s'", text, other);
        }
    }
    return text;
}

static void check_dead_letters(const struct trial *trial)
{
    consumed = &trial->world->consumed;
    for (size_t i = 0; i < trial->before.count; ++i) {
        const struct lq_queue_node *const node = &trial->before.nodes[i];
        const char *const name = node->queue->name;
        const struct lq_array all = lq_waiting_keys(&trial->before, node, NULL);
        const struct lq_routing_key *const key = all.items;

        for (size_t k = 0; k < all.count; ++k) {
            expect_same(
                trial,
                lq_format(trial->world->arena, "a dead letter of '%s'", name),
                readers(trial, &trial->before, name, key[k]),
                readers(trial, &trial->after, name, key[k]));
        }
    }
    consumed = NULL;
}

/* A queue of an entry holds as much as the queue whose job it takes. */
static void expect_room(const struct trial *trial, const char *stem,
                        const char *suffix, uint64_t messages, uint64_t bytes)
{
    const struct lq_queue_node *const node = lq_graph_node(
        &trial->before, lq_format(trial->world->arena, "%s%s", stem, suffix));

    if (node && (messages < lq_min(lq_limits_of(&node->facts).messages,
                                   LQ_UNREACHABLE_BOUND) ||
                 bytes < LQ_UNREACHABLE_BOUND)) {
        fail_msg("seed %u: '%s' holds more than the entry\n%s",
                 (unsigned)trial->seed, node->queue->name, trial->world->text);
    }
}

static void check_bounds(const struct trial *trial)
{
    for (size_t i = 0; i < trial->entries->logical_count; ++i) {
        const struct lq_entry *const entry = trial->entries->logicals[i].entry;
        const struct lq_queue_node *const node =
            lq_graph_node(&trial->before, entry->name);

        expect_room(trial, entry->name, "", entry->main_max_messages,
                    entry->main_max_bytes);
        for (const struct lq_queue_edge *at = node->in; at; at = at->next_in) {
            if (at->from->purpose == LQ_PURPOSE_WAITING &&
                lq_has_prefix(at->from->queue->name, entry->name) &&
                !strstr(at->from->queue->name, ".direct") && at->from->key) {
                expect_room(trial, at->from->queue->name, "",
                            entry->retry_bucket_max_messages,
                            entry->retry_bucket_max_bytes);
            }
        }
        for (const struct lq_queue_edge *at = node->out; at;
             at = at->next_out) {
            if (at->to->purpose == LQ_PURPOSE_DLQ) {
                expect_room(trial, at->to->queue->name, "",
                            entry->dead_letter_max_messages,
                            entry->dead_letter_max_bytes);
            }
        }
    }
}

/* Returns the number of entries. */
static size_t play(struct trial *trial, void (*check)(const struct trial *))
{
    struct world *const world = trial->world;
    struct lq_import import;
    struct lq_live after;

    assert_int_equal(lq_import_find(&world->live, world->arena, &import),
                     LQ_OK);
    if (import.entries.count == import.obstacles) {
        return 0;
    }
    struct lilyq *const run = lilyq_new();
    world->text = lq_import_text(&import);
    if (lilyq_load_text(run, "imported", world->text, strlen(world->text),
                        LILYQ_INPUT_INI) != LILYQ_OK ||
        lilyq_plan(run) != LILYQ_OK) {
        fail_msg("seed %u: no plan of\n%s", (unsigned)trial->seed, world->text);
    }
    trial->entries = lq_session_entries(run);
    assert_int_equal(lq_live_as_planned(run->wanted.first.plan, &world->live,
                                        world->arena, &after),
                     LQ_OK);
    assert_int_equal(
        lq_queue_graph_build(&world->live, world->arena, &trial->before),
        LQ_OK);
    assert_int_equal(lq_queue_graph_build(&after, world->arena, &trial->after),
                     LQ_OK);
    check(trial);
    lilyq_free(run);
    return import.entries.count - import.obstacles;
}

static void play_all(void (*check)(const struct trial *))
{
    size_t candidates = 0;
    size_t entries = 0;

    for (uint64_t seed = 1; seed <= SEEDS; ++seed) {
        struct lq_arena arena;
        struct world world = {
            .seed = seed, .arena = &arena, .consumed.arena = &arena};

        lq_arena_init(&arena);
        generate(&world);
        entries += play(&(struct trial){.world = &world, .seed = seed}, check);
        candidates += world.candidates;
        lq_arena_free(&arena);
    }
    /* to write no entry would pass every check */
    assert_in_range(100 * entries / candidates, 60, 200);
}

static void a_publish_reaches_the_same_queues(void **state)
{
    (void)state;
    play_all(check_publishes);
}

static void a_retry_reaches_only_its_queue(void **state)
{
    (void)state;
    play_all(check_retries);
}

static void a_dead_letter_reaches_the_same_consumers(void **state)
{
    (void)state;
    play_all(check_dead_letters);
}

static void no_bound_is_tighter(void **state)
{
    (void)state;
    play_all(check_bounds);
}

int main(void)
{
    static const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_publish_reaches_the_same_queues),
        cmocka_unit_test(a_retry_reaches_only_its_queue),
        cmocka_unit_test(a_dead_letter_reaches_the_same_consumers),
        cmocka_unit_test(no_bound_is_tighter),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
