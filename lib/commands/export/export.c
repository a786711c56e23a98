#include "commands/export/export.h"

#include "broker/read/cluster.h"
#include "broker/read/defaults.h"
#include "broker/read/source.h"
#include "broker/read/status.h"
#include "change/rehearse/scratch.h"
#include "change/steps/temporary.h"
#include "commands/export/owned.h"
#include "compare/findings/compare.h"
#include "compare/records/records.h"
#include "core/base/text.h"
#include "core/json/value.h"
#include "core/model/names.h"
#include "core/model/remark.h"
#include "core/policy/during.h"
#include "core/routing/worker.h"
#include "core/state/object.h"
#include "core/state/planned.h"
#include "core/state/system.h"
#include "output/plan.h"

/* A broker while it is read. */
struct export_job {
    struct lq_diags *diags;
    struct lq_arena *arena;
    struct lq_client *client;
    struct lq_owned_export owned;
    bool whole; /* every virtual host, and the records */
    bool to_quorum;
    struct lq_quorum_source source; /* has the reading of each vhost */
    struct lq_records records;      /* if `whole` */
    struct lq_topology topology;    /* the first of those that were read */
};

/* A live object, and the text that it is sorted by. */
struct sorted_object {
    const char *key;
    const void *object;
};

#define LEFT_TO_WORKER                                                         \
    "'%s' of vhost '%s' is left out: it deletes itself, and a worker seems "   \
    "to declare it on demand"

/*
 * What an owner omits is external. It is not written, but a conversion to
 * quorum queues still sees it.
 */
static enum lq_ownership ownership_of(const struct lq_line_set *omitted,
                                      const char *line)
{
    return lq_line_set_has(omitted, line) ? LQ_EXTERNAL : LQ_FRAMEWORK_MANAGED;
}

static void take_exchanges(const struct lq_live *live,
                           const struct lq_line_set *omitted,
                           struct lq_diags *diags, struct lq_topology *out)
{
    const struct lq_live_exchange *const *const all = live->exchanges.items;
    struct lq_array list = {.item_size = sizeof(struct lq_exchange)};

    for (size_t i = 0; i < live->exchanges.count; ++i) {
        if (lq_is_system_exchange(live, all[i]->name)) {
            continue;
        }
        if (!out->owner && lq_is_worker_exchange(live, all[i]->name)) {
            lq_warning(diags, NULL, "exchange " LEFT_TO_WORKER, all[i]->name,
                       live->vhost);
        } else {
            struct lq_exchange item =
                lq_planned_exchange_of(all[i], live->arena);

            item.ownership = ownership_of(
                omitted, lq_line_of(LQ_LINE_EXCHANGE, item.name, live->arena));
            lq_array_add(&list, &item, live->arena);
        }
    }
    lq_array_sort(&list, lq_compare_names);
    out->exchanges = list.items;
    out->exchange_count = list.count;
}

/* With an owner, lq_omitted_lines() decides on the queues of workers. */
static bool is_taken(const struct lq_live *live, const char *owner,
                     const char *queue)
{
    return lq_live_queue(live, queue) &&
           (owner || !lq_is_worker_queue(live, queue)) &&
           !lq_is_system_queue(live, queue) && !lq_is_temporary(queue);
}

/*
 * A queue keeps the arguments that it was declared with, since old brokers
 * compare an application's declaration with those. It gets its type only where
 * declaring it anew might give another.
 */
static struct lq_queue queue_of(const struct lq_live *live,
                                const struct lq_live_queue *found)
{
    struct lq_queue queue = lq_planned_queue_of(found, live->arena);

    if (found->type &&
        !lq_str_equal_or_null(found->type, live->default_queue_type)) {
        lq_planned_set_type(&queue, found->type, live->arena);
    }
    return queue;
}

static void take_queues(const struct lq_live *live,
                        const struct lq_line_set *omitted,
                        struct lq_diags *diags, struct lq_topology *out)
{
    struct lq_array list = {.item_size = sizeof(struct lq_queue)};

    for (size_t i = 0; i < live->queues.count; ++i) {
        const struct lq_live_queue *const queue = lq_live_queue_at(live, i);

        if (is_taken(live, out->owner, queue->name)) {
            struct lq_queue item = queue_of(live, queue);

            item.ownership = ownership_of(
                omitted, lq_line_of(LQ_LINE_QUEUE, item.name, live->arena));
            lq_array_add(&list, &item, live->arena);
        } else if (lq_is_temporary(queue->name)) {
            lq_warning(diags, NULL,
                       "queue '%s' of vhost '%s' is left out: export again "
                       "when its migration has finished",
                       queue->name, live->vhost);
        } else if (!lq_is_connection_queue(live, queue->name) &&
                   !lq_is_system_queue(live, queue->name)) {
            lq_warning(diags, NULL, "queue " LEFT_TO_WORKER, queue->name,
                       live->vhost);
        }
    }
    lq_array_sort(&list, lq_compare_names);
    out->queues = list.items;
    out->queue_count = list.count;
}

