#include "render/review.h"

#include "base/hooks.h"
#include "base/text.h"
#include "explain/figure.h"
#include "render/steps.h"
#include "steps/backup.h"
#include "steps/replaced.h"
#include "steps/temporary.h"
#include "transfer/inspect.h"

#include <string.h>

/*
 * For estimates, rounded from lilyq-performance(7): the waits of each round of
 * deletions, the requests for each deleted queue, and the rate of a move.
 */
#define CLASSIC_ROUND_MILLIS 2000
#define QUORUM_ROUND_MILLIS 5500
#define CLASSIC_QUEUE_MILLIS 40
#define QUORUM_QUEUE_MILLIS 150
#define MOVED_PER_MILLI 5

/* Something to know before the steps are done. */
struct risk {
    const char *code;
    bool (*holds)(const struct lq_step *step); /* for the object of the step */
    const char *text;                          /* to precede the objects */
    const char *noun; /* for the objects; NULL: queues; "": none is named */
    bool prunes;      /* only the deletion of what is left over has it */
    bool announced;   /* by a run that nobody has reviewed, too */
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

static bool needs_no_consumers(const struct lq_step *step)
{
    return comes_back(step) && !step->handover;
}

static bool is_trial(const struct lq_step *step)
{
    return step->kind == LQ_STEP_ATTACH;
}

static bool replaces_exchange(const struct lq_step *step)
{
    return step->change && step->exchange == step->change->planned;
}

static bool deletes_exchange(const struct lq_step *step)
{
    return step->kind == LQ_STEP_DELETE_EXCHANGE;
}

static bool moves_key(const struct lq_step *step)
{
    return step->takes_key;
}

/* A new record takes nothing away, but for a topic permission. */
static bool changes_record(const struct lq_step *step)
{
    return step->record &&
           (step->updates || step->kind == LQ_STEP_DELETE_RECORD ||
            step->record->kind == LQ_RECORD_TOPIC_PERMISSION);
}

static bool changes_access(const struct lq_step *step)
{
    return changes_record(step) && step->record->kind >= LQ_RECORD_USER &&
           step->record->kind <= LQ_RECORD_PERMISSION;
}

static bool changes_parameter(const struct lq_step *step)
{
    return changes_record(step) && step->record->kind == LQ_RECORD_PARAMETER;
}

static bool replaces(const struct lq_step *step)
{
    return step->replacement != NULL;
}

/* For a handover, a warning says whether the former declaration is accepted. */
static bool replaces_without_trial(const struct lq_step *step)
{
    return replaces(step) && !step->handover;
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
    {"consumers", needs_no_consumers,
     "there must be no consumers until everything is done", .announced = false},
    {"connections-closed", is_trial,
     "consumers pause for some seconds and must reconnect, or the former "
     "queue is put back; a client of the same user, host and name that "
     "connects during the switch is closed too; a closed connection must "
     "publish unconfirmed messages "
     "again, gets unacknowledged messages again, and loses its exclusive "
     "queues and pending direct replies; "
     "messages keep their order, but for the moments in which the "
     "bindings are switched; a client that binds the queue itself causes "
     "duplicates",
     .announced = true},
    {"former-consumers", is_bucket_unbound,
     "consumers with the former configuration stop at their next retry, so "
     "restart them first",
     .prunes = true},
    {"declarations", replaces,
     "applications that declare a queue themselves need the new arguments, "
     "or fail with 406 PRECONDITION_FAILED",
     .announced = true,
     .brief = "clients that declare the old arguments fail with 406 "
              "PRECONDITION_FAILED",
     .brief_holds = replaces_without_trial},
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
    {"exchange-replaced", replaces_exchange,
     "publishers must stay stopped until everything is done, since what they "
     "send meanwhile is lost",
     .noun = "exchange"},
    {"exchange-deleted", deletes_exchange,
     "a client that still publishes to a deleted exchange fails with 404, and "
     "what it sends just before is dropped",
     .noun = "exchange", .prunes = true},
    {"key-moved", moves_key,
     "a message is duplicated if it arrives in the moment in which a key that "
     "moves leads to both destinations",
     .noun = "destination"},
    {"access", changes_access,
     "a client that depends on a former password or permission is refused, "
     "and the connections of a deleted user are closed",
     .noun = ""},
    {"parameter-restarts", changes_parameter,
     "a shovel or federation link stops or restarts, and what it has in flight "
     "may be duplicated",
     .noun = ""},
};

/* The sentence on `count` objects; `names` lists all but the `last`. */
static const char *risk_text(const struct risk *risk, size_t count,
                             struct lq_buffer *names, const char *last)
{
    const char *const noun = risk->noun ? risk->noun : "queue";

    if (!*noun) {
        return risk->text;
    }
    return count == 1
               ? lq_format(names->arena, "%s: %s '%s'", risk->text, noun, last)
               : lq_format(names->arena, "%s: %s%s and '%s'", risk->text,
                           lq_counted(names->arena, count, noun),
                           lq_buffer_text(names), last);
}

struct lq_array lq_plan_risks(const struct lq_change_plan *plan,
                              struct lq_arena *arena)
{
    struct lq_array found = {.item_size = sizeof(struct lq_risk)};

