#include "core/json/check.h"

#include "core/base/excerpt.h"
#include "core/base/text.h"
#include "core/json/dump.h"

#include <stdlib.h>
#include <string.h>

static const char *container_name(json_type type)
{
    return type == JSON_ARRAY ? "an array" : "an object";
}

const char *lq_json_describe(const json_t *value, struct lq_arena *arena)
{
    const char *const text = lq_json_as_text(value);

    if (json_is_array(value) || json_is_object(value)) {
        return container_name(json_typeof(value));
    }
    /* a part of a known password would no longer be masked */
    if (text && lq_may_hold_secret(text, strlen(text))) {
        return "a string";
    }
    return text ? lq_format(arena, "'%s'", lq_shown(arena, text))
                : lq_json_canonical(value, arena);
}

/* Returns the steps from one value to another, as ".a[3]", or NULL. */
/* NOLINTNEXTLINE(misc-no-recursion): jansson limits the depth */
static const char *find(json_t *from, const json_t *to, struct lq_arena *arena)
{
    if (from == to) {
        return "";
    }
    for (size_t i = 0; i < json_array_size(from); ++i) {
        const char *const rest = find(json_array_get(from, i), to, arena);

        if (rest) {
            return lq_format(arena, "[%zu]%s", i, rest);
        }
    }
    for (void *at = json_object_iter(from); at;
         at = json_object_iter_next(from, at)) {
        const char *const rest = find(json_object_iter_value(at), to, arena);

        if (rest) {
            return lq_format(arena, ".%s%s", json_object_iter_key(at), rest);
        }
    }
    return NULL;
}

const char *lq_check_path(const struct lq_json_check *check,
                          const json_t *value, const char *key)
{
    struct lq_arena *const arena = check->diags->arena;
    const struct lq_json_element *const element = check->element;
    const char *path =
        find(element ? element->value : check->document, value, arena);

    if (!path) {
        return "";
    }
    if (element) {
        path = lq_format(arena, ".%s[%zu]%s", element->key ? element->key : "",
                         element->index, path);
    }
    if (key) {
        path = lq_format(arena, json_is_array(value) ? "%s[%s]" : "%s.%s", path,
                         key);
    }
    return lq_shown(arena, path + (*path == '.'));
}

void lq_check_fail(struct lq_json_check *check, const json_t *value,
                   const char *key, const char *text)
{
    if (lq_check_ok(check)) {
        const char *const path = lq_check_path(check, value, key);
        const struct lq_place place = {.file = check->file,
                                       .path = *path ? path : NULL};

        check->status = lq_error(check->diags, &place, "%s%s",
                                 *path ? "" : "document ", text);
    }
}

void lq_check_fail_duplicate(struct lq_json_check *check, const json_t *object)
{
    struct lq_arena *const arena = check->diags->arena;
    const char *const name = lq_json_get_text(object, "name", "");

    lq_check_fail(
        check, object, NULL,
        lq_format(arena, "has the name '%s', which is there already", name));
}

bool lq_check_expect(struct lq_json_check *check, bool good,
                     const json_t *value, const char *key, const char *wanted)
{
    struct lq_arena *const arena = check->diags->arena;
    const json_t *found = value;

    if (good || !lq_check_ok(check)) {
        return lq_check_ok(check);
    }
    if (key) {
        found = json_is_array(value) && *key >= '0' && *key <= '9'
                    ? json_array_get(value, strtoul(key, NULL, 10))
                    : json_object_get(value, key);
    }
    if (key && !found) {
        lq_check_fail(check, value, NULL,
                      lq_format(arena, "must have '%s'", key));
    } else {
        lq_check_fail(check, value, key,
                      lq_format(arena, "must be %s, not %s", wanted,
                                lq_json_describe(found, arena)));
    }
    return false;
}

bool lq_check_type(struct lq_json_check *check, const json_t *value,
                   json_type type)
{
    return lq_check_expect(check, json_typeof(value) == type, value, NULL,
                           container_name(type));
}

json_t *lq_check_typed(struct lq_json_check *check, const json_t *object,
                       const char *key, json_type type)
{
    json_t *const value = json_object_get(object, key);
    const bool good = value && json_typeof(value) == type;

    return lq_check_expect(check, good, object, key, container_name(type))
               ? value
               : NULL;
}

const char *lq_check_text(struct lq_json_check *check, const json_t *object,
                          const char *key)
{
    const char *const text = lq_json_get_text(object, key, NULL);

    return lq_check_expect(check, text, object, key, "a string") ? text : NULL;
}

const char *lq_check_text_or(struct lq_json_check *check, const json_t *object,
                             const char *key, const char *fallback)
{
    const json_t *const value = lq_json_optional(object, key);
    const char *const text = lq_json_as_text(value);

    return value && lq_check_expect(check, text, object, key, "a string")
               ? text
               : fallback;
}
