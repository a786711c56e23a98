/* What a rehearsal sends, and what it makes of what comes back. */
#include "change/rehearse/part.h"
#include "plan/v2/backoff.h"
#include "plan/v2/plan.h"

#include "../v2/fixture.h"

static const struct lq_target main_queue = {"orders", "q"};
static const struct lq_target bucket = {"orders.retry.v2", "q.retry.1000ms"};

static const struct lq_logical *plan_one(struct fixture *fixture)
{
    static struct lq_entry entry;
    const struct lq_topology *plan = NULL;

    entry = entry_at(1, "q");
    entry.retry_attempts = 3;
    entry.retry_jitter_ratio = 0.2;
    assert_int_equal(lq_plan_build(&entry, 1, &fixture->diags, &plan), LQ_OK);
    return plan->logicals;
}

static void an_event_id_leads_into_the_bucket_that_it_is_for(void **state)
{
    const struct lq_logical *const logical = plan_one(*state);
    char id[LQ_EVENT_ID_TEXT];

    for (uint32_t attempt = 1; attempt <= logical->attempt_count; ++attempt) {
        const struct lq_attempt *const delays = &logical->attempts[attempt - 1];

        for (size_t i = 0; i < delays->count; ++i) {
            const struct lq_bucket wanted = {delays->delays_millis[i], "", ""};

            lq_probe_event_id(logical, &wanted, attempt, i, id);
            assert_int_equal(lq_backoff_select(logical->entry, id, attempt),
                             wanted.delay_millis);
        }
    }
}

/* A message with so many retries behind it, as it is delivered. */
static void deliver(struct fixture *fixture, uint32_t retries,
                    struct lq_letter *out)
{
    const struct lq_probe probe = {.kind = LQ_PROBE,
                                   .proof = 42,
                                   .event_id =
                                       "00000001-0000-4000-8000-000000000001",
                                   .retries = retries};
    const struct lq_message message =
        lq_probe_message(&probe, &main_queue, &fixture->arena);

    lq_letter_read(&message, "", out);
}

static void a_message_tells_whose_it_is(void **state)
{
    struct lq_letter letter;
    struct lq_probe probe;

    deliver(*state, 2, &letter);
    assert_true(lq_probe_read(&letter, &probe));
    assert_int_equal(probe.kind, LQ_PROBE);
    assert_int_equal(probe.proof, 42);
    assert_int_equal(probe.retries, 2);
    letter.properties.parts[LQ_HEADERS] = (struct lq_bytes){NULL, 0};
    assert_false(lq_probe_read(&letter, &probe));
}

static void a_hand_off_replaces_the_headers_of_a_failure(void **state)
{
    struct fixture *const fixture = *state;
    struct lq_message message;
    struct lq_letter letter;
    struct lq_probe probe;
    struct lq_extent before = {0};
    struct lq_extent after = {0};

    deliver(fixture, 1, &letter);
    for (uint32_t retries = 2; retries <= 3; ++retries) {
        message = lq_probe_hand_off(&letter, retries, "FAILED", &bucket,
                                    &fixture->arena);
        lq_letter_read(&message, "", &letter);
        assert_true(lq_probe_read(&letter, &probe));
        assert_int_equal(probe.retries, retries);
        assert_int_equal(letter.attempt, retries);
        assert_true(lq_bytes_equal(letter.code, lq_bytes_of("FAILED")));
        before = after;
        assert_true(
            lq_table_measure(letter.properties.parts[LQ_HEADERS], &after));
        if (retries == 3) {
            assert_int_equal(after.fields, before.fields);
        }
    }
    assert_true(lq_bytes_equal(message.exchange, lq_bytes_of(bucket.exchange)));
}

/* A part about the first bucket of an entry. */
static void begin(struct fixture *fixture, struct lq_proof *proof,
                  struct lq_part *part)
{
    const struct lq_logical *const logical = plan_one(fixture);

    *proof = (struct lq_proof){.kind = LQ_PROOF_BUCKET,
                               .logical = logical,
                               .bucket = logical->buckets,
                               .ttl_millis = 1000,
                               .took_millis = 1001};
    lq_array_init(&proof->faults, sizeof(const char *));
    *part = (struct lq_part){
        .proof = proof, .arena = &fixture->arena, .attempt = 1};
}

