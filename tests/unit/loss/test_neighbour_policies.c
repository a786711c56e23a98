/* What a change of policies gives to another team's queues, or takes away. */
#include "change/loss/neighbour_limits.h"

#include "compare/findings/overwrites.h"
#include "core/base/text.h"
#include "core/policy/transition.h"
#include "core/state/owners.h"
#include "core/state/planned.h"

#include "loss_fixture.h"

/*
 * A virtual host with policies for all objects, each given as
 * "NAME PATTERN,PRIORITY,DEFINITION;". The name 'op' is an operator policy's.
 */
static struct lq_live vhost_with(const char *policies, struct lq_arena *arena)
{
    struct lq_live live = empty_vhost(arena);

    put_queue(&live, "mine", "classic", "");
    put_queue(&live, "theirs", "classic", "x-max-length=5");
    put_queue(&live, "both", "classic", "");
    put_queue(&live, "unlisted", "quorum", "");
    put_queue(&live, "log", "stream", "");
    put_queue(&live, "reply", "classic", "")->exclusive = LQ_LIVE_YES;
    assert_int_equal(lq_live_add_plain(&live, "events", "topic"), LQ_OK);
    while (policies && *policies) {
        const char *const name = lq_next_part(&policies, ",", arena);
        const double priority =
            strtod(lq_next_part(&policies, ",", arena), NULL);
        struct lq_array *const list = lq_has_prefix(name, "op ")
                                          ? &live.operator_policies
                                          : &live.policies;

        add_policy_to(&live, list, name, priority,
                      lq_next_part(&policies, ";", arena))
            ->scope = LQ_LIVE_ALL;
    }
    return live;
}

static struct lq_topology shop_plan(void)
{
    static struct lq_queue queues[] = {{.name = "mine"}, {.name = "both"}};

    return (struct lq_topology){
        .owner = "shop", .queues = queues, .queue_count = COUNT(queues)};
}

/* Fails unless both are NULL, or `text` contains `part`. */
static void expect(size_t row, const char *text, const char *part)
{
    if (!text != !part || (text && !strstr(text, part))) {
        fail_msg("row %zu: %s", row, text ? text : "nothing");
    }
}

static void warns_of_a_limit_that_newly_reaches_a_neighbour(void **state)
{
    static const char *const rows[][3] = {
        {"", "p .,0,message-ttl=9",
         "policy 'p' will set message-ttl to 9 for queue 'theirs', queue "
         "'unlisted', which"},
        {"", "p mine|both|reply,0,message-ttl=9", NULL},
        {"p mine,0,expires=9", "p mine|theirs,0,expires=9", "expires to 9"},
        {"p theirs,0,expires=9", "p theirs,0,expires=8", "expires to 8"},
        {"p theirs,0,expires=9", "p theirs,0,expires=10", NULL},
        {"p theirs,0,expires=9", "q theirs,1,expires=9", NULL},
        {"", "p theirs,0,max-length=4", "max-length to 4"},
        {"", "p theirs,0,max-length=5", NULL},
        {"", "p log,0,max-length-bytes=4", "queue 'log'"},
        {"p log,0,max-age=1D", "p log,0,max-age=2h", "max-age to 2h"},
        {"p log,0,max-age=2h", "p log,0,max-age=1D", NULL},
        {"", "p .,0,delivery-limit=3", "for queue 'unlisted', which"},
        {"p .,0,delivery-limit=50", "", NULL},
        {"q .,1,a=b", "q .,1,a=b;op theirs,0,expires=9", "operator policy"},
        {"q .,1,a=b", "q .,1,a=b;p .,0,expires=9", NULL},
        {"q .,1,a=b", "q .,1,a=b;p .,1,expires=9", "'p' may set"},
        {"q .,1,a=b;p .,1,expires=9", "p .,1,expires=9;q .,1,a=b", NULL},
        {"q .,1,a=b;p .,1,expires=9", "q .,1,a=b;p .,2,expires=9", "will set"},
        {"q .,1,a=b;p .,0,expires=9", "p .,0,expires=9", "'p' will set"},
    };
    struct fixture *const fixture = *state;
    struct lq_arena *const arena = &fixture->arena;
    const struct lq_topology files = shop_plan();

    for (size_t i = 0; i < COUNT(rows); ++i) {
        const struct lq_live before = vhost_with(rows[i][0], arena);
        const struct lq_live after = vhost_with(rows[i][1], arena);
        struct lq_vhost_change change =
            lq_vhost_change_of(&before, &files, arena);
        struct lq_diags diags;

        lq_diags_init(&diags, arena);
        lq_vhost_change_add(&change, &after);
        lq_warn_neighbour_limits(&change, &diags);
        assert_in_range(diags.items.count, 0, 1);
        expect(i, diags.items.count > 0 ? lq_diags_at(&diags, 0)->text : NULL,
               rows[i][2]);
    }
}

