#include "messages/dlq/verify.h"

#include "core/base/sha256.h"
#include "core/base/text.h"
#include "messages/dlq/log.h"
#include "messages/format/digest.h"

#include <string.h>

/* Lines that may be inserted in one place and be told from a change. */
#define MEMORY ((size_t)1024)

/* Reading stops after more flaws than this: the input may have no end. */
#define FLAWS_MAX ((size_t)100000)

#define DIGITS ((size_t)(LQ_SHA256_TEXT - 1))

/* What ends the first line, and what ends the others but for the hash. */
static const char first_end[] = ",\"previous\":null}";
static const char hash_begin[] = ",\"previous\":\"";

/* A reading of an audit under way. */
struct audit_reading {
    struct lq_log_lines lines;
    struct lq_verdict *verdict;
    bool is_audit;                       /* a line of it is one of an audit */
    char hashes[MEMORY][LQ_SHA256_TEXT]; /* of the lines before, in a ring */
};

static const char *hash_of(const struct audit_reading *reading, uint64_t line)
{
    return reading->hashes[line % MEMORY];
}

/*
 * The hash that a line has of the one before it: "" for none, NULL when it is
 * no line of an audit.
 */
static const char *previous_of(const struct lq_log_lines *lines)
{
    const size_t length = lines->length;
    const size_t none = sizeof(first_end) - 1;
    const size_t begin = sizeof(hash_begin) - 1;
    const char *const end = lines->text + length;

    if (length > none && memcmp(end - none, first_end, none) == 0) {
        return "";
    }
    return length > begin + DIGITS + 2 && memcmp(end - 2, "\"}", 2) == 0 &&
                   memcmp(end - 2 - DIGITS - begin, hash_begin, begin) == 0
               ? end - 2 - DIGITS
               : NULL;
}

static const struct lq_flaw *last_flaw(const struct lq_verdict *verdict)
{
    return verdict->flaws.count > 0
               ? lq_flaw_at(verdict, verdict->flaws.count - 1)
               : NULL;
}

static void add_flaw(struct audit_reading *reading, enum lq_flaw_kind kind,
                     uint64_t first, uint64_t last)
{
    const struct lq_flaw flaw = {kind, first, last, reading->lines.number};

    (void)lq_array_add(&reading->verdict->flaws, &flaw,
                       reading->lines.diags->arena);
}

static bool is_hash(const char *digits, const char *hash)
{
    return *hash && memcmp(digits, hash, DIGITS) == 0;
}

/* The line among those before that has this hash; 0: none. */
static uint64_t find_line(const struct audit_reading *reading,
                          const char *digits)
{
    const uint64_t last = reading->lines.number - 1;

    for (uint64_t line = last; line > 0 && last - line < MEMORY - 1; --line) {
        if (is_hash(digits, hash_of(reading, line))) {
            return line;
        }
    }
    return 0;
}

/* Takes back what lines from one on have shown. */
static void drop_flaws(struct lq_verdict *verdict, uint64_t from)
{
    while (last_flaw(verdict) && last_flaw(verdict)->witness >= from) {
        --verdict->flaws.count;
    }
}

/* A line does not follow the one before it: finds out why. */
static void explain(struct audit_reading *reading, const char *previous)
{
    const uint64_t before = reading->lines.number - 1;
    const uint64_t real = *previous ? find_line(reading, previous) : 0;
    const struct lq_flaw *const last = last_flaw(reading->verdict);

    if (before == 0) {
        add_flaw(reading, LQ_FLAW_BEHEADED, 1, 1);
    } else if (real > 0) {
        /* what is inserted is no witness */
        drop_flaws(reading->verdict, real + 1);
        add_flaw(reading, LQ_FLAW_INSERTED, real + 1, before);
    } else {
        if (last && last->kind == LQ_FLAW_TORN) {
            drop_flaws(reading->verdict, before);
        }
        add_flaw(reading, LQ_FLAW_CHANGED, before, before);
    }
}

static void check_line(struct audit_reading *reading)
{
    const uint64_t number = reading->lines.number;
    const char *const before = hash_of(reading, number - 1);
    const char *const previous = previous_of(&reading->lines);

    if (!previous) {
        add_flaw(reading, LQ_FLAW_TORN, number, number);
        return;
    }
    reading->is_audit = true;
    if (*previous ? !is_hash(previous, before) : number > 1) {
        explain(reading, previous);
    }
}

enum lq_status lq_verify(const char *path, const char *known,
                         struct lq_diags *diags, struct lq_verdict *out)
{
    struct audit_reading *const reading =
        lq_alloc(diags->arena, sizeof(*reading));
    struct lq_log_lines *lines = NULL;
    struct lilyq_dlq_audit audit = {0};
    enum lq_status status = LQ_OK;

    *out = (struct lq_verdict){0};
    if (known && !lq_is_digest(known)) {
        return lq_error(diags, NULL,
                        "a hash must be 64 hexadecimal digits in lower case, "
                        "not '%s'",
                        known);
    }
    if (!reading) {
        return LQ_NOMEM;
    }
    lq_array_init(&out->flaws, sizeof(struct lq_flaw));
    reading->verdict = out;
    lines = &reading->lines;
    lq_log_lines_open(lines, path, diags);
    lines->limit = LQ_AUDIT_LINE_MAX_BYTES;
    while (out->flaws.count <= FLAWS_MAX && lq_log_lines_next(lines)) {
        const struct lq_bytes line = {(const uint8_t *)lines->text,
                                      lines->length};
        char *const hash = reading->hashes[lines->number % MEMORY];

        check_line(reading);
        lq_sha256(&line, 1, hash);
        audit.last_hash = hash;
        if (known && lq_str_equal(hash, known)) {
            audit.known_line = lines->number;
        }
    }
    audit.file = lines->place.file;
    audit.lines = lines->number;
    status = lq_log_lines_close(lines);
    if (status != LQ_OK) {
        return status;
    }
    if (audit.lines > 0 && !reading->is_audit) {
        return lq_error(diags, NULL, "'%s' is not an audit of lilyq", path);
    }
    if (out->flaws.count > FLAWS_MAX) {
        return lq_error(diags, NULL, "'%s' has more than %zu damaged lines",
                        path, FLAWS_MAX);
    }
    for (size_t i = 0; i < out->flaws.count; ++i) {
        audit.breaks += lq_flaw_at(out, i)->kind != LQ_FLAW_TORN;
    }
    out->audit = audit;
    return LQ_OK;
}
