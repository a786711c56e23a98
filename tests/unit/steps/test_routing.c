/* Which unbinds may end the routing of a binding that stays, under Khepri. */
#include "change/steps/routing.h"

#include "run.h"

struct row {
    const char *rule;
    const char *type; /* of exchange 'x', which keeps key 'k' to queue 'a' */
    const char *step; /* as in run.h */
    size_t count;
    bool keeps_arguments; /* else the step's binding has the argument */
};

static struct row rows[] = {
    {"a binding with arguments goes", "direct", "binding x queue a k", 1,
     false},
    {"a binding with arguments stays", "direct", "binding x queue a k", 1,
     true},
    {"a fanout exchange is affected", "fanout", "binding x queue a k", 1,
     false},
    {"a topic exchange is safe", "topic", "binding x queue a k", 0, false},
    {"a headers exchange is safe", "headers", "binding x queue a k", 0, false},
    {"another key is safe", "direct", "binding x queue a other", 0, false},
    {"another queue is safe", "direct", "binding x queue b k", 0, false},
    {"an exchange of the queue's name is safe", "direct",
     "binding x exchange a k", 0, false},
    {"a deletion is no unbind", "direct", "queue b", 0, false},
};

static void check(const struct row *row, struct fixture *fixture)
{
    static const struct lq_argument planned = {"site", LQ_LONGSTR,
                                               .text = "north"};
    struct lq_live_argument live = {
        .key = "site", .type = LQ_LIVE_STRING, .text = "north"};
    const char *text = row->step;
    struct item item = {0};
    struct lq_binding binding;
    struct lq_steps_run run;

    open_run(
        &(struct scene){.broker = "exchange x, queue a, binding x queue a k"},
        &fixture->diags, &run);
    const struct lq_live *const after = lq_run_reading(&run, &run.wanted.first);
    struct lq_live_exchange *const source =
        lq_map_get(&after->exchange_index, "x");
    struct lq_live_binding *const kept = lq_array_pointer(&after->bindings, 0);

    assert_true(next_item(&text, &item, &fixture->arena));
    struct lq_step step = step_of(&run, &item, true);
    if (row->keeps_arguments) {
        kept->arguments.items = &live;
        kept->arguments.count = 1;
    } else if (step.binding) {
        binding = *step.binding;
        binding.arguments = &planned;
        binding.argument_count = 1;
        step.binding = &binding;
    }
    source->type = row->type;
    lq_steps_add(&run.plan.steps, &step, &fixture->arena);
    assert_int_equal(
        lq_unbinds_of_kept_keys(&run.plan.steps, after).items.count,
        row->count);
}

TEST_ROWS(rows, check)
