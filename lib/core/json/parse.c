#include "core/json/parse.h"

#include "core/base/text.h"
#include "core/json/guard.h"
#include "core/json/number.h"
#include "core/json/scan.h"
#include "core/json/span.h"

/* A longer token is not quoted in an error. */
#define QUOTE_MAX_BYTES 40

struct json_parser {
    const struct lq_json_fragment *fragment;
    unsigned flags;
    struct lq_diags *diags;
    struct lq_arena scratch;
    const char *start; /* of the value */
    const char *stop;  /* the end of the value */
    const char *end;   /* of the text */
    struct lq_span_tally tally;
};

/* Returns the first byte after an added prefix or a byte order mark. */
static const char *first_byte(const struct lq_json_fragment *fragment)
{
    const bool marked =
        fragment->length >= 3 && memcmp(fragment->text, "\xef\xbb\xbf", 3) == 0;

    return fragment->text + (marked ? 3 : fragment->prefix);
}

struct lq_place lq_json_place(const struct lq_json_fragment *fragment,
                              const char *byte)
{
    struct lq_place place = fragment->place;
    const char *at = first_byte(fragment);

    while (at < byte) {
        const char *const newline = memchr(at, '\n', (size_t)(byte - at));

        if (!newline) {
            place.column += (unsigned)(byte - at);
            break;
        }
        ++place.line;
        place.column = 1;
        at = newline + 1;
    }
    return place;
}

static enum lq_status report(const struct json_parser *parser, const char *at,
                             const char *text)
{
    const struct lq_place place = lq_json_place(parser->fragment, at);

    return lq_error(parser->diags, &place, "%s", text);
}

/* Reports an error at a token, and quotes it up to a control character. */
static enum lq_status report_near(const struct json_parser *parser,
                                  const char *at, const char *text)
{
    struct lq_arena *const arena = parser->diags->arena;
    size_t length = 1;

    if (at == parser->end) {
        return report(parser, at,
                      lq_format(arena, "%s near end of file", text));
    }
    const char *const end = lq_span_end(at, parser->end);
    while (at + length < end && (unsigned char)at[length] >= ' ') {
        ++length;
    }
    if (length <= QUOTE_MAX_BYTES && !(parser->flags & LQ_JSON_SECRET) &&
        !lq_diags_hides(parser->diags)) {
        text = lq_format(arena, "%s near '%s'", text,
                         lq_printable(arena, at, length));
    }
    return report(parser, at, text);
}

static const char *find_invalid_utf8(const char *at, const char *end)
{
    uint32_t code = 0;

    for (size_t step = 1; at < end && step > 0; at += step) {
        step = lq_utf8_decode(at, (size_t)(end - at), &code);
    }
    return at;
}

/* Returns the token in which jansson stopped after reading so many bytes. */
static const char *find_token(const struct json_parser *parser, size_t position)
{
    size_t read = 0;

    for (const char *at = parser->start, *next = NULL; at < parser->stop;
         at = next) {
        next = lq_span_end(at, parser->stop);
        read += lq_number_needs_placeholder(at, next) ? LQ_PLACEHOLDER_DIGITS
                                                      : (size_t)(next - at);
        if (read >= position) {
            return at;
        }
    }
    return parser->end;
}

/* Whether a token closes an array or object right after a comma. */
static bool closes_after_comma(const struct json_parser *parser, const char *at)
{
    if (at == parser->end || (*at != ']' && *at != '}')) {
        return false;
    }
    while (at > parser->start && lq_span_kind(at[-1]) == LQ_SPAN_BLANK) {
        --at;
    }
    return at > parser->start && at[-1] == ',';
}

