#include "compare/lint/ties.h"

#include "core/base/text.h"

/* So many orders are tried. A set of orders has a bit for each. */
#define ORDERS_MAX 64
/* So many queues are linted in all, to let each policy win each of its ties. */
#define QUEUES_FOR_WINNERS 500000
/* The same, to combine the winners of different ties. */
#define QUEUES_FOR_COMBINATIONS 8000

struct tied_policy {
    const struct lq_live_policy *policy;
    size_t unwon;    /* its ties that it has won in no order yet */
    uint64_t chance; /* places it among policies with the same `unwon` */
};

/* A policy in one tie. A tie is an array of candidates, up to a zeroed item. */
struct candidate {
    struct tied_policy *tied;
    uint64_t wins; /* a set of orders */
    bool must_win; /* false: its object has too many winners to try each */
};

struct tie_search {
    struct lq_arena *arena;
    struct lq_array policies[2]; /* struct tied_policy; [1]: the operator's */
    struct lq_array ties;        /* struct candidate * */
    struct lq_map by_queue;      /* a tie of each queue that has any */
    size_t candidates;           /* of all ties together */
    size_t unwon;                /* those that have to win, and have not yet */
    bool has_too_many;           /* winners on some object, so they need not */
    struct lq_array reports;     /* struct lq_lint_report, for each order */
};

/* Notes the ties of policies, and of operator policies, on an object. */
static void add_ties(struct tie_search *search, const struct lq_policies *all,
                     enum lq_target target, const char *name)
{
    const struct lq_winners pairs =
        lq_winners_of(all, target, name, search->arena);
    const bool must_win = !lq_winners_are_too_many(&pairs);

    for (int kind = 0; kind < 2; ++kind) {
        const struct lq_ready_policies *const ready =
            kind ? &all->operator_policies : &all->policies;
        const struct lq_array winners =
            kind ? pairs.operator_policies : pairs.policies;
        struct candidate *const tie =
            winners.count > 1 && lq_array_pointer(&winners, winners.count - 1)
                ? lq_alloc_array(search->arena, winners.count + 1, sizeof(*tie))
                : NULL;

        if (!tie || search->arena->failed) {
            continue;
        }
        for (size_t i = 0; i < winners.count; ++i) {
            const struct lq_live_policy *const policy =
                lq_array_pointer(&winners, i);
            const struct lq_ready_policy *const item =
                lq_map_get(&ready->by_name, policy->name);

            tie[i].tied = lq_array_at(&search->policies[kind], item->index);
            tie[i].must_win = must_win;
            ++tie[i].tied->unwon;
        }
        search->candidates += winners.count;
        search->unwon += must_win ? winners.count : 0;
        search->has_too_many |= !must_win;
        lq_array_add(&search->ties, &tie, search->arena);
        if (target != LQ_TARGET_EXCHANGE) {
            lq_map_keep(&search->by_queue, name, tie);
        }
    }
}

static void find_ties(const struct lq_tie_lint *lint, struct tie_search *search)
{
    const struct lq_live *const live = lint->policies->live;
    const struct lq_queue_graph *const graph = lint->graph;

    for (int kind = 0; kind < 2; ++kind) {
        const struct lq_array *const list =
            kind ? &live->operator_policies : &live->policies;

        lq_array_init(&search->policies[kind], sizeof(struct tied_policy));
        for (size_t i = 0; i < list->count; ++i) {
            lq_array_add(
                &search->policies[kind],
                &(struct tied_policy){.policy = lq_live_policy_at(list, i)},
                search->arena);
        }
    }
    for (size_t i = 0; i < live->exchanges.count; ++i) {
        add_ties(search, lint->policies, LQ_TARGET_EXCHANGE,
                 lq_live_exchange_at(live, i)->name);
    }
    for (size_t i = 0; graph && i < graph->count; ++i) {
        const struct lq_queue_node *const node = &graph->nodes[i];

        if (!node->facts.policies_known) {
            add_ties(search, lint->policies, lq_target_of_type(node->type),
                     node->queue->name);
        }
    }
    for (size_t i = 0; lint->entries && i < lint->entries->queue_count; ++i) {
        const struct lq_queue *const queue = &lint->entries->queues[i];

        add_ties(search, lint->policies,
                 lq_target_of(queue->logical->entry->queue_type), queue->name);
    }
}

/* The policy that has most ties left to win comes first. */
static int compare_policies(const void *left, const void *right)
{
    const struct tied_policy *const a = left;
    const struct tied_policy *const b = right;

    if (a->unwon != b->unwon) {
        return a->unwon > b->unwon ? -1 : 1;
    }
    return (a->chance > b->chance) - (a->chance < b->chance);
}

/*
 * Puts policies in a new order, as an array of pointers. It depends on their
 * names, and not on their order in the files.
 */
