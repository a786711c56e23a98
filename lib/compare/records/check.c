/* Decides what apply does about each record, before anything is written. */

#include "compare/records/kind.h"

#include "broker/url.h"
#include "compare/records/default_type.h"
#include "core/json/dump.h"
#include "core/policy/pcre.h"
#include "core/state/planned.h"

#include <string.h>

void lq_records_mark_conflict(struct lq_records_job *job,
                              struct lq_record_step *step, const char *reason)
{
    step->outcome = (struct lq_outcome){.result = LQ_CONFLICT, .text = reason};
    job->conflict = true;
}

void lq_records_refuse(struct lq_records_job *job, struct lq_record_step *step,
                       const char *reason)
{
    if (reason) {
        lq_error(job->diags, &step->record->place, "%s: %s",
                 lq_record_label(step->record, job->diags->arena), reason);
        lq_records_mark_conflict(job, step, reason);
    }
}

static bool exists(const struct lq_records_job *job, enum lq_record_kind kind,
                   const char *first, const char *second)
{
    return lq_records_find(job->wanted, kind, first, second) ||
           lq_records_find(job->live, kind, first, second) ||
           (job->new_vhosts &&
            lq_records_find(job->new_vhosts, kind, first, second));
}

/*
 * Sends a parameter that the broker must refuse, and returns its reasons; ""
 * if there are none. `value` is JSON.
 */
