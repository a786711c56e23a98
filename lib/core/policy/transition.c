#include "core/policy/transition.h"

#include "core/base/pattern_index.h"
#include "core/policy/difference.h"
#include "core/state/planned.h"

#include <math.h>

/* Adds the policies of `from` that are not among `names`. */
static void add_policies(struct lq_live *to, const struct lq_live *from,
                         const struct lq_map *names)
{
    struct lq_live_policy *const *const items = from->policies.items;

    for (size_t i = 0; i < from->policies.count; ++i) {
        if (!lq_map_get(names, items[i]->name)) {
            lq_array_add(&to->policies, &items[i], to->arena);
        }
    }
}

struct lq_live lq_live_without_policies(const struct lq_live *live,
                                        const struct lq_map *names,
                                        struct lq_arena *arena)
{
    struct lq_live out = *live;

    out.arena = arena;
    lq_array_init(&out.policies, sizeof(struct lq_live_policy *));
    add_policies(&out, live, names);
    return out;
}

const struct lq_live_policy *
lq_policy_once_set(const struct lq_policy *wanted,
                   const struct lq_live_policy *present, struct lq_arena *arena)
{
    return present && lq_policy_differences(wanted, present, arena).count == 0
               ? present
               : lq_live_policy_of(wanted, arena);
}

struct lq_live lq_live_with_policies(const struct lq_live *live,
                                     const struct lq_policy *list, size_t count,
                                     struct lq_arena *arena)
{
    const struct lq_map present = lq_policy_index(live, arena);
    struct lq_map names = {.arena = arena};
    struct lq_live future = *live;

    future.arena = arena;
    lq_array_init(&future.policies, sizeof(void *));
    for (size_t i = 0; i < count; ++i) {
        const struct lq_live_policy *const policy = lq_policy_once_set(
            &list[i], lq_map_get(&present, list[i].name), arena);

        if (policy) {
            lq_map_keep(&names, policy->name, policy);
            lq_array_add(&future.policies, &policy, arena);
        }
    }
    add_policies(&future, live, &names);
    return future;
}

/* An empty virtual host with the version, defaults and policies of `model`. */
static void init_like(struct lq_live *live, const struct lq_live *model,
                      struct lq_arena *arena)
{
    lq_live_init(live, model->vhost, arena);
    live->version = model->version;
    live->default_queue_type = model->default_queue_type;
    live->parts = model->parts;
    live->policies = model->policies;
    live->operator_policies = model->operator_policies;
    live->lists = model->lists;
}

/*
 * Adds the exchanges and queues that `to` lacks, and all bindings: a binding
 * that both have does no harm twice. The arena of `to` notes a lack of memory.
 */
static void add_missing(struct lq_live *to, const struct lq_live *from)
{
    struct lq_live_exchange *const *const exchanges = from->exchanges.items;
    struct lq_live_queue *const *const queues = from->queues.items;

    for (size_t i = 0; i < from->exchanges.count; ++i) {
        if (!lq_live_exchange(to, exchanges[i]->name)) {
            lq_arena_note(to->arena, lq_live_add_exchange(to, exchanges[i]));
        }
    }
    for (size_t i = 0; i < from->queues.count; ++i) {
        if (!lq_live_queue(to, queues[i]->name)) {
            lq_arena_note(to->arena, lq_live_add_queue(to, queues[i]));
        }
    }
    for (size_t i = 0; i < from->bindings.count; ++i) {
        struct lq_live_binding *const copy =
            lq_clone(to->arena, lq_live_binding_at(from, i), sizeof(*copy));

        if (copy) {
            copy->next = NULL;
            lq_arena_note(to->arena, lq_live_add_binding(to, copy));
        }
    }
}

/*
 * As lq_live_of(). A queue without a type gets the default type of `live`, and
 * each queue reports the policies that it reports there.
 */
