/* The operator policies among the parameters of an export. */

#include "plan/definitions/object.h"

#include "core/base/text.h"
#include "core/state/object.h"
#include "core/state/planned.h"

void lq_objects_note_parameter(struct lq_objects *objects,
                               const struct lq_json_element *element,
                               struct lq_arena *arena)
{
    const char *const vhost = lq_json_get_text(element->value, "vhost", NULL);
    struct lq_object *object = NULL;
    struct lq_diags ignored;
    struct lq_live live;
    struct lq_intake intake = {
        .live = &live, .check = {.diags = &ignored, .element = element}};

    lq_diags_init(&ignored, arena);
    lq_live_init(&live, vhost, arena);
    if (json_is_object(element->value)) {
        lq_take_parameter(&intake, element->value);
    }
    if (live.operator_policies.count == 0 || !lq_check_ok(&intake.check)) {
        return;
    }
    const struct lq_live_policy *const found =
        lq_live_policy_at(&live.operator_policies, 0);
    object = found->scope == LQ_LIVE_OTHERS ? NULL
                                            : lq_alloc(arena, sizeof(*object));
    if (object) {
        object->kind = LQ_OBJECT_POLICY;
        object->vhost = vhost ? lq_strdup(arena, vhost) : NULL;
        object->as.policy = lq_planned_policy_of(found, arena);
        object->next = objects->operator_policies;
        objects->operator_policies = object;
    }
}

void lq_objects_set_operator_policies(const struct lq_objects *objects,
                                      struct lq_arena *arena,
                                      struct lq_topology *plan)
{
    struct lq_array list = {.item_size = sizeof(struct lq_policy)};

    for (const struct lq_object *at = objects->operator_policies; at;
         at = at->next) {
        if (!at->vhost || !plan->vhost || plan->portable ||
            lq_str_equal(at->vhost, plan->vhost)) {
            lq_array_add(&list, &at->as.policy, arena);
        }
    }
    plan->operator_policies = list.items;
    plan->operator_policy_count = list.count;
}
