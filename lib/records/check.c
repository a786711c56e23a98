/* Decides what apply does about each record, before anything is written. */

#include "records/kind.h"

#include "broker/url.h"
#include "live/planned.h"
#include "policy/pcre.h"

#include <string.h>

/* What the broker says of itself. */
struct record_check {
    struct lq_records_job *job;
    struct lq_arena *arena;
    json_t *overview;
    bool root_is_empty; /* vhost "/" has no queue */
};

void lq_records_mark_conflict(struct lq_records_job *job, size_t index,
                              const char *reason)
{
    job->steps[index].outcome =
        (struct lq_outcome){.result = LQ_CONFLICT, .text = reason};
    job->conflict = true;
}

void lq_records_refuse(struct lq_records_job *job, size_t index,
                       const char *reason)
{
    const struct lq_record *const record = lq_record_at(job->wanted, index);

    if (reason) {
        lq_error(job->diags, &record->place, "%s: %s",
                 lq_record_label(record, job->diags->arena), reason);
        lq_records_mark_conflict(job, index, reason);
    }
}

static bool exists(const struct lq_records_job *job, enum lq_record_kind kind,
                   const char *first, const char *second)
{
    return lq_records_find(job->wanted, kind, first, second) ||
           lq_records_find(job->live, kind, first, second);
}

/*
 * The nodes' lists of plugins are statistics, which a new broker lacks. So this
 * sends a parameter without its URI: the broker must refuse it, and says
 * whether it knows the component.
 */
static bool lacks_component(const struct lq_records_job *job,
                            const char *component)
{
    struct lq_arena *const arena = job->diags->arena;
    const char *const vhost =
        job->live->items.count > 0 ? lq_record_at(job->live, 0)->vhost : NULL;
    struct lq_management *const api = job->client->management;
    struct lq_response response;
    struct lq_diags ignored;
    bool lacks = false;

    lq_diags_init(&ignored, arena);
    lq_management_tell(api, &ignored);
    lacks = vhost &&
            lq_management_put(api,
                              lq_format(arena, "parameters/%s/%s/lilyq-probe",
                                        component, lq_url_encode(arena, vhost)),
                              "{\"value\":{}}", &response) == LQ_OK &&
            strstr(lq_strndup(arena, response.body, response.length),
                   lq_format(arena, "component %s not found", component));
    lq_management_tell(api, job->diags);
    return lacks;
}

/* The error if a component or policy key needs a plugin; otherwise NULL. */
static const char *check_plugin(struct lq_records_job *job, const char *name)
{
    const bool shovel = lq_str_equal(name, "shovel");
    enum lq_live_flag *const has =
        shovel ? &job->has_shovel : &job->has_federation;

    if (!shovel && !strstr(name, "federation-upstream")) {
        return NULL;
    }
    if (*has == LQ_LIVE_UNKNOWN) {
        *has = lacks_component(job, shovel ? name : "federation-upstream")
                   ? LQ_LIVE_NO
                   : LQ_LIVE_YES;
    }
    return *has == LQ_LIVE_YES
               ? NULL
               : lq_format(job->diags->arena,
                           "needs a plugin: run 'rabbitmq-plugins enable "
                           "rabbitmq_%s' on every node",
                           shovel ? name : "federation");
}

/* The broker lets only a user of a vhost give a shovel a direct URI to it. */
static const char *check_direct_uri(const struct record_check *check,
                                    const json_t *value, const char *key)
{
    const struct lq_records_job *const job = check->job;
    const char *const uri = lq_json_get_text(value, key, "");
    const char *vhost = lq_str_equal(uri, "amqp://") ? "/" : NULL;

    if (lq_has_prefix(uri, "amqp:///") && !strchr(uri, '?')) {
        vhost = lq_percent_decoded(uri + 8, check->arena);
    }
    if (!vhost || exists(job, LQ_RECORD_PERMISSION, vhost, job->user) ||
        (lq_records_vhost(job->live, vhost)
             ? !lq_records_find(job->live, LQ_RECORD_USER, job->user, "")
             : lq_records_vhost(job->wanted, vhost) != NULL)) {
        return NULL;
    }
    return lq_format(check->arena,
                     "'%s' is for vhost '%s', in which the run's user has no "
                     "permission: add one to 'permissions'",
                     key, lq_shown(check->arena, vhost));
}

static const char *check_parameter(const struct record_check *check,
                                   const struct lq_record *record)
{
    const char *const component = lq_record_text(record, "component");
    const json_t *const value = json_object_get(record->fields, "value");
    const char *problem = check_plugin(check->job, component);

    if (!problem && lq_str_equal(component, "shovel")) {
        problem = check_direct_uri(check, value, "src-uri");
        return problem ? problem : check_direct_uri(check, value, "dest-uri");
    }
    return problem;
}

