#include "render/apply.h"

#include "base/text.h"
#include "base/writer.h"
#include "records/records.h"
#include "render/plan.h"
#include "render/text.h"
#include "json/write.h"

#include <stdbool.h>
#include <stdio.h>
#include <string.h>

/* How many resources of one kind came to each result. */
struct tally {
    size_t of[LQ_RESULT_COUNT]; /* by enum lq_result */
};

struct tallies {
    struct tally exchanges;
    struct tally queues;
    struct tally bindings;
    struct tally policies;
    struct tally records;
    bool has_policies;
    size_t external_unverified; /* bindings */
};

/* The order in which results appear: first what is well. */
static const enum lq_result order[LQ_RESULT_COUNT] = {
    LQ_CREATED,  LQ_UPDATED, LQ_EXISTING,  LQ_ENSURED,
    LQ_DECLARED, LQ_PENDING, LQ_VERIFIED,  LQ_UNVERIFIED,
    LQ_CONFLICT, LQ_FAILED,  LQ_UNCERTAIN, LQ_NOT_DONE};

static void count_up(const struct lq_outcome *outcomes, size_t count,
                     struct tally *tally)
{
    for (size_t i = 0; i < count; ++i) {
        ++tally->of[outcomes[i].result];
    }
}

static size_t count_external_unverified(const struct lq_topology *topology,
                                        const struct lq_outcome *outcomes)
{
    size_t count = 0;

    for (size_t i = 0; i < topology->binding_count; ++i) {
        count += outcomes[i].result == LQ_UNVERIFIED &&
                 topology->bindings[i].ownership == LQ_EXTERNAL;
    }
    return count;
}

static void count_all(const struct lq_topology *topology,
                      const struct lq_apply_report *report, struct tallies *out)
{
    *out = (struct tallies){.has_policies = false};
    for (size_t i = 0; i < lq_apply_part_count(report);
         ++i, topology = topology->next) {
        const struct lq_apply_report *const part = lq_apply_part(report, i);

        count_up(part->exchanges, topology->exchange_count, &out->exchanges);
        count_up(part->queues, topology->queue_count, &out->queues);
        count_up(part->bindings, topology->binding_count, &out->bindings);
        count_up(part->policy_outcomes,
                 part->policies ? part->policies->count : 0, &out->policies);
        out->has_policies |= part->policies != NULL;
        out->external_unverified +=
            count_external_unverified(topology, part->bindings);
    }
    count_up(report->record_outcomes, report->record_count, &out->records);
}

/* Of one resource. */
static const char *result_word(enum lq_result result)
{
    static const char *const words[LQ_RESULT_COUNT] = {
        [LQ_NOT_DONE] = "not_done",   [LQ_CREATED] = "created",
        [LQ_EXISTING] = "existing",   [LQ_ENSURED] = "ensured",
        [LQ_DECLARED] = "declared",   [LQ_PENDING] = "pending",
        [LQ_VERIFIED] = "verified",   [LQ_UNVERIFIED] = "unverified",
        [LQ_CONFLICT] = "conflict",   [LQ_FAILED] = "failed",
        [LQ_UNCERTAIN] = "uncertain", [LQ_UPDATED] = "updated"};

    return words[result];
}

/* Of a count. */
static const char *count_word(enum lq_result result)
{
    return result == LQ_CONFLICT ? "conflicts" : result_word(result);
}

struct apply_printer {
    bool lists_conflicts;
    struct lq_writer writer;
    const struct lq_apply_report *report;
    bool whole; /* name what was not done, and describe new queues */
    struct tallies tallies;
    const char *vhost; /* that lines name; or NULL */
};

/* Whether a run like this is about such results. */
static bool is_expected(enum lilyq_apply_mode mode, enum lq_result result)
{
    switch (mode) {
    case LILYQ_PREFLIGHT:
        return result == LQ_CREATED || result == LQ_EXISTING;
    case LILYQ_NO_PREFLIGHT:
        return result == LQ_DECLARED;
    case LILYQ_DRY_RUN:
        break;
    }
    return result == LQ_PENDING || result == LQ_EXISTING;
}