/* jansson's own quotation is dropped: it could show a part of a password. */
static enum lq_status report_syntax(const struct json_parser *parser,
                                    json_error_t *error, size_t length)
{
    char *const near = strstr(error->text, " near ");
    size_t position = (size_t)error->position;

    if (json_error_code(error) == json_error_invalid_utf8) {
        return report(parser, find_invalid_utf8(parser->start, parser->end),
                      "document must be UTF-8");
    }
    if (near) {
        position =
            lq_str_equal(near, " near end of file") ? SIZE_MAX : position;
        *near = '\0';
    }
    if (lq_str_equal(error->text, "premature end of input")) {
        position = length; /* show where the unfinished string begins */
    }
    const char *const token = find_token(parser, position);
    return closes_after_comma(parser, token)
               ? report(parser, token,
                        lq_format(parser->diags->arena,
                                  "JSON allows no comma before '%c'", *token))
               : report_near(parser, token, error->text);
}

/* Finds the end of the value, and what loading it will take. */
static void measure(struct json_parser *parser)
{
    const char *at = parser->start;

    if (parser->fragment->tally) {
        parser->tally = *parser->fragment->tally;
        parser->stop = parser->end;
        return;
    }
    do {
        at = lq_span_count(&parser->tally, at, parser->end);
    } while (at < parser->end && parser->tally.depth > 0);
    parser->stop = at;
}

/* Returns a new string with C0 80 for each NUL. */
static json_t *encode_nuls(const json_t *string, struct lq_arena *arena)
{
    const char *at = json_string_value(string);
    const char *const end = at + json_string_length(string);
    char *const copy = lq_alloc_array(arena, (size_t)(end - at) + 1, 2);
    char *to = copy;

    for (; copy && at < end; ++at) {
        if (*at) {
            *to++ = *at;
        } else {
            to = stpcpy(to, "\xc0\x80");
        }
    }
    return json_string_nocheck(copy);
}

static json_t *finish_scalar(json_t *value, void *data)
{
    struct json_parser *const parser = data;

    if (json_integer_value(value) >= LQ_PLACEHOLDER) {
        const char *const at =
            parser->start + (json_integer_value(value) - LQ_PLACEHOLDER);

        return lq_number_restore(at, lq_span_end(at, parser->stop),
                                 parser->flags & LQ_JSON_EXACT);
    }
    if (json_is_string(value) && !(parser->flags & LQ_JSON_BINARY) &&
        strlen(json_string_value(value)) < json_string_length(value)) {
        return encode_nuls(value, &parser->scratch);
    }
    return json_incref(value);
}

/* Returns a copy in which keys have U+2400, the symbol for NUL, for U+0000. */
static const char *replace_key_nuls(const struct lq_json_input *input,
                                    struct lq_arena *arena)
{
    struct lq_json_scan scan = lq_json_scan_of(input->text, input->length);
    char *const copy = lq_copy(arena, input->text, input->length);

    while (copy && lq_json_scan_next(&scan)) {
        const char *at =
            lq_json_scan_is_key(&scan, NULL) ? scan.token : scan.rest;

        while ((at = lq_json_find_nul(at, scan.rest))) {
            at += strlen("\\u");
            copy[at - input->text] = '2';
            copy[at - input->text + 1] = '4';
        }
    }
    return copy;
}

static enum lq_status load(struct json_parser *parser, json_t **out)
{
    const size_t flags =
        JSON_ALLOW_NUL |
        (parser->flags & LQ_JSON_DUPLICATES ? 0 : JSON_REJECT_DUPLICATES);
    struct lq_json_input input = {
        parser->start, (size_t)(parser->stop - parser->start),
        parser->tally.longest, parser->tally.depth > 0};
    struct lq_buffer copy = {.arena = &parser->scratch, .unmarked = true};
    json_error_t error;

    if (parser->tally.placeholders > 0) {
        lq_numbers_replace(parser->start, parser->stop, &copy);
        input.text = lq_buffer_text(&copy);
        input.length = copy.length;
        input.longest += LQ_PLACEHOLDER_DIGITS;
    }
    if (!copy.failed && !(parser->flags & LQ_JSON_BINARY) &&
        lq_json_find_nul(input.text, input.text + input.length)) {
        input.text = replace_key_nuls(&input, &parser->scratch);
    }
    if (copy.failed || !input.text) {
        return LQ_NOMEM;
    }
    const enum lq_status status =
        lq_json_load_guarded(&input, flags, &error, out);
    if (status == LQ_INVALID) {
        return report_syntax(parser, &error, input.length);
    }
    if (parser->tally.placeholders > 0 ||
        memchr(input.text, '\\', input.length)) {
        *out = lq_json_map(*out, finish_scalar, parser);
    }
    return *out ? LQ_OK : LQ_NOMEM;
}

