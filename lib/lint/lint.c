#include "lint/run.h"

#include "base/text.h"
#include "model/entry.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

/* Adds a finding that the caller completes; NULL: the rule does not hold. */
static struct lq_lint_finding *add(struct lq_lint_run *run,
                                   enum lq_lint_code code, const char *format,
                                   va_list args)
    __attribute__((format(printf, 3, 0)));

static struct lq_lint_finding *add(struct lq_lint_run *run,
                                   enum lq_lint_code code, const char *format,
                                   va_list args)
{
    const struct lq_lint_rule *const rule = lq_lint_rule(code);
    struct lq_lint_finding *finding = NULL;
    const char *text = NULL;

    if (!lq_lint_rule_holds(rule, run->settings->version)) {
        return NULL;
    }
    text = lq_vformat(run->arena, format, args);
    finding = lq_array_push(&run->findings, run->arena);
    if (!finding) {
        return NULL;
    }
    finding->order = run->findings.count;
    finding->code = code;
    finding->field = LQ_FIELD_COUNT;
    finding->text = text;
    finding->advice = rule->advice;
    return finding;
}

/* The line of the field if the entry itself has it; else that of the entry. */
static struct lq_place find_place(const struct lq_lint_spot *spot,
                                  struct lq_arena *arena)
{
    const struct lq_entry *const entry = spot->logical->entry;

    return spot->field == LQ_FIELD_COUNT ||
                   (entry->inherited & lq_field_bit(spot->field)) != 0
               ? entry->place
               : lq_field_place(entry, spot->field, arena);
}

void lq_lint_found(struct lq_lint_run *run, enum lq_lint_code code,
                   struct lq_lint_spot spot, const char *format, ...)
{
    struct lq_lint_finding *finding = NULL;
    va_list args;

    va_start(args, format);
    finding = add(run, code, format, args);
    va_end(args);
    if (finding) {
        finding->logical = spot.logical;
        finding->field = spot.field;
        finding->place = find_place(&spot, run->arena);
    }
}

void lq_lint_found_at(struct lq_lint_run *run, enum lq_lint_code code,
                      const struct lq_place *place, const char *format, ...)
{
    struct lq_lint_finding *finding = NULL;
    va_list args;

    va_start(args, format);
    finding = add(run, code, format, args);
    va_end(args);
    if (finding && place) {
        finding->place = *place;
    }
}

const char *lq_lint_format(struct lq_lint_run *run, const char *format, ...)
{
    const char *text = NULL;
    va_list args;

    va_start(args, format);
    text = lq_vformat(run->arena, format, args);
    va_end(args);
    return text;
}

const char *lq_lint_shown(struct lq_lint_run *run, const char *text)
{
    return lq_shown(run->arena, text);
}

const char *lq_lint_entry_text(struct lq_lint_run *run,
                               const struct lq_logical *logical)
{
    return lq_format(run->arena, "%s (%s)",
                     lq_entry_label(run->arena, logical->entry),
                     lq_place_text(run->arena, &logical->entry->place));
}

const char *lq_lint_number_text(struct lq_lint_run *run,
                                enum lq_entry_field field, uint64_t number)
{
    return lq_lint_format(run, "%s = %" PRIu64, lq_field_name(field), number);
}

static void note(struct lq_lint_guard *guard, enum lq_role role,
                 const struct lq_queue_facts *facts)
{
    const struct lq_live_policy *const keeper =
        lq_limits_of(facts).at_least_once
            ? lq_setting_of(facts, "x-dead-letter-strategy").policy
            : NULL;

    switch (role) {
    case LQ_ROLE_MAIN:
        guard->main_limit = lq_setting_of(facts, "x-delivery-limit");
        guard->main_keeper = keeper;
        break;
    case LQ_ROLE_DEAD_LETTER:
        guard->dead_limit = lq_setting_of(facts, "x-delivery-limit");
        break;
    case LQ_ROLE_RETRY:
        guard->bare |= !keeper;
        guard->at_least_once = guard->bare ? NULL : keeper;
        break;
    }
}

void lq_lint_find_guards(struct lq_lint_run *run)
{
    const struct lq_topology *const topology = run->topology;
    const struct lq_live *const live = run->settings->live;
    struct lq_lint_guard *const guards =
        lq_alloc_array(run->arena, topology->logical_count, sizeof(*guards));
    struct lq_policies policies;

    if (live) {
        lq_arena_note(run->arena,
                      lq_policies_init(&policies, live, run->settings->matcher,
                                       run->arena));
    }
    for (size_t i = 0; i < topology->queue_count && !run->arena->failed; ++i) {
        const struct lq_queue *const queue = &topology->queues[i];

        if (lq_lint_is_quorum(queue->logical)) {
            struct lq_queue_facts facts =
                lq_facts_of_planned(queue, live ? &policies : NULL, run->arena);

            facts.broker = run->settings->version;
            facts.target = LQ_TARGET_QUORUM;
            note(&guards[queue->logical - topology->logicals], queue->role,
                 &facts);
        }
    }
    run->guards = guards;
}

