#include "prune/prune.h"

#include "base/text.h"
#include "live/planned.h"
#include "prune/deletions.h"
#include "prune/links.h"
#include "prune/vhost.h"
#include "records/remove.h"
#include "steps/deployed.h"
#include "vhosts/choose.h"
#include "vhosts/survey.h"

/* What a run has planned. The last four are for a whole file. */
struct prune_run {
    struct lq_steps_job *job; /* lists the steps of `records`, then `vhosts` */
    const struct lq_prune_request *request;
    struct lq_prune_case about; /* of the vhost that is being planned */
    struct lq_survey survey;
    struct lq_records deployed; /* of the survey, after `earlier_steps` */
    struct lq_steps records;
    struct lq_array vhosts; /* struct lq_steps_job: those with steps */
};

static bool has_entry(const struct lq_topology *plan, const char *name)
{
    for (size_t i = 0; plan && i < plan->logical_count; ++i) {
        if (lq_str_equal(plan->logicals[i].entry->name, name)) {
            return true;
        }
    }
    return false;
}

/* Whether either plan, or the broker, has an object of that name. */
static bool has_object(const struct lq_prune_case *about, const char *name,
                       const struct lq_map *policies)
{
    return lq_topology_has(lq_whole(about->plan), name) ||
           (about->before && lq_topology_has(about->before, name)) ||
           lq_live_queue(about->live, name) ||
           lq_live_exchange(about->live, name) || lq_map_get(policies, name);
}

/* Checks the earlier plan and the chosen names, and finds the part to prune. */
static enum lq_status choose(const struct lq_steps_job *job,
                             const struct lq_earlier *against,
                             struct lq_prune_case *about)
{
    const struct lq_topology *const all = job->wanted->first.all;
    const struct lq_topology *const before = about->before;
    struct lq_diags *const diags = job->diags;
    const struct lq_map policies = lq_policy_index(about->live, diags->arena);
    enum lq_status status = LQ_OK;

    if (before && before->entries && !all->entries) {
        return lq_error(
            diags, NULL,
            "%s has definitions, but this command needs queue entries",
            against->name);
    }
    if (before && before->vhost && !before->portable &&
        !lq_str_equal(before->vhost, about->live->vhost)) {
        return lq_error(
            diags, &(struct lq_place){.file = against->name},
            "is planned for vhost '%s', but the connection is to '%s'",
            before->vhost, about->live->vhost);
    }
    for (const char *const *name = about->only; name && *name; ++name) {
        const struct lq_logical *logical = NULL;

        if (all->entries && !has_object(about, *name, &policies)) {
            status =
                lq_error(diags, NULL,
                         "no queue, exchange or policy is named '%s'", *name);
        } else if (!all->entries && !has_entry(before, *name)) {
            status =
                lq_worse(status, lq_find_entry(all, *name, diags, &logical));
        }
    }
    if (status == LQ_OK && all->entries && about->only) {
        about->plan = lq_part_of(all, about->only, diags->arena);
    }
    return lq_arena_status(diags->arena, status);
}

/* Checks the policies that are in force after the steps so far. */
static enum lq_status guard_operator_policy(struct prune_run *run,
                                            const char *vhost)
{
    struct lq_session session = run->job->session;
    enum lq_status status = LQ_OK;

    lq_survey_enter(&run->survey, vhost);
    status = lq_session_survey(&session);
    return status == LQ_OK
               ? lq_prune_guard_policies(&session, &run->records, true)
               : status;
}

/*
 * The kinds go in the reverse of the order in which they are written: shovels
 * before their logins, and a permission before the topic permission that
 * restricts it.
 */
static enum lq_status plan_records(struct prune_run *run)
{
    const struct lq_earlier *const against = run->request->against;
    struct lq_records_job *const job = &run->survey.records;
    const struct lq_records *const live = job->live;
    struct lq_diags *const diags = run->job->diags;
    struct lq_map left = {.arena = diags->arena};
    struct lq_map deleted = left;
    struct lq_map losses = left;
    enum lq_status status =
        lq_records_left_over(job, against ? &against->records : NULL, &left);