static enum lq_status planned_in(const struct lq_topology *plan,
                                 const struct lq_live *live,
                                 struct lq_arena *arena, struct lq_live *out)
{
    if (lq_live_of(plan, arena, out) != LQ_OK) {
        return LQ_NOMEM;
    }
    for (size_t i = 0; i < plan->queue_count; ++i) {
        const struct lq_queue *const queue = &plan->queues[i];
        const struct lq_live_queue *now = lq_live_queue(live, queue->name);
        struct lq_live_queue *const then = lq_live_queue(out, queue->name);

        if (live->default_queue_type && !lq_queue_type_name(queue)) {
            then->type = lq_queue_type_under(queue, live->default_queue_type);
        }
        if (!now && queue->renamed_from) {
            now = lq_live_queue(live, queue->renamed_from);
        }
        if (now) {
            then->policy = now->policy;
            then->operator_policy = now->operator_policy;
        }
    }
    return LQ_OK;
}

enum lq_status lq_live_as_planned(const struct lq_topology *plan,
                                  const struct lq_live *live,
                                  struct lq_arena *arena, struct lq_live *out)
{
    const struct lq_live model =
        lq_live_with_policies(live, plan->policies, plan->policy_count, arena);
    struct lq_live planned;

    init_like(out, &model, arena);
    if (planned_in(plan, live, arena, &planned) != LQ_OK) {
        return LQ_NOMEM;
    }
    for (size_t i = 0; i < plan->exchange_count; ++i) {
        if (plan->exchanges[i].ownership != LQ_EXTERNAL) {
            lq_live_add_planned_exchange(out, &plan->exchanges[i]);
        }
        const struct lq_live_exchange *const now =
            lq_live_exchange(live, plan->exchanges[i].name);
        struct lq_live_exchange *const then =
            lq_map_get(&out->exchange_index, plan->exchanges[i].name);

        if (now && then) {
            then->policy = now->policy;
        }
    }
    for (size_t i = 0; i < plan->queue_count; ++i) {
        const char *const name = plan->queues[i].name;

        if (plan->queues[i].ownership != LQ_EXTERNAL) {
            lq_arena_note(
                arena, lq_live_add_queue(out, lq_live_queue(&planned, name)));
        }
    }
    /* the plan does not know the types and arguments of external objects */
    add_missing(out, live);
    add_missing(out, &planned);
    return lq_arena_status(arena, LQ_OK);
}

/* The policies, or operator policies, before the writes or `after` them. */
static struct lq_live policies_of(const struct lq_transition *transition,
                                  bool is_operator, bool after)
{
    struct lq_array list = {.item_size = sizeof(struct lq_policy)};
    struct lq_live live = *transition->before;

    live.policies = is_operator ? live.operator_policies : live.policies;
    for (size_t i = 0; after && i < transition->write_count; ++i) {
        if (transition->writes[i].is_operator == is_operator) {
            lq_array_add(&list, transition->writes[i].wanted,
                         transition->arena);
        }
    }
    return list.count > 0 ? lq_live_with_policies(&live, list.items, list.count,
                                                  transition->arena)
                          : live;
}

static void find_after(struct lq_transition *transition,
                       const struct lq_topology *plan)
{
    struct lq_live *const after = &transition->after;
    struct lq_live planned;

    if (planned_in(plan, transition->before, transition->arena, &planned) ==
        LQ_OK) {
        init_like(after, transition->before, transition->arena);
        add_missing(after, transition->before);
        add_missing(after, &planned);
        after->policies = policies_of(transition, false, true).policies;
        after->operator_policies = policies_of(transition, true, true).policies;
    }
}

/* A policy of some state, ready to match. */
struct compiled_policy {
    struct lq_candidate candidate;
    struct lq_regex *pattern; /* NULL: it cannot be matched */
};

struct candidate_search {
    struct lq_transition *transition;
    bool has_operators; /* among the writes; otherwise they are left out */
    /* struct compiled_policy; those of writes first */
    struct lq_array compiled;
    struct lq_pattern_index *index; /* of their patterns */
    struct lq_array found; /* struct lq_candidate, of the current object */
};

static void compile(struct candidate_search *search, struct lq_candidate item)
{
    struct lq_arena *const arena = search->transition->arena;

    if (item.policy) {
        const struct compiled_policy compiled = {
            item, lq_regex_compile(item.policy->pattern, arena)};

        lq_array_add(&search->compiled, &compiled, arena);
        lq_pattern_index_add(search->index,
                             compiled.pattern ? item.policy->pattern : NULL);
    }
}

