#include "messages/format/line.h"

#include "messages/format/digest.h"
#include "wire.h"

#include <locale.h>

struct fixture {
    struct lq_arena arena;
    struct lq_diags diags;
};

static const struct lq_place place = {.file = "letters.jsonl", .line = 7};
static struct wire wire;

/* The line of a message, as an export has it. */
static const char *line_of(struct fixture *fixture,
                           const struct lq_message *message)
{
    struct lq_letter letter;
    struct lq_brief brief;
    struct lq_buffer buffer;
    json_t *line = NULL;

    lq_letter_read(message, "orders", &letter);
    lq_buffer_init(&buffer, &fixture->arena);
    assert_int_equal(lq_brief_of(&letter, &fixture->arena, &brief), LQ_OK);
    line = lq_line_with_brief(json_object(), &brief);
    line = lq_json_with(line, "message", lq_line_message(message));
    lq_json_dump(&buffer, line, JSON_COMPACT);
    json_decref(line);
    assert_null(strchr(lq_buffer_text(&buffer), '\n'));
    return lq_buffer_text(&buffer);
}

/* Writes a message and reads it back: it must be the same to the last byte. */
static const char *survive(struct fixture *fixture,
                           const struct lq_message *message)
{
    const char *const text = line_of(fixture, message);
    struct lq_letter_line line;

    assert_int_equal(
        lq_line_read(lq_bytes_of(text), &place, &fixture->diags, &line), LQ_OK);
    assert_true(line.has_message);
    assert_true(lq_bytes_equal(line.message.exchange, message->exchange));
    assert_true(lq_bytes_equal(line.message.routing_key, message->routing_key));
    assert_true(lq_bytes_equal(line.message.properties, message->properties));
    assert_true(lq_bytes_equal(line.message.body, message->body));
    return text;
}

static void put_every_type(void)
{
    size_t from = 0;

    put_headers(&wire);
    put_integer(&wire, "b", 'b', -1);
    put_integer(&wire, "u", 'u', 65535);
    put_integer(&wire, "l", 'l', INT64_MIN);
    put_integer(&wire, "L", 'L', INT64_MIN);
    put_field(&wire, "t", 't');
    put_number(&wire, 1, 1);
    put_field(&wire, "d", 'd');
    put_number(&wire, UINT64_C(0x3fe0000000000000), 8);
    put_field(&wire, "f", 'f');
    put_number(&wire, 0x3dcccccd, 4);
    put_field(&wire, "D", 'D');
    put_number(&wire, 2, 1);
    put_number(&wire, 314, 4);
    put_field(&wire, "T", 'T');
    put_number(&wire, 1700000000, 8);
    put_field(&wire, "S", 'S');
    put_number(&wire, 3, 4);
    put(&wire, "a\0b", 3);
    put_field(&wire, "x", 'x');
    put_number(&wire, 1, 4);
    put(&wire, "\xff", 1);
    put_field(&wire, "V", 'V');
    put_field(&wire, "A", 'A');
    from = put_begin(&wire);
    put_field(&wire, NULL, 'V');
    put_field(&wire, NULL, 'F');
    put_number(&wire, 0, 4);
    put_text(&wire, NULL, "");
    put_end(&wire, from);
    put_integer(&wire, "last", 'I', 4);
    put_end(&wire, 6);
}

