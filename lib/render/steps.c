#include "render/steps.h"

#include "base/text.h"
#include "explain/figure.h"
#include "render/review.h"
#include "render/text.h"

#include <string.h>

#define COLUMNS 80

/* How many names a line says before it only counts, if it may. */
#define MOST_NAMED 2

/* How many objects that stay a summary names. */
#define MOST_KEPT 10

/* From this number on, neighbours that are alike share a line. */
#define LEAST_TOGETHER 4

struct steps_printer {
    struct lq_writer writer;
    struct lq_arena *arena;
    const struct lq_change_plan *about;
    enum lilyq_steps_format format;
};

/* Whether two neighbours may share a line. */
static bool is_alike(const struct lq_step *a, const struct lq_step *b)
{
    const bool binds = (a->kind == LQ_STEP_BIND || a->kind == LQ_STEP_UNBIND) &&
                       (b->kind == LQ_STEP_BIND || b->kind == LQ_STEP_UNBIND);

    return binds ||
           (a->kind == b->kind && a->kind != LQ_STEP_MOVE && !a->policy);
}

/* How many steps from this one on are alike. */
static size_t count_alike(const struct lq_steps *steps, size_t first)
{
    size_t end = first + 1;

    while (end < steps->items.count &&
           is_alike(lq_step_at(steps, first), lq_step_at(steps, end))) {
        ++end;
    }
    return end - first;
}

/* " (3 messages, at least 4 s)", or less of it */
static const char *figures_text(struct lq_arena *arena, uint64_t messages,
                                uint64_t millis)
{
    if (messages == 0) {
        return "";
    }
    return lq_format(arena, " (%s%s)", lq_counted(arena, messages, "message"),
                     millis > 0 ? lq_format(arena, ", at least %s",
                                            lq_duration_about(millis).text)
                                : "");
}

/* "declare 9 queues, 'a', 'b' and 7 more" */
static const char *together_text(const struct lq_step *first, size_t count,
                                 struct lq_arena *arena)
{
    static const char *const verbs[LQ_STEP_KIND_COUNT] = {
        [LQ_STEP_DECLARE_EXCHANGE] = "declare ",
        [LQ_STEP_DECLARE_QUEUE] = "declare ",
        [LQ_STEP_BIND] = "bind ",
        [LQ_STEP_UNBIND] = "unbind ",
        [LQ_STEP_DRAIN] = "wait until nothing is left in ",
        [LQ_STEP_DELETE_QUEUE] = "delete ",
        [LQ_STEP_DELETE_EXCHANGE] = "delete "};
    const enum lq_step_kind kind = first->kind;
    const bool exchanges =
        kind == LQ_STEP_DECLARE_EXCHANGE || kind == LQ_STEP_DELETE_EXCHANGE;
    /* a queue that a migration deletes comes back */
    const bool deletes = (kind == LQ_STEP_DELETE_QUEUE && !first->planned) ||
                         kind == LQ_STEP_DELETE_EXCHANGE;
    struct lq_names names = {.text.arena = arena,
                          .most = deletes ? SIZE_MAX : MOST_NAMED};
    uint64_t messages = 0;
    uint64_t millis = 0;

    for (const struct lq_step *step = first; step < first + count; ++step) {
        if (step->kind == kind) {
            lq_names_add(&names, step->name, strlen(step->name));
        }
        messages += step->messages;
        millis = step->least_millis > millis ? step->least_millis : millis;
    }
    return lq_format(arena, "%s%s%s%s", verbs[kind],
                     lq_names_text(&names, exchanges ? "exchange" : "queue"),
                     names.count < count
                         ? lq_format(arena, ", %s %zu",
                                     kind == LQ_STEP_BIND ? "unbind" : "bind",
                                     count - names.count)
                         : "",
                     figures_text(arena, messages, millis));
}

static void write_item(struct steps_printer *printer, const char *label,
                       const char *text)
{
    lq_write_text(&printer->writer, label);
    lq_write_prose(&printer->writer, text, strlen(label), COLUMNS);
}

static void write_steps(struct steps_printer *printer)
{
    const struct lq_steps *const steps = &printer->about->steps;
    struct lq_arena *const arena = printer->arena;
    size_t count = 0;

    for (size_t i = 0; i < steps->items.count; i += count) {
        const struct lq_step *const step = lq_step_at(steps, i);
        const char *numbers = NULL;

        count = printer->format == LILYQ_STEPS_WHOLE || printer->about->lists_all
                    ? 1
                    : count_alike(steps, i);
        count = count < LEAST_TOGETHER ? 1 : count;
        numbers = count > 1 ? lq_format(arena, "%zu-%zu", i + 1, i + count)
                            : lq_format(arena, "%zu", i + 1);
        write_item(
            printer, lq_format(arena, "%7s  ", numbers),
            count > 1
                ? together_text(step, count, arena)
                : lq_format(
                      arena, "%s%s%s%s", lq_step_text_in_vhost(step, arena),
                      figures_text(arena, step->messages, step->least_millis),
                      step->why ? "; " : "", step->why ? step->why : ""));
    }
}

static void write_items(struct steps_printer *printer, const char *label,
                        struct lq_array texts)
{
    for (size_t i = 0; i < texts.count; ++i) {
        write_item(printer, label, ((const char **)texts.items)[i]);
    }
}

/* What stays comes last, and may be all that the neighbours have. */
static void write_changes(struct steps_printer *printer)
{
    const struct lq_changes *const changes = &printer->about->changes;
    size_t kept = 0;

    for (size_t i = 0; i < changes->items.count; ++i) {
        const struct lq_change *const change = lq_change_at(changes, i);

        if (change->action == LQ_ACTION_KEEP && ++kept > MOST_KEPT &&
            printer->format == LILYQ_STEPS_SUMMARY) {
            write_item(printer, lq_change_sign(change),
                       lq_format(printer->arena,
                                 "leave %zu more, which '--verbose' names",
                                 changes->items.count - i));
            break;
        }
        write_item(printer, lq_change_sign(change), change->text);
        write_items(printer, "    ", lq_change_details(change, printer->arena));
    }
}

enum lq_status lq_steps_text_render(const struct lq_change_plan *about,
                                    enum lilyq_steps_format format,
                                    struct lq_arena *arena,
                                    const struct lilyq_sink *sink)
{
    const bool syncs = lq_str_equal(about->command, "sync");
    /* the steps of a prune are its changes */
    const bool is_summary = format == LILYQ_STEPS_SUMMARY &&
                            !lq_str_equal(about->command, "prune");
    const struct lq_array notes = lq_plan_notes(about, is_summary, arena);
    struct steps_printer printer = {
        .arena = arena, .about = about, .format = format};

    lq_writer_init(&printer.writer, sink);
    if (is_summary || syncs) {
        write_changes(&printer);
    }
    if (!is_summary) {
        lq_write_text(&printer.writer, syncs ? "\nSteps\n" : "");
        write_steps(&printer);
    }
    lq_write_text(&printer.writer, notes.count > 0 ? "\nWhat to know\n" : "");
    write_items(&printer, "  ! ", notes);
    if (syncs) {
        lq_write_texts(&printer.writer, "\n",
                       lq_duration_text(&about->steps, arena), "\n", NULL);
    }
    lq_writer_fail(&printer.writer, lq_arena_status(arena, LQ_OK));
    return lq_writer_end(&printer.writer);
}
