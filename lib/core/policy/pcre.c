#include "core/policy/pcre.h"

#include "core/base/pattern_index.h"
#include "core/base/pcre1.h"
#include "core/base/text.h"
#include "core/policy/own_names.h"

#include <stdbool.h>
#include <string.h>

#define PCRE2_CODE_UNIT_WIDTH 8
#include <pcre2.h>

#define MATCH_LIMIT 50000
#define LENGTH_LIMIT ((size_t)64 * 1024)

/*
 * What follows a literal name in the patterns that a broker may have thousands
 * of. Each is compiled once, and matched from the end of that name: \G.
 */
#define END_ANCHOR "\\G"
static const char *const common_ends[] = {
    END_ANCHOR LQ_OR_BUCKET LQ_OR_TEMPORARY, END_ANCHOR LQ_OR_TEMPORARY,
    END_ANCHOR "$"};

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
    const char *start; /* begins each name that matches */
    size_t start_length;
    pcre2_code *code;
    pcre2_code *latin1; /* the same with Latin-1 classes, once it is needed */
    bool spent;         /* it took too many steps */
    bool matches_all;   /* it is ".*", the usual pattern of a general policy */
    bool has_common_end; /* `text` and `code` are only that end, and shared */
};

struct lq_pcre {
    struct lq_arena *arena;
    pcre2_compile_context *plain;
    pcre2_compile_context *latin1;
    pcre2_match_context *limits;
    pcre2_match_data *match;
    pcre2_code *ends[LQ_COUNT_OF(common_ends)]; /* each once it is needed */
    uint8_t classes[CLASSES_SIZE];
};

static void free_shared(void *data)
{
    struct lq_pcre *const pcre = data;

    for (size_t i = 0; i < LQ_COUNT_OF(pcre->ends); ++i) {
        pcre2_code_free(pcre->ends[i]);
    }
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
 * Notes the start of a pattern that `rest` cannot make optional. Most patterns
 * match few names, and these bytes tell nearly all others.
 */
static void keep_start(struct lq_regex *regex, const char *start,
                       const char *rest)
{
    size_t length = strchr(rest, '|') ? 0 : strlen(start);

    if (length > 0 && !strchr("$.", *rest) && !lq_has_prefix(rest, "(\\.")) {
        --length;
    }
    regex->start = lq_strndup(regex->pcre->arena, start, length);
    regex->start_length = strlen(regex->start);
}

/* If `rest` is in `common_ends`, gives `regex` the compiled form of that. */
static void share_end(struct lq_regex *regex, const char *rest)
{
    struct lq_pcre *const pcre = regex->pcre;

    for (size_t i = 0; i < LQ_COUNT_OF(common_ends); ++i) {
        if (lq_str_equal(rest, common_ends[i] + strlen(END_ANCHOR))) {
            regex->text = common_ends[i];
            if (!pcre->ends[i]) {
                pcre->ends[i] = compile_with(regex, pcre->plain);
            }
            regex->code = pcre->ends[i];
            regex->has_common_end = true;
            return;
        }
    }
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
    char start[LQ_PATTERN_START_SIZE];

    if (!pcre || !regex) {
        return NULL;
    }
    /* U+0000 is C0 80 in texts; older brokers end a pattern there */
    if (strstr(text, "\xC0\x80") || strlen(text) > LENGTH_LIMIT) {
        return NULL;
    }
    const char *const rest = lq_pattern_start(text, start);

    regex->pcre = pcre;
    keep_start(regex, start, rest);
    if (regex->start_length > 0) {
        share_end(regex, rest);
    }
    if (!regex->has_common_end && lq_arena_defer(arena, free_pattern, regex)) {
        regex->text = lq_pattern_for_pcre2(text, arena);
        regex->matches_all = lq_str_equal(text, ".*");
        regex->code = compile_with(regex, pcre->plain);
    }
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
                                const pcre2_code *code, const char *name,
                                size_t offset)
{
    const int found = pcre2_match(code, (PCRE2_SPTR)name, strlen(name), offset,
                                  0, pcre->match, pcre->limits);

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

    if (!regex) {
        return LQ_MATCH_UNKNOWN;
    }
    if (regex->matches_all) {
        return LQ_MATCH_YES;
    }
    if (strncmp(name, regex->start, regex->start_length) != 0) {
        return LQ_MATCH_NO;
    }
    if (regex->has_common_end) {
        return match_with(regex->pcre, regex->code, name, regex->start_length);
    }
    if (regex->spent) {
        return LQ_MATCH_UNKNOWN;
    }
    pcre = regex->pcre;
    found = match_with(pcre, regex->code, name, 0);
    regex->spent = found == LQ_MATCH_UNKNOWN;
    if (regex->spent || !name[lq_ascii_length(name, strlen(name))]) {
        return found;
    }
    /* brokers that take bytes for Latin-1 must agree */
    lq_arena_note(pcre->arena, prepare_latin1(pcre));
    if (pcre->latin1 && !regex->latin1) {
        regex->latin1 = compile_with(regex, pcre->latin1);
    }
    return regex->latin1 && match_with(pcre, regex->latin1, name, 0) == found
               ? found
               : LQ_MATCH_UNKNOWN;
}

bool lq_regex_is_spent(const struct lq_regex *regex)
{
    return regex && regex->spent;
}