/* Why the broker would refuse a record, whose variables are replaced. */
static const char *find_obstacle(const struct record_check *check,
                                 const struct lq_record *record)
{
    const char *const user = lq_record_user(record);
    const char *const problem =
        lq_record_refusal(record,
                          lq_version_of(lq_json_get_text(
                              check->overview, "rabbitmq_version", NULL)),
                          check->arena);

    if (problem) {
        return problem;
    }
    if (record->vhost &&
        !exists(check->job, LQ_RECORD_VHOST, record->vhost, "")) {
        return "the vhost is neither on the broker nor in 'vhosts'";
    }
    if (user && !exists(check->job, LQ_RECORD_USER, user, "")) {
        return "the user is neither on the broker nor in 'users'";
    }
    if (record->kind == LQ_RECORD_OPERATOR_POLICY &&
        json_is_false(json_object_get(check->overview,
                                      "is_op_policy_updating_enabled"))) {
        return "the broker allows no changes of operator policies through its "
               "API";
    }
    return record->kind == LQ_RECORD_PARAMETER ? check_parameter(check, record)
                                               : NULL;
}

static const char lockout[] = "the run would lock out its own user; change the "
                              "file, or run as another administrator";

static bool denies_all(const struct lq_record *permission, const char *member)
{
    const char *const pattern = lq_record_text(permission, member);

    return !*pattern || lq_str_equal(pattern, "^$");
}

/* Whether writing a record of one of the run's users takes their access. */
static bool locks_out(const struct lq_records_job *job,
                      const struct lq_record *record,
                      const struct lq_record *actual, bool new_password)
{
    bool denied = false;

    if (record->kind == LQ_RECORD_USER) {
        return new_password ||
               (lq_str_equal(lq_record_user(record), job->user) &&
                !lq_has_word(json_object_get(record->fields, "tags"),
                             "administrator"));
    }
    if (record->kind == LQ_RECORD_USER_LIMIT) {
        return json_integer_value(json_object_get(record->fields, "value")) ==
               0;
    }
    for (const char *const *key = lq_record_kinds[record->kind].members;
         actual && *key; ++key) {
        denied |= denies_all(record, *key) && !denies_all(actual, *key);
    }
    return denied && record->kind == LQ_RECORD_PERMISSION;
}

/* A limit that is raised may be needed by the topologies. Below 0 is none. */
static enum lq_record_phase phase_of(const struct lq_record *record,
                                     const struct lq_record *actual)
{
    const bool raised =
        actual &&
        (record->kind == LQ_RECORD_VHOST_LIMIT ||
         record->kind == LQ_RECORD_USER_LIMIT) &&
        (uint64_t)json_integer_value(json_object_get(record->fields, "value")) >
            (uint64_t)json_integer_value(
                json_object_get(actual->fields, "value"));

    return raised ? LQ_RECORDS_EARLY : lq_record_kinds[record->kind].phase;
}

/* Whether it is "/" as a new broker has it, which is there to be set up. */
static bool is_unused_root(const struct record_check *check,
                           const struct lq_record *actual)
{
    return actual && actual->kind == LQ_RECORD_VHOST && check->root_is_empty &&
           lq_str_equal(actual->vhost, "/") &&
           lq_str_equal(lq_record_text(actual, "description"),
                        "Default virtual host") &&
           json_array_size(json_object_get(actual->fields, "tags")) == 0;
}

/* What differs, with "; " between several; NULL: nothing. */
static const char *differences(const struct lq_records_job *job,
                               const struct lq_record *record,
                               const json_t *fields,
                               const struct lq_record *actual)
{
    struct lq_arena *const arena = job->diags->arena;
    const size_t label = strlen(lq_record_label(record, arena)) + 2;
    const char *text = NULL;
    struct lq_array findings;

    lq_array_init(&findings, sizeof(struct lq_record_finding));
    lq_record_differences(job, record, fields, actual, &findings);
    for (size_t i = 0; i < findings.count && !arena->failed; ++i) {
        const struct lq_record_finding *const finding =
            (const struct lq_record_finding *)findings.items + i;

        if (finding->kind == LILYQ_DIFFERENT) {
            text = lq_format(arena, "%s%s%s", text ? text : "",
                             text ? "; " : "", finding->text + label);
        }
    }
    return text;
}

