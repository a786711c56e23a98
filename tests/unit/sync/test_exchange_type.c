/* Who may give an exchange another type. scene.h explains the texts. */
#include "core/policy/exchange.h"

#include "../steps/run.h"

#define THEIRS "owner post, exchange x"
#define BOTH "exchange x, " THEIRS

struct row {
    const char *rule;
    const char *lists;
    const char *broker; /* NULL: it has only exchange 'x' */
    bool keeps_type;
    bool forces;        /* as --force-owner */
    const char *ending; /* of the refusal; NULL: there is none */
};

static struct row rows[] = {
    {"an exchange that nobody lists may change", .lists = "owner post"},
    {"the owner's own exchange may change", .lists = "exchange x"},
    {"another owner's exchange may not", THEIRS, .ending = "definitions file"},
    {"--force-owner does not help a newcomer", THEIRS, .forces = true,
     .ending = "definitions file"},
    {"an owner who lists it too is told how to agree", BOTH,
     .ending = "'--force-owner'"},
    {"--force-owner agrees for that owner", BOTH, .forces = true},
    {"the same type is no change", THEIRS, .keeps_type = true},
    {"a missing exchange may get any type", THEIRS, .broker = "queue a"},
};

static void check(const struct row *row, struct fixture *fixture)
{
    const struct scene scene = {.files = "exchange x",
                                .broker =
                                    row->broker ? row->broker : "exchange x",
                                .lists = row->lists};
    struct lq_steps_run run;

    open_run(&scene, &fixture->diags, &run);
    const struct lq_vhost *const vhost = &run.wanted.first;
    struct lq_exchange planned = *vhost->all->exchanges;

    planned.type = row->keeps_type ? planned.type : "headers";
    const char *const refusal = lq_exchange_type_refusal(
        vhost->all, lq_run_reading(&run, vhost), &planned, row->forces);

    if (row->ending) {
        assert_non_null(refusal);
        assert_non_null(strstr(refusal, "owner 'post' lists this exchange"));
        assert_text(refusal + strlen(refusal) - strlen(row->ending),
                    row->ending);
    } else {
        assert_null(refusal);
    }
}

TEST_ROWS(rows, check)