static const char *skip_blanks(const char *at, const char *end)
{
    while (at < end && lq_span_kind(*at) == LQ_SPAN_BLANK) {
        ++at;
    }
    return at;
}

static enum lq_status parse(struct json_parser *parser, json_t **out)
{
    const struct lq_json_fragment *const fragment = parser->fragment;
    const struct lq_place file = {.file = fragment->place.file};
    /* jansson overlooks a NUL after a number or a word */
    const char *const nul = memchr(fragment->text, 0, fragment->length);

    if (nul) {
        return report(parser, nul, "document must not contain a NUL byte");
    }
    parser->start =
        skip_blanks(first_byte(fragment) - fragment->prefix, parser->end);
    if (parser->start == parser->end) {
        return lq_error(parser->diags, &file, "document must not be empty");
    }
    measure(parser);
    if (parser->tally.values > LQ_JSON_MAX_VALUES ||
        parser->tally.placeholders > LQ_JSON_MAX_VALUES) {
        return lq_error(parser->diags, &file,
                        "document must have at most %zu values",
                        LQ_JSON_MAX_VALUES);
    }
    const enum lq_status status = load(parser, out);
    const char *const rest = skip_blanks(parser->stop, parser->end);
    return status == LQ_OK && rest < parser->end
               ? report_near(parser, rest, "end of document expected")
               : status;
}

enum lq_status lq_json_parse_fragment(const struct lq_json_fragment *fragment,
                                      unsigned flags, struct lq_diags *diags,
                                      json_t **out)
{
    struct json_parser parser = {.fragment = fragment,
                                 .flags = flags,
                                 .diags = diags,
                                 .end = fragment->text + fragment->length};

    *out = NULL;
    lq_arena_init(&parser.scratch);
    const enum lq_status status =
        lq_arena_status(diags->arena, parse(&parser, out));
    lq_arena_free(&parser.scratch);
    lq_arena_note(diags->arena, status);
    if (status != LQ_OK) {
        json_decref(*out);
        *out = NULL;
    }
    return status;
}

enum lq_status lq_json_check_size(const char *file, size_t length,
                                  struct lq_diags *diags)
{
    const struct lq_place place = {.file = file};

    return length <= LQ_JSON_MAX_BYTES
               ? LQ_OK
               : lq_error(diags, &place, "document must be at most %zu MiB",
                          LQ_JSON_MAX_BYTES >> 20);
}

enum lq_status lq_json_parse(const struct lq_json_source *source,
                             unsigned flags, struct lq_diags *diags,
                             json_t **out)
{
    const struct lq_json_fragment whole = {
        .text = source->length > 0 ? source->text : "",
        .length = source->length,
        .place = {.file = source->file, .line = 1, .column = 1}};
    enum lq_status status =
        lq_json_check_size(source->file, source->length, diags);

    *out = NULL;
    if (status == LQ_OK) {
        status = lq_json_parse_fragment(&whole, flags, diags, out);
    }
    if (status == LQ_OK) {
        *out = lq_json_keep(*out, diags->arena);
    }
    return lq_arena_status(diags->arena, status);
}

json_t *lq_json_try(const char *text, size_t length, unsigned flags,
                    struct lq_arena *arena)
{
    const struct lq_json_source source = {NULL, text, length};
    struct lq_diags ignored;
    json_t *value = NULL;

    lq_diags_init(&ignored, arena);
    return lq_json_parse(&source, flags, &ignored, &value) == LQ_OK ? value
                                                                    : NULL;
}
