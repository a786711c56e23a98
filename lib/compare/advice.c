#include "compare/advice.h"

#include "base/buffer.h"
#include "base/text.h"
#include "compare/unfinished.h"
#include "live/planned.h"
#include "model/names.h"
#include "policy/pcre.h"
#include "policy/replaceable.h"
#include "policy/transition.h"

#include <string.h>

/* How many objects a text names before it only counts. */
#define MOST_NAMED 10

/* Phrases for a text, separated by commas. */
struct phrases {
    const char *text; /* printable: the first MOST_NAMED, then "..." */
    size_t count;
    struct lq_arena *arena;
};

static void add_phrase(struct phrases *list, const char *phrase)
{
    if (list->count <= MOST_NAMED) {
        list->text = lq_format(
            list->arena, "%s%s%s", list->text, list->count > 0 ? ", " : "",
            list->count < MOST_NAMED ? lq_shown(list->arena, phrase) : "...");
    }
    ++list->count;
}

static bool touches(const struct lq_finding *about, const char *source,
                    const char *destination, bool to_exchange)
{
    const bool is_exchange = about->resource == LQ_EXCHANGE;

    return (is_exchange && lq_str_equal(source, about->name)) ||
           (is_exchange == to_exchange &&
            lq_str_equal(destination, about->name));
}

const char *lq_lost_bindings_text(const struct lq_topology *plan,
                                  const struct lq_live *live,
                                  const struct lq_finding *about,
                                  struct lq_arena *arena)
{
    struct lq_map planned = {.arena = arena}; /* set of binding ids */
    struct phrases lost = {"", 0, arena};

    for (size_t i = 0; i < plan->binding_count; ++i) {
        const struct lq_binding *const at = &plan->bindings[i];

        if (touches(about, at->source, at->destination, at->to_exchange)) {
            (void)lq_map_keep(&planned, lq_planned_binding_id(at, arena), at);
        }
    }
    for (size_t i = 0; i < live->bindings.count; ++i) {
        const struct lq_live_binding *const at = lq_live_binding_at(live, i);

        if (touches(about, at->source, at->destination, at->to_exchange) &&
            *at->source && !lq_name_is_road(at->source) &&
            !lq_map_get(&planned, lq_live_binding_id(at, arena))) {
            add_phrase(
                &lost,
                lq_format(arena, "exchange '%s' to %s '%s' with key '%s'",
                          at->source, at->to_exchange ? "exchange" : "queue",
                          at->destination, at->routing_key));
        }
    }
    return lost.count == 0
               ? ""
               : lq_format(arena,
                           "; deleting it also deletes %s that apply does not "
                           "bring back: %s",
                           lq_counted(arena, lost.count, "binding"), lost.text);
}

const char *lq_exchange_advice(const struct lq_topology *plan,
                               const struct lq_policies *policies,
                               const struct lq_finding *about,
                               struct lq_arena *arena)
{
    const struct lq_live *const live = policies->live;
    const struct lq_live_exchange *const *const exchanges =
        live->exchanges.items;
    struct phrases risks = {"", 0, arena};

    for (size_t i = 0; i < live->exchanges.count; ++i) {
        struct lq_queue_facts facts = {.target = LQ_TARGET_EXCHANGE,
                                       .arguments = &exchanges[i]->arguments};

        lq_arena_note(arena,
                      lq_policies_find(policies, LQ_TARGET_EXCHANGE,
                                       exchanges[i]->name, &facts.in_force));
        if (lq_str_equal_or_null(
                lq_setting_of(&facts, "alternate-exchange").text,
                about->name)) {
            add_phrase(&risks,
                       lq_format(arena,
                                 "the unroutable messages of exchange '%s'",
                                 exchanges[i]->name));
        }
    }
    for (size_t i = 0; i < live->queues.count; ++i) {
        const struct lq_live_queue *const queue = lq_live_queue_at(live, i);
        const struct lq_queue_facts facts =
            lq_facts_of_live(queue, policies, arena);

        if (lq_str_equal_or_null(
                lq_setting_of(&facts, "x-dead-letter-exchange").text,
                about->name)) {
            add_phrase(&risks,
                       lq_format(arena, "the dead letters of queue '%s'",
                                 queue->name));
        }
    }
    return lq_format(arena, "%s%s%s%s", lq_finding_advice(about),
                     risks.count > 0 ? "; deleting it would put at risk " : "",
                     risks.text,
                     lq_lost_bindings_text(plan, live, about, arena));
}

const char *lq_finding_planned_name(const struct lq_finding *finding,
                                    struct lq_arena *arena)
{
    return finding->code == LQ_QUEUE_STAND_IN
               ? lq_original_name(finding->name, arena)
               : finding->name;
}

static void advise_on_queue(const struct lq_topology *plan,
                            struct lq_replace_query *query,
                            struct lq_finding *finding)
{
    struct lq_arena *const arena = query->arena;
    const struct lq_queue *const queue =
        finding->declared
            ? finding->declared
            : lq_managed_queue(plan, lq_finding_planned_name(finding, arena));
    const struct lq_array found =
        queue ? lq_replace_obstacles(query, queue) : (struct lq_array){0};
    const struct lq_obstacle *const obstacles = found.items;

    for (size_t i = 0; i < found.count && !finding->irreplaceable; ++i) {
        const struct lq_obstacle *const at = &obstacles[i];

        if (at->kind == LQ_OBSTACLE_BY_NAME) {
            finding->by_name = true;
            finding->advice = lq_format(
                arena, "'lilyq migrate' replaces the queue, but it %s: %s",
                at->reason, at->advice);
        } else if (at->refuses) {
            finding->irreplaceable = true;
            finding->advice = lq_format(
                arena,
                "a queue cannot be changed in place, and this one cannot be "
                "replaced, as it %s: change the file to match, %s%s",
                at->reason,
                at->advice
                    ? lq_format(arena, "use a new name, or %s", at->advice)
                    : "or use a new name",
                at->deletes
                    ? lq_lost_bindings_text(plan, query->live, finding, arena)
                    : "");
        }
    }
}

void lq_diff_advise(const struct lq_topology *plan, const struct lq_live *live,
                    struct lq_arena *arena, struct lq_diff *diff)
{
    struct lq_finding *const findings = diff->findings.items;
    struct lq_live future;
    struct lq_policies before;
    struct lq_policies after;
    struct lq_replace_query query = {
        .live = live, .before = &before, .after = &after, .arena = arena};
    const struct lq_matcher *matcher = NULL;
    enum lq_status status = LQ_OK;

    /* most runs have no conflict, and need not compile the policies */
    if (diff->counts[LILYQ_DIFFERENT] + diff->counts[LILYQ_UNEXPECTED] == 0) {
        return;
    }
    future =
        lq_live_with_policies(live, plan->policies, plan->policy_count, arena);
    matcher = lq_pcre_matcher(arena);
    status = lq_worse(lq_policies_init(&before, live, matcher, arena),
                      lq_policies_init(&after, &future, matcher, arena));
    for (size_t i = 0; status == LQ_OK && i < diff->findings.count; ++i) {
        struct lq_finding *const at = &findings[i];

        if (at->resource == LQ_EXCHANGE && at->field &&
            lq_finding_remedy(at->code) == LQ_REMEDY_NONE) {
            at->advice = lq_exchange_advice(plan, &before, at, arena);
        } else if (lq_finding_mender(at) == LILYQ_MENDS_MIGRATE &&
                   !at->policy) {
            advise_on_queue(plan, &query, at);
        }
    }
    lq_arena_note(arena, status);
}
