#include "sync/sync.h"

#include "base/clock.h"
#include "base/text.h"
#include "sync/applied.h"
#include "vhosts/choose.h"

#include <poll.h>
#include <string.h>

#define POLL_MILLIS 1000

struct sync_run {
    struct lq_steps_job *job; /* its document lists the steps of all parts */
    struct lq_sync_request request;
    struct lq_wanted wanted; /* that of the job, with what '--only' chooses */
    struct lq_map migrated;  /* as in struct lq_apply_request */
    bool prunes;             /* something may be left over */
    /* The list as JSON, from the moment that the parts run for real. */
    struct lilyq_earlier list;
    struct lq_records_job records; /* of apply, once it writes */
    size_t applied;                /* steps that apply has begun to take */
    bool refused; /* the dry run of a part has found something in the way */
};

static size_t count_drift(const struct lq_diff_document *drift)
{
    size_t count = 0;

    for (size_t i = 0; i < LILYQ_UNVERIFIED; ++i) {
        count += drift->diff.counts[i];
    }
    return count;
}

/* Compares with the broker. The parts give the warnings that matter here. */
static enum lq_status compare(const struct sync_run *run,
                              struct lq_diff_document *out)
{
    struct lq_diags *const diags = run->job->diags;
    const struct lq_diags before = *diags;
    const enum lq_status status =
        lq_find_drift(&run->request.diff, diags, out, NULL);

    if (status == LQ_OK) {
        lq_diags_rewind(diags, &before);
    }
    return status;
}

/* Whether the broker lacks a vhost of the whole file. */
static bool is_new(const struct lq_diff_document *drift,
                   const struct lq_vhost *vhost)
{
    const struct lq_record_finding *const findings = drift->records.items;

    for (size_t i = 0; i < drift->records.count; ++i) {
        if (findings[i].kind == LILYQ_MISSING &&
            findings[i].record->kind == LQ_RECORD_VHOST &&
            lq_str_equal(findings[i].record->vhost, vhost->name)) {
            return true;
        }
    }
    return false;
}

/* Decides which vhosts need migrate, and whether prune has anything to do. */
static void choose_parts(struct sync_run *run,
                         const struct lq_diff_document *drift)
{
    const struct lq_array *const renames = &run->request.migrate.renames;

    for (size_t i = 0; i < drift->diff.findings.count; ++i) {
        const struct lq_finding *const finding = lq_diff_at(&drift->diff, i);

        /* the bindings that it gets back may not be in the file */
        run->prunes |= finding->code == LQ_EXCHANGE_UNFINISHED;
        /* migrate also says why it cannot replace something */
        if (lq_finding_mender(finding) == LILYQ_MENDS_MIGRATE ||
            finding->irreplaceable) {
            (void)lq_map_keep(&run->migrated,
                              finding->vhost ? finding->vhost : "", run);
        }
    }
    for (const struct lq_vhost *at = &run->wanted.first; at; at = at->next) {
        for (size_t i = 0; i < renames->count && !is_new(drift, at); ++i) {
            if (lq_rename_applies((const struct lq_rename *)renames->items + i,
                                  at->plan)) {
                (void)lq_map_keep(&run->migrated, at->name ? at->name : "",
                                  run);
            }
        }
    }
    run->prunes |= drift->diff.counts[LILYQ_UNEXPECTED] > 0 ||
                   renames->count > 0 || run->request.prune.against ||
                   run->request.prune.only;
}

/* Lists the steps of a dry run; refuses those of a real run unless listed. */
static enum lq_status review(struct sync_run *run, const struct lq_steps *steps)
{
    struct lq_steps_job part = *run->job;

    if (!run->list.text) {
        lq_steps_add_all(&run->job->document.steps, steps, part.diags->arena);
        return LQ_OK;
    }
    part.document.steps = *steps;
    return lq_steps_job_compare(&part, &run->list);
}

static enum lq_status review_steps(void *data, const struct lq_steps_job *part)
{
    struct lq_arena *const arena = part->diags->arena;
    const struct lq_steps *const found = &part->document.steps;
    struct lq_steps steps = {.items.item_size = sizeof(struct lq_step)};

