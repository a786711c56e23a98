/* The planner, with queues of a definitions file. */
#include "change/migrate/plan.h"

#include "core/policy/pcre.h"
#include "core/policy/transition.h"

#include "world.h"

#define TEXT(key, value)                                                       \
    {                                                                          \
        key, LQ_LONGSTR, value, 0                                              \
    }
#define NUMBER(key, value)                                                     \
    {                                                                          \
        key, LQ_INT64, NULL, value                                             \
    }
#define QUEUE(text, list)                                                      \
    {                                                                          \
        .name = (text), .durable = true, .arguments = (list),                  \
        .argument_count = COUNT(list), .place = &place, .group = (text),       \
        .locked = (text)                                                       \
    }
#define BINDING(from, key, to)                                                 \
    .source = (from), .routing_key = (key), .destination = (to), .place = &place

static const struct lq_place place = {.file = "d.json"};
static const struct lq_topology no_entries;
static const struct lq_argument classic[] = {TEXT("x-queue-type", "classic")};
static const struct lq_argument quorum[] = {TEXT("x-queue-type", "quorum")};
static const struct lq_argument limited[] = {NUMBER("x-max-length", 9)};
static const struct lq_argument one[] = {NUMBER("level", 1)};
static const struct lq_argument two[] = {NUMBER("level", 2)};

static const struct lq_queue old_jobs[] = {QUEUE("jobs", classic)};
static const struct lq_queue new_jobs[] = {QUEUE("jobs", quorum)};

/* The file has the first two. */
static const struct lq_binding bindings[] = {
    {BINDING("amq.direct", "jobs", "jobs")},
    {BINDING("amq.headers", "", "jobs"), .arguments = one, .argument_count = 1},
    {BINDING("amq.headers", "", "jobs"), .arguments = two, .argument_count = 1},
    {BINDING("amq.topic", "theirs.#", "jobs")}};

struct scene {
    struct world world;
    struct lq_topology plan;
    const struct lq_policy *present; /* the one policy there is, or NULL */
    const struct lq_policy *wanted;  /* a late one, or NULL */
    const char *default_type;
    struct lq_live live;
    struct lq_migration migration;
};

static struct scene scene_of(struct fixture *fixture,
                             const struct lq_queue *before,
                             const struct lq_queue *after, size_t count)
{
    struct scene scene = {.world.arena = &fixture->arena,
                          .plan = {.entries = &no_entries,
                                   .queues = after,
                                   .queue_count = count,
                                   .bindings = bindings,
                                   .binding_count = 2}};

    world_add(&scene.world,
              &(struct lq_topology){.queues = before,
                                    .queue_count = count,
                                    .bindings = bindings,
                                    .binding_count = COUNT(bindings)});
    scene.world.queues[0].messages = 5;
    return scene;
}

static void show(struct scene *scene)
{
    const struct world *const world = &scene->world;
    struct lq_queue queues[WORLD_MOST];

    for (size_t i = 0; i < world->queue_count; ++i) {
        queues[i] = *world->queues[i].queue;
    }
    assert_int_equal(
        lq_live_of(
            &(struct lq_topology){.queues = queues,
                                  .queue_count = world->queue_count,
                                  .bindings = world->bindings,
                                  .binding_count = world->binding_count,
                                  .policies = scene->present,
                                  .policy_count = scene->present != NULL},
            world->arena, &scene->live),
        LQ_OK);
    scene->live.version = "3.13.7";
    scene->live.default_queue_type = scene->default_type;
}

