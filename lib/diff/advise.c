#include "diff/advise.h"

#include "apply/policy_risk.h"
#include "base/text.h"
#include "compare/advice.h"
#include "compare/compare.h"
#include "compare/defined.h"
#include "graph/part.h"
#include "live/planned.h"
#include "policy/replaceable.h"
#include "policy/transition.h"
#include "prune/unwanted.h"

struct adviser {
    const struct lq_advice *advice;
    struct lq_arena *arena;
    const struct lq_topology *plan;
    const struct lq_diff *diff;
    const char *vhost; /* that a command has to name, or NULL */
    unsigned menders;  /* enum lilyq_mender */
    bool by_name;      /* a queue to migrate gets its messages by name */
    bool unbound;      /* a binding is missing */
    bool blocked;      /* a conflict that no command ends */
};

/* Names for '--only'. */
struct name_list {
    struct lq_array items; /* const char *, up to a NULL once it is complete */
    struct lq_map index;
};

static struct name_list no_names(struct lq_arena *arena)
{
    struct name_list list;

    lq_array_init(&list.items, sizeof(const char *));
    lq_map_init(&list.index, arena);
    return list;
}

static void add_name(struct name_list *list, const char *name)
{
    if (!name || !lq_map_get(&list->index, name)) {
        lq_array_add(&list->items, &name, list->index.arena);
    }
    if (name) {
        (void)lq_map_keep(&list->index, name, list);
    }
}

static bool blocks(const struct lq_finding *finding)
{
    /* two files do not tell whether the broker has it */
    if (finding->code == LQ_EXTERNAL_EXCHANGE_WANTED ||
        finding->code == LQ_EXTERNAL_QUEUE_WANTED) {
        return false;
    }
    return finding->irreplaceable ||
           (finding->reweights &&
            lq_finding_kind(finding->code) == LILYQ_MISSING) ||
           (lq_finding_remedy(finding->code) == LQ_REMEDY_NONE &&
            !lq_finding_mender(finding));
}

static struct adviser begin(const struct lq_advice *advice,
                            const struct lq_diff *diff)
{
    struct adviser it = {.advice = advice,
                         .arena = advice->arena,
                         .plan = advice->vhost->plan,
                         .diff = diff,
                         .vhost = advice->vhost->name};

    for (size_t i = 0; i < diff->findings.count; ++i) {
        const struct lq_finding *const finding = lq_diff_at(diff, i);

        it.blocked |= blocks(finding);
        it.unbound |=
            finding->binding && lq_finding_kind(finding->code) == LILYQ_MISSING;
        if (!blocks(finding)) {
            it.menders |= lq_finding_mender(finding);
            it.by_name |= finding->by_name;
        }
    }
    return it;
}

/* Whether '--only' with these names leaves out every such conflict. */
static bool avoids_conflicts(const struct adviser *it, const char *const *names)
{
    struct lq_topology_part part;

    if (lq_part_find(lq_whole(it->plan), names, it->arena, &part) != LQ_OK) {
        return false;
    }
    for (size_t i = 0; i < it->diff->findings.count; ++i) {
        const struct lq_finding *const at = lq_diff_at(it->diff, i);
        const struct lq_map *const set =
            at->resource == LQ_EXCHANGE || at->to_exchange ? &part.exchanges
                                                           : &part.queues;

        if (blocks(at) &&
            (at->resource == LQ_POLICY ||
             lq_map_get(set, lq_finding_planned_name(at, it->arena)))) {
            return false;
        }
    }
    return true;
}

/* Appends an option, and its value unless that is NULL. */
static void add_option(struct lq_array *arguments, const char *option,
                       const char *value, struct lq_arena *arena)
{
    lq_array_add(arguments, &option, arena);
    if (value) {
        lq_array_add(arguments, &value, arena);
    }
}

/* Adds a command with the `flags` that are not NULL. `only` may be NULL. */
static void add_command(const struct adviser *it, struct lilyq_command command,
                        const char *const flags[3], const char *const *only)
{
    struct lq_array arguments;

    lq_array_init(&arguments, sizeof(const char *));
    for (size_t i = 0; flags && i < 3; ++i) {
        if (flags[i]) {
            add_option(&arguments, flags[i], NULL, it->arena);
        }
    }
    if (it->vhost) {
        add_option(&arguments, "--vhost", it->vhost, it->arena);
    }
    for (; only && *only; ++only) {
        add_option(&arguments, "--only", *only, it->arena);
    }
    lq_array_push(&arguments, it->arena);
    command.arguments = arguments.items;
    lq_array_add(it->advice->commands, &command, it->arena);
}

