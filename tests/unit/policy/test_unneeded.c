/* Which of lilyq's policies a run may delete. */
#include "core/policy/unneeded.h"

#include "entry_scene.h"

#define Q_DLQ "lilyq-dlq:q"
#define OF_Q Q_DLQ ",0," NO_LIMIT ";"

struct row {
    const char *policies;
    const char *unneeded;
    const char *before;  /* the entries on the broker; NULL: "k" */
    const char *after;   /* the same after the run; the files have "k" */
    const char *defined; /* the policies of a definitions file */
    const char *listed;  /* a policy in the list of the files' owner */
    const char *listed_by_other;
    const char *forgotten;
    bool has_only;
    bool owns_vhost;
};

/* `limit` is the number of allocations that succeed in the search. */
static struct lq_array unneeded(struct fixture *fixture, const struct row *row,
                                size_t limit)
{
    static const char *const only[] = {"k", NULL};
    struct lq_arena *const arena = &fixture->arena;
    struct lq_topology files = plan_of(fixture, "k");
    const struct lq_topology was =
        plan_of(fixture, row->before ? row->before : "k");
    const struct lq_topology is =
        plan_of(fixture, row->after ? row->after : "k");
    const struct lq_live before =
        broker_of(&was, "4.3.6", row->policies, arena);
    struct lq_live after = broker_of(&is, "4.3.6", row->policies, arena);

    files.owner = "shop";
    files.only = row->has_only ? only : NULL;
    define_policies(&files, row->defined, arena);
    forget(&files, row->forgotten, arena);
    list_policy(&after, "shop", row->listed);
    list_policy(&after, "post", row->listed_by_other);
    limit_memory(arena, limit);
    return lq_unneeded_policies(&files, &before, &after, row->owns_vhost,
                                arena);
}

static void check(struct fixture *fixture, const struct row *rows, size_t count)
{
    for (size_t i = 0; i < count; ++i) {
        const struct lq_array names = unneeded(fixture, &rows[i], SIZE_MAX);
        const char *found = "";

        for (size_t k = 0; k < names.count; ++k) {
            found = lq_joined(&fixture->arena, found, " ",
                              lq_array_pointer(&names, k));
        }
        expect_row(i, found, rows[i].unneeded);
    }
}

static void deletes_an_entry_policy_with_the_last_queue(void **state)
{
    static const struct row rows[] = {
        {OF_Q "lilyq-at-least-once:q,0," ONCE, "lilyq-at-least-once:q " Q_DLQ,
         .before = "k q"},
        {OF_Q, Q_DLQ, .before = "k q", .has_only = true},
        {OF_Q, "", .before = "k q", .after = "k q"},
        {OF_Q "p .,9,expires=1", "", .after = "k q", .listed = Q_DLQ},
        {"lilyq-dlq:k,0," NO_LIMIT, "", .after = ""},
        /* another run may be about to declare the queues */
        {OF_Q, .unneeded = ""},
        {OF_Q, Q_DLQ, .listed = Q_DLQ},
        {OF_Q, Q_DLQ, .owns_vhost = true},
        {OF_Q, "", .listed = Q_DLQ, .has_only = true},
        /* it is not this run's to delete */
        {OF_Q, "", .before = "k q", .listed_by_other = Q_DLQ},
        {OF_Q, "", .before = "k q", .forgotten = Q_DLQ},
        {OF_Q, "", .before = "k q", .defined = OF_Q},
        {"p ^(q.dlq.v2)$,0," NO_LIMIT, "", .before = "k q", .listed = "p"},
    };

    check(*state, rows, COUNT(rows));
}

static void deletes_a_former_policy_that_is_in_force_for_no_queue(void **state)
{
    static const struct row rows[] = {
        {FORMER_ONCE FORMER_DLQ, .unneeded = ""},
        {FORMER_DLQ, "", .after = ""},
        {FORMER_DLQ "lilyq-dlq:k,1,message-ttl=5", .unneeded = "lilyq-dlq"},
        {FORMER_DLQ "p .,1,expires=1", .unneeded = "lilyq-dlq"},
        {"lilyq-shop-dlq-2 ^([kq].dlq.v2)$,0," NO_LIMIT
         ";lilyq-dlq:k,1,message-ttl=5",
         "", .before = "k q", .after = "k q"},
        {"lilyq-shop-dlq-2 ^(q.dlq.v2)$,0," NO_LIMIT, "lilyq-shop-dlq-2",
         .before = "k q"},
        {"lilyq-dlq ^(q.dlq.v2)$,0," NO_LIMIT, .unneeded = ""},
        {"lilyq-dlq (?!),0," NO_LIMIT, .unneeded = "lilyq-dlq"},
        /* a pattern that lists no names is not of lilyq's making */
        {"lilyq-team-dlq dlq,0,expires=1;lilyq-dlq:k,1," NO_LIMIT,
         .unneeded = ""},
        /* in a tie, only an equal successor takes its place */
        {FORMER_DLQ "lilyq-dlq:k,0," NO_LIMIT, .unneeded = "lilyq-dlq"},
        {FORMER_DLQ "lilyq-dlq:k,0,message-ttl=5", .unneeded = ""},
        {FORMER_DLQ "p .,0," NO_LIMIT, .unneeded = ""},
        {FORMER_DLQ "lilyq-shop-dlq ^(k.dlq.v2)$,0," NO_LIMIT, .unneeded = ""},
        {FORMER_DLQ "lilyq-dlq-100001 ^(k.dlq.v2)$,0," NO_LIMIT,
         .unneeded = "lilyq-dlq-100001"},
        /* what outranks it may not match, or does not last */
        {FORMER_DLQ "p ^k" TOO_SLOW ",1,expires=1", .unneeded = ""},
        {FORMER_DLQ "lilyq.migrate.0123456789abcdef .,1,expires=1",
         .unneeded = ""},
    };

    check(*state, rows, COUNT(rows));
}

static void survives_any_failed_allocation(void **state)
{
    static const struct row row = {OF_Q FORMER_ONCE FORMER_DLQ
                                   "lilyq-dlq:k,1,message-ttl=5",
                                   .before = "k q"};
    struct fixture *const fixture = *state;
    struct lq_array names;
    size_t limit = 0;

    do {
        restart(fixture, SIZE_MAX);
        names = unneeded(fixture, &row, limit++);
    } while (fixture->arena.failed);
    assert_int_equal(names.count, 2);
    assert_true(limit > 10);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(deletes_an_entry_policy_with_the_last_queue),
        TEST(deletes_a_former_policy_that_is_in_force_for_no_queue),
        TEST(survives_any_failed_allocation),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
