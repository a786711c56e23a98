#include "api/apply.h"

#include "api/advise.h"
#include "api/policy_guard.h"
#include "api/vhosts.h"
#include "apply/apply.h"
#include "apply/defined_policies.h"
#include "base/text.h"
#include "broker/route.h"
#include "compare/amqp.h"
#include "compare/unfinished.h"
#include "live/cluster.h"
#include "live/defaults.h"
#include "live/source.h"
#include "render/apply.h"

#include <assert.h>
#include <string.h>

static bool has_policies(const struct lq_vhost_apply *job)
{
    return job->policies || job->plan->policy_count > 0;
}

enum lq_status lq_vhost_apply_read(struct lq_vhost_apply *job,
                                   const char *default_type)
{
    const struct lq_live_wants wants = {
        .policies = has_policies(job) || job->run->records,
        .limits = job->plan->policy_count > 0 || job->run->records,
        .limits_for = job->plan};
    struct lq_diags *const diags = &job->run->diags;
    enum lq_status status = lq_live_fetch(job->client, &wants, &job->live);

    if (!job->live.default_queue_type) {
        job->live.default_queue_type = default_type;
    }
    if (status == LQ_OK) {
        status = lq_cluster_warn(&job->client->api, job->plan, job->live.vhost,
                                 diags);
    }
    if (status == LQ_OK) {
        status =
            lq_live_ask_types(job->client->management, job->plan, &job->live);
    }
    return status;
}

static bool any(const struct lq_outcome *outcomes, size_t count,
                enum lq_result result)
{
    for (size_t i = 0; i < count; ++i) {
        if (outcomes[i].result == result) {
            return true;
        }
    }
    return false;
}

bool lq_vhost_apply_declares(const struct lq_vhost_apply *job)
{
    const struct lq_topology *const plan = job->plan;
    const struct lq_apply_report *const report = job->report;

    return any(report->exchanges, plan->exchange_count, LQ_NOT_DONE) ||
           any(report->queues, plan->queue_count, LQ_NOT_DONE) ||
           any(report->bindings, plan->binding_count, LQ_NOT_DONE);
}

/* Connects first, so that policies and queues do not go to different brokers.
 */
static enum lq_status set_policies(void *data)
{
    struct lq_vhost_apply *const job = data;
    const enum lq_status connected =
        lq_vhost_apply_declares(job) && !job->importer
            ? lq_lazy_connect(&job->client->amqp)
            : LQ_OK;
    const enum lq_status status = connected == LQ_OK || connected == LQ_LOST
                                      ? lq_policy_job_set(&job->setting)
                                      : connected;

    return status == LQ_OK ? connected : status;
}

static enum lq_status set_late_policies(void *data)
{
    struct lq_vhost_apply *const job = data;

    return lq_policy_job_set_late(&job->setting);
}

enum lq_status lq_vhost_apply_judge(struct lq_vhost_apply *job)
{
    struct lq_policy_job *const setting = &job->setting;
    enum lq_status status = LQ_OK;

    if (!has_policies(job)) {
        return LQ_OK;
    }
    job->options.before = set_policies;
    job->options.before_data = job;
    status = job->plan->entries
                 ? lq_policy_job_compare_defined(
                       setting, job->plan, job->policies ? &job->wants : NULL,
                       &job->live)
                 : lq_policy_job_compare(setting, &job->wants, &job->live);
    if (status == LQ_OK) {
        status = lq_policy_job_plan(setting, job->plan, &job->live);
    }
    if (setting->order.early_count < setting->order.count) {
        job->options.after_routes = set_late_policies;
        job->options.routes = &setting->order.routes;
    }
    return status == LQ_OK ? lq_policy_guard(setting, NULL) : status;
}

enum lq_status lq_session_consent(struct lilyq *run,
                                  struct lq_drop_consent *out)
{
    const char *const text = lq_option_text(run, LILYQ_OPTION_EXPECT_DROPPED);
    const char *const dash = text ? strchr(text, '-') : NULL;
    const char *const least =
        dash ? lq_strndup(&run->arena, text, (size_t)(dash - text)) : text;

    out->given = text != NULL;
    if (!text ||
        (lq_parse_u64(least, &out->least) == LQ_NUMBER_OK &&
         lq_parse_u64(dash ? dash + 1 : text, &out->most) == LQ_NUMBER_OK &&
         out->least <= out->most)) {
        return LQ_OK;
    }
    return lq_error(&run->diags, NULL,
                    "'--expect' must be a number of messages, or a range such "
                    "as 0-500, not '%s'",
                    lq_printable(&run->arena, text, strlen(text)));
}

