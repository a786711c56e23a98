#include "messages/format/select.h"

#include "core/base/clock.h"
#include "core/base/quantity.h"
#include "core/base/text.h"
#include "core/json/dump.h"
#include "core/json/parse.h"
#include "messages/format/digest.h"
#include "messages/format/reason.h"

#include <ctype.h>
#include <string.h>

/* A reading of the conditions under way. */
struct condition_reading {
    struct lq_diags *diags;
    int64_t now_millis;
    enum lq_status status;
    bool prose; /* a comma before a space separates nothing */
};

static void refuse(struct condition_reading *reading, const char *what,
                   const char *wanted, const char *text)
{
    reading->status =
        lq_worse(reading->status,
                 lq_error(reading->diags, NULL, "%s must be %s, not '%s'", what,
                          wanted, text));
}

/* Takes a list apart. The whole list counts too: a text may have commas. */
static void read_words(struct condition_reading *reading, const char *what,
                       const char *list, struct lq_array *out)
{
    struct lq_arena *const arena = reading->diags->arena;

    lq_array_init(out, sizeof(const char *));
    for (const char *from = list; from;) {
        size_t length = strcspn(from, ",");
        const char *word = NULL;

        while (reading->prose && from[length] && from[length + 1] == ' ') {
            length += 1 + strcspn(from + length + 1, ",");
        }
        if (length == 0) {
            refuse(reading, what, "texts with commas between them", list);
            return;
        }
        word = lq_strndup(arena, from, length);
        (void)lq_array_add(out, &word, arena);
        from = from[length] ? from + length + 1 : NULL;
    }
    if (out->count > 1) {
        (void)lq_array_add(out, &list, arena);
    }
}

static void read_set(struct condition_reading *reading, const char *what,
                     const char *list, struct lq_map *out)
{
    struct lq_array words;

    read_words(reading, what, list, &words);
    lq_map_init(out, reading->diags->arena);
    for (size_t i = 0; i < words.count; ++i) {
        (void)lq_map_keep(out, lq_array_pointer(&words, i), out);
    }
}

static void read_digests(struct condition_reading *reading, const char *list,
                         struct lq_map *out)
{
    struct lq_arena *const arena = reading->diags->arena;

    lq_map_init(out, arena);
    while (list) {
        const size_t length = strcspn(list, ",");
        char *const digest = lq_copy(arena, list, length);

        if (!digest) {
            return;
        }
        if (length != LQ_SHA256_TEXT - 1 ||
            digest[strspn(digest, "0123456789abcdefABCDEF")]) {
            refuse(reading, "a digest", "64 hexadecimal digits", digest);
        }
        for (size_t i = 0; i < length; ++i) {
            digest[i] = (char)tolower((unsigned char)digest[i]);
        }
        (void)lq_map_keep(out, digest, out);
        list = list[length] ? list + length + 1 : NULL;
    }
}

/* Reads a moment, or how long ago it was; false when there is none. */
static bool read_time(struct condition_reading *reading, const char *what,
                      const char *text, int64_t *out)
{
    uint64_t ago = 0;

    if (!text) {
        return false;
    }
    if (lq_parse_span(text, LQ_MAX_SPAN, &ago)) {
        *out = reading->now_millis - (int64_t)ago;
    } else if (!lq_time_parse(text, out)) {
        refuse(reading, what,
               "a time such as 2026-12-01T07:00:00Z, a date, or how long ago "
               "it was, such as 90m",
               text);
    }
    return true;
}

/* Splits "/pointer=VALUE". A pointer of no keys is the whole body. */
static void read_match(struct condition_reading *reading, const char *text,
                       struct lq_select *out)
{
    const char *const sign = text ? strchr(text, '=') : NULL;

    if (sign && (sign == text || *text == '/')) {
        out->pointer =
            lq_strndup(reading->diags->arena, text, (size_t)(sign - text));
        out->value = sign + 1;
    } else if (text) {
        refuse(reading, "a match",
               "a JSON pointer, '=' and a value, such as /order/id=42", text);
    }
}

