#include "messages/transfer/mover.h"

#include "core/base/clock.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

#define LETTERS 60
#define WINDOW 8
#define FLIGHT 5

/* What the broker makes of a letter, once. */
enum trouble { NONE, NO_ROOM, NO_ROUTE, CLOSE, ALARM };

/* A broker, and a disk, that a move works with. */
struct world {
    bool waiting[LETTERS];         /* in the dead-letter queue */
    unsigned arrived[LETTERS];     /* how often it is in the main queue */
    enum lq_outcome said[LETTERS]; /* in the journal, perhaps not on the disk */
    enum lq_outcome known[LETTERS]; /* on the disk */
    enum trouble troubles[LETTERS];
    size_t flight[LETTERS * 4]; /* letters as they were published */
    size_t sent;
    size_t told; /* outcomes */
    size_t most_open;
    size_t last_words; /* calls that are left; SIZE_MAX: all */
    size_t full_disk;  /* calls of sync() that are left; SIZE_MAX: all */
    size_t bounce_at;  /* letters that arrive before one comes back; 0: never */
    uint32_t luck;
    bool stopped;
    bool closed;
    unsigned blocked; /* events until an alarm is over */
    unsigned notices;
};

static struct lq_arena arena;
static struct world world;

static uint32_t draw(uint32_t below)
{
    world.luck = world.luck * 1664525 + 1013904223;
    return (world.luck >> 8) % below;
}

/* Whether the process is dead by now, and nothing has an effect any more. */
static bool is_dead(void)
{
    if (world.last_words == SIZE_MAX) {
        return false;
    }
    world.last_words -= world.last_words > 0;
    return world.last_words == 0;
}

static enum lq_status make(void *data, size_t letter, struct lq_arena *scratch,
                           struct lq_message *out)
{
    size_t *const name = lq_alloc(scratch, sizeof(*name));

    (void)data;
    *name = letter;
    *out = (struct lq_message){
        .body = {(const uint8_t *)name, sizeof(*name)},
    };
    return LQ_OK;
}

/* These four replace publisher.c, so that the process can die at any call. */
uint64_t lq_publisher_active_at(const struct lq_publisher *publisher)
{
    (void)publisher;
    return 0;
}

uint64_t lq_size_limit_in(const char *reply)
{
    (void)reply;
    return UINT64_MAX;
}

enum lq_status lq_publisher_send(struct lq_publisher *publisher,
                                 const struct lq_message *messages,
                                 size_t count, size_t *taken)
{
    (void)publisher;
    *taken = 0;
    if (is_dead()) {
        return LQ_LOST;
    }
    *taken = world.blocked > 0 ? 0 : draw((uint32_t)count + 1);
    for (size_t i = 0; i < *taken; ++i) {
        size_t letter = 0;

        memcpy(&letter, messages[i].body.at, sizeof(letter));
        /* the disk knew of it before the broker did */
        assert_int_equal(world.known[letter], LQ_OUTCOME_PENDING);
        world.flight[world.sent++] = letter;
        if (world.troubles[letter] == NONE || world.troubles[letter] == ALARM) {
            ++world.arrived[letter];
        }
    }
    assert_true(world.sent - world.told <= FLIGHT);
    return LQ_OK;
}

static enum lq_publisher_event_kind outcome_of(size_t letter)
{
    const enum trouble trouble = world.troubles[letter];

    if (trouble == CLOSE) {
        world.closed = true;
        return LQ_PUBLISHER_CLOSED;
    }
    if (trouble == ALARM) {
        world.troubles[letter] = NONE;
        world.blocked = 20;
        return LQ_BLOCKED;
    }
    if (trouble == NO_ROOM) {
        world.troubles[letter] = NONE; /* there is, next time */
        return LQ_NACKED;
    }
    return trouble == NO_ROUTE ? LQ_RETURNED : LQ_CONFIRMED;
}