/* Policies need a preflight, and an API to set them. */
static enum lq_status read_policies(struct lq_vhost_apply *job,
                                    const struct lilyq_connection *connection)
{
    struct lq_diags *const diags = &job->run->diags;
    struct lilyq_policy_options options = {0};

    if (!job->policies) {
        return LQ_OK;
    }
    if (job->policies->native_retry) {
        return lq_error(diags, NULL, "native retry cannot be combined with v2");
    }
    if (job->options.mode == LILYQ_NO_PREFLIGHT) {
        return lq_error(diags, NULL, "setting policies needs a preflight");
    }
    if (!lq_has_management(connection)) {
        return lq_error(
            diags, NULL,
            "setting policies needs the management API: give its "
            "URL with '--management-url', or as 'management_url' in [broker]");
    }
    options = *job->policies;
    options.broker_version = NULL; /* it is learnt */
    return lq_session_policy_wants(&options, diags, &job->wants);
}

/* Refuses an exchange or queue that AMQP cannot check before it writes. */
static enum lq_status need_comparable(struct lq_diags *diags,
                                      struct lq_request request,
                                      const struct lq_place *place)
{
    return !place || lq_amqp_can_compare(&request)
               ? LQ_OK
               : lq_error(diags, place,
                          "%s: checking %s needs the management API: give its "
                          "URL with '--management-url'",
                          lq_request_subject(&request, diags->arena),
                          lq_is_about_exchange(&request)
                              ? "the type of a plugin"
                              : "a stream");
}

/* Refuses definitions that cannot be applied over AMQP alone. */
static enum lq_status check_amqp_suffices(const struct lq_vhost_apply *job)
{
    const struct lq_topology *const plan = job->plan;
    struct lq_diags *const diags = &job->run->diags;
    enum lq_status status = LQ_OK;

    if (plan->policy_count > 0) {
        return lq_error(
            diags, plan->policies->place,
            "policies need a preflight through the management API: give its "
            "URL with '--management-url', or skip them with '--no-policies'");
    }
    if (job->options.mode == LILYQ_NO_PREFLIGHT) {
        return LQ_OK;
    }
    for (size_t i = 0; status == LQ_OK && i < plan->exchange_count; ++i) {
        status = need_comparable(
            diags,
            (struct lq_request){LQ_CHECK_EXCHANGE,
                                {.exchange = &plan->exchanges[i]}},
            plan->exchanges[i].place);
    }
    for (size_t i = 0; status == LQ_OK && i < plan->queue_count; ++i) {
        status = need_comparable(
            diags,
            (struct lq_request){LQ_CHECK_QUEUE, {.queue = &plan->queues[i]}},
            plan->queues[i].place);
    }
    return status;
}

enum lq_status lq_vhost_apply_begin(struct lq_vhost_apply *job,
                                    const struct lilyq_connection *connection,
                                    const struct lilyq_apply_options *options)
{
    const bool managed =
        lq_has_management(connection) && options->mode != LILYQ_NO_PREFLIGHT;
    enum lq_status status = lq_session_consent(job->run, &job->setting.consent);

    job->policies = options->policies;
    job->options = (struct lq_apply_options){
        .mode = options->mode,
        .live = managed ? &job->live : NULL,
        .max_in_flight = options->max_in_flight,
        .fail_when_blocked = options->fail_when_blocked,
        .await_durable = true,
        .hooks = *job->hooks};
    job->setting.topology = job->run->topology;
    job->setting.diags = &job->run->diags;
    if (status == LQ_OK) {
        status = read_policies(job, connection);
    }
    if (status == LQ_OK && !managed) {
        status = check_amqp_suffices(job);
    }
    if (status == LQ_OK && !job->client) {
        status = (managed ? lq_client_open : lq_client_resolve)(
            connection, job->hooks, &job->run->diags, &job->client);
    }
    if (status == LQ_OK) {
        status = lq_session_check_vhost(job->run, job->client->vhost);
    }
    job->setting.client = job->client;
    return status;
}

/* Adds the addresses that were used to the report. */
static void add_addresses(struct lq_vhost_apply *job)
{
    struct lq_apply_report *const report = job->report;
    const struct lq_connection *const used = job->client->amqp.used;

    report->management = job->live.source;
    if (used) {
        report->broker = lq_connection_address(&job->run->arena, used);
        report->vhost = used->vhost;
    }
}

/* Adds the outcomes of policies to the report and its ending. */
static enum lq_status conclude(struct lq_vhost_apply *job,
                               enum lq_status status)
{
    struct lq_apply_report *const report = job->report;
    const struct lq_policy_job *const setting = &job->setting;

