#include "base/buffer.h"
#include "base/map.h"
#include "base/text.h"
#include "base/writer.h"
#include "compare/defined.h"
#include "compare/finding.h"
#include "render/diff.h"
#include "render/plan.h"
#include "render/text.h"

#include <string.h>

struct diff_printer {
    struct lq_writer writer;
    struct lq_arena *arena;
    const struct lq_diff_document *about;
    const struct lilyq_diff_style *style;
};

struct sign {
    const char *text;
    const char *colour;
};

/* Up to this many findings that are alike have a line each. */
#define ALONE_MOST 3

/* Findings that say the same of different resources. */
struct line {
    const struct lq_finding *named[ALONE_MOST]; /* the first ones */
    size_t count;
};

/* Findings grouped by what they say. */
struct lines {
    struct lq_arena *arena;
    struct lq_map index;
    struct lq_array list; /* struct line *, in order of appearance */
};

static const struct sign *sign_for(enum lilyq_finding kind)
{
    static const struct sign signs[LILYQ_FINDING_COUNT] = {
        [LILYQ_MISSING] = {"+", "\033[32m"},
        [LILYQ_DIFFERENT] = {"~", "\033[33m"},
        [LILYQ_UNEXPECTED] = {"-", "\033[31m"},
        [LILYQ_SHADOWED] = {"!", "\033[35m"},
        [LILYQ_UNVERIFIED] = {"?", "\033[36m"},
        [LILYQ_NOTE] = {"*", "\033[34m"},
    };

    return &signs[kind];
}

static const struct sign *sign_of(const struct lq_finding *finding)
{
    return sign_for(lq_finding_kind(finding->code));
}

#define SIGN_COLUMNS 4U

/* "  + " */
static void write_sign(struct diff_printer *printer, const struct sign *sign)
{
    const bool colour = printer->style->colour;

    lq_write_texts(&printer->writer, "  ", colour ? sign->colour : "",
                   sign->text, colour ? LQ_PLAIN " " : " ", NULL);
}

/* Writes a sign and its text, wrapped between words. */
static void write_item(struct diff_printer *printer, const struct sign *sign,
                       const char *text)
{
    write_sign(printer, sign);
    lq_write_prose(&printer->writer, text, SIGN_COLUMNS,
                   printer->style->columns);
}

/* Advice, and how many resources it is for. */
struct advice {
    const struct sign *sign;
    const char *text;
    size_t counts[LQ_VHOST + 1]; /* by enum lq_resource */
    const struct lq_finding *last;
};

static bool is_same_resource(const struct lq_finding *a,
                             const struct lq_finding *b)
{
    return a->resource == b->resource && a->binding == b->binding &&
           a->vhost == b->vhost &&
           (a->resource == LQ_VHOST || lq_str_equal(a->name, b->name));
}

static void count_advice(struct diff_printer *printer,
                         const struct lq_finding *finding, struct lq_map *index,
                         struct lq_array *list)
{
    struct lq_arena *const arena = printer->arena;
    const struct sign *const sign = sign_of(finding);
    const char *const text = lq_finding_advice(finding);
    const char *const key = lq_format(arena, "%s%s", sign->text, text);
    struct advice *advice = lq_map_get(index, key);
    struct advice **slot = NULL;
    void *held = NULL;

    if (!advice) {
        advice = lq_alloc(arena, sizeof(*advice));
        slot = advice ? lq_array_push(list, arena) : NULL;
        if (!slot) {
            return;
        }
        *advice = (struct advice){.sign = sign, .text = text};
        *slot = advice;
        if (lq_map_add(index, key, advice, &held) != LQ_OK) {
            return;
        }
    }
    if (!advice->last || !is_same_resource(advice->last, finding)) {
        ++advice->counts[finding->resource];
    }
    advice->last = finding;
}

/* "2 queues, 1 binding: declare with ..." */
static const char *advice_text(const struct advice *advice,
                               struct lq_arena *arena)
{
    const char *text = "";

    for (unsigned i = 0; i < LQ_VHOST; ++i) {
        if (advice->counts[i] > 0) {
            text = lq_format(arena, "%s%s%s", text, *text ? ", " : "",
                             lq_counted(arena, advice->counts[i],
                                        lq_resource_word((enum lq_resource)i)));
        }
    }
    return lq_format(arena, "%s%s%s", text, *text ? ": " : "", advice->text);
}

