/* Keeps an auto-delete exchange that loses its last binding. */
#include "change/prune/search.h"

#include "change/prune/retire.h"
#include "compare/findings/unfinished.h"
#include "core/base/text.h"
#include "core/model/arguments.h"
#include "core/model/names.h"

const char *lq_search_anchor_obstacle(const struct unwanted_search *search,
                                      const char *name)
{
    const struct lq_live_exchange *const exchange =
        lq_live_exchange(search->live, name);

    if (!exchange || exchange->auto_delete != LQ_LIVE_YES) {
        return NULL;
    }
    /* an anchor that matches takes a share of a hash ring, and keeps messages
       from the alternate exchange */
    if (!exchange->type || !lq_is_builtin_exchange_type(exchange->type) ||
        (lq_str_equal(exchange->type, "fanout") &&
         lq_router_alternate(search->before.router, name))) {
        return "; bind another queue to it, or turn off its 'auto_delete'";
    }
    return lq_map_get(&search->about->unwritable, name)
               ? "; a user who may write to that exchange can remove the "
                 "binding"
               : NULL;
}

/* The first binding from an auto-delete exchange that would lose them all. */
static struct unwanted_object *
last_binding(const struct unwanted_search *search,
             const struct lq_live_exchange *exchange)
{
    return exchange->auto_delete == LQ_LIVE_YES &&
                   !lq_live_is_source(search->after.live, exchange->name)
               ? lq_map_get(&search->by_source, exchange->name)
               : NULL;
}

void lq_search_keep_last_binding(struct unwanted_search *search,
                                 const struct lq_live_exchange *exchange)
{
    struct unwanted_object *const last = last_binding(search, exchange);
    const char *const advice =
        lq_search_anchor_obstacle(search, exchange->name);

    for (const struct unwanted_object *at = last; at && !advice;
         at = at->next) {
        if (at->finding->is_listed ||
            lq_is_retired(search->about, at->finding->name) ||
            !lq_managed_exchange(lq_whole(search->about->plan),
                                 exchange->name)) {
            return;
        }
    }
    if (last) {
        lq_search_keep(search, last,
                       lq_format(search->arena,
                                 "the broker would delete with it the "
                                 "auto-delete exchange '%s'%s",
                                 exchange->name, advice ? advice : ""),
                       NULL);
    }
}

void lq_search_add_anchors(const struct unwanted_search *search,
                           struct lq_steps *steps)
{
    /* without an argument, a headers exchange would match every message */
    static const struct lq_argument unmatched = {LQ_ANCHOR_KEY, LQ_LONGSTR,
                                                 "unused", 0};
    const struct lq_live *const after = search->after.live;

    for (size_t i = 0; i < after->exchanges.count; ++i) {
        const struct lq_live_exchange *const at = lq_live_exchange_at(after, i);
        struct lq_binding *const anchor =
            last_binding(search, at) ? lq_alloc(search->arena, sizeof(*anchor))
                                     : NULL;

        if (anchor) {
            *anchor = (struct lq_binding){.source = at->name,
                                          .destination = at->name,
                                          .to_exchange = true,
                                          .routing_key = LQ_ANCHOR_KEY,
                                          .arguments = &unmatched,
                                          .argument_count = 1};
            lq_steps_add(steps,
                         &(struct lq_step){.kind = LQ_STEP_BIND,
                                           .name = at->name,
                                           .binding = anchor,
                                           .why =
                                               "the auto-delete exchange must "
                                               "outlast its last binding"},
                         search->arena);
        }
    }
}
