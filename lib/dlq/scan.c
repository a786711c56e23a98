#include "dlq/scan.h"

#include "base/map.h"
#include "base/text.h"
#include "dlq/queue.h"
#include "dlq/routing.h"

#include <stdlib.h>
#include <string.h>

static int by_count(const void *a, const void *b)
{
    const struct lq_reason *const one = *(const struct lq_reason *const *)a;
    const struct lq_reason *const other = *(const struct lq_reason *const *)b;

    return one->count == other->count  ? strcmp(one->text, other->text)
           : one->count < other->count ? 1
                                       : -1;
}

static void note_age(const struct lq_letter *letter, struct lq_scan *out)
{
    if (letter->malformed || letter->age_source == LQ_AGE_UNKNOWN) {
        ++out->undated;
        return;
    }
    if (out->source == LQ_AGE_UNKNOWN ||
        letter->died_millis < out->oldest_millis) {
        out->source = letter->age_source;
        out->oldest_millis = letter->died_millis;
    }
}

/* The reason of that text, which is new or not; NULL when out of memory. */
static struct lq_reason *reason_of(struct lq_map *known, const char *text,
                                   struct lq_array *reasons)
{
    struct lq_reason *reason = lq_map_get(known, text);
    struct lq_reason **item = NULL;

    if (reason) {
        return reason;
    }
    reason = lq_alloc(known->arena, sizeof(*reason));
    item = lq_array_push(reasons, known->arena);
    if (!reason || !item || !lq_map_keep(known, text, reason)) {
        return NULL;
    }
    reason->text = text;
    *item = reason;
    return reason;
}

static enum lq_status note(const struct lq_letter *letter, struct lq_map *known,
                           struct lq_scan *out)
{
    const bool told = !letter->malformed && letter->reason.length > 0;
    const char *const text =
        told ? lq_printable(known->arena, (const char *)letter->reason.at,
                            letter->reason.length)
             : "unknown";
    struct lq_reason *const reason = reason_of(known, text, &out->reasons);

    if (!reason) {
        return LQ_NOMEM;
    }
    ++reason->count;
    ++out->looked;
    note_age(letter, out);
    return LQ_OK;
}

enum lq_status lq_scan_run(struct lq_look *look, struct lq_scan *out)
{
    struct lq_map known;
    /* copies keep their route, from which a replay may need the origin */
    const enum lq_status routed = lq_dlq_has_entry(look->logical)
                                      ? LQ_OK
                                      : lq_routing_open(&look->session);
    enum lq_status status = routed == LQ_OK ? lq_look_at(look) : routed;

    if (status == LQ_OK) {
        status = lq_session_unlock(&look->session);
    }
    *out = (struct lq_scan){.source = LQ_AGE_UNKNOWN};
    lq_array_init(&out->reasons, sizeof(struct lq_reason *));
    lq_map_init(&known, look->session.diags->arena);
    for (size_t i = 0; i < lq_look_count(look) && status == LQ_OK; ++i) {
        struct lq_letter letter;

        status = lq_look_read(look, i, &letter);
        if (status == LQ_OK) {
            status = note(&letter, &known, out);
        }
    }
    lq_look_close(look);
    if (out->reasons.count > 0) {
        qsort(out->reasons.items, out->reasons.count,
              sizeof(struct lq_reason *), by_count);
    }
    return status;
}
