#include "commands/export/default_type.h"

#include "compare/records/default_type.h"
#include "core/base/text.h"
#include "core/state/object.h"
#include "core/state/planned.h"

/* Names the delay queues with an expiry in `live`; NULL if there is none. */
static const char *name_delay_queues(const struct lq_live *live,
                                     const struct lq_topology *plan,
                                     const char *former)
{
    const struct lq_delay_search search =
        lq_delay_search_of(plan, live, former ? former : "classic", NULL);
    const char *const unplanned = lq_name_delay_queues(&search, live, false);

    return unplanned ? unplanned : lq_name_delay_queues(&search, live, true);
}

/* The member of that name; a missing one becomes `empty`, which is taken. */
static json_t *member_of(json_t *object, const char *key, json_t *empty,
                         struct lq_arena *arena)
{
    if (json_object_get(object, key)) {
        json_decref(empty);
    } else {
        lq_set_member(object, key, empty, arena);
    }
    return json_object_get(object, key);
}

/* The element of "vhosts" that has a name, or NULL. */
static json_t *find_vhost(const json_t *records, const char *name)
{
    const json_t *const vhosts = json_object_get(records, "vhosts");

    for (size_t i = 0; name && i < json_array_size(vhosts); ++i) {
        if (lq_json_text_is(json_array_get(vhosts, i), "name", name)) {
            return json_array_get(vhosts, i);
        }
    }
    return NULL;
}

static void write_default(json_t *records, const char *name,
                          struct lq_arena *arena)
{
    if (!find_vhost(records, name) &&
        json_array_append_new(member_of(records, "vhosts", json_array(), arena),
                              json_pack("{ss}", "name", name)) != 0) {
        lq_arena_note(arena, LQ_NOMEM);
    }
    lq_set_member(
        member_of(find_vhost(records, name), "metadata", json_object(), arena),
        "default_queue_type", json_string("quorum"), arena);
}

/* A file gives its default to each durable queue without a type. */
static void name_classic_types(struct lq_topology *plan, struct lq_arena *arena)
{
    struct lq_queue *const queues =
        lq_alloc_array(arena, plan->queue_count, sizeof(*queues));

    for (size_t i = 0; queues && i < plan->queue_count; ++i) {
        queues[i] = plan->queues[i];
        if (queues[i].durable && !queues[i].auto_delete) {
            (void)lq_planned_set_type(&queues[i], "classic", arena);
        }
    }
    plan->queues = queues;
}

bool lq_convert_default_type(const struct lq_topology *original,
                             struct lq_topology *converted,
                             const struct lq_quorum_source *source,
                             json_t *records, struct lq_diags *diags)
{
    struct lq_arena *const arena = diags->arena;
    const struct lq_conversion conversion = source->conversion;
    const struct lq_live *live =
        original->vhost ? lq_map_get(&source->readings, original->vhost) : NULL;
    const char *former =
        lq_read_default_type(find_vhost(records, original->vhost), arena);
    struct lq_live of_file;

    if (conversion.sets_default && !original->vhost) {
        lq_error(diags, NULL,
                 "'--default-type' needs a vhost, and the file names none: "
                 "give '--vhost'");
        return false;
    }
    if (live && lq_ignores_default_type(live)) {
        if (conversion.sets_default) {
            lq_warning(diags, NULL,
                       "no default type is written: this RabbitMQ cannot "
                       "change that of a vhost");
        }
        return false;
    }
    if (!former) {
        former = live ? live->default_queue_type : original->default_queue_type;
    }
    if (!live) {
        lq_arena_note(arena, lq_live_of(original, arena, &of_file));
        live = &of_file;
    }
    const bool is_new = !lq_str_equal_or_null(former, "quorum");
    const char *const delay_queues =
        is_new && !conversion.forces_default && !arena->failed
            ? name_delay_queues(live, original, former)
            : NULL;

    if (conversion.sets_default && delay_queues) {
        lq_warning(
            diags, NULL,
            "the default type stays as it is: as a quorum queue, a delay "
            "queue that expires is deleted with its messages. That "
            "seems to apply to %s. " LQ_DEFAULT_TYPE_WAYS,
            delay_queues);
    } else if (conversion.sets_default) {
        write_default(records, original->vhost, arena);
        name_classic_types(converted, arena);
    }
    return is_new && !delay_queues;
}