/* Writes each advice once, with the number of its resources. */
static void write_advice(struct diff_printer *printer)
{
    const struct lq_diff *const diff = &printer->about->diff;
    struct lq_map index;
    struct lq_array list;

    lq_map_init(&index, printer->arena);
    lq_array_init(&list, sizeof(struct advice *));
    for (size_t i = 0; i < diff->findings.count; ++i) {
        count_advice(printer, lq_diff_at(diff, i), &index, &list);
    }
    for (size_t i = 0; i < list.count; ++i) {
        const struct advice *const advice = ((struct advice **)list.items)[i];

        write_item(printer, advice->sign, advice_text(advice, printer->arena));
    }
}

/* What findings that share a line have in common. */
static const char *likeness(const struct lq_finding *finding,
                            struct lq_arena *arena)
{
    const char *const detail = lq_finding_detail(finding, arena);

    /* nothing else would tell which objects of a definitions file are meant */
    if ((!LQ_FROM_ENTRY(finding) || lq_finding_is_undefined(finding)) &&
        lq_finding_kind(finding->code) != LILYQ_UNVERIFIED) {
        return lq_format(arena, "%s %s", lq_finding_subject(finding, arena),
                         detail);
    }
    return lq_format(arena, "%d %d %s", (int)finding->code,
                     (int)finding->resource, detail);
}

static void lines_begin(struct lines *lines, struct lq_arena *arena)
{
    lines->arena = arena;
    lq_map_init(&lines->index, arena);
    lq_array_init(&lines->list, sizeof(struct line *));
}

/* The line for a likeness, new or not; NULL when out of memory. */
static struct line *line_of(struct lines *lines, const char *key)
{
    struct line *line = lq_map_get(&lines->index, key);
    struct line **slot = NULL;
    void *held = NULL;

    if (line) {
        return line;
    }
    line = lq_alloc(lines->arena, sizeof(*line));
    slot = line ? lq_array_push(&lines->list, lines->arena) : NULL;
    if (!slot) {
        return NULL;
    }
    *slot = line;
    return lq_map_add(&lines->index, key, line, &held) == LQ_OK ? line : NULL;
}

/* Adds a finding to the line of those like it. */
static void lines_add(struct lines *lines, const struct lq_finding *finding)
{
    struct line *const line = line_of(lines, likeness(finding, lines->arena));

    if (!line) {
        return;
    }
    if (line->count < ALONE_MOST) {
        line->named[line->count] = finding;
    }
    ++line->count;
}

/* How many findings are like this one. */
static size_t lines_like(const struct lines *lines,
                         const struct lq_finding *finding)
{
    const char *const key = likeness(finding, lines->arena);
    const struct line *const line = lq_map_get(&lines->index, key);

    return line ? line->count : 0;
}

/* How many of the findings that share a line it names. */
#define MOST_NAMED 2

/* Whether a finding is a queue that is to be declared. */
static bool is_new(const struct lq_finding *finding)
{
    return finding->declared && (finding->code == LQ_QUEUE_MISSING ||
                                 finding->code == LQ_QUEUE_CREATED);
}

static int append(void *buffer, const char *bytes, size_t length)
{
    lq_buffer_add_bytes(buffer, bytes, length);
    return 0;
}

static void add_declaration(struct lq_buffer *text,
                            const struct lq_queue *queue)
{
    const struct lilyq_sink sink = {append, text};
    struct lq_writer writer;

    lq_writer_init(&writer, &sink);
    lq_write_declaration(&writer, queue);
    lq_arena_note(text->arena, lq_writer_end(&writer));
}

static void write_finding(struct diff_printer *printer,
                          const struct lq_finding *finding, const char *subject)
{
    const char *const detail =
        printer->about->since_review &&
                lq_finding_kind(finding->code) == LILYQ_MISSING
            ? "not in the saved plan"
            : lq_finding_detail(finding, printer->arena);
    struct lq_buffer text;

    lq_buffer_init(&text, printer->arena);
    lq_buffer_add(&text, subject);
    lq_buffer_add(&text, *subject && *detail ? ": " : "");
    lq_buffer_add(&text, detail);
    if (printer->style->whole && is_new(finding)) {
        lq_buffer_add(&text, *detail ? "; " : ": ");
        add_declaration(&text, finding->declared);
    }
    write_item(printer, sign_of(finding), lq_buffer_text(&text));
}

static void write_alone(struct diff_printer *printer,
                        const struct lq_finding *finding)
{
    /* the heading names the virtual host */
    write_finding(printer, finding,
                  finding->resource == LQ_VHOST
                      ? ""
                      : lq_finding_subject(finding, printer->arena));
}

