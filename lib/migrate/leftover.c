#include "migrate/leftover.h"

#include "base/text.h"
#include "compare/compare.h"
#include "model/own.h"
#include "policy/pcre.h"

/* Allocates an item and adds a pointer to it; NULL: out of memory. */
static void *add(struct lq_array *array, size_t size, struct lq_arena *arena)
{
    void *const item = lq_alloc(arena, size);
    void **const place = item ? lq_array_push(array, arena) : NULL;

    if (!place) {
        return NULL;
    }
    *place = item;
    return item;
}

static struct lq_left_binding *way_at(const struct lq_leftovers *left,
                                      size_t index)
{
    return ((struct lq_left_binding *const *)left->bindings.items)[index];
}

static struct lq_left_exchange *source_at(const struct lq_leftovers *left,
                                          size_t index)
{
    return ((struct lq_left_exchange *const *)left->exchanges.items)[index];
}

static const char *reason_of(const struct lq_finding *finding)
{
    if (finding->code == LQ_QUEUE_OF_V1 || finding->code == LQ_EXCHANGE_OF_V1) {
        return "topology v1 left it";
    }
    if (lq_finding_is_of_gone(finding)) {
        return "the plan has no entry for it";
    }
    return finding->role == LQ_ROLE_RETRY ? "the plan no longer has this delay"
                                          : "the plan no longer has it";
}

static void take_queue(struct lq_leftovers *left,
                       const struct lq_finding *finding)
{
    const struct lq_live_queue *const live =
        lq_live_queue(left->live, finding->name);
    const bool gone = lq_finding_is_of_gone(finding);
    struct lq_left_queue *leaver = NULL;

    if (!live) {
        return;
    }
    leaver = add(&left->queues, sizeof(*leaver), left->arena);
    if (leaver) {
        *leaver = (struct lq_left_queue){
            .name = live->name,
            .live = live,
            .logical = gone ? NULL : finding->logical,
            .role = finding->role,
            .phase = gone || finding->role != LQ_ROLE_RETRY ? LQ_LEFT_FAMILIES
                                                            : LQ_LEFT_BUCKETS,
            .why = reason_of(finding)};
        (void)lq_map_keep(&left->queue_index, leaver->name, leaver);
    }
}

bool lq_left_is_chosen(const struct lq_leftovers *left,
                       const struct lq_logical *logical)
{
    for (const char *const *name = left->only; logical && name && *name;
         ++name) {
        if (lq_str_equal(*name, logical->entry->name)) {
            return true;
        }
    }
    return !left->only;
}

static bool has_text(const struct lq_live_arguments *arguments, const char *key,
                     const char *text)
{
    const struct lq_live_argument *const found =
        lq_live_argument(arguments, key);

    return found && found->type == LQ_LIVE_STRING &&
           lq_str_equal(found->text, text);
}

static bool may_be_key(struct lq_routing_key keys, const char *key)
{
    return keys.is_pattern
               ? lq_topic_match(keys.text, LQ_EXACT_KEY(key)) != LQ_MATCH_NO
               : lq_str_equal(keys.text, key);
}

/* Whether dead letters reach their target without a further exchange. */
static bool is_one_hop(const struct lq_live *live,
                       const struct lq_queue_edge *edge)
{
    const struct lq_live_binding *at =
        lq_live_bindings_to(live, edge->to->queue->name);

    while (at && !(lq_str_equal(at->source, edge->from->exchange) &&
                   may_be_key(edge->key, at->routing_key))) {
        at = at->next;
    }
    return at || !*edge->from->exchange;
}

static bool may_pass(const struct lq_live *live,
                     const struct lq_queue_edge *edge,
                     const struct lq_binding *binding)
{
    return may_be_key(edge->key, binding->routing_key) &&
           (lq_str_equal(edge->from->exchange, binding->source) ||
            (*binding->source && !is_one_hop(live, edge)));
}

const char *lq_left_dead_letter_source(const struct lq_leftovers *left,
                                       const struct lq_binding *binding)
{
    const struct lq_queue_node *const target =
        lq_graph_node(&left->graph, binding->destination);
    const struct lq_queue_edge *edge = target ? target->in : NULL;

    for (; edge; edge = edge->next_in) {
        const char *const source = edge->from->queue->name;

        if (edge->from != target && !lq_map_get(&left->queue_index, source) &&
            may_pass(left->live, edge, binding)) {
            return source;
        }
    }
    return NULL;
}

