#include "core/policy/settings.h"

#include "core/base/text.h"

#include "policy_fixture.h"

#include <ctype.h>

/* What policy, operator policy and argument set of one key; NULL: nothing. */
struct set {
    const char *policy;
    const char *by_operator;
    const char *argument;
};

static struct lq_winner winner(struct lq_live *live, struct lq_array *policies,
                               const char *key, const char *value)
{
    struct lq_winner out = {.policy = NULL};

    if (value) {
        out.policy = add_policy_to(
            live, policies, "a ", 0,
            lq_format(live->arena, "unrelated=1 %s=%s", key, value));
    }
    return out;
}

/*
 * What is in force: "policy", "operator" or "argument" (which may be missing),
 * with its value.
 */
static const char *in_force(struct fixture *fixture, enum lq_target target,
                            const char *key, const struct set *set)
{
    struct lq_arena *const arena = &fixture->arena;
    const struct lq_argument argument = {
        .key = lq_format(arena, "x-%s", key),
        .type = set->argument && (isalpha(*set->argument) || !*set->argument)
                    ? LQ_LONGSTR
                    : LQ_INT64,
        .text = set->argument,
        .number = set->argument ? strtoll(set->argument, NULL, 10) : 0};
    struct lq_live live;
    struct lq_in_force found;
    const struct lq_queue queue = {.arguments = &argument,
                                   .argument_count = set->argument != NULL};
    struct lq_setting effective;

    lq_live_init(&live, "/", arena);
    found = (struct lq_in_force){
        winner(&live, &live.policies, key, set->policy),
        winner(&live, &live.operator_policies, key, set->by_operator)};
    effective = lq_setting_of(&(struct lq_queue_facts){.target = target,
                                                       .planned = &queue,
                                                       .in_force = found},
                              argument.key);
    if (!effective.value) {
        assert_null(effective.policy);
        return lq_format(arena, "argument %s",
                         effective.source == LQ_SET_BY_ARGUMENT ? set->argument
                                                                : "-");
    }
    assert_ptr_equal(effective.policy,
                     effective.source == LQ_SET_BY_OPERATOR_POLICY
                         ? found.operator_policy.policy
                         : found.policy.policy);
    return lq_format(arena, "%s %s",
                     effective.source == LQ_SET_BY_OPERATOR_POLICY ? "operator"
                                                                   : "policy",
                     effective.value->text);
}

struct example {
    const char *key;
    struct set set;
    const char *classic;
    const char *quorum;
};

static void assert_examples(struct fixture *fixture,
                            const struct example *examples, size_t count)
{
    for (size_t i = 0; i < count; ++i) {
        assert_string_equal(in_force(fixture, LQ_TARGET_CLASSIC,
                                     examples[i].key, &examples[i].set),
                            examples[i].classic);
        assert_string_equal(in_force(fixture, LQ_TARGET_QUORUM, examples[i].key,
                                     &examples[i].set),
                            examples[i].quorum);
    }
}

static void prefers_the_smallest_limit(void **state)
{
    static const struct example examples[] = {
        {"max-length", {"2", NULL, "9"}, "policy 2", "policy 2"},
        {"max-length", {"9", NULL, "2"}, "argument 2", "argument 2"},
        {"max-length", {"2", NULL, "2"}, "argument 2", "argument 2"},
        {"max-length", {"5", "3", "9"}, "operator 3", "operator 3"},
        {"max-length", {"3", "5", "9"}, "policy 3", "policy 3"},
        {"max-length", {"3", "3", "9"}, "policy 3", "policy 3"},
        {"max-length-bytes", {NULL, "3", "9"}, "operator 3", "operator 3"},
        {"message-ttl", {"0", NULL, "9"}, "policy 0", "policy 0"},
        {"message-ttl", {"9", NULL, NULL}, "policy 9", "policy 9"},
        {"expires", {"9", "8", NULL}, "operator 8", "operator 8"},
        {"expires", {NULL, NULL, NULL}, "argument -", "argument -"},
        /* what an int64 does not hold limits nothing */
        {"max-length", {"1e30", NULL, "9"}, "argument 9", "argument 9"},
        {"max-length", {"1e30", NULL, NULL}, "policy 1e30", "policy 1e30"},
    };

    assert_examples(*state, examples, COUNT(examples));
}

