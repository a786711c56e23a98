#include "migrate/prune.h"

#include "base/text.h"
#include "compare/compare.h"
#include "compare/defined.h"
#include "compare/unfinished.h"
#include "live/planned.h"
#include "migrate/leftover.h"
#include "migrate/unwanted.h"
#include "model/names.h"

#include <string.h>

struct pruner {
    const struct lq_prune_case *about;
    struct lq_diags *diags;
    struct lq_arena *arena;
    struct lq_steps *steps;
    struct lq_leftovers left;
};

static const char *shown(const struct pruner *pruner, const char *name)
{
    return lq_printable(pruner->arena, name, strlen(name));
}

/* A plan with definitions is its chosen part already. */
static bool is_chosen(const struct pruner *pruner,
                      const struct lq_logical *logical)
{
    return pruner->about->plan->entries ||
           lq_left_is_chosen(&pruner->left, logical);
}

/* A binding by which somebody else's messages reach what goes. */
static void refuse_binding(const struct pruner *pruner,
                           const struct lq_live_binding *binding)
{
    (void)lq_error(pruner->diags, NULL,
                   "cannot delete %s '%s': no plan has its binding to exchange "
                   "'%s' with key '%s'; remove that binding if nobody needs it",
                   binding->to_exchange ? "exchange" : "queue",
                   shown(pruner, binding->destination),
                   shown(pruner, binding->source),
                   shown(pruner, binding->routing_key));
}

static void refuse_dead_letter_target(const struct pruner *pruner,
                                      const char *target, const char *source)
{
    (void)lq_error(pruner->diags, NULL,
                   "cannot delete queue '%s': queue '%s' dead-letters to it",
                   shown(pruner, target), shown(pruner, source));
}

static void warn_kept(const struct pruner *pruner,
                      const struct lq_kept_binding *kept)
{
    lq_warning(
        pruner->diags, NULL,
        "queue '%s' stays bound to exchange '%s' with key '%s': %s",
        shown(pruner, kept->binding->destination),
        shown(pruner, kept->binding->source),
        shown(pruner, kept->binding->routing_key),
        kept->needed_by
            ? lq_format(pruner->arena, "queue '%s' dead-letters with that key",
                        shown(pruner, kept->needed_by))
            : "if a former plan had that key, name its file with '--against'");
}

/* Reports the bindings that stay; an error if their queue would not. */
static void check_kept(const struct pruner *pruner)
{
    const struct lq_kept_binding *const kept = pruner->left.kept.items;

    for (size_t i = 0; i < pruner->left.kept.count; ++i) {
        const char *const queue = kept[i].binding->destination;

        if (kept[i].needed_by && lq_map_get(&pruner->left.queue_index, queue)) {
            refuse_dead_letter_target(pruner, queue, kept[i].needed_by);
        } else if (!pruner->about->quiet) {
            warn_kept(pruner, &kept[i]);
        }
    }
}

static bool is_kept(const struct pruner *pruner,
                    const struct lq_live_binding *binding)
{
    const struct lq_kept_binding *const kept = pruner->left.kept.items;

    for (size_t i = 0; i < pruner->left.kept.count; ++i) {
        if (kept[i].needed_by &&
            lq_str_equal(kept[i].binding->source, binding->source) &&
            lq_str_equal(kept[i].binding->destination, binding->destination) &&
            lq_str_equal(kept[i].binding->routing_key, binding->routing_key)) {
            return true;
        }
    }
    return false;
}

/* A temporary queue still needs its queue, and the routes of both plans. */
static void check_migration(const struct pruner *pruner, const char *queue)
{
    const struct lq_live *const live = pruner->about->live;
    const char *const temporary =
        lq_name_join(pruner->arena, queue, LQ_TEMPORARY_SUFFIX);

    if (lq_live_queue(live, temporary) ||
        lq_live_bindings_to(live, temporary)) {
        (void)lq_error(pruner->diags, NULL,
                       "an earlier 'lilyq migrate' did not finish, and queue "
                       "'%s' may have messages: resume the migration first, "
                       "with the same file",
                       shown(pruner, temporary));
    }
}

