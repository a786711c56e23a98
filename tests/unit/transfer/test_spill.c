#include "messages/transfer/spill.h"

#include <fcntl.h>
#include <setjmp.h>
#include <signal.h>
#include <stdarg.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>

#include <sys/resource.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cmocka.h>

#define MESSAGES 3000
#define LARGEST 20000 /* so that most are in the file */

static struct lq_arena arena;
static struct lq_diags diags;
static struct lq_spill spill;
static uint8_t noise[LARGEST + MESSAGES];

static int set_up(void **state)
{
    uint32_t luck = 1;

    (void)state;
    lq_arena_init(&arena);
    lq_diags_init(&diags, &arena);
    spill = (struct lq_spill){.diags = &diags};
    for (size_t i = 0; i < sizeof(noise); ++i) {
        luck = luck * 1664525 + 1013904223;
        noise[i] = (uint8_t)(luck >> 24);
    }
    return 0;
}

static int tear_down(void **state)
{
    (void)state;
    lq_spill_free(&spill);
    lq_arena_free(&arena);
    return 0;
}

/* Each message is unlike the others, and some lack a part. */
static struct lq_message message(size_t number)
{
    return (struct lq_message){
        .exchange = {noise + number, number % 3},
        .routing_key = {noise + number, number % 256},
        .properties = {noise + number, number * 7 % 1000},
        .body = {noise + number, number * 7919 % LARGEST},
    };
}

static void assert_kept(size_t number, uint64_t at)
{
    const struct lq_message put = message(number);
    struct lq_message got;

    assert_int_equal(lq_spill_read(&spill, at, &got), LQ_OK);
    assert_true(lq_bytes_equal(put.exchange, got.exchange));
    assert_true(lq_bytes_equal(put.routing_key, got.routing_key));
    assert_true(lq_bytes_equal(put.properties, got.properties));
    assert_true(lq_bytes_equal(put.body, got.body));
}

static void fill(uint64_t places[MESSAGES])
{
    for (size_t i = 0; i < MESSAGES; ++i) {
        const struct lq_message put = message(i);

        assert_int_equal(lq_spill_add(&spill, &put, &places[i]), LQ_OK);
    }
}

static void messages_are_read_as_they_were_put(void **state)
{
    static uint64_t places[MESSAGES];

    (void)state;
    fill(places);
    assert_non_null(spill.file);
    for (size_t i = 0; i < MESSAGES; ++i) {
        assert_kept(i, places[i]);
    }
    for (size_t i = 0; i < MESSAGES; ++i) {
        assert_kept(i * 1409 % MESSAGES, places[i * 1409 % MESSAGES]);
    }
}

static void few_messages_stay_in_memory(void **state)
{
    uint64_t at = 0;
    const struct lq_message put = message(5);

    (void)state;
    assert_int_equal(lq_spill_add(&spill, &put, &at), LQ_OK);
    assert_null(spill.file);
    assert_kept(5, at);
}

static void its_file_is_in_the_named_directory(void **state)
{
    char directory[] = "spill-XXXXXX";
    const struct timespec never[2] = {{.tv_sec = 1}, {.tv_sec = 1}};
    const struct lq_message put = message(1999);
    struct stat after;
    uint64_t at = 0;

    (void)state;
    spill.directory = mkdtemp(directory);
    assert_int_equal(utimensat(AT_FDCWD, directory, never, 0), 0);
    while (!spill.file) {
        assert_int_equal(lq_spill_add(&spill, &put, &at), LQ_OK);
    }
    assert_int_equal(stat(directory, &after), 0);
    assert_true(after.st_mtime > 1);
    assert_int_equal(rmdir(directory), 0); /* the file has no name */
}

static void a_full_disk_is_told(void **state)
{
    static uint64_t places[MESSAGES];
    const struct rlimit none = {4096, RLIM_INFINITY};
    struct rlimit before;
    const struct lq_message put = message(1999);
    enum lq_status status = LQ_OK;

    (void)state;
    (void)signal(SIGXFSZ, SIG_IGN);
    assert_int_equal(getrlimit(RLIMIT_FSIZE, &before), 0);
    assert_int_equal(setrlimit(RLIMIT_FSIZE, &none), 0);
    for (size_t i = 0; i < MESSAGES && status == LQ_OK; ++i) {
        status = lq_spill_add(&spill, &put, &places[i]);
    }
    assert_int_equal(setrlimit(RLIMIT_FSIZE, &before), 0);
    assert_int_equal(status, LQ_IO);
    assert_string_equal(
        lq_diags_at(&diags, 0)->text,
        "cannot keep messages in a temporary file: File too large");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(its_file_is_in_the_named_directory,
                                        set_up, tear_down),
        cmocka_unit_test_setup_teardown(messages_are_read_as_they_were_put,
                                        set_up, tear_down),
        cmocka_unit_test_setup_teardown(few_messages_stay_in_memory, set_up,
                                        tear_down),
        cmocka_unit_test_setup_teardown(a_full_disk_is_told, set_up, tear_down),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
