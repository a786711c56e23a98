#include "output/tool.h"

#include "fixture.h"

static const struct lq_label_rule kubernetes = {
    .mark = "-", .most = 253, .dot = '.', .other = '-', .lower = true};
static const struct lq_label_rule terraform = {
    .mark = "__", .most = 255, .dot = '_', .other = '_', .is_word = true};

static void keeps_a_name_that_is_a_label(void **state)
{
    struct fixture *const fixture = *state;
    static const struct {
        const char *name;
        const char *kubernetes;
        const char *terraform;
    } cases[] = {
        {"orders", "orders", "orders"},
        {"orders.created", "orders.created", "orders_created"},
        {"order-created.retry.v2.1000ms", "order-created.retry.v2.1000ms",
         "order-created_retry_v2_1000ms"},
    };

    for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); ++i) {
        assert_string_equal(
            lq_label(&fixture->arena, &kubernetes, cases[i].name, NULL),
            cases[i].kubernetes);
        assert_string_equal(
            lq_label(&fixture->arena, &terraform, cases[i].name, NULL),
            cases[i].terraform);
    }
}

/* Checks that a label is `base`, the mark and eight digits. */
static void assert_marked(const char *label, const char *base, const char *mark)
{
    const size_t length = strlen(base) + strlen(mark);

    assert_int_equal(strlen(label), length + 8);
    assert_memory_equal(label, base, strlen(base));
    assert_memory_equal(label + strlen(base), mark, strlen(mark));
    assert_int_equal(strspn(label + length, "0123456789abcdef"), 8);
}

static void marks_a_name_that_loses_something(void **state)
{
    struct fixture *const fixture = *state;
    static const struct {
        const char *name;
        const char *kubernetes;
        const char *terraform;
    } cases[] = {
        {"Orders_Created", "orders-created", "Orders_Created"},
        {"a..b", "a-b", "a_b"},
        {"a.-b", "a-b", "a_b"},
        {".a.", "a", "a"},
        {"-a-b-", "a-b", "a-b"},
        {"Käse und \"Brot\"", "k-se-und-brot", "K_se_und_Brot"},
        {"\xf0\x9f\x90\x87", "x", "x"},
        {"_1", "1", "x1"},
    };

    for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); ++i) {
        assert_marked(
            lq_label(&fixture->arena, &kubernetes, cases[i].name, NULL),
            cases[i].kubernetes, "-");
        assert_marked(
            lq_label(&fixture->arena, &terraform, cases[i].name, NULL),
            cases[i].terraform, "__");
    }
    assert_marked(lq_label(&fixture->arena, &terraform, "1.list", NULL),
                  "x1_list", "__");
}

static void never_gives_two_names_one_label(void **state)
{
    struct fixture *const fixture = *state;
    const struct lq_label_rule *const rules[] = {&kubernetes, &terraform};
    const char *names[] = {"a.b", "a-b", "a_b", "A.b",  "a.b.", "a..b",
                           "a b", "",    ".",   "a__b", "a/b",  NULL};
    const size_t count = sizeof(names) / sizeof(names[0]);

    /* one that looks like the label of another */
    names[count - 1] = lq_label(&fixture->arena, &kubernetes, "a_b", NULL);
    for (size_t i = 0; i < 2 * count * count; ++i) {
        const struct lq_label_rule *const rule = rules[i % 2];
        const char *const one = names[i / 2 % count];
        const char *const other = names[i / 2 / count];

        if (one != other) {
            assert_string_not_equal(
                lq_label(&fixture->arena, rule, one, NULL),
                lq_label(&fixture->arena, rule, other, NULL));
        }
    }
}

static void tells_details_apart(void **state)
{
    struct fixture *const fixture = *state;
    const char *const one = lq_label(&fixture->arena, &kubernetes, "a", "x\ny");

    assert_marked(one, "a", "-");
    assert_string_equal(lq_label(&fixture->arena, &kubernetes, "a", "x\ny"),
                        one);
    assert_string_not_equal(lq_label(&fixture->arena, &kubernetes, "a", "x\nz"),
                            one);
    assert_string_not_equal(lq_label(&fixture->arena, &kubernetes, "a", ""),
                            one);
}

static void shortens_a_long_name(void **state)
{
    struct fixture *const fixture = *state;
    char name[256] = "";
    const char *label = NULL;

    memset(name, 'a', 253);
    assert_string_equal(lq_label(&fixture->arena, &kubernetes, name, NULL),
                        name);
    memset(name, 'a', 255);
    name[243] = '_'; /* where the hash begins */
    label = lq_label(&fixture->arena, &kubernetes, name, NULL);
    name[243] = '\0';
    assert_marked(label, name, "-");
    memset(name, '_', 255);
    memset(name, 'a', 250);
    label = lq_label(&fixture->arena, &terraform, name, NULL);
    assert_int_equal(strlen(label), 255);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(keeps_a_name_that_is_a_label, set_up,
                                        tear_down),
        cmocka_unit_test_setup_teardown(marks_a_name_that_loses_something,
                                        set_up, tear_down),
        cmocka_unit_test_setup_teardown(never_gives_two_names_one_label, set_up,
                                        tear_down),
        cmocka_unit_test_setup_teardown(tells_details_apart, set_up, tear_down),
        cmocka_unit_test_setup_teardown(shortens_a_long_name, set_up,
                                        tear_down),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