/* Checks the chosen queues of a plan, if any, that are not `checked` yet. */
static void check_migrations(const struct pruner *pruner,
                             const struct lq_topology *plan,
                             struct lq_map *checked)
{
    for (size_t i = 0; plan && i < plan->queue_count; ++i) {
        const struct lq_queue *const queue = &plan->queues[i];

        if (is_chosen(pruner, queue->logical) &&
            !lq_map_get(checked, queue->name)) {
            (void)lq_map_keep(checked, queue->name, checked);
            check_migration(pruner, queue->name);
        }
    }
}

/* Adds an error for each binding by which others use what goes. */
static void check_bindings(const struct pruner *pruner)
{
    const struct lq_live *const live = pruner->left.live;

    for (size_t i = 0; i < live->bindings.count; ++i) {
        const struct lq_live_binding *const at = lq_live_binding_at(live, i);
        const bool touches =
            lq_map_get(at->to_exchange ? &pruner->left.exchange_index
                                       : &pruner->left.queue_index,
                       at->destination);

        if (touches && *at->source != '\0' && !lq_name_is_road(at->source) &&
            !lq_left_goes(&pruner->left, at) && !is_kept(pruner, at)) {
            refuse_binding(pruner, at);
        }
    }
}

/* Whether some queue gets what a bucket returns. */
static bool has_way_back(const struct pruner *pruner,
                         const struct lq_live_queue *bucket)
{
    const struct lq_live *const live = pruner->about->live;
    const char *const source = lq_live_text(bucket, "x-dead-letter-exchange");
    const char *const key = lq_live_text(bucket, "x-dead-letter-routing-key");

    if (!source || !key) {
        return source != NULL;
    }
    if (*source == '\0') {
        return lq_live_queue(live, key) != NULL;
    }
    for (size_t i = 0; i < live->bindings.count; ++i) {
        const struct lq_live_binding *const at = lq_live_binding_at(live, i);

        if (lq_str_equal(at->source, source) &&
            lq_str_equal(at->routing_key, key)) {
            return true;
        }
    }
    return false;
}

/* What to do about messages that keep a queue from going; NULL: they do not. */
static const char *advise(const struct pruner *pruner,
                          const struct lq_left_queue *leaver)
{
    if (leaver->phase == LQ_LEFT_BUCKETS) {
        return has_way_back(pruner, leaver->live)
                   ? NULL
                   : "they would expire into no queue; bind the main queue to "
                     "the bucket's dead-letter exchange";
    }
    switch (leaver->role) {
    case LQ_ROLE_MAIN:
        return "let its consumers empty the queue";
    case LQ_ROLE_RETRY:
        return "they expire into the main queue; let its consumers empty both "
               "queues";
    case LQ_ROLE_DEAD_LETTER:
        break;
    }
    if (leaver->logical) {
        return pruner->about->moves_letters ? NULL
                                            : "'--move-letters' moves them to "
                                              "the current dead-letter queue";
    }
    return "replay or discard them with 'lilyq dlq' and the file that had the "
           "entry";
}

static void check_queue(const struct pruner *pruner,
                        const struct lq_left_queue *leaver)
{
    const struct lq_live_queue *const live = leaver->live;
    const char *const name = shown(pruner, leaver->name);
    const char *const advice =
        live->messages > 0 ? advise(pruner, leaver) : NULL;
    const struct lq_binding by_name = {
        .source = "", .destination = leaver->name, .routing_key = leaver->name};
    const char *const source =
        lq_left_dead_letter_source(&pruner->left, &by_name);

    if (source) {
        refuse_dead_letter_target(pruner, leaver->name, source);
    }
    if (!live->counted) {
        (void)lq_error(pruner->diags, NULL,
                       "the management API does not say what queue '%s' holds",
                       name);
    } else if (live->consumers > 0) {
        (void)lq_error(pruner->diags, NULL,
                       "queue '%s' has %s: stop them first, if they are not "
                       "another plan's",
                       name,
                       lq_counted(pruner->arena, live->consumers, "consumer"));
    } else if (advice) {
        (void)lq_error(pruner->diags, NULL, "queue '%s' has %s: %s", name,
                       lq_counted(pruner->arena, live->messages, "message"),
                       advice);
    }
}

