#include "base/text.h"
#include "render/diff.h"
#include "render/suite.h"

#include <string.h>

/* The findings as cases, one for each logical queue. */
struct diff_cases {
    const struct lq_diff_document *about;
    unsigned fail_on;
    struct lq_arena *arena;
    struct lq_row *rows; /* one for each finding */
    struct lq_case *cases;
    size_t count;
};

/* "queue missing": the code as people write it. */
static const char *title_of(const char *word, struct lq_arena *arena)
{
    char *const title = lq_copy(arena, word, strlen(word));

    for (char *at = title; at && *at; ++at) {
        if (*at == '-') {
            *at = ' ';
        }
    }
    return title ? title : "";
}

/* Neighbours with the same advice have it after the last of them. */
static bool is_last_of_its_kind(const struct lq_diff *diff, size_t index)
{
    const struct lq_finding *const finding = lq_diff_at(diff, index);
    const struct lq_finding *const next =
        index + 1 < diff->findings.count ? finding + 1 : NULL;

    return !next || next->code != finding->code ||
           next->logical != finding->logical ||
           (!next->logical && next->place != finding->place) ||
           !lq_str_equal(lq_finding_advice(next), lq_finding_advice(finding));
}

static const char *subject_of(const struct lq_finding *finding,
                              struct lq_arena *arena)
{
    return lq_in_vhost(arena,
                       finding->resource == LQ_VHOST ? NULL : finding->vhost,
                       lq_finding_subject(finding, arena));
}

/* "queue 'a': x-max-length is 1, plan says 2", and the advice below it */
static const char *text_of(const struct diff_cases *builder, size_t index)
{
    const struct lq_diff *const diff = &builder->about->diff;
    const struct lq_finding *const finding = lq_diff_at(diff, index);
    const char *const subject = subject_of(finding, builder->arena);
    const char *const detail = lq_finding_detail(finding, builder->arena);
    const bool advised = is_last_of_its_kind(diff, index);

    return lq_format(builder->arena, "%s%s%s%s%s", subject, *detail ? ": " : "",
                     detail, advised ? "\n" : "",
                     advised ? lq_finding_advice(finding) : "");
}

static void judge(enum lilyq_finding kind, unsigned fail_on, struct lq_row *row)
{
    if ((fail_on >> kind & 1U) != 0) {
        row->level = LQ_ROW_ERROR;
        row->result = LQ_ROW_FAILS;
    } else if (kind == LILYQ_UNVERIFIED) {
        row->level = LQ_ROW_NOTICE;
        row->result = LQ_ROW_UNKNOWN;
    } else {
        row->level = kind == LILYQ_NOTE ? LQ_ROW_NOTICE : LQ_ROW_WARNING;
        row->result = LQ_ROW_PASSES;
    }
}

static enum lq_status build_row(const struct diff_cases *builder, size_t index)
{
    const struct lq_finding *const finding =
        lq_diff_at(&builder->about->diff, index);
    struct lq_row *const row = &builder->rows[index];

    row->code = lq_finding_code(finding->code);
    row->title = title_of(row->code, builder->arena);
    row->text = text_of(builder, index);
    judge(lq_finding_kind(finding->code), builder->fail_on, row);
    return row->title && row->text ? LQ_OK : LQ_NOMEM;
}

/* Adds a case with the findings of a logical queue, or of none. */
static struct lq_case *begin_case(struct diff_cases *builder,
                                  const struct lq_logical *logical,
                                  bool of_policies, size_t *next)
{
    const struct lq_diff *const diff = &builder->about->diff;
    struct lq_case *const item = &builder->cases[builder->count++];

    item->rows = &builder->rows[*next];
    for (; *next < diff->findings.count; ++*next) {
        const struct lq_finding *const finding = lq_diff_at(diff, *next);

        if (finding->logical != logical ||
            (finding->resource == LQ_POLICY) != of_policies) {
            break;
        }
        ++item->count;
    }
    return item;
}

static void add_logical(struct diff_cases *builder,
                        const struct lq_logical *logical, size_t *next)
{
    struct lq_case *const item = begin_case(builder, logical, false, next);

    item->name = logical->entry->name;
    item->file = logical->entry->place.file;
    item->line = logical->entry->place.line;
}

/* A case for what belongs to no logical queue, if there is any. */
static enum lq_status add_rest(struct diff_cases *builder, size_t *next)
{
    const struct lq_diff *const diff = &builder->about->diff;
    struct lq_case *item = NULL;

