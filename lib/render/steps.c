#include "render/steps.h"

#include "base/buffer.h"
#include "base/text.h"
#include "explain/figure.h"
#include "steps/backup.h"
#include "steps/private_copy.h"
#include "steps/replaced.h"
#include "steps/temporary.h"
#include "model/names.h"
#include "policy/own_policies.h"
#include "render/text.h"
#include "transfer/inspect.h"
#include "json/write.h"

#include <string.h>

/* Something to know before the steps are done. */
struct risk {
    const char *code;
    bool (*holds)(const struct lq_step *step); /* for the queue of the step */
    const char *text;                          /* to precede the queues */
    const char *command;                       /* that has it; NULL: both */
    bool announced; /* by a run that nobody has reviewed, too */
    /*
     * What a summary says once for all queues, if `brief_holds` for any step.
     * Without `brief_holds`, a summary has `text` and the queues.
     */
    const char *brief;
    bool (*brief_holds)(const struct lq_step *step);
};

/* The last move of a queue that is replaced. */
static bool comes_back(const struct lq_step *step)
{
    return step->kind == LQ_STEP_MOVE && step->overlaps &&
           lq_is_temporary(step->name);
}

static bool replaces_main(const struct lq_step *step)
{
    return step->replacement && step->role == LQ_ROLE_MAIN;
}

static bool replaces(const struct lq_step *step)
{
    return step->replacement != NULL;
}

static bool moves_amqp10(const struct lq_step *step)
{
    return step->amqp10 && !step->overlaps && !lq_is_temporary(step->name);
}

/* Dead letters have none: the broker removes it, and so does a move. */
static bool restarts_expiration(const struct lq_step *step)
{
    return step->kind == LQ_STEP_MOVE && step->messages > 0 &&
           step->role == LQ_ROLE_MAIN &&
           (lq_is_temporary(step->name) || lq_step_renames(step));
}

static bool loses_replicas(const struct lq_step *step)
{
    return step->fewer_replicas && !lq_is_temporary(step->name);
}

static bool waits_on_fewer_nodes(const struct lq_step *step)
{
    return step->fewer_replicas && lq_is_temporary(step->name);
}

/* The last wait for a bucket that is replaced. */
static bool retries_again(const struct lq_step *step)
{
    return step->kind == LQ_STEP_DRAIN && lq_is_temporary(step->name);
}

static bool is_deleted(const struct lq_step *step)
{
    return step->kind == LQ_STEP_DELETE_QUEUE && !lq_is_temporary(step->name) &&
           !lq_step_renames(step);
}

static bool is_renamed(const struct lq_step *step)
{
    return step->kind == LQ_STEP_DELETE_QUEUE && lq_step_renames(step);
}

static bool moves_to_bound_queue(const struct lq_step *step)
{
    return step->reorders && step->messages > 0 && lq_step_renames(step);
}

static bool is_bucket_unbound(const struct lq_step *step)
{
    return step->kind == LQ_STEP_UNBIND && step->role == LQ_ROLE_RETRY;
}

/* Only a queue that is bound gets a message along with its temporary queue. */
static bool switches_bindings(const struct lq_step *step)
{
    return (step->is_fed && !lq_step_renames(step)) || retries_again(step);
}

static bool moves_backlog(const struct lq_step *step)
{
    return step->kind == LQ_STEP_MOVE && step->messages > 0;
}

