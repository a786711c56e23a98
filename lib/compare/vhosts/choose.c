#include "compare/vhosts/choose.h"

#include "core/base/text.h"
#include "core/routing/part.h"
#include "plan/v2/plan.h"

#include <string.h>

/* The names of a plan's queues, exchanges and policies: const char *. */
static struct lq_array list_names(const struct lq_topology *plan,
                                  struct lq_arena *arena)
{
    struct lq_array names = {.item_size = sizeof(const char *)};

    for (size_t i = 0; i < plan->queue_count; ++i) {
        lq_array_add(&names, &plan->queues[i].name, arena);
    }
    for (size_t i = 0; i < plan->exchange_count; ++i) {
        lq_array_add(&names, &plan->exchanges[i].name, arena);
    }
    for (size_t i = 0; i < plan->policy_count; ++i) {
        lq_array_add(&names, &plan->policies[i].name, arena);
    }
    return names;
}

struct lq_map lq_topology_names(const struct lq_topology *plan,
                                struct lq_arena *arena)
{
    const struct lq_array list = list_names(plan, arena);
    struct lq_map names = {.arena = arena};

    for (size_t i = 0; i < list.count; ++i) {
        lq_map_keep(&names, lq_array_pointer(&list, i), plan);
    }
    return names;
}

bool lq_chooses_exchange(const struct lq_topology *plan, const char *name)
{
    for (size_t i = 0;
         lq_has_prefix(name, LQ_ONLY_EXCHANGE) && i < plan->exchange_count;
         ++i) {
        if (lq_str_equal(plan->exchanges[i].name,
                         name + strlen(LQ_ONLY_EXCHANGE))) {
            return true;
        }
    }
    return false;
}

enum lq_status lq_find_entry(const struct lq_topology *plan, const char *name,
                             struct lq_diags *diags,
                             const struct lq_logical **out)
{
    for (size_t i = 0; i < plan->queue_count; ++i) {
        const struct lq_queue *const queue = &plan->queues[i];

        if (lq_str_equal(queue->name, name)) {
            *out = queue->logical;
            return queue->role == LQ_ROLE_MAIN
                       ? LQ_OK
                       : lq_error(diags, NULL,
                                  "'%s' is a queue of the entry '%s'; did you "
                                  "mean '%s'?",
                                  name, queue->group, queue->group);
        }
    }
    const char **const names =
        lq_alloc_array(diags->arena, plan->logical_count, sizeof(*names));
    for (size_t i = 0; names && i < plan->logical_count; ++i) {
        names[i] = plan->logicals[i].entry->name;
    }
    const char *const near =
        names ? lq_suggest(name, names, plan->logical_count) : NULL;
    return near ? lq_error(diags, NULL,
                           "no entry is named '%s'; did you mean '%s'?", name,
                           near)
                : lq_error(diags, NULL, "no entry is named '%s'", name);
}

/* Reports a name that no object has, with a likely one. LQ_INVALID. */
static enum lq_status report_unknown(const struct lq_topology *plan,
                                     const char *name, struct lq_diags *diags)
{
    struct lq_arena *const arena = diags->arena;
    const struct lq_array known = list_names(plan, arena);
    const char *const near = lq_suggest(name, known.items, known.count);

    return lq_error(diags, NULL, "no queue, exchange or policy is named '%s'%s",
                    name,
                    near ? lq_format(arena, "; did you mean '%s'?", near) : "");
}

/* The objects of a plan while they are copied, the chosen ones first. */
struct chosen_first {
    struct lq_topology_part set; /* its queues are names of groups */
    struct lq_map alone;         /* set of the exchanges of LQ_ONLY_EXCHANGE */
    struct lq_array logicals;    /* complete before the rest is copied */
    struct lq_map entries;       /* those logicals by name */
    struct lq_exchange *exchanges; /* with room for all */
    struct lq_map copied;          /* those exchanges by name */
    struct lq_array queues;
    struct lq_array bindings;
    struct lq_arena *arena;
};

/* The copy of the logical of an object; NULL for an object without one. */
static const struct lq_logical *copy_of(const struct chosen_first *copy,
                                        const struct lq_logical *logical)
{
    return logical ? lq_map_get(&copy->entries, logical->entry->name) : NULL;
}

static void copy_logicals(struct chosen_first *copy,
                          const struct lq_topology *plan, bool chosen)
{
    for (size_t i = 0; i < plan->logical_count; ++i) {
        const struct lq_logical *const logical = &plan->logicals[i];

        if (!lq_map_get(&copy->set.queues, logical->entry->name) != chosen) {
            lq_array_add(&copy->logicals, logical, copy->arena);
        }
    }
}