/* "17 queues 'a', 'b' and 15 more" */
static void write_together(struct diff_printer *printer,
                           const struct line *line)
{
    struct lq_arena *const arena = printer->arena;
    const struct lq_finding *const first = line->named[0];
    const char *const second = line->named[1]->name;

    write_finding(printer, first,
                  lq_format(arena, "%zu %s%s '%s', '%s' and %zu more",
                            line->count, lq_resource_words(first->resource),
                            first->binding ? " to" : "",
                            lq_shown(arena, first->name),
                            lq_shown(arena, second), line->count - MOST_NAMED));
}

static void write_line(struct diff_printer *printer, const struct line *line)
{
    if (line->count > ALONE_MOST) {
        write_together(printer, line);
        return;
    }
    for (size_t i = 0; i < line->count; ++i) {
        write_alone(printer, line->named[i]);
    }
}

static void write_lines(struct diff_printer *printer, const struct lines *lines,
                        size_t least)
{
    struct line *const *const list = lines->list.items;

    for (size_t i = 0; i < lines->list.count; ++i) {
        if (list[i]->count >= least) {
            write_line(printer, list[i]);
        }
    }
}

/* What is unverified, of all logical queues. */
static void gather_unseen(struct diff_printer *printer, struct lines *out)
{
    const struct lq_diff *const diff = &printer->about->diff;

    lines_begin(out, printer->arena);
    for (size_t i = 0; i < diff->findings.count; ++i) {
        const struct lq_finding *const finding = lq_diff_at(diff, i);

        if (lq_finding_kind(finding->code) == LILYQ_UNVERIFIED &&
            !finding->vhost) {
            lines_add(out, finding);
        }
    }
}

/*
 * Whether a finding is one of many in `unseen` that are alike: these share a
 * line after all logical queues.
 */
static bool is_told_once(const struct lines *unseen,
                         const struct lq_finding *finding)
{
    return lq_finding_kind(finding->code) == LILYQ_UNVERIFIED &&
           lines_like(unseen, finding) > ALONE_MOST;
}

static void write_heading(struct diff_printer *printer, const char *name)
{
    const bool colour = printer->style->colour;

    lq_write_text(&printer->writer, colour ? LQ_BOLD : "");
    lq_write_text(&printer->writer, name);
    lq_write_texts(&printer->writer, colour ? LQ_PLAIN : "", "\n", NULL);
}

/* The name of a logical queue, or what else the findings are about. */
static const char *heading(const struct diff_printer *printer,
                           const struct lq_finding *finding)
{
    const struct lq_logical *const logical = finding->logical;
    const char *const vhost =
        finding->vhost ? finding->vhost : printer->about->vhost;
    const char *const name = logical ? logical->entry->name : vhost;
    const char *shown = NULL;

    if (finding->resource == LQ_POLICY) {
        return lq_in_vhost(printer->arena, finding->vhost, "policies");
    }
    if (!name) {
        return printer->about->plan->entries ? "definitions"
                                             : "no longer planned";
    }
    shown = lq_shown(printer->arena, name);
    return logical ? lq_in_vhost(printer->arena, finding->vhost, shown)
                   : lq_format(printer->arena, "virtual host '%s'", shown);
}

/* The findings of one logical queue. */
static void write_group(struct diff_printer *printer,
                        const struct lq_finding *first, size_t count,
                        const struct lines *unseen)
{
    struct lines lines;

    lines_begin(&lines, printer->arena);
    for (size_t i = 0; i < count; ++i) {
        if (!is_told_once(unseen, &first[i])) {
            lines_add(&lines, &first[i]);
        }
    }
    if (lines.list.count > 0) {
        write_heading(printer, heading(printer, first));
        write_lines(printer, &lines, 1);
        lq_write_text(&printer->writer, "\n");
    }
}

/* The same with a line for each. */
static void write_whole_group(struct diff_printer *printer,
                              const struct lq_finding *first, size_t count)
{
    write_heading(printer, heading(printer, first));
    for (size_t i = 0; i < count; ++i) {
        write_alone(printer, &first[i]);
    }
    lq_write_text(&printer->writer, "\n");
}

static void write_unseen(struct diff_printer *printer,
                         const struct lines *unseen)
{
    struct line *const *const list = unseen->list.items;
    size_t most = 0;

    for (size_t i = 0; i < unseen->list.count; ++i) {
        most = list[i]->count > most ? list[i]->count : most;
    }
    if (most > ALONE_MOST) {
        write_heading(printer, "not shown");
        write_lines(printer, unseen, ALONE_MOST + 1);
        lq_write_text(&printer->writer, "\n");
    }
}