    if (status == LQ_OK) {
        status =
            lq_prune_find_backlogs(run->survey.client, live, &left, &losses);
    }
    for (size_t i = live->items.count; status == LQ_OK && i-- > 0;) {
        const struct lq_record *const record = lq_record_at(live, i);
        struct lq_step step = {.kind = LQ_STEP_DELETE_RECORD, .record = record};
        const struct lq_record *const user = lq_left_user_of(record, &left);
        const char *stays = lq_map_get(&losses, record->id);

        /* the broker deletes a user's records with the user */
        if (!lq_map_get(&left, record->id) ||
            (user && !lq_record_need(job, user, &left, &deleted))) {
            continue;
        }
        step.name = lq_record_label(record, diags->arena);
        stays = stays ? stays : lq_record_need(job, record, &left, &deleted);
        if (!stays) {
            (void)lq_map_keep(&deleted, record->id, record);
            lq_steps_add(&run->records, &step, diags->arena);
        } else if (!run->about.quiet) {
            lq_warning(diags, NULL, "will not %s: %s",
                       lq_step_text(&step, diags->arena), stays);
        }
        if (record->kind == LQ_RECORD_OPERATOR_POLICY) {
            status = guard_operator_policy(run, record->vhost);
        }
    }
    return status;
}

/* Plans one vhost of a whole file. Only one with leftovers needs AMQP. */
static enum lq_status plan_one_of(struct prune_run *run,
                                  const struct lq_vhost *vhost)
{
    const struct lq_earlier *const against = run->request->against;
    struct lq_arena *const arena = run->job->diags->arena;
    struct lq_steps_job part = *run->job;
    struct lq_prune_case about = run->about;
    struct lq_diags unheard;
    enum lq_status status = LQ_OK;

    lq_survey_enter(&run->survey, vhost->name);
    while (about.before &&
           !lq_str_equal(about.before->vhost ? about.before->vhost
                                             : part.wanted->home_vhost,
                         vhost->name)) {
        about.before = about.before->next;
    }
    /* a permission alone does not make the topology of a vhost the file's */
    if ((against && !about.before) || lq_topology_is_empty(vhost->plan) ||
        !lq_survey_has_vhost(&run->survey)) {
        return LQ_OK;
    }
    about.plan = vhost->plan;
    about.live = &part.session.live;
    lq_diags_init(&unheard, arena);
    status = lq_session_survey(&part.session);
    if (status != LQ_OK ||
        lq_prune(&about, &unheard, &part.document.steps) == LQ_NOMEM ||
        part.document.steps.items.count + unheard.items.count == 0) {
        return lq_arena_status(arena, status);
    }
    status = lq_session_connect(&part.session);
    if (status == LQ_OK) {
        status = lq_session_identify(&part.session, part.document.command);
    }
    if (status == LQ_OK) {
        status = lq_prune_vhost_plan(&part, &about);
    }
    lq_session_close(&part.session);
    lq_array_add(&run->vhosts, &part, arena);
    for (size_t i = 0; i < part.document.steps.items.count; ++i) {
        ((struct lq_step *)part.document.steps.items.items)[i].vhost =
            vhost->name;
    }
    lq_steps_add_all(&run->job->document.steps, &part.document.steps, arena);
    return status;
}

static enum lq_status plan_whole_file(struct prune_run *run)
{
    struct lq_steps_job *const job = run->job;
    struct lq_live *const live = &job->session.live;
    enum lq_status status = LQ_OK;

