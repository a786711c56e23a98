/* What is checked before the queues of a definitions file are replaced. */
#include "change/migrate/check.h"

#include "change/migrate/capacity.h"
#include "core/state/planned.h"

#include "../policy/policy_fixture.h"

enum { JOBS, WAIT, QUEUE_COUNT };

static const struct lq_place place = {.file = "d.json", .line = 1};
static const struct lq_topology no_entries;
static const struct lq_binding bindings[] = {{.source = "amq.direct",
                                              .routing_key = "a",
                                              .destination = "jobs",
                                              .place = &place},
                                             {.source = "amq.direct",
                                              .routing_key = "b",
                                              .destination = "jobs.wait",
                                              .place = &place}};

#define BY_NAME "x-dead-letter-exchange= x-dead-letter-routing-key=jobs"
#define REJECTS "x-dead-letter-exchange=amq.direct x-dead-letter-routing-key=b"
#define DELAY                                                                  \
    "x-dead-letter-exchange=amq.direct x-dead-letter-routing-key=a "           \
    "x-message-ttl=1200000"

struct scene {
    struct fixture *fixture;
    struct lq_queue queues[QUEUE_COUNT];
    struct lq_topology plan;
    struct lq_live live;
    struct lq_migration migration;
    uint64_t recent; /* messages in "jobs.wait" that only a recount finds */
    struct lq_inspection moved; /* what the first move of "jobs" finds */
    uint64_t property_bytes; /* of each queue; 0: its messages were not read */
    const char *expected;    /* by '--expect' */
};

static void define_queue(struct scene *scene, size_t index, const char *text)
{
    struct lq_arena *const arena = &scene->fixture->arena;
    const struct lq_live_arguments table = definition_of(arena, text);

    scene->queues[index] =
        (struct lq_queue){.name = bindings[index].destination,
                          .durable = true,
                          .arguments = lq_planned_table_of(&table, arena),
                          .argument_count = table.count,
                          .place = &place,
                          .group = bindings[index].destination,
                          .locked = bindings[index].destination};
}

/* The broker has queues with these arguments, and 10 messages in "jobs". */
static void open_scene(struct scene *scene, struct fixture *fixture,
                       const char *jobs, const char *wait)
{
    *scene = (struct scene){.fixture = fixture,
                            .plan = {.entries = &no_entries,
                                     .queues = scene->queues,
                                     .queue_count = QUEUE_COUNT,
                                     .bindings = bindings,
                                     .binding_count = COUNT(bindings)}};
    define_queue(scene, JOBS, jobs);
    define_queue(scene, WAIT, wait);
    assert_int_equal(lq_live_of(&scene->plan, &fixture->arena, &scene->live),
                     LQ_OK);
    scene->live.parts = ~0U;
    scene->live.version = "3.13.7";
    lq_live_queue(&scene->live, "jobs")->messages = 10;
}

/* Returns the problems, a line each. */
static const char *check(struct scene *scene)
{
    struct lq_arena *const arena = &scene->fixture->arena;
    struct lq_policies policies;
    const struct lq_migration_input input = {.plan = &scene->plan,
                                             .live = &scene->live,
                                             .policies = &policies,
                                             .publishers_stopped = true};
    struct lq_flows flows;
    struct lq_diags diags;
    const char *lines = "";

    lq_diags_init(&diags, arena);
    assert_int_equal(lq_policies_init(&policies, &scene->live, arena), LQ_OK);
    assert_int_equal(lq_migration_plan(&input, arena, &scene->migration),
                     LQ_OK);
    assert_int_equal(lq_flows_find(&input, &scene->migration, arena, &flows),
                     LQ_OK);
    for (size_t i = 0; i < flows.backlogs.count; ++i) {
        struct lq_backlog *const backlog =
            ((struct lq_backlog **)flows.backlogs.items)[i];

        backlog->is_measured = true;
        backlog->property_bytes = scene->property_bytes;
    }
    if (scene->recent > 0) {
        lq_live_queue(&scene->live, "jobs.wait")->messages = scene->recent;
    }
    lq_migration_check(&input, &scene->migration, &diags);
    lq_capacity_check(&flows, &diags);
    const struct lq_vhost_change change =
        lq_vhost_change_of(&scene->live, &scene->plan, arena);
    struct lq_drop_consent consent;

    assert_int_equal(lq_drop_consent_read(scene->expected, &diags, &consent),
                     LQ_OK);
    flows.diags = &diags;
    lq_flows_describe(&flows, &change, &consent);
    lq_drop_consent_check(&consent, &diags);
    if (scene->moved.messages > 0) {
        assert_int_equal(
            lq_capacity_measured(&flows, "jobs", &scene->moved,
                                 &(struct lq_session){.diags = &diags}),
            LQ_REFUSED);
    }
    for (size_t i = 0; i < diags.items.count; ++i) {
        lines = lq_format(arena, "%s%s\n", lines,
                          lq_diag_line(arena, lq_diags_at(&diags, i)));
    }
    return lines;
}

