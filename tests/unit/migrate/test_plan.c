#include "change/migrate/plan.h"

#include "change/migrate/migrate.h"
#include "compare/findings/compare.h"
#include "plan/v2/plan.h"

#include "world.h"

/* A broker that holds a former plan, and the plan that it shall come to. */
struct scene {
    struct fixture *fixture;
    struct lq_entry before;
    struct lq_entry after;
    const struct lq_topology *plan;
    struct world world;
    struct lq_live live;
    struct lq_migration migration;
    bool rollback;
    size_t max_queues; /* 0: no limit */
};

/* Both entries are alike, with buckets of 1000 and 2000 ms. */
static void open_scene(struct scene *scene, struct fixture *fixture)
{
    *scene = (struct scene){.fixture = fixture,
                            .before = entry_at(1, "q"),
                            .world.arena = &fixture->arena};
    scene->before.retry_attempts = 2;
    scene->after = scene->before;
}

static void build(struct scene *scene)
{
    const struct lq_topology *former = NULL;

    assert_int_equal(
        lq_plan_build(&scene->before, 1, &scene->fixture->diags, &former),
        LQ_OK);
    assert_int_equal(
        lq_plan_build(&scene->after, 1, &scene->fixture->diags, &scene->plan),
        LQ_OK);
    world_add(&scene->world, former);
}

static void derive(struct scene *scene)
{
    const struct lq_migration_input about = {
        .plan = scene->plan,
        .live = &scene->live,
        .rollback = scene->rollback,
        .limited = scene->max_queues > 0,
        .no_lock = true,
        .free_queues = scene->max_queues - scene->world.queue_count};

    world_show(&scene->world, &scene->live);
    assert_int_equal(
        lq_migration_plan(&about, &scene->fixture->arena, &scene->migration),
        LQ_OK);
}

/* "bind orders q -> q", "move q -> q.lilyq-migrate 3" */
static const char *line_of(const struct scene *scene,
                           const struct lq_step *step)
{
    static const char *const verbs[LQ_STEP_KIND_COUNT] = {
        [LQ_STEP_DECLARE_EXCHANGE] = "exchange",
        [LQ_STEP_DECLARE_QUEUE] = "declare",
        [LQ_STEP_BIND] = "bind",
        [LQ_STEP_UNBIND] = "unbind",
        [LQ_STEP_MOVE] = "move",
        [LQ_STEP_DRAIN] = "drain",
        [LQ_STEP_DELETE_QUEUE] = "delete",
        [LQ_STEP_DELETE_EXCHANGE] = "delete exchange"};
    struct lq_arena *const arena = &scene->fixture->arena;
    const char *const verb = verbs[step->kind];

    if (step->binding) {
        return lq_format(arena, "%s %s %s -> %s", verb, step->binding->source,
                         step->binding->routing_key, step->name);
    }
    if (step->kind == LQ_STEP_MOVE) {
        return lq_format(arena, "%s %s -> %s %" PRIu64 "%s", verb, step->name,
                         step->to, step->messages,
                         step->overlaps ? " and what came" : "");
    }
    return step->kind == LQ_STEP_DRAIN
               ? lq_format(arena, "%s %s %" PRIu64 " ms", verb, step->name,
                           step->least_millis)
               : lq_format(arena, "%s %s", verb, step->name);
}

/* Fails unless exactly these steps are derived, in this order. */
static void assert_steps(struct scene *scene, const char *const *lines,
                         size_t count)
{
    const struct lq_steps *const steps = &scene->migration.steps;

    derive(scene);
    for (size_t i = 0; i < steps->items.count; ++i) {
        assert_string_equal(line_of(scene, lq_step_at(steps, i)),
                            lines && i < count ? lines[i] : "nothing more");
    }
    assert_int_equal(steps->items.count, count);
}

static void finds_nothing_to_do_where_all_is_as_planned(void **state)
{
    struct scene scene;

    open_scene(&scene, *state);
    build(&scene);
    assert_steps(&scene, NULL, 0);
    assert_int_equal(scene.migration.replaced.count, 0);
}

