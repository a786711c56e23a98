/* Finds what differs between the records of files and those of a source. */

#include "compare/records/kind.h"

#include "compare/records/listed.h"
#include "core/json/dump.h"
#include "core/model/removal.h"

#include <string.h>

struct record_differ {
    const struct lq_record *record;
    struct lq_array *findings;
    struct lq_arena *arena;
    bool earlier; /* both sides are files, so a variable is compared by name */
};

/* `ending` is that of the code. Returns the finding, or NULL. */
static struct lq_record_finding *add(const struct record_differ *differ,
                                     enum lilyq_finding kind,
                                     const char *ending, const char *text)
{
    struct lq_arena *const arena = differ->arena;
    struct lq_record_finding *const finding =
        lq_array_push(differ->findings, arena);

    if (finding) {
        *finding = (struct lq_record_finding){
            .kind = kind,
            .code = lq_format(arena, "%s-%s",
                              lq_record_kinds[differ->record->kind].resource,
                              ending),
            .record = differ->record,
            .text = lq_format(arena, "%s: %s",
                              lq_record_label(differ->record, arena),
                              lq_shown(arena, text))};
    }
    return finding;
}

static void add_field(const struct record_differ *differ,
                      enum lilyq_finding kind, const char *field,
                      json_t *planned, json_t *actual)
{
    struct lq_arena *const arena = differ->arena;
    struct lq_record_finding *const finding =
        kind == LILYQ_UNVERIFIED
            ? add(differ, kind, "not-seen",
                  lq_format(arena, "%s cannot be compared", field))
            : add(differ, kind, "different",
                  lq_format(
                      arena, "%s is %s there, plan says %s", field,
                      actual ? lq_json_canonical(actual, arena) : "not set",
                      planned ? lq_json_canonical(planned, arena) : "none"));

    if (finding) {
        finding->field = field;
        finding->planned = planned;
        finding->actual = actual;
    }
}

/* A broker may return {} as []. */
static bool is_empty(const json_t *value)
{
    return (json_is_object(value) || json_is_array(value)) &&
           json_object_size(value) + json_array_size(value) == 0;
}

static bool has_all(const json_t *tags, const json_t *of)
{
    for (size_t i = 0; i < json_array_size(of); ++i) {
        if (!lq_has_word(tags, json_string_value(json_array_get(of, i)))) {
            return false;
        }
    }
    return true;
}

/* "quorum" for "rabbit_quorum_queue" too; a vhost without one has classic. */
static bool is_same_type(const char *a, const char *b)
{
    b = lq_str_equal(b, "undefined") ? "classic" : b;
    return strstr(a, b) || strstr(b, a);
}

static bool is_same(const char *field, const json_t *planned,
                    const json_t *actual)
{
    if (lq_str_equal(field, "tags")) {
        return has_all(planned, actual) && has_all(actual, planned);
    }
    if (lq_str_equal(field, "default_queue_type") && json_is_string(actual)) {
        return is_same_type(json_string_value(planned),
                            json_string_value(actual));
    }
    return json_equal(planned, actual) ||
           (is_empty(planned) && is_empty(actual));
}

/* NOLINTNEXTLINE(misc-no-recursion): no deeper than LQ_JSON_DEPTH_MAX */
static void compare_value(const struct record_differ *differ, const char *field,
                          json_t *planned, json_t *actual)
{
    struct lq_arena *const arena = differ->arena;
    const char *key = NULL;
    json_t *member = NULL;

    if (is_same(field, planned, actual)) {
        return;
    }
    if (!json_is_object(planned) || !json_is_object(actual)) {
        const bool unresolved =
            planned && actual && !differ->earlier &&
            strstr(lq_json_canonical(planned, arena), "${env:") &&
            !strstr(lq_json_canonical(actual, arena), "${env:") &&
            strstr(field, "uri");

        add_field(differ, unresolved ? LILYQ_UNVERIFIED : LILYQ_DIFFERENT,
                  field, planned, actual);
        return;
    }
    json_object_foreach(planned, key, member)
    {
        compare_value(differ, lq_format(arena, "%s.%s", field, key), member,
                      json_object_get(actual, key));
    }
    json_object_foreach(actual, key, member)
    {
        if (!json_object_get(planned, key)) {
            add_field(differ, LILYQ_DIFFERENT,
                      lq_format(arena, "%s.%s", field, key), NULL, member);
        }
    }
}

