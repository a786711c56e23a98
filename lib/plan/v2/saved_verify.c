#include "plan/v2/saved.h"

/* Fails unless two objects have the same keys. */
static void compare_keys(struct lq_json_check *check, json_t *wanted,
                         json_t *found)
{
    for (void *at = json_object_iter(wanted); at;
         at = json_object_iter_next(wanted, at)) {
        const char *const key = json_object_iter_key(at);

        lq_check_expect(check, json_object_get(found, key), found, key,
                        "there");
    }
    for (void *at = json_object_iter(found); at;
         at = json_object_iter_next(found, at)) {
        const char *const key = json_object_iter_key(at);

        if (!json_object_get(wanted, key)) {
            lq_check_fail(check, found, key, "is not a field of a plan");
        }
    }
}

/*
 * Fails at the first difference between two objects, or two arrays of them. The
 * length of an array cannot differ, as the plan took it from the document.
 */
/* NOLINTNEXTLINE(misc-no-recursion): no deeper than a rendered plan */
static void compare(struct lq_json_check *check, json_t *wanted, json_t *found)
{
    if (!lq_check_ok(check) || json_equal(wanted, found)) {
        return;
    }
    for (size_t i = 0; i < json_array_size(wanted); ++i) {
        compare(check, json_array_get(wanted, i), json_array_get(found, i));
    }
    compare_keys(check, wanted, found);
    for (void *at = json_object_iter(wanted); at && lq_check_ok(check);
         at = json_object_iter_next(wanted, at)) {
        const char *const key = json_object_iter_key(at);
        json_t *const ours = json_object_iter_value(at);
        json_t *const theirs = json_object_get(found, key);
        const json_type type = json_typeof(ours);

        if (type == json_typeof(theirs) &&
            (type == JSON_OBJECT || type == JSON_ARRAY)) {
            compare(check, ours, theirs);
        } else if (!json_equal(ours, theirs)) {
            lq_check_expect(check, false, found, key,
                            lq_json_describe(ours, check->diags->arena));
        }
    }
}

static enum lq_status compare_element(void *data,
                                      const struct lq_json_element *element)
{
    struct lq_json_check *const check = data;
    const json_t *const list = json_object_get(check->document, element->key);

    compare(check, element->value, json_array_get(list, element->index));
    return lq_check_status(check);
}

void lq_plan_verify(struct lq_json_check *check,
                    const struct lq_saved_plan *saved,
                    const struct lq_topology *plan,
                    const struct lq_diags *warnings)
{
    struct lq_json_stream *const stream = lq_json_stream_open(
        saved->file, LQ_JSON_EXACT,
        (struct lq_json_handler){compare_element, check}, check->diags);
    const struct lilyq_sink sink = lq_json_stream_sink(stream);
    json_t *rest = NULL;

    if (stream) {
        lq_arena_note(check->diags->arena,
                      saved->render(plan, warnings, &sink));
        check->status = lq_json_stream_close(stream, &rest);
        compare(check, rest, saved->document);
    }
}