static void declares_what_is_missing(void **state)
{
    static const char *const lines[] = {
        "exchange orders.retry.v2",
        "declare q.retry.v2.1000ms",
        "declare q.retry.v2.2000ms",
        "bind orders.retry.v2 q.retry.1000ms -> q.retry.v2.1000ms",
        "bind orders.retry.v2 q.retry.2000ms -> q.retry.v2.2000ms",
    };
    struct scene scene;

    open_scene(&scene, *state);
    scene.before.retry_attempts = 0;
    build(&scene);
    assert_steps(&scene, lines, COUNT(lines));
}

static void moves_messages_away_and_back_to_replace_a_queue(void **state)
{
    static const char *const lines[] = {
        "declare q.lilyq-migrate",
        "move q -> q.lilyq-migrate 3",
        "bind orders q -> q.lilyq-migrate",
        "unbind orders q -> q",
        "move q -> q.lilyq-migrate 0 and what came",
        "delete q",
        "declare q",
        "move q.lilyq-migrate -> q 3",
        "bind orders q -> q",
        "unbind orders q -> q.lilyq-migrate",
        "move q.lilyq-migrate -> q 0 and what came",
        "delete q.lilyq-migrate",
    };
    struct scene scene;

    open_scene(&scene, *state);
    scene.before.main_max_messages = 7;
    build(&scene);
    world_queue(&scene.world, "q")->messages = 3;
    assert_steps(&scene, lines, COUNT(lines));
    assert_string_equal(lq_step_at(&scene.migration.steps, 0)->why,
                        "queue 'q' cannot change in place: x-max-length is 7 "
                        "there, plan says 100000");
}

static void replaces_a_target_before_its_source(void **state)
{
    static const char *const lines[] = {
        "declare q.dlq.v2.lilyq-migrate",
        "declare q.lilyq-migrate",
        "move q.dlq.v2 -> q.dlq.v2.lilyq-migrate 2",
        "bind orders.dlx.v2 q -> q.dlq.v2.lilyq-migrate",
        "unbind orders.dlx.v2 q -> q.dlq.v2",
        "move q.dlq.v2 -> q.dlq.v2.lilyq-migrate 0 and what came",
        "move q -> q.lilyq-migrate 3",
        "bind orders q -> q.lilyq-migrate",
        "unbind orders q -> q",
        "move q -> q.lilyq-migrate 0 and what came",
        "delete q.dlq.v2",
        "delete q",
        "declare q.dlq.v2",
        "declare q",
        "move q.dlq.v2.lilyq-migrate -> q.dlq.v2 2",
        "bind orders.dlx.v2 q -> q.dlq.v2",
        "unbind orders.dlx.v2 q -> q.dlq.v2.lilyq-migrate",
        "move q.dlq.v2.lilyq-migrate -> q.dlq.v2 0 and what came",
        "move q.lilyq-migrate -> q 3",
        "bind orders q -> q",
        "unbind orders q -> q.lilyq-migrate",
        "move q.lilyq-migrate -> q 0 and what came",
        "delete q.dlq.v2.lilyq-migrate",
        "delete q.lilyq-migrate",
    };
    struct scene scene;

    open_scene(&scene, *state);
    scene.before.main_max_messages = 7;
    scene.before.dead_letter_max_messages = 7;
    build(&scene);
    world_queue(&scene.world, "q")->messages = 3;
    world_queue(&scene.world, "q.dlq.v2")->messages = 2;
    assert_steps(&scene, lines, COUNT(lines));
}

static void replaces_as_many_queues_together_as_the_vhost_takes(void **state)
{
    struct fixture *const fixture = *state;
    struct scene scene = {.fixture = fixture, .world.arena = &fixture->arena};
    const struct lq_topology *former = NULL;
    struct lq_entry entries[20];
    size_t declared = 0;
    size_t most = 0;

    for (size_t i = 0; i < COUNT(entries); ++i) {
        entries[i] =
            entry_at(1, lq_format(&fixture->arena, "q%c", (char)('a' + i)));
    }
    assert_int_equal(
        lq_plan_build(entries, COUNT(entries), &fixture->diags, &former),
        LQ_OK);
    world_add(&scene.world, former);
    for (size_t i = 0; i < COUNT(entries); ++i) {
        entries[i].main_max_messages = 7;
    }
    assert_int_equal(
        lq_plan_build(entries, COUNT(entries), &fixture->diags, &scene.plan),
        LQ_OK);
    scene.max_queues = scene.world.queue_count + 16;
    derive(&scene);
    for (size_t i = 0; i < scene.migration.steps.items.count; ++i) {
        const struct lq_step *const step =
            lq_step_at(&scene.migration.steps, i);

        if (strstr(step->name, LQ_TEMPORARY_SUFFIX)) {
            declared += step->kind == LQ_STEP_DECLARE_QUEUE;
            declared -= step->kind == LQ_STEP_DELETE_QUEUE;
        }
        most = declared > most ? declared : most;
    }
    assert_int_equal(most, 16);
    assert_int_equal(declared, 0);
}

