#include "core/json/check.h"

#include "../v2/fixture.h"
#include "core/base/buffer.h"
#include "judge.h"

#include <errno.h>
#include <stdlib.h>

static enum lq_status read_text(struct fixture *fixture, const char *text,
                                json_t **out)
{
    const struct lq_json_source source = {"doc", text, strlen(text)};

    return lq_json_parse(&source, LQ_JSON_EXACT, &fixture->diags, out);
}

static const char *const taken[] = {
    "null",
    " \t\r\n[true ,false\t,null] ",
    "0",
    "-0",
    "[0.0,-1.50e+3,1E5,1e-400,18446744073709551616,12345678901234567890]",
    "\"\"",
    "\"plain \xc3\xa9 \xf0\x9f\x98\x80 \x7f\"",
    "\"\\\"\\\\\\/\\b\\f\\n\\r\\t\"",
    "\"\\u0041\\u00e9\\u20AC\\ud83d\\ude00\\uffff\\uDBFF\\uDFFF\"",
    "\"a\\u0000b\\u0001\"",
    "\"\\u0001\"",
    "[\"\\u00011\"]",
    "{}",
    "[]",
    "{\"\":{},\"a\":[],\"b\":[{\"c\":[[1]]}]}",
    "{\"\\u0061\\n\":1,\"a\":2}",
    "{\"a\":{\"a\":{\"a\":1}},\"b\":{\"a\":1}}",
    "[[[[[[[[[[[[[[[[[[[[[[]]]]]]]]]]]]]]]]]]]]]]",
};

static void reads_what_jansson_reads(void **state)
{
    struct fixture *const fixture = *state;

    for (size_t i = 0; i < COUNT(taken); ++i) {
        json_t *node = NULL;

        assert_int_equal(read_text(fixture, taken[i], &node), LQ_OK);
        if (!judge_agrees(taken[i], strlen(taken[i]), node, &fixture->arena)) {
            fail_msg("differs: %s", taken[i]);
        }
    }
}

static const char *const refused[] = {
    "",
    " ",
    "nul",
    "nulll",
    "True",
    "+1",
    "01",
    "1.",
    ".5",
    "-",
    "1e",
    "1e+",
    "0x1",
    "1 2",
    "[1]]",
    "{}{}",
    "[",
    "[1",
    "[1,",
    "[1,]",
    "[,1]",
    "[1 2]",
    "[1}",
    "{\"a\":1]",
    "{",
    "{\"a\"",
    "{\"a\":",
    "{\"a\":1",
    "{\"a\":1,",
    "{\"a\":1,}",
    "{,}",
    "{a:1}",
    "{1:1}",
    "{\"a\" 1}",
    "{\"a\":}",
    "{\"a\"::1}",
    "{\"a\":1 \"b\":2}",
    "{\"a\":1,\"a\":1}",
    "{\"a\":1,\"\\u0061\":2}",
    "{\"\\u0000\":1,\"\\u0000\":2}",
    "\"",
    "\"a",
    "\"a\nb\"",
    "\"\x1f\"",
    "\"\\\"",
    "\"\\a\"",
    "\"\\u\"",
    "\"\\u12\"",
    "\"\\u123g\"",
    "\"\\ud800\"",
    "\"\\ud800x\"",
    "\"\\ud800\\n\"",
    "\"\\ud800\\u0041\"",
    "\"\\ud800\\ud800\"",
    "\"\\udc00\"",
    "\"\\ud83d\\ude0\"",
    "'a'",
    "[1,/**/2]",
    "]",
    "}",
    ":",
    ",",
};

static void takes_nothing_that_jansson_refuses(void **state)
{
    struct fixture *const fixture = *state;

    for (size_t i = 0; i < COUNT(refused); ++i) {
        json_t *node = NULL;

        restart(fixture, SIZE_MAX);
        if (read_text(fixture, refused[i], &node) != LQ_INVALID) {
            fail_msg("takes: %s", refused[i]);
        }
        assert_int_equal(fixture->diags.error_count, 1);
        if (!judge_agrees(refused[i], strlen(refused[i]), NULL,
                          &fixture->arena)) {
            fail_msg("jansson takes: %s", refused[i]);
        }
    }
}

