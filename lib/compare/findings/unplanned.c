#include "compare/findings/unplanned.h"

#include "compare/findings/defined.h"
#include "compare/findings/listed.h"
#include "compare/findings/skipped.h"
#include "compare/findings/unfinished.h"
#include "core/base/text.h"
#include "core/model/names.h"
#include "core/model/own.h"
#include "core/routing/router.h"
#include "core/state/planned.h"

/* One call of lq_judge_unplanned(). */
struct evidence_search {
    const struct lq_unplanned_case *about;
    struct lq_arena *arena;
    struct lq_own entries;   /* its `plan` is NULL until a binding needs it */
    struct lq_line_set left; /* of the findings of lq_diff_listed() */
    struct lq_line_set forgotten;
    struct lq_line_set external;
    struct lq_array skipped; /* of lq_skipped_lines() */
    struct lq_map sources;   /* set of the exchanges of others' entries */
};

const char *lq_route_id(struct lq_binding binding, const char *vhost,
                        struct lq_arena *arena)
{
    binding.destination = vhost ? vhost : "";
    binding.to_exchange = false;
    return lq_planned_binding_id(&binding, arena);
}

bool lq_finding_is_stray(const struct lq_finding *finding)
{
    return lq_finding_is_foreign(finding) ||
           finding->code == LQ_BINDING_DUPLICATE ||
           finding->code == LQ_OWN_POLICY_ORPHANED ||
           (lq_finding_mender(finding) == LILYQ_MENDS_PRUNE &&
            lq_finding_is_of_gone(finding) &&
            !lq_finding_is_outside_v2(finding));
}

/* What the search that made a finding says about the object. */
static unsigned kind_of(const struct lq_finding *finding, bool has_earlier)
{
    const unsigned if_deletable =
        lq_finding_mender(finding) == LILYQ_MENDS_PRUNE ? ~0U : 0U;

    if (finding->is_listed) {
        return LQ_HAS_LEFT;
    }
    if (finding->code == LQ_QUEUE_RETURNED) {
        return LQ_HAS_RETURNED;
    }
    if (has_earlier) {
        return LQ_WAS_PLANNED & if_deletable;
    }
    if (lq_finding_kind(finding->code) == LILYQ_NOTE) {
        return LQ_IS_UNRELATED;
    }
    if (lq_finding_is_undefined(finding)) {
        return LQ_MAY_BE_ANYBODYS | (LQ_IS_UNDEFINED & if_deletable);
    }
    if (lq_finding_is_stray(finding)) {
        return lq_finding_mender(finding) == LILYQ_MENDS_PRUNE
                   ? LQ_IS_STRAY | LQ_MAY_BE_ANYBODYS
                   : LQ_IS_STRAY;
    }
    return finding->code == LQ_QUEUE_STAND_IN ? LQ_IS_TEMPORARY
                                              : LQ_IS_LEFTOVER & if_deletable;
}

/* The plan's entries. Most runs have no finding that needs this index. */
static const struct lq_own *entries_of(struct evidence_search *search)
{
    if (!search->entries.plan) {
        lq_arena_note(search->arena,
                      lq_own_init(&search->entries,
                                  lq_v2_part(search->about->plan),
                                  search->arena));
    }
    return &search->entries;
}

/*
 * A binding to an entry that the files lack, or to its temporary queue, belongs
 * to that entry, unless it has a key of the files and so gets their messages.
 */
static void classify_binding(struct evidence_search *search,
                             struct lq_finding *finding)
{
    const struct lq_binding *const binding = finding->binding;
    size_t length = 0;

    if (finding->code != LQ_BINDING_OF_GONE_ENTRY &&
        !(lq_finding_is_foreign(finding) &&
          lq_name_ends(finding->name, LQ_TEMPORARY_SUFFIX, &length))) {
        return;
    }
    const struct lq_binding *const planned = lq_own_binding_of(
        entries_of(search), binding->source, binding->routing_key);

    if (planned) {
        finding->code = lq_shared_code(planned->role);
        finding->role = planned->role;
        finding->logical = planned->logical;
    } else {
        finding->code = LQ_BINDING_OF_GONE_ENTRY;
        lq_map_keep(&search->sources, binding->source, binding);
    }
}

bool lq_plan_has_key(const struct lq_topology *plan,
                     const struct lq_binding *binding)
{
    for (size_t i = 0; i < plan->binding_count; ++i) {
        if (lq_str_equal(plan->bindings[i].source, binding->source) &&
            lq_str_equal(plan->bindings[i].routing_key, binding->routing_key)) {
            return true;
        }
    }
    return false;
}