static void shows_every_type_of_field(void **state)
{
    static const char *const parts[] = {
        "{\"event_id\":null,\"reason\":null,\"digest\":\"",
        "\"exchange\":\"orders.dlx.v2\",\"routing_key\":\"orders\"",
        "{\"name\":\"b\",\"type\":\"int8\",\"value\":-1}",
        "{\"name\":\"u\",\"type\":\"uint16\",\"value\":65535}",
        "{\"name\":\"l\",\"type\":\"int64\",\"value\":-9223372036854775808}",
        "{\"name\":\"L\",\"type\":\"uint64\",\"value\":9223372036854775808}",
        "{\"name\":\"t\",\"type\":\"bool\",\"value\":true}",
        "{\"name\":\"d\",\"type\":\"double\",\"value\":0.5}",
        "{\"name\":\"f\",\"type\":\"float\",\"value\":0.100000001}",
        "{\"name\":\"D\",\"type\":\"decimal\",\"value\":314e-2}",
        "{\"name\":\"T\",\"type\":\"timestamp\",\"value\":1700000000}",
        "{\"name\":\"S\",\"type\":\"longstr\",\"value\":\"a\\u0000b\"}",
        "{\"name\":\"x\",\"type\":\"bytes\",\"value\":{\"base64\":\"/w==\"}}",
        "{\"name\":\"V\",\"type\":\"void\"}",
        "{\"name\":\"A\",\"type\":\"array\",\"value\":[{\"type\":\"void\"},",
        ",{\"type\":\"table\",\"value\":[]},",
        ",{\"type\":\"longstr\",\"value\":\"\"}]},{\"name\":\"last\",",
        "\"body\":\"{\\\"id\\\": 1}\"}}",
    };
    struct lq_message message;
    const char *text = NULL;

    put_every_type();
    message = message_of(&wire, "{\"id\": 1}");
    text = survive(*state, &message);
    for (size_t i = 0; i < COUNT(parts); ++i) {
        if (!strstr(text, parts[i])) {
            fail_msg("no %s in %s", parts[i], text);
        }
    }
}

static void shows_every_property(void **state)
{
    struct lq_message message;
    const char *text = NULL;

    wire.length = 0;
    put_number(&wire, 0xfffc, 2);
    for (unsigned flag = 0; flag < 14; ++flag) {
        if (flag == 2) {
            put_number(&wire, 0, 4);
        } else if (flag == 3 || flag == 4) {
            put_number(&wire, 255, 1);
        } else if (flag == 9) {
            put_number(&wire, UINT64_MAX, 8);
        } else {
            put_number(&wire, 2, 1);
            put_number(&wire, 0x4100 + 0x100 * flag + 0xff * (flag & 1), 2);
        }
    }
    message = message_of(&wire, "");
    text = survive(*state, &message);
    assert_non_null(strstr(
        text, "\"properties\":{\"content_type\":\"A\\u0000\",\"content_encoding"
              "\":{\"base64\":\"Qv8=\"},\"headers\":[],\"delivery_mode\":255,"
              "\"priority\":255,\"correlation_id\":{\"base64\":\"Rv8=\"},"));
    assert_non_null(strstr(text, "\"timestamp\":18446744073709551615,"));
}

static uint32_t luck = 1;

static uint32_t draw(uint32_t below)
{
    luck = luck * 1664525 + 1013904223;
    return (luck >> 8) % below;
}

static void put_noise(size_t length)
{
    /* mostly what makes texts, so that both ways are gone */
    const uint32_t most = draw(3) ? 0x80 : 0x100;

    for (size_t i = 0; i < length; ++i) {
        put_number(&wire, draw(most), 1);
    }
}

#define DEPTH 5

/* A field of any type; true when others are to be nested in it. */
static bool put_any(bool named, bool nests, char *type)
{
    static const char types[] = "tbBsuIilLfdDTVSxAF";
    static const size_t widths[] = {1, 1, 1, 2, 2, 4, 4, 8, 8, 4, 8, 5, 8, 0};
    const uint32_t row = draw(nests ? 18 : 16);
    size_t from = 0;

    if (named) {
        const uint32_t length = draw(4);

        put_number(&wire, length, 1);
        put_noise(length);
    }
    *type = types[row];
    put(&wire, type, 1);
    if (row < COUNT(widths)) {
        put_noise(widths[row]);
    } else if (row < 16) {
        from = put_begin(&wire);
        put_noise(draw(9));
        put_end(&wire, from);
    }
    return row >= 16;
}

