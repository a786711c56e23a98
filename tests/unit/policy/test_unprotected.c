#include "core/policy/unprotected.h"

#include "../v2/plan_fixture.h"
#include "core/base/text.h"
#include "policy_fixture.h"

#define AT_LEAST_ONCE "dead-letter-strategy=at-least-once"
#define UNSEEN "cannot see whether others prevent that"
#define NO_OTHER "no other policy gives them at-least-once"
#define FIRST_BUCKET "q.retry.v2.1000ms"

/* One warning names the queue and the reason; none if `queue` is NULL. */
static void assert_warned(struct fixture *fixture, const char *queue,
                          const char *reason)
{
    assert_int_equal(fixture->diags.items.count, queue ? 1 : 0);
    if (queue) {
        const struct lq_diag *const diag = lq_diags_at(&fixture->diags, 0);

        assert_int_equal(diag->severity, LQ_WARNING);
        assert_non_null(strstr(
            diag->text, lq_format(&fixture->arena,
                                  "such as '%s' lose messages that fall due "
                                  "during a restart",
                                  queue)));
        assert_non_null(strstr(diag->text, reason));
    }
    lq_diags_init(&fixture->diags, &fixture->arena);
}

static void warns_of_managed_quorum_queues_with_a_ttl(void **state)
{
    static const struct {
        enum lq_queue_type type;
        bool is_external;
        unsigned retries;
        unsigned ttl;
        const char *queue;
    } cases[] = {
        {LQ_QUORUM, false, 2, 0, FIRST_BUCKET},
        {LQ_QUORUM, false, 0, 60000, "q"},
        {LQ_QUORUM, false, 0, 0, NULL},
        {LQ_QUORUM, true, 2, 60000, NULL},
        {LQ_CLASSIC, false, 2, 60000, NULL},
    };
    struct fixture *const fixture = *state;

    for (size_t i = 0; i < COUNT(cases); ++i) {
        struct lq_entry entry =
            cases[i].is_external ? external_at(1, "q") : entry_at(1, "q");

        entry.queue_type = cases[i].type;
        entry.retry_attempts = cases[i].retries;
        entry.message_ttl_ms = cases[i].ttl;
        lq_warn_unprotected(plan(fixture, &entry, 1), NULL, &fixture->diags);
        assert_warned(fixture, cases[i].queue, UNSEEN);
    }
}

static void counts_the_policies_that_are_in_force(void **state)
{
    static const struct {
        const char *policy; /* its name and pattern */
        const char *definition;
        const char *higher; /* the same of one that only sets a length */
        const char *queue;
    } cases[] = {
        {"theirs ^q", AT_LEAST_ONCE, NULL, NULL},
        {"theirs retry", AT_LEAST_ONCE, NULL, NULL},
        {"theirs ^other", AT_LEAST_ONCE, NULL, FIRST_BUCKET},
        {"theirs 1000ms", AT_LEAST_ONCE, NULL, "q.retry.v2.2000ms"},
        {"theirs ^q", "dead-letter-strategy=at-most-once", NULL, FIRST_BUCKET},
        {"theirs ^q", AT_LEAST_ONCE, "cap 2000ms", "q.retry.v2.2000ms"},
        {"theirs retry", AT_LEAST_ONCE, "cap dlq", NULL},
    };
    struct fixture *const fixture = *state;
    struct lq_entry entry = retrying_at(1, "q");

    entry.queue_type = LQ_QUORUM;
    const struct lq_topology *const topology = plan(fixture, &entry, 1);

    for (size_t i = 0; i < COUNT(cases); ++i) {
        struct lq_live live;

        lq_live_init(&live, "/", &fixture->arena);
        add_policy(&live, cases[i].policy, 0, cases[i].definition);
        if (cases[i].higher) {
            add_policy(&live, cases[i].higher, 1, "max-length=9");
        }
        lq_warn_unprotected(topology, &live, &fixture->diags);
        assert_warned(fixture, FIRST_BUCKET, UNSEEN);
        live.parts |= LQ_LIVE_HAS_POLICIES;
        lq_warn_unprotected(topology, &live, &fixture->diags);
        assert_warned(fixture, cases[i].queue, NO_OTHER);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(warns_of_managed_quorum_queues_with_a_ttl),
        TEST(counts_the_policies_that_are_in_force),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
