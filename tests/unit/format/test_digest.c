#include "messages/format/digest.h"

#include "wire.h"

static struct wire wire;

/* The digest of what is in `wire`, with a body. */
static const char *digest_of(struct lq_arena *arena, const char *body)
{
    const struct lq_message message = message_of(&wire, body);
    char *const text = lq_alloc(arena, LQ_SHA256_TEXT);

    assert_non_null(text);
    assert_int_equal(lq_digest(&message, arena, text), LQ_OK);
    assert_int_equal(strlen(text), 64);
    return text;
}

static void knows_a_letter_by_properties_and_body(void **state)
{
    const char *before = NULL;
    struct lq_message moved;
    char text[LQ_SHA256_TEXT];

    put_headers(&wire);
    put_identity(&wire);
    put_end(&wire, 6);
    before = digest_of(*state, "body");
    assert_string_equal(digest_of(*state, "body"), before);
    assert_string_not_equal(digest_of(*state, "bodY"), before);
    moved = message_of(&wire, "body");
    moved.exchange = lq_bytes_of("");
    moved.routing_key = lq_bytes_of("orders.dlq.v2");
    assert_int_equal(lq_digest(&moved, *state, text), LQ_OK);
    assert_string_equal(text, before);
    put_headers(&wire);
    put_identity(&wire);
    put_text(&wire, "a", "");
    put_end(&wire, 6);
    assert_string_not_equal(digest_of(*state, "body"), before);
}

/* Headers as a client publishes them, or as RabbitMQ 4 gives them back. */
static void put_published(bool delivered)
{
    size_t from = 0;

    put_headers(&wire);
    if (delivered) {
        put_integer(&wire, "a", 'l', -1);
    }
    put_field(&wire, "b", 'F');
    from = put_begin(&wire);
    put_integer(&wire, "z", delivered ? 'l' : 'L', 7);
    put_integer(&wire, "y", 'I', 7);
    put_end(&wire, from);
    if (delivered) {
        put_integer(&wire, "x-acquired-count", 'l', 3);
        put_integer(&wire, "x-delivery-count", 'l', 2);
    } else {
        put_integer(&wire, "a", 'L', -1);
        put_text(&wire, "b", "again");
    }
    put_end(&wire, 6);
}

static void is_the_same_whatever_a_broker_does(void **state)
{
    const char *published = NULL;

    put_published(false);
    published = digest_of(*state, "");
    put_published(true);
    assert_string_equal(digest_of(*state, ""), published);
}

/* RabbitMQ 3.10 puts a header on letters of quorum queues that had none. */
static void headers_of_the_broker_alone_are_none(void **state)
{
    const char *without = NULL;

    wire.length = 0;
    put_number(&wire, 0, 2);
    without = digest_of(*state, "");
    put_headers(&wire);
    put_integer(&wire, "x-delivery-count", 'l', 2);
    put_end(&wire, 6);
    assert_string_equal(digest_of(*state, ""), without);
}

static const char *expiring(struct lq_arena *arena, const char *text)
{
    wire.length = 0;
    put_number(&wire, 0x0100, 2);
    put_number(&wire, strlen(text), 1);
    put(&wire, text, strlen(text));
    return digest_of(arena, "");
}

static void an_expiration_has_no_leading_zeros(void **state)
{
    assert_string_equal(expiring(*state, "060000"), expiring(*state, "60000"));
    assert_string_equal(expiring(*state, "00"), expiring(*state, "0"));
    assert_string_not_equal(expiring(*state, "60000"), expiring(*state, "6"));
}

static void what_nobody_can_read_has_a_digest_too(void **state)
{
    const char *before = NULL;

    put_headers(&wire);
    put_field(&wire, "a", 'Z');
    put_end(&wire, 6);
    before = digest_of(*state, "");
    ++wire.bytes[7];
    assert_string_not_equal(digest_of(*state, ""), before);
}

static int set_up(void **state)
{
    static struct lq_arena arena;

    lq_arena_init(&arena);
    *state = &arena;
    return 0;
}

static int tear_down(void **state)
{
    lq_arena_free(*state);
    return 0;
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, set_up, tear_down)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(knows_a_letter_by_properties_and_body),
        TEST(is_the_same_whatever_a_broker_does),
        TEST(headers_of_the_broker_alone_are_none),
        TEST(an_expiration_has_no_leading_zeros),
        TEST(what_nobody_can_read_has_a_digest_too),
    };

    return cmocka_run_group_tests_name("digests", tests, NULL, NULL);
}