static void drains_all_buckets_at_once(void **state)
{
    static const char *const lines[] = {
        "declare q.retry.v2.1000ms.lilyq-migrate",
        "declare q.retry.v2.2000ms.lilyq-migrate",
        "bind orders.retry.v2 q.retry.1000ms -> "
        "q.retry.v2.1000ms.lilyq-migrate",
        "bind orders.retry.v2 q.retry.2000ms -> "
        "q.retry.v2.2000ms.lilyq-migrate",
        "unbind orders.retry.v2 q.retry.1000ms -> q.retry.v2.1000ms",
        "unbind orders.retry.v2 q.retry.2000ms -> q.retry.v2.2000ms",
        "drain q.retry.v2.1000ms 0 ms",
        "drain q.retry.v2.2000ms 2000 ms",
        "delete q.retry.v2.1000ms",
        "delete q.retry.v2.2000ms",
        "declare q.retry.v2.1000ms",
        "declare q.retry.v2.2000ms",
        "bind orders.retry.v2 q.retry.1000ms -> q.retry.v2.1000ms",
        "bind orders.retry.v2 q.retry.2000ms -> q.retry.v2.2000ms",
        "unbind orders.retry.v2 q.retry.1000ms -> "
        "q.retry.v2.1000ms.lilyq-migrate",
        "unbind orders.retry.v2 q.retry.2000ms -> "
        "q.retry.v2.2000ms.lilyq-migrate",
        "drain q.retry.v2.1000ms.lilyq-migrate 0 ms",
        "drain q.retry.v2.2000ms.lilyq-migrate 0 ms",
        "delete q.retry.v2.1000ms.lilyq-migrate",
        "delete q.retry.v2.2000ms.lilyq-migrate",
    };
    struct scene scene;

    open_scene(&scene, *state);
    scene.before.retry_bucket_max_messages = 7;
    build(&scene);
    world_queue(&scene.world, "q.retry.v2.2000ms")->messages = 1;
    assert_steps(&scene, lines, COUNT(lines));
}

/* What a queue is declared with: "key=value key=value" */
static const char *arguments_of(const struct scene *scene,
                                const struct lq_queue *queue)
{
    const char *text = "";

    for (size_t i = 0; i < queue->argument_count; ++i) {
        const struct lq_argument *const argument = &queue->arguments[i];

        text = argument->text
                   ? lq_format(&scene->fixture->arena, "%s %s=%s", text,
                               argument->key, argument->text)
                   : lq_format(&scene->fixture->arena, "%s %s=%" PRId64, text,
                               argument->key, argument->number);
    }
    return text;
}

static void gives_temporary_queues_the_limits_and_a_buckets_delay(void **state)
{
    struct scene scene;

    open_scene(&scene, *state);
    scene.after.queue_type = LQ_QUORUM;
    scene.after.message_ttl_ms = 5000;
    scene.after.main_max_messages = 1;
    scene.after.main_max_bytes = 2;
    scene.after.retry_bucket_max_messages = 3;
    scene.after.retry_bucket_max_bytes = 4;
    build(&scene);
    derive(&scene);
    assert_string_equal(
        arguments_of(&scene, lq_step_at(&scene.migration.steps, 1)->queue),
        " x-queue-type=quorum x-overflow=reject-publish"
        " x-dead-letter-exchange=orders.dlx.v2"
        " x-dead-letter-routing-key=q x-max-length=1 x-max-length-bytes=2"
        " x-delivery-limit=1000000");
    assert_int_equal(scene.migration.replaced.count, 4);
    assert_string_equal(
        arguments_of(&scene,
                     ((struct lq_replaced **)scene.migration.replaced.items)[2]
                         ->planned[LQ_TEMPORARY]),
        " x-queue-type=quorum x-overflow=reject-publish"
        " x-dead-letter-exchange=orders"
        " x-dead-letter-routing-key=q x-message-ttl=1000"
        " x-max-length=3 x-max-length-bytes=4 x-delivery-limit=1000000");
}