/* Adds harmless policies that tie on the queue "mine". */
static void add_tied(struct lq_live *live, struct lq_array *list, int count)
{
    for (int i = 0; i < count; ++i) {
        add_policy_to(live, list, lq_format(live->arena, "p%d mine", i), 0,
                      lq_format(live->arena, "max-length=%d", 100 + i));
    }
}

static void warns_of_the_winners_that_it_leaves_out(void **state)
{
    enum run { NOTHING, ADDS_HARM, REWRITES_ALL, REPLACES };
    static const struct {
        int policies;
        int operator_policies;
        const char *reported;
        enum run run;
        bool warns;
    } rows[] = {
        {8, 8, NULL, NOTHING, false},     {9, 8, NULL, NOTHING, true},
        {64, 0, NULL, NOTHING, false},    {65, 0, NULL, NOTHING, true},
        {0, 65, NULL, NOTHING, true},     {65, 0, "p7", NOTHING, false},
        {65, 0, "p7", REPLACES, true},    {63, 0, "p7", ADDS_HARM, false},
        {99, 0, "p7", ADDS_HARM, true},   {8, 0, NULL, REWRITES_ALL, false},
        {9, 0, NULL, REWRITES_ALL, true}, {9, 0, "p7", REWRITES_ALL, false},
    };
    struct lq_arena *const arena = &((struct fixture *)*state)->arena;
    const struct lq_topology files = shop_plan();

    for (size_t i = 0; i < COUNT(rows); ++i) {
        struct lq_live before = empty_vhost(arena);
        struct lq_live after = empty_vhost(arena);
        struct lq_live_queue *queue = put_queue(&before, "mine", "classic", "");
        struct lq_diags diags;

        queue->messages = 10;
        queue->policy = rows[i].reported;
        add_tied(&before, &before.policies, rows[i].policies);
        add_tied(&before, &before.operator_policies, rows[i].operator_policies);
        if (rows[i].run == REPLACES) {
            queue = lq_clone(arena, queue, sizeof(*queue));
        }
        assert_int_equal(lq_live_add_queue(&after, queue), LQ_OK);
        after.operator_policies = before.operator_policies;
        if (rows[i].run == REWRITES_ALL) {
            add_tied(&after, &after.policies, rows[i].policies);
        } else {
            after.policies = before.policies;
        }
        if (rows[i].run == ADDS_HARM) {
            add_policy(&after, "z mine", 0, "max-length=3")->is_planned = true;
        }
        struct lq_vhost_change change =
            lq_vhost_change_of(&before, &files, arena);

        lq_vhost_change_add(&change, &after);
        assert_int_equal(sum_of(&change), rows[i].run == ADDS_HARM ? 7 : 0);
        lq_diags_init(&diags, arena);
        lq_warn_neighbour_limits(&change, &diags);
        expect(i, diags.items.count > 0 ? lq_diags_at(&diags, 0)->text : NULL,
               rows[i].warns ? "each winner on queue 'mine'" : NULL);
    }
}

static void add_list(struct lq_live *live, const char *owner, const char *lines)
{
    struct lq_owner_list *const list = lq_alloc(live->arena, sizeof(*list));

    list->owner = owner;
    list->lines = lq_line_set_new(live->arena);
    while (lines) {
        lq_line_set_add(&list->lines, lq_next_part(&lines, ",", live->arena));
    }
    live->lists.item_size = sizeof(void *);
    lq_array_add(&live->lists, &list, live->arena);
}

