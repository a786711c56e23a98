/*
 * An import would give the virtual host its default queue type. lilyq changes
 * no virtual host, so each queue without a type gets that one itself.
 */

#include "plan/definitions/object.h"

#include "core/base/text.h"
#include "core/state/planned.h"

void lq_objects_add_default_type(struct lq_objects *objects,
                                 struct lq_default_type *type)
{
    *(objects->default_types ? &objects->last_default_type->next
                             : &objects->default_types) = type;
    objects->last_default_type = type;
}

/* The vhost whose default counts while none is chosen: "/", or the only one. */
static const char *assumed_vhost(const struct lq_default_type *types)
{
    const char *only = NULL;

    for (; types; types = types->next) {
        if (only && types->vhost && !lq_str_equal(only, types->vhost)) {
            return "/";
        }
        only = types->vhost ? types->vhost : only;
    }
    return only ? only : "/";
}

void lq_objects_set_types(const struct lq_objects *objects,
                          struct lq_diags *diags, struct lq_topology *plan)
{
    const char *const vhost =
        plan->vhost ? plan->vhost : assumed_vhost(objects->default_types);
    const struct lq_default_type *first = NULL;
    struct lq_map by_file; /* the first default of each file */

    lq_map_init(&by_file, diags->arena);
    for (struct lq_default_type *at = objects->default_types; at;
         at = at->next) {
        if (at->vhost && !lq_str_equal(at->vhost, vhost)) {
            continue;
        }
        lq_map_keep(&by_file, at->place.file, at);
        first = first ? first : at;
        if (!lq_str_equal(at->type, first->type)) {
            lq_warning(diags, &at->place,
                       "'default_queue_type' is '%s', but '%s' at %s, and a "
                       "vhost has only one",
                       at->type, first->type,
                       lq_place_text(diags->arena, &first->place));
        }
    }
    if (!first) {
        return;
    }
    plan->default_queue_type = first->type;
    plan->default_place = &first->place;
    for (struct lq_object *at = objects->first; at; at = at->next) {
        struct lq_queue *const queue = &at->as.queue;

        if (at->kind == LQ_OBJECT_QUEUE && queue->durable &&
            !queue->auto_delete) {
            const struct lq_default_type *const own =
                lq_map_get(&by_file, at->place.file);

            queue->default_typed |= lq_planned_set_type(
                queue, (own ? own : first)->type, diags->arena);
        }
    }
}