static bool leads_to_leftover(const struct lq_leftovers *left,
                              const struct lq_live_binding *binding)
{
    return !binding->to_exchange &&
           lq_map_get(&left->queue_index, binding->destination);
}

static bool binding_stays(const struct lq_leftovers *left,
                          const struct lq_live_binding *binding)
{
    return !leads_to_leftover(left, binding) && !lq_left_goes(left, binding);
}

/* Whether the exchange and key of a binding still lead somewhere without it. */
static bool has_other_destination(const struct lq_leftovers *left,
                                  const struct lq_binding *binding)
{
    for (size_t i = 0; i < left->live->bindings.count; ++i) {
        const struct lq_live_binding *const at =
            lq_live_binding_at(left->live, i);

        if (lq_str_equal(at->source, binding->source) &&
            lq_str_equal(at->routing_key, binding->routing_key) &&
            !lq_str_equal(at->destination, binding->destination) &&
            binding_stays(left, at)) {
            return true;
        }
    }
    return false;
}

static void add_binding(struct lq_leftovers *left,
                        const struct lq_binding *binding, const char *why)
{
    struct lq_left_binding *const item =
        add(&left->bindings, sizeof(*item), left->arena);
    struct lq_left_binding *first = NULL;

    if (!item) {
        return;
    }
    *item = (struct lq_left_binding){.binding = binding, .why = why};
    first = lq_map_keep(&left->binding_index, binding->destination, item);
    if (first && first != item) {
        item->next = first->next;
        first->next = item;
    }
}

static void keep_binding(struct lq_leftovers *left,
                         const struct lq_binding *binding,
                         const char *needed_by)
{
    struct lq_kept_binding *const item =
        lq_array_push(&left->kept, left->arena);

    if (item) {
        *item = (struct lq_kept_binding){binding, needed_by};
    }
}

static void add_unless_needed(struct lq_leftovers *left,
                              const struct lq_binding *binding, const char *why)
{
    const char *const source = lq_left_dead_letter_source(left, binding);

    if (source && !has_other_destination(left, binding)) {
        keep_binding(left, binding, source);
    } else {
        add_binding(left, binding, why);
    }
}

static void take_binding(struct lq_leftovers *left,
                         const struct lq_finding *finding)
{
    const struct lq_binding *const binding = finding->binding;

    if (lq_live_is_bound(left->live, binding) == LQ_LIVE_NO) {
        return;
    }
    /* Anybody may bind a main queue, so its keys say nothing of their owner. */
    if (!left->before && binding->role == LQ_ROLE_MAIN) {
        keep_binding(left, binding, NULL);
        return;
    }
    add_unless_needed(left, binding, reason_of(finding));
}

/* Whether an exchange is a dead-letter or alternate exchange of what stays. */
static bool is_referenced(const struct lq_leftovers *left, const char *exchange)
{
    const struct lq_live *const live = left->live;
    const struct lq_live_exchange *const *const exchanges =
        live->exchanges.items;

    for (size_t i = 0; i < live->exchanges.count; ++i) {
        if (has_text(&exchanges[i]->arguments, "alternate-exchange",
                     exchange)) {
            return true;
        }
    }
    for (size_t i = 0; i < live->policies.count; ++i) {
        const struct lq_live_arguments *const definition =
            &lq_live_policy_at(&live->policies, i)->definition;

        if (has_text(definition, "alternate-exchange", exchange) ||
            has_text(definition, "dead-letter-exchange", exchange)) {
            return true;
        }
    }
    for (size_t i = 0; i < live->queues.count; ++i) {
        const struct lq_live_queue *const queue = lq_live_queue_at(live, i);

        if (has_text(&queue->arguments, "x-dead-letter-exchange", exchange) &&
            !lq_map_get(&left->queue_index, queue->name)) {
            return true;
        }
    }
    return false;
}

/* Whether an exchange has a binding that stays, or one that goes. */
static bool has_binding(const struct lq_leftovers *left, const char *exchange,
                        bool stays)
{
    for (size_t i = 0; i < left->live->bindings.count; ++i) {
        const struct lq_live_binding *const at =
            lq_live_binding_at(left->live, i);

        if (lq_str_equal(at->source, exchange) &&
            binding_stays(left, at) == stays) {
            return true;
        }
    }
    return false;
}

