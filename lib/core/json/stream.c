/*
 * The text is split after commas of outer arrays. Each fragment is completed
 * with a filler element and brackets, so that jansson judges all of the syntax:
 *
 *     {"a":[1],"b":[2,3]}   becomes   {"a":[1],"b":[2,0]}
 *                           and       {"a":[],"b":[0,3]}
 */
#include "core/json/stream.h"

#include "core/base/quantity.h"
#include "core/json/dump.h"
#include "core/json/span.h"

/* The least size of a fragment, and the most text that is added at once. */
#define FRAGMENT_BYTES ((size_t)8 * 1024)

struct lq_json_stream {
    struct lq_json_handler handler;
    struct lq_diags *diags;
    unsigned flags;
    enum lq_status status;
    struct lq_arena arena;  /* of the two buffers */
    struct lq_buffer text;  /* the current fragment, and what follows it */
    struct lq_buffer spare; /* what follows it, while it is parsed */
    size_t prefix;          /* bytes of `text` that are not the document's */
    struct lq_place place;  /* of the first byte after them */
    size_t total;           /* bytes fed */
    size_t scanned;         /* bytes of `text` searched for a comma */
    size_t awaited;         /* length of `text` at which the search resumes */
    struct lq_span_tally tally; /* up to `scanned` */
    size_t roots;               /* values begun at the top up to there */
    char brackets[2];           /* the outermost ones that are open there */
    size_t member;              /* position of the array that was split */
    size_t index;               /* of its next element */
};

/* Passes on and removes the elements of an array; ignores any other value. */
static void drain(struct lq_json_stream *stream, json_t *array, const char *key,
                  size_t member, bool unfinished)
{
    const bool resumed = stream->prefix > 0 && member == stream->member;
    struct lq_json_element element = {NULL, key, resumed ? stream->index : 0};

    for (size_t i = resumed;
         i + unfinished < json_array_size(array) && stream->status == LQ_OK;
         ++i) {
        element.value = json_array_get(array, i);
        stream->status = stream->handler.handle(stream->handler.data, &element);
        ++element.index;
    }
    if (unfinished) {
        stream->member = member;
        stream->index = element.index;
    }
    json_array_clear(array);
}

static struct lq_json_fragment fragment_of(const struct lq_json_stream *stream)
{
    return (struct lq_json_fragment){lq_buffer_text(&stream->text),
                                     stream->text.length, stream->prefix,
                                     stream->place, NULL};
}

/* Parses `text` and drains its arrays. Returns a new reference, or NULL. */
static json_t *parse_text(struct lq_json_stream *stream, bool unfinished)
{
    struct lq_json_fragment fragment = fragment_of(stream);
    struct lq_span_tally tally = stream->tally;
    json_t *document = NULL;
    size_t member = 0;

    tally.depth = 0; /* split() has closed the brackets */
    fragment.tally = unfinished && stream->roots == 1 ? &tally : NULL;
    stream->status = stream->arena.failed
                         ? LQ_NOMEM
                         : lq_json_parse_fragment(&fragment, stream->flags,
                                                  stream->diags, &document);
    if (json_is_array(document)) {
        drain(stream, document, NULL, 0, unfinished);
    }
    for (void *at = json_object_iter(document); at;
         at = json_object_iter_next(document, at), ++member) {
        drain(stream, json_object_iter_value(at), json_object_iter_key(at),
              member, unfinished && member + 1 == json_object_size(document));
    }
    return document;
}

/* Begins the next fragment with the drained document, its last array open. */
static void restart(struct lq_json_stream *stream, const json_t *document)
{
    const struct lq_json_fragment last = fragment_of(stream);
    struct lq_buffer *const text = &stream->text;

    stream->place = lq_json_place(&last, last.text + stream->scanned);
    text->length = 0;
    lq_json_dump(text, document, JSON_COMPACT);
    if (!text->failed) {
        text->length -= (size_t)stream->tally.depth;
    }
    lq_buffer_add(text, "0,");
    stream->prefix = text->length;
    stream->scanned = 0;
    stream->tally = (struct lq_span_tally){0};
    stream->roots = 0;
    lq_buffer_add_bytes(text, stream->spare.bytes, stream->spare.length);
    stream->status = lq_arena_status(&stream->arena, LQ_OK);
}

/* Parses the text up to `scanned`, and keeps the rest. */
static void split(struct lq_json_stream *stream)
{
    struct lq_buffer *const text = &stream->text;

    stream->spare.length = 0;
    lq_buffer_add_bytes(&stream->spare, text->bytes + stream->scanned,
                        text->length - stream->scanned);
    text->length = stream->scanned;
    lq_buffer_add(text, stream->tally.depth == 1 ? "0]" : "0]}");
    json_t *const document = parse_text(stream, true);
    if (stream->status == LQ_OK) {
        restart(stream, document);
    }
    json_decref(document);
}