enum lq_status lq_publisher_next(struct lq_publisher *publisher, uint64_t until,
                                 struct lq_publisher_event *out)
{
    (void)publisher;
    (void)until;
    *out = (struct lq_publisher_event){.kind = LQ_NO_EVENT, .shown = "why"};
    if (is_dead()) {
        return LQ_LOST;
    }
    if (world.closed) {
        out->kind = LQ_PUBLISHER_CLOSED;
        return LQ_OK;
    }
    if (world.blocked > 0 && --world.blocked == 0) {
        out->kind = LQ_UNBLOCKED;
        return LQ_OK;
    }
    if (world.told == world.sent || draw(3) == 0) {
        return LQ_OK;
    }
    out->first = world.told + 1;
    out->kind = outcome_of(world.flight[world.told]);
    world.told += out->kind != LQ_PUBLISHER_CLOSED && out->kind != LQ_BLOCKED;
    while (out->kind == LQ_CONFIRMED && world.told < world.sent &&
           world.troubles[world.flight[world.told]] == NONE && draw(4) > 0) {
        ++world.told;
    }
    out->last = world.told;
    return LQ_OK;
}

static enum lq_status note(void *data, enum lq_outcome outcome, size_t first,
                           size_t count)
{
    (void)data;
    for (size_t i = first; i < first + count; ++i) {
        world.said[i] = outcome;
    }
    return LQ_OK;
}

static enum lq_status sync(void *data)
{
    size_t open = 0;

    (void)data;
    if (is_dead()) {
        return LQ_LOST;
    }
    if (world.full_disk != SIZE_MAX && world.full_disk-- == 0) {
        world.full_disk = 0;
        return LQ_IO;
    }
    memcpy(world.known, world.said, sizeof(world.known));
    for (size_t i = 0; i < LETTERS; ++i) {
        open += world.known[i] == LQ_OUTCOME_PENDING;
    }
    world.most_open = open > world.most_open ? open : world.most_open;
    return LQ_OK;
}

static enum lq_status release(void *data, size_t first, size_t count)
{
    (void)data;
    if (is_dead()) {
        return LQ_LOST;
    }
    for (size_t i = first; i < first + count; ++i) {
        assert_int_equal(world.known[i], LQ_OUTCOME_CONFIRMED);
        assert_true(world.waiting[i]);
        world.waiting[i] = false;
    }
    return LQ_OK;
}

static enum lq_status watch(void *data, size_t *bounces)
{
    (void)data;
    if (is_dead()) {
        return LQ_LOST;
    }
    if (world.bounce_at > 0 && world.told >= world.bounce_at) {
        *bounces = 1 + world.told - world.bounce_at;
    }
    return LQ_OK;
}

static bool is_stopped(void *data)
{
    (void)data;
    return world.stopped;
}

static const struct lq_mover_callbacks callbacks = {make,    note,  sync,
                                                    release, watch, NULL};
static void take_notice(void *data, const char *text)
{
    (void)data;
    assert_non_null(text);
    ++world.notices;
}

static const struct lilyq_hooks hooks = {.stop = is_stopped,
                                         .notice = take_notice};

static struct lq_mover begin(uint32_t luck)
{
    world = (struct world){
        .last_words = SIZE_MAX, .full_disk = SIZE_MAX, .luck = luck};
    memset(world.waiting, true, sizeof(world.waiting));
    return (struct lq_mover){
        .callbacks = &callbacks,
        .hooks = &hooks,
        .arena = &arena,
        .count = LETTERS,
        .pace = {.window = WINDOW, .flight = FLIGHT, .until = UINT64_MAX},
    };
}

/* How many letters are in both queues without a confirm in the journal; none is
 * in neither. */
static size_t doubts(void)
{
    size_t count = 0;

    for (size_t i = 0; i < LETTERS; ++i) {
        assert_true(world.waiting[i] || world.arrived[i] == 1);
        if (world.waiting[i] && world.arrived[i] > 0 &&
            world.known[i] != LQ_OUTCOME_CONFIRMED) {
            assert_true(world.known[i] == LQ_OUTCOME_PENDING ||
                        world.known[i] == LQ_OUTCOME_DOUBTFUL);
            ++count;
        }
    }
    return count;
}

