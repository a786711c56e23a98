#include "api/session.h"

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

static enum lq_status choose(struct lilyq *run, const char *const *names)
{
    bool *marks = NULL;
    enum lq_status status = LQ_OK;

    if (!run->topology) {
        return lq_error(&run->diags, NULL, "there is no plan to choose from");
    }
    if (run->wanted) {
        return lq_session_need_entries(run, "'--only'");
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
