/* What the answers of a management API prove about a cluster. */
#include "broker/read/partition.h"

#include "../v2/fixture.h"

#define REACHES(node) "\"" node "\":\"running\""
#define ALL "{" REACHES("r@a") "," REACHES("r@b") "," REACHES("r@c") "}"
#define TWO "{" REACHES("r@a") "," REACHES("r@b") "}"
#define ONE "{" REACHES("r@c") "}"

static struct lq_arena *arena_of(void **state)
{
    return &((struct fixture *)*state)->arena;
}

static json_t *parse(void **state, const char *text)
{
    return lq_json_keep(json_loads(text, 0, NULL), arena_of(state));
}

/* A letter for each of the nodes r@a, r@b, ...: y if it runs. */
static struct lq_partition as_monitor(void **state, const char *running,
                                      const char *reachable)
{
    json_t *const nodes = parse(state, "[]");

    for (size_t i = 0; running[i]; ++i) {
        const char name[] = {'r', '@', (char)('a' + i), '\0'};

        json_array_append_new(nodes, json_pack("{s:s,s:b}", "name", name,
                                               "running", running[i] == 'y'));
    }
    return lq_partition_judge(
        &(struct lq_partition_evidence){
            .nodes = nodes,
            .reachable = reachable ? parse(state, reachable) : NULL},
        arena_of(state));
}

static struct lq_partition as_other(void **state, const char *reachable,
                                    struct lq_partition_evidence evidence)
{
    evidence.reachable = parse(state, reachable);
    return lq_partition_judge(&evidence, arena_of(state));
}

static void counts_the_nodes_that_run(void **state)
{
    static const struct {
        const char *running;
        enum lq_cluster_state state;
    } rows[] = {
        {"", LQ_CLUSTER_UNKNOWN},         {"y", LQ_CLUSTER_SINGLE},
        {"yyy", LQ_CLUSTER_WHOLE},        {"yny", LQ_CLUSTER_INCOMPLETE},
        {"nny", LQ_CLUSTER_MINORITY},     {"yn", LQ_CLUSTER_INCOMPLETE},
        {"yyynn", LQ_CLUSTER_INCOMPLETE}, {"yynnn", LQ_CLUSTER_MINORITY}};

    for (size_t i = 0; i < sizeof(rows) / sizeof(rows[0]); ++i) {
        assert_int_equal(as_monitor(state, rows[i].running, NULL).state,
                         rows[i].state);
    }
}

static void names_the_smaller_side_of_a_split_from_both(void **state)
{
    const struct lq_partition sides[] = {
        as_monitor(state, "yyn", ALL), as_monitor(state, "nny", ALL),
        as_other(state, ALL,
                 (struct lq_partition_evidence){
                     .health = "cluster partition in effect: [r@c]"}),
        as_other(state, ALL,
                 (struct lq_partition_evidence){
                     .health = "cluster partition in effect: ['r@a',\n r@b]"})};

    for (size_t i = 0; i < sizeof(sides) / sizeof(sides[0]); ++i) {
        assert_true(sides[i].split);
        assert_int_equal(sides[i].state,
                         i % 2 ? LQ_CLUSTER_MINORITY : LQ_CLUSTER_INCOMPLETE);
        assert_non_null(strstr(lq_partition_text(&sides[i], arena_of(state)),
                               "cut off from nodes 'r@a' and 'r@b'"));
        assert_non_null(strstr(lq_partition_advice(&sides[i], arena_of(state)),
                               "restarting node 'r@c';"));
    }
}

static void takes_an_unreachable_node_for_no_split(void **state)
{
    const struct lq_partition partition = as_monitor(
        state, "yyn",
        "{" REACHES("r@a") ",\"r@b\":\"stopped\",\"r@c\":\"nodedown\"}");

    assert_false(lq_is_partitioned(&partition));
    assert_string_equal(partition.far, "node 'r@c'");
    assert_null(
        strstr(lq_partition_advice(&partition, arena_of(state)), "start"));
}

static void proves_no_cluster_whole_without_its_nodes(void **state)
{
    const struct lq_partition_evidence alarm = {
        .health = "resource alarm(s) in effect:[{disk,r@c}]"};
    const struct lq_partition_evidence none = {.single = false};

    assert_int_equal(as_other(state, ALL, none).state, LQ_CLUSTER_UNKNOWN);
    assert_int_equal(as_other(state, ALL, alarm).state, LQ_CLUSTER_UNKNOWN);
    assert_int_equal(as_other(state, ONE, none).state, LQ_CLUSTER_UNKNOWN);
}

static void tells_a_single_node_from_one_that_is_alone(void **state)
{
    const struct lq_partition_evidence single = {.single = true};
    const struct lq_partition_evidence clustered = {.clustered = true};

    assert_int_equal(as_other(state, ONE, single).state, LQ_CLUSTER_SINGLE);
    assert_int_equal(as_other(state, ONE, clustered).state,
                     LQ_CLUSTER_MINORITY);
}

static void finds_absent_nodes_among_those_of_queues(void **state)
{
    static const struct {
        const char *queues;
        enum lq_cluster_state state;
    } rows[] = {
        {"[{\"node\":\"r@a\"},{\"node\":\"undefined\"}]", LQ_CLUSTER_UNKNOWN},
        {"[{\"node\":\"r@c\"},{\"node\":\"r@c\"}]", LQ_CLUSTER_INCOMPLETE},
        {"[{\"members\":[\"r@a\",\"r@c\"]}]", LQ_CLUSTER_INCOMPLETE},
        {"[{\"members\":[\"r@c\",\"r@d\",\"r@e\"]}]", LQ_CLUSTER_MINORITY}};

    for (size_t i = 0; i < sizeof(rows) / sizeof(rows[0]); ++i) {
        const struct lq_partition_evidence evidence = {
            .queues = parse(state, rows[i].queues)};

        assert_int_equal(as_other(state, TWO, evidence).state, rows[i].state);
    }
}

int main(void)
{
    static const struct CMUnitTest tests[] = {
        TEST(counts_the_nodes_that_run),
        TEST(names_the_smaller_side_of_a_split_from_both),
        TEST(takes_an_unreachable_node_for_no_split),
        TEST(proves_no_cluster_whole_without_its_nodes),
        TEST(tells_a_single_node_from_one_that_is_alone),
        TEST(finds_absent_nodes_among_those_of_queues),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