    for (size_t i = 0; i < plan->risks.count; ++i) {
        lq_array_add(&found, (const struct lq_risk *)plan->risks.items + i,
                     arena);
    }
    for (const struct risk *risk = risks; risk < risks + LQ_COUNT_OF(risks);
         ++risk) {
        struct lq_buffer names = {.arena = arena}; /* all but the last */
        const char *last = NULL;
        size_t count = 0;
        struct lq_map named = {.arena = arena};
        struct lq_risk item = {risk->code, .announced = risk->announced};

        for (size_t i = 0; i < plan->steps.items.count; ++i) {
            const struct lq_step *const step = lq_step_at(&plan->steps, i);
            size_t length = strlen(step->name);

            if (risk->holds(step) && (!risk->prunes || step->prunes) &&
                (!risk->noun ||
                 lq_map_keep(&named, step->name, step) == step)) {
                (void)lq_name_ends(step->name, LQ_TEMPORARY_SUFFIX, &length);
                lq_buffer_add(&names,
                              last ? lq_format(arena, ", '%s'", last) : "");
                last = lq_printable(arena, step->name, length);
                ++count;
            }
            if (risk->brief_holds && risk->brief_holds(step)) {
                item.brief = risk->brief;
            }
        }
        if (count > 0) {
            item.text = risk_text(risk, count, &names, last);
        }
        if (!risk->brief_holds) {
            item.brief = item.text;
        }
        if (item.text || item.brief) {
            lq_array_add(&found, &item, arena);
        }
    }
    return found;
}

static void add_text(struct lq_array *texts, const char *text,
                     struct lq_arena *arena)
{
    if (text) {
        lq_array_add(texts, &text, arena);
    }
}

struct lq_array lq_plan_notes(const struct lq_change_plan *plan, bool brief,
                              struct lq_arena *arena)
{
    const struct lq_array list = lq_plan_risks(plan, arena);
    const struct lq_risk *const items = list.items;
    struct lq_array notes = {.item_size = sizeof(const char *)};

    for (size_t i = 0; i < plan->warnings.count; ++i) {
        add_text(&notes, lq_array_pointer(&plan->warnings, i), arena);
    }
    for (size_t i = 0; i < list.count; ++i) {
        add_text(&notes, brief ? items[i].brief : items[i].text, arena);
    }
    add_text(&notes, plan->disk_text, arena);
    return notes;
}

void lq_steps_announce(const struct lq_change_plan *about,
                       const struct lilyq_hooks *hooks, struct lq_arena *arena)
{
    const struct lq_array list = lq_plan_risks(about, arena);
    const struct lq_risk *const items = list.items;

    for (size_t i = 0; i < list.count; ++i) {
        if (items[i].announced && items[i].text) {
            lq_hooks_notice(hooks, items[i].text);
        }
    }
}

const char *lq_change_sign(const struct lq_change *change)
{
    static const char *const signs[LQ_ACTION_COUNT] = {"+ ", "~ ", "~ ",
                                                       "~ ", "- ", "= "};

    return signs[change->action];
}

static const char *messages_text(const struct lq_change *change,
                                 struct lq_arena *arena)
{
    const char *const messages = lq_counted(arena, change->messages, "message");

    if (change->messages == 0) {
        return "no messages now";
    }
    if (change->last->replaced && change->last->replaced->handover) {
        return lq_format(arena, "let its consumers take %s", messages);
    }
    if (change->last->role == LQ_ROLE_RETRY) {
        return lq_format(arena, "wait up to %s for the delay of %s",
                         lq_duration_about(change->delay_millis).text,
                         messages);
    }
    return lq_format(arena, "move %s%s", messages,
                     change->action == LQ_ACTION_REPLACE
                         ? " through a temporary queue"
                         : "");
}

struct lq_array lq_change_details(const struct lq_change *change,
                                  struct lq_arena *arena)
{
    const char *const bindings = lq_counted(arena, change->bindings, "binding");
    struct lq_array lines = {.item_size = sizeof(const char *)};

    /* the text of a binding has all its values */
    if (change->action == LQ_ACTION_KEEP || change->last->binding) {
        return lines;
    }
    lines = lq_differences(change->before, change->after, arena);
    if (change->last->change) {
        add_text(&lines, lq_format(arena, "restore %s", bindings), arena);
    } else if (change->bindings > 0) {
        add_text(&lines,
                 lq_format(arena, "%s; keep %s", messages_text(change, arena),
                           bindings),
                 arena);
    } else if (change->last->replaced || change->messages > 0) {
        add_text(&lines, messages_text(change, arena), arena);
    }
    return lines;
}

const char *lq_duration_text(const struct lq_steps *steps,
                             struct lq_arena *arena)
{
    uint64_t messages = 0;
    uint64_t millis = lq_steps_least_millis(steps);
    uint64_t round = 0; /* the waits that neighbouring deletions share */

    for (size_t i = 0; i < steps->items.count; ++i) {
        const struct lq_step *const step = lq_step_at(steps, i);
        const bool is_quorum = step->type == LQ_QUORUM;
        const uint64_t wait =
            is_quorum ? QUORUM_ROUND_MILLIS : CLASSIC_ROUND_MILLIS;

        /* the move back counts the messages of both queues */
        if (step->kind == LQ_STEP_MOVE && !lq_is_temporary(step->to)) {
            messages += step->messages;
        }
        if (step->kind != LQ_STEP_DELETE_QUEUE) {
            round = 0;
            continue;
        }
        millis += (is_quorum ? QUORUM_QUEUE_MILLIS : CLASSIC_QUEUE_MILLIS) +
                  wait - lq_min(wait, round);
        round = wait > round ? wait : round;
    }
    millis += messages / MOVED_PER_MILLI;
    return lq_format(arena, "This moves %s, and takes about %s.",
                     messages > 0 ? lq_counted(arena, messages, "message")
                                  : "no messages",
                     lq_duration_about((1 + millis / 1000) * 1000).text);
}