enum lq_status lq_select_read(const struct lilyq_letters *asked,
                              const struct lq_filters *filters,
                              int64_t now_millis, struct lq_diags *diags,
                              struct lq_select *out)
{
    struct condition_reading reading = {diags, now_millis, LQ_OK, false};

    *out = (struct lq_select){.include_undated = asked->include_undated,
                              .min_attempt = asked->min_attempt};
    read_set(&reading, "event ids", asked->event_ids, &out->event_ids);
    read_words(&reading, "codes", asked->codes, &out->codes);
    reading.prose = true;
    read_words(&reading, "reasons", asked->reasons, &out->reasons);
    reading.prose = false;
    read_words(&reading, "kinds", asked->kinds, &out->kinds);
    read_words(&reading, "schema versions", asked->schema_versions,
               &out->schema_versions);
    out->has_before =
        read_time(&reading, "the time before which messages failed",
                  asked->before, &out->before_millis);
    out->has_after = read_time(&reading, "the time after which messages failed",
                               asked->after, &out->after_millis);
    read_match(&reading, asked->match, out);
    reading.status =
        lq_worse(reading.status,
                 lq_header_filter_read(filters->headers, diags, &out->headers));
    read_digests(&reading, filters->digests, &out->digests);
    read_set(&reading, "queues", filters->from_queues, &out->from_queues);
    read_set(&reading, "message ids", filters->message_ids, &out->message_ids);
    return lq_arena_status(diags->arena, reading.status);
}

static bool has_one(const struct lq_array *words, struct lq_bytes text)
{
    for (size_t i = 0; i < words->count; ++i) {
        if (lq_bytes_are(text, lq_array_pointer(words, i))) {
            return true;
        }
    }
    return words->count == 0;
}

/* A final '*' is any text: exception messages often end in an id. */
static bool has_reason(const struct lq_array *words,
                       const struct lq_letter *letter, struct lq_arena *arena)
{
    for (size_t i = 0; i < words->count; ++i) {
        const char *const word = lq_array_pointer(words, i);
        const size_t length = strlen(word) - 1;

        if (lq_reason_has_key(letter, word, arena)) {
            return true;
        }
        if (word[length] == '*' && letter->reason.length > 0 &&
            letter->reason.length >= length &&
            memcmp(letter->reason.at, word, length) == 0) {
            return true;
        }
    }
    return has_one(words, letter->reason) ||
           has_one(words, letter->origin.type);
}

/* The id may be any text: a consumer refuses letters because it is no UUID. */
static bool is_in(const struct lq_map *set, struct lq_bytes id,
                  struct lq_arena *arena)
{
    const struct lq_arena_mark mark = lq_arena_mark(arena);
    const char *text = NULL;
    bool found = false;

    if (set->count == 0 || id.length == 0) {
        return set->count == 0;
    }
    text = lq_strndup(arena, (const char *)id.at, id.length);
    found = text && strlen(text) == id.length && lq_map_get(set, text);
    lq_arena_release(arena, &mark);
    return found;
}

static bool has_digest(const struct lq_map *set, const struct lq_letter *letter,
                       struct lq_arena *arena)
{
    char digest[LQ_SHA256_TEXT];

    return set->count == 0 ||
           (lq_digest(&letter->message, arena, digest) == LQ_OK &&
            lq_map_get(set, digest));
}

/* The next key of a JSON pointer, without its escapes, which `*at` passes. */
static const char *take_key(const char **at, struct lq_arena *arena)
{
    static const char plain[] = "~/=";
    const size_t length = strcspn(*at + 1, "/");
    char *const key = lq_copy(arena, *at + 1, length);
    const char *from = key;
    char *to = key;

    *at += 1 + length;
    while (from && *from) {
        const bool escaped = *from == '~' && from[1] >= '0' && from[1] <= '2';

        if (escaped) {
            *to++ = plain[from[1] - '0'];
            from += 2;
        } else {
            *to++ = *from++;
        }
    }
    if (to) {
        *to = '\0';
    }
    return key ? key : "";
}

