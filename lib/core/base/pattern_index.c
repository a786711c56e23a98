#include "core/base/pattern_index.h"

#include "core/base/ascii.h"
#include "core/base/map.h"
#include "core/base/quantity.h"
#include "core/base/text.h"

#include <limits.h>
#include <stdbool.h>
#include <stdlib.h>
#include <string.h>

/* So few and so short patterns are matched faster than they are looked up. */
#define UNINDEXED_MAX 32
#define UNINDEXED_BYTES 256
#define LITERAL_MAX 64 /* bytes; longer ones are cut in pieces */
#define DEPTH_MAX 16   /* of groups */
/* So many patterns are filed under one start; others need a rarer literal. */
#define SAME_START_MAX 8

/* The patterns that are filed under one literal. */
struct posting {
    size_t pattern;
    size_t count; /* of this one and all that follow */
    struct posting *next;
};

struct literal_bucket {
    struct posting *first;
};

/* Where in a name a literal must stand. */
enum literal_place { ANYWHERE, AT_LINE_END, AT_START, PLACE_COUNT };

struct lq_pattern_index {
    struct lq_arena *arena;
    size_t capacity;
    size_t count;
    struct lq_map buckets; /* struct literal_bucket, by literal */
    bool has_length[PLACE_COUNT][LITERAL_MAX + 1];
    bool begins_literal[UCHAR_MAX + 1]; /* by folded byte; not AT_START */
    size_t *unfiled; /* the ranks of the patterns without literals, ascending */
    size_t unfiled_count;
    size_t *found;  /* the last answer */
    bool *is_found; /* by rank */
    /* The order of an answer. NULL: the rank of a pattern is its number. */
    const size_t *ranks;   /* by number */
    const size_t *numbers; /* by rank */
};

struct required_literal {
    const char *text;
    enum literal_place place;
    struct required_literal *next;
};

/* Literals of which each match contains one. Without any, nothing is known. */
struct literal_set {
    struct required_literal *first;
    struct required_literal *last;
    size_t load;     /* the most patterns that are filed under one of them */
    size_t shortest; /* bytes */
};

struct pattern_reader {
    const struct lq_pattern_index *index;
    const char *at;
    unsigned depth;
    bool failed; /* the pattern has syntax that is not understood here */
};

/*
 * Literals and names are compared in one letter case, so that (?i) needs no
 * index of its own. The broker also folds the bytes of Latin-1 letters.
 */
static char fold(char c)
{
    return (char)((unsigned char)c < 0x80 ? lq_ascii_lower(c) : c | 0x20);
}

/* The rarest literals tell a pattern from the others best. */
static void keep_better(struct literal_set *best, struct literal_set other)
{
    if (other.first &&
        (!best->first || other.load < best->load ||
         (other.load == best->load && other.shortest > best->shortest))) {
        *best = other;
    }
}

static void offer(const struct pattern_reader *reader, const char *text,
                  size_t length, bool ends_line, struct literal_set *best)
{
    struct lq_arena *const arena = reader->index->arena;
    struct required_literal *const literal =
        length > 0 ? lq_alloc(arena, sizeof(*literal)) : NULL;

    if (literal) {
        literal->text = lq_strndup(arena, text, length);
        literal->place = ends_line ? AT_LINE_END : ANYWHERE;
        const struct literal_bucket *const bucket =
            lq_map_get(&reader->index->buckets, literal->text);
        keep_better(best, (struct literal_set){
                              literal, literal,
                              bucket ? bucket->first->count : 0, length});
    }
}

static bool is_one_of(char c, const char *set)
{
    return c && strchr(set, c);
}

static bool is_quantifier(char c)
{
    return is_one_of(c, "?*+{");
}

/* Reads an escaped literal character such as \. or \xE4; as read_literal(). */
static size_t read_escaped(const char *at, char *byte)
{
    if (at[1] != 'x') {
        *byte = at[1];
        return is_one_of(at[1], "\\^$.[]|()?*+{}-/:_#@ ") ? 2 : 0;
    }
    if (strspn(at + 2, "0123456789ABCDEFabcdef") < 2) {
        return 0;
    }
    *byte = (char)strtoul((char[]){at[2], at[3], '\0'}, NULL, 16);
    return *byte ? 4 : 0;
}

