#include "core/policy/pcre.h"

#include "core/base/pcre1.h"
#include "core/base/text.h"

#include <stdbool.h>
#include <string.h>

#define PCRE2_CODE_UNIT_WIDTH 8
#include <pcre2.h>

#define MATCH_LIMIT 50000
#define LENGTH_LIMIT ((size_t)64 * 1024)

/* Bytes that stand for themselves in a pattern. */
#define PLAIN_BYTES \
    "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789-_:/"

/* The size of a table of PCRE2; all versions have the same layout. */
#define CLASSES_SIZE ((size_t)1088)

/*
 * A table has four parts: 256 bytes in lower case, 256 in the other case, ten
 * sets of 256 bits (space, xdigit, digit, upper, lower, word, graph, print,
 * punct, cntrl) and 256 bytes of flags, whose meaning depends on the version.
 */
enum { OTHER_CASE = 256, SETS = 512, SET_SIZE = 32, SET_COUNT = 10 };
enum { FLAGS = SETS + SET_COUNT * SET_SIZE };

/* An ASCII byte of the same classes, to copy them from. */
static unsigned like(unsigned byte)
{
    if (byte < 0xA0) {
        return 0x01;
    }
    if (byte == 0xAA || byte == 0xB5 || byte == 0xBA) {
        return 'z';
    }
    if (byte < 0xC0 || byte == 0xD7 || byte == 0xF7) {
        return '!';
    }
    return byte < 0xDF ? 'Z' : 'z';
}

/* Some letters have no other case in Latin-1. */
static unsigned other_case(unsigned byte)
{
    const unsigned other = byte ^ 0x20;

    return byte >= 0xC0 && byte != 0xDF && byte != 0xFF && byte != 0xD7 &&
                   byte != 0xF7
               ? other
               : byte;
}

static void copy_sets(uint8_t *sets, unsigned from, unsigned to)
{
    for (size_t i = 0; i < SET_COUNT; ++i) {
        uint8_t *const set = sets + i * SET_SIZE;
        const unsigned bit = ((unsigned)set[from / 8] >> (from % 8)) & 1U;
        const unsigned others = set[to / 8] & ~(1U << (to % 8));

        set[to / 8] = (uint8_t)(others | bit << (to % 8));
    }
}

/* Gives bytes from hex 80 on their classes in Latin-1. */
static void set_latin1_classes(uint8_t classes[CLASSES_SIZE])
{
    for (unsigned byte = 0x80; byte <= 0xFF; ++byte) {
        const unsigned other = other_case(byte);

        classes[byte] = (uint8_t)(like(byte) == 'Z' ? other : byte);
        classes[OTHER_CASE + byte] = (uint8_t)other;
        copy_sets(classes + SETS, like(byte), byte);
        classes[FLAGS + byte] = classes[FLAGS + like(byte)];
    }
}

/* A compiled pattern. */
struct lq_regex {
    struct lq_pcre *pcre;
    const char *text;
    size_t start; /* bytes after '^' that begin each name that matches */
    pcre2_code *code;
    pcre2_code *latin1; /* the same with Latin-1 classes, once it is needed */
    bool spent;         /* it took too many steps */
    bool matches_all;   /* it is ".*", the usual pattern of a general policy */
    const char *only_name; /* see find_only_name(); `code` is then NULL */
};

struct lq_pcre {
    struct lq_arena *arena;
    pcre2_compile_context *plain;
    pcre2_compile_context *latin1;
    pcre2_match_context *limits;
    pcre2_match_data *match;
    uint8_t classes[CLASSES_SIZE];
};

static void free_shared(void *data)
{
    struct lq_pcre *const pcre = data;

    pcre2_match_data_free(pcre->match);
    pcre2_match_context_free(pcre->limits);
    pcre2_compile_context_free(pcre->plain);
    pcre2_compile_context_free(pcre->latin1);
    pcre->arena->pcre = NULL;
}

/*
 * What all patterns of an arena share, because PCRE2 keeps 20 KiB for it. NULL
 * when out of memory.
 */
static struct lq_pcre *shared_of(struct lq_arena *arena)
{
    struct lq_pcre *pcre = arena->pcre;

    if (pcre) {
        return pcre;
    }
    pcre = lq_alloc(arena, sizeof(*pcre));
    if (!pcre || !lq_arena_defer(arena, free_shared, pcre)) {
        return NULL;
    }
    pcre->arena = arena;
    pcre->plain = pcre2_compile_context_create(NULL);
    pcre->limits = pcre2_match_context_create(NULL);
    pcre->match = pcre2_match_data_create(1, NULL);
    if (!pcre->plain || !pcre->limits || !pcre->match ||
        pcre2_set_match_limit(pcre->limits, MATCH_LIMIT) ||
        pcre2_set_newline(pcre->plain, PCRE2_NEWLINE_LF) ||
        pcre2_set_bsr(pcre->plain, PCRE2_BSR_UNICODE)) {
        lq_arena_note(arena, LQ_NOMEM);
        return NULL;
    }
    arena->pcre = pcre;
    return pcre;
}

/* Returns NULL when the pattern is not valid. */
static pcre2_code *compile_with(const struct lq_regex *regex,
                                pcre2_compile_context *context)
{
    PCRE2_SIZE offset = 0;
    int error = 0;
    pcre2_code *const code =
        pcre2_compile((PCRE2_SPTR)regex->text, PCRE2_ZERO_TERMINATED, 0, &error,
                      &offset, context);

    if (!code && error == PCRE2_ERROR_HEAP_FAILED) {
        lq_arena_note(regex->pcre->arena, LQ_NOMEM);
    }
    return code;
}