/* The element that a key without sign or leading zeros counts to. */
static json_t *element(json_t *list, const char *key)
{
    uint64_t index = 0;

    if ((key[0] == '0' && key[1]) ||
        lq_parse_u64(key, &index) != LQ_NUMBER_OK) {
        return NULL;
    }
    return index < json_array_size(list) ? json_array_get(list, (size_t)index)
                                         : NULL;
}

static json_t *follow(json_t *node, const char *pointer, struct lq_arena *arena)
{
    while (node && *pointer) {
        const char *const key = take_key(&pointer, arena);

        node = json_is_array(node) ? element(node, key)
                                   : json_object_get(node, key);
    }
    return node;
}

static bool has_match(struct lq_select *select, const struct lq_letter *letter,
                      struct lq_arena *arena)
{
    const struct lq_arena_mark mark = lq_arena_mark(arena);
    struct lq_bytes body;
    enum lq_body_state state = lq_body_read(letter, arena, &body);
    json_t *node = NULL;
    bool found = false;

    if (state < LQ_BODY_CORRUPT) {
        node = lq_json_try((const char *)body.at, body.length, LQ_JSON_EXACT,
                           arena);
        state = node ? state : LQ_BODY_NOT_JSON;
    }
    ++select->bodies.counts[state];
    node = follow(node, select->pointer, arena);
    found = node &&
            lq_str_equal(lq_json_as_text(node) ? lq_json_as_text(node)
                                               : lq_json_canonical(node, arena),
                         select->value);
    lq_arena_release(arena, &mark);
    return found && !arena->failed;
}

static bool is_meant(struct lq_select *select, const struct lq_letter *letter,
                     struct lq_arena *arena)
{
    const struct lq_bytes headers = letter->malformed
                                        ? (struct lq_bytes){NULL, 0}
                                        : letter->properties.parts[LQ_HEADERS];

    return is_in(&select->event_ids, letter->event_id, arena) &&
           is_in(&select->message_ids, letter->message_id, arena) &&
           is_in(&select->from_queues, letter->origin.queue, arena) &&
           lq_header_filter_matches(&select->headers, headers) &&
           has_one(&select->codes, letter->code) &&
           has_reason(&select->reasons, letter, arena) &&
           has_one(&select->kinds, letter->content_kind) &&
           has_one(&select->schema_versions, letter->schema_version) &&
           (uint64_t)letter->attempt >= select->min_attempt &&
           has_digest(&select->digests, letter, arena) &&
           (!select->pointer || has_match(select, letter, arena));
}

bool lq_select_takes(struct lq_select *select, const struct lq_letter *letter,
                     struct lq_arena *arena)
{
    const bool undated = (select->has_before || select->has_after) &&
                         letter->age_source == LQ_AGE_UNKNOWN;
    const bool is_bound = lq_age_is_bound(letter->age_source);
    const bool early =
        select->has_after && letter->died_millis < select->after_millis;
    const bool late =
        select->has_before && letter->died_millis >= select->before_millis;
    const bool out_of_time = !undated && (late || (early && !is_bound));

    if (out_of_time || !is_meant(select, letter, arena)) {
        return false;
    }
    if (early && !undated) {
        ++select->maybe_missed;
        return false;
    }
    const bool may_be_late = is_bound && select->has_before;

    if (!select->include_undated &&
        (undated || (may_be_late && select->needs_proof))) {
        ++select->undated;
        return false;
    }
    select->maybe_extra += may_be_late;
    return true;
}

void lq_select_warn(const struct lq_select *select, struct lq_diags *diags)
{
    if (select->maybe_missed > 0) {
        lq_warning(diags, NULL,
                   "'--after' left out %s that may have failed since then: "
                   "no header records the time of failure",
                   lq_counted(diags->arena, select->maybe_missed, "message"));
    }
    if (select->maybe_extra > 0) {
        lq_warning(diags, NULL,
                   "'--before' selected %s that may have failed later: "
                   "no header records the time of failure",
                   lq_counted(diags->arena, select->maybe_extra, "message"));
    }
}
