/* Joins the diffs of several virtual hosts, and those of records. */
#include "api/vhosts.h"

#include "base/text.h"

static void join_findings(struct lilyq *run, const struct lq_array *from,
                          struct lq_array *to)
{
    to->item_size = sizeof(struct lq_finding);
    for (size_t i = 0; i < from->count; ++i) {
        struct lq_finding *const slot = lq_array_push(to, &run->arena);

        if (slot) {
            *slot = ((const struct lq_finding *)from->items)[i];
            slot->vhost = run->wanted->vhost;
        }
    }
}

void lq_session_join_drift(struct lilyq *run, struct lq_diff_document *all)
{
    const struct lq_diff_document *const one = &run->drift;

    join_findings(run, &one->diff.findings, &all->diff.findings);
    join_findings(run, &one->accepted, &all->accepted);
    join_findings(run, &one->neighbours.findings, &all->neighbours.findings);
    for (size_t i = 0; i < LILYQ_FINDING_COUNT; ++i) {
        all->diff.counts[i] += one->diff.counts[i];
    }
    all->plan = run->vhosts;
    all->has_policies = one->has_policies;
    all->lacks_policies |= one->lacks_policies;
    all->kind = one->kind;
    all->source = one->source ? one->source : all->source;
    all->version = one->version;
}

void lq_drift_add_records(struct lq_diff_document *drift,
                          const struct lq_records_job *records)
{
    drift->records = records->findings;
    for (size_t i = 0; i < LILYQ_FINDING_COUNT; ++i) {
        drift->diff.counts[i] += records->counts[i];
    }
}

/* Compares the records with those of the files that the earlier plan had. */
static enum lq_status change_records(struct lilyq *run)
{
    const struct lq_records_input input = {run->earlier_files,
                                           run->earlier_file_count,
                                           LQ_RECORDS_EARLIER, run->home_vhost};
    struct lq_records before;
    struct lq_records_job job = {
        .wanted = run->records, .live = &before, .diags = &run->diags};
    enum lq_status status = lq_records_read(&input, &run->diags, &before);

    if (status == LQ_OK) {
        status = lq_records_compare(&job);
    }
    lq_drift_add_records(&run->drift, &job);
    return status;
}

enum lq_status lq_vhosts_change(struct lilyq *run,
                                const struct lilyq_source *source,
                                const struct lq_topology *before)
{
    const struct lq_topology empty = lq_empty_topology(run);
    const struct lq_topology_list old = lq_topology_list_of(run, before);
    struct lq_topology_list planned = lq_topology_list_of(run, run->vhosts);
    struct lq_diff_document all = {.plan = NULL};
    enum lq_status status = LQ_OK;

    for (const struct lq_topology *at = old.first; at; at = at->next) {
        lq_topology_list_add(&planned, &empty, at->vhost);
    }
    for (const struct lq_topology *at = planned.first; at && status == LQ_OK;
         at = at->next) {
        const struct lq_topology *const was =
            lq_map_get(&old.by_vhost, at->vhost);
        const struct lq_diff_given given = {.before = was ? was : &empty};

        lq_session_enter(run, at);
        status = lq_session_diff(run, source, NULL, &given);
        if (status == LQ_OK) {
            lq_session_join_drift(run, &all);
        }
        lq_session_enter(run, NULL);
    }
    run->drift = all;
    return status == LQ_OK && run->records ? change_records(run) : status;
}

void lq_session_add_parameters(struct lilyq *run)
{
    const char *const from = lq_option_text(run, LILYQ_OPTION_FROM_VHOST);
    const struct lq_records_input input = {
        run->config.definitions.items, run->config.definitions.count,
        LQ_RECORDS_EARLIER, from ? from : run->drift.vhost};
    struct lq_records_job job = {.counts = {0}};
    struct lq_records records = {.shown = 0};
    struct lq_diags ignored;

    lq_diags_init(&ignored, &run->arena);
    lq_array_init(&job.findings, sizeof(struct lq_record_finding));
    lq_arena_note(&run->arena, lq_records_read(&input, &ignored, &records));
    for (size_t i = 0; i < records.items.count; ++i) {
        const struct lq_record *const record = lq_record_at(&records, i);
        const bool fits = (record->kind == LQ_RECORD_OPERATOR_POLICY ||
                           record->kind == LQ_RECORD_PARAMETER) &&
                          (run->wanted->portable ||
                           lq_str_equal_or_null(record->vhost, input.vhost));
        struct lq_record_finding *const slot =
            fits ? lq_array_push(&job.findings, &run->arena) : NULL;

        if (slot) {
            *slot = (struct lq_record_finding){
                .kind = LILYQ_UNVERIFIED,
                .code = "parameter-unverified",
                .record = record,
                .text = lq_format(&run->arena,
                                  "%s: not compared without '--whole-file'",
                                  lq_record_label(record, &run->arena))};
            ++job.counts[LILYQ_UNVERIFIED];
        }
    }
    lq_drift_add_records(&run->drift, &job);
}