/* Migrate, which declares what is missing too, or else apply; false: neither.
 */
static bool advise_deploy(const struct adviser *it)
{
    const bool policies = it->menders & LILYQ_MENDS_POLICIES;
    struct lilyq_command command = {
        .purpose = policies ? "to set the policies and declare what is missing"
                            : "to declare what is missing",
        .name = "apply"};
    const char *flags[3] = {NULL, policies ? "--policies" : NULL};
    struct name_list names = no_names(it->arena);

    for (size_t i = 0; it->blocked && i < it->diff->findings.count; ++i) {
        const struct lq_finding *const at = lq_diff_at(it->diff, i);

        if (!blocks(at) &&
            (lq_finding_mender(at) & ~(unsigned)LILYQ_MENDS_PRUNE)) {
            add_name(&names, lq_finding_planned_name(at, it->arena));
        }
    }
    add_name(&names, NULL);
    if (!(it->menders & ~(unsigned)LILYQ_MENDS_PRUNE) || it->arena->failed ||
        (it->blocked && !avoids_conflicts(it, names.items.items))) {
        return false;
    }
    if (it->menders & LILYQ_MENDS_MIGRATE) {
        command.purpose =
            it->by_name
                ? "to migrate the queues, once nobody publishes to them by name"
                : "to migrate the queues";
        command.name = "migrate";
        flags[0] = it->by_name ? LQ_PUBLISHERS_STOPPED : NULL;
    }
    add_command(it, command, flags, names.items.items);
    return true;
}

/* What the broker holds once the plan is deployed. Unknown counts become 0. */
static enum lq_status find_deployed(const struct adviser *it,
                                    const struct lq_live *live,
                                    struct lq_live *out)
{
    const struct lq_topology *const plan = it->plan;

    if (lq_live_of(plan, it->arena, out) != LQ_OK) {
        return LQ_NOMEM;
    }
    for (size_t i = 0; i < plan->queue_count; ++i) {
        const char *const name = plan->queues[i].name;
        const struct lq_live_queue *const now = lq_live_queue(live, name);
        struct lq_live_queue *const then = lq_live_queue(out, name);

        then->counted = true;
        then->messages = now ? now->messages : 0;
    }
    lq_live_add_missing(out, live);
    out->version = live->version;
    out->shovels = live->shovels;
    out->shovels_by_queue = live->shovels_by_queue;
    out->operator_policies = live->operator_policies;
    out->policies = lq_live_with_policies(live, plan->policies,
                                          plan->policy_count, it->arena)
                        .policies;
    return lq_arena_status(it->arena, LQ_OK);
}

/* The queues and policies that prune would refuse to delete for messages. */
static struct name_list find_busy(const struct adviser *it,
                                  const struct lq_live *live,
                                  const struct lq_steps *steps)
{
    struct name_list busy = no_names(it->arena);
    struct lq_array deleted;
    struct lq_array risks;

    lq_arena_note(it->arena, lq_unwanted_risks(steps, false, live, it->arena,
                                               &deleted, &risks));
    for (size_t i = 0; i < risks.count; ++i) {
        const struct lq_policy_risk *const risk =
            (const struct lq_policy_risk *)risks.items + i;

        if (risk->parts &&
            risk->parts->queue->messages > (risk->in_bytes ? 0 : risk->most)) {
            add_name(&busy, risk->policy->name);
        }
    }
    for (size_t i = 0; i < steps->items.count; ++i) {
        const struct lq_step *const step = lq_step_at(steps, i);
        const struct lq_live_queue *const queue =
            step->kind == LQ_STEP_DELETE_QUEUE && step->role != LQ_ROLE_RETRY
                ? lq_live_queue(live, step->name)
                : NULL;

        if (queue && (queue->messages > 0 || queue->consumers > 0)) {
            add_name(&busy, step->name);
        }
    }
    return busy;
}

/*
 * Limits a prune to the objects that are not busy, and derives its steps again.
 * False if that would still be refused.
 */
static bool narrow(const struct adviser *it, const struct name_list *busy,
                   struct lq_prune_case *about, struct lq_steps *steps)
{
    struct name_list names = no_names(it->arena);
    struct lq_topology *const part = lq_alloc(it->arena, sizeof(*part));
    struct lq_diags unheard;

