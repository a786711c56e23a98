#include "steps/saved_steps.h"

#include "base/text.h"
#include "json/check.h"
#include "json/dump.h"

#include <string.h>

/* Members that may change without changing what a step does. */
static bool is_remark(const char *key)
{
    return lq_str_equal(key, "messages") || lq_str_equal(key, "least_millis") ||
           lq_str_equal(key, "why") || lq_str_equal(key, "precondition") ||
           lq_str_equal(key, "on_failure");
}

/* The first member of `b` that `a` has otherwise; NULL: none. */
static const char *first_difference(const json_t *a, json_t *b)
{
    for (void *at = json_object_iter(b); at;
         at = json_object_iter_next(b, at)) {
        const char *const key = json_object_iter_key(at);

        /* steps that earlier releases saved lack the member "exchange" */
        if (!is_remark(key) &&
            (!lq_str_equal(key, "exchange") || json_object_get(a, key)) &&
            !json_equal(json_object_get(a, key), json_object_iter_value(at))) {
            return key;
        }
    }
    return NULL;
}

static const char *value_text(json_t *value, struct lq_arena *arena)
{
    return value ? lq_json_print(json_incref(value),
                                 JSON_COMPACT | JSON_ENCODE_ANY, arena)
                 : "not set";
}

/* "x-max-length was 1, and now is 2", of two steps that differ */
static const char *member_change(json_t *then, json_t *now,
                                 struct lq_arena *arena)
{
    const char *key = first_difference(then, now);
    const char *inner = key;

    while (inner) {
        key = inner;
        then = json_object_get(then, key);
        now = json_object_get(now, key);
        inner = first_difference(then, now);
        inner = inner ? inner : first_difference(now, then);
    }
    return lq_format(arena, "%s was %s, and now is %s", key,
                     value_text(then, arena), value_text(now, arena));
}

/* Either step may be NULL: there is none of that number. */
static enum lq_status refuse(struct lq_json_check *check, size_t number,
                             json_t *then, json_t *now)
{
    struct lq_arena *const arena = check->diags->arena;
    const char *const was = then ? lq_check_text(check, then, "text") : NULL;
    const char *const is = lq_json_get_text(now, "text", NULL);
    const char *change = NULL;

    if (!lq_check_ok(check)) {
        return lq_check_status(check);
    }
    if (was && is && lq_str_equal(was, is)) {
        change = lq_format(arena, "is to %s, but %s", is,
                           member_change(then, now, arena));
    } else {
        change = lq_format(arena, "%s%s, and now %s%s",
                           was ? "was to " : "did not exist", was ? was : "",
                           is ? "is to " : "is not needed", is ? is : "");
    }
    (void)lq_error(check->diags, NULL,
                   "something has changed since '%s' was saved: step %zu %s",
                   check->file, number, change);
    return lq_arena_status(arena, LQ_REFUSED);
}

/* Moves the first step from `first` on that is like `step` to that index. */
static bool bring_forward(json_t *steps, size_t first, json_t *step)
{
    for (size_t i = first; step && i < json_array_size(steps); ++i) {
        json_t *const found = json_array_get(steps, i);

        if (!first_difference(found, step)) {
            return i == first || (json_array_insert(steps, first, found) == 0 &&
                                  json_array_remove(steps, i + 1) == 0);
        }
    }
    return false;
}

/* The first step from `first` on that has the text of `step`, or NULL. */
static json_t *find_namesake(const json_t *steps, size_t first,
                             const json_t *step)
{
    json_t *found = NULL;

    while ((found = json_array_get(steps, first++)) &&
           !json_equal(json_object_get(found, "text"),
                       json_object_get(step, "text"))) {
    }
    return found;
}

/* The order may differ, since it depends on how long the queues are. */
static enum lq_status compare(struct lq_json_check *check, json_t *saved,
                              const json_t *present, bool allows_fewer)
{
    for (size_t i = 0; i < json_array_size(present) ||
                       (!allows_fewer && i < json_array_size(saved));
         ++i) {
        json_t *const now = json_array_get(present, i);

        if (!bring_forward(saved, i, now)) {
            return refuse(check, i + 1,
                          allows_fewer ? find_namesake(saved, i, now)
                                       : json_array_get(saved, i),
                          now);
        }
    }
    return LQ_OK;
}

enum lq_status lq_steps_match(const char *current,
                              const struct lq_json_source *earlier,
                              struct lq_diags *diags)
{
    static const char *const members[] = {"format", "format_version", "command",
                                          "vhost"};
    struct lq_json_check check = {.diags = diags, .file = earlier->file};
    const struct lq_json_source source = {NULL, current, strlen(current)};
    json_t *present = NULL;
    json_t *steps = NULL;

    check.status = lq_json_parse(earlier, 0, diags, &check.document);
    if (check.status == LQ_OK) {
        check.status = lq_json_parse(&source, 0, diags, &present);
    }
    if (!lq_check_ok(&check) ||
        !lq_check_type(&check, check.document, JSON_OBJECT)) {
        return lq_check_status(&check);
    }
    for (size_t i = 0; i < sizeof(members) / sizeof(members[0]); ++i) {
        const json_t *const wanted = json_object_get(present, members[i]);

        (void)lq_check_expect(
            &check,
            json_equal(json_object_get(check.document, members[i]), wanted),
            check.document, members[i], lq_json_describe(wanted, diags->arena));
    }
    steps =
        (json_t *)lq_check_typed(&check, check.document, "steps", JSON_ARRAY);
    return steps
               ? compare(&check, steps, json_object_get(present, "steps"),
                         lq_str_equal(lq_json_get_text(present, "command", ""),
                                      "sync"))
               : lq_check_status(&check);
}