static void refuses_a_backlog_only_if_the_new_queue_drops_it(void **state)
{
    struct scene scene;

    open_scene(&scene, *state, "x-max-length=8 x-overflow=reject-publish", "");
    define_queue(&scene, JOBS, "x-max-length=10");
    assert_string_equal(check(&scene), "");
    define_queue(&scene, JOBS, "x-max-length=9");
    assert_non_null(strstr(check(&scene), "1: queue 'jobs' holds 10 messages"));
}

static void refuses_messages_that_may_outgrow_a_byte_limit(void **state)
{
    struct scene scene;

    open_scene(&scene, *state, "x-max-length-bytes=2000", "");
    scene.live.version = "4.3.6";
    lq_live_queue(&scene.live, "jobs")->bytes = 1000;
    define_queue(
        &scene, JOBS,
        "x-delivery-limit=-1 x-max-length-bytes=2000 x-queue-type=quorum");
    assert_string_equal(check(&scene), ""); /* the first move measures */
    open_scene(&scene, *state, "x-max-length-bytes=2000 x-queue-type=quorum",
               BY_NAME);
    scene.live.version = "4.3.6";
    lq_live_queue(&scene.live, "jobs")->bytes = 1000;
    define_queue(
        &scene, JOBS,
        "x-delivery-limit=-1 x-max-length-bytes=2000 x-queue-type=quorum");
    assert_non_null(strstr(check(&scene), "may take 40960 more bytes"));
    scene.property_bytes = 1000;
    assert_string_equal(check(&scene), "");
    scene.property_bytes = 0;
    define_queue(
        &scene, JOBS,
        "x-delivery-limit=-1 x-max-length-bytes=41960 x-queue-type=quorum");
    assert_string_equal(check(&scene), "");
}

static void refuses_a_ttl_that_ends_during_the_run(void **state)
{
    struct scene scene;

    open_scene(&scene, *state, "x-message-ttl=5000", "");
    define_queue(&scene, JOBS, "x-message-ttl=6000");
    assert_non_null(
        strstr(check(&scene), "1: warning: the TTL of 10 messages"));
    define_queue(&scene, JOBS, "x-message-ttl=4000");
    assert_non_null(strstr(check(&scene), "TTL of 4000 ms would expire"));
    define_queue(&scene, JOBS, "x-message-ttl=6000");
    add_policy(&scene.live, "young jobs", 0, "message-ttl=3000");
    assert_non_null(strstr(check(&scene), "TTL of 3000 ms would expire"));
    lq_live_queue(&scene.live, "jobs")->messages = 0;
    assert_non_null(
        strstr(check(&scene), "1: warning: queue 'jobs' has a TTL of 3000 ms"));
}

static void refuses_an_expiry_that_a_delay_outlasts(void **state)
{
    struct scene scene;

    open_scene(&scene, *state, REJECTS " x-expires=1000000", DELAY);
    define_queue(&scene, JOBS, REJECTS " x-expires=1000000 x-max-length=99");
    define_queue(&scene, WAIT, DELAY " x-max-length=99");
    assert_null(strstr(check(&scene), "before consumers are back"));
    scene.recent = 1;
    assert_non_null(strstr(check(&scene), "before consumers are back"));
}

static void refuses_while_dead_letters_may_come_by_name(void **state)
{
    struct scene scene;
    struct lq_live_queue *source = NULL;

    open_scene(&scene, *state, "", BY_NAME " x-message-ttl=7200000");
    source = lq_live_queue(&scene.live, "jobs.wait");
    define_queue(&scene, JOBS, "x-queue-type=quorum");
    assert_string_equal(check(&scene), "");
    source->messages = 1;
    assert_non_null(strstr(check(&scene), "until the first queue is empty"));
    source->consumers = 1;
    assert_non_null(strstr(check(&scene), "stop the consumers of the first"));
}

static void gives_a_delay_queues_policy_to_its_temporary_queue(void **state)
{
    struct scene scene;
    const struct lq_queue *temporary = NULL;

    open_scene(&scene, *state, REJECTS, "");
    add_policy(&scene.live, "delay wait", 0,
               "dead-letter-exchange=amq.direct dead-letter-routing-key=a "
               "message-ttl=5000");
    define_queue(&scene, WAIT, "x-max-length=7");
    assert_string_equal(check(&scene), "");
    temporary = (*(struct lq_replaced **)scene.migration.replaced.items)
                    ->planned[LQ_TEMPORARY];
    assert_int_equal(lq_argument_of_key(temporary, "message-ttl")->number,
                     5000);
    assert_string_equal(
        lq_argument_of_key(temporary, "dead-letter-routing-key")->text, "a");
    assert_null(lq_argument_of_key(temporary, "max-length"));
}

static void names_only_the_keys_that_lapse(void **state)
{
    struct scene scene;

    open_scene(&scene, *state, "", "");
    add_policy(&scene.live, "ha ^jobs", 1,
               "expires=3600000 ha-mode=all max-length=50 "
               "max-length-bytes=9000");
    add_policy(&scene.live, "all ^jobs", 0, "max-length=50");
    define_queue(&scene, JOBS, "x-queue-type=quorum x-max-length-bytes=9000");
    assert_string_equal(
        check(&scene),
        "d.json:1: warning: queue 'jobs' loses expires = 3600000 of "
        "policy 'ha': its new type ignores a policy with ha-mode, so give it "
        "one without\n");
}