void lq_record_differences(const struct lq_records_job *job,
                           const struct lq_record *wanted, const json_t *fields,
                           const struct lq_record *actual,
                           struct lq_array *findings)
{
    struct lq_arena *const arena = job->diags->arena;
    const struct record_differ differ = {wanted, findings, arena,
                                         job->live->earlier};

    for (const char *const *key = lq_record_kinds[wanted->kind].members; *key;
         ++key) {
        json_t *const planned =
            lq_without_secrets(*key, json_object_get(fields, *key), arena);
        json_t *const there = lq_without_secrets(
            *key, json_object_get(actual->fields, *key), arena);

        if (planned &&
            (there || (job->live->earlier && !json_is_false(planned)))) {
            compare_value(&differ, *key, planned, there);
        } else if (planned && !json_is_false(planned)) {
            add_field(&differ, LILYQ_UNVERIFIED, *key, planned, NULL);
        }
    }
}

static void compare_secret(const struct record_differ *differ,
                           const struct lq_record_match *match)
{
    const bool user = differ->record->kind == LQ_RECORD_USER;
    struct lq_record_finding *finding = NULL;

    if (match->secret_differs) {
        finding =
            add(differ, LILYQ_DIFFERENT, "password-different",
                user && json_object_get(differ->record->fields, "password_hash")
                    ? "has another password, or the same with another salt"
                    : "has another password");
    } else if (match->secret_unknown) {
        finding = add(differ, LILYQ_UNVERIFIED, "password-not-seen",
                      "the password cannot be compared: its variable is not "
                      "set or not written as ${env:NAME}, or the source has no "
                      "known hash");
    } else if (match->lacks_login && !match->erased && !differ->earlier) {
        finding = add(differ, LILYQ_UNVERIFIED, "password-not-seen",
                      "a URI has no login, there or in the file, so it works "
                      "only where 'guest' may log in");
    }
    if (finding) {
        finding->field = "password";
    }
}

/* The broker gives these to whoever creates a vhost, who can take any. */
static bool is_creator_permission(const struct lq_records *live,
                                  const struct lq_record *record)
{
    const struct lq_record *const user =
        record->kind == LQ_RECORD_PERMISSION
            ? lq_records_find(live, LQ_RECORD_USER,
                              lq_record_text(record, "user"), "")
            : NULL;

    return user &&
           lq_has_word(json_object_get(user->fields, "tags"),
                       "administrator") &&
           lq_str_equal(lq_record_text(record, "configure"), ".*") &&
           lq_str_equal(lq_record_text(record, "write"), ".*") &&
           lq_str_equal(lq_record_text(record, "read"), ".*");
}

/* Whether another owner, or another environment, lists a record. */
static bool has_keeper(const struct lq_records_job *job,
                       const struct lq_record *record)
{
    return job->lists &&
           lq_broker_keeper(job->lists,
                            lq_record_line(record, job->diags->arena))
               .owner;
}

/*
 * Whether a record is in a vhost where a run with an owner deletes only what it
 * lists: the files do not name the vhost, or another environment deploys there.
 */
static bool is_out_of_scope(const struct lq_records_job *job,
                            const struct lq_record *record)
{
    return job->lists && record->vhost && record->kind != LQ_RECORD_VHOST &&
           !lq_map_get(&job->lists->in_scope, record->vhost);
}

/*
 * Whether a record is in a vhost that release 0.7.0 has deployed for another
 * environment. That release may have listed the record in a shared vhost alone.
 */
static bool is_of_unscoped_list(const struct lq_records_job *job,
                                const struct lq_record *record)
{
    const struct lq_live *const live =
        is_out_of_scope(job, record)
            ? lq_map_get(&job->lists->by_vhost, record->vhost)
            : NULL;
    const struct lq_owner_list *const list =
        live ? lq_owner_list_of(live, job->lists->owner) : NULL;

    return list && list->scope.items.count == 0 &&
           lq_line_set_has(&list->lines, LQ_LINE_WHOLE_FILE);
}

