/* The warning or error for a name in `forget` that matches nothing. */
#include "compare/findings/forgotten.h"

#include "core/model/removal.h"

#include "deployment.h"

#define UNMATCHED(name)                                                        \
    "lilyq.ini:9: warning: 'forget' has '" name "', but no object has that "   \
    "name, so it keeps nothing from being deleted"

/* Returns the problems of a name in `forget`, in a run that deletes an object.
 */
static const char *problems_of(struct fixture *fixture, const char *value,
                               const char *deleted)
{
    struct lq_arena *const arena = &fixture->arena;
    const struct lilyq_definitions export =
        export_of(&(struct deployment){.files = "queue:legacy queue:leg "
                                                "exchange:old policy:limits",
                                       .unlisted = "entry:mail"},
                  arena);
    struct lq_wanted *const wanted =
        wanted_of(arena, "queue:bill forget:placeholder", NULL, NULL);
    struct lq_removal *const removal = wanted->removals->items.items;
    struct lq_array readings = {.item_size = sizeof(struct lq_live *)};
    struct lq_array names = {.item_size = sizeof(struct lq_deleted_name)};
    struct lq_live live;
    const char *text = "";

    assert_int_equal(lq_live_from_definitions(&export, &fixture->diags, &live),
                     LQ_OK);
    lq_diags_init(&fixture->diags, arena);
    lq_array_add(&readings, &(const struct lq_live *){&live}, arena);
    removal->name = value;
    lq_array_add(&names, &(struct lq_deleted_name){deleted, live.vhost}, arena);
    const bool passes = lq_check_forgotten(wanted->first.all, &readings, &names,
                                           &fixture->diags);
    assert_int_equal(passes, fixture->diags.error_count == 0);
    for (size_t i = 0; i < fixture->diags.items.count; ++i) {
        text = lq_joined(arena, text, "\n",
                         lq_diag_line(arena, lq_diags_at(&fixture->diags, i)));
    }
    return text;
}

static const char *warnings_for(struct fixture *fixture, const char *value)
{
    return problems_of(fixture, value, "unrelated");
}

static void is_silent_about_a_name_of_any_kind_of_object(void **state)
{
    static const char *const names[] = {"legacy", "old", "limits", "mail",
                                        "mail.dlq.v2"};

    for (size_t i = 0; i < COUNT(names); ++i) {
        assert_string_equal(warnings_for(*state, names[i]), "");
    }
}

static void gives_the_nearest_name(void **state)
{
    static const char *const names[] = {"legacy, reports", "legacy ", "legacy*",
                                        "LEGACY", "legcy"};
    struct fixture *const fixture = *state;

    for (size_t i = 0; i < COUNT(names); ++i) {
        assert_string_equal(
            warnings_for(fixture, names[i]),
            lq_format(&fixture->arena,
                      UNMATCHED("%s") "; did you mean 'legacy'?", names[i]));
    }
}

static void suggests_nothing_for_a_name_unlike_all(void **state)
{
    assert_string_equal(warnings_for(*state, "shipping"),
                        UNMATCHED("shipping"));
}

static void refuses_only_a_near_miss_of_a_deleted_name(void **state)
{
    static const struct {
        const char *value;
        const char *deleted;
        bool is_refused;
    } rows[] = {
        {"legacy, reports", "legacy", true},
        {"legacy,reports", "reports", true},
        {"a legacy\tb", "legacy", true},
        {"LEGACY", "legacy", true},
        {"'legacy'", "legacy", true},
        {"[\"legacy\"]", "legacy", true},
        {"\u201Clegacy\u201D", "legacy", true},
        {"legacy\u00A0", "legacy", true},
        {"Legacy Mail", "legacymail", true},
        {"oldmail", "old mail", true},
        {"\u00C4rger", "\u00E4rger", true},
        {"A.b(c)\\E", "a.b(c)\\E", true},
        {"axb", "a.b", false},
        {"legacy.old", "legacy", false},
        {"my-legacy", "legacy", false},
        {"Legac", "legacy", false},
        {"legacy", "Legacy", false}, /* it keeps the queue of that name */
    };
    struct fixture *const fixture = *state;

    for (size_t i = 0; i < COUNT(rows); ++i) {
        const char *const text =
            problems_of(fixture, rows[i].value, rows[i].deleted);

        if ((fixture->diags.error_count > 0) != rows[i].is_refused) {
            fail_msg("%s: %s", rows[i].value, text);
        }
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(is_silent_about_a_name_of_any_kind_of_object),
        TEST(refuses_only_a_near_miss_of_a_deleted_name),
        TEST(gives_the_nearest_name),
        TEST(suggests_nothing_for_a_name_unlike_all),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