static void copy_exchange(struct chosen_first *copy,
                          struct lq_exchange exchange)
{
    if (exchange.name && !lq_map_get(&copy->copied, exchange.name)) {
        struct lq_exchange *const slot = &copy->exchanges[copy->copied.count];

        *slot = exchange;
        slot->logical = copy_of(copy, exchange.logical);
        lq_map_keep(&copy->copied, exchange.name, slot);
    }
}

/* Copies the objects that are chosen, or those that are not. */
static void copy_objects(struct chosen_first *copy,
                         const struct lq_topology *plan, bool chosen)
{
    const struct lq_topology_part *const set = &copy->set;

    for (size_t i = 0; i < plan->exchange_count; ++i) {
        if (!lq_map_get(&set->exchanges, plan->exchanges[i].name) != chosen ||
            lq_map_get(&copy->alone, plan->exchanges[i].name)) {
            copy_exchange(copy, plan->exchanges[i]);
        }
    }
    for (size_t i = 0; i < plan->queue_count; ++i) {
        struct lq_queue queue = plan->queues[i];

        if (!lq_map_get(&set->queues, queue.group) != chosen) {
            queue.logical = copy_of(copy, queue.logical);
            lq_array_add(&copy->queues, &queue, copy->arena);
        }
    }
    for (size_t i = 0; i < plan->binding_count; ++i) {
        struct lq_binding binding = plan->bindings[i];

        if (!(binding.to_exchange
                  ? lq_map_get(&set->exchanges, binding.destination)
                  : lq_map_get(&set->queues, binding.group)) != chosen) {
            binding.logical = copy_of(copy, binding.logical);
            lq_array_add(&copy->bindings, &binding, copy->arena);
        }
    }
}

/* A topology like `plan`, with the objects that are copied so far. */
static struct lq_topology copied_so_far(const struct chosen_first *copy,
                                        const struct lq_topology *plan)
{
    struct lq_topology out = *plan;

    out.logicals = copy->logicals.items;
    out.exchanges = copy->exchanges;
    out.exchange_count = copy->copied.count;
    out.queues = copy->queues.items;
    out.queue_count = copy->queues.count;
    out.bindings = copy->bindings.items;
    out.binding_count = copy->bindings.count;
    return out;
}

/* Makes the chosen part of `plan`, and its `whole`, from the logicals of
 * `copy`. */
static struct lq_topology *cut(struct chosen_first copy,
                               const struct lq_topology *plan,
                               size_t entry_count, struct lq_topology **whole)
{
    struct lq_topology *const part =
        lq_alloc_array(copy.arena, 2, sizeof(*part));
    const struct lq_logical *const logicals = copy.logicals.items;
    struct lq_exchange *const exchanges =
        lq_alloc_array(copy.arena, plan->exchange_count, sizeof(*exchanges));
    struct lq_diags unheard; /* the whole plan has warned of these sums */

    copy.exchanges =
        lq_alloc_array(copy.arena, plan->exchange_count, sizeof(*exchanges));
    if (!part || !exchanges || !copy.exchanges) {
        return NULL;
    }
    lq_map_init(&copy.copied, copy.arena);
    for (size_t i = 0; i < entry_count; ++i) {
        const struct lq_logical *const at = &logicals[i];

        copy_exchange(&copy, lq_entry_exchange(at, LQ_ROLE_MAIN,
                                               at->entry->exchange_name));
        copy_exchange(&copy,
                      lq_entry_exchange(at, LQ_ROLE_RETRY, at->retry_exchange));
        copy_exchange(&copy, lq_entry_exchange(at, LQ_ROLE_DEAD_LETTER,
                                               at->dead_letter_exchange));
    }
    /* a definitions file may define what an entry takes as external */
    for (size_t i = 0; i < plan->exchange_count; ++i) {
        const struct lq_exchange *const at = &plan->exchanges[i];
        struct lq_exchange *const taken =
            at->logical ? NULL : lq_map_get(&copy.copied, at->name);

        if (taken) {
            *taken = *at;
        }
    }
    copy_objects(&copy, plan, true);
    *part = copied_so_far(&copy, plan);
    /* in the part, the exchange of an entry that is left out stands alone */
    for (size_t i = 0; i < part->exchange_count; ++i) {
        exchanges[i] = part->exchanges[i];
        if (exchanges[i].logical &&
            !lq_map_get(&copy.set.queues, exchanges[i].group)) {
            exchanges[i].logical = NULL;
        }
    }
    copy_objects(&copy, plan, false);
    *whole = part + 1;
    **whole = copied_so_far(&copy, plan);
    part->whole = *whole;
    part->exchanges = exchanges;
    part->queues = copy.queues.items;
    part->bindings = copy.bindings.items;
    part->logical_count = entry_count;
    part->bucket_count = 0;
    for (size_t i = 0; i < entry_count; ++i) {
        part->bucket_count += logicals[i].bucket_count;
    }
    lq_diags_init(&unheard, copy.arena);
    part->capacity = lq_capacity_total(logicals, entry_count, &unheard);
    return part;
}