/* Returns the number of steps. A rollback follows a migration. */
static size_t derive(struct scene *scene, bool rollback)
{
    struct lq_arena *const arena = scene->world.arena;
    const struct lq_topology replaced = scene->migration.plan;
    struct lq_steps late;
    struct lq_live future;
    struct lq_policies policies = {0};
    const struct lq_migration_input input = {
        .plan = rollback ? &replaced : &scene->plan,
        .live = &scene->live,
        .policies = rollback ? NULL : &policies,
        .late_policies = &late,
        .rollback = rollback};

    show(scene);
    lq_array_init(&late.items, sizeof(struct lq_step));
    if (scene->wanted) {
        lq_steps_add(&late,
                     &(struct lq_step){.kind = LQ_STEP_SET_POLICY, .name = "p"},
                     arena);
    }
    future = lq_live_with_policies(&scene->live, scene->wanted,
                                   scene->wanted != NULL, arena);
    assert_int_equal(lq_policies_init(&policies, &future, arena), LQ_OK);
    assert_int_equal(lq_migration_plan(&input, arena, &scene->migration),
                     LQ_OK);
    return scene->migration.steps.items.count;
}

/* The index of the first step of a kind on that name; SIZE_MAX: none. */
static size_t find(const struct scene *scene, enum lq_step_kind kind,
                   const char *name)
{
    const struct lq_steps *const steps = &scene->migration.steps;

    for (size_t i = 0; i < steps->items.count; ++i) {
        if (lq_step_at(steps, i)->kind == kind &&
            strcmp(lq_step_at(steps, i)->name, name) == 0) {
            return i;
        }
    }
    return SIZE_MAX;
}

/* Takes steps; after each, every binding leads to one of the two queues. */
static void take(struct scene *scene, size_t count)
{
    size_t index = 0;

    for (size_t i = 0; i < count; ++i) {
        world_do(&scene->world, lq_step_at(&scene->migration.steps, i));
        for (size_t j = 0; j < COUNT(bindings); ++j) {
            struct lq_binding moved = bindings[j];

            moved.destination = "jobs" LQ_TEMPORARY_SUFFIX;
            assert_true(world_is_bound(&scene->world, &bindings[j], &index) ||
                        world_is_bound(&scene->world, &moved, &index));
        }
    }
}

static void finish(struct scene *scene, bool rollback)
{
    take(scene, derive(scene, rollback));
    assert_int_equal(scene->world.queue_count, 1);
    assert_int_equal(scene->world.queues[0].messages, 5);
    assert_int_equal(scene->world.binding_count, COUNT(bindings));
}

static void keeps_all_bindings_wherever_it_is_stopped(void **state)
{
    struct scene start = scene_of(*state, old_jobs, new_jobs, 1);
    const size_t count = derive(&start, false);

    assert_int_equal(count, 8 + 4 * COUNT(bindings));
    for (size_t done = 0; done <= count; ++done) {
        struct scene scene = start;
        struct scene back;

        take(&scene, done);
        back = scene;
        finish(&back, true);
        finish(&scene, false);
        assert_true(lq_queue_is_quorum(scene.world.queues[0].queue));
    }
}

static void locks_a_queue_by_its_own_name(void **state)
{
    struct scene scene = scene_of(*state, old_jobs, new_jobs, 1);
    const char *const *locks = NULL;

    scene.plan.binding_count = scene.world.binding_count = 0;
    assert_int_equal(derive(&scene, false), 8);
    locks = scene.migration.locks.items;
    assert_int_equal(scene.migration.locks.count, 1);
    assert_string_equal(*locks, "jobs");
}

static void names_the_default_type_only_of_a_replaced_queue(void **state)
{
    static const struct lq_queue untyped[] = {QUEUE("jobs", limited)};
    struct lq_queue same = untyped[0];
    struct scene scene = scene_of(*state, new_jobs, untyped, 1);

    scene.default_type = "quorum";
    finish(&scene, false);
    assert_true(lq_queue_is_quorum(scene.world.queues[0].queue));
    same.argument_count = 0;
    scene = scene_of(*state, old_jobs, &same, 1);
    scene.default_type = "quorum";
    assert_int_equal(derive(&scene, false), 0);
}

