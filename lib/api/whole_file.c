/*
 * diff and apply of all that definitions files have. apply checks the records,
 * then each vhost. If nothing is in the way, it writes the early records, each
 * vhost's policies and topology, and the late records.
 */
#include "api/vhosts.h"

#include "api/apply.h"
#include "api/importer.h"
#include "api/policy_guard.h"
#include "base/clock.h"
#include "base/text.h"
#include "broker/check.h"
#include "broker/url.h"
#include "live/cluster.h"
#include "live/defaults.h"
#include "live/object.h"
#include "live/read.h"
#include "live/source.h"
#include "live/status.h"

#include <inttypes.h>
#include <poll.h>
#include <string.h>

struct whole_file {
    struct lilyq *run;
    const struct lilyq_hooks *hooks;
    struct lilyq_connection connection;
    struct lq_client *client;
    const char *home; /* the vhost of the connection */
    struct lq_records live;
    struct lq_records_job records;
    struct lq_live empty; /* a new vhost, once one is needed */
    /* Of apply: */
    struct lq_vhost_apply *jobs;
    size_t count;
    struct lq_drop_consent consent;
    uint64_t dropped;    /* messages that the policies of all vhosts may drop */
    uint64_t durable_at; /* as in struct lq_apply_options */
    bool lacks_amqp;
    bool wrote; /* to a topology */
};

static enum lq_status fetch_records(void *data)
{
    struct whole_file *const whole = data;

    return lq_records_fetch(whole->client->management, &whole->run->diags,
                            &whole->live);
}

/* Reads the broker's records, and checks once that both URLs are one broker. */
static enum lq_status open_broker(struct whole_file *whole)
{
    struct lilyq *const run = whole->run;
    struct lilyq_connection *const connection = &whole->connection;
    struct lq_diags *const diags = &run->diags;
    enum lq_status status = LQ_OK;

    if (!lq_has_management(connection)) {
        return lq_error(diags, NULL,
                        "'--whole-file' needs the management API: give its URL "
                        "with '--management-url'");
    }
    status = lq_client_open(connection, whole->hooks, diags, &whole->client);
    if (status != LQ_OK) {
        return status;
    }
    whole->records.client = whole->client;
    whole->home = whole->client->vhost;
    whole->client->route.check_writes = false; /* the vhost may not exist yet */
    return lq_live_persist(whole->client, fetch_records, whole);
}

static enum lq_status begin(struct whole_file *whole)
{
    struct lilyq *const run = whole->run;

    whole->records = (struct lq_records_job){
        .wanted = run->records,
        .live = &whole->live,
        .diags = &run->diags,
        .variables = run->config.variables,

        .owns_vhosts = lq_option_number(run, LILYQ_OPTION_OWNS_VHOST),
        .drop_backlog = lq_option_number(run, LILYQ_OPTION_DROP_BACKLOG),
        .update = lq_option_number(run, LILYQ_OPTION_UPDATE),
        .update_passwords =
            lq_option_number(run, LILYQ_OPTION_UPDATE_PASSWORDS)};
    return open_broker(whole);
}

/* Turns the run and the client to a vhost; with NULL, back to all. */
static void enter(const struct whole_file *whole,
                  const struct lq_topology *plan)
{
    lq_session_enter(whole->run, plan);
    lq_client_set_vhost(whole->client, plan ? plan->vhost : whole->home);
}

/* Reads what holds for every new vhost: the version, and what it permits. */
static enum lq_status read_empty(struct whole_file *whole,
                                 const struct lq_topology *plan)
{
    struct lq_diags *const diags = &whole->run->diags;
    struct lq_response response;
    enum lq_status status =
        lq_management_get(whole->client->management, "overview", &response);

    lq_live_init(&whole->empty, plan->vhost, diags->arena);
    if (status == LQ_OK) {
        status = lq_management_expect(whole->client->management, &response);
    }
    if (status == LQ_OK) {
        const struct lq_json_source source = {response.url, response.body,
                                              response.length};

        status =
            lq_live_read(&whole->empty, LQ_DOCUMENT_OVERVIEW, &source, diags);
    }
    if (status == LQ_OK) {
        status = lq_live_ask_limits(whole->client->management, &whole->empty);
    }
    return status == LQ_OK
               ? lq_cluster_warn(&whole->client->api, plan, NULL, diags)
               : status;
}