/* Whether a binding of others takes or brings messages of the plan's entries.
 */
static bool meets_entry(const struct lq_topology *plan,
                        const struct lq_finding *finding)
{
    return finding->code == LQ_RETRY_FED ||
           finding->code == LQ_DEAD_LETTERS_FED ||
           (lq_finding_is_foreign(finding) &&
            lq_plan_has_key(plan, finding->binding));
}

/* Whether a binding that v2 says nothing about leads to an entry's main queue.
 */
static bool feeds_main_queue(struct evidence_search *search,
                             const struct lq_finding *finding)
{
    const struct lq_binding *const planned =
        finding->binding && !finding->to_exchange &&
                lq_finding_is_undefined(finding)
            ? lq_own_binding_to(entries_of(search), finding->name)
            : NULL;

    return planned && planned->role == LQ_ROLE_MAIN &&
           planned->ownership != LQ_EXTERNAL;
}

/*
 * Whether a queue, or the queue of a binding, belongs to a connection. An
 * export has the bindings of such a queue, but not the queue.
 */
static bool is_of_connection(const struct lq_unplanned_case *about,
                             const struct lq_finding *finding)
{
    const struct lq_live_queue *const queue =
        lq_live_queue(about->live, finding->name);

    return (finding->resource == LQ_QUEUE ||
            (finding->binding && !finding->to_exchange)) &&
           (queue ? queue->exclusive == LQ_LIVE_YES ||
                        (queue->auto_delete == LQ_LIVE_YES &&
                         lq_name_is_reserved(queue->name))
                  : !about->has_earlier &&
                        lq_live_has(about->live, LQ_LIVE_HAS_QUEUES)) &&
           !lq_queue_named(about->plan, finding->name);
}

static unsigned bit_if(bool holds, enum lq_evidence evidence)
{
    return holds ? (unsigned)evidence : 0U;
}

/* The evidence of the first skipped file that has the object, or may have. */
static unsigned find_skipped(const struct evidence_search *search,
                             struct lq_unplanned *object, const char *line)
{
    for (size_t i = 0; i < search->skipped.count; ++i) {
        const struct lq_skipped_lines *const at =
            lq_array_at(&search->skipped, i);

        object->skipped_file = at->file->name;
        if (lq_line_set_has(&at->lines, line)) {
            return LQ_IS_SKIPPED;
        }
        if (!at->file->plan || (at->has_edits && object->finding->is_listed)) {
            return LQ_MAY_BE_SKIPPED;
        }
    }
    return 0;
}

/*
 * The evidence against an exchange that no list has, and that only its name or
 * its bindings tie to an entry. A binding does not show who has declared it.
 */
static unsigned doubts_about_exchange(struct evidence_search *search,
                                      const char *name)
{
    if (search->about->plan->owner) {
        return LQ_MAY_BE_ANYBODYS;
    }
    return lq_map_get(&search->sources, name)
               ? LQ_MAY_BE_ANYBODYS |
                     bit_if(lq_own_exchange(entries_of(search), name),
                            LQ_SERVES_NEIGHBOUR)
               : 0U;
}

