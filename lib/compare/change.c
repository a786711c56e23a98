#include "compare/compare.h"

#include "base/map.h"
#include "base/text.h"
#include "compare/defined.h"
#include "compare/weights.h"
#include "live/planned.h"

#include <string.h>

/* Two plans while they are compared. */
struct change {
    const struct lq_topology *before;
    const struct lq_topology *after;
    struct lq_live old;          /* a broker that is as `before` says */
    struct lq_live new;          /* the same of `after` */
    struct lq_map old_exchanges; /* struct lq_exchange by name */
    struct lq_map old_queues;    /* struct lq_queue by name */
    struct lq_map new_logicals;  /* struct lq_logical by name */
    struct lq_arena *arena;
    struct lq_diff *diff;
};

/* Maps hold no pointers to const. */
static void note(struct lq_map *map, const char *name, const void *item)
{
    void *value = NULL;

    memcpy(&value, &item, sizeof(value));
    (void)lq_map_keep(map, name, value);
}

static enum lq_status prepare(struct change *change)
{
    const struct lq_topology *const before = change->before;
    const struct lq_topology *const after = change->after;

    lq_map_init(&change->old_exchanges, change->arena);
    lq_map_init(&change->old_queues, change->arena);
    lq_map_init(&change->new_logicals, change->arena);
    for (size_t i = 0; i < before->exchange_count; ++i) {
        note(&change->old_exchanges, before->exchanges[i].name,
             &before->exchanges[i]);
    }
    for (size_t i = 0; i < before->queue_count; ++i) {
        note(&change->old_queues, before->queues[i].name, &before->queues[i]);
    }
    for (size_t i = 0; i < after->logical_count; ++i) {
        note(&change->new_logicals, after->logicals[i].entry->name,
             &after->logicals[i]);
    }
    return lq_worse(lq_live_of(before, change->arena, &change->old),
                    lq_live_of(after, change->arena, &change->new));
}

static void add(const struct change *change, struct lq_finding finding,
                enum lq_finding_code code)
{
    finding.code = code;
    lq_diff_add(change->diff, &finding, change->arena);
}

/* The code that a finding about a broker has in a change of plans. */
static enum lq_finding_code code_of(enum lq_finding_code code)
{
    static const struct {
        enum lq_finding_code of_broker;
        enum lq_finding_code of_change;
    } pairs[] = {
        {LQ_EXCHANGE_MISSING, LQ_EXCHANGE_CREATED},
        {LQ_QUEUE_MISSING, LQ_QUEUE_CREATED},
        {LQ_BINDING_MISSING, LQ_BINDING_CREATED},
        {LQ_EXTERNAL_EXCHANGE_MISSING, LQ_EXTERNAL_EXCHANGE_WANTED},
        {LQ_EXTERNAL_QUEUE_MISSING, LQ_EXTERNAL_QUEUE_WANTED},
        {LQ_EXTERNAL_BINDING_MISSING, LQ_EXTERNAL_BINDING_WANTED},
        {LQ_QUEUE_PROPERTY_DIFFERENT, LQ_QUEUE_PROPERTY_CHANGED},
        {LQ_QUEUE_ARGUMENT_DIFFERENT, LQ_QUEUE_ARGUMENT_CHANGED},
        {LQ_EXCHANGE_PROPERTY_DIFFERENT, LQ_EXCHANGE_PROPERTY_CHANGED},
        {LQ_EXCHANGE_ARGUMENT_DIFFERENT, LQ_EXCHANGE_ARGUMENT_CHANGED},
        {LQ_POLICY_MISSING, LQ_POLICY_CREATED},
        {LQ_POLICY_DIFFERENT, LQ_POLICY_CHANGED},
    };

    for (size_t i = 0; i < sizeof(pairs) / sizeof(pairs[0]); ++i) {
        if (pairs[i].of_broker == code) {
            return pairs[i].of_change;
        }
    }
    return code;
}

/* Whether what a finding is about was external in the plan before. */
static bool was_external(const struct change *change,
                         const struct lq_finding *finding)
{
    const struct lq_exchange *exchange = NULL;
    const struct lq_queue *queue = NULL;

    switch (finding->resource) {
    case LQ_EXCHANGE:
        exchange = lq_map_get(&change->old_exchanges, finding->name);
        return exchange && exchange->ownership == LQ_EXTERNAL;
    case LQ_QUEUE:
        queue = lq_map_get(&change->old_queues, finding->name);
        return queue && queue->ownership == LQ_EXTERNAL;
    case LQ_BINDING:
    case LQ_POLICY:
    case LQ_VHOST:
        break;
    }
    return false;
}

static enum lq_status add_differences(const struct change *change)
{
    struct lq_diff found;
    enum lq_status status =
        lq_diff(change->after, &change->old, change->arena, &found);

    lq_diff_defined_policies(change->after, &change->old, change->arena,
                             &found);
    for (size_t i = 0; i < found.findings.count && status == LQ_OK; ++i) {
        const struct lq_finding *const finding = lq_diff_at(&found, i);

        /* an entry's exchange can only differ from what it finds on the broker
         */
        const bool as_found = finding->code == LQ_EXCHANGE_PROPERTY_DIFFERENT &&
                              LQ_FROM_ENTRY(finding);

        if (!was_external(change, finding)) {
            add(change, *finding,
                as_found ? finding->code : code_of(finding->code));
        }
    }
    return status;
}

