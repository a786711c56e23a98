#include "compare/lint/identity.h"

#include "core/base/text.h"
#include "core/model/names.h"

#include <string.h>

const char *lq_route_cause(const char *exchange, const char *key,
                           struct lq_arena *arena)
{
    return lq_format(arena, "%s\n%s", exchange, key);
}

/* The queue that a finding is about; "" if it is about none. */
static const char *queue_of(const struct lq_lint_finding *finding)
{
    if (finding->identity.queue) {
        return finding->identity.queue;
    }
    if (finding->member) {
        return finding->member;
    }
    return finding->group ? finding->group : "";
}

/* The key of `limits` for one of the queues of a finding. */
static const char *key_of(const struct lq_finding_set *set,
                          const struct lq_lint_finding *finding,
                          const char *queue)
{
    struct lq_arena *const arena = set->limits.arena;
    const char *const entry = lq_name_entry(queue, arena);
    const char *const new_name = lq_map_get(&set->new_names, entry);
    const char *suffix = queue + strlen(entry);
    const char *cause = finding->identity.cause;

    if (*suffix && !lq_str_equal(suffix, LQ_DEAD_LETTER_QUEUE_SUFFIX)) {
        suffix = LQ_RETRY_EXCHANGE_SUFFIX;
    }
    if (!cause) {
        cause = *queue ? "" : finding->text;
    }
    return lq_format(arena, "%d\n%s%s\n%s", (int)finding->code,
                     new_name ? new_name : entry, suffix, cause);
}

static bool has_queue(const struct lq_finding_set *set,
                      const struct lq_lint_finding *finding, const char *queue)
{
    const int64_t *const limit =
        lq_map_get(&set->limits, key_of(set, finding, queue));

    return limit && *limit <= finding->identity.limit;
}

bool lq_finding_set_has(const struct lq_finding_set *set,
                        const struct lq_lint_finding *finding)
{
    const char *const other = finding->identity.other;

    return has_queue(set, finding, queue_of(finding)) &&
           (!other || has_queue(set, finding, other));
}

static void add_queue(struct lq_finding_set *set,
                      const struct lq_lint_finding *finding, const char *queue)
{
    const int64_t limit = finding->identity.limit;
    int64_t *const kept =
        lq_map_keep(&set->limits, key_of(set, finding, queue),
                    lq_clone(set->limits.arena, &limit, sizeof(limit)));

    if (kept && limit < *kept) {
        *kept = limit;
    }
}

void lq_finding_set_add(struct lq_finding_set *set,
                        const struct lq_lint_finding *finding)
{
    add_queue(set, finding, queue_of(finding));
    if (finding->identity.other) {
        add_queue(set, finding, finding->identity.other);
    }
}
