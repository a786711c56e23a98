#include "policy/difference.h"

#include "base/text.h"
#include "live/planned.h"
#include "model/names.h"

#include <inttypes.h>
#include <string.h>

struct policy_comparison {
    const struct lq_policy *wanted;
    const struct lq_live_policy *actual;
    struct lq_arena *arena;
    struct lq_array found;
};

static void add(struct policy_comparison *comparison,
                struct lq_policy_difference difference)
{
    struct lq_policy_difference *const slot =
        lq_array_push(&comparison->found, comparison->arena);

    if (slot) {
        *slot = difference;
    }
}

static struct lq_live_argument text_value(const char *text)
{
    return (struct lq_live_argument){.type = LQ_LIVE_STRING, .text = text};
}

/* Earlier releases ended their patterns with "$", to the same effect. */
static bool is_same_pattern(const struct lq_policy *wanted, const char *actual)
{
    size_t length = 0;

    return lq_str_equal(wanted->pattern, actual) ||
           (wanted->kind != LQ_POLICY_DEFINED &&
            lq_name_ends(wanted->pattern, "\\z", &length) &&
            strncmp(actual, wanted->pattern, length) == 0 &&
            lq_str_equal(actual + length, "$"));
}

static void compare_scope(struct policy_comparison *comparison)
{
    const struct lq_policy *const wanted = comparison->wanted;
    const struct lq_live_policy *const actual = comparison->actual;
    const char *const scope = actual->scope == LQ_LIVE_OTHERS
                                  ? "?"
                                  : lq_live_scope_words[actual->scope];

    if (!is_same_pattern(wanted, actual->pattern)) {
        add(comparison,
            (struct lq_policy_difference){LQ_POLICY_PATTERN, "pattern",
                                          text_value(wanted->pattern),
                                          text_value(actual->pattern)});
    }
    if (!lq_str_equal(wanted->apply_to, scope)) {
        add(comparison, (struct lq_policy_difference){
                            LQ_POLICY_APPLY_TO, "apply-to",
                            text_value(wanted->apply_to), text_value(scope)});
    }
}

static void compare_priority(struct policy_comparison *comparison)
{
    struct lq_arena *const arena = comparison->arena;
    const int64_t wanted = comparison->wanted->priority;
    const double actual = comparison->actual->priority;
    const bool whole = actual > (double)INT64_MIN &&
                       actual < (double)INT64_MAX &&
                       actual == (double)(int64_t)actual;

    if ((double)wanted != actual) {
        add(comparison,
            (struct lq_policy_difference){
                LQ_POLICY_PRIORITY,
                "priority",
                {.type = LQ_LIVE_INTEGER,
                 .text = lq_format(arena, "%" PRId64, wanted)},
                {.type = whole ? LQ_LIVE_INTEGER : LQ_LIVE_NUMBER,
                 .text = lq_format(arena, "%.*g", whole ? 17 : 15, actual)}});
    }
}

static void compare_keys(struct policy_comparison *comparison)
{
    static const struct lq_live_argument unset;
    const struct lq_policy *const wanted = comparison->wanted;
    const struct lq_live_arguments *const actual =
        &comparison->actual->definition;

    for (size_t i = 0; i < wanted->key_count; ++i) {
        const struct lq_argument *const key = &wanted->keys[i];
        const struct lq_live_argument *const value =
            lq_live_argument(actual, key->key);

        if (!value || !lq_is_same_value(key, value)) {
            add(comparison, (struct lq_policy_difference){
                                LQ_POLICY_KEY, key->key,
                                lq_live_value_of(key, comparison->arena),
                                value ? *value : unset});
        }
    }
    for (size_t i = 0; i < actual->count; ++i) {
        const struct lq_live_argument *const value = &actual->items[i];

        if (!lq_argument_find(wanted->keys, wanted->key_count, value->key)) {
            add(comparison, (struct lq_policy_difference){
                                LQ_POLICY_KEY, value->key, unset, *value});
        }
    }
}

struct lq_array lq_policy_differences(const struct lq_policy *wanted,
                                      const struct lq_live_policy *actual,
                                      struct lq_arena *arena)
{
    struct policy_comparison comparison = {
        .wanted = wanted, .actual = actual, .arena = arena};

    lq_array_init(&comparison.found, sizeof(struct lq_policy_difference));
    compare_scope(&comparison);
    compare_priority(&comparison);
    if (actual->definition.known) {
        compare_keys(&comparison);
    } else {
        add(&comparison,
            (struct lq_policy_difference){.part = LQ_POLICY_DEFINITION,
                                          .field = "definition"});
    }
    return comparison.found;
}
