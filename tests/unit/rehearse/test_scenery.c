/* What a rehearsal declares, and what it takes over from the real thing. */
#include "change/rehearse/scenery.h"

#include "broker/read/source.h"
#include "plan/v2/plan.h"

#include "../v2/fixture.h"

#include <stdlib.h>

/* Builds the scenery of an entry under what a broker exported. */
static struct lq_scenery build(struct fixture *fixture, double scale,
                               const char *exported)
{
    static struct lq_entry entry;
    static struct lq_live live;
    const struct lilyq_definitions definitions = {"d.json", exported,
                                                  strlen(exported), "/"};
    struct lq_scenery scenery = {.live = &live, .scale = scale};

    entry = entry_at(1, "q");
    entry.retry_attempts = 2;
    entry.topology_ownership = LQ_EXTERNAL;
    entry.dead_letter_exchange = "dead";
    entry.dead_letter_routing_key = "dead";
    entry.auto_delete = true;
    assert_int_equal(lq_plan_build(&entry, 1, &fixture->diags, &scenery.plan),
                     LQ_OK);
    assert_int_equal(
        lq_live_from_definitions(&definitions, &fixture->diags, &live), LQ_OK);
    assert_int_equal(lq_scenery_build(&scenery, &fixture->arena), LQ_OK);
    return scenery;
}

#define NOTHING                                                                \
    "{\"exchanges\":[],\"queues\":[],\"bindings\":[],\"policies\":[]}"

static int64_t argument(const struct lq_queue *queue, const char *key)
{
    for (size_t i = 0; i < queue->argument_count; ++i) {
        if (strcmp(queue->arguments[i].key, key) == 0) {
            return queue->arguments[i].number;
        }
    }
    fail_msg("no %s in '%s'", key, queue->name);
    return 0;
}

static void scaling_keeps_delays_in_their_order(void **state)
{
    uint64_t last = 0;

    (void)state;
    assert_int_equal(lq_scenery_millis(0.01, 100), 100);
    assert_int_equal(lq_scenery_millis(0.01, 1000), 1000);
    assert_int_equal(lq_scenery_millis(0.01, 900000), 9990);
    assert_int_equal(lq_scenery_millis(1, 900000), 900000);
    for (uint64_t millis = 100; millis <= 900000; millis += 100) {
        const uint64_t scaled = lq_scenery_millis(0.01, millis);

        assert_true(scaled > last);
        last = scaled;
    }
}

static void queues_have_room_for_a_few_messages(void **state)
{
    const struct lq_scenery scenery = build(*state, 0.5, NOTHING);
    const struct lq_queue *const queues = scenery.set.queues;

    assert_int_equal(scenery.set.queue_count, 4);
    assert_int_equal(argument(&queues[0], "x-max-length"), 6);
    assert_int_equal(argument(&queues[1], "x-max-length"), 1);
    assert_int_equal(argument(&queues[1], "x-message-ttl"), 1000);
    assert_int_equal(argument(&queues[2], "x-message-ttl"), 1500);
    assert_int_equal(argument(&queues[3], "x-max-length"), 2);
    assert_int_equal(argument(&scenery.plan->queues[2], "x-message-ttl"), 2000);
}

static void everything_is_declared_whoever_owns_it(void **state)
{
    const struct lq_scenery scenery = build(*state, 1, NOTHING);

    assert_int_equal(scenery.set.queues[0].ownership, LQ_FRAMEWORK_MANAGED);
    assert_int_equal(scenery.set.exchanges[0].ownership, LQ_FRAMEWORK_MANAGED);
    assert_false(scenery.set.queues[0].auto_delete);
}

static void assert_has(const char *text, const char *part, bool wanted)
{
    if ((strstr(text, part) != NULL) != wanted) {
        fail_msg("%s'%s' in\n%s", wanted ? "no " : "", part, text);
    }
}

static void policies_come_along_with_their_times_scaled(void **state)
{
    const struct lq_scenery scenery =
        build(*state, 0.1,
              "{\"exchanges\":[],\"queues\":[],\"bindings\":[],\"policies\":[{"
              "\"vhost\":\"/\",\"name\":\"p\",\"pattern\":\".*\","
              "\"apply-to\":\"queues\",\"priority\":3,\"definition\":{"
              "\"message-ttl\":11000,\"max-length\":7,"
              "\"overflow\":\"drop-head\"}}]}");

    assert_has(scenery.before, "\"priority\": 3", true);
    assert_has(scenery.before, "\"message-ttl\": 2000", true);
    assert_has(scenery.before, "\"max-length\": 7", true);
    assert_has(scenery.before, "\"overflow\": \"drop-head\"", true);
}

static void only_bindings_that_the_plan_can_take_come_along(void **state)
{
    const struct lq_scenery scenery = build(
        *state, 1,
        "{\"exchanges\":[{\"vhost\":\"/\",\"name\":\"orders\","
        "\"type\":\"direct\",\"durable\":true,\"auto_delete\":false,"
        "\"internal\":false,\"arguments\":{\"alternate-exchange\":\"lost\"}},"
        "{\"vhost\":\"/\",\"name\":\"lost\",\"type\":\"fanout\","
        "\"durable\":true,\"auto_delete\":false,\"internal\":false,"
        "\"arguments\":{}}],\"queues\":[],\"policies\":[],\"bindings\":["
        "{\"vhost\":\"/\",\"source\":\"orders\",\"destination\":\"q\","
        "\"destination_type\":\"queue\",\"routing_key\":\"q\","
        "\"arguments\":{}},"
        "{\"vhost\":\"/\",\"source\":\"orders\",\"destination\":\"audit\","
        "\"destination_type\":\"queue\",\"routing_key\":\"q\","
        "\"arguments\":{}},"
        "{\"vhost\":\"/\",\"source\":\"orders\",\"destination\":\"usual\","
        "\"destination_type\":\"queue\",\"routing_key\":\"other\","
        "\"arguments\":{}},"
        "{\"vhost\":\"/\",\"source\":\"lost\",\"destination\":\"found\","
        "\"destination_type\":\"queue\",\"routing_key\":\"\","
        "\"arguments\":{}}]}");
    const char *const *const strays = scenery.strays.items;

    assert_int_equal(scenery.strays.count, 2);
    assert_string_equal(strays[0], "audit");
    assert_string_equal(strays[1], "found");
    assert_has(scenery.after, "\"destination\": \"audit\"", true);
    assert_has(scenery.after, "\"destination\": \"q\"", false);
    assert_has(scenery.after, "usual", false);
    assert_has(scenery.before, "\"alternate-exchange\": \"lost\"", true);
    assert_int_equal(scenery.set.exchanges[0].ownership, LQ_EXTERNAL);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(scaling_keeps_delays_in_their_order),
        TEST(queues_have_room_for_a_few_messages),
        TEST(everything_is_declared_whoever_owns_it),
        TEST(policies_come_along_with_their_times_scaled),
        TEST(only_bindings_that_the_plan_can_take_come_along),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