static void compile_all(struct candidate_search *search)
{
    struct lq_transition *const transition = search->transition;
    struct lq_arena *const arena = transition->arena;
    /* Each has the policies, and then the operator policies. */
    const struct lq_live present[] = {policies_of(transition, false, false),
                                      policies_of(transition, true, false)};
    const struct lq_map index[] = {lq_policy_index(&present[0], arena),
                                   lq_policy_index(&present[1], arena)};
    struct lq_map written[] = {{.arena = arena}, {.arena = arena}};

    search->index = lq_pattern_index_new(present[0].policies.count +
                                             present[1].policies.count +
                                             2 * transition->write_count,
                                         arena);
    for (size_t i = 0; search->index && i < transition->write_count; ++i) {
        struct lq_policy_write *const write = &transition->writes[i];
        const bool kind = write->is_operator;

        write->replaced = lq_map_get(&index[kind], write->wanted->name);
        write->set_in = write->replaced_in = LQ_FINAL_STATE;
        lq_array_init(&write->objects, sizeof(struct lq_affected *));
        lq_map_keep(&written[kind], write->wanted->name, write);
        search->has_operators |= kind;
        compile(search,
                (struct lq_candidate){lq_live_policy_of(write->wanted, arena),
                                      write, true, .is_operator = kind});
        compile(search, (struct lq_candidate){write->replaced, write,
                                              .is_operator = kind});
    }
    for (size_t kind = 0; search->index && kind <= search->has_operators;
         ++kind) {
        for (size_t i = 0; i < present[kind].policies.count; ++i) {
            const struct lq_live_policy *const policy =
                lq_live_policy_at(&present[kind].policies, i);

            if (!lq_map_get(&written[kind], policy->name)) {
                compile(search,
                        (struct lq_candidate){policy, .is_operator = kind});
            }
        }
    }
}

/* Adds the policies that may match an object, if one of a write is among them.
 */
static void match(struct candidate_search *search,
                  const struct lq_affected *object)
{
    const struct lq_transition *const transition = search->transition;
    const struct compiled_policy *const items = search->compiled.items;
    const size_t *numbers = NULL;
    const size_t count =
        lq_pattern_index_find(search->index, object->name, &numbers);

    for (size_t i = 0; i < count && (items[numbers[i]].candidate.write ||
                                     search->found.count > 0);
         ++i) {
        struct lq_candidate item = items[numbers[i]].candidate;
        const enum lq_match found =
            lq_regex_match(items[numbers[i]].pattern, object->name);
        const enum lq_match applies =
            found == LQ_MATCH_NO
                ? LQ_MATCH_NO
                : lq_policy_applies(transition->before, item.policy,
                                    object->target);

        item.certain = applies == LQ_MATCH_YES && found == LQ_MATCH_YES;
        if (applies != LQ_MATCH_NO) {
            lq_array_add(&search->found, &item, transition->arena);
        }
    }
}

/* Stores an object with its candidates, if it has any. */
static void check_object(struct candidate_search *search,
                         struct lq_affected object)
{
    struct lq_transition *const transition = search->transition;
    struct lq_arena *const arena = transition->arena;
    const struct lq_candidate *found = NULL;

    lq_array_init(&search->found, sizeof(struct lq_candidate));
    match(search, &object);
    if (search->found.count == 0) {
        return;
    }
    object.top_priority = -HUGE_VAL;
    for (size_t i = 0; i < search->found.count; ++i) {
        const struct lq_candidate *const at = lq_array_at(&search->found, i);

        if (at->policy->priority > object.top_priority) {
            object.top_priority = at->policy->priority;
        }
    }
    for (size_t kind = 0; kind <= search->has_operators; ++kind) {
        lq_array_add(
            &search->found,
            &(struct lq_candidate){.certain = true, .is_operator = kind},
            arena);
    }
    object.candidates = found = search->found.items;
    object.candidate_count = search->found.count;
    struct lq_affected *kept = lq_clone(arena, &object, sizeof(object));
    if (arena->failed) {
        return;
    }
    if (object.exists) {
        lq_array_add(&transition->objects, &kept, arena);
    }
    lq_map_keep(object.target == LQ_TARGET_EXCHANGE ? &transition->exchanges
                                                    : &transition->queues,
                object.name, kept);
    for (size_t i = 0; found[i].write; ++i) {
        found[i].write->meets_existing |= object.exists;
        if (i == 0 || found[i].write != found[i - 1].write) {
            lq_array_add(&found[i].write->objects, &kept, arena);
        }
    }
}

