/* Which retries reach another team, and which exchange types keep its messages
 * from it. */
#include "compare/findings/neighbours.h"

#include "change/loss/neighbours.h"
#include "change/prune/neighbours.h"

#include "../policy/policy_fixture.h"
#include "deployment.h"

#define MAIL "entry:mail>paid>1"
#define LEDGER "queue:ledger bind:events>paid>ledger"

static struct lq_live live_of(const struct deployment *it,
                              struct fixture *fixture)
{
    const struct lilyq_definitions export = export_of(it, &fixture->arena);
    struct lq_live live;

    assert_int_equal(lq_live_from_definitions(&export, &fixture->diags, &live),
                     LQ_OK);
    return live;
}

static void tells_whether_a_queue_is_a_neighbour(void **state)
{
    static const struct {
        struct deployment deployment;
        bool is_neighbour;
    } rows[] = {
        {{.files = LEDGER}, false},
        {{"bind:events>paid>ledger", .unlisted = LEDGER}, true},
        {{"owner:shop queue:mail", .listed = LEDGER}, false},
        {{"owner:shop queue:mail", .listed = LEDGER, .of_other = LEDGER}, true},
    };
    struct fixture *const fixture = *state;

    for (size_t i = 0; i < COUNT(rows); ++i) {
        const struct deployment *const it = &rows[i].deployment;
        const struct lq_live live = live_of(it, fixture);
        const struct lq_map others = lq_neighbour_queues(
            input_of(it, &fixture->arena)->first.all, &live);

        if ((lq_map_get(&others, "ledger") != NULL) != rows[i].is_neighbour) {
            fail_msg("row %zu", i);
        }
    }
}

static void takes_no_external_entry_for_a_neighbour(void **state)
{
    struct fixture *const fixture = *state;
    const struct lq_live live =
        live_of(&(struct deployment){.files = MAIL}, fixture);
    struct lq_topology plan = *plan_of(&fixture->arena, MAIL);
    struct lq_queue *const queues = lq_clone(
        &fixture->arena, plan.queues, plan.queue_count * sizeof(*queues));

    for (size_t i = 0; i < plan.queue_count; ++i) {
        queues[i].ownership = LQ_EXTERNAL;
    }
    plan.queues = queues;
    assert_int_equal(lq_neighbour_queues(&plan, &live).count, 0);
}

static void finds_the_retries_that_two_teams_get(void **state)
{
    static const struct {
        struct deployment deployment;
        size_t count;
    } rows[] = {
        {{MAIL, .unlisted = LEDGER}, 1},
        {{MAIL, .of_other = "entry:ledger>paid"}, 1},
        {{"entry:ledger>paid", .unlisted = MAIL}, 1},
        {{LEDGER, .unlisted = MAIL}, 1},
        {{"owner:shop forget:ledger " MAIL, .listed = LEDGER}, 1},
        {{"entry:mail>paid", .unlisted = "entry:ledger>paid"}, 0},
        {{MAIL, .unlisted = "entry:ledger>booked>1"}, 0},
        {{"entry:bill", .unlisted = MAIL " " LEDGER}, 0},
        {{"owner:shop " MAIL, .listed = LEDGER}, 0},
        {{"retire:ledger " MAIL, .unlisted = LEDGER}, 0},
        {{MAIL, .unlisted = "exclusive:dev bind:events>paid>dev"}, 0},
    };
    struct fixture *const fixture = *state;

    for (size_t i = 0; i < COUNT(rows); ++i) {
        const struct deployment *const it = &rows[i].deployment;
        const struct lq_live live = live_of(it, fixture);

        if (lq_shared_keys(input_of(it, &fixture->arena)->first.all, &live)
                .count != rows[i].count) {
            fail_msg("row %zu", i);
        }
    }
}