static void refuses_a_file_with_a_temporary_queue(void **state)
{
    struct scene scene;

    open_scene(&scene, *state, "", "");
    scene.queues[WAIT].name = "jobs.lilyq-migrate";
    scene.plan.binding_count = 1;
    assert_non_null(strstr(check(&scene), "is named as a temporary queue"));
}

/* "jobs" is replaced, and has won its tie against a policy with these keys. */
static void open_tie(struct scene *scene, struct fixture *fixture,
                     const char *keys)
{
    open_scene(scene, fixture, "",
               "x-dead-letter-exchange=amq.direct "
               "x-dead-letter-routing-key=a x-message-ttl=5000");
    add_policy(&scene->live, "winner ^jobs$", 0, "max-length=900");
    add_policy(&scene->live, "loser ^jobs$", 0, keys);
    lq_live_queue(&scene->live, "jobs")->policy = "winner";
    define_queue(scene, JOBS, "x-max-priority=2");
}

static void checks_the_new_queue_under_the_loser_of_a_tie(void **state)
{
    struct scene scene;

    open_tie(&scene, *state,
             "dead-letter-exchange=amq.fanout message-ttl=3000");
    assert_non_null(strstr(check(&scene), "message-ttl deletes"));

    open_tie(&scene, *state, "max-length=12");
    assert_null(strstr(check(&scene), "'loser'"));
    lq_live_queue(&scene.live, "jobs.wait")->messages = 3;
    define_queue(&scene, WAIT, DELAY " x-max-length=99");
    assert_non_null(strstr(check(&scene), "max-length deletes"));

    open_tie(&scene, *state, "max-length-bytes=2000");
    assert_null(strstr(check(&scene), "'loser'"));
    scene.moved = (struct lq_inspection){.messages = 10, .body_bytes = 3000};
    assert_non_null(strstr(check(&scene), "max-length-bytes deletes"));
}

static void finds_what_a_resumed_run_drops(void **state)
{
    static const struct {
        const char *policy;
        bool is_missing; /* "jobs"; its temporary queue has 10 messages too */
        const char *text;
    } rows[] = {
        {"max-length=19", false, "its limit of 19 messages"},
        {"max-length=19", false,
         "raise the limit\notherwise, agree to drop up to 1 message in all "
         "with '--expect 1'"},
        {"max-length-bytes=99", false, "'--expect 20'"},
        {"max-length=20", false, NULL},
        {"max-length-bytes=99", false, "its limit of 99 bytes"},
        {"max-length=19 overflow=reject-publish", false, NULL},
        {"message-ttl=3000", true, "to a short TTL"},
        {"message-ttl=3000", false, "to a short TTL"},
        {"message-ttl=3600000", true, NULL},
        {"dead-letter-exchange=amq.fanout message-ttl=3000", true,
         "to a short TTL"},
        {"dead-letter-exchange=amq.direct dead-letter-routing-key=b "
         "message-ttl=3000",
         true, NULL},
    };

    for (size_t i = 0; i < COUNT(rows); ++i) {
        struct scene scene;

        open_scene(&scene, *state, "", "");
        struct lq_live_queue temporary = *lq_live_queue(&scene.live, "jobs");

        temporary.name = "jobs.lilyq-migrate";
        temporary.bytes = 100;
        if (rows[i].is_missing) {
            struct lq_topology rest = scene.plan;

            rest.queues = &scene.queues[WAIT];
            rest.bindings = &bindings[WAIT];
            rest.queue_count = rest.binding_count = 1;
            assert_int_equal(
                lq_live_of(&rest, &scene.fixture->arena, &scene.live), LQ_OK);
            scene.live.parts = ~0U;
        }
        assert_int_equal(lq_live_add_queue(&scene.live, &temporary), LQ_OK);
        add_policy(&scene.live, "limit ^jobs$", 0, rows[i].policy);
        const char *const said = check(&scene);

        if (rows[i].text
                ? !strstr(said, rows[i].text)
                : strstr(said, "to keep them") || strstr(said, "oldest")) {
            fail_msg("row %zu: %s", i, said);
        }
        scene.expected = "0-20";
        assert_null(strstr(check(&scene), "raise the limit"));
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(checks_the_new_queue_under_the_loser_of_a_tie),
        TEST(refuses_a_backlog_only_if_the_new_queue_drops_it),
        TEST(refuses_messages_that_may_outgrow_a_byte_limit),
        TEST(refuses_a_ttl_that_ends_during_the_run),
        TEST(refuses_an_expiry_that_a_delay_outlasts),
        TEST(refuses_while_dead_letters_may_come_by_name),
        TEST(gives_a_delay_queues_policy_to_its_temporary_queue),
        TEST(finds_what_a_resumed_run_drops),
        TEST(names_only_the_keys_that_lapse),
        TEST(refuses_a_file_with_a_temporary_queue),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
