#include "messages/transfer/requeue.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#define DAY_MILLIS 86400000
#define NO_LOSS (-1)
#define DOUBT (-2)
#define DISPLACED (-3)

static const int64_t counts[] = {5, 5, 3, 3, 0, 0};
#define HELD (sizeof(counts) / sizeof(counts[0]))

/* What is seen after messages with `counts` went back to an empty queue. */
struct requeue_case {
    const char *name;
    uint64_t ready;
    int64_t lowest_lost; /* count, NO_LOSS, DOUBT or DISPLACED */
    uint64_t ttl_millis; /* 0: none, like the next */
    uint64_t max_length;
    uint64_t max_bytes;
    size_t copied;
    bool hidden;       /* its policies */
    int64_t inherited; /* the count that the last message shows */
    struct lq_requeue seen;
};

static int64_t judge(const struct requeue_case *given, struct lq_diags *diags)
{
    const struct lq_queue_info queue = {
        .cost.kind = LQ_COST_SPENT,
        .rules = {LQ_QUORUM, {true, 4, 3, 0}, true, given->copied ? 20 : -1},
        .limits = {.known = !given->hidden,
                   .drops_head = true,
                   .bytes = given->max_bytes ? given->max_bytes : LQ_UNLIMITED,
                   .messages =
                       given->max_length ? given->max_length : LQ_UNLIMITED,
                   .ttl_millis =
                       given->ttl_millis ? given->ttl_millis : LQ_UNLIMITED}};
    const struct lq_delivery delivery = {.kind = LQ_DELIVERY};
    struct lq_session session = {.diags = diags};
    struct lq_requeue requeue = given->seen;
    struct lq_rescue rescue;
    struct lq_requeue_verdict verdict;

    lq_rescue_init(&rescue, &session, &queue, NULL);
    rescue.scope = LQ_RESCUE_UNSETTLED;
    for (size_t i = 0; i < HELD; ++i) {
        assert_int_equal(lq_rescue_note(&rescue, &delivery), LQ_OK);
        lq_rescue_item(&rescue, i)->count = counts[i];
    }
    lq_rescue_item(&rescue, HELD - 1)->count = given->inherited;
    requeue.rescue = &rescue;
    requeue.held = HELD;
    requeue.counted = true;
    rescue.copied = given->copied;
    verdict = lq_requeue_judge(&requeue, given->ready);
    lq_spill_free(&rescue.spill);
    if (verdict.end == LQ_REQUEUE_DISPLACED) {
        return DISPLACED;
    }
    if (verdict.end == LQ_REQUEUE_UNSEEN) {
        return DOUBT;
    }
    return verdict.end == LQ_REQUEUE_SHORT ? verdict.lowest_count : NO_LOSS;
}

static void a_shortfall_is_a_loss_unless_it_has_another_cause(void **state)
{
    static const struct requeue_case cases[] = {
        {"the highest counts", 4, .lowest_lost = 5},
        {"all", 0, .lowest_lost = 0},
        {"one made up for by an arrival", 3, 3, .seen.arrived = 1},
        {"the same with a long TTL", 1, 0, .ttl_millis = DAY_MILLIS},
        {"the same with hidden policies", 1, 0, .hidden = true,
         .seen.arrived = 2},
        {"a hidden length limit", 4, NO_LOSS, .hidden = true,
         .seen.arrived = 2},
        {"a count from another queue", 5, 5, .inherited = 9, .hidden = true},
        {"a consumer", 0, NO_LOSS, .seen.joined = true},
        {"a slow consumer", 5, NO_LOSS, .seen.shared = true},
        {"too many for a stuck consumer", 0, DOUBT, .seen.shared = true},
        {"too many for one expiry", 0, DOUBT, .seen.taken = 1},
        {"a client that polls", 4, NO_LOSS, .seen.taken = 1},
        {"a purge, or a slow leader", 0, DOUBT, .seen.before.ready = 9},
        {"all expired", 0, NO_LOSS, .ttl_millis = 5000, .seen.before.ready = 9},
        {"a short TTL", 0, NO_LOSS, .ttl_millis = 5000},
        {"one at the end of a long TTL", 5, NO_LOSS, .ttl_millis = DAY_MILLIS},
        {"a limit despite a long TTL", 4, 5, .ttl_millis = DAY_MILLIS},
        {"a full queue that drops its head", 4, NO_LOSS, .max_length = 4},
        {"copies under a byte limit", 6, DISPLACED, .max_bytes = 900,
         .copied = 3, .seen = {.taken = 2, .vanished = 2}},
        {"the same at the requeue", 4, DISPLACED, .max_bytes = 900, .copied = 3,
         .seen.arrived = 2},
        {"the same beside a consumer", 4, DISPLACED, .max_bytes = 900,
         .copied = 3, .seen.joined = true},
        {"the same under a hidden limit", 4, DISPLACED, .hidden = true,
         .copied = 3},
        {"copies that fit", 6, NO_LOSS, .max_bytes = 900, .copied = 3},
        {"copies without a byte limit", 6, NO_LOSS, .copied = 3,
         .seen = {.taken = 2, .vanished = 2}},
    };
    struct lq_arena arena;
    struct lq_diags diags;

    (void)state;
    lq_arena_init(&arena);
    lq_diags_init(&diags, &arena);
    for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); ++i) {
        if (judge(&cases[i], &diags) != cases[i].lowest_lost) {
            fail_msg("%s", cases[i].name);
        }
    }
    lq_arena_free(&arena);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_shortfall_is_a_loss_unless_it_has_another_cause),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
