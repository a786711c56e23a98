/* Saved steps are compared by what they do, and not by their sentences. */
#include "change/steps/saved.h"

#include "core/base/text.h"

#include "../v2/fixture.h"

#define DELETE "\"kind\": \"delete-queue\", \"name\": \"a\""
#define BIND "\"kind\": \"unbind\", \"name\": \"a\", \"source\": \"x\""
#define USER "\"kind\": \"set-record\", \"name\": \"user 'a'\""
#define PASSWORD ", \"sets_password\": true"
#define FORMER_TEXT "set the record (user 'a')"

/* Reads a file that has `item` as its one step and as its one change. */
static struct lq_saved_steps read_saved(struct fixture *fixture,
                                        const char *item, const char *text)
{
    const char *const list = lq_format(
        &fixture->arena,
        "[{%s, \"text\": \"%s\", \"action\": \"create\", \"after\": {}}]", item,
        text);
    const char *const file =
        lq_format(&fixture->arena,
                  "{\"format\": \"lilyq-steps\", \"format_version\": 1, "
                  "\"command\": \"sync\", \"steps\": %s, \"changes\": %s}",
                  list, list);
    struct lq_saved_steps saved;

    assert_int_equal(
        lq_saved_steps_read(
            &(struct lilyq_earlier){"steps.json", file, strlen(file)}, "sync",
            &fixture->diags, &saved),
        LQ_OK);
    return saved;
}

static void compares_the_members_of_a_step(void **state)
{
    static const struct {
        const char *saved;
        const char *text; /* of the saved step */
        const char *current;
        enum lq_status status;
    } rows[] = {
        {DELETE, "other words", DELETE, LQ_OK},
        {DELETE ", \"vhost\": \"v\"", "words", DELETE, LQ_REFUSED},
        {DELETE, "words", DELETE ", \"vhost\": \"v\"", LQ_REFUSED},
        {BIND, "other words", BIND, LQ_OK},
        {BIND ", \"arguments\": {\"k\": 1}", "words", BIND, LQ_REFUSED},
        {BIND ", \"destination_type\": \"exchange\"", "words", BIND,
         LQ_REFUSED},
        {USER PASSWORD, "other words", USER PASSWORD, LQ_OK},
        {USER, "words", USER PASSWORD, LQ_REFUSED},
        {USER, FORMER_TEXT " and its password", USER PASSWORD, LQ_OK},
        {USER, FORMER_TEXT, USER PASSWORD, LQ_REFUSED},
    };
    struct fixture *const fixture = *state;

    for (size_t i = 0; i < COUNT(rows); ++i) {
        const struct lq_saved_steps saved =
            read_saved(fixture, rows[i].saved, rows[i].text);
        const char *const current = lq_format(
            &fixture->arena, "{\"steps\": [{%s, \"text\": \"words\"}]}",
            rows[i].current);

        if (lq_saved_steps_match(&saved, current, false, &fixture->diags) !=
            rows[i].status) {
            fail_msg("row %zu", i);
        }
    }
}

static void requires_that_a_new_password_is_listed(void **state)
{
    static const struct {
        const char *saved;
        const char *text;
        enum lq_status status;
    } rows[] = {
        {USER PASSWORD, "other words", LQ_OK},
        {USER, FORMER_TEXT " and its password", LQ_OK},
        {USER, FORMER_TEXT, LQ_REFUSED},
        {USER, "words", LQ_REFUSED},
    };
    struct fixture *const fixture = *state;

    for (size_t i = 0; i < COUNT(rows); ++i) {
        const struct lq_saved_steps saved =
            read_saved(fixture, rows[i].saved, rows[i].text);
        const struct lq_saved_steps current =
            read_saved(fixture, USER PASSWORD, "words");

        if (lq_changes_require(&current.changes, &saved.changes, "then",
                               &fixture->diags) != rows[i].status) {
            fail_msg("row %zu", i);
        }
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(compares_the_members_of_a_step),
        TEST(requires_that_a_new_password_is_listed),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
