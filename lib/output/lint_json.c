#include "core/json/write.h"
#include "core/model/entry.h"
#include "lilyq.h"
#include "output/lint.h"

#include <string.h>

static void write_version(struct lq_json *json, const char *key,
                          struct lq_version version)
{
    lq_json_value(json, key,
                  version.known
                      ? json_sprintf("%u.%u", version.major, version.minor)
                      : json_null());
}

enum lq_status lq_lint_json_render(const struct lq_lint_report *report,
                                   const struct lilyq_sink *sink)
{
    struct lq_json json;

    lq_json_begin_format(&json, sink, "lilyq-lint");
    write_version(&json, "broker_version", report->version);
    lq_json_object_begin(&json, "summary");
    lq_json_count(&json, "errors", report->counts[LILYQ_SEVERITY_ERROR]);
    lq_json_count(&json, "warnings", report->counts[LILYQ_SEVERITY_WARNING]);
    lq_json_count(&json, "notes", report->counts[LILYQ_SEVERITY_NOTE]);
    lq_json_count(&json, "ignored", report->ignored);
    lq_json_object_end(&json);
    lq_json_lines_begin(&json, "findings");
    for (size_t i = 0; i < report->findings.count; ++i) {
        const struct lq_lint_finding *const finding = lq_lint_at(report, i);
        const struct lq_lint_rule *const rule = lq_lint_rule(finding->code);

        lq_json_object_begin(&json, NULL);
        lq_json_text(&json, "code", rule->code);
        lq_json_text(&json, "slug", rule->slug);
        lq_json_text(&json, "severity",
                     lq_lint_severity_word(finding->severity));
        if (finding->vhost) {
            lq_json_text(&json, "vhost", finding->vhost);
        }
        lq_json_text(&json, "queue", finding->group);
        lq_json_text(&json, "key",
                     finding->field < LQ_FIELD_COUNT
                         ? lq_field_name(finding->field)
                         : NULL);
        lq_json_text(&json, "file", finding->place.file);
        lq_json_count_or_null(&json, "line", finding->place.line);
        lq_json_count_or_null(&json, "column", finding->place.column);
        lq_json_text(&json, "path", finding->place.path);
        lq_json_text(&json, "text", finding->text);
        lq_json_text(&json, "advice", finding->advice);
        write_version(&json, "since", lq_lint_rule_range(rule).since);
        write_version(&json, "before", lq_lint_rule_range(rule).before);
        lq_json_text(&json, "ignored", finding->reason);
        lq_json_object_end(&json);
    }
    lq_json_lines_end(&json);
    return lq_json_end(&json);
}

#define SCHEMA                                                                 \
    "https://docs.oasis-open.org/sarif/sarif/v2.1.0/errata01/os/schemas/"      \
    "sarif-schema-2.1.0.json"

/* The name of a file as a URI, with all special bytes escaped. */
static const char *uri_of(const char *file, struct lq_arena *arena)
{
    static const char plain[] =
        "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789-._~/";
    struct lq_buffer uri = {.arena = arena};

    lq_buffer_add(&uri, *file == '/' ? "file://" : "");
    for (; *file; ++file) {
        if (strchr(plain, *file)) {
            lq_buffer_add_bytes(&uri, file, 1);
        } else {
            lq_buffer_add(&uri,
                          lq_format(arena, "%%%02X", (unsigned char)*file));
        }
    }
    return lq_buffer_text(&uri);
}

/* A text with its braces doubled, since single braces mark a placeholder. */
static const char *message_of(const char *text, struct lq_arena *arena)
{
    struct lq_buffer message = {.arena = arena};

    if (!strpbrk(text, "{}")) {
        return text;
    }
    for (; *text; ++text) {
        lq_buffer_add_bytes(&message, text, 1);
        if (*text == '{' || *text == '}') {
            lq_buffer_add_bytes(&message, text, 1);
        }
    }
    return lq_buffer_text(&message);
}

/* Returns the new list of locations of a result; NULL when out of memory. */
static json_t *pack_locations(const char *group, const struct lq_place *place,
                              struct lq_arena *arena)
{
    json_t *physical = json_pack("{s{ss}}", "artifactLocation", "uri",
                                 uri_of(place->file, arena));
    json_t *location = NULL;

    if (place->line > 0) {
        physical = lq_json_with(
            physical, "region",
            json_pack("{sI}", "startLine", (json_int_t)place->line));
    }
    location = json_pack("{so}", "physicalLocation", physical);
    if (group) {
        json_t *logical = json_pack("{so}", "name", lq_json_string(group));

        if (place->path) {
            logical = lq_json_with(logical, "fullyQualifiedName",
                                   lq_json_string(place->path));
        }
        location = lq_json_with(location, "logicalLocations",
                                json_pack("[o]", logical));
    }
    return json_pack("[o]", location);
}