/* Reads the literal character at `at`. Returns its bytes there; 0 for none. */
static inline size_t read_literal(const char *at, char *byte)
{
    static const bool is_special[UCHAR_MAX + 1] = {
        ['\0'] = true, ['^'] = true, ['$'] = true, ['.'] = true, ['['] = true,
        ['|'] = true,  ['('] = true, [')'] = true, ['?'] = true, ['*'] = true,
        ['+'] = true,  ['{'] = true, ['}'] = true};

    if (*at == '\\') {
        return read_escaped(at, byte);
    }
    *byte = *at;
    return is_special[(unsigned char)*at] ? 0 : 1;
}

static size_t literal_width(const char *at)
{
    char byte = '\0';

    return read_literal(at, &byte);
}

const char *lq_pattern_start(const char *pattern,
                             char start[LQ_PATTERN_START_SIZE])
{
    size_t length = 0;

    if (*pattern != '^') {
        *start = '\0';
        return pattern;
    }
    for (++pattern; length + 1 < LQ_PATTERN_START_SIZE; ++length) {
        const size_t width = read_literal(pattern, &start[length]);

        if (width == 0) {
            break;
        }
        pattern += width;
    }
    start[length] = '\0';
    return pattern;
}

/* Reads literal characters, of which a quantifier takes the last. */
static void read_run(struct pattern_reader *reader, struct literal_set *best)
{
    char run[LITERAL_MAX];
    size_t length = 0;

    while (length < LITERAL_MAX && literal_width(reader->at) > 0) {
        reader->at += read_literal(reader->at, &run[length]);
        run[length] = fold(run[length]);
        ++length;
    }
    offer(reader, run, length - is_quantifier(*reader->at),
          *reader->at == '$' && !is_quantifier(reader->at[1]), best);
}

/* Reads \Q...\E in the same way; of a long text, only its beginning. */
static void read_quoted(struct pattern_reader *reader, struct literal_set *best)
{
    const char *const text = reader->at + 2;
    const char *const end = strstr(text, "\\E");
    char run[LITERAL_MAX];
    size_t length = 0;

    /* after an empty text, a quantifier would take what came before it */
    reader->failed = !end || end == text;
    if (reader->failed) {
        return;
    }
    for (; length < LITERAL_MAX && text + length < end; ++length) {
        run[length] = fold(text[length]);
    }
    reader->at = end + 2;
    offer(reader, run, length - is_quantifier(*reader->at), false, best);
}

/* Bytes of a name such as [:alpha:] at `at`, or 0 for none. */
static size_t named_class_width(const char *at)
{
    const char *const end =
        at[1] == ':' ? at + 2 + strspn(at + 2, "^abcdefghijklmnopqrstuvwxyz")
                     : at;

    return lq_has_prefix(end, ":]") ? (size_t)(end - at) + 2 : 0;
}

static void skip_class(struct pattern_reader *reader)
{
    const char *at = reader->at + 1;

    at += *at == '^';
    at += *at == ']';
    while (*at && *at != ']' && (*at != '[' || named_class_width(at) > 0) &&
           !(*at == '\\' && (!at[1] || is_one_of(at[1], "cEQ")))) {
        at += *at == '[' ? named_class_width(at) : *at == '\\' ? 2 : 1;
    }
    reader->failed = *at != ']';
    reader->at = at + !reader->failed;
}

/* Skips what stands for no certain text. */
static void skip_other(struct pattern_reader *reader)
{
    const char first = *reader->at;

    if (first == '[') {
        skip_class(reader);
    } else if (first == '\\') {
        reader->failed = !is_one_of(reader->at[1], "AbBdDhHsSvVwWzZ");
        reader->at += reader->failed ? 0 : 2;
    } else {
        ++reader->at;
        reader->at += first == '{' ? strspn(reader->at, "0123456789, \t") : 0;
    }
}

static struct literal_set read_alternatives(struct pattern_reader *reader);

/* NOLINTNEXTLINE(misc-no-recursion): up to DEPTH_MAX */
static void read_group(struct pattern_reader *reader, struct literal_set *best)
{
    const char *const open = reader->at++;
    bool is_matched = true; /* not a lookahead or lookbehind */

    if (open[1] == '?') {
        const char *const flags = open + 2 + strspn(open + 2, "ims-");
        const char *const look = open + 2 + (open[2] == '<');

        if (is_one_of(*flags, ":)")) {
            reader->at = flags + (*flags == ':');
        } else if (is_one_of(*look, "=!")) {
            reader->at = look + 1;
            is_matched = false;
        }
    }
    if (is_one_of(*reader->at, "?*") || reader->depth == DEPTH_MAX) {
        reader->failed = true;
        return;
    }
    ++reader->depth;
    const struct literal_set inner = read_alternatives(reader);
    --reader->depth;
    reader->failed = reader->failed || *reader->at != ')';
    if (!reader->failed && !is_quantifier(*++reader->at) && is_matched) {
        keep_better(best, inner);
    }
}

