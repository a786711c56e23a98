#include "base/text.h"
#include "live/live.h"
#include "render/diff.h"
#include "render/text.h"
#include "json/write.h"

#include <stdlib.h>
#include <string.h>

struct diff_document {
    struct lq_json json;
    struct lq_arena *arena;
};

/* A broker's texts have U+0000 as two bytes, which are not UTF-8. NULL: null.
 */
static void write_text(struct diff_document *document, const char *key,
                       const char *text)
{
    lq_json_text_or_null(&document->json, key,
                         text && !lq_utf8_valid(text, strlen(text))
                             ? lq_shown(document->arena, text)
                             : text);
}

static void write_source(struct diff_document *document,
                         const struct lq_diff_document *about)
{
    static const char *const kinds[] = {
        [LILYQ_SOURCE_MANAGEMENT] = "management",
        [LILYQ_SOURCE_AMQP] = "amqp",
        [LILYQ_SOURCE_EARLIER] = "plan",
        [LILYQ_SOURCE_DEFINITIONS] = "definitions"};
    struct lq_json *const json = &document->json;

    lq_json_object_begin(json, "source");
    lq_json_text(json, "kind", kinds[about->kind]);
    write_text(document, "name", about->source);
    write_text(document, "vhost", about->vhost);
    write_text(document, "broker_version", about->version);
    lq_json_object_end(json);
}

/* Integers and booleans are JSON's own, other values are texts. */
static void write_value(struct diff_document *document, const char *key,
                        const struct lq_side_value *value)
{
    struct lq_json *const json = &document->json;

    if (!value->text) {
        lq_json_null(json, key);
        return;
    }
    lq_json_object_begin(json, key);
    lq_json_text(json, "type", value->type);
    if (lq_str_equal(value->type, "integer")) {
        lq_json_integer(json, "value", strtoll(value->text, NULL, 10));
    } else if (lq_str_equal(value->type, "boolean")) {
        lq_json_bool(json, "value", lq_str_equal(value->text, "true"));
    } else {
        write_text(document, "value", value->text);
    }
    lq_json_object_end(json);
}

static void write_resource(struct diff_document *document,
                           const struct lq_finding *finding)
{
    const struct lq_binding *const binding = finding->binding;

    lq_json_text(&document->json, "resource",
                 finding->resource == LQ_VHOST
                     ? "vhost"
                     : lq_resource_word(finding->resource));
    if (!binding) {
        write_text(document, "name", finding->name);
        return;
    }
    write_text(document, "source", binding->source);
    write_text(document, "destination", binding->destination);
    lq_json_text(&document->json, "destination_type",
                 finding->to_exchange ? "exchange" : "queue");
    write_text(document, "routing_key", binding->routing_key);
    if (binding->argument_count > 0 && !finding->field) {
        lq_json_arguments(&document->json, "arguments", binding->arguments,
                          binding->argument_count);
    }
}

/* The logical queue, and its place in the input. */
static void write_owner(struct diff_document *document,
                        const struct lq_finding *finding)
{
    struct lq_json *const json = &document->json;
    const struct lq_place *const place = lq_finding_place(finding);

    if (finding->logical) {
        write_text(document, "logical_queue", finding->logical->entry->name);
        lq_json_text(json, "role",
                     finding->resource == LQ_EXCHANGE
                         ? lq_exchange_role_word(finding->role)
                         : lq_queue_role_word(finding->role));
    } else {
        lq_json_null(json, "logical_queue");
    }
    if (place->file) {
        write_text(document, "file", place->file);
    }
    if (place->line || (place->file && !place->path)) {
        lq_json_count(json, "line", place->line);
    }
    if (place->path) {
        write_text(document, "path", place->path);
    }
}

/* A priority that is not a whole number is a text. */
static void write_policy(struct diff_document *document,
                         const struct lq_finding *finding)
{
    struct lq_json *const json = &document->json;
    const struct lq_live_policy *const policy = finding->policy;
    const bool whole = policy->priority > -1e15 && policy->priority < 1e15 &&
                       policy->priority == (double)(int64_t)policy->priority;

    lq_json_object_begin(json, "policy");
    write_text(document, "name", policy->name);
    lq_json_bool(json, "operator", finding->by_operator);
    write_text(document, "pattern", policy->pattern);
    if (whole) {
        lq_json_integer(json, "priority", (int64_t)policy->priority);
    } else {
        write_text(document, "priority",
                   lq_format(document->arena, "%.17g", policy->priority));
    }
    lq_json_object_end(json);
}