static void all_letters_arrive_once(void **state)
{
    struct lq_mover move;

    (void)state;
    for (uint32_t luck = 0; luck < 200; ++luck) {
        move = begin(luck);
        assert_int_equal(lq_mover_run(&move), LQ_OK);
        assert_int_equal(move.stop, LILYQ_DLQ_NO_STOP);
        assert_int_equal(move.counts.confirmed, LETTERS);
        assert_int_equal(move.counts.acked, LETTERS);
        for (size_t i = 0; i < LETTERS; ++i) {
            assert_int_equal(world.arrived[i], 1);
            assert_false(world.waiting[i]);
        }
        assert_true(world.most_open <= WINDOW);
    }
}

static void
a_death_loses_nothing_and_doubles_no_more_than_a_window(void **state)
{
    struct lq_mover move;
    size_t most = 0;

    (void)state;
    for (uint32_t luck = 0; luck < 2000; ++luck) {
        size_t doubled = 0;

        move = begin(luck);
        world.last_words = 1 + luck % 150;
        assert_true(lq_mover_run(&move) == LQ_LOST ||
                    move.counts.acked == LETTERS);
        doubled = doubts();
        assert_true(doubled <= WINDOW);
        most = doubled > most ? doubled : most;
    }
    assert_true(most > WINDOW / 2); /* it was put to the test */
}

static void a_full_disk_stops_it_before_it_acts(void **state)
{
    struct lq_mover move;

    (void)state;
    for (uint32_t luck = 0; luck < 200; ++luck) {
        move = begin(luck);
        world.full_disk = luck % 10;
        assert_int_equal(lq_mover_run(&move), LQ_IO);
        assert_int_equal(move.stop, LILYQ_DLQ_RECORD);
        assert_true(doubts() <= WINDOW);
        if (luck % 10 == 0) {
            assert_int_equal(move.counts.published, 0);
        }
    }
}

static void what_the_queue_has_no_room_for_stays(void **state)
{
    struct lq_mover move = begin(1);

    (void)state;
    world.troubles[20] = NO_ROOM;
    assert_int_equal(lq_mover_run(&move), LQ_REFUSED);
    assert_int_equal(move.stop, LILYQ_DLQ_FULL);
    assert_int_equal(move.counts.nacked, 1);
    assert_int_equal(world.known[20], LQ_OUTCOME_NACKED);
    assert_true(world.waiting[20]);
    assert_int_equal(doubts(), 0);
    assert_int_equal(move.counts.confirmed, move.counts.acked);
    assert_true(move.counts.published < 20 + 1 + WINDOW);
}

static void waits_for_room_if_told_to(void **state)
{
    struct lq_mover move = begin(2);

    (void)state;
    world.troubles[3] = NO_ROOM;
    world.troubles[4] = NO_ROOM;
    move.pace.wait_for_room = true;
    assert_int_equal(lq_mover_run(&move), LQ_OK);
    assert_int_equal(move.counts.nacked, 0);
    assert_int_equal(move.counts.acked, LETTERS);
    assert_int_equal(world.arrived[3], 1);
}

static void what_comes_back_stays_and_ends_it(void **state)
{
    struct lq_mover move = begin(3);

    (void)state;
    world.troubles[0] = NO_ROUTE;
    assert_int_equal(lq_mover_run(&move), LQ_REFUSED);
    assert_int_equal(move.stop, LILYQ_DLQ_UNROUTED);
    assert_string_equal(move.reason, "why");
    assert_true(world.waiting[0]);
    assert_int_equal(world.known[0], LQ_OUTCOME_RETURNED);
    assert_true(move.counts.published <= WINDOW);
}

static void a_closed_channel_leaves_doubts_that_have_names(void **state)
{
    struct lq_mover move = begin(4);

    (void)state;
    world.troubles[30] = CLOSE;
    assert_int_equal(lq_mover_run(&move), LQ_REFUSED);
    assert_int_equal(move.stop, LILYQ_DLQ_CLOSED);
    assert_int_equal(world.known[30], LQ_OUTCOME_DOUBTFUL);
    assert_true(move.counts.doubtful > 0 && move.counts.doubtful <= WINDOW);
    assert_int_equal(move.counts.confirmed, 30);
    assert_int_equal(move.counts.acked, 30);
}

