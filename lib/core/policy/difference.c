#include "core/policy/difference.h"

#include "core/base/text.h"
#include "core/state/planned.h"

#include <inttypes.h>

static struct lq_live_argument text_value(const char *text)
{
    return (struct lq_live_argument){.type = LQ_LIVE_STRING, .text = text};
}

struct lq_array lq_policy_differences(const struct lq_policy *wanted,
                                      const struct lq_live_policy *actual,
                                      struct lq_arena *arena)
{
    static const struct lq_live_argument unset;
    const struct lq_live_arguments *const keys = &actual->definition;
    const char *const scope = actual->scope == LQ_LIVE_OTHERS
                                  ? "?"
                                  : lq_live_scope_words[actual->scope];
    const double priority = actual->priority;
    const bool whole = priority > (double)INT64_MIN &&
                       priority < (double)INT64_MAX &&
                       priority == (double)(int64_t)priority;
    struct lq_array found = {.item_size = sizeof(struct lq_policy_difference)};

    if (!lq_str_equal(wanted->pattern, actual->pattern)) {
        lq_array_add(
            &found,
            &(struct lq_policy_difference){LQ_POLICY_PATTERN, "pattern",
                                           text_value(wanted->pattern),
                                           text_value(actual->pattern)},
            arena);
    }
    if (!lq_str_equal(wanted->apply_to, scope)) {
        lq_array_add(&found,
                     &(struct lq_policy_difference){
                         LQ_POLICY_APPLY_TO, "apply-to",
                         text_value(wanted->apply_to), text_value(scope)},
                     arena);
    }
    if ((double)wanted->priority != priority) {
        lq_array_add(
            &found,
            &(struct lq_policy_difference){
                LQ_POLICY_PRIORITY,
                "priority",
                {.type = LQ_LIVE_INTEGER,
                 .text = lq_format(arena, "%" PRId64, wanted->priority)},
                {.type = whole ? LQ_LIVE_INTEGER : LQ_LIVE_NUMBER,
                 .text = lq_format(arena, "%.*g", whole ? 17 : 15, priority)}},
            arena);
    }
    if (!keys->known) {
        lq_array_add(&found,
                     &(struct lq_policy_difference){
                         .part = LQ_POLICY_DEFINITION, .field = "definition"},
                     arena);
        return found;
    }
    for (size_t i = 0; i < wanted->key_count; ++i) {
        const struct lq_argument *const key = &wanted->keys[i];
        const struct lq_live_argument *const value =
            lq_live_argument(keys, key->key);

        if (!value || !lq_is_same_value(key, value)) {
            lq_array_add(
                &found,
                &(struct lq_policy_difference){LQ_POLICY_KEY, key->key,
                                               lq_live_value_of(key, arena),
                                               value ? *value : unset},
                arena);
        }
    }
    for (size_t i = 0; i < keys->count; ++i) {
        const struct lq_live_argument *const value = &keys->items[i];

        if (!lq_argument_find(wanted->keys, wanted->key_count, value->key)) {
            lq_array_add(&found,
                         &(struct lq_policy_difference){
                             LQ_POLICY_KEY, value->key, unset, *value},
                         arena);
        }
    }
    return found;
}