/* Gives a finding its evidence and its verdict. */
static void judge(struct evidence_search *search, struct lq_finding *finding)
{
    const struct lq_unplanned_case *const about = search->about;
    const char *const owner = about->plan->owner;
    const char *const line = lq_finding_line(finding, search->arena);
    struct lq_unplanned object = {
        .finding = finding,
        .other_owner = lq_other_owner(about->live, owner, line),
        .has_definitions = lq_has_definitions(about->plan),
        .arena = search->arena};

    if (!finding->is_listed && lq_line_set_has(&search->left, line)) {
        finding->verdict = LQ_VERDICT_UNSAID;
        return;
    }
    unsigned found =
        find_skipped(search, &object, line) |
        bit_if(lq_line_set_has(&search->forgotten, line), LQ_IS_FORGOTTEN);

    if (!found && (object.other_owner || !(about->run & LQ_OWNS_VHOST))) {
        classify_binding(search, finding);
    }
    if (finding->logical && lq_finding_is_foreign(finding)) {
        object.acceptance =
            lq_map_get(&about->accepting, finding->logical->entry->name);
    }
    /* sections claim the bindings of main queues, and no other objects */
    if (about->plan->only_sections && (about->run & LQ_OWNS_VHOST) &&
        lq_finding_is_undefined(finding) &&
        !feeds_main_queue(search, finding)) {
        finding->code = LQ_EXCHANGE_UNPLANNED + (unsigned)finding->resource;
    }
    if (object.other_owner) {
        found |= LQ_IS_OF_OTHER |
                 bit_if(meets_entry(about->plan, finding), LQ_MEETS_ENTRY);
    }
    if (finding->source_unplanned) {
        const char *const route =
            lq_route_id(*finding->binding, NULL, search->arena);

        found |= LQ_HAS_OTHER_SOURCE |
                 bit_if(lq_map_get(&about->moved, route), LQ_KEY_HAS_MOVED);
    }
    if (finding->code == LQ_EXCHANGE_ORPHANED && finding->logical &&
        !finding->is_listed && !about->has_earlier) {
        found |= doubts_about_exchange(search, finding->name);
    }
    finding->evidence =
        found | about->run | kind_of(finding, about->has_earlier) |
        bit_if(lq_line_set_has(&search->external, line), LQ_IS_EXTERNAL) |
        bit_if(is_of_connection(about, finding), LQ_IS_OF_CONNECTION) |
        bit_if(feeds_main_queue(search, finding), LQ_FEEDS_MAIN_QUEUE) |
        bit_if(object.acceptance, LQ_IS_ACCEPTED) |
        bit_if(lq_map_get(&about->agreed, line), LQ_IS_AGREED) |
        bit_if(finding->binding && finding->logical &&
                   finding->role == LQ_ROLE_MAIN,
               LQ_IS_FURTHER_KEY) |
        bit_if(owner, LQ_HAS_OWNER);
    lq_give_verdict(&object);
    /* the files may retire a queue without an owner */
    finding->is_listed &= owner != NULL;
}

static bool is_unplanned(const struct lq_finding *finding)
{
    return lq_finding_kind(finding->code) == LILYQ_UNEXPECTED ||
           lq_finding_is_undefined(finding) ||
           finding->code == LQ_QUEUE_RETURNED;
}

/* Finds the lines that the files and the lists say something about. */
static void find_lines(struct evidence_search *search,
                       const struct lq_diff *found)
{
    const struct lq_unplanned_case *const about = search->about;

    for (size_t i = 0; i < found->findings.count; ++i) {
        if (lq_diff_at(found, i)->is_listed) {
            lq_line_set_add(&search->left, lq_finding_line(lq_diff_at(found, i),
                                                           search->arena));
        }
    }
    lq_forgotten_lines(about->plan, about->live, &search->forgotten);
    if (search->left.items.count > 0) {
        lq_external_lines(about->plan, about->live, &search->external);
    }
    /* any other run deletes only what the objects of its own files have left */
    if (about->plan->owner || about->has_earlier ||
        about->plan->only_sections || (about->run & LQ_OWNS_VHOST)) {
        search->skipped = lq_skipped_lines(about->plan, about->live);
    }
}

void lq_judge_unplanned(const struct lq_unplanned_case *about,
                        struct lq_diff *diff)
{
    struct lq_arena *const arena = about->live->arena;
    const struct lq_line_set none = lq_line_set_new(arena);
    struct evidence_search search = {.about = about,
                                     .arena = arena,
                                     .left = none,
                                     .forgotten = none,
                                     .external = none,
                                     .sources.arena = arena};

    find_lines(&search, diff);
    /* the bindings show which exchanges neighbours use, and so come first */
    for (enum lq_resource kind = LQ_VHOST; kind-- > 0;) {
        for (size_t i = 0; i < diff->findings.count; ++i) {
            struct lq_finding *const at = lq_array_at(&diff->findings, i);

            if (at->resource == kind && is_unplanned(at)) {
                judge(&search, at);
            }
        }
    }
    lq_diff_remove(diff, LQ_VERDICT_UNSAID, NULL, arena);
}

struct lq_new_routes lq_new_routes(const struct lq_topology *plan,
                                   const struct lq_live *live)
{
    struct lq_binding_index bound = {live, {.arena = live->arena}};
    struct lq_new_routes routes = {
        plan, live, {.item_size = sizeof(void *)}, {.arena = live->arena}};

    for (size_t i = 0; i < plan->binding_count; ++i) {
        const struct lq_binding *const at = &plan->bindings[i];

        if (at->role == LQ_ROLE_MAIN && !at->to_exchange &&
            at->ownership != LQ_EXTERNAL &&
            lq_binding_index_has(&bound, at) == LQ_LIVE_NO &&
            !lq_live_queue(live, lq_name_join(live->arena, at->destination,
                                              LQ_TEMPORARY_SUFFIX))) {
            lq_map_keep(&routes.by_id, lq_route_id(*at, NULL, live->arena), at);
            lq_array_add(&routes.list, &at, live->arena);
        }
    }
    return routes;
}