static void tells_of_a_binding_with_a_void_argument(void **state)
{
    static const struct lq_argument shown[] = {TEXT("level", "undefined")};
    struct scene scene = scene_of(*state, old_jobs, new_jobs, 1);

    scene.world.bindings[2].arguments = shown;
    (void)derive(&scene, false);
    assert_int_equal(scene.migration.others.count, 1);
}

/*
 * The last argument of the delay queue is its TTL; the counts leave it in or
 * out. With `rejects`, the work queue dead-letters to the delay queue.
 */
static bool drains(struct fixture *fixture, size_t before, size_t after,
                   bool rejects)
{
    static const struct lq_argument delay[] = {
        TEXT("x-dead-letter-exchange", "amq.direct"),
        TEXT("x-dead-letter-routing-key", "jobs"),
        NUMBER("x-message-ttl", 5000)};
    static const struct lq_argument work[] = {
        TEXT("x-dead-letter-exchange", ""),
        TEXT("x-dead-letter-routing-key", "jobs.delay")};
    struct lq_queue old[] = {QUEUE("jobs", work), QUEUE("jobs.delay", delay)};
    struct lq_queue new[] = {old[0], old[1]};
    struct scene scene;

    old[0].argument_count = new[0].argument_count = rejects ? COUNT(work) : 0;
    old[1].durable = false;
    old[1].argument_count = before;
    new[1].argument_count = after;
    scene = scene_of(fixture, old, new, 2);
    (void)derive(&scene, false);
    assert_true((find(&scene, LQ_STEP_DRAIN, "jobs.delay") == SIZE_MAX) !=
                (find(&scene, LQ_STEP_MOVE, "jobs.delay") == SIZE_MAX));
    return find(&scene, LQ_STEP_DRAIN, "jobs.delay") != SIZE_MAX;
}

static void drains_only_what_a_ttl_returns_to_its_work_queue(void **state)
{
    assert_true(drains(*state, 3, 3, true));
    assert_true(drains(*state, 3, 2, true));
    assert_false(drains(*state, 3, 3, false));
    assert_false(drains(*state, 2, 3, true));
    assert_false(drains(*state, 2, 2, true));
}

static void keeps_a_policy_only_if_it_changes_for_an_old_queue(void **state)
{
    static const struct lq_argument mirrored[] = {TEXT("ha-mode", "all")};
    static const struct lq_argument bounded[] = {NUMBER("max-length", 99)};
    static const struct lq_policy present = {.name = "p",
                                             .pattern = "^jobs",
                                             .apply_to = "queues",
                                             .priority = 7,
                                             .keys = mirrored,
                                             .key_count = 1};
    struct lq_policy wanted = present;
    struct scene scene = scene_of(*state, old_jobs, new_jobs, 1);
    const struct lq_policy *kept = NULL;

    scene.present = &present;
    scene.wanted = &wanted;
    wanted.pattern = "^jobs$";
    (void)derive(&scene, false);
    assert_int_equal(find(&scene, LQ_STEP_SET_POLICY, "p"), 0);
    wanted.keys = bounded;
    (void)derive(&scene, false);
    assert_int_equal(find(&scene, LQ_STEP_SET_POLICY, "p"), 1);
    kept = lq_step_at(&scene.migration.steps, 0)->policy;
    assert_string_equal(kept->pattern, "^(jobs)\\z");
    assert_string_equal(kept->apply_to, "classic_queues");
    assert_int_equal(kept->priority, 8);
    assert_string_equal(kept->keys->key, "ha-mode");
    assert_int_equal(find(&scene, LQ_STEP_DELETE_POLICY, kept->name),
                     find(&scene, LQ_STEP_DELETE_QUEUE, "jobs") + 1);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(keeps_all_bindings_wherever_it_is_stopped),
        TEST(locks_a_queue_by_its_own_name),
        TEST(names_the_default_type_only_of_a_replaced_queue),
        TEST(tells_of_a_binding_with_a_void_argument),
        TEST(drains_only_what_a_ttl_returns_to_its_work_queue),
        TEST(keeps_a_policy_only_if_it_changes_for_an_old_queue),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
