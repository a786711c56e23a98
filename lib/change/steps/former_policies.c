#include "change/steps/former_policies.h"

#include "core/model/names.h"
#include "core/policy/own_names.h"
#include "core/policy/pcre.h"

/* The object with a policy's pattern and definition, in a step or a state. */
static const json_t *body_of(const json_t *policy)
{
    const json_t *const member = json_object_get(policy, "policy");

    return member ? member : policy;
}

bool lq_former_policy_covers(const json_t *former, const json_t *wanted,
                             struct lq_arena *arena)
{
    const struct lq_policy_name name =
        lq_policy_name_read(lq_json_get_text(wanted, "name", ""));
    const char *queue = name.entry;

    if (!name.entry ||
        !lq_name_is_former_policy(lq_json_get_text(former, "name", "")) ||
        !json_equal(json_object_get(body_of(former), "definition"),
                    json_object_get(body_of(wanted), "definition"))) {
        return false;
    }
    if (name.kind == LQ_POLICY_DLQ || name.kind == LQ_POLICY_DLQ_CLASSIC) {
        queue = lq_name_join(arena, queue, LQ_DEAD_LETTER_QUEUE_SUFFIX);
    }
    return lq_regex_match(
               lq_regex_compile(
                   lq_json_get_text(body_of(former), "pattern", ""), arena),
               queue) == LQ_MATCH_YES;
}