/* So many times one text, then the value, then the other text. */
static const char *nested(struct fixture *fixture, size_t depth,
                          const char *value)
{
    char *const text = lq_alloc(&fixture->arena, 2 * depth + strlen(value) + 1);

    assert_non_null(text);
    memset(text, '[', depth);
    memcpy(text + depth, value, strlen(value));
    memset(text + depth + strlen(value), ']', depth);
    return text;
}

static void goes_two_thousand_levels_deep(void **state)
{
    struct fixture *const fixture = *state;
    const struct {
        const char *text;
        enum lq_status status;
    } rows[] = {
        {nested(fixture, LQ_JSON_DEPTH_MAX, ""), LQ_OK},
        {nested(fixture, LQ_JSON_DEPTH_MAX - 1, "1"), LQ_OK},
        {nested(fixture, LQ_JSON_DEPTH_MAX, "1"), LQ_INVALID},
        {nested(fixture, LQ_JSON_DEPTH_MAX + 1, ""), LQ_INVALID},
    };

    for (size_t i = 0; i < COUNT(rows); ++i) {
        json_t *node = NULL;
        const enum lq_status status = read_text(fixture, rows[i].text, &node);

        assert_int_equal(status, rows[i].status);
    }
}

static void lets_keys_come_again_where_they_may(void **state)
{
    static const char text[] = "{\"a\":1.0,\"b\":2.50,\"a\":3e0}";
    struct fixture *const fixture = *state;
    const json_t *const node =
        lq_json_try(text, strlen(text), LQ_JSON_DUPLICATES | LQ_JSON_EXACT,
                    &fixture->arena);

    assert_string_equal(lq_json_canonical(node, &fixture->arena),
                        "{\"a\":3e0,\"b\":2.50}");
}

static void refuses_what_is_too_long_unread(void **state)
{
    struct fixture *const fixture = *state;
    const struct lq_json_source source = {"doc", "1", LQ_JSON_MAX_BYTES + 1};
    json_t *node = NULL;

    assert_int_equal(
        lq_json_parse(&source, LQ_JSON_EXACT, &fixture->diags, &node),
        LQ_INVALID);
    assert_one_reported(fixture, "doc: document must be at most 256 MiB");
}

/* A document as text; for NULL, the latest error. */
static const char *outcome(struct fixture *fixture, const json_t *document)
{
    const struct lq_diags *const diags = &fixture->diags;

    return document ? lq_json_canonical(document, &fixture->arena)
                    : lq_diag_line(&fixture->arena,
                                   lq_diags_at(diags, diags->items.count - 1));
}

static void assert_streamed_alike(struct fixture *fixture,
                                  const struct lq_json_source *source,
                                  size_t size)
{
    const char *const streamed =
        outcome(fixture, judge_stream(source, size, &fixture->diags));
    json_t *whole = NULL;

    assert_int_not_equal(
        lq_json_parse(source, LQ_JSON_EXACT, &fixture->diags, &whole),
        LQ_NOMEM);
    assert_string_equal(streamed, outcome(fixture, whole));
}

/* Splits at more and more of the commas, from the last one to the first. */
static void assert_same_in_pieces(struct fixture *fixture, const char *text)
{
    struct lq_json_source source = {"doc", text, strlen(text)};

    restart(fixture, SIZE_MAX);
    for (size_t size = 1; size < 12; ++size) {
        assert_streamed_alike(fixture, &source, size);
    }
    for (size_t at = strlen(text); at-- > 0;) {
        if (text[at] == ',') {
            source = judge_stretch(&source, at, &fixture->arena);
            assert_streamed_alike(fixture, &source, 7);
            assert_streamed_alike(fixture, &source, source.length);
        }
    }
}

static void reads_pieces_as_the_whole(void **state)
{
    for (size_t i = 0; i < COUNT(taken); ++i) {
        assert_same_in_pieces(*state, taken[i]);
    }
    for (size_t i = 0; i < COUNT(refused); ++i) {
        assert_same_in_pieces(*state, refused[i]);
    }
    assert_same_in_pieces(
        *state, "{\"v\":1.50,\"a\":[1,[2,3]],\"\":[],\"b\":[4,-0],\"z\":{}}");
    assert_same_in_pieces(*state, "{\"a\":[1,2],\n\"b\":[3,4],\n\"a\":[]}");
    assert_same_in_pieces(*state, "[\"\\\\\",\"\\\",]\",{\"a\":[1,2]},3]");
    assert_same_in_pieces(*state, "[1,2][3,4]");
    assert_same_in_pieces(*state, "{\"a\":[1,,2]}");
    assert_same_in_pieces(*state, "{\"a\":[1,2}}");
    assert_same_in_pieces(*state, "[\"much longer than that\",1,\"a b");
    assert_same_in_pieces(*state, "[\"much longer\",\"than that\",1]  ");
    assert_same_in_pieces(*state,
                          "\xef\xbb\xbf[1 , 23\n, {\"a\":\n\"b\"}\n,0x]");
    assert_same_in_pieces(*state, "{\"a\":[\"\xc3\xa9\",\"\xe2\x82\"]}");
}