static void take_bindings(const struct lq_live *live,
                          const struct lq_line_set *omitted,
                          struct lq_topology *out)
{
    struct lq_binding *items = NULL;
    struct lq_array list = {.item_size = sizeof(struct sorted_object)};

    for (size_t i = 0; i < live->bindings.count; ++i) {
        const struct lq_live_binding *const at = lq_live_binding_at(live, i);

        if (!lq_is_system_binding(live, at) &&
            (at->to_exchange
                 ? out->owner || !lq_is_worker_exchange(live, at->destination)
                 : is_taken(live, out->owner, at->destination))) {
            lq_array_add(&list,
                         &(struct sorted_object){
                             lq_live_binding_id(at, live->arena), at},
                         live->arena);
        }
    }
    lq_array_sort(&list, lq_compare_names);
    out->bindings = items =
        lq_alloc_array(live->arena, list.count, sizeof(*items));
    for (size_t i = 0; items && i < list.count; ++i) {
        const struct lq_live_binding *const at =
            ((const struct sorted_object *)list.items)[i].object;
        struct lq_binding *const binding =
            lq_planned_binding_of(at, live->arena);

        if (binding) {
            binding->ownership =
                ownership_of(omitted, lq_live_binding_line(at, live->arena));
            items[out->binding_count++] = *binding;
        }
    }
}

/* `omitted` is NULL for operator policies, which are records. */
static void take_policies(const struct lq_array *policies,
                          const struct lq_line_set *omitted,
                          struct lq_arena *arena, const struct lq_policy **out,
                          size_t *count)
{
    struct lq_array list = {.item_size = sizeof(struct lq_policy)};

    for (size_t i = 0; i < policies->count; ++i) {
        const struct lq_live_policy *const policy =
            lq_live_policy_at(policies, i);

        if (!lq_has_prefix(policy->name, LQ_FORMER_POLICY_PREFIX) &&
            !lq_name_is_interim_policy(policy->name) &&
            !(omitted &&
              lq_line_set_has(
                  omitted, lq_line_of(LQ_LINE_POLICY, policy->name, arena)))) {
            const struct lq_policy item = lq_planned_policy_of(policy, arena);

            lq_array_add(&list, &item, arena);
        }
    }
    lq_array_sort(&list, lq_compare_names);
    *out = list.items;
    *count = list.count;
}

/* Whether diff would call it drift that an operator policy is in force. */
static bool is_overridden(struct lq_topology plan, const struct lq_live *live)
{
    struct lq_arena *const arena = live->arena;
    struct lq_diff diff = {.counts = {0}};
    bool found = false;

    plan.allows_operator_policies = true;
    lq_arena_note(arena, lq_diff_shadowed(&plan, live, arena, &diff));
    for (size_t i = 0; i < diff.findings.count; ++i) {
        const struct lq_finding *const finding = lq_diff_at(&diff, i);

        found |= finding->by_operator && finding->code == LQ_QUEUE_SHADOWED;
    }
    return found;
}

/* Returns {"parameters": [...]} as in the broker's export; NULL for none. */
static json_t *list_operator_policies(const struct lq_topology *plan,
                                      struct lq_arena *arena)
{
    json_t *const list = lq_json_keep(json_array(), arena);

    for (size_t i = 0; list && i < plan->operator_policy_count; ++i) {
        const struct lq_policy *const policy = &plan->operator_policies[i];
        json_t *const value = lq_policy_json(policy);

        (void)json_object_del(value, "name");
        if (json_array_append_new(list, json_pack("{ss so so ss*}", "component",
                                                  "operator_policy", "name",
                                                  lq_json_string(policy->name),
                                                  "value", value, "vhost",
                                                  plan->vhost))) {
            lq_arena_note(arena, LQ_NOMEM);
        }
    }
    return plan->operator_policy_count
               ? lq_json_keep(json_pack("{sO}", "parameters", list), arena)
               : NULL;
}

/*
 * Reads the lists: they are the same for every user, and have the true types.
 * `record` is that of the virtual host, or NULL.
 */
