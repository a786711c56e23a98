#include "messages/format/select.h"

#include "wire.h"

#define OTHER "11111111-1111-4111-8111-111111111111"
#define NOW INT64_C(1700000000000)

static const struct lq_filters no_filters;

struct fixture {
    struct lq_arena arena;
    struct lq_diags diags;
    size_t undated; /* of the last letter */
    bool needs_proof;
};

static struct wire wire;

static bool takes(struct fixture *fixture, const struct lilyq_letters *asked,
                  const char *body)
{
    const struct lq_message message = message_of(&wire, body);
    struct lq_letter letter;
    struct lq_select select;
    bool taken = false;

    lq_letter_read(&message, "orders", &letter);
    assert_int_equal(
        lq_select_read(asked, &no_filters, NOW, &fixture->diags, &select),
        LQ_OK);
    select.needs_proof = fixture->needs_proof;
    taken = lq_select_takes(&select, &letter, &fixture->arena);
    fixture->undated = select.undated;
    return taken;
}

/* A letter that failed four times, and was rejected ten seconds ago. */
static void put_letter(void)
{
    size_t array = 0;
    size_t death = 0;

    put_headers(&wire);
    put_identity(&wire);
    put_integer(&wire, LQ_FAILED_ATTEMPT, 'I', 4);
    put_text(&wire, LQ_REJECTION_CODE, "ORDER_UNKNOWN");
    put_field(&wire, "x-death", 'A');
    array = put_begin(&wire);
    put_field(&wire, NULL, 'F');
    death = put_begin(&wire);
    put_text(&wire, "queue", "orders");
    put_text(&wire, "reason", "expired");
    put_field(&wire, "time", 'T');
    put_number(&wire, (uint64_t)(NOW / 1000) - 10, 8);
    put_end(&wire, death);
    put_end(&wire, array);
    put_end(&wire, 6);
}

static void any_letter_meets_no_conditions(void **state)
{
    static const struct lilyq_letters any;

    put_letter();
    assert_true(takes(*state, &any, "body"));
    wire.length = 0;
    assert_true(takes(*state, &any, "body"));
}

static void one_text_of_a_list_is_enough(void **state)
{
    static const struct {
        struct lilyq_letters asked;
        bool taken;
    } cases[] = {
        {{.event_ids = EVENT}, true},
        {{.event_ids = OTHER "," EVENT}, true},
        {{.event_ids = OTHER}, false},
        {{.codes = "ORDER_UNKNOWN"}, true},
        {{.codes = "A,ORDER_UNKNOWN,B"}, true},
        {{.codes = "ORDER"}, false},
        {{.reasons = "rejected,expired"}, true},
        {{.reasons = "ORDER_UNKNOWN"}, false},
        {{.kinds = "order.created"}, true},
        {{.kinds = "order.created2"}, false},
        {{.schema_versions = "2,1"}, true},
        {{.schema_versions = "2"}, false},
        {{.min_attempt = 4}, true},
        {{.min_attempt = 5}, false},
    };

    put_letter();
    for (size_t i = 0; i < COUNT(cases); ++i) {
        assert_int_equal(takes(*state, &cases[i].asked, ""), cases[i].taken);
    }
}

static void all_conditions_must_hold(void **state)
{
    static const struct lilyq_letters both = {.event_ids = EVENT,
                                              .min_attempt = 4};
    static const struct lilyq_letters one = {.event_ids = EVENT,
                                             .min_attempt = 5};

    put_letter();
    assert_true(takes(*state, &both, ""));
    assert_false(takes(*state, &one, ""));
}

/* It died at 22:13:10. */
static void times_are_moments_or_how_long_ago(void **state)
{
    static const struct {
        const char *text;
        bool before;
    } cases[] = {
        {"2023-11-14T22:13:11Z", true},
        {"2023-11-14T22:13:10Z", false},
        {"2023-11-14T22:13:10.001Z", true},
        {"2023-11-15", true},
        {"2023-11-14", false},
        {"10s", false},
        {"9999ms", true},
        {"1h", false},
    };

    put_letter();
    for (size_t i = 0; i < COUNT(cases); ++i) {
        const struct lilyq_letters before = {.before = cases[i].text};
        const struct lilyq_letters after = {.after = cases[i].text};

        assert_int_equal(takes(*state, &before, ""), cases[i].before);
        assert_int_equal(takes(*state, &after, ""), !cases[i].before);
    }
}