/* Unbinds the queues that go from a v1 exchange that other entries still use.
 */
static void take_v1_bindings(struct lq_leftovers *left, const char *exchange)
{
    for (size_t i = 0; i < left->live->bindings.count; ++i) {
        const struct lq_live_binding *const at =
            lq_live_binding_at(left->live, i);
        const struct lq_left_queue *const queue =
            lq_map_get(&left->queue_index, at->destination);
        struct lq_binding *binding = NULL;

        if (queue && !at->to_exchange && lq_str_equal(at->source, exchange)) {
            binding = lq_alloc(left->arena, sizeof(*binding));
        }
        if (binding) {
            *binding = (struct lq_binding){.source = at->source,
                                           .destination = at->destination,
                                           .routing_key = at->routing_key,
                                           .role = queue->role,
                                           .logical = queue->logical};
            add_unless_needed(left, binding, queue->why);
        }
    }
}

static void take_exchange(struct lq_leftovers *left,
                          const struct lq_finding *finding)
{
    struct lq_left_exchange *source = NULL;

    if (!lq_live_exchange(left->live, finding->name)) {
        return;
    }
    if (has_binding(left, finding->name, true) ||
        is_referenced(left, finding->name)) {
        if (finding->code == LQ_EXCHANGE_OF_V1) {
            take_v1_bindings(left, finding->name);
        }
        return;
    }
    source = add(&left->exchanges, sizeof(*source), left->arena);
    if (source) {
        *source = (struct lq_left_exchange){.name = finding->name,
                                            .role = finding->role,
                                            .logical = finding->logical};
        (void)lq_map_keep(&left->exchange_index, source->name, source);
    }
}

/* The entry of the earlier plan that had what a finding is about, or NULL. */
static const struct lq_logical *earlier_entry(const struct lq_own *earlier,
                                              const struct lq_finding *finding)
{
    const struct lq_own_exchange *const exchange =
        lq_own_exchange(earlier, finding->name);
    const struct lq_binding *const binding =
        lq_own_binding_to(earlier, finding->name);

    if (finding->resource == LQ_EXCHANGE) {
        return exchange ? exchange->logical : NULL;
    }
    return binding ? binding->logical : NULL;
}

/*
 * Whether something may go. An entry that the plan does not have may just as
 * well be another plan's: only an earlier plan can tell. An exchange is also
 * chosen with any entry that it has a binding for.
 */
static bool may_go(const struct lq_leftovers *left,
                   const struct lq_own *earlier,
                   const struct lq_finding *finding)
{
    if (!left->before && lq_finding_is_of_gone(finding)) {
        return false;
    }
    return lq_left_is_chosen(left, left->before
                                       ? earlier_entry(earlier, finding)
                                       : finding->logical) ||
           (finding->resource == LQ_EXCHANGE &&
            has_binding(left, finding->name, false));
}

/* Takes the resources of one kind that a former plan had. */
static void take(struct lq_leftovers *left, const struct lq_own *earlier,
                 const struct lq_diff *diff, enum lq_resource resource)
{
    static void (*const takers[LQ_FINDING_CODE_COUNT])(
        struct lq_leftovers * left, const struct lq_finding *finding) = {
        [LQ_QUEUE_ORPHANED] = take_queue,
        [LQ_QUEUE_OF_V1] = take_queue,
        [LQ_EXCHANGE_ORPHANED] = take_exchange,
        [LQ_EXCHANGE_OF_V1] = take_exchange,
        [LQ_BINDING_ORPHANED] = take_binding,
        [LQ_BINDING_LEFT] = take_binding,
    };

    for (size_t i = 0; i < diff->findings.count; ++i) {
        const struct lq_finding *const finding = lq_diff_at(diff, i);

        if (finding->resource == resource && takers[finding->code] &&
            may_go(left, earlier, finding)) {
            takers[finding->code](left, finding);
        }
    }
}

/* When a binding goes. */
static enum lq_left_phase phase_of(const struct lq_leftovers *left,
                                   const struct lq_left_binding *way)
{
    const struct lq_left_queue *const leaver =
        lq_map_get(&left->queue_index, way->binding->destination);
    const struct lq_left_exchange *const source =
        lq_map_get(&left->exchange_index, way->binding->source);

    if (!leaver) {
        return source && source->role == LQ_ROLE_RETRY ? LQ_LEFT_BUCKETS
                                                       : LQ_LEFT_WAYS;
    }
    if (leaver->phase == LQ_LEFT_BUCKETS) {
        return LQ_LEFT_BUCKETS;
    }
    return leaver->logical || leaver->role == LQ_ROLE_MAIN ? LQ_LEFT_WAYS
                                                           : LQ_LEFT_FAMILIES;
}