static void warn(const struct lq_records_job *job,
                 const struct lq_record *record, const struct lq_record *actual,
                 const struct lq_record_match *match)
{
    const char *text = NULL;

    if (actual && match->secret_differs && !job->update_passwords) {
        text = lq_own_password(job, lq_record_user(record))
                   ? "the password differs and stays: the run logs in with it"
                   : "the password differs and stays; '--update-passwords' "
                     "sets that of the file";
    } else if (!actual && record->kind == LQ_RECORD_USER &&
               !*lq_record_text(record, "password") &&
               !*lq_record_text(record, "password_hash")) {
        text = "has no password, so none will log it in";
    } else if (!actual && lq_record_runs_once(record)) {
        text = "deletes itself when it is done, so each apply starts it again: "
               "remove it from the file after this one";
    }
    if (text) {
        lq_warning(job->diags, &record->place, "%s: %s",
                   lq_record_label(record, job->diags->arena), text);
    }
}

/* The broker resets the settings of a vhost that a request leaves out. */
static void keep_settings(json_t *body, const struct lq_record *vhost,
                          bool unused, struct lq_arena *arena)
{
    static const char *const keys[] = {"description", "tags",
                                       "default_queue_type"};

    for (size_t i = unused ? 1 : 0; i < sizeof(keys) / sizeof(*keys); ++i) {
        json_t *const value = json_object_get(vhost->fields, keys[i]);

        if (value && !json_object_get(body, keys[i]) &&
            !lq_str_equal(lq_record_text(vhost, keys[i]), "undefined")) {
            lq_set_member(body, keys[i], json_incref(value), arena);
        }
    }
}

/* LQ_INVALID: a variable is needed and not set, or a secret is a template. */
static enum lq_status decide(const struct record_check *check, size_t index)
{
    struct lq_records_job *const job = check->job;
    struct lq_record_step *const step = &job->steps[index];
    struct lq_record record = *lq_record_at(job->wanted, index);
    const struct lq_record *const actual =
        lq_map_get(&job->live->by_id, record.id);
    const struct lq_record_match match = lq_record_match(job, &record, actual);
    const bool new_password =
        job->update_passwords &&
        (match.secret_differs || match.unset || match.templated);
    const char *const change =
        actual ? differences(job, &record, match.fields, actual) : NULL;
    /* as the import does, this clears the description that the broker gave */
    const bool unused =
        is_unused_root(check, actual) &&
        (change || !json_object_get(match.fields, "description"));

    step->actual = actual;
    warn(job, &record, actual, &match);
    if (actual && !change && !new_password && !unused) {
        step->outcome.result = LQ_EXISTING;
        return LQ_OK;
    }
    if (match.unset) {
        return lq_error(
            job->diags, &record.place,
            "%s: the environment variable '%s' is not set, or empty",
            lq_record_label(&record, check->arena), match.unset);
    }
    if (match.templated) {
        return lq_error(job->diags, &record.place,
                        "%s: '%s' looks like a template, which lilyq does not "
                        "replace: write ${env:NAME} in its place, and set that "
                        "variable to the real text",
                        lq_record_label(&record, check->arena),
                        match.templated);
    }
    step->body = record.fields = match.fields;
    step->phase = phase_of(&record, actual);
    step->outcome = (struct lq_outcome){.result = LQ_PENDING, .text = change};
    if (record.kind == LQ_RECORD_VHOST && actual) {
        keep_settings(step->body, actual, unused, check->arena);
    }
    if (lq_own_password(job, lq_record_user(&record)) &&
        locks_out(job, &record, actual, new_password)) {
        lq_records_refuse(job, index, lockout);
    } else if (change && !job->update && !unused) {
        lq_records_refuse(
            job, index,
            lq_format(check->arena, "%s; change it with '--update'", change));
    } else {
        lq_records_refuse(job, index, find_obstacle(check, &record));
    }
    return LQ_OK;
}

static enum lq_status ask_broker(struct record_check *check,
                                 struct lq_management *api)
{
    struct lq_records_job *const job = check->job;
    json_t *answer = NULL;
    enum lq_status status = lq_records_get(api, "whoami", job->diags, &answer);

    job->user = lq_json_get_text(answer, "name", "");
    if (status == LQ_OK && job->live->shown != (1U << LQ_RECORD_KINDS) - 1) {
        lq_error(job->diags, NULL,
                 "'--whole-file' needs the tag 'administrator', which user "
                 "'%s' lacks",
                 job->user);
        return LQ_REFUSED;
    }
    if (status == LQ_OK) {
        status = lq_records_get(
            api,
            "overview?columns=rabbitmq_version,is_op_policy_updating_enabled",
            job->diags, &check->overview);
    }
    check->root_is_empty = lq_records_vhost(job->wanted, "/") != NULL;
    if (status == LQ_OK &&
        is_unused_root(check, lq_records_vhost(job->live, "/"))) {
        status = lq_records_get(
            api,
            "queues/%2F?page=1&page_size=1&columns=name&disable_stats=true",
            job->diags, &answer);
        check->root_is_empty =
            json_is_array(json_object_get(answer, "items")) &&
            json_array_size(json_object_get(answer, "items")) == 0;
    }
    return status;
}