/* Whether the broker is as planned, but for what former plans left. */
static void assert_in_sync(struct scene *scene)
{
    struct lq_diff diff;

    world_show(&scene->world, &scene->live);
    assert_int_equal(
        lq_diff(scene->plan, &scene->live, &scene->fixture->arena, &diff),
        LQ_OK);
    assert_int_equal(diff.findings.count, 0);
    for (size_t i = 0; i < scene->world.queue_count; ++i) {
        assert_null(
            strstr(scene->world.queues[i].queue->name, LQ_TEMPORARY_SUFFIX));
    }
}

/* Every key that led to the main queue or to a bucket leads somewhere. */
static void assert_reached(const struct scene *scene,
                           const struct lq_binding *binding)
{
    const struct world *const world = &scene->world;
    bool reached = false;

    for (size_t i = 0; i < world->binding_count; ++i) {
        reached |=
            strcmp(world->bindings[i].source, binding->source) == 0 &&
            strcmp(world->bindings[i].routing_key, binding->routing_key) == 0;
    }
    assert_true(reached);
}

static uint64_t count_messages(const struct world *world)
{
    uint64_t sum = 0;

    for (size_t i = 0; i < world->queue_count; ++i) {
        sum += strstr(world->queues[i].queue->name, ".retry.")
                   ? 0
                   : world->queues[i].messages;
    }
    return sum;
}

/* Each queue is within its limit, and what it dead-letters is routed. */
static void assert_safe(const struct scene *scene, const struct world_queue *at)
{
    const struct lq_argument *const exchange =
        lq_argument_of_key(at->queue, "dead-letter-exchange");
    const struct lq_argument *const key =
        lq_argument_of_key(at->queue, "dead-letter-routing-key");
    bool in_use = at->messages > 0;

    assert_true(at->messages <=
                (uint64_t)lq_argument_of_key(at->queue, "max-length")->number);
    for (size_t i = 0; i < scene->world.binding_count; ++i) {
        in_use |=
            strcmp(scene->world.bindings[i].destination, at->queue->name) == 0;
    }
    if (in_use && exchange) {
        assert_reached(scene, &(struct lq_binding){.source = exchange->text,
                                                   .routing_key = key->text});
    }
}

/* Does up to `most` steps; returns whether that was all. */
static bool walk(struct scene *scene, const struct world *before, size_t most)
{
    const struct lq_steps *const steps = &scene->migration.steps;

    derive(scene);
    for (size_t i = 0; i < steps->items.count && i < most; ++i) {
        world_do(&scene->world, lq_step_at(steps, i));
        for (size_t j = 0; j < before->binding_count; ++j) {
            assert_reached(scene, &before->bindings[j]);
        }
        for (size_t j = 0; j < scene->world.queue_count; ++j) {
            assert_safe(scene, &scene->world.queues[j]);
        }
        assert_true(!scene->max_queues ||
                    scene->world.queue_count <= scene->max_queues);
        assert_int_equal(count_messages(&scene->world), count_messages(before));
    }
    return steps->items.count <= most;
}

/* From here, a rollback gives each queue its bindings and messages back. */
static void assert_rolls_back(struct scene scene, const struct world *before)
{
    size_t index = 0;

    scene.rollback = true;
    assert_true(walk(&scene, before, SIZE_MAX));
    for (size_t i = 0; i < before->binding_count; ++i) {
        assert_true(world_is_bound(&scene.world, &before->bindings[i], &index));
    }
    for (size_t i = 0; i < before->queue_count; ++i) {
        const struct world_queue *const was = &before->queues[i];

        assert_true(was->queue->role == LQ_ROLE_RETRY ||
                    world_queue(&scene.world, was->queue->name)->messages ==
                        was->messages);
    }
    for (size_t i = 0; i < scene.world.queue_count; ++i) {
        assert_null(
            strstr(scene.world.queues[i].queue->name, LQ_TEMPORARY_SUFFIX));
    }
}