const struct lq_lint_guard *lq_lint_guard(const struct lq_lint_run *run,
                                          const struct lq_logical *logical)
{
    static const struct lq_lint_guard none;

    return run->guards ? &run->guards[logical - run->topology->logicals]
                       : &none;
}

static void (*const entry_checks[])(struct lq_lint_run *,
                                    const struct lq_logical *) = {
    lq_lint_loss,  lq_lint_times,  lq_lint_lifetime,
    lq_lint_names, lq_lint_bounds, lq_lint_idle,
};

static void (*const checks[])(struct lq_lint_run *) = {
    lq_lint_routes,    lq_lint_limits,   lq_lint_versions, lq_lint_policies,
    lq_lint_unapplied, lq_lint_bindings, lq_lint_ignores,
};

static void check_entry(struct lq_lint_run *run,
                        const struct lq_logical *logical)
{
    for (size_t i = 0; i < sizeof(entry_checks) / sizeof(entry_checks[0]);
         ++i) {
        entry_checks[i](run, logical);
    }
}

static void check_all(struct lq_lint_run *run)
{
    for (size_t i = 0; i < run->topology->logical_count; ++i) {
        check_entry(run, &run->topology->logicals[i]);
    }
    for (size_t i = 0; i < sizeof(checks) / sizeof(checks[0]); ++i) {
        checks[i](run);
    }
}

static int compare_numbers(size_t a, size_t b)
{
    return (a > b) - (a < b);
}

/* By entry in the order of the plan; findings of no entry come last. */
static int compare_owners(const struct lq_logical *a,
                          const struct lq_logical *b)
{
    if (!a || !b) {
        return (a == NULL) - (b == NULL);
    }
    return (a > b) - (a < b);
}

static int compare(const void *left, const void *right)
{
    const struct lq_lint_finding *const a = left;
    const struct lq_lint_finding *const b = right;
    const int owner = compare_owners(a->logical, b->logical);
    const int severity = (int)lq_lint_rule(b->code)->severity -
                         (int)lq_lint_rule(a->code)->severity;

    if (owner != 0) {
        return owner;
    }
    if (a->logical && severity != 0) {
        return severity;
    }
    return a->logical && a->code != b->code
               ? compare_numbers(a->code, b->code)
               : compare_numbers(a->order, b->order);
}

static bool is_chosen(const struct lq_lint_run *run,
                      const struct lq_logical *logical)
{
    return logical && run->settings->chosen[logical - run->topology->logicals];
}

/* Drops what is not about a chosen entry. */
static void keep_chosen(struct lq_lint_run *run)
{
    struct lq_lint_finding *const findings = run->findings.items;
    size_t kept = 0;

    for (size_t i = 0; i < run->findings.count; ++i) {
        if (is_chosen(run, findings[i].logical) ||
            is_chosen(run, findings[i].other)) {
            findings[kept++] = findings[i];
        }
    }
    run->findings.count = kept;
}

static void finish(struct lq_lint_run *run, struct lq_lint_report *out)
{
    const struct lq_topology *const topology = run->topology;

    if (run->settings->chosen) {
        keep_chosen(run);
    }
    out->version = run->settings->version;
    out->has_source = run->settings->diff != NULL;
    out->chosen = run->settings->chosen;
    out->file = topology->logical_count > 0
                    ? topology->logicals[0].entry->place.file
                    : NULL;
    out->findings = run->findings;
    if (run->findings.count > 0) {
        qsort(run->findings.items, run->findings.count,
              sizeof(struct lq_lint_finding), compare);
    }
    lq_lint_count(out);
}

void lq_lint_count(struct lq_lint_report *report)
{
    for (size_t i = 0; i < report->findings.count; ++i) {
        const struct lq_lint_finding *const finding = lq_lint_at(report, i);

        if (finding->reason) {
            ++report->ignored;
        } else {
            ++report->counts[lq_lint_rule(finding->code)->severity];
        }
    }
}

enum lq_status lq_lint(const struct lq_topology *topology,
                       const struct lq_lint_settings *settings,
                       struct lq_arena *arena, struct lq_lint_report *out)
{
    struct lq_lint_run run = {
        .topology = topology,
        .settings = settings,
        .arena = arena,
    };

    *out = (struct lq_lint_report){0};
    lq_array_init(&run.findings, sizeof(struct lq_lint_finding));
    lq_lint_find_guards(&run);
    check_all(&run);
    finish(&run, out);
    return lq_arena_status(arena, LQ_OK);
}

const struct lq_lint_finding *lq_lint_at(const struct lq_lint_report *report,
                                         size_t index)
{
    const struct lq_lint_finding *const items = report->findings.items;

    return &items[index];
}