static const struct risk risks[] = {
    {"consumers", replaces_main,
     "there must be no consumers until everything is done", .announced = false},
    {"former-consumers", is_bucket_unbound,
     "consumers with the former configuration stop at their next retry, so "
     "restart them first",
     .command = "prune"},
    {"declarations", replaces,
     "applications that declare a queue themselves need the new arguments, "
     "or fail with 406 PRECONDITION_FAILED",
     .announced = true,
     .brief = "clients that declare the old arguments fail with 406 "
              "PRECONDITION_FAILED",
     .brief_holds = replaces},
    {"messages-doubled", comes_back,
     "a message is duplicated if it arrives while both a queue and its "
     "temporary queue are bound",
     .brief = "a message is duplicated if it arrives while the bindings are "
              "switched",
     .brief_holds = switches_bindings},
    {"retries-doubled", retries_again,
     "a retry is duplicated if it arrives while both a bucket and its "
     "temporary queue are bound",
     .brief = NULL /* part of the risk above */, .brief_holds = retries_again},
    {"expiration-restarts", restarts_expiration,
     "the TTL of a moved message that has its own expiration starts again",
     .announced = false},
    {"direct-publish-lost", is_deleted,
     "stop publishers that use the default exchange; what they send to a "
     "queue by name is lost while the queue is deleted",
     .brief = "stop publishers that use the default exchange; their messages "
              "may be lost",
     .brief_holds = is_deleted},
    {"renamed", is_renamed,
     "a renamed queue must have no consumers, what is sent to its old name is "
     "lost from now on, and a message is duplicated if it arrives while both "
     "queues are bound",
     .announced = true},
    {"renamed-already-bound", moves_to_bound_queue,
     "the new queue is bound already, so the backlog goes behind newer "
     "messages, and those that both queues got are delivered twice",
     .announced = true},
    {"transfer-exchange", comes_back,
     "moved messages are delivered from an exchange '" LQ_ROAD_PREFIX
     "*', which "
     "stays; consumers that publish to it need the write permission",
     .brief = "moved messages are delivered from an exchange '" LQ_ROAD_PREFIX
              "*', which stays; consumers that publish to it need the write "
              "permission",
     .brief_holds = moves_backlog},
    {"fewer-replicas", loses_replicas,
     "the new queue is replicated to fewer nodes than the one it replaces; a "
     "quorum queue starts with 3 members by default, and a classic queue has "
     "only the mirrors of an ha-mode policy",
     .announced = true},
    {"temporary-fewer-replicas", waits_on_fewer_nodes,
     "messages wait in a temporary queue '*" LQ_TEMPORARY_SUFFIX
     "' that is replicated to fewer nodes than their own",
     .announced = true},
    {"amqp-1.0-fields", moves_amqp10,
     "messages that were published over AMQP 1.0 change; " LQ_AMQP10_LOSS,
     .announced = true},
};

#define COLUMNS 80

/* For estimates: replacing an empty queue of each type, and moving messages. */
#define CLASSIC_MILLIS 4000
#define QUORUM_MILLIS 11000
#define MOVED_PER_SECOND 5000

#define RISK_COUNT (sizeof(risks) / sizeof(risks[0]))

/* How many names a line says before it only counts, if it may. */
#define MOST_NAMED 2

/* From this number on, neighbours that are alike share a line. */
#define LEAST_TOGETHER 4

/* Names while they are listed. */
struct names {
    struct lq_buffer text; /* of those that are named, but the last */
    const char *last;      /* printable, in quotes */
    size_t count;
    size_t most; /* that are named; SIZE_MAX if the user must know each */
};

static void add_name(struct names *names, const char *name, size_t length)
{
    struct lq_arena *const arena = names->text.arena;

    if (names->count > 0 && names->count <= names->most) {
        lq_buffer_add(&names->text, lq_format(arena, ", %s", names->last));
    }
    names->last =
        ++names->count > names->most
            ? lq_format(arena, "%zu more", names->count - names->most)
            : lq_format(arena, "'%s'", lq_printable(arena, name, length));
}

/* "queue 'a'", "2 queues, 'a' and 'b'", "5 queues, 'a', 'b' and 3 more" */
static const char *names_text(const struct names *names, const char *noun)
{
    struct lq_arena *const arena = names->text.arena;

    return names->count == 1
               ? lq_format(arena, "%s %s", noun, names->last)
               : lq_format(arena, "%s%s and %s",
                           lq_counted(arena, names->count, noun),
                           lq_buffer_text(&names->text), names->last);
}

/* A risk and the queues that have it; NULL: there are none. */
static const char *risk_text(const struct risk *risk,
                             const struct lq_steps_document *about,
                             struct lq_arena *arena)
{
    const struct lq_steps *const steps = &about->steps;
    struct names names = {.text.arena = arena, .most = SIZE_MAX};

