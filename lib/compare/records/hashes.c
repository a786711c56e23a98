/* Since RabbitMQ 4.4, only the definitions of the whole broker have hashes. */

#include "compare/records/hashes.h"

#include "compare/records/kind.h"
#include "core/json/stream.h"

/* The broker's user of that name, if its hash is unknown; otherwise NULL. */
static const struct lq_record *without_hash(const struct lq_records *live,
                                            const char *name)
{
    const struct lq_record *const user =
        lq_records_find(live, LQ_RECORD_USER, name, "");

    if (!user || lq_json_get_text(user->fields, "password_hash", NULL)) {
        return NULL;
    }
    return user;
}

static bool needs_hash(const struct lq_records_job *job,
                       const struct lq_record *wanted)
{
    struct lq_array findings = {.item_size = sizeof(struct lq_record_finding)};

    if (wanted->kind != LQ_RECORD_USER) {
        return false;
    }
    const struct lq_record *const actual =
        without_hash(job->live, lq_record_user(wanted));
    if (!actual) {
        return false;
    }
    lq_record_differences(job, wanted, wanted->fields, actual, &findings);
    return findings.count > 0 || json_object_get(wanted->fields, "password") ||
           json_object_get(wanted->fields, "password_hash");
}

static enum lq_status take_hash(void *data,
                                const struct lq_json_element *element)
{
    static const char *const keys[] = {"password_hash", "hashing_algorithm"};
    const struct lq_records_job *const job = data;

    /* a user who has no password is known already, so "" is a hidden hash */
    if (!lq_str_equal_or_null(element->key, "users") ||
        !*lq_json_get_text(element->value, "password_hash", "")) {
        return LQ_OK;
    }
    const struct lq_record *const user =
        without_hash(job->live, lq_json_get_text(element->value, "name", ""));
    for (size_t i = 0; user && i < LQ_COUNT_OF(keys); ++i) {
        const char *const text =
            lq_json_get_text(element->value, keys[i], NULL);

        if (text) {
            lq_set_member(user->fields, keys[i], lq_json_string(text),
                          job->diags->arena);
        }
    }
    return lq_arena_status(job->diags->arena, LQ_OK);
}

/* Streams the definitions, which have every queue and binding too. */
static enum lq_status read_definitions(struct lq_records_job job)
{
    struct lq_management *const api = job.client->management;
    struct lq_json_stream *const stream = lq_json_stream_open(
        lq_management_url(api, "definitions"),
        LQ_JSON_SECRET | LQ_JSON_DUPLICATES,
        (struct lq_json_handler){take_hash, &job}, job.diags);
    struct lq_response response;
    json_t *rest = NULL;

    if (!stream) {
        return LQ_NOMEM;
    }
    const struct lilyq_sink sink = lq_json_stream_sink(stream);
    enum lq_status status =
        lq_management_pass(api, "definitions", &sink, &response);
    if (status == LQ_OK) {
        status = lq_management_expect(api, &response);
    }
    return status == LQ_OK ? lq_json_stream_close(stream, &rest) : status;
}

enum lq_status lq_records_fetch_hashes(const struct lq_records_job *job)
{
    const struct lq_diags before = *job->diags;
    bool is_needed = false;

    for (size_t i = 0; !is_needed && i < job->wanted->items.count; ++i) {
        is_needed = needs_hash(job, lq_record_at(job->wanted, i));
    }
    const enum lq_status status = is_needed ? read_definitions(*job) : LQ_OK;
    if (status == LQ_NOMEM) {
        return status;
    }
    if (status != LQ_OK && lq_client_is_stopped(job->client)) {
        return LQ_REFUSED;
    }
    /* only a write that would erase a password depends on the hashes */
    lq_diags_excuse(job->diags, &before);
    return lq_arena_status(job->diags->arena, LQ_OK);
}
