#include "compare/records/remove.h"

#include "broker/url.h"
#include "compare/records/kind.h"
#include "core/json/dump.h"
#include "core/policy/pcre.h"

#include <string.h>

enum lq_status lq_records_left_over(struct lq_records_job *job,
                                    const struct lq_records_input *earlier,
                                    struct lq_map *out)
{
    struct lq_records before;
    struct lq_records_job compared = *job;
    enum lq_status status = lq_records_need_administrator(job);

    if (status == LQ_OK && earlier) {
        compared.live = &before;
        status = lq_records_read(earlier, job->diags, &before);
    }
    if (status == LQ_OK) {
        status = lq_records_compare(&compared);
    }
    for (size_t i = 0; status == LQ_OK && i < compared.findings.count; ++i) {
        const struct lq_record_finding *const finding =
            lq_array_at(&compared.findings, i);
        const struct lq_record *const record =
            lq_map_get(&job->live->by_id, finding->record->id);

        if (finding->kind == LILYQ_UNEXPECTED && record) {
            lq_map_keep(out, record->id, record);
        }
    }
    for (size_t i = 0; out->count > 0 && i < job->wanted->items.count; ++i) {
        const struct lq_record *const wanted = lq_record_at(job->wanted, i);

        if (!lq_map_get(&job->live->by_id, wanted->id) &&
            !lq_record_runs_once(wanted)) {
            lq_error(job->diags, NULL,
                     "the broker is not as planned yet: %s is missing; "
                     "use 'lilyq sync --whole-file'",
                     lq_record_label(wanted, out->arena));
            return LQ_REFUSED;
        }
    }
    return status;
}

const struct lq_record *lq_left_user_of(const struct lq_record *record,
                                        const struct lq_map *left)
{
    const char *const keys[] = {lq_record_text(record, "user"), "", ""};

    return lq_map_get(left, lq_record_id(LQ_RECORD_USER, keys, left->arena));
}

/* Whether a parameter has a URI with that login, which may lead to `vhost`. */
static bool logs_in(const struct lq_record *parameter, const char *user,
                    const char *vhost, struct lq_arena *arena)
{
    const char *const text = lq_percent_decoded(
        lq_json_canonical(json_object_get(parameter->fields, "value"), arena),
        arena);

    /* a direct URI needs no password, and a host without a login gets guest */
    return (strstr(text, lq_format(arena, "://%s:", user)) ||
            strstr(text, lq_format(arena, "://%s@", user)) ||
            (lq_str_equal(user, "guest") &&
             lq_matches("amqp://[^/@\"]+[/\"]", text, arena) ==
                 LQ_MATCH_YES)) &&
           strstr(text, lq_format(arena, "/%s", vhost ? vhost : ""));
}

const char *lq_record_need(const struct lq_records_job *job,
                           const struct lq_record *record,
                           const struct lq_map *left,
                           const struct lq_map *deleted)
{
    const char *const exchange = lq_record_text(record, "exchange");
    const char *const user = lq_record_user(record);

    if (record->kind == LQ_RECORD_VHOST) {
        return "lilyq deletes no vhost";
    }
    /* such a path would name all topic permissions of the user */
    if (record->kind == LQ_RECORD_TOPIC_PERMISSION &&
        !exchange[strspn(exchange, ".")]) {
        return "the management API cannot delete it alone";
    }
    if (record->kind == LQ_RECORD_TOPIC_PERMISSION) {
        const struct lq_record *const permission = lq_records_find(
            job->live, LQ_RECORD_PERMISSION, record->vhost, user);

        return permission && lq_map_get(left, permission->id) &&
                       !lq_map_get(deleted, permission->id)
                   ? "it restricts a permission that stays"
                   : NULL;
    }
    if (record->kind != LQ_RECORD_USER &&
        record->kind != LQ_RECORD_PERMISSION) {
        return NULL;
    }
    if (lq_own_password(job, user)) {
        return "it is the run's own access";
    }
    for (size_t i = 0; i < job->live->items.count; ++i) {
        const struct lq_record *const other = lq_record_at(job->live, i);

        if (other->kind == LQ_RECORD_PARAMETER
                ? !lq_map_get(deleted, other->id) &&
                      logs_in(other, user, record->vhost, deleted->arena)
                : other->kind == LQ_RECORD_PERMISSION && !record->vhost &&
                      lq_str_equal(lq_record_user(other), user) &&
                      !lq_map_get(left, other->id) &&
                      lq_is_kept_access(job, other)) {
            return lq_format(deleted->arena, "the %s needs it",
                             lq_record_label(other, deleted->arena));
        }
    }
    return lq_record_protection(job, record);
}

enum lq_status lq_record_delete(const struct lq_client *client,
                                const struct lq_record *record)
{
    struct lq_arena *const arena = client->diags->arena;
    const char *path = lq_record_path(record, arena);

    if (record->kind == LQ_RECORD_TOPIC_PERMISSION) {
        path =
            lq_format(arena, "%s/%s", path,
                      lq_url_encode(arena, lq_record_text(record, "exchange")));
    }
    /* a part of a path could name another record */
    return arena->failed ? LQ_NOMEM
                         : lq_management_remove(client->management, path);
}