/* After every prefix of the steps, both a rollback and a new run succeed. */
static void assert_resumes(struct scene *scene)
{
    struct world before;
    bool done = false;

    build(scene);
    for (size_t i = 0; i < scene->world.queue_count; ++i) {
        scene->world.queues[i].messages = i + 1;
    }
    before = scene->world;
    for (size_t most = 0; !done; ++most) {
        scene->world = before;
        done = walk(scene, &before, most);
        assert_rolls_back(*scene, &before);
        (void)walk(scene, &before, most % 5);
        assert_true(walk(scene, &before, SIZE_MAX));
        assert_in_sync(scene);
    }
}

static void goes_on_wherever_it_was_stopped(void **state)
{
    struct scene scene;

    open_scene(&scene, *state);
    scene.after.queue_type = LQ_QUORUM;
    assert_resumes(&scene);
}

static void goes_on_where_queues_go_together(void **state)
{
    struct scene scene;

    open_scene(&scene, *state);
    scene.after.main_max_messages = 7;
    scene.after.dead_letter_max_messages = 7;
    assert_resumes(&scene);
}

static void keeps_what_former_plans_bound(void **state)
{
    struct scene scene;

    open_scene(&scene, *state);
    scene.after.exchange_name = "sales";
    assert_resumes(&scene);
}

static void is_safe_after_every_prefix_of_any_change(void **state)
{
    for (unsigned changes = 0; changes < 64; ++changes) {
        struct scene scene;

        restart(*state, SIZE_MAX);
        open_scene(&scene, *state);
        scene.after.queue_type = changes & 1U ? LQ_QUORUM : LQ_CLASSIC;
        scene.after.dead_letter_routing_key = changes & 2U ? "dead" : NULL;
        scene.after.dead_letter_exchange = changes & 4U ? "failures" : NULL;
        scene.after.routing_key = changes & 8U ? "other" : "q";
        scene.after.retry_attempts = changes & 16U ? 3 : 1;
        scene.max_queues = changes & 32U ? 6 : 0;
        assert_resumes(&scene);
    }
}

static void goes_back_to_the_former_plan_half_way(void **state)
{
    struct fixture *const fixture = *state;
    const struct lq_topology *plan = NULL;
    struct scene scene;
    struct world before;
    bool done = false;

    open_scene(&scene, fixture);
    scene.after.queue_type = LQ_QUORUM;
    build(&scene);
    plan = scene.plan;
    before = scene.world;
    for (size_t most = 0; !done; ++most) {
        scene.world = before;
        scene.plan = plan;
        done = walk(&scene, &before, most);
        assert_int_equal(
            lq_plan_build(&scene.before, 1, &fixture->diags, &scene.plan),
            LQ_OK);
        assert_true(walk(&scene, &before, SIZE_MAX));
        assert_in_sync(&scene);
    }
}

static void advises_an_apply_only_if_the_queue_lacks_a_route(void **state)
{
    static const struct {
        bool bound[LQ_HOLDER_COUNT];
        bool down[LQ_HOLDER_COUNT];
        bool advises;
    } rows[] = {
        {.bound = {true, false}}, /* after a rollback */
        {.bound = {true, true}},
        {.bound = {false, true}, .advises = true},
        {.bound = {false, false}},
        /* the bindings of a queue that is down may be hidden */
        {.bound = {false, false}, .down = {false, true}, .advises = true},
        {.bound = {true, false}, .down = {false, true}},
        {.bound = {false, true}, .down = {true, false}},
    };
    static const char *const names[] = {"q", "q" LQ_TEMPORARY_SUFFIX};
    struct fixture *const fixture = *state;
    const struct lq_entry entry = entry_at(1, "q");
    struct lq_session session = {.diags = &fixture->diags};
    struct lq_migration_input input = {.live = &session.live, .no_lock = true};

    assert_int_equal(lq_plan_build(&entry, 1, &fixture->diags, &input.plan),
                     LQ_OK);
    for (size_t i = 0; i < LQ_COUNT_OF(rows); ++i) {
        struct lq_migrate_job job = {.session = &session};
        const size_t warnings = fixture->diags.items.count;

        lq_live_init(&session.live, "/", &fixture->arena);
        for (size_t k = 0; k < LQ_HOLDER_COUNT; ++k) {
            mirror_other_queue(&session.live, names[k])->down = rows[i].down[k];
            if (rows[i].bound[k]) {
                (void)mirror_other_binding(&session.live, entry.exchange_name,
                                           entry.routing_key, names[k]);
            }
        }
        assert_int_equal(
            lq_migration_plan(&input, &fixture->arena, &job.migration), LQ_OK);
        lq_migrate_advise_apply(&job);
        assert_int_equal(fixture->diags.items.count - warnings,
                         rows[i].advises);
    }
}