/*
 * What is planned has to be there before what it replaces goes, and must no
 * longer need that.
 */
static enum lq_status check_plan(const struct pruner *pruner)
{
    static const char *const nouns[] = {[LQ_EXCHANGE] = "exchange",
                                        [LQ_QUEUE] = "queue",
                                        [LQ_BINDING] = "the binding of queue",
                                        [LQ_POLICY] = "policy"};
    const struct lq_prune_case *const about = pruner->about;
    struct lq_diff diff;
    const enum lq_status status =
        lq_diff(about->plan, about->live, pruner->arena, &diff);

    lq_diff_defined_policies(about->plan, about->live, pruner->arena, &diff);
    for (size_t i = 0; i < diff.findings.count && status == LQ_OK; ++i) {
        const struct lq_finding *const finding = lq_diff_at(&diff, i);
        const enum lilyq_finding kind = lq_finding_kind(finding->code);
        const bool harmless =
            about->plan->entries &&
            lq_finding_remedy(finding->code) == LQ_REMEDY_LEAVE;

        if (is_chosen(pruner, finding->logical) && !harmless &&
            (kind == LILYQ_MISSING || kind == LILYQ_DIFFERENT)) {
            (void)lq_error(
                pruner->diags, NULL,
                "the broker is not as planned yet: %s '%s' is %s; %s",
                finding->to_exchange ? "the binding of exchange"
                                     : nouns[finding->resource],
                shown(pruner, finding->name), lq_finding_kind_name(kind),
                about->plan->entries ? "'lilyq diff' says what to do first"
                                     : "run 'lilyq migrate' first");
            break;
        }
    }
    return status;
}

static void add_step(const struct pruner *pruner, struct lq_step step)
{
    lq_steps_add(pruner->steps, &step, pruner->arena);
}

static void unbind(const struct pruner *pruner, enum lq_left_phase phase)
{
    for (size_t i = 0; i < pruner->left.bindings.count; ++i) {
        const struct lq_left_binding *const way =
            lq_left_binding_at(&pruner->left, i);

        if (way->phase == phase && lq_left_is_unbound(&pruner->left, way)) {
            add_step(pruner, (struct lq_step){.kind = LQ_STEP_UNBIND,
                                              .name = way->binding->destination,
                                              .binding = way->binding,
                                              .logical = way->binding->logical,
                                              .role = way->binding->role,
                                              .why = way->why});
        }
    }
}

static void delete_exchanges(const struct pruner *pruner,
                             enum lq_left_phase phase)
{
    for (size_t i = 0; i < pruner->left.exchanges.count; ++i) {
        const struct lq_left_exchange *const source =
            lq_left_exchange_at(&pruner->left, i);

        if (source->phase == phase) {
            add_step(pruner, (struct lq_step){.kind = LQ_STEP_DELETE_EXCHANGE,
                                              .name = source->name,
                                              .logical = source->logical,
                                              .role = source->role});
        }
    }
}

static struct lq_step about_queue(const struct lq_left_queue *leaver,
                                  enum lq_step_kind kind)
{
    const bool classic =
        !leaver->live->type || lq_str_equal(leaver->live->type, "classic");

    return (struct lq_step){.kind = kind,
                            .name = leaver->name,
                            .logical = leaver->logical,
                            .role = leaver->role,
                            .type = classic ? LQ_CLASSIC : LQ_QUORUM,
                            .why = leaver->why,
                            .messages = leaver->live->messages};
}

