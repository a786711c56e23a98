/* Steps that were saved with former policies, for a run with entry policies. */
#include "change/steps/former_policies.h"

#include "change/steps/saved.h"
#include "core/base/text.h"

#include "../v2/fixture.h"

/* The step that sets a policy with a message-ttl. */
#define SET(name, pattern, ttl)                                                \
    "{\"kind\": \"set-policy\", \"text\": \"set " name "\", \"name\": \"" name \
    "\", \"pattern\": \"" pattern                                              \
    "\", \"definition\": {\"message-ttl\": " #ttl "}}"

#define FORMER SET("lilyq-shop-dlq-2", "^[ab].dlq.v2$", 5)
#define OF_A SET("lilyq-dlq:a", "a", 5)
#define OF_B SET("lilyq-dlq:b", "b", 5)

static json_t *parse(const char *text, struct lq_arena *arena)
{
    json_t *const value = lq_json_keep(json_loads(text, 0, NULL), arena);

    assert_non_null(value);
    return value;
}

static void covers_the_entries_that_it_gives_the_same_keys(void **state)
{
    static const struct {
        const char *former;
        const char *wanted;
        bool covers;
    } rows[] = {
        {FORMER, OF_A, true},
        {FORMER, SET("lilyq-dlq-classic:b", "b", 5), true},
        {SET("lilyq-at-least-once", "^a$", 5),
         SET("lilyq-at-least-once:a", "a", 5), true},
        {FORMER, SET("lilyq-dlq:a", "a", 6), false},
        {FORMER, SET("lilyq-dlq:c", "c", 5), false},
        {FORMER, SET("lilyq-at-least-once:a", "a", 5), false},
        {FORMER, FORMER, false},
        {FORMER, SET("a", "a", 5), false},
        {SET("theirs", ".", 5), OF_A, false},
        {SET("lilyq-dlq:b", ".", 5), OF_A, false},
        {SET("lilyq-dlq", "(", 5), OF_A, false},
    };
    struct lq_arena *const arena = &((struct fixture *)*state)->arena;

    for (size_t i = 0; i < COUNT(rows); ++i) {
        if (lq_former_policy_covers(parse(rows[i].former, arena),
                                    parse(rows[i].wanted, arena),
                                    arena) != rows[i].covers) {
            fail_msg("row %zu", i);
        }
    }
    assert_false(lq_former_policy_covers(NULL, parse(OF_A, arena), arena));
    assert_false(lq_former_policy_covers(parse(FORMER, arena), NULL, arena));
}

static void takes_a_saved_step_for_those_that_it_covers(void **state)
{
    static const struct {
        const char *saved;
        const char *current;
        enum lq_status status;
    } rows[] = {
        {FORMER, OF_A "," OF_B, LQ_OK},
        {FORMER, OF_B, LQ_OK},
        {FORMER, "", LQ_OK},
        {FORMER, OF_A "," SET("lilyq-dlq:c", "c", 5), LQ_REFUSED},
        {FORMER, SET("lilyq-dlq:a", "a", 6), LQ_REFUSED},
        {OF_A, OF_A "," OF_B, LQ_REFUSED},
        {OF_A "," OF_B, OF_A, LQ_REFUSED},
    };
    struct fixture *const fixture = *state;
    struct lq_arena *const arena = &fixture->arena;

    for (size_t i = 0; i < COUNT(rows); ++i) {
        const struct lq_saved_steps saved = {
            .file = "steps.json",
            .document = parse(
                lq_format(arena, "{\"steps\": [%s]}", rows[i].saved), arena)};

        if (lq_saved_steps_match(
                &saved, lq_format(arena, "{\"steps\": [%s]}", rows[i].current),
                false, &fixture->diags) != rows[i].status) {
            fail_msg("row %zu", i);
        }
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(covers_the_entries_that_it_gives_the_same_keys),
        TEST(takes_a_saved_step_for_those_that_it_covers),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