const struct lq_topology *lq_part_of(const struct lq_topology *all,
                                     const char *const *names,
                                     struct lq_arena *arena)
{
    struct chosen_first copy = {
        .set = {{.arena = arena}, {.arena = arena}, {.arena = arena}},
        .logicals.item_size = sizeof(struct lq_logical),
        .alone.arena = arena,
        .entries.arena = arena,
        .queues.item_size = sizeof(struct lq_queue),
        .bindings.item_size = sizeof(struct lq_binding),
        .arena = arena};
    struct lq_array policies = {.item_size = sizeof(struct lq_policy)};
    struct lq_array only = {.item_size = sizeof(const char *)};
    struct lq_topology *whole = NULL;

    if (all->entries) {
        lq_arena_note(arena, lq_part_find(all, names, arena, &copy.set));
    }
    for (; *names; ++names) {
        /* the part may outlive the caller's names */
        const char *const name = lq_strdup(arena, *names);

        lq_array_add(&only, &name, arena);
        if (!all->entries) {
            lq_map_keep(&copy.set.queues, *names, &copy);
        } else if (lq_has_prefix(name, LQ_ONLY_EXCHANGE)) {
            lq_map_keep(&copy.alone, name + strlen(LQ_ONLY_EXCHANGE), &copy);
        }
    }
    copy_logicals(&copy, all, true);
    const size_t entry_count = copy.logicals.count;
    copy_logicals(&copy, all, false);
    for (size_t i = 0; i < copy.logicals.count; ++i) {
        struct lq_logical *const at = lq_array_at(&copy.logicals, i);

        lq_map_keep(&copy.entries, at->entry->name, at);
    }
    struct lq_topology *const part = cut(copy, all, entry_count, &whole);
    if (!part || !lq_array_push(&only, arena)) {
        return NULL;
    }
    part->only = only.items;
    if (all->entries) {
        struct lq_topology *whole_entries = NULL;

        for (size_t i = 0; i < all->policy_count; ++i) {
            if (lq_map_get(&copy.set.policies, all->policies[i].name)) {
                lq_array_add(&policies, &all->policies[i], arena);
            }
        }
        part->policies = policies.items;
        part->policy_count = policies.count;
        /* the v2 part has no exchange but those of its entries */
        lq_map_init(&copy.set.exchanges, arena);
        lq_map_init(&copy.alone, arena);
        part->entries = cut(copy, all->entries, entry_count, &whole_entries);
        whole->entries = whole_entries;
    }
    return arena->failed ? NULL : part;
}

enum lq_status lq_choose(const struct lq_topology *all,
                         const char *const *names, struct lq_diags *diags,
                         const struct lq_topology **out)
{
    const struct lq_map known = lq_topology_names(all, diags->arena);
    const struct lq_logical *logical = NULL;
    enum lq_status status = LQ_OK;

    if (all->listed) {
        return lq_error(diags, NULL,
                        "'--only' takes one vhost: choose it with '--vhost'");
    }
    if (!*names) {
        return lq_error(diags, NULL, "%s is chosen",
                        all->entries ? "nothing" : "no entry");
    }
    for (const char *const *name = names; *name; ++name) {
        if (!all->entries) {
            status =
                lq_worse(status, lq_find_entry(all, *name, diags, &logical));
        } else if (!lq_map_get(&known, *name) &&
                   !lq_chooses_exchange(all, *name)) {
            status = lq_worse(status, report_unknown(all, *name, diags));
        }
    }
    const struct lq_topology *const part =
        status == LQ_OK ? lq_part_of(all, names, diags->arena) : NULL;
    *out = part ? part : *out;
    return lq_arena_status(diags->arena, status);
}