static void refuses_to_take_a_policy_from_another_owner(void **state)
{
    /* SHARED: 'shop' lists policy 'p' too, and so only gets a warning */
    enum run { NEW, SHARED, NO_OWNER };
    static const struct {
        const char *broker;
        const char *files;
        enum run run;
        const char *reason;
    } rows[] = {
        {"p theirs,0,a=b", "p mine,0,a=b", NEW, "owner 'post'"},
        {"p theirs,0,a=b", "p mine,0,a=b", SHARED, "queue 'theirs'"},
        {"q theirs,0,a=b", "q mine,0,a=b", NEW, NULL},
        {"p theirs,0,a=b", "p theirs|mine,0,a=c", NEW, NULL},
        {"p theirs|mine,0,a=b", "p theirs,0,a=b", SHARED, NULL},
        {"p theirs,0,a=b", "p theirs,0,delivery-limit=3", SHARED, "'theirs'"},
        {"p theirs,2,a=b;q .,1,a=c", "p theirs,0,a=b", SHARED, "'theirs'"},
        {"p theirs,2,a=b;q .,1,a=c", "p theirs,1,a=b", SHARED, "'theirs'"},
        {"q .,1,a=c;p theirs,1,a=b", "p mine,1,a=b", SHARED, "'theirs'"},
        {"q .,1,a=c;p theirs,1,a=b", "p theirs,1,a=d", SHARED, NULL},
        {"q .,1,a=c;r .,1,a=e;p theirs,1,a=b", "p mine,1,a=b", SHARED,
         "'theirs'"},
        {"q .,1,a=c;r .,1,a=e;p theirs,1,a=b", "p theirs,1,a=d", SHARED, NULL},
        {"p theirs,0,a=b;q .,1,a=c", "p mine,0,a=b", SHARED, NULL},
        {"p theirs,0,a=b", "p mine,0,a=b;q theirs,0,a=b", SHARED, NULL},
        {"p theirs,0,a=b", "p theirs,0,a=c;q theirs,1,a=d", SHARED, NULL},
        {"p both,0,a=b", "p mine,0,a=b", NEW, "queue 'both'"},
        {"p both,0,a=b", "p mine,0,a=b", SHARED, NULL},
        {"p unlisted,0,a=b", "p mine,0,a=b", NEW, "queue 'unlisted'"},
        {"p unlisted,0,a=b", "p mine,0,a=b", SHARED, NULL},
        {"p both,0,a=b", "p mine,0,a=b", NO_OWNER, NULL},
        {"p theirs,0,a=b", "p mine,0,a=b", NO_OWNER, "queue 'theirs'"},
        {"p theirs,0,a=b", "p .,0,c=d", NEW, "queue 'theirs'"},
        {"p theirs,0,a=b", "p .,0,c=d", SHARED, NULL},
        {"p .,0,dead-letter-exchange=x", "p .,0,dead-letter-exchange=y", NEW,
         "queue 'theirs'"},
        {"p .,0,a=b", "p .,0,a=b dead-letter-routing-key=k", NEW, "'theirs'"},
        {"p reply,0,a=b", "p mine,0,a=b", NEW, NULL},
        {"p events,0,expires=9", "p mine,0,expires=9", SHARED, NULL},
        {"p .,0,alternate-exchange=x", "p mine,0,a=b", SHARED, "'events'"},
        {"p events,0,federation-upstream=x", "p mine,0,a=b", SHARED,
         "'events'"},
    };
    struct fixture *const fixture = *state;
    struct lq_arena *const arena = &fixture->arena;

    for (size_t i = 0; i < COUNT(rows); ++i) {
        struct lq_live live = vhost_with(rows[i].broker, arena);
        const struct lq_live wanted = vhost_with(rows[i].files, arena);
        struct lq_topology files = shop_plan();
        struct lq_policy policies[2] = {0};

        files.owner = rows[i].run == NO_OWNER ? NULL : files.owner;
        files.policies = policies;
        for (size_t k = 0; k < wanted.policies.count; ++k) {
            policies[files.policy_count++] = lq_planned_policy_of(
                lq_live_policy_at(&wanted.policies, k), arena);
        }
        add_list(&live, "shop",
                 rows[i].run == SHARED ? "queue mine,queue both,policy p"
                                       : "queue mine,queue both");
        add_list(&live, "post",
                 "queue theirs,queue both,exchange events,policy p");
        const struct lq_map refused =
            lq_refused_overwrites(&files, &live, arena);
        const struct lq_live left =
            lq_live_with_policies(&live, policies, files.policy_count, arena);
        const bool warns = rows[i].run == SHARED;
        struct lq_diags diags;

        lq_diags_init(&diags, arena);
        lq_warn_shared_policies(&files, &live, &left, &diags);
        expect(i, lq_map_get(&refused, policies->name),
               warns ? NULL : rows[i].reason);
        expect(i, diags.items.count > 0 ? lq_diags_at(&diags, 0)->text : NULL,
               warns ? rows[i].reason : NULL);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(warns_of_a_limit_that_newly_reaches_a_neighbour),
        TEST(warns_of_the_winners_that_it_leaves_out),
        TEST(refuses_to_take_a_policy_from_another_owner),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