    if (run->about.only || run->about.moves_letters) {
        return lq_error(job->diags, NULL,
                        "'--whole-file' cannot be used with '--%s'",
                        run->about.only ? "only" : "move-letters");
    }
    run->survey.records.owns_vhosts = run->about.owns_vhost;
    status = lq_survey_open(&run->survey, job->wanted, job->connection,
                            job->hooks, true, job->diags);
    if (run->survey.client) {
        lq_session_use(&job->session, run->survey.client);
    }
    if (status != LQ_OK) {
        return status;
    }
    job->session.copy = &job->copy;
    job->session.figures = true;
    live->vhost = run->survey.home;
    live->source = lq_client_api_address(run->survey.client);
    job->document.report.broker = live->source;
    if (run->about.earlier_steps) {
        run->deployed = lq_records_after_steps(
            &run->survey.live, run->about.earlier_steps, job->diags->arena);
        run->survey.records.live = &run->deployed;
    }
    status = plan_records(run);
    lq_steps_add_all(&job->document.steps, &run->records, job->diags->arena);
    for (const struct lq_vhost *at = &job->wanted->first; at && status == LQ_OK;
         at = at->next) {
        status = plan_one_of(run, at);
    }
    lq_survey_enter(&run->survey, NULL);
    return status;
}

/* Records go first, while their backlogs are as they were counted. */
static enum lq_status execute_whole_file(struct prune_run *run)
{
    struct lilyq_steps_report *const report = &run->job->document.report;
    struct lq_buffer *const deleted = &run->job->document.deleted;
    const struct lq_client *const client = run->survey.client;
    enum lq_status status = LQ_OK;

    report->ending = LILYQ_STEPS_PARTLY; /* until the job ends well */
    while (status == LQ_OK && report->done < run->records.items.count) {
        status =
            lq_client_is_stopped(client)
                ? LQ_REFUSED
                : lq_record_delete(
                      client, lq_step_at(&run->records, report->done)->record);
        report->done += status == LQ_OK;
    }
    if (status != LQ_OK) {
        lq_deletions_add_stopped(deleted, &run->records, report->done);
    } else if (report->done > 0) {
        status = lq_prune_verify(run->job, &run->records);
    }
    for (size_t i = 0; status == LQ_OK && i < run->vhosts.count; ++i) {
        struct lq_steps_job *const part =
            (struct lq_steps_job *)run->vhosts.items + i;

        lq_survey_enter(&run->survey, part->session.live.vhost);
        status = lq_session_connect(&part->session);
        status = status == LQ_OK ? lq_prune_vhost_execute(part) : status;
        lq_session_close(&part->session);
        report->done += part->document.report.done;
        lq_buffer_add(deleted, lq_buffer_text(&part->document.deleted));
    }
    lq_survey_enter(&run->survey, NULL);
    return status;
}

enum lq_status lq_prune_run(struct lq_steps_job *job,
                            const struct lq_prune_request *request)
{
    const struct lq_vhost *const vhost = &job->wanted->first;
    struct lq_steps_document *const document = &job->document;
    struct prune_run run = {
        .job = job,
        .request = request,
        .about = {.plan = vhost->all->entries ? vhost->plan : vhost->all,
                  .live = &job->session.live,
                  .before = request->against ? request->against->plan : NULL,
                  .only = request->only,
                  .owns_vhost = request->owns_vhost,
                  .earlier_steps = request->earlier_steps,
                  /* The dry run that found these steps has warned already. */
                  .quiet = job->options->steps && !job->options->dry_run,
                  .moves_letters = job->options->move_letters},
        .records = document->steps,
        .vhosts.item_size = sizeof(*job)};
    enum lq_status status = LQ_OK;
    bool take = false;

    lq_buffer_init(&document->deleted, job->diags->arena);
    /* Find what is left over, and check that no message depends on it. */
    if (job->wanted->records) {
        status = plan_whole_file(&run);
    } else {
        status = lq_steps_job_open(job, vhost->plan);
        status = status == LQ_OK ? choose(job, request->against, &run.about)
                                 : status;
        status =
            status == LQ_OK ? lq_prune_vhost_plan(job, &run.about) : status;
    }
    document->lists_all = vhost->all->entries != NULL;
    lq_deletions_count(document, job->diags->arena);
    status = lq_steps_job_review(job, status, &take);
    /* Delete, and read the result. */
    if (take) {
        status = job->wanted->records ? execute_whole_file(&run)
                                      : lq_prune_vhost_execute(job);
    }
    return lq_steps_job_close(job, status);
}