/*
 * What follows may make the last character optional. Most patterns match few
 * names, and these bytes tell nearly all others.
 */
static size_t find_start(const char *text)
{
    const size_t length =
        *text == '^' && !strchr(text, '|')
            ? strspn(text + 1, PLAIN_BYTES)
            : 0;
    const char *const next = length ? text + 1 + length : text;

    return length == 0 || strchr("$.", *next) || strncmp(next, "\\.", 2) == 0
               ? length
               : length - 1;
}

/* The name in a pattern for a single queue, such as ^orders\.new$; or NULL. */
static const char *find_only_name(const char *text, struct lq_arena *arena)
{
    char name[UINT8_MAX]; /* no name is longer */
    size_t length = 0;

    if (*text++ != '^') {
        return NULL;
    }
    while (*text && length < sizeof(name) &&
           (strchr(PLAIN_BYTES, *text) || lq_has_prefix(text, "\\."))) {
        text += *text == '\\';
        name[length++] = *text++;
    }
    return length > 0 && lq_str_equal(text, "$") ? lq_copy(arena, name, length)
                                                 : NULL;
}

/* '$' also matches before a line break that ends the name. */
static bool is_only_name(const struct lq_regex *regex, const char *name)
{
    const size_t length = strlen(regex->only_name);

    return strncmp(name, regex->only_name, length) == 0 &&
           (!name[length] || lq_str_equal(name + length, "\n"));
}

static void free_pattern(void *data)
{
    const struct lq_regex *const item = data;

    pcre2_code_free(item->code);
    pcre2_code_free(item->latin1);
}

struct lq_regex *lq_regex_compile(const char *text, struct lq_arena *arena)
{
    struct lq_pcre *const pcre = shared_of(arena);
    struct lq_regex *const regex = lq_alloc(arena, sizeof(*regex));

    if (!pcre || !regex || !lq_arena_defer(arena, free_pattern, regex)) {
        return NULL;
    }
    /* U+0000 is C0 80 in texts; older brokers end a pattern there */
    if (strstr(text, "\xC0\x80") || strlen(text) > LENGTH_LIMIT) {
        return NULL;
    }
    regex->only_name = find_only_name(text, arena);
    if (regex->only_name) {
        return regex;
    }
    regex->pcre = pcre;
    regex->text = lq_pattern_for_pcre2(text, arena);
    regex->start = find_start(regex->text);
    regex->matches_all = lq_str_equal(text, ".*");
    regex->code = compile_with(regex, pcre->plain);
    return regex->code ? regex : NULL;
}

/* Leaves `latin1` NULL when this PCRE2 has tables of another layout. */
static enum lq_status prepare_latin1(struct lq_pcre *pcre)
{
    const uint8_t *tables = NULL;
    uint32_t size = 0;

    if (pcre->latin1 || pcre2_config(PCRE2_CONFIG_TABLES_LENGTH, &size) < 0 ||
        size != CLASSES_SIZE) {
        return LQ_OK;
    }
    tables = pcre2_maketables(NULL);
    if (!tables) {
        return LQ_NOMEM;
    }
    memcpy(pcre->classes, tables, sizeof(pcre->classes));
    pcre2_maketables_free(NULL, tables);
    set_latin1_classes(pcre->classes);
    pcre->latin1 = pcre2_compile_context_copy(pcre->plain);
    return pcre->latin1 &&
                   !pcre2_set_character_tables(pcre->latin1, pcre->classes)
               ? LQ_OK
               : LQ_NOMEM;
}

static enum lq_match match_with(const struct lq_pcre *pcre,
                                const pcre2_code *code, const char *name)
{
    const int found = pcre2_match(code, (PCRE2_SPTR)name, strlen(name), 0, 0,
                                  pcre->match, pcre->limits);

    if (found >= 0) {
        return LQ_MATCH_YES;
    }
    if (found == PCRE2_ERROR_NOMEMORY) {
        lq_arena_note(pcre->arena, LQ_NOMEM);
    }
    return found == PCRE2_ERROR_NOMATCH ? LQ_MATCH_NO : LQ_MATCH_UNKNOWN;
}

enum lq_match lq_regex_match(struct lq_regex *regex, const char *name)
{
    enum lq_match found = LQ_MATCH_UNKNOWN;
    struct lq_pcre *pcre = NULL;

    if (regex && regex->matches_all) {
        return LQ_MATCH_YES;
    }
    if (regex && regex->only_name) {
        return is_only_name(regex, name) ? LQ_MATCH_YES : LQ_MATCH_NO;
    }
    if (regex && strncmp(name, regex->text + 1, regex->start) != 0) {
        return LQ_MATCH_NO;
    }
    if (!regex || regex->spent) {
        return LQ_MATCH_UNKNOWN;
    }
    pcre = regex->pcre;
    found = match_with(pcre, regex->code, name);
    regex->spent = found == LQ_MATCH_UNKNOWN;
    if (regex->spent || !name[lq_ascii_length(name, strlen(name))]) {
        return found;
    }
    /* brokers that take bytes for Latin-1 must agree */
    lq_arena_note(pcre->arena, prepare_latin1(pcre));
    if (pcre->latin1 && !regex->latin1) {
        regex->latin1 = compile_with(regex, pcre->latin1);
    }
    return regex->latin1 && match_with(pcre, regex->latin1, name) == found
               ? found
               : LQ_MATCH_UNKNOWN;
}

bool lq_regex_is_spent(const struct lq_regex *regex)
{
    return regex && regex->spent;
}