static void refuses_a_type_under_which_a_neighbour_gets_less(void **state)
{
    static const struct {
        const char *former;
        const char *type;
        const char *key;
        bool internal;
        bool is_refused;
    } rows[] = {
        {"topic", "direct", "#", false, true},
        {"topic", "direct", "a.*", false, true},
        {"topic", "direct", "a*", false, false},
        {"direct", "topic", "a.*", false, false},
        {"fanout", "direct", "", false, true},
        {"fanout", "direct", "#", false, true},
        {"fanout", "direct", "a", false, true},
        {"fanout", "topic", "a.*", true, true},
        {"fanout", "topic", "", false, true},
        {"fanout", "topic", "a.*", false, false},
        {"fanout", "topic", "#", false, false},
        {"headers", "topic", "", false, true},
        {"headers", "topic", "a.*", false, false},
        {"topic", "fanout", "a", false, false},
        {"topic", "headers", "a", false, false},
        {"topic", "topic", "#", false, false},
        {"topic", "topic", "#", true, true},
    };
    struct fixture *const fixture = *state;
    struct lq_arena *const arena = &fixture->arena;

    for (size_t i = 0; i < COUNT(rows); ++i) {
        const char *const ledger =
            lq_format(arena, "queue:ledger bind:events>%s>ledger", rows[i].key);
        const struct deployment broker = {.files = ledger};
        const struct lq_live before = live_of(&broker, fixture);
        const struct lq_live after = live_of(&broker, fixture);
        struct lq_live_exchange *const old =
            lq_map_get(&before.exchange_index, "events");
        struct lq_live_exchange *const new =
            lq_map_get(&after.exchange_index, "events");
        const struct lq_topology *const with = plan_of(arena, ledger);
        const struct lq_topology *const without = plan_of(arena, "queue:mail");
        struct lq_diags *const diags = &fixture->diags;

        old->type = rows[i].former;
        new->type = rows[i].type;
        new->internal = rows[i].internal ? LQ_LIVE_YES : LQ_LIVE_NO;
        assert_false(lq_refuse_lost_routes(with, NULL, &before, &after, diags));
        assert_false(
            lq_refuse_lost_routes(without, with, &before, &after, diags));
        if (lq_refuse_lost_routes(without, NULL, &before, &after, diags) !=
            rows[i].is_refused) {
            fail_msg("row %zu", i);
        }
        lq_diags_init(&fixture->diags, arena);
    }
}

#define BOUND(key) "queue:ledger bind:events>" key ">ledger "
#define RELAYED(key) "exchange:relay feed:events>" key ">relay "
#define SHOP "owner:shop exchange:events queue:mail "
#define PAID "bind:events>paid>mail"

static void judges_a_fanout_exchange_that_becomes_a_topic_exchange(void **state)
{
    enum outcome { SILENT, WARNED, REFUSED };
    static const struct {
        struct deployment deployment;
        enum outcome outcome;
    } rows[] = {
        /* a second binding brings every message */
        {{SHOP, .unlisted = BOUND("") BOUND("#")}, SILENT},
        {{SHOP, .unlisted = RELAYED("") RELAYED("#")}, SILENT},
        {{SHOP, .unlisted = BOUND("") BOUND("#.#")}, SILENT},
        {{SHOP, .unlisted = BOUND("") BOUND("a.#")}, REFUSED},
        {{SHOP, .unlisted = BOUND("") RELAYED("#")}, REFUSED},
        {{SHOP, "bind:events>#>ledger", .unlisted = BOUND("")}, REFUSED},
        /* the files' own key is on the broker, as in a revert */
        {{SHOP PAID, .unlisted = BOUND("a")}, WARNED},
        {{SHOP PAID, .unlisted = RELAYED("a")}, WARNED},
        {{SHOP PAID, "bind:events>b>mail", .unlisted = BOUND("a")}, WARNED},
        /* a key that says nothing, unless the files keep such a key too */
        {{SHOP PAID, .of_other = BOUND("ledger")}, REFUSED},
        {{SHOP PAID, .of_other = BOUND("all")}, REFUSED},
        {{SHOP PAID, .of_other = BOUND("*")}, REFUSED},
        {{SHOP PAID, .of_other = BOUND("")}, REFUSED},
        {{SHOP "bind:events>mail>mail", .unlisted = BOUND("ledger")}, WARNED},
        /* an empty key shows that the exchange was meant to ignore keys */
        {{SHOP PAID, .listed = "bind:events>>mail", .of_other = BOUND("a")},
         REFUSED},
        /* the files bind nothing */
        {{SHOP, .unlisted = BOUND("a")}, REFUSED},
        {{SHOP, .unlisted = BOUND("a") RELAYED("a")}, REFUSED},
        {{SHOP, .unlisted = BOUND("a") RELAYED("b")}, WARNED},
        {{SHOP, .unlisted = BOUND("a.*")}, WARNED},
        /* the files' own key is new, or empty */
        {{SHOP, PAID, .unlisted = "entry:ledger"}, WARNED},
        {{SHOP, PAID, .listed = "", .of_other = BOUND("a")}, REFUSED},
        {{SHOP, PAID, .of_other = BOUND("a")}, REFUSED},
        {{SHOP, PAID, .listed = "", .unlisted = BOUND("a")}, REFUSED},
        {{SHOP "bind:events>>mail", .unlisted = BOUND("a")}, REFUSED},
    };
    struct fixture *const fixture = *state;
    struct lq_arena *const arena = &fixture->arena;

    for (size_t i = 0; i < COUNT(rows); ++i) {
        struct deployment it = rows[i].deployment;
        const struct lq_topology *const plan = input_of(&it, arena)->first.all;
        const struct lq_live before = live_of(&it, fixture);

        it.files =
            lq_format(arena, "%s %s", it.files, it.missing ? it.missing : "");
        const struct lq_live after = live_of(&it, fixture);
        struct lq_live_exchange *const old =
            lq_map_get(&before.exchange_index, "events");
        struct lq_live_exchange *const new =
            lq_map_get(&after.exchange_index, "events");
        struct lq_diags diags;

        old->type = "fanout";
        new->type = "topic";
        lq_diags_init(&diags, arena);
        if (lq_refuse_lost_routes(plan, NULL, &before, &after, &diags) !=
                (rows[i].outcome == REFUSED) ||
            (diags.items.count == 0) != (rows[i].outcome == SILENT)) {
            fail_msg("row %zu", i);
        }
    }
}