static void write_finding(struct diff_document *document,
                          const struct lq_finding *finding)
{
    struct lq_json *const json = &document->json;

    lq_json_object_begin(json, NULL);
    lq_json_text(json, "kind",
                 lq_finding_kind_name(lq_finding_kind(finding->code)));
    lq_json_text(json, "code", lq_finding_code(finding->code));
    if (finding->vhost) {
        write_text(document, "vhost", finding->vhost);
    }
    write_resource(document, finding);
    write_owner(document, finding);
    if (finding->field) {
        write_text(document, "field", finding->field);
        write_value(document, "planned", &finding->planned);
        write_value(document, "actual", &finding->actual);
    }
    if (finding->queue) {
        write_text(document, finding->to_exchange ? "exchange" : "queue",
                   finding->queue);
        lq_json_count(json, finding->to_exchange ? "exchanges" : "queues",
                      finding->queue_count);
    }
    if (finding->policy) {
        write_policy(document, finding);
    }
    if (finding->counted) {
        lq_json_count(json, "messages", finding->messages);
        lq_json_count(json, "consumers", finding->consumers);
    }
    if (finding->accepted) {
        write_text(document, "reason", finding->accepted);
    }
    lq_json_bool(json, "in_place", lq_finding_in_place(finding->code));
    lq_json_text(json, "advice", lq_finding_advice(finding));
    lq_json_object_end(json);
}

static void write_findings(struct diff_document *document, const char *key,
                           const struct lq_array *list)
{
    const struct lq_finding *const findings = list->items;

    lq_json_lines_begin(&document->json, key);
    for (size_t i = 0; i < list->count; ++i) {
        write_finding(document, &findings[i]);
    }
    lq_json_lines_end(&document->json);
}

static void write_records(struct diff_document *document,
                          const struct lq_array *list)
{
    const struct lq_record_finding *const findings = list->items;

    lq_json_lines_begin(&document->json, "records");
    for (size_t i = 0; i < list->count; ++i) {
        lq_json_value(
            &document->json, NULL,
            json_incref(lq_record_finding_json(&findings[i], document->arena)));
    }
    lq_json_lines_end(&document->json);
}

enum lq_status lq_diff_json_render(const struct lq_diff_document *about,
                                   const struct lilyq_diff_style *style,
                                   struct lq_arena *arena,
                                   const struct lilyq_sink *sink)
{
    struct diff_document document = {.arena = arena};
    struct lq_json *const json = &document.json;
    bool drift = false;

    lq_json_begin_format(json, sink, "lilyq-diff");
    lq_json_text(json, "topology_version", "v2");
    write_source(&document, about);
    lq_json_bool(json, "policies", about->has_policies);
    lq_json_array_begin(json, "fail_on");
    for (enum lilyq_finding kind = 0; kind < LILYQ_FINDING_COUNT; ++kind) {
        if (style->fail_on & 1U << kind) {
            lq_json_text(json, NULL, lq_finding_kind_name(kind));
            drift |= about->diff.counts[kind] > 0;
        }
    }
    lq_json_array_end(json);
    lq_json_bool(json, "drift", drift);
    lq_json_object_begin(json, "summary");
    for (unsigned i = 0; i < LILYQ_FINDING_COUNT; ++i) {
        lq_json_count(json, lq_finding_kind_name((enum lilyq_finding)i),
                      about->diff.counts[i]);
    }
    lq_json_object_end(json);
    write_findings(&document, "findings", &about->diff.findings);
    if (about->accepted.count > 0) {
        write_findings(&document, "accepted", &about->accepted);
    }
    if (about->neighbours.findings.count > 0) {
        write_findings(&document, "neighbours", &about->neighbours.findings);
    }
    if (about->records.count > 0) {
        write_records(&document, &about->records);
    }
    return lq_json_end(json);
}
