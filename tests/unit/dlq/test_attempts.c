#include "messages/dlq/attempts.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

#define NEVER 300

/*
 * A destination with one retry after 2 s. Each digit is a count in one second,
 * '?' is unknown, and the last character lasts.
 */
static const struct row {
    const char *name;
    const char *ready;
    const char *unacked;
    const char *delayed;
    unsigned over_at; /* the second in which the attempts are over */
    unsigned acks_per_second;
    const char *consumers; /* NULL: always one */
    unsigned unacked_before;
    bool is_quorum;
    bool lacks_entry;
} rows[] = {
    {"handled at once", "0", "0", "0", .over_at = 1},
    {"never delivered", "5", "0", "0", .over_at = NEVER},
    {"behind a backlog", "9876543210", "0", "0", .over_at = 10},
    {"held by a consumer", "0", "54321", "0", .over_at = NEVER},
    {"a queue that cannot be counted", "?", "?", "0", .over_at = NEVER},
    {"held in the second attempt", "0", "1001", "0110", .over_at = NEVER},
    {"handled in the second attempt", "0", "10010", "0110", .over_at = 5},
    {"late totals of a quorum queue", "0", "000005", "0", NEVER,
     .is_quorum = true},
    {"beside a long job", "0", "6421", "0", 13, .unacked_before = 1},
    {"in the place of a long job", "543210", "1", "0", NEVER,
     .unacked_before = 1},
    {"overtaken by other messages", "0", "5", "0", 65, .acks_per_second = 5},
    {"behind deliveries", "0", "99887766554433221", "0", NEVER,
     .unacked_before = 4},
    {"retries that begin later, without the API", "0", "?", "01",
     .over_at = 46},
    {"without the API", "0", "?", "0", .over_at = 10},
    {"the same with slow retries", "0", "?", "010000000000010000000000010",
     .over_at = 43},
    {"a bucket that is never empty", "0", "0", "9", .over_at = 4},
    {"a bucket that cannot be counted", "0", "0", "?", .over_at = 4},
    {"a queue that is never empty", "8", "2", "0", 6, .acks_per_second = 2},
    {"given back by a consumer that has ended", "005", "550", "0", NEVER,
     .consumers = "110"},
    {"the same, and then held by another consumer", "0050", "5505", "0", NEVER,
     .consumers = "221"},
    {"more retries than delay queues", "0", "0", "01111111110", 12,
     .lacks_entry = true},
    {"the same with steady traffic", "0", "0", "9", 4, .lacks_entry = true},
};

static struct lq_count count_at(const char *digits, size_t second)
{
    const size_t last = strlen(digits) - 1;
    const char digit = digits[second < last ? second : last];

    return (struct lq_count){digit != '?',
                             digit == '?' ? 0 : (uint64_t)(digit - '0')};
}

static uint64_t seconds_until_over(const struct row *row)
{
    static const struct lq_attempt retry = {{2000}, 1};
    static const struct lq_logical entry = {.attempts = &retry,
                                            .attempt_count = 1};
    struct lq_attempts attempts = {
        .logical = row->lacks_entry ? NULL : &entry,
        .is_quorum = row->is_quorum,
        .canaries = 5,
        .unacked_before = {true, row->unacked_before},
        .delayed_before = count_at(row->delayed, 0).value};

    for (size_t second = 0; second < NEVER; ++second) {
        struct lq_counted_queue bucket = {.ttl_millis = 2000,
                                          .is_delay = true,
                                          .ready =
                                              count_at(row->delayed, second)};
        const struct lq_inflow inflow = {
            .own = {.ready = count_at(row->ready, second),
                    .consumers =
                        count_at(row->consumers ? row->consumers : "1", second)
                            .value},
            .sources = {.items = &bucket,
                        .count = 1,
                        .item_size = sizeof(bucket)},
            .unacked = count_at(row->unacked, second),
            .acked = {true, 1000 + second * row->acks_per_second}};

        lq_attempts_update(&attempts, &inflow, second * 1000);
        if (attempts.phase == LQ_ATTEMPTS_OVER) {
            return second;
        }
    }
    return NEVER;
}

static void ends_when_the_counts_show_every_attempt(void **state)
{
    (void)state;
    for (size_t i = 0; i < sizeof(rows) / sizeof(*rows); ++i) {
        const unsigned seconds = (unsigned)seconds_until_over(&rows[i]);

        if (seconds != rows[i].over_at) {
            fail_msg("%s: over after %u s", rows[i].name, seconds);
        }
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(ends_when_the_counts_show_every_attempt),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
