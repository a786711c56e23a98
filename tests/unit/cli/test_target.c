/* The choice of a target: a table of cases, and rules for all combinations. */
/* NOLINTNEXTLINE(bugprone-suspicious-include): it is in no library */
#include "../../../cli/target.c"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

/* A letter for each enum target_source. */
static const char letters[] = "-ovsla";

static void give(struct target_sources *sources, const char *holders,
                 enum target_part part)
{
    for (; *holders; ++holders) {
        sources->parts[strchr(letters, *holders) - letters] |= (unsigned)part;
    }
}

/* Facts: e(nvironment), the files name an o(ther) broker, s(plit). */
static const struct {
    const char *urls;
    const char *apis;
    const char *facts;
    const char *chosen; /* the source of the URL, and of the API */
    const char *checks; /* enum lilyq_broker_check, by enum target_use */
} cases[] = {
    {"", "", "", "--", "00000"},          {"", "ovs", "", "-o", "00000"},
    {"ovasl", "ovs", "o", "oo", "00110"}, {"os", "vs", "eo", "o-", "00000"},
    {"os", "vs", "e", "os", "11110"},     {"os", "s", "", "os", "11110"},
    {"vasl", "vs", "eo", "vv", "11310"},  {"vs", "vs", "e", "vv", "11310"},
    {"vs", "s", "e", "vs", "11110"},      {"vs", "s", "eo", "v-", "00000"},
    {"v", "o", "", "vo", "23330"},        {"sla", "s", "", "ss", "11110"},
    {"sa", "vs", "e", "ss", "11110"},     {"la", "", "", "l-", "00000"},
    {"a", "s", "", "as", "53330"},        {"a", "vs", "", "av", "53330"},
    {"a", "vs", "e", "as", "53330"},      {"a", "v", "", "av", "53330"},
    {"sl", "vs", "e", "ss", "11110"},     {"s", "vs", "", "sv", "53330"},
    {"s", "v", "e", "sv", "53330"},       {"s", "s", "es", "ss", "53330"},
    {"l", "s", "", "ls", "53330"},        {"l", "v", "", "lv", "53330"},
    {"v", "s", "", "vs", "53330"},        {"v", "s", "e", "vs", "53330"},
    {"v", "vs", "e", "vv", "11310"},      {"o", "s", "e", "os", "53330"},
    {"vl", "s", "", "vs", "53330"},       {"vl", "s", "o", "v-", "00000"},
};

static void chooses_as_the_table_says(void **state)
{
    (void)state;
    for (size_t i = 0; i < sizeof(cases) / sizeof(*cases); ++i) {
        const char *const facts = cases[i].facts;
        struct target_sources sources = {
            .names_other_broker = strchr(facts, 'o') != NULL,
            .names_environment = strchr(facts, 'e') != NULL,
            .section_is_split = strchr(facts, 's') != NULL};
        static const enum target_use uses[] = {
            USE_READ, USE_DECLARE, USE_POLICIES, USE_SCRATCH, USE_SESSION};
        struct target_choice choice;
        char checks[] = ".....";

        give(&sources, cases[i].urls, PART_URL);
        give(&sources, cases[i].apis, PART_MANAGEMENT);
        choice = target_choose(&sources);
        for (size_t k = 0; k < sizeof(uses) / sizeof(*uses); ++k) {
            checks[k] = (char)('0' + target_check(&choice, uses[k], false));
        }
        assert_int_equal(letters[choice.url], cases[i].chosen[0]);
        assert_int_equal(letters[choice.management], cases[i].chosen[1]);
        assert_string_equal(checks, cases[i].checks);
    }
}

static void names_the_variables_that_must_agree(void **state)
{
    static const struct {
        const char *urls;
        const char *apis;
        const char *vhosts;
        unsigned must_agree;
    } rows[] = {
        {"vs", "s", "", PART_URL},
        {"v", "v", "s", PART_URL},
        {"vs", "ovs", "o", PART_URL},
        {"vs", "vs", "", PART_URL | PART_MANAGEMENT},
        {"v", "vs", "", PART_MANAGEMENT},
        {"a", "vs", "", PART_MANAGEMENT},
        {"l", "vs", "", PART_MANAGEMENT},
        {"v", "v", "", 0},
        {"s", "v", "s", 0},
        {"s", "vs", "", 0},
        {"ovs", "vs", "s", 0},
    };

    (void)state;
    for (size_t i = 0; i < sizeof(rows) / sizeof(*rows); ++i) {
        for (unsigned named = 0; named < 2; ++named) {
            struct target_sources sources = {.names_environment = named == 1};
            struct target_choice choice;

            give(&sources, rows[i].urls, PART_URL);
            give(&sources, rows[i].apis, PART_MANAGEMENT);
            give(&sources, rows[i].vhosts, PART_VHOST);
            choice = target_choose(&sources);
            assert_int_equal(target_must_agree(&sources, &choice),
                             named == 1 ? rows[i].must_agree : 0);
        }
    }
}