/* Notes each item with its path; null is refused. */
static enum lq_status note_item(void *data,
                                const struct lq_json_element *element)
{
    const json_t *const item = element->value;
    struct lq_buffer *const notes = data;

    lq_buffer_add(notes,
                  lq_format(notes->arena, "%s[%zu]",
                            element->key ? element->key : "", element->index));
    lq_buffer_add(notes, lq_json_canonical(item, notes->arena));
    return json_is_null(item) ? LQ_REFUSED : LQ_OK;
}

static void gives_the_items_of_outer_lists_away(void **state)
{
    static const struct {
        const char *text;
        const char *notes;
        enum lq_status status;
    } rows[] = {
        {"[1,{\"b\":[2,3]},[4]]", "[0]1[1]{\"b\":[2,3]}[2][4]", LQ_OK},
        {"{\"a\":[1,{\"c\":2}],\"x\":[3],\"b\":[\"z\"]}",
         "a[0]1a[1]{\"c\":2}x[0]3b[0]\"z\"", LQ_OK},
        {"{\"a\":{\"c\":[1]},\"b\":2}", "", LQ_OK},
        {"[1,null,2]", "[0]1[1]null", LQ_REFUSED},
        {"[1,2,]", "", LQ_INVALID},
    };
    struct fixture *const fixture = *state;

    for (size_t i = 0; i < COUNT(rows); ++i) {
        json_t *node = NULL;
        struct lq_buffer notes;
        const struct lq_json_handler items = {note_item, &notes};
        struct lq_json_stream *const reader =
            lq_json_stream_open("doc", 0, items, &fixture->diags);

        lq_buffer_init(&notes, &fixture->arena);
        lq_json_stream_feed(reader, rows[i].text, strlen(rows[i].text));
        assert_int_equal(lq_json_stream_close(reader, &node), rows[i].status);
        assert_string_equal(lq_buffer_text(&notes), rows[i].notes);
    }
}

/* The allocator of a host program that uses jansson too. */
static struct {
    size_t calls;
    size_t fail_from; /* calls, counted from 1 */
    size_t fail_to;
    size_t live; /* blocks */
    size_t peak;
} host;

static void *host_malloc(size_t size)
{
    if (++host.calls >= host.fail_from && host.calls <= host.fail_to) {
        errno = ENOMEM;
        return NULL;
    }
    host.peak += ++host.live > host.peak;
    return malloc(size);
}

static void host_free(void *memory)
{
    --host.live;
    free(memory);
}

static enum lq_status count_item(void *data,
                                 const struct lq_json_element *element)
{
    *(size_t *)data += json_is_object(element->value);
    return LQ_OK;
}

/* The most blocks that jansson holds while so many pieces are streamed. */
static size_t peak_of(struct fixture *fixture, size_t pieces)
{
    static const char piece[] =
        "{\"name\":\"a\\u0041\",\"more\":{\"x\":[1,2,3]}},\n";
    json_t *node = NULL;
    size_t count = 0;
    struct lq_json_stream *const stream = lq_json_stream_open(
        "doc", 0, (struct lq_json_handler){count_item, &count},
        &fixture->diags);

    host.peak = 0;
    lq_json_stream_feed(stream, "[", 1);
    for (size_t i = 0; i < pieces; ++i) {
        lq_json_stream_feed(stream, piece, sizeof(piece) - 1);
    }
    lq_json_stream_feed(stream, "{}]", 3);
    assert_int_equal(lq_json_stream_close(stream, &node), LQ_OK);
    assert_int_equal(count, pieces + 1);
    assert_true(host.peak > 0);
    restart(fixture, SIZE_MAX);
    return host.peak;
}