/* A broker on which a policy gives 'events' the alternate exchange 'rest'.
 * `rival` defines a policy of equal priority, unless it is NULL. */
static struct lq_live live_with_tie(struct fixture *fixture, const char *name,
                                    const char *rival)
{
    struct lq_live live = live_of(
        &(struct deployment){
            .files = "exchange:events queue:ledger bind:rest>a>ledger"},
        fixture);

    add_policy(&live, "m ^events$", 0, "alternate-exchange=rest")->scope =
        LQ_LIVE_EXCHANGES;
    if (rival) {
        add_policy(&live, lq_format(live.arena, "%s ^events$", name), 0, rival)
            ->scope = LQ_LIVE_EXCHANGES;
    }
    return live;
}

static void refuses_a_new_tie_that_may_take_an_alternate_away(void **state)
{
    static const struct {
        const char *name; /* of the rival policy */
        const char *former;
        const char *later;
        bool is_refused;
    } rows[] = {
        {"a", NULL, "max-length=1", true},
        {"z", NULL, "max-length=1", true},
        {"z", NULL, "alternate-exchange=other", true},
        {"z", NULL, "alternate-exchange=rest", false},
        {"a", "max-length=1", "max-length=2", false},
        {"z", "max-length=1", "max-length=2", false},
    };
    struct fixture *const fixture = *state;
    struct lq_arena *const arena = &fixture->arena;

    for (size_t i = 0; i < COUNT(rows); ++i) {
        const struct lq_live before =
            live_with_tie(fixture, rows[i].name, rows[i].former);
        const struct lq_live after =
            live_with_tie(fixture, rows[i].name, rows[i].later);

        if (lq_refuse_lost_routes(plan_of(arena, "queue:mail"), NULL, &before,
                                  &after,
                                  &fixture->diags) != rows[i].is_refused) {
            fail_msg("row %zu", i);
        }
        lq_diags_init(&fixture->diags, arena);
    }
}