/* Headers of any kind, some of them in one another. */
static void put_any_headers(void)
{
    size_t starts[DEPTH + 1] = {6};
    bool named[DEPTH + 1] = {true};
    size_t depth = 0;

    put_headers(&wire);
    for (uint32_t count = draw(24); count > 0; --count) {
        char type = 0;

        if (depth > 0 && draw(3) == 0) {
            put_end(&wire, starts[depth--]);
        } else if (put_any(named[depth], depth < DEPTH, &type)) {
            starts[++depth] = put_begin(&wire);
            named[depth] = type == 'F';
        }
    }
    for (size_t i = depth + 1; i > 0; --i) {
        put_end(&wire, starts[i - 1]);
    }
}

static void any_message_survives(void **state)
{
    struct fixture *const fixture = *state;

    for (unsigned i = 0; i < 20000; ++i) {
        const struct lq_arena_mark mark = lq_arena_mark(&fixture->arena);
        struct lq_message message;

        put_any_headers();
        message = message_of(&wire, "");
        message.body = (struct lq_bytes){wire.bytes, draw(12)};
        message.exchange = (struct lq_bytes){wire.bytes + 3, draw(6)};
        (void)survive(fixture, &message);
        lq_arena_release(&fixture->arena, &mark);
    }
}

static void what_nobody_can_read_survives_too(void **state)
{
    struct lq_message message;

    put_headers(&wire);
    put_field(&wire, "a", 'Z');
    put_end(&wire, 6);
    message = message_of(&wire, "");
    assert_non_null(
        strstr(survive(*state, &message), "{\"headers\":{\"base64\":\""));
    --message.properties.length;
    assert_non_null(
        strstr(survive(*state, &message), "\"properties\":{\"base64\":\""));
    message.properties.length = 0;
    (void)survive(*state, &message);
}

static void the_locale_changes_no_number(void **state)
{
    struct lq_message message;

    if (!setlocale(LC_ALL, "de_DE.UTF-8")) {
        skip();
    }
    put_headers(&wire);
    put_field(&wire, "d", 'd');
    put_number(&wire, UINT64_C(0x3fe0000000000000), 8);
    put_end(&wire, 6);
    message = message_of(&wire, "");
    assert_non_null(strstr(survive(*state, &message), "\"value\":0.5}"));
    (void)setlocale(LC_ALL, "C");
}

static void refuses(struct fixture *fixture, const char *text, const char *why)
{
    const size_t count = fixture->diags.items.count;
    struct lq_letter_line line;

    assert_int_equal(
        lq_line_read(lq_bytes_of(text), &place, &fixture->diags, &line),
        LQ_INVALID);
    assert_int_equal(fixture->diags.items.count, count + 1);
    assert_string_equal(
        lq_diag_line(&fixture->arena, lq_diags_at(&fixture->diags, count)),
        why);
}

#define HEAD                                                                   \
    "{\"message\":{\"exchange\":\"\",\"routing_key\":\"\",\"body\":\"\","      \
    "\"properties\":{"

static void says_what_was_not_written_by_lilyq(void **state)
{
    static const struct {
        const char *text;
        const char *where;
    } cases[] = {
        {"{\"message\":{\"exchange\":\"\"}}", "message"},
        {HEAD "\"priority\":256}}}", "message.properties.priority"},
        {HEAD "\"colour\":1}}}", "message.properties.colour"},
        {HEAD "\"headers\":[{\"name\":\"a\",\"type\":\"int8\",\"value\":128}]}}"
              "}",
         "message.properties.headers[0].value"},
        {HEAD "\"headers\":[{\"name\":\"a\",\"type\":\"int\",\"value\":1}]}}}",
         "message.properties.headers[0]"},
        {HEAD "\"headers\":[{\"type\":\"void\"}]}}}",
         "message.properties.headers[0]"},
        {HEAD "\"headers\":{\"base64\":\"A\"}}}}",
         "message.properties.headers"},
    };
    struct fixture *const fixture = *state;

    for (size_t i = 0; i < COUNT(cases); ++i) {
        refuses(fixture, cases[i].text,
                lq_format(&fixture->arena,
                          "letters.jsonl:7: '%s' is not as lilyq writes it",
                          cases[i].where));
    }
    refuses(fixture, "[1]", "letters.jsonl:7: the line is not a JSON object");
    refuses(fixture, "{\"a", "letters.jsonl:7: the line is not a JSON object");
}