    if (!has_policies(job)) {
        return status;
    }
    report->policies = setting->policies;
    report->policy_outcomes = setting->outcomes;
    report->version = setting->version;
    if (report->mode == LILYQ_DRY_RUN) {
        lq_policy_job_leave_pending(&job->setting);
    }
    if (status == LQ_OK && setting->conflict) {
        status = LQ_REFUSED;
    }
    if (status != LQ_OK && lq_policy_job_wrote(setting)) {
        report->ending = LILYQ_ENDED_PARTLY;
    } else if (setting->conflict) {
        report->ending = LILYQ_ENDED_CONFLICT;
    }
    return status;
}

/* Whether something was refused, on its own or with the connection. */
static bool is_refused(const struct lq_vhost_apply *job)
{
    const struct lq_topology *const plan = job->plan;
    const struct lq_apply_report *const report = job->report;

    return (job->client && job->client->amqp.broker.refused) ||
           any(report->exchanges, plan->exchange_count, LQ_FAILED) ||
           any(report->queues, plan->queue_count, LQ_FAILED) ||
           any(report->bindings, plan->binding_count, LQ_FAILED) ||
           (report->policies &&
            any(report->policy_outcomes, report->policies->count, LQ_FAILED));
}

static bool has_conflict(const struct lq_vhost_apply *job)
{
    const struct lq_topology *const plan = job->plan;
    const struct lq_apply_report *const report = job->report;

    return job->setting.conflict ||
           any(report->exchanges, plan->exchange_count, LQ_CONFLICT) ||
           any(report->queues, plan->queue_count, LQ_CONFLICT);
}

/* Once connected, only a stop or an alarm fails without a failed resource. */
static bool is_stopped(const struct lq_vhost_apply *job)
{
    const struct lilyq_hooks *const hooks = job->hooks;

    return (hooks->stop && hooks->stop(hooks->data)) ||
           (job->options.fail_when_blocked && job->client &&
            job->client->amqp.used);
}

enum lilyq_cause lq_vhost_apply_cause(const struct lq_vhost_apply *job,
                                      enum lq_status status)
{
    if (status == LQ_OK) {
        return LILYQ_NO_CAUSE;
    }
    if (job->report->ending == LILYQ_ENDED_CONFLICT) {
        return LILYQ_CAUSE_CONFLICT;
    }
    if (is_refused(job)) {
        return LILYQ_CAUSE_REFUSED;
    }
    if (has_conflict(job)) {
        return LILYQ_CAUSE_CONFLICT;
    }
    if (status == LQ_LOST) {
        return LILYQ_CAUSE_LOST;
    }
    return is_stopped(job) ? LILYQ_CAUSE_STOPPED : LILYQ_CAUSE_REFUSED;
}

/* A first deployment has no migration to look for. */
static void warn_unfinished(struct lq_vhost_apply *job, enum lq_status status)
{
    struct lilyq *const run = job->run;

    if (job->options.live) {
        lq_warn_unfinished(run->chosen, &job->live, &run->diags);
    } else if ((status == LQ_OK ||
                run->report.ending == LILYQ_ENDED_CONFLICT) &&
               any(run->report.exchanges, run->chosen->exchange_count,
                   LQ_EXISTING)) {
        lq_probe_unfinished(run->chosen, &job->client->amqp.broker, job->hooks,
                            &run->diags);
    }
}

enum lq_status lq_vhost_apply_run(struct lq_vhost_apply *job)
{
    enum lq_status status =
        lq_apply(job->importer ? job->importer : &job->client->amqp.broker,
                 job->plan, &job->options, &job->run->diags, job->report);

    add_addresses(job);
    status = conclude(job, status);
    if (!job->options.checked) {
        warn_unfinished(job, status);
    }
    if (job->report->ending == LILYQ_ENDED_CONFLICT && job->options.live &&
        !(job->policies && job->setting.conflict)) {
        lq_advise_apply(job->run, &job->live, job->policies != NULL);
    }
    return status;
}

static enum lq_status apply(struct lq_vhost_apply *job,
                            const struct lilyq_connection *connection,
                            const struct lilyq_apply_options *options)
{
    struct lilyq *const run = job->run;
    enum lq_status status = LQ_OK;

    lq_apply_report_init(job->report, job->plan, options->mode, &run->arena);
    if (run->arena.failed) {
        return LQ_NOMEM;
    }
    run->stage = LQ_STAGE_APPLIED;
    status = lq_vhost_apply_begin(job, connection, options);
    if (status == LQ_OK) {
        status = job->options.live ? lq_vhost_apply_read(job, NULL)
                                   : lq_lazy_connect(&job->client->amqp);
    }
    if (status == LQ_OK) {
        status = lq_vhost_apply_judge(job);
    }
    if (status == LQ_OK) {
        status = lq_vhost_apply_run(job);
    }
    job->report->cause = lq_vhost_apply_cause(job, status);
    lq_client_close(job->client);
    return status;
}