static void reads_a_negative_delivery_limit_as_none(void **state)
{
    static const struct example examples[] = {
        {"delivery-limit", {"-1", "5", NULL}, "argument -", "operator 5"},
        {"delivery-limit", {"5", "-1", NULL}, "argument -", "policy 5"},
        {"delivery-limit", {"5", "7", "9"}, "argument -", "policy 5"},
        {"delivery-limit", {"-1", NULL, "9"}, "argument -", "argument 9"},
        {"delivery-limit", {"9", NULL, "-1"}, "argument -", "policy 9"},
        {"delivery-limit", {"-1", NULL, NULL}, "argument -", "policy -1"},
    };

    assert_examples(*state, examples, COUNT(examples));
}

static void lets_a_policy_set_overflow_of_quorum_queues_only(void **state)
{
    static const struct example examples[] = {
        {"overflow",
         {"drop-head", NULL, "reject-publish"},
         "argument reject-publish",
         "policy drop-head"},
        {"overflow",
         {"reject-publish", "drop-head", "reject-publish"},
         "argument reject-publish",
         "operator drop-head"},
        {"overflow",
         {"drop-head", NULL, NULL},
         "policy drop-head",
         "policy drop-head"},
    };

    assert_examples(*state, examples, COUNT(examples));
}

static void prefers_the_argument_for_all_other_keys(void **state)
{
    static const struct example examples[] = {
        {"dead-letter-exchange", {"x", NULL, "y"}, "argument y", "argument y"},
        {"dead-letter-exchange", {"x", NULL, NULL}, "policy x", "policy x"},
        {"dead-letter-routing-key", {"", NULL, NULL}, "policy ", "policy "},
        {"dead-letter-strategy", {"x", NULL, "y"}, "argument y", "argument y"},
    };

    assert_examples(*state, examples, COUNT(examples));
}

static const char *first_of(const char *a, const char *b, const char *c)
{
    return a ? a : b ? b : c;
}

/* The least of what is set, where a negative is more than any other. */
static const char *least_of(const struct set *set)
{
    const char *const all[] = {set->policy, set->by_operator, set->argument};
    const char *least = NULL;

    for (size_t i = 0; i < COUNT(all); ++i) {
        const long long value = all[i] ? strtoll(all[i], NULL, 10) : 0;
        const long long other = least ? strtoll(least, NULL, 10) : 0;

        if (all[i] && (!least || (value >= 0 && (other < 0 || value < other)) ||
                       (value < 0 && other < value))) {
            least = all[i];
        }
    }
    return least;
}

static const char *expected(enum lq_target target, const char *key,
                            const struct set *set)
{
    if (lq_str_equal(key, "overflow") && target == LQ_TARGET_QUORUM) {
        return first_of(set->by_operator, set->policy, set->argument);
    }
    if (lq_str_equal(key, "overflow") || strstr(key, "dead")) {
        return first_of(set->argument, set->by_operator, set->policy);
    }
    return strstr(key, "delivery") && target == LQ_TARGET_CLASSIC
               ? NULL
               : least_of(set);
}

/* Every combination of what the three set. */
static void settles_every_combination_as_brokers_do(void **state)
{
    static const char *const keys[] = {
        "max-length",     "max-length-bytes", "message-ttl",         "expires",
        "delivery-limit", "overflow",         "dead-letter-exchange"};
    static const char *const numbers[] = {NULL, "0", "1", "7", "20", "-1"};
    static const char *const texts[] = {NULL, "drop-head", "a",
                                        "b",  "drop-tail", ""};
    struct fixture *const fixture = *state;

    for (size_t i = 0; i < COUNT(keys) * 216; ++i) {
        const char *const key = keys[i / 216];
        const bool is_text =
            strcmp(key, "overflow") == 0 || strstr(key, "dead");
        const char *const *const values = is_text ? texts : numbers;
        const size_t count = is_text || strstr(key, "delivery") ? 6 : 5;
        const size_t at[] = {i % 6, i / 6 % 6, i / 36 % 6};
        const struct set set = {values[at[0]], values[at[1]], values[at[2]]};

        if (at[0] >= count || at[1] >= count || at[2] >= count) {
            continue;
        }
        for (int target = LQ_TARGET_CLASSIC; target <= LQ_TARGET_QUORUM;
             ++target) {
            const char *const wanted =
                expected((enum lq_target)target, key, &set);
            const char *const found =
                in_force(fixture, (enum lq_target)target, key, &set);

            assert_string_equal(strchr(found, ' ') + 1, wanted ? wanted : "-");
        }
    }
}