    for (size_t i = 0; i < found->items.count; ++i) {
        struct lq_step step = *lq_step_at(found, i);

        step.prunes = !part->vhost;
        step.vhost = part->vhost ? part->vhost->name : step.vhost;
        lq_steps_add(&steps, &step, arena);
    }
    return review(data, &steps);
}

static enum lq_status review_writes(void *data,
                                    const struct lq_apply_report *report,
                                    const struct lq_records_job *records)
{
    struct sync_run *const run = data;
    struct lq_steps steps = {.items.item_size = sizeof(struct lq_step)};
    enum lq_status status = LQ_OK;

    lq_list_applied(&run->request.apply, report, records,
                    run->job->diags->arena, &steps);
    status = review(run, &steps);
    if (status == LQ_OK && run->list.text && steps.items.count > 0) {
        lq_steps_job_publish(run->job);
        run->job->document.report.ending = LILYQ_STEPS_PARTLY;
        run->records = *records;
        run->applied = steps.items.count;
    }
    return status;
}

/* A dry run goes on after a refusal, so that one run gives all reasons. */
static enum lq_status go_on(struct sync_run *run, enum lq_status status,
                            bool refused)
{
    run->refused |= refused;
    return refused && !run->list.text ? LQ_OK : status;
}

/* Runs migrate in a vhost, or prune if `vhost` is NULL. */
static enum lq_status run_steps(struct sync_run *run,
                                const struct lq_vhost *vhost)
{
    struct lq_steps_job *const job = run->job;
    struct lq_steps_document *const all = &job->document;
    struct lilyq_steps_options options = *job->options;
    struct lq_steps_job part = *job;
    const struct lq_steps_document *const one = &part.document;
    enum lq_status status = LQ_OK;

    options.dry_run = !run->list.text;
    options.queues = NULL;
    part.options = &options;
    part.document = (struct lq_steps_document){.command = NULL};
    part.vhost = vhost;
    part.review = review_steps;
    part.reviewer = run;
    lq_steps_job_init(&part, vhost ? "migrate" : "prune");
    /* what one part has said, the next does not repeat */
    part.first_diag = job->first_diag;
    part.first_unseen = job->first_unseen;
    job->diags->vhost = vhost ? vhost->name : NULL;
    run->request.prune.earlier_steps = options.dry_run ? &all->steps : NULL;
    status = vhost ? lq_migrate(&part, &run->request.migrate)
                   : lq_prune_run(&part, &run->request.prune);
    job->diags->vhost = NULL;
    job->first_unseen = part.first_unseen;
    if (one->report.done > 0 || one->report.ending == LILYQ_STEPS_PARTLY) {
        all->report.ending = LILYQ_STEPS_PARTLY; /* until the job ends well */
    }
    all->report.done += one->report.done;
    all->report.moved += one->report.moved;
    all->report.doubled += one->report.doubled;
    all->deleted = one->deleted;
    if (!vhost && options.dry_run) {
        all->deletions = one->deletions;
        all->deletion_count = one->deletion_count;
        all->report.queues = one->report.queues;
    }
    all->rollback = one->rollback;
    all->disk = one->disk.count > 0 ? one->disk : all->disk;
    for (size_t i = 0; i < one->copies.count; ++i) {
        lq_array_add(&all->copies,
                     (struct lq_queue_copy **)one->copies.items + i,
                     job->diags->arena);
    }
    return go_on(run, status, one->report.ending == LILYQ_STEPS_REFUSED);
}

static enum lq_status run_apply(struct sync_run *run)
{
    struct lq_apply_request request = run->request.apply;
    struct lilyq_apply_options options = *request.options;
    struct lq_apply_report report = {.ending = LILYQ_ENDED_UNTOUCHED};
    enum lq_status status = LQ_OK;

    options.mode = run->list.text ? LILYQ_PREFLIGHT : LILYQ_DRY_RUN;
    request.options = &options;
    status = lq_apply(&request, run->job->diags, &report);
    if (run->applied > 0) {
        struct lq_steps rest = {.items.item_size = sizeof(struct lq_step)};

        lq_list_applied(&request, &report, &run->records,
                        run->job->diags->arena, &rest);
        run->job->document.report.done += run->applied - rest.items.count;
    }
    return go_on(run, status, report.ending == LILYQ_ENDED_CONFLICT);
}