    for (size_t i = 0; i < steps->items.count; ++i) {
        const struct lq_step *const step = lq_step_at(steps, i);

        if (!lq_map_get(&busy->index, step->name)) {
            add_name(&names,
                     step->logical ? step->logical->entry->name : step->name);
        }
    }
    add_name(&names, NULL);
    if (it->arena->failed || names.items.count == 1 ||
        !avoids_conflicts(it, names.items.items)) {
        return false;
    }
    /* the names alone choose every step that counts here */
    *part = (struct lq_topology){.entries = it->plan->entries,
                                 .whole = lq_whole(it->plan)};
    about->plan = part;
    about->only = names.items.items;
    lq_diags_init(&unheard, it->arena);
    return lq_prune(about, &unheard, steps) != LQ_NOMEM;
}

/* Tells apart the objects that steps of one kind delete. */
static const char *deletion_id(enum lq_step_kind kind, const char *name,
                               const struct lq_binding *binding,
                               struct lq_arena *arena)
{
    return lq_format(arena, "%d %s", (int)kind,
                     binding ? lq_planned_binding_id(binding, arena) : name);
}

/* Says which objects of definitions prune will not delete now. */
static void advise_on_kept(const struct adviser *it,
                           const struct name_list *busy,
                           const struct lq_steps *steps)
{
    struct lq_finding *const findings = it->diff->findings.items;
    struct name_list deleted = no_names(it->arena);

    for (size_t i = 0; i < steps->items.count; ++i) {
        const struct lq_step *const step = lq_step_at(steps, i);

        add_name(&deleted,
                 deletion_id(step->kind, step->name, step->binding, it->arena));
    }
    for (size_t i = 0; i < it->diff->findings.count; ++i) {
        struct lq_finding *const at = &findings[i];
        const bool is_busy = lq_map_get(&busy->index, at->name);

        if (!lq_is_unwanted(at)) {
            continue;
        }
        if (!lq_map_get(&deleted.index,
                        deletion_id(lq_deletion_of(at->resource), at->name,
                                    at->binding, it->arena))) {
            at->advice =
                "it is not safe to delete now, and 'lilyq prune --dry-run' "
                "says why: add it to the file, or remove that cause";
        } else if (is_busy && at->resource == LQ_POLICY) {
            at->advice =
                "without the policy, a queue may drop messages: add it "
                "to the file, or let them be consumed and compare again";
        } else if (is_busy && at->resource == LQ_QUEUE) {
            at->advice =
                "the queue has messages or consumers: add it to the file; "
                "or stop its publishers, let its consumers empty it, stop "
                "them, and compare again";
        }
    }
}

/* Adds a prune that agrees to so many queues and steps. */
static void add_prune(const struct adviser *it, size_t queues, size_t steps,
                      const char *const *only)
{
    const char **const agreement =
        lq_alloc_array(it->arena, 5, sizeof(*agreement));

    if (agreement) {
        agreement[0] = "--expect";
        agreement[1] = lq_format(it->arena, "%zu", queues);
        agreement[2] = "--max-steps";
        agreement[3] = lq_format(it->arena, "%zu", steps);
        add_command(
            it,
            (struct lilyq_command){.purpose = "to delete what is left over",
                                   .name = "prune",
                                   .agreement = agreement},
            NULL, only);
    }
}

/* Derives prune's steps for the broker as the other commands will leave it. */
static void advise_prune(const struct adviser *it, const struct lq_live *live)
{
    struct lq_live deployed;
    struct lq_prune_case about = {.plan = it->plan,
                                  .live = &deployed,
                                  .before = it->advice->before,
                                  .owns_vhost = it->advice->owns_vhost};
    struct lq_diags unheard; /* it knows no counts, so it refuses */
    struct lq_steps steps;
    struct name_list busy;
    size_t queues = 0;

    lq_diags_init(&unheard, it->arena);
    if (find_deployed(it, live, &deployed) != LQ_OK ||
        lq_prune(&about, &unheard, &steps) == LQ_NOMEM) {
        return;
    }
    busy = find_busy(it, &deployed, &steps);
    advise_on_kept(it, &busy, &steps);
    if (((busy.items.count > 0 || it->blocked) &&
         !narrow(it, &busy, &about, &steps)) ||
        steps.items.count == 0) {
        return;
    }
    for (size_t i = 0; i < steps.items.count; ++i) {
        queues += lq_step_at(&steps, i)->kind == LQ_STEP_DELETE_QUEUE;
    }
    add_prune(it, queues, steps.items.count, about.only);
}

