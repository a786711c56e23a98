/* Asks the management API for the lists of records. */

#include "compare/records/kind.h"

enum lq_status lq_records_get(struct lq_management *api, const char *path,
                              struct lq_diags *diags, json_t **out)
{
    struct lq_response response;
    enum lq_status status = lq_management_get(api, path, &response);

    *out = NULL;
    if (status != LQ_OK ||
        (lq_management_denies(&response) && !lq_str_equal(path, "whoami"))) {
        return status;
    }
    status = lq_management_expect(api, &response);
    if (status == LQ_OK) {
        *out = lq_response_try(&response, diags->arena);
    }
    if (status == LQ_OK && !json_is_array(*out) && !json_is_object(*out)) {
        lq_error(diags, NULL, "%s: the answer is not that of a management API",
                 response.url);
        status = LQ_REFUSED;
    }
    return lq_arena_status(diags->arena, status);
}

enum lq_status lq_records_fetch(struct lq_management *api,
                                struct lq_diags *diags, struct lq_records *out)
{
    static const enum lq_record_kind listed[] = {LQ_RECORD_VHOST,
                                                 LQ_RECORD_USER,
                                                 LQ_RECORD_TOPIC_PERMISSION,
                                                 LQ_RECORD_PERMISSION,
                                                 LQ_RECORD_GLOBAL_PARAMETER,
                                                 LQ_RECORD_PARAMETER};
    struct lq_arena *const arena = diags->arena;
    json_t *const lists = lq_json_keep(json_object(), arena);
    json_t *answer = NULL;
    enum lq_status status = lq_records_get(api, "whoami", diags, &answer);
    /* others get lists of their own vhosts only */
    const bool sees_all =
        lq_has_word(json_object_get(answer, "tags"), "administrator");

    for (size_t i = 0; sees_all && status == LQ_OK && i < LQ_COUNT_OF(listed);
         ++i) {
        const struct lq_kind_row *const row = &lq_record_kinds[listed[i]];

        status = lq_records_get(api,
                                listed[i] == LQ_RECORD_VHOST
                                    ? "vhosts?disable_stats=true"
                                    : row->path,
                                diags, &answer);
        if (json_is_array(answer)) {
            lq_set_member(lists, row->list, json_incref(answer), arena);
        }
    }
    lq_records_take(lists, diags, out);
    return lq_arena_status(arena, status);
}