static void place_ways(struct lq_leftovers *left)
{
    for (size_t i = 0; i < left->exchanges.count; ++i) {
        struct lq_left_exchange *const source = source_at(left, i);

        source->phase =
            source->role == LQ_ROLE_RETRY ? LQ_LEFT_BUCKETS : LQ_LEFT_WAYS;
    }
    for (size_t i = 0; i < left->bindings.count; ++i) {
        struct lq_left_binding *const way = way_at(left, i);
        struct lq_left_exchange *const source =
            lq_map_get(&left->exchange_index, way->binding->source);

        way->phase = phase_of(left, way);
        if (source && way->phase > source->phase) {
            source->phase = way->phase;
        }
    }
}

bool lq_left_is_unbound(const struct lq_leftovers *left,
                        const struct lq_left_binding *way)
{
    const struct lq_left_exchange *const source =
        lq_map_get(&left->exchange_index, way->binding->source);

    return way->phase != LQ_LEFT_FAMILIES &&
           (!source || source->phase != way->phase);
}

bool lq_left_goes(const struct lq_leftovers *left,
                  const struct lq_live_binding *binding)
{
    const struct lq_left_queue *const queue =
        lq_map_get(&left->queue_index, binding->destination);
    const bool ends = !binding->to_exchange && queue &&
                      queue->role != LQ_ROLE_MAIN &&
                      lq_map_get(&left->exchange_index, binding->source);
    const struct lq_left_binding *way =
        binding->to_exchange
            ? NULL
            : lq_map_get(&left->binding_index, binding->destination);

    while (way &&
           (!lq_str_equal(way->binding->source, binding->source) ||
            !lq_str_equal(way->binding->routing_key, binding->routing_key))) {
        way = way->next;
    }
    return ends || (way && binding->arguments.count == 0);
}

static enum lq_status build_graph(struct lq_leftovers *left)
{
    return lq_queue_graph_build(left->live, lq_pcre_matcher(left->arena),
                                left->arena, &left->graph);
}

enum lq_status lq_leftovers_find(struct lq_leftovers *left)
{
    struct lq_diff diff = {.counts = {0}};
    struct lq_own earlier = {.plan = NULL};
    enum lq_status status = LQ_OK;

    lq_array_init(&left->kept, sizeof(struct lq_kept_binding));
    lq_array_init(&left->queues, sizeof(void *));
    lq_array_init(&left->bindings, sizeof(void *));
    lq_array_init(&left->exchanges, sizeof(void *));
    lq_map_init(&left->queue_index, left->arena);
    lq_map_init(&left->binding_index, left->arena);
    lq_map_init(&left->exchange_index, left->arena);
    lq_array_init(&diff.findings, sizeof(struct lq_finding));
    if (left->found) {
        diff = *left->found;
    } else if (left->before) {
        status = lq_change(left->before, left->plan, left->arena, &diff);
    } else {
        status = lq_diff_unexpected(left->plan, left->live, left->arena, &diff);
    }
    if (status == LQ_OK && left->before) {
        status = lq_own_init(&earlier, lq_v2_part(left->before), left->arena);
    }
    if (status == LQ_OK) {
        status = build_graph(left);
    }
    if (status == LQ_OK) {
        /* What may go of each kind depends on the kinds before it. */
        take(left, &earlier, &diff, LQ_QUEUE);
        take(left, &earlier, &diff, LQ_BINDING);
        take(left, &earlier, &diff, LQ_EXCHANGE);
    }
    place_ways(left);
    return lq_arena_status(left->arena, status);
}

const struct lq_left_queue *lq_left_queue_at(const struct lq_leftovers *left,
                                             size_t index)
{
    return ((struct lq_left_queue *const *)left->queues.items)[index];
}

const struct lq_left_binding *
lq_left_binding_at(const struct lq_leftovers *left, size_t index)
{
    return way_at(left, index);
}

const struct lq_left_exchange *
lq_left_exchange_at(const struct lq_leftovers *left, size_t index)
{
    return source_at(left, index);
}