static enum lq_status read_vhost(struct export_job *job,
                                 const struct lq_record *record,
                                 struct lq_topology *out)
{
    static const struct lq_live_wants wants = {.policies = true, .lists = true};
    static const struct lq_topology typed = {.default_queue_type = "classic"};
    struct lq_client *const client = job->client;
    const char *const home = client->vhost;
    struct lq_live live = {0};

    lq_client_set_vhost(client, record ? record->vhost : home);
    enum lq_status status = lq_live_ask(client->management, client->vhost,
                                        &wants, job->diags, &live);
    lq_client_set_vhost(client, home);
    if (status == LQ_OK && !record) {
        status = lq_live_ask_types(client->management, &typed, &live);
    } else if (record && !lq_read_default_type(record->fields, job->arena)) {
        /* a file with a default gives that to its queues, even "classic" */
        live.default_queue_type = "classic";
    }
    if (status == LQ_OK && job->to_quorum) {
        status = lq_live_ask_shovels(client->management, &live);
    }
    if (status != LQ_OK) {
        return status;
    }
    lq_map_keep(&job->source.readings, live.vhost,
                lq_clone(job->arena, &live, sizeof(live)));
    if (job->to_quorum &&
        !lq_str_equal_or_null(live.default_queue_type, "classic")) {
        live.default_queue_type = NULL; /* so that each queue names its type */
    }
    if (!lq_live_has(&live, LQ_LIVE_HAS_POLICIES)) {
        lq_warning(job->diags, NULL,
                   "policies are left out: this user may not see them");
    }
    if (live.shovels_denied) {
        lq_warning(
            job->diags, NULL,
            "this user may not see shovels, whose queues must stay classic");
    }
    const struct lq_line_set omitted =
        lq_omitted_lines(&job->owned, &live, job->diags);

    *out = (struct lq_topology){
        .vhost = live.vhost, .owner = job->owned.owner, .listed = true};
    take_exchanges(&live, &omitted, job->diags, out);
    take_queues(&live, &omitted, job->diags, out);
    take_bindings(&live, &omitted, out);
    take_policies(&live.policies, &omitted, job->arena, &out->policies,
                  &out->policy_count);
    if (live.operator_policies.count > 0 &&
        (job->to_quorum || (!record && is_overridden(*out, &live)))) {
        take_policies(&live.operator_policies, NULL, job->arena,
                      &out->operator_policies, &out->operator_policy_count);
    }
    return lq_arena_status(job->arena, LQ_OK);
}

/* Reads the records but those that are about to be deleted. */
static enum lq_status read_records(struct export_job *job)
{
    const enum lq_status status =
        lq_records_fetch(job->client->management, job->diags, &job->records);
    const struct lq_record **const items = job->records.items.items;
    size_t kept = 0;

    if (status == LQ_OK && job->records.shown != (1U << LQ_RECORD_KINDS) - 1) {
        lq_error(job->diags, NULL,
                 "'--whole-file' needs a user with the tag "
                 "'administrator'; without it, one vhost is exported");
        return LQ_REFUSED;
    }
    for (size_t i = 0; i < job->records.items.count; ++i) {
        const json_t *const value = json_object_get(items[i]->fields, "value");
        const bool once = lq_record_runs_once(items[i]);

        if (once ||
            (value && !json_equal(value, lq_without_secrets("value", value,
                                                            job->arena)))) {
            lq_warning(job->diags, NULL, "%s: %s",
                       lq_record_label(items[i], job->arena),
                       once ? "left out, as it deletes itself"
                            : "its secrets are left out");
        }
        if (!lq_has_prefix(items[i]->vhost, LQ_SCRATCH_PREFIX) && !once) {
            items[kept++] = items[i];
        }
    }
    job->records.items.count = kept;
    return status;
}

/* Reads the records, and the topology of each virtual host among them. */
static enum lq_status read_whole(struct export_job *job)
{
    enum lq_status status = read_records(job);
    struct lq_topology *last = NULL;

    for (size_t i = 0; status == LQ_OK && i < job->records.items.count &&
                       lq_record_at(&job->records, i)->kind == LQ_RECORD_VHOST;
         ++i) {
        struct lq_topology *const next =
            last ? lq_alloc(job->arena, sizeof(*next)) : &job->topology;

        status = next ? read_vhost(job, lq_record_at(&job->records, i), next)
                      : LQ_NOMEM;
        if (last) {
            last->next = next;
        }
        last = next;
    }
    if (status == LQ_OK && job->owned.owner) {
        lq_omit_records(&job->owned, &job->source.readings, job->diags,
                        &job->records);
    }
    return status;
}

