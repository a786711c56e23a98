#include "messages/format/body.h"

#include "core/base/inflate.h"
#include "core/base/text.h"

#include <strings.h>

#define INFLATED_MAX_BYTES ((size_t)16 * 1024 * 1024)

static bool starts_with_any(struct lq_bytes text, const char *const *prefixes)
{
    for (; text.at && *prefixes; ++prefixes) {
        const size_t length = strlen(*prefixes);

        if (text.length >= length &&
            strncasecmp((const char *)text.at, *prefixes, length) == 0) {
            return true;
        }
    }
    return false;
}

/*
 * Spring appends the charset to the encoding, as in "gzip, UTF-8". Celery keeps
 * the charset there, and has a header such as "application/x-gzip".
 */
static bool declares(const struct lq_letter *letter, const char *const *names)
{
    struct lq_field field;

    if (letter->malformed) {
        return false;
    }
    return starts_with_any(
               lq_property_text(&letter->properties, LQ_CONTENT_ENCODING),
               names) ||
           (lq_fields_find(letter->properties.parts[LQ_HEADERS], "compression",
                           &field) &&
            starts_with_any(lq_field_text(&field), names));
}

enum lq_body_state lq_body_read(const struct lq_letter *letter,
                                struct lq_arena *arena, struct lq_bytes *out)
{
    static const char *const supported[] = {
        "gzip", "x-gzip", "deflate", "zlib", "application/x-gzip", NULL};
    static const char *const others[] = {"br",
                                         "bz",
                                         "lz",
                                         "snappy",
                                         "xz",
                                         "zip",
                                         "zstd",
                                         "application/x-",
                                         "application/zstd",
                                         NULL};
    const struct lq_bytes body = letter->message.body;
    const bool declared = declares(letter, supported);
    enum lq_inflate_result result = LQ_INFLATE_CORRUPT;

    *out = body;
    if (declared || lq_inflate_has_header(body)) {
        result = lq_inflate(body, INFLATED_MAX_BYTES, arena, out);
    }
    if (result != LQ_INFLATE_CORRUPT) {
        return result == LQ_INFLATE_OK ? LQ_BODY_INFLATED : LQ_BODY_TOO_LARGE;
    }
    /* An application may republish a decompressed body with its old label. */
    if ((!declared && !declares(letter, others)) || body.length == 0 ||
        lq_utf8_valid((const char *)body.at, body.length)) {
        return LQ_BODY_PLAIN;
    }
    return declared ? LQ_BODY_CORRUPT : LQ_BODY_UNSUPPORTED;
}

const char *lq_body_state_text(enum lq_body_state state)
{
    static const char *const texts[LQ_BODY_STATES] = {
        [LQ_BODY_PLAIN] = "not compressed",
        [LQ_BODY_INFLATED] = "decompressed",
        [LQ_BODY_CORRUPT] = "not valid gzip or deflate",
        [LQ_BODY_TOO_LARGE] = "over 16 MiB when decompressed",
        [LQ_BODY_UNSUPPORTED] = "in an unsupported encoding",
        [LQ_BODY_NOT_JSON] = "not JSON"};

    return texts[state];
}

size_t lq_body_total(const struct lq_body_tally *tally)
{
    size_t total = 0;

    for (size_t i = 0; i < LQ_BODY_STATES; ++i) {
        total += tally->counts[i];
    }
    return total;
}

const char *lq_body_failures(const struct lq_body_tally *tally,
                             struct lq_arena *arena)
{
    const char *causes = "";
    size_t failed = 0;

    for (size_t i = LQ_BODY_CORRUPT; i < LQ_BODY_STATES; ++i) {
        if (tally->counts[i] > 0) {
            causes = lq_format(arena, "%s%s%zu %s", causes,
                               failed > 0 ? ", " : "", tally->counts[i],
                               lq_body_state_text((enum lq_body_state)i));
            failed += tally->counts[i];
        }
    }
    return failed > 0
               ? lq_format(arena, "%zu of %s (%s)", failed,
                           lq_counted(arena, lq_body_total(tally), "body"),
                           causes)
               : NULL;
}
