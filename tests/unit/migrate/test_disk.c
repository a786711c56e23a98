/* The disk space that moving messages takes on each node. */
#include "change/migrate/disk.h"

#include "../v2/fixture.h"

#define MIB (UINT64_C(1) << 20)
#define NODES 3

struct cluster {
    struct lq_node_disk nodes[NODES];
    struct lq_disk_needs needs;
};

static const char *const apart[NODES] = {"r@a", "r@b", "r@c"};
static const char *const together[NODES] = {"a@h", "b@h", "c@h"};

static void build(struct cluster *cluster, const char *const *names)
{
    cluster->needs = (struct lq_disk_needs){cluster->nodes, NODES, 0};
    for (size_t i = 0; i < NODES; ++i) {
        cluster->nodes[i] = (struct lq_node_disk){.name = names[i],
                                                  .known = true,
                                                  .free = (9000 + i) * MIB,
                                                  .limit = 1000 * MIB};
    }
}

static void assert_needs(struct cluster *cluster, struct lq_disk_load load,
                         uint64_t first_mib, uint64_t last_mib)
{
    lq_disk_estimate(&load, 1, &cluster->needs);
    assert_int_equal(cluster->nodes[0].needed, first_mib * MIB);
    assert_int_equal(cluster->nodes[NODES - 1].needed, last_mib * MIB);
}

static void counts_each_move_to_a_quorum_queue_and_the_wal(void **state)
{
    struct lq_disk_load load = {
        .bytes = 100 * MIB, .moves = 2, .to_quorum = true};
    struct cluster cluster;

    (void)state;
    build(&cluster, apart);
    assert_needs(&cluster, load, 400, 400);
    load.bytes = 1000 * MIB;
    assert_needs(&cluster, load, 2512, 2512);
    load.moves = 1;
    assert_needs(&cluster, load, 1512, 1512);
}

static void credits_a_classic_source_to_its_own_node(void **state)
{
    struct lq_disk_load load = {.bytes = 1000 * MIB, .moves = 2, .home = "r@a"};
    struct cluster cluster;

    (void)state;
    build(&cluster, apart);
    assert_needs(&cluster, load, 64, 1064);
    load.to_quorum = true;
    assert_needs(&cluster, load, 1512, 2512);
}

static void adds_up_the_nodes_of_one_disk(void **state)
{
    struct lq_disk_load load = {.bytes = 100 * MIB, .moves = 2};
    struct cluster cluster;

    (void)state;
    build(&cluster, together);
    assert_needs(&cluster, load, 164, 164);
    load.mirrored = true;
    assert_needs(&cluster, load, 364, 364);
    load.to_quorum = true;
    assert_needs(&cluster, load, 1200, 1200);
    cluster.nodes[NODES - 1].free /= 2;
    assert_needs(&cluster, load, 800, 400);
}

static void speaks_only_of_scarce_room(void **state)
{
    struct lq_arena *const arena = &((struct fixture *)*state)->arena;
    const struct lq_disk_load load = {.bytes = 1, .moves = 2, .home = "r@a"};
    struct lq_node_disk each = {.name = NULL};
    struct lq_disk_needs needs = {&each, 1, 7};
    const char *text = NULL;

    lq_disk_estimate(&load, 1, &needs);
    assert_null(lq_disk_text(&needs, arena));
    each.name = "r@a";
    each.known = true;
    each.free = 1000 << 20;
    assert_null(lq_disk_text(&needs, arena));
    each.free = 10 << 20;
    text = lq_disk_text(&needs, arena);
    assert_non_null(
        strstr(text, "1 MiB of the 10 MiB of disk space left on node 'r@a'"));
    assert_non_null(strstr(text, "more for 7 messages of unknown size"));
    needs.count = 0;
    assert_null(lq_disk_text(&needs, arena));
}

int main(void)
{
    static const struct CMUnitTest tests[] = {
        TEST(counts_each_move_to_a_quorum_queue_and_the_wal),
        TEST(credits_a_classic_source_to_its_own_node),
        TEST(adds_up_the_nodes_of_one_disk),
        TEST(speaks_only_of_scarce_room),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