static void takes_no_memory_for_items_that_are_gone(void **state)
{
    assert_int_equal(peak_of(*state, 8000), peak_of(*state, 2000));
    assert_int_equal(host.live, 0);
}

static void quotes_nothing_where_a_login_is_hidden(void **state)
{
    static const struct lq_login login = {"someone", "true-word"};
    struct fixture *const fixture = *state;
    json_t *node = NULL;

    lq_diags_hide(&fixture->diags, &login);
    assert_int_equal(read_text(fixture, "[tru]", &node), LQ_INVALID);
    assert_one_reported(fixture, "doc:1:2: invalid token");
}

static void keeps_nothing_of_the_text(void **state)
{
    char text[] = "{\"a\":[\"b\",1]}";
    json_t *node = NULL;

    assert_int_equal(read_text(*state, text, &node), LQ_OK);
    memset(text, 'x', sizeof(text) - 1);
    node = json_object_get(node, "a");
    assert_non_null(node);
    assert_string_equal(outcome(*state, node), "[\"b\",1]");
}

/* Fails each of jansson's allocations in turn, with so many after it. */
static void sweep(struct fixture *fixture, const char *text, size_t more)
{
    host.fail_from = 0;
    do {
        json_t *node = NULL;
        const char *again = NULL;

        host.calls = 0;
        host.fail_to = ++host.fail_from + more;
        assert_int_not_equal(read_text(fixture, text, &node), LQ_INVALID);
        again = lq_json_canonical(node, &fixture->arena);
        assert_string_equal(again, fixture->arena.failed ? "" : text);
        assert_true(host.calls >= host.fail_from || *again);
        restart(fixture, SIZE_MAX);
        assert_int_equal(host.live, 0);
    } while (host.calls >= host.fail_from);
    assert_true(host.fail_from > 5);
    host.fail_to = 0;
}

static void refuses_too_many_values_before_allocating(void **state)
{
    struct fixture *const fixture = *state;
    char *const text = lq_alloc(&fixture->arena, LQ_JSON_MAX_VALUES + 2);
    json_t *node = NULL;

    text[0] = '[';
    memset(text + 1, ',', LQ_JSON_MAX_VALUES);
    host.calls = 0;
    assert_int_equal(read_text(fixture, text, &node), LQ_INVALID);
    assert_one_reported(fixture,
                        "doc: document must have at most 8000000 values");
    assert_int_equal(host.calls, 0);
}

static void releases_documents_with_the_memory_of_the_arena(void **state)
{
    struct fixture *const fixture = *state;
    const json_t *const older = lq_json_try("[1]", 3, 0, &fixture->arena);
    const struct lq_arena_mark mark = lq_arena_mark(&fixture->arena);
    const size_t live = host.live;

    assert_non_null(lq_json_try("[2]", 3, 0, &fixture->arena));
    lq_arena_release(&fixture->arena, &mark);
    assert_int_equal(host.live, live);
    assert_string_equal(outcome(fixture, older), "[1]");
}

static void survives_any_failed_allocation(void **state)
{
    /* the end of a token falls on each point where jansson's buffer grows */
    for (int length = 1; length < 140; ++length) {
        char text[400];

        (void)snprintf(text, sizeof(text), "[123456789012345,\"%.*s\"]", length,
                       BYTES_200);
        sweep(*state, text, 0);
        sweep(*state, text, SIZE_MAX / 2);
    }
    sweep(*state, "{\"a\":[{\"b\":-0,\"c\":\"\\u0000\"},1.50],\"d\":{}}", 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(reads_what_jansson_reads),
        TEST(takes_nothing_that_jansson_refuses),
        TEST(goes_two_thousand_levels_deep),
        TEST(lets_keys_come_again_where_they_may),
        TEST(refuses_what_is_too_long_unread),
        TEST(reads_pieces_as_the_whole),
        TEST(gives_the_items_of_outer_lists_away),
        TEST(takes_no_memory_for_items_that_are_gone),
        TEST(quotes_nothing_where_a_login_is_hidden),
        TEST(keeps_nothing_of_the_text),
        TEST(refuses_too_many_values_before_allocating),
        TEST(releases_documents_with_the_memory_of_the_arena),
        TEST(survives_any_failed_allocation),
    };

    json_set_alloc_funcs(host_malloc, host_free);
    return cmocka_run_group_tests(tests, NULL, NULL);
}