static void write_result(struct lq_json *json,
                         const struct lq_lint_report *report,
                         const struct lq_lint_finding *finding,
                         struct lq_arena *arena)
{
    const struct lq_lint_rule *const rule = lq_lint_rule(finding->code);
    /* code scanning refuses a log with a result that has no place */
    const struct lq_place place = finding->place.file
                                      ? finding->place
                                      : (struct lq_place){.file = report->file};

    lq_json_object_begin(json, NULL);
    lq_json_text(json, "ruleId", rule->code);
    lq_json_count(json, "ruleIndex", finding->code);
    lq_json_text(json, "level", lq_lint_severity_word(finding->severity));
    lq_json_object_begin(json, "message");
    lq_json_text(json, "text",
                 message_of(lq_lint_advised(report, finding, arena), arena));
    lq_json_object_end(json);
    if (place.file) {
        lq_json_value(json, "locations",
                      pack_locations(finding->group, &place, arena));
    }
    if (finding->reason) {
        lq_json_value(json, "suppressions",
                      json_pack("[{ss so}]", "kind",
                                report->graph ? "external" : "inSource",
                                "justification",
                                lq_json_string(finding->reason)));
    }
    lq_json_object_end(json);
}

/* Writes a log up to its first rule. */
static void begin_log(struct lq_json *json, const struct lilyq_sink *sink)
{
    lq_json_begin(json, sink);
    lq_json_text(json, "$schema", SCHEMA);
    lq_json_text(json, "version", "2.1.0");
    lq_json_array_begin(json, "runs");
    lq_json_object_begin(json, NULL);
    lq_json_object_begin(json, "tool");
    lq_json_object_begin(json, "driver");
    lq_json_text(json, "name", "lilyq");
    lq_json_text(json, "version", LILYQ_VERSION);
    lq_json_array_begin(json, "rules");
}

static void begin_results(struct lq_json *json)
{
    lq_json_array_end(json);
    lq_json_object_end(json);
    lq_json_object_end(json);
    lq_json_array_begin(json, "results");
}

static enum lq_status end_log(struct lq_json *json)
{
    lq_json_array_end(json);
    lq_json_object_end(json);
    lq_json_array_end(json);
    return lq_json_end(json);
}

enum lq_status lq_lint_sarif_render(const struct lq_lint_report *report,
                                    struct lq_arena *arena,
                                    const struct lilyq_sink *sink)
{
    struct lq_json json;

    begin_log(&json, sink);
    for (unsigned code = 0; code < LQ_LINT_CODE_COUNT; ++code) {
        const struct lq_lint_rule *const rule = lq_lint_rule(code);

        lq_json_value(&json, NULL,
                      json_pack("{ss ss s{ss} s{ss} s{ss}}", "id", rule->code,
                                "name", rule->slug, "shortDescription", "text",
                                message_of(rule->happens, arena), "help",
                                "text", message_of(rule->advice, arena),
                                "defaultConfiguration", "level",
                                lq_lint_severity_word(rule->severity)));
    }
    begin_results(&json);
    for (size_t i = 0; i < report->findings.count; ++i) {
        write_result(&json, report, lq_lint_at(report, i), arena);
    }
    return end_log(&json);
}

enum lq_status lq_errors_sarif_render(const struct lq_suite *errors,
                                      struct lq_arena *arena,
                                      const struct lilyq_sink *sink)
{
    struct lq_json json;

    begin_log(&json, sink);
    lq_json_value(&json, NULL,
                  json_pack("{ss s{ss}}", "id", LQ_INVALID_INPUT,
                            "shortDescription", "text",
                            "a file is invalid or cannot be read"));
    begin_results(&json);
    for (size_t i = 0; i < errors->count; ++i) {
        const struct lq_case *const item = &errors->cases[i];
        /* every result needs a place: see write_result() */
        const struct lq_place place = {.file = item->file ? item->file : ".",
                                       .line = item->line};

        for (size_t row = 0; row < item->count; ++row) {
            lq_json_value(
                &json, NULL,
                json_pack(
                    "{ss si ss s{so} so}", "ruleId", LQ_INVALID_INPUT,
                    "ruleIndex", 0, "level", "error", "message", "text",
                    lq_json_string(message_of(item->rows[row].text, arena)),
                    "locations", pack_locations(NULL, &place, arena)));
        }
    }
    return end_log(&json);
}
