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
static const char letters[] = "-ovasl";

static void give(struct target_sources *sources, const char *holders,
                 enum target_part part)
{
    for (; *holders; ++holders) {
        sources->parts[strchr(letters, *holders) - letters] |= (unsigned)part;
    }
}

/* Facts: e(nvironment), b or l (the match), p(assword), s(plit), w(rite to
 * an environment that has only an API). */
static const struct {
    const char *urls;
    const char *apis;
    const char *facts;
    const char *chosen; /* the source of the URL, and of the API */
    const char *checks; /* enum lilyq_broker_check, by enum target_use */
} cases[] = {
    {"", "", "", "--", "00000"},         {"", "ovs", "", "-o", "00000"},
    {"ovasl", "ovs", "", "oo", "00110"}, {"os", "vs", "e", "o-", "00000"},
    {"os", "vs", "el", "os", "11110"},   {"os", "s", "l", "o-", "00000"},
    {"vasl", "vs", "e", "vv", "11310"},  {"vs", "vs", "el", "vv", "11310"},
    {"vs", "s", "el", "vs", "11110"},    {"vs", "s", "eb", "v-", "00000"},
    {"v", "o", "", "vo", "23330"},       {"asl", "s", "", "a-", "00000"},
    {"as", "s", "b", "a-", "00000"},     {"as", "s", "l", "as", "11110"},
    {"as", "vs", "eb", "as", "11110"},   {"as", "vs", "ebp", "ss", "11110"},
    {"a", "s", "eb", "as", "53330"},     {"a", "v", "", "av", "53330"},
    {"sl", "vs", "e", "ss", "11110"},    {"s", "vs", "", "sv", "53330"},
    {"s", "v", "e", "sv", "53330"},      {"s", "s", "es", "ss", "53330"},
    {"l", "s", "", "ls", "53330"},       {"l", "v", "", "lv", "53330"},
    {"v", "s", "e", "v-", "00000"},      {"v", "s", "ew", "vs", "53330"},
    {"v", "vs", "ew", "vv", "11310"},    {"o", "s", "ew", "o-", "00000"},
};

static void chooses_as_the_table_says(void **state)
{
    (void)state;
    for (size_t i = 0; i < sizeof(cases) / sizeof(*cases); ++i) {
        const char *const facts = cases[i].facts;
        struct target_sources sources = {
            .match = strchr(facts, 'b') ? MATCH_BROKER : MATCH_NONE,
            .names_environment = strchr(facts, 'e') != NULL,
            .section_can_log_in = strchr(facts, 'p') != NULL,
            .section_is_split = strchr(facts, 's') != NULL,
            .api_must_agree = strchr(facts, 'w') != NULL};
        static const enum target_use uses[] = {
            USE_READ, USE_DECLARE, USE_POLICIES, USE_SCRATCH, USE_SESSION};
        struct target_choice choice;
        char checks[] = ".....";

        sources.match = strchr(facts, 'l') ? MATCH_LOGIN : sources.match;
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

static void names_what_a_variable_takes_from_an_environment(void **state)
{
    static const struct {
        const char *urls;
        const char *apis;
        const char *vhosts;
        unsigned overridden;
    } rows[] = {
        {"vs", "s", "", PART_URL},
        {"v", "v", "s", PART_URL},
        {"vs", "ovs", "o", PART_URL},
        {"vs", "vs", "", PART_URL | PART_MANAGEMENT},
        {"v", "vs", "", PART_MANAGEMENT},
        {"a", "vs", "", PART_MANAGEMENT},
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
            assert_int_equal(target_overridden(&sources, &choice),
                             named == 1 ? rows[i].overridden : 0);
        }
    }
}

static void check_parts(const struct target_sources *sources,
                        const struct target_choice *choice)
{
    const enum target_source chosen[] = {choice->url, choice->management,
                                         choice->vhost, choice->username,
                                         choice->password};
    const bool elsewhere =
        choice->url >= SOURCE_OPTION && choice->url <= SOURCE_APPLICATION;

    for (unsigned i = 0; i < 5; ++i) {
        const enum target_part part = (enum target_part)(1U << i);

        /* a part comes from a source that has it, and an option wins */
        assert_true(chosen[i] == SOURCE_NONE || has(sources, chosen[i], part));
        assert_int_equal(chosen[i] == SOURCE_OPTION,
                         has(sources, SOURCE_OPTION, part));
        /* nothing of the section goes to another broker, or is lost for its own
         */
        assert_false(elsewhere && sources->match == MATCH_NONE &&
                     chosen[i] == SOURCE_SECTION);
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
    const bool agree =
        choice->management == SOURCE_SECTION && sources->match != MATCH_NONE;

    if (in_section && sources->match == MATCH_LOGIN &&
        (choice->url != SOURCE_OPTION || sources->names_environment)) {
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
    for (unsigned n = 0; n < 3U << 20; ++n) {
        const struct target_sources sources = {
            .parts = {0, n & 31,
                      n >> 5 & (PART_URL | PART_MANAGEMENT | PART_PASSWORD),
                      n >> 10 & 1, n >> 11 & 31, n >> 16 & 1},
            .names_environment = n >> 17 & 1,
            .section_can_log_in = n >> 18 & 1,
            .section_is_split = n >> 19 & 1,
            .match = (enum target_match)(n >> 20)};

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
        cmocka_unit_test(names_what_a_variable_takes_from_an_environment),
        cmocka_unit_test(keeps_the_rules_in_every_combination),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
