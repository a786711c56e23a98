#include "api/choose.h"

#include "base/text.h"
#include "definitions/definitions.h"
#include "graph/part.h"
#include "plan/plan.h"

#include <string.h>

/* Marks the entries of these names. */
static enum lq_status mark(struct lilyq *run, const char *const *names,
                           bool *marks)
{
    enum lq_status status = LQ_OK;

    if (!*names) {
        return lq_error(&run->diags, NULL, "no entry is chosen");
    }
    for (; *names; ++names) {
        const struct lq_logical *logical = NULL;
        const enum lq_status found = lq_session_entry(run, *names, &logical);

        if (found == LQ_OK) {
            marks[logical - run->topology->logicals] = true;
        }
        status = lq_worse(status, found);
    }
    return status;
}

/* Copies the marked entries, or the others; returns the end of the copies. */
static struct lq_entry *copy(const struct lq_topology *topology,
                             const bool *marks, bool marked,
                             struct lq_entry *out)
{
    for (size_t i = 0; i < topology->logical_count; ++i) {
        if (marks[i] == marked) {
            *out++ = *topology->logicals[i].entry;
        }
    }
    return out;
}

/*
 * The part that the first entries of a plan make: each list of it begins with
 * what is theirs, as an exchange stands where the first of its entries does.
 */
static void cut(const struct lq_topology *whole, size_t count,
                struct lq_topology *out)
{
    const struct lq_logical *const end = whole->logicals + count;

    *out = *whole;
    out->logical_count = count;
    while (out->exchange_count > 0 &&
           whole->exchanges[out->exchange_count - 1].logical >= end) {
        --out->exchange_count;
    }
    while (out->queue_count > 0 &&
           whole->queues[out->queue_count - 1].logical >= end) {
        --out->queue_count;
    }
    out->binding_count = out->queue_count; /* each queue has one */
    out->bucket_count = out->queue_count - 2 * count;
}

/* Plans again, with the marked entries first. */
static enum lq_status rank(struct lilyq *run, const bool *marks)
{
    struct lq_arena *const arena = &run->arena;
    const size_t count = run->topology->logical_count;
    struct lq_entry *const entries =
        lq_alloc_array(arena, count, sizeof(*entries));
    struct lq_topology *const part = lq_alloc(arena, sizeof(*part));
    const struct lq_topology *whole = NULL;
    struct lq_diags unheard; /* what it says is known */
    size_t chosen = 0;

    if (!entries || !part) {
        return LQ_NOMEM;
    }
    chosen = (size_t)(copy(run->topology, marks, true, entries) - entries);
    copy(run->topology, marks, false, entries + chosen);
    lq_diags_init(&unheard, arena);
    if (lq_plan_build(entries, count, &unheard, &whole) != LQ_OK) {
        return LQ_NOMEM; /* the same entries were planned before */
    }
    cut(whole, chosen, part);
    run->chosen_warnings = run->diags;
    lq_array_init(&run->chosen_warnings.items, sizeof(struct lq_diag));
    part->capacity =
        lq_capacity_total(part->logicals, chosen, &run->chosen_warnings);
    lq_diags_sort(&run->chosen_warnings);
    run->ranked = whole;
    run->chosen = part;
    run->marks = marks;
    return LQ_OK;
}

/* Reports the names that neither an entry nor an object of the files has. */
static enum lq_status check_names(struct lilyq *run,
                                  const struct lq_topology *whole,
                                  const char *const *names)
{
    const char **const known = lq_alloc_array(
        &run->arena,
        whole->queue_count + whole->exchange_count + whole->policy_count + 1,
        sizeof(*known));
    enum lq_status status = known ? LQ_OK : LQ_NOMEM;
    size_t count = 0;

    for (size_t i = 0; known && i < whole->queue_count; ++i) {
        known[count++] = whole->queues[i].name;
    }
    for (size_t i = 0; known && i < whole->exchange_count; ++i) {
        known[count++] = whole->exchanges[i].name;
    }
    for (size_t i = 0; known && i < whole->policy_count; ++i) {
        known[count++] = whole->policies[i].name;
    }
    for (; known && *names; ++names) {
        const char *near = NULL;

        if (lq_wanted_has(whole, *names)) {
            continue;
        }
        near = lq_suggest(*names, known, count);
        status = lq_error(
            &run->diags, NULL, "no queue, exchange or policy is named '%s'%s",
            *names,
            near ? lq_format(&run->arena, "; did you mean '%s'?", near) : "");
    }
    return status;
}

bool lq_wanted_has(const struct lq_topology *plan, const char *name)
{
    bool found = false;

    for (size_t i = 0; !found && i < plan->queue_count; ++i) {
        found = lq_str_equal(plan->queues[i].name, name);
    }
    for (size_t i = 0; !found && i < plan->exchange_count; ++i) {
        found = lq_str_equal(plan->exchanges[i].name, name);
    }
    for (size_t i = 0; !found && i < plan->policy_count; ++i) {
        found = lq_str_equal(plan->policies[i].name, name);
    }
    return found;
}

/* Copies the exchanges of a part; one that another entry has stands alone. */
static void copy_exchanges(const struct lq_topology_part *part, struct lq_arena *arena,
                           struct lq_topology *out)
{
    const struct lq_topology *const whole = out->whole;
    struct lq_exchange *const kept =
        lq_alloc_array(arena, whole->exchange_count + 1, sizeof(*kept));

