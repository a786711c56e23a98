#include "core/policy/replaceable.h"

#include "core/json/parse.h"
#include "core/state/planned.h"
#include "core/state/shovel.h"

#include "../v2/mirror.h"
#include "policy_fixture.h"

/* A classic queue "q" behind exchange "in", which a file makes quorum. */
struct scene {
    struct lq_live live;
    struct lq_live_queue *queue;
    struct lq_queue planned;
    struct lq_replace_query query;
};

static void plan_arguments(struct scene *scene, const char *text)
{
    const struct lq_live_arguments table =
        definition_of(scene->live.arena, text);

    scene->planned.arguments = lq_planned_table_of(&table, scene->live.arena);
    scene->planned.argument_count = table.count;
}

static struct lq_live_queue *add_queue(struct scene *scene, const char *name,
                                       const char *arguments)
{
    struct lq_live_queue *const queue = mirror_other_queue(&scene->live, name);

    queue->arguments = definition_of(scene->live.arena, arguments);
    lq_live_order(&queue->arguments);
    return queue;
}

static void open_scene(struct scene *scene, struct fixture *fixture,
                       const char *arguments)
{
    static const struct lq_place place = {.file = "definitions.json"};

    *scene = (struct scene){
        .planned = {.name = "q", .place = &place, .group = "q", .locked = "q"}};
    lq_live_init(&scene->live, "v", &fixture->arena);
    scene->live.parts = ~0U;
    scene->live.version = "3.13.7";
    scene->queue = add_queue(scene, "q", arguments);
    mirror_exchange(&scene->live, "in");
    (void)mirror_other_binding(&scene->live, "in", "k", "q");
    plan_arguments(scene, "x-queue-type=quorum");
}

static struct lq_array obstacles(struct scene *scene)
{
    struct lq_arena *const arena = scene->live.arena;
    struct lq_replace_query query = scene->query;
    struct lq_policies policies;

    assert_int_equal(lq_policies_init(&policies, &scene->live, arena), LQ_OK);
    query.live = &scene->live;
    query.before = &policies;
    query.after = &policies;
    query.arena = arena;
    return lq_rename_obstacles(&query, &scene->planned, scene->planned.name,
                               false);
}

/* Fails unless this alone is in the way. */
static const struct lq_obstacle *only(struct scene *scene,
                                      enum lq_obstacle_kind kind)
{
    const struct lq_array found = obstacles(scene);
    const struct lq_obstacle *const first = found.items;

    assert_int_equal(found.count, 1);
    assert_int_equal(first->kind, kind);
    return first;
}

static void add_shovel(struct scene *scene, const char *value)
{
    const char *const text =
        lq_format(scene->live.arena,
                  "{\"name\":\"s\",\"vhost\":\"other\",\"value\":{%s}}", value);

    lq_live_add_shovel(&scene->live,
                       lq_json_try(text, strlen(text), 0, scene->live.arena));
}

static void accepts_a_mirrored_queue_with_limits(void **state)
{
    struct scene scene;

    open_scene(&scene, *state, "x-max-priority=5 x-expires=3600000");
    add_policy(&scene.live, "ha ^q", 1, "ha-mode=all");
    add_operator_policy(&scene.live, "cap ^q", 0,
                        "max-length=9 message-ttl=600000");
    assert_int_equal(obstacles(&scene).count, 0);
}

static void refuses_what_reading_does_not_empty(void **state)
{
    struct scene scene;

    open_scene(&scene, *state, "");
    plan_arguments(&scene, "x-queue-type=stream");
    assert_true(only(&scene, LQ_OBSTACLE_TYPE)->refuses);
    plan_arguments(&scene, "x-queue-type=classic");
    scene.queue->type = "stream";
    assert_true(only(&scene, LQ_OBSTACLE_TYPE)->refuses);
    scene.queue->auto_delete = LQ_LIVE_YES;
    assert_true(only(&scene, LQ_OBSTACLE_AUTO_DELETE)->refuses);
    scene.queue->exclusive = LQ_LIVE_YES;
    assert_true(only(&scene, LQ_OBSTACLE_EXCLUSIVE)->refuses);
}

static void lets_only_an_empty_queue_become_auto_delete(void **state)
{
    struct scene scene;

    open_scene(&scene, *state, "");
    scene.planned.auto_delete = true;
    assert_true(only(&scene, LQ_OBSTACLE_AUTO_DELETE)->refuses);
    scene.queue->counted = true;
    assert_int_equal(obstacles(&scene).count, 0);
    scene.queue->messages = 1;
    assert_true(only(&scene, LQ_OBSTACLE_AUTO_DELETE)->refuses);
    scene.planned.auto_delete = false;
    assert_int_equal(obstacles(&scene).count, 0);
}

static void needs_room_for_the_suffix(void **state)
{
    char name[] = BYTES_200 BYTES_50;
    struct scene scene;

    open_scene(&scene, *state, "");
    scene.query.publishers_stopped = true;
    name[242] = '\0';
    scene.planned.name =
        add_queue(&scene, lq_strdup(scene.live.arena, name), "")->name;
    assert_true(only(&scene, LQ_OBSTACLE_NAME)->refuses);
    name[241] = '\0';
    scene.planned.name = add_queue(&scene, name, "")->name;
    assert_int_equal(obstacles(&scene).count, 0);
}