/* What a vhost holds once it is created. */
static enum lq_status new_vhost(struct whole_file *whole,
                                const struct lq_topology *plan,
                                struct lq_live *out)
{
    struct lq_arena *const arena = &whole->run->arena;
    enum lq_status status =
        whole->empty.arena ? LQ_OK : read_empty(whole, plan);

    lq_live_init(out, plan->vhost, arena);
    out->source = lq_management_address(arena, &whole->client->api);
    out->version = whole->empty.version;
    out->permits_transient = whole->empty.permits_transient;
    out->permits_locator = whole->empty.permits_locator;
    out->default_queue_type =
        plan->default_queue_type ? plan->default_queue_type : "classic";
    out->parts = LQ_LIVE_HAS_EXCHANGES | LQ_LIVE_HAS_RESERVED |
                 LQ_LIVE_HAS_QUEUES | LQ_LIVE_HAS_BINDINGS |
                 LQ_LIVE_HAS_POLICIES | LQ_LIVE_HAS_OPERATOR_POLICIES;
    if (status == LQ_OK) {
        status = lq_live_add_reserved(out);
    }
    return status == LQ_OK
               ? lq_live_ask_types(whole->client->management, plan, out)
               : status;
}

/* The default queue type of a vhost; NULL if the broker lacks the vhost. */
static const char *default_type_of(const struct whole_file *whole,
                                   const char *vhost)
{
    const struct lq_record *const found = lq_records_vhost(&whole->live, vhost);

    return found ? lq_read_vhost_type(found->fields, &whole->run->arena) : NULL;
}

static enum lq_status diff_vhost(struct whole_file *whole,
                                 const struct lilyq_source *source,
                                 const struct lq_topology *plan)
{

    struct lq_diff_given given = {.client = whole->client,
                                  .default_queue_type =
                                      default_type_of(whole, plan->vhost)};
    struct lq_live live;
    enum lq_status status = LQ_OK;

    if (!given.default_queue_type) {
        given.live = &live;
        status = new_vhost(whole, plan, &live);
    }
    return status == LQ_OK
               ? lq_session_diff(whole->run, source, whole->hooks, &given)
               : status;
}

enum lq_status lq_whole_file_diff(struct lilyq *run,
                                  const struct lilyq_source *source,
                                  const struct lilyq_hooks *hooks)
{
    struct whole_file whole = {
        .run = run, .hooks = hooks, .connection = *source->connection};
    struct lq_diff_document all = {.plan = NULL};
    enum lq_status status = begin(&whole);

    for (const struct lq_topology *at = run->vhosts; at && status == LQ_OK;
         at = at->next) {
        enter(&whole, at);
        status = diff_vhost(&whole, source, at);
        if (status == LQ_OK) {
            lq_session_join_drift(run, &all);
        }
        enter(&whole, NULL);
    }
    if (status == LQ_OK) {
        status = lq_records_compare(&whole.records);
        lq_drift_add_records(&all, &whole.records);
    }
    run->drift = all;
    lq_client_close(whole.client);
    return status;
}

/* Reads a vhost and compares it. A conflict is in its report, and no failure.
 */