static void keeps_the_bindings_of_others(void **state)
{
    static const struct lq_binding topic = {
        .source = "events", .routing_key = "#", .destination = "q"};
    size_t index = 0;
    struct scene scene;

    open_scene(&scene, *state);
    scene.before.main_max_messages = 7;
    build(&scene);
    scene.world.bindings[scene.world.binding_count++] = topic;
    derive(&scene);
    for (size_t i = 0; i < scene.migration.steps.items.count; ++i) {
        world_do(&scene.world, lq_step_at(&scene.migration.steps, i));
    }
    assert_true(world_is_bound(&scene.world, &topic, &index));
}

/* A move that was killed leaves the exchange by which it moved. */
static void does_without_the_ways_of_a_move_that_was_killed(void **state)
{
    static const struct lq_binding roads[] = {
        {.source = LQ_ROAD_PREFIX "0123456789abcdef",
         .routing_key = "q",
         .destination = "q"},
        {.source = LQ_ROAD_PREFIX "fedcba9876543210",
         .routing_key = "q",
         .destination = "q" LQ_TEMPORARY_SUFFIX}};
    struct scene scene;

    open_scene(&scene, *state);
    scene.before.main_max_messages = 7;
    build(&scene);
    for (size_t i = 0; i < COUNT(roads); ++i) {
        scene.world.bindings[scene.world.binding_count++] = roads[i];
    }
    derive(&scene);
    assert_int_equal(scene.migration.others.count, 0);
    for (size_t i = 0; i < scene.migration.steps.items.count; ++i) {
        const struct lq_step *const step =
            lq_step_at(&scene.migration.steps, i);

        assert_false(step->binding && lq_name_is_road(step->binding->source));
    }
}

static void leaves_bindings_of_queues_that_stay_alone(void **state)
{
    static const struct lq_binding topic = {
        .source = "events", .routing_key = "#", .destination = "q"};
    struct scene scene;

    open_scene(&scene, *state);
    scene.before.retry_bucket_max_messages = 7;
    build(&scene);
    scene.world.bindings[scene.world.binding_count++] = topic;
    derive(&scene);
    assert_int_equal(scene.migration.others.count, 0);
}

static void survives_any_failed_allocation(void **state)
{
    struct fixture *const fixture = *state;
    enum lq_status status = LQ_NOMEM;

    for (size_t limit = 0; status == LQ_NOMEM; ++limit) {
        struct lq_migration_input about = {.plan = NULL};
        struct lq_arena arena;
        struct scene scene;

        restart(fixture, SIZE_MAX);
        open_scene(&scene, fixture);
        scene.after.queue_type = LQ_QUORUM;
        build(&scene);
        world_show(&scene.world, &scene.live);
        about.plan = scene.plan;
        about.live = &scene.live;
        lq_arena_init(&arena);
        limit_memory(&arena, limit);
        status = lq_migration_plan(&about, &arena, &scene.migration);
        lq_arena_free(&arena);
    }
    assert_int_equal(status, LQ_OK);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(finds_nothing_to_do_where_all_is_as_planned),
        TEST(declares_what_is_missing),
        TEST(moves_messages_away_and_back_to_replace_a_queue),
        TEST(replaces_a_target_before_its_source),
        TEST(replaces_as_many_queues_together_as_the_vhost_takes),
        TEST(drains_all_buckets_at_once),
        TEST(gives_temporary_queues_the_limits_and_a_buckets_delay),
        TEST(goes_on_wherever_it_was_stopped),
        TEST(goes_on_where_queues_go_together),
        TEST(keeps_what_former_plans_bound),
        TEST(is_safe_after_every_prefix_of_any_change),
        TEST(goes_back_to_the_former_plan_half_way),
        TEST(advises_an_apply_only_if_the_queue_lacks_a_route),
        TEST(keeps_the_bindings_of_others),
        TEST(does_without_the_ways_of_a_move_that_was_killed),
        TEST(leaves_bindings_of_queues_that_stay_alone),
        TEST(survives_any_failed_allocation),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