/* NOLINTNEXTLINE(misc-no-recursion): up to DEPTH_MAX */
static struct literal_set read_sequence(struct pattern_reader *reader)
{
    struct literal_set best = {0};

    while (!reader->failed && *reader->at && !is_one_of(*reader->at, "|)")) {
        if (literal_width(reader->at) > 0) {
            read_run(reader, &best);
        } else if (lq_has_prefix(reader->at, "\\Q")) {
            read_quoted(reader, &best);
        } else if (*reader->at == '(') {
            read_group(reader, &best);
        } else {
            skip_other(reader);
        }
    }
    return best;
}

/* NOLINTNEXTLINE(misc-no-recursion): up to DEPTH_MAX */
static struct literal_set read_alternatives(struct pattern_reader *reader)
{
    struct literal_set all = read_sequence(reader);

    while (!reader->failed && *reader->at == '|') {
        ++reader->at;
        const struct literal_set next = read_sequence(reader);
        if (!all.first || !next.first) {
            all.first = NULL;
            continue;
        }
        all.last->next = next.first;
        all.last = next.last;
        all.load = next.load > all.load ? next.load : all.load;
        all.shortest = lq_min_size(next.shortest, all.shortest);
    }
    return all;
}

struct lq_pattern_index *lq_pattern_index_new(size_t capacity,
                                              struct lq_arena *arena)
{
    struct lq_pattern_index *const index = lq_alloc(arena, sizeof(*index));

    if (index) {
        index->arena = arena;
        index->capacity = capacity;
        index->unfiled = lq_alloc_array(arena, capacity, sizeof(size_t));
        index->found = lq_alloc_array(arena, capacity, sizeof(size_t));
        index->is_found = lq_alloc_array(arena, capacity, sizeof(bool));
        lq_map_init(&index->buckets, arena);
    }
    return arena->failed ? NULL : index;
}

static void file_under(struct lq_pattern_index *index,
                       const struct required_literal *required)
{
    const char *const literal = required->text;
    struct posting *const posting = lq_alloc(index->arena, sizeof(*posting));
    struct literal_bucket *const fresh = lq_alloc(index->arena, sizeof(*fresh));
    struct literal_bucket *const bucket =
        posting && fresh ? lq_map_keep(&index->buckets, literal, fresh) : NULL;

    if (bucket) {
        *posting = (struct posting){
            index->count, bucket->first ? bucket->first->count + 1 : 1,
            bucket->first};
        bucket->first = posting;
        index->has_length[required->place][strlen(literal)] = true;
        index->begins_literal[(unsigned char)*literal] |=
            required->place != AT_START;
    }
}

/*
 * Files a pattern such as ^NAME(\.suffix)?$ under its start, which is quick to
 * read and to look up. False for other patterns, and if many share that start.
 */
static bool file_under_start(struct lq_pattern_index *index,
                             const char *pattern)
{
    char start[LQ_PATTERN_START_SIZE];
    const char *const rest = lq_pattern_start(pattern, start);
    size_t length = 0;

    if (!*start || !lq_has_prefix(rest, "(\\.") || strchr(rest, '|')) {
        return false;
    }
    for (; length < LITERAL_MAX && start[length]; ++length) {
        start[length] = fold(start[length]);
    }
    start[length] = '\0';
    const struct literal_bucket *const bucket =
        lq_map_get(&index->buckets, start);

    if (bucket && bucket->first->count >= SAME_START_MAX) {
        return false;
    }
    file_under(index,
               &(struct required_literal){
                   lq_strndup(index->arena, start, length), AT_START, NULL});
    return true;
}

