#include "output/rehearse.h"

#include "core/base/text.h"
#include "core/json/write.h"
#include "output/diff.h"
#include "output/suite.h"
#include "output/text.h"

#include <inttypes.h>

static const char *const kinds[] = {[LQ_PROOF_MAIN] = "main",
                                    [LQ_PROOF_BUCKET] = "retry_bucket",
                                    [LQ_PROOF_DEAD_LETTERS] = "dead_letter"};

/* "queue 'a': message-ttl is 500, plan says 1000" */
static const char *cause_at(const struct lq_proof *proof, size_t index,
                            struct lq_arena *arena)
{
    const struct lq_finding *const finding =
        lq_array_pointer(&proof->causes, index);

    return lq_joined(arena, lq_finding_subject(finding, arena), ": ",
                     lq_finding_detail(finding, arena));
}

/* "retry after 1000 ms" */
static const char *title_of(const struct lq_proof *proof,
                            struct lq_arena *arena)
{
    switch (proof->kind) {
    case LQ_PROOF_MAIN:
        return "main queue";
    case LQ_PROOF_BUCKET:
        break;
    case LQ_PROOF_DEAD_LETTERS:
        return "dead letters";
    }
    return lq_format(arena, "retry after %" PRIu64 " ms",
                     proof->bucket->delay_millis);
}

/* Writes the proofs of an entry from the first on; returns their number. */
static size_t write_entry(struct lq_writer *writer,
                          const struct lq_rehearsal *about, size_t first,
                          struct lq_arena *arena)
{
    const struct lq_proof *const proofs = about->proofs + first;
    const size_t count = proofs->logical->bucket_count + 2;
    size_t failed = 0;

    for (size_t i = 0; i < count; ++i) {
        failed += lq_proof_failed(&proofs[i]);
    }
    lq_write_between(writer, failed > 0 ? "FAIL  " : "ok    ",
                     proofs->logical->entry->name, ": ");
    lq_write_texts(
        writer,
        failed > 0 ? lq_format(arena, "%zu of %zu cases failed", failed, count)
                   : lq_counted(arena, count, "case"),
        "\n", NULL);
    for (size_t i = 0; i < count; ++i) {
        const struct lq_proof *const proof = &proofs[i];

        for (size_t k = 0; k < proof->faults.count; ++k) {
            lq_write_texts(writer, "    ", title_of(proof, arena), ": ",
                           lq_array_pointer(&proof->faults, k), "\n", NULL);
        }
        for (size_t k = 0; k < proof->causes.count; ++k) {
            lq_write_texts(writer, "      cause: ", cause_at(proof, k, arena),
                           "\n", NULL);
        }
    }
    return count;
}

enum lq_status lq_rehearsal_text_render(const struct lq_rehearsal *about,
                                        struct lq_arena *arena,
                                        const struct lilyq_sink *sink)
{
    struct lq_writer writer;

    lq_writer_init(&writer, sink);
    for (size_t i = 0; i < about->count;) {
        i += write_entry(&writer, about, i, arena);
    }
    lq_writer_fail(&writer, lq_arena_status(arena, LQ_OK));
    return lq_writer_end(&writer);
}

enum lq_status lq_rehearsal_json_render(const struct lq_rehearsal *about,
                                        struct lq_arena *arena,
                                        const struct lilyq_sink *sink)
{
    struct lq_json json;

    lq_json_begin_format(&json, sink, "lilyq-rehearsal");
    lq_json_text(&json, "broker", about->broker);
    lq_json_text(&json, "broker_version", about->version);
    lq_json_text(&json, "policies_from", about->scenery.live->source);
    lq_json_number(&json, "scale",
                   lq_format(arena, "%g", about->scenery.scale));
    lq_json_count(&json, "millis", about->millis);
    lq_json_count(&json, "failed", about->failed);
    lq_json_lines_begin(&json, "cases");
    for (size_t i = 0; i < about->count; ++i) {
        const struct lq_proof *const proof = &about->proofs[i];

        lq_json_object_begin(&json, NULL);
        lq_json_text(&json, "logical_queue", proof->logical->entry->name);
        lq_json_text(&json, "role", kinds[proof->kind]);
        if (proof->bucket) {
            lq_json_count(&json, "delay_millis", proof->bucket->delay_millis);
            lq_json_count(&json, "rehearsed_millis", proof->ttl_millis);
        }
        if (proof->returned) {
            lq_json_count(&json, "took_millis", proof->took_millis);
        }
        lq_json_bool(&json, "passed", !lq_proof_failed(proof));
        lq_json_texts(&json, "faults", proof->faults);
        lq_json_array_begin(&json, "causes");
        for (size_t k = 0; k < proof->causes.count; ++k) {
            lq_json_text(&json, NULL, cause_at(proof, k, arena));
        }
        lq_json_array_end(&json);
        lq_json_object_end(&json);
    }
    lq_json_lines_end(&json);
    return lq_arena_status(arena, lq_json_end(&json));
}

/* What failed, and then what explains it, a line each. */
static const char *failure_text(const struct lq_proof *proof,
                                struct lq_arena *arena)
{
    const char *text = "";

    for (size_t i = 0; i < proof->faults.count; ++i) {
        text =
            lq_joined(arena, text, "\n", lq_array_pointer(&proof->faults, i));
    }
    for (size_t i = 0; i < proof->causes.count; ++i) {
        text =
            lq_format(arena, "%s\ncause: %s", text, cause_at(proof, i, arena));
    }
    return text;
}

enum lq_status lq_rehearsal_junit_render(const struct lq_rehearsal *about,
                                         struct lq_arena *arena,
                                         const struct lilyq_sink *sink)
{
    struct lq_case *const cases =
        lq_alloc_array(arena, about->count, sizeof(*cases));
    struct lq_row *const rows =
        lq_alloc_array(arena, about->count, sizeof(*rows));
    const struct lq_suite suite = {"lilyq rehearse", "lilyq.rehearse", cases,
                                   about->count};

    for (size_t i = 0; cases && rows && i < about->count; ++i) {
        const struct lq_proof *const proof = &about->proofs[i];
        const struct lq_entry *const entry = proof->logical->entry;

        rows[i] = (struct lq_row){.level = LQ_ROW_ERROR,
                                  .result = LQ_ROW_FAILS,
                                  .code = "rehearsal-failed",
                                  .title = title_of(proof, arena),
                                  .text = failure_text(proof, arena)};
        cases[i] = (struct lq_case){
            .name = lq_format(arena, "%s: %s", entry->name, rows[i].title),
            .file = entry->place.file,
            .line = entry->place.line,
            .rows = &rows[i],
            .count = lq_proof_failed(proof)};
    }
    return arena->failed ? LQ_NOMEM : lq_junit_render(&suite, sink);
}
