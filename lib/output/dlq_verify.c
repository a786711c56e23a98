#include "core/json/write.h"
#include "output/dlq.h"

static const struct {
    const char *word;
    const char *text;
} kinds[] = {
    [LQ_FLAW_BEHEADED] = {"beheaded", "lines before it were removed"},
    [LQ_FLAW_CHANGED] = {"changed",
                         "it was changed, or lines after it were removed"},
    [LQ_FLAW_INSERTED] = {"inserted", "it was not added by lilyq"},
    [LQ_FLAW_TORN] = {"torn", "it is cut short: the run died while writing it"},
};

static enum lq_status write_text(const struct lq_verdict *verdict,
                                 const struct lilyq_sink *sink)
{
    struct lq_writer writer;

    lq_writer_init(&writer, sink);
    for (size_t i = 0; i < verdict->flaws.count; ++i) {
        const struct lq_flaw *const flaw = lq_flaw_at(verdict, i);

        lq_write_texts(&writer, verdict->audit.file, ":", NULL);
        lq_write_number(&writer, flaw->first);
        if (flaw->last > flaw->first) {
            lq_write_text(&writer, "-");
            lq_write_number(&writer, flaw->last);
        }
        lq_write_texts(&writer, ": ", kinds[flaw->kind].text, "\n", NULL);
    }
    if (verdict->audit.last_hash) {
        lq_write_texts(&writer,
                       "hash of the last line: ", verdict->audit.last_hash,
                       "\n", NULL);
    }
    return lq_writer_end(&writer);
}

enum lq_status lq_verdict_render(const struct lq_verdict *verdict,
                                 enum lilyq_dlq_verify_format format,
                                 const struct lilyq_sink *sink)
{
    struct lq_json json;

    if (format == LILYQ_DLQ_VERIFY_TEXT) {
        return write_text(verdict, sink);
    }
    lq_json_begin_format(&json, sink, "lilyq-dlq-verify");
    lq_json_text(&json, "file", verdict->audit.file);
    lq_json_count(&json, "lines", verdict->audit.lines);
    lq_json_text(&json, "last_hash", verdict->audit.last_hash);
    lq_json_count_or_null(&json, "known_line", verdict->audit.known_line);
    lq_json_lines_begin(&json, "flaws");
    for (size_t i = 0; i < verdict->flaws.count; ++i) {
        const struct lq_flaw *const flaw = lq_flaw_at(verdict, i);

        lq_json_object_begin(&json, NULL);
        lq_json_text(&json, "kind", kinds[flaw->kind].word);
        lq_json_count(&json, "first_line", flaw->first);
        lq_json_count(&json, "last_line", flaw->last);
        lq_json_object_end(&json);
    }
    lq_json_lines_end(&json);
    return lq_json_end(&json);
}