/* A broker with these objects, whose exchange 'events' has that alternate. */
static struct lq_live live_with_alternate(struct fixture *fixture,
                                          const char *words,
                                          const char *const types[2],
                                          const char *alternate)
{
    json_t *const export = json_pack(
        "{s[{sssss{ss}}{ssss}{ssss}]s[]}", "exchanges", "name", "events",
        "type", "direct", "arguments", "alternate-exchange", alternate, "name",
        "old", "type", types[0], "name", "new", "type", types[1], "policies");
    struct lq_live live;

    append(export, "queues", json_pack("{ss}", "name", "ledger"));
    const struct lq_topology *const plan = plan_of(&fixture->arena, words);
    for (size_t i = 0; i < plan->binding_count; ++i) {
        export_binding(export, &plan->bindings[i]);
    }
    const char *const text = text_of(export, &fixture->arena);
    const struct lilyq_definitions file = {"export.json", text, strlen(text),
                                           "/"};

    assert_int_equal(lq_live_from_definitions(&file, &fixture->diags, &live),
                     LQ_OK);
    return live;
}

static void refuses_an_alternate_that_brings_a_neighbour_less(void **state)
{
    static const struct {
        const char *types[2]; /* of the exchanges 'old' and 'new' */
        const char *bindings; /* beside the key 'a' of both exchanges */
        bool is_refused;
    } rows[] = {
        {{"fanout", "direct"}, "", true},
        {{"fanout", "fanout"}, "", false},
        {{"fanout", "topic"}, "bind:new>#>ledger", false},
        {{"direct", "fanout"}, "", false},
        {{"direct", "direct"}, "", false},
        {{"direct", "direct"}, "bind:events>b>ledger", false},
        {{"direct", "direct"}, "bind:old>b>ledger", true},
        {{"topic", "topic"}, "bind:old>b.*>ledger bind:new>b.*>ledger", false},
        {{"topic", "topic"}, "bind:old>b.#>ledger bind:new>b.*>ledger", true},
    };
    struct fixture *const fixture = *state;
    struct lq_arena *const arena = &fixture->arena;

    for (size_t i = 0; i < COUNT(rows); ++i) {
        const char *const words = lq_format(
            arena, "queue:ledger bind:old>a>ledger bind:new>a>ledger %s",
            rows[i].bindings);
        const struct lq_live before =
            live_with_alternate(fixture, words, rows[i].types, "old");
        const struct lq_live after =
            live_with_alternate(fixture, words, rows[i].types, "new");

        if (lq_refuse_lost_routes(plan_of(arena, "queue:mail"), NULL, &before,
                                  &after,
                                  &fixture->diags) != rows[i].is_refused) {
            fail_msg("row %zu", i);
        }
        lq_diags_init(&fixture->diags, arena);
    }
}

/* The router's limit on its work must not hide a neighbour. */
static void finds_a_neighbour_after_many_wide_routes(void **state)
{
    struct fixture *const fixture = *state;
    struct lq_arena *const arena = &fixture->arena;
    const char *own = "queue:mail";

    for (int i = 0; i < 200; ++i) {
        own = lq_format(arena, "%s bind:events>k%d>mail", own, i);
    }
    const struct deployment broker = {own, .unlisted = LEDGER};
    const struct lq_live live = live_of(&broker, fixture);
    const struct lq_prune_case about = {.plan = plan_of(arena, own)};
    const struct lq_live_binding feed = {"amq.topic", "events",
                                         .routing_key = "#"};
    struct lq_queue_graph graph;
    struct lq_neighbour_routes routes = {.about = &about, .graph = &graph};

    assert_int_equal(lq_queue_graph_build(&live, arena, &graph), LQ_OK);
    while (!lq_router_route(graph.router, "events", LQ_ANY_KEY).partial) {
    }
    for (int i = 0; i < 3; ++i) { /* each route adds a little to the limit */
        assert_non_null(lq_neighbour_of_binding(&routes, &feed, LQ_ANY_KEY));
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(tells_whether_a_queue_is_a_neighbour),
        TEST(takes_no_external_entry_for_a_neighbour),
        TEST(finds_the_retries_that_two_teams_get),
        TEST(refuses_a_type_under_which_a_neighbour_gets_less),
        TEST(judges_a_fanout_exchange_that_becomes_a_topic_exchange),
        TEST(refuses_a_new_tie_that_may_take_an_alternate_away),
        TEST(refuses_an_alternate_that_brings_a_neighbour_less),
        TEST(finds_a_neighbour_after_many_wide_routes),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