static void drain(const struct pruner *pruner,
                  const struct lq_left_queue *leaver)
{
    const struct lq_live_argument *const ttl =
        lq_live_argument(&leaver->live->arguments, "x-message-ttl");
    struct lq_step step = about_queue(leaver, LQ_STEP_DRAIN);

    step.why =
        lq_map_get(&pruner->left.binding_index, leaver->name) ? NULL : step.why;
    if (ttl && ttl->type == LQ_LIVE_INTEGER && step.messages > 0) {
        step.least_millis = (uint64_t)ttl->number;
    }
    add_step(pruner, step);
}

/* Moves the letters of v1 to where those of v2 are. */
static void move(const struct pruner *pruner,
                 const struct lq_left_queue *leaver)
{
    struct lq_step step = about_queue(leaver, LQ_STEP_MOVE);

    if (leaver->logical && leaver->role == LQ_ROLE_DEAD_LETTER &&
        step.messages > 0) {
        step.to = leaver->logical->dead_letter_queue;
        add_step(pruner, step);
    }
}

static void drop(const struct pruner *pruner,
                 const struct lq_left_queue *leaver)
{
    struct lq_step step = about_queue(leaver, LQ_STEP_DELETE_QUEUE);

    step.messages = 0;
    step.why = leaver->phase == LQ_LEFT_BUCKETS ? NULL : step.why;
    add_step(pruner, step);
}

/* Does the same with each queue of a phase. */
static void each(const struct pruner *pruner, enum lq_left_phase phase,
                 void (*act)(const struct pruner *pruner,
                             const struct lq_left_queue *leaver))
{
    for (size_t i = 0; i < pruner->left.queues.count; ++i) {
        if (lq_left_queue_at(&pruner->left, i)->phase == phase) {
            act(pruner, lq_left_queue_at(&pruner->left, i));
        }
    }
}

/* In each family, the buckets come first, then the main queue, then the DLQ. */
static void drop_families(const struct pruner *pruner)
{
    static const enum lq_role order[] = {LQ_ROLE_RETRY, LQ_ROLE_MAIN,
                                         LQ_ROLE_DEAD_LETTER};

    for (size_t at = 0; at < sizeof(order) / sizeof(order[0]); ++at) {
        for (size_t i = 0; i < pruner->left.queues.count; ++i) {
            const struct lq_left_queue *const leaver =
                lq_left_queue_at(&pruner->left, i);

            if (leaver->phase == LQ_LEFT_FAMILIES &&
                leaver->role == order[at]) {
                drop(pruner, leaver);
            }
        }
    }
}

static void derive(const struct pruner *pruner)
{
    unbind(pruner, LQ_LEFT_BUCKETS);
    delete_exchanges(pruner, LQ_LEFT_BUCKETS);
    each(pruner, LQ_LEFT_BUCKETS, drain);
    each(pruner, LQ_LEFT_BUCKETS, drop);
    unbind(pruner, LQ_LEFT_WAYS);
    delete_exchanges(pruner, LQ_LEFT_WAYS);
    each(pruner, LQ_LEFT_FAMILIES, move);
    drop_families(pruner);
    delete_exchanges(pruner, LQ_LEFT_FAMILIES);
}

/* Takes the steps for definitions, and leaves the entries what is then live. */
static enum lq_status begin_with_definitions(struct pruner *pruner)
{
    const struct lq_prune_case *const about = pruner->about;
    struct lq_live *const after = lq_alloc(pruner->arena, sizeof(*after));
    struct lq_diff *const entries = lq_alloc(pruner->arena, sizeof(*entries));
    struct lq_diff files;

    if (!after || !entries ||
        lq_unwanted_find(about, pruner->arena, &files, entries) != LQ_OK) {
        return LQ_NOMEM;
    }
    pruner->left.live = after;
    pruner->left.found = entries;
    return lq_unwanted_steps(about, &files, pruner->diags, pruner->steps,
                             after);
}

/*
 * A part need not have the successor of a binding that goes: any that the whole
 * plan has at one of its ends.
 */