static void an_alarm_makes_it_wait(void **state)
{
    struct lq_mover move = begin(11);

    (void)state;
    world.troubles[20] = ALARM;
    assert_int_equal(lq_mover_run(&move), LQ_OK);
    assert_int_equal(move.counts.acked, LETTERS);
    assert_int_equal(world.notices, 2); /* at its beginning and its end */
}

static void letters_that_come_back_stop_it(void **state)
{
    struct lq_mover move = begin(5);

    (void)state;
    world.bounce_at = 10;
    move.pace.max_bounces = 1;
    assert_int_equal(lq_mover_run(&move), LQ_REFUSED);
    assert_int_equal(move.stop, LILYQ_DLQ_BOUNCED);
    assert_true(move.counts.published <= 10 + 2 * WINDOW);
    assert_int_equal(doubts(), 0);
}

static void some_may_come_back(void **state)
{
    struct lq_mover move = begin(12);

    (void)state;
    world.bounce_at = 51;
    move.pace.max_bounces = 30;
    assert_int_equal(lq_mover_run(&move), LQ_OK);
    assert_int_equal(move.counts.bounces, 10);
    assert_in_range(world.notices, 1, 4); /* at 1, 2, 4 and 8 */
}

static void a_canary_goes_first(void **state)
{
    struct lq_mover move = begin(6);

    (void)state;
    world.bounce_at = 5;
    move.pace.max_bounces = 1;
    move.pace.canary = 5;
    move.pace.canary_millis = 60000;
    assert_int_equal(lq_mover_run(&move), LQ_REFUSED);
    assert_int_equal(move.stop, LILYQ_DLQ_BOUNCED);
    assert_int_equal(move.counts.published, 5);

    move = begin(7);
    move.pace.canary = 5;
    move.pace.canary_millis = 2;
    assert_int_equal(lq_mover_run(&move), LQ_OK);
    assert_int_equal(move.counts.acked, LETTERS);
}

static void keeps_to_the_rate(void **state)
{
    struct lq_mover move = begin(8);
    const uint64_t began = lq_now_millis();

    (void)state;
    move.count = 30;
    move.pace.per_second = 200;
    assert_int_equal(lq_mover_run(&move), LQ_OK);
    assert_true(lq_now_millis() - began >= 140);
}

static void a_stop_ends_it_with_nothing_in_doubt(void **state)
{
    struct lq_mover move = begin(9);

    (void)state;
    world.stopped = true;
    assert_int_equal(lq_mover_run(&move), LQ_REFUSED);
    assert_int_equal(move.stop, LILYQ_DLQ_STOPPED);
    assert_int_equal(move.counts.published, 0);

    move = begin(10);
    move.pace.until = 0;
    assert_int_equal(lq_mover_run(&move), LQ_REFUSED);
    assert_int_equal(move.stop, LILYQ_DLQ_LATE);
}

static int set_up(void **state)
{
    (void)state;
    lq_arena_init(&arena);
    return 0;
}

static int tear_down(void **state)
{
    (void)state;
    lq_arena_free(&arena);
    return 0;
}

#define TEST(function)                                                         \
    cmocka_unit_test_setup_teardown(function, set_up, tear_down)

int main(void)
{
    static const struct CMUnitTest tests[] = {
        TEST(all_letters_arrive_once),
        TEST(a_death_loses_nothing_and_doubles_no_more_than_a_window),
        TEST(a_full_disk_stops_it_before_it_acts),
        TEST(what_the_queue_has_no_room_for_stays),
        TEST(waits_for_room_if_told_to),
        TEST(what_comes_back_stays_and_ends_it),
        TEST(a_closed_channel_leaves_doubts_that_have_names),
        TEST(an_alarm_makes_it_wait),
        TEST(letters_that_come_back_stop_it),
        TEST(some_may_come_back),
        TEST(a_canary_goes_first),
        TEST(keeps_to_the_rate),
        TEST(a_stop_ends_it_with_nothing_in_doubt),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