/* What is expected always has a column, other results where they occur. */
static bool has_column(const struct apply_printer *printer,
                       enum lq_result result)
{
    const struct tallies *const tallies = &printer->tallies;

    return is_expected(printer->report->mode, result) ||
           tallies->exchanges.of[result] || tallies->queues.of[result] ||
           tallies->bindings.of[result] || tallies->policies.of[result] ||
           tallies->records.of[result];
}

static const char *heading(enum lq_result result)
{
    return result == LQ_NOT_DONE ? "not done" : count_word(result);
}

/* The start of a line about one resource. */
static const char *word_of(enum lq_result result)
{
    switch (result) {
    case LQ_PENDING:
        return "+ ";
    case LQ_CONFLICT:
        return "conflict: ";
    case LQ_FAILED:
        return "failed: ";
    case LQ_UNCERTAIN:
        return "uncertain: ";
    case LQ_NOT_DONE:
    case LQ_CREATED:
    case LQ_EXISTING:
    case LQ_ENSURED:
    case LQ_DECLARED:
    case LQ_VERIFIED:
    case LQ_UNVERIFIED:
    case LQ_UPDATED:
        break;
    }
    return "not done: ";
}

static void write_headings(struct apply_printer *printer)
{
    lq_write_text(&printer->writer, "         ");
    for (size_t i = 0; i < LQ_RESULT_COUNT; ++i) {
        if (has_column(printer, order[i])) {
            lq_write_texts(&printer->writer, "  ", heading(order[i]), NULL);
        }
    }
    lq_write_text(&printer->writer, "\n");
}

static void write_row(struct apply_printer *printer, const char *kind,
                      const struct tally *tally)
{
    lq_write_text(&printer->writer, kind);
    for (size_t i = 0; i < LQ_RESULT_COUNT; ++i) {
        const enum lq_result result = order[i];
        char cell[32];

        if (has_column(printer, result)) {
            (void)snprintf(cell, sizeof(cell), "  %*zu",
                           (int)strlen(heading(result)), tally->of[result]);
            lq_write_text(&printer->writer, cell);
        }
    }
    lq_write_text(&printer->writer, "\n");
}

/* If nothing was written, it is clear that nothing else was done. */
static bool is_listed(const struct apply_printer *printer,
                      enum lq_result result)
{
    return (result == LQ_CONFLICT && printer->lists_conflicts) ||
           result == LQ_FAILED || result == LQ_UNCERTAIN ||
           result == LQ_PENDING ||
           (result == LQ_NOT_DONE && printer->whole &&
            printer->report->ending == LILYQ_ENDED_PARTLY);
}

static void write_reason(struct apply_printer *printer,
                         const struct lq_outcome *outcome)
{
    if (outcome->text) {
        lq_write_text(&printer->writer, ": ");
        lq_write_shown(&printer->writer, outcome->text);
    }
    lq_write_text(&printer->writer, "\n");
}

static void begin_line(struct apply_printer *printer, enum lq_result result)
{
    lq_write_text(&printer->writer, word_of(result));
    if (printer->vhost) {
        lq_write_text(&printer->writer, "vhost '");
        lq_write_shown(&printer->writer, printer->vhost);
        lq_write_text(&printer->writer, "': ");
    }
}

/* `queue` is the planned one of that name; NULL: it is something else. */
static void write_named(struct apply_printer *printer,
                        const struct lq_outcome *outcome, const char *kind,
                        const char *name, const struct lq_queue *queue)
{
    if (is_listed(printer, outcome->result)) {
        begin_line(printer, outcome->result);
        lq_write_texts(&printer->writer, kind, " '", NULL);
        lq_write_shown(&printer->writer, name);
        lq_write_text(&printer->writer, "'");
        if (queue && printer->whole && outcome->result == LQ_PENDING) {
            lq_write_text(&printer->writer, ": ");
            lq_write_declaration(&printer->writer, queue);
        }
        write_reason(printer, outcome);
    }
}