static const char *fault(const struct lq_proof *proof, size_t index)
{
    assert_true(index < proof->faults.count);
    return ((const char *const *)proof->faults.items)[index];
}

/* Judges a return after `took` millis. */
static const struct lq_proof *come_back(struct fixture *fixture, uint64_t took,
                                        uint64_t held_up)
{
    static struct lq_proof proof;
    struct lq_letter letter;
    struct lq_part part;

    begin(fixture, &proof, &part);
    proof.took_millis = took;
    deliver(fixture, 1, &letter);
    lq_judge_return(&part, &letter, 500, held_up);
    return &proof;
}

static void a_message_that_is_back_in_time_is_no_fault(void **state)
{
    assert_int_equal(come_back(*state, 1000, 0)->faults.count, 0);
    assert_int_equal(come_back(*state, 1500, 0)->faults.count, 0);
}

static void a_message_may_be_neither_early_nor_late(void **state)
{
    assert_string_equal(fault(come_back(*state, 900, 900), 0),
                        "a message came back after 900 ms instead of 1000");
    assert_string_equal(fault(come_back(*state, 1501, 20), 0),
                        "a message came back after 1501 ms instead of 1000");
}

static void what_was_held_up_is_not_the_buckets_fault(void **state)
{
    assert_string_equal(
        fault(come_back(*state, 5000, 3900), 0),
        "a message came back after 5000 ms instead of 1000; at that time any "
        "message took 3900 ms, so the connection, the broker or this machine "
        "was held up");
}

static void a_message_must_come_by_the_main_exchange_and_count(void **state)
{
    struct fixture *const fixture = *state;
    struct lq_proof proof;
    struct lq_letter letter;
    struct lq_part part;

    begin(fixture, &proof, &part);
    deliver(fixture, 0, &letter);
    letter.message.exchange = lq_bytes_of("x");
    lq_judge_return(&part, &letter, 500, 0);
    assert_string_equal(fault(&proof, 0),
                        "a message came by exchange 'x' with key 'q', not by "
                        "'orders' with 'q'");
    assert_string_equal(fault(&proof, 1),
                        "x-retry-count of a message is 0, not 1");
}

static void a_letter_that_is_missing_its_attempt_is_a_fault(void **state)
{
    struct fixture *const fixture = *state;
    struct lq_proof proof;
    struct lq_letter letter;
    struct lq_part part;

    begin(fixture, &proof, &part);
    deliver(fixture, 1, &letter);
    letter.message.exchange = lq_bytes_of("orders.dlx.v2");
    proof.kind = LQ_PROOF_DEAD_LETTERS;
    lq_judge_letter(&part, &letter, 1);
    assert_string_equal(
        fault(&proof, 0),
        "x-lily-failure-delivery-attempt of a dead letter is 0, not 2");
    assert_int_equal(proof.faults.count, 1);
}

static void a_queue_that_gets_copies_is_named_once(void **state)
{
    struct fixture *const fixture = *state;
    struct lq_proof proof;
    struct lq_letter letter;
    struct lq_part part;

    begin(fixture, &proof, &part);
    deliver(fixture, 1, &letter);
    lq_judge_stray(&part, &letter, "audit");
    lq_judge_stray(&part, &letter, "audit");
    assert_string_equal(fault(&proof, 0),
                        "queue 'audit' gets a message that is retried, too");
    assert_int_equal(proof.faults.count, 1);
    part.strayed = false;
    letter.message.exchange = lq_bytes_of("orders.retry.v2");
    lq_judge_stray(&part, &letter, "audit");
    assert_string_equal(
        fault(&proof, 1),
        "queue 'audit' gets a message that waits for its retry, too");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(an_event_id_leads_into_the_bucket_that_it_is_for),
        TEST(a_message_tells_whose_it_is),
        TEST(a_hand_off_replaces_the_headers_of_a_failure),
        TEST(a_message_that_is_back_in_time_is_no_fault),
        TEST(a_message_may_be_neither_early_nor_late),
        TEST(what_was_held_up_is_not_the_buckets_fault),
        TEST(a_message_must_come_by_the_main_exchange_and_count),
        TEST(a_letter_that_is_missing_its_attempt_is_a_fault),
        TEST(a_queue_that_gets_copies_is_named_once),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