static void a_letter_of_unknown_age_must_be_asked_for(void **state)
{
    struct fixture *const fixture = *state;
    struct lilyq_letters asked = {.before = "2030-01-01"};

    put_headers(&wire);
    put_identity(&wire);
    put_end(&wire, 6);
    assert_false(takes(fixture, &asked, ""));
    assert_int_equal(fixture->undated, 1);
    asked.codes = "A";
    assert_false(takes(fixture, &asked, ""));
    assert_int_equal(fixture->undated, 0);
    asked.codes = NULL;
    asked.include_undated = true;
    assert_true(takes(fixture, &asked, ""));
    assert_int_equal(fixture->undated, 0);
    asked.after = "2030-01-01";
    asked.include_undated = false;
    assert_false(takes(*state, &asked, ""));
}

static void a_timestamp_is_no_proof_of_an_early_failure(void **state)
{
    static const struct {
        struct lilyq_letters asked;
        bool needs_proof;
        bool taken;
        size_t undated;
    } rows[] = {
        {{.before = "1h"}, false, true, 0},
        {{.before = "1h"}, true, false, 1},
        {{.before = "1h", .include_undated = true}, true, true, 0},
        {{.before = "3h", .include_undated = true}, true, false, 0},
        {{.after = "3h"}, true, true, 0},
    };
    struct fixture *const fixture = *state;

    wire.length = 0;
    put_number(&wire, 0x0040, 2); /* only a timestamp */
    put_number(&wire, NOW / 1000 - 7200, 8);
    for (size_t i = 0; i < COUNT(rows); ++i) {
        fixture->needs_proof = rows[i].needs_proof;
        assert_int_equal(takes(fixture, &rows[i].asked, ""), rows[i].taken);
        assert_int_equal(fixture->undated, rows[i].undated);
    }
    fixture->needs_proof = false;
}

/* Such a letter is refused again, and somebody must decide about it. */
static void an_event_id_need_not_be_valid(void **state)
{
    static const char *const ids[] = {"5AC1E9A0-0000-4000-8000-00000000000F",
                                      "order 7"};

    for (size_t i = 0; i < COUNT(ids); ++i) {
        const struct lilyq_letters same = {.event_ids = ids[i]};
        const struct lilyq_letters other = {.event_ids = ids[!i]};

        put_headers(&wire);
        put_text(&wire, LQ_EVENT_ID, ids[i]);
        put_end(&wire, 6);
        assert_true(takes(*state, &same, ""));
        assert_false(takes(*state, &other, ""));
    }
}

static void a_malformed_letter_meets_no_condition(void **state)
{
    static const struct lilyq_letters cases[] = {
        {.event_ids = EVENT},    {.codes = "A"},
        {.reasons = "expired"},  {.kinds = "a"},
        {.min_attempt = 1},      {.before = "2030-01-01"},
        {.after = "1970-01-01"}, {.schema_versions = "1"},
    };

    wire.length = 0;
    for (size_t i = 0; i < COUNT(cases); ++i) {
        assert_false(takes(*state, &cases[i], ""));
    }
}

static void finds_a_value_in_a_body(void **state)
{
    static const char body[] =
        "{\"order\": {\"id\": 42, \"paid\": true, \"note\": null, \"a/b\": "
        "\"x\", \"m~n\": \"y\", \"k=v\": \"z=z\", \"\": \"empty\", \"lines\": "
        "[{\"sku\": \"A-1\"}, {\"sku\": \"\\u00e9\"}]}}";
    static const struct {
        const char *match;
        bool found;
    } cases[] = {
        {"/order/id=42", true},
        {"/order/id=4", false},
        {"/order/paid=true", true},
        {"/order/note=null", true},
        {"/order/none=null", false},
        {"/order/a~1b=x", true},
        {"/order/m~0n=y", true},
        {"/order/k~2v=z=z", true},
        {"/order/=empty", true},
        {"/order/lines/0/sku=A-1", true},
        {"/order/lines/1/sku=\xc3\xa9", true},
        {"/order/lines/2/sku=A-1", false},
        {"/order/lines/00/sku=A-1", false},
        {"/order/lines/-1/sku=A-1", false},
        {"/order/lines/0={\"sku\":\"A-1\"}", true},
        {"/order/id/0=42", false},
        {"=42", false},
    };

    put_letter();
    for (size_t i = 0; i < COUNT(cases); ++i) {
        const struct lilyq_letters asked = {.match = cases[i].match};

        assert_int_equal(takes(*state, &asked, body), cases[i].found);
    }
}