static void check_successors(const struct pruner *pruner)
{
    const struct lq_topology *const whole = pruner->about->plan->whole;
    struct lq_binding_index bound = {pruner->about->live,
                                     {.arena = pruner->arena}};
    struct lq_map ends;

    lq_map_init(&ends, pruner->arena);
    for (size_t i = 0; i < pruner->steps->items.count; ++i) {
        const struct lq_binding *const at =
            lq_step_at(pruner->steps, i)->binding;

        if (at) {
            (void)lq_map_keep(&ends, at->source, &ends);
            (void)lq_map_keep(&ends, at->destination, &ends);
        }
    }
    for (size_t i = 0; whole && i < whole->binding_count; ++i) {
        const struct lq_binding *const at = &whole->bindings[i];

        if ((lq_map_get(&ends, at->source) ||
             lq_map_get(&ends, at->destination)) &&
            lq_binding_index_has(&bound, at) == LQ_LIVE_NO) {
            (void)lq_error(pruner->diags, NULL,
                           "the broker is not as planned yet: the binding of "
                           "'%s' to exchange '%s' is missing, and may replace "
                           "one that would go; apply it first",
                           shown(pruner, at->destination),
                           shown(pruner, at->source));
            return;
        }
    }
}

/* Checks the steps so far, which are those for definitions. */
static void check_defined(const struct pruner *pruner)
{
    const struct lq_live *const live = pruner->about->live;

    if (pruner->about->plan->entries &&
        !lq_live_has(live, LQ_LIVE_HAS_POLICIES)) {
        (void)lq_error(pruner->diags, NULL,
                       "the management API does not show this user the "
                       "policies, which may set dead-letter routes");
    }
    for (size_t i = 0; i < pruner->steps->items.count; ++i) {
        const struct lq_step *const step = lq_step_at(pruner->steps, i);

        if (step->kind == LQ_STEP_DELETE_QUEUE) {
            check_queue(pruner, &(struct lq_left_queue){
                                    .name = step->name,
                                    .live = lq_live_queue(live, step->name),
                                    .role = LQ_ROLE_MAIN,
                                    .phase = LQ_LEFT_FAMILIES});
        }
    }
}

enum lq_status lq_prune(const struct lq_prune_case *about,
                        struct lq_diags *diags, struct lq_steps *out)
{
    struct pruner pruner = {.about = about,
                            .diags = diags,
                            .arena = diags->arena,
                            .steps = out,
                            .left = {.plan = about->plan,
                                     .before = about->before,
                                     .only = about->only,
                                     .live = about->live,
                                     .arena = diags->arena}};
    const struct lq_leftovers *const left = &pruner.left;
    const size_t errors = diags->error_count;
    enum lq_status status = LQ_OK;

    lq_array_init(&out->items, sizeof(struct lq_step));
    if (about->plan->entries && begin_with_definitions(&pruner) != LQ_OK) {
        return LQ_NOMEM;
    }
    status = lq_leftovers_find(&pruner.left);
    check_kept(&pruner);
    if (status == LQ_OK && out->items.count + left->queues.count +
                                   left->bindings.count +
                                   left->exchanges.count >
                               0) {
        struct lq_map checked;

        lq_map_init(&checked, diags->arena);
        status = check_plan(&pruner);
        if (diags->error_count == errors) {
            check_successors(&pruner);
        }
        check_migrations(&pruner, about->plan, &checked);
        check_migrations(&pruner, about->before, &checked);
        check_bindings(&pruner);
        check_defined(&pruner);
        for (size_t i = 0; i < left->queues.count; ++i) {
            check_queue(&pruner, lq_left_queue_at(left, i));
        }
        derive(&pruner);
    } else if (status == LQ_OK && !about->quiet) {
        lq_warn_unfinished(about->plan, about->live, diags);
    }
    if (lq_arena_status(diags->arena, status) != LQ_OK) {
        return LQ_NOMEM;
    }
    return diags->error_count > errors ? LQ_REFUSED : LQ_OK;
}