enum lq_status lq_records_check(struct lq_records_job *job)
{
    struct record_check check = {.job = job, .arena = job->diags->arena};
    const enum lq_status status = ask_broker(&check, job->client->management);
    enum lq_status decided = LQ_OK;

    job->steps = lq_alloc_array(check.arena, job->wanted->items.count + 1,
                                sizeof(*job->steps));
    for (size_t i = 0; status == LQ_OK && !check.arena->failed &&
                       i < job->wanted->items.count;
         ++i) {
        decided = lq_worse(decided, decide(&check, i));
    }
    return lq_arena_status(check.arena, status == LQ_OK ? decided : status);
}

/* Whether a changed permission leaves out an object that it covered. */
static bool loses_objects(const struct lq_record_step *step,
                          const struct lq_topology *plan,
                          struct lq_arena *arena)
{
    const char *const *key = lq_record_kinds[LQ_RECORD_PERMISSION].members;
    const struct lq_matcher *const matcher = lq_pcre_matcher(arena);
    bool loses = false;

    for (; *key && !arena->failed; ++key) {
        void *patterns[2] = {NULL, NULL};

        if (!denies_all(step->actual, *key)) {
            lq_arena_note(arena,
                          matcher->compile(matcher->context,
                                           lq_record_text(step->actual, *key),
                                           &patterns[0]));
        }
        lq_arena_note(arena,
                      matcher->compile(matcher->context,
                                       lq_json_get_text(step->body, *key, ""),
                                       &patterns[1]));
        for (size_t i = 0; patterns[0] && patterns[1] &&
                           i < plan->queue_count + plan->exchange_count;
             ++i) {
            const char *const name =
                i < plan->queue_count
                    ? plan->queues[i].name
                    : plan->exchanges[i - plan->queue_count].name;
            enum lq_match before = LQ_MATCH_UNKNOWN;
            enum lq_match after = LQ_MATCH_UNKNOWN;

            loses |= matcher->match(matcher->context, patterns[0], name,
                                    &before) != LQ_OK ||
                     matcher->match(matcher->context, patterns[1], name,
                                    &after) != LQ_OK ||
                     (before == LQ_MATCH_YES && after == LQ_MATCH_NO);
        }
    }
    return loses;
}

static void check_new_policy(struct lq_records_job *job,
                             const struct lq_policy *policy)
{
    const char *problem = NULL;

    for (size_t i = 0; !problem && i < policy->key_count; ++i) {
        problem = check_plugin(job, policy->keys[i].key);
    }
    if (problem) {
        lq_error(job->diags, policy->place, "policy '%s': %s", policy->name,
                 problem);
        job->conflict = true;
    }
}

enum lq_status lq_records_check_vhost(struct lq_records_job *job,
                                      const struct lq_topology *plan,
                                      struct lq_live *live)
{
    struct lq_arena *const arena = job->diags->arena;
    const struct lq_map policies = lq_policy_index(live, arena);

    if (!exists(job, LQ_RECORD_VHOST, live->vhost, "")) {
        lq_error(job->diags, NULL,
                 "the vhost is neither on the broker nor in 'vhosts'");
        job->conflict = true;
    }
    for (size_t i = 0; i < plan->policy_count; ++i) {
        if (!lq_map_get(&policies, plan->policies[i].name)) {
            check_new_policy(job, &plan->policies[i]);
        }
    }
    for (size_t i = 0; i < job->wanted->items.count; ++i) {
        const struct lq_record *const record = lq_record_at(job->wanted, i);
        const struct lq_record_step *const step = &job->steps[i];

        if (step->outcome.result != LQ_PENDING ||
            !lq_str_equal_or_null(record->vhost, live->vhost)) {
            continue;
        }
        if (record->kind == LQ_RECORD_VHOST_LIMIT &&
            lq_str_equal(lq_record_text(record, "name"), "max-queues")) {
            live->has_max_queues = lq_json_as_count(
                json_object_get(record->fields, "value"), &live->max_queues);
        } else if (record->kind == LQ_RECORD_PERMISSION && step->actual &&
                   lq_own_password(job, lq_record_user(record)) &&
                   loses_objects(step, plan, arena)) {
            lq_records_refuse(job, i, lockout);
        }
    }
    return lq_arena_status(arena, LQ_OK);
}