    for (size_t i = 0; i < steps->items.count; ++i) {
        const struct lq_step *const step = lq_step_at(steps, i);
        size_t length = strlen(step->name);

        if (risk->holds(step) &&
            (!risk->command ||
             lq_str_equal(risk->command,
                          step->prunes ? "prune" : about->command))) {
            (void)lq_name_ends(step->name, LQ_TEMPORARY_SUFFIX, &length);
            add_name(&names, step->name, length);
        }
    }
    return names.count ? lq_format(arena, "%s: %s", risk->text,
                                   names_text(&names, "queue"))
                       : NULL;
}

/* The same for a summary, which has listed the queues already. */
static const char *brief_text(const struct risk *risk,
                              const struct lq_steps_document *about,
                              struct lq_arena *arena)
{
    if (!risk->brief_holds) {
        return risk_text(risk, about, arena);
    }
    for (size_t i = 0; i < about->steps.items.count; ++i) {
        if (risk->brief_holds(lq_step_at(&about->steps, i))) {
            return risk->brief;
        }
    }
    return NULL;
}

void lq_steps_announce(const struct lq_steps_document *about,
                       const struct lilyq_hooks *hooks, struct lq_arena *arena)
{
    for (size_t i = 0; i < RISK_COUNT && hooks->notice; ++i) {
        const char *const text =
            risks[i].announced ? risk_text(&risks[i], about, arena) : NULL;

        if (text) {
            hooks->notice(hooks->data, text);
        }
    }
}

struct steps_printer {
    struct lq_writer writer;
    struct lq_arena *arena;
    const struct lq_steps_document *about;
    bool whole;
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
    struct names names = {.text.arena = arena,
                          .most = deletes ? SIZE_MAX : MOST_NAMED};
    uint64_t messages = 0;
    uint64_t millis = 0;