bool lq_is_kept_access(const struct lq_records_job *job,
                       const struct lq_record *permission)
{
    return lq_map_get(&job->wanted->by_id, permission->id) ||
           has_keeper(job, permission) || is_out_of_scope(job, permission) ||
           !lq_records_vhost(job->wanted, permission->vhost);
}

/* The sets of users with a permission that is kept access, and with another. */
struct user_places {
    struct lq_map kept;
    struct lq_map further;
    struct lq_map needed; /* by user, with an owner: a record of others */
};

/*
 * Whether a user who is not in the files is there only for their vhosts. An
 * administrator needs no permission to take one.
 */
static bool is_further_user(const struct user_places *places,
                            const struct lq_record *record)
{
    const char *const name = lq_record_text(record, "name");

    return record->kind == LQ_RECORD_USER && !lq_map_get(&places->kept, name) &&
           (lq_map_get(&places->further, name) ||
            lq_has_word(json_object_get(record->fields, "tags"),
                        "administrator"));
}

/* Judges a record that the files lack by the lists, if an owner has it. */
static bool judge_listed(const struct lq_records_job *job,
                         const struct record_differ *differ,
                         const struct user_places *places)
{
    const struct lq_record *const record = differ->record;
    const char *const line = lq_record_line(record, differ->arena);
    const char *const user = lq_record_user(record);
    const struct lq_record *const need = record->kind == LQ_RECORD_USER
                                             ? lq_map_get(&places->needed, user)
                                             : NULL;
    const struct lq_keeper keeper = lq_broker_keeper(job->lists, line);
    const char *stays = NULL;

    if (!lq_line_set_has(&job->lists->records, line)) {
        return keeper.owner || (need && has_keeper(job, need));
    }
    if (keeper.owner) {
        stays = lq_release_reason(keeper, differ->arena);
    } else if (is_of_unscoped_list(job, record)) {
        stays = "is not in the file, but its vhost is another environment's";
    } else if (need) {
        stays =
            lq_format(differ->arena, "has left the file, but the %s needs it",
                      lq_record_label(need, differ->arena));
    } else if ((record->kind == LQ_RECORD_USER ||
                record->kind == LQ_RECORD_PERMISSION) &&
               lq_own_password(job, user)) {
        stays = "has left the file, but is the run's own access";
    } else {
        add(differ, LILYQ_UNEXPECTED, "orphaned", "has left the file");
        return true;
    }
    struct lq_record_finding *const note =
        add(differ, LILYQ_NOTE, "undefined", stays);
    if (note) {
        note->is_needed = !keeper.owner;
        note->advice =
            keeper.owner ? lq_keeper_advice(keeper, differ->arena) : NULL;
    }
    return true;
}

/* Whether a record of a user is another owner's, or of others' vhosts. */
static bool is_of_others(const struct lq_records_job *job,
                         const struct lq_record *record)
{
    const char *const line = lq_record_line(record, job->diags->arena);

    return has_keeper(job, record) || is_of_unscoped_list(job, record) ||
           (record->kind == LQ_RECORD_PERMISSION &&
            (!lq_records_vhost(job->wanted, record->vhost) ||
             is_out_of_scope(job, record)) &&
            !lq_map_get(&job->wanted->by_id, record->id) &&
            !lq_line_set_has(&job->lists->records, line));
}

/*
 * The rule for a record that the files lack. It is drift, and so is deleted, if
 *  - the owner's list or the earlier files have it;
 *  - it is a permission of one of the files' users in one of their vhosts,
 *    where the files say that this user has no access;
 *  - the files own their vhosts, and it is of those vhosts or of their users.
 * Any other record may be somebody else's. A provider, for example, restricts
 * the files' vhosts and users with limits and topic permissions.
 */