static void write_groups(struct diff_printer *printer)
{
    const struct lq_finding *const findings =
        printer->about->diff.findings.items;
    const size_t count = printer->about->diff.findings.count;
    struct lines unseen;
    size_t end = 0;

    gather_unseen(printer, &unseen);
    for (size_t start = 0; start < count; start = end) {
        const struct lq_finding *const first = &findings[start];
        const struct lq_arena_mark mark = lq_arena_mark(printer->arena);

        while (end < count && findings[end].logical == first->logical &&
               findings[end].vhost == first->vhost &&
               (findings[end].resource == LQ_POLICY) ==
                   (first->resource == LQ_POLICY)) {
            ++end;
        }
        if (printer->style->whole) {
            write_whole_group(printer, first, end - start);
        } else {
            write_group(printer, first, end - start, &unseen);
        }
        lq_arena_release(printer->arena, &mark);
    }
    if (!printer->style->whole) {
        write_unseen(printer, &unseen);
    }
}

const char *lq_record_advice(const struct lq_record_finding *finding)
{
    static const char *const advice[LILYQ_FINDING_COUNT] = {
        [LILYQ_MISSING] = "set with 'lilyq apply --whole-file'",
        [LILYQ_DIFFERENT] =
            "change the file to match, or the broker with 'lilyq apply "
            "--whole-file --update'; passwords need '--update-passwords'",
        [LILYQ_UNEXPECTED] = "lilyq deletes none: add it to the file, or "
                             "remove it with rabbitmqctl",
        [LILYQ_UNVERIFIED] = "to verify, use '--whole-file' as an "
                             "administrator, with the file's variables set"};

    return advice[finding->kind]
               ? advice[finding->kind]
               : "may be another team's; add it to the file if it is yours";
}

/* Writes each finding about a record, or else the advice for each kind. */
static void write_records(struct diff_printer *printer, bool advises)
{
    const struct lq_array *const list = &printer->about->records;
    const struct lq_record_finding *const findings = list->items;
    bool told[LILYQ_FINDING_COUNT] = {false};

    for (size_t i = 0; i < list->count; ++i) {
        const struct lq_record_finding *const at = &findings[i];

        if (!advises || !told[at->kind]) {
            write_item(printer, sign_for(at->kind),
                       advises ? lq_format(printer->arena, "records: %s",
                                           lq_record_advice(at))
                               : at->text);
        }
        told[at->kind] = true;
    }
}

/* The findings without those that every diff over AMQP has. */
static struct lq_diff without_amqp_limits(const struct lq_diff *diff,
                                          struct lq_arena *arena)
{
    struct lq_diff rest = {.counts = {0}};

    for (size_t i = 0; i < diff->findings.count; ++i) {
        const struct lq_finding *const finding = lq_diff_at(diff, i);

        if (lq_finding_kind(finding->code) != LILYQ_UNVERIFIED ||
            finding->resource == LQ_EXCHANGE || finding->resource == LQ_QUEUE) {
            lq_diff_add(&rest, finding, arena);
        }
    }
    return rest;
}

enum lq_status lq_diff_text_render(const struct lq_diff_document *about,
                                   const struct lilyq_diff_style *style,
                                   struct lq_arena *arena,
                                   const struct lilyq_sink *sink)
{
    struct lq_diff_document shown = *about;
    struct diff_printer printer = {
        .arena = arena, .about = &shown, .style = style};

    if (about->kind == LILYQ_SOURCE_AMQP && !style->whole &&
        !(style->fail_on & 1U << LILYQ_UNVERIFIED)) {
        shown.diff = without_amqp_limits(&about->diff, arena);
    }
    lq_writer_init(&printer.writer, sink);
    if (shown.diff.findings.count > 0) {
        write_groups(&printer);
    }
    if (about->records.count > 0) {
        write_heading(&printer, "records");
        write_records(&printer, false);
        lq_write_text(&printer.writer, "\n");
    }
    if (shown.diff.findings.count + about->records.count > 0 &&
        !about->since_review) {
        lq_write_texts(&printer.writer, style->colour ? LQ_BOLD : "",
                       "What to do", style->colour ? LQ_PLAIN : "", "\n", NULL);
        write_advice(&printer);
        write_records(&printer, true);
    }
    return lq_writer_end(&printer.writer);
}
