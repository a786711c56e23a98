/* Writes records through the management API, one request for each. */

#include "compare/records/kind.h"

#include "broker/url.h"
#include "core/json/dump.h"

#include <string.h>

const char *lq_record_path(const struct lq_record *record,
                           struct lq_arena *arena)
{
    const struct lq_kind_row *const row = &lq_record_kinds[record->kind];
    const char *path = row->path;

    for (const char *const *key = row->keys;
         *key && !lq_str_equal(*key, "exchange"); ++key) {
        path = lq_format(arena, "%s/%s", path,
                         lq_url_encode(arena, lq_record_text(record, *key)));
    }
    return path;
}

const char *lq_refusal_line(const char *reason, struct lq_arena *arena)
{
    /* [{<<"NAME">>,VALUE}], which old brokers escape as for HTML */
    const char *name = strstr(reason, "Unrecognised terms");

    if (!name) {
        return lq_strndup(arena, reason, strcspn(reason, "\n"));
    }
    name += strcspn(name, "\",");
    name += *name == '"';
    return lq_format(arena, "the member '%.*s' is unknown",
                     (int)strcspn(name, "\","), name);
}

/* The broker quotes a URI that it refuses, whole and in pieces. */
static const char *reason_of(const json_t *body,
                             const struct lq_response *response,
                             const struct lq_diags *diags)
{
    struct lq_arena *const arena = diags->arena;
    const char *reason = lq_json_get_text(lq_response_try(response, arena),
                                          "reason", "no reason given");
    const json_t *const value = json_object_get(body, "value");
    const char *const password = lq_json_get_text(
        body, "password", lq_json_get_text(body, "password_hash", ""));
    static const char *const signs[] = {"://", "uri", "URI", "password",
                                        "secret"};
    bool quotes = *password && strstr(reason, password);

    reason = lq_refusal_line(
        reason + (lq_has_prefix(reason, "Validation failed\n\n") ? 19 : 0),
        arena);
    for (size_t i = 0; value && i < LQ_COUNT_OF(signs); ++i) {
        quotes |= strstr(reason, signs[i]) &&
                  !json_equal(value, lq_without_secrets("value", value, arena));
    }
    return quotes ? "its reason is not shown, as it quotes a URI or a password"
                  : lq_diags_shown(diags, reason, strlen(reason));
}

/* This setting has a path of its own, which brokers before 4.1 lack. */
static enum lq_status protect(const struct lq_records_job *job,
                              const char *path,
                              const struct lq_record_step *step,
                              struct lq_response *response)
{
    static const char key[] = "protected_from_deletion";
    struct lq_management *const api = job->client->management;
    const json_t *const wanted = json_object_get(step->body, key);
    const bool was = step->actual &&
                     json_is_true(json_object_get(step->actual->fields, key));
    enum lq_status status = LQ_OK;

    if (wanted && json_is_true(wanted) != was) {
        status = was ? lq_management_delete(api, path, response)
                     : lq_management_post(api, path, "{}", response);
    }
    if (status == LQ_OK && response->status == 405) {
        lq_warning(job->diags, NULL,
                   "vhost '%s' is not protected from deletion: that needs "
                   "RabbitMQ 4.1",
                   lq_json_get_text(step->body, "name", ""));
        response->status = 204; /* the vhost itself is written */
    }
    return status;
}

/* Older brokers take a vhost's default type by another name, and ignore ours.
 */
static const char *body_of(const struct lq_record_step *step,
                           struct lq_arena *arena)
{
    json_t *const type = json_object_get(step->body, "default_queue_type");
    json_t *const body = json_copy(step->body);

    if (type && json_object_set(body, "defaultqueuetype", type) != 0) {
        lq_arena_note(arena, LQ_NOMEM);
    }
    return lq_json_print(body, JSON_COMPACT, arena);
}

enum lq_status lq_record_write(struct lq_records_job *job,
                               struct lq_record_step *step)
{
    struct lq_arena *const arena = job->diags->arena;
    const struct lq_record *const record = step->record;
    const char *const path = lq_record_path(record, arena);
    const char *const body = body_of(step, arena);
    struct lq_response response = {0};
    enum lq_status status =
        arena->failed
            ? LQ_NOMEM
            : lq_management_put(job->client->management, path, body, &response);

    if (status == LQ_OK && response.status / 100 == 2 &&
        record->kind == LQ_RECORD_VHOST) {
        job->wrote = true;
        status = protect(job, lq_format(arena, "%s/deletion/protection", path),
                         step, &response);
    }
    job->wrote |= status != LQ_OK || response.status / 100 != 4;
    if (status != LQ_OK) {
        step->outcome.result = LQ_UNCERTAIN;
    } else if (response.status / 100 == 2) {
        step->outcome.result = step->actual ? LQ_UPDATED : LQ_CREATED;
    } else {
        step->outcome =
            (struct lq_outcome){LQ_FAILED, response.status,
                                reason_of(step->body, &response, job->diags)};
        lq_error(job->diags, &record->place,
                 "%s: the broker refuses it (%d): %s",
                 lq_record_label(record, arena), response.status,
                 step->outcome.text);
        status = LQ_REFUSED;
    }
    return status;
}

enum lq_status lq_records_write(struct lq_records_job *job,
                                enum lq_record_phase phase)
{
    enum lq_status status = job->conflict ? LQ_REFUSED : LQ_OK;

    for (size_t i = 0; status == LQ_OK && i < job->wanted->items.count; ++i) {
        const struct lq_record_step *const step = &job->steps[i];

        if (step->outcome.result != LQ_PENDING ||
            (phase == LQ_RECORDS_VHOSTS
                 ? step->phase != LQ_RECORDS_EARLY ||
                       step->record->kind != LQ_RECORD_VHOST
                 : step->phase != phase)) {
            continue;
        }
        if (lq_client_is_stopped(job->client)) {
            lq_error(job->diags, NULL, "stopped");
            status = LQ_REFUSED;
        } else {
            status = lq_record_write(job, &job->steps[i]);
        }
    }
    return lq_arena_status(job->diags->arena, status);
}