bool lq_advice_has_prune(const struct lq_diff *diff, bool owns_vhost)
{
    for (size_t i = 0; i < diff->findings.count; ++i) {
        const struct lq_finding *const finding = lq_diff_at(diff, i);

        if (finding->code == LQ_BINDING_EXTRA ||
            (owns_vhost && lq_finding_is_undefined(finding) &&
             lq_finding_mender(finding))) {
            return true;
        }
    }
    return false;
}

void lq_advise_diff(const struct lq_advice *advice, struct lq_diff *diff)
{
    const struct lq_topology *const plan = advice->vhost->plan;
    const struct lq_live *live = advice->live;
    struct lq_live assumed;
    struct adviser it;

    if (diff->findings.count == 0 || (!live && !plan->entries)) {
        return;
    }
    if (!live) {
        live = &assumed;
        if (lq_live_of(advice->before ? advice->before : plan, advice->arena,
                       &assumed) != LQ_OK) {
            return;
        }
    }
    lq_diff_advise(plan, live, advice->arena, diff);
    /* no command takes a vhost for which the files have nothing */
    if (!plan->entries || (advice->vhost->name && lq_topology_is_empty(plan))) {
        return;
    }
    it = begin(advice, diff);
    /* an export or an earlier file may be all that names the vhost */
    if (!it.vhost && !plan->vhost && !lq_str_equal_or_null(live->vhost, "/")) {
        it.vhost = live->vhost;
    }
    /* the one apply of a whole file comes last, so its prune has to wait */
    if (advice->whole_file && !(it.menders & LILYQ_MENDS_MIGRATE) &&
        it.menders != LILYQ_MENDS_PRUNE) {
        return;
    }
    /* a binding that stays missing may be the successor of what is left over */
    if ((advise_deploy(&it) || !it.unbound) &&
        (it.menders & LILYQ_MENDS_PRUNE)) {
        advise_prune(&it, live);
    }
}

void lq_advise_whole_file(const struct lq_advice *advice,
                          const struct lq_diff_document *drift)
{
    const struct lq_record_finding *const records = drift->records.items;
    struct adviser it = begin(advice, &drift->diff);
    const char *flags[3] = {NULL};
    /* the steps of a topology that is not pruned yet would differ */
    const bool prunes = !it.blocked && !(it.menders & LILYQ_MENDS_PRUNE);
    size_t left = 0;

    it.vhost = NULL;
    it.menders &= LILYQ_MENDS_APPLY | LILYQ_MENDS_POLICIES;
    for (size_t i = 0; i < drift->records.count; ++i) {
        const bool password =
            lq_str_equal_or_null(records[i].field, "password");

        it.menders |= records[i].kind == LILYQ_MISSING ? LILYQ_MENDS_APPLY : 0U;
        left += records[i].kind == LILYQ_UNEXPECTED &&
                records[i].record->kind != LQ_RECORD_VHOST;
        if (records[i].kind == LILYQ_DIFFERENT) {
            flags[password] = password ? "--update-passwords" : "--update";
        }
    }
    flags[2] = it.menders & LILYQ_MENDS_POLICIES ? "--policies" : NULL;
    if (!it.blocked && !flags[0] && !flags[1]) {
        advise_deploy(&it);
    } else if (!it.blocked) {
        add_command(&it,
                    (struct lilyq_command){
                        .purpose = flags[1]
                                       ? "to set what differs, passwords too"
                                       : "to set what differs",
                        .name = "apply"},
                    flags, NULL);
    }
    if (prunes && left > 0) {
        add_prune(&it, 0, left, NULL);
    }
}

void lq_advise_apply(const struct lq_advice *advice, bool updates_policies)
{
    const struct lq_topology *const plan = advice->vhost->plan;
    const struct lq_live *const live = advice->live;
    struct lq_diff diff;
    struct adviser it;

    if (!plan->entries || lq_diff(plan, live, advice->arena, &diff) != LQ_OK) {
        return;
    }
    lq_diff_defined_policies(plan, live, advice->arena, &diff);
    lq_diff_advise(plan, live, advice->arena, &diff);
    it = begin(advice, &diff);
    /* any other command would be the one that was just refused */
    if ((it.menders & LILYQ_MENDS_MIGRATE) ||
        (!advice->whole_file &&
         (it.blocked ||
          ((it.menders & LILYQ_MENDS_POLICIES) && !updates_policies)))) {
        advise_deploy(&it);
    }
}