    for (const struct lq_step *step = first; step < first + count; ++step) {
        if (step->kind == kind) {
            add_name(&names, step->name, strlen(step->name));
        }
        messages += step->messages;
        millis = step->least_millis > millis ? step->least_millis : millis;
    }
    return lq_format(arena, "%s%s%s%s", verbs[kind],
                     names_text(&names, exchanges ? "exchange" : "queue"),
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

/* What precedes a step that has no number. */
static const char *sign_of(const struct lq_step *step)
{
    if (step->updates) {
        return "~ ";
    }
    return step->prunes || step->kind == LQ_STEP_DELETE_POLICY ? "- " : "+ ";
}

/* `steps` are those of the document, or some of them without their numbers. */
static void write_steps(struct steps_printer *printer,
                        const struct lq_steps *steps)
{
    struct lq_arena *const arena = printer->arena;
    size_t count = 0;

    for (size_t i = 0; i < steps->items.count; i += count) {
        const struct lq_step *const step = lq_step_at(steps, i);
        const char *numbers = NULL;

        count = count_alike(steps, i);
        count = printer->whole || printer->about->lists_all ||
                        count < LEAST_TOGETHER
                    ? 1
                    : count;
        numbers = count > 1 ? lq_format(arena, "%zu-%zu", i + 1, i + count)
                            : lq_format(arena, "%zu", i + 1);
        write_item(
            printer,
            steps == &printer->about->steps ? lq_format(arena, "%7s  ", numbers)
                                            : sign_of(step),
            count > 1
                ? together_text(step, count, arena)
                : lq_format(
                      arena, "%s%s%s%s", lq_step_text_in_vhost(step, arena),
                      figures_text(arena, step->messages, step->least_millis),
                      step->why ? "; " : "", step->why ? step->why : ""));
    }
}

/* What the steps do with a replaced queue, or with the buckets of an entry. */
struct replacement_summary {
    const struct lq_queue *queue; /* the first */
    const char *vhost;            /* of a whole file; else NULL */
    const char *why;              /* NULL: an earlier run began */
    const char *old_name;         /* NULL: not renamed */
    size_t queues;
    size_t bindings;
    uint64_t messages;
    uint64_t delay_millis; /* the longest wait for messages that are there */
};

static void add_to_summary(struct replacement_summary *summary,
                           const struct lq_step *step)
{
    const bool is_temporary = lq_is_temporary(step->name);

    summary->queue = summary->queue ? summary->queue : step->planned;
    summary->vhost = step->vhost;
    summary->why = summary->why ? summary->why : step->difference;
    summary->queues += step->kind == LQ_STEP_DELETE_QUEUE && is_temporary;
    summary->bindings += step->kind == LQ_STEP_BIND && !is_temporary;
    if (lq_step_renames(step)) {
        summary->old_name = lq_old_queue(step->replaced)->name;
    }
    /* the move back counts the messages of both queues */
    if (step->kind == LQ_STEP_DRAIN || is_temporary || summary->old_name) {
        summary->messages += step->messages;
    }
    if (step->messages > 0 && step->delay_millis > summary->delay_millis) {
        summary->delay_millis = step->delay_millis;
    }
}

static const char *messages_text(const struct replacement_summary *summary,
                                 struct lq_arena *arena)
{
    const char *const messages =
        lq_counted(arena, summary->messages, "message");

    if (summary->messages == 0) {
        return "no messages now";
    }
    return summary->queue->role == LQ_ROLE_RETRY
               ? lq_format(arena, "wait up to %s for the delay of %s",
                           lq_duration_about(summary->delay_millis).text,
                           messages)
               : lq_format(arena, "move %s%s", messages,
                           summary->old_name ? ""
                                             : " through a temporary queue");
}

/* `vhost` and `why` may be NULL. */
static void write_summary_title(struct steps_printer *printer,
                                const char *action, const char *vhost,
                                const char *why)
{
    write_item(printer, "~ ",
               vhost ? lq_format(printer->arena, "%s in vhost '%s'", action,
                                 lq_shown(printer->arena, vhost))
                     : action);
    if (why) {
        write_item(printer, "    ", why);
    }
}

static void write_summary(struct steps_printer *printer,
                          const struct replacement_summary *summary)
{
    struct lq_arena *const arena = printer->arena;
    const bool several = summary->queues > 1;
    const char *const name =
        several ? summary->queue->group : summary->queue->name;
    const char *const action =
        summary->old_name
            ? lq_format(arena, "rename queue '%s' to '%s'",
                        lq_shown(arena, summary->old_name),
                        lq_shown(arena, name))
            : lq_format(
                  arena, "%s %s '%s'",
                  summary->why ? "replace" : "finish replacing",
                  several ? lq_format(arena, "%zu buckets of", summary->queues)
                          : "queue",
                  lq_shown(arena, name));

    write_summary_title(printer, action, summary->vhost, summary->why);
    write_item(printer, "    ",
               lq_format(arena, "%s%s", messages_text(summary, arena),
                         summary->bindings > 0
                             ? lq_format(arena, "; keep %s",
                                         lq_counted(arena, summary->bindings,
                                                    "binding"))
                             : ""));
}

/* `step` is the last of those that replace an exchange. */
static void write_exchange_summary(struct steps_printer *printer,
                                   const struct lq_step *step)
{
    const struct lq_exchange_change *const change = step->change;
    struct lq_arena *const arena = printer->arena;

    write_summary_title(printer,
                        lq_format(arena, "%s exchange '%s'",
                                  change->why ? "replace" : "finish replacing",
                                  lq_shown(arena, change->planned->name)),
                        step->vhost, change->why);
    write_item(printer, "    ",
               lq_format(arena, "restore %s",
                         lq_counted(arena, change->restored, "binding")));
}

/*
 * Whether a step sets a policy that only a migration needs, or deletes a policy
 * of `set`, to which it adds. migrate warns if such a policy stays.
 */
static bool is_migration_detail(const struct lq_step *step, struct lq_map *set)
{
    if (step->policy && lq_name_is_migration_policy(step->name)) {
        return lq_map_keep(set, step->name, set);
    }
    return step->kind == LQ_STEP_DELETE_POLICY && lq_map_get(set, step->name);
}

/* A few lines for each replaced queue; the steps of prune come last.
 */
static void write_summaries(struct steps_printer *printer)
{
    struct lq_arena *const arena = printer->arena;
    const size_t total = printer->about->steps.items.count;
    struct replacement_summary *const summaries =
        lq_alloc_array(arena, total, sizeof(*summaries));
    struct lq_steps others = {.items.item_size = sizeof(struct lq_step)};
    struct lq_steps pruning = others;
    struct lq_map index = {.arena = arena};
    struct lq_map set = index;

    for (size_t i = 0; i < total && !arena->failed; ++i) {
        const struct lq_step *const step =
            lq_step_at(&printer->about->steps, i);
        struct replacement_summary *const summary =
            step->partner && step->planned
                ? lq_map_keep(
                      &index,
                      step->role == LQ_ROLE_RETRY
                          ? lq_format(arena, "buckets %s", step->planned->group)
                          : lq_format(arena, "queue %s\n%s",
                                      step->planned->name,
                                      step->vhost ? step->vhost : ""),
                      &summaries[index.count])
                : NULL;

        if (summary) {
            add_to_summary(summary, step);
        } else if (step->change && step->kind == LQ_STEP_DELETE_EXCHANGE &&
                   lq_str_equal(step->name, step->change->backup_name)) {
            write_exchange_summary(printer, step);
        } else if (!step->change && !is_migration_detail(step, &set)) {
            lq_steps_add(step->prunes ? &pruning : &others, step, arena);
        }
    }
    write_steps(printer, &others);
    for (size_t i = 0; i < index.count; ++i) {
        write_summary(printer, &summaries[i]);
    }
    write_steps(printer, &pruning);
}

/*
 * "200 messages move; this takes about 7 s". The rates are rounded down from
 * those in lilyq-performance(7).
 */
static const char *duration_text(const struct lq_steps *steps,
                                 struct lq_arena *arena)
{
    uint64_t messages = 0;
    uint64_t pauses = 0;

    for (size_t i = 0; i < steps->items.count; ++i) {
        const struct lq_step *const step = lq_step_at(steps, i);
        const uint64_t pause =
            step->type == LQ_QUORUM ? QUORUM_MILLIS : CLASSIC_MILLIS;

        /* the move back counts the messages of both queues */
        if (step->kind == LQ_STEP_MOVE && !lq_is_temporary(step->to)) {
            messages += step->messages;
        }
        if (step->kind == LQ_STEP_DELETE_QUEUE && pause > pauses) {
            pauses = pause;
        }
    }
    return lq_format(
        arena, "\nThis moves %s, and takes about %s.\n",
        messages > 0 ? lq_counted(arena, messages, "message") : "no messages",
        lq_duration_about((1 + (lq_steps_least_millis(steps) + pauses) / 1000 +
                           messages / MOVED_PER_SECOND) *
                          1000)
            .text);
}

static enum lq_status write_text(struct steps_printer printer, bool summary,
                                 const struct lilyq_sink *sink)
{
    const char *heading = "\nWhat to know\n";

    lq_writer_init(&printer.writer, sink);
    if (summary) {
        write_summaries(&printer);
    } else {
        write_steps(&printer, &printer.about->steps);
    }
    /* the disk space comes last */
    for (size_t i = 0; i <= RISK_COUNT; ++i) {
        const char *const text =
            i < RISK_COUNT ? (summary ? brief_text : risk_text)(
                                 &risks[i], printer.about, printer.arena)
                           : lq_disk_text(&printer.about->disk, printer.arena);

        if (text) {
            lq_write_text(&printer.writer, heading);
            write_item(&printer, "  ! ", text);
            heading = "";
        }
    }
    if (lq_str_equal(printer.about->command, "sync")) {
        lq_write_text(&printer.writer,
                      duration_text(&printer.about->steps, printer.arena));
    }
    lq_writer_fail(&printer.writer, lq_arena_status(printer.arena, LQ_OK));
    return lq_writer_end(&printer.writer);
}

enum lq_status lq_steps_text_render(const struct lq_steps_document *about,
                                    bool whole, struct lq_arena *arena,
                                    const struct lilyq_sink *sink)
{
    return write_text(
        (struct steps_printer){.arena = arena, .about = about, .whole = whole},
        false, sink);
}

enum lq_status lq_steps_summary_render(const struct lq_steps_document *about,
                                       struct lq_arena *arena,
                                       const struct lilyq_sink *sink)
{
    return write_text((struct steps_printer){.arena = arena, .about = about},
                      !lq_str_equal(about->command, "prune"), sink);
}

/* Names of live resources may have bytes that JSON does not. */
static void write_name(struct lq_json *json, const char *key, const char *name,
                       struct lq_arena *arena)
{
    const size_t length = strlen(name);

    lq_json_text(
        json, key,
        lq_utf8_valid(name, length) ? name : lq_printable(arena, name, length));
}

static void write_arguments(struct lq_json *json,
                            const struct lq_argument *arguments, size_t count)
{
    lq_json_object_begin(json, "arguments");
    for (size_t i = 0; i < count; ++i) {
        lq_json_argument(json, &arguments[i]);
    }
    lq_json_object_end(json);
}

static void write_step(struct lq_json *json, const struct lq_step *step,
                       struct lq_arena *arena)
{
    const struct lq_binding *const binding = step->binding;

    lq_json_object_begin(json, NULL);
    lq_json_text(json, "kind", lq_step_code(step->kind));
    write_name(json, "name", step->name, arena);
    lq_json_text(json, "text", lq_step_text_in_vhost(step, arena));
    if (step->vhost) {
        write_name(json, "vhost", step->vhost, arena);
    }
    /* so that the review of a replacement does not allow a final deletion */
    if (step->prunes) {
        lq_json_bool(json, "prunes", true);
    }
    if (step->record) {
        lq_json_value(json, "record",
                      json_incref(lq_record_json(step->record, arena)));
    }
    if (step->kind == LQ_STEP_SET_RECORD) {
        lq_json_value(json, "members",
                      json_incref(lq_record_members(step->record, arena)));
    }
    if (step->why) {
        lq_json_text(json, "why", step->why);
    }
    lq_json_text_or_null(json, "logical_queue",
                         step->logical ? step->logical->entry->name : NULL);
    if (step->queue) {
        lq_json_bool(json, "durable", step->queue->durable);
        lq_json_bool(json, "auto_delete", step->queue->auto_delete);
        write_arguments(json, step->queue->arguments,
                        step->queue->argument_count);
    }
    if (step->exchange) {
        lq_json_object_begin(json, "exchange");
        lq_json_text(json, "type", lq_exchange_type(step->exchange));
        lq_json_bool(json, "durable", !step->exchange->transient);
        lq_json_bool(json, "auto_delete", step->exchange->auto_delete);
        lq_json_bool(json, "internal", step->exchange->internal);
        write_arguments(json, step->exchange->arguments,
                        step->exchange->argument_count);
        lq_json_object_end(json);
    }
    if (binding) {
        write_name(json, "source", binding->source, arena);
        write_name(json, "routing_key", binding->routing_key, arena);
        if (binding->to_exchange) {
            lq_json_text(json, "destination_type", "exchange");
        }
        if (binding->argument_count > 0) {
            write_arguments(json, binding->arguments, binding->argument_count);
        }
    }
    if (step->to) {
        write_name(json, "to", step->to, arena);
    }
    if (step->kind == LQ_STEP_MOVE || step->kind == LQ_STEP_DRAIN) {
        lq_json_count(json, "messages", step->messages);
        lq_json_count(json, "least_millis", step->least_millis);
    }
    if (step->policy) {
        lq_json_object_begin(json, "policy");
        lq_json_own_policy(json, step->policy);
        lq_json_object_end(json);
    }
    lq_json_text(json, "precondition", lq_step_precondition(step));
    lq_json_text(json, "on_failure", lq_step_rollback(step));
    lq_json_object_end(json);
}

static void write_report(struct lq_json *json,
                         const struct lilyq_steps_report *report)
{
    static const char *const endings[] = {[LILYQ_STEPS_DONE] = "done",
                                          [LILYQ_STEPS_DRY] = "dry",
                                          [LILYQ_STEPS_REFUSED] = "refused",
                                          [LILYQ_STEPS_UNTOUCHED] = "untouched",
                                          [LILYQ_STEPS_PARTLY] = "partly"};

    lq_json_text(json, "ending", endings[report->ending]);
    lq_json_count(json, "done", report->done);
    lq_json_count(json, "moved", report->moved);
    lq_json_count(json, "doubled", report->doubled);
    lq_json_count(json, "millis", report->millis);
    lq_json_count(json, "extras", report->extras);
}

static void write_disk(struct lq_json *json, const struct lq_disk_needs *needs)
{
    lq_json_object_begin(json, "disk");
    lq_json_count(json, "unsized_messages", needs->unsized);
    lq_json_array_begin(json, "nodes");
    for (size_t i = 0; i < needs->count; ++i) {
        const struct lq_node_disk *const node = &needs->nodes[i];

        lq_json_object_begin(json, NULL);
        lq_json_text_or_null(json, "name", node->name);
        lq_json_count(json, "needed_bytes", node->needed);
        if (node->known) {
            lq_json_count(json, "free_bytes", lq_disk_room(node));
        }
        lq_json_object_end(json);
    }
    lq_json_array_end(json);
    lq_json_object_end(json);
}

static void write_copies(struct lq_json *json, const struct lq_array *list,
                         struct lq_arena *arena)
{
    struct lq_queue_copy *const *const copies =
        (struct lq_queue_copy *const *)list->items;

    lq_json_array_begin(json, "copies");
    for (size_t i = 0; i < list->count; ++i) {
        const struct lq_rescue_file *const file = &copies[i]->file;

        if (file->count > 0) {
            lq_json_object_begin(json, NULL);
            write_name(json, "queue", file->queue, arena);
            write_name(json, "file", file->path, arena);
            lq_json_count(json, "messages", file->count);
            lq_json_object_end(json);
        }
    }
    lq_json_array_end(json);
}

enum lq_status lq_steps_json_render(const struct lq_steps_document *about,
                                    struct lq_arena *arena,
                                    const struct lilyq_sink *sink)
{
    const struct lq_steps *const steps = &about->steps;
    struct lq_json json;

    lq_json_begin_format(&json, sink, "lilyq-steps");
    lq_json_text(&json, "command", about->command);
    lq_json_text(&json, "source", about->source);
    write_name(&json, "vhost", about->vhost, arena);
    lq_json_text_or_null(&json, "broker_version", about->version);
    write_report(&json, &about->report);
    if (about->compared) {
        lq_json_count(&json, "drift", about->drift);
    }
    if (about->rollback) {
        lq_json_text(&json, "rollback", about->rollback);
    }
    if (about->disk.count > 0) {
        write_disk(&json, &about->disk);
    }
    if (about->copies.count > 0) {
        write_copies(&json, &about->copies, arena);
    }
    lq_json_count(&json, "least_millis", lq_steps_least_millis(steps));
    lq_json_array_begin(&json, "risks");
    for (size_t i = 0; i < RISK_COUNT; ++i) {
        const char *const text = risk_text(&risks[i], about, arena);

        if (text) {
            lq_json_object_begin(&json, NULL);
            lq_json_text(&json, "code", risks[i].code);
            lq_json_text(&json, "text", text);
            lq_json_object_end(&json);
        }
    }
    lq_json_array_end(&json);
    lq_json_lines_begin(&json, "steps");
    for (size_t i = 0; i < steps->items.count; ++i) {
        write_step(&json, lq_step_at(steps, i), arena);
    }
    lq_json_lines_end(&json);
    return lq_arena_status(arena, lq_json_end(&json));
}