/* Checks the objects that exist, or else those that only `after` has. */
static void check_objects(struct candidate_search *search, bool exist)
{
    const struct lq_transition *const transition = search->transition;
    const struct lq_live *const before = transition->before;
    const struct lq_live *const live = exist ? before : &transition->after;

    for (size_t i = exist ? 0 : before->queues.count;
         i < live->queues.count && !transition->arena->failed; ++i) {
        const struct lq_live_queue *const at = lq_live_queue_at(live, i);

        check_object(search, (struct lq_affected){at->name, exist,
                                                  lq_target_of_type(at->type),
                                                  .arguments = &at->arguments});
    }
    for (size_t i = exist ? 0 : before->exchanges.count;
         i < live->exchanges.count && !transition->arena->failed; ++i) {
        const struct lq_live_exchange *const at = lq_live_exchange_at(live, i);

        /* the default exchange takes no policy */
        if (*at->name) {
            check_object(search, (struct lq_affected){
                                     at->name, exist, LQ_TARGET_EXCHANGE,
                                     .arguments = &at->arguments});
        }
    }
}

enum lq_status lq_transition_init(struct lq_transition *transition,
                                  const struct lq_topology *plan)
{
    struct lq_arena *const arena = transition->arena;
    struct candidate_search search = {.transition = transition};

    lq_array_init(&transition->objects, sizeof(struct lq_affected *));
    lq_map_init(&transition->queues, arena);
    lq_map_init(&transition->exchanges, arena);
    lq_array_init(&search.compiled, sizeof(struct compiled_policy));
    compile_all(&search);
    check_objects(&search, true);
    transition->after = *transition->before;
    if (transition->objects.count > 0) {
        find_after(transition, plan);
        check_objects(&search, false);
    }
    return lq_arena_status(arena, LQ_OK);
}

static bool exists_in(const struct lq_candidate *candidate, size_t state)
{
    if (!candidate->write) {
        return true;
    }
    return candidate->is_new ? candidate->write->set_in <= state
                             : state < candidate->write->replaced_in;
}

static double priority_of(const struct lq_candidate *candidate)
{
    return candidate->policy ? candidate->policy->priority : -HUGE_VAL;
}

bool lq_may_be_in_force(const struct lq_affected *object,
                        const struct lq_candidate *candidate, size_t state)
{
    bool may = exists_in(candidate, state);

    /* so that the policies of a tie are not all compared with each other */
    if (priority_of(candidate) >= object->top_priority) {
        return may;
    }
    for (size_t i = 0; may && i < object->candidate_count; ++i) {
        const struct lq_candidate *const other = &object->candidates[i];

        may = !other->certain || !exists_in(other, state) ||
              other->is_operator != candidate->is_operator ||
              priority_of(other) <= priority_of(candidate);
    }
    return may;
}

const struct lq_candidate *lq_former_in(const struct lq_affected *object,
                                        bool is_operator, size_t state)
{
    for (size_t i = 0; object && i < object->candidate_count; ++i) {
        const struct lq_candidate *const at = &object->candidates[i];

        if (at->is_operator == is_operator &&
            lq_may_be_in_force(object, at, state) &&
            !lq_may_be_in_force(object, at, LQ_FINAL_STATE)) {
            return at;
        }
    }
    return NULL;
}

bool lq_is_direct(const struct lq_policy_write *write, size_t state)
{
    for (size_t i = 0; i < write->objects.count; ++i) {
        const struct lq_affected *const object =
            lq_affected_at(&write->objects, i);

        for (size_t k = 0; object->exists && k < object->candidate_count; ++k) {
            const struct lq_candidate *const at = &object->candidates[k];

            if (at->is_operator == write->is_operator &&
                lq_may_be_in_force(object, at, state) &&
                !lq_may_be_in_force(object, at, state - 1) &&
                !lq_may_be_in_force(object, at, 0) &&
                !lq_may_be_in_force(object, at, LQ_FINAL_STATE)) {
                return false;
            }
        }
    }
    return true;
}