static struct lq_array shuffle(struct lq_array policies, struct lq_arena *arena)
{
    struct tied_policy *items = policies.items;
    struct lq_array order = {.item_size = sizeof(void *)};

    for (size_t i = 0; i < policies.count; ++i) {
        for (const char *at = items[i].policy->name; *at; ++at) {
            items[i].chance ^= (items[i].chance >> 32) + (unsigned char)*at;
            items[i].chance *= UINT64_C(0x9e3779b97f4a7c15);
        }
    }
    items = lq_clone(arena, items, policies.count * sizeof(*items));
    policies.items = items;
    policies.count = items ? policies.count : 0;
    lq_array_sort(&policies, compare_policies);
    for (size_t i = 0; i < policies.count; ++i) {
        lq_array_add(&order, &items[i].policy, arena);
    }
    return order;
}

/* Notes the winners of an order. False: an earlier order has the same. */
static bool note_winners(struct tie_search *search, uint64_t order)
{
    uint64_t alike = order - 1;

    for (size_t i = 0; i < search->ties.count; ++i) {
        struct candidate *winner = lq_array_pointer(&search->ties, i);

        for (struct candidate *at = winner; at->tied; ++at) {
            winner = compare_policies(at->tied, winner->tied) < 0 ? at : winner;
        }
        winner->wins |= order;
        alike &= winner->wins;
    }
    /* only now, since `unwon` decides the order */
    for (size_t i = 0; i < search->ties.count; ++i) {
        for (struct candidate *at = lq_array_pointer(&search->ties, i);
             at->tied; ++at) {
            at->tied->unwon -= at->wins == order;
            search->unwon -= at->must_win && at->wins == order;
            at->wins &= alike ? ~order : UINT64_MAX;
        }
    }
    return alike == 0;
}

/* A finding, as all orders have it. */
struct merged_finding {
    unsigned worst;  /* the highest rank_of() */
    size_t first;    /* the first report with that rank */
    uint64_t orders; /* that have that rank */
    enum lq_lint_code code;
    unsigned line;
    struct merged_finding *next; /* under the same key of the map */
};

/* The merged finding of the same code and subject; NULL: out of memory. */
static struct merged_finding *merged_of(struct lq_map *all,
                                        const struct lq_lint_finding *finding)
{
    const char *const cause = finding->identity.cause;
    /* the text on a queue may name a policy, whichever is in force */
    const char *const key =
        finding->queue
            ? lq_joined(all->arena, cause ? cause : "", "\n", finding->queue)
            : lq_format(all->arena, "%s\n%s",
                        finding->group ? finding->group : "", finding->text);
    struct merged_finding *first = lq_map_get(all, key);
    struct merged_finding **at = &first;

    while (*at && ((*at)->code != finding->code ||
                   (*at)->line != finding->place.line)) {
        at = &(*at)->next;
    }
    if (!*at) {
        *at = lq_clone(all->arena,
                       &(struct merged_finding){.code = finding->code,
                                                .line = finding->place.line},
                       sizeof(**at));
        lq_map_keep(all, key, first);
    }
    return *at;
}

/* A policy that wins a tie only in orders of this set, or NULL. */
static const struct tied_policy *find_cause(const struct candidate *tie,
                                            uint64_t orders)
{
    const uint64_t first = orders & -orders;

    while (tie && tie->tied && !(tie->wins & first)) {
        ++tie;
    }
    return tie && !(tie->wins & ~orders) ? tie->tied : NULL;
}

/* Says under which winner a finding occurs, and how to end the tie. */
static void add_condition(const struct tie_search *search, uint64_t orders,
                          struct lq_lint_finding *finding)
{
    struct lq_arena *const arena = search->arena;
    const char *const queue = finding->queue ? finding->queue : finding->member;
    /* with fewer orders than ties, an unrelated winner can fit by chance */
    const bool is_clear = search->ties.count < search->reports.count;
    const struct tied_policy *cause =
        queue && is_clear
            ? find_cause(lq_map_get(&search->by_queue, queue), orders)
            : NULL;

    for (size_t i = 0; !cause && is_clear && i < search->ties.count; ++i) {
        cause = find_cause(lq_array_pointer(&search->ties, i), orders);
    }
    finding->text =
        cause ? lq_format(arena, "if policy '%s' wins a tie of priorities, %s",
                          lq_shown(arena, cause->policy->name), finding->text)
              : lq_format(arena,
                          "depending on which policies win their ties of "
                          "priorities, %s",
                          finding->text);
    finding->advice =
        lq_format(arena,
                  "end the tie with a higher priority for the policy that is "
                  "meant; if the finding stays, %s",
                  finding->advice);
}

/* The higher, the worse: by severity, and then if the files are the cause. */
static unsigned rank_of(const struct lq_lint_finding *finding)
{
    return 2 * finding->severity + !finding->identity.is_outside_files;
}