/* The text with a part of it replaced. */
static const char *edit(struct fixture *fixture, const char *text,
                        const char *part, const char *by)
{
    const char *const at = strstr(text, part);

    assert_non_null(at);
    return lq_format(&fixture->arena, "%.*s%s%s", (int)(at - text), text, by,
                     at + strlen(part));
}

static void a_change_must_be_meant(void **state)
{
    struct fixture *const fixture = *state;
    struct lq_message message;
    struct lq_letter_line line;
    const char *text = NULL;

    put_headers(&wire);
    put_end(&wire, 6);
    message = message_of(&wire, "body");
    text = edit(fixture, line_of(fixture, &message), "\"body\":\"body\"",
                "\"body\":\"other\"");
    refuses(fixture, text,
            "letters.jsonl:7: the message was changed: its 'digest' does not "
            "match; remove the 'digest' if the change is intended");
    text = edit(fixture, text, "\"digest\"", "\"old\"");
    assert_int_equal(
        lq_line_read(lq_bytes_of(text), &place, &fixture->diags, &line), LQ_OK);
    assert_bytes(line.message.body, "other");
}

static void a_line_without_a_letter_is_told_apart(void **state)
{
    struct fixture *const fixture = *state;
    struct lq_letter_line line;

    assert_int_equal(lq_line_read(lq_bytes_of("{\"fate\":\"intended\"}"),
                                  &place, &fixture->diags, &line),
                     LQ_OK);
    assert_false(line.has_message);
}

static void a_lack_of_memory_is_told(void **state)
{
    struct fixture *const fixture = *state;
    struct lq_message message;
    const char *text = NULL;
    struct lq_arena other;
    struct lq_diags diags;
    struct lq_letter_line line;
    enum lq_status status = LQ_NOMEM;

    put_headers(&wire);
    put_text(&wire, "a", "a");
    put_end(&wire, 6);
    message = message_of(&wire, "\xff");
    text = line_of(fixture, &message);
    for (size_t limit = 0; status != LQ_OK; ++limit) {
        lq_arena_init(&other);
        other.limit = limit;
        lq_diags_init(&diags, &other);
        status = lq_line_read(lq_bytes_of(text), &place, &diags, &line);
        assert_true(status == LQ_OK || status == LQ_NOMEM);
        lq_arena_free(&other);
        assert_true(limit < 1000);
    }
}

static int set_up(void **state)
{
    static struct fixture fixture;

    lq_arena_init(&fixture.arena);
    lq_diags_init(&fixture.diags, &fixture.arena);
    *state = &fixture;
    return 0;
}

static int tear_down(void **state)
{
    struct fixture *const fixture = *state;

    lq_arena_free(&fixture->arena);
    return 0;
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, set_up, tear_down)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(shows_every_type_of_field),
        TEST(shows_every_property),
        TEST(any_message_survives),
        TEST(what_nobody_can_read_survives_too),
        TEST(the_locale_changes_no_number),
        TEST(says_what_was_not_written_by_lilyq),
        TEST(a_change_must_be_meant),
        TEST(a_line_without_a_letter_is_told_apart),
        TEST(a_lack_of_memory_is_told),
    };

    return cmocka_run_group_tests_name("lines", tests, NULL, NULL);
}