static const char *probe(const struct lq_records_job *job,
                         const char *component, const char *value)
{
    struct lq_arena *const arena = job->diags->arena;
    const char *const vhost =
        job->live->items.count > 0 ? lq_record_at(job->live, 0)->vhost : NULL;
    struct lq_management *const api = job->client->management;
    struct lq_response response;
    struct lq_diags ignored;
    json_t *answer = NULL;

    lq_diags_init(&ignored, arena);
    lq_management_tell(api, &ignored);
    if (vhost && !arena->failed &&
        lq_management_put(api,
                          lq_format(arena, "parameters/%s/%s/lilyq-probe",
                                    component, lq_url_encode(arena, vhost)),
                          lq_format(arena, "{\"value\":%s}", value),
                          &response) == LQ_OK) {
        answer = lq_json_try(response.body, response.length, 0, arena);
    }
    lq_management_tell(api, job->diags);
    return lq_json_get_text(answer, "reason", "");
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
        /* the nodes' lists of plugins are statistics, which a new broker lacks
         */
        const char *const component = shovel ? name : "federation-upstream";

        *has = strstr(probe(job, component, "{}"),
                      lq_format(job->diags->arena, "component %s not found",
                                component))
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
static const char *check_direct_uri(const struct lq_records_job *job,
                                    const json_t *value, const char *key)
{
    struct lq_arena *const arena = job->diags->arena;
    const json_t *const uris = json_object_get(value, key);

    for (size_t i = 0; i == 0 || i < json_array_size(uris); ++i) {
        const char *const uri = lq_json_get_text(
            value, key, json_string_value(json_array_get(uris, i)));
        const char *vhost = lq_str_equal_or_null(uri, "amqp://") ? "/" : NULL;

        if (lq_has_prefix(uri, "amqp:///") && !strchr(uri, '?')) {
            vhost = lq_percent_decoded(uri + 8, arena);
        }
        if (vhost && !exists(job, LQ_RECORD_PERMISSION, vhost, job->user) &&
            (lq_records_vhost(job->live, vhost)
                 ? lq_records_find(job->live, LQ_RECORD_USER, job->user, "") !=
                       NULL
                 : !lq_records_vhost(job->wanted, vhost))) {
            return lq_format(
                arena,
                "'%s' is for vhost '%s', in which the run's user has no "
                "permission: add one to 'permissions'",
                key, lq_shown(arena, vhost));
        }
    }
    return NULL;
}

/*
 * Lets the broker validate a shovel or upstream, whose URIs it gets without
 * logins. A delay that is no number keeps RabbitMQ from setting it; another
 * product might.
 */
static const char *check_parameter(struct lq_records_job *job,
                                   const struct lq_record *record)
{
    struct lq_arena *const arena = job->diags->arena;
    const char *const component = lq_record_text(record, "component");
    json_t *const value = json_object_get(record->fields, "value");
    json_t *const sent = lq_without_secrets("value", value, arena);
    const char *problem = check_plugin(job, component);

    if (lq_str_equal(component, "shovel")) {
        problem = problem ? problem : check_direct_uri(job, value, "src-uri");
        problem = problem ? problem : check_direct_uri(job, value, "dest-uri");
    } else if (!lq_str_equal(component, "federation-upstream")) {
        return problem;
    }
    if (problem || !json_object_get(job->overview, "rabbitmq_version")) {
        return problem;
    }
    (void)json_object_update_missing(sent, value);
    lq_set_member(sent, "reconnect-delay", json_string("lilyq-probe"), arena);
    for (const char *at = probe(job, component, lq_json_canonical(sent, arena));
         (at = strchr(at, '\n'));) {
        const char *const line = lq_refusal_line(++at, arena);

        /* the run may yet create the vhost of a direct URI */
        if (*line && !lq_has_prefix(line, "reconnect-delay") &&
            !strstr(line, "may not connect to vhost")) {
            return lq_format(arena, "the broker refuses it: %s",
                             lq_shown(arena, line));
        }
    }
    return NULL;
}

static struct lq_version broker_version(const struct lq_records_job *job)
{
    return lq_version_of(
        lq_json_get_text(job->overview, "rabbitmq_version", NULL));
}

const char *lq_record_protection(const struct lq_records_job *job,
                                 const struct lq_record *actual)
{
    return actual && actual->kind == LQ_RECORD_USER &&
                   lq_has_word(json_object_get(actual->fields, "tags"),
                               "protected") &&
                   lq_broker_does(broker_version(job), LQ_DOES_PROTECTS_USERS)
               ? "the management API neither changes nor deletes a user with "
                 "the tag 'protected': use rabbitmqctl for that"
               : NULL;
}

/* Why the broker would refuse a record, whose variables are replaced. */
static const char *find_obstacle(struct lq_records_job *job,
                                 const struct lq_record *record)
{
    const char *const user = lq_record_user(record);
    const char *const problem =
        lq_record_refusal(record, broker_version(job), job->diags->arena);

    if (problem) {
        return problem;
    }
    if (record->vhost && !exists(job, LQ_RECORD_VHOST, record->vhost, "")) {
        return "the vhost is neither on the broker nor in 'vhosts'";
    }
    if (user && !exists(job, LQ_RECORD_USER, user, "")) {
        return "the user is neither on the broker nor in 'users'";
    }
    if (record->kind == LQ_RECORD_OPERATOR_POLICY &&
        json_is_false(
            json_object_get(job->overview, "is_op_policy_updating_enabled"))) {
        return "the broker allows no changes of operator policies through its "
               "API";
    }
    return record->kind == LQ_RECORD_PARAMETER ? check_parameter(job, record)
                                               : NULL;
}

/* Why a step is refused, and its two ways out. */
struct refusal {
    const char *cause;
    const char *first;
    const char *second;
};

static const struct refusal lockout = {"the run would lock out its own user",
                                       "change the file",
                                       "run as another administrator"};

static const struct refusal hidden_hash = {
    "new tags would erase the password, since the broker does not show its "
    "hash",
    "give the user a 'password' in the file and add '--update-passwords'",
    "set the tags with 'rabbitmqctl set_user_tags'"};

/* As lq_records_refuse(). The outcome of the step has the ways out too. */
static void refuse_with(struct lq_records_job *job, struct lq_record_step *step,
                        const struct refusal *refusal)
{
    struct lq_arena *const arena = job->diags->arena;

    lq_error(job->diags, &step->record->place, "%s: %s",
             lq_record_label(step->record, arena), refusal->cause);
    lq_way_out(job->diags, "%s", refusal->first);
    lq_way_out(job->diags, "%s", refusal->second);
    lq_records_mark_conflict(job, step,
                             lq_format(arena, "%s; %s; or %s", refusal->cause,
                                       refusal->first, refusal->second));
}

static bool denies_all(const json_t *permission, const char *member)
{
    const char *const pattern = lq_json_get_text(permission, member, "");

    return !*pattern || lq_str_equal(pattern, "^$");
}

/* Whether writing one of the run's users, or a limit, takes their access. */
static bool locks_out(const struct lq_records_job *job,
                      const struct lq_record *record, bool new_password)
{
    if (record->kind == LQ_RECORD_USER) {
        const char *const own = lq_own_password(job, lq_record_user(record));

        /* with an unknown hash, a new password may be the run's own */
        if (new_password && !lq_json_text_is(record->fields, "password", own)) {
            return true;
        }
        return lq_str_equal(lq_record_user(record), job->user) &&
               !lq_has_word(json_object_get(record->fields, "tags"),
                            "administrator");
    }
    return record->kind == LQ_RECORD_USER_LIMIT &&
           json_integer_value(json_object_get(record->fields, "value")) == 0;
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
static bool is_default_root(const struct lq_record *actual)
{
    return actual && actual->kind == LQ_RECORD_VHOST &&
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
    struct lq_array findings = {.item_size = sizeof(struct lq_record_finding)};

    lq_record_differences(job, record, fields, actual, &findings);
    for (size_t i = 0; i < findings.count && !arena->failed; ++i) {
        const struct lq_record_finding *const finding =
            lq_array_at(&findings, i);

        if (finding->kind == LILYQ_DIFFERENT) {
            text =
                lq_joined(arena, text ? text : "", "; ", finding->text + label);
        }
    }
    return text;
}

static void warn(const struct lq_records_job *job,
                 const struct lq_record *record, const struct lq_record *actual,
                 const struct lq_record_match *match, const char *change)
{
    const char *text = NULL;

    if (change &&
        lq_str_equal(lq_json_get_text(json_object_get(actual->fields, "value"),
                                      "resource-cleanup-mode", ""),
                     "never") &&
        lq_matches("value[.](expires|message-ttl|queue-type|ha-policy) is ",
                   change, job->diags->arena) == LQ_MATCH_YES) {
        text = "a link cannot declare the queue that it keeps with another "
               "'expires', 'message-ttl', 'queue-type' or 'ha-policy', and "
               "stops until that queue is deleted upstream";
    } else if (actual && match->secret_differs && !job->update_passwords) {
        text = lq_own_password(job, lq_record_user(record))
                   ? "the password differs and stays: the run logs in with it"
                   : "the password differs and stays; '--update-passwords' "
                     "sets that of the file";
    } else if (!actual && record->kind == LQ_RECORD_USER &&
               !*lq_record_text(record, "password") &&
               !*lq_record_text(record, "password_hash")) {
        text = "has no password, so none will log it in";
    } else if (lq_is_impossible_hash(match->fields, job->diags->arena)) {
        text = "no password matches its hash, which is not a salt and "
               "a digest of its 'hashing_algorithm'; make one with "
               "'rabbitmqctl hash_password'";
    } else if (!actual && lq_record_runs_once(record)) {
        text = "deletes itself when it is done, so each apply starts it again: "
               "remove it from the file after this one";
    } else if (!actual && match->lacks_login) {
        text = "a URI has no login, so it works only where 'guest' may log in";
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

    for (size_t i = unused ? 1 : 0; i < LQ_COUNT_OF(keys); ++i) {
        json_t *const value = json_object_get(vhost->fields, keys[i]);

        if (value && !json_object_get(body, keys[i]) &&
            !lq_str_equal(lq_record_text(vhost, keys[i]), "undefined")) {
            lq_set_member(body, keys[i], json_incref(value), arena);
        }
    }
}

/* LQ_INVALID: a variable is needed and not set, or a secret is a template. */
static enum lq_status decide(struct lq_records_job *job,
                             struct lq_record_step *step, bool root_is_empty)
{
    struct lq_arena *const arena = job->diags->arena;
    struct lq_record record = *step->record;
    const struct lq_record *const actual =
        lq_map_get(&job->live->by_id, record.id);
    const struct lq_record_match match = lq_record_match(job, &record, actual);
    const bool has_unknown_hash =
        actual && record.kind == LQ_RECORD_USER && match.secret_unknown;
    const bool may_differ = match.secret_differs || match.unset ||
                            match.templated || has_unknown_hash;
    const bool new_password = job->update_passwords && may_differ;
    const char *const change =
        actual ? differences(job, &record, match.fields, actual) : NULL;
    const char *const protection = lq_record_protection(job, actual);
    /* as the import does, this clears the description that the broker gave */
    const bool unused =
        root_is_empty && is_default_root(actual) &&
        (change || !json_object_get(match.fields, "description"));

    step->actual = actual;
    warn(job, &record, actual, &match, change);
    if (actual && !change && !new_password && !unused) {
        step->outcome.result = LQ_EXISTING;
        return LQ_OK;
    }
    if (match.unset) {
        return lq_error(
            job->diags, &record.place,
            "%s: the environment variable '%s' is not set, or empty",
            lq_record_label(&record, arena), match.unset);
    }
    if (match.templated) {
        lq_error(job->diags, &record.place,
                 "%s: '%s' looks like a template, which lilyq does not replace",
                 lq_record_label(&record, arena), match.templated);
        lq_way_out(
            job->diags,
            "in a password or URI, write ${env:NAME} and set that variable");
        lq_way_out(job->diags, "elsewhere, render the file first");
        return lq_way_out(job->diags,
                          "if the text is meant as it is, add \"literal\": "
                          "true beside 'name' or 'user'");
    }
    step->body = record.fields = match.fields;
    step->replaces_password = actual && new_password;
    step->phase = phase_of(&record, actual);
    step->outcome = (struct lq_outcome){.result = LQ_PENDING, .text = change};
    if (record.kind == LQ_RECORD_VHOST && actual) {
        keep_settings(step->body, actual, unused, arena);
    }
    if (protection) {
        lq_records_refuse(job, step, protection);
    } else if (lq_own_password(job, lq_record_user(&record)) &&
               locks_out(job, &record, new_password)) {
        refuse_with(job, step, &lockout);
    } else if (match.erased && record.kind == LQ_RECORD_USER) {
        refuse_with(job, step, &hidden_hash);
    } else if (match.erased) {
        lq_records_refuse(
            job, step,
            lq_format(arena,
                      "the new '%s' would erase a password that the broker "
                      "has there: write it into the URI as ${env:NAME}",
                      lq_shown(arena, match.erased)));
    } else if (change && !job->update && !unused) {
        lq_records_refuse(
            job, step,
            lq_format(arena, "%s; change it with '--update'", change));
    } else {
        lq_records_refuse(job, step, find_obstacle(job, &record));
    }
    return LQ_OK;
}

enum lq_status lq_records_need_administrator(struct lq_records_job *job)
{
    json_t *answer = NULL;
    const enum lq_status status =
        lq_records_get(job->client->management, "whoami", job->diags, &answer);

    job->user = lq_json_get_text(answer, "name", "");
    if (status == LQ_OK && job->live->shown != (1U << LQ_RECORD_KINDS) - 1) {
        lq_error(job->diags, NULL,
                 "'--whole-file' needs the tag 'administrator', which user "
                 "'%s' lacks",
                 job->user);
        return LQ_REFUSED;
    }
    return status == LQ_OK ? lq_records_get(job->client->management,
                                            "overview?columns=rabbitmq_version,"
                                            "is_op_policy_updating_enabled",
                                            job->diags, &job->overview)
                           : status;
}

/* Appends a step with a body to the pending ones of its vhost. */
static void note_pending(struct lq_records_job *job,
                         struct lq_record_step *step)
{
    const struct lq_record *const record = step->record;
    struct lq_record_step *const first =
        record->vhost && step->body
            ? lq_map_keep(&job->pending,
                          record->kind == LQ_RECORD_PARAMETER ? ""
                                                              : record->vhost,
                          step)
            : NULL;

    if (first && first != step) {
        first->last->next = step;
    }
    if (first) {
        first->last = step;
    }
}

enum lq_status lq_records_check(struct lq_records_job *job)
{
    struct lq_arena *const arena = job->diags->arena;
    enum lq_status status = lq_records_need_administrator(job);
    enum lq_status decided = LQ_OK;
    bool root_is_empty = lq_records_vhost(job->wanted, "/") != NULL;

    if (status == LQ_OK && root_is_empty &&
        is_default_root(lq_records_vhost(job->live, "/"))) {
        json_t *answer = NULL;

        status = lq_records_get(
            job->client->management,
            "queues/%2F?page=1&page_size=1&columns=name&disable_stats=true",
            job->diags, &answer);
        answer = json_object_get(answer, "items");
        root_is_empty = json_is_array(answer) && json_array_size(answer) == 0;
    }
    job->steps = lq_alloc_array(arena, job->wanted->items.count + 1,
                                sizeof(*job->steps));
    lq_map_init(&job->pending, arena); /* sync checks a second time */
    for (size_t i = 0;
         status == LQ_OK && !arena->failed && i < job->wanted->items.count;
         ++i) {
        struct lq_record_step *const step = &job->steps[i];

        step->record = lq_record_at(job->wanted, i);
        decided = lq_worse(decided, decide(job, step, root_is_empty));
        note_pending(job, step);
    }
    return lq_arena_status(arena, status == LQ_OK ? decided : status);
}

/* Whether a changed permission denies all, or an object that it covered. */
static bool loses_objects(const struct lq_record_step *step,
                          const struct lq_topology *plan,
                          struct lq_arena *arena)
{
    const char *const *key = lq_record_kinds[LQ_RECORD_PERMISSION].members;
    bool loses = false;

    for (; *key && !arena->failed; ++key) {
        struct lq_regex *const after =
            lq_regex_compile(lq_json_get_text(step->body, *key, ""), arena);
        struct lq_regex *before = NULL;

        if (!denies_all(step->actual->fields, *key)) {
            loses |= denies_all(step->body, *key);
            before =
                lq_regex_compile(lq_record_text(step->actual, *key), arena);
        }
        for (size_t i = 0;
             before && after && i < plan->queue_count + plan->exchange_count;
             ++i) {
            const char *const name =
                i < plan->queue_count
                    ? plan->queues[i].name
                    : plan->exchanges[i - plan->queue_count].name;
            const enum lq_match old = lq_regex_match(before, name);
            const enum lq_match new = lq_regex_match(after, name);

            loses |= old == LQ_MATCH_YES && new == LQ_MATCH_NO;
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

/*
 * A topic permission waits for its exchange. So does the user's permission,
 * without which the user would be unrestricted meanwhile.
 */
static void await_exchange(struct lq_records_job *job,
                           struct lq_record_step *step,
                           const struct lq_topology *plan,
                           const struct lq_live *live)
{
    const char *const exchange = lq_record_text(step->record, "exchange");
    const struct lq_record *const permission =
        lq_records_find(job->wanted, LQ_RECORD_PERMISSION, live->vhost,
                        lq_record_user(step->record));
    bool planned = false;

    if (!lq_broker_does(lq_version_of(live->version),
                        LQ_DOES_TOPIC_PERMISSION_NEEDS_EXCHANGE) ||
        !*exchange || lq_live_exchange(live, exchange)) {
        return;
    }
    for (size_t i = 0; i < plan->exchange_count; ++i) {
        planned |= lq_str_equal(plan->exchanges[i].name, exchange);
    }
    lq_records_refuse(job, step,
                      planned ? NULL
                              : "the exchange is neither on the broker nor in "
                                "'exchanges'");
    step->phase = LQ_RECORDS_LATE;
    if (permission) {
        job->steps[permission->index].phase = LQ_RECORDS_LATE;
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
        lq_way_out(job->diags, "add it there");
        lq_way_out(job->diags, "give '--create-vhost'");
        job->conflict = true;
    }
    for (size_t i = 0; i < plan->policy_count; ++i) {
        if (!lq_map_get(&policies, plan->policies[i].name)) {
            check_new_policy(job, &plan->policies[i]);
        }
    }
    for (struct lq_record_step *step = lq_map_get(&job->pending, live->vhost);
         step; step = step->next) {
        const struct lq_record *const record = step->record;

        if (record->kind == LQ_RECORD_VHOST) {
            lq_default_type_check(job, step, plan, live);
        } else if (record->kind == LQ_RECORD_TOPIC_PERMISSION) {
            await_exchange(job, step, plan, live);
        } else if (record->kind == LQ_RECORD_VHOST_LIMIT &&
                   lq_str_equal(lq_record_text(record, "name"), "max-queues")) {
            live->has_max_queues = lq_json_as_count(
                json_object_get(record->fields, "value"), &live->max_queues);
        } else if (record->kind == LQ_RECORD_PERMISSION && step->actual &&
                   /* not the creator's permission in a vhost that is still new
                    */
                   live->queues.count > 0 &&
                   lq_own_password(job, lq_record_user(record)) &&
                   loses_objects(step, plan, arena)) {
            refuse_with(job, step, &lockout);
        }
    }
    return lq_arena_status(arena, LQ_OK);
}

void lq_records_warn_upstreams(const struct lq_records_job *job,
                               const struct lq_topology *plan,
                               const char *vhost)
{
    for (size_t i = 0; i < plan->policy_count; ++i) {
        const struct lq_policy *const policy = &plan->policies[i];

        for (const struct lq_argument *at = policy->keys;
             at < policy->keys + policy->key_count; ++at) {
            const char *const keys[] = {at->key, vhost, at->text};
            const char *const id =
                lq_str_equal(at->key, "federation-upstream") ||
                        (lq_str_equal(at->key, "federation-upstream-set") &&
                         !lq_str_equal(at->text, "all"))
                    ? lq_record_id(LQ_RECORD_PARAMETER, keys, job->diags->arena)
                    : NULL;

            if (id && !lq_map_get(&job->wanted->by_id, id) &&
                !lq_map_get(&job->live->by_id, id)) {
                lq_warning(job->diags, policy->place,
                           "policy '%s' federates nothing: %s '%s' is neither "
                           "on the broker nor in 'parameters'",
                           policy->name, at->key, at->text);
            }
        }
    }
}