static enum lq_status check_vhost(struct whole_file *whole,
                                  struct lq_vhost_apply *job,
                                  const struct lilyq_apply_options *options)
{
    const struct lq_topology *const plan = job->plan;

    const char *const type = default_type_of(whole, plan->vhost);
    enum lq_status status = LQ_OK;

    job->client = whole->client;
    status = lq_vhost_apply_begin(job, &whole->connection, options);

    whole->consent = job->setting.consent;
    job->setting.consent.least = 0;
    job->setting.consent.counted = &whole->dropped;
    job->options.durable_at = &whole->durable_at;
    job->options.check_only = true;
    if (status == LQ_OK) {
        status = type ? lq_vhost_apply_read(job, type)
                      : new_vhost(whole, plan, &job->live);
    }
    if (plan->default_queue_type && whole->records.update) {
        job->live.default_queue_type = plan->default_queue_type;
    }
    if (status == LQ_OK && (type || !lq_topology_is_empty(plan))) {
        status = lq_records_check_vhost(&whole->records, plan, &job->live);
    }
    if (status == LQ_OK) {
        status = lq_vhost_apply_judge(job);
    }
    if (status == LQ_OK && type) {
        status = lq_operator_policy_guard(&whole->records, &job->setting, plan,
                                          &job->live);
    }
    if (status == LQ_OK) {
        status = lq_vhost_apply_run(job);
    }
    return job->report->ending == LILYQ_ENDED_CONFLICT ? LQ_OK : status;
}

/* Checks everything. LQ_REFUSED with `*conflict` if something is in the way. */
static enum lq_status check_all(struct whole_file *whole,
                                const struct lilyq_apply_options *options,
                                bool *conflict)
{
    struct lilyq *const run = whole->run;
    enum lq_status status = lq_records_check(&whole->records);
    bool found = false;

    for (size_t i = 0; status == LQ_OK && i < whole->count; ++i) {
        enter(whole, whole->jobs[i].plan);
        status = check_vhost(whole, &whole->jobs[i], options);
        found |= whole->jobs[i].report->ending == LILYQ_ENDED_CONFLICT;
        enter(whole, NULL);
    }
    if (status == LQ_OK && whole->dropped > 0 &&
        whole->dropped < whole->consent.least) {
        found = true;
        (void)lq_error(&run->diags, NULL,
                       "the policies drop up to %" PRIu64
                       " messages in all, which is not what '--expect' says",
                       whole->dropped);
    }
    *conflict = status == LQ_OK && (found || whole->records.conflict);
    return *conflict ? LQ_REFUSED : status;
}

/* The permissions of that kind that the user of AMQP has; NULL: not shown. */
static json_t *ask_permissions(struct whole_file *whole, const char *kind)
{
    struct lq_arena *const arena = &whole->run->arena;
    const char *const user = whole->client->route.ways->username;
    struct lq_response response;
    struct lq_diags ignored;
    json_t *list = NULL;

    lq_diags_init(&ignored, arena);
    lq_management_tell(whole->client->management, &ignored);
    if (!user || whole->lacks_amqp ||
        lq_management_get(
            whole->client->management,
            lq_format(arena, "users/%s/%s", lq_url_encode(arena, user), kind),
            &response) != LQ_OK ||
        response.status != 200 ||
        lq_response_json(&response, &ignored, &list) != LQ_OK) {
        list = NULL;
    }
    lq_management_tell(whole->client->management, &whole->run->diags);
    return list;
}

static bool permits_all(const json_t *permission, const char *key)
{
    return lq_str_equal(lq_json_get_text(permission, key, ""), ".*");
}

/* Lists the vhosts where AMQP may declare anything; false if that is unknown.
 */
static bool find_open_vhosts(struct whole_file *whole, struct lq_map *open)
{
    const json_t *const plain = ask_permissions(whole, "permissions");
    const json_t *const topics = ask_permissions(whole, "topic-permissions");
    struct lq_map limited;

    lq_map_init(open, &whole->run->arena);
    lq_map_init(&limited, &whole->run->arena);
    for (size_t i = 0; i < json_array_size(topics); ++i) {
        json_t *const item = json_array_get(topics, i);

        (void)lq_map_keep(&limited, lq_json_get_text(item, "vhost", ""), item);
    }
    for (size_t i = 0; i < json_array_size(plain); ++i) {
        json_t *const item = json_array_get(plain, i);
        const char *const vhost = lq_json_get_text(item, "vhost", "");

        if (permits_all(item, "configure") && permits_all(item, "write") &&
            permits_all(item, "read") && !lq_map_get(&limited, vhost)) {
            (void)lq_map_keep(open, vhost, item);
        }
    }
    return plain != NULL;
}

