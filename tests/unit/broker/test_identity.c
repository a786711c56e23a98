/* Which cluster names can belong to one cluster that nobody has named. */
#include "broker/identity.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

static void default_names_belong_to_their_nodes(void **state)
{
    static const struct {
        const char *one;
        const char *other;
        const char *nodes[2];
        bool expected;
    } rows[] = {
        {"rabbit@a", "rabbit@b", {"rabbit@a", "rabbit@b"}, true},
        {"rabbit@a.prod", "rabbit@b.prod", {"rabbit@a", "rabbit@b"}, true},
        {"rabbit@A", "rabbit@b", {"rabbit@a.prod", "rabbit@b.prod"}, true},
        {"one@pc", "two@pc", {"one@localhost", "two@localhost"}, true},
        {"one@pc", "two@mac", {"one@localhost", "two@localhost"}, false},
        {"rabbit@a.test", "rabbit@b", {"rabbit@a.prod", "rabbit@b"}, false},
        {"rabbit@a.test", "rabbit@a.prod", {"rabbit@a", "rabbit@b"}, false},
        {"rabbit@b.test", "rabbit@a.prod", {"rabbit@a", "rabbit@b"}, false},
        {"rabbit@a.eu", "rabbit@b.us", {"rabbit@a.eu", "rabbit@b.us"}, true},
        {"rabbit@a1", "rabbit@b", {"rabbit@a", "rabbit@b"}, false},
        {"hare@a", "rabbit@b", {"rabbit@a", "rabbit@b"}, false},
        {"rabbit@a", "production", {"rabbit@a", "rabbit@b"}, false},
        {"rabbit", "rabbit@b", {"rabbit@a", "rabbit@b"}, false},
        {"", "", {"rabbit@localhost", "rabbit"}, false},
    };

    (void)state;
    for (size_t i = 0; i < sizeof(rows) / sizeof(rows[0]); ++i) {
        json_t *const nodes = json_pack("{ssss}", rows[i].nodes[0], "running",
                                        rows[i].nodes[1], "stopped");

        assert_int_equal(
            lq_are_names_of_nodes(rows[i].one, rows[i].other, nodes),
            rows[i].expected);
        json_decref(nodes);
    }
    assert_false(lq_are_names_of_nodes("rabbit@a", "rabbit@b", NULL));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(default_names_belong_to_their_nodes),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