/*
 * migrate comes first, and also sets the policies and declares what is missing
 * in its vhosts: a shovel that apply starts needs its queues as planned. prune
 * comes last, when the successors of what it deletes are in service.
 */
static enum lq_status run_parts(struct sync_run *run)
{
    enum lq_status status = LQ_OK;

    run->request.apply.dropped = 0;
    for (const struct lq_vhost *at = &run->wanted.first; at && status == LQ_OK;
         at = at->next) {
        if (lq_is_migrated(&run->request.apply, at)) {
            status = run_steps(run, at);
        }
    }
    /* without records, apply only adds its checks to those of migrate */
    if (status == LQ_OK &&
        (!run->list.text || run->wanted.records || run->migrated.count == 0)) {
        status = run_apply(run);
    }
    if (status == LQ_OK && run->prunes) {
        status = run_steps(run, NULL);
    }
    return status == LQ_OK && run->refused ? LQ_REFUSED : status;
}

/* Behind a load balancer, the next answer may come from a node that lags. */
static enum lq_status compare_again(const struct sync_run *run,
                                    struct lq_diff_document *out)
{
    const uint64_t until = lq_now_millis() + LQ_STEP_LAG_MILLIS;
    enum lq_status status = compare(run, out);

    while (status == LQ_OK && count_drift(out) > 0 && lq_now_millis() < until) {
        (void)poll(NULL, 0, POLL_MILLIS);
        status = compare(run, out);
    }
    return status;
}

/* Chooses what to work on, and gives it to each part. */
static enum lq_status begin(struct sync_run *run)
{
    struct lq_steps_job *const job = run->job;
    struct lq_sync_request *const request = &run->request;
    struct lq_vhost *const first = &run->wanted.first;

    job->wanted = request->diff.wanted = request->apply.wanted = &run->wanted;
    request->migrate.updates_policies = request->apply.updates_policies = true;
    request->migrate.removes_extras = request->migrate.publishers_stopped;
    request->migrate.dropped = &request->apply.dropped;
    request->apply.records.update = true;
    request->apply.migrated = &run->migrated;
    request->apply.review = review_writes;
    request->apply.reviewer = run;
    if (!lq_has_management(job->connection)) {
        return lq_error(job->diags, NULL,
                        "sync needs the management API: give its URL with "
                        "'--management-url'");
    }
    /* prune checks the names, which may be those of what the files have left */
    if (request->prune.only && !first->all->listed) {
        first->plan =
            lq_part_of(first->all, request->prune.only, job->diags->arena);
    }
    return lq_arena_status(job->diags->arena, LQ_OK);
}

enum lq_status lq_sync(struct lq_steps_job *job,
                       const struct lq_sync_request *request,
                       struct lq_diff_document *drift)
{
    struct lq_arena *const arena = job->diags->arena;
    struct lq_steps_document *const document = &job->document;
    struct sync_run run = {.job = job,
                           .request = *request,
                           .wanted = *job->wanted,
                           .migrated.arena = arena};
    enum lq_status status = begin(&run);
    bool take = false;

    /* Find the drift, and list the steps with a dry run of each part. */
    if (status == LQ_OK) {
        status = compare(&run, drift);
    }
    if (status == LQ_OK) {
        document->source = document->report.broker = drift->source;
        document->version = drift->version;
        document->vhost = drift->vhost ? drift->vhost : run.wanted.home_vhost;
        document->report.vhost =
            drift->vhost ? lq_shown(arena, drift->vhost) : NULL;
        document->lists_all = true;
        choose_parts(&run, drift);
        status = run_parts(&run);
    }
    status = lq_steps_job_review(job, status, &take);
    /* Run the parts, which take only listed steps, and compare again. */
    if (take) {
        run.list =
            (struct lilyq_earlier){"the list", lq_steps_job_json(job), 0};
        run.list.length = strlen(run.list.text);
        status = run_parts(&run);
    }
    if (take && status == LQ_OK) {
        status = compare_again(&run, drift);
    }
    document->compared =
        status == LQ_OK && (take || document->steps.items.count == 0);
    document->drift = count_drift(drift);
    /* LQ_INVALID would say that nothing was changed */
    if (status == LQ_INVALID && document->report.ending == LILYQ_STEPS_PARTLY) {
        status = LQ_REFUSED;
    }
    return lq_steps_job_close(job, status);
}
