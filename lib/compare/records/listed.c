#include "compare/records/listed.h"

#include "broker/read/read.h"
#include "broker/url.h"
#include "compare/records/kind.h"
#include "core/base/text.h"
#include "core/model/names.h"

#include <string.h>

/* Finds or adds the entry of a vhost; NULL when out of memory. */
static struct lq_live *lists_in(struct lq_broker_lists *lists,
                                const char *vhost)
{
    struct lq_arena *const arena = lists->by_vhost.arena;
    struct lq_live *live = lq_map_get(&lists->by_vhost, vhost);

    if (!live && (live = lq_alloc(arena, sizeof(*live)))) {
        lq_live_init(live, vhost, arena);
        lq_map_keep(&lists->by_vhost, vhost, live);
        lq_array_add(&lists->vhosts, &live, arena);
    }
    return live;
}

static enum lq_status fetch_parts(struct lq_management *api,
                                  const char *exchange, struct lq_diags *diags,
                                  struct lq_live *live)
{
    struct lq_arena *const arena = diags->arena;
    struct lq_response response;
    enum lq_status status =
        lq_management_get(api,
                          lq_format(arena, "exchanges/%s/%s/bindings/source",
                                    lq_url_encode(arena, live->vhost),
                                    lq_url_encode(arena, exchange)),
                          &response);

    status = status == LQ_OK ? lq_management_expect(api, &response) : status;
    return status == LQ_OK
               ? lq_live_read(live, LQ_DOCUMENT_BINDINGS,
                              &(struct lq_json_source){
                                  response.url, response.body, response.length},
                              diags)
               : status;
}

static int compare_vhosts(const void *left, const void *right)
{
    return strcmp((*(const struct lq_live *const *)left)->vhost,
                  (*(const struct lq_live *const *)right)->vhost);
}

enum lq_status lq_broker_lists_fetch(struct lq_management *api,
                                     struct lq_diags *diags,
                                     struct lq_broker_lists *out)
{
    json_t *exchanges = NULL;
    enum lq_status status = lq_management_json(
        api, "exchanges?disable_stats=true&columns=name,vhost",
        LQ_JSON_REQUIRED, &exchanges);

    lq_array_init(&out->vhosts, sizeof(struct lq_live *));
    lq_map_init(&out->by_vhost, diags->arena);
    for (size_t i = 0; status == LQ_OK && i < json_array_size(exchanges); ++i) {
        const json_t *const item = json_array_get(exchanges, i);
        const char *const name = lq_json_get_text(item, "name", "");
        struct lq_live *const live =
            lq_has_prefix(name, LQ_OWNER_PREFIX)
                ? lists_in(out, lq_json_get_text(item, "vhost", ""))
                : NULL;

        status = live ? fetch_parts(api, name, diags, live) : status;
    }
    lq_array_sort(&out->vhosts, compare_vhosts);
    return lq_arena_status(diags->arena, status);
}

struct lq_keeper lq_broker_keeper(const struct lq_broker_lists *lists,
                                  const char *line)
{
    const char *other = NULL;

    for (size_t i = 0; !other && i < lists->vhosts.count; ++i) {
        const struct lq_live *const live = lq_array_pointer(&lists->vhosts, i);
        const struct lq_owner_list *const list =
            lq_owner_list_of(live, lists->owner);

        if (list && lq_line_set_has(&list->lines, line) &&
            !lq_map_get(&lists->in_scope, live->vhost)) {
            return (struct lq_keeper){lists->owner, live->vhost};
        }
        other = lq_other_owner(live, lists->owner, line);
    }
    return (struct lq_keeper){other, NULL};
}

const char *lq_record_line(const struct lq_record *record,
                           struct lq_arena *arena)
{
    const struct lq_kind_row *const row = &lq_record_kinds[record->kind];
    const char *words[2 + LQ_COUNT_OF(row->keys)] = {LQ_LINE_RECORD,
                                                     row->resource};
    size_t count = 2;

    for (const char *const *key = row->keys; *key; ++key) {
        words[count++] = lq_record_text(record, *key);
    }
    return lq_line_join(words, count, arena);
}

const char *lq_line_subject(const char *line, struct lq_arena *arena)
{
    const char *words[] = {"", "", "", "", "", ""}; /* a binding has the most */

    for (size_t i = 0; line && i < LQ_COUNT_OF(words); ++i) {
        words[i] = lq_percent_decoded(lq_next_part(&line, " ", arena), arena);
    }
    for (size_t i = 0; i < LQ_RECORD_KINDS; ++i) {
        if (lq_str_equal(words[0], LQ_LINE_RECORD) &&
            lq_str_equal(words[1], lq_record_kinds[i].resource)) {
            return lq_kind_label(&lq_record_kinds[i], words + 2, arena);
        }
    }
    return lq_shown(
        arena,
        lq_str_equal(words[0], LQ_LINE_BINDING)
            ? lq_format(arena,
                        "binding from exchange '%s' to %s '%s' with key '%s'%s",
                        words[1], words[2], words[3], words[4],
                        *words[5] ? " and arguments" : "")
            : lq_format(arena, "%s '%s'", words[0], words[1]));
}

void lq_records_lines(const struct lq_records *records, struct lq_line_set *out)
{
    for (size_t i = 0; i < records->items.count; ++i) {
        const struct lq_record *const record = lq_record_at(records, i);

        if (record->kind != LQ_RECORD_VHOST) {
            lq_line_set_add(out, lq_record_line(record, out->index.arena));
        }
    }
}

bool lq_records_permit_binding(const struct lq_records_job *job,
                               const char *vhost, const char *exchange)
{
    struct lq_arena *const arena = job->diags->arena;
    const struct lq_record *const permission =
        job->user
            ? lq_records_find(job->live, LQ_RECORD_PERMISSION, vhost, job->user)
            : NULL;
    static const char *const needed[] = {"read", "write"};
    bool permits = permission != NULL;

    for (size_t i = 0; permits && i < LQ_COUNT_OF(needed); ++i) {
        const char *const pattern = lq_record_text(permission, needed[i]);

        /* a broker takes the empty pattern for "^$" */
        permits =
            *pattern && lq_matches(pattern, exchange, arena) == LQ_MATCH_YES;
    }
    return permits;
}