void lq_pattern_index_add(struct lq_pattern_index *index, const char *pattern)
{
    struct pattern_reader reader = {.index = index, .at = pattern};
    const struct required_literal *literal = NULL;

    if (pattern && (index->capacity > UNINDEXED_MAX ||
                    strlen(pattern) > UNINDEXED_BYTES)) {
        if (file_under_start(index, pattern)) {
            ++index->count;
            return;
        }
        literal = read_alternatives(&reader).first;
        literal = reader.failed || *reader.at ? NULL : literal;
    }
    /* "(?!)" matches nothing, and stands for a policy that is deleted */
    if (!literal && !lq_str_equal_or_null(pattern, "(?!)")) {
        index->unfiled[index->unfiled_count++] = index->count;
    }
    for (; literal; literal = literal->next) {
        file_under(index, literal);
    }
    ++index->count;
}

/* Adds the ranks under a literal to `count` found; returns the new count. */
static size_t collect(struct lq_pattern_index *index, const char *literal,
                      size_t count)
{
    const struct literal_bucket *const bucket =
        lq_map_get(&index->buckets, literal);

    for (const struct posting *at = bucket ? bucket->first : NULL; at;
         at = at->next) {
        const size_t rank =
            index->ranks ? index->ranks[at->pattern] : at->pattern;

        if (!index->is_found[rank]) {
            index->is_found[rank] = true;
            index->found[count++] = rank;
        }
    }
    return count;
}

static int compare_numbers(const void *left, const void *right)
{
    const size_t a = *(const size_t *)left;
    const size_t b = *(const size_t *)right;

    return (a > b) - (a < b);
}

/* Merges from the back, so that no further room is needed. */
static void merge_unfiled(struct lq_pattern_index *index, size_t filed)
{
    size_t unfiled = index->unfiled_count;

    while (unfiled > 0) {
        size_t *const slot = &index->found[filed + unfiled - 1];

        *slot =
            filed > 0 && index->found[filed - 1] > index->unfiled[unfiled - 1]
                ? index->found[--filed]
                : index->unfiled[--unfiled];
    }
}

size_t lq_pattern_index_find(struct lq_pattern_index *index, const char *name,
                             const size_t **out)
{
    char part[LITERAL_MAX + 1];
    size_t count = 0;

    for (size_t i = 0; index->buckets.count > 0 && i < LITERAL_MAX && name[i];
         ++i) {
        part[i] = fold(name[i]);
        part[i + 1] = '\0';
        if (index->has_length[AT_START][i + 1]) {
            count = collect(index, part, count);
        }
    }
    for (; index->buckets.count > 0 && *name; ++name) {
        if (!index->begins_literal[(unsigned char)fold(*name)]) {
            continue;
        }
        for (size_t i = 0; i < LITERAL_MAX && name[i]; ++i) {
            part[i] = fold(name[i]);
            part[i + 1] = '\0';
            if (index->has_length[ANYWHERE][i + 1] ||
                (index->has_length[AT_LINE_END][i + 1] &&
                 (!name[i + 1] || name[i + 1] == '\n'))) {
                count = collect(index, part, count);
            }
        }
    }
    for (size_t i = 0; i < count; ++i) {
        index->is_found[index->found[i]] = false;
    }
    if (count > 1) {
        qsort(index->found, count, sizeof(size_t), compare_numbers);
    }
    merge_unfiled(index, count);
    count += index->unfiled_count;
    for (size_t i = 0; index->numbers && i < count; ++i) {
        index->found[i] = index->numbers[index->found[i]];
    }
    *out = index->found;
    return count;
}

struct lq_pattern_index *
lq_pattern_index_reordered(const struct lq_pattern_index *index,
                           const size_t *numbers, struct lq_arena *arena)
{
    struct lq_pattern_index *const copy =
        lq_pattern_index_new(index->count, arena);
    size_t *const ranks = lq_alloc_array(arena, index->count, sizeof(*ranks));

    if (!copy || !ranks) {
        return NULL;
    }
    copy->count = index->count;
    copy->buckets = index->buckets;
    memcpy(copy->has_length, index->has_length, sizeof(copy->has_length));
    memcpy(copy->begins_literal, index->begins_literal,
           sizeof(copy->begins_literal));
    copy->ranks = ranks;
    copy->numbers = numbers;
    for (size_t i = 0; i < index->count; ++i) {
        ranks[numbers[i]] = i;
    }
    for (size_t i = 0; i < index->unfiled_count; ++i) {
        const size_t rank = index->unfiled[i];

        copy->unfiled[copy->unfiled_count++] =
            ranks[index->numbers ? index->numbers[rank] : rank];
    }
    qsort(copy->unfiled, copy->unfiled_count, sizeof(size_t), compare_numbers);
    return copy;
}