static void check_parts(const struct target_sources *sources,
                        const struct target_choice *choice)
{
    static const enum target_part parts[] = {PART_URL, PART_MANAGEMENT,
                                             PART_USERNAME, PART_PASSWORD};
    const enum target_source chosen[] = {choice->url, choice->management,
                                         choice->username, choice->password};
    const bool is_application = choice->url == SOURCE_APPLICATION;
    const bool elsewhere = is_application || choice->url == SOURCE_OPTION ||
                           choice->url == SOURCE_VARIABLE;

    /* an application's variable replaces no broker of a file */
    assert_false(is_application && (has(sources, SOURCE_SECTION, PART_URL) ||
                                    has(sources, SOURCE_LILY, PART_URL)));
    for (unsigned i = 0; i < 4; ++i) {
        const enum target_part part = parts[i];
        /* check_api() demands the check for one broker in its place */
        const bool may_cross =
            part == PART_MANAGEMENT && !sources->names_other_broker;

        /* a part comes from a source that has it, and an option wins */
        assert_true(chosen[i] == SOURCE_NONE || has(sources, chosen[i], part));
        assert_int_equal(chosen[i] == SOURCE_OPTION,
                         has(sources, SOURCE_OPTION, part));
        /* nothing of the section goes to another broker, or is lost for its own
         */
        assert_false(elsewhere && !may_cross && chosen[i] == SOURCE_SECTION);
        assert_false(!elsewhere && has(sources, SOURCE_SECTION, part) &&
                     chosen[i] == SOURCE_NONE);
    }
}

static void check_api(const struct target_sources *sources,
                      const struct target_choice *choice)
{
    const bool in_section = has(sources, SOURCE_SECTION, PART_MANAGEMENT);
    const bool has_both =
        choice->url != SOURCE_NONE && choice->management != SOURCE_NONE;
    const bool agree = choice->management == SOURCE_SECTION &&
                       has(sources, SOURCE_SECTION, PART_URL) &&
                       !sources->section_is_split;

    if (in_section && !sources->names_other_broker) {
        assert_int_not_equal(choice->management, SOURCE_NONE);
    }
    if (in_section && sources->names_environment &&
        choice->url == SOURCE_SECTION) {
        assert_int_not_equal(choice->management, SOURCE_VARIABLE);
    }
    if (has_both && choice->url != choice->management && !agree) {
        assert_int_equal(target_check(choice, USE_POLICIES, true),
                         LILYQ_CHECK_NAME);
        assert_int_equal(target_check(choice, USE_READ, false),
                         choice->management == SOURCE_OPTION
                             ? LILYQ_CHECK_WARN
                             : LILYQ_CHECK_NO_OTHER_NAME);
        assert_int_equal(target_check(choice, USE_DECLARE, true),
                         LILYQ_CHECK_NAME);
        assert_int_equal(target_check(choice, USE_READ, true),
                         LILYQ_CHECK_WARN);
    }
}

static void keeps_the_rules_in_every_combination(void **state)
{
    (void)state;
    for (unsigned n = 0; n < 1U << 20; ++n) {
        const struct target_sources sources = {
            .parts = {0, n & 31,
                      n >> 5 & (PART_URL | PART_MANAGEMENT | PART_PASSWORD),
                      n >> 10 & 31, n >> 15 & 1, n >> 16 & 1},
            .names_environment = n >> 17 & 1,
            .names_other_broker = n >> 18 & 1,
            .section_is_split = n >> 19 & 1};

        /* no variable names a vhost or a user */
        if ((n >> 5 & (PART_VHOST | PART_USERNAME)) == 0) {
            const struct target_choice choice = target_choose(&sources);

            check_parts(&sources, &choice);
            check_api(&sources, &choice);
        }
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(chooses_as_the_table_says),
        cmocka_unit_test(names_the_variables_that_must_agree),
        cmocka_unit_test(keeps_the_rules_in_every_combination),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