/* AMQP is faster than an import, but no reason to stop half-way. */
static bool connect_amqp(struct whole_file *whole, struct lq_vhost_apply *job)
{
    struct lq_diags *const diags = &whole->run->diags;
    const struct lq_diags before = *diags;
    const enum lq_status status = lq_lazy_connect(&job->client->amqp);

    if (status != LQ_OK) {
        lq_diags_excuse(diags, &before);
        lq_warning(diags, NULL, "declaring through the management API instead");
        whole->lacks_amqp = status == LQ_LOST;
    }
    return status == LQ_OK;
}

static enum lq_status write_vhost(struct whole_file *whole,
                                  struct lq_vhost_apply *job, bool permitted)
{
    struct lq_importer importer =
        lq_importer_of(whole->client->management, job->plan->vhost);
    const bool declares = lq_vhost_apply_declares(job);
    enum lq_status status = LQ_OK;

    enter(whole, job->plan);
    if (declares &&
        (whole->lacks_amqp || !permitted || !connect_amqp(whole, job))) {
        job->importer = &importer.broker;
    }
    job->options.check_only = false;
    job->options.checked = true;
    status = lq_vhost_apply_run(job);
    whole->run->report.cause = lq_vhost_apply_cause(job, status);
    whole->wrote |= status == LQ_OK
                        ? declares || (job->setting.policies &&
                                       lq_policy_job_wrote(&job->setting))
                        : job->report->ending == LILYQ_ENDED_PARTLY;
    job->importer = NULL;
    enter(whole, NULL);
    return status;
}

/* Waits once for the quorum queues of all vhosts: see apply/durable.c. */
static enum lq_status await_durable(struct whole_file *whole)
{
    struct lq_response response;
    enum lq_status status = LQ_OK;

    while (status == LQ_OK && lq_now_millis() < whole->durable_at) {
        const uint64_t left = lq_millis_until(whole->durable_at);

        (void)poll(NULL, 0, left < 250 ? (int)left : 250);
        status =
            lq_management_get(whole->client->management, "whoami", &response);
    }
    return status;
}

static enum lq_status write_all(struct whole_file *whole)
{
    enum lq_status status = lq_records_write(&whole->records, LQ_RECORDS_EARLY);
    struct lq_map open;
    bool known = false;

    whole->lacks_amqp = whole->client->route.is_default;
    known = status == LQ_OK && find_open_vhosts(whole, &open);
    for (size_t i = 0; status == LQ_OK && i < whole->count; ++i) {
        struct lq_vhost_apply *const job = &whole->jobs[i];

        status = write_vhost(whole, job,
                             !known || lq_map_get(&open, job->plan->vhost));
    }
    if (status == LQ_OK) {
        status = await_durable(whole); /* before a shovel fills them */
    }
    return status == LQ_OK ? lq_records_write(&whole->records, LQ_RECORDS_LATE)
                           : status;
}

/* Why a run failed outside the topologies. */
static enum lilyq_cause cause_of(const struct lilyq_hooks *hooks,
                                 enum lq_status status)
{
    if (status == LQ_LOST) {
        return LILYQ_CAUSE_LOST;
    }
    return hooks->stop && hooks->stop(hooks->data) ? LILYQ_CAUSE_STOPPED
                                                   : LILYQ_CAUSE_REFUSED;
}