    out->exchanges = kept;
    out->exchange_count = 0;
    for (size_t i = 0; kept && i < whole->exchange_count; ++i) {
        struct lq_exchange exchange = whole->exchanges[i];
        const bool of_entries = i < out->entries->exchange_count;

        if (!of_entries) {
            exchange.logical = NULL;
        }
        if (of_entries || lq_map_get(&part->exchanges, exchange.name)) {
            kept[out->exchange_count++] = exchange;
        }
    }
}

/* Makes `out`, which is a copy of its `whole` so far, the part. */
static void copy_part(const struct lq_topology_part *part, struct lq_arena *arena,
                      struct lq_topology *out)
{
    const struct lq_topology *const whole = out->whole;
    struct lq_queue *const queues =
        lq_alloc_array(arena, whole->queue_count + 1, sizeof(*queues));
    struct lq_binding *const bindings =
        lq_alloc_array(arena, whole->binding_count + 1, sizeof(*bindings));
    struct lq_policy *const policies =
        lq_alloc_array(arena, whole->policy_count + 1, sizeof(*policies));

    copy_exchanges(part, arena, out);
    out->queues = queues;
    out->bindings = bindings;
    out->policies = policies;
    out->queue_count = out->binding_count = out->policy_count = 0;
    for (size_t i = 0; queues && i < whole->queue_count; ++i) {
        if (lq_map_get(&part->queues, whole->queues[i].name)) {
            queues[out->queue_count++] = whole->queues[i];
        }
    }
    for (size_t i = 0; bindings && i < whole->binding_count; ++i) {
        const struct lq_binding *const at = &whole->bindings[i];

        if (lq_map_get(at->to_exchange ? &part->exchanges : &part->queues,
                       at->destination)) {
            bindings[out->binding_count++] = *at;
        }
    }
    for (size_t i = 0; policies && i < whole->policy_count; ++i) {
        if (lq_map_get(&part->policies, whole->policies[i].name)) {
            policies[out->policy_count++] = whole->policies[i];
        }
    }
}

/* Plans entries and files again, with the entries of the part first. */
static enum lq_status rank_part(struct lilyq *run, const struct lq_topology_part *part,
                                const struct lq_topology **whole)
{
    const struct lq_topology *const entries = run->topology;
    const struct lq_definitions_input input = {
        .files = run->config.definitions.items,
        .count = run->config.definitions.count,
        .vhost = lq_option_text(run, LILYQ_OPTION_VHOST),
        .from_vhost = lq_option_text(run, LILYQ_OPTION_FROM_VHOST),
        .skip_policies = (*whole)->skips_policies};
    bool *const marks =
        lq_alloc_array(&run->arena, entries->logical_count, sizeof(*marks));
    struct lq_diags unheard; /* what it says is known */

    for (size_t i = 0; marks && i < entries->logical_count; ++i) {
        marks[i] = lq_map_get(&part->queues, entries->logicals[i].entry->name);
    }
    lq_diags_init(&unheard, &run->arena);
    return marks && rank(run, marks) == LQ_OK &&
                   lq_definitions_plan(&input, run->ranked, &unheard, whole) ==
                       LQ_OK
               ? LQ_OK
               : LQ_NOMEM;
}

enum lq_status lq_session_choose_part(struct lilyq *run,
                                      const char *const *names)
{
    const struct lq_topology *whole = lq_whole(run->wanted);
    struct lq_topology *const out = lq_alloc(&run->arena, sizeof(*out));
    struct lq_topology_part part;
    enum lq_status status =
        out ? lq_part_find(whole, names, &run->arena, &part) : LQ_NOMEM;

    if (status == LQ_OK && whole->logical_count > 0) {
        status = rank_part(run, &part, &whole);
    }
    if (status != LQ_OK) {
        return status;
    }
    *out = *whole;
    out->whole = whole;
    out->entries = run->chosen;
    out->logical_count = run->chosen->logical_count;
    out->bucket_count = run->chosen->bucket_count;
    out->capacity = run->chosen->capacity;
    copy_part(&part, &run->arena, out);
    run->wanted = out;
    return lq_arena_status(&run->arena, LQ_OK);
}

static enum lq_status choose(struct lilyq *run, const char *const *names)
{
    bool *marks = NULL;
    enum lq_status status = LQ_OK;

    if (!run->topology) {
        return lq_error(&run->diags, NULL, "there is no plan to choose from");
    }
    if (run->wanted && run->wanted->listed) {
        return lq_error(&run->diags, NULL,
                        "'--only' takes one vhost: choose it with '--vhost'");
    }
    if (run->wanted) {
        status = *names ? check_names(run, lq_whole(run->wanted), names)
                        : lq_error(&run->diags, NULL, "nothing is chosen");
        return status == LQ_OK ? lq_session_choose_part(run, names) : status;
    }
    marks = lq_alloc_array(&run->arena, run->topology->logical_count + 1,
                           sizeof(*marks));
    status = marks ? mark(run, names, marks) : LQ_NOMEM;
    return status == LQ_OK ? rank(run, marks) : status;
}

enum lilyq_status lilyq_choose(struct lilyq *run, const char *const *queues)
{
    const size_t first = run->diags.items.count;

    return lq_session_end(run, first, choose(run, queues));
}