static size_t *counter(struct lilyq_counts *counts, enum lq_result result)
{
    switch (result) {
    case LQ_NOT_DONE:
        break;
    case LQ_CREATED:
        return &counts->created;
    case LQ_EXISTING:
        return &counts->existing;
    case LQ_ENSURED:
        return &counts->ensured;
    case LQ_DECLARED:
        return &counts->declared;
    case LQ_PENDING:
        return &counts->pending;
    case LQ_VERIFIED:
        return &counts->verified;
    case LQ_UNVERIFIED:
        return &counts->unverified;
    case LQ_CONFLICT:
        return &counts->conflicts;
    case LQ_FAILED:
        return &counts->failed;
    case LQ_UNCERTAIN:
        return &counts->uncertain;
    case LQ_UPDATED:
        return &counts->updated;
    }
    return &counts->not_done;
}

static void count_up(const struct lq_outcome *outcomes, size_t count,
                     struct lilyq_counts *counts)
{
    for (size_t i = 0; i < count; ++i) {
        ++*counter(counts, outcomes[i].result);
    }
}

static void summarise(const struct lilyq *run, struct lilyq_report *out)
{
    const struct lq_apply_report *const report = &run->report;
    const struct lq_topology *at = lq_session_wanted(run);

    out->ending = report->ending;
    out->cause = report->cause;
    out->broker = report->broker;
    out->management = report->management;
    out->version = report->version;
    for (size_t i = 0; i < lq_apply_part_count(report); ++i, at = at->next) {
        const struct lq_apply_report *const part = lq_apply_part(report, i);

        count_up(part->exchanges, at->exchange_count, &out->exchanges);
        count_up(part->queues, at->queue_count, &out->queues);
        count_up(part->bindings, at->binding_count, &out->bindings);
        count_up(part->policy_outcomes,
                 part->policies ? part->policies->count : 0, &out->policies);
    }
}

enum lilyq_status lilyq_apply(struct lilyq *run,
                              const struct lilyq_connection *connection,
                              const struct lilyq_apply_options *options,
                              const struct lilyq_hooks *hooks,
                              struct lilyq_report *out)
{
    static const struct lilyq_apply_options no_options;
    static const struct lilyq_hooks no_hooks;
    const size_t first = run->diags.items.count;
    struct lq_vhost_apply job = {.run = run,
                                 .plan = lq_session_wanted(run),
                                 .report = &run->report,
                                 .hooks = hooks ? hooks : &no_hooks};
    enum lq_status status = LQ_OK;

    *out = (struct lilyq_report){.ending = LILYQ_ENDED_UNTOUCHED};
    run->commands = NULL;
    options = options ? options : &no_options;
    if (!run->chosen) {
        return lq_session_end(
            run, first,
            lq_error(&run->diags, NULL, "there is no plan to apply"));
    }
    status = run->records
                 ? lq_whole_file_apply(run, connection, options, job.hooks)
                 : apply(&job, connection, options);
    if (run->stage == LQ_STAGE_APPLIED) {
        summarise(run, out);
    }
    return lq_session_end(run, first, status);
}

enum lilyq_status lilyq_render_report(struct lilyq *run,
                                      enum lilyq_report_format format,
                                      const struct lilyq_sink *sink)
{
    const size_t first = run->diags.items.count;
    enum lq_status status = LQ_OK;

    if (run->stage != LQ_STAGE_APPLIED) {
        status = lq_error(&run->diags, NULL, "nothing was applied yet");
    } else if (format == LILYQ_REPORT_JSON) {
        status = lq_apply_json_render(lq_session_wanted(run), &run->report,
                                      &run->arena, lq_session_sink(run, sink));
    } else {
        run->report.conflicts_shown =
            lq_option_number(run, LILYQ_OPTION_CONFLICTS_SHOWN) &&
            run->diags.error_count <= LQ_ERRORS_MAX;
        status = lq_apply_text_render(lq_session_wanted(run), &run->report,
                                      format == LILYQ_REPORT_WHOLE,
                                      lq_session_sink(run, sink));
    }
    return lq_session_end(run, first, status);
}