/* Gives the run's report the outcomes of the records, and the addresses. */
static void complete_report(const struct whole_file *whole)
{
    struct lq_apply_report *const report = &whole->run->report;
    const bool dry = report->mode == LILYQ_DRY_RUN;

    for (size_t i = 0; whole->records.steps && i < report->record_count; ++i) {
        report->record_outcomes[i] = whole->records.steps[i].outcome;
        if (!dry && report->record_outcomes[i].result == LQ_PENDING) {
            report->record_outcomes[i].result = LQ_NOT_DONE;
        }
    }
    for (size_t i = 0; !report->broker && i < whole->count; ++i) {
        report->broker = whole->jobs[i].report->broker;
    }
    if (whole->client) {
        report->management =
            lq_management_address(&whole->run->arena, &whole->client->api);
    }
    report->version = whole->jobs->report->version;
}

static void set_ending(const struct whole_file *whole, enum lq_status status,
                       bool conflict)
{
    struct lq_apply_report *const report = &whole->run->report;

    if (status == LQ_OK) {
        report->ending =
            report->mode == LILYQ_DRY_RUN ? LILYQ_ENDED_DRY : LILYQ_APPLIED;
    } else if (conflict) {
        report->ending = LILYQ_ENDED_CONFLICT;
        report->cause = LILYQ_CAUSE_CONFLICT;
    } else if (whole->wrote || whole->records.wrote) {
        report->ending = LILYQ_ENDED_PARTLY;
    }
    if (status != LQ_OK && report->cause == LILYQ_NO_CAUSE) {
        report->cause = cause_of(whole->hooks, status);
    }
}

/* Begins a job and a report for each vhost. */
static enum lq_status list_jobs(struct whole_file *whole,
                                enum lilyq_apply_mode mode)
{
    struct lilyq *const run = whole->run;
    struct lq_apply_report all = {.mode = mode,
                                  .ending = LILYQ_ENDED_UNTOUCHED,
                                  .record_count = run->records->items.count};
    const struct lq_topology *at = run->vhosts;

    for (; at; at = at->next) {
        ++all.part_count;
    }
    whole->jobs =
        lq_alloc_array(&run->arena, all.part_count, sizeof(*whole->jobs));
    all.parts = lq_alloc_array(&run->arena, all.part_count, sizeof(*all.parts));
    all.record_outcomes = lq_alloc_array(&run->arena, all.record_count,
                                         sizeof(*all.record_outcomes));
    for (at = run->vhosts; at && !run->arena.failed; at = at->next) {
        struct lq_apply_report *const report = &all.parts[whole->count];

        lq_apply_report_init(report, at, mode, &run->arena);
        whole->jobs[whole->count++] = (struct lq_vhost_apply){
            .run = run, .plan = at, .report = report, .hooks = whole->hooks};
    }
    if (run->arena.failed) {
        return LQ_NOMEM;
    }
    all.records = run->records;
    run->report = all;
    run->stage = LQ_STAGE_APPLIED;
    return LQ_OK;
}

enum lq_status lq_whole_file_apply(struct lilyq *run,
                                   const struct lilyq_connection *connection,
                                   const struct lilyq_apply_options *options,
                                   const struct lilyq_hooks *hooks)
{
    struct whole_file whole = {
        .run = run, .hooks = hooks, .connection = *connection};
    enum lq_status status = list_jobs(&whole, options->mode);
    bool conflict = false;

    if (status != LQ_OK) {
        return status;
    }
    status =
        options->mode == LILYQ_NO_PREFLIGHT
            ? lq_error(&run->diags, NULL, "'--whole-file' needs a preflight")
            : begin(&whole);
    if (status == LQ_OK) {
        status = check_all(&whole, options, &conflict);
    }
    if (status == LQ_OK && options->mode != LILYQ_DRY_RUN) {
        status = write_all(&whole);
    }
    complete_report(&whole);
    set_ending(&whole, status, conflict);
    lq_client_close(whole.client);
    return status;
}
