/* How a rehearsal is told. */
#include "output/rehearse.h"

#include "core/base/buffer.h"
#include "plan/v2/plan.h"

#include "../v2/fixture.h"

typedef enum lq_status render(const struct lq_rehearsal *about,
                              struct lq_arena *arena,
                              const struct lilyq_sink *sink);

static int keep(void *data, const char *bytes, size_t length)
{
    lq_buffer_add_bytes(data, bytes, length);
    return 0;
}

static const struct lq_live_policy policy = {.name = "short"};

/* What explains that a message came back too early. */
static const struct lq_finding finding = {
    .code = LQ_QUEUE_SHADOWED,
    .resource = LQ_QUEUE,
    .name = "q.retry.v2.1000ms",
    .field = "message-ttl",
    .planned = {"1000", "integer"},
    .actual = {"500", "integer"},
    .policy = &policy,
};

static void add(struct lq_array *array, const void *item,
                struct lq_arena *arena)
{
    const void **const slot = lq_array_push(array, arena);

    assert_non_null(slot);
    *slot = item;
}

/* Tells of an entry whose bucket may have failed. */
static const char *tell(struct fixture *fixture, bool failed, render *how)
{
    struct lq_entry entry = entry_at(7, "q");
    const struct lq_live live = {.source = "http://host:15672"};
    struct lq_proof proofs[3] = {{.kind = LQ_PROOF_MAIN},
                                 {.kind = LQ_PROOF_BUCKET,
                                  .ttl_millis = 1000,
                                  .took_millis = 500,
                                  .returned = true},
                                 {.kind = LQ_PROOF_DEAD_LETTERS}};
    struct lq_rehearsal about = {.scenery = {.live = &live, .scale = 0.5},
                                 .proofs = proofs,
                                 .count = 3,
                                 .failed = failed,
                                 .millis = 1234,
                                 .broker = "host:5672"};
    struct lq_buffer buffer;
    const struct lilyq_sink sink = {keep, &buffer};

    entry.retry_attempts = 1;
    assert_int_equal(
        lq_plan_build(&entry, 1, &fixture->diags, &about.scenery.plan), LQ_OK);
    for (size_t i = 0; i < 3; ++i) {
        proofs[i].logical = about.scenery.plan->logicals;
        lq_array_init(&proofs[i].faults, sizeof(const char *));
        lq_array_init(&proofs[i].causes, sizeof(const struct lq_finding *));
    }
    proofs[1].bucket = proofs[1].logical->buckets;
    if (failed) {
        add(&proofs[1].faults, "it is too early", &fixture->arena);
        add(&proofs[1].causes, &finding, &fixture->arena);
    }
    lq_buffer_init(&buffer, &fixture->arena);
    assert_int_equal(how(&about, &fixture->arena, &sink), LQ_OK);
    return lq_buffer_text(&buffer);
}

static void people_get_a_line_for_an_entry_that_passed(void **state)
{
    assert_string_equal(tell(*state, false, lq_rehearsal_text_render),
                        "ok    q: 3 cases\n");
}

static void people_get_what_failed_and_why(void **state)
{
    assert_string_equal(
        tell(*state, true, lq_rehearsal_text_render),
        "FAIL  q: 1 of 3 cases failed\n"
        "    retry after 1000 ms: it is too early\n"
        "      cause: queue 'q.retry.v2.1000ms': message-ttl is 500 by policy "
        "'short', plan says 1000\n");
}

static void programs_get_every_case(void **state)
{
    assert_string_equal(
        tell(*state, true, lq_rehearsal_json_render),
        "{\n"
        "  \"format\": \"lilyq-rehearsal\",\n"
        "  \"format_version\": 1,\n"
        "  \"broker\": \"host:5672\",\n"
        "  \"broker_version\": null,\n"
        "  \"policies_from\": \"http://host:15672\",\n"
        "  \"scale\": 0.5,\n"
        "  \"millis\": 1234,\n"
        "  \"failed\": 1,\n"
        "  \"cases\": [\n"
        "    {\"logical_queue\": \"q\", \"role\": \"main\", \"passed\": true, "
        "\"faults\": [], \"causes\": []},\n"
        "    {\"logical_queue\": \"q\", \"role\": \"retry_bucket\", "
        "\"delay_millis\": 1000, \"rehearsed_millis\": 1000, "
        "\"took_millis\": 500, \"passed\": false, \"faults\": [\"it is too "
        "early\"], \"causes\": [\"queue 'q.retry.v2.1000ms': message-ttl is "
        "500 by policy 'short', plan says 1000\"]},\n"
        "    {\"logical_queue\": \"q\", \"role\": \"dead_letter\", \"passed\": "
        "true, \"faults\": [], \"causes\": []}\n"
        "  ]\n"
        "}\n");
}

static void a_pipeline_gets_a_test_for_each_case(void **state)
{
    const char *const text = tell(*state, true, lq_rehearsal_junit_render);

    assert_non_null(strstr(text, "tests=\"3\" failures=\"1\""));
    assert_non_null(strstr(text, "name=\"q: retry after 1000 ms\""));
    assert_non_null(strstr(text, "name=\"q: dead letters\""));
    assert_non_null(strstr(text, "it is too early"));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(people_get_a_line_for_an_entry_that_passed),
        TEST(people_get_what_failed_and_why),
        TEST(programs_get_every_case),
        TEST(a_pipeline_gets_a_test_for_each_case),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