static void write_binding(struct apply_printer *printer,
                          const struct lq_outcome *outcome,
                          const struct lq_binding *binding)
{
    struct lq_writer *const writer = &printer->writer;

    if (is_listed(printer, outcome->result)) {
        begin_line(printer, outcome->result);
        lq_write_text(writer, "binding from exchange '");
        lq_write_shown(writer, binding->source);
        lq_write_text(writer, binding->to_exchange ? "' to exchange '"
                                                   : "' to queue '");
        lq_write_shown(writer, binding->destination);
        lq_write_text(writer, "' with key '");
        lq_write_shown(writer, binding->routing_key);
        lq_write_text(writer, "'");
        write_reason(printer, outcome);
    }
}

static void write_resources(struct apply_printer *printer,
                            const struct lq_topology *topology,
                            const struct lq_apply_report *report)
{
    printer->vhost = topology->listed ? topology->vhost : NULL;
    for (size_t i = 0; report->policies && i < report->policies->count; ++i) {
        write_named(printer, &report->policy_outcomes[i], "policy",
                    report->policies->list[i].name, NULL);
    }
    for (size_t i = 0; i < topology->exchange_count; ++i) {
        write_named(printer, &report->exchanges[i], "exchange",
                    topology->exchanges[i].name, NULL);
    }
    for (size_t i = 0; i < topology->queue_count; ++i) {
        write_named(printer, &report->queues[i], "queue",
                    topology->queues[i].name, &topology->queues[i]);
    }
    for (size_t i = 0; i < topology->binding_count; ++i) {
        write_binding(printer, &report->bindings[i], &topology->bindings[i]);
    }
}

static void list_records(struct apply_printer *printer)
{
    const struct lq_apply_report *const report = printer->report;
    struct lq_arena arena;

    lq_arena_init(&arena);
    for (size_t i = 0; i < report->record_count; ++i) {
        const struct lq_outcome *const outcome = &report->record_outcomes[i];

        if (is_listed(printer, outcome->result)) {
            lq_write_texts(
                &printer->writer, word_of(outcome->result),
                lq_record_label(lq_record_at(report->records, i), &arena),
                NULL);
            write_reason(printer, outcome);
        }
    }
    if (arena.failed) {
        lq_writer_fail(&printer->writer, LQ_NOMEM);
    }
    lq_arena_free(&arena);
}

enum lq_status lq_apply_text_render(const struct lq_topology *topology,
                                    const struct lq_apply_report *report,
                                    bool whole, const struct lilyq_sink *sink)
{
    struct apply_printer printer = {.report = report,
                                    .whole = whole,
                                    .lists_conflicts =
                                        !report->conflicts_shown};

    lq_writer_init(&printer.writer, sink);
    count_all(topology, report, &printer.tallies);
    write_headings(&printer);
    write_row(&printer, "exchanges", &printer.tallies.exchanges);
    write_row(&printer, "queues   ", &printer.tallies.queues);
    write_row(&printer, "bindings ", &printer.tallies.bindings);
    if (printer.tallies.has_policies) {
        write_row(&printer, "policies ", &printer.tallies.policies);
    }
    if (report->records) {
        write_row(&printer, "records  ", &printer.tallies.records);
        list_records(&printer);
    }
    for (size_t i = 0; i < lq_apply_part_count(report);
         ++i, topology = topology->next) {
        write_resources(&printer, topology, lq_apply_part(report, i));
    }
    return lq_writer_end(&printer.writer);
}

struct apply_document {
    struct lq_json json;
    struct lq_arena *arena;
    const struct lq_topology *topology;
    const struct lq_apply_report *report;
    const char *vhost; /* that items name; or NULL */
};

static const char *ending_word(enum lilyq_ending ending)
{
    static const char *const words[] = {[LILYQ_APPLIED] = "applied",
                                        [LILYQ_ENDED_CONFLICT] = "conflict",
                                        [LILYQ_ENDED_UNTOUCHED] = "untouched",
                                        [LILYQ_ENDED_PARTLY] = "partly",
                                        [LILYQ_ENDED_DRY] = "dry_run"};

    return words[ending];
}