/* If keys may repeat, the open array need not be an object's last member. */
static bool is_in_outer_array(const struct lq_json_stream *stream)
{
    return stream->brackets[0] == '['
               ? stream->tally.depth == 1
               : stream->tally.depth == 2 && stream->brackets[1] == '[' &&
                     !(stream->flags & LQ_JSON_DUPLICATES);
}

/* Notes a span at one of the two outer levels, by its first byte. */
static void note_outer(struct lq_json_stream *stream, int depth, char first)
{
    if (depth <= 0 && lq_span_kind(first) != LQ_SPAN_BLANK) {
        ++stream->roots;
    }
    if (depth >= 0 && lq_span_kind(first) == LQ_SPAN_OPEN) {
        stream->brackets[depth] = first;
    }
}

/*
 * Advances `scanned` to where the text can be split; false if it needs more.
 * To keep the work linear, a fragment grows with what is read or moved again:
 * the prefix, an unfinished string, and the text that follows.
 */
static bool find_split(struct lq_json_stream *stream)
{
    const size_t least =
        FRAGMENT_BYTES + 2 * stream->prefix + stream->text.length / 16;
    const char *const text = stream->text.bytes;
    const char *const end = text + stream->text.length;
    const char *at = text + stream->scanned;

    while (at < end) {
        const int depth = stream->tally.depth;
        const char *const next = lq_span_count(&stream->tally, at, end);

        if (next == end) {
            stream->tally.depth =
                depth; /* it may be unfinished: count it again */
            break;
        }
        if (depth < 2) {
            note_outer(stream, depth, *at);
        }
        if (depth <= 2 && *at == ',' && (size_t)(at - text) >= least &&
            is_in_outer_array(stream)) {
            stream->scanned = (size_t)(next - text);
            stream->awaited = 0;
            return true;
        }
        at = next;
    }
    stream->scanned = (size_t)(at - text);
    stream->awaited = stream->text.length + (size_t)(end - at);
    return false;
}

static void add(struct lq_json_stream *stream, const char *text, size_t length)
{
    lq_buffer_add_bytes(&stream->text, text, length);
    stream->status = lq_arena_status(&stream->arena, LQ_OK);
    while (stream->status == LQ_OK && stream->text.length >= stream->awaited &&
           find_split(stream)) {
        split(stream);
    }
    if (stream->status == LQ_OK && memchr(text, 0, length)) {
        json_decref(parse_text(stream, false)); /* refuses binary input now */
    }
}

void lq_json_stream_feed(struct lq_json_stream *stream, const char *text,
                         size_t length)
{
    if (stream->status == LQ_OK) {
        stream->total += length;
        stream->status = lq_json_check_size(stream->place.file, stream->total,
                                            stream->diags);
    }
    for (size_t at = 0; at < length && stream->status == LQ_OK;
         at += FRAGMENT_BYTES) {
        add(stream, text + at, lq_min_size(length - at, FRAGMENT_BYTES));
    }
}

static int feed(void *stream, const char *text, size_t length)
{
    lq_json_stream_feed(stream, text, length);
    return 0;
}

struct lilyq_sink lq_json_stream_sink(struct lq_json_stream *stream)
{
    return (struct lilyq_sink){feed, stream};
}

static void free_buffers(void *arena)
{
    lq_arena_free(arena);
}

struct lq_json_stream *lq_json_stream_open(const char *file, unsigned flags,
                                           struct lq_json_handler handler,
                                           struct lq_diags *diags)
{
    struct lq_json_stream *const stream =
        lq_alloc(diags->arena, sizeof(*stream));

    if (!stream) {
        return NULL;
    }
    *stream = (struct lq_json_stream){
        .handler = handler,
        .diags = diags,
        .flags = flags,
        .text = {.arena = &stream->arena, .unmarked = true},
        .spare = {.arena = &stream->arena, .unmarked = true},
        .place = {.file = file, .line = 1, .column = 1}};
    lq_arena_init(&stream->arena);
    return lq_arena_defer(diags->arena, free_buffers, &stream->arena) ? stream
                                                                      : NULL;
}

enum lq_status lq_json_stream_close(struct lq_json_stream *stream, json_t **out)
{
    struct lq_arena *const arena = stream->diags->arena;
    json_t *const document =
        stream->status == LQ_OK ? parse_text(stream, false) : NULL;

    *out = document ? lq_json_keep(document, arena) : NULL;
    lq_arena_free(&stream->arena);
    lq_arena_note(arena, stream->status);
    return lq_arena_status(arena, stream->status);
}

json_t *lq_json_stream_text(const struct lq_json_source *source, unsigned flags,
                            struct lq_json_handler handler,
                            struct lq_diags *diags)
{
    struct lq_json_stream *const stream =
        lq_json_stream_open(source->file, flags, handler, diags);
    json_t *document = NULL;

    if (!stream) {
        return NULL;
    }
    lq_json_stream_feed(stream, source->text, source->length);
    return lq_json_stream_close(stream, &document) == LQ_OK ? document : NULL;
}