/* One attempt of lq_live_persist(). */
static enum lq_status read_broker(void *data)
{
    struct export_job *const job = data;

    lq_map_init(&job->source.readings, job->arena);
    job->owned.in_force = lq_line_set_new(job->arena);
    return job->whole ? read_whole(job) : read_vhost(job, NULL, &job->topology);
}

/* Gives a document the "lilyq_ignore" of the files that it replaces. */
static void keep_ignores(json_t *document, const struct lq_array *ignores,
                         struct lq_arena *arena)
{
    json_t *const member = lq_json_keep(json_object(), arena);
    bool fails = json_object_set(document, LQ_IGNORE_MEMBER, member);

    for (size_t i = 0; i < ignores->count; ++i) {
        const struct lq_json_ignore *const at = lq_array_at(ignores, i);

        fails |= json_object_set_new(member, at->findings,
                                     json_string(at->reason)) != 0;
    }
    lq_arena_note(arena, fails ? LQ_NOMEM : LQ_OK);
}

/* Writes a plan with its records or NULL; converted, if it has a `source`. */
static enum lq_status write_plan(const struct lq_topology *plan,
                                 const struct lq_records *records,
                                 const struct lq_quorum_source *source,
                                 struct lq_diags *diags,
                                 const struct lilyq_sink *sink)
{
    json_t *lists = records ? lq_records_document(records, diags->arena)
                            : list_operator_policies(plan, diags->arena);
    const size_t errors = diags->error_count;

    lists = lists ? lists : lq_json_keep(json_object(), diags->arena);
    if (source && source->ignores.count > 0) {
        keep_ignores(lists, &source->ignores, diags->arena);
    }
    plan = source ? lq_convert_to_quorum(plan, source, lists, diags) : plan;
    const enum lq_status status = lq_diags_status(diags, errors);

    return status == LQ_OK ? lq_whole_definitions_render(plan, plan->owner,
                                                         lists, NULL, sink)
                           : status;
}

enum lq_status lq_export_files(const struct lq_wanted *wanted,
                               struct lq_conversion conversion,
                               bool keep_passwords, struct lq_diags *diags,
                               const struct lilyq_sink *sink)
{
    const struct lq_records_input input = {
        wanted->definitions.files, wanted->definitions.count,
        LQ_RECORDS_EARLIER, wanted->home_vhost};
    struct lq_quorum_source source = {.conversion = conversion,
                                      .ignores = wanted->config->ignores};
    struct lq_records *const records = &source.records;

    if (!wanted->records) {
        /* the records are not written, so their mistakes do not matter */
        struct lq_diags ignored;

        lq_diags_init(&ignored, diags->arena);
        lq_arena_note(diags->arena, lq_records_read(&input, &ignored, records));
        return write_plan(wanted->first.plan, NULL, &source, diags, sink);
    }
    *records = *wanted->records;
    records->printed = LQ_LOGINS_ALL;
    if (!keep_passwords) {
        const json_t *const all = lq_records_document(records, diags->arena);

        records->printed = LQ_LOGINS_REFERENCES;
        if (!json_equal(all, lq_records_document(records, diags->arena))) {
            lq_warning(diags, NULL,
                       "passwords and the credentials of URIs are left out "
                       "unless the password is ${env:NAME}, so these logins "
                       "fail on a new broker, and RabbitMQ's import erases "
                       "them; to keep them, add '--keep-passwords'");
        }
    }
    return write_plan(wanted->first.plan, records, &source, diags, sink);
}

enum lq_status lq_export(struct lq_client *client, bool whole,
                         const struct lq_conversion *to_quorum,
                         const char *owner, const struct lilyq_sink *sink)
{
    static const struct lq_topology nothing;
    struct export_job job = {.diags = client->diags,
                             .arena = client->diags->arena,
                             .client = client,
                             .owned = {.owner = owner, .to_quorum = to_quorum},
                             .whole = whole,
                             .to_quorum = to_quorum,
                             .topology.listed = true};

    if (to_quorum) {
        job.source.conversion = *to_quorum;
    }
    enum lq_status status = lq_live_persist(client, read_broker, &job);

    if (status == LQ_OK) {
        status = lq_cluster_check(client, &nothing, job.topology.vhost);
    }
    job.topology.owner = owner;
    return status == LQ_OK
               ? write_plan(&job.topology, whole ? &job.records : NULL,
                            to_quorum ? &job.source : NULL, job.diags, sink)
               : status;
}