/* Whether a topic pattern matches every key that another one matches. */
static bool covers(const char *outer, const char *inner)
{
    return lq_topic_match(outer, lq_topic_keys(inner)) == LQ_MATCH_YES;
}

/*
 * Whether a plan binds the queue of `former` with all its keys, or all those of
 * `pattern`. That is NULL for a fanout exchange, where any binding will do.
 */
static bool keeps_keys(const struct lq_topology *plan,
                       const struct lq_binding *former, const char *pattern)
{
    for (size_t i = 0; i < plan->binding_count; ++i) {
        const struct lq_binding *const at = &plan->bindings[i];

        if (!lq_str_equal(at->source, former->source) ||
            !lq_str_equal(at->destination, former->destination)) {
            continue;
        }
        if (!pattern || covers(at->routing_key, pattern) ||
            covers(at->routing_key, former->routing_key)) {
            return true;
        }
    }
    return false;
}

bool lq_pattern_is_wider(const char *added, const char *former)
{
    return covers(added, former) && !covers(former, added);
}

bool lq_pattern_takes_over(const struct lq_topology *plan,
                           const struct lq_binding *former, const char *pattern)
{
    if (lq_topic_match(pattern, lq_topic_keys(former->routing_key)) ==
        LQ_MATCH_NO) {
        return false;
    }
    if (!lq_pattern_is_wider(pattern, former->routing_key)) {
        return true;
    }
    for (size_t i = 0; i < plan->binding_count; ++i) {
        const struct lq_binding *const planned = &plan->bindings[i];

        if (!lq_str_equal(planned->destination, former->destination)) {
            continue;
        }
        /* while the former queue stays bound, a queue that gets every key is
           only a further subscriber */
        if (lq_key_is_any(lq_topic_keys(pattern))) {
            return false;
        }
        if (lq_str_equal(planned->source, former->source) &&
            covers(pattern, planned->routing_key)) {
            return false;
        }
    }
    return true;
}

/* Whether the queue of `added` already gets the topic keys of `former`. */
static bool has_keys(const struct lq_live *live, const struct lq_binding *added,
                     const struct lq_binding *former)
{
    for (const struct lq_live_binding *at =
             lq_live_bindings_to(live, added->destination);
         at; at = at->next) {
        if (lq_str_equal(at->source, former->source) &&
            covers(at->routing_key, former->routing_key)) {
            return true;
        }
    }
    return false;
}

/* Whether a new topic binding takes keys that the queue of `former` loses. */
static bool takes_topic_keys(const struct lq_new_routes *routes,
                             const struct lq_binding *added,
                             const struct lq_binding *former)
{
    return lq_pattern_takes_over(routes->plan, former, added->routing_key) &&
           !has_keys(routes->live, added, former) &&
           !keeps_keys(routes->plan, former, added->routing_key);
}

struct lq_array lq_routes_taking(const struct lq_new_routes *routes,
                                 const struct lq_binding *former)
{
    struct lq_arena *const arena = routes->live->arena;
    const struct lq_binding *const same =
        lq_map_get(&routes->by_id, lq_route_id(*former, NULL, arena));
    const bool is_topic = lq_routes_as(routes->live, former->source, "topic");
    struct lq_array taking = {.item_size = sizeof(void *)};

    if (same && !(is_topic && has_keys(routes->live, same, former))) {
        lq_array_add(&taking, &same, arena);
    }
    if (!is_topic && !lq_routes_as(routes->live, former->source, "fanout")) {
        return taking;
    }
    if (!is_topic && keeps_keys(routes->plan, former, NULL)) {
        return taking;
    }
    for (size_t i = 0; i < routes->list.count; ++i) {
        const struct lq_binding *const at = lq_array_pointer(&routes->list, i);

        if (at == same || !lq_str_equal(at->source, former->source) ||
            lq_str_equal(at->destination, former->destination)) {
            continue;
        }
        if (!is_topic || takes_topic_keys(routes, at, former)) {
            lq_array_add(&taking, &at, arena);
        }
    }
    return taking;
}
