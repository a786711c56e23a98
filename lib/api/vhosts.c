#include "api/vhosts.h"

static const struct lq_topology no_entries;

bool lq_topology_is_empty(const struct lq_topology *plan)
{
    return plan->exchange_count + plan->queue_count + plan->policy_count == 0;
}

void lq_topology_list_add(struct lq_topology_list *list,
                          const struct lq_topology *plan, const char *vhost)
{
    struct lq_topology *const copy =
        lq_map_get(&list->by_vhost, vhost)
            ? NULL
            : lq_alloc(list->by_vhost.arena, sizeof(*copy));

    if (copy) {
        *copy = *plan;
        copy->vhost = vhost;
        copy->next = NULL;
        *(list->last ? &list->last->next : &list->first) = copy;
        list->last = copy;
        (void)lq_map_keep(&list->by_vhost, vhost, copy);
    }
}

struct lq_topology_list lq_topology_list_of(struct lilyq *run,
                                            const struct lq_topology *at)
{
    struct lq_topology_list list = {.first = NULL};

    lq_map_init(&list.by_vhost, &run->arena);
    for (; at; at = at->next) {
        lq_topology_list_add(&list, at,
                             at->vhost ? at->vhost : run->home_vhost);
    }
    return list;
}

struct lq_topology lq_empty_topology(const struct lilyq *run)
{
    return (struct lq_topology){.entries = &no_entries,
                                .skips_policies = run->wanted->skips_policies,
                                .listed = true};
}

enum lq_status lq_session_add_records(struct lilyq *run)
{
    const struct lq_records_input input = {run->config.definitions.items,
                                           run->config.definitions.count,
                                           LQ_RECORDS_WANTED, run->home_vhost};
    const struct lq_place place = {.file = run->definitions_file};
    const struct lq_topology empty = lq_empty_topology(run);
    const bool bare = !run->wanted->next && lq_topology_is_empty(run->wanted);
    struct lq_topology_list list =
        lq_topology_list_of(run, bare ? NULL : run->wanted);
    struct lq_records *const records = lq_alloc(&run->arena, sizeof(*records));
    const enum lq_status status =
        records ? lq_records_read(&input, &run->diags, records) : LQ_NOMEM;

    if (status != LQ_OK) {
        return status;
    }
    for (size_t i = 0; i < records->items.count; ++i) {
        if (lq_record_at(records, i)->vhost) {
            lq_topology_list_add(&list, &empty,
                                 lq_record_at(records, i)->vhost);
        }
    }
    run->records = records;
    run->wanted = list.first ? list.first : run->wanted;
    return bare && records->items.count == 0 && run->diags.error_count == 0
               ? lq_error(&run->diags, &place, "defines nothing")
               : LQ_OK;
}

void lq_session_enter(struct lilyq *run, const struct lq_topology *plan)
{
    run->wanted = run->vhosts;
    if (plan) {
        run->entered = *plan;
        run->entered.listed = false;
        run->entered.next = NULL;
        run->wanted = &run->entered;
    }
    run->topology = run->wanted->entries;
    run->ranked = run->topology;
    run->chosen = run->topology;
    run->diags.vhost = plan ? plan->vhost : NULL;
}
