#include "core/base/sha256.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

/* The examples of FIPS 180-2. */
static void hashes_what_the_standard_hashes(void **state)
{
    const struct lq_bytes pieces[] = {
        lq_bytes_of("a"), {NULL, 0}, lq_bytes_of("bc")};
    char text[LQ_SHA256_TEXT];

    (void)state;
    lq_sha256(pieces, 3, text);
    assert_string_equal(
        text,
        "ba7816bf8f01cfea414140de5dae2223b00361a396177a9cb410ff61f20015ad");
    lq_sha256(NULL, 0, text);
    assert_string_equal(
        text,
        "e3b0c44298fc1c149afbf4c8996fb92427ae41e4649b934ca495991b7852b855");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(hashes_what_the_standard_hashes),
    };

    return cmocka_run_group_tests_name("sha256", tests, NULL, NULL);
}