/* Lists the struct merged_finding * of each finding of each report, in turn. */
static struct lq_array find_worst(const struct tie_search *search)
{
    const struct lq_lint_report *const reports = search->reports.items;
    struct lq_map all = {.arena = search->arena};
    struct lq_array list = {.item_size = sizeof(void *)};

    for (size_t order = 0; order < search->reports.count; ++order) {
        for (size_t i = 0; i < reports[order].findings.count; ++i) {
            const struct lq_lint_finding *const at =
                lq_lint_at(&reports[order], i);
            struct merged_finding *const merged = merged_of(&all, at);

            lq_array_add(&list, &merged, search->arena);
            if (merged && (!merged->orders || rank_of(at) > merged->worst)) {
                merged->worst = rank_of(at);
                merged->first = order;
                merged->orders = 0;
            }
            if (merged && rank_of(at) == merged->worst) {
                merged->orders |= UINT64_C(1) << order;
            }
        }
    }
    return list;
}

/* Gives `out` each finding once, from the first order in which it is worst. */
static void merge(const struct tie_search *search, struct lq_lint_report *out)
{
    const struct lq_lint_report *const reports = search->reports.items;
    const size_t count = search->reports.count;
    const uint64_t every = UINT64_MAX >> (ORDERS_MAX - count);
    const struct lq_array all = find_worst(search);
    size_t next = 0;

    if (search->arena->failed) {
        return;
    }
    /* in the room of the first report, never ahead of the finding that is read
     */
    out->findings = reports[0].findings;
    out->findings.count = 0;
    for (size_t order = 0; order < count; ++order) {
        for (size_t i = 0; i < reports[order].findings.count; ++i) {
            struct lq_lint_finding finding = *lq_lint_at(&reports[order], i);
            const struct merged_finding *const merged =
                lq_array_pointer(&all, next++);

            if (merged->first != order) {
                continue;
            }
            if (merged->orders != every) {
                /* under another winner, the comment or policy has its use */
                if (finding.code == LQ_LINT_IGNORE_UNUSED ||
                    finding.code == LQ_LINT_POLICY_UNUSED) {
                    continue;
                }
                add_condition(search, merged->orders, &finding);
            }
            finding.order = out->findings.count;
            lq_array_add(&out->findings, &finding, search->arena);
        }
    }
    lq_lint_sort(&out->findings);
}

enum lq_status lq_lint_under_ties(const struct lq_tie_lint *lint,
                                  struct lq_lint_report *out)
{
    const struct lq_live *const live = lint->policies->live;
    struct lq_arena *const arena = lint->arena;
    struct tie_search search = {.arena = arena,
                                .ties.item_size = sizeof(void *),
                                .by_queue.arena = arena,
                                .reports.item_size = sizeof(*out)};

    if (live->policies.count > 1 || live->operator_policies.count > 1) {
        find_ties(lint, &search);
    }
    if (search.ties.count == 0) {
        return lint->run(lint->context, live, out);
    }
    /* matching sixteen policies takes about as long as checking a queue */
    const size_t size = live->queues.count + live->policies.count +
                        search.candidates / 16 +
                        (lint->entries ? lint->entries->queue_count : 0);

    for (size_t tried = 0;
         tried < ORDERS_MAX &&
         search.reports.count * size <
             (search.unwon > 0 ? QUEUES_FOR_WINNERS : QUEUES_FOR_COMBINATIONS);
         ++tried) {
        struct lq_live *const ordered = lq_clone(arena, live, sizeof(*live));

        if (!ordered) {
            return LQ_NOMEM;
        }
        ordered->policies = shuffle(search.policies[0], arena);
        ordered->operator_policies = shuffle(search.policies[1], arena);
        ordered->first_wins_ties = true;
        if (!note_winners(&search, UINT64_C(1) << search.reports.count)) {
            continue;
        }
        const enum lq_status status =
            lq_arena_status(arena, lint->run(lint->context, ordered, out));
        if (status != LQ_OK || !lq_array_add(&search.reports, out, arena)) {
            return lq_arena_status(arena, status);
        }
    }
    merge(&search, out);
    if ((search.unwon > 0 || search.has_too_many) && !lint->only_errors) {
        const struct lq_lint_finding unchecked = {
            .code = LQ_LINT_UNKNOWN,
            .severity = LILYQ_SEVERITY_WARNING,
            .place.file = out->file,
            .field = LQ_FIELD_COUNT,
            .skips_winners = true,
            .text = LQ_TOO_MANY_WINNERS,
            .advice = LQ_END_TIES,
            .reason = lq_accepted_find(lint->accepted, LQ_LINT_UNKNOWN, "")};

        lq_array_add(&out->findings, &unchecked, arena);
    }
    lq_lint_count(out);
    return lq_arena_status(arena, LQ_OK);
}