static void refuses_a_short_expiry_from_any_source(void **state)
{
    struct scene scene;

    open_scene(&scene, *state, "x-expires=3599999");
    assert_non_null(
        strstr(only(&scene, LQ_OBSTACLE_EXPIRES)->advice, "deploy"));
    assert_false(only(&scene, LQ_OBSTACLE_EXPIRES)->refuses);
    plan_arguments(&scene, "x-expires=3599998");
    assert_true(only(&scene, LQ_OBSTACLE_EXPIRES)->refuses);
    open_scene(&scene, *state, "x-expires=900000");
    assert_true(only(&scene, LQ_OBSTACLE_EXPIRES)->refuses);
    open_scene(&scene, *state, "");
    plan_arguments(&scene, "x-expires=60000");
    assert_non_null(
        strstr(only(&scene, LQ_OBSTACLE_EXPIRES)->advice, "without x-expires"));
    open_scene(&scene, *state, "");
    add_operator_policy(&scene.live, "idle ^q", 0, "expires=60000");
    assert_non_null(strstr(only(&scene, LQ_OBSTACLE_EXPIRES)->advice,
                           "operator policy 'idle'"));
}

static void refuses_policies_that_empty_the_temporary_queue(void **state)
{
    static const char *const lossy[] = {"message-ttl=500", "expires=60000",
                                        "delivery-limit=0",
                                        "max-length=5 overflow=drop-head"};
    struct scene scene;

    for (size_t i = 0; i < COUNT(lossy); ++i) {
        open_scene(&scene, *state, "");
        add_policy(&scene.live, "p ^q.", 0, lossy[i]);
        assert_int_equal(obstacles(&scene).count, 0); /* it is outranked */
        scene.query.lacks_tag = true;
        assert_true(only(&scene, LQ_OBSTACLE_TEMPORARY_POLICY)->refuses);
        open_scene(&scene, *state, "");
        add_operator_policy(&scene.live, "p ^q.", 0, lossy[i]);
        assert_true(only(&scene, LQ_OBSTACLE_TEMPORARY_POLICY)->refuses);
    }
    open_scene(&scene, *state, "");
    add_policy(&scene.live, "rejects ^q.", 0, "max-length=5");
    assert_int_equal(obstacles(&scene).count, 0);
}

static void refuses_plugin_exchanges_and_federation(void **state)
{
    struct scene scene;

    open_scene(&scene, *state, "");
    mirrored_exchange(&scene.live, 0)->type = "x-consistent-hash";
    assert_true(only(&scene, LQ_OBSTACLE_PLUGIN_EXCHANGE)->refuses);
    mirrored_exchange(&scene.live, 0)->type = "x-delayed-message";
    mirrored_exchange(&scene.live, 0)->arguments =
        definition_of(scene.live.arena, "x-delayed-type=topic");
    assert_int_equal(obstacles(&scene).count, 0);
    add_policy(&scene.live, "f ^q", 0, "federation-upstream-set=all");
    assert_true(only(&scene, LQ_OBSTACLE_FEDERATION)->refuses);
}

static void
refuses_to_ignore_the_policy_with_the_dead_letter_route(void **state)
{
    struct scene scene;

    open_scene(&scene, *state, "");
    add_policy(&scene.live, "old ^q", 1,
               "dead-letter-exchange=x ha-mode=all queue-mode=lazy");
    assert_non_null(strstr(only(&scene, LQ_OBSTACLE_IGNORED_POLICY)->advice,
                           "take ha-mode, queue-mode out of that policy"));
    plan_arguments(&scene, "x-queue-type=quorum x-dead-letter-exchange=x");
    assert_int_equal(obstacles(&scene).count, 0);
    plan_arguments(&scene, "x-queue-type=quorum");
    add_policy(&scene.live, "new ^q", 0, "dead-letter-exchange=x");
    assert_int_equal(obstacles(&scene).count, 0);
}

static void refuses_to_ignore_the_policy_with_the_routing_key(void **state)
{
    struct scene scene;

    open_scene(&scene, *state, "x-dead-letter-exchange=dlx");
    plan_arguments(&scene, "x-dead-letter-exchange=dlx x-queue-type=quorum");
    mirror_exchange(&scene.live, "dlx");
    (void)add_queue(&scene, "dead", "");
    (void)mirror_other_binding(&scene.live, "dlx", "failed", "dead");
    add_policy(&scene.live, "ha ^q", 0,
               "dead-letter-routing-key=failed ha-mode=all");
    assert_non_null(strstr(only(&scene, LQ_OBSTACLE_IGNORED_POLICY)->reason,
                           "its dead-letter routing key"));
    mirrored_exchange(&scene.live, 1)->type = "fanout";
    assert_int_equal(obstacles(&scene).count, 0);
    mirrored_exchange(&scene.live, 1)->type = "topic";
    assert_true(only(&scene, LQ_OBSTACLE_IGNORED_POLICY)->refuses);
    (void)mirror_other_binding(&scene.live, "dlx", "#", "dead");
    assert_int_equal(obstacles(&scene).count, 0);
}