static const char *cause_word(enum lilyq_cause cause)
{
    static const char *const words[] = {[LILYQ_NO_CAUSE] = NULL,
                                        [LILYQ_CAUSE_CONFLICT] = "conflict",
                                        [LILYQ_CAUSE_REFUSED] = "refused",
                                        [LILYQ_CAUSE_LOST] = "lost",
                                        [LILYQ_CAUSE_STOPPED] = "stopped"};

    return words[cause];
}

/* Only policies and records can be `updated`. */
static void write_tally(struct lq_json *json, const char *kind,
                        const struct tally *tally)
{
    lq_json_object_begin(json, kind);
    for (size_t i = 0; i < LQ_RESULT_COUNT; ++i) {
        const enum lq_result result = order[i];

        if (result == LQ_UPDATED && !lq_str_equal(kind, "policies") &&
            !lq_str_equal(kind, "records")) {
            continue;
        }
        lq_json_count(json, count_word(result), tally->of[result]);
    }
    lq_json_object_end(json);
}

static void write_summary(struct lq_json *json,
                          const struct lq_apply_report *report,
                          const struct tallies *tallies)
{
    lq_json_object_begin(json, "summary");
    write_tally(json, "exchanges", &tallies->exchanges);
    write_tally(json, "queues", &tallies->queues);
    write_tally(json, "bindings", &tallies->bindings);
    if (tallies->has_policies) {
        write_tally(json, "policies", &tallies->policies);
    }
    if (report->records) {
        write_tally(json, "records", &tallies->records);
    }
    lq_json_object_end(json);
}

/* Only framework-managed resources get these results. */
static size_t declared(const struct tally *tally)
{
    return tally->of[LQ_CREATED] + tally->of[LQ_EXISTING] +
           tally->of[LQ_ENSURED] + tally->of[LQ_DECLARED];
}

/* The six numbers of the framework's own report. */
static void write_framework_counts(struct lq_json *json,
                                   const struct tallies *tallies)
{
    lq_json_object_begin(json, "framework_counts");
    lq_json_count(json, "managed_exchanges_declared",
                  declared(&tallies->exchanges));
    lq_json_count(json, "managed_queues_declared", declared(&tallies->queues));
    lq_json_count(json, "managed_bindings_declared",
                  declared(&tallies->bindings));
    lq_json_count(json, "external_exchanges_verified",
                  tallies->exchanges.of[LQ_VERIFIED]);
    lq_json_count(json, "external_queues_verified",
                  tallies->queues.of[LQ_VERIFIED]);
    lq_json_count(json, "external_bindings_unverified",
                  tallies->external_unverified);
    lq_json_object_end(json);
}

static void write_result(struct apply_document *document,
                         const struct lq_outcome *outcome)
{
    struct lq_json *const json = &document->json;

    if (document->vhost) {
        lq_json_text(json, "vhost", document->vhost);
    }
    lq_json_text(json, "result", result_word(outcome->result));
    if (outcome->code) {
        lq_json_integer(json, "code", outcome->code);
    }
    if (outcome->text) {
        lq_json_text(json, "text", lq_shown(document->arena, outcome->text));
    }
    lq_json_object_end(json);
}

static void write_outcome(struct apply_document *document,
                          enum lq_ownership owner,
                          const struct lq_outcome *outcome)
{
    lq_json_text(&document->json, "ownership", lq_ownership_word(owner));
    write_result(document, outcome);
}

static void write_broker(struct lq_json *json,
                         const struct lq_apply_report *report)
{
    if (report->broker) {
        lq_json_text(json, "broker", report->broker);
        lq_json_text(json, "vhost", report->vhost);
    } else {
        lq_json_null(json, "broker");
        lq_json_null(json, "vhost");
    }
    lq_json_text_or_null(json, "management", report->management);
}

static void write_exchanges(struct apply_document *document,
                            const struct lq_topology *topology,
                            const struct lq_apply_report *report)
{
    for (size_t i = 0; i < topology->exchange_count; ++i) {
        const struct lq_exchange *const exchange = &topology->exchanges[i];

        lq_json_object_begin(&document->json, NULL);
        lq_json_text(&document->json, "name", exchange->name);
        write_outcome(document, exchange->ownership, &report->exchanges[i]);
    }
}