    if (*next >= diff->findings.count ||
        lq_diff_at(diff, *next)->resource == LQ_POLICY) {
        return LQ_OK;
    }
    item = begin_case(builder, NULL, false, next);
    item->name = builder->about->vhost
                     ? lq_format(builder->arena, "virtual host '%s'",
                                 builder->about->vhost)
                     : "no longer planned";
    return item->name ? LQ_OK : LQ_NOMEM;
}

/* With definitions: a case for each object with findings, or one in all. */
static void add_objects(struct diff_cases *builder, size_t next)
{
    const struct lq_diff *const diff = &builder->about->diff;
    struct lq_case *item = NULL;

    for (; next < diff->findings.count; ++next) {
        const struct lq_finding *const finding = lq_diff_at(diff, next);
        const char *const name = subject_of(finding, builder->arena);

        if (!item || !lq_str_equal(item->name, name)) {
            item = &builder->cases[builder->count++];
            item->name = name;
            item->rows = &builder->rows[next];
            item->file = finding->place ? finding->place->file : NULL;
            item->line = finding->place ? finding->place->line : 0;
        }
        ++item->count;
    }
    if (!item) {
        builder->cases[builder->count++].name = "definitions";
    }
}

/* A case for each record with findings. */
static void add_records(struct diff_cases *builder)
{
    const struct lq_array *const list = &builder->about->records;
    const struct lq_record_finding *const findings = list->items;
    struct lq_row *row = builder->rows + builder->about->diff.findings.count;

    for (size_t i = 0; i < list->count; ++i, ++row) {
        const struct lq_record *const record = findings[i].record;

        if (i == 0 || findings[i - 1].record != record) {
            builder->cases[builder->count++] = (struct lq_case){
                lq_record_label(record, builder->arena), record->place.file,
                record->place.line, row, 0};
        }
        ++builder->cases[builder->count - 1].count;
        row->code = findings[i].code;
        row->title = title_of(row->code, builder->arena);
        row->text = lq_format(builder->arena, "%s\n%s", findings[i].text,
                              lq_record_advice(&findings[i]));
        judge(findings[i].kind, builder->fail_on, row);
    }
}

static enum lq_status build(struct diff_cases *builder)
{
    const struct lq_topology *const plan = builder->about->plan;
    const size_t count = builder->about->diff.findings.count;
    const size_t all = count + builder->about->records.count;
    enum lq_status status = LQ_OK;
    size_t next = 0;

    builder->rows = lq_alloc_array(builder->arena, all, sizeof(*builder->rows));
    builder->cases = lq_alloc_array(
        builder->arena, plan->logical_count + 2 + (plan->entries ? all : 0),
        sizeof(*builder->cases));
    if (!builder->rows || !builder->cases) {
        return LQ_NOMEM;
    }
    for (size_t i = 0; i < count && status == LQ_OK; ++i) {
        status = build_row(builder, i);
    }
    for (size_t i = 0; i < plan->logical_count && status == LQ_OK; ++i) {
        add_logical(builder, &plan->logicals[i], &next);
    }
    if (status == LQ_OK && plan->entries) {
        add_objects(builder, next);
        add_records(builder);
        return LQ_OK;
    }
    if (status == LQ_OK) {
        status = add_rest(builder, &next);
    }
    if (status == LQ_OK && (builder->about->has_policies || next < count)) {
        begin_case(builder, NULL, true, &next)->name = "policies";
    }
    return status;
}

static enum lq_status render(
    const struct lq_diff_document *about, const struct lilyq_diff_style *style,
    struct lq_arena *arena, const struct lilyq_sink *sink,
    enum lq_status (*write)(const struct lq_suite *, const struct lilyq_sink *))
{
    struct diff_cases builder = {
        .about = about, .fail_on = style->fail_on, .arena = arena};
    struct lq_suite suite = {"lilyq diff", "lilyq.diff", NULL, 0};

    if (build(&builder) != LQ_OK) {
        return LQ_NOMEM;
    }
    suite.cases = builder.cases;
    suite.count = builder.count;
    return write(&suite, sink);
}

enum lq_status lq_diff_junit_render(const struct lq_diff_document *about,
                                    const struct lilyq_diff_style *style,
                                    struct lq_arena *arena,
                                    const struct lilyq_sink *sink)
{
    return render(about, style, arena, sink, lq_junit_render);
}

enum lq_status lq_diff_github_render(const struct lq_diff_document *about,
                                     const struct lilyq_diff_style *style,
                                     struct lq_arena *arena,
                                     const struct lilyq_sink *sink)
{
    return render(about, style, arena, sink, lq_github_render);
}