static void judge_extra(const struct lq_records_job *job,
                        const struct record_differ *differ,
                        const struct user_places *places)
{
    const struct lq_record *const record = differ->record;
    const char *const user = lq_record_user(record);
    const bool of_user =
        user && lq_records_find(job->wanted, LQ_RECORD_USER, user, "");
    const bool in_vhost =
        record->vhost && lq_records_vhost(job->wanted, record->vhost);
    const bool owned = job->owns_vhosts &&
                       (in_vhost || of_user || is_further_user(places, record));
    /* with an owner, the scope says which vhosts are the files' */
    const bool grants_access = record->kind == LQ_RECORD_PERMISSION &&
                               of_user && (in_vhost || job->lists);

    if (job->lists && judge_listed(job, differ, places)) {
        return;
    }
    if (job->live->earlier) {
        add(differ, LILYQ_UNEXPECTED, "orphaned",
            "no longer planned; apply leaves it");
    } else if (((of_user || !owned) &&
                is_creator_permission(job->live, record)) ||
               (!of_user && lq_own_password(job, user))) {
        return;
    } else if (owned || grants_access) {
        if (is_out_of_scope(job, record)) {
            add(differ, LILYQ_NOTE, "undefined",
                "not in the files, but outside the vhosts of this deployment");
        } else {
            add(differ, LILYQ_UNEXPECTED, "extra", "not in the files");
        }
    } else if (in_vhost || of_user || !record->vhost ||
               (record->kind == LQ_RECORD_VHOST &&
                !lq_str_equal(record->vhost, "/"))) {
        add(differ, LILYQ_NOTE, "undefined", "not in the files");
    }
}

bool lq_records_forget(const struct lq_records *wanted,
                       const struct lq_record *record)
{
    const struct lq_topology files = {.removals = wanted->removals};

    return record->kind == LQ_RECORD_OPERATOR_POLICY &&
           lq_removal_of(&files, LQ_FORGET, record->vhost,
                         lq_record_text(record, "name"));
}

static void judge_extras(const struct lq_records_job *job,
                         struct record_differ *differ)
{
    struct user_places places = {.further.arena = differ->arena,
                                 .kept.arena = differ->arena,
                                 .needed.arena = differ->arena};

    for (size_t i = 0; i < job->live->items.count; ++i) {
        const struct lq_record *const record = lq_record_at(job->live, i);

        if (job->lists && lq_record_user(record) && is_of_others(job, record)) {
            lq_map_keep(&places.needed, lq_record_user(record), record);
        }
        if (record->kind == LQ_RECORD_PERMISSION) {
            lq_map_keep(lq_is_kept_access(job, record) ? &places.kept
                                                       : &places.further,
                        lq_record_user(record), record);
        }
    }
    for (size_t i = 0; i < job->live->items.count; ++i) {
        differ->record = lq_record_at(job->live, i);
        if (!lq_map_get(&job->wanted->by_id, differ->record->id) &&
            !lq_records_forget(job->wanted, differ->record)) {
            judge_extra(job, differ, &places);
        }
    }
}

struct lq_array lq_records_unplanned(const struct lq_records_job *job)
{
    struct lq_array findings = {.item_size = sizeof(struct lq_record_finding)};

    if (job->wanted) {
        judge_extras(job, &(struct record_differ){NULL, &findings,
                                                  job->diags->arena, false});
    }
    return findings;
}

enum lq_status lq_records_compare(struct lq_records_job *job)
{
    struct record_differ differ = {NULL, &job->findings, job->diags->arena,
                                   job->live->earlier};

    lq_array_init(&job->findings, sizeof(struct lq_record_finding));
    for (size_t i = 0; i < job->wanted->items.count; ++i) {
        const struct lq_record *const wanted = lq_record_at(job->wanted, i);
        const struct lq_record *const actual =
            lq_map_get(&job->live->by_id, wanted->id);

        differ.record = wanted;
        if (actual) {
            const struct lq_record_match match =
                lq_record_match(job, wanted, actual);

            lq_record_differences(job, wanted, match.fields, actual,
                                  &job->findings);
            compare_secret(&differ, &match);
        } else if (job->live->shown & 1U << wanted->kind) {
            add(&differ, LILYQ_MISSING, "missing",
                job->live->earlier ? "new" : "missing");
        } else {
            add(&differ, LILYQ_UNVERIFIED, "not-seen",
                job->client ? "only an administrator can see it"
                            : "the source does not list such records");
        }
    }
    judge_extras(job, &differ);
    memset(job->counts, 0, sizeof(job->counts));
    for (size_t i = 0; i < job->findings.count; ++i) {
        ++job->counts[((const struct lq_record_finding *)job->findings.items)[i]
                          .kind];
    }
    return lq_arena_status(differ.arena, LQ_OK);
}