static void knows_the_delivery_limit_that_a_queue_acts_on(void **state)
{
    static const struct {
        const char *version;
        const char *policy;
        const char *report;
        int64_t number;
        uint64_t deliveries;
        enum lq_setting_source source;
        bool known;
    } rows[] = {
        {"3.13.7", NULL, "{\"arguments\":{}}", -1, LQ_UNLIMITED,
         LQ_SET_BY_NOTHING, true},
        {"4.2.5", NULL, "{\"arguments\":{}}", 20, 20, LQ_SET_BY_DEFAULT, true},
        {NULL, NULL, "{\"arguments\":{}}", 20, 20, LQ_SET_BY_DEFAULT, false},
        {"4.2.5", "-1", "{}", -1, LQ_UNLIMITED, LQ_SET_BY_POLICY, false},
        {"3.13.7", "9", "{\"arguments\":{\"x-delivery-limit\":-1}}", 0, 0,
         LQ_SET_BY_ARGUMENT, true},
        {"4.2.5", "-1", "{\"delivery_limit\":20}", 20, 20, LQ_SET_BY_QUEUE,
         true},
        {"4.2.5", "7", "{\"delivery_limit\":7}", 7, 7, LQ_SET_BY_POLICY, true},
        {"4.2.5", "2", "{\"delivery_limit\":\"unlimited\"}", -1, 2,
         LQ_SET_BY_QUEUE, true},
    };
    struct fixture *const fixture = *state;

    for (size_t i = 0; i < COUNT(rows); ++i) {
        json_t *const report = json_loads(rows[i].report, 0, NULL);
        struct lq_queue_facts facts = {.broker = lq_version_of(rows[i].version),
                                       .target = LQ_TARGET_QUORUM,
                                       .policies_known = true,
                                       .report = report};
        struct lq_setting limit;
        struct lq_live live;

        lq_live_init(&live, "/", &fixture->arena);
        facts.in_force.policy =
            winner(&live, &live.policies, "delivery-limit", rows[i].policy);
        limit = lq_setting_of(&facts, "x-delivery-limit");
        assert_int_equal(limit.number, rows[i].number);
        assert_int_equal(limit.source, rows[i].source);
        assert_int_equal(limit.known, rows[i].known);
        assert_int_equal(lq_limits_of(&facts).deliveries, rows[i].deliveries);
        json_decref(report);
    }
}

static void finds_the_argument_of_a_key(void **state)
{
    static const struct lq_argument arguments[] = {
        {.key = "x-max-length"}, {.key = "x-max-length-bytes"}, {.key = "y"}};
    const struct lq_queue queue = {.arguments = arguments, .argument_count = 3};

    (void)state;
    assert_ptr_equal(lq_argument_of_key(&queue, "max-length-bytes"),
                     &arguments[1]);
    assert_null(lq_argument_of_key(&queue, "x-max-length"));
    assert_null(lq_argument_of_key(&queue, "expires"));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(prefers_the_smallest_limit),
        TEST(reads_a_negative_delivery_limit_as_none),
        TEST(lets_a_policy_set_overflow_of_quorum_queues_only),
        TEST(prefers_the_argument_for_all_other_keys),
        TEST(settles_every_combination_as_brokers_do),
        TEST(knows_the_delivery_limit_that_a_queue_acts_on),
        TEST(finds_the_argument_of_a_key),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