static void finds_the_shovels_that_name_the_queue(void **state)
{
    static const char *const here[] = {
        "\"src-uri\":\"amqp:///v\",\"src-queue\":\"q\"",
        ("\"dest-uri\":[\"amqp://a/w\",\"amqps://u:p@b/%76?cacertfile=/c\"],"
         "\"dest-queue\":\"q\""),
        "\"dest-uri\":\"amqp://a/v\",\"dest-address\":\"/queues/q\""};
    struct scene scene;

    for (size_t i = 0; i < COUNT(here); ++i) {
        open_scene(&scene, *state, "");
        add_shovel(&scene, here[i]);
        assert_true(only(&scene, LQ_OBSTACLE_SHOVEL)->refuses);
    }
    open_scene(&scene, *state, "");
    add_shovel(&scene, "\"src-uri\":\"amqp://\",\"src-queue\":\"q\","
                       "\"dest-uri\":\"amqp:///v\",\"dest-exchange\":\"in\"");
    add_shovel(&scene, "\"src-uri\":\"amqp:///v\",\"src-queue\":\"r\","
                       "\"dest-uri\":\"amqp://h/w\",\"dest-queue\":\"q\"");
    assert_int_equal(obstacles(&scene).count, 0);
}

static void needs_the_users_word_without_a_binding(void **state)
{
    struct scene scene;

    open_scene(&scene, *state, "");
    scene.planned.name = add_queue(&scene, "r", "")->name;
    (void)mirror_other_binding(&scene.live, "", "r", "r");
    (void)mirror_other_binding(&scene.live, "lilyq.migrate.r", "", "r");
    assert_true(only(&scene, LQ_OBSTACLE_BY_NAME)->refuses);
    scene.query.publishers_stopped = true;
    assert_int_equal(obstacles(&scene).count, 0);
    scene.query.publishers_stopped = false;
    scene.planned.locked = "r.dlq";
    assert_true(only(&scene, LQ_OBSTACLE_BY_NAME)->refuses);
    (void)add_queue(&scene, "r.dlq", "");
    assert_int_equal(obstacles(&scene).count, 0);
    scene.planned.locked = scene.planned.group;
    (void)mirror_other_binding(&scene.live, "in", "k", "r.lilyq-migrate");
    assert_int_equal(obstacles(&scene).count, 0);
}

static void needs_it_for_dead_letters_that_come_by_name(void **state)
{
    struct scene scene;

    open_scene(&scene, *state, "");
    add_queue(&scene, "holds",
              "x-dead-letter-exchange= x-dead-letter-routing-key=q "
              "x-overflow=reject-publish x-dead-letter-strategy=at-least-once")
        ->type = "quorum";
    (void)add_queue(&scene, "delay", "x-dead-letter-exchange=");
    assert_int_equal(obstacles(&scene).count, 0);
    (void)mirror_other_binding(&scene.live, "later", "q", "delay");
    assert_non_null(
        strstr(only(&scene, LQ_OBSTACLE_BY_NAME)->reason, "queue 'delay'"));
}

static void considers_each_policy_of_an_open_tie(void **state)
{
    struct scene scene;

    open_scene(&scene, *state, "");
    add_operator_policy(&scene.live, "a ^q.", 0, "max-length=900");
    add_operator_policy(&scene.live, "b ^q.", 0, "max-length=800");
    assert_int_equal(obstacles(&scene).count, 0);
    add_operator_policy(&scene.live, "c ^q.", 0, "message-ttl=500");
    assert_true(only(&scene, LQ_OBSTACLE_TEMPORARY_POLICY)->refuses);

    open_scene(&scene, *state, "");
    add_policy(&scene.live, "a ^q$", 0, "delivery-limit=9");
    add_policy(&scene.live, "b ^q$", 0, "delivery-limit=9 expires=1800000");
    scene.queue->counted = true;
    assert_int_equal(obstacles(&scene).count, 0);
    scene.queue->messages = 1;
    assert_true(only(&scene, LQ_OBSTACLE_EXPIRES)->refuses);
    scene.queue->type = "quorum";
    scene.queue->policy = "a";
    assert_true(only(&scene, LQ_OBSTACLE_EXPIRES)->refuses);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(accepts_a_mirrored_queue_with_limits),
        TEST(refuses_what_reading_does_not_empty),
        TEST(lets_only_an_empty_queue_become_auto_delete),
        TEST(needs_room_for_the_suffix),
        TEST(refuses_a_short_expiry_from_any_source),
        TEST(refuses_policies_that_empty_the_temporary_queue),
        TEST(refuses_plugin_exchanges_and_federation),
        TEST(refuses_to_ignore_the_policy_with_the_dead_letter_route),
        TEST(refuses_to_ignore_the_policy_with_the_routing_key),
        TEST(finds_the_shovels_that_name_the_queue),
        TEST(needs_the_users_word_without_a_binding),
        TEST(needs_it_for_dead_letters_that_come_by_name),
        TEST(considers_each_policy_of_an_open_tie),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