static void a_body_that_is_no_json_has_no_values(void **state)
{
    static const char *const bodies[] = {"", "{", "\xff", "42 42"};
    static const struct lilyq_letters asked = {.match = "=42"};

    put_letter();
    assert_true(takes(*state, &asked, "42"));
    for (size_t i = 0; i < COUNT(bodies); ++i) {
        assert_false(takes(*state, &asked, bodies[i]));
    }
}

static void says_what_a_text_must_be(void **state)
{
    static const struct {
        struct lilyq_letters asked;
        const char *text;
    } cases[] = {
        {{.codes = "A,,B"},
         "codes must be texts with commas between them, not 'A,,B'"},
        {{.kinds = ""}, "kinds must be texts with commas between them, not ''"},
        {{.before = "noon"},
         "the time before which messages failed must be a time such as "
         "2026-12-01T07:00:00Z, a date, or how long ago it was, such as 90m, "
         "not 'noon'"},
        {{.match = "id=1"},
         "a match must be a JSON pointer, '=' and a value, such as "
         "/order/id=42, not 'id=1'"},
        {{.match = "/id"},
         "a match must be a JSON pointer, '=' and a value, such as "
         "/order/id=42, not '/id'"},
    };
    struct fixture *const fixture = *state;

    for (size_t i = 0; i < COUNT(cases); ++i) {
        struct lq_select select;

        assert_int_equal(lq_select_read(&cases[i].asked, &no_filters, NOW,
                                        &fixture->diags, &select),
                         LQ_INVALID);
        assert_int_equal(fixture->diags.items.count, i + 1);
        assert_string_equal(lq_diags_at(&fixture->diags, i)->text,
                            cases[i].text);
    }
}

static void a_lack_of_memory_takes_no_letter(void **state)
{
    static const struct lilyq_letters asked = {
        .event_ids = EVENT, .codes = "ORDER_UNKNOWN", .match = "/id=42"};
    struct fixture *const fixture = *state;
    struct lq_message message;
    struct lq_letter letter;
    struct lq_select select;
    size_t limit = 0;

    put_letter();
    message = message_of(&wire, "{\"id\": 42}");
    lq_letter_read(&message, "orders", &letter);
    for (bool taken = false; !taken; ++limit) {
        lq_arena_free(&fixture->arena);
        lq_arena_init(&fixture->arena);
        lq_diags_init(&fixture->diags, &fixture->arena);
        fixture->arena.limit = limit;
        taken = lq_select_read(&asked, &no_filters, NOW, &fixture->diags,
                               &select) == LQ_OK &&
                lq_select_takes(&select, &letter, &fixture->arena);
        assert_int_equal(taken, !fixture->arena.failed);
    }
    assert_in_range(limit, 5, 100);
}

static int set_up(void **state)
{
    static struct fixture fixture;

    lq_arena_init(&fixture.arena);
    lq_diags_init(&fixture.diags, &fixture.arena);
    *state = &fixture;
    return 0;
}

static int tear_down(void **state)
{
    struct fixture *const fixture = *state;

    lq_arena_free(&fixture->arena);
    return 0;
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, set_up, tear_down)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(any_letter_meets_no_conditions),
        TEST(one_text_of_a_list_is_enough),
        TEST(all_conditions_must_hold),
        TEST(times_are_moments_or_how_long_ago),
        TEST(a_letter_of_unknown_age_must_be_asked_for),
        TEST(a_timestamp_is_no_proof_of_an_early_failure),
        TEST(an_event_id_need_not_be_valid),
        TEST(a_malformed_letter_meets_no_condition),
        TEST(finds_a_value_in_a_body),
        TEST(a_body_that_is_no_json_has_no_values),
        TEST(says_what_a_text_must_be),
        TEST(a_lack_of_memory_takes_no_letter),
    };

    return cmocka_run_group_tests_name("conditions", tests, NULL, NULL);
}