static const char *owner_word(enum lq_ownership ownership)
{
    return ownership == LQ_EXTERNAL ? "external" : "framework_managed";
}

static void add_owner(const struct change *change, struct lq_finding about,
                      enum lq_ownership before, enum lq_ownership after)
{
    if (before == after) {
        return;
    }
    about.field = "topology_ownership";
    about.planned = (struct lq_side_value){owner_word(after), "string"};
    about.actual = (struct lq_side_value){owner_word(before), "string"};
    add(change, about,
        after == LQ_EXTERNAL ? LQ_OWNER_LEAVES : LQ_OWNER_ENTERS);
}

static void compare_exchange_owner(const struct change *change,
                                   const struct lq_exchange *after)
{
    const struct lq_exchange *const before =
        lq_map_get(&change->old_exchanges, after->name);
    const struct lq_finding about = lq_about_exchange(after);

    if (before) {
        add_owner(change, about, before->ownership, after->ownership);
    }
}

/* The main queue stands for all queues of its entry. */
static void compare_queue_owner(const struct change *change,
                                const struct lq_queue *after)
{
    const struct lq_queue *const before =
        lq_map_get(&change->old_queues, after->name);
    const struct lq_finding about = lq_about_queue(after);

    if (!before || (after->role != LQ_ROLE_MAIN && LQ_FROM_ENTRY(before) &&
                    lq_str_equal(before->logical->entry->name,
                                 after->logical->entry->name))) {
        return;
    }
    add_owner(change, about, before->ownership, after->ownership);
}

static void compare_owners(const struct change *change)
{
    const struct lq_topology *const after = change->after;

    for (size_t i = 0; i < after->exchange_count; ++i) {
        compare_exchange_owner(change, &after->exchanges[i]);
    }
    for (size_t i = 0; i < after->queue_count; ++i) {
        compare_queue_owner(change, &after->queues[i]);
    }
}

/* Adds what only the plan before has, for the same entry of the plan after. */
static void leave(const struct change *change, struct lq_finding about,
                  enum lq_finding_code code)
{
    /* a line of the former file would mislead */
    static const struct lq_place removed;

    about.place = &removed;
    if (about.logical) {
        about.logical =
            lq_map_get(&change->new_logicals, about.logical->entry->name);
        about.place = NULL;
    }
    add(change, about, code);
}

static void leave_exchange(const struct change *change,
                           const struct lq_exchange *before)
{
    if (!lq_live_exchange(&change->new, before->name)) {
        leave(change, lq_about_exchange(before),
              before->ownership == LQ_EXTERNAL ? LQ_EXTERNAL_EXCHANGE_DROPPED
                                               : LQ_EXCHANGE_ORPHANED);
    }
}

static void leave_queue(const struct change *change,
                        const struct lq_queue *before)
{
    if (!lq_live_queue(&change->new, before->name)) {
        leave(change, lq_about_queue(before),
              before->ownership == LQ_EXTERNAL ? LQ_EXTERNAL_QUEUE_DROPPED
                                               : LQ_QUEUE_ORPHANED);
    }
}

static void leave_binding(const struct change *change,
                          struct lq_binding_index *kept,
                          const struct lq_binding *before)
{
    const bool keeps_queue =
        before->to_exchange ||
        lq_live_queue(&change->new, before->destination) != NULL;

    if (lq_binding_index_has(kept, before) != LQ_LIVE_YES) {
        leave(change, lq_about_binding(before),
              before->ownership == LQ_EXTERNAL ? LQ_EXTERNAL_BINDING_DROPPED
              : keeps_queue                    ? LQ_BINDING_LEFT
                                               : LQ_BINDING_ORPHANED);
    }
}

static void leave_behind(const struct change *change)
{
    const struct lq_topology *const before = change->before;
    const struct lq_map policies = lq_policy_index(&change->new, change->arena);
    struct lq_binding_index kept = {.live = &change->new,
                                    .ids.arena = change->arena};

    for (size_t i = 0; i < before->exchange_count; ++i) {
        leave_exchange(change, &before->exchanges[i]);
    }
    for (size_t i = 0; i < before->queue_count; ++i) {
        leave_queue(change, &before->queues[i]);
    }
    for (size_t i = 0; i < before->binding_count; ++i) {
        leave_binding(change, &kept, &before->bindings[i]);
    }
    for (size_t i = 0; i < before->policy_count; ++i) {
        const struct lq_finding about = {.resource = LQ_POLICY,
                                         .name = before->policies[i].name};

        if (!lq_map_get(&policies, about.name)) {
            leave(change, about, LQ_POLICY_ORPHANED);
        }
    }
}

enum lq_status lq_change(const struct lq_topology *before,
                         const struct lq_topology *after,
                         struct lq_arena *arena, struct lq_diff *out)
{
    struct change change = {
        .before = before, .after = after, .arena = arena, .diff = out};
    enum lq_status status = prepare(&change);

    *out = (struct lq_diff){.counts = {0}};
    lq_array_init(&out->findings, sizeof(struct lq_finding));
    if (status == LQ_OK) {
        compare_owners(&change);
        status = add_differences(&change);
        leave_behind(&change);
        lq_diff_mark_reweighted(after, &change.old, arena, out);
    }
    return status;
}