static void write_queues(struct apply_document *document,
                         const struct lq_topology *topology,
                         const struct lq_apply_report *report)
{
    for (size_t i = 0; i < topology->queue_count; ++i) {
        const struct lq_queue *const queue = &topology->queues[i];

        lq_json_object_begin(&document->json, NULL);
        lq_json_text(&document->json, "name", queue->name);
        write_outcome(document, queue->ownership, &report->queues[i]);
    }
}

static void write_bindings(struct apply_document *document,
                           const struct lq_topology *topology,
                           const struct lq_apply_report *report)
{
    for (size_t i = 0; i < topology->binding_count; ++i) {
        const struct lq_binding *const binding = &topology->bindings[i];

        lq_json_object_begin(&document->json, NULL);
        lq_json_text(&document->json, "source", binding->source);
        lq_json_text(&document->json, "destination", binding->destination);
        lq_json_text(&document->json, "routing_key", binding->routing_key);
        if (!LQ_FROM_ENTRY(binding)) {
            lq_json_text(&document->json, "destination_type",
                         binding->to_exchange ? "exchange" : "queue");
            lq_json_value(
                &document->json, "arguments",
                lq_arguments_json(binding->arguments, binding->argument_count));
        }
        write_outcome(document, binding->ownership, &report->bindings[i]);
    }
}

static void write_policies(struct apply_document *document,
                           const struct lq_topology *topology,
                           const struct lq_apply_report *report)
{
    (void)topology;
    for (size_t i = 0; report->policies && i < report->policies->count; ++i) {
        lq_json_object_begin(&document->json, NULL);
        lq_json_text(&document->json, "name", report->policies->list[i].name);
        write_result(document, &report->policy_outcomes[i]);
    }
}

/* Writes one list with the items of all vhosts. */
static void write_list(struct apply_document *document, const char *key,
                       void (*write)(struct apply_document *,
                                     const struct lq_topology *,
                                     const struct lq_apply_report *))
{
    const struct lq_topology *at = document->topology;

    lq_json_lines_begin(&document->json, key);
    for (size_t i = 0; i < lq_apply_part_count(document->report);
         ++i, at = at->next) {
        document->vhost = at->listed ? at->vhost : NULL;
        write(document, at, lq_apply_part(document->report, i));
    }
    document->vhost = NULL;
    lq_json_lines_end(&document->json);
}

static void write_records(struct apply_document *document)
{
    const struct lq_apply_report *const report = document->report;

    lq_json_lines_begin(&document->json, "records");
    for (size_t i = 0; i < report->record_count; ++i) {
        json_t *const key =
            lq_record_json(lq_record_at(report->records, i), document->arena);

        lq_json_object_begin(&document->json, NULL);
        for (void *at = json_object_iter(key); at;
             at = json_object_iter_next(key, at)) {
            lq_json_value(&document->json, json_object_iter_key(at),
                          json_incref(json_object_iter_value(at)));
        }
        write_result(document, &report->record_outcomes[i]);
    }
    lq_json_lines_end(&document->json);
}

enum lq_status lq_apply_json_render(const struct lq_topology *topology,
                                    const struct lq_apply_report *report,
                                    struct lq_arena *arena,
                                    const struct lilyq_sink *sink)
{
    struct apply_document document = {
        .arena = arena, .topology = topology, .report = report};
    struct tallies tallies;

    count_all(topology, report, &tallies);
    lq_json_begin(&document.json, sink);
    lq_json_text(&document.json, "format", "lilyq-apply");
    lq_json_count(&document.json, "format_version", 1);
    lq_json_text(&document.json, "ending", ending_word(report->ending));
    lq_json_text_or_null(&document.json, "cause", cause_word(report->cause));
    write_broker(&document.json, report);
    write_summary(&document.json, report, &tallies);
    write_framework_counts(&document.json, &tallies);
    write_list(&document, "exchanges", write_exchanges);
    write_list(&document, "queues", write_queues);
    write_list(&document, "bindings", write_bindings);
    if (tallies.has_policies) {
        write_list(&document, "policies", write_policies);
    }
    if (report->records) {
        write_records(&document);
    }
    return lq_json_end(&document.json);
}
